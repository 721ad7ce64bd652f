"""Shows one of several charts large on a panel, and all of them small in a row below it."""

from functools import partial

import numpy as np
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.graph_card import GraphCard
from hvgui.gui.cards.panels import Panel
from hvgui.gui.graphs.chart import Chart, share_time_axis
from hvgui.gui.graphs.plotting.plot import Drawing
from hvgui.gui.measurements.ring_buffers import decimate, gap_moments, with_breaks
from hvgui.gui.style.theme import text_scale
from hvgui.gui.widgets.controls import hbox, vbox

PANEL_MARGINS = (12, 10, 14, 8)
_CARD_HEIGHT = 60
_CARD_COLUMNS = 60
_ROOM_ABOVE = 1.15


class ChartGallery(QWidget):
    """A click on a small graph shows it large. A single chart has no small graph."""

    chosen = Signal(str)
    """Emitted with the title of the chart that is now large."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.cards: dict[Chart, GraphCard] = {}
        self._left_out: set[Chart] = set()
        self._chosen: Chart | None = None
        self.panel = Panel(self)
        self._panel_column = vbox(margins=PANEL_MARGINS, spacing=0)
        self.panel.setLayout(self._panel_column)
        self._card_row = hbox(spacing=12)
        self.setLayout(vbox((self.panel, 1), self._card_row, margins=0, spacing=12))

    @property
    def offered(self) -> list[Chart]:
        """The charts that can be chosen."""
        return [chart for chart in self.cards if chart not in self._left_out]

    def add(self, chart: Chart) -> None:
        """Add a chart. The first one is shown."""
        card = GraphCard(self)
        card.setObjectName(f"small graph {len(self.cards)}")
        card.setCheckable(True)
        card.setFixedHeight(round(_CARD_HEIGHT * text_scale(self)))
        card.clicked.connect(partial(self.choose, chart))
        if self.cards:
            share_time_axis(next(iter(self.cards)), chart)
        self.cards[chart] = card
        self._panel_column.addWidget(chart)
        self._card_row.addWidget(card, 1)
        self._arrange()

    def offer(self, chart: Chart, *, is_offered: bool) -> None:
        """Leave out a chart that has nothing to show for this object, or bring it back."""
        if is_offered is (chart in self._left_out):
            self._left_out ^= {chart}
            self._arrange()

    def choose(self, chart: Chart) -> None:
        """Show a chart large."""
        self._chosen = chart
        self._arrange()
        self.chosen.emit(chart.style_of_chart.title)

    def _arrange(self) -> None:
        offered = self.offered
        large = self._chosen if self._chosen in offered else next(iter(offered), None)
        for chart, card in self.cards.items():
            chart.setVisible(chart is large)
            card.setChecked(chart is large)
            card.setVisible(chart in offered and len(offered) > 1)

    def update_cards(self) -> None:
        """Draw the small graphs from what the charts hold."""
        for chart, card in self.cards.items():
            if chart.drawing is not None and not card.isHidden():
                figure, drawing = chart.summary()
                card.show_graph(_card_title(chart), figure, _card_points(chart, drawing))


def _card_title(chart: Chart) -> str:
    """A card only has the first line, so it names that if the chart has others."""
    lines = chart.style_of_chart.lines
    if len(lines) < 2 or lines[0].stacked:
        return chart.accessibleName()
    return f"{chart.accessibleName()}: {lines[0].name}"


def _card_points(chart: Chart, drawing: Drawing) -> list[tuple[float, float]]:
    """Return the first line as shares of a card's width and height."""
    start = drawing.start_seconds
    end = drawing.end_seconds
    all_times, all_values = drawing.lines[0]
    times, values = decimate(all_times, all_values, start, end, _CARD_COLUMNS)
    if chart.is_measured:
        times, values = with_breaks(times, values, gap_moments(all_times))
    greatest = float(np.fmax.reduce(values, initial=0.0))
    top = max(chart.style_of_chart.min_top, _ROOM_ABOVE * greatest) or 1.0
    across = np.clip((times - start) / (end - start), 0.0, 1.0)
    return list(zip(across.tolist(), (values / top).tolist(), strict=True))
