"""What the load watch says of a node, for the page of its properties."""

from __future__ import annotations

from hvgui.cluster.ids import NodeId
from hvgui.cluster.load_watch import TipState
from hvgui.cluster.units import format_seconds
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.load_watch_labels import dismissed_words, move_words, share_words, waiting_words

Rows = tuple[tuple[str, str], ...]


def watch_sections(cluster_view: ClusterView, node: NodeId) -> tuple[tuple[str, Rows], ...]:
    """Return a section with the node's recommendation, if it has one."""
    return (
        ((tr("Load balancing"), _rows(cluster_view, node)),) if cluster_view.cluster.tips.of(node) is not None else ()
    )


def _rows(cluster_view: ClusterView, node: NodeId) -> Rows:
    cluster, tip = cluster_view.cluster, cluster_view.cluster.tips.of(node)
    if tip is None:
        return ()
    states = {
        TipState.OPEN: waiting_words(cluster, tip, cluster_view.time_ns),
        TipState.DISMISSED: dismissed_words(cluster.load_watch, tip),
        TipState.UNDER_WAY: tr("In progress"),
    }
    rows = [(tr("Recommendation"), tip.reason), (tr("Recommended migration"), move_words(cluster, tip))]
    if tip.vm is not None:
        after = tr(
            "{source} on this node and {target} on the target node, after about {seconds}",
            source=share_words(tip.source_after),
            target=share_words(tip.target_after),
            seconds=format_seconds(tip.seconds),
        )
        rows.append((tr("Expected load"), after))
    return (*rows, (tr("Recommendation status"), states[tip.state]))
