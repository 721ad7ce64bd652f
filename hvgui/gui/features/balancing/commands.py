"""The command Balance."""

from __future__ import annotations

from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import calls
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.objects import Kind, Ref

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
