"""The effects of adding, changing and removing virtual switches."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.network.switches import every_switch, switch_name, switch_named
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.membership import EvictNode
from hvgui.requests.nodes.servers import RemoveServer
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record


def names(cluster: Cluster) -> list[str]:
    """The names of all switches."""
    return [switch.name for switch in every_switch(cluster)]


def test_each_network_starts_with_a_switch() -> None:
    record = lab_record(guest())
    cluster = Cluster(record)
    assert names(cluster) == ["Clients", "Migration"]
    assert switch_name(cluster, cluster.vms[VM].adapters[0]) == "Clients"
    assert Cluster(record).record() == record
    cluster.put(replace(cluster.networks[MIGRATION], role=NetworkRole.CLUSTER_ONLY))
    assert names(cluster) == ["Clients"]


def test_renamed_switch_keeps_its_vms_and_their_snapshots() -> None:
    lab = Lab(lab_record(guest(state=VmState.OFF)))
    lab.ask(TakeSnapshot(VM, "before"))
    lab.until_quiet()
    lab.ask(SetSwitch("Clients", name="VMs"))
    cluster = lab.world.cluster
    assert sorted(names(cluster)) == ["Migration", "VMs"]
    assert (lab.vm.adapters[0].switch, lab.vm.adapters[0].network) == ("VMs", CLIENTS)
    lab.ask(ApplySnapshot(VM, 1))
    assert switch_name(cluster, lab.vm.adapters[0]) == "VMs"
    assert inconsistencies(cluster.record()) == ()


def test_vms_become_unavailable_to_clients_when_their_switch_becomes_private() -> None:
    lab = Lab(lab_record(guest(clients=Clients(video=VideoStream()))))
    lab.ask(SetSwitch("Clients", kind=SwitchKind.PRIVATE))
    assert lab.world.streams[VM].flow is None
    lab.ask(SetSwitch("Clients", kind=SwitchKind.EXTERNAL, network=CLIENTS))
    assert lab.world.streams[VM].flow is not None


def test_vm_fails_over_once_its_switch_is_on_another_node() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(RemoveSwitch("Clients", (NODE2,)))
    assert switch_named(lab.world.cluster, "Clients") == VirtualSwitch("Clients", network=CLIENTS, nodes=(NODE1,))
    lab.ask(CrashNode(NODE1))
    lab.until(600)
    assert lab.vm.state is VmState.CRITICAL
    assert "NODE2 (no virtual switch named Clients)" in lab.vm.pending
    lab.ask(AddSwitch("Clients", network=CLIENTS, nodes=(NODE2,)))
    lab.until(1200)
    assert (lab.vm.owner, lab.vm.state) == (NODE2, VmState.RUNNING)


def test_migration_succeeds_once_the_switch_is_added() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(AddSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1,)))
    lab.ask(SetAdapter(VM, 0, "Lab"))
    assert blockers(LiveMigrate(VM, NODE2).check(lab.world.cluster))
    lab.ask(AddSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE2,)))
    assert lab.world.cluster.switches["Lab"].nodes is None
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    assert lab.vm.owner == NODE2


def test_new_switch_takes_over_the_adapter_of_an_unused_network() -> None:
    lab = Lab(lab_record(guest()))
    cluster = lab.world.cluster
    cluster.put(replace(cluster.networks[MIGRATION], role=NetworkRole.CLUSTER_ONLY))
    lab.ask(AddSwitch("VMs", network=MIGRATION))
    assert switch_named(cluster, "Migration") is None
    assert names(cluster) == ["Clients", "VMs"]


def test_removing_a_server_removes_its_switches() -> None:
    lab = Lab(lab_record(guest(), nodes=3))
    lab.ask(AddSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1, NODE3)))
    for request in (EvictNode(NODE3), RemoveServer(NODE3)):
        lab.ask(request)
        lab.until_quiet()
    assert lab.world.cluster.switches["Lab"].nodes == (NODE1,)
    assert inconsistencies(lab.world.cluster.record()) == ()
