"""The command Balance."""

from typing import TYPE_CHECKING

from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import Steps, calls
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.jobs.kind import JobKind, SentWords
from hvgui.gui.model.objects import Kind, Ref

if TYPE_CHECKING:
    from hvgui.gui.features.balancing.balance.job import BalanceJob

_AUTOMATIC = CommandPage(
    "automatic",
    "Balancing",
    ("Loads and recommendations", "System Center", "Show recommendations", "Implement or dismiss recommendation"),
)
_OPEN_PLAN = calls("features.balancing.balance.dialog:open_balance")


def _balance(context: CommandContext) -> None:
    if context.page == _AUTOMATIC.id:
        context.window.show_tab(Ref(Kind.NODES), "balancing")
    else:
        _OPEN_PLAN(context)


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


def _load_balance_job() -> type[BalanceJob]:
    from hvgui.gui.features.balancing.balance.job import BalanceJob

    return BalanceJob


def _load_balance_words() -> SentWords[BalanceJob]:
    from hvgui.gui.features.balancing.balance.answer import balance_answer

    return balance_answer


def _build_balance_dialog(job: BalanceJob, context: CommandContext) -> Steps:
    from hvgui.gui.features.balancing.balance.dialog import dialog_of_job

    return dialog_of_job(job, context)


JOB_KINDS = (JobKind("BalanceJob", _load_balance_job, _build_balance_dialog, _load_balance_words),)
