"""Quick migration and move: the whole operation is a blackout. Also covers a crash at each step."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Lun, LunUse, VirtualDisk
from hvgui.cluster.records.tasks import MigrationResult, Phase, TaskState
from hvgui.cluster.records.vm_settings import Clients, Guest, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.engine.metrics import migration_progress
from hvgui.engine.run import step as go_on
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetClients
from tests.harness.engine.engine_world import CLIENTS, LINK, NODE1, NODE2, STATE_BYTES, VM, Lab, guest, lab_record

TIMINGS = DEFAULT_PROFILE.timings
SAN_SECONDS = STATE_BYTES / 125e6
"""Writing or reading the saved state at the SAN's speed."""
SAVED_AT = SAN_SECONDS + TIMINGS.quick_flush_seconds
LUN_SECONDS = TIMINGS.lun_move_seconds
BLACKOUT = 2 * SAN_SECONDS + TIMINGS.quick_flush_seconds + TIMINGS.quick_fixed_seconds


def record_with_own_lun(clients: Clients | None = None) -> ClusterRecord:
    """The VM's disk is on a LUN that one node owns, and moving the LUN takes extra time."""
    disk = VirtualDisk("data", 40 * GIB, lun=LunId(1))
    record = lab_record(replace(guest(clients=clients), disks=(disk,)))
    return replace(record, luns=(*record.luns, Lun(LunId(1), "LUN2", record.sans[0].id, TIB, LunUse.VM, NODE1)))


def result(lab: Lab) -> MigrationResult:
    found = lab.ended().result
    assert found is not None
    return found


def test_vm_is_unavailable_for_the_whole_quick_migration() -> None:
    lab = Lab(lab_record(guest(clients=Clients(connections=4, video=VideoStream(buffer_seconds=2.0)))))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until_quiet()
    done = result(lab)
    assert lab.ended().state is TaskState.SUCCEEDED
    assert done.blackout_seconds == done.duration_seconds == pytest.approx(BLACKOUT, abs=1e-6)
    assert (lab.vm.owner, lab.vm.state) == (NODE2, VmState.RUNNING)
    assert done.connections_lost == 4
    assert done.streams_stalled == 1
    refill = 0.25 * 2.0 * 750_000 / LINK
    assert done.stall_seconds == pytest.approx(BLACKOUT - 2.0 + refill, abs=1e-6)


def test_progress_shows_bytes_saved_and_bytes_left_to_read() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(QuickMigrate(VM, NODE2))
    whole = STATE_BYTES
    lab.until(4.0)
    (saving,) = migration_progress(lab.world)
    assert (saving.phase, saving.rest_bytes) == (Phase.SAVING, 0)
    assert saving.sent_bytes == pytest.approx(4.0 * 125e6, abs=1)
    assert saving.link_bytes_per_second == pytest.approx(125e6)
    lab.until(SAVED_AT + 4.0)
    (reading,) = migration_progress(lab.world)
    assert (reading.phase, reading.sent_bytes) == (Phase.READING, whole)
    assert reading.rest_bytes == pytest.approx(whole - 4.0 * 125e6, abs=1)
    lab.until_quiet()
    assert migration_progress(lab.world) == ()


def test_stall_that_outlasts_the_migration_is_reported_when_it_ends() -> None:
    lab = Lab(lab_record(guest(clients=Clients(video=VideoStream(buffer_seconds=2.0)))))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until(BLACKOUT + 0.001)
    assert lab.codes[-1] == "quick-migrate-succeeded"
    assert not lab.sink.tasks, "the film still stands still"
    lab.until(BLACKOUT + 1.0)
    assert result(lab).stall_seconds > BLACKOUT - 2.0
    assert lab.ended().ended_ns == pytest.approx(BLACKOUT * 1e9, abs=1e3)


@pytest.mark.parametrize("request_of", [lambda: TurnOffVm(VM), lambda: SetClients(VM, Clients())])
def test_video_that_ends_while_stalled_ends_the_wait(request_of: Callable[[], Request]) -> None:
    """The client network is down, so the video stalls long after the VM is back, until the video ends."""
    lab = Lab(lab_record(guest(clients=Clients(video=VideoStream(buffer_seconds=2.0)))))
    lab.ask(CutLink(NODE2, CLIENTS))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until(BLACKOUT + 5.0)
    assert not lab.sink.tasks
    lab.ask(request_of())
    assert result(lab).stall_seconds == pytest.approx(BLACKOUT + 5.0 - 2.0, abs=1e-6)


def test_simultaneous_quick_migrations_share_the_san() -> None:
    lab = Lab(lab_record(guest(0), guest(1)))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.ask(QuickMigrate(VmId(1), NODE2))
    lab.until_quiet()
    fixed = TIMINGS.quick_flush_seconds + TIMINGS.quick_fixed_seconds
    assert result(lab).blackout_seconds == pytest.approx(4 * SAN_SECONDS + fixed, abs=1e-3)


def test_dedicated_lun_changes_owner_between_save_and_restore() -> None:
    lab = Lab(record_with_own_lun())
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until_quiet()
    assert result(lab).blackout_seconds == pytest.approx(BLACKOUT + LUN_SECONDS, abs=1e-6)
    assert lab.world.cluster.luns[LunId(1)].owner == NODE2


QUICK_STEPS = {
    "saving": 5.0,
    "flushing": SAN_SECONDS + 0.2,
    "moving": SAVED_AT + 0.5,
    "reading": SAVED_AT + LUN_SECONDS + 5.0,
    "starting": SAVED_AT + LUN_SECONDS + SAN_SECONDS + 0.05,
}
SAVED, STARTS_AGAIN = {VmState.SAVED, VmState.RESTORING}, {VmState.OFF, VmState.STARTING}
"""The cluster restarts it immediately."""
CASES = [
    ("saving", NODE1, TaskState.FAILED, {VmState.CRITICAL}, NODE1),
    ("flushing", NODE1, TaskState.FAILED, {VmState.CRITICAL}, NODE1),
    ("moving", NODE1, TaskState.SUCCEEDED, {VmState.RUNNING}, NODE2),
    ("reading", NODE1, TaskState.SUCCEEDED, {VmState.RUNNING}, NODE2),
    ("starting", NODE1, TaskState.SUCCEEDED, {VmState.RUNNING}, NODE2),
    ("saving", NODE2, TaskState.FAILED, SAVED, NODE1),
    ("flushing", NODE2, TaskState.FAILED, SAVED, NODE1),
    ("moving", NODE2, TaskState.FAILED, SAVED, NODE1),
    ("reading", NODE2, TaskState.FAILED, SAVED, NODE1),
    ("starting", NODE2, TaskState.FAILED, {VmState.CRITICAL}, NODE2),
]


@pytest.mark.parametrize(("step", "dead", "ends", "states", "owner"), CASES)
def test_a_crash_in_each_step_of_a_quick_migration(
    step: str, dead: NodeId, ends: TaskState, states: set[VmState], owner: NodeId
) -> None:
    lab = Lab(record_with_own_lun(Clients(connections=4)))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until(QUICK_STEPS[step])
    lab.ask(CrashNode(dead))
    until_ended(lab)
    assert (lab.ended().state, lab.vm.owner) == (ends, owner)
    assert lab.vm.state in states
    assert result(lab).connections_lost == 4
    if ends is TaskState.FAILED:
        assert f"{lab.world.cluster.nodes[dead].name} failed" in lab.ended().message
        assert lab.world.cluster.assigned_bytes_on(dead) == 0
    assert lab.world.cluster.luns[LunId(1)].owner == owner
    lab.ask(PowerOnNode(dead))
    lab.until(600.0)
    assert (lab.vm.state, lab.vm.task) == (VmState.RUNNING, None)
    assert not lab.world.flows.owners


def until_ended(lab: Lab) -> None:
    """Run to the moment at which the first task ends."""
    while not lab.sink.tasks:
        go_on(lab.world, lab.sink)


def test_saved_vm_resumes_after_its_target_fails() -> None:
    """A third node keeps the quorum. The VM is restored, not booted."""
    lab = Lab(lab_record(guest(), nodes=3))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until(SAVED_AT + 5.0)
    lab.ask(CrashNode(NODE2))
    assert "The cluster restores VM00 from its saved state." in lab.ended().message
    lab.until_free()
    assert (lab.vm.state, lab.vm.owner, lab.vm.starts_again) == (VmState.RUNNING, NODE1, False)
    assert lab.seconds == pytest.approx(SAVED_AT + 5.0 + SAN_SECONDS, abs=1e-6)


# Move


def test_move_shuts_the_vm_down_changes_its_owner_and_boots_it() -> None:
    lab = Lab(lab_record(guest(clients=Clients(connections=2))))
    lab.ask(MoveVm(VM, NODE2))
    lab.until_quiet()
    expected = TIMINGS.shutdown_seconds + TIMINGS.group_move_seconds + TIMINGS.boot_seconds
    assert result(lab).duration_seconds == pytest.approx(expected)
    assert result(lab).blackout_seconds == pytest.approx(expected)
    assert result(lab).connections_lost == 2
    assert (lab.vm.state, lab.vm.owner) == (VmState.RUNNING, NODE2)


@pytest.mark.parametrize("state", [VmState.OFF, VmState.SAVED])
def test_stopped_vm_moves_quickly_and_keeps_its_state(state: VmState) -> None:
    lab = Lab(lab_record(guest(state=state)))
    lab.ask(MoveVm(VM, NODE2))
    lab.until_quiet()
    assert result(lab).duration_seconds == pytest.approx(TIMINGS.group_move_seconds)
    assert result(lab).blackout_seconds == 0.0
    assert (lab.vm.state, lab.vm.owner) == (state, NODE2)


def test_stopped_vm_is_started_on_another_node_in_one_step() -> None:
    lab = Lab(lab_record(guest(state=VmState.OFF), guest(1, 1, 29)))
    assert "memory" in {one.code for one in blockers(MoveVm(VM, NODE2, then_start=True).check(lab.world.cluster))}
    lab = Lab(lab_record(guest(state=VmState.OFF)))
    lab.ask(MoveVm(VM, NODE2, then_start=True))
    assert lab.world.cluster.free_bytes_on(NODE2) == 28 * GIB, "its memory is held for it"
    lab.until_quiet()
    assert result(lab).duration_seconds == pytest.approx(TIMINGS.group_move_seconds + TIMINGS.boot_seconds)
    assert (lab.vm.state, lab.vm.owner) == (VmState.RUNNING, NODE2)


@pytest.mark.parametrize("state", [VmState.RUNNING, VmState.SAVED])
def test_only_stopped_vms_can_be_started_elsewhere(state: VmState) -> None:
    lab = Lab(lab_record(guest(state=state)))
    assert [one.code for one in blockers(MoveVm(VM, NODE2, then_start=True).check(lab.world.cluster))] == [
        "wrong-state"
    ]


def test_unresponsive_guest_is_turned_off() -> None:
    lab = Lab(lab_record(replace(guest(), guest=Guest("OS/2", integration_components=False))))
    lab.ask(MoveVm(VM, NODE2))
    lab.until_quiet()
    assert "turned-off" in lab.codes
    assert result(lab).duration_seconds == pytest.approx(TIMINGS.group_move_seconds + TIMINGS.boot_seconds)


def test_vm_on_a_failed_node_is_moved_and_started_elsewhere() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(CrashNode(NODE1))
    assert lab.vm.state is VmState.CRITICAL
    lab.ask(MoveVm(VM, NODE2))
    lab.until_quiet()
    assert (lab.vm.state, lab.vm.owner) == (VmState.RUNNING, NODE2)


MOVE_STEPS = {"shutting down": 5.0, "moving": 21.0, "starting": 30.0}


@pytest.mark.parametrize(
    ("step", "dead", "ends", "states", "owner"),
    [
        ("shutting down", NODE1, TaskState.FAILED, {VmState.CRITICAL}, NODE1),
        ("moving", NODE1, TaskState.SUCCEEDED, {VmState.RUNNING}, NODE2),
        ("starting", NODE1, TaskState.SUCCEEDED, {VmState.RUNNING}, NODE2),
        ("shutting down", NODE2, TaskState.FAILED, STARTS_AGAIN, NODE1),
        ("moving", NODE2, TaskState.FAILED, STARTS_AGAIN, NODE1),
        ("starting", NODE2, TaskState.FAILED, {VmState.CRITICAL}, NODE2),
    ],
)
def test_a_crash_in_each_step_of_a_move(
    step: str, dead: NodeId, ends: TaskState, states: set[VmState], owner: NodeId
) -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(MoveVm(VM, NODE2))
    lab.until(MOVE_STEPS[step])
    lab.ask(CrashNode(dead))
    until_ended(lab)
    assert (lab.ended().state, lab.vm.owner) == (ends, owner)
    assert lab.vm.state in states
    lab.ask(PowerOnNode(dead))
    lab.until(600.0)
    assert (lab.vm.state, lab.vm.task) == (VmState.RUNNING, None)
