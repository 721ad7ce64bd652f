"""The command that ends a quarantine."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import NODE, NODE_MENU, Command
from hvgui.gui.model.objects import Ref
from hvgui.requests.core.request import Request
from hvgui.requests.failover.resiliency import ClearQuarantine


def _clear(_cluster: Cluster, ref: Ref) -> Request | None:
    return ClearQuarantine(node=ref.node)


NODE_COMMANDS = (
    Command(
        "node.clear-quarantine",
        "Clear quarantine",
        NODE_MENU,
        NODE,
        "lock",
        request=_clear,
        needs=lambda release: release.failures.isolates,
        explanation="Lets a quarantined node rejoin the cluster immediately.",
    ),
)
