"""The dialog that lists the keyboard shortcuts."""

from PySide6.QtGui import QKeySequence
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import listing

_FORM_WIDTH = 260
_KEYS_OF_LISTS = (("Rename a VM in the tree or a list", "F2"), ("Delete a VM in the tree or a list", "Del"))


class ShortcutsDialog(FormDialog):
    """Lists the shortcuts of all commands."""

    def __init__(self, parent: QWidget) -> None:
        heading = tr("All commands are also in the command palette (Ctrl+K). Type a few letters to find one.")
        table = listing("shortcuts list", tr("Shortcuts"), (tr("Command"), tr("Keys")), widths=(340,))
        table.setAlternatingRowColors(True)
        for command in COMMANDS:
            if command.shortcut:
                sequences = QKeySequence.listFromString(command.shortcut)
                keys = ", ".join(sequence.toString(QKeySequence.SequenceFormat.NativeText) for sequence in sequences)
                table.addTopLevelItem(QTreeWidgetItem([tr(command.title), keys]))
        for title, keys in _KEYS_OF_LISTS:
            table.addTopLevelItem(QTreeWidgetItem([tr(title), keys]))
        moving = tr("In a dialog, Tab goes to the next field, Enter presses the main button, and Esc closes it.")
        page = AnswerPage(tr("Keyboard shortcuts"), "shortcuts", (Explanation(moving),), table)
        page.form_width = _FORM_WIDTH
        page.answer.show_sentence(heading, Rating.IN_PROGRESS)
        super().__init__(page, parent)
        self.setObjectName("shortcuts")
