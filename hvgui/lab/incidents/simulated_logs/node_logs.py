"""Keeps the logs of simulated nodes. Like Windows' own, they are circular."""

from collections import deque
from collections.abc import Iterable
from itertools import islice

from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog

MAX_EVENTS_PER_LOG = 2_000
_OPERATIONAL_NUMBERS = frozenset({1061, 1062, 1063, 1641, 1674})
"""The cluster's other events are in the System log."""


class _CircularLog:
    def __init__(self, from_ms: int) -> None:
        self.events: deque[WindowsEvent] = deque()
        self.from_ms = from_ms
        self.written_count = 0
        self.read_count = 0
        self.read_ms = from_ms


class SimulatedNodeLogs:
    """The logs of all nodes, by their names."""

    def __init__(self, start_ms: int) -> None:
        self.now_ms = start_ms
        """The time of the events that are written next."""
        self._start_ms = start_ms
        self._logs: dict[tuple[str, WindowsLog], _CircularLog] = {}

    def write(self, node: str, provider: EventProvider, number: int, *fields: str, ago_ms: int = 0) -> None:
        """Add an event to the log in which Windows has it."""
        log = self._log(node, _log_of(provider, number))
        log.written_count += 1
        log.events.append(WindowsEvent(log.written_count, self.now_ms - ago_ms, provider.value, number, fields))
        if len(log.events) > MAX_EVENTS_PER_LOG:
            log.from_ms = log.events.popleft().time_ms + 1

    def write_as_cluster(self, nodes: Iterable[str], number: int, *fields: str) -> None:
        """Add an event of the Cluster service on each of these nodes."""
        for node in nodes:
            self.write(node, EventProvider.CLUSTER, number, *fields)

    def read_on(self, node: str) -> list[LogExcerpt]:
        """Return what a node has logged since the last call."""
        excerpts = []
        for name in WindowsLog:
            log = self._log(node, name)
            newest_first = tuple(islice(reversed(log.events), log.written_count - log.read_count))
            from_ms = min(max(log.from_ms, log.read_ms), self.now_ms)
            excerpts.append(LogExcerpt(node, name, from_ms, self.now_ms, newest_first[::-1], clock_ahead_ms=0))
            log.read_count = log.written_count
            log.read_ms = self.now_ms
        return excerpts

    def _log(self, node: str, name: WindowsLog) -> _CircularLog:
        if (node, name) not in self._logs:
            self._logs[node, name] = _CircularLog(self._start_ms)
        return self._logs[node, name]


def _log_of(provider: EventProvider, number: int) -> WindowsLog:
    if provider is EventProvider.WORKER:
        return WindowsLog.WORKER
    if provider is EventProvider.VMMS:
        return WindowsLog.VMMS
    if provider is EventProvider.CLUSTER and number in _OPERATIONAL_NUMBERS:
        return WindowsLog.CLUSTER
    return WindowsLog.SYSTEM
