"""What the links carry now, for the network map and the lists."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.records.network import Link
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.states import metric_value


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
        key: Traffic(metric_value(sent, row), metric_value(received, row))
        for row, key in enumerate(sorted(cluster_view.cluster.links))
    }
