"""A session for GUI tests that simulates nothing. The test supplies its frames and answers its requests."""

from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass, field
from unittest.mock import patch

import msgspec
import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.cluster.records.tasks import MemoryPass, MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import BalancingMetrics, MetricsSample, MigrationProgress, StreamProgress
from hvgui.cluster.rules import blackout
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, nanoseconds
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.forecasts.experiments.storage import Variant
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion
from hvgui.lab.messages.frames import Forecast, Frame, Opening, Pace, Receipt, Span
from hvgui.requests.core.request import Request
from tests.harness.clusters.small_cluster import small_record, small_vm

LINK = 117.7e6
THRESHOLD = 35_310_000


class ScriptedSession:
    """Replaces a Session. The bridge drains `outbox`, and `asked` and `forecasts` record the calls."""

    is_read_only = False
    following = None
    notice = ""
    arrangement = ""
    path = None

    def __init__(self, record: ClusterRecord | None = None) -> None:
        self.record = record if record is not None else streaming_record()
        self.name = "Scripted"
        self.outbox: list[Frame] = []
        self.asked: list[tuple[Request, Future[Receipt]]] = []
        self.forecasts: list[tuple[Request, Future[Forecast]]] = []
        self.previews: list[tuple[PreviewQuestion, Future[Preview]]] = []

    def opening(self) -> Opening:
        """Return the record at time zero."""
        return Opening(self.record, 0, (), self.name)

    def drain(self) -> tuple[Frame, ...]:
        """Return what the test has put into the outbox."""
        frames, self.outbox = tuple(self.outbox), []
        return frames

    def submit(self, request: Request, _undo_step: object = None) -> Future[Receipt]:
        """Kept for the test to answer."""
        future: Future[Receipt] = Future()
        self.asked.append((request, future))
        return future

    def forecast(self, request: Request, variant: Variant = Variant.AS_IT_IS, at: object = None) -> Future[Forecast]:
        """Kept for the test to answer."""
        del variant, at
        future: Future[Forecast] = Future()
        self.forecasts.append((request, future))
        return future

    def copy_for_previews(self) -> Future[object]:
        return Future()

    def preview(self, question: PreviewQuestion, start: object = None) -> Future[Preview]:
        """Kept for the test to answer."""
        future: Future[Preview] = Future()
        self.previews.append((question, future))
        return future

    def migration_remedy(self, _migrations: object) -> Future[object]:
        """Never answer."""
        return Future()

    def afterward_again(self, _subject: object) -> Future[object]:
        """Answer that nothing is left behind."""
        future: Future[object] = Future()
        future.set_result(())
        return future

    whole_forecast = forecast

    def vm_figures(self, _vm: VmId, _begin_ns: int, _end_ns: int) -> Future[object]:
        """Never answer: a script has no past. The same goes for `memory_by_vm`."""
        return Future()

    memory_by_vm = vm_figures

    def job_ends(self) -> Future[object]:
        """Never answered, so a dialog shows the time of its own forecast."""
        return Future()

    def watch_figures(self) -> Future[BalancingMetrics]:
        """Never answered."""
        return Future()

    def play(self) -> None:
        """Nothing runs."""

    def pause(self) -> None:
        """Nothing runs."""

    def set_speed(self, speed: float) -> None:
        """Nothing runs."""

    def close(self, timeout_seconds: float = 5.0) -> None:
        """Nothing to stop."""


def streaming_record(vms: int = 1, nodes: int = 3) -> ClusterRecord:
    """VMs of 4 GB on NODE1, the first of which streams a video to one of its 12 clients."""
    made = [small_vm(number) for number in range(vms)]
    made[0] = msgspec.structs.replace(made[0], clients=Clients(connections=12, video=VideoStream()))
    return small_record(tuple(made), nodes=nodes)


@dataclass
class Script:
    """The frames of a live migration over a gigabit link: 4 GB, then 340, 40 and 5 MB, then the blackout."""

    task: Task
    vm: VirtualMachine = field(default_factory=lambda: streaming_record().vms[0])
    frames_a_second: int = 10
    passes: list[MemoryPass] = field(default_factory=list)
    sizes: tuple[int, ...] = (4 * GIB, 340 * MIB, 40 * MIB)
    rest: int = 5 * MIB
    setup_seconds: float = 3.0
    blackout_seconds: float = 0.12
    begin_ns: int = 0

    def frames(self) -> Iterator[Frame]:
        """Every frame from set-up to the end, with samples each second."""
        time = self.begin_ns
        setup = nanoseconds(self.setup_seconds)
        yield from self._still(Phase.SETUP, time, time + setup, self.sizes[0])
        time += setup
        sent = 0
        for number, size in enumerate(self.sizes, 1):
            end = time + nanoseconds(size / LINK)
            yield from self._copying(number, time, end, size, sent)
            rest = self.sizes[number] if number < len(self.sizes) else self.rest
            self.passes.append(MemoryPass(number, time, end, size, rest, size, THRESHOLD))
            time, sent = end, sent + size
        end = time + nanoseconds(self.blackout_seconds)
        yield from self._still(Phase.BLACKOUT, time, end, self.rest)
        yield self._ended(end, sent + self.rest)

    def ended_task(self) -> Task:
        """Return the task in its final state."""
        return list(self.frames())[-1].ended_tasks[0]

    def _moments(self, begin: int, end: int) -> Iterator[int]:
        step = NANOSECONDS // self.frames_a_second
        yield from range(begin, end, step)

    def _still(self, phase: Phase, begin: int, end: int, rest: int) -> Iterator[Frame]:
        for moment in self._moments(begin, end):
            yield self._frame(moment, phase, 0 if phase is Phase.SETUP else len(self.sizes), 0, rest, 0)

    def _copying(self, number: int, begin: int, end: int, size: int, before: int) -> Iterator[Frame]:
        for moment in self._moments(begin, end):
            done = int(size * (moment - begin) / (end - begin))
            yield self._frame(moment, Phase.COPYING, number, done, size - done, before + done)

    def _frame(self, moment: int, phase: Phase, number: int, done: int, rest: int, sent: int) -> Frame:
        task = msgspec.structs.replace(self.task, phase=phase, pass_number=number)
        progress = MigrationProgress(
            task.id, moment, phase, number, done, rest, sent, 9.4e6, LINK if phase is Phase.COPYING else 0.0, 8.0, 12.0
        )
        progress = msgspec.structs.replace(
            progress,
            remaining_memory_bytes=rest,
            pass_memory_bytes=done + rest,
            threshold_bytes=THRESHOLD,
            passes=tuple(self.passes),
        )
        vm = self.task.vm
        return Frame(
            time_ns=moment,
            pace=Pace(playing=True),
            changes=Changes((task, self._vm(task.id))),
            samples=(sample(moment // NANOSECONDS * NANOSECONDS),) if moment % NANOSECONDS == 0 else (),
            migrations=(progress,),
            streams=(StreamProgress(vm, moment, 2.0, False, 0, 0.0),),
        )

    def _vm(self, task: TaskId | None) -> VirtualMachine:
        owner = self.task.source if task is not None else self.task.target
        return msgspec.structs.replace(self.vm, owner=owner, task=task)

    def _ended(self, end: int, sent: int) -> Frame:
        result = MigrationResult(
            duration_seconds=(end - self.begin_ns) / NANOSECONDS,
            passes=len(self.passes),
            blackout_seconds=self.blackout_seconds,
            sent_bytes=sent,
            converged=True,
            memory_passes=tuple(self.passes),
        )
        task = msgspec.structs.replace(
            self.task, state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=end, result=result, message="Done."
        )
        return Frame(
            end,
            Pace(playing=True),
            Changes((self._vm(None),), ended_tasks=(task.id,)),
            ended_tasks=(task,),
            streams=(StreamProgress(task.vm, end, 1.88, False, 0, 0.0),),
        )


def live_task(number: int = 0, vm: int = 0, source: int = 0, target: int = 1) -> Task:
    """A live migration that has just begun."""
    return Task(
        TaskId(number),
        TaskKind.LIVE_MIGRATION,
        VmId(vm),
        NodeId(source),
        NodeId(target),
        TaskState.RUNNING,
        Phase.SETUP,
        asked_ns=0,
        started_ns=0,
    )


def sample(time_ns: int, nodes: int = 3, vms: int = 1) -> MetricsSample:
    """Return metrics that differ by object and change over time."""
    wave = 0.1 * np.sin(time_ns / NANOSECONDS / 7)
    node, vm = np.arange(nodes, dtype=float), np.arange(vms, dtype=float)
    return MetricsSample(
        time_ns=time_ns,
        node_cpu_share=0.4 + 0.05 * node + wave,
        node_memory_bytes=(6.0 + 4 * node) * GIB,
        node_sent_bytes_per_second=(1 + node) * 1e6 * (1 + wave),
        node_received_bytes_per_second=(2 + node) * 1e6,
        vm_cpu_share=0.3 + 0 * vm + wave,
        vm_cpu_wanted_share=0.35 + 0 * vm + wave,
        vm_memory_bytes=4.0 * GIB + 0 * vm,
        vm_memory_demand_bytes=(2.6 + wave) * GIB + 0 * vm,
        vm_owner_node=0 * vm,
        node_overhead_share=0 * node,
        node_shadow_bytes=0 * node,
    )


def forecast_of(task: Task, **changes: object) -> Forecast:
    """Return a forecast that matches the scripted live migration."""
    ended = Script(task).ended_task()
    result = ended.result
    assert result is not None
    made = Forecast(
        result="succeeded",
        message="Succeeds.",
        duration_seconds=_about(result.duration_seconds),
        passes=Span(result.passes, result.passes, result.passes),
        blackout_seconds=_about(result.blackout_seconds),
        sent_bytes=_about(result.sent_bytes),
        tasks=(ended,),
        seconds_of_work=0.04,
    )
    return _judged(msgspec.structs.replace(made, **changes))


def preview_of(forecast: Forecast) -> Preview:
    """Return the preview of a single migration with these ranges. It has no lines."""
    (task,) = forecast.tasks
    result = msgspec.structs.replace(
        task.result, blackout_seconds=forecast.blackout_seconds.middle, converged=forecast.converges
    )
    tasks = (msgspec.structs.replace(task, result=result),)
    seconds = forecast.duration_seconds.middle
    return Preview(0, (), np.zeros(0), {}, seconds, tasks, forecast=forecast, harm=forecast.harm, migrating=task.vm)


def _judged(forecast: Forecast) -> Forecast:
    """Return the forecast with the harm that its figures have in a made-up lab."""
    if not forecast.tasks or forecast.tasks[0].result is None or forecast.blackout_seconds is None:
        return forecast
    task = forecast.tasks[0]
    result = msgspec.structs.replace(
        task.result,
        blackout_seconds=forecast.blackout_seconds.middle,
        connections_lost=forecast.connections_lost,
        streams_stalled=forecast.streams_stalled,
    )
    time_range = forecast.time_range
    is_assumed = time_range is not None and time_range.is_assumed
    with patch.multiple(blackout, range_of_task=lambda *_: time_range, copies_stand_in=lambda *_: is_assumed):
        harm = blackout.harm_of_moves(Cluster(streaming_record()), [msgspec.structs.replace(task, result=result)])
    return msgspec.structs.replace(forecast, harm=harm)


def _about(value: float) -> Span:
    return Span(value, 0.95 * value, 1.05 * value)


def mirror(session: ScriptedSession) -> Cluster:
    """The cluster of the session's record."""
    return Cluster(session.record)


def play(bridge: Bridge, session: ScriptedSession, frames: Iterable[Frame]) -> None:
    """Send the window one frame per tick."""
    for frame in frames:
        session.outbox.append(frame)
        bridge.tick()
