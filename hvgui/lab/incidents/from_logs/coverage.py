"""Tracks which times of which logs were read. Only for those times does the lack of an event mean anything."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import BlindSpotKind
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS

NEEDED_LOGS = (WindowsLog.SYSTEM, WindowsLog.CLUSTER, WindowsLog.WORKER)
"""The logs that are needed to reconstruct an outage. The fourth only has failed migrations and merges."""
_NO_TIME = (0, -1)
_SEAM_MS = 5 * SECOND_MS
"""Each measurement of a clock is a little different, so consecutive excerpts don't meet exactly."""
_READING_MS = 2 * MINUTE_MS
"""The logs are read one after the other, so they don't begin and end at the same moment."""


class ReadSpan(NamedTuple):
    """The time that an excerpt covers."""

    from_ms: int
    until_ms: int
    node: str
    log: WindowsLog
    is_cut: bool


class UnreadSpan(NamedTuple):
    """A time for which one of a node's logs is missing."""

    from_ms: int
    until_ms: int
    node: str
    kind: BlindSpotKind
    logs: frozenset[WindowsLog]


class LogCoverage:
    """The times of all excerpts, joined."""

    def __init__(self, spans: Sequence[ReadSpan], *, is_standalone: bool = False) -> None:
        # A host without a cluster doesn't have the cluster's log, so nothing of that is missing.
        self._logs = [log for log in WindowsLog if not (is_standalone and log is WindowsLog.CLUSTER)]
        self._needed_logs = [log for log in NEEDED_LOGS if log in self._logs]
        self.from_ms = min(span.from_ms for span in spans)
        self.until_ms = max(span.until_ms for span in spans)
        self._read: dict[tuple[str, WindowsLog], list[ReadSpan]] = defaultdict(list)
        for span in sorted(spans, key=attrgetter("from_ms")):
            joined = self._read[span.node, span.log]
            if joined and span.from_ms <= joined[-1].until_ms + _SEAM_MS:
                joined[-1] = joined[-1]._replace(until_ms=max(span.until_ms, joined[-1].until_ms))
            elif span.from_ms < span.until_ms:
                joined.append(span)
        self._complete_ms = {span.node: self._last_complete_time(span.node) for span in spans}

    def _last_complete_time(self, node: str) -> tuple[int, int]:
        """Return the beginning and end of the latest time for which all needed logs of a node were read."""
        last_spans = [span for log in self._needed_logs for span in self._read.get((node, log), [])[-1:]]
        if len(last_spans) < len(self._needed_logs):
            return _NO_TIME
        return max(span.from_ms for span in last_spans), min(span.until_ms for span in last_spans)

    @property
    def is_empty(self) -> bool:
        """Whether there are only single events, and no log has all events of any time."""
        return not any(self._read.values())

    def covers(self, node: str, log: WindowsLog, from_ms: int, until_ms: int) -> bool:
        """Return whether a log has every event of a time."""
        return not any(self._unread_of_log(node, log, from_ms, until_ms))

    def unread(self, nodes: Iterable[str], from_ms: int, until_ms: int) -> list[UnreadSpan]:
        """Return the gaps that the needed logs have in a time, with those of each node joined."""
        missing = []
        for node in nodes:
            complete_from_ms, complete_until_ms = self._complete_ms.get(node, _NO_TIME)
            if from_ms < complete_from_ms or until_ms > complete_until_ms:
                logs = self._needed_logs
                spans = [span for log in logs for span in self._unread_of_log(node, log, from_ms, until_ms)]
                missing += _joined(spans)
        return missing

    def all_unread(self, nodes: Iterable[str]) -> list[UnreadSpan]:
        """Return the gaps of all logs in the whole time. One at the very start only counts if a limit has cut it."""
        missing = []
        for node in nodes:
            spans = [span for log in self._logs for span in self._unread_of_whole_time(node, log)]
            missing += _joined(spans)
        return missing

    def _unread_of_whole_time(self, node: str, log: WindowsLog) -> Iterator[UnreadSpan]:
        is_cut = any(span.is_cut for span in self._read.get((node, log), [])[:1])
        for span in self._unread_of_log(node, log, self.from_ms - 1, self.until_ms):
            is_at_start = span.kind is BlindSpotKind.LOG_TOO_SHORT and span.until_ms <= self.from_ms + _READING_MS
            if is_cut or not is_at_start:
                yield span._replace(from_ms=max(span.from_ms, self.from_ms))

    def _unread_of_log(self, node: str, log: WindowsLog, from_ms: int, until_ms: int) -> Iterator[UnreadSpan]:
        spans = self._read.get((node, log), [])
        logs = frozenset({log})
        reached_ms = from_ms
        for index in range(bisect_right(spans, from_ms - 1, key=attrgetter("until_ms")), len(spans)):
            span = spans[index]
            if span.from_ms > reached_ms:
                yield UnreadSpan(reached_ms, min(span.from_ms, until_ms), node, BlindSpotKind.LOG_TOO_SHORT, logs)
            reached_ms = span.until_ms
            if reached_ms >= until_ms:
                return
        if reached_ms == from_ms or reached_ms < self.until_ms - _READING_MS:
            yield UnreadSpan(reached_ms, until_ms, node, BlindSpotKind.LOG_NOT_READ, logs)


def _joined(node_spans: list[UnreadSpan]) -> list[UnreadSpan]:
    joined: list[UnreadSpan] = []
    for span in sorted(node_spans, key=lambda span: (span.kind.value, span.from_ms)):
        if joined and joined[-1].kind is span.kind and span.from_ms <= joined[-1].until_ms:
            last = joined[-1]
            joined[-1] = last._replace(until_ms=max(last.until_ms, span.until_ms), logs=last.logs | span.logs)
        else:
            joined.append(span)
    return joined
