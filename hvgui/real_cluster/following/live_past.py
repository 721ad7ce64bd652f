"""Keeps the past that Health needs up to date while a cluster is followed."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.state_changes import StateComparer
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.importing.watched_past import PastWatch


class LivePast:
    """Feeds a `PastWatch` with each reading. The session's thread uses it, or waits while another one does."""

    def __init__(self, zero_ms: int) -> None:
        """`zero_ms`: when the window's clock began."""
        self._zero_ms = zero_ms
        self._watch = PastWatch()
        self._states = StateComparer()
        self._plain: Readings | None = None
        self._with_past: Readings | None = None
        """None: there is new evidence. Otherwise it stays the same object, because the window caches by that."""

    def continue_from(self, recording: Recording) -> None:
        """Begin with what was recorded earlier. Raises RecordingError."""
        self._watch = PastWatch.of_recording(recording)
        self._states = StateComparer(recording.last_ms or None)

    def read_inventories(self, recording: Recording) -> None:
        """Use the full reading that has just been recorded. Raises RecordingError."""
        self._watch.read_inventories(recording)
        self._with_past = None

    def add_logs(self, excerpts: Iterable[LogExcerpt]) -> None:
        """Use what Windows has logged."""
        if with_events := [excerpt for excerpt in excerpts if excerpt.events]:
            self._watch.stops.add_logs(with_events)
            self._with_past = None

    def add_step(self, step: StepRecord) -> None:
        """Use a step of hvgui, or its end."""
        self._watch.stops.add_step(step)
        self._with_past = None

    def added_to(self, record: ClusterRecord, reading: LightReading) -> ClusterRecord:
        """Use the next completed poll, and return its cluster with the past."""
        changes = self._states.changes(reading)
        if changes is not None and (changes.vms or changes.gone_vms):
            self._watch.stops.add_poll(changes)
            self._with_past = None
        if self._with_past is None or self._plain is not record.readings:
            self._plain = record.readings
            past = self._watch.past_of(record.vms, self._zero_ms, reading.time_ms)
            self._with_past = replace(record.readings, watched=past)
        return replace(self._watch.with_forgotten_backups(record), readings=self._with_past)
