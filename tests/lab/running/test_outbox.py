"""The outbox: what is coalesced, what is thinned, and what is never dropped."""

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.messages.frames import SAMPLES_A_FRAME, Pace
from hvgui.lab.running.outbox import Outbox


def _sample(second: int) -> MetricsSample:
    column = np.zeros(1)
    return MetricsSample(second * NANOSECONDS, *([column] * 8))


def _task(number: int, record: ClusterRecord) -> Task:
    vm = record.vms[0]
    return Task(
        id=TaskId(number),
        kind=TaskKind.START,
        vm=vm.id,
        source=vm.owner,
        target=vm.owner,
        state=TaskState.RUNNING,
        phase=Phase.STARTING,
        asked_ns=0,
    )


def test_no_frame_without_changes() -> None:
    outbox = Outbox()
    assert outbox.drain() == ()
    outbox.publish(5, Pace(playing=True), Changes())
    assert [frame.time_ns for frame in outbox.drain()] == [5]
    outbox.publish(5, Pace(playing=True), Changes())
    assert outbox.drain() == ()


def test_only_the_last_change_of_a_vm_is_sent(record: ClusterRecord) -> None:
    outbox, vm = Outbox(), record.vms[0]
    for state in (VmState.PAUSED, VmState.RUNNING, VmState.SAVED):
        outbox.publish(1, Pace(), Changes(records=(replace(vm, state=state),)))
    (frame,) = outbox.drain()
    assert [one.state for one in frame.changes.records] == [VmState.SAVED]


def test_mirror_that_follows_the_frames_equals_the_cluster(record: ClusterRecord) -> None:
    """The window's mirror ends up identical however often it drains, even if VMs and tasks come and go in between."""
    for drain_every in (1, 2, 3, 7):
        source, mirror, outbox = Cluster(record), Cluster(record), Outbox()
        for step in range(12):
            source.put(replace(source.vms[VmId(0)], notes=f"step {step}"))
            source.put(_task(step, record))
            if step % 2:
                source.end_task(TaskId(step))
            if step == 5:
                source.remove_vm(VmId(2))
            outbox.publish(step, Pace(), source.drain_changes())
            if step % drain_every == 0:
                for frame in outbox.drain():
                    mirror.apply(frame.changes)
        for frame in outbox.drain():
            mirror.apply(frame.changes)
        assert mirror.record() == source.record()


def test_all_events_and_ended_tasks_are_kept(record: ClusterRecord) -> None:
    outbox = Outbox()
    for number in range(5_000):
        outbox.event(Event(number, number, Level.INFORMATION, "test", "something"))
        outbox.task_ended(_task(number, record))
    (frame,) = outbox.drain()
    assert [event.serial for event in frame.events] == list(range(5_000))
    assert [task.id for task in frame.ended_tasks] == list(range(5_000))


def test_unfetched_samples_are_thinned_evenly() -> None:
    outbox = Outbox()
    for second in range(10_000):
        if outbox.takes_next_sample():
            outbox.sample(_sample(second))
    (frame,) = outbox.drain()
    moments = [sample.time_ns for sample in frame.samples]
    assert SAMPLES_A_FRAME // 2 <= len(moments) <= SAMPLES_A_FRAME
    assert moments[0] == 0
    assert moments[-1] > 9_500 * NANOSECONDS
    gaps = set(np.diff(moments))
    assert len(gaps) == 1
    outbox.takes_next_sample()
    outbox.sample(_sample(10_001))
    assert [len(frame.samples) for frame in outbox.drain()] == [1]


def test_progress_is_computed_only_on_demand() -> None:
    outbox = Outbox()
    assert outbox.wants_progress
    outbox.progress((), ())
    assert not outbox.wants_progress
    outbox.drain()
    assert outbox.wants_progress
