"""What can run out on a standalone host, and how many more VMs fit: its memory and its drives decide."""

from collections.abc import Iterator
from datetime import date

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityResource, LimitedBy, NewVmSize, VmRoom
from hvgui.cluster.results.margin_limits import NEARLY_FULL
from hvgui.cluster.rules.knowledge.assumed_figures import MEMORY_IN_USE, rests_on_stand_in
from hvgui.cluster.rules.knowledge.capacity_needs import is_host_memory_known
from hvgui.cluster.rules.knowledge.gaps import gap_clause
from hvgui.cluster.rules.measurements import usage_history
from hvgui.cluster.rules.storage.space_runway import days_before_trend
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.vms.start_checks import guests_on, max_vcpus
from hvgui.requests.verdicts.host_statements import host_of, memory_doubts, places_with_disks, short_name, usable_room
from hvgui.requests.verdicts.vm_room import size_like


def _places(cluster: Cluster) -> list[StoragePlace]:
    """Return where new VMs would go: where the others are, or on any drive of a host that has none."""
    return places_with_disks(cluster) or [StoragePlace.on_drive(drive) for drive in cluster.node_drives.values()]


def host_resources(cluster: Cluster, question: CapacityQuestion, today: date) -> tuple[CapacityResource, ...]:
    """Return the host's memory, its drives together, and each of them."""
    blank = CapacityResource("volume", "", "", 0.0, 0.0, "Capacity", today, growth_percent=question.growth_percent)
    drives = list(_drive_resources(cluster, blank))
    together = replace(
        blank,
        kind="storage",
        name="storage",
        title="Used space of the drives",
        used=sum(drive.used for drive in drives),
        limit=sum(drive.limit for drive in drives),
        is_limit_known=bool(drives) and all(drive.is_limit_known for drive in drives),
        is_use_known=bool(drives) and all(drive.is_use_known for drive in drives),
    )
    return _memory_resource(cluster, blank), together, *(drive for drive in drives if drive.is_use_known)


def _memory_resource(cluster: Cluster, blank: CapacityResource) -> CapacityResource:
    host = host_of(cluster)
    gaps = memory_doubts(cluster)
    past = usage_history.memory_history(cluster.readings)
    return replace(
        blank,
        kind="memory",
        name="memory",
        title="Memory of running VMs",
        used=float(cluster.assigned_bytes_on(host.id)),
        limit=float(host.memory_for_vms_bytes),
        limit_title="Available to VMs",
        history=past.days,
        trend=past.trend,
        doubt=gap_clause(cluster, gaps[0]) if gaps else "",
        is_limit_known=is_host_memory_known(cluster, gaps),
        is_use_known=all(gap.topic in (Topic.NODE_MEMORY, Topic.HOST_RESERVE) for gap in gaps),
        is_assumed=rests_on_stand_in(cluster, None, Input.VM_MEMORY),
    )


def _drive_resources(cluster: Cluster, blank: CapacityResource) -> Iterator[CapacityResource]:
    for place in _places(cluster):
        name = short_name(cluster, place)
        named = replace(blank, name=name, title=f"Used space of {name}")
        size = place_size(cluster, place)
        if size is None:
            yield replace(named, is_limit_known=False, is_use_known=False)
        else:
            named = replace(named, days_before_trend=days_before_trend(cluster, place))
            yield replace(named, used=float(size.used_bytes), limit=float(size.size_bytes))


def host_room(cluster: Cluster, like: VmId | NewVmSize) -> VmRoom:
    """Return how many more VMs of one size a host can store and run."""
    model = None if isinstance(like, NewVmSize) else cluster.vms[like]
    size = like if isinstance(like, NewVmSize) else size_like(cluster.vms[like])
    count, limit, why = min(_counts(cluster, size), key=lambda bound: bound[0])
    is_known = True
    # Full drives leave no room, however much memory there is.
    if (gaps := memory_doubts(cluster)) and (count or limit is not LimitedBy.STORAGE):
        is_known = False
        count = 0
        why = f"It isn't known how much memory is free, because {gap_clause(cluster, gaps[0])}."
    return VmRoom(
        like=model.id if model else None,
        name=model.name if model else "",
        size=size,
        vms=count,
        limited_by=limit,
        why=why,
        obstacles=(),
        vms_once_fixed=count,
        limit_once_fixed=limit,
        is_exceeded=False,
        in_all=count,
        limit_in_all=limit,
        why_in_all=why,
        doubts=tuple(_space_doubts(cluster)) if size.disk_bytes else (),
        is_known=is_known,
        is_assumed=rests_on_stand_in(cluster, None, *MEMORY_IN_USE),
        is_size_assumed=model is not None and rests_on_stand_in(cluster, model, Input.VM_MEMORY, Input.DISK_SIZES),
    )


def _counts(cluster: Cluster, size: NewVmSize) -> Iterator[tuple[int, LimitedBy, str]]:
    """Yield how many VMs each limit allows, with a sentence on it."""
    host = host_of(cluster)
    if not host.is_up:
        yield 0, LimitedBy.OTHER, f"{host.name} isn't running."
    rooms = [_room_for_new_disks(cluster, place) for place in _places(cluster)]
    known_rooms = [room_bytes for room_bytes in rooms if room_bytes is not None]
    if size.disk_bytes and rooms and len(known_rooms) == len(rooms):
        why = f"Another {format_bytes(size.disk_bytes)} of disks would leave a drive nearly full."
        yield sum(room_bytes // size.disk_bytes for room_bytes in known_rooms), LimitedBy.STORAGE, why
    free_bytes = max(0, cluster.free_bytes_on(host.id))
    yield free_bytes // size.memory_bytes, LimitedBy.MEMORY, f"{format_bytes(free_bytes)} of memory is available."
    logical = cluster.logical_processors_of(host.id)
    if size.vcpus > logical:
        yield 0, LimitedBy.VCPUS, f"{host.name} has only {logical:,} logical processors."
    guests = guests_on(cluster, host.id)
    vcpu_limit = max_vcpus(cluster, host, guests)
    vcpus_left = max(0, vcpu_limit - sum(vm.vcpus for vm in guests))
    yield vcpus_left // size.vcpus, LimitedBy.VCPUS, f"{host.name} can run {vcpu_limit:,} virtual processors."
    vm_limit = cluster.profile.limits.running_vms_per_node
    yield max(0, vm_limit - len(guests)), LimitedBy.OTHER, f"{host.name} can run {vm_limit:,} VMs."


def _room_for_new_disks(cluster: Cluster, place: StoragePlace) -> int | None:
    """Return what a place can take before Health calls it nearly full. None: that isn't known."""
    room_bytes = usable_room(cluster, place)
    size = place_size(cluster, place)
    if room_bytes is None or size is None:
        return room_bytes
    return max(0, min(room_bytes, int(NEARLY_FULL * size.size_bytes) - size.used_bytes))


def _space_doubts(cluster: Cluster) -> Iterator[str]:
    places = _places(cluster)
    if unread := [place.name_in_sentence(cluster) for place in places if usable_room(cluster, place) is None]:
        yield f"the space of {list_names(unread)} wasn't read"
    elif not places:
        yield "the drives weren't read"


def host_room_sentence(room: VmRoom) -> str:
    """Return the room on a host as a sentence or two."""
    if not room.is_known:
        return f"It isn't known how many more VMs {room.kind} fit."
    if not room.vms:
        return f"{marked(f'No more VMs {room.kind} fit.', room.is_assumed)} {room.why}"
    count = room.number_text(room.vms).capitalize()
    fit = f"{count} more {plural(room.vms, 'VM', 'VMs')} {room.kind} {plural(room.vms, 'fits', 'fit')}"
    doubts = f", but {' and '.join(room.doubts)}" if room.doubts else ""
    return f"{marked(fit, room.is_assumed)}: {room.limit_text}{doubts}."
