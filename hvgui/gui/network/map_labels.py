"""What the map says of a node, a network and a link."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.networks import SLOW_LINK, Link
from hvgui.cluster.units import format_link_speed, format_rate
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.figures import figure
from hvgui.gui.model.heartbeat_labels import heartbeat_rows
from hvgui.gui.model.network_labels import partition_words, role_of
from hvgui.gui.model.node_labels import node_state
from hvgui.gui.network.hearing import is_cut_off, loses_heartbeats


@dataclass(frozen=True)
class Traffic:
    """A link's current traffic. Negative values mean that it isn't known yet."""

    sent_bytes_per_second: float
    received_bytes_per_second: float

    def share_of(self, link: Link) -> float:
        """Return the busier direction as a share of the link's capacity, 0..1."""
        busiest = max(self.sent_bytes_per_second, self.received_bytes_per_second, 0.0)
        carries = link.goodput_bytes_per_second
        return min(1.0, busiest / carries) if carries > 0.0 else 0.0


def traffic_of(cluster_view: ClusterView) -> dict[LinkKey, Traffic]:
    """Return the traffic of every link from the latest sample."""
    sample = cluster_view.sample
    # A sample from before a server was added or removed refers to other links.
    if sample is not None and len(sample.link_sent_bytes_per_second) != len(cluster_view.cluster.links):
        sample = None
    sent = sample.link_sent_bytes_per_second if sample is not None else None
    received = sample.link_received_bytes_per_second if sample is not None else None
    return {
        key: Traffic(figure(sent, row), figure(received, row))
        for row, key in enumerate(sorted(cluster_view.cluster.links))
    }


def tone_of(link: Link) -> str:
    """Return `bad` if the link is down, `warning` if it is slow, otherwise `accent`."""
    if not link.up:
        return "bad"
    return "warning" if link.bytes_per_second < SLOW_LINK else "accent"


def link_words(cluster_view: ClusterView, key: LinkKey, traffic: Traffic) -> str:
    """Describe a link in a few lines."""
    link = cluster_view.cluster.links[key]
    node, network = cluster_view.cluster.nodes[key[0]].name, cluster_view.cluster.networks[key[1]].name
    lines = [
        tr("{node} to {network}: {speed}", node=node, network=network, speed=format_link_speed(link.bytes_per_second))
    ]
    if not link.up:
        lines.append(tr("The link is down. Right-click to restore it."))
    elif traffic.sent_bytes_per_second >= 0.0:
        lines.append(
            tr(
                "Sends {sent}, receives {received} ({share} of its capacity)",
                sent=format_rate(traffic.sent_bytes_per_second),
                received=format_rate(max(0.0, traffic.received_bytes_per_second)),
                share=f"{traffic.share_of(link):.0%}",
            )
        )
    if link.up and loses_heartbeats(cluster_view, key):
        lost = max(link.heartbeat_loss, cluster_view.cluster.networks[key[1]].heartbeat_loss)
        lines.append(tr("Loses {share} of heartbeats.", share=f"{lost:.0%}"))
    if link.up and link.bytes_per_second < SLOW_LINK:
        lines.append(tr("Slow link. Live migration requires at least 1 Gbit/s."))
    if link.address:
        lines.append(link.address)
    return "\n".join(lines)


def network_words(cluster_view: ClusterView, network: NetworkId) -> tuple[str, str]:
    """Return a network's name, followed by its problem or else its role and subnet."""
    record = cluster_view.cluster.networks[network]
    wrong = partition_words(cluster_view.cluster, record)
    if not wrong and record.heartbeat_loss:
        wrong = tr("Loses {share} of heartbeats", share=f"{record.heartbeat_loss:.0%}")
    return record.name, wrong or " · ".join(part for part in (role_of(record), record.address) if part)


def node_words(cluster_view: ClusterView, node: NodeId) -> str:
    """Describe a node's state and which nodes receive its heartbeats."""
    record = cluster_view.cluster.nodes[node]
    state = tr("Lost communication") if is_cut_off(cluster_view, node) else node_state(record)
    hearing = "\n".join(f"{caption}: {value}" for caption, value in heartbeat_rows(cluster_view, node)[:-1])
    return f"{record.name}: {state}\n{hearing}"
