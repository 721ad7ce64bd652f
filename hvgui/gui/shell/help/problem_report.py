"""The problem report: what went wrong in hvgui, the versions, and what happened before."""

import platform
import sqlite3
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path

import PySide6
from PySide6.QtCore import QUrl, qVersion
from PySide6.QtGui import QDesktopServices, QGuiApplication
from PySide6.QtWidgets import QPlainTextEdit, QWidget

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_clock
from hvgui.gui.shell.help.nameless_report import is_about_real_data, nameless_event, nameless_trace
from hvgui.gui.shell.log_file import Log
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
    enable_unless,
    read_only_text,
)
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.version import __version__


class ProblemReportDialog(FormDialog):
    """Shows the report so that it can be read and copied."""

    def __init__(self, report: str, log: Path | None, parent: QWidget) -> None:
        self._log = log
        self._text = read_only_text("fault text", tr("Report"))
        self._text.setPlainText(report)
        self._text.setLineWrapMode(QPlainTextEdit.LineWrapMode.NoWrap)
        heading = tr("Nothing is sent automatically. To report the problem, copy this text.")
        contents = tr("The report has the errors, the versions, the last events of the lab and the end of the log.")
        page = AnswerPage(tr("Problem report"), "fault report", (Explanation(contents),), self._text)
        page.form_width = 260
        page.fits_contents = True
        page.answer.show_sentence(heading, Rating.IN_PROGRESS)
        super().__init__(page, parent)
        self.setObjectName("fault report")
        self.buttons.add(tr("Copy"), "copy report", self._copy, left=True)
        folder = self.buttons.add(tr("Open log folder"), "open log folder", self._open_folder, left=True)
        reason = tr("The log couldn't be written. Its last lines are in the report.") if log is None else ""
        enable_unless(folder, reason, str(log))

    def show_message(self, report: str) -> None:
        """Show a new report after another problem has occurred."""
        self._text.setPlainText(report)

    def _copy(self) -> None:
        QGuiApplication.clipboard().setText(self._text.toPlainText())

    def _open_folder(self) -> None:
        if self._log is not None:
            QDesktopServices.openUrl(QUrl.fromLocalFile(str(self._log.parent)))


def report_text(traces: Sequence[str], events: Iterable[Event], log: Log | None, *, hides_names: bool) -> str:
    """Return the report: the errors with their traces, the last events of the lab, and the end of the log."""
    hides_names = hides_names or any(map(is_about_real_data, traces))
    lines: Sequence[str] = ()
    if log is not None:
        lines = log.lately_without_values if hides_names else log.lately
    if hides_names:
        traces = [nameless_trace(trace) for trace in traces]
    describe = nameless_event if hides_names else _event_line
    parts = [
        ("What went wrong", "\n\n".join(trace.strip("\n") for trace in traces) or "No problems were detected."),
        ("Versions", "\n".join(versions())),
        ("Last events in the lab", "\n".join(map(describe, events)) or "None."),
        ("End of the log", "\n".join(lines) or "None."),
    ]
    if hides_names:
        parts.insert(0, ("Names", "Names were replaced.\nMessages were left out, as they can contain any name."))
    return "\n\n".join(f"{title}\n{'-' * len(title)}\n{text}" for title, text in parts) + "\n"


def _event_line(event: Event) -> str:
    return f"{format_clock(event.time_ns)} {event.code}: {event.message}"


def versions() -> list[str]:
    """Return the versions of hvgui and its components, one per line."""
    numpy = sys.modules.get("numpy")
    lines = [
        f"hvgui {__version__}{' (frozen)' if getattr(sys, 'frozen', False) else ''}",
        f"Python {platform.python_version()} on {platform.platform()}",
        f"Qt {qVersion()}, PySide6 {PySide6.__version__}, platform {QGuiApplication.platformName()}",
        f"SQLite {sqlite3.sqlite_version}",
    ]
    if numpy is not None:
        lines.append(f"numpy {getattr(numpy, '__version__', '?')}")
    return lines
