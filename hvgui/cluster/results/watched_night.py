"""A patch night on a followed cluster: its plan, and what the readings have shown of it so far.

A recording keeps a night as `NightRecord`s, and `nights_of` puts them together again. So their fields and tags must
never change. Moments are milliseconds by the recording's clock, nodes go by name, and VMs by their ID in lower case.
"""

import enum
from collections.abc import Iterable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.past_nights import NightStep, PastStep


class PlannedTurn(msgspec.Struct, frozen=True):
    """One node in the plan."""

    node: str
    steps: tuple[PastStep, ...]
    """The times count from the beginning of the night."""

    def seconds_of(self, step: NightStep) -> float:
        """Return how long one kind of step is planned to take."""
        return sum(planned.seconds for planned in self.steps if planned.step is step)


class NightPlan(msgspec.Struct, frozen=True, kw_only=True, tag="plan"):
    """The plan with which a night has begun."""

    time_ms: int
    user: str
    title: str
    window_end_ms: int
    turns: tuple[PlannedTurn, ...]
    moves_back: bool = True
    has_pool: bool = False
    chores: tuple[str, ...] = ()
    """Sentences on what the plan leaves to the administrator."""
    findings: tuple[str, ...] = ()
    stopped_vms: frozenset[str] = frozenset()
    """The VMs that have downtime in the plan."""

    @property
    def end_ms(self) -> int:
        """Return when the night is planned to end."""
        seconds = max((step.end_seconds for turn in self.turns for step in turn.steps), default=0.0)
        return self.time_ms + round(1000 * seconds)

    def turn_of(self, node: str) -> PlannedTurn:
        """Return the plan for one of its nodes."""
        return next(turn for turn in self.turns if turn.node == node)


class TurnPhase(enum.Enum):
    """The states of a node's turn. `real_cluster/following/night/turns.py` has the transitions between them."""

    WAITING = enum.auto()
    DRAINING = enum.auto()
    """The node is paused, and still has clustered VMs that run."""
    UPDATING = enum.auto()
    """The node is drained, and waits for its first restart."""
    RESTARTING = enum.auto()
    """The node has left the cluster, and isn't known to be back."""
    CHECKING = enum.auto()
    """The node has restarted or needs no restart, and is still paused."""
    RETURNING = enum.auto()
    REPAIRING = enum.auto()
    """The node's VMs are back. On a SAN, this only lasts until the node has been read."""
    DONE = enum.auto()


OUT_OF_SERVICE = (TurnPhase.DRAINING, TurnPhase.UPDATING, TurnPhase.RESTARTING, TurnPhase.CHECKING)
"""The states between the beginning of a node's drain and its resume."""


class Turn(msgspec.Struct, frozen=True, omit_defaults=True, tag="turn"):
    """What is known of one node. Each moment is that of the first poll that has shown it. None: none has."""

    time_ms: int
    """When this last changed."""
    node: str
    updates_before: tuple[str, ...] | None = None
    """None: they weren't read."""
    vms: tuple[str, ...] | None = None
    """The clustered VMs that the node had before its drain. None: its beginning wasn't seen."""
    in_service_ms: int = 0
    """The last poll before the drain. Only a later boot is the restart of this turn."""
    began_ms: int | None = None
    drained_ms: int | None = None
    ready_ms: int | None = None
    left_ms: int | None = None
    booted_ms: int | None = None
    """The node's latest boot in this turn, as the node reports it."""
    restarts: int = 0
    back_ms: int | None = None
    """Since when the node has been in the cluster after that boot."""
    waived_ms: int | None = None
    """When the user said that the node needs no restart."""
    resumed_ms: int | None = None
    returned_ms: int | None = None
    repaired_ms: int | None = None
    done_ms: int | None = None
    new_updates: tuple[str, ...] | None = None
    """None: they weren't read, before or after."""
    stayed_behind: tuple[str, ...] = ()
    """The names of the VMs that didn't move back."""
    doubts: tuple[str, ...] = ()
    """Sentences on the conditions of its return that weren't met in the end."""
    is_rough: bool = False
    """Whether something happened while there were no polls, so that it was earlier than its moment says."""
    idle_drains_ms: tuple[int, ...] = ()
    """When earlier drains began, after which the node was resumed without an update or a restart."""
    left_again_ms: int | None = None
    """When the node last left the cluster, if it had been back since `left_ms`."""
    links_down_before: tuple[str, ...] = ()
    """The networks and the adapters of the node that were already down before its turn."""

    @property
    def phase(self) -> TurnPhase:
        """Return the state of the turn. A recording only keeps the moments, so nothing can contradict them."""
        reached = (
            (self.done_ms, TurnPhase.DONE),
            (self.returned_ms, TurnPhase.REPAIRING),
            (self.resumed_ms, TurnPhase.RETURNING),
            (self.left_ms if self.back_ms is None else None, TurnPhase.RESTARTING),
            (self.drained_ms and (self.booted_ms or self.waived_ms), TurnPhase.CHECKING),
            (self.drained_ms, TurnPhase.UPDATING),
            (self.began_ms, TurnPhase.DRAINING),
        )
        return next((phase for moment_ms, phase in reached if moment_ms is not None), TurnPhase.WAITING)

    @property
    def is_out(self) -> bool:
        """Return whether the node is paused for its turn, or restarting."""
        return self.phase in OUT_OF_SERVICE

    @property
    def last_left_ms(self) -> int | None:
        """Return when the node left the cluster for its latest restart."""
        return self.left_again_ms or self.left_ms

    @property
    def checked_from_ms(self) -> int | None:
        """Return from when on a reading tells how the node is after its updates. None: it isn't back."""
        if self.booted_ms is not None:
            return self.back_ms
        return self.waived_ms or self.resumed_ms

    @property
    def is_in_progress(self) -> bool:
        """Return whether the turn has begun, and isn't done."""
        return self.phase not in (TurnPhase.WAITING, TurnPhase.DONE)


class VmDowntime(msgspec.Struct, frozen=True, omit_defaults=True, tag="downtime"):
    """A time in which polls have shown that a VM, which ran before, didn't."""

    time_ms: int
    vm: str
    name: str
    node: str
    began_ms: int
    ended_ms: int | None = None
    has_failed: bool = False


class Decision(msgspec.Struct, frozen=True, omit_defaults=True, tag="decision"):
    """Something that a user has confirmed."""

    time_ms: int
    user: str
    title: str
    warnings: tuple[str, ...] = ()


class Alarm(msgspec.Struct, frozen=True, tag="alarm"):
    """Something that the user is notified of."""

    time_ms: int
    key: str
    """Each has one notification in a night."""
    subject: str
    text: str


class Unwatched(msgspec.Struct, frozen=True, tag="unwatched"):
    """A time without polls, which ends at `time_ms`."""

    time_ms: int
    began_ms: int


class LastNode(msgspec.Struct, frozen=True, tag="last node"):
    """The node after which the user wants to end the night. Empty: it goes on after all."""

    time_ms: int
    node: str


class NightEnd(msgspec.Struct, frozen=True, tag="end"):
    """The end of a night."""

    time_ms: int
    reason: str = ""
    """A sentence on why nodes are left. Empty: all are done."""


NightRecord = NightPlan | Turn | VmDowntime | Decision | Alarm | Unwatched | LastNode | NightEnd


class WatchedNight(msgspec.Struct, frozen=True):
    """A night, in progress or over."""

    plan: NightPlan
    turns: tuple[Turn, ...]
    """In the order of the plan."""
    downtimes: tuple[VmDowntime, ...] = ()
    decisions: tuple[Decision, ...] = ()
    alarms: tuple[Alarm, ...] = ()
    unwatched: tuple[Unwatched, ...] = ()
    last_node: str = ""
    end: NightEnd | None = None

    @classmethod
    def of(cls, plan: NightPlan) -> WatchedNight:
        """Return a night in which nothing has happened."""
        return cls(plan, tuple(Turn(plan.time_ms, turn.node) for turn in plan.turns))

    def after(self, record: NightRecord) -> WatchedNight:
        """Return the night with one more record. A plan begins another night."""
        match record:
            case NightPlan():
                night = WatchedNight.of(record)
            case Turn():
                night = replace(self, turns=tuple(record if turn.node == record.node else turn for turn in self.turns))
            case VmDowntime():
                by_beginning = {(downtime.vm, downtime.began_ms): downtime for downtime in (*self.downtimes, record)}
                night = replace(self, downtimes=tuple(by_beginning.values()))
            case Decision():
                night = replace(self, decisions=(*self.decisions, record))
            case Alarm():
                night = replace(self, alarms=(*self.alarms, record))
            case Unwatched():
                night = replace(self, unwatched=(*self.unwatched, record))
            case LastNode():
                night = replace(self, last_node=record.node)
            case NightEnd():
                night = replace(self, end=record)
        return night

    def turn_of(self, node: str) -> Turn | None:
        """Return the turn of a node. None: it isn't part of the plan."""
        return next((turn for turn in self.turns if turn.node.casefold() == node.casefold()), None)

    @property
    def present(self) -> Turn | None:
        """Return the turn in progress. If colleagues have begun several, a node that is out comes first."""
        begun = (turn for turn in self.turns if turn.is_in_progress)
        return min(begun, key=lambda turn: (not turn.is_out, turn.began_ms), default=None)

    @property
    def coming(self) -> list[Turn]:
        """Return the turns that are yet to begin, the next first. A node that was drained in vain goes to the back."""
        if self.last_node or self.end is not None:
            return []
        waiting = (turn for turn in self.turns if turn.began_ms is None)
        return sorted(waiting, key=lambda turn: len(turn.idle_drains_ms))

    @property
    def done(self) -> list[Turn]:
        """Return the turns that are done."""
        return [turn for turn in self.turns if turn.done_ms is not None]


def nights_of(records: Iterable[NightRecord]) -> list[WatchedNight]:
    """Return the nights of a recording, the oldest first. Records whose plan was lost to damage are skipped."""
    nights: list[WatchedNight] = []
    for record in records:
        if isinstance(record, NightPlan):
            nights.append(WatchedNight.of(record))
        elif nights and nights[-1].end is None:
            nights[-1] = nights[-1].after(record)
    return nights
