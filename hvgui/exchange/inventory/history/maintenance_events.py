"""Indexes the events in an inventory that show past patch nights, by node and meaning.

Only event numbers and properties are used, because Windows translates the messages.
"""

import enum
from collections import defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta, timezone
from math import inf
from typing import NamedTuple

from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list, clean_text
from hvgui.exchange.inventory.history.migration_events import logged_migrations, logged_time
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes

SYSTEM_LOG = "System"
SETUP_LOG = "Setup"
MIGRATION_LOG = "Microsoft-Windows-Hyper-V-VMMS-Admin"
_MAX_MIGRATION_EVENTS = 1000
"""The collector's limit for each node. If it's reached, the time before those events is unknown."""
_MAX_OFFSET_MINUTES = 16 * 60


class MaintenanceEventKind(enum.Enum):
    """What an event means."""

    SHUT_DOWN = enum.auto()
    STARTED = enum.auto()
    UPDATE_BEGAN = enum.auto()
    UPDATE_INSTALLED = enum.auto()
    UPDATE_FAILED = enum.auto()
    UPDATE_NEEDS_RESTART = enum.auto()
    DRAIN_FAILED = enum.auto()
    ROLE_MOVES = enum.auto()
    # Of Cluster-Aware Updating
    PAUSED = enum.auto()
    RESTARTING = enum.auto()
    RESTARTED = enum.auto()
    RESUMED = enum.auto()
    RUN_STOPPED = enum.auto()


_CAU_RUNS = "Microsoft-Windows-ClusterAwareUpdating-Management"
MEANINGS: dict[str, dict[int, MaintenanceEventKind]] = {
    "Microsoft-Windows-Kernel-General": {13: MaintenanceEventKind.SHUT_DOWN, 12: MaintenanceEventKind.STARTED},
    "Microsoft-Windows-WindowsUpdateClient": {
        43: MaintenanceEventKind.UPDATE_BEGAN,
        19: MaintenanceEventKind.UPDATE_INSTALLED,
        20: MaintenanceEventKind.UPDATE_FAILED,
    },
    # In the Setup log, whether Windows Update, DISM or another tool has installed the package.
    "Microsoft-Windows-Servicing": {
        1: MaintenanceEventKind.UPDATE_BEGAN,
        2: MaintenanceEventKind.UPDATE_INSTALLED,
        3: MaintenanceEventKind.UPDATE_FAILED,
        4: MaintenanceEventKind.UPDATE_NEEDS_RESTART,
    },
    "Microsoft-Windows-FailoverClustering": {
        1641: MaintenanceEventKind.ROLE_MOVES,
        **dict.fromkeys((1137, 1677), MaintenanceEventKind.DRAIN_FAILED),
    },
    "Microsoft-Windows-ClusterAwareUpdating": {2005: MaintenanceEventKind.UPDATE_INSTALLED},
    _CAU_RUNS: {
        1008: MaintenanceEventKind.PAUSED,
        1010: MaintenanceEventKind.RESTARTING,
        1011: MaintenanceEventKind.RESTARTED,
        1009: MaintenanceEventKind.RESUMED,
        **dict.fromkeys((1005, 1006, 1007), MaintenanceEventKind.RUN_STOPPED),
    },
}
"""By provider and number. Different providers use the same numbers."""
_BY_LOWER_NAME = {provider.lower(): meanings for provider, meanings in MEANINGS.items()}


class LoggedMove(NamedTuple):
    """A VM or a role that left a node. Moments are seconds since 1970 in UTC."""

    start: float
    end: float
    what: str
    source: str
    target: str
    """Empty: the events don't say."""


class MaintenanceEvents:
    """The maintenance events of all nodes. Times are seconds since 1970 in UTC, and nodes go by their names."""

    def __init__(self, root: PsObject, nodes: InventoryNodes, collected: datetime | None) -> None:
        self._nodes = nodes
        self._zone = UTC if collected is None else collected.tzinfo
        self._collected = collected
        self._names = {node.id: node.name for node in nodes.records}
        self.nodes = [node.name for node in nodes.records if node.is_member]
        self.read = inf if collected is None else collected.timestamp()
        self._times: defaultdict[tuple[str, MaintenanceEventKind], set[float]] = defaultdict(set)
        self._offsets: dict[float, float] = {}
        self._oldest: dict[tuple[str, str], float] = {}
        self.role_moves: list[LoggedMove] = []
        """The moves in the cluster's log, which only has their starts."""
        for event in root.objects("maintenanceEvents"):
            self._add_event(event)
        self.role_moves.sort()
        for log in root.objects("eventLogs"):
            if (oldest := self._seconds(log, "Oldest")) is not None:
                self._oldest[self._name(log.text("MachineName")), log.text("LogName").lower()] = oldest
        self._note_cut_migration_logs(root)
        self.migrations = sorted(self._migrations(root))
        """The live migrations in Hyper-V's log, including those of VMs that no longer exist."""

    def times(self, node: str, *kinds: MaintenanceEventKind, start: float = -inf, end: float = inf) -> list[float]:
        """Return the sorted times of these events on a node in a span. An empty `node` means the cluster."""
        return sorted(time for kind in kinds for time in self._times.get((node, kind), ()) if start <= time <= end)

    def begins(self, node: str, log: str) -> float | None:
        """Return since when a log is complete, if that is known."""
        return self._oldest.get((node, log.lower()))

    def has_restarts_since(self, node: str, moment: float) -> bool:
        """Return whether every restart of a node since then would be known."""
        oldest = self.begins(node, SYSTEM_LOG)
        if oldest is None:
            oldest = min(self.times(node, MaintenanceEventKind.SHUT_DOWN, MaintenanceEventKind.STARTED), default=inf)
        return oldest <= moment

    def local(self, moment: float) -> datetime:
        """Return what the cluster's clocks showed. Daylight saving time may have begun or ended since."""
        nearest = min(self._offsets, key=lambda time: abs(time - moment), default=None)
        zone = self._zone
        if nearest is not None:
            zone = timezone(timedelta(minutes=round(self._offsets[nearest])))
        return datetime.fromtimestamp(round(moment), zone)

    def _name(self, text: str) -> str:
        node = self._nodes.find(text)
        return "" if node is None else self._names[node]

    def _add_event(self, event: PsObject) -> None:
        provider = event.text("ProviderName").lower()
        time = self._seconds(event, "TimeCreated")
        kind = _BY_LOWER_NAME.get(provider, {}).get(event.count("Id") or 0)
        if kind is None or time is None:
            return
        offset = event.number("UtcOffsetMinutes")
        node = self._name(event.text("MachineName"))
        if offset is not None and abs(offset) <= _MAX_OFFSET_MINUTES:
            self._offsets[time] = offset
        properties = _properties(event)
        if kind is MaintenanceEventKind.RUN_STOPPED:
            self._times["", kind].add(time)
        elif kind is MaintenanceEventKind.ROLE_MOVES:
            self._add_role_move(time, node, properties)
        else:
            if provider == _CAU_RUNS.lower():
                # The node that coordinates a run logs the steps of all others.
                node = self._name(properties[0] if properties else "")
            if node:
                self._times[node, kind].add(time)

    def _add_role_move(self, time: float, logging_node: str, properties: list[str]) -> None:
        named_nodes = [self._name(text) for text in properties[1:3]]
        # Older releases only name the target.
        source, target = named_nodes if len(named_nodes) == 2 else (logging_node, "".join(named_nodes))
        if properties and source and source != target:
            self.role_moves.append(LoggedMove(time, time, properties[0], source, target))

    def _note_cut_migration_logs(self, root: PsObject) -> None:
        times: defaultdict[str, list[float]] = defaultdict(list)
        for event in root.objects("migrationEvents"):
            if (time := self._seconds(event, "TimeCreated")) is not None:
                times[self._name(event.text("MachineName"))].append(time)
        for node, logged in times.items():
            if len(logged) >= _MAX_MIGRATION_EVENTS:
                self._oldest[node, MIGRATION_LOG.lower()] = min(logged)

    def _migrations(self, root: PsObject) -> Iterator[LoggedMove]:
        for past in logged_migrations(root, self._nodes, self._collected):
            if past.source is not None:
                target = "" if past.target is None else self._names[past.target]
                start = past.start.timestamp()
                end = past.end.timestamp()
                yield LoggedMove(start, end, past.vm_guid, self._names[past.source], target)

    def _seconds(self, entry: PsObject, name: str) -> float | None:
        time = logged_time(entry, name, self._collected)
        return None if time is None else time.timestamp()


def _properties(event: PsObject) -> list[str]:
    return [clean_text(value) for value in as_list(event.raw("Properties"))]
