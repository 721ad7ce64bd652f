"""What the links carry now, for the network map and the lists."""

from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.model.labels.states import metric_value, percent


@dataclass(frozen=True)
class Traffic:
    """A link's current traffic. Negative values mean that it isn't known."""

    sent_bytes_per_second: float
    received_bytes_per_second: float

    def share_of(self, link: Link) -> float:
        """Return the busier direction as a share of the link's capacity, 0..1."""
        busiest = max(self.sent_bytes_per_second, self.received_bytes_per_second, 0.0)
        carries = link.goodput_bytes_per_second
        return min(1.0, busiest / carries) if carries > 0.0 else 0.0


UNKNOWN_TRAFFIC = Traffic(-1.0, -1.0)


def traffic_of(cluster_view: ClusterView) -> dict[LinkKey, Traffic]:
    """Return the traffic of every link from the latest sample."""
    sample = cluster_view.sample
    # A sample from before a server was added or removed refers to other links.
    if sample is not None and len(sample.link_sent_bytes_per_second) != len(cluster_view.cluster.links):
        sample = None
    sent = sample.link_sent_bytes_per_second if sample is not None else None
    received = sample.link_received_bytes_per_second if sample is not None else None
    traffic = dict.fromkeys(sorted(cluster_view.cluster.links), UNKNOWN_TRAFFIC)
    for row, key in enumerate(traffic):
        if not is_load_unknown(cluster_view.cluster, key[0]):
            traffic[key] = Traffic(metric_value(sent, row), metric_value(received, row))
    return traffic


def is_link_load_assumed(cluster: Cluster, link: Link) -> bool:
    """Return whether the speed of a link or the traffic of its node's VMs is a stand-in."""
    if rests_on_stand_in(cluster, link, Input.LINK_SPEED):
        return True
    return is_sample_assumed(cluster, cluster.nodes[link.node], Input.NETWORK_LOAD)


def load_text(share: float) -> str:
    """Format the load of a link. A fast link that carries little mustn't pass for an idle one."""
    return "<1 %" if 0 < share < 0.01 else percent(share)
