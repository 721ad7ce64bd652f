"""Creates the cluster of a new lab: checks its plan, places its VMs and builds its records."""

import heapq
import ipaddress
import re
from collections import Counter
from collections.abc import Iterator
from functools import cache, lru_cache
from random import Random

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import LabSurroundings, Link, MachineRole, Network, NetworkRole, OutsideMachine
from hvgui.cluster.records.nodes import MIN_NODE_BYTES, Node
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import FileSystem, LunUse, San
from hvgui.cluster.records.storage_pool import Drive, Media, StoragePool, lun_name_of
from hvgui.cluster.records.vms import VirtualMachine, is_computer_name
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.releases.profiles import PROFILES, Profile, profile_named
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.rules.storage import pool_capacity
from hvgui.cluster.rules.storage.new_files import MADE_UP_ROOT
from hvgui.cluster.rules.storage.offloading import why_no_odx, why_no_refs
from hvgui.cluster.rules.vms.workloads import WORKLOADS, Workload, by_the_clock
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB, MIB, format_bytes, format_compared_bytes
from hvgui.exchange.building.cluster_builder import WITNESS_SHARE, ClusterBuilder, node_address
from hvgui.exchange.building.generated import VmGenerator, load_factor
from hvgui.exchange.building.lab_plan import (
    MAX_DRIVES,
    MAX_NETWORKS,
    MAX_NODES,
    MAX_SITES,
    MAX_VMS,
    MAX_VOLUMES,
    STORAGE_KINDS,
    LabPlan,
    PlanPart,
    PlanProblem,
)

_MAX_VOLUME_BYTES = 1024**5
_STEP_BYTES = 64 * GIB
"""LUN sizes are multiples of this."""
_SPARE_BYTES = 384 * GIB
"""Enough for a new VM with a checkpoint and another disk, at the sizes that the window proposes."""
_FEW_NODES = 4
"""Up to this many nodes, one physical switch and its table can be shown."""

_WORKGROUPS_FROM = 12
"""Functional level from which a cluster needs no domain: 2025."""
CONTROLLER_KIND = "domain controller"
_LABEL = r"[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?"
_DOMAIN = re.compile(rf"(?=.{{3,64}}$){_LABEL}(?:\.{_LABEL})+")
SYSTEM_DISK_BYTES = 80 * GIB
DESKTOP_DISK_BYTES = 60 * GIB


def build_lab_cluster(plan: LabPlan) -> ClusterRecord:
    """Return the cluster that the plan describes. Raises ValueError with the plan's first problem."""
    problems = plan_problems(plan)
    if problems:
        raise ValueError(problems[0].sentence)
    layout = layout_of(plan)
    cluster = _cluster_without_volumes(plan, layout)
    if plan.shared_volumes:
        _add_volumes(cluster, plan, layout)
        cluster.volumes[:] = [replace(volume, file_system=plan.file_system) for volume in cluster.volumes]
    if plan.is_direct:
        cluster.add_pool(drives_of(plan), plan.resiliency)
    elif plan.witness and plan.storage_systems == 1:
        cluster.add_witness()
    return cluster.record()


def _cluster_without_volumes(plan: LabPlan, layout: LabLayout) -> ClusterBuilder:
    networks = _networks(plan)
    cluster = ClusterBuilder(
        ClusterRecord(
            name=plan.cluster,
            domain=plan.domain,
            profile=profile_named(plan.profile),
            nodes=_nodes(plan),
            sans=_sans(plan),
            networks=networks,
            links=_links(plan),
            shared_volumes_enabled=plan.shared_volumes,
            surroundings=_surroundings(plan, networks),
            quorum=_quorum(plan),
        )
    )
    _add_vms(cluster, plan, layout)
    return cluster


def _add_vms(cluster: ClusterBuilder, plan: LabPlan, layout: LabLayout) -> None:
    kinds = [vm.kind for vm in layout.placed]
    sizes = [(vm.memory_bytes, vm.vcpus) for vm in layout.placed]
    factor = load_factor(kinds, sizes, cluster.base.nodes)
    network = _client_network(cluster.base.networks)
    machines = VmGenerator(cluster, Random(plan.seed), max(1, plan.volumes), factor)
    load_by_the_clock = cache(by_the_clock)  # VMs go on sharing their loads.
    for row, placed in enumerate(layout.placed):
        owner = NodeId(placed.node)
        # The usual size of its data disk, so that volumes are as large as was planned.
        kind = replace(placed.kind, data_gib=placed.kind.data_gib[:1])
        volume = plan.volume_of(row, owner)
        vm = machines.build(VmId(row), kind, placed.memory_bytes, placed.vcpus, owner, running=True, volume=volume)
        vm = replace(vm, adapters=tuple(replace(adapter, network=network) for adapter in vm.adapters))
        vm = replace(vm, load=load_by_the_clock(vm.load))
        if vm.clients.video is not None and not plan.video:
            vm = replace(vm, clients=replace(vm.clients, video=None))
        if placed.is_controller:
            vm = _as_domain_controller(vm, plan.domain)
        elif not plan.shared_volumes:
            san = SanId(plan.site_of(owner) if plan.storage_per_site else 0)
            vm = _on_dedicated_lun(cluster, vm, san)
        cluster.vms[vm.id] = vm


def _as_domain_controller(vm: VirtualMachine, domain: str) -> VirtualMachine:
    """Return the VM outside the cluster, on its node's local storage."""
    disks = tuple(
        replace(disk, path=f"{MADE_UP_ROOT}\\{vm.name}\\{disk.name}", volume=None, local_node=vm.owner)
        for disk in vm.disks
    )
    notes = f"Domain controller of {domain}, which the cluster needs to start."
    return replace(vm, highly_available=False, disks=disks, notes=notes)


def _on_dedicated_lun(cluster: ClusterBuilder, vm: VirtualMachine, san: SanId) -> VirtualMachine:
    """Give a VM a dedicated LUN so that it can move alone. It is mounted in a folder, because drive letters run out."""
    size = _round_up_to_step(sum(disk.size_bytes for disk in vm.disks) + vm.memory.settings.most_bytes)
    lun = cluster.add_lun(f"LUN {vm.name}", size, LunUse.VM, vm.owner, san)
    disks = (replace(disk, path=f"C:\\VMStorage\\{vm.name}\\{disk.name}", volume=None, lun=lun) for disk in vm.disks)
    return replace(vm, disks=tuple(disks))


def _add_volumes(cluster: ClusterBuilder, plan: LabPlan, layout: LabLayout) -> None:
    """Add the planned volumes, which are all of one size."""
    used = cluster.used_bytes()
    size = _volume_bytes(plan, layout)
    for row in range(plan.volumes):
        san = SanId(row % plan.storage_systems)
        used_bytes = min(size, used[row])
        node = _coordinator(plan, row, san)
        name = f"Volume{row + 1}"
        lun_name = lun_name_of(name) if plan.is_direct else f"LUN{row + 1}"
        cluster.add_volume(name, lun_name, size, node, san=san, used_bytes=used_bytes)


def _volume_bytes(plan: LabPlan, layout: LabLayout) -> int:
    """Return the size of each volume: as planned, or else enough for the disks and memory files on the fullest."""
    if plan.volume_bytes:
        return plan.volume_bytes
    needed = clustered_disk_bytes(plan, layout)
    for number, vm in enumerate(layout.placed):
        if not vm.is_controller:
            needed[plan.volume_of(number, vm.node)] += vm.memory_bytes
    if any(needed):
        return _round_up_to_step(max(needed))
    # Without VMs, leave space for the memory files of as many as the nodes can run.
    size = _round_up_to_step(plan.nodes * plan.memory_bytes)
    if plan.is_direct:
        return min(size, max(_STEP_BYTES, _usable_bytes(plan) // plan.volumes // _STEP_BYTES * _STEP_BYTES))
    return size


def roomy_volume_bytes(plan: LabPlan) -> int:
    """Return a size of volumes with room for a copy of the largest VM and for new disks, as far as a pool has it."""
    layout = layout_of(plan)
    tight_bytes = _volume_bytes(replace(plan, volume_bytes=0), layout)
    largest_bytes = max((disk_bytes(vm.kind) + vm.memory_bytes for vm in layout.placed), default=0)
    size = _round_up_to_step(tight_bytes + largest_bytes + _SPARE_BYTES)
    if plan.is_direct:
        # The pool keeps room to extend a volume.
        share_bytes = _usable_bytes(plan) // (plan.volumes + 1) // _STEP_BYTES * _STEP_BYTES
        size = max(tight_bytes, min(size, share_bytes))
    return min(size, _MAX_VOLUME_BYTES)


def drives_of(plan: LabPlan) -> tuple[Drive, ...]:
    """Return the drives of the planned pool."""
    first = pool_capacity.node_drives(
        NodeId(0),
        plan.drives,
        plan.drive_bytes,
        plan.drive_media,
        cache_count=plan.cache_drives,
        cache_bytes=plan.cache_bytes,
    )
    return tuple(replace(drive, node=NodeId(row)) for row in range(plan.nodes) for drive in first)


def _coordinator(plan: LabPlan, volume: int, san: SanId) -> NodeId:
    """Choose a coordinator round-robin. With storage per site, only nodes in the volume's site are used."""
    candidates = [node for node in range(plan.nodes) if not plan.storage_per_site or plan.site_of(node) == san]
    return NodeId(candidates[volume // plan.storage_systems % len(candidates)])


def _round_up_to_step(size_bytes: int) -> int:
    return -(-size_bytes // _STEP_BYTES) * _STEP_BYTES


def _nodes(plan: LabPlan) -> tuple[Node, ...]:
    digits = len(str(plan.nodes)) if plan.nodes > 9 else 1
    return tuple(
        Node(
            NodeId(row),
            f"{plan.node_prefix}{row + 1:0{digits}d}",
            processor=processor_of(plan),
            memory_bytes=plan.memory_bytes,
            root_reserve_bytes=default_host_reserve_bytes(plan.memory_bytes),
            domain=plan.domain,
            manufacturer="Contoso",
            model="Lab server",
            hardware_virtualisation=can_virtualize(plan),
            site=plan.site_names[plan.site_of(row)] if plan.site_names else "",
        )
        for row in range(plan.nodes)
    )


def _sans(plan: LabPlan) -> tuple[San, ...]:
    """Return one storage system that survives the loss of any site, or one per site."""
    name = plan.san.strip()
    san = San(SanId(0), name, plan.san_bytes_per_second, plan.san_iops, plan.san_latency_seconds, odx=plan.odx or None)
    if not plan.storage_per_site or not plan.site_names:
        return (san,)
    return tuple(
        replace(san, id=SanId(row), name=f"{name} {site}", site=site) for row, site in enumerate(plan.site_names)
    )


def _quorum(plan: LabPlan) -> QuorumSettings:
    """Choose the quorum. With sites, the witness is a file share elsewhere, because a disk would fail with its site."""
    if not plan.witness:
        return QuorumSettings(QuorumModel.NODE_MAJORITY)
    if plan.storage_systems > 1 or plan.is_direct:
        return QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share=WITNESS_SHARE)
    return QuorumSettings(QuorumModel.NODE_AND_DISK)


def _networks(plan: LabPlan) -> tuple[Network, ...]:
    """Create networks with Windows' metrics: high with a gateway, low for cluster networks, the last one lowest."""
    networks: list[Network] = []
    for row, planned in enumerate(plan.networks):
        has_gateway = planned.role is NetworkRole.CLUSTER_AND_CLIENT and not any(net.has_gateway for net in networks)
        metric = 10_000 if has_gateway else 1_000 + 100 * (len(plan.networks) - 1 - row)
        networks.append(
            Network(NetworkId(row), planned.name.strip(), planned.role, has_gateway, metric, str(subnet_of(row)))
        )
    return tuple(networks)


def _client_network(networks: tuple[Network, ...]) -> NetworkId:
    """Return the network that clients use to reach VMs: the one with a gateway, or else the first."""
    return next((network.id for network in networks if network.has_gateway), networks[0].id)


def _surroundings(plan: LabPlan, networks: tuple[Network, ...]) -> LabSurroundings:
    """Return the switch, the domain controller unless it is a VM, and the client that streams the video."""
    network = _client_network(networks)
    machines: list[OutsideMachine] = []
    if plan.domain_controller and not plan.controller_is_vm:
        machines.append(OutsideMachine("DC01", MachineRole.DOMAIN_CONTROLLER, network))
    if plan.video and any(group.kind == "file server" and group.count for group in plan.machines):
        machines.append(OutsideMachine("CLIENT01", MachineRole.CLIENT, network))
    return LabSurroundings("Switch" if plan.nodes <= _FEW_NODES else "", tuple(machines))


def _links(plan: LabPlan) -> tuple[Link, ...]:
    return tuple(
        Link(
            NodeId(row),
            NetworkId(number),
            network.bytes_per_second,
            adapter=f"{network.name.strip()} port",
            address=node_address(row, number),
        )
        for row in range(plan.nodes)
        for number, network in enumerate(plan.networks)
    )


class PlacedVm(msgspec.Struct, frozen=True):
    """A planned VM and the node that it will run on."""

    kind: Workload
    memory_bytes: int
    vcpus: int
    node: int
    is_controller: bool = False


class LabLayout(msgspec.Struct, frozen=True):
    """Placed VMs; those that no node has room for are only counted."""

    placed: tuple[PlacedVm, ...]
    homeless: int
    free_bytes: tuple[int, ...]
    """Memory left for VMs by node."""
    vcpus: tuple[int, ...]
    """Virtual processors by node."""
    vms: tuple[int, ...]
    """VMs by node."""


def processor_of(plan: LabPlan) -> Processor:
    """Return the processors of each node. Raises KeyError for a model that isn't in the catalog."""
    return PROCESSOR_MODELS[plan.processor].processor(plan.sockets)


def can_virtualize(plan: LabPlan) -> bool:
    """Return whether the nodes can run VMs: the processor supports virtualization and it is turned on."""
    return plan.hardware_virtualisation and PROCESSOR_MODELS[plan.processor].virtualises


def planned_vms(plan: LabPlan, profile: Profile) -> list[tuple[Workload, int, int, bool]]:
    """Return each VM's kind, memory, virtual processors and whether it is the domain controller, which comes first."""
    limits = profile.limits
    vms: list[tuple[Workload, int, int, bool]] = []
    kinds = [CONTROLLER_KIND] if plan.has_controller_vm else []
    kinds.extend(group.kind for group in plan.machines for _ in range(group.count))
    for number, name in enumerate(kinds):
        kind = WORKLOADS[name]
        is_controller = number == 0 and plan.has_controller_vm
        memory_bytes = min(kind.memory_gib[0] * GIB, limits.memory_per_vm_bytes)
        if is_controller:
            memory_bytes = GIB
        vcpus = min(kind.vcpus[0], limits.vcpus_per_vm)
        vms.append((kind, memory_bytes, vcpus, is_controller))
    return vms


@lru_cache(maxsize=8)
def layout_of(plan: LabPlan) -> LabLayout:
    """Place each VM on the node with the most free memory, and the domain controller on the first node."""
    profile = PROFILES[plan.profile]
    memory = max(0, plan.memory_bytes - default_host_reserve_bytes(plan.memory_bytes))
    shadow_table_bytes = 0 if PROCESSOR_MODELS[plan.processor].slat else MIB
    free = [memory] * plan.nodes
    heap = [(-memory, node) for node in range(plan.nodes)]
    placed: list[PlacedVm] = []
    homeless = 0
    for kind, size, vcpus, is_controller in planned_vms(plan, profile):
        node = 0 if is_controller else heap[0][1]
        if free[node] < size + shadow_table_bytes:
            homeless += 1
            continue
        free[node] -= size + shadow_table_bytes
        placed.append(PlacedVm(kind, size, vcpus, node, is_controller))
        if is_controller:
            heap[0] = (-free[0], 0)
            heapq.heapify(heap)
        else:
            heapq.heapreplace(heap, (-free[node], node))
    vcpus_on = Counter[int]()
    vms_on = Counter[int]()
    for vm in placed:
        vcpus_on[vm.node] += vm.vcpus
        vms_on[vm.node] += 1
    rows = range(plan.nodes)
    return LabLayout(
        tuple(placed), homeless, tuple(free), tuple(vcpus_on[row] for row in rows), tuple(vms_on[row] for row in rows)
    )


def clustered_disk_bytes(plan: LabPlan, layout: LabLayout) -> list[int]:
    """Return for each volume the size that its virtual disks can grow to."""
    placed = [0] * max(1, plan.volumes)
    for number, vm in enumerate(layout.placed):
        if not vm.is_controller:
            placed[plan.volume_of(number, vm.node)] += disk_bytes(vm.kind)
    return placed


def disk_bytes(kind: Workload) -> int:
    """Return the maximum size of the system and data disks of a kind of VM."""
    data = sum(kind.data_gib[:1]) * GIB
    return (DESKTOP_DISK_BYTES if kind.desktop else SYSTEM_DISK_BYTES) + data


# Problems

_FieldProblem = tuple[str, str]
"""The field of the plan, and what is wrong with it."""


def plan_problems(plan: LabPlan) -> tuple[PlanProblem, ...]:
    """Return why the plan can't be carried out, in the order of its parts. A valid plan has no problems."""
    problems = [
        *(PlanProblem(PlanPart.CLUSTER, text, field) for field, text in _cluster_problems(plan)),
        *(PlanProblem(PlanPart.DOMAIN, text, field) for field, text in _domain_problems(plan)),
        *(PlanProblem(PlanPart.NODES, text, field) for field, text in _node_problems(plan)),
        *(PlanProblem(PlanPart.NETWORKS, text, field) for field, text in _network_problems(plan)),
        *(PlanProblem(PlanPart.STORAGE, text, field) for field, text in _storage_problems(plan)),
    ]
    # VMs can only be placed in a valid cluster, and volumes can only be measured once they are placed.
    if not problems:
        problems.extend(PlanProblem(PlanPart.MACHINES, text, field) for field, text in _vm_problems(plan))
    if not problems:
        problems.extend(PlanProblem(PlanPart.STORAGE, text, field) for field, text in _space_problems(plan))
    return tuple(problems)


def _cluster_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    if not is_computer_name(plan.cluster):
        yield "cluster", f"'{plan.cluster[:40]}' isn't a valid cluster name. Use up to 15 letters, digits and hyphens."
    if plan.profile not in PROFILES:
        yield "profile", f"There is no platform '{plan.profile[:40]}'. Available: {', '.join(PROFILES)}."


def _domain_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    profile = PROFILES.get(plan.profile)
    if not plan.domain:
        if profile is not None and profile.functional_level >= _WORKGROUPS_FROM and not plan.domain_controller:
            return
        yield "domain", "Failover clusters require a domain. Enter the domain of the nodes."
    elif _DOMAIN.fullmatch(plan.domain) is None:
        yield "domain", f"'{plan.domain[:40]}' isn't a valid domain name. Enter a name such as lab.example."


def _node_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    profile = PROFILES.get(plan.profile)
    max_nodes = profile.limits.nodes if profile is not None else MAX_NODES
    model = PROCESSOR_MODELS.get(plan.processor)
    if not 1 <= plan.nodes <= max_nodes:
        yield "nodes", f"A cluster on Windows Server {plan.platform} has 1 to {max_nodes} nodes, not {plan.nodes:,}."
    if not is_computer_name(plan.node_prefix + "01"):
        yield (
            "node_prefix",
            f"'{plan.node_prefix[:40]}' isn't a valid node prefix. Use up to 13 letters, digits and hyphens.",
        )
    if not 1 <= plan.sites <= min(MAX_SITES, max(1, plan.nodes)):
        if plan.nodes > 1:
            yield (
                "sites",
                f"{plan.nodes:,} nodes can be in 1 to {min(MAX_SITES, plan.nodes)} sites, not {plan.sites:,}.",
            )
        else:
            yield "sites", f"One node can't be in {plan.sites:,} sites. Enter 1 site."
    elif plan.sites > 1 and profile is not None and not profile.failures.preferred_site:
        yield (
            "sites",
            f"Windows Server {plan.platform} doesn't support sites. Enter 1 site, or use version 2016 or later.",
        )
    if model is None:
        yield "processor", f"The processor '{plan.processor[:40]}' isn't in the catalog."
        return
    if not 1 <= plan.sockets <= 8:
        yield "sockets", f"A node has 1 to 8 sockets, not {plan.sockets:,}."
        return
    if profile is None:
        return
    logical = model.processor(plan.sockets).logical
    limits = profile.limits
    if logical > limits.most_logical_processors:
        most_logical = limits.most_logical_processors
        yield (
            "processor",
            f"{plan.sockets} × {model.name} have {logical:,} logical processors, but Windows Server "
            f"{plan.platform} supports only {most_logical:,}. Select fewer sockets or a smaller model.",
        )
    if not MIN_NODE_BYTES <= plan.memory_bytes <= limits.host_memory_bytes:
        least = format_bytes(MIN_NODE_BYTES)
        largest = format_bytes(limits.host_memory_bytes)
        yield (
            "memory_bytes",
            f"A node with Windows Server {plan.platform} has {least} to {largest} of memory, not "
            f"{format_bytes(plan.memory_bytes)}.",
        )


def _network_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    if not 1 <= len(plan.networks) <= MAX_NETWORKS:
        yield "networks", f"A lab has 1 to {MAX_NETWORKS} networks, not {len(plan.networks)}."
    names = Counter(network.name.strip().casefold() for network in plan.networks)
    for row, network in enumerate(plan.networks):
        name = network.name.strip()
        if not name or len(name) > 40:
            yield f"networks.{row}", "Each network needs a name of up to 40 characters."
        elif names[name.casefold()] > 1:
            yield f"networks.{row}", f"Two networks are named {name}."
        if not 125_000.0 <= network.bytes_per_second <= 1e12:
            yield f"networks.{row}", f"{name}: enter a speed between 1 Mbit/s and 8,000 Gbit/s."
    if plan.networks and all(network.role is NetworkRole.NONE for network in plan.networks):
        yield "networks", "No network allows cluster communication. Set one to 'cluster only' or 'cluster and client'."


def _storage_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    if plan.storage not in STORAGE_KINDS:
        yield "storage", f"There is no kind of storage '{plan.storage[:40]}'. Available: {', '.join(STORAGE_KINDS)}."
    if plan.is_direct and plan.profile in PROFILES:
        yield from _pool_problems(plan, PROFILES[plan.profile])
    if plan.profile in PROFILES:
        yield from _offloading_problems(plan, PROFILES[plan.profile])
    if not plan.san.strip() or len(plan.san) > 40:
        yield "san", "The storage system needs a name of up to 40 characters."
    if not 1e6 <= plan.san_bytes_per_second <= 1e12:
        yield "san_bytes_per_second", "Enter a speed between 1 MB/s and 1 TB/s for the storage system."
    if not 1.0 <= plan.san_iops <= 1e9:
        yield "san_iops", "Enter 1 to 1,000,000,000 IOPS for the storage system."
    if not 0.0 <= plan.san_latency_seconds <= 10.0:
        yield "san_latency_seconds", "Enter a latency between 0 and 10 seconds for the storage system."
    if plan.shared_volumes and not 1 <= plan.volumes <= MAX_VOLUMES:
        yield "volumes", f"Enter 1 to {MAX_VOLUMES} volumes, not {plan.volumes:,}."
    elif plan.shared_volumes and plan.volumes < plan.storage_systems:
        yield "volumes", f"Enter at least {plan.storage_systems} volumes, one for the storage system of each site."
    if plan.volume_bytes and not GIB <= plan.volume_bytes <= _MAX_VOLUME_BYTES:
        yield "volume_bytes", "Enter a volume size between 1 GB and 1 PB."


def _offloading_problems(plan: LabPlan, profile: Profile) -> Iterator[_FieldProblem]:
    if plan.file_system is FileSystem.REFS and (why := why_no_refs(profile)):
        yield "file_system", f"{why} Select NTFS, or a later release."
    if plan.file_system is not None and not plan.shared_volumes:
        yield "file_system", "Only Cluster Shared Volumes have a file system to select. Enable them."
    if plan.odx and plan.is_direct:
        yield "odx", "Storage Spaces Direct doesn't have ODX. Turn it off."
    elif plan.odx and (why := why_no_odx(profile)):
        yield "odx", f"{why} Turn it off, or select a later release."


def pool_plan_problems(plan: LabPlan, profile: Profile) -> Iterator[str]:
    """Return why the planned nodes and drives can't be a pool on that platform."""
    return (sentence for _, sentence in _pool_problems(plan, profile))


def _pool_problems(plan: LabPlan, profile: Profile) -> Iterator[_FieldProblem]:
    if why := pool_capacity.why_no_pool(profile, plan.nodes):
        yield "storage", why
        return
    if not plan.shared_volumes or plan.storage_per_site:
        yield (
            "storage",
            "Storage Spaces Direct has one pool for all nodes, and keeps virtual machines on Cluster Shared Volumes.",
        )
    if not 2 <= plan.drives <= MAX_DRIVES:
        yield "drives", f"Enter 2 to {MAX_DRIVES} capacity drives per node, not {plan.drives:,}."
    if plan.cache_drives and not 2 <= plan.cache_drives <= plan.drives:
        yield "cache_drives", "Enter at least 2 cache drives per node, but not more than capacity drives, or enter 0."
    elif plan.cache_drives and plan.drive_media is Media.NVME:
        yield "cache_drives", "NVMe drives need no cache. Enter 0 cache drives."
    elif not plan.cache_drives and plan.drive_media is Media.HDD:
        yield "cache_drives", "HDDs require a cache. Enter at least 2 cache drives per node."
    if not all(10**11 <= size <= 2 * 10**14 for size in (plan.drive_bytes, plan.cache_bytes)):
        yield "drive_bytes", "Enter a drive size between 100 GB and 200 TB."
    node_limit, pool_limit = pool_capacity.max_raw_bytes(profile)
    if plan.drives * plan.drive_bytes > min(node_limit, pool_limit // plan.nodes):
        yield (
            "drives",
            f"On Windows Server {plan.platform}, a node has up to {node_limit // 10**12} TB of drives and a pool up to "
            f"{pool_limit // 10**15} PB. Use fewer or smaller drives.",
        )
    racks = [(str(plan.site_of(row)), "") for row in range(plan.nodes)]
    if plan.resiliency is not None and (why := pool_capacity.why_not_on(profile, racks, plan.resiliency)):
        yield "resiliency", why


def _usable_bytes(plan: LabPlan) -> int:
    resiliency = plan.resiliency or pool_capacity.usual_resiliency(plan.nodes)
    return pool_capacity.usable_bytes(StoragePool(drives=drives_of(plan)), resiliency)


def _pool_space_problems(plan: LabPlan, volume_bytes: int) -> Iterator[_FieldProblem]:
    """Check that the pool holds the planned volumes and its reserve."""
    resiliency = plan.resiliency or pool_capacity.usual_resiliency(plan.nodes)
    usable = _usable_bytes(plan)
    if plan.volumes * volume_bytes > usable:
        needed, held = format_compared_bytes(plan.volumes * volume_bytes, usable)
        yield (
            "drives",
            f"The volumes need {needed}, but the pool holds only "
            f"{held} as {resiliency.value}. Use more or larger drives.",
        )


def _vm_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    unknown = [group.kind for group in plan.machines if group.kind not in WORKLOADS]
    if unknown:
        yield "machines", f"There is no virtual machine type '{unknown[0][:40]}'. Available: {', '.join(WORKLOADS)}."
        return
    vm_count = sum(max(0, group.count) for group in plan.machines) + plan.has_controller_vm
    max_vms = min(MAX_VMS, PROFILES[plan.profile].limits.vms)
    if vm_count > max_vms:
        yield (
            "machines",
            f"A cluster on Windows Server {plan.platform} supports up to {max_vms:,} virtual machines, "
            f"not {vm_count:,}.",
        )
        return
    if vm_count and not can_virtualize(plan):
        yield (
            "hardware_virtualisation",
            "Hyper-V can't start virtual machines because the nodes have no hardware virtualization. Turn it on, "
            "or leave out the virtual machines and the domain controller.",
        )
        return
    yield from _placement_problems(plan, layout_of(plan))


def max_vcpus_per_node(plan: LabPlan) -> int:
    """Return how many virtual processors the platform supports on one of the nodes."""
    limits = PROFILES[plan.profile].limits
    if not limits.vcpus_per_logical_processor:
        return limits.vcpus_per_node
    logical = limits.used_logical_processors(processor_of(plan).logical)
    return min(limits.vcpus_per_node, limits.vcpus_per_logical_processor * logical)


def _placement_problems(plan: LabPlan, layout: LabLayout) -> Iterator[_FieldProblem]:
    if layout.homeless:
        wanted = len(layout.placed) + layout.homeless
        verb = "doesn't" if layout.homeless == 1 else "don't"
        yield (
            "machines",
            f"{layout.homeless:,} of {wanted:,} virtual machines {verb} fit, because each node has only "
            f"{format_bytes(plan.memory_bytes)}. Use fewer virtual machines, more nodes or more memory.",
        )
    limits = PROFILES[plan.profile].limits
    logical = limits.used_logical_processors(processor_of(plan).logical)
    max_vcpus = max_vcpus_per_node(plan)
    if max(layout.vcpus) > max_vcpus:
        yield (
            "machines",
            f"A node would have {max(layout.vcpus):,} virtual processors on {logical:,} logical processors. On "
            f"Windows Server {plan.platform}, the maximum is {max_vcpus:,}. Use fewer virtual machines, more nodes or "
            "larger processors.",
        )
    if max(layout.vms) > limits.running_vms_per_node:
        yield (
            "machines",
            f"A node would run {max(layout.vms):,} virtual machines. On Windows Server {plan.platform}, the maximum is "
            f"{limits.running_vms_per_node:,}.",
        )


def _space_problems(plan: LabPlan) -> Iterator[_FieldProblem]:
    """Check that the volumes are large enough for the files that the VMs begin with."""
    if plan.is_direct:
        yield from _pool_space_problems(plan, _volume_bytes(plan, layout_of(plan)))
    if not can_disks_outgrow_volumes(plan):
        return
    needed = _fullest_volume_bytes(replace(plan, volume_bytes=0))
    if needed >= plan.volume_bytes:
        needed_text, volume_text = format_compared_bytes(needed, plan.volume_bytes)
        yield (
            "volume_bytes",
            f"The files on a volume need {needed_text}, but the volume has only "
            f"{volume_text}. Use larger or more volumes.",
        )


def can_disks_outgrow_volumes(plan: LabPlan) -> bool:
    """Return whether the disks on a volume are larger than it at their maximum size. The VMs must fit the nodes."""
    if not plan.shared_volumes or not plan.volume_bytes:
        return False
    return max(clustered_disk_bytes(plan, layout_of(plan))) > plan.volume_bytes


@lru_cache(maxsize=8)
def _fullest_volume_bytes(plan: LabPlan) -> int:
    """How full a disk begins is drawn with its VM, so the VMs are built."""
    used_bytes = _cluster_without_volumes(plan, layout_of(plan)).used_bytes()
    return max(used_bytes[row] for row in range(plan.volumes))


def subnet_of(number: int) -> ipaddress.IPv4Network:
    """Return the subnet of the network with that number: 10.0.0.0/16, 10.1.0.0/16, ..."""
    return ipaddress.IPv4Network((f"10.{number}.0.0", 16))
