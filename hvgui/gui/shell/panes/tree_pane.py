"""The left side of the window: the filter, New VM, and the tree below."""

from collections.abc import Callable, Iterable, Mapping

from PySide6.QtCore import QEvent, QModelIndex, Qt, Signal
from PySide6.QtGui import QAction, QKeyEvent, QResizeEvent
from PySide6.QtWidgets import (
    QLineEdit,
    QPushButton,
    QSizePolicy,
    QToolButton,
    QWidget,
)

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.fault_domains import places
from hvgui.gui.model.labels.vms import BRANCHES
from hvgui.gui.model.objects import Kind, Ref, place_ref, tree_key
from hvgui.gui.shell.panes.tree_view import Tree
from hvgui.gui.style.accessibility import CommandMenu, keep_space
from hvgui.gui.style.icons import icon
from hvgui.gui.style.settings import remember, remembered_list, remembered_text
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.tree_model import TreeModel
from hvgui.gui.widgets.controls import Label, hbox, push_button, vbox, with_name
from hvgui.gui.widgets.icon_widgets import IconButton

_MIN_WIDTH = 240
_BESIDE_NAME = 92
"""Width of branches, icon, margins and scroll bar. Beside the longest name there is no room for a state."""
_BESIDE_GROUP = 126
"""Extra width for groups: they are less indented, but always have a count."""
_BESIDE_HINT = 36
"""Margins of the text field."""
_MAX_MEASURED = 40
_MAX_ROWS_ABOVE_MATCHES = 12
_MAX_LISTED_VMS = 200
"""More VMs are found with the filter, not by scrolling."""
_AROUND_TREE = 116
"""Height of the menu bar, the filter and the time row."""
_NEW_VM_COMMANDS = ("new-vm.create", "new-vm.from-template", "file.import-vm")
_START_COMMANDS = ("file.create-lab", "file.open")


class FilterLine(QLineEdit):
    """The filter above the tree. Escape clears it, and the down arrow moves to the tree."""

    left = Signal()
    """Emitted when the focus should move to the tree."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, clearButtonEnabled=True)
        with_name(self, "filter", tr("Filter the tree"))
        self.save = QAction(tr("Save search"), self)
        self.save.setObjectName("save search")
        self.setToolTip(
            tr(
                "Finds objects by name, node, state, site or tag.\nTo search only one of these, add name:, node:, "
                'state:, site: or tag: before the text,\nfor example state:off node:HV02 tag:sql or site:"Rack 2".\n'
                "VMs also have ip:, vlan:, os:, heartbeat:, uptime:, checkpoints:, iops: and latency:,\n"
                "for example vlan:20 uptime:>30d or latency:>25ms."
            )
        )

    def show_save(self) -> None:
        """Show the button that saves the search if there is one."""
        if self.text().strip():
            self.addAction(self.save, QLineEdit.ActionPosition.TrailingPosition)
        else:
            self.removeAction(self.save)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Shorten the hint if it doesn't fit."""
        super().resizeEvent(event)
        hint = tr("Filter by name, node, state or tag")
        has_room = self.fontMetrics().horizontalAdvance(hint) + _BESIDE_HINT <= self.width()
        self.setPlaceholderText(hint if has_room else tr("Filter"))

    def event(self, event: QEvent) -> bool:
        """Claim Escape before it becomes the window's shortcut (return to the present), as long as there is text."""
        escapes = isinstance(event, QKeyEvent) and event.key() == Qt.Key.Key_Escape
        if escapes and event.type() is QEvent.Type.ShortcutOverride and self.text():
            event.accept()
            return True
        return super().event(event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        if event.key() == Qt.Key.Key_Escape and self.text():
            self.clear()
        elif event.key() in (Qt.Key.Key_Down, Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.left.emit()
        else:
            super().keyPressEvent(event)


class TreePane(QWidget):
    """Contains the filter, New VM and the tree."""

    def __init__(self, model: TreeModel, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._model = model
        self.setMinimumWidth(_MIN_WIDTH)
        self._open_before: list[int] | None = None
        self._chosen_before: tuple[Ref, ...] = ()
        self.line = FilterLine(self)
        self.new_vm = self._new_vm_button()
        self._empty_panel = QWidget(self)
        self._empty_panel.hide()
        self._empty_label = Label(parent=self._empty_panel, tone=Ink.MUTED, name="nothing in the tree")
        self._empty_buttons = vbox()
        self._clear = self._add_empty_button(tr("Clear filter"), "clear filter", self.line.clear)
        self._start_buttons: list[QPushButton] = []
        self.tree = Tree(model, self)
        self._lay_out()
        self.line.textChanged.connect(self._filter)
        self.line.left.connect(self._go_to_tree)
        model.layoutChanged.connect(self._show_empty_text)

    def _new_vm_button(self) -> QToolButton:
        button = IconButton("circle-plus", "new vm", self, text=f" {tr('New VM')}")
        button.setProperty("role", "command")
        button.setProperty("drops", True)
        button.setAccessibleName(tr("New VM"))
        button.setToolTip(tr("Creates, copies or imports a virtual machine."))
        button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        button.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Preferred)
        keep_space(button)
        button.hide()
        return button

    def _add_empty_button(self, title: str, name: str, run: Callable[[], object]) -> QPushButton:
        button = push_button(title, name, run, self._empty_panel)
        button.hide()
        self._empty_buttons.addWidget(button, 0, Qt.AlignmentFlag.AlignLeft)
        return button

    def _lay_out(self) -> None:
        row = hbox((self.line, 1), self.new_vm, margins=(8, 4, 8, 4), spacing=8)
        self._empty_panel.setLayout(vbox(self._empty_label, self._empty_buttons, margins=(8, 0, 8, 8), spacing=4))
        self.setLayout(vbox(row, self._empty_panel, (self.tree, 1), margins=0, spacing=0))

    def offer(self, actions: Mapping[str, QAction], is_offered: Callable[[str], bool]) -> None:
        """Add commands to the New VM menu and below an empty tree."""
        menu = with_name(CommandMenu("", self.new_vm), "menu new vm")
        menu.addActions([actions[name] for name in _NEW_VM_COMMANDS if is_offered(name)])
        self.new_vm.setMenu(menu)
        self.line.save.triggered.connect(actions["search.save"].trigger)
        self.new_vm.show()
        for name in _START_COMMANDS:
            action = actions[name]
            self._start_buttons.append(self._add_empty_button(action.text(), f"begin {name}", action.trigger))
        self.redraw()
        self._show_empty_text()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.line.save.setIcon(icon("device-floppy", Ink.MUTED))
        self.tree.viewport().update()

    def wanted_width(self) -> int:
        """Return the width that the longest names need."""
        cluster = self._model.cluster_view.cluster
        names = [record.name for table in (cluster.vms, cluster.nodes, cluster.volumes) for record in table.values()]
        longest = sorted(names, key=len, reverse=True)[:_MAX_MEASURED]
        measured = self.tree.fontMetrics().horizontalAdvance
        groups = max(measured(tr(title)) for title in BRANCHES.values())
        return max(groups + _BESIDE_GROUP, max(map(measured, longest), default=0) + _BESIDE_NAME)

    def restore(self) -> None:
        """Restore the expanded and selected rows of this lab.

        The nodes and the volumes start collapsed if their rows would push the group of VMs out of view.
        """
        # In another lab, the same number refers to a different object.
        is_same = remembered_text("tree/lab") == self._model.cluster_view.bridge.name
        remembered = [int(key) for key in remembered_list("tree/open") if key.isdecimal() and is_same]
        around = self._place_keys()
        if self._model.cluster_view.cluster.is_standalone:  # Its drives and switches are few.
            around = [*_keys((Kind.STORAGE, Kind.SWITCHES))]
        groups = _keys((Kind.NODES, Kind.VOLUMES, Kind.SERVICES))
        wanted = remembered or [*_keys((Kind.CLUSTER,)), *groups, *around]
        self.tree.open_at([key for key in wanted if key not in groups])
        # The tree has no size yet, but the window has.
        room = (self.window().height() - _AROUND_TREE) // max(1, self.tree.sizeHintForRow(0)) - 1 - len(groups)
        for key in groups:
            rows = self._rows_below(self._model.index_of(key), frozenset(wanted))
            if key == tree_key(Ref(Kind.SERVICES)):
                room = _MAX_LISTED_VMS
            if key in wanted and rows <= room:
                self.tree.open_at([key])
                room -= rows
        chosen = remembered_text("tree/chosen") if is_same else ""
        index = self._model.index_of(int(chosen)) if chosen.isdecimal() else QModelIndex()
        self.tree.setCurrentIndex(index if index.isValid() else self._model.index(0, 0))

    def _place_keys(self) -> list[int]:
        return [tree_key(place_ref(place)) for place in places(self._model.cluster_view.cluster)]

    def _rows_below(self, index: QModelIndex, open_keys: frozenset[int]) -> int:
        """Return how many rows an expanded row shows below itself."""
        number = self._model.rowCount(index) if index.isValid() else 0
        rows = self._model.rows_below(index, 0, number - 1) if number else ()
        return number + sum(
            self._rows_below(self._model.index_of(key), open_keys) for _, key in rows if key in open_keys
        )

    def keep_settings(self) -> None:
        """Save what is expanded and selected."""
        remember("tree/open", [str(key) for key in self._open_before or self.tree.open_keys()])
        current = self.tree.currentIndex()
        remember("tree/chosen", str(self._model.key_at(current)) if current.isValid() else "")
        remember("tree/lab", self._model.cluster_view.bridge.name)

    def _filter(self, text: str) -> None:
        if text.strip() and self._open_before is None:
            self._open_before = self.tree.open_keys()
            self._chosen_before = self.tree.refs()
        self._model.set_filter(text)
        self._model.cluster_view.folders.typed = text.strip()
        self.line.show_save()
        if text.strip():
            folders = [tree_key(Ref(Kind.FOLDER, number)) for number in self._model.cluster_view.folders.folders]
            self.tree.open_at([*_keys((Kind.CLUSTER, Kind.SERVICES)), *folders, *self._place_keys()])
            self._open_short_groups()
        elif self._open_before is not None:
            self._leave_filter(self._open_before)
        self._show_empty_text()
        self.tree.viewport().update()

    def _open_short_groups(self) -> None:
        """Show the nodes and the storage that match, unless they would push the matching VMs out of view."""
        open_keys = frozenset(self._place_keys())
        for key in _keys((Kind.NODES, Kind.STORAGE, Kind.VOLUMES)):
            index = self._model.index_of(key)
            is_short = self._rows_below(index, open_keys) <= _MAX_ROWS_ABOVE_MATCHES
            self.tree.setExpanded(index, is_short or not self._model.vms_shown)

    def _leave_filter(self, open_before: list[int]) -> None:
        """Restore the tree after a search, and scroll to the selection."""
        self.tree.collapseAll()
        self.tree.open_at(open_before)
        self._open_before = None
        if not self.tree.refs() and self._chosen_before:
            self.tree.choose(self._chosen_before[0])
        self.tree.scrollTo(self.tree.currentIndex())

    def _show_empty_text(self) -> None:
        """Explain an empty tree and offer commands."""
        cluster = self._model.cluster_view.cluster
        is_empty = not (cluster.nodes or cluster.vms)
        finds_nothing = bool(self._model.filter_text) and not self._model.finds_anything and not is_empty
        self._empty_label.setText(tr("No cluster yet") if is_empty else tr("No matches."))
        self._empty_panel.setVisible(is_empty or finds_nothing)
        self._clear.setVisible(finds_nothing)
        for button in self._start_buttons:
            button.setVisible(is_empty)

    def _go_to_tree(self) -> None:
        self.tree.setFocus()
        services = self._model.index_of(tree_key(Ref(Kind.SERVICES)))
        if self._model.filter_text and self._model.rowCount(services):
            self.tree.setCurrentIndex(self._model.index(0, 0, services))


def _keys(kinds: Iterable[Kind]) -> list[int]:
    return [tree_key(Ref(kind)) for kind in kinds]
