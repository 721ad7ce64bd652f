"""The command that opens the settings of VMs."""

from __future__ import annotations

from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.opens import OpenMode, opens, the_vms

COMMANDS = (
    Command(
        "vm.settings",
        "Settings...",
        VM_MENU,
        VM,
        "adjustments",
        "Alt+Return",
        run=opens("vm_settings.window:open_settings", the_vms, place=OpenMode.BESIDE),
        explanation="Changes the hardware and management settings of the selected virtual machines.",
    ),
)
"""Shown in the VM menu, above the commands for single pages."""
