"""Finds how fast volumes and drives have filled in the last two days, and whose files took the space.

A pace needs a gain on both days, so one large copy is none. A checkpoint's file only grows because its guest writes,
so one day of that is enough. `space_runway` decides whether a rise says more than the trend.
"""

from collections import Counter
from collections.abc import Sequence

from hvgui.cluster.records.watched_past import SpaceRise
from hvgui.exchange.recording.inventory_digests import InventoryDigest
from hvgui.exchange.recording.samples import DAY_MS

_MAX_UNEVENNESS = 2.0
"""The pace is at most this many times that of the slower day."""
_MOST = 0.5
_NEARLY_ALL = 0.8

_Writer = tuple[str, bool]
"""A VM, and whether its files are those of a checkpoint."""


def rises_of(digests: Sequence[InventoryDigest]) -> dict[str, SpaceRise]:
    """Return the rise of each place that has one. `digests`: two or three that are about a day apart, oldest first."""
    rises = {}
    for place in digests[-1].used_bytes:
        known = [digest for digest in digests if place in digest.used_bytes]
        found = filter(None, (_rise_of_two_days(known, place), _rise_of_checkpoints(known, place)))
        if rise := max(found, key=lambda rise: rise.bytes_per_day, default=None):
            rises[place] = rise
    return rises


def _rise_of_two_days(digests: Sequence[InventoryDigest], place: str) -> SpaceRise | None:
    if len(digests) < 3:
        return None
    first, middle, last = digests
    gains = [middle.used_bytes[place] - first.used_bytes[place], last.used_bytes[place] - middle.used_bytes[place]]
    # The copy of one VM can span both days.
    largest_arrival = max(_arrivals(first, last, place).values(), default=0)
    slower = min(gains[0] / _days(first, middle), gains[1] / _days(middle, last))
    if slower <= 0 or largest_arrival >= _NEARLY_ALL * sum(gains):
        return None
    days = _days(first, last)
    bytes_per_day = min(sum(gains) / days, _MAX_UNEVENNESS * slower)
    (vm, is_in_checkpoint), grown_bytes = (_growth(first, last, place).most_common(1) or [(("", False), 0)])[0]
    if grown_bytes < _MOST * bytes_per_day * days:
        return SpaceRise(bytes_per_day, days)
    return SpaceRise(bytes_per_day, days, vm, is_in_checkpoint)


def _rise_of_checkpoints(digests: Sequence[InventoryDigest], place: str) -> SpaceRise | None:
    if len(digests) < 2:
        return None
    before, last = digests[-2:]
    grown_bytes = Counter[str]()
    left_bytes = 0
    for path, file in last.files.items():
        earlier = before.files.get(path)
        if file.place == place and file.is_of_checkpoint and earlier and file.file_bytes > earlier.file_bytes:
            grown_bytes[file.vm] += file.file_bytes - earlier.file_bytes
            left_bytes += max(0, file.disk_bytes - file.file_bytes)
    gain = min(grown_bytes.total(), last.used_bytes[place] - before.used_bytes[place])
    if gain <= 0:
        return None
    days = _days(before, last)
    vm, _ = grown_bytes.most_common(1)[0]
    return SpaceRise(gain / days, days, vm, is_in_checkpoint=True, max_bytes=left_bytes)


def _days(earlier: InventoryDigest, later: InventoryDigest) -> float:
    return (later.time_ms - earlier.time_ms) / DAY_MS


def _arrivals(earlier: InventoryDigest, later: InventoryDigest, place: str) -> Counter[str]:
    """Return the size of the files of each VM that had none in a place before."""
    present = {file.vm for file in earlier.files.values() if file.place == place} | earlier.backed_up_vms
    arrived = Counter[str]()
    for file in later.files.values():
        if file.place == place and file.vm not in present:
            arrived[file.vm] += file.file_bytes
    return arrived


def _growth(earlier: InventoryDigest, later: InventoryDigest, place: str) -> Counter[_Writer]:
    """Return by how much the files of each VM have grown."""
    grown = Counter[_Writer]()
    for path, file in later.files.items():
        before = earlier.files.get(path)
        if file.place != place:
            continue
        if before is not None:
            grown[file.vm, file.is_of_checkpoint] += file.file_bytes - before.file_bytes
        elif file.is_of_checkpoint:  # Another new path may only be a file that a checkpoint had hidden.
            grown[file.vm, True] += file.file_bytes
    return grown
