"""The stage of a job: a button for each of its views, and the lanes of the selected one."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import LEFT_WIDTH, Quantity
from hvgui.gui.graphs.chart import share_time_axis
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT, LiveChart, with_mark_in_legend
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.phase_rows import PhaseRows
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE, GraphView, Span, space_views
from hvgui.gui.jobs.job import Job
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, push_button, spring, vbox
from hvgui.gui.widgets.graph_dialog import MIN_GRAPH_HEIGHT

_BUTTON_PADDING = 36
_SPACING = 4
_PAIRED_PLOT_HEIGHT = 64
_LOWER_PLOT_HEIGHT = 48
_BAND_PADDING = 24
_NO_TITLE = QSize(1, 1)
"""The selected button is the graph's title."""


class JobGraph(QWidget):
    """The graph of a job. It shows the first view, where the job is most visible, until the user selects another."""

    view_selected = Signal()

    def __init__(self, job: Job[Any], parent: QWidget | None = None, *, plot_height: int = MAIN_PLOT_HEIGHT) -> None:
        """`plot_height`: the least that a single lane gets."""
        super().__init__(parent)
        self.plot_height = plot_height
        self._job = job
        self._selected = ""
        self.proposed_view = ""
        """The name of the view that is shown in place of the first one, until the user selects another."""
        self._views: Sequence[GraphView] = ()
        self._buttons_basis: object = None
        """What the buttons were fitted to. Most frames don't change it."""
        self._pages: dict[GraphView, QWidget] = {}
        self._leading_pages: set[str] = set()
        self.view: GraphView | None = None
        self.buttons: dict[str, QPushButton] = {}
        """By the name of their view."""
        self._button_row = hbox(spacing=6)
        self.charts = QWidget(self)
        self.chart = LiveChart("", Quantity.BYTES, self.charts, seconds_before=SECONDS_BEFORE)
        self.lower_chart = LiveChart("", Quantity.LATENCY, self.charts, min_plot_height=_LOWER_PLOT_HEIGHT)
        self.lower_chart.hide()
        share_time_axis(self.chart, self.lower_chart)
        self.rows = PhaseRows(job, self.chart.axis, self.charts)
        self.rows.hide()
        self.rows.plot_moved.connect(self._align_lanes)
        lanes = ((self.chart, 5), (self.rows, 7), (self.lower_chart, 4))
        self._lanes_row = hbox(vbox(*lanes, margins=0, spacing=_SPACING), margins=0)
        self.charts.setLayout(self._lanes_row)
        self.limit = ElidedLabel(self, name="limit of the job")
        self.limit.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.note = WrappedLabel(parent=self, tone=Ink.MUTED, name="graph note")
        self.space = SpaceBar(self, bar_lines=2.2)
        self.space.hide()
        self._space_title = Label(parent=self, role="section")
        self._space_title.hide()
        top_row = hbox(self._button_row, spring(), (self.limit, 99), spacing=12)
        parts = (top_row, self._space_title, self.space, (self.charts, 1), self.note)
        self._column = vbox(*parts, margins=0, spacing=_SPACING)
        self.setLayout(self._column)

    def add_page(self, name: str, title: str, page: QWidget, *, is_main: bool = False) -> None:
        """Offer a widget in place of the graph. A main one has the first button and all the height."""
        if is_main:
            self._leading_pages.add(name)
        self._pages[GraphView(name, title, Quantity.BYTES, list)] = page
        page.hide()
        self._column.addWidget(page, 1, Qt.AlignmentFlag(0) if is_main else Qt.AlignmentFlag.AlignTop)

    def keep_large(self) -> None:
        """Give even a single lane the height of a dialog's main graph. Two lanes can need more."""
        self._lanes_row.addStrut(MIN_GRAPH_HEIGHT)

    def show_space(self, place: StoragePlace | None, change: SpaceChange, focus: Collection[VmId] | None) -> None:
        """Show what takes a volume's space: with the view of its free space, or in place of a graph."""
        is_wanted = self.view is None or self.view.name == "volume_free_bytes"
        is_shown = is_wanted and place is not None and self._knows_space_of(place)
        self.space.setVisible(is_shown)
        self.space.set_tall(self.view is None)
        self._space_title.setVisible(is_shown and self.view is None)
        if place is not None and is_shown:
            self._space_title.setText(tr("Space on {place}", place=place.name_in(self._job.cluster)))
            self.space.show_place(self._job.cluster, place, change, focus)

    def _knows_space_of(self, place: StoragePlace) -> bool:
        return self.view is not None or bool(space_views(self._job, place))

    def show_views(self, views: Sequence[GraphView], bands: Sequence[ShadedBand] = ()) -> None:
        """Offer these views, and draw one. `bands` are shown in any of them."""
        views = (*views, *self._pages)
        by_name = {view.name: view for view in views}
        view = self.view = by_name.get(self._selected) or by_name.get(self.proposed_view) or next(iter(views), None)
        self._views = sorted(views, key=lambda view: view.name not in self._leading_pages)
        self._offer(self._views)
        is_shown = {page: one is view for one, page in self._pages.items()}
        is_shown[self.charts] = view is not None and view not in self._pages
        for widget in sorted(is_shown, key=is_shown.__getitem__):  # Both at once would make the dialog grow.
            widget.setVisible(is_shown[widget])
        self.note.setVisible(view is not None and bool(view.note))
        if view is None or view in self._pages:
            self.limit.hide()
            return
        self.note.setText(view.note)
        self._arrange_lanes(view)
        span = self._span_of_finished() if view.span is None else view.span()
        phases = self._show_limit(view, span)
        if view.rows is not None and span is not None:
            is_assumed = view.is_assumed or self._job.drawn_range is not None
            self.rows.show_rows(view.rows, span, is_assumed=is_assumed)
        else:
            self._draw(self.chart, view, span, (*phases, *bands))
        if view.below is not None:
            self._draw(self.lower_chart, view.below, span, ())

    def _arrange_lanes(self, view: GraphView) -> None:
        """Show the lanes of a view. The others go first, or the dialog would grow."""
        is_alone = view.below is None
        lanes = {self.chart: view.rows is None, self.rows: view.rows is not None, self.lower_chart: not is_alone}
        for lane in sorted(lanes, key=lanes.__getitem__):
            lane.setVisible(lanes[lane])
        self.chart.set_min_plot_height(self.plot_height if is_alone else _PAIRED_PLOT_HEIGHT)
        self.chart.show_time_ruler(is_shown=is_alone)
        self.rows.has_time_ruler = is_alone
        self.chart.counts_from_start = self.lower_chart.counts_from_start = view.counts_from_start
        if view.rows is None:
            self._align_lanes()

    def _align_lanes(self) -> None:
        margins = (0, 0) if self.rows.isHidden() else self.rows.plot_margins
        self.lower_chart.indent_plot(*margins)

    def _show_limit(self, view: GraphView, span: Span | None) -> Sequence[ShadedBand]:
        """Say what limits the job, and return the bands of its phases."""
        bands = view.bands
        text = view.limit_text
        if text and bands and span is not None and not bands[0].is_line:
            label = f"{bands[0].label}: {text}"
            share = (bands[0].end_seconds - bands[0].start_seconds) / (span[1] - span[0])
            room = share * (self.width() - LEFT_WIDTH * text_scale(self)) - _BAND_PADDING
            if self.fontMetrics().horizontalAdvance(label) <= room:
                bands = (replace(bands[0], label=label, needs_label=True), *bands[1:])
                text = ""
        self.limit.show_message(text)
        self.limit.setVisible(bool(text))
        return bands

    def _draw(self, chart: LiveChart, view: GraphView, span: Span | None, bands: Sequence[ShadedBand]) -> None:
        job = self._job
        chart.has_readings = view.is_measured and not job.backend.is_simulated
        if view.quantity is not chart.style_of_chart.quantity:
            chart.restyle(replace(chart.style_of_chart, quantity=view.quantity))
        chart.goal = view.goal
        curves = view.curves()
        chart.mark_as_assumed(view.is_assumed)
        if view.is_assumed and not self._has_title(self._views):
            curves = with_mark_in_legend(curves)
        chart.show_curves(
            curves,
            job.times.now_seconds,
            began_seconds=job.times.began_seconds,
            limits=view.limits,
            bands=bands,
            title=view.heading or view.title,
            span=span,
        )

    def _span_of_finished(self) -> Span | None:
        """Return a time axis that keeps the whole job in view, once it would scroll away."""
        job = self._job
        if job.times.began_seconds is None or job.times.ended_ns is None:
            return None
        ended_seconds = in_seconds(job.times.ended_ns)
        margin_seconds = max(SECONDS_BEFORE, 0.1 * (ended_seconds - job.times.began_seconds))
        if job.times.now_seconds <= ended_seconds + margin_seconds:
            return None
        return job.times.began_seconds - SECONDS_BEFORE / 4, ended_seconds + margin_seconds

    def _has_title(self, views: Sequence[GraphView]) -> bool:
        """Return whether the graph has a title of its own. Otherwise the selected button is its title."""
        return len(views) <= 1 or (self.view is not None and bool(self.view.heading))

    def _offer(self, views: Sequence[GraphView]) -> None:
        """A single view needs no button."""
        self.chart.replace_title(QSize(0, 0) if self._has_title(views) else _NO_TITLE)
        with_button = views if len(views) > 1 else ()
        names = [(view.name, view.title, view.short_title, view is self.view) for view in with_button]
        basis = (names, self.width(), self.font().key())
        if basis != self._buttons_basis:
            self._buttons_basis = basis
            self._show_buttons(with_button)

    def _show_buttons(self, views: Sequence[GraphView]) -> None:
        metrics = self.fontMetrics()
        titles = self._button_titles(views)
        title_width = _title_width([metrics.horizontalAdvance(title) for title in titles], self.width())
        for place, view in enumerate(views):
            button = self.buttons.get(view.name) or self._new_button(view.name)
            if self._button_row.indexOf(button) != place:
                self._button_row.removeWidget(button)
                self._button_row.insertWidget(place, button)
            text = metrics.elidedText(titles[place], Qt.TextElideMode.ElideMiddle, title_width)
            button.setText(escape_mnemonic(text))
            button.setMinimumWidth(_BUTTON_PADDING)
            button.setAccessibleName(view.title)
            button.setToolTip(view.title if text != view.title else "")
        offered = {view.name for view in views}
        for name, button in self.buttons.items():
            button.setVisible(name in offered)
            button.setChecked(self.view is not None and name == self.view.name)

    def _button_titles(self, views: Sequence[GraphView]) -> list[str]:
        """Return the titles, of which the longest give way to their short forms until all fit."""
        width_of = self.fontMetrics().horizontalAdvance
        room = self.width() - _BUTTON_PADDING * len(views)
        titles = [view.title for view in views]
        for place in sorted(range(len(views)), key=lambda place: -width_of(views[place].title)):
            if sum(width_of(title) for title in titles) > room:
                titles[place] = views[place].short_title or titles[place]
        return titles

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Fit the titles to the new width."""
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._offer(self._views)

    def _new_button(self, name: str) -> QPushButton:
        button = self.buttons[name] = push_button("", f"view {name}", partial(self.select_view, name), self)
        button.setCheckable(True)
        button.setAutoExclusive(True)
        return button

    def select_view(self, name: str) -> None:
        """Draw the view with this name, whenever the job has it."""
        self._selected = name
        self.view_selected.emit()


def _title_width(widths: Sequence[int], row_width: int) -> int:
    """Return how wide a title may be so that all buttons fit into their row. The longest ones give way."""
    room = row_width - _BUTTON_PADDING * len(widths)
    for place, width in enumerate(sorted(widths)):
        share = room // (len(widths) - place)
        if width > share:
            return share
        room -= width
    return row_width
