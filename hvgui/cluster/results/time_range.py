"""How long work may take on a real cluster whose speed is a guess, and what would narrow that."""

import math

import msgspec

from hvgui.cluster.records.storage import NodeDriveKey
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import SanId, VolumeId
from hvgui.cluster.values.units import format_forecast_seconds, format_seconds

LONG_BLACKOUT_SECONDS = 2.0
"""From here on, users feel a blackout even if their connections survive. An estimate."""
REAL_BLACKOUT_SECONDS = 1.0
"""What even an idle VM may have on a real cluster. An estimate: the one posted event 20415 has 0.6 s."""
_UNITS = (("s", 1.0, 90.0), ("min", 60.0, 90.0), ("h", 3600.0, 48.0), ("d", 86_400.0, math.inf))
"""Each unit with its seconds, and the largest number that is written in it."""
_DOUBTS = {
    Guess.STORAGE_SPEED: "The speed of {storage} isn't known.",
    Guess.EARLIER_COPIES: "The speed of {storage} is that of earlier copies.",
    Guess.ODX: "It isn't known whether {storage} has ODX.",
    Guess.FILE_SYSTEM: "The file system of {storage} wasn't read.",
    Guess.MIGRATION_SPEED: "The speed of live migration isn't known.",
    Guess.LINK_SPEED: "The speed of the network wasn't read.",
    Guess.FILE_SIZE: "The size of a disk file wasn't read.",
    Guess.TIMED_JOBS: "The speed is that of earlier jobs of this kind on {storage}.",
    Guess.TIMED_IMPORTS: "The speed is that of earlier imports to {storage}. An export elsewhere may be slower.",
}
_MAX_HEADLINE_FACTOR = 10.0


class TimeRange(msgspec.Struct, frozen=True, gc=False):
    """The fast and the slow end of a duration. A verdict has to hold for the slow end."""

    seconds: float
    """What the simulation took."""
    low_seconds: float
    high_seconds: float
    guess: Guess
    """The guess that widens the range most."""
    san: SanId | None = None
    storage: str = ""
    """The name of the storage that the guess is about."""
    size_bytes: int = 0
    """What is written to storage. 0: there are only live migrations."""
    volume: VolumeId | None = None
    unread_bytes: int = 0
    """How much more is written at the slow end, because the size of a file wasn't read."""
    is_assumed: bool = False
    """Whether the amount that is copied is a stand-in, so that even the ends aren't known."""
    record: str = ""
    """The sentence on the VM whose own last migrations were worst. Empty: none was worse than its forecast."""
    record_seconds: float = 0.0
    """What such records add to the slow end."""
    record_blackout_seconds: float = 0.0
    depends_on_odx: bool = False
    """Whether knowing about ODX would narrow it."""
    drive: NodeDriveKey | None = None
    """The node's own drive that the guess is about."""

    @property
    def is_too_wide(self) -> bool:
        """Return whether so little is known of the storage that the window doesn't lead with this time."""
        return bool(self.storage) and self.high_seconds > _MAX_HEADLINE_FACTOR * self.low_seconds

    def without(self, fixed_seconds: float) -> TimeRange:
        """Return the range without a step that takes the same time at both ends, such as a guest's start."""
        return msgspec.structs.replace(
            self,
            seconds=self.seconds - fixed_seconds,
            low_seconds=max(0.0, self.low_seconds - fixed_seconds),
            high_seconds=self.high_seconds - fixed_seconds,
        )

    def of_step(self, step_seconds: float) -> tuple[float, float]:
        """Return the ends of a part of the duration, which is as much faster or slower."""
        if self.unread_bytes or not self.seconds:
            return step_seconds, step_seconds  # More data says nothing about the speed.
        share = step_seconds / self.seconds
        # The logs don't say which step was slow.
        return share * self.low_seconds, share * (self.high_seconds - self.record_seconds)

    def stretched(self, blackout_seconds: float) -> tuple[float, float]:
        """Return the ends of a blackout."""
        low_seconds, high_seconds = self.of_step(blackout_seconds)
        if self.guess is Guess.LINK_SPEED:
            low_seconds = 0.0  # On a faster link, the passes may catch up with the guest.
        return low_seconds, max(high_seconds, self.record_blackout_seconds)

    @property
    def ends_seconds(self) -> tuple[float, float]:
        """Return both ends, as JSON has them."""
        return (self.low_seconds, self.high_seconds)

    @property
    def text(self) -> str:
        """Return `6 to 35 min`, or `up to 3.5 h` if the fast end would tell nothing."""
        low_seconds = 0.0 if self.is_too_wide else self.low_seconds
        return marked(format_time_range(low_seconds, self.high_seconds), self.is_assumed)

    @property
    def doubt(self) -> str:
        """Return why the duration is a range, in one or two sentences."""
        return " ".join(self.doubts)

    @property
    def doubts(self) -> tuple[str, ...]:
        """Return the sentences of `doubt`."""
        if self.guess is Guess.OWN_RECORD:
            return (self.record,)
        guess = _DOUBTS[self.guess].format(storage=self.storage)
        return (self.record, guess) if self.record else (guess,)

    @property
    def explanation(self) -> str:
        """Return the doubt, with the range itself if no headline has it."""
        if not self.is_too_wide:
            return self.doubt
        return f"{self.doubt.removesuffix('.')}, so this may take {self.text}."


def format_time_range(low_seconds: float, high_seconds: float) -> str:
    """Format a range in round figures that include it: `6 to 35 min`, `40 s to 2.5 h`."""
    low, low_unit = _rounded(low_seconds, is_upward=False)
    high, high_unit = _rounded(high_seconds, is_upward=True)
    if not low:
        return f"up to {high:g} {high_unit}"
    if low_unit != high_unit:
        return f"{low:g} {low_unit} to {high:g} {high_unit}"
    if low == high:
        return f"{high:g} {high_unit}"
    return f"{low:g} to {high:g} {high_unit}"


def _rounded(seconds: float, *, is_upward: bool) -> tuple[float, str]:
    """Return a duration as a round figure and its unit. Larger figures are rounded in larger steps."""
    unit, unit_seconds = next((unit, size) for unit, size, largest in _UNITS if seconds <= size * largest)
    value = seconds / unit_seconds
    step = 1.0
    if value > 20:
        step = 5.0
    elif value < 10 and unit != "s":
        step = 0.5
    steps = math.ceil(value / step) if is_upward else math.floor(value / step)
    return steps * step, unit


def duration_text(seconds: float, time_range: TimeRange | None) -> str:
    """Return `about 2 min 31 s`, or `6 to 35 min` if there is a range."""
    if time_range is None:
        return f"about {format_seconds(seconds)}"
    return time_range.text


def is_long_blackout(blackout_seconds: float) -> bool:
    """Return whether users feel a blackout that is known exactly. A forecast is judged in `rules/blackout.py`."""
    return blackout_seconds >= LONG_BLACKOUT_SECONDS


def worst_blackout_seconds(blackout_seconds: float, time_range: TimeRange | None) -> float:
    """Return the slow end of a blackout, by which the longest of several is chosen."""
    if time_range is None:
        return blackout_seconds
    return time_range.stretched(blackout_seconds)[1]


def blackout_text(blackout_seconds: float, time_range: TimeRange | None = None, *, is_real: bool) -> str:
    """Format a forecast blackout. That of a real cluster is rough, and a long one stretches with the duration."""
    if not is_real or not blackout_seconds:
        return format_forecast_seconds(blackout_seconds)
    had_long_one = time_range is not None and time_range.record_blackout_seconds > 0
    if blackout_seconds < REAL_BLACKOUT_SECONDS and not had_long_one:
        return marked("about 1 s or less", time_range is not None and time_range.is_assumed)
    if time_range is None:
        figure, unit = _rounded(blackout_seconds, is_upward=True)
        return f"about {figure:g} {unit}"
    return marked(format_time_range(*time_range.stretched(blackout_seconds)), time_range.is_assumed)
