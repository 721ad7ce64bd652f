"""The records of an incident: what failed, what became of each VM, why, and the evidence for that.

`WhatHappened`, at the end, holds the incidents of a period. Each is an `IncidentAccount`, with the "parts" that failed
(nodes, networks, storage...) and an outage for each VM. A "blind spot" is a period that no log or poll covers.

The same records are built from a lab's events, from polls of a real cluster and from Windows' logs. Objects are given
by the names that they had then, because they may be gone today. Times are on the clock of the lab or the window, and
are negative before its first day.
"""

import enum
import math
from itertools import zip_longest

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.vms import Priority
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.logged_events import LoggedEvent, events_since
from hvgui.cluster.values.ids import NodeId, VmId


class IncidentKind(enum.Enum):
    """The kinds of incidents."""

    OUTAGE = "outage"
    PROBLEM = "problem"
    """A failure after which the VMs go on running, such as that of a migration."""
    DRAIN = "drain"
    MAINTENANCE = "maintenance"
    """A rolling maintenance, or the restart of a node that interrupted no VM."""
    CHANGES = "changes"
    """Settings were changed, or VMs were stopped outside any failure."""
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
    WATCHDOG = "watchdog"
    """A guest had stopped responding, and was reset."""


class Symptom(enum.Enum):
    """What happened to a part, if it didn't simply fail. It says nothing about the cause."""

    START_FAILED = "start-failed"
    MIGRATION_FAILED = "migration-failed"
    MERGE_FAILED = "merge-failed"
    REDIRECTED = "redirected"
    SERVICE_STOPPED = "service-stopped"
    STOPPED = "stopped"
    """A reading doesn't tell whether a VM was shut down or turned off."""
    TURNED_OFF = "turned-off"
    SHUT_DOWN = "shut-down"
    SAVED = "saved"
    RESET = "reset"
    NAME_FAILED = "name-failed"
    """A network name couldn't be enabled, usually because its account can't log on."""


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
    ROLE = "role"
    """A clustered role that isn't a VM."""
    RESOURCE = "resource"


OF_ROLES = (IncidentPartKind.ROLE, IncidentPartKind.RESOURCE)


class SpanState(enum.Enum):
    """The state of a part or a VM while it isn't simply up."""

    DOWN = "down"
    STARTING = "starting"
    PAUSED = "paused"
    ISOLATED = "isolated"
    QUARANTINED = "quarantined"
    REDIRECTED = "redirected"
    MOVING = "moving"
    """A node is drained, or a VM is migrated."""
    NO_NETWORK = "no-network"
    """A VM runs, but clients can't reach it."""
    UNKNOWN = "unknown"
    """For example unmonitored, which is neither running nor down."""


class StateSpan(msgspec.Struct, frozen=True, gc=False):
    """A time in one state. Between spans, the object is up."""

    state: SpanState
    began_ns: int
    ended_ns: int | None
    """None: it hasn't ended."""

    def is_down_at(self, time_ns: int) -> bool:
        """Return whether the span shows that the object was unavailable at a moment."""
        if self.state in (SpanState.UNKNOWN, SpanState.MOVING) or time_ns < self.began_ns:
            return False
        return self.ended_ns is None or time_ns < self.ended_ns


class IncidentPart(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """Something that failed, or a node that was drained."""

    kind: IncidentPartKind
    name: str
    cause: IncidentCause = IncidentCause.UNKNOWN
    spans: tuple[StateSpan, ...] = ()
    node: NodeId | None = None
    stop_code: int = 0
    requested_by: str = ""
    """The account and the program that asked for a restart, or who has shut down a VM through hvgui."""
    reached_from: str = ""
    """For a network or storage: the node whose link or path to it has failed. Empty: it has failed itself."""
    is_partitioned: bool = False
    """For a network: it's split, not down. Without a name, that's all networks."""
    failed_ns: int | None = None
    """For a part without spans: when it failed."""
    symptom: Symptom | None = None
    times: int = 1
    """How often the part has failed, or was stopped."""
    last_failed_ns: int | None = None
    """For a part that has failed several times."""
    error_code: int = 0
    role: str = ""
    """For a resource: the role that it belongs to."""
    planned_quarantine_seconds: float | None = None
    reason: str = ""
    """Windows' own words on the failure, if hvgui knows no better. It's plain text in the node's language."""

    @property
    def quarantine(self) -> StateSpan | None:
        """Return the first time in which the cluster kept this node out. It only has an end if that is known."""
        for span, following in zip_longest(self.spans, self.spans[1:]):
            if span.state is not SpanState.QUARANTINED:
                continue
            if following is not None and following.state is SpanState.UNKNOWN:
                return StateSpan(span.state, span.began_ns, None)
            return StateSpan(span.state, span.began_ns, span.ended_ns)
        return None


class VmRecovery(enum.Enum):
    """What became of a VM."""

    WAITING = "waiting"
    """The VM is still down, paused or starting."""
    RESTARTED = "restarted"
    RESUMED = "resumed"
    """The VM continued where it was paused or saved."""
    LEFT_OFF = "left-off"
    UNKNOWN = "unknown"


class VmOutage(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """A VM that was interrupted, or may have been."""

    name: str
    recovery: VmRecovery
    down_seconds: float | None
    """The time from the VM's stop until it ran again. None: that isn't known, or it doesn't run yet."""
    least_down_seconds: float | None = None
    """The part of the downtime that a lab knows, if the VM had stopped before the lab's events begin."""
    is_estimate: bool = False
    spans: tuple[StateSpan, ...] = ()
    ran_on: str = ""
    came_back_on: str = ""
    priority: Priority | None = None
    vm: VmId | None = None

    @property
    def is_loss_of_network(self) -> bool:
        """Return whether the VM ran without its network in the end, or still does."""
        return bool(self.spans) and self.spans[-1].state is SpanState.NO_NETWORK

    @property
    def is_lasting(self) -> bool:
        """Return whether clients still wait for it."""
        return self.recovery is VmRecovery.WAITING


class EvidenceSource(enum.Enum):
    """Where a piece of evidence comes from."""

    SIMULATION = "simulation"
    READING = "reading"
    WINDOWS_EVENT = "windows-event"


class IncidentEvidence(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """One line of evidence for an incident: a simulated event, a poll, or some of Windows' events."""

    time_ns: int
    sentence: str
    """Plain text, which may quote an event's fields."""
    source: EvidenceSource
    event_number: int = 0
    logged_on: tuple[str, ...] = ()
    events: tuple[LoggedEvent, ...] = ()
    """Windows' events that it stands for, oldest first."""
    is_unknown_form: bool = False
    """Whether hvgui doesn't know these events, and only quotes their fields."""

    @property
    def last_ns(self) -> int:
        """Return the moment of the last event that it stands for."""
        if not self.events:
            return self.time_ns
        return self.events[-1].time_ns

    def has_error_since(self, time_ns: int) -> bool:
        """Return whether the line has an error or a warning from a moment on."""
        return self.last_ns >= time_ns and any(event.is_error_or_warning for event in self.events)


class BlindSpotKind(enum.Enum):
    """Why hvgui can't know everything about a time."""

    NOT_FOLLOWED = "not-followed"
    LOG_NOT_READ = "log-not-read"
    LOG_TOO_SHORT = "log-too-short"
    """The log doesn't reach back, or a limit cut the list."""


class BlindSpot(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """A time for which a source of evidence is missing."""

    kind: BlindSpotKind
    began_ns: int
    ended_ns: int
    node: str = ""
    logs: tuple[WindowsLog, ...] = ()
    """The node's logs that are missing. Empty: all of them."""


class WorkEnding(enum.Enum):
    """How a drain or a rolling maintenance ended."""

    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "canceled"
    INTERRUPTED = "interrupted"
    """The node left the cluster meanwhile."""
    UNKNOWN = "unknown"


class IncidentAccount(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """Everything that is known about one incident."""

    key: str
    """Identifies the incident. It stays the same while more evidence is added."""
    kind: IncidentKind
    began_ns: int
    ended_ns: int | None
    """None: it's in progress, or may be. See also `known_end_ns`."""
    is_end_known: bool = True
    """False: `ended_ns` is only the time of the last evidence."""
    parts: tuple[IncidentPart, ...] = ()
    """In the order in which they failed."""
    vms: tuple[VmOutage, ...] = ()
    roles: tuple[VmOutage, ...] = ()
    """The roles of a lost node that aren't VMs."""
    has_all_vms: bool = True
    """False: the evidence doesn't tell whether further VMs were interrupted."""
    without_network: tuple[VmOutage, ...] | None = ()
    """The VMs that ran without their network, until they had it back or stopped (`LEFT_OFF`). None: unknown."""
    lost_quorum: bool = False
    stopped_seconds: float | None = None
    """For how long no node was in the cluster, if that is known."""
    evidence: tuple[IncidentEvidence, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    ending: WorkEnding | None = None
    """For a drain or maintenance that is over."""
    moved_vms: int = 0
    """For a drain or maintenance: its migrations, as far as they are known."""
    logs_were_read: bool = False
    """For a gap: whether any of Windows' logs covers it. The blind spots name those that don't."""
    logged_outages: int = 0
    """For a gap: how many outages the logs tell for that time."""
    logged_errors: int = 0
    """For a gap: how many errors and warnings the logs have for that time."""
    began_earlier: bool = False
    """Whether `began_ns` is only the time of the first evidence: a poll after a gap, or the next start of a node."""
    is_continuation: bool = False
    """Whether the incident is the simulated rest of the outage that the lab's real cluster was in when it was read."""

    @property
    def cause(self) -> IncidentCause:
        """Return the cause of what failed first."""
        if not self.parts:
            return IncidentCause.UNKNOWN
        return self.parts[0].cause

    @property
    def known_end_ns(self) -> int | None:
        """Return when the incident was over. None: it lasts, or no evidence shows its end."""
        if not self.is_end_known:
            return None
        return self.ended_ns

    @property
    def network_losses(self) -> tuple[VmOutage, ...]:
        """Return the outages in `without_network` that didn't end with a stop, of which `vms` tells."""
        if not self.without_network:
            return ()
        stopped = {vm.vm for vm in self.vms}
        losses = self.without_network
        return tuple(loss for loss in losses if loss.recovery is not VmRecovery.LEFT_OFF or loss.vm not in stopped)

    @property
    def lists_every_interruption(self) -> bool:
        """Return whether clients are known to have had access to all VMs except those in `vms`."""
        return self.has_all_vms and self.without_network is not None and not self.network_losses

    @property
    def has_vm_stops(self) -> bool:
        """Return whether the incident's changes are VMs that were stopped, and not settings."""
        return self.kind is IncidentKind.CHANGES and any(part.symptom for part in self.parts)

    @property
    def is_only_of_roles(self) -> bool:
        """Return whether nothing but roles and resources that aren't VMs has failed."""
        return bool(self.parts) and not self.vms and all(part.kind in OF_ROLES for part in self.parts)

    @property
    def is_failure(self) -> bool:
        """Return whether something has failed, with or without an outage."""
        return self.kind in (IncidentKind.OUTAGE, IncidentKind.PROBLEM)

    def reaches(self, time_ns: int) -> bool:
        """Return whether the incident wasn't over before a moment, or has an error that was only logged afterward."""
        if self.ended_ns is None or self.ended_ns >= time_ns:
            return True
        return any(line.has_error_since(time_ns) for line in self.evidence)

    @property
    def is_simulated(self) -> bool:
        """Return whether the incident happened in a lab. An imported one also has the incidents of its real cluster."""
        return EvidenceSource.SIMULATION in [line.source for line in self.evidence]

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
        named_spans = [(part.name, part.spans) for part in self.parts if part.kind is IncidentPartKind.NODE]
        named_spans += [(vm.name, vm.spans) for vm in self.vms]
        return [name for name, spans in named_spans if any(span.is_down_at(time_ns) for span in spans)]


class WhatHappened(msgspec.Struct, frozen=True, kw_only=True):
    """The incidents of a period, and which sources were read. Nothing is known about the blind spots."""

    began_ns: int
    ended_ns: int
    incidents: tuple[IncidentAccount, ...] = ()
    """Oldest first."""
    sources: tuple[EvidenceSource, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    events: tuple[LoggedEvent, ...] = ()
    """All of Windows' events that were read, oldest first."""
    unplaced: tuple[IncidentEvidence, ...] = ()
    """The errors and warnings in `events` that don't belong to any incident."""
    logged_until_ns: int | None = None
    simulated_until_ns: int | None = None
    """For an imported lab, whose clock begins before its cluster was read: where the logs and the simulation end."""
    still_down: tuple[str, ...] = ()
    """The nodes and VMs that earlier outages had left down when this time began."""
    absent_when_read: tuple[str, ...] = ()
    """The nodes that were out of the cluster when an inventory was read."""
    failed_when_read: tuple[str, ...] = ()
    """The VMs that were in a failed state then."""

    def since(self, time_ns: int) -> WhatHappened:
        """Return a copy without the incidents, events and blind spots that were over before a moment."""
        over = [outage for outage in self.outages if outage.ended_ns is not None and outage.ended_ns < time_ns]
        spots = [spot for spot in self.blind_spots if spot.ended_ns > time_ns]
        return replace(
            self,
            began_ns=max(self.began_ns, time_ns),
            incidents=tuple(incident for incident in self.incidents if incident.reaches(time_ns)),
            blind_spots=tuple(replace(spot, began_ns=max(spot.began_ns, time_ns)) for spot in spots),
            events=events_since(self.events, time_ns),
            unplaced=tuple(line for line in self.unplaced if line.last_ns >= time_ns),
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
        cluster_wide = (spot for spot in self.blind_spots if not spot.node)
        return any(spot.began_ns <= self.began_ns and until_ns <= spot.ended_ns for spot in cluster_wide)

    @property
    def uninterpreted(self) -> tuple[IncidentEvidence, ...]:
        """Return the unplaced events of a form that hvgui doesn't know."""
        return tuple(line for line in self.unplaced if line.is_unknown_form)

    @property
    def has_failures(self) -> bool:
        """Return whether there is an outage or a problem."""
        return any(incident.is_failure for incident in self.incidents)

    @property
    def outages(self) -> tuple[IncidentAccount, ...]:
        """Return the incidents in which something was down, or may have been, oldest first."""
        return tuple(incident for incident in self.incidents if incident.kind is IncidentKind.OUTAGE)
