"""What Windows logs about its own end and start. After an unclean end, it can only do so at the next start."""

import struct
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import NamedTuple

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.incidents.simulated_logs.node_logs import SimulatedNodeLogs

_HEALTH_MONITOR_STOP_CODE = 0x9E
_WINDOWS_START_MS = 30_000
"""From the start of the kernel until the node answers: an estimate."""
_ALIVE_STAMP_MS = 300_000
"""Windows notes only now and then that it still runs, so event 6008 is early. The interval is made up."""


class _ServerEnd(NamedTuple):
    time_ms: int
    is_clean: bool
    stop_code: int = 0


class ServerLogWriter:
    """Logs requested shutdowns (1074), the end and start of Windows (13, 12) and unclean ends (41, 6008, 1001)."""

    def __init__(self, logs: SimulatedNodeLogs) -> None:
        self._logs = logs
        self._ends: dict[NodeId, _ServerEnd] = {}
        self._asked_to_stop: set[NodeId] = set()

    def log_change(self, node: Node, before: Node, events: Sequence[Event]) -> None:
        """Log what has happened to a server in one instant."""
        codes = {event.code for event in events if event.node == node.id}
        if "shutdown-began" in codes:
            self._log_stop_request(node, "power off")
        if before.has_power and not node.has_power:
            self._end(node, codes)
        elif node.has_power and not before.has_power:
            self._start(node)
        if "shutdown-ended" in codes or not node.has_power:
            self._asked_to_stop.discard(node.id)

    def _log_stop_request(self, node: Node, kind: str) -> None:
        self._asked_to_stop.add(node.id)
        process = rf"C:\Windows\system32\shutdown.exe ({node.name})"
        fields = (process, node.name, "Other (Planned)", "0x80000000", kind, "", rf"{node.name}\Administrator")
        self._logs.write(node.name, EventProvider.USER32, 1074, *fields)

    def _end(self, node: Node, codes: set[str]) -> None:
        now_ms = self._logs.now_ms
        if "hang-recovery" in codes:
            self._ends[node.id] = _ServerEnd(now_ms, is_clean=False, stop_code=_HEALTH_MONITOR_STOP_CODE)
            return
        if "node-down" in codes:
            self._ends[node.id] = _ServerEnd(now_ms, is_clean=False)
            return
        self._ends[node.id] = _ServerEnd(now_ms, is_clean=True)
        if "node-restarts" in codes:
            self._log_stop_request(node, "restart")
        elif node.id not in self._asked_to_stop:
            self._log_stop_request(node, "power off")
        self._logs.write(node.name, EventProvider.KERNEL_GENERAL, 13, _in_utc(now_ms).isoformat())

    def _start(self, node: Node) -> None:
        logs = self._logs
        end = self._ends.pop(node.id, _ServerEnd(logs.now_ms, is_clean=True))
        ago_ms = min(_WINDOWS_START_MS, (logs.now_ms - end.time_ms) // 2)
        started = _in_utc(logs.now_ms - ago_ms).isoformat()
        logs.write(node.name, EventProvider.KERNEL_GENERAL, 12, *["0"] * 6, started, ago_ms=ago_ms)
        if end.is_clean:
            return
        logs.write(node.name, EventProvider.KERNEL_POWER, 41, str(end.stop_code), *["0"] * 6, ago_ms=ago_ms)
        logs.write(node.name, EventProvider.EVENT_LOG, 6008, *_last_alive_fields(end.time_ms), ago_ms=ago_ms)
        if end.stop_code and node.installation.memory_dump:
            code = f"0x{end.stop_code:08x} (0x0, 0x0, 0x0, 0x0)"
            logs.write(node.name, EventProvider.ERROR_REPORTING, 1001, code, r"C:\Windows\MEMORY.DMP", "")


def _in_utc(time_ms: int) -> datetime:
    return datetime.fromtimestamp(time_ms / 1000, UTC)


def _last_alive_fields(ended_ms: int) -> tuple[str, ...]:
    """Return the fields of event 6008. The last one has Windows' SYSTEMTIME twice: as local time and as UTC."""
    alive = _in_utc(ended_ms - ended_ms % _ALIVE_STAMP_MS)
    weekday = alive.isoweekday() % 7
    system_time = struct.pack("<8H", alive.year, alive.month, weekday, alive.day, alive.hour, alive.minute, 0, 0)
    return alive.time().isoformat(), alive.date().isoformat(), *[""] * 5, (2 * system_time).hex()
