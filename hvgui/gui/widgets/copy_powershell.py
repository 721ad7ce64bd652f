"""The button that copies the PowerShell of a dialog, and the only function that puts PowerShell on the clipboard."""

from PySide6.QtCore import QEvent, Qt
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.gui.style.translate import tr
from hvgui.requests.core.console import for_console, is_block
from hvgui.requests.core.request_in_lab import Copyable
lazy from hvgui.exchange.runbook.clipboard_script import copied_requests, preview_of

NO_COMMANDS = "There is no change to copy yet."
_WITH_GUARDS = "Copies one block, which checks the cluster first and stops at the first error."


def copied_text(commands: Copyable) -> str:
    """Return what goes to the clipboard."""
    if isinstance(commands, str):
        return commands if is_block(commands) else for_console(commands)
    return copied_requests(commands)


def copy_powershell(commands: Copyable) -> None:
    """Put PowerShell on the clipboard."""
    QGuiApplication.setOverrideCursor(Qt.CursorShape.WaitCursor)  # The guards of thousands of VMs take seconds.
    try:
        QGuiApplication.clipboard().setText(copied_text(commands))
    finally:
        QGuiApplication.restoreOverrideCursor()


class CopyPowerShellButton(QPushButton):
    """Copies a dialog's PowerShell. Its tooltip shows the first commands.

    Both are only written when they are needed, because those of 8,000 VMs take seconds.
    """

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(tr("Copy &PowerShell"), parent)
        self.setObjectName("copy command")
        self.setAutoDefault(False)
        self._commands: Copyable = ()
        self.clicked.connect(self.copy)
        self.show_commands(())

    @property
    def commands(self) -> str:
        """The text that the button copies."""
        return copied_text(self._commands)

    def show_commands(self, commands: Copyable, why_none: str = NO_COMMANDS) -> None:
        """Set what it copies."""
        self._commands = commands
        self.setEnabled(bool(commands))
        self.setToolTip(tr("Copies the commands that do the same on a real cluster.") if commands else tr(why_none))

    def event(self, event: QEvent) -> bool:
        """Write the tooltip just before it's shown."""
        if event.type() == QEvent.Type.ToolTip and self._commands:
            self.setToolTip(self._preview())
        return super().event(event)

    def _preview(self) -> str:
        if isinstance(self._commands, str):
            return tr(_WITH_GUARDS) if is_block(self._commands) else self.commands
        commands, has_more = preview_of(self._commands)
        if has_more:
            return f"{tr(_WITH_GUARDS)} {tr('Its commands begin with:')}\n{commands}"
        return commands

    def copy(self) -> None:
        """Copy the commands to the clipboard."""
        copy_powershell(self._commands)
