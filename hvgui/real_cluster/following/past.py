"""Reads earlier moments and loads of a followed cluster from its recording, on one thread apart from the readings."""

from collections.abc import Sequence
from pathlib import Path

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import RecordedEvent
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.exchange.recording.recording import Recording
from hvgui.lab.importing.recorded import import_full_reading, with_earlier_nodes
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Opening, RecordedSpan
from hvgui.lab.messages.measured_work import MeasuredWork
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.follower import Follower
from hvgui.real_cluster.following.known_cluster import KnownCluster
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.narration import Narrator
from hvgui.real_cluster.following.stable_ids import StableIds

KEPT_EVENTS = 1_000
"""How many of the events before a moment the window gets."""
_MAX_MARKS = 5_000
_LONGEST_WORK_MS = 6 * 3_600_000


class Moment(msgspec.Struct, frozen=True, eq=False):
    """All that the window needs to show another moment."""

    opening: Opening
    sample: MetricsSample
    migrations: tuple[MigrationProgress, ...]
    work: MeasuredWork


class RecordedPast:
    """The moments in a recording. Every method raises RecordingError if the recording can't be read."""

    def __init__(self, path: Path, clock: WindowClock, ids: StableIds) -> None:
        self._path = path
        self.clock = clock
        self.ids = ids
        self._opened: Recording | None = None
        self._imported: tuple[int, ClusterRecord] | None = None
        """The time and the import of the last full reading that was needed. Nearby moments mostly share it."""

    @property
    def recording(self) -> Recording:
        """Return the recording, which is opened when it's first needed."""
        if self._opened is None:
            self._opened = Recording.open(self._path)
        return self._opened

    @property
    def end_ns(self) -> int:
        """Return the moment of the last reading."""
        return self.clock.in_ns(self.recording.last_ms)

    def imported(self, full: FullReading) -> ClusterRecord:
        """Return the cluster of a full reading, with the history that was recorded before it."""
        return import_full_reading(full, self.recording).record

    def last_known(self) -> tuple[KnownCluster, ClusterRecord]:
        """Return what was known at the end, and its import. Both are empty if nothing can be read."""
        try:
            recording = self.recording
            full = with_earlier_nodes(recording.full_reading_at(recording.last_ms), recording)
            return KnownCluster(full, recording.reading_at(recording.last_ms)), import_full_reading(full).record
        except RecordingError, InventoryError:
            return KnownCluster(), ClusterRecord()

    def latest_happenings(self) -> Sequence[RecordedEvent]:
        """Return the newest events in the recording."""
        return self.recording.happenings(0, self.recording.last_ms, newest=KEPT_EVENTS)

    def moment(self, time_ns: int, running: Sequence[RecordedEvent] = ()) -> Moment:
        """Return the cluster at the last reading before a moment, or at the first one.

        `running`: the work that is in progress now, whose forecasts the recording doesn't have yet.
        """
        recording = self.recording
        reading = recording.reading_at(max(self.clock.in_ms(time_ns), recording.first_ms))
        if reading is None:
            raise LabError(f"{self._path.name} has no poll of that moment. Select a later one.")
        full = recording.full_reading_at(reading.time_ms)
        if self._imported is None or self._imported[0] != full.time_ms:
            self._imported = (full.time_ms, self.imported(with_earlier_nodes(full, recording)))
        follower = Follower(self.clock, self.ids)
        follower.on_full_reading(self._imported[1], full.time_ms)
        events, ended = follower.add_recorded(recording.happenings(0, reading.time_ms, newest=KEPT_EVENTS))
        has_jobs = any(not job.state.has_ended for job in reading.jobs)
        has_drains = any(node.drain is DrainState.IN_PROGRESS for node in reading.nodes)
        later = []
        if has_jobs or has_drains:
            later = recording.happenings(reading.time_ms, reading.time_ms + _LONGEST_WORK_MS)
        update = follower.on_light_reading(reading, (*running, *later))
        read_ns = self.clock.in_ns(reading.time_ms)
        opening = Opening(update.record, read_ns, events, recording.origin.cluster, ended)
        return Moment(opening, measured_sample(update.record, reading, read_ns), update.migrations, update.work)

    def span(self, from_ns: int, to_ns: int) -> RecordedSpan:
        """Return the gaps and events between two moments."""
        clock = self.clock
        is_standalone = self._imported is not None and self._imported[1].is_standalone
        narrator = Narrator(self.clock, self.ids, is_standalone=is_standalone)
        from_ms = clock.in_ms(from_ns)
        to_ms = clock.in_ms(to_ns)
        gaps = tuple((clock.in_ns(start), clock.in_ns(end)) for start, end in self.recording.gaps(from_ms, to_ms))
        return RecordedSpan(gaps, tuple(map(narrator.event, self.recording.happenings(from_ms, to_ms, _MAX_MARKS))))

    def close(self) -> None:
        """Close the recording. The next question opens it again."""
        if self._opened is not None:
            self._opened.close()
            self._opened = None
