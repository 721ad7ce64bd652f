"""The graph with a lane for each VM. Only the lanes in view are worked out, so thousands of others cost nothing."""

import math
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QMouseEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in, vms_with_stand_in
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_forecast_seconds, format_seconds, in_seconds
from hvgui.gui.cards.card_style import text_width
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.jobs.lanes.chart import Lanes
from hvgui.gui.jobs.lanes.painting import LaneLabels, LaneScale
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.lanes import stretches_of
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.rows import MoveRow, row_of
from hvgui.gui.style.translate import counted, tr

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_MIN_HEIGHT_LINES = 7
_AROUND_CANCEL = 12


class LaneChart(Lanes):
    """A chart with a lane for each move. Its items are the lanes' numbers, and a click or Enter opens a move."""

    cancel_wanted = Signal(object)
    """Emitted with the VM whose Cancel was clicked, or on whose lane Delete was pressed."""

    def __init__(self, job: Job[Any], parent: QWidget) -> None:
        super().__init__(job, "lanes", tr("When each VM moves"), parent)
        self.moves: Sequence[VmMove] = ()
        """In the order of the lanes."""
        self.why_not_cancel: Callable[[VmId], str] | None = None
        """Set by a job whose VMs can be canceled one by one."""
        self._order: list[int] = []
        self._worded_for: object = None
        self._followed = 0
        self._pressed: tuple[VmId, bool] | None = None

    def show_moves(self, moves: Sequence[VmMove], now_ns: int) -> None:
        """Show the moves in the order of their starts. Once they are sent, each keeps its lane, and so its Cancel."""
        selected = None if self.current is None else self.moves[self.current]
        if self._job.phase is JobPhase.DRAFTING or len(moves) != len(self._order):
            self._order = _order_of_starts(moves)
        self.moves = [moves[index] for index in self._order]
        self._now_ns = now_ns
        if selected is not None:
            self.current = self._number_of(selected.vm)
        self._fit_scroll_bar()
        self._follow_running_moves()
        self._work_out_lanes()

    def select_vm(self, vm: VmId) -> None:
        """Select the lane of a VM, and scroll to it."""
        self.show_chosen(self._number_of(vm))

    def _number_of(self, vm: VmId) -> int | None:
        if self.current in self.items() and self.moves[self.current].vm == vm:
            return int(self.current)  # A plan can move a VM twice.
        return next((number for number, move in enumerate(self.moves) if move.vm == vm), None)

    # What a lane shows

    def _row(self, number: int) -> MoveRow:
        job = self._job
        return row_of(self.moves[number], job.bridge, is_sent=job.phase is not JobPhase.DRAFTING, steady=job.steady)

    def lane(self, number: int) -> LaneLabels:
        """Return the labels of a lane as they are now."""
        job = self._job
        move = self.moves[number]
        row = self._row(number)
        target = ""
        if move.target is not None and move.status is None:
            target = tr("to {node}", node=node_name(job.cluster, move.target))
        if self.why_not_cancel is not None and job.phase.is_active and move.status is None and not move.has_ended:
            return LaneLabels(row.name, row.sign, row.rating, target, tr("Cancel"), self.why_not_cancel(move.vm))
        return LaneLabels(row.name, row.sign, row.rating, target, self._blackout_text(move) or row.status)

    def _blackout_text(self, move: VmMove) -> str:
        cluster = self._job.cluster
        course = move.course
        if course is None or not course.blackout_seconds or move.risk:
            return ""
        if move.has_ended:
            vm = cluster.vms.get(move.vm)
            is_assumed = vm is not None and rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
            text = tr("{span} blackout", span=format_seconds(course.blackout_seconds))
            return marked(text, is_assumed and self._job.backend.is_simulated)
        if is_imported(cluster):
            rough = blackout_text(course.blackout_seconds, course.time_range(cluster), is_real=True)
            return tr("Blackout of {span}", span=rough.removeprefix("about "))
        seconds = self._job.steady.hold_blackout(move.vm, course.blackout_seconds)
        template = "≈ {span} blackout" if course.kind is TaskKind.LIVE_MIGRATION else "{span} blackout"
        return tr(template, span=format_forecast_seconds(seconds))

    def _work_out_lanes(self) -> None:
        """Texts cost most of a frame. While a job runs, only the bars change from one frame to the next."""
        job = self._job
        first = self.scroll_bar.value()
        moves = self.moves[first : first + self._count_in_view]
        self._bars = [stretches_of(move, self._now_ns, is_simulated=job.backend.is_simulated) for move in moves]
        scale = LaneScale.of([stretch for bars in self._bars for stretch in bars])
        states = [move.state for move in moves]
        basis = (first, states, scale, job.phase, job.why_frozen(), int(job.times.now_seconds))
        if basis == self._worded_for and job.phase.is_active and job.backend.is_simulated:
            self.update(self._plot)
            return
        self._worded_for = basis
        self._scale = scale
        self._is_time_assumed = self._rests_on_assumptions()
        self._lanes = {number: self.lane(number) for number in range(first, first + len(moves))}
        self.show_change()

    def _rests_on_assumptions(self) -> bool:
        """Return whether the times do. VMs out of view count too, because the others wait for them."""
        job = self._job
        if job.drawn_range is not None:
            return True
        if not job.backend.is_simulated and not self._scale.has_forecast:
            return False  # They were measured.
        assumed = vms_with_stand_in(job.cluster, Input.VM_MEMORY)
        return bool(assumed) and any(move.vm in assumed for move in self.moves)

    def items(self) -> range:
        return range(len(self.moves))

    def subject_of(self, item: int) -> VmMove:
        return self.moves[item]

    def text_of(self, item: int) -> str:
        lane = self.lane(item)
        if lane.why_not_cancel is None:
            return self._row(item).text
        hint = lane.why_not_cancel or tr("Cancel, or the Delete key, cancels only this migration.")
        return f"{self._row(item).text}\n{hint}"

    def summary(self) -> str:
        migrations = counted(len(self.moves), "{count} migration", "{count} migrations")
        if self._is_time_assumed:
            return tr("{migrations}, with assumed times", migrations=migrations)
        return migrations

    def table(self) -> GraphTable:
        """Return the stages of all moves, including those out of view. Times count from the start of the job."""
        job = self._job
        began_ns = self._now_ns if job.times.began_ns is None else job.times.began_ns
        rows = []
        for move in self.moves:
            target = None if move.target is None else node_name(job.cluster, move.target)
            for stage, start_ns, end_ns, is_forecast, _ in stretches_of(
                move, self._now_ns, is_simulated=job.backend.is_simulated
            ):
                times = (in_seconds(start_ns - began_ns), in_seconds(end_ns - start_ns))
                rows.append((move.name, target, tr(stage.value), *times, is_forecast, self._is_time_assumed))
        return GraphTable(("vm", "to", "stage", "start_seconds", "seconds", "forecast", "assumed"), rows)

    def cancel_place(self, number: int) -> QRectF:
        """Return where a lane has its Cancel."""
        place = self.place_of(number)
        place.setLeft(place.right() - text_width(self.inks.small, tr("Cancel")) - _AROUND_CANCEL)
        return place

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_HEIGHT_LINES * self.inks.line)

    @property
    def usual_ending(self) -> str:
        return tr("{span} blackout", span="00.0 ms")

    def _follow_running_moves(self) -> None:
        """Keep the latest move in view. Under the pointer nothing scrolls, or Cancel could hit another VM."""
        if self._job.phase is JobPhase.DRAFTING:
            return
        running = [number for number, move in enumerate(self.moves) if move.is_running]
        if not running or running[-1] == self._followed or self.underMouse() or self.hasFocus():
            return
        self._followed = running[-1]
        self._scroll_to(running[0])
        self._scroll_to(running[-1] + 1)

    # Opening and canceling

    def _target_at(self, point: QPointF) -> tuple[VmId, bool] | None:
        """Return the VM at a point, and whether that is where its Cancel is, or was a moment ago."""
        number = self.item_at(point)
        if number is None:
            return None
        has_cancels = self.why_not_cancel is not None and self._job.phase.is_active
        return self.moves[number].vm, has_cancels and self.cancel_place(number).contains(point)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        self._pressed = self._target_at(event.position())
        super().mousePressEvent(event)

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """As on a button, a click only counts if it ends where it began."""
        pressed = self._pressed
        self._pressed = None
        is_click = event.button() is Qt.MouseButton.LeftButton and pressed == self._target_at(event.position())
        if pressed is None or not is_click:
            return
        _, is_on_cancel = pressed
        if is_on_cancel:
            self._cancel_current()
        else:
            super().mouseReleaseEvent(event)

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        """Ignore a double click, because its first click has done the work."""
        event.accept()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Delete cancels the migration of the selected lane."""
        if event.key() == Qt.Key.Key_Delete:
            self._cancel_current()
        else:
            super().keyPressEvent(event)

    def _cancel_current(self) -> None:
        if self.current is not None and self.lane(self.current).why_not_cancel == "":
            self.cancel_wanted.emit(self.moves[self.current].vm)


def _order_of_starts(moves: Sequence[VmMove]) -> list[int]:
    starts_ns: list[float] = []
    for move in moves:
        if move.task is not None and move.task.started_ns is not None:
            starts_ns.append(move.task.started_ns)
        else:
            starts_ns.append(math.inf if move.expected is None else move.expected.start_ns)
    return sorted(range(len(moves)), key=starts_ns.__getitem__)
