"""The one line of the daily report on a patch night that hvgui has watched."""

from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.results.watched_night_text import downtime_sentence, ending_sentence, loose_ends, night_rating
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.reports.daily_report import ReportLine


class LastPatchNight(NamedTuple):
    """The last night in a recording."""

    line: ReportLine
    ended_ms: int | None
    """In Unix time. None: it isn't over."""

    def line_since(self, since_ms: int) -> ReportLine | None:
        """Return the line for a report that begins at a moment. None: the night was over by then."""
        return self.line if self.ended_ms is None or self.ended_ms > since_ms else None


def last_patch_night(path: Path) -> LastPatchNight | None:
    """Return the last night of a recording, if it has one. Raises InventoryError."""
    try:
        with Recording.open(path) as recording:
            night = next(reversed(recording.nights()), None)
            clocks = recording.clock_history()
    except RecordingError as error:
        raise InventoryError(str(error)) from None
    if night is None:
        return None
    detail = " ".join((downtime_sentence(night), *loose_ends(night)[:1]))
    line = ReportLine(ending_sentence(night, clocks.moment), night_rating(night), detail=detail, is_new=True)
    return LastPatchNight(line, None if night.end is None else clocks.computer_ms(night.end.time_ms))
