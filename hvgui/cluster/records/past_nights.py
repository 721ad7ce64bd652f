"""Past patch nights of a real cluster, as its event logs and its performance history show them.

A patch night is one round of updates: node after node is drained, updated and restarted. A node's part is its "turn".
"""

import enum
from collections.abc import Iterable
from datetime import datetime, timedelta

import msgspec

from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.calendar import format_day

MAX_NIGHTS = 12
"""Only the latest ones are kept."""
NOT_COLLECTED = "The cluster was read without the event logs of its patch nights. Read it again, with its history."


class NightStep(enum.Enum):
    """A step in the patching of a node."""

    DRAIN = "drain"
    INSTALL = "install"
    RESTART = "restart"
    REPAIR = "repair"
    MOVE_BACK = "move-back"

    @property
    def title(self) -> str:
        """Return the name for legends and tables."""
        if self is NightStep.REPAIR:
            return "Storage repair"
        name: str = self.value.replace("-", " ")
        return name.capitalize()


class PastStep(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A step that the logs show."""

    step: NightStep
    start_seconds: float
    """After the night began. The pause between two evenings doesn't count."""
    seconds: float

    @property
    def end_seconds(self) -> float:
        """Return when the step ended."""
        return self.start_seconds + self.seconds


class PastResync(msgspec.Struct, frozen=True, gc=False):
    """The storage resync of a node after its restart: the writes that its drives missed, and how long it took."""

    left: str
    """When the node's drives began to miss writes, in ISO 8601."""
    away_seconds: float
    missed_bytes: float
    seconds: float
    """The time until the node had caught up, also while VMs moved back."""
    written_bytes: float | None = None
    """What guests wrote to all volumes while it was away, without copies."""


class PastTurn(msgspec.Struct, frozen=True, omit_defaults=True):
    """One node in a night. It goes by name, because readings of other months number their nodes differently."""

    node: str
    steps: tuple[PastStep, ...]
    """In the order of time."""
    unknown: tuple[NightStep, ...] = ()
    """Steps that the node may have taken, but whose times the logs don't have."""
    resync: PastResync | None = None
    is_typical: bool = True
    """False: its time to install says nothing about the next night, as when the updates came before the drain."""

    def seconds_of(self, step: NightStep) -> float:
        """Return how long one kind of step took."""
        return sum(entry.seconds for entry in self.steps if entry.step is step)


class PastNight(msgspec.Struct, frozen=True, omit_defaults=True):
    """A night in which nodes were restarted for updates."""

    began: str
    """In ISO 8601, in the time zone that the cluster had then."""
    turns: tuple[PastTurn, ...]
    notes: tuple[str, ...] = ()
    """Sentences on what was odd about it, and on what the logs lack."""
    lacks_nodes: bool = False
    """Whether other nodes may have been part of it, whose logs weren't read or have been overwritten."""
    at_once: int = 1
    moved_back: bool = True
    repaired_first: bool = True
    """Whether VMs moved back after the storage repair, instead of during it."""
    last_evening: str = ""
    """When the night's last part began, if it was spread over several."""
    timings_before: MigrationTimings | None = None
    """Timings calibrated on earlier live migrations only, so that the night's own don't flatter its forecast."""
    migrations_before: int = 0
    """How many migrations `timings_before` were calibrated on. 0: they are the published timings."""

    def __post_init__(self) -> None:
        """Refuse what can't be shown, so that a lab file with it counts as damaged."""
        has_steps = self.turns and all(turn.steps for turn in self.turns)
        if not has_steps or self.start.tzinfo is None or not self.name:
            raise ValueError(f"the patch night of {self.began} has no steps or no time zone")

    @property
    def start(self) -> datetime:
        """Return when the night's first step began."""
        return datetime.fromisoformat(self.began)

    @property
    def name(self) -> str:
        """Return `12 November`, or `12 November to 13 November` if it took several evenings."""
        days = (format_day(datetime.fromisoformat(text).date()) for text in (self.began, self.last_evening) if text)
        return " to ".join(dict.fromkeys(days))

    @property
    def seconds(self) -> float:
        """Return the time from its first step until the end of its last."""
        return max(step.end_seconds for turn in self.turns for step in turn.steps)

    @property
    def idle_seconds(self) -> float:
        """Return for how long no step was in progress. 0 if some are missing, which would look the same."""
        return self._gap_seconds if self.is_complete else 0.0

    @property
    def waiting_seconds(self) -> float:
        """Return the time between the steps if the logs lack only the storage repairs, or else 0.

        That time was spent on repairs or on pauses, and the logs can't tell which.
        """
        unknown = {step for turn in self.turns for step in turn.unknown}
        if unknown == {NightStep.REPAIR} and not self.lacks_nodes:
            return self._gap_seconds
        return 0.0

    @property
    def _gap_seconds(self) -> float:
        idle = until = 0.0
        for step in sorted((step for turn in self.turns for step in turn.steps), key=lambda step: step.start_seconds):
            idle = idle + max(0.0, step.start_seconds - until)
            until = max(until, step.end_seconds)
        return idle

    @property
    def is_complete(self) -> bool:
        """Return whether the logs have all of it."""
        return not self.lacks_nodes and not any(turn.unknown for turn in self.turns)


def whole_nights(nights: Iterable[PastNight]) -> tuple[PastNight, ...]:
    """Return the nights (given oldest first) without restarts of a single node after a night of several nodes."""
    selected: list[PastNight] = []
    for night in nights:
        if len(night.turns) > 1 or night.lacks_nodes or all(len(earlier.turns) == 1 for earlier in selected):
            selected.append(night)
    return tuple(selected)


def merged_nights(nights: Iterable[PastNight]) -> tuple[PastNight, ...]:
    """Return the nights of several readings, oldest first. Of two records of one night, the fuller one is kept."""

    def fullness(night: PastNight) -> tuple[int, int]:
        return len(night.turns), -sum(len(turn.unknown) for turn in night.turns)

    merged: list[PastNight] = []
    for night in sorted(nights, key=lambda night: night.start):
        if merged and night.start <= _latest_end(merged[-1]):
            merged[-1] = max(merged[-1], night, key=fullness)
        else:
            merged.append(night)
    return whole_nights(merged)[-MAX_NIGHTS:]


def _latest_end(night: PastNight) -> datetime:
    return datetime.fromisoformat(night.last_evening or night.began) + timedelta(seconds=night.seconds)
