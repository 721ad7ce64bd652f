"""Keeps the account of a followed cluster up to date, on a thread of its own so that no reading waits for it."""

from __future__ import annotations

import logging
from concurrent.futures import Future, ThreadPoolExecutor, wait
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.incident import WhatHappened
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.happenings import SeenChange
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.state_changes import StateChanges, StateComparer
from hvgui.lab.incidents.from_readings.account import ReadingsAccount, told_changes
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.follower import Update

_QUIET_MS = 60_000
"""Without news, it's told again so often, because gaps grow and VMs stop waiting."""
_REST_MS_PER_ITEM = 1
"""Telling takes about a fiftieth of this for each logged event and interrupted VM. So it can't take over a core."""
_QUIET_LOGS_FACTOR = 10
_log = logging.getLogger(__name__)


class _UntoldEvidence(NamedTuple):
    """What has come since the account was last told."""

    states: list[StateChanges]
    changes: list[SeenChange]
    excerpts: tuple[LogExcerpt, ...] | None
    """None: the logs aren't told again this time."""


class FollowedIncidents:
    """Belongs to the session's thread."""

    def __init__(self, zero_ms: int, recording: Path | None, recorded_ms: int) -> None:
        """`recorded_ms`: the last reading that the recording had before this session, or 0."""
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-incidents")
        self._teller = _AccountThread(zero_ms, recording if recorded_ms else None, recorded_ms)
        self._comparer = StateComparer(recorded_ms)
        self._untold = _UntoldEvidence([], [], None)
        self._coming: Future[WhatHappened] | None = None
        self._read_ms = recorded_ms
        self._told_ms = self._rest_ms = 0
        self._logs_told_ms = self._logs_rest_ms = 0
        self._logs_revision = -1

    def take(self, update: Update) -> None:
        """Note a light reading."""
        self._read_ms = update.reading.time_ms
        if (states := self._comparer.changes(update.reading)) is not None:
            self._untold.states.append(states)
        self._untold.changes.extend(told_changes(update.happenings))

    def tell_if_due(
        self, record: ClusterRecord, logs: FollowedLogs, lost_ms: int | None
    ) -> Future[WhatHappened] | None:
        """Begin to tell the account anew if there is a reason. `lost_ms`: the present, if readings have ceased."""
        now_ms = max(lost_ms or 0, self._read_ms)
        if self._coming is not None or now_ms < self._told_ms + self._rest_ms:
            return None
        are_logs_due = self._are_logs_due(logs, now_ms)
        evidence = self._untold
        if not (evidence.states or evidence.changes or are_logs_due or now_ms >= self._told_ms + _QUIET_MS):
            return None
        if are_logs_due:
            evidence = evidence._replace(excerpts=logs.excerpts())
            self._logs_revision, self._logs_told_ms = logs.revision, now_ms
        self._untold = _UntoldEvidence([], [], None)
        self._told_ms = now_ms
        self._coming = self._thread.submit(self._teller.told, evidence, record, self._read_ms, now_ms)
        return self._coming

    def _are_logs_due(self, logs: FollowedLogs, now_ms: int) -> bool:
        rested_ms = now_ms - self._logs_told_ms
        if logs.revision != self._logs_revision:
            return rested_ms >= self._logs_rest_ms
        # That nothing was logged can close a gap.
        return rested_ms >= max(_QUIET_MS, _QUIET_LOGS_FACTOR * self._logs_rest_ms)

    def finish_telling(self) -> None:
        """Wait until nothing is being told."""
        if self._coming is not None:
            wait((self._coming,))

    def take_told(self) -> WhatHappened | None:
        """Return each new account once."""
        if self._coming is None or not self._coming.done():
            return None
        told, self._coming = self._coming, None
        happened = told.result()
        self._rest_ms = _REST_MS_PER_ITEM * sum(len(incident.vms) for incident in happened.incidents)
        self._logs_rest_ms = _REST_MS_PER_ITEM * self._teller.event_count
        return happened

    def close(self) -> None:
        """End the thread."""
        self._thread.shutdown()


class _AccountThread:
    """The part that runs on the thread."""

    def __init__(self, zero_ms: int, recording: Path | None, recorded_ms: int) -> None:
        self.event_count = 0
        self._account = ReadingsAccount(zero_ms)
        self._unread_recording, self._recorded_ms = recording, recorded_ms
        self._older_excerpts: tuple[LogExcerpt, ...] = ()
        self._indexed: tuple[ClusterRecord, Cluster] | None = None

    def told(self, evidence: _UntoldEvidence, record: ClusterRecord, read_ms: int, now_ms: int) -> WhatHappened:
        self._read_recording()
        if self._indexed is None or self._indexed[0] is not record:
            self._indexed = (record, Cluster(record))
        cluster = self._indexed[1]
        for states in evidence.states:
            self._account.watch.take(states)
        self._account.changes += evidence.changes
        if evidence.excerpts is not None:
            excerpts = (*self._older_excerpts, *evidence.excerpts)
            self.event_count = sum(len(excerpt.events) for excerpt in excerpts)
            self._account.take_logs(excerpts, cluster)
        return self._account.what_happened(cluster, read_ms, now_ms)

    def _read_recording(self) -> None:
        path, self._unread_recording = self._unread_recording, None
        if path is None:
            return
        try:
            with Recording.open(path) as recording:
                self._account.take_recorded(recording, self._recorded_ms)
                self._older_excerpts = recording.older_log_excerpts()
        except RecordingError as error:
            # The account then begins with this session, and says so. Half a past would pass for a quiet one.
            self._account = ReadingsAccount(self._account.watch.zero_ms)
            _log.warning("the recorded incidents weren't read: %s", error)
