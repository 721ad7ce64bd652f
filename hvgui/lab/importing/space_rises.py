"""Finds how fast volumes and drives have filled in the last two days, and whose files took the space.

A pace needs a gain on both days, so one large copy is none. A checkpoint's file only grows because its guest writes,
so one day of that is enough. A quiet weekend doesn't end a rise. `space_runway` decides
whether a rise says more than the trend.
"""

from calendar import SATURDAY
from collections import Counter
from collections.abc import Sequence
from datetime import UTC, datetime, tzinfo
from itertools import pairwise, starmap
from typing import NamedTuple

from hvgui.cluster.records.watched_past import SpaceRise
from hvgui.exchange.recording.inventory_digests import InventoryDigest
from hvgui.exchange.recording.samples import DAY_MS

_MAX_UNEVENNESS = 2.0
"""The pace is at most this many times that of the slower day."""
_MOST = 0.5
_NEARLY_ALL = 0.8

_Writer = tuple[str, bool]
"""A VM, and whether its files are those of a checkpoint."""


class _Day(NamedTuple):
    """Two readings that are about a day apart."""

    before: InventoryDigest
    after: InventoryDigest

    @property
    def days(self) -> float:
        return (self.after.time_ms - self.before.time_ms) / DAY_MS

    def gain_bytes(self, place: str) -> int:
        return self.after.used_bytes[place] - self.before.used_bytes[place]

    def is_of_weekend(self, zone: tzinfo) -> bool:
        middle_ms = (self.before.time_ms + self.after.time_ms) / 2
        return datetime.fromtimestamp(middle_ms / 1000, zone).weekday() >= SATURDAY


def rises_of(digests: Sequence[InventoryDigest], zone: tzinfo = UTC) -> dict[str, SpaceRise]:
    """Return the rise of each place whose pace is known, which may be 0. The digests are a day apart, oldest first."""
    rises = {}
    for place in digests[-1].used_bytes:
        days = list(starmap(_Day, pairwise(digest for digest in digests if place in digest.used_bytes)))
        found = [
            rise_of(chosen, place)
            for chosen in (days, _without_quiet_weekend(days, place, zone))
            for rise_of in (_rise_of_two_days, _rise_of_checkpoints)
        ]
        if rise := max(filter(None, found), key=lambda rise: rise.bytes_per_day, default=None):
            rises[place] = rise
        elif len(days) >= 2:
            rises[place] = SpaceRise(0.0, days[-2].days + days[-1].days)
    return rises


def _without_quiet_weekend(days: Sequence[_Day], place: str, zone: tzinfo) -> list[_Day]:
    """Return the working days. What they have added may go on after the weekend, unless it was cleaned up there."""
    working: list[_Day] = []
    for day in days:
        if not day.is_of_weekend(zone):
            working.append(day)
        elif working and -day.gain_bytes(place) > _MOST * working[-1].gain_bytes(place):
            working.clear()
    return working


def _rise_of_two_days(all_days: Sequence[_Day], place: str) -> SpaceRise | None:
    if len(all_days) < 2:
        return None
    two_days = all_days[-2:]
    first = two_days[0].before
    last = two_days[1].after
    gain_bytes = sum(day.gain_bytes(place) for day in two_days)
    # The copy of one VM can span both days.
    largest_arrival = max(_arrivals(first, last, place).values(), default=0)
    slower = min(day.gain_bytes(place) / day.days for day in two_days)
    if slower <= 0 or largest_arrival >= _NEARLY_ALL * gain_bytes:
        return None
    days = sum(day.days for day in two_days)
    bytes_per_day = min(gain_bytes / days, _MAX_UNEVENNESS * slower)
    (vm, is_in_checkpoint), grown_bytes = (_growth(first, last, place).most_common(1) or [(("", False), 0)])[0]
    if grown_bytes < _MOST * bytes_per_day * days:
        return SpaceRise(bytes_per_day, days)
    return SpaceRise(bytes_per_day, days, vm, is_in_checkpoint)


def _rise_of_checkpoints(all_days: Sequence[_Day], place: str) -> SpaceRise | None:
    if not all_days:
        return None
    day = all_days[-1]
    grown_bytes = Counter[str]()
    left_bytes = 0
    for path, file in day.after.files.items():
        earlier = day.before.files.get(path)
        if file.place == place and file.is_of_checkpoint and earlier and file.file_bytes > earlier.file_bytes:
            grown_bytes[file.vm] += file.file_bytes - earlier.file_bytes
            left_bytes += max(0, file.disk_bytes - file.file_bytes)
    gain = min(grown_bytes.total(), day.gain_bytes(place))
    if gain <= 0:
        return None
    vm, _ = grown_bytes.most_common(1)[0]
    return SpaceRise(gain / day.days, day.days, vm, is_in_checkpoint=True, max_bytes=left_bytes)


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
