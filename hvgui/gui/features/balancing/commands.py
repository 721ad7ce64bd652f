"""The command Balance."""

from __future__ import annotations

from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.opens import calls
from hvgui.gui.commands.request_commands import no_lab

COMMANDS = (
    Command(
        "cluster.balance",
        "Balance...",
        CLUSTER_MENU,
        icon="scale",
        run=calls("features.balancing.balance.dialog:open_balance"),
        pages=(
            CommandPage("tips", "Recommendations", ("Show recommendations", "Implement or dismiss recommendation")),
        ),
        reason=no_lab,
        changes=False,
        explanation="Shows which migrations would even out the load of the nodes, and runs them now or automatically.",
    ),
)
