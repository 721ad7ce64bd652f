"""Shows the equivalent PowerShell commands and copies them."""

from __future__ import annotations

from collections.abc import Callable, Collection
from itertools import islice

from PySide6.QtGui import QFontDatabase, QGuiApplication
from PySide6.QtWidgets import QGridLayout, QPlainTextEdit, QPushButton, QWidget

from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, tool_button
from hvgui.requests.core.cmdlet_modules import qualified

_MAX_LINES = 3
_NOTHING = "There are no commands yet."


class CopyPowerShellButton(QPushButton):
    """A button for dialogs without room for a `PowerShellBox`. Its tooltip shows the commands."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(tr("Copy &PowerShell"), parent)
        self.setObjectName("copy command")
        self.setAutoDefault(False)
        self._commands: Collection[str] = ()
        self.clicked.connect(self.copy)
        self.show_commands(())

    @property
    def commands(self) -> str:
        """The commands that it copies."""
        return qualified("\n".join(map(self._rewrite, self._commands)))

    def show_commands(self, commands: Collection[str], rewrite: Callable[[str], str] = str) -> None:
        """Set the commands, one per line. There can be thousands, so `rewrite` only gets them when they are needed."""
        self._commands = commands
        self._rewrite = rewrite
        self.setEnabled(bool(commands))
        more = len(commands) - _MAX_LINES
        lines = [rewrite(command) for command in islice(commands, _MAX_LINES)]
        if more > 0:
            lines.append(tr("and {count} more", count=more))
        self.setToolTip(qualified("\n".join(lines)) or tr(_NOTHING))

    def copy(self) -> None:
        """Copy the commands to the clipboard."""
        QGuiApplication.clipboard().setText(self.commands)


class PowerShellBox(QWidget):
    """Shows one line for one VM, and up to three for several."""

    def __init__(self, parent: QWidget | None, caption: str = "", *, wraps: bool = False) -> None:
        """`caption`: for commands other than PowerShell. `wraps`: for one long line that has to be seen whole."""
        super().__init__(parent)
        self._min_lines = 2 if wraps else 1
        self._is_powershell = not caption
        caption = caption or tr("E&quivalent PowerShell")
        label = Label(caption, self, role="section")
        self._text = QPlainTextEdit(self)
        self._text.setReadOnly(True)
        self._text.setPlaceholderText(tr(_NOTHING))
        self._text.setTabChangesFocus(True)
        if not wraps:
            self._text.setLineWrapMode(QPlainTextEdit.LineWrapMode.NoWrap)
        self._text.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        self._text.setAccessibleName(without_mnemonic(caption))
        label.setBuddy(self._text)
        self._copy = tool_button("copy", tr("Copy command"), "copy command", self.copy)
        layout = QGridLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setVerticalSpacing(3)
        layout.addWidget(label, 0, 0)
        layout.addWidget(self._copy, 0, 1)
        layout.addWidget(self._text, 1, 0, 1, 2)
        layout.setColumnStretch(0, 1)
        self._shown = ""
        self._copied = ""
        self.show_commands(())

    @property
    def text(self) -> str:
        """The commands as text."""
        return self._text.toPlainText()

    def show_commands(self, commands: tuple[str, ...], *, copied: str = "") -> None:
        """Set the commands, one per line. `copied` takes their place on the clipboard if they don't run alone."""
        self._copied = copied
        text = "\n".join(commands)
        if text != self._shown or not commands:
            self._shown = text
            if self._is_powershell:
                text = qualified(text)
            self._text.setPlainText(text)
        self._copy.setEnabled(bool(commands))
        lines = min(_MAX_LINES, max(self._min_lines, len(commands)))
        space = self._text.fontMetrics().lineSpacing()
        self._text.setFixedHeight(lines * space + 30)

    def copy(self) -> None:
        """Copy the commands to the clipboard."""
        QGuiApplication.clipboard().setText(self._copied or self.text)
