"""Keeps the excerpts of Windows' event logs that were read from a followed cluster, and decides when to record them.

An excerpt without events is *quiet*. It still proves that nothing was logged in its time, but it isn't worth a write.
"""

from collections.abc import Iterable

from hvgui.cluster.records.joined_logs import joined_excerpts, without_floods
from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog
from hvgui.exchange.recording.live_readings import LogReading

QUIET_RECORD_MS = 15 * 60_000
"""The interval at which quiet excerpts are recorded. After a crash of hvgui, the unrecorded time is read again."""
_MAX_EXCERPTS_OF_A_LOG = 200


class FollowedLogs:
    """The excerpts of each log, beginning with those that a recording has. It belongs to the session's thread."""

    def __init__(self, recorded: Iterable[LogExcerpt] = ()) -> None:
        self._known: dict[tuple[str, WindowsLog], list[LogExcerpt]] = {}
        for excerpt in recorded:
            self._known.setdefault(excerpt.key, []).append(excerpt)
        self.revision = len(self._known)
        """Rises with every excerpt that is recorded at once, so that others can tell when there is news."""
        self._unrecorded: dict[tuple[str, WindowsLog], tuple[LogExcerpt, ...]] = {}
        self._read_ms = 0
        self._all_recorded_ms = 0
        self._excerpts = self._all_known()

    def excerpts(self) -> tuple[LogExcerpt, ...]:
        """Return all known excerpts. Their reading times are by the recording's clock. Any thread may call this."""
        return self._excerpts

    def _all_known(self) -> tuple[LogExcerpt, ...]:
        return tuple(excerpt for log_excerpts in self._known.values() for excerpt in log_excerpts)

    def add(self, reading: LogReading) -> LogReading:
        """Add the excerpts of a reading, and return those that are to be recorded now. Usually there are none."""
        self._read_ms = reading.time_ms
        due: list[LogExcerpt] = []
        for excerpt in reading.excerpts:
            waiting = _continued(self._unrecorded.pop(excerpt.key, ()), excerpt)
            if self._is_news(excerpt):
                self.revision += 1
                due += waiting
            else:
                self._unrecorded[excerpt.key] = waiting
            self._keep(excerpt)
        self._excerpts = self._all_known()
        if reading.time_ms - self._all_recorded_ms >= QUIET_RECORD_MS:
            due += self.pop_unrecorded().excerpts
        return LogReading(reading.time_ms, tuple(due))

    def pop_unrecorded(self) -> LogReading:
        """Return the quiet excerpts that were held back."""
        excerpts = tuple(excerpt for log_excerpts in self._unrecorded.values() for excerpt in log_excerpts)
        self._unrecorded.clear()
        self._all_recorded_ms = self._read_ms
        return LogReading(self._read_ms, excerpts)

    def _is_news(self, excerpt: LogExcerpt) -> bool:
        if excerpt.events or excerpt.key not in self._known:
            return True
        return excerpt.until_ms - self._known[excerpt.key][-1].until_ms >= QUIET_RECORD_MS

    def _keep(self, excerpt: LogExcerpt) -> None:
        log_excerpts = self._known.setdefault(excerpt.key, [])
        log_excerpts[-1:] = _continued(log_excerpts[-1:], excerpt)
        if excerpt.events:
            log_excerpts[-1] = without_floods(log_excerpts[-1])
        del log_excerpts[:-_MAX_EXCERPTS_OF_A_LOG]


def _continued(earlier: Iterable[LogExcerpt], excerpt: LogExcerpt) -> tuple[LogExcerpt, ...]:
    """Join an excerpt to earlier ones. A reading of an empty log covers no time, so only the last of those is kept."""
    nonempty = [known for known in earlier if known.events or known.from_ms < known.until_ms]
    return joined_excerpts((*nonempty, excerpt))
