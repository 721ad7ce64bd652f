"""Checks of storage: free space for growing disks, and which VMs would lose their disks in a failure."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, Lun, San, StoragePath, VirtualDisk, Volume, VolumeState
from hvgui.cluster.records.vms import ReadFault, VirtualMachine, reserves_memory_file
from hvgui.cluster.rules.effects import Effect, stopping
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import vms_needing_lun, vms_needing_volume
from hvgui.cluster.rules.storage.storage_access import (
    Access,
    disk_access,
    is_working,
    needed_disks,
    path_is_up,
    reaches_lun,
    slow_san,
)
from hvgui.cluster.rules.storage.thin_volumes import is_limited_by_pool
from hvgui.cluster.rules.storage.volume_space import StoragePlace, has_less_room, memory_file_place, room_limit
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import MIB, format_bytes, format_seconds
from hvgui.requests.checks.migration.host_rules import device_problems
from hvgui.requests.checks.storage.lost_folders import folder_loss_warnings, lost_folder_problems
from hvgui.requests.core.problems import Problem, space_warning, vm_names, warning
lazy from hvgui.requests.checks.storage.space_checks import (
    read_again,
    reserve_warnings,
    shortage,
    unread_space_warnings,
)

CRITICAL_FREE_BYTES = 200 * MIB
"""With less free space than this, Hyper-V up to 2012 R2 pauses the VMs whose disks grow on the volume."""
BLOCK_BYTES = 32 * MIB
"""The increment by which a dynamic VHDX grows."""
LOW_SHARE = 0.1
"""A volume or LUN with less than this share free causes a warning."""
GROWING = (DiskKind.DYNAMIC, DiskKind.DIFFERENCING)

DISK_TIMEOUT_SECONDS = 60.0
"""How long a guest waits for its disk before it gives up: Windows' TimeOutValue as clusters set it."""
MANUAL_START_SECONDS = 1800.0
MANUAL_START_FROM = 12
"""On Windows Server 2025, Hyper-V gives up starting the VMs of a Cluster Shared Volume that is offline for this long
(Microsoft, "Cluster Shared Volume goes offline after a node or storage component goes offline during active I/O")."""


# Free space


def full_storage(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return why a lack of space keeps the VM paused, as a clause, or an empty string.

    From 2012 R2 on, that lasts until the VM is resumed.
    """
    if vm.lacks_room:
        return without_room(cluster, vm) or "its disks had no room to grow"
    if not cluster.profile.failures.full_volume_pauses_all:
        return ""
    place = _place_below(cluster, vm, CRITICAL_FREE_BYTES)
    if place:
        return f"{place} has less than {format_bytes(CRITICAL_FREE_BYTES)} of free space"
    return ""


def without_room(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return where a disk of the VM has no space to grow, as a sentence fragment. Empty if all have space."""
    place = _place_below(cluster, vm, _bytes_to_continue(cluster, vm))
    return f"{place} has no room for its disks to grow" if place else ""


def full_place(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the name of the place or pool that is too full for a paused VM to run. Empty if there is none."""
    if cluster.profile.failures.full_volume_pauses_all:
        return _place_below(cluster, vm, CRITICAL_FREE_BYTES)
    if vm.lacks_room:
        return _place_below(cluster, vm, _bytes_to_continue(cluster, vm))
    return ""


def _bytes_to_continue(cluster: Cluster, vm: VirtualMachine) -> int:
    """Return the free space that a paused VM needs. A real one was paused although a few blocks may have been left."""
    pauses_early = vm.lacks_room and cluster.profile.failures.full_volume_pauses_all
    return CRITICAL_FREE_BYTES if pauses_early or vm.read_fault is ReadFault.NO_ROOM else BLOCK_BYTES


def remedy_for_lack_of_room(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return what gets a VM running that was paused for lack of space. The space may be there by now."""
    if without_room(cluster, vm):
        return "Free some space, then resume the virtual machine."
    return "There is enough space again. Resume the virtual machine."


def _place_below(cluster: Cluster, vm: VirtualMachine, least_bytes: int) -> str:
    """Return the name of a place with less than `least_bytes` free, where a disk of the VM can still grow."""
    for disk in vm.disks:
        if disk.kind not in GROWING or disk.file_bytes >= disk.size_bytes:
            continue
        place = StoragePlace.of(cluster, disk)
        if not has_less_room(cluster, place, least_bytes):
            continue
        if disk.volume is not None and is_limited_by_pool(cluster, cluster.volumes[disk.volume]):
            return f"the pool of {place.name_in(cluster)}"
        return place.name_in(cluster)
    return ""


def save_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that a VM can be saved: it uses no device of its node, and its memory file can be written."""
    storage = lost_folder_problems(cluster, vm) or save_room_problems(cluster, vm)
    return (*device_problems(cluster, vm), *storage)


def save_room_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that there is room to save a VM that hasn't reserved any."""
    place = memory_file_place(cluster, vm)
    if place is None or reserves_memory_file(cluster.profile, vm):
        return ()
    if lack := shortage(cluster, place, vm.memory_bytes):
        size = format_bytes(vm.memory_bytes)
        text = f"{vm.name} can't be saved because {lack.name} has less than {size} free for its memory file."
        return (lack.refusal(text, "Free some space."),)
    return (
        *reserve_warnings(cluster, place, vm.memory_bytes),
        *unread_space_warnings(cluster, place, 0, f"the memory of {vm.name} fits", read_again(cluster)),
    )


def bytes_to_save(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Counter[StoragePlace]:
    """Return how much saving VMs is known to write in each place."""
    sizes = Counter[StoragePlace]()
    for vm in vms:
        if reserves_memory_file(cluster.profile, vm) or source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
            continue
        place = memory_file_place(cluster, vm)
        if place is not None:
            sizes[place] += vm.assigned_bytes
    return sizes


def joint_save_problems(cluster: Cluster, vms: Sequence[VirtualMachine]) -> tuple[Problem, ...]:
    """Check that there is room to save VMs in the same moment."""
    for place, needed_bytes in bytes_to_save(cluster, vms).items():
        if lack := shortage(cluster, place, needed_bytes):
            names = list_names([vm.name for vm in vms])
            text = f"Saving {names} takes {lack.needed} on {lack.name}, which has {lack.free} free."
            return (lack.refusal(text, "Free some space."),)
    return ()


def save_room_warnings(
    cluster: Cluster, vms: Iterable[VirtualMachine], other_bytes: Mapping[StoragePlace, int] | None = None
) -> Iterator[Problem]:
    """Warn if the VMs that a larger job saves may not fit together, and beside what else that job writes."""
    also_written = Counter(other_bytes)
    for place, saved_bytes in bytes_to_save(cluster, vms).items():
        needed_bytes = saved_bytes + also_written[place]
        if lack := shortage(cluster, place, needed_bytes):
            text = f"Saving the virtual machines can take {lack.needed} on {lack.name}, which has {lack.free} free."
            yield space_warning(
                cluster, place, lack.with_reserve(text), "Free some space there, or shut them down first."
            )
        else:
            yield from reserve_warnings(cluster, place, needed_bytes)
            yield from unread_space_warnings(cluster, place, 0, "the saved memory fits", read_again(cluster))


def memory_file_room(cluster: Cluster, vm: VirtualMachine) -> tuple[str, int] | None:
    """Return where a running VM's memory file is, and how much Dynamic Memory can add to it. None: no limit."""
    place = memory_file_place(cluster, vm)
    if place is None or not reserves_memory_file(cluster.profile, vm):
        return None
    free_bytes = room_limit(cluster, place)
    if free_bytes is None:
        return None
    # The margin is an estimate. Without it, growing memory would pause the VMs of the volume.
    return place.name_in(cluster), max(0, free_bytes - CRITICAL_FREE_BYTES)


# Slow storage and lost access


def slow_storage_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Warn if the storage of a VM responds so slowly that everything takes longer."""
    san = slow_san(cluster, vm.disks)
    if san is None:
        return ()
    text = f"{san.name}, which stores {vm.name}, takes {format_seconds(san.latency_seconds)} for each operation."
    return (
        warning(
            "slow-storage",
            f"{text} This takes longer than usual.",
            "Fix the latency of the storage first.",
            subject=vm.name,
        ),
    )


def manual_start_note(cluster: Cluster) -> str:
    """Return the sentence on VMs whose volume stays offline for long, if it applies to the release."""
    if cluster.profile.functional_level < MANUAL_START_FROM:
        return ""
    return f"After {format_seconds(MANUAL_START_SECONDS)} without their volume, VMs may have to be started by hand."


def storage_pause_seconds(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return how long a VM without access to its disks stays paused before it fails.

    From 2016 on its guest doesn't notice the pause. Before, or if the VM is set not to pause, its guest fails.
    """
    if not cluster.profile.failures.isolates:
        return cluster.profile.failures.storage_pause_seconds
    if vm.storage_pause_seconds is None:
        return cluster.profile.failures.storage_pause_seconds
    return vm.storage_pause_seconds or DISK_TIMEOUT_SECONDS


def pauses_without_storage(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the VM is paused when it loses its disks. From 2016 on that can be turned off."""
    return not cluster.profile.failures.isolates or vm.storage_pause_seconds != 0.0


def vms_on_san(cluster: Cluster, san: SanId) -> tuple[VmId, ...]:
    """Return the VMs that need a file on any LUN of a SAN, by ID."""
    return tuple(sorted({vm for lun in cluster.luns.values() if lun.san == san for vm in vms_above(cluster, lun.id)}))


def vms_above(cluster: Cluster, lun: LunId) -> tuple[VmId, ...]:
    """Return the VMs that need a file on a LUN, or on its Cluster Shared Volume, by ID."""
    vms = set(vms_needing_lun(cluster, lun))
    for volume in cluster.volumes.values():
        if volume.lun == lun:
            vms.update(vms_needing_volume(cluster, volume.id))
    return tuple(sorted(vms))


def worst_access(cluster: Cluster, vm: VirtualMachine) -> Access:
    """Return the worst access that the VM's owner has to any of the VM's required disks."""
    order = (Access.DIRECT, Access.REDIRECTED, Access.WAITING, Access.NONE)
    ways = (disk_access(cluster, vm.owner, disk) for disk in needed_disks(cluster, vm))
    return max(ways, key=order.index, default=Access.DIRECT)


def lost_disk(cluster: Cluster, node: NodeId, disk: VirtualDisk) -> str:
    """Return why a node can't access a disk, as a sentence fragment. Empty: it can."""
    if disk_access(cluster, node, disk).is_there:
        return ""
    if disk.volume is not None:
        volume = cluster.volumes[disk.volume]
        if volume.state is VolumeState.OFFLINE:
            return f"{volume.name} is offline"
        if volume.state is VolumeState.MAINTENANCE:
            return f"{volume.name} is in maintenance mode"
        return _lost_lun(cluster, node, volume.lun, volume.name)
    if disk.lun is not None:
        return _lost_lun(cluster, node, disk.lun, cluster.luns[disk.lun].name)
    return f"{disk.name} is on a local disk of another node"


def _lost_lun(cluster: Cluster, node: NodeId, lun_id: LunId, name: str) -> str:
    lun = cluster.luns[lun_id]
    where = cluster.nodes[node].name
    if cluster.nodes[node].isolated_since_ns is not None:
        return f"{where} is isolated and can't access {name}"
    if not cluster.sans[lun.san].up:
        return f"{cluster.sans[lun.san].name}, which contains {name}, has failed"
    if not lun.up and cluster.pool.is_san(lun.san):
        return f"{name} is offline"
    if not lun.up:
        failed = lun.name if name == lun.name else f"{lun.name}, which contains {name},"
        return f"{failed} has failed"
    if not path_is_up(cluster, node, lun.san):
        return f"{where} has lost its path to {cluster.sans[lun.san].name}, which contains {name}"
    return f"{where} can't access {name}"


def changed_access(
    cluster: Cluster, vms: tuple[VmId, ...], *records: San | Lun | StoragePath | Volume
) -> dict[Access, tuple[VmId, ...]]:
    """Return the VMs in memory whose access to storage would change if the cluster's records were changed like this."""
    changed = _with_records(cluster, records)
    vms_by_access: dict[Access, list[VmId]] = {}
    # Thousands of VMs share a few nodes and volumes, so each path is checked only once.
    access_by_path: dict[object, tuple[Access, Access]] = {}
    for vm in vms:
        machine = cluster.vms[vm]
        if not machine.state.holds_memory:
            continue
        path = (machine.owner, *((disk.volume, disk.lun, disk.local_node) for disk in needed_disks(cluster, machine)))
        if path not in access_by_path:
            access_by_path[path] = worst_access(cluster, machine), worst_access(changed, machine)
        before, after = access_by_path[path]
        if after is not before:
            vms_by_access.setdefault(after, []).append(vm)
    return {access: tuple(names) for access, names in vms_by_access.items()}


def _with_records(cluster: Cluster, records: tuple[San | Lun | StoragePath | Volume, ...]) -> Cluster:
    changed = cluster.fork()
    for record in records:
        changed.put(record)
    _reassign_coordinators(changed)
    return changed


def _losing_shared_disks(before: Cluster, after: Cluster, vms: tuple[VmId, ...]) -> tuple[VmId, ...]:
    """Return the running VMs from which a shared disk is detached."""
    if not before.profile.failures.isolates:
        return ()
    losing = []
    for vm_id in vms:
        vm = before.vms[vm_id]
        if not vm.is_running:
            continue
        reachable = [disk for disk in vm.disks if disk.shared and disk_access(before, vm.owner, disk).is_there]
        if any(not disk_access(after, vm.owner, disk).is_there for disk in reachable):
            losing.append(vm.id)
    return tuple(losing)


def _reassign_coordinators(cluster: Cluster) -> None:
    """Replace coordinators that have lost access to their volumes, as the cluster would do a moment later."""
    for volume in list(cluster.volumes.values()):
        lun = cluster.luns[volume.lun]
        # The coordinator first: hundreds of volumes with dozens of nodes are checked at each click on one of them.
        candidates = (
            node
            for node in (volume.coordinator, *cluster.nodes)
            if is_working(cluster, node) and reaches_lun(cluster, node, lun)
        )
        coordinator = next(candidates, volume.coordinator)
        if coordinator != volume.coordinator:
            cluster.put(replace(volume, coordinator=coordinator, moving_to=None))


def loss_warnings(
    cluster: Cluster, vms: tuple[VmId, ...], *records: San | Lun | StoragePath | Volume
) -> tuple[Problem, ...]:
    """Warn before a failure of storage: which VMs would pause, and which would use redirected access."""
    changed = changed_access(cluster, vms, *records)
    problems = []
    if lost := changed.get(Access.NONE):
        text = f"{vm_names(cluster, lost)} will lose access to {plural(len(lost), 'its', 'their')} disks."
        longest = _duration_text(min(storage_pause_seconds(cluster, cluster.vms[vm]) for vm in lost))
        consequence = (
            "Virtual machines that lose access to a disk pause immediately, and fail if access isn't restored within "
            f"{longest}."
        )
        problems.append(
            warning(
                "vms-stop",
                text,
                f"{consequence} {manual_start_note(cluster)}".rstrip(),
                subject=vm_names(cluster, lost),
            )
        )
    after = _with_records(cluster, records)
    paused = set(changed.get(Access.NONE, ()))
    problems += folder_loss_warnings(cluster, after, [vm for vm in vms if vm not in paused])
    sharing = _losing_shared_disks(cluster, after, vms)
    if sharing := tuple(vm for vm in sharing if vm not in paused):
        text = f"A shared disk will be detached from {vm_names(cluster, sharing)}."
        consequence = "Virtual machines keep running without a shared disk, and Hyper-V checks for it every 10 minutes."
        problems.append(warning("shared-disks-lost", text, consequence, subject=vm_names(cluster, sharing)))
    if slower := changed.get(Access.REDIRECTED):
        text = f"{vm_names(cluster, slower)} will use redirected access through the coordinator, which is slower."
        problems.append(warning("redirected", text, subject=vm_names(cluster, slower)))
    return tuple(problems)


def losing_storage(cluster: Cluster, vms: tuple[VmId, ...], failed: San | Lun | StoragePath) -> list[Effect]:
    """Return the effects of a failure of storage. The VMs that lose their disks may have to start again."""
    lost = changed_access(cluster, vms, failed).get(Access.NONE, ())
    return stopping([cluster.vms[vm] for vm in lost])


def _duration_text(seconds: float) -> str:
    if seconds <= DISK_TIMEOUT_SECONDS:
        return f"{seconds:.0f} seconds"
    return format_seconds(seconds)
