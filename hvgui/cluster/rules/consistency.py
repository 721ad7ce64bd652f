"""Checks that the records of a cluster agree with each other, and that their values are in range.

`inconsistencies` finds impossible states (a disk on a volume that does not exist, more memory assigned than a node
has). `beyond_limits` finds what the platform does not support but a real cluster may still contain. `out_of_range`
finds numbers of a VM that can't be simulated, such as NaN.

Untrusted data (a checkpoint, an imported VM) gets these checks before anything is built from it.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Controller, DiskKind, Lun, LunUse, San, VirtualDisk, Volume
from hvgui.cluster.records.vm_settings import WEEK_HOURS, Load, LoadCurve, MemoryRegion, VideoStream
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Limits, in_terms_of
from hvgui.cluster.values.units import format_bytes, format_compared_bytes

_WithId = Node | VirtualMachine | San | Lun | Volume | Network

MAX_FIGURE = 2.0**50
MAX_VCPUS = 2**22


def inconsistencies(record: ClusterRecord) -> tuple[str, ...]:
    """Return the contradictions in a cluster's records as sentences. Empty: there are none.

    IDs are unique within each kind of record. Networks, SANs and LUNs are numbered from 0 in order, without gaps.
    Nodes, VMs and volumes are in ascending order, and the IDs of removed ones aren't reused.
    """
    return (
        *_id_errors(record),
        *_link_errors(record),
        *_switch_errors(record),
        *_attached_machine_errors(record),
        *_storage_errors(record),
        *_path_errors(record),
        *node_drive_errors(record),
        *pool_inconsistencies(record),
        *_vm_errors(record),
        *_attachment_errors(record),
        *_node_memory_errors(record),
        *_own_load_errors(record),
        *_task_errors(record),
    )


def beyond_limits(record: ClusterRecord) -> tuple[str, ...]:
    """Return what exceeds the limits of the cluster's platform, as sentences."""
    name = record.profile.title
    limits = record.profile.limits
    faults = [
        *_above(f"{name}: nodes", len(record.nodes), limits.nodes),
        *_above(f"{name}: VMs", len(record.vms), limits.vms),
    ]
    running: dict[int, list[VirtualMachine]] = {}
    for vm in record.vms:
        if vm.state.holds_memory:
            running.setdefault(vm.owner, []).append(vm)
    for node in record.nodes:
        faults.extend(_node_limits(node, running.get(node.id, []), limits))
    if not _are_all_within(record.vms, limits):
        faults.extend(sentence for vm in record.vms for sentence in vm_beyond_limits(vm, limits))
    return tuple(faults)


# Contradictions
def _id_errors(record: ClusterRecord) -> Iterator[str]:
    kinds: tuple[tuple[str, Sequence[_WithId]], ...] = (
        ("network", record.networks),
        ("SAN", record.sans),
        ("LUN", record.luns),
    )
    for kind, records in kinds:
        if [record.id for record in records] != list(range(len(records))):
            yield f"The IDs of the {kind}s don't run from 0 without gaps."
    rising: tuple[tuple[str, Sequence[_WithId]], ...] = (
        ("nodes", record.nodes),
        ("VMs", record.vms),
        ("volumes", record.volumes),
    )
    for kind, records in rising:
        ids = [record.id for record in records]
        if any(later <= earlier for earlier, later in zip([-1, *ids], ids, strict=False)):
            yield f"The IDs of the {kind} aren't in ascending order."
    guids = Counter(vm.guid.lower() for vm in record.vms)
    for guid, count in guids.items():
        if count > 1:
            yield f"{count} virtual machines have the same ID {guid}."


def _link_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    networks = _ids(record.networks)
    for (node, network), count in Counter(link.key for link in record.links).items():
        if count > 1:
            yield f"Node {node} has {count} links to network {network}."
    for link in record.links:
        if link.node not in nodes or link.network not in networks:
            yield (
                f"The link '{link.adapter}' connects node {link.node} to network {link.network}, and one of them is "
                "missing."
            )
        elif not _is_valid_link(link):
            yield f"The link '{link.adapter}' of node {link.node} has a negative speed or latency."


def _switch_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    networks = _ids(record.networks)
    for name, count in Counter(switch.name for switch in record.switches).items():
        if count > 1:
            yield f"{count} virtual switches have the same name {name}."
    for switch in record.switches:
        if switch.network is not None and switch.network not in networks:
            yield f"The virtual switch {switch.name} is connected to network {switch.network}, which is missing."
        yield from _missing(f"The virtual switch {switch.name} is on", switch.nodes or (), nodes)


def _attached_machine_errors(record: ClusterRecord) -> Iterator[str]:
    """Check the SANs and other machines that are connected to the cluster's networks."""
    networks = _ids(record.networks)
    tied = [(san.name, san.network) for san in record.sans if san.network is not None]
    tied.extend((machine.name, machine.network) for machine in record.surroundings.machines)
    for name, network in tied:
        if network not in networks:
            yield f"{name} is connected to network {network}, which is missing."


def _is_valid_link(link: Link) -> bool:
    return link.bytes_per_second >= 0 and link.latency_seconds >= 0


def _storage_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    sans = _ids(record.sans)
    luns = {lun.id: lun for lun in record.luns}
    for lun in record.luns:
        if lun.san not in sans:
            yield f"{lun.name} is on SAN {lun.san}, which is missing."
        if lun.owner is not None and lun.owner not in nodes:
            yield f"{lun.name} is owned by node {lun.owner}, which is missing."
        yield from _missing(f"{lun.name} names paths of", lun.paths or (), nodes)
    for volume in record.volumes:
        if volume.lun not in luns or luns[volume.lun].use is not LunUse.SHARED_VOLUME:
            yield f"{volume.name} is on LUN {volume.lun}, which is missing or isn't a Cluster Shared Volume."
        if volume.coordinator not in nodes:
            yield f"The coordinator of {volume.name} is node {volume.coordinator}, which is missing."
        if not 0 <= volume.used_bytes <= volume.size_bytes:
            yield f"{volume.name} uses {volume.used_bytes} of its {volume.size_bytes} bytes."
    for lun_id, count in Counter(volume.lun for volume in record.volumes).items():
        if count > 1:
            yield f"{count} volumes are on LUN {lun_id}."
    for name, count in Counter(volume.name for volume in record.volumes).items():
        if count > 1:
            yield f"{count} volumes have the same name {name}."


def pool_inconsistencies(record: ClusterRecord) -> Iterator[str]:
    """Return the contradictions in the pool of Storage Spaces Direct, as sentences."""
    pool = record.pool
    if not pool.exists:
        if pool.volumes:
            yield "The pool has volumes, but no drives."
        return
    if not any(san.id == pool.san and san.is_pool for san in record.sans):
        yield f"The pool is storage system {pool.san}, which is missing or is a SAN."
    yield from _missing(
        "The pool has drives of", (*pool.nodes, *pool.in_maintenance, *pool.drained), _ids(record.nodes)
    )
    for (node, number), count in Counter(drive.key for drive in pool.drives).items():
        if count > 1:
            yield f"Node {node} has {count} drives with the number {number}."
    if not all(drive.number > 0 and 0 < drive.size_bytes < MAX_FIGURE for drive in pool.drives):
        yield "The number or size of a drive is out of range."
    if all(drive.is_cache for drive in pool.drives):
        yield "The pool has no capacity drive."
    if sorted(volume.lun for volume in pool.volumes) != [lun.id for lun in record.luns if lun.san == pool.san]:
        yield "The volumes of the pool don't match its LUNs."
    repairs = [repair for volume in pool.volumes for repair in volume.repairs]
    figures = [
        figure for repair in repairs for figure in (repair.total_bytes, repair.left_bytes, repair.bytes_per_second)
    ]
    figures += [figure for volume in pool.volumes for figure in (volume.footprint_bytes, volume.mirror_share)]
    figures += [figure for volume in pool.volumes for figure in (volume.thin_factor, abs(volume.thin_base_bytes))]
    if (moving := pool.rebalance) is not None:
        figures += [moving.left_bytes, moving.bytes_per_second, *(size for _, _, size in moving.drives)]
    if not all(0 <= figure < 16 * MAX_FIGURE for figure in figures):
        yield "A value of a volume of the pool is out of range."


def _path_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    sans = _ids(record.sans)
    for (node, san), count in Counter(path.key for path in record.paths).items():
        if count > 1:
            yield f"Node {node} has {count} paths to SAN {san}."
    for path in record.paths:
        if path.node not in nodes or path.san not in sans:
            yield f"A path connects node {path.node} to SAN {path.san}, and one of them is missing."
        elif not path.bytes_per_second >= 0:
            yield f"The path of node {path.node} to SAN {path.san} has a negative speed."


def node_drive_errors(record: ClusterRecord) -> Iterator[str]:
    """Yield the contradictions in the drives of nodes."""
    nodes = _ids(record.nodes)
    for drive in record.node_drives:
        free_bytes = drive.free_bytes or 0
        if drive.node not in nodes:
            yield f"The drive {drive.name} belongs to node {drive.node}, which is missing."
        elif free_bytes < 0 or (drive.size_bytes is not None and free_bytes > drive.size_bytes):
            yield f"The free space of the drive {drive.name} of node {drive.node} isn't within its size."


def _attachment_errors(record: ClusterRecord) -> Iterator[str]:
    """Check that each pass-through LUN has one VM only, and that no file is both attached and detached."""
    attached = {disk.key for vm in record.vms for disk in vm.disks if disk.path}
    for detached in record.detached_disks:
        if detached.key in attached:
            yield f"{detached.disk.path} is both attached to a virtual machine and detached."
    for (_, path), count in Counter(detached.key for detached in record.detached_disks).items():
        if count > 1:
            yield f"{count} detached disks use the same file {path}."
    pass_through_counts = Counter(disk.lun for vm in record.vms for disk in vm.disks if disk.kind is DiskKind.PHYSICAL)
    for lun, count in pass_through_counts.items():
        if lun is not None and count > 1:
            yield f"LUN {lun} is used as a pass-through disk {count} times."


def _vm_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    networks = _ids(record.networks)
    volumes = _ids(record.volumes)
    luns = _ids(record.luns)
    tasks = {task.id for task in record.tasks}
    yield from _missing(f"{record.name} migrates VMs over", record.migration.networks, networks, "network")
    for vm in record.vms:
        if vm.owner not in nodes:
            yield f"{vm.name} is on node {vm.owner}, which is missing."
        yield from _missing(f"{vm.name} prefers", vm.preferred_owners, nodes)
        yield from _missing(f"{vm.name} may be owned by", vm.possible_owners or (), nodes)
        if vm.fails_back_to is not None:
            yield from _missing(f"{vm.name} fails back to", (vm.fails_back_to,), nodes)
        yield from _missing(f"{vm.name} migrates over", vm.migration_networks, networks, "network")
        if vm.task is not None and vm.task not in tasks:
            yield f"{vm.name} belongs to task {vm.task}, which is missing."
        for adapter in vm.adapters:
            if adapter.network is not None and adapter.network not in networks:
                yield f"{adapter.name} of {vm.name} is connected to network {adapter.network}, which is missing."
        yield from _vm_memory_errors(vm)
        yield from _disk_errors(vm, volumes, luns, nodes)
        yield from _folder_errors(vm, volumes, luns)
        yield from _snapshot_errors(vm, in_terms_of(record.profile, "snapshot"), volumes, luns, nodes)
    yield from _shared_files(record.vms)
    yield from _shared_macs(record.vms)


def _vm_memory_errors(vm: VirtualMachine) -> Iterator[str]:
    settings = vm.memory.settings
    if vm.vcpus < 1 or settings.startup_bytes < 1:
        yield f"{vm.name} has no processors or no memory."
    if vm.assigned_bytes and not vm.state.holds_memory:
        yield f"{vm.name} is {label(vm.state)}, but uses {format_bytes(vm.assigned_bytes)} of memory."
    if vm.state is VmState.RUNNING and not vm.assigned_bytes:
        yield f"{vm.name} is running without memory."
    regions = vm.memory.regions
    # With Dynamic Memory, they are those of the grown guest, and are cut off while it has less.
    most_bytes = max(settings.startup_bytes, settings.most_bytes, vm.assigned_bytes)
    if sum(region.size_bytes for region in regions) > most_bytes:
        yield f"The memory regions of {vm.name} are larger than its memory."
    for region in regions:
        if region.size_bytes < 0 or region.write_bytes_per_second < 0 or not 0 <= region.zero_share <= 1:
            yield f"The memory region '{region.name}' of {vm.name} has a value out of range."


def _disk_errors(
    vm: VirtualMachine, volumes: Collection[int], luns: Collection[int], nodes: Collection[int]
) -> Iterator[str]:
    places = Counter((disk.controller, disk.controller_number, disk.controller_location) for disk in vm.disks)
    for (controller, number, location), count in places.items():
        if count > 1:
            yield f"{count} disks of {vm.name} use {label(controller)} {number}:{location}."
    for disk in vm.disks:
        homes = (disk.volume, disk.lun, disk.local_node)
        if sum(home is not None for home in homes) > 1:
            yield f"{disk.name} of {vm.name} is stored in more than one place."
        is_volume_missing = disk.volume is not None and disk.volume not in volumes
        is_lun_missing = disk.lun is not None and disk.lun not in luns
        is_node_missing = disk.local_node is not None and disk.local_node not in nodes
        if is_volume_missing or is_lun_missing or is_node_missing:
            yield f"{disk.name} of {vm.name} is stored on a volume, LUN or node that is missing."
        if disk.size_bytes < 0 or disk.file_bytes < 0:
            yield f"{disk.name} of {vm.name} has a negative size."


def _folder_errors(vm: VirtualMachine, volumes: Collection[int], luns: Collection[int]) -> Iterator[str]:
    for folder in vm.folders:
        is_volume_missing = folder.volume is not None and folder.volume not in volumes
        is_lun_missing = folder.lun is not None and folder.lun not in luns
        if is_volume_missing or is_lun_missing:
            yield f"The {folder.use.value} of {vm.name} is stored on a volume or LUN that is missing."


def _snapshot_errors(
    vm: VirtualMachine, term: str, volumes: Collection[int], luns: Collection[int], nodes: Collection[int]
) -> Iterator[str]:
    """Check that the snapshots of a VM form a tree. `term` is the release's word: `snapshot` or `checkpoint`."""
    ids = {snapshot.id for snapshot in vm.snapshots}
    for snapshot in vm.snapshots:
        if snapshot.parent and (snapshot.parent not in ids or snapshot.parent >= snapshot.id):
            yield f"The {term} '{snapshot.name}' of {vm.name} depends on {snapshot.parent}, which is missing or newer."
        yield from _disk_errors(replace(vm, disks=snapshot.disks), volumes, luns, nodes)
    if vm.current_snapshot and vm.current_snapshot not in ids:
        yield f"{vm.name} depends on its {term} {vm.current_snapshot}, which is missing."


def _shared_files(vms: Iterable[VirtualMachine]) -> Iterator[str]:
    """Check that no two VMs use the same file, unless it is a shared disk. Local files count for their node only."""
    disks: list[VirtualDisk] = []
    for vm in vms:
        disks += vm.disks
        for snapshot in vm.snapshots:
            disks += snapshot.disks
    paths = Counter((disk.local_node, disk.path.lower()) for disk in disks if disk.path and not disk.shared)
    for (_, path), count in paths.items():
        if count > 1:
            yield f"{count} disks use the same file {path}."


def _shared_macs(vms: Iterable[VirtualMachine]) -> Iterator[str]:
    for mac, count in Counter(adapter.mac for vm in vms for adapter in vm.adapters if adapter.mac).items():
        if count > 1:
            yield f"{count} network adapters have the same MAC address {mac}."


def _own_load_errors(record: ClusterRecord) -> Iterator[str]:
    for node in record.nodes:
        are_valid = all(0 <= load < MAX_FIGURE for load in (node.own_load_processors, *node.own_load_by_hour))
        if not are_valid or len(node.own_load_by_hour) not in (0, WEEK_HOURS):
            yield f"The own load of {node.name} is out of range."


def _node_memory_errors(record: ClusterRecord) -> Iterator[str]:
    """Check that the memory in use and reserved doesn't exceed the node's memory for VMs."""
    used_bytes: Counter[int] = Counter()
    for vm in record.vms:
        used_bytes[vm.owner] += vm.assigned_bytes
    for task in record.tasks:
        used_bytes[task.target] += task.reserved_bytes
    for node in record.nodes:
        if used_bytes[node.id] > node.memory_for_vms_bytes:
            assigned, available = format_compared_bytes(used_bytes[node.id], node.memory_for_vms_bytes)
            yield f"{node.name} has assigned {assigned} of memory, but has only {available} for virtual machines."


def _task_errors(record: ClusterRecord) -> Iterator[str]:
    nodes = _ids(record.nodes)
    vms = _ids(record.vms)
    for task_id, count in Counter(task.id for task in record.tasks).items():
        if count > 1:
            yield f"{count} tasks have the same ID {task_id}."
    for task in record.tasks:
        if task.vm not in vms or task.source not in nodes or task.target not in nodes:
            yield f"Task {task.id} refers to a virtual machine or node that is missing."
        if task.state.has_ended:
            yield f"Task {task.id} has ended, but is still active."


# Limits of the platform
def _node_limits(node: Node, vms: list[VirtualMachine], limits: Limits) -> Iterator[str]:
    vcpus = sum(vm.vcpus for vm in vms)
    yield from _above(f"{node.name}: logical processors", node.processor.logical, limits.most_logical_processors)
    if node.memory_bytes > limits.host_memory_bytes:
        yield f"{node.name} has {format_bytes(node.memory_bytes)} of memory, which is more than the platform supports."
    yield from _above(f"{node.name}: running VMs", len(vms), limits.running_vms_per_node)
    yield from _above(f"{node.name}: virtual processors", vcpus, limits.vcpus_per_node)
    if limits.vcpus_per_logical_processor:
        vcpu_limit = limits.vcpus_per_logical_processor * limits.used_logical_processors(node.processor.logical)
        yield from _above(f"{node.name}: virtual processors, given its logical processors", vcpus, vcpu_limit)


def vm_beyond_limits(vm: VirtualMachine, limits: Limits) -> Iterator[str]:
    """Return the values of one VM that exceed a platform's limits, as sentences."""
    most_vcpus = limits.vcpus_of(vm.generation)
    if vm.vcpus > most_vcpus or len(vm.adapters) > limits.adapters_per_vm:
        yield from _above(f"{vm.name}: virtual processors", vm.vcpus, most_vcpus)
        yield from _above(f"{vm.name}: network adapters", len(vm.adapters), limits.adapters_per_vm)
    settings = vm.memory.settings
    most_bytes = limits.memory_bytes_of(vm.generation)
    if max(settings.startup_bytes, settings.maximum_bytes) > most_bytes:
        yield f"The memory of {vm.name} exceeds the maximum of {format_bytes(most_bytes)} per virtual machine."
    for disk in vm.disks:
        if disk.size_bytes > limits.vhd_bytes:
            yield (
                f"The size of {disk.name} of {vm.name} exceeds the maximum of {format_bytes(limits.vhd_bytes)} per "
                "disk."
            )
        if not _has_valid_slot(disk, limits):
            yield f"{disk.name} of {vm.name} uses a location that its controller doesn't have."


def _are_all_within(vms: Sequence[VirtualMachine], limits: Limits) -> bool:
    """Return whether `vm_beyond_limits` certainly finds nothing. One VM stands for all that are like it."""
    disks = [disk for vm in vms for disk in vm.disks]
    ide = Controller.IDE
    places = {(disk.controller_number, disk.controller_location, disk.controller is ide): disk for disk in disks}
    sizes = {(vm.generation, vm.vcpus, len(vm.adapters), vm.memory.settings): vm for vm in vms}
    if any(disk.size_bytes > limits.vhd_bytes for disk in disks):
        return False
    is_placed = all(_has_valid_slot(disk, limits) for disk in places.values())
    return is_placed and not any(any(vm_beyond_limits(vm, limits)) for vm in sizes.values())


def _has_valid_slot(disk: VirtualDisk, limits: Limits) -> bool:
    controllers = limits.scsi_controllers
    locations = limits.disks_per_scsi_controller
    if disk.controller is Controller.IDE:
        controllers = locations = 2
    return 0 <= disk.controller_number < controllers and 0 <= disk.controller_location < locations


def _above(subject: str, count: int, limit: int) -> Iterator[str]:
    if count > limit:
        yield f"{subject}: {count:,} exceed the maximum of {limit:,}."


def _missing(subject: str, wanted: Iterable[int], existing: Collection[int], kind: str = "node") -> Iterator[str]:
    for value in wanted:
        if value not in existing:
            yield f"{subject} {kind} {value}, which is missing."


def _ids(records: Sequence[_WithId]) -> frozenset[int]:
    return frozenset(record.id for record in records)


# Values out of range
def out_of_range(vm: VirtualMachine) -> str:
    """Return which values of a VM are invalid, as the beginning of a sentence. Empty: none."""
    if not (0 <= vm.vcpus < MAX_VCPUS and _is_valid_load(vm.load)):
        return f"the load of {vm.name}"
    if not _has_valid_resources(vm):
        return f"the memory or the processors of {vm.name}"
    if vm.clients.video is not None and not is_valid_stream(vm.clients.video):
        return f"the video stream of {vm.name}"
    return ""


def is_valid_stream(video: VideoStream) -> bool:
    """Return whether the settings of a video stream are valid."""
    return 0 < video.bytes_per_second < MAX_FIGURE and 0 < video.buffer_seconds < MAX_FIGURE


def is_valid_region(region: MemoryRegion) -> bool:
    """Return whether the values of a memory region are valid."""
    figures = (region.size_bytes, region.write_bytes_per_second)
    # A comparison with NaN is false too.
    return all(0 <= figure < MAX_FIGURE for figure in figures) and 0 <= region.zero_share <= 1


def _is_valid_load(load: Load) -> bool:
    curves = (load.cpu, load.memory, load.disk_iops, load.network_bytes_per_second, load.disk_growth_bytes_per_second)
    return 0 <= load.disk_bytes_per_io < MAX_FIGURE and all(is_valid_curve(curve) for curve in curves)


def is_valid_curve(curve: LoadCurve) -> bool:
    """Return whether the values of a load curve are valid."""
    return (
        0 < curve.period_seconds < MAX_FIGURE
        and -MAX_FIGURE < curve.peak_seconds < MAX_FIGURE
        and -MAX_FIGURE < curve.swing < MAX_FIGURE
        and 0 <= curve.level < MAX_FIGURE
        and 0 <= curve.noise < MAX_FIGURE
        and 0 <= curve.read_level < MAX_FIGURE
        and 0 <= curve.read_until_seconds < MAX_FIGURE
        and 0 <= curve.burst_share <= 1
        and all(0 <= value < MAX_FIGURE for value in curve.recorded)
    )


def _has_valid_resources(vm: VirtualMachine) -> bool:
    settings = vm.memory.settings
    scheduling = vm.scheduling
    sizes = (settings.startup_bytes, settings.least_bytes, settings.most_bytes, vm.assigned_bytes, vm.saved_bytes)
    return (
        all(0 <= size < MAX_FIGURE for size in sizes)
        and 0 <= settings.buffer_percent < MAX_FIGURE
        and 0 <= settings.weight < MAX_FIGURE
        and 0 < scheduling.weight < MAX_FIGURE
        and 0 <= scheduling.reserve_percent <= 100
        and 0 < scheduling.limit_percent <= 100
    )
