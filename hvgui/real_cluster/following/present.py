"""The present of a followed session: the newest reading of a `LiveCluster`, or the end of an `OpenedRecording`."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import ReportedFault
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.events import RecordedEvent
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.lab.importing.watched_past import PastWatch
from hvgui.lab.incidents.log_faults.faults import with_faults
from hvgui.lab.messages.frames import Pace
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.followed_incidents import FollowedIncidents
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.followed_risks import FollowedRisks
from hvgui.real_cluster.following.past import Moment, RecordedPast
from hvgui.real_cluster.following.past_reader import PastReader
from hvgui.real_cluster.following.stable_ids import StableIds
from hvgui.real_cluster.following.status_board import StatusBoard

NOT_READ = "The cluster hasn't been read yet."


class RecordedSoFar(NamedTuple):
    """What a session takes over from its recording. Times are 0 if that is empty, or if there is none."""

    clocks: ClockHistory
    logs: FollowedLogs
    path: Path | None = None
    first_ms: int = 0
    last_ms: int = 0
    last_night: WatchedNight | None = None

    @classmethod
    def of(cls, recording: Recording, path: Path) -> RecordedSoFar:
        """Read what was recorded from an open recording. Raises RecordingError."""
        logs = FollowedLogs(recording.recent_log_excerpts())
        last_night = next(reversed(recording.nights()), None)
        return cls(recording.clock_history(), logs, path, recording.first_ms, recording.last_ms, last_night)


class Present(ABC):
    """What a live cluster and an opened recording share. It belongs to the session's thread."""

    pace = Pace()
    running_work: Sequence[RecordedEvent] = ()
    """The work in progress at the last reading. It's one value, so that other threads can read it."""

    def __init__(self, origin: ReadingOrigin, recorded: RecordedSoFar, board: StatusBoard, past: PastReader) -> None:
        """Set the window's clock, name the cluster in the status, and make its past available."""
        self.name = origin.cluster
        self.window_clock = clock = WindowClock(recorded.first_ms, recorded.clocks)
        self.logs = recorded.logs
        self.incidents: FollowedIncidents | None = None
        """Only a window and alerts need them, so they aren't looked for until `watch_incidents`."""
        self.risks = FollowedRisks(recorded.path, origin.cluster)
        self._ids = StableIds()
        self._recorded = recorded
        board.change(cluster=origin.cluster, is_practice=origin.is_practice, local_time=clock.local_time)
        if recorded.path is not None:
            past.recorded = RecordedPast(recorded.path, clock, self._ids)
            board.change(recording=recorded.path, recorded_from_ns=clock.in_ns(recorded.first_ms))
            board.change(night=recorded.last_night)

    def watch_incidents(self) -> None:
        """Begin to collect the evidence of incidents."""
        self.incidents = FollowedIncidents(self.window_clock.midnight_ms, self._recorded.path, self._recorded.last_ms)

    @abstractmethod
    def now_ns(self) -> int:
        """Return the present by the window's clock."""

    @abstractmethod
    def moment(self) -> Moment:
        """Return all that the window needs to show the present."""

    @abstractmethod
    def configuration(self) -> ClusterRecord:
        """Return the cluster in which incidents are looked for. It's the same object until its settings change."""

    def lost_ms(self) -> int | None:
        """Return the present by the recording's clock if readings have ceased."""
        return None

    @abstractmethod
    def use_risks(self, risks: AcceptedRisks) -> None:
        """Put the risks that have just been written into `moment`."""

    @abstractmethod
    def use_faults(self, faults: Sequence[ReportedFault]) -> bool:
        """Add the faults that were found in the logs, and return whether that has changed `moment` already."""


class OpenedRecording(Present):
    """A recording without a source. Its present is its last moment."""

    def __init__(self, path: Path, board: StatusBoard, past: PastReader) -> None:
        """Read the last moment. Raises RecordingError or LabError."""
        with Recording.open(path) as recording:
            super().__init__(recording.origin, RecordedSoFar.of(recording, path), board, past)
            about_loads = recording.about_old_loads
        self._moment = past.ask(lambda opened: opened.moment(opened.end_ns)).result()
        record = self._moment.opening.record
        watch = past.ask(lambda opened: PastWatch.of_recording(opened.recording)).result()
        record = watch.added_to(record, self.window_clock.midnight_ms, self._recorded.last_ms)
        self._configuration = replace(record, accepted_risks=self.risks.read())
        self._show(self._configuration)
        about_damage = past.ask(lambda opened: opened.recording.notice).result()
        board.notice = f"{about_damage} {about_loads}".strip()
        board.change(read_ns=self.now_ns())

    def now_ns(self) -> int:
        return self._moment.opening.time_ns

    def moment(self) -> Moment:
        return self._moment

    def configuration(self) -> ClusterRecord:
        return self._configuration

    def use_faults(self, faults: Sequence[ReportedFault]) -> bool:
        if not faults:
            return False
        # No further reading will bring them.
        self._show(with_faults(self._moment.opening.record, faults))
        return True

    def use_risks(self, risks: AcceptedRisks) -> None:
        self._show(replace(self._moment.opening.record, accepted_risks=risks))

    def _show(self, record: ClusterRecord) -> None:
        self._moment = replace(self._moment, opening=replace(self._moment.opening, record=record))
