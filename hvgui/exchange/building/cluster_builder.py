"""Puts a cluster together from VMs, LUNs and volumes, with defaults for its networks and addresses.

Samples, generated clusters, new labs, sized clusters and scenarios each decide what their cluster contains, and all
build it with `ClusterBuilder`.

A Hyper-V host's pool of MAC addresses is 00-15-5D, the last two octets of its own address, and 00..FF: 256 addresses
(KB2804678). Virtual Machine Manager has a pool of its own, 00-1D-D8-B7-1C-00 to 00-1D-D8-F4-1F-FF, which is used when
the hosts' pools are used up.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from random import Random

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT, Link, Network, NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, recommended_model
from hvgui.cluster.records.storage import Controller, Lun, LunUse, San, Volume
from hvgui.cluster.records.storage_pool import Drive, PoolVolume, Resiliency, StoragePool
from hvgui.cluster.records.vm_settings import (
    NetworkAdapter,
)
from hvgui.cluster.records.vms import VirtualMachine, memory_files
from hvgui.cluster.releases.processors import seen_with_compatibility
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.network.switches import first_of_pool, mac_text
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.rules.storage.pool_capacity import as_san, footprint_bytes, usual_resiliency
from hvgui.cluster.rules.versions import usual_generation
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VolumeId
from hvgui.cluster.values.units import GIB

CLIENT_NETWORK = NetworkId(0)
VMS_PER_VOLUME = 40
_FIRST_SAN = SanId(0)

WITNESS_SHARE = "\\\\WITNESS\\Quorum"
"""On a server outside the cluster and its sites."""

POOL_SIZE = 256
_MANAGER_FIRST = 0x001DD8B71C00
_MANAGER_LAST = 0x001DD8F41FFF


class Platform(msgspec.Struct, frozen=True):
    """The guest operating systems and virtual disk formats that go with a profile."""

    server: str
    desktop: str
    disk_extension: str
    modern: bool
    generation: int = 1

    @property
    def system_controller(self) -> Controller:
        """Return the controller of the system disk. Generation 2 VMs boot from SCSI."""
        return Controller.SCSI if self.generation == 2 else Controller.IDE

    @property
    def data_location(self) -> int:
        """Return the location of the data disk on the SCSI controller."""
        return 1 if self.generation == 2 else 0

    @classmethod
    def of(cls, profile: Profile) -> Platform:
        """Return the platform's typical guests. Releases before 2012 support only VHD files."""
        if "R2" in profile.name and "2012" not in profile.name:
            return cls("Windows Server 2008 R2", "Windows 7", "vhd", modern=False)
        desktop = "Windows 8.1" if profile.name == "2012 R2" else "Windows 10"
        return cls(f"Windows Server {profile.name}", desktop, "vhdx", modern=True, generation=usual_generation(profile))


class ClusterBuilder:
    """Adds VMs, LUNs and volumes to a cluster, and hands out their IDs and MAC addresses."""

    def __init__(self, base: ClusterRecord, host_addresses: Iterable[str] | None = None) -> None:
        """Start from `base`, which has the nodes and everything else that isn't added here.

        `host_addresses` determine the MAC address pools. The default is the addresses of generated nodes.
        """
        self.base = base
        self.platform = Platform.of(base.profile)
        self.vms = {vm.id: vm for vm in base.vms}
        self.luns = list(base.luns)
        self.volumes = list(base.volumes)
        generated = (node_address(row) for row in range(len(base.nodes)))
        self._macs = MacPools(generated if host_addresses is None else host_addresses)

    def record(self) -> ClusterRecord:
        """Return the cluster with everything that was added."""
        return replace(self.base, vms=tuple(self.vms.values()), luns=tuple(self.luns), volumes=tuple(self.volumes))

    # VMs

    def add_vm(self, vm: VirtualMachine, assigned_bytes: int = 0) -> VirtualMachine:
        """Add a VM and return it. If its state holds memory, it is as if it had been started on its owner.

        `assigned_bytes`: what it holds by now, if that isn't its startup memory.
        """
        if vm.state.holds_memory:
            processor = self.base.nodes[vm.owner].processor
            features = processor.features
            if vm.processor_compatibility:
                features = seen_with_compatibility(features)
            memory_bytes = assigned_bytes or vm.memory.settings.startup_bytes
            vm = replace(vm, assigned_bytes=memory_bytes, seen_features=features, booted_vendor=processor.vendor)
        self.vms[vm.id] = vm
        return vm

    def new_adapter(self, owner: NodeId, name: str = "") -> NetworkAdapter:
        """Return a VM's adapter on the client network, with the next MAC address of its owner."""
        return NetworkAdapter(name or "Network Adapter", self._macs.take(owner), CLIENT_NETWORK)

    def disk_bytes(self) -> tuple[Counter[int], Counter[int]]:
        """Return for each volume the maximum size of the VMs' disks on it, and the size of their files."""
        sizes = Counter[int]()
        files = Counter[int]()
        for vm in self.vms.values():
            for disk in vm.disks:
                if disk.volume is not None:
                    sizes[disk.volume] += disk.size_bytes
                    files[disk.volume] += disk.file_bytes
        return sizes, files

    def used_bytes(self) -> Counter[int]:
        """Return for each volume the size of the VMs' files on it: their disks and their memory files."""
        _, files = self.disk_bytes()
        files.update(memory_files(self.base.profile, self.vms.values()))
        return files

    # Storage

    def add_lun(self, name: str, size_bytes: int, use: LunUse, owner: NodeId, san: SanId = _FIRST_SAN) -> LunId:
        """Add a LUN."""
        self.luns.append(Lun(LunId(len(self.luns)), name, san, size_bytes, use, owner))
        return self.luns[-1].id

    def add_witness(self) -> None:
        """Add the LUN of a disk witness."""
        self.add_lun("Witness", GIB, LunUse.WITNESS, NodeId(0))

    def add_volume(
        self,
        name: str,
        lun_name: str,
        size_bytes: int,
        coordinator: NodeId,
        *,
        san: SanId = _FIRST_SAN,
        used_bytes: int = 0,
        share: str = "",
    ) -> VolumeId:
        """Add a Cluster Shared Volume, or an SMB 3 share with that path, and the LUN under it."""
        volume = VolumeId(len(self.volumes))
        lun = self.add_lun(lun_name, size_bytes, LunUse.SHARED_VOLUME, coordinator, san)
        self.volumes.append(Volume(volume, name, lun, coordinator, size_bytes, used_bytes, share=share))
        return volume

    def add_default_storage(self, volume_bytes: Iterable[int]) -> None:
        """Add numbered volumes of these sizes for the VMs' disks, and a witness if the release recommends one.

        Coordinators are assigned round-robin.
        """
        nodes = len(self.base.nodes)
        files = self.used_bytes()
        for row, size in enumerate(volume_bytes):
            self.add_volume(f"Volume{row + 1}", f"LUN{row + 1:03d}", size, NodeId(row % nodes), used_bytes=files[row])
        if default_quorum(nodes, self.base.profile).needs_disk:
            self.add_witness()

    def add_pool(self, drives: Iterable[Drive], resiliency: Resiliency | None = None) -> None:
        """Turn the first SAN into a pool of these drives, after its volumes have been added. See `with_pool`."""
        self.base = with_pool(self.record(), drives, resiliency)


def with_pool(
    record: ClusterRecord, drives: Iterable[Drive], resiliency: Resiliency | Mapping[LunId, Resiliency] | None = None
) -> ClusterRecord:
    """Return the cluster with Storage Spaces Direct in place of its first SAN. It isn't checked that the volumes fit.

    LUNs without a resiliency get the usual one. A disk witness can't be in a pool, so a file share takes its place.
    """
    pool = StoragePool(_FIRST_SAN, tuple(drives))
    luns = [lun for lun in record.luns if lun.san == pool.san]
    for lun in luns:
        chosen = resiliency.get(lun.id) if isinstance(resiliency, Mapping) else resiliency
        chosen = chosen or usual_resiliency(len(pool.nodes))
        pool = pool.with_volume(PoolVolume(lun.id, chosen, footprint_bytes(pool, chosen, lun.size_bytes)))
    if any(lun.use is LunUse.WITNESS for lun in luns):
        quorum = record.quorum
        if model_of(Cluster(replace(record, vms=()))).needs_disk:
            quorum = replace(quorum, model=QuorumModel.NODE_AND_SHARE, witness_lun=None, witness_share=WITNESS_SHARE)
        freed = (
            replace(lun, use=LunUse.AVAILABLE) if lun in luns and lun.use is LunUse.WITNESS else lun
            for lun in record.luns
        )
        record = replace(record, quorum=quorum, luns=tuple(freed))
    name = f"Pool on {record.name}"
    if record.sans and record.sans[0].is_pool:
        name = record.sans[0].name
    others = record.sans[1:]
    paths = tuple(path for path in record.paths if path.san != pool.san)
    record = replace(record, pool=pool, paths=paths, sans=(San(pool.san, name, GIGABIT, is_pool=True), *others))
    return replace(record, sans=(as_san(Cluster(replace(record, vms=()))), *others))


def default_cluster(
    name: str, domain: str, profile: Profile, nodes: tuple[Node, ...], vms: int, link_bytes_per_second: float
) -> ClusterRecord:
    """Return an empty cluster of these nodes with the default networks, and a SAN that is fast enough for `vms`."""
    return ClusterRecord(
        name=name,
        domain=domain,
        profile=profile,
        nodes=nodes,
        sans=(San(_FIRST_SAN, "SAN1", max(4, len(nodes)) * GIGABIT * 4, max(50_000.0, vms * 150.0)),),
        networks=default_networks(),
        links=default_links(len(nodes), link_bytes_per_second),
    )


def default_volume_count(nodes: int, vms: int) -> int:
    """Return a number of volumes that gives each node one to coordinate, and none more than `VMS_PER_VOLUME`."""
    return max(1, -(-vms // VMS_PER_VOLUME), min(nodes, vms))


def node_address(row: int, second_octet: int = 0) -> str:
    """Return the address of a generated node. The last two octets are unique, so that MAC pools differ."""
    return f"10.{second_octet}.{row // 200}.{11 + row % 200}"


def random_guid(random: Random) -> str:
    """Return a random (version 4) GUID in Windows format, from the sample's own random generator."""
    number = random.getrandbits(128)
    number = number & ~(0xF000 << 64) | (0x4000 << 64)  # The version.
    number = number & ~(0xC000 << 48) | (0x8000 << 48)  # The variant.
    digits = f"{number:032x}"
    return f"{digits[:8]}-{digits[8:12]}-{digits[12:16]}-{digits[16:20]}-{digits[20:]}"


def default_quorum(nodes: int, profile: Profile) -> QuorumModel:
    """Return the quorum model of a generated cluster: the one that its release recommends, with a disk as witness."""
    return recommended_model(nodes, has_disk=True, dynamic_witness=profile.failures.dynamic_witness)


def default_networks() -> tuple[Network, ...]:
    """Return the networks for clients, live migration and cluster traffic."""
    return (
        Network(CLIENT_NETWORK, "Client", NetworkRole.CLUSTER_AND_CLIENT, True, 10_000, "10.0.0.0/16"),
        Network(NetworkId(1), "Live Migration", NetworkRole.CLUSTER_ONLY, False, 1_100, "10.1.0.0/16"),
        Network(NetworkId(2), "Cluster", NetworkRole.CLUSTER_ONLY, False, 1_000, "10.2.0.0/16"),
    )


def default_links(nodes: int, bytes_per_second: float) -> tuple[Link, ...]:
    """Return each node's links to the usual networks. The client link has at least 1 Gbit/s."""
    return tuple(
        Link(
            NodeId(row),
            NetworkId(network),
            max(GIGABIT, bytes_per_second) if network == 0 else bytes_per_second,
            adapter=adapter,
            address=node_address(row, network),
        )
        for row in range(nodes)
        for network, adapter in enumerate(("Client team", "Migration port", "Cluster port"))
    )


class MacPools:
    """The pools of some hosts, each used from its first address on; no address is handed out twice."""

    def __init__(self, host_addresses: Iterable[str]) -> None:
        self._next = [first_of_pool(address) for address in host_addresses]
        if len(set(self._next)) != len(self._next):
            raise ValueError(
                "The IP addresses of two hosts end with the same two octets, so their MAC address ranges are identical."
            )
        self._end = [first + POOL_SIZE for first in self._next]
        self._next_of_manager = _MANAGER_FIRST

    def take(self, host: int) -> str:
        """Return the next address of the host's pool, or of Virtual Machine Manager's once that is empty."""
        if self._next[host] < self._end[host]:
            self._next[host] += 1
            return mac_text(self._next[host] - 1)
        if self._next_of_manager > _MANAGER_LAST:
            raise ValueError("All MAC address ranges are exhausted.")
        self._next_of_manager += 1
        return mac_text(self._next_of_manager - 1)
