"""Describes a cluster that was shut down on purpose, for the status line."""

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.rating import Rating
from hvgui.gui.details.status import Status, StatusAction, skip_action, span
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import tr


def shut_down(view: ClusterView) -> Status | None:
    """Report that the cluster was shut down on purpose, which isn't a loss of quorum. None if it wasn't."""
    since_ns = view.incidents.log.shut_down_ns
    if since_ns is None or view.quorum_status.active:
        return None
    title = tr("The cluster was shut down at {moment}.", moment=clock_seconds(since_ns))
    coming = (node for node in view.cluster.nodes.values() if node.is_starting or node.state is NodeState.ISOLATED)
    if not any(coming):
        action = StatusAction(tr("Start Cluster"), "cluster.start", (Ref(Kind.CLUSTER),), is_main=True)
        return Status(
            title,
            tr("Clustered virtual machines can't run until it's started."),
            Rating.WARNING,
            "power",
            actions=(action,),
        )
    joins = view.incidents.milestones().nodes.items()
    back_ns = min((time_ns for (code, _), time_ns in joins if code == "node-up"), default=None)
    if back_ns is None:
        action = StatusAction(tr("Start Cluster"), "cluster.start", (Ref(Kind.CLUSTER),))
        text = tr("It starts as soon as enough votes are present.")
        return Status(title, text, Rating.WARNING, "power", actions=(skip_action(), action))
    text = tr("It starts again in {span}.", span=span(back_ns - view.time_ns))
    return Status(title, text, icon="power", actions=(skip_action(),), next_ns=back_ns)
