"""Plans where the files of several VMs go, for moves, copies and new disks.

Each goes to the volume with most to spare. If that costs a volume its margin or leaves a VM out, `placement_search.py`
looks for a better way: first within the margins, and then in all the room, or for Best for each until a volume
would be critically full.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from functools import partial
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size, room_limit
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.core.lack_of_room import LackOfSpace
from hvgui.requests.core.placement_search import NeededBytes, place_together
from hvgui.requests.migration.volume_evacuation import accessible_volumes, spare_bytes, spare_bytes_by_volume
from hvgui.requests.placing.shortage import TargetRoom, closest_miss, shortage_text

_UNLIMITED_BYTES = 1 << 62
"""The room of a place whose space wasn't read. A guess refuses nothing, and the request's check warns of it."""


class NewFiles(NamedTuple):
    """What one VM adds to the place that it gets."""

    name: str
    needed_bytes: Mapping[StoragePlace, int]
    """By each place that it may get. That is only one if the user has chosen it."""
    is_pinned: bool = False
    """Whether the user has chosen the place for this VM alone. It then comes before the others."""
    is_best_for_each: bool = False
    """Whether nobody has chosen the place. It's then left out rather than making a volume critically full."""


class PlannedPlace(NamedTuple):
    """Where a VM's files go. If they lack room, it's the place that comes closest."""

    place: StoragePlace
    lack: LackOfSpace | None = None
    """The refusal, which names the other VMs that have taken its room."""
    reason: str = ""
    """The refusal's sentence for the VM's row."""
    fits_anyway: bool = False
    """Whether the files only lack room below the mark of a critically full volume. The user may still choose it."""


def volumes_for_each(cluster: Cluster, nodes: Iterable[NodeId]) -> dict[NodeId, list[StoragePlace]]:
    """Return for each node the volumes among which Best for each chooses: they work, and their space is known."""
    volumes: Iterable[VolumeId] = spare_bytes_by_volume(cluster)
    return {node: list(map(StoragePlace, accessible_volumes(cluster, node, volumes))) for node in set(nodes)}


def plan_places[Key](
    cluster: Cluster, files: Mapping[Key, NewFiles], earlier: Mapping[Key, StoragePlace] | None = None
) -> dict[Key, PlannedPlace]:
    """Return the place of each VM that may get any. As few as possible lack room.

    A VM keeps its `earlier` place while no other assignment is better, so that targets don't follow each write.
    """
    places = dict.fromkeys(place for one in files.values() for place in one.needed_bytes)
    room = {place: _room_bytes(cluster, place) for place in places}
    spare = {place: min(room[place], _spare_bytes(cluster, place)) for place in places}
    earlier = earlier or {}

    pinned = {vm: one.needed_bytes for vm, one in files.items() if one.is_pinned}
    others = {vm: one.needed_bytes for vm, one in files.items() if one.needed_bytes and not one.is_pinned}
    is_best_for_each = any(one.is_best_for_each for one in files.values())
    kept_free = {place: _critical_bytes(cluster, place) if is_best_for_each else 0 for place in places}

    def place_others(beside: Mapping[Key, StoragePlace]) -> dict[Key, StoragePlace]:
        taken = _taken_bytes(files, beside)
        left = {place: room[place] - kept_free[place] - taken[place] for place in places}
        to_spare = {place: min(left[place], spare[place] - taken[place]) for place in places}
        return _place_with_margins(others, left, to_spare, earlier)

    placed_first = place_together(pinned, room, earlier)
    placed = placed_first | place_others(placed_first)
    if is_best_for_each and placed_first and len(placed) < len(pinned) + len(others):
        # A row that the user sends to a volume anyway takes its last part, and not the place of another row.
        unhindered = place_others({})
        taken = _taken_bytes(files, unhindered | placed_first)
        if len(unhindered | placed_first) > len(placed) and all(taken[place] <= room[place] for place in places):
            placed = placed_first | unhindered

    takers: dict[StoragePlace, list[NewFiles]] = {place: [] for place in places}
    for vm, one in files.items():
        if vm in placed:
            takers[placed[vm]].append(one)
    return {
        vm: PlannedPlace(placed[vm]) if vm in placed else _without_room(cluster, one, room, takers)
        for vm, one in files.items()
        if one.needed_bytes
    }


def _taken_bytes[Key](files: Mapping[Key, NewFiles], placed: Mapping[Key, StoragePlace]) -> Counter[StoragePlace]:
    taken = Counter[StoragePlace]()
    for vm, place in placed.items():
        taken[place] += files[vm].needed_bytes[place]
    return taken


def left_to_spare[Key](
    cluster: Cluster, files: Mapping[Key, NewFiles], planned: Mapping[Key, PlannedPlace]
) -> dict[StoragePlace, int]:
    """Return what each volume could still take after a plan, within its margin. That is where a cure can send a VM."""
    spare = {StoragePlace(volume): size for volume, size in spare_bytes_by_volume(cluster).items()}
    for vm, one in planned.items():
        if one.lack is None and one.place in spare:
            spare[one.place] -= files[vm].needed_bytes[one.place]
    return spare


def other_place_for(
    planned: PlannedPlace, needed_bytes: Mapping[StoragePlace, int], spare: Mapping[StoragePlace, int]
) -> StoragePlace | None:
    """Return the volume that the row of a VM without room offers. It's the planned one if that `fits_anyway`."""
    return planned.place if planned.fits_anyway else place_to_spare(needed_bytes, spare)


def place_to_spare(needed_bytes: Mapping[StoragePlace, int], spare: Mapping[StoragePlace, int]) -> StoragePlace | None:
    """Return the roomiest volume that can take a VM beside the other rows, and keeps its margin."""
    left = {place: spare[place] - size for place, size in needed_bytes.items() if size <= spare.get(place, -1)}
    return max(left, key=left.__getitem__, default=None)


def _place_with_margins[Key](
    needs: NeededBytes[Key, StoragePlace],
    room: Mapping[StoragePlace, int],
    spare: Mapping[StoragePlace, int],
    earlier: Mapping[Key, StoragePlace],
) -> dict[Key, StoragePlace]:
    wished = _in_turn(needs, room, spare, earlier)
    within_margins = place_together(needs, spare, wished)
    if len(within_margins) == len(needs):
        return within_margins
    # A VM that fits nowhere is no reason to give up the margins for the others.
    anyhow = place_together(needs, room, wished)
    return anyhow if len(anyhow) > len(within_margins) else within_margins


def _in_turn[Key](
    needs: NeededBytes[Key, StoragePlace],
    room: Mapping[StoragePlace, int],
    spare: Mapping[StoragePlace, int],
    earlier: Mapping[Key, StoragePlace],
) -> dict[Key, StoragePlace]:
    """Give each VM its earlier place, or else the one with most to spare."""
    taken = dict.fromkeys(room, 0)
    placed = {}
    for vm in sorted(needs, key=lambda vm: vm not in earlier):
        sizes = needs[vm]
        to_spare = {place: spare[place] - taken[place] for place in sizes if sizes[place] <= room[place] - taken[place]}
        if to_spare:
            is_kept = vm in earlier and earlier[vm] in to_spare
            placed[vm] = earlier[vm] if is_kept else max(to_spare, key=to_spare.__getitem__)
            taken[placed[vm]] += sizes[placed[vm]]
    return placed


def _without_room(
    cluster: Cluster, files: NewFiles, room: Mapping[StoragePlace, int], takers: Mapping[StoragePlace, list[NewFiles]]
) -> PlannedPlace:
    rooms = {}
    for place, needed_bytes in files.needed_bytes.items():
        taken_bytes = sum(other.needed_bytes[place] for other in takers[place])
        names = [other.name for other in takers[place]]
        rooms[place] = TargetRoom(place.name_in(cluster), needed_bytes, room[place], taken_bytes, names)
    to_spare = {place: one.free_bytes - one.taken_bytes - one.needed_bytes for place, one in rooms.items()}
    place = max(to_spare, key=to_spare.__getitem__)
    if files.is_best_for_each and to_spare[place] >= 0:
        return _critically_full(place, rooms[place], files.name)
    place = closest_miss(rooms)
    closest = rooms[place]
    describe = partial(shortage_text, closest, among="volume" if len(rooms) > 1 else "")
    text = describe(files.name)
    left_bytes = closest.free_bytes - closest.taken_bytes
    lack = LackOfSpace("no-room", text, needed_bytes=closest.needed_bytes, free_bytes=left_bytes, place=place)
    return PlannedPlace(place, lack, describe("It"))


def _critically_full(place: StoragePlace, room: TargetRoom, vm: str) -> PlannedPlace:
    text = f"needs {format_bytes(room.needed_bytes)}, which would make {room.name} critically full."
    left_bytes = room.free_bytes - room.taken_bytes
    lack = LackOfSpace("no-room", f"{vm} {text}", needed_bytes=room.needed_bytes, free_bytes=left_bytes, place=place)
    return PlannedPlace(place, lack, f"It {text}", fits_anyway=True)


def _critical_bytes(cluster: Cluster, place: StoragePlace) -> int:
    """Return the last part of a place's room, in which it's critically full."""
    size = place_size(cluster, place)
    return 0 if size is None else size.room_bytes - size.room_before_critical_bytes


def _room_bytes(cluster: Cluster, place: StoragePlace) -> int:
    limit_bytes = room_limit(cluster, place)
    return _UNLIMITED_BYTES if limit_bytes is None else limit_bytes


def _spare_bytes(cluster: Cluster, place: StoragePlace) -> int:
    if place.volume not in cluster.volumes:
        return _UNLIMITED_BYTES
    return spare_bytes(cluster, cluster.volumes[place.volume])
