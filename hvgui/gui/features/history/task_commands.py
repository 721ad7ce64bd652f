"""Commands for tasks."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import TASK, TASK_MENU, VM_OR_TASK, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.real_steps import with_real_step
from hvgui.gui.model.cancellations import cancellation_of
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request


def _cancel(cluster: Cluster, ref: Ref) -> Request | None:
    task_id = ref.task if ref.kind is Kind.TASK else cluster.vms[ref.vm].task
    task = None if task_id is None else cluster.tasks.get(task_id)
    if task is None:
        return None
    return cancellation_of(task)


def _vm_gone(context: CommandContext) -> str:
    return "" if _vms(context) else tr("Select a running task first.")


def _vms(context: CommandContext) -> list[int]:
    if not context.has_lab:
        return []
    tasks = (context.cluster.tasks.get(ref.task) for ref in context.refs if ref.kind is Kind.TASK)
    return [task.vm for task in tasks if task is not None and task.vm in context.cluster.vms]


def _show_vm(context: CommandContext) -> None:
    for vm in _vms(context)[:1]:
        context.window.reveal(vm_ref(vm))


COMMANDS = (
    with_real_step(
        Command(
            "task.cancel",
            "Cancel task",
            TASK_MENU,
            VM_OR_TASK,
            "x",
            request=_cancel,
            explanation="Stops a migration, a copy or another task of the VM, and deletes what it has written so far.",
        ),
        title="Cancel migration...",
    ),
    Command(
        "task.show-vm",
        "Show virtual machine",
        TASK_MENU,
        TASK,
        "device-desktop",
        run=_show_vm,
        reason=_vm_gone,
        changes=False,
    ),
)
