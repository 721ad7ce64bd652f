"""The draft of Try the new drive: how much to propose, and whether a guest can write that."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, rating_of_share, room_before_critical
from hvgui.cluster.rules.vms.guest_drives import has_growing_file, roomiest_volume
from hvgui.cluster.rules.vms.guests import GuestDisk
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.drafts.draft import CheckedRequest, Draft, solve_first
from hvgui.requests.checks.storage.volume_choice import volume_option
from hvgui.requests.core.problems import blockers
from hvgui.requests.storage.guest_write import MIN_WRITE_BYTES, WriteInGuest

_PROPOSED_GIB = (5, 10, 20, 50)
_SECONDS_TO_WATCH = 15
_SHARE_OF_FREE_SPACE = 0.5
"""A proposal takes at most this much of the drive, and of the room for its file."""


def proposed_bytes(cluster: Cluster, seen: GuestDisk) -> int:
    """Return a round size that takes long enough to watch, and that neither fills the drive nor strains its volume."""
    san = san_of(cluster, seen.disk)
    watched_bytes = 0.0 if san is None else san.bytes_per_second * _SECONDS_TO_WATCH
    size_gib = next((size for size in _PROPOSED_GIB if size * GIB >= watched_bytes), _PROPOSED_GIB[-1])
    free_bytes = seen.contents.partitions[roomiest_volume(seen.contents)].free_bytes
    place = StoragePlace.of(cluster, seen.disk)
    room_bytes = room_before_critical(cluster, place)
    if has_growing_file(seen) and room_bytes is not None:
        free_bytes = min(free_bytes, room_bytes)
    size_bytes = min(size_gib * GIB, _SHARE_OF_FREE_SPACE * free_bytes)
    while has_growing_file(seen) and size_bytes >= 2 * GIB and _strains(cluster, place, round(size_bytes)):
        size_bytes /= 2
    unit_bytes = GIB if size_bytes >= GIB else MIB
    return max(MIN_WRITE_BYTES, round(size_bytes / unit_bytes) * unit_bytes)


def _strains(cluster: Cluster, place: StoragePlace, size_bytes: int) -> bool:
    """Return whether a write makes a place nearly full, or clearly shortens the time that it lasts."""
    before = volume_option(cluster, place, 0)
    after = volume_option(cluster, place, size_bytes)
    return after.shortens_runway or rating_of_share(after.share_after) is not rating_of_share(before.share_after)


def draft_of(cluster: Cluster, request: WriteInGuest) -> Draft:
    """Check a request."""
    checks = (CheckedRequest(request, request.check(cluster)),)
    if blockers(checks[0].problems):
        return Draft(checks=checks, obstacle=solve_first())
    return Draft(checks=checks, requests=(request,))
