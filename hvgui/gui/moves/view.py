"""The right side of a job that moves many VMs: the cluster with dashed arrivals, and lanes or a graph."""

from collections.abc import Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QGridLayout, QPushButton, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import (
    vms_with_stand_in,
)
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.graphs.axes import Quantity, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart, with_mark_in_legend
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.moves.lane_chart import LaneChart
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.move_list import MoveList
from hvgui.gui.moves.remaining import remaining_memory
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, switch_button, vbox

if TYPE_CHECKING:
    from hvgui.cluster.values.ids import NodeId
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.cluster_view import ClusterView

_MAX_ARRIVALS = 500
"""More outlines would hold up the window. The later ones appear as the first ones arrive."""
_MIN_PLOT_HEIGHT = 90
_SPACING = 8
_MIN_PICTURE_SHARE = 0.55
_MAX_PICTURE_SHARE = 0.68
_MAX_TITLE_LINES = 16
_USUAL_SECONDS = 60.0


class MovesView(QWidget):
    """Two buttons switch between the lanes and the remaining memory. A job with a better graph adds its own."""

    switched = Signal()
    """Emitted when the other graph is wanted. Only the one in view is worked out."""

    def __init__(self, job: Job[Any], cluster_view: ClusterView) -> None:
        super().__init__()
        self._job = job
        self._list: MoveList | None = None
        self.picture = JobPicture(cluster_view, "cluster picture")
        self._switch = QWidget(self)
        self.lanes_button = self._switch_button("show lanes")
        self.chart_button = self._switch_button("show graph")
        self.lanes_button.setText(tr("Each VM"))
        self.lanes_button.setChecked(True)
        self.lanes_button.toggled.connect(self.switched)
        self._switch.setLayout(hbox(self.lanes_button, self.chart_button, margins=(0, 0, 8, 4), spacing=6))
        self.lanes = LaneChart(job, self)
        # All share one cell, with the buttons in place of their titles.
        self._cell = QGridLayout()
        self._cell.addWidget(self.lanes, 0, 0)
        self._cell.addWidget(self._switch, 0, 0, Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignTop)
        self._graphs: list[QWidget] = [self.lanes]
        self.chart = self.add_chart(tr("Memory still to move"), Quantity.BYTES)
        self._column = vbox((self.picture, 1), (self._cell, 1), margins=0, spacing=_SPACING)
        self.setLayout(self._column)

    def _switch_button(self, name: str) -> QPushButton:
        button = switch_button("", name, parent=self._switch)
        button.setAutoExclusive(True)
        return button

    def add_chart(self, title: str, quantity: Quantity) -> LiveChart:
        """Return another chart, for `show_alone` or `offer_beside_lanes`."""
        chart = LiveChart(title, quantity, self, min_plot_height=_MIN_PLOT_HEIGHT)
        chart.hide()
        self._cell.addWidget(chart, 0, 0)
        self._graphs.append(chart)
        self._switch.raise_()
        return chart

    def share_selection(self, move_list: MoveList) -> None:
        """Select the same VM in the list, the picture and the lanes."""
        self._list = move_list
        move_list.vm_chosen.connect(self.picture.select_vm)
        move_list.vm_chosen.connect(self.lanes.select_vm)
        self.picture.cards.chosen.connect(self._on_chosen)
        self.lanes.chosen.connect(self._on_chosen)

    def _on_chosen(self, chosen: tuple[Ref | VmMove, ...]) -> None:
        if self._list is None or len(chosen) != 1:
            return
        if isinstance(chosen[0], VmMove) or chosen[0].kind is Kind.VM:
            self._list.choose(chosen[0].vm)

    def show_alone(self, chart: LiveChart) -> None:
        """Show one of the charts, without the choice of lanes."""
        self._switch.hide()
        chart.replace_title(QSize(0, 0))
        self._show_only(chart)

    def offer_beside_lanes(self, chart: LiveChart, title: str, moves: Sequence[VmMove], now_ns: int) -> bool:
        """Show the lanes or a chart, as the user has chosen. Return whether the chart has to be drawn."""
        if not moves:
            self.show_alone(chart)
            return True
        metrics = self.fontMetrics()
        text = metrics.elidedText(title, Qt.TextElideMode.ElideMiddle, _MAX_TITLE_LINES * metrics.height())
        self.chart_button.setText(escape_mnemonic(text))
        self._switch.show()
        if self.chart_button.isChecked():
            chart.replace_title(self._switch.sizeHint())
            self._show_only(chart)
            return True
        self.lanes.title_room = self._switch.sizeHint()
        self.lanes.show_moves(moves, now_ns)
        self._show_only(self.lanes)
        return False

    def _show_only(self, graph: QWidget) -> None:
        for other in self._graphs:
            if other is not graph:
                other.hide()
        graph.show()

    def draw_picture(self, moves: Sequence[VmMove], marks: Mapping[NodeId, NodeMark] | None = None) -> None:
        """Show the cluster as it is now, and dashed where the VMs are going."""
        arrivals = {}
        if not self._job.phase.is_over:
            ahead = ((move.vm, move.target) for move in moves if move.target is not None and move.is_ahead)
            arrivals = dict(islice(ahead, _MAX_ARRIVALS))
        touched = [move.vm for move in moves]
        arrived = frozenset(move.vm for move in moves if move.task is not None and move.has_arrived)
        self.picture.show_outlook(Outlook(arrivals=arrivals, touched=touched, arrived=arrived, nodes=marks or {}))
        self._share_height()

    def _share_height(self) -> None:
        """Two rows of cards take more than the usual share, rather than scroll."""
        height = max(0, self.height() - _SPACING)
        wanted_height = max(self.picture.cards.minimumHeight(), _MIN_PICTURE_SHARE * height)
        picture_height = round(min(wanted_height, _MAX_PICTURE_SHARE * height))
        self._column.setStretch(0, picture_height)
        self._column.setStretch(1, height - picture_height)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._share_height()

    def draw_graph(self, moves: Sequence[VmMove], forecast_ns: int, title: str = "") -> None:
        """Draw the lanes or the memory left. A draft's "now" is `forecast_ns`, from which its forecast counts."""
        job = self._job
        now_ns = forecast_ns if job.times.began_ns is None else job.bridge.time_ns
        title = title or tr("Memory still to move")
        if not self.offer_beside_lanes(self.chart, title, moves, now_ns):
            return
        now_seconds = in_seconds(now_ns)
        start_seconds = now_seconds if job.times.began_seconds is None else job.times.began_seconds
        span = steady_span(start_seconds, self._duration_seconds(moves, start_seconds))
        so_far, forecast = remaining_memory(moves, job.cluster.profile.timings, span[0], now_seconds)
        curve = Curve(tr("Left"), ColorRole.MAIN, so_far, forecast, tr("Forecast"), filled=True)
        if job.drawn_range is not None:
            curve = curve.with_range(start_seconds, job.drawn_range)
        assumed = vms_with_stand_in(job.cluster, Input.VM_MEMORY)
        is_assumed = bool(assumed) and any(move.vm in assumed for move in moves)
        self.chart.mark_as_assumed(is_assumed)
        curves = with_mark_in_legend([curve]) if is_assumed else [curve]
        self.chart.show_curves(curves, now_seconds, began_seconds=start_seconds, title=title, span=span)

    def _duration_seconds(self, moves: Sequence[VmMove], start_seconds: float) -> float:
        job = self._job
        ends_ns = [move.task.ended_ns or 0 for move in moves if move.task is not None and move.has_ended]
        if not job.phase.is_over:
            ends_ns += [move.expected.end_ns for move in moves if move.expected is not None and not move.has_ended]
        seconds = _USUAL_SECONDS
        if ends_ns:
            seconds = in_seconds(max(ends_ns)) - start_seconds
        if job.phase.is_active:
            seconds = max(seconds, job.times.now_seconds - start_seconds)
        if job.drawn_range is not None:
            seconds = max(seconds, job.drawn_range.high_seconds)
        return seconds
