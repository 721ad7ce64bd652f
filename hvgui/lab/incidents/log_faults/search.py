"""What the searches for faults share: the account, its cluster, and which events have been dealt with."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from functools import cached_property

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.past_migrations import PastMigration
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident import IncidentAccount, WhatHappened
from hvgui.cluster.results.incident_series import IncidentSeries, series_of
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.rules.health.error_keys import format_key_minute
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, WEEK_NS
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.lab.incidents.from_logs.wording import event_sentence
from hvgui.lab.incidents.log_faults.done_steps import find_done_jobs_ns

_COLLECTING_NS = 60 * MINUTE_NS
"""The logs of one reading aren't all read at the same moment."""
MAX_LINES = 5
"""How many incidents or events a fault describes. What happened has all of them."""
FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


class FaultSearch:
    """One search for the faults in an account."""

    def __init__(
        self, happened: WhatHappened, cluster: Cluster, zero_ms: int, now_ns: int, steps: Sequence[StepRecord]
    ) -> None:
        self.happened = happened
        self.cluster = cluster
        self.clock = IncidentClock(cluster.calendar)
        self.failures = [incident for incident in happened.incidents if incident.is_failure]
        self.done_jobs_ns = find_done_jobs_ns(steps, zero_ms)
        self._zero_ms = zero_ms
        self._now_ns = now_ns
        self._settled: set[int] = set()
        """By identity, because hashing the texts of 50,000 events takes too long."""

    def is_of_last_day(self, time_ns: int) -> bool:
        """Return whether a moment is at most a day ago."""
        return time_ns >= self._now_ns - DAY_NS

    def is_of_last_week(self, event: LoggedEvent) -> bool:
        """Return whether an event still counts. The section `errorLogs` has no record IDs, and only has that week."""
        return not event.record_id or event.time_ns >= self._now_ns - WEEK_NS - _COLLECTING_NS

    def settle(self, events: Iterable[LoggedEvent]) -> None:
        """Note that a finding stands for these events, so that their cause gets no second one."""
        self._settled.update(map(id, events))

    def is_settled(self, event: LoggedEvent) -> bool:
        """Return whether a finding stands for an event."""
        return id(event) in self._settled

    def other_fault_names(self, *kinds: BadState) -> set[str]:
        """Return the objects for which the import has found one of these faults. That of the cluster is empty."""
        return {fault.name for fault in self.cluster.gaps.faults if fault.kind in kinds}

    def line(self, event: LoggedEvent) -> str:
        """Return one event in the words of What happened, with its node and its time."""
        return f"Event {event.number} on {event.node} at {self.clock.dated(event.time_ns)}: {event_sentence(event)}"

    def newest_lines(self, events: Sequence[LoggedEvent]) -> list[str]:
        """Return a line for the newest event of each ID, the newest first."""
        by_number: dict[int, LoggedEvent] = {}
        for event in reversed(events):
            by_number.setdefault(event.number, event)
        return [self.line(event) for event in list(by_number.values())[:MAX_LINES]]

    def utc_minute(self, time_ns: int) -> str:
        """Return a moment of the account in a form that is the same in every reading: `20260302-0800`."""
        return format_key_minute(self.unix_seconds(time_ns))

    def unix_seconds(self, time_ns: int) -> int:
        """Return a moment of the account as the seconds since 1970."""
        return int(self._zero_ms / 1000 + time_ns / 1e9)

    def time_ns(self, moment: datetime) -> int:
        """Return a moment on the clock of the account."""
        return nanoseconds(moment.timestamp() - self._zero_ms / 1000)

    @cached_property
    def migrations(self) -> list[tuple[int, PastMigration]]:
        """Return the live migrations that have succeeded, oldest first, each with its start.

        One that began before an error doesn't show that its cause is gone, however long it took.
        """
        migrations = self.cluster.past_migrations.migrations
        return [(self.time_ns(datetime.fromisoformat(past.began)), past) for past in migrations]

    def sentence(self, incident: IncidentAccount) -> str:
        """Return an incident in the words of What happened, which counts its repeats."""
        series = self._series_by_key.get(incident.key) or IncidentSeries((incident,))
        return series.sentence(self.clock.dated)

    @cached_property
    def _series_by_key(self) -> dict[str, IncidentSeries]:
        return {incident.key: series for series in series_of(self.failures) for incident in series.incidents}


def events_of(incident: IncidentAccount) -> Iterator[LoggedEvent]:
    """Yield Windows' events among the evidence of an incident."""
    for line in incident.evidence:
        yield from line.events
