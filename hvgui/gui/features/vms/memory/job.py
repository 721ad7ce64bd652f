"""The job that changes memory settings: at once, or between a shutdown and a start."""

from typing import TYPE_CHECKING, Self

from msgspec.structs import replace
from PySide6.QtCore import Signal

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart, JobParts
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.drafts.memory import MemoryDraft
from hvgui.lab.forecasts.preview import PreviewQuestion
from hvgui.requests.vms.memory_and_processors import SetMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

RESTART_TEXT = "&Restart and apply"


class MemoryJob(Job[MemoryDraft]):
    """A change of memory settings. Memory keeps moving afterward, so the job goes on forecasting when it's over."""

    empty_draft = MemoryDraft()
    shows_present_memory = True
    send_text = "&Apply"
    cancel_text = "Cancel &change"
    again_text = "Change a&gain"

    shown_vm_changed = Signal()

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        super().__init__(bridge, vms)
        self.outlook = MemoryOutlook(bridge, self.forecast, self.vms)
        self.phase_changed.connect(self._resume_forecast)

    @classmethod
    def of_applied_change(cls, bridge: Bridge, vm: VmId, applied_ns: int) -> Self:
        """Return the finished job of a change that needed no restart, and therefore has no task."""
        job = cls(bridge, (vm,))
        job.parts = JobParts([JobPart(None, vm, bridge.cluster.vms[vm].name, JobPhase.DONE)])
        job.times.began_ns = applied_ns
        bridge.world_replaced.connect(job._notice_undo)
        job.update()
        job.times.ended_ns = applied_ns
        return job

    def _notice_undo(self) -> None:
        """Detect that the change was undone, for a job without a request or a task, which the backend can't check."""
        if self.times.began_ns is None or self.bridge.is_in_past:
            return
        if any(part.request is not None or part.task is not None for part in self.parts):
            return
        change = self.bridge.task_log.memory_changes.get(self.vms[0])
        if change is None or change.time_ns < self.times.began_ns:
            self.on_undo()

    @property
    def verb(self) -> str:
        count = len(self.draft.changes)
        restarts = len(self.draft.restarted_vms)
        if len(self.vms) == 1 or not count:
            return tr(RESTART_TEXT) if restarts else super().verb
        if not restarts:
            return counted(count, "&Apply to {count} VM", "&Apply to {count} VMs")
        if restarts < count:
            return tr("&Apply to {count} VMs, restart {restarts}", count=count, restarts=restarts)
        return counted(count, "&Restart {count} VM and apply", "&Restart {count} VMs and apply")

    def adopt(self, work: Task | Operation) -> None:
        """Follow a running restart, and let the form show the settings that the VM is about to get."""
        super().adopt(work)
        if isinstance(work, Task) and work.new_memory is not None and not work.state.has_ended:
            edits = self.draft.edits.with_remedy_for_one(self.cluster, SetMemory(work.vm, work.new_memory))
            self.draft = MemoryDraft(edits=edits)

    def question(self) -> PreviewQuestion | None:
        if self.phase.is_active:
            return self._question_on_restarts()
        if self.phase is JobPhase.DRAFTING:
            self.outlook.consider(self.draft)
        else:
            self.outlook.consider(self.empty_draft)
        return self.outlook.question()

    def _question_on_restarts(self) -> PreviewQuestion | None:
        """Ask how the running restarts go on. The forecast that was sent is gone, or no longer true."""
        tasks = tuple(task.id for task in self.running_tasks())
        if not tasks:
            return None
        self.outlook.consider(self.empty_draft)
        question = self.outlook.question()
        if question is None:
            return None
        return replace(question, awaited=tasks)

    def follow(self, frame: Frame) -> None:
        del frame
        # After a cancellation, the forecast that was sent has the wrong settings.
        is_canceled = any(task.new_memory is None for task in self.parts.tasks)
        if is_canceled and self.forecast.held_seconds is not None:
            self.forecast.release()

    def describe_real_effect(self) -> str:
        vm = self.cluster.vms.get(self.vms[0])
        if vm is None or not vm.is_running:
            return ""
        template = "{vm} has {size} now."
        if vm.memory.settings.dynamic:
            template = "{vm} has {size} now, and can get up to {maximum}."
        maximum = format_bytes(vm.memory.settings.most_bytes)
        return tr(template, vm=vm.name, size=format_bytes(vm.assigned_bytes), maximum=maximum)

    def focus_on(self, vm: VmId) -> None:
        if vm in self.vms and vm in self.cluster.vms:
            self.outlook.chosen_vm = vm
            self.shown_vm_changed.emit()
            self.update()

    def _resume_forecast(self) -> None:
        if self.phase.is_over:
            self.forecast.ask(None)
            self.forecast.release()
