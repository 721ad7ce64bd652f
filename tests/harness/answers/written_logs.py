"""Logs that a test writes event by event. Nothing here comes from the simulation. Times are seconds after midnight."""

from collections import defaultdict
from collections.abc import Container

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.cluster.results.incident import IncidentAccount, WhatHappened
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.event_ids import EventId

MIDNIGHT_MS = 1_793_577_600_000
"""November 2, 2026, in UTC."""
_SOURCES = {
    **dict.fromkeys((1, 12, 13), (EventProvider.KERNEL_GENERAL, WindowsLog.SYSTEM)),
    41: (EventProvider.KERNEL_POWER, WindowsLog.SYSTEM),
    1001: (EventProvider.ERROR_REPORTING, WindowsLog.SYSTEM),
    1074: (EventProvider.USER32, WindowsLog.SYSTEM),
    6008: (EventProvider.EVENT_LOG, WindowsLog.SYSTEM),
    **dict.fromkeys((10150, 15130, 16060, 18012, 19080, 19100, 21024), (EventProvider.VMMS, WindowsLog.VMMS)),
    **dict.fromkeys((21111, 21502), (EventProvider.HIGH_AVAILABILITY, WindowsLog.SYSTEM)),
    **dict.fromkeys((12030, 12140, 12290), (EventProvider.WORKER, WindowsLog.WORKER)),
    **dict.fromkeys((1061, 1062, 1063, 1201, 1641, 1650, 1674), (EventProvider.CLUSTER, WindowsLog.CLUSTER)),
    **dict.fromkeys(range(18500, 18700), (EventProvider.WORKER, WindowsLog.WORKER)),
}


class WrittenLogs:
    """Nodes are given as one text, such as "A B"."""

    def __init__(self, nodes: str = "A B C", seconds: int = 86_400) -> None:
        self.nodes = nodes.split()
        self.seconds = seconds
        self.count = 0
        self._events: dict[tuple[str, WindowsLog], list[WindowsEvent]] = defaultdict(list)

    def add(
        self,
        seconds: float,
        nodes: str,
        number: int,
        *fields: str,
        provider: str = "",
        level: int = 0,
        message: str = "",
    ) -> None:
        usual_provider, log = _SOURCES.get(number, (EventProvider.CLUSTER, WindowsLog.SYSTEM))
        time_ms = MIDNIGHT_MS + round(1000 * seconds)
        for node in nodes.split():
            self.count += 1
            event = WindowsEvent(
                self.count, time_ms, provider or usual_provider.value, int(number), fields, 0, level, message
            )
            self._events[node, log].append(event)

    def vm(self, seconds: float, node: str, number: int, name: str, *fields: str) -> None:
        self.add(seconds, node, number, name, f"id-of-{name}", *fields)

    def unclean_start(self, seconds: float, node: str, code: str = "0", button: str = "0") -> None:
        self.add(seconds, node, EventId.WINDOWS_STARTED)
        self.add(seconds + 3, node, EventId.UNCLEAN_END, code, "0", "0", "0", "0", "0", button)
        self.add(seconds + 40, node, EventId.NODE_JOINED, "CLUSTER")

    def request(self, seconds: float, node: str, program: str = "shutdown.exe", account: str = r"LAB\kim") -> None:
        process = rf"C:\Windows\{program} ({node})"
        self.add(seconds, node, EventId.STOP_REQUESTED, process, node, "Geplant", "0", "Neustart", "", account)

    def clean_restart(self, seconds: float, node: str) -> None:
        self.request(seconds, node)
        self.add(seconds + 20, node, EventId.SERVICE_STOPPED)
        self.add(seconds + 30, node, EventId.WINDOWS_STOPPED)
        self.add(seconds + 200, node, EventId.WINDOWS_STARTED)
        self.add(seconds + 240, node, EventId.NODE_JOINED, "CLUSTER")

    def excerpts(self, without: Container[object] = ()) -> list[LogExcerpt]:
        """`without` has nodes, or pairs of a node and a log."""
        until_ms = MIDNIGHT_MS + 1000 * self.seconds
        return [
            LogExcerpt(node, log, MIDNIGHT_MS, until_ms, tuple(self._events[node, log]), clock_ahead_ms=0)
            for node in self.nodes
            for log in WindowsLog
            if node not in without and (node, log) not in without
        ]

    def told(self, *without: object, cluster: Cluster | None = None) -> WhatHappened:
        return account_of_logs(self.excerpts(without), zero_ms=MIDNIGHT_MS, cluster=cluster)

    def incident(self, *without: object, cluster: Cluster | None = None) -> IncidentAccount:
        (incident,) = self.told(*without, cluster=cluster).incidents
        return incident
