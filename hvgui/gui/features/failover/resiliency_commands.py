"""Commands for quarantine and for the resiliency of VMs."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import NODE, NODE_MENU, VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import opens, the_vms
from hvgui.gui.commands.request_commands import no_lab, no_vm
from hvgui.gui.model.objects import Ref
from hvgui.requests.core.request import Request
from hvgui.requests.failover.resiliency import ClearQuarantine, isolation_problems


def _no_isolation(context: CommandContext) -> str:
    if not context.has_lab:
        return no_lab(context)
    return next((str(problem) for problem in isolation_problems(context.cluster)), "")


def _no_isolation_for_vms(context: CommandContext) -> str:
    return _no_isolation(context) or no_vm(context)


def _clear(_cluster: Cluster, ref: Ref) -> Request | None:
    return ClearQuarantine(node=ref.node)


NODE_COMMANDS = (
    Command(
        "node.clear-quarantine",
        "Clear quarantine",
        NODE_MENU,
        NODE,
        "lock",
        request=_clear,
        needs=lambda release: release.failures.isolates,
        explanation="Lets a quarantined node rejoin the cluster immediately.",
    ),
)
VM_COMMANDS = (
    Command(
        "vm.resiliency",
        "Resiliency...",
        VM_MENU,
        VM,
        "hourglass",
        run=opens("features.failover.resiliency_dialogs:vm_resiliency", the_vms),
        needs=lambda release: release.failures.isolates,
        reason=_no_isolation_for_vms,
        changes=True,
        explanation="Sets how long the VM waits for its node and its storage, and its preferred site.",
    ),
)
