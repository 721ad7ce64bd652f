"""A session without an engine: the test itself decides what happens, and when."""

from concurrent.futures import Future
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes, ClusterRecord, Record
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.metrics import BalancingMetrics, MetricsSample, MigrationProgress
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.forecasts.experiments.storage import Variant
from hvgui.lab.messages.frames import Forecast, Frame, Opening, Pace, Receipt, Timeline
from hvgui.lab.messages.measured_work import MeasuredWork
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request

NO_CHANGES = Changes()


class MockSession:
    """Has the interface of `Session`. It accepts the requests that pass their checks, but doesn't run them."""

    def __init__(self, record: ClusterRecord) -> None:
        self.cluster = Cluster(record)
        self.name = record.name
        self.path = Path("mock.hvlab")
        self.is_read_only = False
        self.following, self.measured_work = None, MeasuredWork()
        self.notice = ""
        self.arrangement = ""
        self.submitted: list[Request] = []
        self.calls: list[str] = []
        self.time_ns = 0
        self.pace = Pace()
        self._outbox: list[Frame] = []

    def opening(self) -> Opening:
        """See Session.opening."""
        return Opening(self.cluster.record(), self.time_ns, (), self.name)

    def start(self) -> None:
        """See Session.start; nothing runs."""
        self.calls.append("start")

    def close(self, timeout_seconds: float = 5.0) -> None:
        """See Session.close."""
        self.calls.append("close")

    def submit(self, request: Request, _undo_step: object = None) -> Future[Receipt]:
        """See Session.submit: checked, kept in `submitted`, and not carried out."""
        problems = request.check(self.cluster)
        answer: Future[Receipt] = Future()
        accepted = not blockers(problems)
        if accepted:
            self.submitted.append(request)
        answer.set_result(Receipt(accepted, problems))
        return answer

    def forecast(self, request: Request, variant: Variant = Variant.AS_IT_IS, at: object = None) -> Future[Forecast]:
        """Never answered."""
        return Future()

    def copy_for_previews(self) -> Future[object]:
        """Never answered."""
        return Future()

    def preview(self, question: object, start: object = None) -> Future[object]:
        """Never answered."""
        return Future()

    afterward_again = whole_forecast = preview

    def watch_figures(self) -> Future[BalancingMetrics]:
        """Never answered."""
        return Future()

    def try_case(self, case: object) -> Future[object]:
        """Never answered."""
        return Future()

    def recovery(self, vms: object) -> Future[object]:
        """Never answered."""
        return Future()

    def landings(self) -> Future[object]:
        """Never answered."""
        return Future()

    def first_look(self) -> Future[object]:
        """Never answered."""
        return Future()

    check_health, health_fraction = first_look, None

    def job_ends(self) -> Future[object]:
        """Never answered."""
        return Future()

    def milestones(self) -> Future[object]:
        """Never answered."""
        return Future()

    def figures(self, from_ns: int, to_ns: int) -> Future[object]:
        """Never answered."""
        return Future()

    def vm_figures(self, vm: VmId, from_ns: int, to_ns: int) -> Future[object]:
        """Never answered."""
        return Future()

    def memory_by_vm(self, node: NodeId, from_ns: int, to_ns: int) -> Future[object]:
        """Never answered."""
        return Future()

    def keep_arrangement(self, text: str) -> None:
        """See Session.keep_arrangement."""
        self.arrangement = text

    def play(self) -> None:
        """Report that the clock is running, without advancing it."""
        self.calls.append("play")
        self.pace = Pace(playing=True, wanted_speed=self.pace.wanted_speed, effective_speed=self.pace.wanted_speed)
        self.say()

    def pause(self) -> None:
        """See Session.pause."""
        self.calls.append("pause")
        self.pace = Pace(wanted_speed=self.pace.wanted_speed)
        self.say()

    def set_speed(self, speed: float) -> None:
        """See Session.set_speed."""
        self.calls.append(f"speed {speed:g}")
        self.pace = Pace(self.pace.playing, speed, self.pace.effective_speed)
        self.say()

    def step(self) -> None:
        """See Session.step."""
        self.calls.append("step")

    def drain(self) -> tuple[Frame, ...]:
        """See Session.drain."""
        frames, self._outbox = tuple(self._outbox), []
        return frames

    # Changes that the test makes

    def put(self, *records: Record) -> None:
        """Replace these records."""
        for record in records:
            self.cluster.put(record)
        self.say(changes=self.cluster.drain_changes())

    def command(self, title: str) -> None:
        """Put a request of the user on the timeline."""
        self._outbox.append(
            Frame(self.time_ns, self.pace, timeline=Timeline(0, "Main", self.time_ns, undo_title=title))
        )

    def remove(self, vm: VmId) -> None:
        """Remove a VM."""
        self.cluster.remove_vm(vm)
        self.say(changes=self.cluster.drain_changes())

    def remove_node(self, node: NodeId) -> None:
        """Remove a node."""
        self.cluster.remove_node(node)
        self.say(changes=self.cluster.drain_changes())

    def end(self, task: Task) -> None:
        """End a task with the given result."""
        self.cluster.end_task(task.id)
        self.say(changes=self.cluster.drain_changes(), ended_tasks=(task,))

    def say(
        self,
        changes: Changes = NO_CHANGES,
        events: tuple[Event, ...] = (),
        ended_tasks: tuple[Task, ...] = (),
        samples: tuple[MetricsSample, ...] = (),
        migrations: tuple[MigrationProgress, ...] = (),
    ) -> None:
        """Send a frame."""
        self._outbox.append(
            Frame(self.time_ns, self.pace, changes, events, ended_tasks, samples, migrations=migrations)
        )
