"""Explains whom a node waits for that has started and can't join the cluster."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.hearing import hears, is_alive
from hvgui.cluster.ids import NodeId
from hvgui.cluster.membership import members, model_of, reaches_witness, standing_among
from hvgui.cluster.misconfigurations import lacks_domain
from hvgui.cluster.nodes import NodeState, ServiceState
from hvgui.requests.request import node_names

_MOST_NAMED = 3
_FORCE = "or force the cluster to start"


def why_it_waits(cluster: Cluster, node: NodeId) -> str:
    """Return sentences on which nodes a node outside the cluster is waiting for, and what would help."""
    if cluster.nodes[node].service is ServiceState.CRASHED:
        return f"The Cluster service of {cluster.nodes[node].name} has crashed and restarts automatically."
    reason = _reason(cluster, node)
    text = f"{cluster.nodes[node].name} has started and is waiting to join the cluster"
    return f"{text} because {reason}" if reason else f"{text}."


def _reason(cluster: Cluster, node: NodeId) -> str:
    """Return a clause to follow "because", and the remedy. Empty if nothing prevents the node from joining shortly."""
    if lacks_domain(cluster, cluster.nodes[node]):
        return "it isn't joined to the cluster's domain. Join it to the domain."
    alive = [one for one in members(cluster) if is_alive(cluster, one)]
    if alive:
        unheard = [one for one in alive if not hears(cluster, node, one)]
        names = node_names(cluster, unheard, _MOST_NAMED)
        return f"it can't communicate with {names}. Restore its networks." if unheard else ""
    started = [one for one in members(cluster) if one == node or cluster.nodes[one].state is NodeState.ISOLATED]
    side = [one for one in started if hears(cluster, node, one)]
    now = standing_among(cluster, side)
    if now.forced or not set(side).isdisjoint(cluster.quorum.forced):
        return ""
    last = [one for one in cluster.quorum.informed if one in members(cluster)]
    is_outdated = bool(last) and not model_of(cluster).needs_disk and set(last).isdisjoint(side)
    if is_outdated:
        names, was = node_names(cluster, last, _MOST_NAMED), "was" if len(last) == 1 else "were"
        return (
            f"its copy of the cluster's configuration is older than that of {names}, which {was} in the cluster last. "
            f"{_get(cluster, last, started)}, {_FORCE}, which loses the later changes."
        )
    if now.active:
        return ""
    absent = [one for one in members(cluster) if one not in side and cluster.nodes[one].has_vote]
    lacks_witness = now.model.has_witness and cluster.quorum.witness_votes and not reaches_witness(cluster, node)
    ways = [_get(cluster, absent, started)] if absent else []
    if lacks_witness:
        ways.append("restore access to the witness" if ways else "Restore access to the witness")
    return f"there is no quorum ({now.tally}). {', '.join(ways or ['Start other nodes'])}, {_FORCE}."


def _get(cluster: Cluster, wanted: list[NodeId], started: list[NodeId]) -> str:
    """Return the action that brings these nodes back, as the start of a sentence."""
    stopped = [one for one in wanted if one not in started]
    if stopped:
        return f"Start {node_names(cluster, stopped, _MOST_NAMED)}"
    return f"Restore communication with {node_names(cluster, wanted, _MOST_NAMED)}"
