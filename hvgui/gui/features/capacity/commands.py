"""The commands that show the Capacity tab."""

from hvgui.gui.commands.command import CLUSTER_MENU, VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_lab, not_one_vm
from hvgui.gui.features.capacity.tab import CapacityTab
from hvgui.gui.model.objects import Kind, Ref


def _show(context: CommandContext) -> None:
    context.window.show_tab(Ref(Kind.CLUSTER), "capacity")


def _show_more_like(context: CommandContext) -> None:
    vm = context.one_vm
    # The tab of a lab that was just closed may not be deleted yet.
    for tab in context.parent.window().findChildren(CapacityTab):
        if tab.bridge is context.bridge:
            tab.page.answers.choose(like=vm)
    _show(context)


COMMANDS = (
    Command(
        "cluster.capacity",
        "Plan capacity",
        CLUSTER_MENU,
        icon="gauge",
        run=_show,
        reason=no_lab,
        changes=False,
        explanation="Shows how many more virtual machines fit, until when the cluster lasts, and what would help.",
    ),
)
VM_COMMANDS = (
    Command(
        "vm.more-like",
        "Capacity for more like this...",
        VM_MENU,
        VM,
        "gauge",
        run=_show_more_like,
        reason=not_one_vm,
        changes=False,
        explanation="Shows how many more virtual machines like this one fit with a node down.",
    ),
)
