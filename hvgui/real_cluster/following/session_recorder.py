"""Decides where a followed cluster is recorded and who writes, and stops if its name leads to another cluster."""

import time
from collections.abc import Callable, Iterable
from contextlib import nullcontext, suppress
from pathlib import Path

from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.file_choice import other_cluster_in, own_file
from hvgui.exchange.recording.identity import ClusterIdentity
from hvgui.exchange.recording.live_readings import FullReading, LogReading
from hvgui.exchange.recording.locks import HeldByReportError, has_writer, is_claimed, report_lock, window_claim
from hvgui.exchange.recording.recorder import Recorded, RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin

RecordingPlace = Callable[[ReadingOrigin], Path]
"""Returns where a window records a cluster. The cluster's name is only known after a reading."""

_LENDER_PATIENCE_SECONDS = 20.0
"""`hvgui follow` looks for a claim every second, unless it's busy with a large reading."""
_LOOK_SECONDS = 0.1
_LONGEST_OVERLAP_MS = 120_000
"""By this much, the polls of two programs may differ. A recording that ends later has a wrong clock."""


class SessionRecorder:
    """The recording of one session. While none is open, or a window writes it, this ignores what is added."""

    def __init__(self, place: Path | RecordingPlace | None, *, is_of_report: bool = False, lends: bool = False) -> None:
        """`is_of_report`: the caller holds the recording's `report_lock`. `lends`: a window may write it instead."""
        self.is_of_report = is_of_report
        self.is_lent = False
        self._lends = lends
        self._place = place
        self._writer: RecordingWriter | None = None
        self._claim: FileLock | None = None
        self._identity: ClusterIdentity | None = None
        self._why_not_open = ""
        self._lent_logs: list[LogReading] = []
        """The window may not have read these before it ends. A recording joins logs that it gets twice."""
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
        if isinstance(place, Path):
            self.is_lent = self._lends and self._is_written_by_window(place, origin)
            if not self.is_lent:
                self._open_writer(place, origin)
            return place
        path = own_file(place(origin), origin, self._identity)
        try:
            self._borrow(path)
            self._open_writer(path, origin)
        except HeldByReportError:
            raise
        except RecordingError as error:
            self._why_not_open = str(error)
            self.close()
            return None
        return path

    def _open_writer(self, path: Path, origin: ReadingOrigin) -> None:
        with nullcontext() if self.is_of_report else report_lock(path):
            self._writer = RecordingWriter.open(path, origin, identity=self._identity)
        self.notice = self._writer.notice

    def _borrow(self, path: Path) -> None:
        """Claim the recording for the window, and give its writer time to let go."""
        self._claim = self._claim or window_claim(path)
        end_seconds = time.monotonic() + _LENDER_PATIENCE_SECONDS
        while self._claim is not None and _is_written(path) and time.monotonic() < end_seconds:
            time.sleep(_LOOK_SECONDS)

    def _is_written_by_window(self, path: Path, origin: ReadingOrigin) -> bool:
        if not is_claimed(path):
            return False
        if not _is_written(path):
            raise HeldByReportError(f"A window is opening {path.name}.")
        with Recording.open(path) as recording:
            # The writer then refuses the file, and says why.
            return not other_cluster_in(recording, origin, self._identity)

    @property
    def has_to_lend(self) -> bool:
        """Return whether a window waits for the recording."""
        return self._lends and self._writer is not None and is_claimed(self._writer.path)

    def lend(self) -> None:
        """Leave the writing to a window."""
        self.close()
        self._writer = None
        self.is_lent = True

    def take_back(self, origin: ReadingOrigin, poll_ms: int) -> bool:
        """Continue a lent recording with a poll if the window has gone, and return whether it does."""
        path = self._place
        if not isinstance(path, Path) or is_claimed(path):
            return False
        try:
            with suppress(RecordingError), Recording.open(path) as recording:  # The writer creates or repairs it.
                if 0 <= recording.end_ms - poll_ms <= _LONGEST_OVERLAP_MS:
                    return False
            self._open_writer(path, origin)
        except HeldByReportError:
            return False
        except RecordingError as error:
            self._why_not_open = str(error)  # The next poll tries again.
            return False
        self._why_not_open = ""
        self.is_lent = False
        self.add_all(self._lent_logs)
        self._lent_logs.clear()
        return True

    def close_if_other_cluster(self, name: str, reading: FullReading) -> bool:
        """Stop recording if a reading is of another cluster, as after a change of the VPN. Return whether it was."""
        if not (self.is_open or self.is_lent) or self._identity is None:
            return False
        identity = ClusterIdentity.of(reading)
        if difference := identity.difference_from(self._identity):
            self.close()
            self._writer = None
            self.is_lent = False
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
        if reading.excerpts and self.is_lent:
            self._lent_logs.append(reading)
        elif reading.excerpts:
            self.add(reading)

    def add_all(self, recorded: Iterable[Recorded]) -> None:
        """Record several in one commit."""
        if self._writer is not None:
            self._writer.add_all(recorded)

    def close(self) -> None:
        """Write what is still waiting, and release the file."""
        if self._writer is not None:
            self._writer.close()
        if self._claim is not None:
            self._claim.release()


def _is_written(path: Path) -> bool:
    """Raises HeldByReportError."""
    with report_lock(path):
        return has_writer(path)
