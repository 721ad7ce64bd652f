"""Estimates how long live migrations and quick migrations take, without simulating them.

A live migration is the pre-copy of `precopy` without page positions. Each pass sends what was dirtied during the
previous one: the distinct pages of that much work (`dirty_pages`: min(W, r t) or W (1 - exp(-r t / W))). With the
HYPER_V rule, a pass sends its whole set, so the result is exactly that of `precopy`. With the THRESHOLD rule, where the
rest of a walk joins the next set, the two are assumed to overlap randomly.

A quick migration saves the memory to the shared disk and restores it on the target. All of it is blackout. Measured on
eight runs (`measured_quick_migrations.csv`): bytes / write rate + flush + bytes / read rate + about 0.1 s. The two
rates are those of the storage path, which others may use at the same time; so the engine takes `state_bytes` and the
fixed parts from here and lets flows decide the rest, and `blackout_seconds` is for an unshared path.
"""

from collections.abc import Sequence

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.vm_settings import GuestMemory, WritePattern
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import MigrationTimings, PassRule, StopRule
from hvgui.cluster.values.portable_math import expm1_each
from hvgui.cluster.values.units import PAGE_BYTES

Column = NDArray[np.float64]

_MAX_PASSES = 200
"""A migration that hasn't finished after this many passes never does. Its blackout is that of the last pass."""
_FILE_CACHE_SHARE = 0.5
"""Of the memory that a guest has touched but doesn't demand, the share that its file cache holds. An estimate."""


class Predicted(msgspec.Struct, frozen=True, eq=False):
    """The forecasts, with a row for each migration."""

    seconds: Column
    """From setup until the switches have learned the new port. Infinite if no network is available."""
    blackout_seconds: Column
    passes: Column
    sent_bytes: Column


class GuestMemoryColumns(msgspec.Struct, frozen=True, eq=False):
    """The memory of guests as a table: a row for each guest, a column for each region that it writes to."""

    first_bytes: Column
    """Bytes on the wire in the first pass, with zero pages at their reduced size."""
    size: Column
    rate: Column
    cyclic: NDArray[np.bool_]
    setup_seconds: Column | None = None
    """The time until copying begins, which grows with the memory. None: only the fixed part."""


def guests_of(
    memories: Sequence[GuestMemory], assigned_bytes: Sequence[int], timings: MigrationTimings
) -> GuestMemoryColumns:
    """Return the table for guests with this much memory. Regions beyond it are cut off."""
    # Guests of one kind share their record, so it's read only once.
    # They are keyed by the record's identity and the size, and each has its row and its record.
    kinds: dict[tuple[int, int], tuple[int, GuestMemory]] = {}
    rows = []
    for memory, assigned in zip(memories, assigned_bytes, strict=True):
        row, _ = kinds.setdefault((id(memory), assigned), (len(kinds), memory))
        rows.append(row)
    shape = (len(kinds), max((len(memory.regions) for _, memory in kinds.values()), default=0))
    first_pass_bytes = np.zeros(len(kinds))
    size = np.zeros(shape)
    rate = np.zeros(shape)
    cyclic = np.zeros(shape, dtype=np.bool_)
    setup_seconds = np.array([timings.setup_seconds_of(assigned) for _, assigned in kinds], dtype=np.float64)
    page_wire_bytes = float(PAGE_BYTES + timings.page_overhead_bytes)
    zero_page_bytes = float(timings.zero_page_bytes)
    busy_page_bytes = page_wire_bytes / timings.busy_compression
    idle_page_bytes = page_wire_bytes / timings.idle_compression
    for (_, assigned), (row, memory) in kinds.items():
        left = float(assigned)
        wire = 0.0
        for column, region in enumerate(memory.regions):
            taken = min(float(region.size_bytes), left)
            if taken <= 0.0:
                break
            left -= taken
            page = busy_page_bytes if region.write_bytes_per_second > 0.0 else idle_page_bytes
            wire += taken / PAGE_BYTES * (page + region.zero_share * (zero_page_bytes - page))
            size[row, column], rate[row, column] = taken, region.write_bytes_per_second
            cyclic[row, column] = region.pattern is WritePattern.CYCLIC
        zero_share = max(memory.cold_zero_share, timings.least_zero_share)
        first_pass_bytes[row] = wire + left / PAGE_BYTES * (
            idle_page_bytes + zero_share * (zero_page_bytes - idle_page_bytes)
        )
    kind = np.array(rows, dtype=np.int64)
    return GuestMemoryColumns(first_pass_bytes[kind], size[kind], rate[kind], cyclic[kind], setup_seconds[kind])


def dirtied_bytes(guests: GuestMemoryColumns, work_seconds: Column) -> Column:
    """Return how many distinct bytes each guest changes in a given time."""
    written = guests.rate * work_seconds[:, np.newaxis]
    size = np.maximum(guests.size, 1.0)
    spread = -size * expm1_each(-written / size)
    unique = np.where(guests.cyclic, np.minimum(guests.size, written), spread)
    total: Column = np.where(guests.size > 0.0, unique, 0.0).sum(axis=1)
    return total


def predicted(
    guests: GuestMemoryColumns,
    rule: PassRule,
    timings: MigrationTimings,
    bytes_per_second: Column,
    handover_seconds: Column | None = None,
) -> Predicted:
    """Return the forecasts of migrations with a constant speed and the usual load.

    `handover_seconds` is the storage handover time of each migration. It defaults to the profile's.
    """
    line = np.maximum(bytes_per_second, 0.0)
    if timings.stream_bytes_per_second > 0.0:
        line = np.minimum(line, timings.stream_bytes_per_second)
    cap = timings.bandwidth_cap_bytes_per_second
    speed = np.minimum(line, cap) if cap > 0.0 else line
    has_network = speed > 0.0
    copying = _CopyingPasses(guests, rule, timings, np.where(has_network, speed, 1.0))
    copying.run()
    rest = copying.rest * copying.wire_share
    in_flight = 0.0 if cap > 0.0 else float(timings.in_flight_bytes)
    blackout_bytes = rest + np.minimum(in_flight, copying.sent) + timings.device_state_bytes
    blackout_rate = timings.stop_line_bytes_per_second
    handover = timings.storage_handover_seconds if handover_seconds is None else handover_seconds
    fixed = timings.stop_seconds + timings.resume_seconds + timings.arp_seconds + handover
    blackout_speed = blackout_rate if blackout_rate > 0.0 else np.where(has_network, line, 1.0)
    blackout = fixed + blackout_bytes / blackout_speed
    setup_seconds = timings.setup_seconds if guests.setup_seconds is None else guests.setup_seconds
    seconds = setup_seconds + copying.seconds + blackout - np.minimum(in_flight, copying.sent) / copying.speed
    return Predicted(
        np.where(has_network, seconds, np.inf),
        np.where(has_network, blackout, np.inf),
        copying.passes,
        copying.sent + rest,
    )


class _CopyingPasses:
    """The copying passes of all migrations, calculated side by side."""

    def __init__(self, guests: GuestMemoryColumns, rule: PassRule, timings: MigrationTimings, speed: Column) -> None:
        rows = len(guests.first_bytes)
        self.guests = guests
        self.rule = rule
        self.timings = timings
        self.speed = speed
        self.seconds = np.zeros(rows)
        self.sent = np.zeros(rows)
        self.passes = np.zeros(rows)
        self.rest = np.zeros(rows)
        self.wire_share = (PAGE_BYTES + timings.page_overhead_bytes) / PAGE_BYTES / timings.busy_compression
        """Bytes on the wire per byte of written memory."""
        self._threshold = speed * rule.blackout_target_seconds * timings.busy_compression

    def run(self) -> None:
        """Calculate passes until every migration has reached its switchover."""
        wire = self.guests.first_bytes.copy()
        # Idle pages compress better than written ones, which doesn't make the memory smaller.
        size = wire / self.wire_share * (self.timings.idle_compression / self.timings.busy_compression)
        is_copying = np.ones(len(wire), dtype=np.bool_)
        limit = min(self.rule.max_passes or _MAX_PASSES, _MAX_PASSES)
        for number in range(1, limit + 1):
            rest = self._pass(wire, is_copying, first=number == 1)
            ends = rest < np.maximum(float(PAGE_BYTES), self._threshold)
            if self.rule.stop is StopRule.HYPER_V:
                ends |= rest > self.rule.not_shrinking_ratio * size
            self.rest = np.where(is_copying, rest, self.rest)
            is_copying &= ~ends
            if not is_copying.any():
                return
            size, wire = rest, rest * self.wire_share

    def _pass(self, wire: Column, is_copying: NDArray[np.bool_], *, first: bool) -> Column:
        """Calculate one pass, and return the memory that changed during it."""
        unsent = np.zeros(len(wire))
        if self.rule.stop is not StopRule.HYPER_V:
            unsent = np.minimum(self._threshold * self.wire_share, wire)
        carried = wire - unsent
        span = carried / self.speed + (0.0 if first else self.timings.sync_seconds)
        dirtied = dirtied_bytes(self.guests, span)
        left = unsent / self.wire_share
        overlap = dirtied * left / np.maximum(wire / self.wire_share, 1.0)
        self.seconds += np.where(is_copying, span, 0.0)
        self.sent += np.where(is_copying, carried, 0.0)
        self.passes += is_copying
        rest: Column = left + dirtied - np.minimum(overlap, left)
        return rest


class QuickPlan(msgspec.Struct, frozen=True):
    """The steps of a quick migration, during which the VM is unavailable."""

    state_bytes: int
    """Written by the source, then read by the target: see `saved_memory_bytes`, and the device state."""
    flush_seconds: float
    owner_change_seconds: float
    """Moving the cluster group, or 0 where the disk stays where it is (a Cluster Shared Volume)."""
    fixed_seconds: float

    def blackout_seconds(self, write_bytes_per_second: float, read_bytes_per_second: float) -> float:
        """Return how long the VM is unavailable at constant speeds."""
        moving = self.state_bytes / write_bytes_per_second + self.state_bytes / read_bytes_per_second
        return moving + self.flush_seconds + self.owner_change_seconds + self.fixed_seconds


def saved_memory_bytes(vm: VirtualMachine, timings: MigrationTimings) -> int:
    """Return how much of a VM's memory is written when it's saved: what is in use, and a part of the rest.

    It only depends on what a saved VM keeps, so that as much is read as was written.
    """
    memory_bytes = vm.memory_bytes
    settings = vm.memory.settings
    if settings.dynamic and memory_bytes > max(settings.least_bytes, settings.startup_bytes):
        return memory_bytes  # It has only got that much because it uses it.
    region_bytes = min(memory_bytes, sum(region.size_bytes for region in vm.memory.regions))
    touched_bytes = memory_bytes - (memory_bytes - region_bytes) * vm.memory.cold_zero_share
    demand_bytes = min(touched_bytes, vm.load.memory.usual * settings.startup_bytes)
    used_bytes = demand_bytes + _FILE_CACHE_SHARE * (touched_bytes - demand_bytes)
    return round(memory_bytes - (memory_bytes - used_bytes) * (1.0 - timings.unused_memory_share))


def plan_quick(assigned_bytes: int, timings: MigrationTimings, *, moves_owner: bool) -> QuickPlan:
    """Return the steps for saving this much memory. `moves_owner`: the VM's disk isn't on a shared volume."""
    return QuickPlan(
        state_bytes=assigned_bytes + timings.device_state_bytes,
        flush_seconds=timings.quick_flush_seconds,
        owner_change_seconds=timings.lun_move_seconds if moves_owner else 0.0,
        fixed_seconds=timings.quick_fixed_seconds,
    )
