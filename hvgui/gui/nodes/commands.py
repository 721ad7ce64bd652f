"""The commands on nodes: as members of the cluster, and as machines that fail."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.gui.commands.command import Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import CLUSTER_MENU, NODE, NODE_MENU
from hvgui.gui.commands.opens import opens
from hvgui.gui.commands.request_commands import sends, why_not
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.requests.faults import CrashNode, NodeRequest, PauseNode, PowerOnNode, ResumeNode, drained_vms
from hvgui.requests.network_faults import CrashClusterService, HangClusterService
from hvgui.requests.node_service import AddNode, DrainNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.problems import blockers
from hvgui.requests.remove_server import RemoveServer
from hvgui.requests.request import Request
from hvgui.requests.shutdowns import ShutDownCluster, ShutDownNode, StartCluster


def _node(kind: type[NodeRequest], cluster: Cluster, ref: Ref) -> Request | None:
    return kind(node=ref.node)


def _nodes(context: CommandContext) -> tuple[NodeId, ...]:
    return tuple(ref.node for ref in context.chosen(NODE))


def _not_to_drain(context: CommandContext) -> str:
    refs = context.chosen(NODE)
    if not context.has_lab or not refs:
        return tr("Select a node first.")
    reason = ""
    for ref in refs:
        found = blockers(DrainNode(node=ref.node).check(context.cluster))
        if not found:
            return ""
        reason = reason or str(found[0])
    return reason


def _nothing_to_fail_back(context: CommandContext) -> str:
    if not context.has_lab or not _nodes(context):
        return tr("Select a node first.")
    has_some = any(drained_vms(context.cluster, node) for node in _nodes(context))
    return "" if has_some else tr("No virtual machines were drained from this node.")


def drain_title(context: CommandContext) -> str:
    """Return the command's title. Before 2012, draining is an hvgui extension and is labeled as such."""
    if context.has_lab and not context.cluster.profile.features.drain:
        return tr("Drain... (added by hvgui)")
    return tr("Drain...")


SERVICE_COMMANDS = (
    Command(
        "node.pause",
        "Pause",
        NODE_MENU,
        NODE,
        "player-pause",
        request=partial(_node, PauseNode),
        explanation="The node keeps its VMs, but can't host additional VMs.",
    ),
    Command(
        "node.drain",
        "Drain...",
        NODE_MENU,
        NODE,
        "stairs-down",
        "Ctrl+Shift+N",
        run=opens("nodes.drain_page:drain_nodes", _nodes),
        reason=_not_to_drain,
        naming=drain_title,
        explanation="Pauses the node, and moves its VMs to other nodes.",
    ),
    Command("node.resume", "Resume", NODE_MENU, NODE, "player-track-next", request=partial(_node, ResumeNode)),
    Command(
        "node.fail-back",
        "Resume and fail roles back",
        NODE_MENU,
        NODE,
        "undo",
        request=lambda _, ref: ResumeNode(ref.node, failback=True),
        reason=_nothing_to_fail_back,
        explanation="Resumes the node, and moves the VMs back that were drained from it.",
    ),
    Command(
        "node.stop-service",
        "Stop Cluster Service",
        NODE_MENU,
        NODE,
        "player-stop",
        request=partial(_node, StopClusterService),
        asks=True,
        explanation="Moves the VMs of the node to other nodes first.",
    ),
    Command(
        "node.start-service",
        "Start Cluster Service",
        NODE_MENU,
        NODE,
        "player-play",
        request=partial(_node, StartClusterService),
    ),
)

SERVER_COMMANDS = (
    Command(
        "node.evict",
        "Evict",
        NODE_MENU,
        NODE,
        "door-exit",
        request=partial(_node, EvictNode),
        asks=True,
        explanation="Removes the node from the cluster permanently.",
    ),
    Command(
        "node.add",
        "Add to cluster",
        NODE_MENU,
        NODE,
        "circle-plus",
        request=partial(_node, AddNode),
        explanation="Adds this server to the cluster.",
    ),
    Command(
        "node.remove",
        "Remove server from lab...",
        NODE_MENU,
        NODE,
        "trash",
        request=partial(_node, RemoveServer),
        asks=True,
        explanation="Removes a server that isn't in the cluster.",
    ),
    Command(
        "node.crash",
        "Simulate node failure",
        NODE_MENU,
        NODE,
        "bolt",
        request=partial(_node, CrashNode),
        asks=True,
        explanation="Cuts the power without shutting down the node.",
    ),
    Command(
        "node.shut-down",
        "Shut down node",
        NODE_MENU,
        NODE,
        "server-off",
        request=partial(_node, ShutDownNode),
        asks=True,
        explanation="Moves the VMs of the node to other nodes, and shuts Windows down.",
    ),
    Command("node.power-on", "Power on", NODE_MENU, NODE, "power", request=partial(_node, PowerOnNode)),
    Command(
        "node.hang",
        "Simulate unresponsive Cluster service",
        NODE_MENU,
        NODE,
        "hand-stop",
        request=partial(_node, HangClusterService),
        asks=True,
        explanation="The Cluster service stops responding. The node and its VMs keep running.",
    ),
    Command(
        "node.crash-service",
        "Simulate crash of Cluster service",
        NODE_MENU,
        NODE,
        "refresh",
        request=partial(_node, CrashClusterService),
        asks=True,
        explanation="The Cluster service ends unexpectedly and restarts by itself. The node keeps running.",
    ),
)

CLUSTER_COMMANDS = (
    Command(
        "cluster.shut-down",
        "Shut Down Cluster...",
        CLUSTER_MENU,
        icon="server-off",
        run=opens("nodes.shutdown_page:shut_down_cluster"),
        reason=why_not(ShutDownCluster()),
        changes=True,
        explanation="Stops all VMs and nodes in order, and tells you before how long that takes.",
    ),
    Command(
        "cluster.start",
        "Start Cluster",
        CLUSTER_MENU,
        icon="power",
        run=sends(StartCluster()),
        reason=why_not(StartCluster()),
        changes=True,
        explanation="Powers on all nodes and starts their Cluster service.",
    ),
)
