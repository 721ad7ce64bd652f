"""Failover: how long it takes to detect a crash, where VMs restart, in which order, and which have to wait."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, NodeState
from hvgui.cluster.records.quorum import HeartbeatSettings
from hvgui.cluster.records.storage import LunUse, VirtualDisk
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.cluster_service import failover
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.failover_rules import placement as failover_placement
from hvgui.requests.failover_rules.placement import Placement
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import BOOT, MOVE, PATIENT, failover_lab, machine, node_states, vm_locations


@pytest.mark.parametrize(("delay_ms", "threshold"), [(1000, 5), (250, 3), (2000, 10), (500, 4)])
@pytest.mark.parametrize("seed_moment", [0.0, 3.7, 1000.4])
def test_crash_is_detected_by_missed_heartbeats(delay_ms: int, threshold: int, seed_moment: float) -> None:
    """Delay x threshold after the last heartbeat, and up to one delay more; the restart follows the profile's times."""
    lab = failover_lab(heartbeat=HeartbeatSettings(delay_ms, threshold))
    lab.until(seed_moment)
    lab.ask(CrashNode(NODE1))
    assert (lab.vm.state, lab.world.cluster.nodes[NODE1].is_unnoticed) == (VmState.CRITICAL, True)
    event = lab.until_event("node-removed", 60.0)
    waited = event.time_ns / 1e9 - seed_moment
    delay = delay_ms / 1000
    assert delay * threshold <= waited <= delay * (threshold + 1)
    assert not lab.world.cluster.nodes[NODE1].is_unnoticed
    lab.until_quiet()
    assert (lab.vm.owner, lab.vm.state) == (NODE2, VmState.RUNNING)
    ended = lab.ended()
    assert (ended.kind, ended.state, ended.source, ended.target) == (
        TaskKind.FAILOVER,
        TaskState.SUCCEEDED,
        NODE1,
        NODE2,
    )
    assert ended.ended_ns is not None
    assert (ended.ended_ns - event.time_ns) / 1e9 == pytest.approx(MOVE + BOOT)


def test_randomness_differs_between_crashes_but_not_between_replays() -> None:
    moments = set()
    for begin in range(8):
        lab = failover_lab()
        lab.until(float(begin))
        lab.ask(CrashNode(NODE1))
        moments.add(lab.until_event("node-removed").time_ns % 1_000_000_000)
    assert len(moments) == 8
    again = failover_lab()
    again.until(7.0)
    again.ask(CrashNode(NODE1))
    assert again.until_event("node-removed").time_ns % 1_000_000_000 in moments


def test_vm_without_preferences_goes_to_the_node_with_the_fewest_vms() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1), guest(2, owner=1), guest(3, owner=2))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert (lab.vm.owner, lab.vm.state) == (NODE3, VmState.RUNNING)


def test_vms_are_spread_over_the_remaining_nodes() -> None:
    lab = failover_lab(*(guest(number, gigabytes=1) for number in range(9)), nodes=4)
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert sorted(owner for owner, _ in vm_locations(lab)) == [1, 1, 1, 2, 2, 2, 3, 3, 3]


def test_preferred_owners_come_first_within_possible_owners() -> None:
    preferring = replace(guest(0), preferred_owners=(NODE3, NODE2))
    bound = replace(guest(1), possible_owners=(NODE1, NODE2), preferred_owners=(NODE3,))
    lab = failover_lab(preferring, bound, guest(2, owner=2), guest(3, owner=2))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert [machine(lab, 0).owner, machine(lab, 1).owner] == [NODE3, NODE2]


def test_vms_start_by_priority_and_the_rest_wait_with_a_reason() -> None:
    """With 30 GB per node and two 20 GB VMs, the high-priority one starts.

    The other starts when memory becomes free.
    """
    low, high = replace(guest(0, gigabytes=20), priority=Priority.LOW), guest(1, gigabytes=8, owner=0)
    high = replace(high, priority=Priority.HIGH)
    lab = failover_lab(low, high, guest(2, owner=1, gigabytes=18), nodes=2)
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert vm_locations(lab)[:2] == [(0, VmState.CRITICAL), (1, VmState.RUNNING)]
    assert machine(lab).pending == (
        "VM00 can't start because no node can host it: NODE1 (down); NODE2 (less than 20 GB of memory available)."
    )
    assert lab.codes.count("failover-pending") == 1
    lab.ask(TurnOffVm(VmId(2)))
    lab.until_quiet()
    assert (vm_locations(lab)[0], machine(lab).pending) == ((1, VmState.RUNNING), "")


def test_memory_is_reserved_when_a_failover_starts() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, gigabytes=20), nodes=2)
    lab.ask(CrashNode(NODE1))
    lab.until_event("node-removed")
    assert [task.vm for task in lab.world.cluster.tasks.values()] == [VM]
    assert lab.world.cluster.free_bytes_on(NODE2) == 10 * GIB
    lab.until(100.0)
    assert vm_locations(lab) == [(1, VmState.RUNNING), (0, VmState.CRITICAL)]


def test_lun_shared_with_a_nonclustered_vm_respects_possible_owners() -> None:
    """The clustered VM belongs on NODE1 or NODE3. The other one can only start where it is."""
    record = lab_record(nodes=3)
    own = replace(record.luns[0], id=1, name="OWN", use=LunUse.VM, owner=NODE2)
    disk = VirtualDisk("system", 40 * GIB, lun=own.id)
    alone = replace(guest(0, owner=1, state=VmState.CRITICAL), disks=(disk,), highly_available=False)
    bound = replace(guest(1, owner=1, state=VmState.CRITICAL), disks=(disk,), possible_owners=(NODE1, NODE3))
    lab = Lab(replace(record, luns=(*record.luns, own), vms=(alone, bound)))
    lab.ask(PauseNode(NODE3))
    lab.ask(ResumeNode(NODE3))
    lab.until(120.0)
    assert vm_locations(lab)[0] == (1, VmState.RUNNING)
    assert vm_locations(lab)[1] == (1, VmState.CRITICAL)
    assert "VM00 uses the LUN on another node" in machine(lab, 1).pending
    assert lab.codes.count("failover-pending") == 1, "it is told once what they wait for"


def test_waiting_vm_starts_when_its_node_returns() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, owner=1, gigabytes=18), nodes=2)
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert machine(lab).pending
    lab.ask(PowerOnNode(NODE1))
    lab.until(60.0 + NODE_BOOT_SECONDS + BOOT + 1.0)
    assert vm_locations(lab)[0] == (0, VmState.RUNNING)
    assert lab.ended().kind is TaskKind.FAILOVER


def test_anti_affinity_avoids_nodes_with_the_same_class_if_possible() -> None:
    first = replace(guest(0), anti_affinity=("dc",), possible_owners=(NODE1, NODE2, NODE3))
    second = replace(guest(1, owner=1), anti_affinity=("dc",))
    lab = failover_lab(first, second, guest(2, owner=2), guest(3, owner=2), guest(4, owner=2), nodes=5)
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert machine(lab).owner == NODE3, "fewer VMs on NODE2, but one of its class"
    lab.ask(CrashNode(NODE3))
    lab.until(120.0)
    assert (machine(lab).owner, machine(lab, 1).owner) == (NODE2, NODE2), "ignored where nothing else is left"


def test_paused_node_receives_no_vms() -> None:
    lab = failover_lab()
    lab.ask(PauseNode(NODE2))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.owner == NODE3


def test_stopped_vms_and_vms_without_auto_start_move_but_stay_off() -> None:
    off = replace(guest(0), priority=Priority.NO_AUTO_START)
    lab = failover_lab(off, guest(1, state=VmState.OFF), guest(2, state=VmState.SAVED), guest(3))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert [state for _, state in vm_locations(lab)] == [VmState.OFF, VmState.OFF, VmState.SAVED, VmState.RUNNING]
    assert 0 not in {owner for owner, _ in vm_locations(lab)}
    lab.ask(StartVm(VmId(2)))


def test_a_vm_that_is_not_clustered_waits_for_its_node() -> None:
    lab = failover_lab(replace(guest(0), highly_available=False), guest(1))
    lab.ask(CrashNode(NODE1))
    lab.until(100.0)
    assert vm_locations(lab) == [(0, VmState.CRITICAL), (1, VmState.RUNNING)]
    assert lab.vm.pending == "VM00 is waiting for NODE1, because it isn't clustered."
    lab.ask(PowerOnNode(NODE1))
    lab.until(100.0 + NODE_BOOT_SECONDS + BOOT + 1.0)
    assert vm_locations(lab)[0] == (0, VmState.RUNNING)


def test_start_delay_lets_other_vms_start_first() -> None:
    lab = failover_lab(replace(guest(0), start_delay_seconds=30.0), guest(1))
    lab.ask(CrashNode(NODE1))
    removed = lab.until_event("node-removed").time_ns
    lab.until_quiet()
    ended = {task.vm: (task.ended_ns or 0) - removed for task in lab.sink.tasks}
    assert ended[VmId(0)] - ended[VmId(1)] == pytest.approx(30e9)


def test_vm_moves_to_the_next_node_when_its_failover_target_fails() -> None:
    for after in (1.0, MOVE + 10.0):
        lab = failover_lab(replace(guest(0), failover=PATIENT), nodes=5)
        lab.ask(CrashNode(NODE1))
        removed = lab.until_event("node-removed").time_ns / 1e9
        lab.until(removed + after)
        lab.ask(CrashNode(NODE2))
        lab.until(removed + 120.0)
        assert (lab.vm.owner, lab.vm.state) == (NODE3, VmState.RUNNING)
        assert [task.state for task in lab.sink.tasks] == [TaskState.FAILED, TaskState.SUCCEEDED]


def test_too_many_failovers_leave_the_group_failed_until_started_manually() -> None:
    """The default is n - 1 failures in six hours, which is two with three nodes."""
    lab = failover_lab(guest(0), nodes=3)
    for _ in range(2):
        at = lab.seconds
        lab.ask(CrashNode(lab.vm.owner))
        lab.until(at + 60.0)
        assert lab.vm.state is VmState.RUNNING
        down = next(node for node, record in lab.world.cluster.nodes.items() if record.state is NodeState.DOWN)
        lab.ask(PowerOnNode(down))
        lab.until(at + 60.0 + NODE_BOOT_SECONDS + 5.0)
    at = lab.seconds
    lab.ask(CrashNode(lab.vm.owner))
    lab.until(at + 300.0)
    assert (lab.vm.state, lab.vm.is_failed) == (VmState.CRITICAL, True)
    assert (
        lab.vm.pending
        == "VM00 has failed over 2 times in 6 hours, which is the maximum. It is left in the failed state."
    )
    assert "group-failed" in lab.codes
    lab.ask(PowerOnNode(lab.vm.owner))
    lab.until(at + 300.0 + NODE_BOOT_SECONDS + 5.0)
    assert lab.vm.state is VmState.CRITICAL, "it stays failed"
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert (lab.vm.state, lab.vm.is_failed, lab.vm.pending) == (VmState.RUNNING, False, "")


def test_failed_group_is_retried_after_an_hour() -> None:
    """While its failures still count, it doesn't start on another node. It starts when its own node is back."""
    lab = failover_lab(replace(guest(0), failover=replace(PATIENT, most_failures=0)))
    lab.ask(CrashNode(NODE1))
    failed = lab.until_event("group-failed").time_ns / 1e9
    lab.until(failed + 3700.0)
    assert (lab.vm.state, lab.vm.is_failed, lab.codes.count("group-retried")) == (VmState.CRITICAL, True, 1)
    lab.ask(PowerOnNode(NODE1))
    copy = restore(snapshot(lab.world))
    lab.until(failed + 7190.0)
    assert lab.vm.state is VmState.CRITICAL
    lab.until(failed + 7300.0)
    assert (lab.vm.state, lab.vm.is_failed, lab.vm.owner) == (VmState.RUNNING, False, NODE1)
    advance_to(copy, lab.world.now_ns, Recorder())
    assert snapshot(copy) == snapshot(lab.world)


def test_stopped_vm_leaves_a_failed_node_once_another_can_host_it() -> None:
    resting = replace(guest(0, state=VmState.OFF), possible_owners=(NODE1, NODE2))
    lab = failover_lab(resting, nodes=5)
    lab.ask(CrashNode(NODE2))
    lab.until(30.0)
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.owner == NODE1
    lab.ask(PowerOnNode(NODE2))
    lab.until(60.0 + NODE_BOOT_SECONDS + 1.0)
    assert lab.vm.owner == NODE2
    lab.ask(StartVm(VM))


def test_old_failures_no_longer_count() -> None:
    old = replace(guest(0), failed_over_ns=(0,), failover=replace(PATIENT, most_failures=1, period_hours=0.01))
    lab = failover_lab(old)
    lab.until(37.0)
    lab.ask(CrashNode(NODE1))
    lab.until(100.0)
    assert (lab.vm.state, lab.vm.owner) == (VmState.RUNNING, NODE2)
    assert lab.vm.failed_over_ns == ()


def test_crash_mid_migration_is_detected_later_and_the_vm_starts_elsewhere() -> None:
    lab = failover_lab(guest(0, gigabytes=8))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until(20.0)
    lab.ask(CrashNode(NODE1))
    assert (lab.vm.state, lab.vm.task) == (VmState.CRITICAL, None)
    lab.until(90.0)
    assert (lab.vm.owner, lab.vm.state) == (NODE2, VmState.RUNNING)


def test_vm_is_turned_off_while_the_cluster_starts_it() -> None:
    lab = failover_lab()
    lab.ask(CrashNode(NODE1))
    lab.until_event("node-removed")
    lab.until(lab.seconds + MOVE + 5.0)
    assert lab.vm.state is VmState.STARTING
    lab.ask(TurnOffVm(VM))
    lab.until(200.0)
    assert (lab.vm.state, lab.vm.task) == (VmState.OFF, None)


def test_forks_and_checkpoints_fail_over_identically_at_every_moment() -> None:
    lab = failover_lab(guest(0), replace(guest(1), start_delay_seconds=5.0), guest(2, owner=1, gigabytes=28), nodes=3)
    lab.ask(CrashNode(NODE1))
    copies: list[World] = []
    for moment in (0.0, 3.0, 5.5, 7.0, 20.0, 50.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until(120.0)
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)


def test_consecutive_crashes_are_detected_separately() -> None:
    lab = failover_lab(*(guest(number) for number in range(3)), nodes=5)
    lab.ask(CrashNode(NODE1))
    lab.until(3.0)
    lab.ask(CrashNode(NODE2))
    first, second = lab.until_event("node-removed"), lab.until_event("node-removed")
    assert (first.node, second.node) == (NODE1, NODE2)
    assert 5.0 <= first.time_ns / 1e9 <= 6.0
    assert 8.0 <= second.time_ns / 1e9 <= 9.0
    assert node_states(lab).count(NodeState.UP) == 3


def test_new_world_has_no_missing_nodes() -> None:
    record = lab_record(guest(0, owner=1), nodes=3)
    dead = replace(record.nodes[0], state=NodeState.DOWN, is_unnoticed=True)
    world = new_world(replace(record, nodes=(dead, *record.nodes[1:])))
    assert not world.cluster.nodes[NODE1].is_unnoticed
    assert not world.silent_nodes


def test_memory_freed_on_a_failed_node_is_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each VM that restarts frees memory on the failed node. That must not trigger a new check of the waiting VMs."""
    refused: list[str] = []

    def place(*asked: Any) -> Placement:
        found = failover_placement.place(*asked)
        if found.node is None:
            refused.append(asked[1][0].name)
        return found

    monkeypatch.setattr(failover, "place", place)
    small = [guest(number, gigabytes=1) for number in range(8)]
    lab = failover_lab(
        *small, guest(8, gigabytes=14), guest(9, owner=1, gigabytes=24), guest(10, owner=2, gigabytes=24)
    )
    lab.ask(CrashNode(NODE1))
    lab.until_event("failover-pending", 60.0)
    before = len(refused)
    lab.until(300.0)
    assert sum(state is VmState.RUNNING for _, state in vm_locations(lab)) == 10
    assert lab.world.cluster.vms[VmId(8)].pending
    assert len(refused) - before <= 3, "the memory that they got is looked at, the memory that they had is not"


def test_restarted_vm_is_no_longer_lost_while_others_still_wait() -> None:
    """What-if analysis and power optimization rely on the failed VMs.

    The other node is completely full, so no other VM is checked.
    """
    lab = failover_lab(guest(0, gigabytes=4), guest(1, gigabytes=8), guest(2, owner=1, gigabytes=26), nodes=2)
    lab.ask(CrashNode(NODE1))
    lab.until(120.0)
    assert lab.world.cluster.vms[VmId(0)].state is VmState.RUNNING
    assert list(lab.world.failed_vms) == [VmId(1)]
