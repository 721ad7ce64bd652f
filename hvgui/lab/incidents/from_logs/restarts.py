"""Reads from a node's own log when Windows ended and started, and how it ended."""

import struct
from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from hvgui.cluster.results.incident import IncidentCause
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.lab.incidents.from_logs.entries import BY_TIME, MINUTE_MS, SECOND_MS, LogEntry
from hvgui.lab.incidents.from_logs.event_schemas import POWER_BUTTON_FIELD, EventMeaning, leading_number

_OF_UNCLEAN_END = frozenset({EventMeaning.UNCLEAN_END, EventMeaning.STOP_ERROR, EventMeaning.LAST_ALIVE})
_OF_RESTART = _OF_UNCLEAN_END | {
    EventMeaning.WINDOWS_STARTED,
    EventMeaning.WINDOWS_STOPPED,
    EventMeaning.STOP_REQUESTED,
}
_SHUTDOWN_MS = 60 * MINUTE_MS
"""A shutdown may drain the node and install updates. An older request is taken to have been canceled."""
_REPORTING_MS = 30 * MINUTE_MS
"""Event 1001 only comes when the memory dump has been saved."""
_EARLY_START_MS = 20 * SECOND_MS
"""The first events of a start can be dated a little before event 12."""


@dataclass(eq=False, slots=True)
class LoggedRestart:
    """An end of Windows and the next start. Either may be missing."""

    requests: list[LogEntry] = field(default_factory=list)
    stop: LogEntry | None = None
    at_start: dict[EventMeaning, LogEntry] = field(default_factory=dict)
    """What Windows logged when it started again, which includes how it had ended."""
    last_alive_ms: int | None = None
    """The node's last sign of life before it."""

    @property
    def started_ms(self) -> int | None:
        """Return when Windows started again."""
        return min((entry.time_ms for entry in self.at_start.values()), default=None)

    @property
    def entries(self) -> list[LogEntry]:
        """Return the restart's events, oldest first."""
        return [entry for entry in (*self.requests, self.stop, *self.at_start.values()) if entry is not None]

    @property
    def is_unclean(self) -> bool:
        """Return whether Windows says that it wasn't shut down."""
        return not _OF_UNCLEAN_END.isdisjoint(self.at_start)

    @property
    def stop_code(self) -> int:
        """Return the code of its stop error, or 0."""
        return self._number(EventMeaning.UNCLEAN_END, 0) or self._number(EventMeaning.STOP_ERROR, 0)

    @property
    def cause(self) -> IncidentCause:
        """Return how Windows ended. Without a code, a power loss, a hang and a reset look the same."""
        if self.stop_code or EventMeaning.STOP_ERROR in self.at_start:
            return IncidentCause.CRASH
        if self._number(EventMeaning.UNCLEAN_END, POWER_BUTTON_FIELD):
            return IncidentCause.POWER_BUTTON
        if self.is_unclean:
            return IncidentCause.UNCLEAN_END
        if self.requests and self.stop is not None:
            return IncidentCause.REQUESTED_RESTART
        return IncidentCause.UNKNOWN

    @property
    def requested_by(self) -> str:
        """Return the account and the program of each request, because it isn't logged which one took effect."""
        if self.cause is not IncidentCause.REQUESTED_RESTART:
            return ""
        return " and ".join(dict.fromkeys(map(_requester, self.requests)))

    def _number(self, sign: EventMeaning, position: int) -> int:
        if sign not in self.at_start:
            return 0
        return leading_number(self.at_start[sign].event.fields[position])


def _requester(request: LogEntry) -> str:
    process = request.event.fields[0]
    account = request.event.fields[6]
    program = file_name_of(process).partition(" (")[0]
    if not account:
        return program
    return f"{account} ({program})"


def restarts_in(entries: Sequence[LogEntry]) -> list[LoggedRestart]:
    """Return the restarts in the entries of one node, oldest first."""
    restarts: list[LoggedRestart] = []
    requests: list[LogEntry] = []
    for entry in entries:
        if entry.sign not in _OF_RESTART:
            continue
        if entry.sign is EventMeaning.STOP_REQUESTED:
            requests.append(entry)
            continue
        if not restarts or not _belongs_to(restarts[-1], entry):
            recent = [request for request in requests if entry.time_ms - request.time_ms <= _SHUTDOWN_MS]
            restarts.append(LoggedRestart(recent))
            requests = []
        if entry.sign is EventMeaning.WINDOWS_STOPPED:
            restarts[-1].stop = entry
        else:
            restarts[-1].at_start[entry.sign] = entry
    for restart in restarts:
        restart.last_alive_ms = _last_alive_ms(restart, entries)
    return restarts


def _belongs_to(restart: LoggedRestart, entry: LogEntry) -> bool:
    if entry.sign is EventMeaning.WINDOWS_STOPPED:
        # Another inventory can have the same event without its fields and its fractions of a second.
        return restart.stop is not None and entry.time_ms - restart.stop.time_ms <= SECOND_MS
    if restart.started_ms is None:
        return True
    if entry.sign is EventMeaning.WINDOWS_STARTED or entry.sign in restart.at_start:
        return entry.time_ms - restart.started_ms <= _EARLY_START_MS
    return entry.time_ms - restart.started_ms <= _REPORTING_MS


def _last_alive_ms(restart: LoggedRestart, entries: Sequence[LogEntry]) -> int | None:
    """Return the last moment at which Windows is known to have run before a restart."""
    if restart.stop is not None:
        return restart.stop.time_ms
    before_ms = (restart.started_ms or 0) - _EARLY_START_MS
    signs_ms = []
    earlier_count = bisect_left(entries, before_ms, key=BY_TIME)
    if earlier_count:
        signs_ms.append(entries[earlier_count - 1].time_ms)
    stamp_ms = alive_stamp_ms(restart)
    if stamp_ms is not None and stamp_ms < before_ms:
        signs_ms.append(stamp_ms)
    return max(signs_ms, default=None)


def alive_stamp_ms(restart: LoggedRestart) -> int | None:
    """Return the moment in event 6008. Its texts are in a local format, but its data has UTC at byte 16."""
    entry = restart.at_start.get(EventMeaning.LAST_ALIVE)
    if entry is None or not entry.event.fields:
        return None
    try:
        year, month, _, day, hour, minute, second = struct.unpack_from("<7H", bytes.fromhex(entry.event.fields[-1]), 16)
        stamp = datetime(year, month, day, hour, minute, second, tzinfo=UTC)
    except ValueError, struct.error:
        return None
    age_ms = entry.event.time_ms - round(stamp.timestamp() * SECOND_MS)
    if not 0 <= age_ms <= 365 * 24 * 60 * MINUTE_MS:
        return None
    return entry.time_ms - age_ms
