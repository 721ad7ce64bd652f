"""The command that balances the whole cluster."""

from __future__ import annotations

from hvgui.gui.commands.command import CLUSTER_MENU, Command
from hvgui.gui.commands.opens import calls
from hvgui.gui.commands.request_commands import no_lab

COMMANDS = (
    Command(
        "cluster.optimize",
        "Optimize Cluster...",
        CLUSTER_MENU,
        icon="scale",
        shortcut="Ctrl+Shift+O",
        run=calls("features.balancing.optimize.window:open_plan"),
        reason=no_lab,
        changes=False,
        explanation="Plans live migrations that balance the load across all nodes, and runs them.",
    ),
)
