"""F2 and Delete in the tree, on tiles and in lists of VMs. They are no shortcuts, so other views keep theirs."""

from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QKeyEvent

from hvgui.gui.cards.view import CardsView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.panes.tree_view import Tree
from hvgui.gui.tables.stored_files import StoredFileTable
from hvgui.gui.tables.table_view import TableView

COMMANDS_BY_KEY: dict[int, dict[Kind, str]] = {
    Qt.Key.Key_F2: {Kind.VM: "vm.rename", Kind.FOLDER: "folder.change", Kind.SEARCH: "folder.change"},
    Qt.Key.Key_Delete: {Kind.VM: "vm.delete", Kind.FOLDER: "folder.delete", Kind.SEARCH: "folder.delete"},
}
"""Each of these commands asks before it changes anything."""


class ObjectKeys(QObject):
    """Turns a key into a command for the rows that are selected in the view that has the focus."""

    command_wanted = Signal(str, object)
    """Emitted with the ID of a command and its objects."""

    def watch(self, view: Tree | TableView | CardsView) -> None:
        """Answer the keys of a view. In a list of files, Delete would seem to mean the files and not their VM."""
        if isinstance(view, CardsView) or not isinstance(view.model(), StoredFileTable):
            view.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Return True for a key that was used here."""
        if event.type() is not QEvent.Type.KeyPress or not isinstance(event, QKeyEvent):
            return False
        commands = COMMANDS_BY_KEY.get(event.key())
        has_modifier = bool(event.modifiers() & ~Qt.KeyboardModifier.KeypadModifier)
        if commands is None or has_modifier or event.isAutoRepeat():
            return False
        refs = _selected_in(watched)
        if not refs or refs[0].kind not in commands:
            return False
        self.command_wanted.emit(commands[refs[0].kind], refs)
        return True


def _selected_in(view: QObject) -> tuple[Ref, ...]:
    if isinstance(view, Tree):
        return view.refs()
    if isinstance(view, CardsView):
        return view.selected
    return view.chosen_rows() if isinstance(view, TableView) else ()
