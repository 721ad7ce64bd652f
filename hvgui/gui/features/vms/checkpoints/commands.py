"""Commands for checkpoints in the VM menu. Commands for a single checkpoint are on the VM's tab."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import by_id, shown
from hvgui.gui.commands.command import VM, VM_MENU, VM_OR_TASK, Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_vm
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.snapshots import CANCELLABLE, CancelSnapshot, MergeSnapshots, RevertVm, TakeSnapshot


def _why_not(kind: type[TakeSnapshot | RevertVm], context: CommandContext) -> str:
    vm = context.one_vm
    if vm is None:
        return tr("Select one virtual machine.")
    found = blockers(kind(vm=vm).check(context.cluster))
    return str(found[0]) if found else ""


def _ask(what: str, context: CommandContext) -> None:
    from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog  # noqa: PLC0415  not before it is wanted

    open_snapshot_dialog(what, context.vms()[0], 0, context)


def _take(context: CommandContext) -> None:
    from hvgui.gui.features.vms.checkpoints.dialogs import take_snapshots  # noqa: PLC0415  not before it is wanted

    if context.one_vm is not None:
        _ask("take", context)
    else:
        take_snapshots(tuple(context.vms()), context).open()


def _not_to_take(context: CommandContext) -> str:
    if context.one_vm is not None:
        return _why_not(TakeSnapshot, context)
    return no_vm(context)


def _chosen(context: CommandContext) -> int:
    """Return the checkpoint that is selected on the VM's tab, or 0."""
    return context.snapshot[1] if context.snapshot is not None and context.snapshot[0] == context.one_vm else 0


def _choices(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return the commands for the checkpoint that is selected on the VM's tab."""
    from hvgui.gui.features.vms.checkpoints.tab import SELECTION_ACTIONS, reason  # noqa: PLC0415  not before it is wanted

    vm, number = context.cluster.vms[context.vms()[0]], _chosen(context)
    one = by_id(vm.snapshots).get(number)
    name = f" '{one.name}'" if one is not None else ""
    return tuple(
        MenuEntry(
            f"{tr(command.title).rstrip('.')}{name}...",
            partial(_open, command.id),
            reason=reason(context.cluster, vm, command.id, number),
            explanation=tr(command.explanation),
        )
        for command in SELECTION_ACTIONS
    )


def _open(what: str, context: CommandContext) -> None:
    from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog  # noqa: PLC0415  not before it is wanted

    open_snapshot_dialog(what, context.vms()[0], _chosen(context), context)


def _no_snapshots(context: CommandContext) -> str:
    vm = context.one_vm
    if vm is None:
        return tr("Select one virtual machine.")
    if not shown(context.cluster.vms[vm].snapshots):
        return tr("{vm} has no snapshots.", vm=context.cluster.vms[vm].name)
    return ""


def _cancel(cluster: Cluster, ref: Ref) -> Request | None:
    task = ref.task if ref.kind is Kind.TASK else cluster.vms[ref.vm].task
    if task is None or task not in cluster.tasks or cluster.tasks[task].kind not in CANCELLABLE:
        return None
    return CancelSnapshot(task=task)


COMMANDS = (
    Command(
        "vm.snapshot",
        "Snapshot",
        VM_MENU,
        VM,
        "history",
        "Ctrl+Shift+T",
        run=_take,
        reason=_not_to_take,
        explanation="Saves the state of the virtual machine so that you can return to it.",
    ),
    Command(
        "vm.revert",
        "Revert...",
        VM_MENU,
        VM,
        "undo",
        run=partial(_ask, "revert"),
        reason=partial(_why_not, RevertVm),
        explanation="Returns the virtual machine to its last snapshot. The Snapshots tab shows all of them.",
    ),
    Command(
        "vm.snapshots",
        "Selected snapshot",
        VM_MENU,
        VM,
        "history",
        choices=_choices,
        reason=_no_snapshots,
        explanation="Commands for the snapshot that is selected on the Snapshots tab.",
    ),
    Command(
        "vm.merge-snapshots",
        "Merge snapshots now",
        VM_MENU,
        VM,
        "columns-3",
        request=lambda _, ref: MergeSnapshots(vm=ref.vm),
        explanation="Merges the files of deleted snapshots after merging was canceled.",
    ),
    Command(
        "vm.cancel-snapshot",
        "Cancel snapshot or merge",
        VM_MENU,
        VM_OR_TASK,
        "x",
        request=_cancel,
        explanation="Cancels taking a snapshot or merging files. The existing files aren't changed.",
    ),
)
