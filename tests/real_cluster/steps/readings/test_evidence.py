"""What a reading says about the goal of a step."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings, NetworkAdapter
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.recording.legacy_step_goals import upgrade_step
from hvgui.exchange.recording.live_readings import (
    JobReading,
    LightReading,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
)
from hvgui.exchange.recording.step_records import FactSubject, SentStep, StepFact, StepGoal
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.kinds.importing import imported_settings
from hvgui.real_cluster.steps.readings.evidence import StepEvidence as Shown
from hvgui.real_cluster.steps.readings.vm_facts import RESTARTED, SAME_START_MS
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.small_cluster import small_record, small_vm

ID = "abcdef00-0000-0000-0000-000000000001"
OLD = MemorySettings(4 * GIB, GIB, 8 * GIB, dynamic=True)
DISK = VirtualDisk("data", GIB, volume=0, path="C:\\Volume1\\Copy\\Data.vhdx")
VM = replace(small_vm(1), name="Copy", guid=ID.upper(), memory=GuestMemory(OLD), disks=(DISK,))
VM = replace(VM, adapters=(NetworkAdapter("First", "", 0),), possible_owners=(0,))
MIGRATE = StepGoal(Kind.MIGRATE, "Node1", ID, "Node2")
CANCEL, START, SHUT_DOWN, CHECKPOINT = (
    replace(MIGRATE, kind=Kind.CANCEL_MIGRATION),
    *(StepGoal(kind, "Node1", ID) for kind in (Kind.START, Kind.SHUT_DOWN, Kind.CHECKPOINT)),
)
DRAIN, RESUME = StepGoal(Kind.DRAIN, "Node1"), StepGoal(Kind.RESUME, "Node1")
ADD_DISK = StepGoal(Kind.ADD_DISK, "Node1", ID, paths=("c:\\volume1\\copy\\DATA.vhdx",))
SETTINGS = imported_settings(Cluster(small_record()), VM, is_started=True)
IMPORT = StepGoal(Kind.IMPORT, "Node1", name="Copy ", paths=("c:\\VOLUME1\\copy",), settings=SETTINGS)
SILENT, DOWN, PAUSED = {"silence": NoAnswerCause.NO_ANSWER}, {"state": NodeState.DOWN}, {"state": NodeState.PAUSED}
MOVED = {"node": "NODE2"}


def checkpoints(name):
    world = new_world(small_record((small_vm(state=VmState.OFF),)), 1)
    run.apply(world, TakeSnapshot(0, name), Silent())
    run.advance_to(world, 60 * 10**9, Silent())
    return world.cluster.vms[0].snapshots


CHECKPOINTS = checkpoints("Mine")


def job(kind=TaskKind.LIVE_MIGRATION, vm=ID, node="NODE1", state=TaskState.RUNNING, target=""):
    return JobReading("", kind, vm, node, state, 0, target=target)


def shown(goal, *, vm=(), first=(), second=(), jobs=(), configured=(), gap=None, answers=True):
    """The arguments are changes to a VM that runs on the first of three nodes, after another one with its name."""
    changes = {"NODE1": first, "NODE2": second, "NODE3": SILENT}
    nodes = [replace(NodeReading(name, NodeState.UP), **dict(of)) for name, of in changes.items() if of is not None]
    vms = [VmReading("twin", "Twin", "NODE2", VmState.STARTING)]
    vms += [] if vm is None else [replace(VmReading(ID, "Copy", "NODE1", VmState.RUNNING), **dict(vm))]
    reading = LightReading(0, tuple(nodes), tuple(vms), MeasuredLoads.unknown(0, 0), answers, jobs=tuple(jobs))
    record = small_record((small_vm(), *(() if configured is None else (replace(VM, **dict(configured)),))))
    goal = upgrade_step(SentStep(0, "", "", "", goal, "")).goal  # These are written as before version 3.
    return kind_of(goal).evidence(
        goal, reading, replace(record, gaps=replace(record.gaps, gaps=() if gap is None else (gap,)))
    )


@pytest.mark.parametrize(
    ("goal", "changes", "expected"),
    [
        (MIGRATE, {}, Shown.NOT_REACHED),
        (MIGRATE, {"vm": None}, Shown.NOT_REACHED),
        (MIGRATE, {"vm": MOVED}, Shown.REACHED),
        (MIGRATE, {"vm": MOVED | {"state": VmState.OFF}}, Shown.NOT_REACHED),
        (MIGRATE, {"vm": MOVED, "jobs": [job(state=TaskState.SUCCEEDED), job(vm="twin")]}, Shown.REACHED),
        (MIGRATE, {"vm": MOVED, "jobs": [job(TaskKind.SNAPSHOT, "")]}, Shown.REACHED),
        (MIGRATE, {"vm": MOVED, "jobs": [job()]}, Shown.IN_PROGRESS),
        (MIGRATE, {"vm": {"is_queued": True}}, Shown.IN_PROGRESS),
        (MIGRATE, {"vm": MOVED, "first": DOWN | SILENT}, Shown.SOURCE_IS_DOWN),
        (MIGRATE, {"vm": MOVED, "first": None}, Shown.SOURCE_IS_DOWN),
        (MIGRATE, {"vm": MOVED, "first": SILENT}, Shown.NO_ANSWER),
        (MIGRATE, {"second": SILENT}, Shown.NO_ANSWER),
        (MIGRATE, {"vm": {"node": "NODE3"}}, Shown.NO_ANSWER),
        (MIGRATE, {"vm": MOVED, "answers": False}, Shown.NO_ANSWER),
        (MIGRATE, {"vm": MOVED | {"is_last_known": True}}, Shown.NO_ANSWER),
        (MIGRATE, {"vm": {"state": None}}, Shown.NO_ANSWER),
        (CANCEL, {}, Shown.REACHED),
        (CANCEL, {"vm": {"state": VmState.CRITICAL}}, Shown.NOT_REACHED),
        (CANCEL, {"vm": MOVED}, Shown.MOVED_ANYWAY),
        (START, {}, Shown.REACHED),
        (START, {"vm": {"state": VmState.STARTING}}, Shown.IN_PROGRESS),
        (START, {"vm": {"state": VmState.OFF}}, Shown.NOT_REACHED),
        (SHUT_DOWN, {"vm": {"state": VmState.OFF}}, Shown.REACHED),
        (SHUT_DOWN, {"vm": {"state": VmState.SAVED}}, Shown.NOT_REACHED),
        (DRAIN, {"first": PAUSED | {"drain": DrainState.COMPLETED}}, Shown.REACHED),
        (DRAIN, {"first": PAUSED | {"drain": DrainState.FAILED}}, Shown.NOT_REACHED),
        (DRAIN, {"first": PAUSED | {"drain": DrainState.IN_PROGRESS}}, Shown.IN_PROGRESS),
        (DRAIN, {"first": DOWN | {"drain": DrainState.IN_PROGRESS}}, Shown.NOT_REACHED),
        (DRAIN, {"first": {"drain": DrainState.COMPLETED}}, Shown.NOT_REACHED),
        (DRAIN, {"first": {"state": None}}, Shown.NO_ANSWER),
        (DRAIN, {"first": None}, Shown.NOT_REACHED),
        (RESUME, {"jobs": [job(target="NODE2")]}, Shown.REACHED),
        (RESUME, {"jobs": [job(node="NODE2", target="NODE1")]}, Shown.IN_PROGRESS),
        (RESUME, {"first": PAUSED}, Shown.NOT_REACHED),
        (CHECKPOINT, {"jobs": [job(TaskKind.SNAPSHOT, "")]}, Shown.IN_PROGRESS),
        (CHECKPOINT, {"jobs": [job(TaskKind.SNAPSHOT, "twin"), job(TaskKind.MERGE, "")]}, Shown.NOT_REACHED),
        (CHECKPOINT, {"jobs": [job(TaskKind.SNAPSHOT, "", "NODE2")]}, Shown.NOT_REACHED),
        (replace(CHECKPOINT, name="Mine"), {"configured": {"snapshots": CHECKPOINTS}}, Shown.REACHED),
        (replace(CHECKPOINT, name="Other"), {"configured": {"snapshots": CHECKPOINTS}}, Shown.NOT_REACHED),
        (ADD_DISK, {}, Shown.REACHED),
        (ADD_DISK, {"configured": {"disks": (replace(DISK, path="x.avhdx", parent=DISK.path),)}}, Shown.REACHED),
        (ADD_DISK, {"configured": {"guid": "another"}}, Shown.NOT_REACHED),
        (replace(ADD_DISK, paths=(DISK.path, "second")), {}, Shown.NOT_REACHED),
        (replace(ADD_DISK, paths=()), {}, Shown.NOT_REACHED),
        (ADD_DISK, {"gap": FactGap(Topic.VM_DISKS, GapCause.FAILED, vms=(1,))}, Shown.NO_ANSWER),
        (ADD_DISK, {"gap": FactGap(Topic.VM_DISKS, GapCause.FAILED)}, Shown.NO_ANSWER),
        (ADD_DISK, {"gap": FactGap(Topic.NODE, GapCause.FAILED, (0,))}, Shown.NO_ANSWER),
        (ADD_DISK, {"gap": FactGap(Topic.NODE, GapCause.FAILED, (1,))}, Shown.REACHED),
        (ADD_DISK, {"gap": FactGap(Topic.VM_DISKS, GapCause.FAILED, vms=(0,))}, Shown.REACHED),
        (ADD_DISK, {"gap": FactGap(Topic.VM_DISKS, GapCause.NOT_ASKED)}, Shown.REACHED),
        (ADD_DISK, {"gap": FactGap(Topic.CHECKPOINTS, GapCause.FAILED)}, Shown.REACHED),
        (IMPORT, {"jobs": [job(), job(TaskKind.IMPORT, node="NODE2")]}, Shown.REACHED),
        (replace(IMPORT, paths=()), {"configured": {"disks": ()}}, Shown.REACHED),
        (IMPORT, {"jobs": [job(TaskKind.IMPORT)]}, Shown.IN_PROGRESS),
        (IMPORT, {"vm": {"state": VmState.STARTING}}, Shown.IN_PROGRESS),
        (IMPORT, {"configured": {"name": "Model"}}, Shown.NOT_REACHED),
        (IMPORT, {"configured": {"disks": (replace(DISK, path="C:\\Volume1\\Copy 2\\a.vhdx"),)}}, Shown.NOT_REACHED),
        (IMPORT, {"configured": None, "gap": FactGap(Topic.NODE, GapCause.FAILED, (0,))}, Shown.NO_ANSWER),
        (replace(IMPORT, node="Evicted"), {"configured": None}, Shown.NOT_REACHED),
        (IMPORT, {"configured": {"highly_available": False}}, Shown.PARTLY_REACHED),
        (IMPORT, {"configured": {"priority": Priority.LOW}}, Shown.PARTLY_REACHED),
        (IMPORT, {"configured": {"possible_owners": None}}, Shown.PARTLY_REACHED),
        (IMPORT, {"configured": {"state": VmState.OFF, "assigned_bytes": 0}}, Shown.PARTLY_REACHED),
        (IMPORT, {"configured": {"adapters": (NetworkAdapter("First", "", None),)}}, Shown.PARTLY_REACHED),
        (IMPORT, {"configured": {"adapters": (replace(VM.adapters[0], mac="00155D000001"),)}}, Shown.REACHED),
        (
            IMPORT,
            {"configured": {"adapters": (replace(VM.adapters[0], mac="00155D000001", static_mac=True),)}},
            Shown.PARTLY_REACHED,
        ),
    ],
)
def test_a_reading_only_shows_a_result_that_is_there(goal, changes, expected):
    assert shown(goal, **changes) is expected


@pytest.mark.parametrize(
    ("wanted", "read", "is_reached"),
    [
        ({"maximum_bytes": 9 * GIB}, {"maximum_bytes": 9 * GIB, "weight": 100}, True),
        ({"maximum_bytes": 9 * GIB + 1}, {"maximum_bytes": 9 * GIB}, True),
        ({"maximum_bytes": 9 * GIB + MIB}, {"maximum_bytes": 9 * GIB}, False),
        ({"maximum_bytes": 9 * GIB, "buffer_percent": 30}, {"maximum_bytes": 9 * GIB}, False),
        ({"weight": 6099}, {"weight": 6000}, True),
        ({"weight": 6100}, {"weight": 6000}, False),
        ({"dynamic": False, "buffer_percent": 30}, {"dynamic": False}, True),
        ({"dynamic": False}, {"minimum_bytes": 4 * GIB, "maximum_bytes": 4 * GIB}, False),
    ],
)
def test_memory_is_compared_where_it_was_changed_and_as_exactly_as_it_was_sent(wanted, read, is_reached):
    goal = StepGoal(Kind.MEMORY, "Node1", ID, memory=(OLD, replace(OLD, **wanted)))
    evidence = shown(goal, configured={"memory": GuestMemory(replace(OLD, **read))})
    assert evidence is (Shown.REACHED if is_reached else Shown.NOT_REACHED)


@pytest.mark.parametrize(
    ("changes", "is_reached"),
    [
        ({}, True),
        (MOVED, False),
        ({"state": VmState.OFF}, False),
        ({"started_ms": None}, False),
        ({"started_ms": 1_000 + SAME_START_MS}, False),
    ],
)
def test_a_reset_only_shows_in_a_new_uptime_on_the_same_node(changes, is_reached):
    goal = StepGoal(Kind.RESET, "Node1", ID, facts=(StepFact(FactSubject.START_TIME, "", "1000", RESTARTED),))
    evidence = shown(goal, vm={"started_ms": 600_000} | changes)
    assert (evidence is Shown.REACHED) is is_reached
