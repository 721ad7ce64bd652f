"""Defines the commands for a checkpoint: title, icon, shortcut, and the request that determines whether they are
available."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import Qt

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.snapshots import by_id
from hvgui.gui.look.translate import tr
from hvgui.gui.snapshots.chain_rows import NOW
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot


@dataclass(frozen=True)
class Doing:
    """A command that appears as a button on the tab, in the context menu and in the VM menu."""

    id: str
    title: str
    icon: str
    explanation: str
    key: Qt.Key | None = None
    key_name: str = ""


DOINGS = (
    Doing("take", "Take...", "file-plus", "Saves the state of the virtual machine so that you can return to it."),
    Doing(
        "apply",
        "Apply...",
        "player-track-prev",
        "Returns the virtual machine to the selected snapshot.",
        Qt.Key.Key_Return,
        "Enter",
    ),
    Doing(
        "revert", "Revert...", "undo", "Returns the virtual machine to the snapshot that its current state is based on."
    ),
    Doing("rename", "Rename...", "tag", "Renames the selected snapshot.", Qt.Key.Key_F2, "F2"),
    Doing("settings", "Settings...", "info-circle", "Shows the settings in the selected snapshot."),
    Doing("export", "Export...", "download", "Exports the virtual machine with the state of the selected snapshot."),
    Doing(
        "delete", "Delete...", "trash", "Deletes the selected snapshot and merges its files.", Qt.Key.Key_Delete, "Del"
    ),
    Doing(
        "subtree",
        "Delete snapshot subtree...",
        "branches",
        "Deletes the selected snapshot and all snapshots that depend on it.",
    ),
)
OF_ONE = tuple(one for one in DOINGS if one.id not in ("take", "revert"))
"""Commands for the selected checkpoint."""


def reason(cluster: Cluster, vm: VirtualMachine, what: str, chosen: int) -> str:
    """Return why the command is unavailable, or an empty string."""
    one = by_id(vm.snapshots).get(chosen)
    if what not in ("take", "revert"):
        if chosen == NOW or one is None:
            return tr("Select a snapshot on the Snapshots tab of {vm} first.", vm=vm.name)
        if one.is_deleted:
            return tr("'{name}' has been deleted. Its files are waiting to be merged.", name=one.name)
        if what in ("settings", "export"):
            return ""
    found = blockers(_request(vm, what, chosen).check(cluster))
    return str(found[0]) if found else ""


def _request(vm: VirtualMachine, what: str, chosen: int) -> Request:
    match what:
        case "take":
            return TakeSnapshot(vm.id)
        case "revert":
            return RevertVm(vm.id)
        case "apply":
            return ApplySnapshot(vm.id, chosen)
        case "rename":
            return RenameSnapshot(vm.id, chosen, by_id(vm.snapshots)[chosen].name)
        case _:
            return DeleteSnapshot(vm.id, chosen, subtree=what == "subtree")
