"""Gets today's reading for a report: from a program that records the cluster, or else by following it for a moment."""

import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from threading import Event
from typing import NamedTuple

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.file_choice import other_cluster_in
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.locks import has_writer
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rewriting import copy_recording
from hvgui.exchange.recording.risk_file import risks_path
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.exchange.recording.source import ReadingOrigin, ReadingSource
from hvgui.exchange.recording.state_changes import LONGEST_PAUSE_MS, StateChanges
from hvgui.exchange.reports.daily_report import DailyReport
from hvgui.lab.attention.told import Told
from hvgui.lab.daily.morning import NO_NODE_ANSWERED, Morning, UnreadMorning, morning_of
from hvgui.lab.daily.news import telling_of
from hvgui.lab.daily.told import TERMINAL, load_readers
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession

OnStep = Callable[[str, float], None]
"""Gets what is being done, and the share that is done."""

_SETTINGS_AGE_MS = 3 * HOUR_MS
"""A followed cluster's settings are read every hour. Older ones mean that the collector fails."""
_ANSWER_PATIENCE_MS = 2 * 60_000
_LOGS_PATIENCE_MS = 3 * 60_000
_READING_PATIENCE_MS = 2 * HOUR_MS
_WAIT_SECONDS = 0.25
_NO_TEMPORARY_FOLDER = "Can't create a temporary folder. Check that this computer's disk has free space."


@contextmanager
def todays_reading(source: ReadingSource, recording: Path | None, on_step: OnStep) -> Iterator[Path | UnreadMorning]:
    """Provide a recording that ends with the present. The caller holds the `report_lock` of `recording`."""
    try:
        scratch = tempfile.TemporaryDirectory(prefix="hvgui-")
    except OSError:
        yield UnreadMorning(source.origin.cluster, _NO_TEMPORARY_FOLDER, last_answer(recording) if recording else "")
        return
    with scratch as folder:
        path = recording or Path(folder) / "reading.hvrec"
        if has_writer(path):
            if is_current(path, source.origin, source.now_ms()):
                yield path
                return
            # The writer's polls have stopped, but it keeps its lock. A copy has the past for today's reading.
            followed, path = path, Path(folder) / path.name
            with suppress(RecordingError):
                copy_recording(followed, path)
            with suppress(OSError):
                shutil.copyfile(risks_path(followed), risks_path(path))
        last_read = last_answer(path)
        why = _OneReading(source, path).read(on_step)
        yield UnreadMorning(source.origin.cluster, why, last_read) if why else path


class Followed(NamedTuple):
    """A cluster that this program records."""

    recording: Path
    cluster: str
    is_practice: bool
    now_ms: int
    trouble: str
    """Why the last reading may not be current."""


def followed_report(followed: Followed, on_progress: Callable[[float], None]) -> DailyReport:
    """Return the report that `hvgui report` would print now. It counts as told to nobody. This may run in a worker."""
    path = followed.recording
    morning: Morning | UnreadMorning
    if is_current(path, ReadingOrigin(followed.cluster, followed.is_practice), followed.now_ms):
        morning = morning_of(str(path), on_progress)
    else:
        morning = UnreadMorning(followed.cluster, followed.trouble or NO_NODE_ANSWERED, last_answer(path))
    return telling_of(morning, load_readers(path).get(TERMINAL, Told()), followed.now_ms).report


def is_current(path: Path, origin: ReadingOrigin, now_ms: int) -> bool:
    """Return whether a recording of this cluster ends with a recent poll that nodes answered, and recent settings."""
    try:
        with Recording.open(path) as recording:
            reading = recording.reading_at(recording.last_ms)
            if reading is None or not _has_answers(reading) or other_cluster_in(recording, origin, None):
                return False
            full = recording.full_reading_at(reading.time_ms)
            polled_ms = recording.clock_history().computer_ms(reading.time_ms)
        if abs(now_ms - polled_ms) > LONGEST_PAUSE_MS or reading.time_ms - full.time_ms > _SETTINGS_AGE_MS:
            return False
        return not read_inventory(path, content=full.inventory).record.gaps.is_partial
    except RecordingError, InventoryError:
        return False


def last_answer(path: Path) -> str:
    """Return when a node last answered a recorded poll, in ISO 8601. Empty: never, or the file can't be read."""
    answered_ms = None
    with suppress(RecordingError), Recording.open(path) as recording:
        was_answering = False
        for changes in recording.stored_state_changes(recording.last_ms):
            if was_answering and not _has_answers(changes):
                answered_ms = changes.before_ms
            was_answering = _has_answers(changes)
        if was_answering:
            answered_ms = recording.last_ms
        if answered_ms is not None:
            return recording.clock_history().moment(answered_ms).isoformat(timespec="seconds")
    return ""


def _has_answers(reading: LightReading | StateChanges) -> bool:
    return reading.cluster_answers and any(node.silence is None for node in reading.nodes)


class _OneReading:
    """Follows a cluster until its settings and its logs have been read and recorded."""

    def __init__(self, source: ReadingSource, path: Path) -> None:
        self._source = source
        self._session = FollowedSession(source, path, listener=self._on_update, is_of_report=True)
        self._session.on_tick = self._look
        self._began_ms = source.now_ms()
        self._answered_ms: int | None = None
        self._settings_ms: int | None = None
        self._first_poll_ms: int | None = None
        self._last: Update | None = None
        self._why_unread = ""
        self._is_over = Event()

    def read(self, on_step: OnStep) -> str:
        """Return why the cluster couldn't be read. Empty: the recording ends with its reading."""
        with closing(self._session) as session:
            session.start()
            while not self._is_over.wait(_WAIT_SECONDS):
                status = session.following
                text = status.progress_text or "Reading the event logs"
                on_step(text if status.is_connected else "Connecting", status.progress_fraction or 0.0)
        return self._why_unread

    def _on_update(self, update: Update) -> None:
        self._last = update
        if self._first_poll_ms is None:
            self._first_poll_ms = update.reading.time_ms
        if _has_answers(update.reading):
            self._answered_ms = self._source.now_ms()

    def _look(self) -> None:
        """Decide whether the reading is over. This runs on the session's thread."""
        if self._is_over.is_set():
            return
        self._why_unread = self._why_failed()
        if self._why_unread or self._is_complete():
            self._is_over.set()

    def _why_failed(self) -> str:
        connected = self._session.connected
        status = self._session.following
        if connected.done() and not connected.cancelled() and (error := connected.exception()) is not None:
            return str(error)
        if status.why_not_recording:
            return status.why_not_recording
        if status.why_settings_unread:
            return f"{status.why_settings_unread} {status.refusal}".rstrip()
        now_ms = self._source.now_ms()
        # Until the first poll, the source gives up by itself.
        is_silent = now_ms - (self._answered_ms or self._began_ms) > _ANSWER_PATIENCE_MS
        if is_silent and (self._last is not None or not status.progress_text):
            return status.refusal or status.trouble or NO_NODE_ANSWERED
        if now_ms - self._began_ms > _READING_PATIENCE_MS:
            return "Its settings weren't read within two hours. Run hvgui follow --check to see what is slow."
        return ""

    def _is_complete(self) -> bool:
        last = self._last
        if last is None or not _has_answers(last.reading) or self._session.following.progress_text:
            return False
        if not self._session.follower.read_fully_ms:
            return False  # The recording's earlier settings would pass for today's.
        now_ms = self._source.now_ms()
        self._settings_ms = self._settings_ms or now_ms
        # Without the logs, the report says that the night is unknown.
        return self._has_logs(last.reading) or now_ms - self._settings_ms > _LOGS_PATIENCE_MS

    def _has_logs(self, reading: LightReading) -> bool:
        """Return whether the logs of each node that answers reach up to the polls."""
        read_nodes = {
            excerpt.node.casefold()
            for excerpt in self._session.present.logs.excerpts()
            if excerpt.until_ms - (excerpt.clock_ahead_ms or 0) >= (self._first_poll_ms or 0)
        }
        return all(node.name.casefold() in read_nodes for node in reading.nodes if node.silence is None)
