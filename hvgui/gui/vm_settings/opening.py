"""Opens the settings of the selected VMs at a given page."""

from __future__ import annotations

from hvgui.cluster.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.vm_settings.window import SettingsWindow


def open_settings(vms: tuple[VmId, ...], context: CommandContext, page: str = "") -> SettingsWindow:
    """Open the settings window of these VMs, or bring it to the front."""
    windows = context.parent.findChildren(SettingsWindow)
    there = (one for one in windows if one.isVisible() and not one.is_saving and one.subject.vms == vms)
    window = next(there, None)
    if window is None:
        window = SettingsWindow(vms, context, page)
    elif page:
        window.show_page(page)
    return window


def at_memory(vms: tuple[VmId, ...], context: CommandContext) -> SettingsWindow:
    """Open the Memory page, for `Dynamic Memory...` on several VMs."""
    return open_settings(vms, context, "memory")


def at_processor(vms: tuple[VmId, ...], context: CommandContext) -> SettingsWindow:
    """Open the settings at the page for `Processors...`."""
    return open_settings(vms, context, "processor")


def at_failover(vms: tuple[VmId, ...], context: CommandContext) -> SettingsWindow:
    """Open the settings at the page for `Properties...`."""
    return open_settings(vms, context, "failover")


def at_clients(vms: tuple[VmId, ...], context: CommandContext) -> SettingsWindow:
    """Open the settings at the page for `Change clients...`."""
    return open_settings(vms, context, "clients")


def at_name(vms: tuple[VmId, ...], context: CommandContext) -> SettingsWindow:
    """Open the settings at the page for `Rename...`."""
    return open_settings(vms, context, "name")
