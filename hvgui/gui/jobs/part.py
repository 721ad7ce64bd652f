"""One request of a job that was sent, and what has become of it."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.requests.core.request import Request

_ALMOST_DONE = 0.99


@dataclass(eq=False)
class JobPart:
    """The job's venue keeps it up to date."""

    request: Request | None
    """None if the job was made from a task."""
    vm: VmId | None
    """The VM of its task. Until there is one, the VM that the request names."""
    vm_name: str
    """It stays when the VM is deleted."""
    phase: JobPhase = JobPhase.SENT
    task: Task | None = None
    """Running, or ended with its result. A request that takes no time has none."""
    progress: MigrationProgress | None = None
    """The last that was seen of the task."""
    refusal: str = ""
    """Why it has ended without being carried out."""

    @property
    def done_share(self) -> float:
        """How much of its data has been written, 0..1. It's only 1 when the part is done."""
        if self.phase is JobPhase.DONE:
            return 1.0
        if self.progress is None:
            return 0.0
        whole_bytes = self.progress.sent_bytes + self.progress.rest_bytes
        return min(_ALMOST_DONE, self.progress.sent_bytes / max(1, whole_bytes))

    def take_task(self, task: Task, vm_name: str) -> None:
        """Follow the state of its task."""
        self.task = task
        self.phase = phase_of_task(task)
        self.vm = task.vm
        self.vm_name = vm_name or self.vm_name

    def has_task(self, task: Task) -> bool:
        """Return whether this is its task. After an undo, another task can get the same ID."""
        if self.task is None:
            return False
        return _identity(self.task) == _identity(task)

    def give_up(self, phase: JobPhase, why: str) -> None:
        """End it without a result."""
        self.phase = phase
        self.refusal = why
        self.task = None


def _identity(task: Task) -> tuple[object, ...]:
    return task.id, task.kind, task.vm, task.asked_ns
