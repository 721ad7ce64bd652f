"""Closes a dialog when one of its VMs is deleted."""

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QDialog

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr


class VmWatch(QObject):
    """Watches the VMs of a dialog, whose child it is.

    It checks whenever the cluster has changed, so that the dialog's VMs always exist when a button is pressed.
    """

    def __init__(self, dialog: QDialog, context: CommandContext, vms: tuple[VmId, ...]) -> None:
        super().__init__(dialog)
        self._dialog, self._context = dialog, context
        self._records = tuple(map(context.cluster.vms.__getitem__, vms))
        self._is_over = False
        if context.bridge is not None:
            context.bridge.cluster_changed.connect(self._on_changes)
            context.bridge.world_replaced.connect(self._close_if_gone)

    def _on_changes(self, changed: Changes) -> None:
        if changed.removed_vms:
            self._close_if_gone()

    def _close_if_gone(self) -> None:
        gone = [vm.name for vm in self._records if vm.id not in self._context.cluster.vms]
        if not gone or self._is_over:
            return
        self._is_over = True
        self._context.window.show_message(
            tr(
                "'{dialog}' was closed because {vm} is no longer in the cluster.",
                vm=gone[0],
                dialog=self._dialog.windowTitle().rstrip("?."),
            )
        )
        # Not `reject`, because all work for a deleted VM is canceled.
        self._dialog.done(QDialog.DialogCode.Rejected)
