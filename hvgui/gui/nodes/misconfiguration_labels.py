"""How a node is set up, in words: what is wrong with it, and whether its firmware lets VMs run."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.misconfigurations import Misconfiguration, is_wrong
from hvgui.cluster.nodes import Node
from hvgui.gui.look.translate import tr


def setup_words(cluster: Cluster, node: Node) -> str:
    """List how a node is misconfigured or differs from the others: `firewall, driver`."""
    wrong = [tr(what.value) for what in Misconfiguration if is_wrong(cluster, node, what)]
    return ", ".join(wrong) or tr("none")


def virtualisation_words(node: Node) -> str:
    """Describe whether hardware virtualization is on, and what the next restart will change."""
    now = tr("on") if node.hardware_virtualisation else tr("off")
    if node.virtualisation_at_start is None:
        return now
    then = tr("on") if node.virtualisation_at_start else tr("off")
    return tr("{now} ({then} after the next start)", now=now, then=then)
