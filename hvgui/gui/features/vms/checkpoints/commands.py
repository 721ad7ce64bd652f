"""Commands for checkpoints in the VM menu. The VM's tab has more of them."""

from __future__ import annotations

from functools import partial

from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens, the_vms
from hvgui.gui.commands.request_commands import first_refusal, no_vm
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import is_refused
from hvgui.requests.vms.snapshots import RevertVm, TakeSnapshot


def _why_not(kind: type[TakeSnapshot | RevertVm], context: CommandContext) -> str:
    vm = context.one_vm
    if vm is None:
        return tr("Select one virtual machine.")
    return first_refusal(kind(vm=vm), context.cluster)


def _open_dialog(action_id: str, context: CommandContext) -> None:
    from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog  # noqa: PLC0415  not before it is wanted

    open_snapshot_dialog(action_id, context.vms()[0], 0, context)


def _why_not_take(context: CommandContext) -> str:
    if context.one_vm is None:
        return no_vm(context)
    # The dialog says what isn't known, and offers to read it.
    if not is_refused(TakeSnapshot(context.one_vm).refusals(context.cluster)):
        return ""
    return _why_not(TakeSnapshot, context)


def _why_not_delete(context: CommandContext) -> str:
    if context.one_vm is None:
        return tr("Select one virtual machine.")
    vm = context.cluster.vms[context.one_vm]
    if not vm.snapshots:
        return tr("{vm} has no snapshot to delete.", vm=vm.name)
    return ""


COMMANDS = (
    Command(
        "vm.snapshot",
        "Snapshot...",
        VM_MENU,
        VM,
        "history",
        run=opens("features.vms.checkpoints.dialogs:take_snapshots", the_vms, place=OpenMode.BESIDE),
        reason=_why_not_take,
        explanation="Saves the state of the virtual machine so that you can return to it.",
    ),
    Command(
        "vm.revert",
        "Revert...",
        VM_MENU,
        VM,
        "undo",
        run=partial(_open_dialog, "revert"),
        reason=partial(_why_not, RevertVm),
        explanation="Returns the virtual machine to its last snapshot. The Snapshots tab shows all of them.",
    ),
    Command(
        "vm.merge-snapshots",
        "Delete snapshot...",
        VM_MENU,
        VM,
        "columns-3",
        run=partial(_open_dialog, "merge"),
        reason=_why_not_delete,
        explanation="Deletes a snapshot and merges its files, or resumes a merge that was canceled.",
    ),
)
