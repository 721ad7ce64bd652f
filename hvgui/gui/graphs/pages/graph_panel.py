"""The base of all graph panels: a gallery of charts, updated at most fifteen times a second while visible."""

import math
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QSignalBlocker
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QComboBox, QMenu, QToolButton, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.pages.chart_gallery import ChartGallery
from hvgui.gui.graphs.pages.choices import graph_choices_of
from hvgui.gui.graphs.plotting.plot import ChartStyle
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.drift import is_only_time
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.icons import icon
from hvgui.gui.style.seen import is_behind_dialog, is_seen
from hvgui.gui.style.settings import remember, remembered_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, hbox, vbox, with_name
lazy from hvgui.gui.graphs.exporting.graph_menu import fill_graph_menu

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

REFRESH_MS = 66
PAGE_PLOT_HEIGHT = 200
"""The least height in pixels of the area with the lines, on a page."""
SPANS_SECONDS = (60.0, 600.0, 3600.0)
"""The time spans to choose from: one minute, ten minutes, one hour."""
SPAN_LABELS = ("1 min", "10 min", "1 h")
_LONG_SPANS_SECONDS = (86_400.0, 7 * 86_400.0, math.inf)
"""Further spans, for a followed cluster that is being recorded. They end at the beginning of the recording."""


class GraphPanel(PageBackground):
    """A row of controls above charts. Subclasses update the charts in `refresh`, which isn't called while hidden."""

    def __init__(self, bridge: Bridge, title: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.bridge = bridge
        self.history = history_of(bridge)
        self._shared_choices = graph_choices_of(bridge)
        self._proposed_span_seconds: float | None = None
        self.setAccessibleName(title)
        self.status = ElidedLabel(self)
        self.choice = with_name(QComboBox(self), "time span", tr("Time span"))
        self.choice.currentIndexChanged.connect(self._on_span_chosen)
        self.charts = ChartGallery(self)
        self.charts.setAccessibleName(title)
        self.charts.chosen.connect(self._remember_chart)
        self.export_button = self._export_button(title)
        self.controls = hbox((self.status, 1), self.choice, self.export_button, margins=0)
        self.page_column = vbox(self.controls, (self.charts, 1), margins=(16, 0, 16, 12), spacing=8)
        self.setLayout(self.page_column)
        self._timer = timer("graph refresh", self, self.refresh_if_seen, REFRESH_MS)
        bridge.frame_arrived.connect(self._on_frame)
        self.history.past_came.connect(self._refresh_soon)

    def _export_button(self, title: str) -> QToolButton:
        button = QToolButton(self)
        button.setIcon(icon("download", Ink.MUTED))
        button.setToolTip(tr("Copy or save these graphs"))
        button.setAccessibleName(tr("Copy or save the graphs: {title}", title=title))
        button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        menu = QMenu(button)
        menu.setToolTipsVisible(True)
        menu.aboutToShow.connect(partial(fill_graph_menu, menu, self.charts))
        button.setMenu(menu)
        return button

    def add_chart(self, style: ChartStyle) -> Chart:
        """Add a chart after the others."""
        chart = Chart(style, self.charts.panel, min_plot_height=PAGE_PLOT_HEIGHT)
        self.charts.add(chart)
        self.follow_large_chart()
        return chart

    def follow_large_chart(self) -> None:
        """Show the chart large that was last chosen on any panel, if this one has it."""
        for chart in self.charts.cards:
            if chart.style_of_chart.title == self._shared_choices.large_chart_title:
                self.charts.choose(chart)

    def _remember_chart(self, title: str) -> None:
        self._shared_choices.large_chart_title = title

    def offer_spans(self) -> None:
        """Let the user select the time span, which is remembered for all panels."""
        for seconds, label in zip(SPANS_SECONDS, SPAN_LABELS, strict=True):
            self.choice.addItem(tr(label), seconds)
        if self._recorded_seconds() is not None:
            for seconds, label in zip(_LONG_SPANS_SECONDS, ("1 day", "1 week", "Whole recording"), strict=True):
                self.choice.addItem(tr(label), seconds)
        wanted = remembered_number("graphs/span-seconds", SPANS_SECONDS[0])
        index = SPANS_SECONDS.index(wanted) if wanted in SPANS_SECONDS else 0
        if self._shared_choices.long_span_seconds is not None:
            index = len(SPANS_SECONDS) + _LONG_SPANS_SECONDS.index(self._shared_choices.long_span_seconds)
        self.choice.setCurrentIndex(index)

    def _follow_proposed_span(self) -> None:
        """Select a newly proposed time span. It isn't the user's choice, so it isn't remembered."""
        proposed_seconds = self._shared_choices.proposed_span_seconds
        if proposed_seconds == self._proposed_span_seconds:
            return
        self._proposed_span_seconds = proposed_seconds
        if proposed_seconds is not None and self.choice.count():
            with QSignalBlocker(self.choice):
                self.choice.setCurrentIndex(SPANS_SECONDS.index(proposed_seconds))

    @property
    def span_seconds(self) -> float:
        """The selected time span."""
        chosen = self.choice.currentData()
        if chosen is None:
            return SPANS_SECONDS[0]
        recorded_seconds = self._recorded_seconds()
        if chosen in SPANS_SECONDS or recorded_seconds is None:
            return float(chosen)
        return max(SPANS_SECONDS[0], min(float(chosen), recorded_seconds))

    def _recorded_seconds(self) -> float | None:
        """Return how far the recording reaches back from the moment that is shown. None: there is none."""
        following = self.bridge.following
        if following is None or following.recorded_from_ns is None:
            return None
        return in_seconds(self.bridge.time_ns - following.recorded_from_ns)

    def refresh(self) -> None:
        """Update the charts."""
        raise NotImplementedError

    def refresh_if_seen(self) -> None:
        """Update the charts if they are visible."""
        if not self.isVisible():
            return
        self._follow_proposed_span()
        # As in the dialogs, the axis counts from now. Days, and a look at the past, need the clock.
        counts_from_now = self.choice.currentData() in SPANS_SECONDS and not self.history.is_looking
        for chart in self.findChildren(Chart):
            chart.present_seconds = self.history.now_seconds if counts_from_now else None
        self.refresh()
        self.charts.update_cards()

    def _on_frame(self, frame: Frame) -> None:
        """Behind a dialog, the lines get each measurement, but don't glide in between."""
        if self.isVisible() and not (is_only_time(frame) and is_behind_dialog(self)):
            self._refresh_soon()

    def _refresh_soon(self) -> None:
        if is_seen(self) and not self._timer.isActive():
            self._timer.start()

    def _on_span_chosen(self) -> None:
        if self.isVisible():
            chosen = self.choice.currentData()
            if chosen in SPANS_SECONDS:
                remember("graphs/span-seconds", chosen)
                self._shared_choices.long_span_seconds = None
            elif chosen in _LONG_SPANS_SECONDS:
                self._shared_choices.long_span_seconds = chosen
            for chart in self.findChildren(Chart):
                chart.show_all()
            self.refresh_if_seen()

    def showEvent(self, event: QShowEvent) -> None:
        """Update what has changed while hidden."""
        super().showEvent(event)
        self.refresh_if_seen()
