"""Tells which disabled menu entries need no line of explanation, because the window already shows why."""

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.gui.commands.command import EDIT_MENU, TIME_MENU, VIEW_MENU, Command, chosen
from hvgui.gui.commands.context import CommandContext

_MENUS_OF_THE_WINDOW = (EDIT_MENU, VIEW_MENU, TIME_MENU)
"""The menus with reasons such as "There is nothing to undo"."""
_NEED_A_RUNNING_VM = frozenset(
    {
        "vm.live-migrate-ask",
        "vm.quick-migrate",
        "vm.save",
        "vm.pause",
        "vm.force-shut-down",
        "vm.turn-off",
        "vm.reset",
        "vm.restart",
        "vm.disk-management",
        "vm.generalise",
    }
)
_NEED_A_STOPPED_VM = frozenset({"vm.delete", "vm.update-version"})
_FOR_RARE_STATES = frozenset(
    {
        *("vm.start-on", "vm.delete-saved-state", "vm.merge-snapshots", "vm.show-job", "task.cancel"),
        *("cluster.maintenance-cancel", "cluster.maintenance-result", "cluster.start", "csv.enable"),
        *("node.fail-back", "node.force-quorum", "node.clear-quarantine", "node.remove", "node.pause"),
        *("failure.restore", "cluster.chaos-stop"),
    }
)
"""Commands that end a rare state or only apply to it. They are gray most of the time."""


def is_reason_obvious(command: Command, context: CommandContext) -> bool:
    """Return whether a tooltip is enough to say why a command is disabled."""
    if not context.has_lab:
        return True
    if command.changes_lab and context.past_reason:
        return False
    if command.menu in _MENUS_OF_THE_WINDOW or command.id in _FOR_RARE_STATES:
        return True
    if not chosen(command, context):
        return not command.is_global
    selected_vms = context.vms()
    if not selected_vms or selected_vms[0] not in context.cluster.vms:
        return False
    # For several VMs, the reason is that of the first.
    return _follows_from_state(command.id, context.cluster.vms[selected_vms[0]])


def _follows_from_state(command_id: str, vm: VirtualMachine) -> bool:
    if command_id in _NEED_A_RUNNING_VM:
        return vm.state in (VmState.OFF, VmState.SAVED)
    if command_id in _NEED_A_STOPPED_VM:
        return vm.is_running
    if command_id == "vm.revert":
        return not vm.snapshots
    return False
