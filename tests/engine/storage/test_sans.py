"""Storage failures in each phase of a task: which VMs pause, which use redirected access, and which fail."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.storage_access import Access, volume_access, volume_state
from hvgui.cluster.values.ids import VmId
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.storage.coordinators import COORDINATOR_MOVE_SECONDS
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, STATE_BYTES, VM, Lab, guest
from tests.harness.engine.storage_labs import LUN1, OWN, SAN, VOLUME1, VOLUME2, busy_guest, storage_record

TIMINGS = DEFAULT_PROFILE.timings


def state(lab: Lab, vm: int = 0) -> VmState:
    """The state of a VM."""
    return lab.world.cluster.vms[VmId(vm)].state


def test_vm_pauses_without_its_san_and_resumes_if_it_returns_within_a_minute() -> None:
    lab = Lab(storage_record(busy_guest(0), busy_guest(1, owner=1, lun=None)))
    lab.ask(FailSan(SAN))
    assert [state(lab, 0), state(lab, 1)] == [VmState.PAUSED_CRITICAL] * 2
    assert "which contains Volume1, has failed" in lab.sink.events[-1].message
    assert lab.vm.assigned_bytes, "it keeps its memory"
    lab.until(59.0)
    lab.ask(RestoreSan(SAN))
    assert [state(lab, 0), state(lab, 1)] == [VmState.RUNNING] * 2
    lab.until(200.0)
    assert state(lab) is VmState.RUNNING
    assert "vm-lost" not in lab.codes


def test_a_lost_path_redirects_a_node_and_a_lost_san_pauses_volumes() -> None:
    """Events 5121 and 5157. A node with its own path becomes the coordinator."""
    lab = Lab(replace(storage_record(busy_guest(0), busy_guest(1, owner=1)), profile=PROFILES["2022"]))
    other = lab.fork()
    assert lab.world.cluster.volumes[VOLUME1].coordinator == NODE1
    other.ask(FailPath(NODE2, SAN))
    assert {one.code: one.message for one in other.sink.events}["volume-redirected"].startswith(
        "Cluster Shared Volume Volume1 is no longer directly accessible from NODE2."
    )
    lab.ask(FailPath(NODE1, SAN))
    assert lab.until_event("volume-redirected", 5.0).node == NODE1
    assert "volume-paused" in lab.codes
    assert [state(lab, 0), state(lab, 1)] == [VmState.RUNNING] * 2
    paused = other.codes.count("volume-paused")
    other.ask(FailSan(SAN))
    assert other.codes.count("volume-paused") == paused + 1


def test_guest_fails_after_a_minute_without_its_disk_and_restarts_when_it_returns() -> None:
    lab = Lab(storage_record(busy_guest()))
    lab.ask(FailLun(LUN1))
    lab.until(60.5)
    assert state(lab) is VmState.CRITICAL
    assert lab.vm.assigned_bytes == 0
    assert "no-way" in {one.code for one in blockers(StartVm(VM).check(lab.world.cluster))}
    assert "no node can access its disks" in lab.vm.pending
    lab.until(100.0)
    assert state(lab) is VmState.CRITICAL
    lab.ask(RestoreLun(LUN1))
    lab.until_quiet()
    assert (state(lab), lab.vm.owner, lab.vm.pending) == (VmState.RUNNING, NODE1, "")


def test_second_loss_restarts_the_timeout() -> None:
    lab = Lab(storage_record(busy_guest()))
    lab.ask(FailLun(LUN1))
    lab.until(40.0)
    lab.ask(RestoreLun(LUN1))
    lab.until(50.0)
    lab.ask(FailLun(LUN1))
    lab.until(100.0)
    assert state(lab) is VmState.PAUSED_CRITICAL
    lab.until(111.0)
    assert state(lab) is VmState.CRITICAL


def test_a_node_without_its_path_goes_through_the_coordinator() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    lab.ask(FailPath(NODE2, SAN))
    cluster = lab.world.cluster
    assert state(lab) is VmState.RUNNING
    assert volume_access(cluster, NODE2, cluster.volumes[VOLUME1]) is Access.REDIRECTED
    assert volume_state(cluster, cluster.volumes[VOLUME1]) is VolumeState.REDIRECTED
    lab.ask(RestorePath(NODE2, SAN))
    assert volume_access(cluster, NODE2, cluster.volumes[VOLUME1]) is Access.DIRECT


def test_no_redirected_access_without_a_network_to_the_coordinator() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    lab.ask(FailPath(NODE2, SAN))
    lab.until(5.0)
    lab.ask(CutLink(NODE2, MIGRATION))
    assert state(lab) is VmState.RUNNING, "the other network still joins them"
    lab.until(6.0)
    lab.ask(CutLink(NODE2, CLIENTS))
    assert state(lab) is VmState.PAUSED_CRITICAL
    lab.until(10.0)
    lab.ask(RestoreLink(NODE2, MIGRATION))
    assert state(lab) is VmState.RUNNING, "back before its heartbeats were missed for long enough"


def test_coordinator_that_loses_its_path_is_replaced() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=0), busy_guest(1, owner=2)))
    lab.ask(FailPath(NODE1, SAN))
    volume = lab.world.cluster.volumes[VOLUME1]
    # Node 2 coordinates Volume2 already; node 3 none.
    assert volume.moving_to == NODE3
    assert volume_access(lab.world.cluster, NODE3, volume) is Access.WAITING
    assert [state(lab, 0), state(lab, 1)] == [VmState.RUNNING] * 2
    lab.until(COORDINATOR_MOVE_SECONDS + 0.01)
    volume = lab.world.cluster.volumes[VOLUME1]
    assert (volume.coordinator, volume.moving_to) == (NODE3, None)
    assert lab.world.cluster.luns[LUN1].owner == NODE3
    assert volume_access(lab.world.cluster, NODE1, volume) is Access.REDIRECTED


def test_failed_coordinator_is_detected_by_heartbeats() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    lab.ask(CrashNode(NODE1))
    lab.until_event("node-removed", 7.0)
    noticed = lab.seconds
    assert 5.0 <= noticed <= 6.0
    lab.until(noticed + COORDINATOR_MOVE_SECONDS - 0.01)
    assert lab.world.cluster.volumes[VOLUME1].coordinator == NODE1
    lab.until(noticed + COORDINATOR_MOVE_SECONDS + 0.01)
    assert lab.world.cluster.volumes[VOLUME1].coordinator == NODE3
    assert state(lab) is VmState.RUNNING


def test_failing_successor_is_replaced_by_another() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    lab.ask(FailPath(NODE1, SAN))
    lab.until(0.5)
    lab.ask(CrashNode(NODE3))
    lab.until(20.0)
    assert lab.world.cluster.volumes[VOLUME1].coordinator == NODE2


def test_volume_waits_for_a_node_when_none_is_left() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    for node in (NODE1, NODE2, NODE3):
        lab.ask(FailPath(node, SAN))
    assert state(lab) is VmState.PAUSED_CRITICAL
    lab.until(30.0)
    lab.ask(RestorePath(NODE2, SAN))
    lab.until(40.0)
    assert lab.world.cluster.volumes[VOLUME1].coordinator == NODE2
    assert state(lab) is VmState.RUNNING


def test_coordinator_that_returns_in_time_keeps_its_volume() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1), nodes=2))
    lab.ask(FailPath(NODE2, SAN))
    lab.ask(CrashNode(NODE1))
    assert state(lab) is VmState.PAUSED_CRITICAL
    lab.until(61.0)
    assert state(lab) is VmState.CRITICAL
    lab.ask(PowerOnNode(NODE1))
    lab.until(61.0 + NODE_BOOT_SECONDS + 1)
    lab.until_quiet()
    assert state(lab) is VmState.RUNNING


MID_COPY, IN_SAVE = 5.0, 5.0


@pytest.mark.parametrize(
    ("request_", "at", "left"),
    [
        (LiveMigrate(VM, NODE2), TIMINGS.setup_seconds / 2, VmState.PAUSED_CRITICAL),
        (LiveMigrate(VM, NODE2), MID_COPY, VmState.PAUSED_CRITICAL),
        (QuickMigrate(VM, NODE2), IN_SAVE, VmState.PAUSED_CRITICAL),
        (QuickMigrate(VM, NODE2), STATE_BYTES / 125e6 + TIMINGS.quick_flush_seconds / 2, VmState.PAUSED_CRITICAL),
        (QuickMigrate(VM, NODE2), 25.0, VmState.SAVED),
        (MoveVm(VM, NODE2), 10.0, VmState.PAUSED_CRITICAL),
        (MoveVm(VM, NODE2), 21.0, VmState.OFF),
        (MoveVm(VM, NODE2), 40.0, VmState.OFF),
        (SaveVm(VM), IN_SAVE, VmState.PAUSED_CRITICAL),
        (ShutDownVm(VM), 10.0, VmState.PAUSED_CRITICAL),
    ],
)
def test_storage_loss_in_each_phase_ends_in_a_defined_state(request_: Request, at: float, left: VmState) -> None:
    lab = Lab(storage_record(busy_guest()))
    lab.ask(request_)
    lab.until(at)
    assert not lab.sink.tasks, "it is still under way"
    lab.ask(FailSan(SAN))
    lab.until(at + 30.0)
    assert lab.ended().state is TaskState.FAILED
    assert (state(lab), lab.vm.task) == (left, None)
    assert not lab.world.flows.owners
    assert inconsistencies(lab.world.cluster.record()) == ()
    lab.ask(RestoreSan(SAN))
    if left is not VmState.PAUSED_CRITICAL:
        assert lab.vm.pending == "" or "no node can access its disks" in lab.vm.pending
        lab.until_quiet()
        assert lab.ended().kind is TaskKind.FAILOVER, "the cluster starts it again"
    assert state(lab) is VmState.RUNNING


@pytest.mark.parametrize(("before", "left"), [(VmState.OFF, VmState.OFF), (VmState.SAVED, VmState.SAVED)])
def test_storage_lost_while_a_vm_starts(before: VmState, left: VmState) -> None:
    vm = replace(busy_guest(), state=before, assigned_bytes=0)
    lab = Lab(storage_record(vm))
    lab.ask(StartVm(VM))
    lab.until(5.0)
    lab.ask(FailLun(LUN1))
    assert lab.ended().state is TaskState.FAILED
    assert (state(lab), lab.vm.assigned_bytes) == (left, 0)
    assert not lab.world.flows.owners
    lab.ask(RestoreLun(LUN1))
    lab.until_quiet()
    assert state(lab) is VmState.RUNNING, "somebody wanted it to run"


def test_target_without_storage_access_is_detected_at_handover() -> None:
    lab = Lab(storage_record(busy_guest(lun=OWN)))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until(MID_COPY)
    lab.ask(FailPath(NODE2, SAN))
    lab.until_quiet()
    assert lab.ended().state is TaskState.FAILED
    assert "can't access OWN" in lab.ended().message
    assert (lab.vm.owner, state(lab)) == (NODE1, VmState.RUNNING)


def test_quick_migration_to_a_node_without_storage_access_is_rolled_back() -> None:
    lab = Lab(storage_record(busy_guest(lun=OWN)))
    lab.ask(QuickMigrate(VM, NODE2))
    lab.until(IN_SAVE)
    lab.ask(FailPath(NODE2, SAN))
    lab.until_quiet()
    assert lab.ended(0).state is TaskState.FAILED
    assert "can't access OWN" in lab.ended(0).message
    assert (lab.vm.owner, state(lab)) == (NODE1, VmState.RUNNING)
    assert lab.world.cluster.luns[OWN].owner == NODE1


def test_state_transfer_is_redirected_when_the_path_fails() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1)))
    lab.ask(SaveVm(VM))
    lab.until(5.0)
    lab.ask(FailPath(NODE2, SAN))
    (flow,) = lab.world.flows.sharing.links_of.values()
    rows = lab.world.rows
    assert flow == (rows.up((NODE2, CLIENTS)), rows.down((NODE1, CLIENTS)), rows.path(NODE1, SAN), rows.san(SAN))
    lab.until_quiet()
    assert state(lab) is VmState.SAVED
    whole = STATE_BYTES / 125e6
    assert lab.ended().ended_ns is not None
    assert lab.ended().ended_ns / 1e9 > whole, "a gigabit network carries less than the SAN's gigabit"


def test_vm_on_a_dedicated_lun_fails_over_with_its_node() -> None:
    lab = Lab(storage_record(busy_guest(lun=OWN)))
    lab.ask(CrashNode(NODE1))
    assert state(lab) is VmState.CRITICAL
    lab.ask(MoveVm(VM, NODE2))
    lab.until_quiet()
    assert (lab.vm.owner, state(lab)) == (NODE2, VmState.RUNNING)
    assert lab.world.cluster.luns[OWN].owner == NODE2


def test_forks_and_checkpoints_keep_waiting_vms() -> None:
    lab = Lab(storage_record(busy_guest(), busy_guest(1, volume=VOLUME2)))
    lab.ask(FailLun(LUN1))
    lab.until(30.0)
    again = Lab(storage_record(guest()))
    again.world = restore(snapshot(lab.world))
    again.until(61.0)
    assert [state(again, 0), state(again, 1)] == [VmState.CRITICAL, VmState.RUNNING]
    fork = Lab(storage_record(guest()))
    fork.world = lab.world.fork()
    fork.until(61.0)
    assert fork.world.cluster.record() == again.world.cluster.record()
    assert state(lab) is VmState.PAUSED_CRITICAL


def test_queued_vm_that_fails_with_its_disks_is_restarted() -> None:
    lab = Lab(storage_record(busy_guest(0), guest(1, gigabytes=20), nodes=3))
    lab.ask(LiveMigrate(VmId(1), NODE2))
    waiting = lab.ask(LiveMigrate(VM, NODE2, queue=True)).task
    lab.ask(FailLun(LUN1))
    lab.until(60.5)
    assert state(lab) is VmState.CRITICAL
    ended = next(task for task in lab.sink.tasks if task.id == waiting)
    assert ended.state is TaskState.FAILED
    assert "lost access to its disks" in ended.message
    lab.ask(RestoreLun(LUN1))
    lab.until(200.0)
    assert state(lab) is VmState.RUNNING
