"""What a job that writes disk files does to the disks of other VMs, and the sentence that says so."""

import enum
from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import count_of, list_names, plural

SLOW_DISKS = "slow-disks"
"""The code of the sentence."""
ADVISED_LATENCY_SECONDS = 0.02
"""Our own limit: the highest disk latency that a guest's database tolerates."""
SLOWER_FACTOR = 2.0
"""Storage that is slow anyway only counts as slowed from this multiple of its usual latency. Our own choice."""
MIN_SLOW_SECONDS = 60.0
"""A shorter time of slow disks isn't worth a warning. Our own choice."""
MAX_NAMES = 3
_MAX_MINUTES = 90


class DiskEffect(enum.Enum):
    """How sure it is that other VMs notice."""

    SLOW = enum.auto()
    """The mean latency of the VMs, or even the low estimate for some, is slow for long."""
    LONGER_WAIT = enum.auto()
    """The estimate can't tell, or it doesn't last long."""
    UNKNOWN = enum.auto()
    """The storage's speed or the load of the VMs isn't known."""
    UNNOTICED = enum.auto()
    """The whole range of the estimate is fast enough."""
    NONE = enum.auto()
    """No other VM waits behind the job."""


class SlowDisks(msgspec.Struct, frozen=True):
    """How other VMs fare while a job writes."""

    effect: DiskEffect
    files: tuple[VirtualDisk, ...] = ()
    """A file in each place that the job reads or writes."""
    vm_count: int = 0
    vm_name: str = ""
    """The worst of the VMs that are slow, or wait longer."""
    seconds: float = 0.0
    """For how long the worst of them is slow."""
    range_seconds: tuple[float, float] = (0.0, 0.0)
    """The low and the high estimate of their latency."""
    usual_seconds: float = 0.0
    is_assumed: bool = False
    """Whether the usual latency is made up, as in every imported lab."""
    next_names: tuple[str, ...] = ()
    """The next worst VMs, so that there are up to `MAX_NAMES` with `vm_name`."""

    @property
    def rating(self) -> Rating:
        """Return the color of its sentence."""
        return Rating.WARNING if self.effect is DiskEffect.SLOW else NEUTRAL

    @property
    def duration_text(self) -> str:
        """For how long the worst of them is slow."""
        return _format_minutes(self.seconds)

    def ended_after(self, seconds: float) -> SlowDisks:
        """Return the effect of a job that was stopped so early."""
        if self.effect is not DiskEffect.SLOW or seconds >= self.seconds:
            return self
        effect = DiskEffect.SLOW if seconds >= MIN_SLOW_SECONDS else DiskEffect.LONGER_WAIT
        return replace(self, effect=effect, seconds=seconds)

    def remarks(self, *, is_over: bool = False) -> list[Remark]:
        """Return the remark on slowed VMs, unless there is nothing to say. A job that is over warns of nothing."""
        if self.effect is DiskEffect.NONE:
            return []
        rating = NEUTRAL if is_over else self.rating
        return [Remark(rating, self._sentence(is_over=is_over), SLOW_DISKS, self.vm_name or THE_CLUSTER)]

    def _sentence(self, *, is_over: bool) -> str:
        if self.effect is DiskEffect.UNKNOWN:
            return "It may have slowed down other VMs." if is_over else "It may slow down other VMs."
        if self.effect is DiskEffect.UNNOTICED:
            return "Other VMs shouldn't have noticed." if is_over else "Other VMs shouldn't notice."
        vms = name_worst((self.vm_name, *self.next_names), self.vm_count)
        verb = "waited" if is_over else plural(self.vm_count, "waits", "wait")
        usual = format_wait(self.usual_seconds)
        wait = f"an estimated {format_wait_range(*self.range_seconds)} per I/O, not {usual}"
        if self.effect is DiskEffect.SLOW:
            slow = f"{vms} may {'have been' if is_over else 'be'} slow for {self.duration_text}."
            if is_over:
                return slow
            return f"{slow} {plural(self.vm_count, 'It', 'They')} {verb} {marked(wait, self.is_assumed)}."
        if format_wait(self.range_seconds[1]) == usual:
            return f"{vms} {verb} slightly longer per I/O."
        return marked(f"{vms} {verb} {wait}.", self.is_assumed)


def name_worst(names: Sequence[str], count: int) -> str:
    """Return `A, B and C`, or `A, B and 5 more VMs`. `names`: the worst of `count` VMs, in that order."""
    if count <= min(len(names), MAX_NAMES):
        return list_names(names)
    named = names[: MAX_NAMES - 1]
    return f"{', '.join(named)} and {count_of(count - len(named), 'more VM')}"


def _format_minutes(seconds: float) -> str:
    """The estimate is too rough for seconds."""
    minutes = round(seconds / 60)
    if minutes <= _MAX_MINUTES:
        return f"{minutes} min"
    return f"{round(minutes / 30) / 2:g} h"


def format_wait(seconds: float) -> str:
    """Format an estimated latency in round figures: `0.3 ms`, `19 ms`."""
    return f"{_format_milliseconds(seconds)} ms"


def format_wait_range(low_seconds: float, high_seconds: float) -> str:
    """Format the range of an estimated latency: `0.9 to 9 ms`."""
    if _format_milliseconds(low_seconds) == _format_milliseconds(high_seconds):
        return format_wait(high_seconds)
    return f"{_format_milliseconds(low_seconds)} to {format_wait(high_seconds)}"


def round_milliseconds(seconds: float) -> float:
    """Return a latency in milliseconds, with only the digits that its estimate deserves."""
    milliseconds = 1000 * seconds
    digits = 1 if milliseconds < 10 else 2
    return float(f"{milliseconds:.{digits}g}")


def _format_milliseconds(seconds: float) -> str:
    return f"{round_milliseconds(seconds):,.12g}"
