"""The problem report: what went wrong in hvgui, the versions, and what happened before."""

from __future__ import annotations

import platform
import sqlite3
import sys
from collections.abc import Sequence
from pathlib import Path

import PySide6
from PySide6.QtCore import QUrl, qVersion
from PySide6.QtGui import QDesktopServices, QFontDatabase, QGuiApplication
from PySide6.QtWidgets import QPlainTextEdit, QWidget

from hvgui import __version__
from hvgui.gui.shell.help.text_dialogs import ReadingDialog
from hvgui.gui.style.translate import tr


class ProblemReportDialog(ReadingDialog):
    """Shows the report so that it can be read and copied."""

    def __init__(self, heading: str, report: str, log: Path | None, parent: QWidget) -> None:
        super().__init__(tr("Problem report"), heading, "fault report", parent)
        self._log = log
        self._text = QPlainTextEdit(report, self)
        self._text.setObjectName("fault text")
        self._text.setAccessibleName(tr("Report"))
        self._text.setReadOnly(True)
        self._text.setLineWrapMode(QPlainTextEdit.LineWrapMode.NoWrap)
        self._text.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        self.put(self._text)
        self.buttons.add(tr("Copy"), "copy report", self._copy, left=True)
        folder = self.buttons.add(tr("Open log folder"), "open log folder", self._open_folder, left=True)
        folder.setEnabled(log is not None)
        folder.setToolTip(
            str(log) if log is not None else tr("The log couldn't be written. Its last lines are shown above.")
        )
        self.resize(760, 520)

    def show_message(self, report: str) -> None:
        """Show a new report after another problem has occurred."""
        self._text.setPlainText(report)

    def _copy(self) -> None:
        QGuiApplication.clipboard().setText(self._text.toPlainText())

    def _open_folder(self) -> None:
        if self._log is not None:
            QDesktopServices.openUrl(QUrl.fromLocalFile(str(self._log.parent)))


def report_text(faults: Sequence[str], events: Sequence[str], lines: Sequence[str]) -> str:
    """Return the report: the errors with their traces, the last events of the lab, and the end of the log."""
    parts = [
        ("What went wrong", "\n\n".join(one.strip() for one in faults) or "No problems were detected."),
        ("Versions", "\n".join(versions())),
        ("Last events in the lab", "\n".join(events) or "None."),
        ("End of the log", "\n".join(lines) or "None."),
    ]
    return "\n\n".join(f"{title}\n{'-' * len(title)}\n{text}" for title, text in parts) + "\n"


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
