"""The large graph of a job, below the cards of its route and a button for each of its other views."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Any

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import share_time_axis
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT, LiveChart, with_mark_in_legend
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.route_cards import RouteCards
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE, GraphView, Span, space_views
from hvgui.gui.jobs.job import Job
from hvgui.gui.measurements.history import history_of
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, push_button, spring, vbox

_BUTTON_PADDING = 36
_SPACING = 4
_PAIRED_PLOT_HEIGHT = 64
_ROUTE_PLOT_HEIGHT = 120
"""Below the cards of a route, this much fits on a laptop's screen of 1280x672."""
_MIN_PAIR_HEIGHT = 2 * 120 + 36
"""Two graphs of 120 pixels, and the row of buttons."""
_LINES_AROUND_PLOT = 6
"""The height of the cards of a route, a title and a time axis, in lines of text."""
_NO_TITLE = QSize(1, 1)
"""The selected button is the graph's title."""


class JobGraph(QWidget):
    """The graph of a job. It shows the first view, where the job is most visible, until the user selects another."""

    view_selected = Signal()

    def __init__(self, job: Job[Any], parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._job = job
        self._selected = ""
        self._views: Sequence[GraphView] = ()
        self._buttons_basis: object = None
        """What the buttons were fitted to. Most frames don't change it."""
        self._upper_view: GraphView | None = None
        self._upper_basis: object = None
        self._upper_sources: tuple[object, object] = (None, None)
        history_of(job.bridge).past_came.connect(self._forget_upper_view)
        self.view: GraphView | None = None
        self.buttons: dict[str, QPushButton] = {}
        """By the name of their view."""
        self._button_row = hbox(spacing=6)
        self.charts = QWidget(self)
        self.chart = LiveChart("", Quantity.BYTES, self.charts, seconds_before=SECONDS_BEFORE)
        self.upper_chart = LiveChart("", Quantity.LATENCY, self.charts, min_plot_height=0)
        self.upper_chart.has_time_ruler = False
        self.upper_chart.hide()
        share_time_axis(self.upper_chart, self.chart)
        self.charts.setLayout(vbox((self.upper_chart, 6), (self.chart, 7), margins=0, spacing=_SPACING))
        self.note = WrappedLabel(parent=self, tone=Ink.MUTED, name="graph note")
        self.space = SpaceBar(self, bar_lines=2.2)
        self.space.hide()
        self._space_title = Label(parent=self, role="section")
        self._space_title.hide()
        self.route = RouteCards(self)
        self.route.view_chosen.connect(self.select_view)
        self._top_row = hbox(self.route, spring(), self._button_row, spring(), spacing=0)
        self._top_row.setStretch(1, 0)
        self._wants_bar = False
        self._allows_bar = True
        parts = (self._top_row, self._space_title, self.space, (self.charts, 1), self.note)
        self.setLayout(vbox(*parts, margins=0, spacing=_SPACING))

    @property
    def usual_height(self) -> int:
        """The height with one plot of the usual size, whichever views the job has at the moment."""
        return MAIN_PLOT_HEIGHT + _LINES_AROUND_PLOT * self.fontMetrics().height()

    @property
    def bar_height(self) -> int:
        """The height that the bar of the space adds."""
        return self.space.sizeHint().height() + _SPACING

    def allow_bar(self, has_room: bool) -> None:
        """Say whether the bar of the space fits above a graph. In place of a graph, it's always shown."""
        self._allows_bar = has_room
        self._show_bar()

    def _show_bar(self) -> None:
        self.space.setVisible(self._wants_bar and (self._allows_bar or self.view is None))

    def show_space(self, place: StoragePlace | None, change: SpaceChange, focus: Collection[VmId] | None) -> None:
        """Show what takes a volume's space: with the view of its free space, or in place of a graph."""
        is_wanted = self.view is None or self.view.name == "volume_free_bytes"
        is_shown = is_wanted and place is not None and self._knows_space_of(place)
        self._wants_bar = is_shown
        self._show_bar()
        self.space.set_tall(self.view is None)
        self._space_title.setVisible(is_shown and self.view is None)
        if place is not None and is_shown:
            self._space_title.setText(tr("Space on {place}", place=place.name_in(self._job.cluster)))
            self.space.show_place(self._job.cluster, place, change, focus)

    def _knows_space_of(self, place: StoragePlace) -> bool:
        return self.view is not None or bool(space_views(self._job, place))

    def show_views(self, views: Sequence[GraphView], bands: Sequence[ShadedBand] = ()) -> None:
        """Offer these views, and draw one."""
        job = self._job
        if self.isVisible() and self.height() < _MIN_PAIR_HEIGHT:
            views = list(_split_pairs(views))
        by_name = {view.name: view for view in views}
        preferred = (view for view in reversed(views) if view.is_preferred)
        view = self.view = by_name.get(self._selected) or next(preferred, None) or next(iter(views), None)
        self._views = views
        self._offer(views)
        upper_view = self._view_above(view)
        plot_height = _ROUTE_PLOT_HEIGHT if self.route.shown else MAIN_PLOT_HEIGHT
        self.chart.set_min_plot_height(plot_height if upper_view is None else _PAIRED_PLOT_HEIGHT)
        self.upper_chart.setVisible(upper_view is not None)
        self.charts.setVisible(view is not None)
        self.note.setVisible(view is not None and bool(view.note))
        if view is None:
            return
        self.note.setText(view.note)
        self.chart.has_readings = view.is_measured and not job.backend.is_simulated
        if view.quantity is not self.chart.style_of_chart.quantity:
            self.chart.restyle(replace(self.chart.style_of_chart, quantity=view.quantity))
        span = self._span_of_finished() if view.span is None else view.span()
        curves = view.curves()
        self.chart.mark_as_assumed(view.is_assumed)
        if view.is_assumed and not self._has_title(views):
            curves = with_mark_in_legend(curves)
        self.chart.show_curves(
            curves,
            job.times.now_seconds,
            began_seconds=job.times.began_seconds,
            limits=view.limits,
            bands=bands,
            title=view.heading or view.title,
            span=span,
        )
        if upper_view is not None:
            if upper_view.quantity is not self.upper_chart.style_of_chart.quantity:
                self.upper_chart.restyle(replace(self.upper_chart.style_of_chart, quantity=upper_view.quantity))
            self.upper_chart.show_curves(
                upper_view.curves(),
                job.times.now_seconds,
                limits=upper_view.limits,
                title=upper_view.heading or upper_view.title,
                span=span,
            )

    def _view_above(self, view: GraphView | None) -> GraphView | None:
        """Return the second graph. It's kept with its curves, because a sample lasts for many frames."""
        if view is None or view.above is None:
            return None
        job = self._job
        if job.has_measurements:
            return view.above()  # A step's progress can arrive after the sample of its poll.
        moments = (job.times.start_seconds, job.forecast.start_seconds, job.written_ns)
        basis = (view.name, view.metrics, job.bridge.revision, job.phase, moments)
        sample, preview = self._upper_sources
        has_same_sources = sample is job.bridge.latest and preview is job.forecast.preview
        if job.phase.is_active and has_same_sources and basis == self._upper_basis:
            return self._upper_view
        self._upper_basis = basis
        self._upper_sources = (job.bridge.latest, job.forecast.preview)
        self._upper_view = view.above()
        if self._upper_view is not None:
            self._upper_view = replace(self._upper_view, curves=cache(self._upper_view.curves))
        return self._upper_view

    def _forget_upper_view(self) -> None:
        self._upper_basis = None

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
        return len(views) <= 1 or bool(self.route.shown) or (self.view is not None and bool(self.view.heading))

    def _offer(self, views: Sequence[GraphView]) -> None:
        """A single view needs no button."""
        route = next((view.route for view in views if view.route), ())
        self.route.show_route(route, "" if self.view is None else self.view.name)
        self.chart.replace_title(QSize(0, 0) if self._has_title(views) else _NO_TITLE)
        on_cards = {card.view for card in route}
        with_button = [view for view in views if view.name not in on_cards and len(views) > 1]
        names = [(view.name, view.title, view.short_title, view is self.view) for view in with_button]
        basis = (names, bool(route), self.width(), self.font().key())
        if basis != self._buttons_basis:
            self._buttons_basis = basis
            # The buttons stand at the left, or else opposite the cards.
            self._top_row.setStretch(1, int(bool(route)))
            self._top_row.setStretch(3, int(not route))
            self._show_buttons(with_button)
        if route:
            self.route.fit_into(self.width() - self._button_row.minimumSize().width() - _SPACING)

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
            # Beside cards, the titles are as short as they get, so the cards give way.
            button.setMinimumWidth(button.sizeHint().width() if self.route.shown else _BUTTON_PADDING)
            button.setAccessibleName(view.title)
            button.setToolTip(view.title if text != view.title else "")
        offered = {view.name for view in views}
        for name, button in self.buttons.items():
            button.setVisible(name in offered)
            # A button of an exclusive group can't be released, which it must be while a card is selected.
            button.setAutoExclusive(False)
            button.setChecked(self.view is not None and name == self.view.name)
            button.setAutoExclusive(True)

    def _button_titles(self, views: Sequence[GraphView]) -> list[str]:
        """Return the titles, of which the longest give way to their short forms until all fit."""
        if self.route.shown:
            return [view.short_title or view.title for view in views]
        width_of = self.fontMetrics().horizontalAdvance
        room = self.width() - _BUTTON_PADDING * len(views)
        titles = [view.title for view in views]
        for place in sorted(range(len(views)), key=lambda place: -width_of(views[place].title)):
            if sum(width_of(title) for title in titles) > room:
                titles[place] = views[place].short_title or titles[place]
        return titles

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Fit the titles to the new width, and the number of graphs to the height."""
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._offer(self._views)
        if (event.size().height() < _MIN_PAIR_HEIGHT) != (event.oldSize().height() < _MIN_PAIR_HEIGHT):
            self._job.changed.emit()

    def _new_button(self, name: str) -> QPushButton:
        button = self.buttons[name] = push_button("", f"view {name}", partial(self.select_view, name), self)
        button.setCheckable(True)
        button.setAutoExclusive(True)
        return button

    def select_view(self, name: str) -> None:
        """Draw the view with this name, whenever the job has it."""
        self._selected = name
        self.view_selected.emit()


def _split_pairs(views: Sequence[GraphView]) -> Iterator[GraphView]:
    """Yield the views with one graph each. An upper graph gets a button of its own."""
    for view in views:
        upper_view = None if view.above is None else view.above()
        if upper_view is not None:
            yield replace(upper_view, span=view.span)
        yield replace(view, above=None, title=view.title_alone or view.title)


def _title_width(widths: Sequence[int], row_width: int) -> int:
    """Return how wide a title may be so that all buttons fit into their row. The longest ones give way."""
    room = row_width - _BUTTON_PADDING * len(widths)
    for place, width in enumerate(sorted(widths)):
        share = room // (len(widths) - place)
        if width > share:
            return share
        room -= width
    return row_width
