"""Commands for quorum and heartbeats, as under More Actions in Failover Cluster Manager."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.command import CLUSTER_MENU, NODE, NODE_MENU, Command, MenuEntry, plan
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import opens
from hvgui.gui.commands.request_commands import always_refused, entry, no_lab, sends, why_not
from hvgui.gui.model.objects import Ref, node_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.dialogs import ConfirmDialog
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import FailWitnessShare, ForceQuorum, RestoreWitnessShare, SetNodeVote, SetQuorum


def _not_to_configure(context: CommandContext) -> str:
    """Return why the dialog is unavailable: without quorum, nothing in it can be changed."""
    return always_refused(context, SetQuorum(quorum_model=QuorumModel.NODE_MAJORITY), "no-quorum")


def _not_to_force(context: CommandContext) -> str:
    if not context.has_lab:
        return no_lab(context)
    reason = ""
    for node in context.cluster.nodes:
        found = blockers(ForceQuorum(node=node).check(context.cluster))
        if not found:
            return ""
        reason = reason or str(found[0])
        if found[0].code == "has-quorum":
            break  # the same for every node, and recounting votes for a thousand nodes takes seconds
    return reason or tr("This cluster has no nodes.")


def _force_choices(context: CommandContext) -> tuple[MenuEntry, ...]:
    return tuple(
        entry(context, node.name, (ForceQuorum(node=node.id),), partial(_ask_force, node=node.id))
        for node in context.cluster.nodes.values()
    )


def _ask_force(context: CommandContext, node: NodeId) -> None:
    made = plan(_force, context.cluster, (node_ref(node),))
    ConfirmDialog(_FORCE_ON_NODE, made, context, context.parent).open()


def _not_to_change_share(request: Request, context: CommandContext) -> str:
    outside = (QuorumModel.NODE_AND_SHARE, QuorumModel.NODE_AND_CLOUD)
    if context.has_lab and model_of(context.cluster) not in outside:
        return tr("The quorum of {cluster} doesn't use a file share or cloud witness.", cluster=context.cluster.name)
    return why_not(request)(context)


def _force(cluster: Cluster, ref: Ref) -> Request | None:
    del cluster
    return ForceQuorum(node=ref.node)


def _vote(cluster: Cluster, ref: Ref, *, votes: bool) -> Request | None:
    del cluster
    return SetNodeVote(node=ref.node, votes=votes)


COMMANDS = (
    Command(
        "cluster.quorum",
        "Configure Cluster Quorum Settings...",
        CLUSTER_MENU,
        icon="scale",
        shortcut="Ctrl+Shift+Q",
        run=opens("features.failover.quorum.dialogs:quorum_settings"),
        reason=_not_to_configure,
        changes=True,
        explanation="Selects the quorum model and its witness.",
    ),
    Command(
        "cluster.heartbeat",
        "Heartbeat settings...",
        CLUSTER_MENU,
        icon="heartbeat",
        run=opens("features.failover.quorum.dialogs:heartbeat_settings"),
        reason=no_lab,
        changes=True,
        explanation="Sets how often nodes send heartbeats, and how soon a failed node is detected.",
    ),
    Command(
        "cluster.force",
        "Force Cluster Start",
        CLUSTER_MENU,
        icon="urgent",
        choices=_force_choices,
        reason=_not_to_force,
        changes=True,
        explanation="Starts the cluster without quorum on a node that is waiting for it.",
    ),
)

SHARE_COMMANDS = (
    Command(
        "cluster.fail-share",
        "Simulate failure of file share or cloud witness",
        CLUSTER_MENU,
        icon="share",
        run=sends(FailWitnessShare()),
        reason=partial(_not_to_change_share, FailWitnessShare()),
        changes=True,
        explanation="No node can access the witness.",
    ),
    Command(
        "cluster.restore-share",
        "Restore file share or cloud witness",
        CLUSTER_MENU,
        icon="share",
        run=sends(RestoreWitnessShare()),
        reason=partial(_not_to_change_share, RestoreWitnessShare()),
        changes=True,
    ),
)
"""Commands for a witness outside the cluster."""

_FORCE_ON_NODE = Command(
    "node.force-quorum",
    "Force Cluster Start",
    NODE_MENU,
    NODE,
    "urgent",
    request=_force,
    asks=True,
    explanation="Starts the cluster on this node without quorum.",
)

NODE_COMMANDS = (
    _FORCE_ON_NODE,
    Command(
        "node.remove-vote",
        "Remove quorum vote",
        NODE_MENU,
        NODE,
        "scale",
        request=partial(_vote, votes=False),
        needs=lambda release: release.failures.dynamic_witness,
        explanation="The failure of the node then never stops the cluster. Useful for nodes of a recovery site.",
    ),
    Command(
        "node.restore-vote",
        "Restore quorum vote",
        NODE_MENU,
        NODE,
        "scale",
        request=partial(_vote, votes=True),
        needs=lambda release: release.failures.dynamic_witness,
    ),
)
