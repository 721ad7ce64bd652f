"""Owners and failover policies: VMs fail back to preferred owners never, immediately, or within their
failback window.
"""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS
from hvgui.cluster.records.storage import LunUse, VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.automation.failback import seconds_to_window
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetOwners
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest
from tests.harness.engine.failover_labs import failover_lab, machine, vm_locations

HOUR = 3600.0
AT_ONCE = FailoverPolicy(failback=Failback.IMMEDIATELY)


def vm_awaiting_failback(failback: Failback, from_hour: int = 0, to_hour: int = 0) -> Lab:
    """A VM that prefers NODE1, which was down and is up again."""
    policy = FailoverPolicy(failback=failback, from_hour=from_hour, to_hour=to_hour)
    lab = failover_lab(replace(guest(0), preferred_owners=(NODE1,), failover=policy), guest(1))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.owner != NODE1
    lab.ask(PowerOnNode(NODE1))
    return lab


def test_no_failback_by_default() -> None:
    lab = vm_awaiting_failback(Failback.PREVENT)
    lab.until(600.0)
    assert lab.vm.owner != NODE1


def test_vm_fails_back_immediately_when_its_preferred_owner_joins() -> None:
    lab = vm_awaiting_failback(Failback.IMMEDIATELY)
    event = lab.until_event("failback")
    assert event.time_ns / 1e9 == pytest.approx(60.0 + NODE_BOOT_SECONDS)
    lab.until_quiet()
    assert (lab.vm.owner, lab.ended().kind) == (NODE1, TaskKind.LIVE_MIGRATION)
    assert machine(lab, 1).owner != NODE1, "the other one has no such wish"


def test_failback_happens_only_within_its_hours() -> None:
    lab = vm_awaiting_failback(Failback.BETWEEN_HOURS, 2, 4)
    lab.until(2 * HOUR - 1)
    assert lab.vm.owner != NODE1
    lab.until(2 * HOUR + 60.0)
    assert lab.vm.owner == NODE1


@pytest.mark.parametrize(
    ("hours", "now", "seconds"),
    [((2, 4), 0.0, 2 * HOUR), ((2, 4), 3 * HOUR, 0.0), ((2, 4), 4 * HOUR, 22 * HOUR), ((22, 4), 23 * HOUR, 0.0),
     ((22, 4), 25 * HOUR, 0.0), ((22, 4), 5 * HOUR, 17 * HOUR), ((3, 3), 9 * HOUR, 0.0)],
)  # fmt: skip
def test_hours_of_the_day(hours: tuple[int, int], now: float, seconds: float) -> None:
    policy = FailoverPolicy(failback=Failback.BETWEEN_HOURS, from_hour=hours[0], to_hour=hours[1])
    assert seconds_to_window(policy, round(now * 1e9)) == pytest.approx(seconds)


def on_preferred_node(*others: VirtualMachine, gigabytes: int = 4, count: int = 2, nodes: int = 3) -> Lab:
    """VMs on NODE1 that prefer it and fail back immediately, plus other VMs."""
    homely = [replace(guest(n, gigabytes=gigabytes), preferred_owners=(NODE1,), failover=AT_ONCE) for n in range(count)]
    return failover_lab(*homely, *others, nodes=nodes)


def crash_and_rejoin(lab: Lab, node: NodeId = NODE1) -> None:
    """A node crashes, its VMs fail over, and it rejoins."""
    at = lab.seconds
    lab.ask(CrashNode(node))
    lab.until(at + 100.0)
    lab.ask(PowerOnNode(node))
    lab.until(at + 100.0 + NODE_BOOT_SECONDS)


def test_blocked_failback_is_retried() -> None:
    """Two VMs fail back to one node, and 2008 R2 allows only one live migration per node at a time."""
    lab = on_preferred_node()
    crash_and_rejoin(lab)
    lab.until(lab.seconds + 300.0)
    assert vm_locations(lab) == [(0, VmState.RUNNING)] * 2
    assert lab.world.failback_ns == -1, "nobody waits any more"


def test_vms_fail_back_after_a_drain_but_not_after_a_pause() -> None:
    lab = on_preferred_node(count=1)
    lab.ask(DrainNode(NODE1))
    lab.until_quiet()
    assert lab.vm.owner != NODE1
    lab.ask(ResumeNode(NODE1))
    lab.until(lab.seconds + 120.0)
    assert lab.vm.owner == NODE1
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    lab.ask(PauseNode(NODE1))
    lab.ask(ResumeNode(NODE1))
    lab.until(lab.seconds + 600.0)
    assert lab.vm.owner == NODE2


def test_manually_migrated_vm_never_fails_back() -> None:
    lab = on_preferred_node(guest(2, owner=2), count=1)
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    crash_and_rejoin(lab, NODE1)
    crash_and_rejoin(lab, NODE3)
    lab.ask(SetFailoverPolicy(VmId(2), AT_ONCE))
    lab.ask(SetOwners(VmId(2), (NODE1,)))
    lab.until(lab.seconds + 600.0)
    assert machine(lab).owner == NODE2
    assert "failback" not in lab.codes


def test_vm_migrated_while_waiting_for_its_failback_window_stays() -> None:
    lab = vm_awaiting_failback(Failback.BETWEEN_HOURS, 2, 4)
    lab.until(400.0)
    lab.ask(LiveMigrate(VM, NODE3 if lab.vm.owner == NODE2 else NODE2))
    lab.until_quiet()
    there = lab.vm.owner
    lab.until(3 * HOUR)
    assert lab.vm.owner == there


def test_vm_fails_back_to_its_own_node_after_two_failures() -> None:
    lab = on_preferred_node(count=1, nodes=5)
    lab.ask(CrashNode(NODE1))
    lab.until(100.0)
    second = lab.vm.owner
    lab.ask(CrashNode(second))
    lab.until(200.0)
    lab.ask(PowerOnNode(second))
    lab.until(600.0)
    assert lab.vm.owner not in (NODE1, second)
    lab.ask(PowerOnNode(NODE1))
    lab.until(1000.0)
    assert lab.vm.owner == NODE1


def test_failback_without_room_is_skipped_with_a_reason() -> None:
    lab = on_preferred_node(gigabytes=20, count=1)
    lab.ask(CrashNode(NODE1))
    lab.until(100.0)
    lab.ask(PowerOnNode(NODE1))
    lab.until(100.0 + NODE_BOOT_SECONDS - 1.0)
    lab.world.cluster.put(replace(lab.world.cluster.nodes[NODE1], memory_bytes=16 * GIB))
    event = lab.until_event("failback-refused")
    assert "VM00 can't fail back to NODE1, its preferred owner. " in event.message
    lab.until(lab.seconds + HOUR)
    assert lab.codes.count("failback-refused") == 1
    assert lab.vm.owner != NODE1


def test_failback_is_retried_when_the_preferred_node_fails_again() -> None:
    lab = on_preferred_node(count=1)
    crash_and_rejoin(lab)
    lab.until(lab.seconds + 5.0)
    assert lab.codes.count("failback") == 1
    lab.ask(CrashNode(NODE1))
    lab.until(lab.seconds + 100.0)
    assert (lab.vm.owner, lab.vm.state) != (NODE1, VmState.RUNNING)
    lab.ask(PowerOnNode(NODE1))
    lab.until(lab.seconds + 600.0)
    assert (lab.vm.owner, lab.vm.state) == (NODE1, VmState.RUNNING)


def test_stopped_vm_also_fails_back() -> None:
    lab = on_preferred_node(count=1)
    lab.ask(TurnOffVm(VM))
    lab.ask(CrashNode(NODE1))
    lab.until(100.0)
    assert lab.vm.owner != NODE1
    lab.ask(PowerOnNode(NODE1))
    lab.until(400.0)
    assert (lab.vm.owner, lab.vm.state) == (NODE1, VmState.OFF)


def test_vms_on_one_lun_with_different_preferences_do_not_ping_pong() -> None:
    record = failover_lab(nodes=5).world.cluster.record()
    own = replace(record.luns[0], id=1, name="OWN", use=LunUse.VM)
    disk = VirtualDisk("system", 40 * GIB, lun=own.id)
    wishes = ((NODE1, NODE2), (NODE2, NODE1))
    vms = [replace(guest(n), disks=(disk,), preferred_owners=wishes[n], failover=AT_ONCE) for n in range(2)]
    lab = Lab(replace(record, luns=(*record.luns, own), vms=tuple(vms)))
    crash_and_rejoin(lab, NODE1)
    crash_and_rejoin(lab, NODE2)
    lab.until(lab.seconds + 3_000.0)
    owners = {vm.owner for vm in lab.world.cluster.vms.values()}
    assert len(owners) == 1
    assert lab.codes.count("failback") <= 2
    told = len(lab.codes)
    lab.until(lab.seconds + HOUR)
    assert "failback" not in lab.codes[told:]


def test_owners_are_set_and_enforced() -> None:
    lab = failover_lab(guest(0))
    lab.ask(SetOwners(VM, (NODE3,), (NODE1, NODE3)))
    assert "not-possible-owner" in {one.code for one in LiveMigrate(VM, NODE2).check(lab.world.cluster)}
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.owner == NODE3


def test_setting_preferred_owner_and_failback_moves_no_vm() -> None:
    lab = failover_lab(guest(0))
    lab.ask(SetOwners(VM, (NODE3,)))
    lab.ask(SetFailoverPolicy(VM, AT_ONCE))
    lab.until(600.0)
    assert lab.vm.owner == NODE1


def test_new_policy_lets_a_failed_group_retry() -> None:
    lab = failover_lab(replace(guest(0), failover=FailoverPolicy(most_failures=0)))
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.is_failed
    lab.ask(SetFailoverPolicy(VM, FailoverPolicy(most_failures=3)))
    lab.until_quiet()
    assert (lab.vm.state, lab.vm.is_failed) == (VmState.RUNNING, False)


def test_policy_request_sets_all_fields() -> None:
    lab = failover_lab(guest(0))
    policy = FailoverPolicy(2, 12.0, Failback.BETWEEN_HOURS, 20, 6)
    lab.ask(SetFailoverPolicy(VM, policy, ("dc", "sql"), 15.0, Priority.LOW))
    vm = lab.vm
    assert (vm.failover, vm.anti_affinity, vm.start_delay_seconds) == (policy, ("dc", "sql"), 15.0)
    assert vm.priority is Priority.LOW


@pytest.mark.parametrize(
    "wrong",
    [
        SetOwners(VM, (NodeId(9),)),
        SetOwners(VM, (), ()),
        SetOwners(VM, (), (NODE2,)),
        SetOwners(VM, (NODE1, NODE1)),
        SetOwners(VmId(99)),
        SetFailoverPolicy(VM, FailoverPolicy(most_failures=-1)),
        SetFailoverPolicy(VM, FailoverPolicy(period_hours=0.0)),
        SetFailoverPolicy(VM, FailoverPolicy(period_hours=float("nan"))),
        SetFailoverPolicy(VM, FailoverPolicy(from_hour=24)),
        SetFailoverPolicy(VM, anti_affinity=("",)),
        SetFailoverPolicy(VM, start_delay_seconds=-1.0),
    ],
)
def test_invalid_requests_are_refused(wrong: SetOwners) -> None:
    assert blockers(wrong.check(failover_lab(guest(0)).world.cluster))


def test_policy_is_refused_for_nonclustered_vm_and_failback_without_preference_warns() -> None:
    lab = failover_lab(replace(guest(0), highly_available=False), guest(1))
    assert [one.code for one in SetOwners(VM).check(lab.world.cluster)] == ["not-clustered"]
    asked = SetFailoverPolicy(VmId(1), FailoverPolicy(failback=Failback.IMMEDIATELY))
    assert [(one.code, one.severity) for one in asked.check(lab.world.cluster)] == [
        ("no-preferred-owner", Severity.WARNING)
    ]


def test_owners_of_a_migrating_vm_must_include_both_nodes() -> None:
    lab = failover_lab(guest(0, gigabytes=8))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until(5.0)
    assert blockers(SetOwners(VM, (), (NODE1, NODE3)).check(lab.world.cluster))
    assert not blockers(SetOwners(VM, (), (NODE1, NODE2)).check(lab.world.cluster))


def test_forks_and_checkpoints_fail_back_identically() -> None:
    lab = vm_awaiting_failback(Failback.BETWEEN_HOURS, 1, 3)
    copies = []
    for moment in (250.0, 1000.0, 3599.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until(3800.0)
    assert lab.vm.owner == NODE1
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)
