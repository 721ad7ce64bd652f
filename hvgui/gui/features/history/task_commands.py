"""Commands for tasks."""

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import NODE, TASK, TASK_MENU, VM, VM_MENU, VM_OR_TASK, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.real_steps import with_real_step
from hvgui.gui.commands.request_commands import not_one_vm
from hvgui.gui.jobs.listing.lookup import latest_drain, latest_work_on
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


def _why_no_vm(context: CommandContext) -> str:
    return "" if _vms(context) else tr("Select a running task first.")


def _vms(context: CommandContext) -> list[int]:
    if not context.has_lab:
        return []
    tasks = (context.cluster.tasks.get(ref.task) for ref in context.refs if ref.kind is Kind.TASK)
    return [task.vm for task in tasks if task is not None and task.vm in context.cluster.vms]


def _show_vm(context: CommandContext) -> None:
    for vm in _vms(context)[:1]:
        context.window.reveal(vm_ref(vm))


def _why_no_job(context: CommandContext) -> str:
    if context.bridge is not None and context.one_node is not None:
        return "" if latest_drain(context.bridge, context.one_node) else tr("This node hasn't been drained recently.")
    if context.bridge is None or context.one_vm is None:
        return not_one_vm(context)
    if latest_work_on(context.bridge, context.one_vm) is None:
        return tr("This virtual machine has no recent job, such as a migration or a new disk.")
    return ""


def _show_job(context: CommandContext) -> None:
    if context.one_vm is not None:
        context.window.open_latest_job(context.one_vm)
    elif context.one_node is not None and (drain := latest_drain(context.required_bridge, context.one_node)):
        context.window.open_job(drain)


COMMANDS = (
    Command(
        "vm.show-job",
        "Show progress or result",
        VM_MENU,
        VM | NODE,
        "activity",
        run=_show_job,
        reason=_why_no_job,
        changes=False,
        explanation="Opens the VM's latest job, such as a migration or a new disk, or the node's latest drain.",
    ),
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
        Kind.VM.icon,
        run=_show_vm,
        reason=_why_no_vm,
        changes=False,
    ),
)
