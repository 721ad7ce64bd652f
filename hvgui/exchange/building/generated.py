"""Generates clusters of any size from a seed, and VMs of typical kinds.

Nodes are made large enough to hold all VMs with one node down (N + 1), each VM goes to the node with the most memory
left, and Cluster Shared Volumes, their coordinators and the MAC addresses are spread evenly.
"""

import heapq
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import (
    Clients,
    Guest,
    GuestMemory,
    Load,
    MemorySettings,
    VideoStream,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.vms.guests import SYSTEM_DISK_BYTES, SYSTEM_DISK_FILL_SHARE
from hvgui.cluster.rules.vms.workloads import WORKLOADS, Workload, regions_of
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.building.cluster_builder import (
    ClusterBuilder,
    Platform,
    default_cluster,
    default_volume_count,
    random_guid,
)
from hvgui.exchange.building.hardware import smallest_memory, smallest_processor

_VARIANTS = 8
"""Number of load variants per kind of VM. VMs share them, which keeps a large cluster small in memory."""
_BUSIEST_SHARE = 0.7
"""Share of its logical processors that a generated cluster uses in its busiest hour."""
_VOLUME_STEP_BYTES = 256 * GIB
"""Volume sizes are multiples of this."""
_STATED_RATIO = 8
"""Virtual processors per logical processor, used to size nodes if the platform states no ratio."""


def generate_cluster(
    nodes: int,
    vms: int,
    profile: Profile,
    seed: int = 1,
    *,
    name: str = "CLUSTER1",
    domain: str = "corp.example",
    link_bytes_per_second: float = GIGABIT,
    off_share: float = 0.0,
) -> ClusterRecord:
    """Generate a cluster with the given numbers of nodes and VMs. The same arguments give the same cluster.

    `link_bytes_per_second` is the nominal speed of the migration and cluster networks; `off_share` (0..1) the share of
    VMs that are turned off. Raises ValueError if no node could be large enough. The number of nodes and VMs itself may
    exceed the profile's limits, for benchmarks.
    """
    if nodes < 1 or vms < 0:
        raise ValueError(f"A cluster of {nodes} nodes and {vms} VMs can't be generated.")
    random = Random(seed)
    kinds = _shuffled_kinds(vms, random)
    sizes = [(random.choice(kind.memory_gib) * GIB, random.choice(kind.vcpus)) for kind in kinds]
    node_records = _nodes(nodes, sizes, profile, domain)
    owners = _assign_owners(sizes, nodes)
    cluster = ClusterBuilder(default_cluster(name, domain, profile, node_records, vms, link_bytes_per_second))
    machines = VmGenerator(cluster, random, default_volume_count(nodes, vms), load_factor(kinds, sizes, node_records))
    for row, (kind, size, owner) in enumerate(zip(kinds, sizes, owners, strict=True)):
        machines.build(VmId(row), kind, size[0], size[1], owner, running=random.random() >= off_share)
    steps = (max(1, -(-placed // _VOLUME_STEP_BYTES)) for placed in machines.placed_bytes)
    cluster.add_default_storage(count * _VOLUME_STEP_BYTES for count in steps)
    return cluster.record()


def _shuffled_kinds(vms: int, random: Random) -> list[Workload]:
    """Return a kind for each VM, in proportion to their frequency and in random order."""
    weighted_kinds = [kind for kind in WORKLOADS.values() for _ in range(kind.frequency)]
    kinds = [weighted_kinds[number % len(weighted_kinds)] for number in range(vms)]
    random.shuffle(kinds)
    return kinds


def _nodes(count: int, sizes: list[tuple[int, int]], profile: Profile, domain: str) -> tuple[Node, ...]:
    """Return identical nodes that are large enough to host all VMs when one node is down."""
    surviving_nodes = max(1, count - 1)
    memory = sum(size for size, _ in sizes)
    largest = max((size for size, _ in sizes), default=GIB)
    limits = profile.limits
    platform = Platform.of(profile)
    reserve = 2 * GIB if not platform.modern else 8 * GIB
    processor = smallest_processor(
        -(-sum(vcpus for _, vcpus in sizes) // surviving_nodes),
        at_most_logical=limits.logical_processors,
        vcpus_per_logical=limits.vcpus_per_logical_processor or _STATED_RATIO,
        modern=platform.modern,
    )
    installed = smallest_memory(memory // surviving_nodes + largest + reserve, limits.host_memory_bytes)
    digits = max(2, len(str(count)))
    return tuple(
        Node(
            NodeId(row),
            f"NODE{row + 1:0{digits}d}",
            processor=processor,
            memory_bytes=installed,
            root_reserve_bytes=reserve,
            domain=domain,
            manufacturer="Contoso",
            model="Rack 2U" if platform.modern else "Blade 620",
        )
        for row in range(count)
    )


def load_factor(kinds: list[Workload], sizes: list[tuple[int, int]], nodes: tuple[Node, ...]) -> float:
    """Return the factor that scales the VMs' loads so that the nodes have spare capacity in the busiest hour.

    The many small guests of a crowded cluster are less busy than the few of a small one, because real clusters aren't
    sized for all guests to peak at once.
    """
    busiest = sum(kind.cpu.busiest * vcpus for kind, (_, vcpus) in zip(kinds, sizes, strict=True))
    room = _BUSIEST_SHARE * sum(node.processor.logical for node in nodes)
    return min(1.0, room / busiest) if busiest else 1.0


def _assign_owners(sizes: list[tuple[int, int]], nodes: int) -> list[NodeId]:
    """Assign each VM to the node with the least memory assigned so far. The lower number wins a tie."""
    heap = [(0, row) for row in range(nodes)]
    owners: list[NodeId] = []
    for size, _ in sizes:
        assigned_bytes, row = heap[0]
        heapq.heapreplace(heap, (assigned_bytes + size, row))
        owners.append(NodeId(row))
    return owners


class VmGenerator:
    """Adds VMs of typical kinds to a cluster. VMs of one kind get numbered names, and share their immutable records."""

    def __init__(self, cluster: ClusterBuilder, random: Random, volumes: int, load_factor: float) -> None:
        self._cluster = cluster
        self._random = random
        self._volumes = volumes
        self.load_factor = load_factor
        self._platform = cluster.platform
        self._dynamic = cluster.base.profile.features.dynamic_memory
        self._numbers = dict.fromkeys(WORKLOADS, 0)
        self._memory: dict[tuple[str, int], GuestMemory] = {}
        self._loads: dict[str, tuple[Load, ...]] = {name: self._variants(kind) for name, kind in WORKLOADS.items()}
        self._clients = {name: Clients(kind.connections) for name, kind in WORKLOADS.items()}
        self._server = Guest(self._platform.server)
        self._desktop = Guest(self._platform.desktop)
        self._controller = Guest(self._platform.server, is_domain_controller=True)

    @property
    def placed_bytes(self) -> list[int]:
        """Return the sizes of the virtual disks on each volume."""
        sizes, _ = self._cluster.disk_bytes()
        return [sizes[volume] for volume in range(self._volumes)]

    def build(
        self,
        vm: VmId,
        kind: Workload,
        memory_bytes: int,
        vcpus: int,
        owner: NodeId,
        *,
        running: bool,
        volume: int | None = None,
    ) -> VirtualMachine:
        """Add one VM of a kind on its owner. Without `volume`, volumes are assigned round-robin."""
        self._numbers[kind.name] += 1
        number = self._numbers[kind.name]
        name = f"{kind.prefix}{number:04d}"
        clients = self._clients[kind.name]
        if kind.name == "file server" and number == 1:
            clients = Clients(kind.connections, video=VideoStream())
        server = self._controller if kind.is_domain_controller else self._server
        record = VirtualMachine(
            id=vm,
            name=name,
            guid=random_guid(self._random),
            owner=owner,
            state=VmState.RUNNING if running else VmState.OFF,
            vcpus=vcpus,
            memory=self._guest_memory(kind, memory_bytes),
            load=self._random.choice(self._loads[kind.name]),
            disks=self._disks(name, kind, vm % self._volumes if volume is None else volume),
            adapters=(self._cluster.new_adapter(owner),),
            guest=self._desktop if kind.desktop else server,
            generation=self._platform.generation,
            clients=clients,
            priority=kind.priority,
        )
        return self._cluster.add_vm(record)

    def _variants(self, kind: Workload) -> tuple[Load, ...]:
        return tuple(
            kind.load(self._random.uniform(-7200.0, 7200.0), self.load_factor * self._random.uniform(0.6, 1.3))
            for _ in range(_VARIANTS)
        )

    def _guest_memory(self, kind: Workload, memory_bytes: int) -> GuestMemory:
        memory = self._memory.get((kind.name, memory_bytes))
        if memory is None:
            dynamic = self._dynamic and (kind.desktop or kind.name in ("web server", "test server"))
            maximum_bytes = 2 * memory_bytes if dynamic else 0
            settings = MemorySettings(memory_bytes, maximum_bytes=maximum_bytes, dynamic=dynamic)
            memory = GuestMemory(settings, regions_of(kind.regions, memory_bytes), kind.cold_zero_share)
            self._memory[kind.name, memory_bytes] = memory
        return memory

    def _disks(self, name: str, kind: Workload, volume: int) -> tuple[VirtualDisk, ...]:
        folder = f"C:\\ClusterStorage\\Volume{volume + 1}\\{name}\\{name}"
        system_gib = 60 if kind.desktop else SYSTEM_DISK_BYTES // GIB
        controller = self._platform.system_controller
        system_path = f"{folder}.{self._platform.disk_extension}"
        system = self._disk(system_path, system_gib, SYSTEM_DISK_FILL_SHARE, volume, controller)
        if not kind.data_gib:
            return (system,)
        path = f"{folder}-data.{self._platform.disk_extension}"
        data = self._disk(path, self._random.choice(kind.data_gib), 0.6, volume, Controller.SCSI)
        return (system, replace(data, controller_location=self._platform.data_location))

    def _disk(self, path: str, gib: int, fill_share: float, volume: int, controller: Controller) -> VirtualDisk:
        used_bytes = int(gib * fill_share * self._random.uniform(0.5, 1.5) * 1024) * MIB
        name = file_name_of(path)
        return VirtualDisk(name, gib * GIB, DiskKind.DYNAMIC, used_bytes, path, controller, volume=VolumeId(volume))
