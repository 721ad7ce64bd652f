"""The command for the settings of networks and links."""

from __future__ import annotations

from hvgui.gui.commands.command import NETWORK_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import opens
from hvgui.gui.model.objects import Kind, Ref

CARRIER = frozenset({Kind.NETWORK, Kind.LINK})


def _carriers(context: CommandContext) -> tuple[Ref, ...]:
    return context.chosen(CARRIER)


COMMANDS = (
    Command(
        "network.settings",
        "Settings...",
        NETWORK_MENU,
        CARRIER,
        "adjustments",
        run=opens("features.network.link_dialogs:network_settings", _carriers),
        explanation="Sets the role of a network, and the speed, latency and address of its links.",
    ),
)
