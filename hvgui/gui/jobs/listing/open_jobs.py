"""The list of a lab's jobs, each with its owner. Menus ask it, so it imports no job."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Qt

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.gui.jobs.kind import JobKinds

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge

_MAX_FINISHED_JOBS = 10
"""So many are kept with their forecasts. An older one is made anew from its task."""


class Owner(Enum):
    """Who decides how long a job is open."""

    DIALOG = auto()
    """A dialog shows the job, or has shown it. Such a job is *kept*, also after its end."""
    STATUS_LINE = auto()
    """The line has adopted work that no kept job had. It discards the job when it shows something else."""


@dataclass
class _OpenJob:
    job: Job[Any]
    owner: Owner = Owner.DIALOG
    work_key: object = None
    """What the status line has adopted the job for."""


def open_jobs_of(bridge: Bridge) -> OpenJobs:
    """Return the bridge's `OpenJobs`, which is created when it is first needed."""
    return bridge.findChild(OpenJobs, options=Qt.FindChildOption.FindDirectChildrenOnly) or OpenJobs(bridge)


def job_kinds_of(bridge: Bridge) -> JobKinds:
    """Return the kinds of job that the window has declared for a lab."""
    return open_jobs_of(bridge).kinds


class OpenJobs(QObject):
    """The jobs of one bridge, the oldest first. A job adds itself, and is only deleted by `discard` or with its lab."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.kinds = JobKinds()
        """Set by the shell when it shows the lab, because this folder can't import the features."""
        self._bridge = bridge
        self._entries: list[_OpenJob] = []
        self._adopted_in = bridge.cluster

    def add(self, job: Job[Any]) -> None:
        """List a new job as that of a dialog."""
        self._entries.append(_OpenJob(job))

    def adopt(self, work: Task | Operation) -> Job[Any] | None:
        """Return a new job that follows work, whoever has started it. None: it's no job, or its object is gone."""
        if isinstance(work, Task):
            work = self._bridge.task_log.first_of_job(work)
        kind = self.kinds.of_work(work)
        if kind is None:
            return None
        job_class: type[Job[Any]] = kind.load_job()
        if isinstance(work, Task):
            return job_class.of_task(self._bridge, work)
        return job_class.of_operation(self._bridge, work)

    def discard(self, job: Job[Any]) -> None:
        """Delete a job. From now on, nobody finds it."""
        self._entries = [entry for entry in self._entries if entry.job is not job]
        job.deleteLater()

    def owned_by(self, owner: Owner) -> list[Job[Any]]:
        """Return the jobs of the dialogs, or those of the status line."""
        return [entry.job for entry in self._entries if entry.owner is owner]

    # The jobs of dialogs

    def kept(self) -> list[Job[Any]]:
        """Return the dialogs' jobs, which are shown, running or recently finished."""
        return self.owned_by(Owner.DIALOG)

    def find_kept(self, work: Task | Operation) -> Job[Any] | None:
        """Return the latest kept job that a task or an operation belongs to."""
        for job in self.kept()[::-1]:
            if job.has_task(work):
                return job
        return None

    def discard_old_jobs(self) -> None:
        """Delete all but the latest of the kept jobs that are neither shown nor running."""
        unseen_jobs = [job for job in self.kept() if not job.is_watched and not job.is_in_status_line]
        idle_jobs = [job for job in unseen_jobs if not job.phase.is_active]
        for job in idle_jobs[:-_MAX_FINISHED_JOBS]:
            self.discard(job)

    # The jobs of the status line

    def adopt_for_line(self, work_key: object, make_job: Callable[[], Job[Any] | None]) -> Job[Any] | None:
        """Return the status line's job for some work, and make it if the line has none."""
        if self._are_adoptions_outdated:
            self._adopted_in = self._bridge.cluster
            for outdated in self.owned_by(Owner.STATUS_LINE):
                self.discard(outdated)
        for entry in self._entries:
            if entry.owner is Owner.STATUS_LINE and entry.work_key == work_key:
                return entry.job
        job = make_job()
        if job is not None:
            self._hand_over(job, Owner.STATUS_LINE, work_key)
        return job

    def take_over_from_line(self, work: Task | Operation) -> Job[Any] | None:
        """Keep the job that the status line has adopted for some work, and return it. It already has its forecast."""
        if self._are_adoptions_outdated:
            return None
        for job in self.owned_by(Owner.STATUS_LINE):
            if job.has_task(work):
                self.keep(job)
                return job
        return None

    def keep(self, job: Job[Any]) -> None:
        """Give a job to a dialog, so that the status line no longer discards it."""
        self._hand_over(job, Owner.DIALOG)

    def _hand_over(self, job: Job[Any], owner: Owner, work_key: object = None) -> None:
        for entry in self._entries:
            if entry.job is job:
                entry.owner = owner
                entry.work_key = work_key

    @property
    def _are_adoptions_outdated(self) -> bool:
        """An undo replaces the cluster, and then the same IDs may belong to other work."""
        return self._adopted_in is not self._bridge.cluster
