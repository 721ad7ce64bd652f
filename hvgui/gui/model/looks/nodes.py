"""The look of a node. Every problem has its own words and icon."""

import enum
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.sources import Source
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.balancing import OVERLOADED_ICON, RESOURCES
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.nodes import is_joining
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.translate import tr


class _ShownState(enum.Enum):
    """A node's state in words, its icon, its rating, and fewer words if there are any."""

    UP = ("Up", Kind.NODE.icon, Rating.GOOD, "")
    DOWN = ("Down", "server-off", Rating.BAD, "")
    PAUSED = ("Paused", Kind.NODE.icon, Rating.WARNING, "")
    JOINING = ("Joining", "server-bolt", Rating.IN_PROGRESS, "")
    OUTSIDE = ("Not in the cluster", "server", None, "")
    OUTSIDE_OFF = ("Not in the cluster, powered off", "server-off", None, "Not in the cluster")
    UNNOTICED = ("Down, not detected yet", "bolt", Rating.BAD, "Down")
    CUT_OFF = ("Lost communication", "server-off", Rating.BAD, "")
    HUNG = ("Up, Cluster service not responding", "hand-stop", Rating.BAD, "Not responding")
    DRAINING = ("Draining", "stairs-down", Rating.WARNING, "")
    DRAINING_TO_SAVE = ("Draining, then power optimization turns it off", "stairs-down", Rating.WARNING, "Draining")
    DRAINED = ("Paused, drained", Kind.NODE.icon, Rating.WARNING, "Drained")
    STUCK = ("Paused, some VMs couldn't be moved", "stairs-down", Rating.BAD, "Drain failed")
    SAVING = ("Turned off by power optimization", "leaf", None, "Power saving")
    STOPPED = ("Down, Cluster service stopped", "power", Rating.WARNING, "Service stopped")
    FIREWALL = ("Up, firewall blocks cluster traffic", "lock", Rating.BAD, "Firewall blocked")
    FIREWALL_ISOLATED = ("Isolated by its firewall", "lock", Rating.BAD, "Isolated")
    SET_UP_WRONGLY = ("Up, misconfigured", "adjustments", Rating.WARNING, "Misconfigured")
    ISOLATED = ("Down, waiting for quorum", "server-off", Rating.WARNING, "Waiting for quorum")
    WITH_ITS_VMS = ("Isolated, keeps its VMs", "server-off", Rating.WARNING, "Isolated")
    OFF_ISOLATED = ("Down, the cluster still waits for it", "bolt", Rating.BAD, "Down (isolated)")
    SERVICE_CRASHED = ("Isolated, Cluster service restarting", "refresh", Rating.WARNING, "Isolated")
    SERVICE_RESTARTS = ("Down, Cluster service restarting", "refresh", Rating.BAD, "Service restarting")
    UNANSWERED = ("No answer", "help", Rating.WARNING, "")
    QUARANTINED = ("Quarantined", "lock", Rating.BAD, "")


_STATES = {
    NodeState.UP: _ShownState.UP,
    NodeState.DOWN: _ShownState.DOWN,
    NodeState.PAUSED: _ShownState.PAUSED,
    NodeState.JOINING: _ShownState.JOINING,
    NodeState.ISOLATED: _ShownState.ISOLATED,
}
_DRAINS = {
    DrainState.IN_PROGRESS: _ShownState.DRAINING,
    DrainState.COMPLETED: _ShownState.DRAINED,
    DrainState.FAILED: _ShownState.STUCK,
}


def node_look(cluster: Cluster, node: Node) -> Look:
    """Return a node's look. One that wasn't read doesn't look healthy, even if the cluster says that it's up."""
    return cached(cluster, (node_look, node.id), partial(_find_look, cluster, node))


def _find_look(cluster: Cluster, node: Node) -> Look:
    shown = _shown_state(cluster, node)
    state, icon, rating, short_state = shown.value
    look = Look(tr(state), icon, rating, tr(short_state) if short_state else "")
    if shown is not _ShownState.UP:
        return look
    if (tip := cluster.tips.of(node.id)) is not None:
        state = tr("{state}, overloaded ({what})", state=look.state, what=tr(RESOURCES[tip.resource]).lower())
        return Look(state, *OVERLOADED_ICON, short_state=tr("Overloaded"))
    # Only the cluster knows its members, whatever a node answers for itself.
    look = look.unless_unanswered(is_unanswered(cluster))
    look = look.unless_assumed(source_of(cluster, Topic.NODE_STATES, node) is Source.FAILED)
    if source_of(cluster, Topic.VMS, node).is_stand_in:
        return look.with_remark(tr("Not read"), Rating.UNKNOWN)
    return look


def _shown_state(cluster: Cluster, node: Node) -> _ShownState:
    """Return the state to show, with what a node's record alone doesn't tell."""
    if is_joining(cluster, node):
        return _ShownState.JOINING
    shown = _recorded_state(node)
    if cluster.power.node == node.id and shown in (_ShownState.UP, _ShownState.DRAINING, _ShownState.DRAINED):
        return _ShownState.DRAINING_TO_SAVE
    _, _, rating, _ = shown.value
    # A fault such as a firewall says why it's cut off.
    if node.is_up and rating is not Rating.BAD and _is_cut_off(cluster, node):
        return _ShownState.CUT_OFF
    return shown


def _is_cut_off(cluster: Cluster, node: Node) -> bool:
    """Return whether other nodes continue as the cluster, which hasn't noticed that yet."""
    if not node.is_member or node.unanswered_since_ns is not None:
        return False
    active = cached(cluster, quorum_status, partial(quorum_status, cluster)).active
    return bool(active) and node.id not in active


def _recorded_state(node: Node) -> _ShownState:
    cases = (
        (not node.is_member and node.has_power, _ShownState.OUTSIDE),
        (not node.is_member, _ShownState.OUTSIDE_OFF),
        (node.saves_power, _ShownState.SAVING),
        (node.unanswered_since_ns is not None and node.is_up, _ShownState.UNANSWERED),
        (node.quarantined_until_ns is not None and not node.is_up, _ShownState.QUARANTINED),
        (node.service is ServiceState.CRASHED and node.isolated_since_ns is not None, _ShownState.SERVICE_CRASHED),
        (node.service is ServiceState.CRASHED, _ShownState.SERVICE_RESTARTS),
        (node.isolated_since_ns is not None and node.state is NodeState.DOWN, _ShownState.OFF_ISOLATED),
        (node.isolated_since_ns is not None and node.state is NodeState.ISOLATED, _ShownState.WITH_ITS_VMS),
        (node.is_unnoticed and node.state is NodeState.DOWN, _ShownState.UNNOTICED),
        (node.is_up and node.service is ServiceState.HUNG, _ShownState.HUNG),
        (node.state is NodeState.PAUSED, _DRAINS.get(node.drain, _ShownState.PAUSED)),
        (node.state is NodeState.DOWN and node.has_power, _ShownState.STOPPED),
        (node.state is NodeState.ISOLATED and node.blocks_cluster_traffic, _ShownState.FIREWALL_ISOLATED),
        (node.is_up and node.blocks_cluster_traffic, _ShownState.FIREWALL),
        (node.state is NodeState.UP and bool(node.set_up_wrongly), _ShownState.SET_UP_WRONGLY),
    )
    return next((shown for applies, shown in cases if applies), _STATES[node.state])
