"""The Checkpoints tab of a VM, with the commands and buttons for the selected checkpoint."""

from collections.abc import Callable
from dataclasses import dataclass

from PySide6.QtCore import QPoint, QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QResizeEvent
from PySide6.QtWidgets import QSplitter, QToolButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import by_id
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.features.vms.checkpoints.disk_chain import NOW, ChainView
from hvgui.gui.features.vms.checkpoints.tree import SnapshotTree
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, popup_menu, spring, vbox, with_name
from hvgui.requests.core.request import Request
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot

_MIN_PART = 48
"""Minimum height of tree and files on a small screen: the header and one row."""

ICONS = Qt.ToolButtonStyle.ToolButtonIconOnly
ICONS_AND_TEXT = Qt.ToolButtonStyle.ToolButtonTextBesideIcon


class SnapshotsTab(PageBackground):
    """The tree of a VM's checkpoints above its disk files. It emits `wanted` for a command, and its owner runs that."""

    wanted = Signal(object)
    """Emitted with the ID of a `CheckpointAction`, its VM and its checkpoint, or 0 if none is selected."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("snapshots")
        self.setAccessibleName(tr("Snapshots"))
        self._cluster_view = cluster_view
        self._ref: Ref | None = None
        self._shown: VirtualMachine | None = None
        self.tree = SnapshotTree(self)
        self.chain = ChainView(self)
        self.empty = Label("", self, tone=Ink.MUTED)
        self.parts = QSplitter(Qt.Orientation.Vertical, self)
        self.buttons: dict[str, QToolButton] = {}
        self._build()
        self.tree.currentItemChanged.connect(self._choose)
        cluster_view.bridge.steps_changed.connect(self.refresh)
        self.tree.customContextMenuRequested.connect(self._show_menu)
        self.tree.itemDoubleClicked.connect(lambda *_: self._request_action("settings"))

    def _build(self) -> None:
        row = ButtonRow(self)
        for command in CHECKPOINT_ACTIONS:
            button = with_name(QToolButton(self), f"snapshot {command.id}")
            button.setText(tr(command.title).rstrip("."))
            button.setIcon(icon(command.icon))
            button.clicked.connect(self._slot_for(command.id))
            self.buttons[command.id] = button
            row.add(button)
        self.parts.setChildrenCollapsible(False)
        for index, part in enumerate((self.tree, self.chain)):
            part.setMinimumHeight(_MIN_PART)
            self.parts.addWidget(part)
            self.parts.setStretchFactor(index, 1)
        self.empty.setAlignment(Qt.AlignmentFlag.AlignCenter)
        panel = Panel(self)
        panel.setLayout(vbox(row, (self.empty, 1), (self.parts, 1), margins=8, spacing=6))
        self.setLayout(vbox(panel, margins=(16, 0, 16, 12)))

    def _slot_for(self, action_id: str) -> Callable[[], None]:
        return lambda: self._request_action(action_id)

    def show_ref(self, ref: Ref) -> None:
        """Show another VM."""
        self._ref = ref
        self._shown = None
        self.refresh()

    def refresh(self) -> None:
        """Update after the VM has changed."""
        if self._ref is None:
            return
        vm = self._cluster_view.cluster.vms.get(self._ref.vm)
        if vm is None or not self.isVisible():
            return
        before = self._shown
        self._shown = vm
        if before is None or (before.snapshots, before.current_snapshot) != (vm.snapshots, vm.current_snapshot):
            self.tree.show_vm(self._cluster_view.cluster, vm)
            self._choose()
            return
        if before.disks != vm.disks:
            self.tree.show_now(self._cluster_view.cluster, vm)
        if before.disks != vm.disks or before.task != vm.task or before.state is not vm.state:
            self.chain.show_vm(self._cluster_view.cluster, vm, self.tree.chosen)
        self._update_buttons(vm)

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self._shown = None
        self.refresh()

    def _choose(self) -> None:
        """Highlight the chain of the selected row, and apply commands to it."""
        vm = self._shown
        if vm is None:
            return
        self.chain.show_vm(self._cluster_view.cluster, vm, self.tree.chosen)
        self._update_buttons(vm)

    def _update_buttons(self, vm: VirtualMachine) -> None:
        text = tr("No snapshots. Take a snapshot so that you can return to the current state.")
        if is_imported(self._cluster_view.cluster) and not vm.reported.are_checkpoints_read:
            text = tr("The snapshots of this VM weren't read, so it isn't known whether it has any.")
        self.empty.setText(text)
        self.empty.setVisible(not vm.snapshots)
        self.parts.setVisible(bool(vm.snapshots))
        chosen = self.tree.chosen if vm.snapshots else NOW
        for command in CHECKPOINT_ACTIONS:
            why = why_unavailable(self._cluster_view.cluster, vm, command.id, chosen)
            key = f" ({command.key_name})" if command.key_name else ""
            enable_unless(self.buttons[command.id], why, f"{tr(command.explanation)}{key}")

    def _request_action(self, action_id: str) -> None:
        if self._ref is not None and self.buttons[action_id].isEnabled():
            chosen = self.tree.chosen
            self.wanted.emit((action_id, self._ref.vm, 0 if chosen == NOW else chosen))

    def _show_menu(self, place: QPoint) -> None:
        menu = popup_menu(self, "snapshot menu")
        for command in CHECKPOINT_ACTIONS:
            button = self.buttons[command.id]
            title = f"{tr(command.title)}\t{command.key_name}" if command.key_name else tr(command.title)
            action = menu.addAction(icon(command.icon), title)
            action.setEnabled(button.isEnabled())
            action.setToolTip(button.toolTip())
            action.triggered.connect(self._slot_for(command.id))
        menu.popup(self.tree.viewport().mapToGlobal(place))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Run commands for the selected checkpoint with Enter, F2 and Delete."""
        pressed = Qt.Key.Key_Return if event.key() == Qt.Key.Key_Enter else Qt.Key(event.key())
        action_id = next((command.id for command in CHECKPOINT_ACTIONS if command.key == pressed), None)
        if action_id is not None:
            self._request_action(action_id)
        else:
            super().keyPressEvent(event)


class ButtonRow(QWidget):
    """Tool buttons side by side. Screen readers and tooltips always have the text."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._buttons: list[QToolButton] = []
        self._row = hbox(spring(), margins=0, spacing=2)
        self.setLayout(self._row)

    def add(self, button: QToolButton) -> None:
        """Add a button at the end."""
        self._buttons.append(button)
        button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self._row.insertWidget(len(self._buttons) - 1, button)

    def minimumSizeHint(self) -> QSize:
        """Return the size that is needed for the icons."""
        heights = [button.sizeHint().height() for button in self._buttons]
        return QSize(self._width_with(ICONS), max(heights, default=0))

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show text if there is enough room."""
        super().resizeEvent(event)
        style = ICONS if self.width() < self._width_with(ICONS_AND_TEXT) else ICONS_AND_TEXT
        for button in self._buttons:
            button.setToolButtonStyle(style)

    def _width_with(self, style: Qt.ToolButtonStyle) -> int:
        """Return the width with buttons of a style."""
        widths = 0
        for button in self._buttons:
            before = button.toolButtonStyle()
            button.setToolButtonStyle(style)
            widths += button.sizeHint().width()
            button.setToolButtonStyle(before)
        return widths + self._row.spacing() * len(self._buttons)


@dataclass(frozen=True)
class CheckpointAction:
    """A command that appears as a button on the tab, in the context menu and in the VM menu."""

    id: str
    title: str
    icon: str
    explanation: str
    key: Qt.Key | None = None
    key_name: str = ""


CHECKPOINT_ACTIONS = (
    CheckpointAction(
        "take", "Take...", "file-plus", "Saves the state of the virtual machine so that you can return to it."
    ),
    CheckpointAction(
        "apply",
        "Apply...",
        "player-track-prev",
        "Returns the virtual machine to the selected snapshot.",
        Qt.Key.Key_Return,
        "Enter",
    ),
    CheckpointAction(
        "revert", "Revert...", "undo", "Returns the virtual machine to the snapshot that its current state is based on."
    ),
    CheckpointAction("rename", "Rename...", "tag", "Renames the selected snapshot.", Qt.Key.Key_F2, "F2"),
    CheckpointAction("settings", "Settings...", "info-circle", "Shows the settings in the selected snapshot."),
    CheckpointAction(
        "export", "Export...", "download", "Exports the virtual machine with the state of the selected snapshot."
    ),
    CheckpointAction(
        "delete", "Delete...", "trash", "Deletes the selected snapshot and merges its files.", Qt.Key.Key_Delete, "Del"
    ),
    CheckpointAction(
        "subtree",
        "Delete snapshot subtree...",
        "branches",
        "Deletes the selected snapshot and all snapshots that depend on it.",
    ),
)


def why_unavailable(cluster: Cluster, vm: VirtualMachine, action_id: str, chosen: int) -> str:
    """Return why the command is unavailable, or an empty string."""
    checkpoint = by_id(vm.snapshots).get(chosen)
    if action_id not in ("take", "revert"):
        if chosen == NOW or checkpoint is None:
            return tr("Select a snapshot on the Snapshots tab of {vm} first.", vm=vm.name)
        if checkpoint.is_deleted:
            return tr("'{name}' has been deleted. Its files are waiting to be merged.", name=checkpoint.name)
        if action_id in ("settings", "export"):
            return ""
    return first_refusal(_request(vm, action_id, chosen), cluster)


def _request(vm: VirtualMachine, action_id: str, chosen: int) -> Request:
    match action_id:
        case "take":
            return TakeSnapshot(vm.id)
        case "revert":
            return RevertVm(vm.id)
        case "apply":
            return ApplySnapshot(vm.id, chosen)
        case "rename":
            return RenameSnapshot(vm.id, chosen, by_id(vm.snapshots)[chosen].name)
        case _:
            return DeleteSnapshot(vm.id, chosen, subtree=action_id == "subtree")
