"""The right end of the menu bar: undo, redo, and the search for commands and objects."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QSize, Qt, Signal
from PySide6.QtGui import QKeySequence, QShowEvent
from PySide6.QtWidgets import QHBoxLayout, QLabel, QMenuBar, QPushButton, QToolButton, QWidget

from hvgui.gui.look.keys import keep_space
from hvgui.gui.look.translate import tr
from hvgui.gui.shell.command_registry import CommandRegistry

_FIND_WIDTH = 280
_AROUND = 32
"""Margins, and the space between text and shortcut."""


class FindBox(QPushButton):
    """Looks like a text field and opens the command palette."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(tr("Find a command or an object"), parent)
        self.setObjectName("find")
        self.setProperty("role", "find")
        self.setAccessibleName(tr("Find a command or an object"))
        self._keys = keys = QLabel(QKeySequence("Ctrl+K").toString(QKeySequence.SequenceFormat.NativeText), self)
        keys.setProperty("role", "muted")
        row = QHBoxLayout(self)
        row.setContentsMargins(10, 0, 10, 0)
        row.addStretch(1)
        row.addWidget(keys)
        self.setMinimumWidth(_FIND_WIDTH)
        keep_space(self)

    def showEvent(self, event: QShowEvent) -> None:
        """Compute the width when the font is known."""
        super().showEvent(event)
        self._choose_words()

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() in (QEvent.Type.FontChange, QEvent.Type.StyleChange):
            self._choose_words()

    def _choose_words(self) -> None:
        """Use a shorter text if the font is large, because the menus need the space."""
        whole = tr("Find a command or an object")
        needed = self.fontMetrics().horizontalAdvance(whole) + self._keys.sizeHint().width() + _AROUND
        words = whole if needed <= _FIND_WIDTH else tr("Find")
        if words != self.text():
            self.setText(words)


class MenuTools(QWidget):
    """A corner of the menu bar, or a row at the top of the window if the system has a global menu bar."""

    find_wanted = Signal()
    """Emitted when the search is opened."""

    def __init__(self, registry: CommandRegistry, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("menu tools")
        self._row = row = QHBoxLayout(self)
        row.setContentsMargins(0, 2, 8, 2)
        row.setSpacing(2)
        for command in ("edit.undo", "edit.redo"):
            button = QToolButton(self)
            button.setObjectName(f"tool {command}")
            button.setDefaultAction(registry.actions[command])
            button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonIconOnly)
            button.setIconSize(QSize(16, 16))
            keep_space(button)
            row.addWidget(button)
        row.addSpacing(6)
        self.find_box = FindBox(self)
        self.find_box.clicked.connect(self.find_wanted)
        row.addWidget(self.find_box)

    def event(self, event: QEvent) -> bool:
        """Update the width, which a menu bar doesn't do by itself."""
        bar = self.parentWidget()
        if event.type() is QEvent.Type.LayoutRequest and isinstance(bar, QMenuBar):
            bar.setCornerWidget(self)
        return super().event(event)

    def hold(self, badge: QWidget) -> None:
        """Add a widget of the open lab at the left."""
        self._row.insertWidget(0, badge)
