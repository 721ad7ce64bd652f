"""A healthy cluster, and a misconfiguration for each validation test to find."""

from collections.abc import Callable
from dataclasses import dataclass

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT, Link, NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.records.nodes import InstallationOption, Node, NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import Lun, LunUse, StoragePath, Volume, VolumeState
from hvgui.cluster.records.storage_pool import Drive, DriveState
from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.building.generated import generate_cluster
from tests.harness.engine.pool_labs import pool_record

LAST = NodeId(3)
"""The node that most faults affect."""


def healthy_record() -> ClusterRecord:
    """Return four identical nodes, forty VMs, three networks, and a SAN with volumes, a witness and two unused LUNs."""
    record = generate_cluster(4, 40, PROFILES["2008 R2 SP1"], name="SOUND")
    first = len(record.luns)
    spare = tuple(
        Lun(LunId(first + row), f"SPARE{row}", SanId(0), 100 * GIB, LunUse.AVAILABLE, NodeId(row)) for row in range(2)
    )
    return replace(record, luns=(*record.luns, *spare))


Change = Callable[[ClusterRecord], ClusterRecord]


@dataclass(frozen=True)
class Fault:
    """A misconfiguration, and a word that its finding must contain."""

    change: Change
    says: str


def node_fault(says: str, node: int = LAST, **fields: object) -> Fault:
    """Change the record of a node."""
    return Fault(lambda record: _with_node(record, node, lambda one: replace(one, **fields)), says)


def installed(says: str, **fields: object) -> Fault:
    """Change the installation of the last node."""

    def change(node: Node) -> Node:
        return replace(node, installation=replace(node.installation, **fields))

    return Fault(lambda record: _with_node(record, LAST, change), says)


def _with_node(record: ClusterRecord, number: int, change: Callable[[Node], Node]) -> ClusterRecord:
    return replace(record, nodes=tuple(change(node) if node.id == number else node for node in record.nodes))


def links_fault(says: str, change: Callable[[Link], Link | None]) -> Fault:
    """Change every link, or remove it if the change returns None."""

    def apply(record: ClusterRecord) -> ClusterRecord:
        changed = (change(link) for link in record.links)
        return replace(record, links=tuple(link for link in changed if link is not None))

    return Fault(apply, says)


def of_last(change: Callable[[Link], Link | None], network: int | None = None) -> Callable[[Link], Link | None]:
    """Apply the change only to the links of the last node."""
    return lambda link: change(link) if link.node == LAST and network in (None, link.network) else link


def san_fault(says: str, **fields: object) -> Fault:
    """Change every storage system."""
    return Fault(lambda record: replace(record, sans=tuple(replace(san, **fields) for san in record.sans)), says)


def luns_fault(says: str, change: Callable[[Lun], Lun]) -> Fault:
    """Change every LUN."""
    return Fault(lambda record: replace(record, luns=tuple(change(lun) for lun in record.luns)), says)


def volume_fault(says: str, change: Callable[[Volume], Volume]) -> Fault:
    """Change the first volume."""

    def apply(record: ClusterRecord) -> ClusterRecord:
        first, *rest = record.volumes
        return replace(record, volumes=(change(first), *rest))

    return Fault(apply, says)


def vm_fault(says: str, change: Callable[[VirtualMachine], VirtualMachine]) -> Fault:
    """Change the first VM."""

    def apply(record: ClusterRecord) -> ClusterRecord:
        first, *rest = record.vms
        return replace(record, vms=(change(first), *rest))

    return Fault(apply, says)


def spare(change: Callable[[Lun], Lun]) -> Callable[[Lun], Lun]:
    """Apply the change only to unused LUNs."""
    return lambda lun: change(lun) if lun.name.startswith("SPARE") else lun


def local_disk(vm: VirtualMachine) -> VirtualMachine:
    """Store the VM's disk is stored on a local disk its node."""
    return replace(vm, disks=(replace(vm.disks[0], volume=None, local_node=vm.owner),))


def different_failover_owners(lun: Lun) -> Lun:
    """Make two disks of the same owner fail over to different nodes."""
    return replace(lun, owner=NodeId(0), paths=(NodeId(0), NodeId(1 if lun.name == "SPARE0" else 2)))


def filled(volume: Volume) -> Volume:
    """Leave one megabyte free on the volume."""
    return replace(volume, used_bytes=volume.size_bytes - MIB)


def one_network(record: ClusterRecord) -> ClusterRecord:
    """Allow cluster communication only on the first network."""
    return replace(
        record,
        networks=tuple(replace(one, role=NetworkRole.NONE) if one.id else one for one in record.networks),
    )


def overlapping(record: ClusterRecord) -> ClusterRecord:
    """The second network has the first one's address."""
    first, second, *rest = record.networks
    return replace(record, networks=(first, replace(second, address=first.address), *rest))


def too_full(record: ClusterRecord) -> ClusterRecord:
    """Give each node only the memory that its own VMs need."""
    given = dict.fromkeys((node.id for node in record.nodes), 0)
    for vm in record.vms:
        given[vm.owner] += vm.assigned_bytes
    nodes = (replace(node, memory_bytes=given[node.id] + node.root_reserve_bytes) for node in record.nodes)
    return replace(record, nodes=tuple(nodes))


def slow_path(record: ClusterRecord) -> ClusterRecord:
    """The last node has lost its path."""
    return replace(record, paths=(StoragePath(LAST, SanId(0), 1e8, up=False),))


def renamed(record: ClusterRecord) -> ClusterRecord:
    """Give the second VM the name of the first."""
    first, second, *rest = record.vms
    return replace(record, vms=(first, replace(second, name=first.name), *rest))


def no_witness(record: ClusterRecord) -> ClusterRecord:
    """The witness disk is a spare one."""
    return replace(
        record,
        luns=tuple(replace(lun, use=LunUse.AVAILABLE) if lun.use is LunUse.WITNESS else lun for lun in record.luns),
    )


def client_switch_gone(record: ClusterRecord) -> ClusterRecord:
    """The last node hasn't got the virtual switch of the client network."""
    network = next(adapter.network for vm in record.vms for adapter in vm.adapters if adapter.network is not None)
    others = tuple(node.id for node in record.nodes if node.id != LAST)
    return replace(record, switches=(VirtualSwitch(record.networks[network].name, network=network, nodes=others),))


def private_switch_on_one_node(record: ClusterRecord) -> ClusterRecord:
    """A virtual switch that no VM uses yet, on the last node only."""
    return replace(record, switches=(VirtualSwitch("Lab", SwitchKind.PRIVATE, nodes=(LAST,)),))


def vms_network_gone(record: ClusterRecord) -> ClusterRecord:
    """The last node has no adapter on the VMs' network."""
    kept = (link for link in record.links if (link.node, link.network) != (LAST, NetworkId(0)))
    return replace(record, links=tuple(kept))


def _other_processor(says: str, **fields: object) -> Fault:
    def change(node: Node) -> Node:
        return replace(node, processor=replace(node.processor, **fields))

    return Fault(lambda record: _with_node(record, LAST, change), says)


def _on_2022(fault: Fault) -> Fault:
    """The same fault in a cluster of that release."""
    return Fault(lambda record: replace(fault.change(record), profile=PROFILES["2022"]), fault.says)


def quorum_fault(says: str, change: Change = lambda record: record, **settings: object) -> Fault:
    """Change the quorum settings."""
    return Fault(lambda record: replace(change(record), quorum=QuorumSettings(**settings)), says)  # type: ignore[arg-type]  # named by the caller


def on_pool(fault: Fault, nodes: int = 4) -> Fault:
    """The same fault in a cluster with Storage Spaces Direct."""
    return Fault(lambda _: fault.change(pool_record(nodes)), fault.says)


def drives_fault(says: str, change: Callable[[Drive], Drive], nodes: tuple[int, ...] = (LAST,)) -> Fault:
    """Change the first drive of some nodes of a pool."""

    def apply(record: ClusterRecord) -> ClusterRecord:
        drives = tuple(change(one) if one.node in nodes and one.number == 1 else one for one in record.pool.drives)
        return replace(record, pool=replace(record.pool, drives=drives))

    return on_pool(Fault(apply, says))


def _failed(drive: Drive) -> Drive:
    return replace(drive, state=DriveState.FAILED)


def _without_reserve(record: ClusterRecord) -> ClusterRecord:
    return replace(record, pool=record.pool.with_volume(replace(record.pool.volumes[0], footprint_bytes=85 * 10**12)))


DOWN = node_fault("couldn't be tested", state=NodeState.DOWN)
FAULTS: dict[str, tuple[Fault, ...]] = {
    "inventory.system": (DOWN,),
    "inventory.processors": (DOWN,),
    "inventory.memory": (DOWN,),
    "inventory.operating-system": (DOWN,),
    "inventory.updates": (DOWN,),
    "inventory.drivers": (DOWN, installed("old.sys", unsigned_drivers=("old.sys",))),
    "inventory.services": (DOWN,),
    "inventory.adapters": (DOWN, links_fault("no network adapter", of_last(lambda link: None))),
    "inventory.storage-adapters": (DOWN,),
    "network.binding-order": (DOWN,),
    "network.configuration": (
        Fault(one_network, "the only network"),
        links_fault("has no adapter on", of_last(lambda link: None, 1)),
        links_fault("No nodes are connected to", lambda link: None if link.network == 1 else link),
        Fault(
            lambda record: replace(
                record, networks=tuple(replace(one, role=NetworkRole.NONE) for one in record.networks)
            ),
            "No network allows cluster",
        ),
        Fault(
            lambda record: replace(
                record, networks=tuple(replace(one, role=NetworkRole.CLUSTER_ONLY) for one in record.networks)
            ),
            "No network allows client access",
        ),
    ),
    "network.ip": (
        links_fault("have the same address", of_last(lambda link: replace(link, address="10.0.0.11"), 0)),
        links_fault("isn't a valid IP address", of_last(lambda link: replace(link, address="10.0.0.999"), 0)),
    ),
    "network.subnets": (
        links_fault("outside the subnet", of_last(lambda link: replace(link, address="192.168.7.4"), 0)),
        Fault(overlapping, "are in the same subnet"),
    ),
    "network.communication": (
        links_fault("can't communicate over any network", of_last(lambda link: replace(link, up=False))),
        Fault(
            lambda record: replace(
                record, networks=tuple(replace(one, partition=((LAST,),)) for one in record.networks)
            ),
            "can't communicate over any network",
        ),
        Fault(
            lambda record: replace(record, networks=tuple(replace(one, heartbeat_loss=0.5) for one in record.networks)),
            "are lost on all networks",
        ),
        links_fault(
            "can only communicate over Client",
            of_last(lambda link: replace(link, up=False) if link.network else link),
        ),
    ),
    "network.latency": (
        links_fault("A cluster requires less than", of_last(lambda link: replace(link, latency_seconds=0.4))),
        links_fault("slows down live migration", of_last(lambda link: replace(link, latency_seconds=0.004))),
    ),
    "network.speed": (
        links_fault("100 Mbit/s", of_last(lambda link: replace(link, bytes_per_second=12.5e6), 1)),
        links_fault("differ", of_last(lambda link: replace(link, bytes_per_second=1.25e9), 1)),
    ),
    "network.firewall": (installed("firewall", firewall_open=False),),
    "storage.disks": (san_fault("is unavailable", up=False), DOWN),
    "storage.potential": (
        luns_fault(
            "isn't presented to NODE04", spare(lambda lun: replace(lun, paths=(NodeId(0), NodeId(1), NodeId(2))))
        ),
    ),
    "storage.paths": (
        Fault(slow_path, "NODE04 can't access"),
        san_fault("is unavailable", up=False),
        luns_fault("is unavailable", spare(lambda lun: replace(lun, up=False))),
        Fault(
            lambda record: replace(
                record, paths=tuple(StoragePath(node.id, SanId(0), 1e8 * (1 + node.id)) for node in record.nodes)
            ),
            "differ",
        ),
    ),
    "storage.latency": (
        san_fault("treats its disks as failed", latency_seconds=2.0),
        san_fault("slows down the guests", latency_seconds=0.1),
    ),
    "storage.arbitration": (Fault(slow_path, "NODE04 can't take"),),
    "storage.failover": (luns_fault("can't fail over", spare(lambda lun: replace(lun, paths=(lun.owner,)))),),  # type: ignore[arg-type]  # theirs has an owner
    "storage.simultaneous": (luns_fault("at the same time", spare(different_failover_owners)),),
    "storage.reservation": (san_fault("persistent reservations", persistent_reservations=False),),
    "storage.sizes": (
        luns_fault("too small", spare(lambda lun: replace(lun, size_bytes=MIB))),
        volume_fault("is invalid", lambda volume: replace(volume, size_bytes=2 * volume.size_bytes)),
    ),
    "storage.witness": (
        luns_fault("has failed", lambda lun: replace(lun, up=False) if lun.use is LunUse.WITNESS else lun),
        quorum_fault(
            "witness has failed", model=QuorumModel.NODE_AND_SHARE, witness_share=r"\\\\fs\\w", share_up=False
        ),
        quorum_fault(
            "NODE04 can't access",
            links_fault("", of_last(lambda link: replace(link, up=False), 0)).change,
            model=QuorumModel.NODE_AND_SHARE,
            witness_share=r"\\\\fs\\w",
        ),
        quorum_fault("is missing", no_witness, model=QuorumModel.NODE_AND_DISK),
        luns_fault("512 MB", lambda lun: replace(lun, size_bytes=100 * MIB) if lun.use is LunUse.WITNESS else lun),
    ),
    "storage.csv-settings": (
        node_fault("different system drive letters", system_drive="D:"),
        volume_fault("in redirected access", lambda volume: replace(volume, state=VolumeState.REDIRECTED)),
        volume_fault("in maintenance mode", lambda volume: replace(volume, state=VolumeState.MAINTENANCE)),
        node_fault("coordinator", node=0, state=NodeState.DOWN),
    ),
    "storage.csv-networks": (links_fault("over any cluster network", of_last(lambda link: replace(link, up=False))),),
    "storage.csv-space": (
        volume_fault("pause when the last 1 MB", filled),
        volume_fault("95 % full", lambda volume: replace(volume, used_bytes=round(0.95 * volume.size_bytes))),
    ),
    "system.active-directory": (
        node_fault("isn't joined to a domain", domain=""),
        node_fault("joined to the domain other.example", domain="other.example"),
    ),
    "system.drivers": (installed("old.sys", unsigned_drivers=("old.sys",)),),
    "system.cluster-service": (installed("doesn't start automatically", cluster_service_automatic=False),),
    "system.memory-dump": (installed("doesn't save a memory dump", memory_dump=False),),
    "system.installation-option": (installed("installation option", option=InstallationOption.CORE),),
    "system.required-services": (installed("Remote Registry", stopped_services=("Remote Registry",)),),
    "system.architecture": (installed("ia64", architecture="ia64"),),
    "system.versions": (installed("Windows Server 2008", system="Windows Server 2008"),),
    "system.service-packs": (installed("Service Pack 1", service_pack="Service Pack 1"),),
    "system.updates": (installed("KB976902", updates=("KB976902",)),),
    "system.system-drive": (node_fault("D:", system_drive="D:"),),
    "system.manufacturers": (_other_processor("AMD", vendor="AMD"),),
    "system.features": (
        _other_processor("lack features of other nodes", features=("cmov",)),
        _other_processor("Second Level", slat=False),
        _on_2022(_other_processor("Hyper-V of this release requires it", slat=False)),
    ),
    "system.hardware": (node_fault("different amounts of memory", memory_bytes=512 * GIB),),
    "system.virtualisation": (node_fault("no hardware virtualization", hardware_virtualisation=False),),
    "system.limits": (vm_fault("virtual processors", lambda vm: replace(vm, vcpus=8)),),
    "cluster.groups": (DOWN, node_fault("isn't responding", state=NodeState.DOWN)),
    "cluster.networks": (links_fault("is down", of_last(lambda link: replace(link, up=False), 1)),),
    "cluster.resources": (luns_fault("is unavailable", spare(lambda lun: replace(lun, up=False))),),
    "cluster.nodes": (
        node_fault("isn't responding", service=ServiceState.HUNG),
        node_fault("is down", state=NodeState.DOWN),
        node_fault("is paused", state=NodeState.PAUSED),
    ),
    "cluster.quorum": (
        Fault(
            lambda record: replace(
                record, nodes=tuple(replace(node, state=NodeState.DOWN) if node.id else node for node in record.nodes)
            ),
            "lost quorum",
        ),
        quorum_fault("has no witness", model=QuorumModel.NODE_MAJORITY),
        quorum_fault("has no witness", no_witness, model=QuorumModel.NODE_AND_DISK),
        quorum_fault("has no witness", model=QuorumModel.NODE_AND_SHARE),
        quorum_fault("Only the disk witness has a vote", model=QuorumModel.DISK_ONLY),
    ),
    "cluster.resource-status": (
        vm_fault("is unavailable", lambda vm: replace(vm, state=VmState.CRITICAL, assigned_bytes=0)),
    ),
    "cluster.volumes": (Fault(slow_path, "redirected"), san_fault("is offline", up=False)),
    "cluster.names": (Fault(renamed, "have the name"),),
    "cluster.owners": (
        vm_fault("no possible owners", lambda vm: replace(vm, possible_owners=())),
        vm_fault("only one possible owner", lambda vm: replace(vm, possible_owners=(vm.owner,))),
        vm_fault(
            "not a possible owner",
            lambda vm: replace(vm, possible_owners=(NodeId(0), NodeId(1)), preferred_owners=(LAST,)),
        ),
    ),
    "cluster.vm-storage": (
        vm_fault("is stored on a local disk", local_disk),
        vm_fault("has an ISO from a local disk", lambda vm: replace(vm, dvd=DvdImage("C:\\ISO\\setup.iso", vm.owner))),
    ),
    "cluster.vm-networks": (
        Fault(vms_network_gone, "isn't available on NODE04"),
        Fault(client_switch_gone, "NODE04 lacks the virtual switch"),
        Fault(private_switch_on_one_node, "lack the virtual switch Lab."),
    ),
    "cluster.integration": (
        vm_fault(
            "Integration services aren't installed",
            lambda vm: replace(vm, guest=replace(vm.guest, integration_components=False)),
        ),
    ),
    "storage.pool-drives": (
        drives_fault(
            "It has 1 × 1.82 TB SSD and 5 × 3.49 TB SSD, but", lambda one: replace(one, size_bytes=2 * 10**12)
        ),
        drives_fault("Drive 1 of NODE4 has failed", _failed),
    ),
    "storage.pool-volumes": (
        drives_fault("degraded because drive 1 of NODE4 has failed", _failed),
        drives_fault("offline because too many of its copies are missing", _failed, (1, 2, 3)),
    ),
    "storage.pool-reserve": (on_pool(Fault(_without_reserve, "no room to rebuild")),),
    "storage.pool-networks": (
        on_pool(links_fault("Storage 1 is the only storage network of NODE4", of_last(lambda _: None, 2))),
        on_pool(
            links_fault("has 10 Gbit/s on NODE4", of_last(lambda one: replace(one, bytes_per_second=10 * GIGABIT)))
        ),
    ),
    "storage.pool-witness": (
        on_pool(quorum_fault("If any node fails, the cluster stops", model=QuorumModel.NODE_MAJORITY), 2),
        on_pool(quorum_fault("the pool goes offline", model=QuorumModel.NODE_MAJORITY)),
        on_pool(quorum_fault("has a disk witness", model=QuorumModel.NODE_AND_DISK)),
    ),
    "cluster.spare-memory": (Fault(too_full, "don't have enough memory for"),),
}
