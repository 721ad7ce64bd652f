"""What a migration draft means for each VM: best nodes, queues, and several VMs with the same target."""

import msgspec
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.placing.migration_planning import plan, planning
from hvgui.requests.placing.migrations import MigrationChoices, possible_kind, suits
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm
from tests.harness.window.scripted_session import live_task

LIVE = TaskKind.LIVE_MIGRATION


def cluster_of(vms: int, nodes: int = 3, gigabytes: int = 4) -> Cluster:
    return Cluster(small_record(tuple(small_vm(n, gigabytes=gigabytes) for n in range(vms)), nodes=nodes))


def test_one_vm_to_one_node_over_one_network() -> None:
    draft = MigrationChoices(LIVE, (VmId(0),), NodeId(2), MIGRATION, queue=True)
    (planned,) = plan(draft, cluster_of(1), {})
    assert planned.request == LiveMigrate(vm=VmId(0), to=NodeId(2), network=MIGRATION, queue=True)
    assert not planned.is_blocked


def test_a_quick_migration_takes_no_network() -> None:
    (planned,) = plan(
        MigrationChoices(TaskKind.QUICK_MIGRATION, (VmId(0),), NodeId(1), MIGRATION, queue=True), cluster_of(1), {}
    )
    assert planned.request == QuickMigrate(vm=VmId(0), to=NodeId(1))


def test_best_for_each_spreads_the_vms_as_the_nodes_fill() -> None:
    planned = plan(MigrationChoices(LIVE, tuple(VmId(n) for n in range(6)), queue=True), cluster_of(6, gigabytes=8), {})
    targets = [one.request.to for one in planned if one.request is not None]
    assert sorted(targets) == [1, 1, 1, 2, 2, 2]


def test_best_target_stays_while_the_load_varies() -> None:
    draft, cluster, busy = MigrationChoices(LIVE, (VmId(0), VmId(1)), queue=True), cluster_of(2), {NodeId(1): 0.9}
    first = plan(draft, cluster, {})
    assert plan(draft, cluster, busy) != first
    assert tuple(filter(None, planning(draft, cluster, busy, first))) == first


def test_vm_that_no_longer_fits_after_the_others_is_named() -> None:
    draft = MigrationChoices(LIVE, tuple(VmId(n) for n in range(3)), NodeId(1), queue=True)
    first, second, third = plan(draft, cluster_of(3, gigabytes=12), {})
    assert not first.is_blocked
    assert not second.is_blocked
    assert [problem.message for problem in third.problems] == [
        "VM02 needs 12 GB. NODE2 has 30 GB free, but VM00 and VM01 take 24 GB."
    ]


def test_planning_does_not_modify_the_cluster() -> None:
    cluster = cluster_of(3)
    plan(MigrationChoices(LIVE, tuple(VmId(n) for n in range(3)), queue=True), cluster, {})
    assert cluster.vms_on(NodeId(0)) == (VmId(0), VmId(1), VmId(2))
    assert not cluster.drain_changes()


def test_a_node_that_is_busy_blocks_unless_the_draft_may_queue() -> None:
    cluster = cluster_of(2)
    cluster.put(live_task())
    impatient, patient = (MigrationChoices(LIVE, (VmId(1),), NodeId(1), queue=queue) for queue in (False, True))
    assert plan(impatient, cluster, {})[0].is_blocked
    assert not plan(patient, cluster, {})[0].is_blocked
    assert plan(MigrationChoices(LIVE, (VmId(1),), queue=True), cluster, {})[0].request is not None


def test_where_every_node_refuses_the_reason_is_given() -> None:
    cluster = cluster_of(1)
    for node in (1, 2):
        cluster.put(msgspec.structs.replace(cluster.nodes[NodeId(node)], state=NodeState.PAUSED))
    (planned,) = plan(MigrationChoices(LIVE, (VmId(0),)), cluster, {})
    assert planned.request is None
    assert planned.is_blocked
    assert "No node can host VM00: NODE2 can't host" in planned.problems[0].message


def test_the_reason_comes_from_the_node_with_the_fewest_obstacles() -> None:
    cluster = cluster_of(1)
    cluster.put(msgspec.structs.replace(cluster.vms[VmId(0)], possible_owners=(NodeId(0), NodeId(2))))
    for node in (1, 2):
        cluster.put(msgspec.structs.replace(cluster.nodes[NodeId(node)], state=NodeState.PAUSED))
    (planned,) = plan(MigrationChoices(LIVE, (VmId(0),)), cluster, {})
    assert "NODE3 can't host" in planned.problems[0].message


def test_a_vm_that_is_gone_and_a_cluster_of_one_node() -> None:
    assert plan(MigrationChoices(LIVE, (VmId(9),)), cluster_of(1), {})[0].is_blocked
    assert plan(MigrationChoices(LIVE, (VmId(0),)), cluster_of(1, nodes=1), {})[0].is_blocked


def test_number_of_vms_that_each_node_can_host() -> None:
    cluster = cluster_of(2)
    cluster.put(msgspec.structs.replace(cluster.vms[VmId(1)], possible_owners=(NodeId(0), NodeId(2))))
    draft = MigrationChoices(LIVE, (VmId(0), VmId(1)), queue=True)
    assert [sum(suits(draft, cluster, NodeId(node))) for node in range(3)] == [0, 1, 2]


@pytest.mark.parametrize(("state", "kind"), [(VmState.RUNNING, LIVE), (VmState.OFF, TaskKind.MOVE)])
def test_a_vm_that_does_not_run_can_only_be_moved(state: VmState, kind: TaskKind) -> None:
    cluster = Cluster(small_record((small_vm(state=state),)))
    assert possible_kind(cluster, (VmId(0),), LIVE) is kind
