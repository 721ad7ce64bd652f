"""Pairs of opposite commands, of which only the relevant one is offered for an object.

If neither is available, the object's state determines which one is shown with its reason.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VmState
from hvgui.cluster.nodes import NodeState
from hvgui.gui.commands.command import Command, release_lack
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.all_commands import BY_ID

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.commands.judge import Judge

OPPOSITES: dict[str, str] = {
    "vm.start": "vm.shut-down",
    "vm.resume": "vm.pause",
    "vm.no-template": "vm.template",
    "node.resume": "node.drain",
    "node.start-service": "node.stop-service",
    "node.power-on": "node.crash",
    "node.add": "node.evict",
    "node.restore-vote": "node.remove-vote",
    "link.restore": "link.cut",
    "network.keep-heartbeats": "network.lose-heartbeats",
    "place.restore": "place.fail",
    "lun.restore": "lun.fail",
    "san.restore": "san.fail",
    "volume.direct": "volume.redirect",
    "volume.maintenance-off": "volume.maintenance-on",
    "volume.online": "volume.offline",
    "network.heal": "network.partition",
    "cluster.restore-share": "cluster.fail-share",
    "cluster.chaos-stop": "cluster.chaos",
}
"""Commands that reverse another one."""
_REVERSED_BY = {forth: back for back, forth in OPPOSITES.items()}

ENDINGS = frozenset(
    {
        *("vm.start-on", "vm.delete-saved-state", "vm.merge-snapshots"),
        *("node.implement-tip", "node.dismiss-tip", "cluster.maintenance-cancel"),
        *("network.heal-all", "path.restore", "csv.enable"),
        *("node.fail-back", "cluster.start"),
        *("node.force-quorum", "cluster.force", "node.clear-quarantine", "node.remove"),
    }
)
"""Commands that end a rare state. They are hidden unless the object is in it."""

_TAKES_BACK: dict[str, Callable[[Cluster, Ref], bool]] = {
    "vm.start": lambda cluster, ref: not cluster.vms[ref.vm].state.holds_memory,
    "vm.resume": lambda cluster, ref: cluster.vms[ref.vm].state is VmState.PAUSED or cluster.vms[ref.vm].lacks_room,
    "vm.no-template": lambda cluster, ref: cluster.vms[ref.vm].is_template,
    "node.resume": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.PAUSED,
    "node.start-service": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.DOWN,
    "node.power-on": lambda cluster, ref: not cluster.nodes[ref.node].has_power,
    "node.restore-vote": lambda cluster, ref: not cluster.nodes[ref.node].may_vote,
}
"""Returns whether an object is in the state that the command ends."""


def is_meant(command: str, opposite: str, context: CommandContext, judge: Judge) -> bool:
    """Return whether the reversing command of a pair is the relevant one for the selection."""
    back, forth = (judge.verdict(BY_ID[one]).enabled for one in (command, opposite))
    if back or forth:
        return back
    tells = _TAKES_BACK.get(command)
    refs = context.refs
    return (
        tells is not None and len(refs) == 1 and refs[0].kind in BY_ID[command].on and tells(context.cluster, refs[0])
    )


def offered(command_id: str, context: CommandContext, judge: Judge) -> tuple[Command, ...]:
    """Return what a menu shows in place of a command: itself, its opposite, or nothing.

    Several objects, and the nodes of a site, may need both.
    """
    command = BY_ID[command_id]
    is_available = judge.verdict(command).enabled
    if release_lack(command, context):
        return ()
    if command_id in ENDINGS:
        has_choice = is_available and (
            command.choices is None or any(not one.reason for one in command.choices(context))
        )
        return (command,) if has_choice else ()
    back = _REVERSED_BY.get(command_id)
    if back is None or not is_meant(back, command_id, context, judge):
        return (command,)
    are_several = len(context.refs) > 1 or Kind.PLACE in context.kinds
    return (command, BY_ID[back]) if is_available and are_several else (BY_ID[back],)
