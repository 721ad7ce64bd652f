"""What one reader knows. Files keep these records between two runs, so a new field needs a default."""

import enum
from collections.abc import Callable
from typing import NamedTuple, Self

import msgspec

from hvgui.cluster.results.incident import IncidentAccount, IncidentPartKind
from hvgui.cluster.results.incident_text import plain_title
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.calendar import MINUTE_NS

MINUTE_MS = 60_000
HOUR_MS = 60 * MINUTE_MS
_SAME_BEGINNING_MS = 2 * MINUTE_MS


class Reader(NamedTuple):
    """What kind of news somebody wants. Each mailbox has a `Told` of its own for each kind."""

    least_severity: HealthSeverity
    settle_ms: int
    """A finding can come and go with the load, so it only ends once it has stayed away so long."""
    wants_overview: bool
    """Whether the first look is news, and so is each look at a cluster that still can't be read."""


OF_REPORTS = Reader(HealthSeverity.INFO, settle_ms=0, wants_overview=True)
OF_ALERTS = Reader(HealthSeverity.CRITICAL, settle_ms=10 * MINUTE_MS, wants_overview=False)
OF_HEALTH = Reader(HealthSeverity.INFO, settle_ms=HOUR_MS, wants_overview=False)
"""Health's mark New on a followed cluster."""


class ToldIncident(msgspec.Struct, frozen=True):
    """An incident, by what failed and when. Its key can differ in another run, or once a log tells its real start."""

    subjects: frozenset[str]
    began_ms: int
    until_ms: int
    """When the failure ended, or was last seen to last."""
    times: int
    is_over: bool
    """In a reader's memory: whether its end needs no telling anymore."""
    key: str = ""
    title: str = ""
    nodes: tuple[str, ...] = ()
    vms: tuple[str, ...] = ()
    is_of_one_host: bool = False
    """Whether one node has failed together with its own VMs. A poll can show those VMs before the node."""
    are_nodes_back: bool = False
    """A VM that stays down keeps an incident open. The next failure of its node is another one all the same."""
    still_down: tuple[str, ...] | None = None
    """The VMs that the last alert on its outcome has called down. None: there was no such alert."""

    @classmethod
    def of(cls, incident: IncidentAccount, in_ms: Callable[[int], int], now_ns: int) -> Self:
        """Describe an incident. `in_ms` converts the moments of its account to a clock that other runs have too."""
        vms = tuple(vm.name for vm in incident.vms)
        names = incident.nodes or [part.name for part in incident.parts[:1]] or vms
        are_its_vms = len(incident.nodes) == 1 and all(vm.ran_on in incident.nodes for vm in incident.vms)
        until_ns = now_ns if incident.ended_ns is None else incident.ended_ns
        returned_ns = _nodes_returned_ns(incident)
        return cls(
            subjects=frozenset(map(str.casefold, names)),
            began_ms=in_ms(incident.began_ns),
            until_ms=in_ms(until_ns if returned_ns is None else min(until_ns, returned_ns)),
            times=max((part.times for part in incident.parts), default=1),
            is_over=incident.ended_ns is not None,
            key=incident.key,
            title=plain_title(incident),
            nodes=incident.nodes,
            vms=vms,
            is_of_one_host=are_its_vms and last_failure_ns(incident) - incident.began_ns < MINUTE_NS,
            are_nodes_back=returned_ns is not None,
        )

    @property
    def names(self) -> tuple[str, ...]:
        """Return the names of the incident's nodes and VMs."""
        return *self.nodes, *self.vms

    def is_same_as(self, earlier: ToldIncident) -> bool:
        """Return whether both are one incident, which may have grown."""
        if self.key and self.key == earlier.key:
            return True
        if self.subjects != earlier.subjects and self.subjects.isdisjoint(earlier.subjects):
            return False
        overlaps = self.began_ms <= earlier.until_ms and earlier.began_ms <= self.until_ms
        return overlaps or abs(self.began_ms - earlier.began_ms) <= _SAME_BEGINNING_MS

    def adds_to(self, earlier: ToldIncident) -> bool:
        """Return whether a further node or a further failure has joined the same incident since it was told."""
        if self.times > earlier.times:
            return True
        if self.key != earlier.key:
            return not self.subjects <= earlier.subjects
        only_names_its_node = self.is_of_one_host and not earlier.nodes
        return not only_names_its_node and not set(self.nodes) <= set(earlier.nodes)


def last_failure_ns(incident: IncidentAccount) -> int:
    """Return when the last of an incident's parts failed."""
    return max([incident.began_ns, *(part.spans[0].began_ns for part in incident.parts if part.spans)])


def _nodes_returned_ns(incident: IncidentAccount) -> int | None:
    """Return when the last of an incident's nodes was back. None: it has none, or one isn't known to be back."""
    nodes = (part for part in incident.parts if part.kind is IncidentPartKind.NODE)
    returns_ns = [part.spans[-1].ended_ns if part.spans else None for part in nodes]
    if None in returns_ns:
        return None
    return max(filter(None, returns_ns), default=None)


class Awareness(enum.Enum):
    """How a reader stands to a finding on an object."""

    TOLD = "told"
    FOUND = "found"
    """The finding was there before the reader's first alert, so that its end isn't told either."""
    ENDED = "ended"
    """The finding's end was told less than an hour ago."""
    RETURNED = "returned"
    """The finding was told again soon after its end, so it comes and goes."""


class Past(enum.Enum):
    """What a time left can be calculated from."""

    PACE = "pace"
    """The use of the last days."""
    HISTORY = "history"
    """That of a week or more."""


class ToldFinding(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A finding, as far as it concerns one object."""

    severity: HealthSeverity
    title: str
    key: str = ""
    """The finding's key, which changes when Health groups findings. Empty: hvgui 0.16 has kept it without its
    objects, under that key."""
    cause: str = ""
    """The finding's kind, and what its key has beside the name of an object: `old-backup`, `overload:memory`."""
    object_id: str = ""
    """The object's kind, and what it keeps in every reading: `vm` and its GUID, or `node hv01`."""
    name: str = ""
    days_left: float | None = None
    is_logged: bool = False
    """Whether the finding only restates last week's incidents, so that it ends by itself."""
    awareness: Awareness = Awareness.TOLD
    news_ms: int | None = None
    """When the finding was last news. None: it was there at the reader's first look."""
    missing_ms: int | None = None
    """Since when the finding has been gone, or milder than it was told."""
    began_ms: int | None = None
    """For a stop: when it began. For a missed backup: when the last one ended. A later time makes it another case."""
    rests_on: frozenset[Past] = frozenset()
    """What the look knew of the past. One that knows less can't end the finding."""

    def is_over_by(self, began_ms: int) -> bool:
        """Return whether a stop or a backup is later than the one that was told."""
        return began_ms > (self.began_ms or self.news_ms or 0) + _SAME_BEGINNING_MS

    @property
    def identity(self) -> str:
        """Return what stays the same from one look to the next."""
        return f"{self.cause}|{self.object_id}"


class Told(msgspec.Struct, frozen=True):
    """What one reader knows."""

    first_ms: int | None = None
    """The beginning of the reader's time. Earlier incidents are no news."""
    until_ms: int | None = None
    """The moment of the last reading that a report has told."""
    findings: dict[str, ToldFinding] | None = None
    """By their identities. None: the reader hasn't had a look at Health yet."""
    incidents: tuple[ToldIncident, ...] = ()
    events: frozenset[str] = frozenset()
    """The keys of the other events that were told, as long as they can come up again."""
    down_nodes: frozenset[str] = frozenset()
    """The nodes that were down at the last report, whose logs nobody misses."""
    was_unread: bool = False
    reported_ms: int | None = None
    """When the reading of `until_ms` was first told, by this computer's clock."""
