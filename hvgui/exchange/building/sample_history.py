"""A made-up year of performance history for a sample, so that Capacity has something to extrapolate."""

from collections.abc import Iterator
from datetime import date, timedelta
from random import Random

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import DailySeries, Readings, daily_series

_DAYS = 365
# What was added in the year, as a share of today's use.
_MEMORY_GROWTH = 0.36
_CPU_GROWTH = 0.28
_VOLUME_GROWTH = 0.55
# How far a day can be from the trend, as a share of today's use.
_MEMORY_NOISE = 0.02
_CPU_NOISE = 0.08
_VOLUME_NOISE = 0.01
_SATURDAY = 5
_WEEKEND_CPU = 0.7
"""The processor load of a weekend, as a share of a working day's."""


def made_up_history(record: ClusterRecord, today: date, random: Random) -> Readings:
    """Return daily series that grow steadily, and end at what the cluster uses today."""
    return Readings(history=tuple(_series(record, today, random)))


def _series(record: ClusterRecord, today: date, random: Random) -> Iterator[DailySeries]:
    days = [today - timedelta(days_ago) for days_ago in range(1, _DAYS + 1)]

    def grown(use_today: float, growth: float, noise: float) -> dict[date, float]:
        return {
            day: use_today * (1 - growth * days_ago / _DAYS + random.uniform(-noise, noise))
            for days_ago, day in enumerate(days, start=1)
        }

    for node in record.nodes:
        running = [vm for vm in record.vms if vm.owner == node.id and vm.is_running]
        memory = grown(sum(vm.assigned_bytes for vm in running), _MEMORY_GROWTH, _MEMORY_NOISE)
        yield daily_series("clusternode.memory.usage.guest", node.name.lower(), memory)
        percent = 100 * sum(vm.vcpus * vm.load.cpu.usual for vm in running) / node.processor.logical
        cpu = grown(percent, _CPU_GROWTH, _CPU_NOISE)
        for day in days:
            if day.weekday() >= _SATURDAY:
                cpu[day] *= _WEEKEND_CPU
        yield daily_series("clusternode.cpu.usage", node.name.lower(), cpu)
    for volume in record.volumes:
        used_bytes = grown(volume.used_bytes, _VOLUME_GROWTH, _VOLUME_NOISE)
        free_bytes = {day: volume.size_bytes - used for day, used in used_bytes.items()}
        yield daily_series("volume.size.available", volume.name.lower(), free_bytes)
        yield daily_series("volume.size.total", volume.name.lower(), dict.fromkeys(days, volume.size_bytes))
