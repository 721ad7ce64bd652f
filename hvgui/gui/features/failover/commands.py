"""The command that gives a VM a role in the cluster."""

from __future__ import annotations

from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.requests.failover.high_availability import MakeHighlyAvailable

COMMANDS = (
    Command(
        "vm.make-highly-available",
        "Make highly available",
        VM_MENU,
        VM,
        "server-2",
        request=lambda _, ref: MakeHighlyAvailable(ref.vm),
        explanation="Gives the virtual machine a role in the cluster, so that it can migrate and fail over.",
    ),
)
