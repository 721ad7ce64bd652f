"""Builds a performance history from a recording: a week by the hour, and a year by the day.

Windows itself keeps such a history only with Storage Spaces Direct.

The series have the names and units of Windows' performance history, so that an import reads both in the same way.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import WEEK_HOURS
from hvgui.exchange.inventory.history.measurements import MIN_HOURS, OWN_CPU_SERIES, Series, Values
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.condensing import CONDENSED_MS
from hvgui.exchange.recording.histories import columns_of
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import RowKind
from hvgui.exchange.recording.samples import (
    DAY_MS,
    HOUR_MS,
    NODE_CPU,
    NODE_GUEST_MEMORY,
    NODE_PRECISION,
    VM_ASSIGNED,
    VM_CPU,
    VM_DEMAND,
    VM_DISK,
    VM_IOPS,
    VM_PRECISION,
    Sample,
)

_DAY_HOURS = 24
_MIN_MEMORY_HOURS = 6
"""The hours needed for a day's average of memory, which changes little. That of processors needs `MIN_HOURS`."""


def recorded_series(recording: Recording, until_ms: int) -> tuple[Series, ...]:
    """Return the history of the whole hours up to a moment. What wasn't recorded is a gap.

    It goes by the computer's clock, as the inventory does, so that each load stays at its time of day.
    """
    clocks = recording.clock_history()
    hour_ms = until_ms - until_ms % HOUR_MS
    end_ms = hour_ms + _whole_hours_ms(clocks.at(until_ms).ahead_ms)
    week_ms = end_ms - WEEK_HOURS * HOUR_MS
    week = _hourly_averages(recording, clocks, range(week_ms, end_ms), hour_ms, with_vms=True)
    earlier = _hourly_averages(recording, clocks, range(end_ms - CONDENSED_MS, week_ms), hour_ms, with_vms=False)
    series: list[Series] = []
    if week:
        series += _hourly_series(week, week_ms)
    if week or earlier:
        sizes = {clocks.computer_ms(time_ms): known for time_ms, known in recording.volume_sizes()}
        series += _daily_series([*earlier, *week], sorted(sizes.items()))
    return tuple(series)


def _hourly_averages(
    recording: Recording, clocks: ClockHistory, span_ms: range, until_ms: int, *, with_vms: bool
) -> list[Sample]:
    """Return the averages in a span of the computer's clock. Of an hour that it has shown twice, the later counts."""
    by_hour = {}
    for from_ms, to_ms, setting in clocks.spans():
        ahead_ms = _whole_hours_ms(setting.ahead_ms)
        first_ms = max(from_ms, span_ms.start - ahead_ms)
        last_ms = min(to_ms, until_ms, span_ms.stop - ahead_ms) - 1
        for sample in recording.averages(RowKind.HOUR, first_ms, last_ms, with_vms=with_vms):
            by_hour[sample.time_ms + ahead_ms] = sample
    return [replace(by_hour[time_ms], time_ms=time_ms) for time_ms in sorted(by_hour)]


def _whole_hours_ms(span_ms: int) -> int:
    return round(span_ms / HOUR_MS) * HOUR_MS


def _series(name: str, subject: str, start_ms: int, step_ms: int, values: Values) -> Iterator[Series]:
    if not np.isnan(values).all():
        start = datetime.fromtimestamp(start_ms / 1000, UTC)
        yield Series(name.lower(), subject.lower(), start, step_ms / 1000, values)


class _HourGrid:
    """Spreads the values of samples over an array with one slot for each hour. Hours without a sample are NaN."""

    def __init__(self, samples: Sequence[Sample], start_ms: int, count: int) -> None:
        self._hour_indexes = np.array([(sample.time_ms - start_ms) // HOUR_MS for sample in samples])
        self._count = count

    def of(self, values: Sequence[float] | np.ndarray) -> Values:
        hours = np.full(self._count, np.nan)
        hours[self._hour_indexes] = values
        return hours

    def by_day(self, values: Sequence[float] | np.ndarray, min_hours: int) -> Values:
        days = self.of(values).reshape(-1, _DAY_HOURS)
        counts = np.count_nonzero(~np.isnan(days), axis=1)
        return np.where(counts >= min_hours, np.nansum(days, axis=1) / np.maximum(counts, 1), np.nan)


def _hourly_series(samples: Sequence[Sample], start_ms: int) -> Iterator[Series]:
    hours = _HourGrid(samples, start_ms, WEEK_HOURS)
    nodes = columns_of([(sample.nodes, sample.node_loads) for sample in samples], NODE_PRECISION.rows)
    for node, share in nodes[NODE_CPU].items():
        yield from _series("ClusterNode.Cpu.Usage", node, start_ms, HOUR_MS, 100.0 * hours.of(share))
    vms = columns_of([(sample.vms, sample.vm_loads) for sample in samples], VM_PRECISION.rows)
    for vm in vms[VM_CPU]:
        cpu, assigned, demand, disk, iops = (
            hours.of(vms[kind][vm]) for kind in (VM_CPU, VM_ASSIGNED, VM_DEMAND, VM_DISK, VM_IOPS)
        )
        by_name = {
            OWN_CPU_SERIES: 100.0 * cpu,
            "VM.Memory.Assigned": assigned,
            "VM.Memory.Pressure": 100.0 * demand / np.where(assigned > 0, assigned, np.nan),
            "VHD.Throughput.Total": disk,
            "VHD.IOPS.Total": iops,
        }
        for name, values in by_name.items():
            yield from _series(name, vm, start_ms, HOUR_MS, values)


def _daily_series(samples: Sequence[Sample], sizes: Sequence[tuple[int, dict[str, int]]]) -> Iterator[Series]:
    start_ms = samples[0].time_ms - samples[0].time_ms % DAY_MS
    hours = _HourGrid(samples, start_ms, _DAY_HOURS * ((samples[-1].time_ms - start_ms) // DAY_MS + 1))
    nodes = columns_of([(sample.nodes, sample.node_loads) for sample in samples], NODE_PRECISION.rows)
    # Capacity adds the nodes up. A node without a value only counts as empty if all VMs are known to be elsewhere.
    for name, kind, factor, min_hours in (
        ("ClusterNode.Cpu.Usage", NODE_CPU, 100.0, MIN_HOURS),
        ("ClusterNode.Memory.Usage.Guest", NODE_GUEST_MEMORY, 1.0, _MIN_MEMORY_HOURS),
    ):
        is_complete = ~np.isnan([sample.totals[VM_ASSIGNED, 0] for sample in samples])
        for guests, load in zip(nodes[NODE_GUEST_MEMORY].values(), nodes[kind].values(), strict=True):
            is_complete &= ~(np.isnan(load) & (guests > 0))
        for node, load in nodes[kind].items():
            days = hours.by_day(np.where(is_complete, factor * np.nan_to_num(load), np.nan), min_hours)
            yield from _series(name, node, start_ms, DAY_MS, days)
    (free,) = columns_of([(sample.volumes, sample.free_bytes) for sample in samples], 1)
    # An hour has the sizes that were read in its first half or earlier, or else the first ones.
    middles = [sample.time_ms + HOUR_MS // 2 for sample in samples]
    read_before = np.maximum(np.searchsorted([time_ms for time_ms, _ in sizes], middles, "right") - 1, 0)
    for volume, free_bytes in free.items():
        yield from _series("Volume.Size.Available", volume, start_ms, DAY_MS, hours.by_day(free_bytes, 1))
        if sizes:
            size_bytes = np.array([known.get(volume.lower(), np.nan) for _, known in sizes])[read_before]
            days = hours.by_day(np.where(np.isnan(free_bytes), np.nan, size_bytes), 1)
            yield from _series("Volume.Size.Total", volume, start_ms, DAY_MS, days)
