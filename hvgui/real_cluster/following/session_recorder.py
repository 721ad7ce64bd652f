"""Decides where a followed cluster is recorded, and stops if its name begins to lead to another cluster."""

from collections.abc import Callable, Iterable
from contextlib import nullcontext
from pathlib import Path

from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.file_choice import own_file
from hvgui.exchange.recording.identity import ClusterIdentity
from hvgui.exchange.recording.live_readings import FullReading, LogReading
from hvgui.exchange.recording.locks import HeldByReportError, report_lock
from hvgui.exchange.recording.recorder import Recorded, RecordingWriter
from hvgui.exchange.recording.source import ReadingOrigin

RecordingPlace = Callable[[ReadingOrigin], Path]
"""Returns where to record a cluster. It's a function because the cluster's name is only known after a reading."""


class SessionRecorder:
    """The recording of one session. While none is open, it ignores what is added."""

    def __init__(self, place: Path | RecordingPlace | None, *, is_of_report: bool = False) -> None:
        """`is_of_report`: the caller holds the recording's `report_lock`."""
        self.is_of_report = is_of_report
        self._place = place
        self._writer: RecordingWriter | None = None
        self._identity: ClusterIdentity | None = None
        self._why_not_open = ""
        self.notice = ""
        """A message for the user if the file had to be converted or repaired."""

    @property
    def is_open(self) -> bool:
        """Return whether there is a recording to write to."""
        return self._writer is not None

    @property
    def why_not_recording(self) -> str:
        """Return why nothing is being written. Empty: all is written, or no recording was asked for."""
        if self._writer is None:
            return self._why_not_open
        return self._writer.why_not_recording

    def open(self, origin: ReadingOrigin, first_reading: FullReading) -> Path | None:
        """Create or continue the recording, and return its path, or None if there is none.

        Raises RecordingError only if the user has named the file. Otherwise following goes on without a recording.
        After HeldByReportError, call this again.
        """
        self._identity = ClusterIdentity.of(first_reading)
        place = self._place
        if place is None:
            return None
        path = place if isinstance(place, Path) else own_file(place(origin), origin, self._identity)
        try:
            with nullcontext() if self.is_of_report else report_lock(path):
                self._writer = RecordingWriter.open(path, origin, identity=self._identity)
        except RecordingError as error:
            if isinstance(place, Path) or isinstance(error, HeldByReportError):
                raise
            self._why_not_open = str(error)
            return None
        self.notice = self._writer.notice
        return path

    def close_if_other_cluster(self, name: str, reading: FullReading) -> bool:
        """Stop recording if a reading is of another cluster, as after a change of the VPN. Return whether it was."""
        if self._writer is None or self._identity is None:
            return False
        identity = ClusterIdentity.of(reading)
        if difference := identity.difference_from(self._identity):
            self._writer.close()
            self._writer = None
            self._why_not_open = f"The name {name} now leads to another cluster, {difference}. Connect again."
            return True
        if not self._identity.id and reading.extent is None:
            self._identity = identity  # The first reading was only an outline, which lacks the cluster's ID.
        return False

    def add(self, recorded: Recorded) -> None:
        """Record a reading, an event or a step."""
        if self._writer is not None:
            self._writer.add(recorded)

    def add_logs(self, reading: LogReading) -> None:
        """Record a reading of logs, unless it's empty."""
        if reading.excerpts:
            self.add(reading)

    def add_all(self, recorded: Iterable[Recorded]) -> None:
        """Record several in one commit."""
        if self._writer is not None:
            self._writer.add_all(recorded)

    def close(self) -> None:
        """Write what is still waiting, and release the file."""
        if self._writer is not None:
            self._writer.close()
