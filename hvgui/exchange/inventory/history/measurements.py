"""The measurements in an inventory: each node's sample of the hypervisor's counters, and the performance history."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta, timezone

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_list, as_number
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in

Values = NDArray[np.float64]

MAX_SERIES_VALUES = 10_000
"""Windows keeps at most 840 values of a series."""
MIN_HOURS = 20
"""The hours that a series needs to give a usual week. Fewer don't show a whole day."""
OWN_CPU_SERIES = "VM.Cpu.OwnUsage"
"""Only recordings have it: a VM's usage in percent of its own processors, whichever node it was on."""
_DAY_HOURS = 24
_MAX_VALUE = 2.0**60
_MAX_STEP_SECONDS = 31 * 86_400
_MAX_OFFSET_MINUTES = 16 * 60
_YEARS = range(1970, 9000)
"""The accepted years. They leave room for a lab to add its own time."""


class Series(msgspec.Struct, frozen=True, eq=False):
    """One series of the performance history."""

    name: str
    """The name of the series in Windows, in lower case: `vm.cpu.usage`."""
    subject: str
    """A VM's ID, or the name of a node or a volume, in lower case. Empty: the cluster."""
    start: datetime
    step_seconds: float
    values: Values
    """Not a number where the history has a gap."""
    peak: float | None = None
    """The highest value before the collector condensed them. None: it isn't given."""


class Week(msgspec.Struct, frozen=True, eq=False):
    """The usual value for each hour of a week, from the midnight at which the lab's clock begins."""

    values: Values
    measured_hours: int
    """How many hours were measured. The others have the average of the same time on the other days."""
    is_recorded: bool = False
    """Whether the week comes from a recording, and not from Windows."""


class Measurements:
    """Finds the measurements of an object. Those that can't be read are left out, with a finding."""

    def __init__(self, root: PsObject, findings: Findings, recorded: Iterable[Series] = ()) -> None:
        self._findings = findings
        self.series = tuple(series for entry in root.objects("history") if (series := self._series(entry)))
        self._weeks: dict[tuple[str, str], Week | None] = {}
        self._hourly = _hourly(self.series)
        self._recorded = _hourly(recorded)
        self._node_samples = {short_name(sample.text("ComputerName")): sample for sample in root.objects("samples")}
        self._vm_samples = {
            guid_in(vm.text("Id")): (vm, sample.number("Seconds"))
            for sample in self._node_samples.values()
            for vm in sample.objects("VMs")
        }
        self.collected = _local_time(root, self.series)
        """When the cluster was read, in its own time zone. None: the inventory doesn't say."""

    def sample_of_node(self, name: str) -> PsObject | None:
        """Return a node's sample, if it has one."""
        return self._node_samples.get(short_name(name))

    def sample_of_vm(self, guid: str) -> tuple[PsObject, float | None] | None:
        """Return a VM's part of a sample with the sample's length in seconds, if it has one."""
        return self._vm_samples.get(guid)

    def history_of(self, name: str, subject: str) -> list[Series]:
        """Return the hourly series that Windows had of an object."""
        return self._hourly.get((name.lower(), subject.lower()), [])

    def week(self, name: str, subject: str) -> Week | None:
        """Return the usual week of a series, or None if the history has less than a day of it."""
        key = (name.lower(), subject.lower())
        if key not in self._hourly and key not in self._recorded:
            return None
        if key not in self._weeks:
            from_windows = self._week_of(self._hourly.get(key, []))
            recorded = self._week_of(self._recorded.get(key, []))
            if recorded is not None:
                recorded = replace(recorded, is_recorded=True)
            self._weeks[key] = fuller_week(from_windows, recorded)
        return self._weeks[key]

    def _week_of(self, history: list[Series]) -> Week | None:
        if not history or self.collected is None:
            return None
        midnight = self.collected.replace(hour=0, minute=0, second=0, microsecond=0)
        sums = np.zeros(WEEK_HOURS)
        counts = np.zeros(WEEK_HOURS)
        for series in history:
            middles = (np.arange(len(series.values)) + 0.5) * series.step_seconds
            seconds = (series.start - midnight).total_seconds() + middles
            is_known = ~np.isnan(series.values)
            hours = (seconds[is_known] // HOUR_SECONDS).astype(np.int64) % WEEK_HOURS
            sums += np.bincount(hours, series.values[is_known], WEEK_HOURS)
            counts += np.bincount(hours, minlength=WEEK_HOURS)
        measured_hours = int(np.count_nonzero(counts))
        if measured_hours >= MIN_HOURS:
            return Week(_without_gaps(sums, counts), measured_hours)
        return None

    def usual_at(self, name: str, subject: str, moment: datetime) -> float | None:
        """Return the value that a series usually has at that hour of the week, or None if it has no week."""
        week = self.week(name, subject)
        if week is None or self.collected is None:
            return None
        midnight = self.collected.replace(hour=0, minute=0, second=0, microsecond=0)
        return float(week.values[int((moment - midnight).total_seconds() // HOUR_SECONDS) % WEEK_HOURS])

    def _series(self, entry: PsObject) -> Series | None:
        name = entry.text("Series").lower()
        start = entry.moment("Start")
        step = entry.number("StepSeconds")
        values = _values(entry)
        if start is not None and start.year not in _YEARS:
            start = None
        if step is not None and not 1 <= step <= _MAX_STEP_SECONDS:
            step = None
        if name and start is not None and step is not None and values is not None:
            subject = guid_in(entry.text("Id")) or entry.text("Name").lower()
            if name.startswith("clusternode."):
                subject = short_name(subject)
            return Series(name, subject, start, step, values, amount(entry, "Peak"))
        text = "A series of the performance history can't be read and was left out."
        self._findings.assumed(text, entry.text("Name", "Id") or entry.where)
        return None


def fuller_week(first: Week | None, second: Week | None) -> Week | None:
    """Return the week of which more was measured, or else the first."""
    return max(filter(None, (first, second)), key=lambda week: week.measured_hours, default=None)


def _hourly(history: Iterable[Series]) -> dict[tuple[str, str], list[Series]]:
    by_subject: dict[tuple[str, str], list[Series]] = {}
    for series in history:
        if series.step_seconds <= HOUR_SECONDS:
            by_subject.setdefault((series.name, series.subject), []).append(series)
    return by_subject


def amount(sample: PsObject, name: str) -> float | None:
    """Return a counter of a sample, or None if it's missing or impossible."""
    number = sample.number(name)
    return number if number is not None and 0 <= number < _MAX_VALUE else None


def _values(entry: PsObject) -> Values | None:
    given = entry.raw("Values")
    try:
        numbers = _numbers_in_text(given) if isinstance(given, str) else _numbers_in_list(given)
    except ValueError:
        return None
    values = np.array(numbers, dtype=np.float64)
    values[(values < 0.0) | (values > _MAX_VALUE)] = np.nan
    return values if len(values) <= MAX_SERIES_VALUES else None


def _numbers_in_text(text: str) -> list[float]:
    """Return the numbers between commas, with NaN for each empty place. Raises ValueError."""
    parts = text.split(",", MAX_SERIES_VALUES)
    if "" not in parts and " " not in text:
        return list(map(float, parts))  # Most series have no gaps, and this is much quicker.
    return [float(part) if part.strip() else np.nan for part in parts]


def _numbers_in_list(values: Value) -> list[float]:
    numbers = map(as_number, as_list(values))
    return [np.nan if number is None else number for number in numbers]


def _without_gaps(sums: Values, counts: Values) -> Values:
    """Return the averages. An hour without one gets that of its time of day, or else that of the whole week."""
    if counts.all():
        return sums / counts
    day_sums, day_counts = (by_hour.reshape(-1, _DAY_HOURS).sum(axis=0) for by_hour in (sums, counts))
    day = np.where(day_counts > 0, day_sums / np.maximum(day_counts, 1), sums.sum() / counts.sum())
    return np.where(counts > 0, sums / np.maximum(counts, 1), np.resize(day, WEEK_HOURS))


def _local_time(root: PsObject, history: tuple[Series, ...]) -> datetime | None:
    """Return when the cluster was read. If the file doesn't say, that is when its hourly history ends."""
    ends = (
        series.start + timedelta(seconds=series.step_seconds * len(series.values))
        for series in history
        if series.step_seconds <= HOUR_SECONDS
    )
    moment = root.moment("collected") or max(ends, default=None)
    if moment is None or moment.year not in _YEARS:
        return None
    minutes = root.number("utcOffsetMinutes")
    if minutes is not None and abs(minutes) <= _MAX_OFFSET_MINUTES:
        return moment.astimezone(timezone(timedelta(minutes=round(minutes))))
    return moment.astimezone(moment.tzinfo or UTC)
