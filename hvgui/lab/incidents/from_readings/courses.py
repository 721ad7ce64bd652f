"""What the readings have shown of a node, a volume or a VM while it wasn't simply up. Nothing here is judged yet."""

from dataclasses import dataclass, field
from typing import NamedTuple

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident import (
    EvidenceSource,
    IncidentCause,
    IncidentEvidence,
    IncidentPartKind,
    SpanState,
    StateSpan,
    WorkEnding,
)
from hvgui.exchange.recording.state_changes import VmSighting


def read_at(time_ns: int, sentence: str) -> IncidentEvidence:
    """Return a line of evidence from a reading."""
    return IncidentEvidence(time_ns=time_ns, sentence=sentence, source=EvidenceSource.READING)


class ReadState(NamedTuple):
    """A state of a node, volume or VM, and when it began."""

    since_ns: int
    state: SpanState


@dataclass(eq=False, kw_only=True)
class ReadCourse:
    """The states of one object, from when it stopped being up until it was again."""

    began_earlier: bool = False
    """Whether the course began at an unknown moment before its first state, while the cluster wasn't followed."""
    states: list[ReadState] = field(default_factory=list)
    ended_ns: int | None = None

    @property
    def began_ns(self) -> int:
        """Return the moment of the first state."""
        return self.states[0].since_ns

    @property
    def state(self) -> SpanState:
        """Return the last state."""
        return self.states[-1].state

    @property
    def is_confirmed(self) -> bool:
        """Return whether a reading has shown more than a missing answer."""
        return any(state is not SpanState.UNKNOWN for _, state in self.states)

    def enter(self, state: SpanState, time_ns: int) -> bool:
        """Note a state, and return whether it's a new one."""
        if self.states:
            if state is self.state:
                return False
            time_ns = max(time_ns, self.states[-1].since_ns)
        self.states.append(ReadState(time_ns, state))
        return True

    def spans(self) -> tuple[StateSpan, ...]:
        """Return the states with their ends."""
        ends_ns = [*(time_ns for time_ns, _ in self.states[1:]), self.ended_ns]
        pairs = zip(self.states, ends_ns, strict=True)
        return tuple(StateSpan(state, began_ns, ended_ns) for (began_ns, state), ended_ns in pairs)


@dataclass(eq=False, kw_only=True)
class ReadPart(ReadCourse):
    """A node that is out of the cluster, a volume that is offline or full, or a witness that is offline."""

    kind: IncidentPartKind
    name: str
    noticed_ns: int
    """The first reading that showed it."""
    cause: IncidentCause = IncidentCause.UNKNOWN
    was_emptied: bool = False
    """Whether the node was paused or its VMs had just been moved away, and nothing ran on it anymore."""
    evidence: list[IncidentEvidence] = field(default_factory=list)


@dataclass(eq=False, kw_only=True)
class ReadVmStop(ReadCourse):
    """A VM that doesn't run, or that nobody answers for."""

    before: VmSighting
    last: VmSighting
    """`before` is the VM as it was before it stopped, and this is how it was last read."""
    noticed_ns: int | None = None
    """The first reading in which its own state was that of an outage."""
    last_running_ns: int | None = None
    """The last reading before it, which is long ago after a gap."""
    changed_ns: int = 0
    """Since when the VM has been as in `last`."""
    seen_states: set[VmState] = field(default_factory=set)
    absence: ReadPart | None = None
    """The absence of the node on which it ran, if that node has left the cluster."""
    stopped_first: bool = False
    """Whether the VM had been stopped in an orderly way shortly before its node left."""
    stopped_without_cluster: bool = False
    """Whether the VM's node reported the stop while no node answered for the cluster."""
    ended_earlier: bool = False
    """Whether the stop ended at an unknown moment before `ended_ns`, while the cluster wasn't followed."""
    is_gone: bool = False
    """Whether the VM is no longer on any node."""

    @property
    def has_failed(self) -> bool:
        """Return whether the VM was in a state that no administrator asks for."""
        return not self.seen_states.isdisjoint((VmState.CRITICAL, VmState.PAUSED_CRITICAL))

    @property
    def has_moved(self) -> bool:
        """Return whether the VM is on another node than before."""
        return self.last.node != self.before.node


@dataclass(eq=False, kw_only=True)
class ReadDrain(ReadCourse):
    """The drain of a node."""

    node: str
    ending: WorkEnding | None = None
    moved_vms: int = 0
    interrupted: list[ReadVmStop] = field(default_factory=list)


@dataclass(eq=False)
class UnreadTime:
    """A time without readings, or in which nothing answered."""

    began_ns: int
    was_asking: bool
    """Whether hvgui kept polling. Otherwise, it wasn't following the cluster."""
    ended_ns: int | None = None
    started_vms: list[str] = field(default_factory=list)
    """The names of those that ran before it, and whose uptime begins within it."""


@dataclass(frozen=True)
class ReadMoment:
    """When a reading was taken."""

    time_ns: int
    before_ns: int
    """The last reading before it in which anything answered."""
    is_late: bool
    """Whether that was so long ago that the moment of a change isn't known."""
    cluster_answers: bool
