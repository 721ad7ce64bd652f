"""The right side of a job that moves many VMs: their table, above the cluster's picture or a graph."""

from collections.abc import Callable, Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QGridLayout, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import (
    vms_with_stand_in,
)
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.graphs.axes import Quantity, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart, with_mark_in_legend
from hvgui.gui.jobs.vm_table.rows import VmRow
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.remaining import remaining_memory
from hvgui.gui.moves.rows import move_columns, row_of
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, switch_button, vbox

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.cluster_view import ClusterView

_MAX_ARRIVALS = 500
"""More outlines would hold up the window. The later ones appear as the first ones arrive."""
_MIN_PLOT_HEIGHT = 70
_MAX_TITLE_LINES = 16
_USUAL_SECONDS = 60.0


class MovesView(QWidget):
    """Two buttons below the table switch between the nodes and a graph."""

    switched = Signal()
    """Emitted when the other one is wanted. Only the one in view is worked out."""
    selected = Signal(object)
    """Emitted with the VmMove that the user has selected, in the table or in the picture."""
    opened = Signal(object)
    """Emitted with the VmMove that was double-clicked, or opened with Enter."""

    def __init__(
        self, job: Job[Any], cluster_view: ClusterView, steering: Steering[VmId, NodeId] | None = None
    ) -> None:
        """With a `steering`, the graph comes first, because it's that of the selected VM."""
        super().__init__()
        self._job = job
        self.moves: Sequence[VmMove] = ()
        self.table: VmTable[Any] = VmTable(job, move_columns(), steering, parent=self)
        self.picture = JobPicture(cluster_view, "cluster picture")
        self.picture.setMinimumHeight(_MIN_PLOT_HEIGHT)  # It scrolls before the dialog outgrows a low screen.
        self.switch = QWidget(self)
        self.picture_button = self._switch_button(tr("Nodes"), "show nodes")
        self.chart_button = self._switch_button("", "show graph")
        first, second = self.picture_button, self.chart_button
        if steering is not None:
            first, second = second, first
        first.setChecked(True)
        self.switch.setLayout(hbox(first, second, margins=(0, 0, 8, 4), spacing=6))
        self.switch.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        # A graph has the buttons in place of its title.
        self._cell = QGridLayout()
        self._cell.setSpacing(0)
        self._cell.addWidget(self.switch, 0, 0, Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignTop)
        self._cell.addWidget(self.picture, 1, 0)
        self._cell.setRowStretch(1, 1)
        self._cell.setRowMinimumHeight(0, self.switch.sizeHint().height())
        self._lower_parts: list[QWidget] = [self.picture]
        table_share = 2 if steering is None else 4  # The cards of the nodes need more height than a graph.
        self.setLayout(vbox((self.table, table_share), (self._cell, 3), margins=0, spacing=4))
        self.chart_button.toggled.connect(self.switched)
        self.table.selected.connect(self._on_row_selected)
        self.table.opened.connect(self._on_row_opened)
        self.picture.cards.chosen.connect(self._on_card_chosen)
        self.picture.vm_opened.connect(self._on_card_opened)

    def _switch_button(self, text: str, name: str) -> QPushButton:
        button = switch_button(text, name, parent=self.switch)
        button.setAutoExclusive(True)
        return button

    def add_graph(self, graph: QWidget) -> None:
        """Take a widget for `show_below`."""
        self._cell.addWidget(graph, 0, 0, 2, 1)
        graph.hide()
        self._lower_parts.append(graph)
        self.switch.raise_()

    def add_chart(self, title: str, quantity: Quantity) -> LiveChart:
        """Return another chart, for `offer_chart`."""
        chart = LiveChart(title, quantity, self, min_plot_height=_MIN_PLOT_HEIGHT)
        self.add_graph(chart)
        return chart

    # The selection

    @property
    def current_move(self) -> VmMove | None:
        """The move in the selected row."""
        key = self.table.current_key
        return next((move for move in self.moves if move.key == key), None)

    def _on_row_selected(self) -> None:
        if (move := self.current_move) is not None:
            self.picture.select_vm(move.vm)
            self.selected.emit(move)

    def _on_row_opened(self, key: object) -> None:
        self.opened.emit(next(move for move in self.moves if move.key == key))

    def _move_of(self, vm: VmId) -> VmMove | None:
        candidates = filter(None, (self.current_move, *self.moves))
        return next((move for move in candidates if move.vm == vm), None)

    def _on_card_chosen(self, chosen: tuple[Ref, ...]) -> None:
        if len(chosen) == 1 and chosen[0].kind is Kind.VM and (move := self._move_of(chosen[0].vm)):
            self.table.select(move.key)
            self.selected.emit(move)

    def _on_card_opened(self, vm: VmId) -> None:
        self.opened.emit(self._move_of(vm) or VmMove(vm, "", 0))

    # Drawing

    def show_moves(
        self,
        moves: Sequence[VmMove],
        forecast_ns: int,
        make_row: Callable[[VmMove, int], VmRow] | None = None,
        *,
        known_until_ns: int | None = None,
    ) -> None:
        """Fill the table. A draft's "now" is `forecast_ns`, from which its forecast counts.

        `known_until_ns`: since when a real node hasn't answered, so that no lane goes on by itself.
        """
        job = self._job
        now_ns = known_until_ns or self._now_ns(forecast_ns)

        def row_at(number: int) -> VmRow:
            return row_of(moves[number], job, now_ns) if make_row is None else make_row(moves[number], now_ns)

        self.moves = moves
        is_measured = not job.backend.is_simulated and job.phase.is_over
        is_assumed = job.drawn_range is not None or (not is_measured and self._has_assumed_memory)
        self.table.show_rows([move.key for move in moves], row_at, now_ns=now_ns, is_assumed=is_assumed)
        running = [number for number, move in enumerate(moves) if move.is_running] if job.phase.is_active else []
        if running:
            self.table.follow(running[-1])

    def _now_ns(self, forecast_ns: int) -> int:
        return forecast_ns if self._job.times.began_ns is None else self._job.bridge.time_ns

    @property
    def _has_assumed_memory(self) -> bool:
        """VMs out of view count too, because the others wait for them."""
        assumed = vms_with_stand_in(self._job.cluster, Input.VM_MEMORY)
        return bool(assumed) and any(move.vm in assumed for move in self.moves)

    def name_graph(self, title: str) -> bool:
        """Give the graph's button its text. Return whether the user wants the graph, and not the nodes."""
        metrics = self.fontMetrics()
        text = metrics.elidedText(title, Qt.TextElideMode.ElideMiddle, _MAX_TITLE_LINES * metrics.height())
        self.chart_button.setText(escape_mnemonic(text))
        return self.chart_button.isChecked()

    def offer_chart(self, chart: LiveChart, title: str) -> bool:
        """Show the nodes or a chart, as the user has chosen. Return whether the chart has to be drawn."""
        is_wanted = self.name_graph(title)
        self.table.setVisible(bool(self.moves))
        chart.replace_title(self.switch.sizeHint())
        self.show_below(chart if is_wanted else self.picture)
        return is_wanted

    def show_below(self, part: QWidget) -> None:
        """Show the picture or one of the graphs. The others go first, or the dialog would grow."""
        for other in self._lower_parts:
            if other is not part:
                other.hide()
        part.show()

    def draw_picture(self, marks: Mapping[NodeId, NodeMark] | None = None) -> None:
        """Show the cluster as it is now, and dashed where the VMs are going."""
        moves = self.moves
        arrivals = {}
        if not self._job.phase.is_over:
            ahead = ((move.vm, move.target) for move in moves if move.target is not None and move.is_ahead)
            arrivals = dict(islice(ahead, _MAX_ARRIVALS))
        touched = [move.vm for move in moves]
        arrived = frozenset(move.vm for move in moves if move.task is not None and move.has_arrived)
        self.picture.show_outlook(Outlook(arrivals=arrivals, touched=touched, arrived=arrived, nodes=marks or {}))

    def draw_memory_left(self, chart: LiveChart, forecast_ns: int, title: str) -> None:
        """Offer the graph of the memory that is still to move."""
        if not self.offer_chart(chart, title):
            return
        job = self._job
        moves = self.moves
        now_ns = self._now_ns(forecast_ns)
        now_seconds = in_seconds(now_ns)
        start_seconds = now_seconds if job.times.began_seconds is None else job.times.began_seconds
        span = steady_span(start_seconds, self._duration_seconds(moves, start_seconds))
        so_far, forecast = remaining_memory(moves, job.cluster.profile.timings, span[0], now_seconds)
        curve = Curve(tr("Left"), ColorRole.MAIN, so_far, forecast, tr("Forecast"), filled=True)
        if job.drawn_range is not None:
            curve = curve.with_range(start_seconds, job.drawn_range)
        is_assumed = self._has_assumed_memory
        chart.mark_as_assumed(is_assumed)
        curves = with_mark_in_legend([curve]) if is_assumed else [curve]
        chart.show_curves(curves, now_seconds, began_seconds=start_seconds, title=title, span=span)

    def _duration_seconds(self, moves: Sequence[VmMove], start_seconds: float) -> float:
        job = self._job
        ends_ns = [move.task.ended_ns or 0 for move in moves if move.task is not None and move.has_ended]
        if not job.phase.is_over:
            courses = (move.expected_from_start for move in moves if not move.has_ended)
            ends_ns += [course.end_ns for course in courses if course is not None]
        seconds = _USUAL_SECONDS
        if ends_ns:
            seconds = in_seconds(max(ends_ns)) - start_seconds
        if job.phase.is_active:
            seconds = max(seconds, job.times.now_seconds - start_seconds)
        if job.drawn_range is not None:
            seconds = max(seconds, job.drawn_range.high_seconds)
        return seconds
