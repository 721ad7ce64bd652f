"""Shows the commands of a step in its confirmation, and explains those that aren't cmdlets of Windows."""

from collections.abc import Sequence

from PySide6.QtCore import QMimeData
from PySide6.QtGui import QFontDatabase, QFontMetricsF, QResizeEvent
from PySide6.QtWidgets import QPlainTextEdit, QSizePolicy, QWidget

from hvgui.exchange.runbook.core.plan import code_of, wrapped
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import with_name

_MIN_LINES = 4
OWN_FUNCTIONS = {
    "Get-VMRole": "Get-VMRole finds the VM's role by its ID.",
    "Confirm-One": "Confirm-One stops the step unless exactly one object was found.",
    "Undo-NewDisk": "Undo-NewDisk deletes the empty file that this step has created, if it can't be attached.",
    "Get-StorageMove": "Get-StorageMove lists the storage migrations that are running on a node.",
    "Wait-Moves": "Wait-Moves waits until the VMs that this step moves have arrived.",
    "Stop-StorageMaintenance": "Stop-StorageMaintenance ends maintenance mode for the node's drives.",
    "Clear-StorageMaintenance": "Clear-StorageMaintenance ends maintenance mode for any drive that stays in it.",
}


def own_functions_text(commands: Sequence[str]) -> str:
    """Return what the functions of hvgui in these commands do, or nothing if they have none."""
    code = "\n".join(map(code_of, commands))
    sentences = [tr(sentence) for name, sentence in OWN_FUNCTIONS.items() if name in code]
    if sentences:
        return tr("hvgui's own functions: {sentences}", sentences=" ".join(sentences))
    return ""


class StepCommands(QPlainTextEdit):
    """A box for PowerShell commands. It breaks long ones itself, because Qt would break them at a hyphen."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, readOnly=True, tabChangesFocus=True)
        self._commands: Sequence[str] = ()
        self._copied = ""
        with_name(self, "step commands", tr("PowerShell commands"))
        self.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        # In lines of the dialog's font, from which it takes its size. In a taller fixed font, the box scrolls sooner.
        self.setMinimumHeight(_MIN_LINES * parent.fontMetrics().lineSpacing() + 14)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Ignored)
        self.setProperty("role", "code")

    def show_commands(self, commands: Sequence[str], copied: str = "") -> None:
        """Show other commands. `copied` is the block that has them together with their guards."""
        self._commands = commands
        self._copied = copied
        # Always with room for the scroll bar, or its coming and going would change the lines again.
        room = self.maximumViewportSize().width() - self.verticalScrollBar().sizeHint().width()
        room -= round(2 * self.document().documentMargin())
        columns = int(room / QFontMetricsF(self.font()).horizontalAdvance("0"))
        text = "\n".join(wrapped(command, columns) for command in commands)
        if text != self.toPlainText():
            self.setPlainText(text)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Break the commands for the new width."""
        super().resizeEvent(event)
        self.show_commands(self._commands, self._copied)

    def createMimeDataFromSelection(self) -> QMimeData:
        """Give the whole block for any selection, because the commands that are shown lack their guards."""
        data = QMimeData()
        data.setText(self._copied)
        return data
