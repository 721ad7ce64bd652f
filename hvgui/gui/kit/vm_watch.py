"""Closes dialogs about VMs, with a message, when one of their VMs is deleted."""

from __future__ import annotations

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QDialog

from hvgui.cluster.ids import VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VmState
from hvgui.cluster.records import Changes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.look.translate import tr
from hvgui.lab.messages.frames import Opening


class VmWatch(QObject):
    """Belongs to a dialog. It checks whenever the cluster has changed, so that the dialog's VMs always exist when a
    button is pressed."""

    def __init__(self, dialog: QDialog, context: CommandContext, vms: tuple[VmId, ...]) -> None:
        super().__init__(dialog)
        self._dialog, self._context = dialog, context
        self._names = {vm: context.cluster.vms[vm].name for vm in vms}
        self._is_over = False
        if context.bridge is not None:
            context.bridge.cluster_changed.connect(self._take_changes)
            context.bridge.world_replaced.connect(self._take_world)

    def _take_changes(self, changes: Changes) -> None:
        if changes.removed_vms:
            self._look()

    def _take_world(self, _opening: Opening) -> None:
        self._look()

    def _look(self) -> None:
        gone = [name for vm, name in self._names.items() if vm not in self._context.cluster.vms]
        if not gone or self._is_over:
            return
        self._is_over = True
        self._context.window.say(
            tr(
                "'{dialog}' was closed because {vm} is no longer in the cluster.",
                vm=gone[0],
                dialog=_title(self._dialog),
            )
        )
        # Not `reject`, because all work for a deleted VM is canceled.
        self._dialog.done(QDialog.DialogCode.Rejected)


def why_fixed(context: CommandContext, vm: VmId) -> str:
    """Return why a VM's hardware can't be changed now, or an empty string if it can."""
    record = context.cluster.vms[vm]
    if record.state in (VmState.OFF, VmState.CRITICAL):
        return ""
    return tr(
        "This can't be changed while {vm} is {state}. Shut it down first.", vm=record.name, state=label(record.state)
    )


def _title(dialog: QDialog) -> str:
    return dialog.windowTitle().rstrip("?.")
