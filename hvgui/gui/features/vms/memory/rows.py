"""The columns of Dynamic Memory in the table of several VMs: each one's memory, and its turn to restart."""

from collections.abc import Callable
from functools import partial

from PySide6.QtCore import QRectF
from PySide6.QtGui import QPainter

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Phase, Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.vms.restart_time import format_restart
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes, in_seconds, nanoseconds
from hvgui.gui.features.vms.memory.answer import describe_memory
from hvgui.gui.features.vms.memory.bars import MemoryBar, paint_legend
from hvgui.gui.features.vms.memory.cures import cure_for_one, higher_weight
from hvgui.gui.features.vms.memory.form import MemoryForm
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.features.vms.memory.selection import find_coming_bytes
from hvgui.gui.jobs.answers.sentences import end_text
from hvgui.gui.jobs.answers.unknowns import Offer
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.rows import Cell, Column, VmRow
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.labels.vms import vm_state
from hvgui.gui.style.translate import tr
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.memory_and_processors import SetMemory

_BARS_SHARE = 0.68


class MemoryRows:
    """Fills the table. Selecting a row shows that VM in the graph below."""

    def __init__(self, job: MemoryJob, form: MemoryForm, apply_fix: Callable[[Fix], None]) -> None:
        self._job = job
        self._form = form
        self._apply_fix = apply_fix
        columns = (Column(tr("Memory")), Column(tr("Node")), Column(tr("Limits"), _BARS_SHARE, self._paint_legend))
        self.table = VmTable[VmId](job, columns, form.steering, target_title="")
        self.table.selected.connect(job.focus_on)
        self.table.cancel_wanted.connect(self._cancel)
        self._judged: set[VmId] = set()
        self._parts: dict[VmId | None, JobPart] = {}
        self._basis: object = None
        """What the next three were worked out for. That takes too long for each frame."""
        self._vms: list[VmId] = []
        self._largest_bytes = 1.0
        self._cures: dict[VmId, Fix | None] = {}
        self._scale_bytes = 1.0
        self._cured_on_card = ""

    def leave_to_card(self, code: str) -> None:
        """Offer no cure in the rows for the trouble that the card cures for all. Empty: it has no cure."""
        if code != self._cured_on_card:
            self._cured_on_card = code
            self._cures.clear()
            self.redraw()

    def redraw(self) -> None:
        """Show the VMs as they are now, and as they are forecast."""
        job = self._job
        outlook = job.outlook
        self._follow_draft()
        judged = outlook.judged_vms
        self._judged = {vm.id for vm in judged}
        self._parts = {part.vm: part for part in job.parts}
        self._scale_bytes = max(self._largest_bytes, *(self._peak_bytes(vm) or 0.0 for vm in judged))
        refused = (vm for vm, problems in job.draft.problems_by_vm.items() if blockers(problems))
        short = (
            vm.id for vm in sorted(judged, key=lambda vm: name_key(vm.name)) if outlook.find_shortage(vm) is not None
        )
        self.table.show_rows(self._vms, partial(self._row_at, self._vms), troubled=(*refused, *short))
        self.table.select(outlook.shown_vm.id)

    def _follow_draft(self) -> None:
        job = self._job
        vms = job.cluster.vms
        basis = (job.draft, job.phase, len(vms))
        if basis == self._basis:
            return
        self._basis = basis
        self._vms = [vm for vm in job.vms if vm in vms]
        limits = (max(job.outlook.drafted_settings(vms[vm]).most_bytes, vms[vm].assigned_bytes) for vm in self._vms)
        self._largest_bytes = max(limits, default=1)
        self._cures.clear()

    def _paint_legend(self, painter: QPainter, place: QRectF) -> None:
        name = "Will get" if self._job.outlook.draft.changes and self._job.phase is JobPhase.DRAFTING else "Assigned"
        paint_legend(painter, self.table.view.inks, place, tr(name), self._scale_bytes)

    def _row_at(self, vms: list[VmId], number: int) -> VmRow:
        job = self._job
        vm = job.cluster.vms.get(vms[number])
        if vm is None:
            return VmRow("")  # It was deleted since the last frame.
        coming_bytes = self._coming_bytes(vm)
        sizes = Cell(self._describe_sizes(vm, coming_bytes))
        row = VmRow(vm_label(job.cluster, vm), (sizes,))
        if vm.id in self._form.steering.unticked:
            return row._replace(reason=tr("Keeps its settings"), sign=("info-circle", Ink.MUTED))
        if refusals := blockers(job.draft.problems_by_vm.get(vm.id, ())):
            reason = job.draft.row_reasons.get(vm.id, refusals[0].message)
            return row._replace(reason=reason, rating=Rating.WARNING, cure=self._offer(vm), tip=refusals[0].remedy)
        part = self._parts.get(vm.id)
        if part is not None and part.phase.can_be_tried_again:
            return row._replace(reason=end_text(part), rating=part.phase.rating)
        size_bytes = vm.assigned_bytes if coming_bytes is None else coming_bytes
        bar = MemoryBar(size_bytes, job.outlook.drafted_settings(vm), self._peak_bytes(vm), self._scale_bytes)
        cells = (sizes, Cell(job.cluster.nodes[vm.owner].name), Cell(bar.describe(), paint=bar))
        row = row._replace(cells=cells, cure=self._offer(vm))
        if part is not None and part.phase.is_active and job.backend.is_simulated:
            row = row._replace(why_not_cancel=job.why_not_cancel([part]))
        return self._with_restart(self._with_judgment(row, vm), vm, None if part is None else part.task)

    def _cancel(self, vm: VmId) -> None:
        self._job.cancel([self._parts[vm]])

    def _coming_bytes(self, vm: VirtualMachine) -> float | None:
        """Return the memory that a VM settles at with the draft. None: the forecast doesn't tell."""
        if self._job.phase is not JobPhase.DRAFTING:
            return vm.assigned_bytes
        if vm.id not in self._judged and self._job.outlook.drafted_settings(vm).dynamic:
            return None
        return find_coming_bytes(self._job.outlook, vm)

    def _peak_bytes(self, vm: VirtualMachine) -> float | None:
        outlook = self._job.outlook
        shortage = outlook.find_shortage(vm)
        peak = outlook.find_peak(vm) if shortage is None else shortage.peak
        return None if peak is None else peak.size_bytes

    def _describe_sizes(self, vm: VirtualMachine, coming_bytes: float | None) -> str:
        """Return `16 → 9 GB`, or one size if it stays."""
        if not vm.assigned_bytes:
            return vm_state(vm)
        text = format_bytes(vm.assigned_bytes)
        if coming_bytes is not None and (coming := format_bytes(coming_bytes)) != text:
            number, unit = text.split()
            text = f"{number if coming.endswith(unit) else text} → {coming}"
        return with_short_marks(marked(text, rests_on_stand_in(self._job.cluster, vm, Input.VM_MEMORY)))

    def _with_judgment(self, row: VmRow, vm: VirtualMachine) -> VmRow:
        if vm.id not in self._judged:
            return row
        remark = describe_memory(self._job.outlook, vm)
        sign = ("info-circle", Ink.MUTED) if remark.rating is NEUTRAL else None
        return row._replace(rating=remark.rating, sign=sign, tip=remark.text)

    def _with_restart(self, row: VmRow, vm: VirtualMachine, task: Task | None) -> VmRow:
        job = self._job
        span = self._restart_span(vm, task)
        if span is None:
            return row
        start_seconds, end_seconds = span
        is_draft = job.phase is JobPhase.DRAFTING
        stretch = Stretch(LaneStage.RESTART, nanoseconds(start_seconds), nanoseconds(end_seconds), is_forecast=is_draft)
        takes = with_short_marks(format_restart(job.cluster, end_seconds - start_seconds))
        row = row._replace(stretches=stretch.split_at(job.bridge.time_ns), takes=takes)
        if row.rating.is_trouble or end_seconds < job.times.now_seconds or job.phase.is_over:
            return row
        return row._replace(rating=Rating.IN_PROGRESS if vm.state.is_down else Rating.UNKNOWN, sign=None)

    def _restart_span(self, vm: VirtualMachine, task: Task | None) -> tuple[float, float] | None:
        """Return when a VM is down, on the lab's clock. What has happened goes before the forecast."""
        job = self._job
        foreseen = job.outlook.restart_span(vm)
        if task is None or task.started_ns is None or task.phase is Phase.WAITING_FOR_TURN:
            return foreseen
        if task.state is TaskState.CANCELLED:
            return None
        if task.ended_ns is not None:
            return in_seconds(task.started_ns), in_seconds(task.ended_ns)
        return in_seconds(task.started_ns), max(job.times.now_seconds, 0.0 if foreseen is None else foreseen[1])

    def _offer(self, vm: VirtualMachine) -> Offer | None:
        job = self._job
        if job.phase is not JobPhase.DRAFTING or job.why_frozen() or vm.id not in job.draft.problems_by_vm:
            return None
        if vm.id not in self._cures:
            self._cures[vm.id] = cure_for_one(job.outlook, vm.id, self._cured_on_card)
        fix = self._cures[vm.id]
        if fix is None and vm.id in self._judged and not blockers(job.draft.problems_by_vm[vm.id]):
            fix = higher_weight(job.outlook, vm)
        return None if fix is None else Offer(fix.label, partial(self._apply, fix))

    def _apply(self, fix: Fix) -> None:
        if isinstance(fix.instead, SetMemory):
            self._form.cure_one(fix.instead)
        else:
            self._apply_fix(fix)
