"""Dialogs that show the findings of an import and the keyboard shortcuts."""

from __future__ import annotations

from collections import Counter

from PySide6.QtCore import QSize
from PySide6.QtGui import QGuiApplication, QKeySequence
from PySide6.QtWidgets import (
    QAbstractItemView,
    QLabel,
    QListWidgetItem,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.records.events import Level
from hvgui.exchange.findings import Finding
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.forms.lists import listing, text_listing

_ICONS = {
    Level.INFORMATION: ("info-circle", "accent"),
    Level.WARNING: ("alert-triangle", "warning"),
    Level.ERROR: ("circle-x", "bad"),
}
_PARTS = {
    Level.ERROR: ("{count} item was skipped", "{count} items were skipped"),
    Level.WARNING: ("{count} warning", "{count} warnings"),
    Level.INFORMATION: ("{count} assumption", "{count} assumptions"),
}


class ReadingDialog(SecondaryWindow):
    """A dialog with a heading, text and a Close button."""

    def __init__(self, title: str, heading: str, name: str, parent: QWidget) -> None:
        super().__init__(parent, name)
        self.setWindowTitle(title)
        label = QLabel(heading, self)
        label.setWordWrap(True)
        self.buttons = BottomRow(self, only_close=True)
        self._column = vbox(label, margins=(20, 16, 20, 4), spacing=12)
        self.setLayout(vbox((self._column, 1), self.buttons, margins=0, spacing=0))

    def put(self, widget: QWidget) -> None:
        """Insert a widget between the heading and the buttons."""
        self._column.addWidget(widget, 1)


class FindingsDialog(ReadingDialog):
    """Lists the findings of an import, the most serious first, so that they can be copied."""

    def __init__(self, file: str, findings: tuple[Finding, ...], parent: QWidget) -> None:
        totals = Counter(finding.severity for finding in findings)
        parts = [counted(totals[level], *words) for level, words in _PARTS.items() if totals[level]]
        heading = tr("{file} was opened with findings: {parts}.", file=file, parts=", ".join(parts))
        super().__init__(tr("Import findings"), heading, "findings", parent)
        self._findings = findings
        self._list = text_listing("findings list", tr("Findings"), self, wraps=True)
        self._list.setIconSize(QSize(16, 16))
        self._list.setAlternatingRowColors(True)
        self._list.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        for finding in findings:
            self._list.addItem(QListWidgetItem(icon(*_ICONS[finding.severity]), str(finding)))
        self.put(self._list)
        self.buttons.add(tr("Copy all"), "copy findings", self._copy, left=True)
        self.resize(720, 460)

    def _copy(self) -> None:
        QGuiApplication.clipboard().setText("\n".join(str(finding) for finding in self._findings))


class ShortcutsDialog(ReadingDialog):
    """Lists the shortcuts of all commands."""

    def __init__(self, parent: QWidget) -> None:
        heading = tr("All commands are also in the command palette (Ctrl+K). Type a few letters to find one.")
        super().__init__(tr("Keyboard shortcuts"), heading, "shortcuts", parent)
        table = listing("shortcuts list", tr("Shortcuts"), (tr("Command"), tr("Keys")), self, widths=(340,))
        table.setAlternatingRowColors(True)
        for command in COMMANDS:
            if command.shortcut:
                sequences = QKeySequence.listFromString(command.shortcut)
                keys = ", ".join(one.toString(QKeySequence.SequenceFormat.NativeText) for one in sequences)
                table.addTopLevelItem(QTreeWidgetItem([tr(command.title), keys]))
        self.put(table)
        self.resize(560, 520)
