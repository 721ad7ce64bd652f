"""The dialog that lists the findings of an import."""

from collections import Counter

from PySide6.QtCore import QSize
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QAbstractItemView, QListWidgetItem, QWidget

from hvgui.cluster.records.events import Level
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.exchange.files.csv_files import escape_lines
from hvgui.exchange.findings import Finding
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import text_listing

_ICONS: dict[Level, Drawing] = {
    Level.INFORMATION: ("info-circle", Ink.ACCENT),
    Level.WARNING: ("alert-triangle", Rating.WARNING),
    Level.ERROR: ("circle-x", Rating.BAD),
}
_PARTS = {
    Level.ERROR: ("{count} item was skipped", "{count} items were skipped"),
    Level.WARNING: ("{count} warning", "{count} warnings"),
    Level.INFORMATION: ("{count} assumption", "{count} assumptions"),
}
_MEANINGS = {
    Level.ERROR: "A skipped item couldn't be read, and isn't in the lab.",
    Level.WARNING: "A warning names something that may differ from the original.",
    Level.INFORMATION: "An assumption takes the place of a value that the file doesn't have.",
}
_FORM_WIDTH = 260


class FindingsDialog(FormDialog):
    """Lists the findings of an import, the most serious first, so that they can be copied."""

    def __init__(self, file: str, findings: tuple[Finding, ...], parent: QWidget) -> None:
        totals = Counter(finding.severity for finding in findings)
        parts = [counted(totals[level], *templates) for level, templates in _PARTS.items() if totals[level]]
        heading = tr("{file} was opened with findings: {parts}.", file=file, parts=", ".join(parts))
        self._findings = findings
        self._list = text_listing("findings list", tr("Findings"), None, wraps=True)
        self._list.setIconSize(QSize(16, 16))
        self._list.setAlternatingRowColors(True)
        self._list.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        for finding in findings:
            self._list.addItem(QListWidgetItem(icon(*_ICONS[finding.severity]), str(finding)))
        rows = [Explanation(tr(_MEANINGS[level])) for level in _PARTS if totals[level]]
        page = AnswerPage(tr("Import findings"), "findings", rows, self._list)
        page.form_width = _FORM_WIDTH
        has_trouble = totals[Level.ERROR] or totals[Level.WARNING]
        page.answer.show_sentence(heading, Rating.WARNING if has_trouble else Rating.IN_PROGRESS)
        super().__init__(page, parent)
        self.setObjectName("findings")
        self.buttons.add(tr("Copy all"), "copy findings", self._copy, left=True)

    def _copy(self) -> None:
        QGuiApplication.clipboard().setText(escape_lines("\n".join(str(finding) for finding in self._findings)))
