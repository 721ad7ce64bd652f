"""Findings on links over which the guests want to send more than fits."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.network.guest_links import find_overloaded_links
from hvgui.cluster.values.units import format_rate
from hvgui.requests.findings.parts import WARNING, key_of, of_network, of_node, of_vm
from hvgui.requests.health.report import HealthFinding, HealthFix


def full_link_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Yield a finding for each overloaded link. Its VMs are its subjects, so a job that adds one makes it graver."""
    for link, senders, peak_bytes_per_second in find_overloaded_links(cluster):
        node = cluster.nodes[link.node]
        network = cluster.networks[link.network]
        wanted = format_rate(peak_bytes_per_second)
        carried = format_rate(link.goodput_bytes_per_second)
        advice = cluster.wording("Move a busy VM to another node, or use a faster link.", on_host="Use a faster link.")
        yield HealthFinding(
            key_of("full-link", f"{node.name} {network.name}"),
            WARNING,
            f"The link of {node.name} to {network.name} is overloaded",
            f"Its VMs need up to {wanted}, and it carries {carried}, so their clients wait.",
            (*map(of_vm, senders), of_node(node), of_network(network)),
            HealthFix(advice),
            Urgency.NOW,
            len(senders),
        )
