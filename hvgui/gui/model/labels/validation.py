"""Names and icons of validation results, and a function that opens a report in the browser."""

from collections.abc import Mapping
from pathlib import Path

from PySide6.QtCore import QUrl
from PySide6.QtGui import QDesktopServices

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.results.validation import COUNTED_VERDICTS, Verdict
from hvgui.gui.style.translate import counted, tr

VERDICTS = {
    Verdict.SUCCESS: "Success",
    Verdict.WARNING: "Warning",
    Verdict.FAILED: "Failed",
    Verdict.NOT_CHECKED: "Not checked",
    Verdict.NOT_APPLICABLE: "Not applicable",
    Verdict.CANCELLED: "Canceled",
}
ICONS: dict[Verdict, Drawing] = {
    Verdict.SUCCESS: ("circle-check", Rating.GOOD),
    Verdict.WARNING: ("alert-triangle", Rating.WARNING),
    Verdict.FAILED: ("circle-x", Rating.BAD),
    Verdict.NOT_CHECKED: ("help", Rating.UNKNOWN),
    Verdict.NOT_APPLICABLE: ("circle", Ink.MUTED),
    Verdict.CANCELLED: ("player-stop", Ink.MUTED),
}
"""Name and tint of each icon. The result is always shown as text as well."""
TONES = {Verdict.SUCCESS: Rating.GOOD, Verdict.WARNING: Rating.WARNING, Verdict.FAILED: Rating.BAD}


def counted_verdicts(counts: Mapping[Verdict, int]) -> str:
    """Return how many tests had each result: `37 succeeded, 2 have warnings`."""
    return ", ".join(counted(counts[verdict], *COUNTED_VERDICTS[verdict]) for verdict in Verdict if counts.get(verdict))


def view_report(path: Path) -> str:
    """Open a report in the browser. Return why that failed, or an empty string."""
    if not path.is_file():
        return tr("The report {path} no longer exists.", path=path)
    if QDesktopServices.openUrl(QUrl.fromLocalFile(str(path))):
        return ""
    return tr("No program is registered to open HTML files. The report was saved as {path}.", path=path)
