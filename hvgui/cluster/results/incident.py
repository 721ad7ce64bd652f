"""The account of an incident: what failed, what became of each VM, why, and how hvgui knows.

Labs, readings and Windows' logs all give these records, and everything that tells an incident reads them. Objects have
the names of that time, because they may be gone today. Moments are on the clock of the lab or the window, and are
negative before its first day.
"""

from __future__ import annotations

import enum
import math

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.vms import Priority
from hvgui.cluster.values.ids import NodeId, VmId


class IncidentKind(enum.Enum):
    """What an account is about."""

    OUTAGE = "outage"
    DRAIN = "drain"
    MAINTENANCE = "maintenance"
    """A rolling maintenance, or the restart of a node that interrupted no VM."""
    CHANGES = "changes"
    GAP = "gap"
    """A time in which the cluster wasn't followed."""


class IncidentCause(enum.Enum):
    """Why something failed, as far as the evidence tells."""

    UNKNOWN = "unknown"
    CRASH = "crash"
    """A stop error."""
    POWER_LOSS = "power-loss"
    """Only a lab can know this."""
    UNCLEAN_END = "unclean-end"
    """A power loss, a hang, a reset, or a crash that left no stop code."""
    POWER_BUTTON = "power-button"
    REQUESTED_RESTART = "requested-restart"
    """A restart or a shutdown that an account or a program asked for."""
    CUT_OFF = "cut-off"
    """The node kept running, but the others didn't hear it."""
    CLUSTER_SERVICE = "cluster-service"
    NETWORK = "network"
    STORAGE = "storage"
    VOLUME_FULL = "volume-full"
    WITNESS = "witness"
    GUEST_CRASH = "guest-crash"


class IncidentPartKind(enum.Enum):
    """What can fail."""

    NODE = "node"
    PLACE = "place"
    """A site, rack or chassis."""
    NETWORK = "network"
    STORAGE = "storage"
    """A SAN, pool or LUN."""
    VOLUME = "volume"
    WITNESS = "witness"
    VM = "vm"


class SpanState(enum.Enum):
    """The state of a part or a VM while it isn't simply up."""

    DOWN = "down"
    STARTING = "starting"
    PAUSED = "paused"
    ISOLATED = "isolated"
    QUARANTINED = "quarantined"
    MOVING = "moving"
    """A node is drained, or a VM is migrated."""
    UNKNOWN = "unknown"
    """For example unmonitored, which is neither running nor down."""


class StateSpan(msgspec.Struct, frozen=True, gc=False):
    """A time in one state. Between spans, the object is up."""

    state: SpanState
    began_ns: int
    ended_ns: int | None
    """None: it lasts."""

    def is_down_at(self, time_ns: int) -> bool:
        """Return whether it shows that the object was unavailable at a moment."""
        if self.state in (SpanState.UNKNOWN, SpanState.MOVING) or time_ns < self.began_ns:
            return False
        return self.ended_ns is None or time_ns < self.ended_ns


class IncidentPart(msgspec.Struct, frozen=True, kw_only=True):
    """Something that failed, or a node that was drained."""

    kind: IncidentPartKind
    name: str
    cause: IncidentCause = IncidentCause.UNKNOWN
    spans: tuple[StateSpan, ...] = ()
    node: NodeId | None = None
    stop_code: int = 0
    requested_by: str = ""
    """The account and the program that asked for a restart."""
    reached_from: str = ""
    """Of a network or storage: the node whose link or path to it has failed. Empty: it has failed itself."""
    is_partitioned: bool = False
    """Of a network: it's split, not down. Without a name, that's all networks."""
    failed_ns: int | None = None
    """Of a part without spans: when it failed."""


class VmRecovery(enum.Enum):
    """What became of a VM."""

    WAITING = "waiting"
    """It's still down, paused or starting."""
    RESTARTED = "restarted"
    RESUMED = "resumed"
    """It continued where it was paused or saved."""
    LEFT_OFF = "left-off"
    UNKNOWN = "unknown"


class VmOutage(msgspec.Struct, frozen=True, kw_only=True):
    """A VM that was interrupted, or may have been."""

    name: str
    recovery: VmRecovery
    down_seconds: float | None
    """From its stop until it ran again. None: that isn't known, or it doesn't run yet."""
    least_down_seconds: float | None = None
    """If it had stopped before a lab's events begin: the part of that time which the lab knows."""
    is_estimate: bool = False
    spans: tuple[StateSpan, ...] = ()
    ran_on: str = ""
    came_back_on: str = ""
    priority: Priority | None = None
    vm: VmId | None = None


class EvidenceSource(enum.Enum):
    """Where a piece of evidence comes from."""

    SIMULATION = "simulation"
    READING = "reading"
    WINDOWS_EVENT = "windows-event"


class IncidentEvidence(msgspec.Struct, frozen=True, kw_only=True):
    """One line of how hvgui knows."""

    time_ns: int
    sentence: str
    """Plain text, which may quote an event's fields."""
    source: EvidenceSource
    event_number: int = 0
    logged_on: tuple[str, ...] = ()


class BlindSpotKind(enum.Enum):
    """Why hvgui can't know everything about a time."""

    NOT_FOLLOWED = "not-followed"
    LOG_NOT_READ = "log-not-read"
    LOG_TOO_SHORT = "log-too-short"
    """The log doesn't reach back, or a limit cut the list."""


class BlindSpot(msgspec.Struct, frozen=True, kw_only=True):
    """A time for which a source of evidence is missing."""

    kind: BlindSpotKind
    began_ns: int
    ended_ns: int
    node: str = ""


class WorkEnding(enum.Enum):
    """How a drain or a rolling maintenance ended."""

    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "canceled"
    INTERRUPTED = "interrupted"
    """The node left the cluster meanwhile."""
    UNKNOWN = "unknown"


class IncidentAccount(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that is known about one incident."""

    key: str
    """Stays the same while the account grows and when it's completed."""
    kind: IncidentKind
    began_ns: int
    ended_ns: int | None
    """None: it's in progress, or its end isn't known."""
    parts: tuple[IncidentPart, ...] = ()
    """In the order in which they failed."""
    vms: tuple[VmOutage, ...] = ()
    has_all_vms: bool = True
    """False: the evidence doesn't tell whether further VMs were interrupted."""
    lost_quorum: bool = False
    evidence: tuple[IncidentEvidence, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    ending: WorkEnding | None = None
    """Of a drain or maintenance that is over."""
    moved_vms: int = 0
    """Of a drain or maintenance: its migrations, as far as they are known."""
    logs_were_read: bool = False
    """Of a gap: whether any of Windows' logs covers it. The blind spots name those that don't."""
    logged_outages: int = 0
    """Of a gap: how many outages the logs tell for that time."""
    began_earlier: bool = False
    """Whether `began_ns` is only its first sign: a reading after a gap, or the next start of a node."""
    is_continuation: bool = False
    """Whether it's the simulated rest of the outage that the lab's real cluster was in when it was read."""

    @property
    def cause(self) -> IncidentCause:
        """Return the cause of what failed first."""
        if not self.parts:
            return IncidentCause.UNKNOWN
        return self.parts[0].cause

    @property
    def is_simulated(self) -> bool:
        """Return whether it happened in a lab. An imported one also has the incidents of its real cluster."""
        return any(line.source is EvidenceSource.SIMULATION for line in self.evidence)

    @property
    def nodes(self) -> tuple[str, ...]:
        """Return the names of the nodes that failed or were drained."""
        return tuple(dict.fromkeys(part.name for part in self.parts if part.kind is IncidentPartKind.NODE))

    @property
    def visible_ns(self) -> int:
        """Return the first moment that shows it. A followed outage begins with the last reading before it."""
        readings_ns = [line.time_ns for line in self.evidence if line.source is EvidenceSource.READING]
        if self.kind is not IncidentKind.OUTAGE or not self.nodes or self.began_earlier:
            return self.began_ns
        ended_ns = self.ended_ns or math.inf
        return min((time_ns for time_ns in readings_ns if self.began_ns < time_ns < ended_ns), default=self.began_ns)

    def down_at(self, time_ns: int) -> list[str]:
        """Return the names of its nodes and VMs that are known not to have been up at a moment."""
        courses = [(part.name, part.spans) for part in self.parts if part.kind is IncidentPartKind.NODE]
        courses += [(vm.name, vm.spans) for vm in self.vms]
        return [name for name, spans in courses if any(span.is_down_at(time_ns) for span in spans)]


class WhatHappened(msgspec.Struct, frozen=True, kw_only=True):
    """The incidents of a time, with what was read. A time without incidents is only quiet outside its blind spots."""

    began_ns: int
    ended_ns: int
    incidents: tuple[IncidentAccount, ...] = ()
    """Oldest first."""
    sources: tuple[EvidenceSource, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    uninterpreted: tuple[IncidentEvidence, ...] = ()
    """Windows' events of a form that hvgui doesn't know."""
    logged_until_ns: int | None = None
    simulated_until_ns: int | None = None
    """Of an imported lab, whose clock begins before its cluster was read: where each of its two accounts ends."""
    still_down: tuple[str, ...] = ()
    """The nodes and VMs that earlier outages had left down when this time began."""
    absent_when_read: tuple[str, ...] = ()
    """The nodes that were out of the cluster when an inventory was read."""

    def since(self, time_ns: int) -> WhatHappened:
        """Return what wasn't over before a moment."""
        over = [outage for outage in self.outages if outage.ended_ns is not None and outage.ended_ns < time_ns]
        spots = [spot for spot in self.blind_spots if spot.ended_ns > time_ns]
        return replace(
            self,
            began_ns=max(self.began_ns, time_ns),
            incidents=tuple(told for told in self.incidents if told.ended_ns is None or told.ended_ns >= time_ns),
            blind_spots=tuple(replace(spot, began_ns=max(spot.began_ns, time_ns)) for spot in spots),
            uninterpreted=tuple(line for line in self.uninterpreted if line.time_ns >= time_ns),
            still_down=tuple(dict.fromkeys(name for outage in over for name in outage.down_at(time_ns))),
        )

    def reaching_back(self, time_ns: int) -> WhatHappened:
        """Return an account that begins at a moment or before it. The time that this adds is a blind spot."""
        if time_ns >= self.began_ns:
            return self
        kind = BlindSpotKind.LOG_TOO_SHORT
        if self.sources == (EvidenceSource.READING,):
            kind = BlindSpotKind.NOT_FOLLOWED
        before = BlindSpot(kind=kind, began_ns=time_ns, ended_ns=self.began_ns)
        return replace(self, began_ns=time_ns, blind_spots=(before, *self.blind_spots))

    @property
    def is_unread(self) -> bool:
        """Return whether no source covers any of the time. Single events may be known all the same."""
        if EvidenceSource.READING in self.sources or EvidenceSource.WINDOWS_EVENT not in self.sources:
            return not self.sources
        until_ns = self.logged_until_ns or self.ended_ns
        of_all_nodes = (spot for spot in self.blind_spots if not spot.node)
        return any(spot.began_ns <= self.began_ns and until_ns <= spot.ended_ns for spot in of_all_nodes)

    @property
    def outages(self) -> tuple[IncidentAccount, ...]:
        """Return the incidents in which something failed, oldest first."""
        return tuple(incident for incident in self.incidents if incident.kind is IncidentKind.OUTAGE)
