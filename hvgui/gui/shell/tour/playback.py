"""What happens while the audience watches a step: its job or request is sent, and the clock runs until that ends."""

from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.shell.tour.stage import TourStage
from hvgui.gui.shell.tour.steps import TourStep

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge


class StepPlayback(QObject):
    """Plays one step. The user may get ahead of it in the dialog, or close that."""

    changed = Signal()

    def __init__(self, step: TourStep, stage: TourStage, bridge: Bridge, parent: QObject, *, is_watched: bool) -> None:
        """A step that isn't watched leaves the clock as it is, because its waits are skipped."""
        super().__init__(parent)
        self._speed = step.speed if is_watched else 0.0
        self.step = step
        self._stage = stage
        self._bridge = bridge
        self._uses_job = step.sends_job or step.tried_link_bytes_per_second is not None
        self._awaits_draft = self._uses_job
        self._awaited_task = step.ends_with
        self._speed_before: float | None = None
        self._follow_soon = DeferredCall("follow the tour's job", self, self._follow_job)
        self._connections = [bridge.tasks_ended.connect(self._note_tasks)]
        self._until_ns: int | None = None
        if step.lasts_seconds:
            self._until_ns = bridge.time_ns + nanoseconds(step.lasts_seconds)
            self._connections.append(bridge.frame_arrived.connect(self._note_time))

    def begin(self) -> None:
        """Send what the step sends, as soon as that is possible."""
        job = self._stage.job
        dialog = self._stage.dialog
        if self._uses_job and job is not None and dialog is not None:
            self._connections.append(job.changed.connect(self._on_job_changed))
            self._connections.append(dialog.finished.connect(self._on_job_changed))
            self._follow_job()
            return
        if self.step.request is not None:
            request = self.step.request(self._bridge.cluster)
            self._stage.changes.claim((request,))
            self._bridge.submit(request)
        self._run_clock()

    def stop(self) -> None:
        """Give the clock back. What was sent continues."""
        for connection in filter(None, self._connections):
            QObject.disconnect(connection)
        self._follow_soon.stop()
        self._restore_speed()
        self.deleteLater()

    @property
    def is_starting(self) -> bool:
        """Whether the job still waits for its checks, or for the forecast that its graphs begin with."""
        job = self._stage.job
        return self._awaits_draft and job is not None and not self.why_stuck

    @property
    def why_stuck(self) -> str:
        """Why the job can't be sent as the form is filled in, or an empty string."""
        job = self._stage.job
        if not self._awaits_draft or job is None or job.draft.is_checking:
            return ""
        return job.why_not_send()

    @property
    def is_running(self) -> bool:
        """Whether the end that the audience waits for is still to come."""
        job = self._stage.job
        if self.step.sends_job and job is not None:
            return job.phase.is_active
        return self._awaited_task is not None or self._until_ns is not None

    def _on_job_changed(self, *_: object) -> None:
        self._follow_soon.start()

    def _follow_job(self) -> None:
        job = self._stage.job
        if job is not None and self._awaits_draft:
            if self.step.tried_link_bytes_per_second is None:
                self._send(job)
            else:
                self._try_link_speed(job, self.step.tried_link_bytes_per_second)
        if not self.is_running:
            self._restore_speed()
        self.changed.emit()

    def _send(self, job: Job[Any]) -> None:
        if not job.forecast.is_coming:
            job.send()
        if job.phase is not JobPhase.DRAFTING:
            self._stage.changes.claim(job.draft.requests)
            self._awaits_draft = False
            self._run_clock()

    def _try_link_speed(self, job: Job[Any], bytes_per_second: float) -> None:
        if job.phase is not JobPhase.DRAFTING:
            self._awaits_draft = False  # The user was faster, and has started the migration.
        elif not job.draft.is_checking and not job.why_not_send():
            self._awaits_draft = False
            self._stage.try_link_speed(bytes_per_second)

    def _note_tasks(self, ended: tuple[Task, ...]) -> None:
        if any(task.kind is self._awaited_task for task in ended):
            self._awaited_task = None
            self._restore_speed()
            self.changed.emit()

    def _note_time(self, _frame: object) -> None:
        if self._until_ns is not None and self._bridge.time_ns >= self._until_ns:
            self._until_ns = None
            self._restore_speed()
            self.changed.emit()

    def _run_clock(self) -> None:
        if self._speed:
            self._speed_before = self._bridge.pace.wanted_speed
            self._bridge.session.set_speed(self._speed)
            self._bridge.session.play()

    def _restore_speed(self) -> None:
        if self._speed_before is not None:
            self._bridge.session.set_speed(self._speed_before)
            self._speed_before = None
