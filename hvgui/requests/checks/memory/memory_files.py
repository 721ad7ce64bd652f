"""The space that VMs need to start. Start, reset, restart, offline move, failover and the N-1 rule all ask this.

A VM's old memory file counts as free, and VMs that start together add up. A size that is only assumed refuses nothing.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import (
    ReadFault,
    VirtualMachine,
    VmState,
    configuration_file,
    file_bytes_at_boot,
    growth_at_start,
    reserves_memory_file,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, has_less_room, memory_file_place, room_limit
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.storage.space_checks import reserve_warnings
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES, without_room
from hvgui.requests.core.lack_of_room import LackOfSpace
from hvgui.requests.core.problems import Problem

_THIN_VOLUMES = StoragePlace()
"""Stands for all thin volumes, which take their space from one pool."""


def with_file_for_boot(cluster: Cluster, vm: VirtualMachine) -> VirtualMachine:
    """Return a failed VM whose restart begins. It takes its space now, so that the next VM can't count on that."""
    if vm.state is not VmState.CRITICAL:
        return vm
    return replace(vm, left_file_bytes=file_bytes_at_boot(cluster.profile, vm))


def start_room_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that a VM has the space to start, or to start again."""
    if lack := first_without_room(cluster, (vm,)):
        _, refusal = lack
        return (refusal,)
    place = memory_file_place(cluster, vm)
    growth_bytes = growth_at_start(cluster.profile, vm)
    if place is None or growth_bytes <= 0:
        return ()
    # Hyper-V starts a VM whatever that leaves of a system drive.
    return tuple(reserve_warnings(cluster, place, growth_bytes))


def first_without_room(
    cluster: Cluster, vms: Sequence[VirtualMachine], written_bytes: Mapping[StoragePlace, int] | None = None
) -> tuple[VirtualMachine, Problem] | None:
    """Return the first VM that lacks the space to start after those before it, and its refusal.

    `written_bytes`: what is written before the first one starts.
    """
    taken_bytes = dict(written_bytes or {})
    for vm in vms:
        was_paused = vm.read_fault is ReadFault.NO_ROOM
        if was_paused and (why := without_room(cluster, vm)):
            return vm, Problem("no-room", f"{vm.name} can't start because {why}.", "Free some space.")
        growth_bytes = growth_at_start(cluster.profile, vm)
        if growth_bytes <= 0 or source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
            continue
        place = memory_file_place(cluster, vm)
        if place is None:
            continue
        earlier_bytes = taken_bytes.get(place, 0)
        taken_bytes[place] = earlier_bytes + growth_bytes
        # Otherwise, turning it off and on would cure it by the space of its own file.
        needed_bytes = growth_bytes + (CRITICAL_FREE_BYTES if was_paused else 0)
        if has_less_room(cluster, place, earlier_bytes + needed_bytes):
            return vm, _refusal(cluster, vm, place, earlier_bytes + needed_bytes)
    return None


def _refusal(cluster: Cluster, vm: VirtualMachine, place: StoragePlace, needed_bytes: int) -> Problem:
    lack = f"{place.name_in(cluster)} has less than {format_bytes(needed_bytes)} free for its memory file"
    other = ", or change its automatic stop action" if cluster.profile.features.drain else ""
    text = f"{vm.name} can't start because {lack}."
    remedy = f"Free some space{other}."
    free_bytes = room_limit(cluster, place) or 0
    return LackOfSpace("no-room", text, remedy, place=place, needed_bytes=needed_bytes, free_bytes=free_bytes)


def vms_near_the_limit(cluster: Cluster, vms: Iterable[VirtualMachine], node_count: int) -> set[VmId]:
    """Return the running VMs among `vms` that may lack the space to restart, if so many of their nodes fail."""
    by_place = _growing_by_place(cluster, vms)
    sharing: defaultdict[StoragePlace, list[VirtualMachine]] = defaultdict(list)
    for place, growing in by_place.items():
        sharing[_source_of_space(cluster, place)] += growing
    most_bytes = {source: _most_growth_bytes(rivals, node_count) for source, rivals in sharing.items()}
    near = set[VmId]()
    for place, growing in by_place.items():
        if has_less_room(cluster, place, most_bytes[_source_of_space(cluster, place)]):
            near.update(vm.id for vm in growing)
    return near


def _growing_by_place(cluster: Cluster, vms: Iterable[VirtualMachine]) -> dict[StoragePlace, list[VirtualMachine]]:
    """Return the VMs whose memory files are smaller than at a start, by the place of these files."""
    by_place: defaultdict[StoragePlace, list[VirtualMachine]] = defaultdict(list)
    on_volumes = {volume: StoragePlace(volume) for volume in cluster.volumes}  # quicker than one for each VM
    for vm in vms:
        is_shrunk = 0 < vm.assigned_bytes < vm.memory.settings.startup_bytes
        if not is_shrunk or not reserves_memory_file(cluster.profile, vm):
            continue
        disk = configuration_file(vm)
        if disk is not None:
            place = StoragePlace.of(cluster, disk) if disk.volume is None else on_volumes[disk.volume]
            by_place[place].append(vm)
    return by_place


def _source_of_space(cluster: Cluster, place: StoragePlace) -> StoragePlace:
    if place.volume is not None and cluster.pool.thin_volume(cluster.volumes[place.volume].lun):
        return _THIN_VOLUMES
    return place


def _most_growth_bytes(vms: Iterable[VirtualMachine], node_count: int) -> int:
    """Return by how much the files of these VMs grow at most, if those of so many nodes restart."""
    by_node = Counter[int]()
    for vm in vms:
        by_node[vm.owner] += vm.memory.settings.startup_bytes - vm.assigned_bytes
    return sum(size_bytes for _, size_bytes in by_node.most_common(node_count))
