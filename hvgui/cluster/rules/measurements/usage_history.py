"""The past use of memory, processors and storage, from the performance history or else from the lab's readings."""

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from datetime import date, timedelta
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.results.use_trend import UseTrend
from hvgui.cluster.rules.measurements.trend import trend_of

_DAY_SECONDS = 86_400
_LEVEL_DAYS = 14
_MIN_WEEKS = 4
_GAP_DAYS = 3
"""A reading this long after the end of the history continues it."""
_STALE_DAYS = 30
"""A history that readings can't continue is ignored if it ended this long before the last one."""
_CLEANUP_SHARE = 0.25
_NOISE_SHARE = 0.01
_LEAST_SCALE = 0.9
"""A history isn't scaled down further: then some VMs were turned off, and the step in the chart is real."""


class UsageHistory(NamedTuple):
    """The use of one resource by day, and its trend. The trend is None if the days cover too little time."""

    days: tuple[tuple[date, float], ...] = ()
    trend: UseTrend | None = None

    def times(self, factor: float) -> UsageHistory:
        """Return the use and its trend multiplied by a factor, to convert their unit."""
        days = tuple((day, value * factor) for day, value in self.days)
        return UsageHistory(days, self.trend and self.trend.times(factor))

    @property
    def level(self) -> float:
        """Return the mean of the last two weeks."""
        last = [value for day, value in self.days if (self.days[-1][0] - day).days < _LEVEL_DAYS]
        return sum(last) / max(1, len(last))


def _use_from_history(by_day: Mapping[date, float], source: str = "history") -> UsageHistory:
    days = tuple(sorted(by_day.items()))
    return UsageHistory(days, trend_of([(day.toordinal(), value) for day, value in days], source))


def _use_from_readings(
    readings: Readings, value: Callable[[Reading], float | None], source: str = "readings"
) -> UsageHistory:
    known = [(reading.date, amount) for reading in readings.by_date if reading.date and (amount := value(reading))]
    points = [(moment.timestamp() / _DAY_SECONDS, float(amount)) for moment, amount in known]
    return UsageHistory(tuple((moment.date(), float(amount)) for moment, amount in known), trend_of(points, source))


def _days_behind(by_day: Mapping[date, float], readings: Readings) -> int:
    """Return how long before the last reading a history ends."""
    last_read = max((reading.date.date() for reading in readings.by_date if reading.date), default=None)
    return (last_read - max(by_day)).days if by_day and last_read else 0


def _continued(by_day: Mapping[date, float], readings: Readings, value: Callable[[Reading], float]) -> UsageHistory:
    """Return a history with the readings after its end, because its collection may have stopped long ago."""
    if _days_behind(by_day, readings) < _GAP_DAYS:
        return _use_from_history(by_day)
    end = max(by_day)
    later = {day: used for day, used in _use_from_readings(readings, value).days if (day - end).days >= _GAP_DAYS}
    return _use_from_history({**by_day, **later}, "history and readings" if later else "history")


def _history_or_readings(history: UsageHistory, read: Callable[[], UsageHistory]) -> UsageHistory:
    """Return the performance history if it has a trend. Otherwise fall back on `read`, which uses the readings."""
    if history.trend is not None:
        return history
    other = read()
    return other if other.trend is not None or not history.days else history


def _sum_over_nodes(
    readings: Readings, name: str, weights: Mapping[str, float], usual: float = 1.0
) -> dict[date, float]:
    """Return the sum of a series over the nodes. The VMs of a node that has a gap were on the others."""
    total: dict[date, float] = defaultdict(float)
    for series in readings.history:
        if series.name == name:
            for day, value in series.by_day().items():
                total[day] += value * weights.get(series.subject, usual)
    return total


def _has_all_nodes(reading: Reading) -> bool:
    """Return whether all nodes answered. The VMs of one that didn't would look like a sudden drop."""
    try:
        return not any(part.startswith("node ") for part in reading.details().facts.unread)
    except ValueError:
        return True


def memory_history(readings: Readings) -> UsageHistory:
    """Return the memory of the running VMs."""

    def assigned_bytes(reading: Reading) -> float:
        return reading.totals.assigned_bytes if _has_all_nodes(reading) else 0.0

    by_day = _sum_over_nodes(readings, "clusternode.memory.usage.guest", {})
    own_reading = readings.own
    scale = _scale_to(own_reading, by_day) if own_reading is not None else 1.0
    history = _continued({day: scale * used for day, used in by_day.items()}, readings, assigned_bytes)
    if history.trend is not None and scale != 1:
        source = f"{history.trend.source} (adjusted to match the memory that was in use when the cluster was read)"
        history = history._replace(trend=replace(history.trend, source=source))
    return _history_or_readings(history, lambda: _use_from_readings(readings, assigned_bytes))


def _scale_to(reading: Reading, by_day: Mapping[date, float]) -> float:
    """Return the factor that makes a history of memory end at a reading's amount, so that both are one quantity.

    The history has averages of whole days, and may lack nodes. A reading is usually made during working hours.
    """
    day_read = reading.date.date() if reading.date else max(by_day, default=date.min)
    week = [used for day, used in by_day.items() if 0 <= (day_read - day).days <= 7 and used > 0]
    if not week:
        return 1.0
    assigned_bytes = reading.totals.assigned_bytes
    scale = assigned_bytes / min(max(assigned_bytes, min(week)), max(week))
    return scale if scale >= _LEAST_SCALE and abs(scale - 1) > 0.01 else 1.0


def vcpu_history(readings: Readings) -> UsageHistory:
    """Return the virtual processors of all VMs."""

    def vcpus(reading: Reading) -> float:
        return reading.totals.vcpus if _has_all_nodes(reading) else 0

    return _use_from_readings(readings, vcpus, "virtual processors in readings")


def cpu_history(cluster: Cluster, peak: float) -> UsageHistory:
    """Return the busy logical processors at the usual peak, which is assumed to grow as the daily average does.

    The load in a reading may be that of one instant, so the number of virtual processors is used instead.
    """
    logical = {node.name.lower(): float(node.processor.logical) for node in cluster.nodes.values()}
    by_day = _sum_over_nodes(cluster.readings, "clusternode.cpu.usage", logical, max(logical.values(), default=1.0))
    if _days_behind(by_day, cluster.readings) >= _STALE_DAYS:
        by_day = {}
    past = _history_or_readings(_use_from_history(_by_week(by_day)), lambda: vcpu_history(cluster.readings))
    return past.times(peak / past.level) if past.level > 0 else UsageHistory()


def _by_week(by_day: Mapping[date, float]) -> Mapping[date, float]:
    """Return the mean of each whole week on its last day, because a week has one peak. A short history stays daily."""
    weeks: dict[date, list[float]] = defaultdict(list)
    last = max(by_day, default=date.min)
    for day, value in by_day.items():
        weeks[day + timedelta((last - day).days % 7)].append(value)
    weekly_means = {day: sum(values) / 7 for day, values in weeks.items() if len(values) == 7}
    return weekly_means if len(weekly_means) >= _MIN_WEEKS else by_day


def _used_by_day(readings: Readings, volume: str) -> dict[date, float]:
    """Return the used space of a volume on each day of the performance history."""
    available, total = (readings.series(f"Volume.Size.{name}", volume) for name in ("Available", "Total"))
    if total or not available:
        # Without the total, a volume that was extended would seem to have emptied.
        return {day: total[day] - free for day, free in available.items() if day in total}
    sizes = (size.size_bytes for read in readings.by_date for size in read.volumes if _is_named(size.name, {volume}))
    size_bytes = max((*sizes, *available.values()))
    return {day: size_bytes - free for day, free in available.items()}


def _is_named(name: str, names: Collection[str]) -> bool:
    return any(name.casefold() == other.casefold() for other in names)


def volume_history(readings: Readings, volumes: Collection[str]) -> UsageHistory:
    """Return the used space of some volumes together."""
    with_history = {volume: by_day for volume in volumes if (by_day := _used_by_day(readings, volume))}
    histories = list(with_history.values())
    # Before its first day, a volume didn't exist. A gap after that leaves the sum unknown.
    firsts = [min(by_day) for by_day in histories]
    total = {
        day: sum(by_day.get(day, 0.0) for by_day in histories)
        for day in {day for by_day in histories for day in by_day}
        if all(day in by_day or day < first for by_day, first in zip(histories, firsts, strict=True))
    }

    def used_bytes(reading: Reading) -> float:
        return sum(size.used_bytes for size in reading.volumes if _is_named(size.name, volumes))

    def used_bytes_with_history(reading: Reading) -> float:
        return sum(size.used_bytes for size in reading.volumes if _is_named(size.name, with_history))

    if len(histories) < len(volumes) and (read := _use_from_readings(readings, used_bytes)).trend is not None:
        return read
    if readings.watched is not None and readings.own is not None:
        total = _with_present(total, readings.own, with_history)
    history = _history_or_readings(
        _continued(total, readings, used_bytes_with_history), lambda: _use_from_readings(readings, used_bytes)
    )
    return history if readings.watched is None else _since_cleanup(history)


def _with_present(by_day: dict[date, float], reading: Reading, volumes: Collection[str]) -> dict[date, float]:
    """Return the days with a reading that shows less in use, because a day's average only shows a cleanup later."""
    sizes = [size.used_bytes for size in reading.volumes if _is_named(size.name, volumes)]
    if not by_day or reading.date is None or len(sizes) < len(volumes):
        return by_day
    last = max(by_day)
    if sum(sizes) >= (1 - _NOISE_SHARE) * by_day[last]:
        return by_day
    return by_day | {max(last, reading.date.date()): float(sum(sizes))}


def _since_cleanup(history: UsageHistory) -> UsageHistory:
    """Forget the pace from before a cleanup that has ended it. If it returns, the watched past has its rise."""
    trend = history.trend
    days = history.days
    cleanups = [row for row in range(1, len(days)) if days[row][1] < (1 - _CLEANUP_SHARE) * days[row - 1][1]]
    if trend is None or trend.teeth is not None or not cleanups:
        return history
    since = days[cleanups[-1] :]
    (first_day, first_use), (last_day, last_use) = since[0], since[-1]
    if last_use - first_use >= trend.gain((last_day - first_day).days) / 2:
        return history
    return history._replace(trend=_use_from_history(dict(since), trend.source).trend)


def allocation_history(readings: Readings) -> UsageHistory:
    """Return the raw space of the pool that its volumes take."""
    return _use_from_history(readings.series("PhysicalDisk.Capacity.Size.Used"))


def volume_trend(readings: Readings, volume: str) -> UseTrend | None:
    """Return how fast a volume fills, or None if nothing tells."""
    return volume_history(readings, (volume,)).trend


def past_use_of(cluster: Cluster, volume: Volume) -> UsageHistory:
    """Return the history of a volume. It's kept until the next reading, because dialogs ask after each keystroke."""
    key = (past_use_of, volume.name)
    cached: tuple[Readings, UsageHistory] | None = cluster.remembered.get(key)
    if cached is None or cached[0] is not cluster.readings:
        cached = cluster.remembered[key] = (cluster.readings, volume_history(cluster.readings, (volume.name,)))
    return cached[1]
