"""Commands for checkpoints in the VM menu. The VM's tab has more of them."""

from functools import partial
from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens, the_vms
from hvgui.gui.commands.request_commands import first_refusal, no_vm, not_one_vm
from hvgui.gui.jobs.kind import JobKind, OperationKind, Pages
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import is_refused
from hvgui.requests.vms.snapshots import RevertVm, TakeSnapshot
lazy from hvgui.gui.features.vms.checkpoints.dialogs import dialog_of_job as build_checkpoint_dialog
lazy from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog, take_snapshots
lazy from hvgui.gui.features.vms.checkpoints.jobs import ApplyCheckpointJob, DeleteCheckpointJob, TakeCheckpointJob

if TYPE_CHECKING:
    pass


def _why_not(kind: type[TakeSnapshot | RevertVm], context: CommandContext) -> str:
    vm = context.one_vm
    if vm is None:
        return tr("Select one virtual machine.")
    return first_refusal(kind(vm=vm), context.cluster)


def _open_dialog(action_id: str, context: CommandContext) -> None:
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
        run=opens(lambda: take_snapshots, the_vms, place=OpenMode.BESIDE),
        reason=_why_not_take,
        explanation="Saves the state of the virtual machine so that you can return to it.",
        is_real_step=True,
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
        is_real_step=True,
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
        is_real_step=True,
    ),
    Command(
        "vm.show-snapshots",
        "Show snapshots",
        VM_MENU,
        VM,
        "history",
        run=lambda context: context.window.show_tab(context.chosen(VM)[0], "snapshots"),
        reason=not_one_vm,
        changes=False,
        explanation="Opens the tab on which you can apply, rename or delete any snapshot of the virtual machine.",
    ),
)


JOB_KINDS = (
    JobKind(
        "TakeCheckpointJob",
        lambda: TakeCheckpointJob,
        lambda job, context: build_checkpoint_dialog(job, context),
        tasks=(TaskKind.SNAPSHOT,),
        operations=(OperationKind("take-snapshot", "Take snapshot", Pages.VM),),
    ),
    JobKind(
        "ApplyCheckpointJob",
        lambda: ApplyCheckpointJob,
        lambda job, context: build_checkpoint_dialog(job, context),
        tasks=(TaskKind.APPLY_SNAPSHOT,),
        operations=(
            OperationKind("apply-snapshot", "Apply snapshot", Pages.VM),
            OperationKind("revert", "Revert", Pages.VM),
        ),
    ),
    JobKind(
        "DeleteCheckpointJob",
        lambda: DeleteCheckpointJob,
        lambda job, context: build_checkpoint_dialog(job, context),
        tasks=(TaskKind.MERGE,),
        operations=(OperationKind("delete-snapshot", "Delete snapshot", Pages.VM),),
    ),
)
