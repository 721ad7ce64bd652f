"""Readings: what the real cluster was like each time it was read. Nothing that is rehearsed in a lab changes them.

A lab saves its state often and sends it to other processes, so whatever grows with the number of VMs is kept packed.
"""

import math
import struct
import zlib
from collections.abc import Mapping
from datetime import date, datetime

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.joined_logs import joined_excerpts, packed_excerpts, unpacked_excerpts, without_floods
from hvgui.cluster.records.past_nights import PastNight, merged_nights
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.watched_past import WatchedPast
from hvgui.cluster.records.windows_events import LogExcerpt

MAX_DAYS = 3_660
"""How far back a series is kept."""
_MAX_DETAILS_BYTES = 256 * 2**20
_FLOAT_BYTES = 4

Fact = int | str | tuple[str, ...]


class ReadingTotals(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The sums of a reading."""

    nodes: int = 0
    vms: int = 0
    running_vms: int = 0
    memory_bytes: int = 0
    """Installed in the nodes."""
    assigned_bytes: int = 0
    """The memory that VMs have."""
    vcpus: int = 0
    """Virtual processors of all VMs."""
    logical_processors: int = 0
    busy_processors: float | None = None
    """How many logical processors the VMs keep busy. None: it isn't known."""
    volume_bytes: int = 0
    volume_used_bytes: int = 0
    pool_bytes: int = 0
    """The raw capacity of the pool. 0: the cluster has none, or it was assumed."""
    pool_used_bytes: int = 0
    """What volumes take of that, with their copies."""


class NodeSize(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A node in a reading."""

    name: str
    memory_bytes: int
    assigned_bytes: int
    logical_processors: int
    busy_processors: float | None
    vms: int


class VolumeSize(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A volume in a reading."""

    name: str
    size_bytes: int
    used_bytes: int


class VmSize(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A VM in a reading."""

    name: str
    guid: str
    memory_bytes: int
    """The memory that the VM has while it runs, or else its startup memory."""
    vcpus: int
    disk_bytes: int
    """The size of the VM's disks as the guest sees them."""
    file_bytes: int
    """The space that the VM's disk files and checkpoints take."""


class ObjectFacts(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """What is compared of one object. A fact that wasn't read is left out, so that it can't look like a change."""

    what: str
    """The object's kind, such as `node` or `VM`."""
    key: str
    """What identifies it among those of its kind in another reading."""
    name: str
    facts: dict[str, Fact]
    parts_of: tuple[str, ...] = ()
    """The objects that this one comes and goes with, each as its kind and key: `node hv01`."""


class ClusterFacts(msgspec.Struct, frozen=True, gc=False):
    """Everything that is compared between two readings."""

    objects: tuple[ObjectFacts, ...] = ()
    unread: tuple[str, ...] = ()
    """Kinds of objects that weren't listed, and nodes that didn't answer (`node hv01`). What is missing with them
    wasn't removed."""


class FoundObject(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """An object of one of Health's findings in a reading. The fields are explained at `ToldFinding`."""

    key: str
    cause: str
    object_id: str
    name: str
    days_left: float | None


class ReadingDetails(msgspec.Struct, frozen=True, gc=False):
    """The large parts of a reading."""

    vms: tuple[VmSize, ...] = ()
    facts: ClusterFacts = ClusterFacts()
    findings: tuple[tuple[Level, str, str], ...] = ()
    """The findings of the reading's import: severity, place and sentence."""
    health: tuple[tuple[str, str, str], ...] | None = None
    """What a first look at its health found: key, severity and title. None: it wasn't checked."""
    health_objects: tuple[FoundObject, ...] | None = None
    """The objects of those findings. None: an earlier version has made the reading."""

    def packed(self) -> bytes:
        """Return the details compressed, as `Reading.packed` stores them."""
        return zlib.compress(msgspec.msgpack.encode(self))


class Reading(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The cluster at one moment."""

    collected: str = ""
    """In ISO 8601, in the cluster's time zone. Only the reading that a lab was created from can lack it."""
    totals: ReadingTotals = ReadingTotals()
    nodes: tuple[NodeSize, ...] = ()
    volumes: tuple[VolumeSize, ...] = ()
    """The volumes whose used space is known."""
    packed: bytes = b""
    stand_ins: tuple[Input, ...] = ()
    """The inputs of `totals` that the import had to assume for some object."""

    def __post_init__(self) -> None:
        """Refuse a date that can't be compared, so that a lab file with one counts as damaged."""
        if self.collected and datetime.fromisoformat(self.collected).tzinfo is None:
            raise ValueError(f"the date of a reading, {self.collected}, has no time zone")

    @property
    def date(self) -> datetime | None:
        """Return when the cluster was read, if that is known."""
        return datetime.fromisoformat(self.collected) if self.collected else None

    @property
    def order(self) -> float:
        """Return what sorts and identifies readings: the minute. One without a date comes first."""
        return -math.inf if self.date is None else self.date.timestamp() // 60

    @property
    def name(self) -> str:
        """Return the reading's date and time as people see it: `2026-11-25 08:00`."""
        return self.collected[:16].replace("T", " ") or "No date"

    @property
    def vms(self) -> tuple[VmSize, ...]:
        """Return the sizes of its VMs."""
        return self.details().vms

    def details(self) -> ReadingDetails:
        """Unpack the reading's large parts. Raises ValueError if they are damaged."""
        try:
            data = zlib.decompressobj().decompress(self.packed, _MAX_DETAILS_BYTES)
            return msgspec.msgpack.decode(data, type=ReadingDetails)
        except zlib.error, msgspec.DecodeError:
            raise ValueError(f"the reading '{self.name}' is damaged") from None


class DailySeries(msgspec.Struct, frozen=True, gc=False):
    """A series of the cluster's performance history, with a value for each day."""

    name: str
    """The name of the series in Windows, in lower case: `volume.size.available`."""
    subject: str
    """The name of the measured node or volume, in lower case. Empty: the cluster."""
    first_ordinal: int
    """The first day of the series, as `date.toordinal` counts."""
    packed: bytes
    """Little-endian 32-bit floats. A gap isn't a number."""

    def __post_init__(self) -> None:
        """Refuse days that don't exist, so that a lab file with them counts as damaged."""
        if len(self.packed) % _FLOAT_BYTES or not 1 <= self.first_ordinal <= self.last_ordinal <= date.max.toordinal():
            raise ValueError(f"the series {self.name} has impossible days")

    @property
    def last_ordinal(self) -> int:
        """Return the last day of the series."""
        return self.first_ordinal + len(self.packed) // _FLOAT_BYTES - 1

    def by_day(self) -> dict[date, float]:
        """Return the daily values, the oldest first, without gaps."""
        values = enumerate(struct.iter_unpack("<f", self.packed), start=self.first_ordinal)
        return {date.fromordinal(day): value for day, (value,) in values if not math.isnan(value)}


def daily_series(name: str, subject: str, values: Mapping[date, float]) -> DailySeries:
    """Return a series with these values. There has to be at least one."""
    last = max(values).toordinal()
    first = max(min(values).toordinal(), last - MAX_DAYS + 1)
    days = [values.get(date.fromordinal(day), math.nan) for day in range(first, last + 1)]
    return DailySeries(name, subject, first, struct.pack(f"<{len(days)}f", *days))


class ClusterAsRead(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The simulation as the import made it, so that the real cluster can be checked in the same way as the lab."""

    packed: bytes = b""
    """A compressed saved state. Empty: the lab is no real cluster's, or it wasn't kept."""
    is_first_state: bool = False
    """Whether the lab's first state is used in its place. That may already have fixes of the lab before it."""


class Readings(msgspec.Struct, frozen=True, omit_defaults=True):
    """All that a lab knows of its real cluster's past. A sample has at most a made-up `history`."""

    by_date: tuple[Reading, ...] = ()
    """The oldest first."""
    origin: str = ""
    """The date of the reading that the lab was created from."""
    history: tuple[DailySeries, ...] = ()
    cluster: str = ""
    domain: str = ""
    nights: tuple[PastNight, ...] = ()
    """The patch nights in the event logs of all readings, the oldest first."""
    about_nights: str = ""
    """Sentences of the newest reading: why it has no patch night, or which restarts since the last one were none."""
    as_read: ClusterAsRead = ClusterAsRead()
    """Kept only for the reading that the lab was created from."""
    packed_logs: bytes = b""
    watched: WatchedPast | None = None
    """Only a followed cluster and the cluster of a report have this."""

    def logs(self) -> tuple[LogExcerpt, ...]:
        """Return the excerpts of Windows' event logs from all readings. Incidents are reconstructed from them."""
        return unpacked_excerpts(self.packed_logs)

    @property
    def own(self) -> Reading | None:
        """Return the reading that the lab was created from."""
        return next((reading for reading in self.by_date if reading.collected == self.origin), None)

    def series(self, name: str, subject: str = "") -> dict[date, float]:
        """Return the days of a series such as `Volume.Size.Available` of `CSV1`. Empty: no reading had it."""
        wanted = (name.lower(), subject.lower())
        return next((series.by_day() for series in self.history if (series.name, series.subject) == wanted), {})

    def has(self, reading: Reading) -> bool:
        """Return whether there is a reading of the same moment."""
        return any(known.order == reading.order for known in self.by_date)

    def is_of(self, cluster: str, domain: str) -> bool:
        """Return whether the readings are of this cluster. Clusters in different domains can have the same name."""
        domains = {name.casefold() for name in (self.domain, domain) if name}
        return self.cluster.casefold() == cluster.casefold() and len(domains) < 2

    def compared_with(self, newer: Reading) -> Reading | None:
        """Return what a new reading is compared with: the last one before it, but none older than the lab's own."""
        own = self.own
        between = [reading for reading in self.by_date if own is None or own.order < reading.order < newer.order]
        return between[-1] if between else own

    def plus(self, others: Readings) -> Readings:
        """Return these readings with those of `others` that are of other moments, and with both histories."""
        by_order = {reading.order: reading for reading in (*others.by_date, *self.by_date)}
        history = {(series.name, series.subject): series for series in self.history}
        for series in others.history:
            known = history.setdefault((series.name, series.subject), series)
            if known != series:
                # The last day of a series is incomplete, so the one that goes further is right about it.
                older, newer = sorted((series, known), key=lambda series: series.last_ordinal)
                history[series.name, series.subject] = daily_series(
                    series.name, series.subject, older.by_day() | newer.by_day()
                )
        newest = max(self, others, key=lambda readings: [reading.order for reading in readings.by_date[-1:]])
        logs = joined_excerpts((*self.logs(), *others.logs()))
        return msgspec.structs.replace(
            self,
            packed_logs=packed_excerpts([without_floods(excerpt) for excerpt in logs]),
            nights=merged_nights((*self.nights, *others.nights)),
            about_nights=newest.about_nights,
            by_date=tuple(by_order[order] for order in sorted(by_order)),
            history=tuple(history[key] for key in sorted(history)),
        )
