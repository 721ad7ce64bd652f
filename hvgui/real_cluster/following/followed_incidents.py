"""Keeps the list of a followed cluster's incidents, called the account, up to date.

It's rebuilt from the changes of states and from Windows' logs, on a thread of its own so that no reading waits for it.
"""

import logging
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import ReportedFault
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.values.calendar import WEEK_NS
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import SeenChange
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.state_changes import StateChanges, StateComparer
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.incidents.from_readings.account import ReadingsAccount, listed_changes
from hvgui.lab.incidents.log_faults.faults import faults_in
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.follower import Update

_QUIET_MS = 60_000
"""Even without news, the account is rebuilt this often, because gaps grow and VMs stop waiting."""
_COOLDOWN_MS_PER_ITEM = 1
"""The pause after a rebuild, for each logged event and interrupted VM. A rebuild takes about a fiftieth of that."""
_QUIET_LOGS_FACTOR = 10
_log = logging.getLogger(__name__)


class _NewEvidence(NamedTuple):
    """What has come in since the account was last built."""

    states: list[StateChanges]
    changes: list[SeenChange]
    steps: list[StepRecord]
    excerpts: tuple[LogExcerpt, ...] | None
    """None: the logs aren't evaluated again this time."""


class FollowedIncidents:
    """Collects the evidence of incidents, and has the account rebuilt. It belongs to the session's thread."""

    def __init__(self, zero_ms: int, recording: Path | None, recorded_ms: int) -> None:
        """`recorded_ms`: the last reading that the recording had before this session, or 0."""
        self.faults: tuple[ReportedFault, ...] = ()
        """What Health and the jobs need to know of the last result."""
        self._last_record: ClusterRecord | None = None
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-incidents")
        self._builder = _AccountBuilder(zero_ms, recording if recorded_ms else None, recorded_ms)
        self._comparer = StateComparer(recorded_ms)
        self._new_evidence = _NewEvidence([], [], [], None)
        self._future: Future[WhatHappened] | None = None
        self._read_ms = recorded_ms
        self._updated_ms = self._cooldown_ms = 0
        self._logs_updated_ms = self._logs_cooldown_ms = 0
        self._logs_revision = -1

    def on_update(self, update: Update) -> None:
        """Keep the changes in a light reading for the next rebuild."""
        self._read_ms = update.reading.time_ms
        self._last_record = update.record
        if (states := self._comparer.changes(update.reading)) is not None:
            self._new_evidence.states.append(states)
        self._new_evidence.changes.extend(listed_changes(update.happenings))

    def on_step(self, record: StepRecord) -> None:
        """Keep what has become of a step that hvgui carries out."""
        self._new_evidence.steps.append(record)

    def update_if_due(
        self, record: ClusterRecord, logs: FollowedLogs, lost_ms: int | None
    ) -> Future[WhatHappened] | None:
        """Begin to rebuild the account if there is a reason. `lost_ms`: the present, if readings have ceased."""
        now_ms = max(lost_ms or 0, self._read_ms)
        if self._future is not None or now_ms < self._updated_ms + self._cooldown_ms:
            return None
        are_logs_due = self._are_logs_due(logs, now_ms)
        evidence = self._new_evidence
        has_news = evidence.states or evidence.changes or evidence.steps or are_logs_due
        if not has_news and now_ms < self._updated_ms + _QUIET_MS:
            return None
        if are_logs_due:
            evidence = evidence._replace(excerpts=logs.excerpts())
            self._logs_revision = logs.revision
            self._logs_updated_ms = now_ms
        self._new_evidence = _NewEvidence([], [], [], None)
        self._updated_ms = now_ms
        present = self._last_record or record
        self._future = self._thread.submit(self._builder.build, evidence, record, present, self._read_ms, now_ms)
        return self._future

    def _are_logs_due(self, logs: FollowedLogs, now_ms: int) -> bool:
        elapsed_ms = now_ms - self._logs_updated_ms
        if logs.revision != self._logs_revision:
            return elapsed_ms >= self._logs_cooldown_ms
        # Even without new events, the logs now cover more time, which can close a gap.
        return elapsed_ms >= max(_QUIET_MS, _QUIET_LOGS_FACTOR * self._logs_cooldown_ms)

    def pop_result(self) -> WhatHappened | None:
        """Return the account if a rebuild has finished since the last call."""
        if self._future is None or not self._future.done():
            return None
        future, self._future = self._future, None
        happened = future.result()
        self.faults = self._builder.faults
        self._cooldown_ms = _COOLDOWN_MS_PER_ITEM * sum(len(incident.vms) for incident in happened.incidents)
        self._logs_cooldown_ms = _COOLDOWN_MS_PER_ITEM * self._builder.event_count
        return happened

    def close(self) -> None:
        """End the thread."""
        self._thread.shutdown()


class _AccountBuilder:
    """Builds the account. It runs on the thread of the incidents."""

    def __init__(self, zero_ms: int, recording: Path | None, recorded_ms: int) -> None:
        self.event_count = 0
        self.faults: tuple[ReportedFault, ...] = ()
        self._account = ReadingsAccount(zero_ms)
        self._unread_recording = recording
        self._recorded_ms = recorded_ms
        self._older_excerpts: tuple[LogExcerpt, ...] = ()
        self._indexed: tuple[ClusterRecord, Cluster] | None = None

    def build(
        self, evidence: _NewEvidence, record: ClusterRecord, present: ClusterRecord, read_ms: int, now_ms: int
    ) -> WhatHappened:
        """Return the account. `record` only changes with a full reading, and `present` has the newest states."""
        self._read_recording()
        if self._indexed is None or self._indexed[0] is not record:
            self._indexed = (record, Cluster(record))
        cluster = self._indexed[1]
        for states in evidence.states:
            self._account.watch.on_reading(states)
        self._account.changes += evidence.changes
        self._account.steps += evidence.steps
        if evidence.excerpts is not None:
            excerpts = (*self._older_excerpts, *evidence.excerpts)
            self.event_count = sum(len(excerpt.events) for excerpt in excerpts)
            self._account.set_logs(excerpts, cluster)
        happened = self._account.what_happened(cluster, read_ms, now_ms)
        self.faults = self._faults_in(happened.since(happened.ended_ns - WEEK_NS), present)
        return happened

    def _faults_in(self, week: WhatHappened, present: ClusterRecord) -> tuple[ReportedFault, ...]:
        if not week.has_failures and not week.unplaced:
            return ()  # That is usual, and spares indexing the cluster.
        zero_ms = self._account.watch.zero_ms
        return faults_in(week, Cluster(present), zero_ms=zero_ms, now_ns=week.ended_ns, steps=self._account.steps)

    def _read_recording(self) -> None:
        path = self._unread_recording
        self._unread_recording = None
        if path is None:
            return
        try:
            with Recording.open(path) as recording:
                self._account.add_recording(recording, self._recorded_ms)
                self._older_excerpts = recording.older_log_excerpts()
        except RecordingError as error:
            # The account then begins with this session, and says so. Half a past would pass for a quiet one.
            self._account = ReadingsAccount(self._account.watch.zero_ms)
            _log.warning("the recorded incidents weren't read: %s", error)
