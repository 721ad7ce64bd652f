"""What is found in the logs, before it's gathered into incidents. Moments are on the clock of the entries."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from operator import attrgetter
from typing import NamedTuple

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState, Symptom, VmRecovery
from hvgui.lab.incidents.from_logs.entries import BY_TIME, LogEntry

BY_BEGINNING = attrgetter("began_ms")


class LoggedState(NamedTuple):
    """A state of a part or VM, and when it began."""

    since_ms: int
    state: SpanState


@dataclass(eq=False, slots=True)
class LoggedVm:
    """A VM, and what the entries up to some moment say about it."""

    name: str
    record: VirtualMachine | None = None
    node: str = ""
    """Empty: that isn't known."""
    stop: LogEntry | None = None
    """The event since which it's off or saved. None: it runs, as far as is known."""
    started_ms: int = 0
    """When the VM was last started or resumed. 0: that isn't in the logs."""
    last_start_ms: int = 0
    """When the VM was last started in all the logs, including those after the present entry."""
    read_on: str = ""
    """The node that had it when it was read as not running. Empty: it was running, or its state wasn't read."""


@dataclass(eq=False, slots=True)
class LoggedInterruption:
    """A time in which a VM didn't run, or may not have."""

    vm: LoggedVm
    ran_on: str
    states: list[LoggedState]
    is_presumed: bool = False
    """Whether no event says that it was interrupted: it was only last seen on the failed node."""
    is_withdrawn: bool = False
    """Whether nothing has confirmed that presumption."""
    has_known_beginning: bool = True
    is_exact: bool = False
    """Whether the interruption's length is measured, and not an estimate."""
    recovery: VmRecovery = VmRecovery.WAITING
    ended_ms: int | None = None
    is_timed: bool = False
    """Whether the interruption's beginning and its end are both known."""
    came_back_on: str = ""

    @property
    def began_ms(self) -> int:
        """Return when the interruption's first state began."""
        return self.states[0].since_ms


class ClusterStop(NamedTuple):
    """A time in which no node was in the cluster."""

    began_ms: int
    ended_ms: int | None
    """None: its length isn't known."""


@dataclass(eq=False, slots=True)
class LoggedFailure:
    """One part that failed, a node that was restarted, or a VM that was stopped."""

    kind: IncidentPartKind
    name: str
    """For a node, this is its `node_key`."""
    began_ms: int
    first_signs: list[LogEntry]
    """The entries by which the failure was noticed. Reading the failed node's own log later adds none."""
    cause: IncidentCause = IncidentCause.UNKNOWN
    ended_ms: int | None = None
    states: list[LoggedState] = field(default_factory=list)
    evidence: list[LogEntry] = field(default_factory=list)
    interruptions: dict[LoggedInterruption, None] = field(default_factory=dict)
    """The VMs that the failure has stopped, as an ordered set."""
    stop_code: int = 0
    requested_by: str = ""
    reached_from: str = ""
    symptom: Symptom | None = None
    vm: LoggedVm | None = None
    role: str = ""
    # The following fields only apply to nodes.
    roles: list[LoggedInterruption] = field(default_factory=list)
    """The interruptions of the roles that aren't VMs."""
    left_ms: int | None = None
    """When the node's Cluster service stopped in an orderly way."""
    cluster_stop: ClusterStop | None = None
    quarantine: LogEntry | None = None
    slack_ms: int = 0
    """How far the node's own entries may be from the clock of `began_ms`."""
    has_known_beginning: bool = True
    is_reported: bool = False
    """Whether the cluster has logged its loss. Otherwise, only the node tells of its stop."""
    is_orderly: bool = False
    """Whether the node was shut down, or its Cluster service was stopped cleanly."""
    windows_ended: bool = False
    """Whether the node's own log shows that Windows has ended, in any way."""
    was_alive: bool = False
    """Whether the node kept running outside the cluster, for example because it was cut off."""
    is_effect: bool = False
    """Whether the node only lost quorum because other nodes had ended."""
    lost_quorum: bool = False
    """Whether the whole cluster lost quorum."""
    names_its_vms: bool = False
    """Whether the cluster has logged which VMs were on it."""
    has_unexplained_start: bool = False
    """Whether a VM was started meanwhile that may have been on it, although no event says so."""

    @property
    def noticed_ms(self) -> int:
        """Return the time of its first sign."""
        return self.first_signs[0].time_ms

    @property
    def last_sign_ms(self) -> int:
        """Return the time of its last entry. Those of a VM, a role or the witness are added in the order of time."""
        return max(entry.time_ms for entry in (self.first_signs[-1], *self.evidence[-1:]))

    def last_sign_before_ms(self, time_ms: int) -> int:
        """Return when the failure was last noticed up to a moment."""
        count = bisect_right(self.first_signs, time_ms, key=BY_TIME)
        return self.first_signs[max(0, count - 1)].time_ms

    @property
    def is_of_guest(self) -> bool:
        """Return whether only a guest's operating system has failed."""
        return self.cause in (IncidentCause.GUEST_CRASH, IncidentCause.WATCHDOG)

    def end_isolation_at_failover(self) -> None:
        """If no event ends a node's isolation, the start of its VMs elsewhere shows that the wait was over."""
        if not self.states or self.states[-1].state is not SpanState.ISOLATED:
            return
        moved = [stop for stop in self.interruptions if stop.came_back_on not in ("", self.name)]
        starts_ms = [stop.ended_ms for stop in moved if stop.ended_ms is not None]
        if starts_ms and self.states[-1].since_ms < min(starts_ms) and self.lasts_until(min(starts_ms)):
            self.states.append(LoggedState(min(starts_ms), SpanState.DOWN))

    def lasts_until(self, time_ms: int) -> bool:
        """Return whether the failure may have lasted until a moment, because no earlier end is known."""
        return self.ended_ms is None or time_ms <= self.ended_ms


class FailureIndex:
    """Finds the failures around a moment without going through all of them."""

    def __init__(self, failures: Iterable[LoggedFailure]) -> None:
        self._by_name: dict[str, list[LoggedFailure]] = defaultdict(list)
        for failure in sorted(failures, key=BY_BEGINNING):
            self._by_name[failure.name].append(failure)

    def latest(self, name: str, time_ms: int) -> LoggedFailure | None:
        """Return a part's last failure that had begun at a moment."""
        failures = self._by_name.get(name, [])
        count = bisect_right(failures, time_ms, key=BY_BEGINNING)
        if count == 0:
            return None
        return failures[count - 1]

    def latest_of_each(self, time_ms: int) -> list[LoggedFailure]:
        """Return `latest` for all parts."""
        return [failure for name in self._by_name if (failure := self.latest(name, time_ms))]

    def losses_at(self, time_ms: int, within_ms: int) -> list[LoggedFailure]:
        """Return the nodes that the cluster had lost shortly before a moment, and that weren't back."""
        recent = (loss for loss in self.latest_of_each(time_ms) if time_ms - loss.noticed_ms <= within_ms)
        return [loss for loss in recent if loss.lasts_until(time_ms) and loss.is_reported]

    def absence_at(self, entry: LogEntry) -> LoggedFailure | None:
        """Return the failure that a node was in when it logged an entry."""
        failures = self._by_name.get(entry.node, [])
        count = bisect_right(failures, entry.time_ms, key=BY_BEGINNING)
        for failure in failures[max(0, count - 1) : count + 1]:
            if failure.windows_ended and not failure.is_orderly:
                continue  # It couldn't log anything then.
            if failure.began_ms - failure.slack_ms <= entry.time_ms and failure.lasts_until(entry.time_ms):
                return failure
        return None
