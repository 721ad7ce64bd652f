"""The results of the capacity analysis: how many more VMs fit, until when each resource lasts, and the assumptions.

`CapacityReport`, at the end, holds all the others. The "room" is the number of VMs of one size that still fit, and a
"runway" is the time until a resource runs out.
"""

import enum
import math
from datetime import date, timedelta
from typing import Literal, NamedTuple

import msgspec

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.margin_limits import FULL
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.use_trend import UseTrend
from hvgui.cluster.results.verdict import (
    StatedVerdict,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.calendar import MONTH_DAYS, YEAR_DAYS, format_date, format_month
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.portable_math import expm1, log1p
from hvgui.cluster.values.units import format_bytes

FARTHEST_YEARS = 10
"""No date is given beyond this."""
SOON_DAYS = 60
"""Until then, a date is named with its day."""
TRUSTED_DAYS = 90
"""Our own limit: a shorter history can warn, but can't confirm that something lasts for years."""
_WIDE_RANGE = 2.0
"""A range needs an explanation if its end is so many times as far away as its beginning, and weeks later."""


class SpareFor(enum.Enum):
    """The failure that the cluster keeps spare capacity for."""

    NODE = "node"
    TWO_NODES = "two-nodes"
    SITE = "site"

    @property
    def phrase(self) -> str:
        """Return `with a node down`."""
        return f"with {_SPARES[self][0]} down"

    @property
    def loss(self) -> str:
        """Return `any one node`."""
        return _SPARES[self][1]


_SPARES = {
    SpareFor.NODE: ("a node", "any one node"),
    SpareFor.TWO_NODES: ("two nodes", "any two nodes"),
    SpareFor.SITE: ("a site", "any one site"),
}


class LimitedBy(enum.Enum):
    """What runs out first. The values are those in the JSON of `hvgui capacity`."""

    MEMORY = "memory"
    CPU = "cpu"
    VCPUS = "virtual processors"
    STORAGE = "storage"
    OTHER = "other"

    @property
    def title(self) -> str:
        """Return the limiting resource as a label."""
        return "CPU" if self is LimitedBy.CPU else self.value.capitalize()


class NewVmSize(msgspec.Struct, frozen=True, gc=False):
    """The size of a VM that doesn't exist yet."""

    memory_bytes: int
    vcpus: int = 2
    disk_bytes: int = 0
    """The space that the VM's files take."""

    @property
    def text(self) -> str:
        """Return `16 GB, 4 virtual processors, 200 GB of disks`."""
        processors = f"{self.vcpus:,} virtual {'processor' if self.vcpus == 1 else 'processors'}"
        disks = f", {format_bytes(self.disk_bytes)} of disks" if self.disk_bytes else ""
        return f"{format_bytes(self.memory_bytes)}, {processors}{disks}"


class AcceptedCauses(msgspec.Struct, frozen=True):
    """The obstacles to a failover that were accepted as risks in Health. They don't make the room 0."""

    offline_vms: frozenset[VmId] = frozenset()
    """The VMs that may stay offline."""
    large_vms: frozenset[VmId] = frozenset()
    """The VMs that fit on no other node."""
    quorum: bool = False
    """Whether one node's failure may stop the cluster or its pool."""


class CapacityQuestion(msgspec.Struct, frozen=True):
    """What the user can choose."""

    like: VmId | NewVmSize | None = None
    """The VMs that the room is counted in. None: the most common size."""
    spare_for: SpareFor = SpareFor.NODE
    growth_percent: float | None = None
    """A year, compounded. None: the trend of the history."""
    months: int = 24
    """How long the cluster should last."""
    today: date | None = None
    """None: the lab's date, or the computer's if the lab has none."""
    accepted: AcceptedCauses = AcceptedCauses()


class VmPlace(NamedTuple):
    """Where a new VM goes."""

    node: NodeId
    volume: VolumeId | None


class VmRoom(msgspec.Struct, frozen=True):
    """How many more VMs of one size fit."""

    like: VmId | None
    """None: the size was entered."""
    name: str
    """The name of the VM in `like`. Empty: the size was entered."""
    size: NewVmSize
    vms: int
    """With the failure that was asked for. 0 while there are `obstacles`."""
    limited_by: LimitedBy
    why: str
    """A sentence on what one more VM would break, once the obstacles are gone."""
    obstacles: tuple[str, ...]
    """A sentence for each thing other than capacity that keeps the cluster from sustaining the failure today."""
    vms_once_fixed: int
    limit_once_fixed: LimitedBy
    is_exceeded: bool
    """Whether the cluster already lacks the capacity for the failure."""
    in_all: int
    """How many fit as long as nothing fails."""
    limit_in_all: LimitedBy
    why_in_all: str
    doubts: tuple[str, ...] = ()
    """Clauses on what could make the number smaller: `the processor load of 12 VMs wasn't measured for a week`."""
    places: tuple[VmPlace, ...] = ()
    """Where each of the `in_all` VMs goes. Any smaller number takes the first places."""
    has_accepted_risk: bool = False
    """Whether an obstacle was left out because it was accepted."""
    is_known: bool = True
    """False: `vms` is only 0 because facts weren't read."""
    is_assumed: bool = False
    """Whether the numbers and their limits rest on a stand-in."""
    is_size_assumed: bool = False
    """Whether that of the VM in `like` is one."""

    @property
    def count_text(self) -> str:
        """Return `1,200`, `Up to 1,200` or `Unknown`."""
        return marked(self.number_text(self.vms).capitalize(), self.is_assumed) if self.is_known else "Unknown"

    def number_text(self, count: int) -> str:
        """Return one of its counts: `45`, or `up to 45` if something that isn't known could make it smaller."""
        return f"up to {count:,}" if count and self.doubts else f"{count:,}"

    @property
    def size_text(self) -> str:
        """Return the size of each new VM."""
        return marked(self.size.text, self.is_size_assumed)

    @property
    def kind(self) -> str:
        """Return `like APP01 (16 GB)` or `of 16 GB`."""
        if self.is_size_assumed:
            return f"like {self.name}"
        memory = format_bytes(self.size.memory_bytes)
        return f"like {self.name} ({memory})" if self.name else f"of {memory}"

    @property
    def limit_text(self) -> str:
        """Return a few words for the number: `memory is the limit`."""
        if not self.is_known:
            return "facts weren't read"
        if self.obstacles and self.vms_once_fixed:
            return f"{self.number_text(self.vms_once_fixed)} after a fix"
        return _LIMIT_TEXTS[self.limited_by]


_LIMIT_TEXTS = {
    LimitedBy.MEMORY: "memory is the limit",
    LimitedBy.CPU: "CPU is the limit",
    LimitedBy.VCPUS: "virtual processors are the limit",
    LimitedBy.STORAGE: "storage is the limit",
    LimitedBy.OTHER: "another limit applies",
}


def growth_factor(percent_a_year: float, years: float) -> float:
    """Return by how much something that grows by a percentage each year is multiplied."""
    return 1 + expm1(years * log1p(percent_a_year / 100))


class ExpectedUse(NamedTuple):
    """A point of a trend, with its range."""

    day: date
    value: float
    low: float
    high: float


class Runway(msgspec.Struct, frozen=True):
    """Until when something lasts. `days`, `earliest_days` and `latest_days` are infinite if it doesn't run out."""

    today: date
    days: float = math.inf
    earliest_days: float = math.inf
    latest_days: float = math.inf
    is_known: bool = True
    """False: nothing tells how fast it grows."""
    is_trusted: bool = True
    """False: the history is too short to confirm a distant date."""
    doubt: str = ""
    """A clause on what widens the range."""

    def _date_after(self, days: float) -> date | None:
        is_near = self.is_known and days <= FARTHEST_YEARS * YEAR_DAYS
        return self.today + timedelta(round(days)) if is_near else None

    @property
    def until(self) -> date | None:
        """Return the most likely date. None: it isn't known, or is beyond `FARTHEST_YEARS`."""
        return self._date_after(self.days)

    @property
    def earliest(self) -> date | None:
        """Return the first date of the range."""
        return self._date_after(self.earliest_days)

    @property
    def latest(self) -> date | None:
        """Return the last date of the range. None also if the range is open."""
        return self._date_after(self.latest_days)

    @property
    def is_over(self) -> bool:
        """Return whether the resource has run out already."""
        return self.is_known and self.days <= 0

    @property
    def text(self) -> str:
        """Return `May 2027`, `3 Jan 2027`, `Now`, `Over 10 years` or `Unknown`."""
        if not self.is_known:
            return "Unknown"
        if self.is_over:
            return "Now"
        if self.until is None:
            if self.is_trusted:
                return f"Over {FARTHEST_YEARS} years"
            return "No limit in sight"
        return self._date_text(self.until)

    @property
    def range_text(self) -> str:
        """Return `Mar 2027 to Aug 2027` or `Mar 2027 at the earliest`. Empty: the range adds nothing."""
        if self.earliest is None or self.is_over:
            return ""
        first = self._date_text(self.earliest)
        if self.latest is None:
            return f"{first} at the earliest"
        if first == self._date_text(self.latest):
            return ""
        return f"{first} to {self._date_text(self.latest)}"

    @property
    def explained_range(self) -> str:
        """Return `range_text`, and the reason if the range is wide."""
        is_wide = self.latest_days > max(_WIDE_RANGE * self.earliest_days, self.earliest_days + SOON_DAYS)
        if self.range_text and self.doubt and is_wide:
            return f"{self.range_text}, because {self.doubt}"
        return self.range_text

    def _date_text(self, day: date) -> str:
        is_near = self.days <= SOON_DAYS and (day - self.today).days <= YEAR_DAYS
        return format_date(day) if is_near else format_month(day)

    def lasts(self, months: float) -> bool:
        """Return whether the most likely date is known to be at least this far away."""
        return self.is_known and self.days >= months * MONTH_DAYS

    def rating(self, months: float) -> Rating:
        """Return how good that is for somebody who needs it for so long."""
        if not self.is_known:
            return Rating.UNKNOWN
        if not self.lasts(months):
            return Rating.BAD if self.days <= SOON_DAYS else Rating.WARNING
        if self.is_trusted and self.earliest_days >= months * MONTH_DAYS:
            return Rating.GOOD
        return Rating.UNKNOWN


ResourceKind = Literal["memory", "cpu", "virtual processors", "storage", "pool", "volume"]


class CapacityResource(msgspec.Struct, frozen=True):
    """Something that can run out, with all that its chart needs. Amounts are bytes, logical or virtual processors."""

    kind: ResourceKind
    """`storage` is all volumes together, and `pool` the same with what the pool has left for them."""
    name: str
    """The name of the volume, or else the kind."""
    title: str
    """`Memory of running VMs`."""
    used: float
    limit: float
    limit_title: str
    """`Limit with a node down`."""
    today: date
    history: tuple[tuple[date, float], ...] = ()
    trend: UseTrend | None = None
    growth_percent: float | None = None
    """What the user has entered instead of the trend."""
    is_exceeded: bool = False
    """Whether the N-1 rule already fails for lack of it, which it can while `used` is below the total."""
    doubt: str = ""
    """A clause on why the amounts aren't certain."""
    is_limit_known: bool = True
    needs_moves: bool = False
    """Whether the limit only holds once VMs have been moved to make room for a large one."""
    planned: tuple[date, float] | None = None
    """When new VMs come, and what they add."""
    is_use_known: bool = True
    """False: `used` lacks volumes or VMs that weren't read."""
    is_assumed: bool = False
    """Whether the amounts rest on a stand-in."""
    days_before_trend: float | None = None
    """When a recent rise or the lab's guests fill a volume or a drive, if that is sooner than its history says."""

    @property
    def limited_by(self) -> LimitedBy:
        """Return the kind of limit that this resource is."""
        if self.kind in ("pool", "volume"):
            return LimitedBy.STORAGE
        return LimitedBy(self.kind)

    @property
    def label(self) -> str:
        """Return `Memory`, `The pool` or the name of a volume."""
        return {"volume": self.name, "pool": "The pool"}.get(self.kind) or self.limited_by.title

    @property
    def is_stored(self) -> bool:
        """Return whether the resource is storage, which the failure of a node doesn't reduce."""
        return self.kind in ("storage", "pool", "volume")

    @property
    def is_in_bytes(self) -> bool:
        """Return whether the resource's amounts are bytes."""
        return self.kind not in ("cpu", "virtual processors")

    @property
    def unit(self) -> str:
        """Return what the resource's amounts count."""
        return {"cpu": "logical processors", "virtual processors": "virtual processors"}.get(self.kind, "bytes")

    @property
    def room(self) -> float:
        """Return what can be added while the resource lasts. Volumes only last until they are critically full."""
        if self.kind in ("volume", "storage"):
            return max(0.0, FULL * self.limit - self.used)
        return self.limit - self.used

    @property
    def share(self) -> float:
        """Return how much of the limit is used. It can be more than 1."""
        return self.used / self.limit if self.limit > 0 else float(self.used > 0)

    def format(self, amount: float) -> str:
        """Format an amount for an axis or a label. Processor time is a share of the limit."""
        if self.kind == "cpu" and self.limit > 0:
            return f"{100 * amount / self.limit:,.0f} %"
        if self.is_in_bytes:
            return format_bytes(max(0.0, amount))
        return f"{amount:,.0f}"

    @property
    def has_growth(self) -> bool:
        """Return whether anything tells how fast it grows."""
        return self.trend is not None or self.growth_percent is not None

    @property
    def has_course(self) -> bool:
        """Return whether a chart can draw its future, which a date without a trend allows too."""
        return self.has_growth or self.days_before_trend is not None

    @property
    def days_if_rise_goes_on(self) -> float:
        """Return how long the resource lasts at the pace of a rise that hasn't ended. Infinite: there is none."""
        rise = self.trend.rise if self.trend is not None and self.is_limit_known else None
        return math.inf if rise is None else rise.days_for(self.room)

    @property
    def rise_text(self) -> str:
        """Return `V1 has grown by 2.73 TB in the last 10 days`. Empty: it has no rise that hasn't ended."""
        if self.trend is None or (rise := self.trend.rise) is None:
            return ""
        if self.kind == "volume":
            name = self.name
        elif self.kind == "pool":
            name = "The use of the pool"
        else:
            name = f"The use of {self.name}".replace("cpu", "CPU")
        return f"{name} has grown by {self.format(rise.per_day * rise.days)} in the last {rise.days:,.0f} days"

    def expected(self, day: date) -> ExpectedUse:
        """Return the resource's use on a day from today on. It stays as it is if its growth isn't known."""
        days = (day - self.today).days
        trend = self.trend
        planned_use = self.planned[1] if self.planned and day >= self.planned[0] else 0.0
        used = self.used + planned_use
        if self.growth_percent is not None or trend is None:
            value = used + self.used * (growth_factor(self.growth_percent or 0.0, days / YEAR_DAYS) - 1)
            likely = low = high = value
        else:
            likely, low, high = (max(0.0, used + more) for more in (trend.gain(days), *trend.gain_range(days)))
        if self.days_before_trend is not None:
            likely = max(likely, used + self._gain_before_trend(self.days_before_trend, days))
        return ExpectedUse(day, likely, low, max(high, likely))

    def _gain_before_trend(self, days_left: float, days: int) -> float:
        """Return the straight course that uses the room up on the day that is marked, and ends at the limit."""
        marked = Runway(self.today, days_left).until
        if marked is None:
            return self.room * days / days_left
        days_to_mark = (marked - self.today).days
        gain = self.room * days / days_to_mark if days_to_mark else self.room * (1 + days)
        return min(gain, max(0.0, self.limit - self.used))

    def line(self, last: date, steps: int = 48) -> tuple[ExpectedUse, ...]:
        """Return the points to draw from today to the last day. Empty: there is nothing to tell."""
        if not self.has_course and self.planned is None:
            return ()
        days = {self.today + timedelta(round((last - self.today).days * step / steps)) for step in range(steps + 1)}
        if self.planned is not None and self.today < self.planned[0] <= last:
            days |= {self.planned[0] - timedelta(1), self.planned[0]}
        if (marked := self.runway.until) is not None and self.days_before_trend is not None and marked <= last:
            days.add(marked)
        return tuple(map(self.expected, sorted(days)))

    @property
    def runway(self) -> Runway:
        """Return when the use reaches the limit."""
        if not self.is_limit_known:
            return Runway(self.today, is_known=False)
        if self.is_exceeded or self.used > self.limit:
            return Runway(self.today, 0.0, 0.0, 0.0)
        if not self.is_use_known and not self.is_stored:
            return Runway(self.today, is_known=False)
        days = self._days_for(self.room)
        if self.planned is not None:
            days_until_planned = max(0, (self.planned[0] - self.today).days)
            after = self.room - self.planned[1]
            days = [
                min(before, max(days_until_planned, later))
                for before, later in zip(days, self._days_for(after), strict=True)
            ]
        if (sooner := self.days_before_trend) is not None and sooner < days[0]:
            return Runway(self.today, sooner, min(sooner, days[1]), sooner)
        is_trusted = self.growth_percent is not None or self.trend is None or self.trend.span_days >= TRUSTED_DAYS
        doubt = "" if self.trend is None or self.growth_percent is not None else self.trend.doubt
        likely, earliest, latest = days
        return Runway(self.today, likely, earliest, latest, self.has_growth or likely < math.inf, is_trusted, doubt)

    def _days_for(self, free: float) -> list[float]:
        """Return how many days this free amount lasts: most likely, at least and at most."""
        if free < 0:
            return [0.0] * 3
        if self.growth_percent is not None or self.trend is None:
            rate = log1p((self.growth_percent or 0.0) / 100)
            if rate > 0 and self.used > 0:
                return [YEAR_DAYS * log1p(free / self.used) / rate] * 3
            return [math.inf] * 3
        likely = self.trend.days_until_used(free)
        earliest, latest = self.trend.days_range(free)
        if likely is None:
            likely = math.inf
        return [likely, min(earliest, likely), max(latest, likely)]


class CapacityCard(msgspec.Struct, frozen=True):
    """Memory, CPU or storage at a glance."""

    key: Literal["memory", "cpu", "storage"]
    title: str
    rating: Rating
    answer: str
    """`May 2027`."""
    share: float
    detail: str
    """`1.98 TB of 2.25 TB with a node down`."""
    resource: CapacityResource | None
    """What the card's chart shows. None: the cluster has no shared volume."""


class OversizedVm(msgspec.Struct, frozen=True, gc=False):
    """A VM that has used much less than it has for a whole week."""

    vm: VmId
    name: str
    vcpus: int
    enough_vcpus: int
    memory_bytes: int
    """The VM's static memory, or the minimum of its Dynamic Memory."""
    enough_memory_bytes: int
    needs_restart: bool
    is_idle: bool
    peak_memory_bytes: int | None = None
    """The demand in the VM's busiest hour. None: that wasn't measured."""
    busy_vcpus: float | None = None
    """How many were busy, at the 95th percentile. None: that wasn't measured."""

    @property
    def can_shrink(self) -> bool:
        """Return whether a smaller size is advised. An idle VM may have the smallest one already."""
        return self.enough_vcpus < self.vcpus or self.enough_memory_bytes < self.memory_bytes


class RightSizing(msgspec.Struct, frozen=True):
    """The oversized and idle VMs."""

    vms: tuple[OversizedVm, ...] = ()
    judged: int = 0
    """How many running VMs have a week of history."""
    freed_bytes: int = 0
    freed_vcpus: int = 0
    idle_bytes: int = 0
    """The memory of the idle VMs."""
    sentence: str = ""


class CoreLicenses(msgspec.Struct, frozen=True, gc=False):
    """Core licenses of Windows Server, for each way of licensing."""

    datacenter: int
    standard: int | None
    """None: Storage Spaces Direct needs Datacenter."""
    by_vm: int


class CapacityReport(msgspec.Struct, frozen=True):
    """All results of the capacity analysis, as the Capacity page shows them."""

    cluster: str
    question: CapacityQuestion
    """The question that the report answers, with its `today` filled in."""
    today: date
    answer: Brief
    """The sentence, its remarks, and what it rests on."""
    runway: Runway
    """The runway of what runs out first. Single volumes don't count, because VMs can be moved between them."""
    limited_by: LimitedBy | None
    """What runs out first. None: nothing is known to."""
    cards: tuple[CapacityCard, ...]
    resources: tuple[CapacityResource, ...]
    room: VmRoom | None
    """None: there is no VM to compare with, and no size was entered."""
    room_sentence: str
    right_sizing: RightSizing
    licenses: CoreLicenses
    node_failure: StatedVerdict | None = None
    """Whether any one node can fail today."""
    verdict: StatedVerdict | None = None
    """Whether the cluster sustains the failure of the question. None: the cluster is too small for that failure."""
