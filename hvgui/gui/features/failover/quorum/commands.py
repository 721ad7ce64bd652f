"""The command that forces quorum."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import NODE, NODE_MENU, Command
from hvgui.gui.model.objects import Ref
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import ForceQuorum


def _force(cluster: Cluster, ref: Ref) -> Request | None:
    del cluster
    return ForceQuorum(node=ref.node)


NODE_COMMANDS = (
    Command(
        "node.force-quorum",
        "Force Cluster Start",
        NODE_MENU,
        NODE,
        "urgent",
        request=_force,
        asks=True,
        explanation="Starts the cluster on this node without quorum.",
    ),
)
