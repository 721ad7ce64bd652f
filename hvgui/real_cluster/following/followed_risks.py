"""Keeps the accepted risks of a followed cluster as its file has them, whichever program has written that."""

from pathlib import Path

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.risk_file import load_risks, save_risks
from hvgui.lab.messages.errors import LabError


class FollowedRisks:
    """The file beside a session's recording."""

    def __init__(self, recording: Path | None, cluster: str) -> None:
        self._recording = recording
        self._cluster = cluster

    def read(self) -> AcceptedRisks:
        """Return what the file has now. It's so small that each poll can read it."""
        if self._recording is None:
            return AcceptedRisks()
        return load_risks(self._recording, self._cluster)

    def write(self, risks: AcceptedRisks) -> None:
        """Replace the risks. Raises LabError."""
        if self._recording is None:
            raise LabError(
                f"Can't accept a risk of {self._cluster} because it isn't being recorded. Connect again to record it."
            )
        try:
            save_risks(self._recording, self._cluster, risks)
        except RecordingError as error:
            raise LabError(str(error)) from None
