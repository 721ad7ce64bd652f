"""The command Balance."""

from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.jobs.kind import JobKind
from hvgui.gui.model.objects import Kind, Ref
lazy from hvgui.gui.features.balancing.balance.answer import balance_answer
lazy from hvgui.gui.features.balancing.balance.dialog import dialog_of_job as build_balance_dialog
lazy from hvgui.gui.features.balancing.balance.dialog import open_balance
lazy from hvgui.gui.features.balancing.balance.job import BalanceJob

_AUTOMATIC = CommandPage(
    "automatic",
    "Balancing",
    ("Loads and recommendations", "System Center", "Show recommendations", "Implement or dismiss recommendation"),
)


def _balance(context: CommandContext) -> None:
    if context.page == _AUTOMATIC.id:
        context.window.show_tab(Ref(Kind.NODES), "balancing")
    else:
        open_balance(context)


COMMANDS = (
    Command(
        "cluster.balance",
        "Balance...",
        CLUSTER_MENU,
        icon="scale",
        run=_balance,
        pages=(_AUTOMATIC,),
        reason=no_lab,
        changes=False,
        explanation="Shows which migrations would even out the load of the nodes, and runs them now or automatically.",
        needs_cluster=True,
    ),
)


JOB_KINDS = (
    JobKind(
        "BalanceJob",
        lambda: BalanceJob,
        lambda job, context: build_balance_dialog(job, context),
        lambda: balance_answer,
    ),
)
