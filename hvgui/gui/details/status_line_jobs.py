"""The jobs that the status line reads. Work without a job gets one, and a job is forecast while it's read."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Qt, Signal
from shiboken6 import isValid

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.listing.open_jobs import Owner, open_jobs_of
lazy from hvgui.gui.features.vms.memory.job import MemoryJob
lazy from hvgui.gui.jobs.answers.sent_answer import sent_answer

if TYPE_CHECKING:
    from hvgui.cluster.results.brief import Brief
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import ClusterView


def line_jobs_of(bridge: Bridge) -> StatusLineJobs:
    """Return the bridge's `StatusLineJobs`, which is created when it is first needed."""
    return bridge.findChild(StatusLineJobs, options=Qt.FindChildOption.FindDirectChildrenOnly) or StatusLineJobs(bridge)


class StatusLineJobs(QObject):
    """Finds the job of some work for the status line.

    A job that a dialog has had is *kept* (`Owner`). One that is adopted here is only known to the line until a dialog
    takes it over, and gives way to a kept one. So it's no harm if work arrives before its receipt, and clicking
    through VMs displaces no kept job.
    """

    changed = Signal()
    """Emitted when a job that the line reads has changed."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._bridge = bridge
        self._open_jobs = open_jobs_of(bridge)
        self._read: set[Job[Any]] = set()
        self._followed: set[Job[Any]] = set()
        self._answers: dict[Job[Any], Brief] = {}
        """The answers of the followed running jobs, until one changes. The line asks several times in a frame."""
        self._closed: set[object] = set()
        self.changed.connect(self._forget_answers)

    def kept(self) -> list[Job[Any]]:
        """Return the kept jobs that were sent, the latest first. They know nothing of a moment in the past."""
        if self._bridge.is_in_past:
            return []
        return [job for job in self._open_jobs.kept()[::-1] if job.parts and not job.has_lost_its_vms]

    def job_of(self, work: Task | Operation) -> Job[Any] | None:
        """Return the job of an operation, or of a task. Of a job for several VMs, that is the task's part."""
        for job in self.kept():
            if (isinstance(work, Operation) or not is_for_several_vms(job)) and job.has_task(work):
                return job
        # In the past, a job stays as it was adopted.
        key = (work.id, work if self._bridge.is_in_past else None)
        return self._adopt(key, partial(self._open_jobs.adopt, work))

    def job_of_memory_change(self, vm: VmId, time_ns: int) -> Job[Any] | None:
        """Return the job of a change of memory that needed no restart, and therefore has no task."""
        return self._adopt((vm, time_ns), partial(MemoryJob.of_applied_change, self._bridge, vm, time_ns))

    def _adopt(self, key: object, make_job: Callable[[], Job[Any] | None]) -> Job[Any] | None:
        job = self._open_jobs.adopt_for_line(key, make_job)
        if job is None or job.has_lost_its_vms or not job.parts:
            return None
        return job

    def read_answer(self, job: Job[Any], view: ClusterView) -> Brief:
        """Return a job's answer."""
        self.note_read(job)
        if job not in self._followed or not job.phase.is_active:
            return sent_answer(job, view)
        if job not in self._answers:
            self._answers[job] = sent_answer(job, view)
        return self._answers[job]

    def _forget_answers(self) -> None:
        self._answers.clear()

    def note_read(self, job: Job[Any]) -> None:
        """Have a job forecast, because what the line says depends on it."""
        self._read.add(job)

    @contextmanager
    def reading(self) -> Iterator[None]:
        """Follow the jobs that are read in this block, and no others."""
        self._read = set()
        yield
        before = self._followed
        self._followed = set(self._read)
        for job in filter(isValid, before ^ self._followed):
            self._follow(job, is_followed=job in self._followed)
        for job in self._open_jobs.owned_by(Owner.STATUS_LINE):
            # A drain takes long to forecast, and the user soon returns to its page.
            is_long_work = job.phase.is_active and not job.vms and not self._bridge.is_in_past
            if job not in self._followed and not is_long_work:
                self._open_jobs.discard(job)

    def _follow(self, job: Job[Any], *, is_followed: bool) -> None:
        job.is_in_status_line = is_followed
        self._answers.pop(job, None)
        if is_followed:
            job.changed.connect(self.changed)
        else:
            job.changed.disconnect(self.changed)
        job.update()

    def close(self, job: Job[Any]) -> None:
        """Stop showing the result of a job."""
        self._closed.add(_result_key(job))

    def is_closed(self, job: Job[Any]) -> bool:
        """Return whether the user has dismissed a job's result."""
        return _result_key(job) in self._closed


def is_for_several_vms(job: Job[Any]) -> bool:
    """Return whether the parts of a job are about more than one VM."""
    return any(part.vm != job.parts[0].vm for part in job.parts)


def _result_key(job: Job[Any]) -> object:
    """An adopted job is made anew whenever its page is shown."""
    first = job.parts[0]
    return type(job), first.vm_name, job.times.since_ns if first.work is None else first.work.asked_ns
