"""Draining, stopping, starting, evicting and adding nodes."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, DrainState, NodeState, ServiceState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.quorum import members, quorum_status
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab, machine, node_states, vm_locations

UP, DOWN, PAUSED, ISOLATED = NodeState.UP, NodeState.DOWN, NodeState.PAUSED, NodeState.ISOLATED


def drain(lab: Lab, number: int = 0) -> DrainState:
    return lab.world.cluster.nodes[NodeId(number)].drain


def test_drain_live_migrates_vms_one_at_a_time_by_priority() -> None:
    vms = [guest(0, gigabytes=1), replace(guest(1, gigabytes=1), priority=Priority.HIGH), guest(2, gigabytes=1)]
    lab = failover_lab(*vms, replace(guest(3), state=VmState.OFF, assigned_bytes=0))
    lab.ask(DrainNode(NODE1))
    assert (node_states(lab)[0], drain(lab)) == (PAUSED, DrainState.IN_PROGRESS)
    lab.until_event("drain-completed")
    assert drain(lab) is DrainState.COMPLETED
    assert not [vm for vm in lab.world.cluster.vms.values() if vm.owner == NODE1]
    assert [task.kind for task in lab.sink.tasks] == [TaskKind.LIVE_MIGRATION] * 3
    assert [task.vm for task in lab.sink.tasks] == [1, 0, 2]
    began = [task.started_ns or 0 for task in lab.sink.tasks]
    ended = [task.ended_ns or 0 for task in lab.sink.tasks]
    assert all(later >= earlier for earlier, later in zip(ended, began[1:], strict=False)), "2008 R2: one at a time"
    assert lab.world.cluster.volumes[VolumeId(0)].coordinator != NODE1
    assert vm_locations(lab)[3][1] is VmState.OFF
    lab.ask(ResumeNode(NODE1))
    assert (node_states(lab)[0], drain(lab)) == (UP, DrainState.NONE)


def test_drain_work_grows_only_with_the_vms_of_the_node(monkeypatch: pytest.MonkeyPatch) -> None:
    """The work of a drain grows with its VMs, not with VMs times nodes at each step of each migration."""
    lab = failover_lab(*(guest(number, gigabytes=1) for number in range(10)), nodes=8)
    asked, check = 0, LiveMigrate.obstacles

    def counted(request: LiveMigrate, cluster: Cluster) -> tuple[Problem, ...]:
        nonlocal asked
        asked += 1
        return check(request, cluster)

    monkeypatch.setattr(LiveMigrate, "obstacles", counted)
    lab.ask(DrainNode(NODE1))
    lab.until_event("drain-completed")
    assert len(lab.sink.tasks) == 10
    assert asked <= 3 * len(lab.sink.tasks)


def test_later_platforms_drain_two_at_once() -> None:
    lab = failover_lab(*(guest(number, gigabytes=1) for number in range(4)), profile=PROFILES["2012 R2"])
    lab.ask(DrainNode(NODE1))
    assert len(lab.world.cluster.running_tasks_on(NODE1)) == 2
    lab.until_event("drain-completed")


@pytest.mark.parametrize(
    ("profile", "threshold", "saved"),
    [
        ("2008 R2", None, set()),
        *((name, None, {Priority.LOW}) for name in ("2012 R2", "2016", "2019", "2022", "2025")),
        ("2022", 0, set()),
        ("2022", 3000, {Priority.LOW, Priority.MEDIUM}),
        ("2022", 3001, {Priority.LOW, Priority.MEDIUM, Priority.HIGH}),
    ],
)
def test_drains_quick_migrate_vms_below_the_threshold(
    profile: str, threshold: int | None, saved: set[Priority]
) -> None:
    """`MoveTypeThreshold`: low-priority VMs use quick migration by default, which disconnects clients.

    With 3001, all do.
    """
    every = (Priority.LOW, Priority.MEDIUM, Priority.HIGH)
    vms = (replace(guest(row), priority=priority) for row, priority in enumerate(every))
    lab = Lab(lab_record(*vms, profile=PROFILES[profile]))
    if threshold is not None:
        lab.ask(SetMigrationSettings(move_type_threshold=threshold))
    lab.ask(DrainNode(NODE1))
    lab.until_quiet()
    kinds = {every[task.vm]: task.kind for task in lab.sink.tasks}
    assert {one for one in every if kinds[one] is TaskKind.QUICK_MIGRATION} == saved


def test_drain_reports_vms_that_find_no_room() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, gigabytes=2), guest(2, owner=1, gigabytes=20), nodes=2)
    lab.ask(DrainNode(NODE1))
    event = lab.until_event("drain-failed")
    assert event.message == (
        "NODE1 is paused, but not all of its virtual machines could be moved. VM00 can't leave NODE1 because "
        "NODE2 has 8 GB of memory available and it needs 20 GB. Free memory on NODE2, or shut VM00 down."
    )
    assert (drain(lab), machine(lab).owner, machine(lab, 1).owner) == (DrainState.FAILED, NODE1, NODE2)
    assert machine(lab).state is VmState.RUNNING


def test_vms_that_share_a_lun_leave_by_quick_migration_together() -> None:
    record = lab_record(nodes=3)
    own = replace(record.luns[0], id=1, name="OWN", use=record.luns[0].use.VM)
    disk = VirtualDisk("system", 40 * GIB, lun=own.id)
    lab = Lab(replace(record, luns=(*record.luns, own), vms=tuple(replace(guest(n), disks=(disk,)) for n in range(2))))
    lab.ask(DrainNode(NODE1))
    lab.until_event("drain-completed")
    assert {task.kind for task in lab.sink.tasks} == {TaskKind.QUICK_MIGRATION}
    assert len({owner for owner, _ in vm_locations(lab)} - {0}) == 1


@pytest.mark.parametrize("kind", [QuickMigrate, MoveVm])
def test_vms_sharing_a_lun_do_not_move_to_a_node_with_too_few_processors(kind: type) -> None:
    record = lab_record()
    own = replace(record.luns[0], id=1, name="OWN", use=record.luns[0].use.VM)
    small, large = (replace(guest(n), disks=(VirtualDisk("system", 40 * GIB, lun=own.id),)) for n in range(2))
    large = replace(large, vcpus=Cluster(record).logical_processors_of(NODE2) + 1)
    cluster = Cluster(replace(record, luns=(*record.luns, own), vms=(small, large)))
    assert [one.code for one in blockers(kind(small.id, NODE2).check(cluster))] == ["too-few-processors"]


def test_failed_migration_is_retried_up_to_three_times() -> None:
    lab = failover_lab(guest(0, gigabytes=8), nodes=3)
    lab.ask(DrainNode(NODE1))
    lab.until(10.0)
    lab.ask(CrashNode(NODE2))
    lab.until_event("drain-completed")
    assert (lab.vm.owner, lab.vm.state) == (NODE3, VmState.RUNNING)
    lab = failover_lab(guest(0, gigabytes=8), nodes=2)
    lab.ask(DrainNode(NODE1))
    for network in (MIGRATION, CLIENTS):
        lab.until(lab.seconds + 5.0)
        lab.ask(CutLink(NODE2, network))
    lab.until(lab.seconds + 200.0)
    assert lab.world.drains == {}


def test_resume_cancels_a_drain() -> None:
    lab = failover_lab(*(guest(number, gigabytes=4) for number in range(4)))
    lab.ask(DrainNode(NODE1))
    lab.until(5.0)
    lab.ask(ResumeNode(NODE1))
    lab.until_quiet()
    assert (node_states(lab)[0], drain(lab)) == (UP, DrainState.NONE)
    assert sum(owner == 0 for owner, _ in vm_locations(lab)) == 3, "what was on its way went on"


def test_node_fails_during_a_drain() -> None:
    lab = failover_lab(*(guest(number, gigabytes=4) for number in range(3)))
    lab.ask(DrainNode(NODE1))
    lab.until(5.0)
    lab.ask(CrashNode(NODE1))
    assert (drain(lab), lab.world.drains) == (DrainState.NONE, {})
    lab.until(100.0)
    assert {state for _, state in vm_locations(lab)} == {VmState.RUNNING}


def test_stopping_the_service_quick_migrates_vms_without_detection_delay() -> None:
    lab = failover_lab(guest(0), replace(guest(1), highly_available=False, disks=()))
    lab.ask(StopClusterService(NODE1))
    lab.until_event("service-stopped")
    node = lab.world.cluster.nodes[NODE1]
    assert (node.state, node.service, node.has_power, node.is_unnoticed) == (DOWN, ServiceState.STOPPED, True, False)
    assert lab.sink.tasks[0].kind is TaskKind.QUICK_MIGRATION
    assert vm_locations(lab) == [(lab.vm.owner, VmState.RUNNING), (0, VmState.RUNNING)]
    assert lab.vm.owner != NODE1
    assert "node-removed" not in lab.codes
    at = lab.seconds
    lab.ask(StartClusterService(NODE1))
    lab.until(at + REJOIN_SECONDS)
    assert node_states(lab)[0] is UP


def test_vm_that_cannot_move_stops_with_the_service_and_restarts_where_possible() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, owner=1, gigabytes=20), nodes=2)
    lab.ask(StopClusterService(NODE1))
    assert "service-stopped" in lab.codes, "nobody can leave, so it stops at once"
    assert machine(lab).state is VmState.CRITICAL
    lab.ask(StartClusterService(NODE1))
    lab.until(lab.seconds + REJOIN_SECONDS + 60.0)
    assert vm_locations(lab)[0] == (0, VmState.RUNNING)


def test_stopping_one_node_too_many_stops_the_cluster_and_warns_first() -> None:
    lab = failover_lab(guest(0, owner=2), nodes=3)
    lab.ask(CrashNode(NODE1))
    lab.until(20.0)
    assert "stops-cluster" in {one.code for one in StopClusterService(NODE2).check(lab.world.cluster)}
    lab.ask(StopClusterService(NODE2))
    lab.until(60.0)
    assert node_states(lab) == [DOWN, DOWN, ISOLATED]
    lab.ask(StartClusterService(NODE2))
    lab.until(60.0 + REJOIN_SECONDS)
    assert node_states(lab) == [DOWN, UP, UP]


def test_a_node_is_evicted_and_added_again() -> None:
    lab = failover_lab(guest(0, owner=1), nodes=3)
    assert "vms-there" in {one.code for one in EvictNode(NODE2).check(lab.world.cluster)}
    lab.ask(EvictNode(NODE1))
    assert members(lab.world.cluster) == (NODE2, NODE3)
    node = lab.world.cluster.nodes[NODE1]
    assert (node.state, node.is_member, node.has_power) == (DOWN, False, True)
    assert quorum_status(lab.world.cluster).tally.votes == 3, "two nodes and a witness share"
    lab.until(60.0)
    assert node_states(lab)[0] is DOWN
    assert lab.world.cluster.volumes[VolumeId(0)].coordinator != NODE1
    lab.ask(CrashNode(NODE1))
    lab.ask(PowerOnNode(NODE1))
    lab.until(60.0 + NODE_BOOT_SECONDS + 1.0)
    assert lab.world.cluster.nodes[NODE1].has_power
    assert node_states(lab)[0] is DOWN
    lab.ask(AddNode(NODE1))
    lab.until(lab.seconds + REJOIN_SECONDS)
    assert node_states(lab) == [UP] * 3
    assert members(lab.world.cluster) == (NODE1, NODE2, NODE3)


def test_failed_node_is_evicted_and_its_vms_are_placed() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, owner=1, gigabytes=20), guest(2, state=VmState.OFF), nodes=2)
    lab.ask(CrashNode(NODE1))
    lab.until(20.0)
    lab.ask(EvictNode(NODE1))
    assert quorum_status(lab.world.cluster).tally.votes == 1
    lab.until(30.0)
    assert machine(lab).pending.startswith("VM00 can't start because no node can host it: NODE1 (not in the cluster)")
    assert machine(lab, 2).owner == NODE2


@pytest.mark.parametrize(
    ("request_type", "node", "code"),
    [
        (DrainNode, 9, "no-such-node"),
        (StartClusterService, 0, "runs-already"),
        (AddNode, 0, "member-already"),
        (DrainNode, 2, "not-up"),
        (StopClusterService, 2, "not-up"),
        (StartClusterService, 2, "no-power"),
    ],
)
def test_invalid_requests_are_refused(request_type: type[DrainNode], node: int, code: str) -> None:
    lab = failover_lab(nodes=3)
    lab.ask(CrashNode(NODE3))
    assert [one.code for one in blockers(request_type(NodeId(node)).check(lab.world.cluster))] == [code]


def test_hung_service_accepts_no_requests() -> None:
    lab = failover_lab(nodes=3)
    lab.ask(HangClusterService(NODE1))
    for request_type in (DrainNode, StopClusterService):
        assert "service-hangs" in {one.code for one in blockers(request_type(NODE1).check(lab.world.cluster))}


def test_last_node_is_not_drained_and_a_pinned_vm_stays() -> None:
    lab = failover_lab(replace(guest(0, state=VmState.OFF), possible_owners=(NODE1,)), nodes=2)
    assert "only-owner" in {one.code for one in blockers(EvictNode(NODE1).check(lab.world.cluster))}
    lab.ask(PauseNode(NODE2))
    assert "no-other" in {one.code for one in blockers(DrainNode(NODE1).check(lab.world.cluster))}


def test_forks_and_checkpoints_drain_identically() -> None:
    lab = failover_lab(*(guest(number, gigabytes=2) for number in range(4)))
    lab.ask(DrainNode(NODE1))
    copies = []
    for moment in (0.0, 10.0, 40.0, 90.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until(200.0)
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)
    assert drain(lab) is DrainState.COMPLETED


def test_drain_in_a_partition_uses_only_reachable_nodes() -> None:
    lab = failover_lab(guest(0, gigabytes=1), nodes=3)
    lab.ask(PartitionNetwork(((NODE2,),)))
    lab.ask(DrainNode(NODE1))
    lab.until(60.0)
    assert lab.world.cluster.vms[VmId(0)].owner == NODE3
    assert lab.world.cluster.vms[VM].state is VmState.RUNNING
