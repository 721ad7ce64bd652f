"""Summarizes a group of the tree: how many objects it contains, and the worst of their states."""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.cluster.machines import VmState
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.load_watch_labels import OVERLOADED_ICON, is_overloaded
from hvgui.gui.model.network_labels import network_tint
from hvgui.gui.model.node_labels import node_look
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.storage_labels import lun_words, words_of_volumes
from hvgui.gui.model.wording import is_pending

_EVERY_VM = Ref(Kind.SERVICES)
_LOST = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


def worst_tint(tints: Iterable[str]) -> str:
    """Return `bad`, `warning`, or `muted` if everything is healthy."""
    found = "muted"
    for tint in tints:
        if tint == "bad":
            return tint
        found = tint if tint == "warning" else found
    return found


def branch_words(cluster_view: ClusterView, kind: Kind) -> str:
    """Return how many VMs there are, how many nodes are up, or how many volumes are offline. Empty if the number of
    rows says enough."""
    cluster = cluster_view.cluster
    if kind is Kind.NODES:
        up, every = sum(node.is_up for node in cluster.nodes.values()), len(cluster.nodes)
        return tr("{count} up", count=up) if up == every else tr("{up} of {count} up", up=up, count=every)
    if kind is Kind.VOLUMES:
        offline = sum(tone == "bad" for _, tone in cluster_view.of_hardware(words_of_volumes).values())
        if offline:
            return tr("{count} offline", count=offline)
    return f"{len(cluster.vms):,}" if kind is Kind.SERVICES else ""


def branch_tint(cluster_view: ClusterView, kind: Kind) -> str:
    """Return the worst state in a group as the tint of its icon."""
    cluster = cluster_view.cluster
    match kind:
        case Kind.SERVICES:
            return vms_tint(cluster_view)
        case Kind.NODES:
            return worst_tint(
                (OVERLOADED_ICON if is_overloaded(cluster, node.id) else node_look(node))[1]
                for node in cluster.nodes.values()
            )
        case Kind.STORAGE:
            return worst_tint(lun_words(cluster, lun)[1] for lun in cluster.luns.values())
        case Kind.VOLUMES:
            return worst_tint(tone for _, tone in cluster_view.of_hardware(words_of_volumes).values())
        case Kind.NETWORKS:
            return worst_tint(network_tint(cluster, network) for network in cluster.networks)
        case _:
            return "muted"


def vms_tint(cluster_view: ClusterView, ref: Ref = _EVERY_VM) -> str:
    """Return the worst state of the VMs in a folder, a saved search, or all of them.

    This is called at each repaint, so VMs are only searched while some of them have failed.
    """
    if not any(cluster_view.states[state] for state in _LOST):
        return "muted"
    vms = cluster_view.cluster.vms
    among = vms.values() if ref is _EVERY_VM else [vms[vm] for vm in cluster_view.vms_in(ref) if vm in vms]
    return worst_tint("warning" if is_pending(vm) else "bad" for vm in among if vm.state in _LOST)
