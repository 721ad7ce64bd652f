"""Commands for virtual switches."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.gui.commands.command import NETWORK_MENU, SWITCH, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.objects import Kind, Ref, record_of
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request
from hvgui.requests.network.switches import RemoveSwitch
lazy from hvgui.gui.features.network.switch_dialogs import connect_vms, new_switch


def _the_switch(context: CommandContext) -> VirtualSwitch | None:
    refs = context.chosen(SWITCH)
    record = record_of(context.cluster, refs[0]) if len(refs) == 1 else None
    return record if isinstance(record, VirtualSwitch) else None


def _not_one_switch(context: CommandContext) -> str:
    if not context.has_lab or not context.chosen(SWITCH):
        return ""
    if _the_switch(context) is not None:
        return ""
    return tr("Select one virtual switch.")


def _delete(cluster: Cluster, ref: Ref) -> Request | None:
    switch = record_of(cluster, ref)
    if isinstance(switch, VirtualSwitch):
        return RemoveSwitch(switch.name)
    return None


COMMANDS = (
    Command(
        "switch.new",
        "New virtual switch...",
        NETWORK_MENU,
        icon=Kind.SWITCH.icon,
        run=opens(lambda: new_switch),
        reason=no_lab,
        changes=True,
        explanation="Connects virtual machines to each other, and to a network if it's external.",
    ),
    Command(
        "switch.connect",
        "Connect VMs...",
        NETWORK_MENU,
        SWITCH,
        "plug-connected",
        run=opens(lambda: connect_vms, _the_switch),
        reason=_not_one_switch,
        explanation="Connects network adapters of virtual machines to this switch.",
    ),
    Command(
        "switch.delete",
        "Delete...",
        NETWORK_MENU,
        SWITCH,
        "trash",
        request=_delete,
        asks=True,
        explanation="Removes the switch from all nodes.",
    ),
)
"""Shown after the commands for networks."""
