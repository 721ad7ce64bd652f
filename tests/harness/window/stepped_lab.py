"""A lab with the real engine but without a thread, a file or a window. Its clock only moves when the test says so."""

from collections.abc import Callable
from concurrent.futures import Future

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import metrics, run
from hvgui.engine.state.world import Recorder
from hvgui.gui.jobs.answers.sent_answer import sent_answer
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.lab.forecasts.as_submitted import forecast_as_submitted
from hvgui.lab.forecasts.preview import preview
from hvgui.lab.messages.frames import Forecast, Frame, Pace, Receipt
from hvgui.lab.messages.measured_work import MeasuredWork
from hvgui.requests.core.request import Request
from tests.harness.engine.engine_world import Lab
from tests.harness.window.scripted_session import ScriptedSession

_MAX_STEPS = 2_000


class _EngineSession(ScriptedSession):
    """Applies each request at once, and has a frame of what has happened whenever the bridge looks."""

    measured_work = MeasuredWork()

    def __init__(self, record: ClusterRecord) -> None:
        self.world = Lab(record).world
        self.sink = Recorder()
        super().__init__(self.world.cluster.record())
        self.world.cluster.drain_changes()

    def submit(self, request: Request, undo_step: object = None) -> Future[Receipt]:
        answer = super().submit(request, undo_step)
        outcome = run.apply(self.world, request, self.sink)
        answer.set_result(Receipt(outcome.accepted, outcome.problems, outcome.task, operation=outcome.operation))
        return answer

    def whole_forecast(self, requests) -> Future[Forecast]:
        answer: Future[Forecast] = Future()
        answer.set_result(forecast_as_submitted(self.world, requests))
        return answer

    def drain(self) -> tuple[Frame, ...]:
        news, self.sink = self.sink, Recorder()
        frame = Frame(
            self.world.now_ns,
            Pace(),
            self.world.cluster.drain_changes(),
            tuple(news.events),
            tuple(news.tasks),
            migrations=metrics.migration_progress(self.world),
        )
        return (frame,)


class SteppedLab:
    """Drives jobs as their dialogs would."""

    def __init__(self, record: ClusterRecord) -> None:
        self.session = _EngineSession(record)
        self.bridge = Bridge(self.session)
        open_jobs_of(self.bridge).kinds = JOB_KINDS

    @property
    def cluster(self):
        """The engine's own cluster, which is the truth that a job is compared with."""
        return self.session.world.cluster

    def send(self, job: Job, draft) -> Job:
        job.set_draft(draft)
        assert job.why_not_send() == ""
        job.send()
        self.bridge.tick()
        return job

    def cancel(self, job: Job) -> None:
        assert job.why_not_cancel(job.parts) == ""
        job.cancel(job.parts)
        self.bridge.tick()

    def ask(self, request: Request) -> None:
        """Make a request that isn't the job's, such as a failure."""
        assert self.session.submit(request).result().accepted
        self.bridge.tick()

    def answer_forecasts(self) -> None:
        for question, answer in self.session.previews:
            if not answer.done():
                answer.set_result(preview(self.session.world.fork(), question))
        self.bridge.tick()

    def run_for(self, seconds: float) -> None:
        world = self.session.world
        run.advance_to(world, world.now_ns + nanoseconds(seconds), self.session.sink)
        self.bridge.tick()

    def run_until(self, is_reached: Callable[[], object]) -> None:
        """Go from event to event, so that no phase is missed."""
        for _ in range(_MAX_STEPS):
            if is_reached():
                return
            run.step(self.session.world, self.session.sink)
            self.bridge.tick()
        raise AssertionError("The lab never got there.")

    def finish(self, job: Job) -> None:
        self.run_until(lambda: job.phase.is_over)

    def close(self) -> None:
        self.bridge.stop()
        self.bridge.deleteLater()


def answer_of(job: Job):
    """Return what the dialog and the status line say about a job that was sent."""
    return sent_answer(job, None)
