"""Migration requests: every blocker is found in advance, named, and has a remedy."""

import msgspec
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT, Link, Network, NetworkRole
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.storage import Lun, LunUse, VirtualDisk, VolumeState
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, TaskId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.checks.migration.migration_checks import live_migration_limit
from hvgui.requests.checks.migration.migration_networks import migration_network, network_order
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.vms.lifecycle import DeleteSavedState, PauseVm, ResumeVm, ShutDownVm, StartVm
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm

HERE, THERE, VM = NodeId(0), NodeId(1), VmId(0)


def _codes(cluster: Cluster, request: LiveMigrate | QuickMigrate | MoveVm | CancelMigration) -> set[str]:
    return {problem.code for problem in request.check(cluster)}


def _changed_vm(cluster: Cluster, **changes: object) -> None:
    cluster.put(msgspec.structs.replace(cluster.vms[VM], **changes))


def _changed_node(cluster: Cluster, node: NodeId, **changes: object) -> None:
    cluster.put(msgspec.structs.replace(cluster.nodes[node], **changes))


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(small_record((small_vm(), small_vm(1, owner=1))))


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
def test_ordinary_migration_has_no_blockers(cluster: Cluster, kind: type[LiveMigrate | QuickMigrate | MoveVm]) -> None:
    assert kind(vm=VM, to=THERE).check(cluster) == ()


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
def test_missing_objects_are_named(cluster: Cluster, kind: type[LiveMigrate | QuickMigrate | MoveVm]) -> None:
    assert _codes(cluster, kind(vm=VmId(9), to=THERE)) == {"no-such-vm"}
    assert _codes(cluster, kind(vm=VM, to=NodeId(9))) == {"no-such-node"}


def test_target_must_be_up_different_and_a_possible_owner(cluster: Cluster) -> None:
    request = LiveMigrate(vm=VM, to=THERE)
    assert "same-node" in _codes(cluster, LiveMigrate(vm=VM, to=HERE))
    for state, code in ((NodeState.PAUSED, "paused"), (NodeState.DOWN, "node-down")):
        _changed_node(cluster, THERE, state=state)
        assert _codes(cluster, request) == {code}
    _changed_node(cluster, THERE, state=NodeState.UP)
    _changed_vm(cluster, possible_owners=(HERE,))
    assert _codes(cluster, request) == {"not-possible-owner"}


def test_a_vm_that_does_not_run_is_moved_not_migrated(cluster: Cluster) -> None:
    _changed_vm(cluster, state=VmState.OFF, assigned_bytes=0)
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE)) == {"not-running"}
    assert _codes(cluster, QuickMigrate(vm=VM, to=THERE)) == {"not-running"}
    assert MoveVm(vm=VM, to=THERE).check(cluster) == ()


def test_vm_that_fits_exactly_is_accepted(cluster: Cluster) -> None:
    _changed_vm(cluster, assigned_bytes=cluster.free_bytes_on(THERE))
    assert "memory" not in _codes(cluster, LiveMigrate(vm=VM, to=THERE))
    _changed_vm(cluster, assigned_bytes=cluster.free_bytes_on(THERE) + 1)
    assert "memory" in _codes(cluster, LiveMigrate(vm=VM, to=THERE))


def test_memory_that_is_held_for_others_is_not_free(cluster: Cluster) -> None:
    request = LiveMigrate(vm=VM, to=THERE)
    other = Task(
        id=TaskId(0),
        kind=TaskKind.QUICK_MIGRATION,
        vm=VmId(1),
        source=HERE,
        target=THERE,
        state=TaskState.RUNNING,
        phase=Phase.SAVING,
        asked_ns=0,
        reserved_bytes=22 * GIB,
    )
    cluster.put(other)
    assert request.check(cluster) == ()
    cluster.put(msgspec.structs.replace(other, reserved_bytes=22 * GIB + 1))
    (problem,) = request.check(cluster)
    assert problem.code == "memory"
    assert "VM00 needs 4,294,967,296 B of memory, and NODE2 has 4,294,967,295 B available" in str(problem)


def test_processors_of_another_vendor_or_with_fewer_features(cluster: Cluster) -> None:
    _changed_vm(cluster, booted_vendor="Intel", seen_features=("sse4.1", "avx"))
    request = LiveMigrate(vm=VM, to=THERE)
    (problem,) = request.check(cluster)
    assert problem.code == "processor-features"
    assert "lacks features that VM00 uses: avx" in problem.message
    _changed_vm(cluster, processor_compatibility=True)
    assert request.check(cluster) == ()
    _changed_node(cluster, THERE, processor=Processor(vendor="AMD"))
    for one in (request, QuickMigrate(vm=VM, to=THERE)):
        (problem,) = one.check(cluster)
        assert problem.code == "processor-vendor"
        assert problem.message.startswith("Can't migrate between Intel and AMD: VM00 was started on Intel processors")
    assert MoveVm(vm=VM, to=THERE).check(cluster) == ()


def test_disks_that_the_target_cannot_access(cluster: Cluster) -> None:
    request = LiveMigrate(vm=VM, to=THERE)
    _changed_vm(cluster, disks=(VirtualDisk("data", GIB, local_node=HERE),))
    assert _codes(cluster, request) == {"local-disk"}
    cluster.put(Lun(LunId(1), "LUN2", SanId(0), TIB, LunUse.VM, HERE, paths=(HERE,)))
    _changed_vm(cluster, disks=(VirtualDisk("data", GIB, lun=LunId(1)),))
    assert _codes(cluster, request) == {"no-path"}
    cluster.put(msgspec.structs.replace(cluster.volumes[VolumeId(0)], state=VolumeState.OFFLINE))
    _changed_vm(cluster, disks=(VirtualDisk("data", GIB, volume=VolumeId(0)),))
    assert _codes(cluster, request) == {"volume-away"}


def test_a_lun_without_a_shared_volume_ties_its_vms_together(cluster: Cluster) -> None:
    cluster.put(Lun(LunId(1), "LUN2", SanId(0), TIB, LunUse.VM, HERE))
    disk = VirtualDisk("data", GIB, lun=LunId(1))
    _changed_vm(cluster, disks=(disk,))
    assert LiveMigrate(vm=VM, to=THERE).check(cluster) == ()
    cluster.put(msgspec.structs.replace(cluster.vms[VmId(1)], owner=HERE, disks=(disk,)))
    (problem,) = LiveMigrate(vm=VM, to=THERE).check(cluster)
    assert problem.code == "shared-lun"
    assert "VM01" in problem.message


def test_a_busy_vm_and_a_vm_outside_the_cluster(cluster: Cluster) -> None:
    _changed_vm(cluster, task=TaskId(3))
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE)) == {"busy"}
    _changed_vm(cluster, task=None, highly_available=False)
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE)) == {"not-clustered"}
    for name, remedy in (("2008 R2", "available first."), ("2022", "or move it together with its storage.")):
        cluster.profile = PROFILES[name]
        assert str(*LiveMigrate(vm=VM, to=THERE).check(cluster)).endswith(remedy)


def test_networks_without_a_gateway_come_first_and_the_cluster_network_last(cluster: Cluster) -> None:
    vm = cluster.vms[VM]
    assert [network.name for network in network_order(cluster, vm)] == ["Migration", "Clients"]
    chosen = migration_network(cluster, vm, THERE)
    assert chosen is not None
    assert chosen.id == MIGRATION
    cluster.put(msgspec.structs.replace(cluster.links[(THERE, MIGRATION)], up=False))
    chosen = migration_network(cluster, vm, THERE)
    assert chosen is not None
    assert chosen.id == CLIENTS
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE, network=MIGRATION)) == {"no-network"}
    cluster.put(msgspec.structs.replace(cluster.links[(HERE, CLIENTS)], up=False))
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE)) == {"no-network"}
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE, network=NetworkId(9))) == {"no-such-network"}


@pytest.mark.parametrize(("name", "used"), [("2008 R2 SP1", 2), ("2012 R2", 3), ("2022", 3)])
def test_of_networks_with_the_same_metric_the_fastest_is_used_from_2012_on(
    name: str, used: int, cluster: Cluster
) -> None:
    """Two more networks without a gateway, of which the second one is faster."""
    record = cluster.record()
    added = [Network(NetworkId(number), f"LM{number}", NetworkRole.CLUSTER_ONLY, metric=1500) for number in (2, 3)]
    links = [Link(node.id, one.id, one.id * GIGABIT) for node in record.nodes for one in added]
    today = msgspec.structs.replace(
        record, profile=PROFILES[name], networks=(*record.networks, *added), links=(*record.links, *links)
    )
    found = migration_network(Cluster(today), cluster.vms[VM], THERE)
    assert found is not None
    assert found.id == used


def test_a_vms_own_order_of_networks_comes_before_the_clusters(cluster: Cluster) -> None:
    _changed_vm(cluster, migration_networks=(CLIENTS, MIGRATION))
    chosen = migration_network(cluster, cluster.vms[VM], THERE)
    assert chosen is not None
    assert chosen.id == CLIENTS


def test_the_clusters_order_of_networks_leaves_others_out(cluster: Cluster) -> None:
    """`MigrationNetworkOrder` and `MigrationExcludeNetworks`."""
    cluster.put(MigrationSettings(networks=(CLIENTS,)))
    assert [network.name for network in network_order(cluster, cluster.vms[VM])] == ["Clients"]
    cluster.put(msgspec.structs.replace(cluster.links[(HERE, CLIENTS)], up=False))
    assert _codes(cluster, LiveMigrate(vm=VM, to=THERE)) == {"no-network"}
    today = Cluster(msgspec.structs.replace(cluster.record(), profile=PROFILES["2022"]))
    (problem,) = SetMigrationSettings(networks=(NetworkId(9),)).check(today)
    assert problem.code == "no-such-network"


def test_migration_falls_back_to_the_management_network_when_host_settings_differ(cluster: Cluster) -> None:
    """Measured on a real cluster: Windows gives no warning."""
    preferred, managing = MIGRATION, CLIENTS
    cluster.put(msgspec.structs.replace(cluster.networks[managing], has_gateway=True))
    request, vm = LiveMigrate(vm=VM, to=THERE), cluster.vms[VM]
    for accepted, used in (((preferred,), preferred), ((), managing), ((managing,), managing)):
        _changed_node(cluster, THERE, migration_networks=accepted)
        found = migration_network(cluster, vm, THERE)
        assert found is not None
        assert found.id == used
        assert ("hosts-refuse" in _codes(cluster, request)) is (used != preferred)
    assert migration_network(cluster, vm, THERE, preferred) is cluster.networks[preferred], "asked for by name"


@pytest.mark.parametrize(("name", "counts"), [("2012 R2", 4), ("2016", 4), ("2019", 4), ("2022", 1), ("2025", 1)])
def test_from_2022_on_the_cluster_overrides_what_its_hosts_are_set_to(name: str, counts: int) -> None:
    """`MaximumParallelMigrations` overrides the hosts' `MaximumVirtualMachineMigrations`."""
    cluster = Cluster(msgspec.structs.replace(small_record(()), profile=PROFILES[name]))
    _changed_node(cluster, HERE, live_migrations=4)
    assert live_migration_limit(cluster, HERE) == counts
    cluster.put(MigrationSettings(simultaneous=3))
    assert live_migration_limit(cluster, HERE) == 3


def test_100_mbit_link_is_a_warning_not_a_blocker(cluster: Cluster) -> None:
    for node in (HERE, THERE):
        cluster.put(msgspec.structs.replace(cluster.links[(node, MIGRATION)], bytes_per_second=12.5e6))
    (problem,) = LiveMigrate(vm=VM, to=THERE).check(cluster)
    assert (problem.code, problem.severity) == ("slow-network", Severity.WARNING)
    assert "100 Mbit/s" in problem.message


def test_a_node_takes_part_in_one_live_migration_at_a_time_until_2012(cluster: Cluster) -> None:
    running = Task(
        id=TaskId(0),
        kind=TaskKind.LIVE_MIGRATION,
        vm=VmId(1),
        source=THERE,
        target=HERE,
        state=TaskState.RUNNING,
        phase=Phase.COPYING,
        asked_ns=0,
    )
    cluster.put(running)
    problems = LiveMigrate(vm=VM, to=THERE).check(cluster)
    assert {problem.code for problem in blockers(problems)} == {"node-busy"}
    queued = LiveMigrate(vm=VM, to=THERE, queue=True).check(cluster)
    assert blockers(queued) == ()
    assert "has no queue" in str(queued[0])
    cluster.profile = PROFILES["2012 R2"]
    assert LiveMigrate(vm=VM, to=THERE).check(cluster) == ()


def test_cancelling_ends_with_the_last_pass(cluster: Cluster) -> None:
    task = Task(
        id=TaskId(0),
        kind=TaskKind.LIVE_MIGRATION,
        vm=VM,
        source=HERE,
        target=THERE,
        state=TaskState.RUNNING,
        phase=Phase.COPYING,
        asked_ns=0,
    )
    request = CancelMigration(task=TaskId(0))
    assert _codes(cluster, request) == {"no-such-task"}
    cluster.put(task)
    assert request.check(cluster) == ()
    assert request.title(cluster) == "Cancel the migration of VM00"
    cluster.put(msgspec.structs.replace(task, phase=Phase.BLACKOUT))
    assert _codes(cluster, request) == {"past-cancelling"}
    cluster.put(msgspec.structs.replace(task, kind=TaskKind.SAVE))
    assert _codes(cluster, request) == {"not-a-migration"}


def test_targets_are_rated_by_remaining_resources() -> None:
    vms = (small_vm(), small_vm(1, owner=1, gigabytes=20), small_vm(2, owner=2, gigabytes=4))
    cluster = Cluster(small_record(vms, nodes=4))
    _changed_node(cluster, NodeId(3), state=NodeState.DOWN)
    rated = rate_targets(cluster, VM)
    assert [target.node for target in rated] == [2, 1, 3]
    assert [target.stars for target in rated] == [5.0, 2.0, 0.0]
    assert not rated[2].is_suitable
    busy = rate_targets(cluster, VM, cpu_shares={NodeId(2): 0.95, NodeId(1): 0.1})
    assert [target.node for target in busy] == [1, 2, 3]


def test_a_new_node_is_a_target_at_once(cluster: Cluster) -> None:
    cluster.put(Node(NodeId(2), "NODE3"))
    assert {target.node for target in rate_targets(cluster, VM, QuickMigrate)} == {1, 2}


def test_the_powershell_quotes_names(cluster: Cluster) -> None:
    _changed_vm(cluster, name="O'Brien")
    assert LiveMigrate(vm=VM, to=THERE).statements(cluster) == (
        "Move-ClusterVirtualMachineRole -Name 'O''Brien' -Node 'NODE2'"
    )


def test_the_powershell_names_the_chosen_network_by_leaving_out_the_others(cluster: Cluster) -> None:
    text = LiveMigrate(vm=VM, to=THERE, network=MIGRATION).statements(cluster)
    name = cluster.networks[MIGRATION].name
    assert "MigrationExcludeNetworks" in text and f"$_.Name -eq '{name}'" in text
    assert f"try {{ {LiveMigrate(vm=VM, to=THERE).statements(cluster)} }}" in text
    assert text.endswith("MigrationExcludeNetworks = $before } }")


@pytest.mark.parametrize(
    ("phase", "remedy"), [(Phase.COPYING, ", or cancel the operation"), (Phase.BLACKOUT, "Wait until")]
)
def test_remedy_never_suggests_canceling_an_uncancelable_task(cluster: Cluster, phase: Phase, remedy: str) -> None:
    task = Task(TaskId(1), TaskKind.LIVE_MIGRATION, VM, HERE, THERE, TaskState.RUNNING, phase, asked_ns=0)
    cluster.put(task)
    _changed_vm(cluster, task=task.id)
    for request in (LiveMigrate(vm=VM, to=THERE), PauseVm(vm=VM)):
        (problem,) = request.check(cluster)
        assert problem.code == "busy" and remedy in problem.remedy


@pytest.mark.parametrize(
    ("kind", "words"),
    [
        (TaskKind.LIVE_MIGRATION, "because it is almost complete"),
        (TaskKind.QUICK_MIGRATION, "quick migration of VM00 because it has already started"),
    ],
)
def test_uncancelable_task_is_named(cluster: Cluster, kind: TaskKind, words: str) -> None:
    phase = Phase.BLACKOUT if kind is TaskKind.LIVE_MIGRATION else Phase.SAVING
    cluster.put(Task(TaskId(1), kind, VM, HERE, THERE, TaskState.RUNNING, phase, asked_ns=0))
    (problem,) = CancelMigration(TaskId(1)).check(cluster)
    assert words in problem.message


def test_remedy_is_resume_for_a_paused_vm_and_start_for_a_stopped_one(cluster: Cluster) -> None:
    remedies = {}
    for state in (VmState.PAUSED, VmState.OFF):
        _changed_vm(cluster, state=state)
        remedies[state] = [
            one.remedy for one in LiveMigrate(vm=VM, to=THERE).check(cluster) if one.code == "not-running"
        ]
    assert remedies == {VmState.PAUSED: ["Resume it first."], VmState.OFF: ["Start it, or use Move."]}


def test_wrong_state_gives_a_clear_error(cluster: Cluster) -> None:
    (problem,) = DeleteSavedState(VM).check(cluster)
    assert str(problem) == "Can't delete the saved state of VM00 because it is running."


@pytest.mark.parametrize(
    ("request_type", "state", "said"),
    [
        (StartVm, VmState.RUNNING, "Can't start VM00 because it is running."),
        (StartVm, VmState.PAUSED, "Can't start VM00 because it is paused. Resume it first."),
        (PauseVm, VmState.OFF, "Can't pause VM00 because it is off. Start it first."),
        (
            ShutDownVm,
            VmState.SAVING,
            "Can't shut down VM00 because it is being saved. Wait until the operation has finished.",
        ),
        (
            ResumeVm,
            VmState.PAUSED_CRITICAL,
            "Can't resume VM00 because it can't access its disks. Restore its storage. It then continues "
            "automatically.",
        ),
    ],
)
def test_refusal_explains_how_to_reach_the_required_vm_state(
    cluster: Cluster, request_type: type[StartVm], state: VmState, said: str
) -> None:
    _changed_vm(cluster, state=state)
    (problem,) = request_type(VM).check(cluster)
    assert str(problem) == said
