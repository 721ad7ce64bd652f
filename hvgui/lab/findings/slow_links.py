"""Says which nodes are behind the slow links that Validate has found, and what that costs."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SLOW_LINK, Link
from hvgui.cluster.results.validation import ValidationFinding
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.lab.validation.causes import carries_migrations, carries_pool_traffic, links_of
from hvgui.requests.findings.parts import about, of_node
from hvgui.requests.health.report import HealthFinding, HealthFix


def with_cost_of_slow_link(
    cluster: Cluster, finding: HealthFinding, troubles: Sequence[ValidationFinding]
) -> HealthFinding:
    """Return the finding on Validate's troubles with link speeds, reworded to be about the slowest links."""
    slow = [link for trouble in troubles for link in links_of(cluster, trouble)]
    worst = min(slow, key=lambda link: (not carries_migrations(cluster, link), link.bytes_per_second))
    network = cluster.networks[worst.network]
    speed = worst.bytes_per_second
    slowest = [link for link in slow if (link.network, link.bytes_per_second) == (network.id, speed)]
    fastest = max(SLOW_LINK, *(link.bytes_per_second for link in cluster.links.values() if link.network == network.id))
    nodes = [cluster.nodes[link.node] for link in slowest]
    names = list_names([node.name for node in nodes], 2)
    title = f"{names} {plural(len(nodes), 'is', 'are')} connected to {network.name} at only {format_link_speed(speed)}"
    if others := len(slow) - len(slowest):
        title += f" (and {others:,} more)"
    factor = round(fastest / speed, 1)
    cost = f"Transfers over it take up to {factor:,g} times as long as at {format_link_speed(fastest)}."
    if migrating := [link for link in slowest if carries_migrations(cluster, link)]:
        cost = _drain_cost_sentence(
            cluster, max(migrating, key=lambda link: cluster.assigned_bytes_on(link.node)), fastest
        )
    is_of_pool = any(carries_pool_traffic(cluster, link) for link in slow)
    if is_of_pool:
        cost += " The pool's writes and repairs are slower too."
    return replace(
        finding,
        title=title,
        consequence=cost,
        objects=tuple(dict.fromkeys((*map(of_node, nodes), *finding.objects))),
        fix=HealthFix(f"Check the cable, the switch port and the adapter of {names}, or use a faster adapter."),
        explains=("slow-storage-network",) if is_of_pool else (),
    )


def _drain_cost_sentence(cluster: Cluster, link: Link, fast_bytes_per_second: float) -> str:
    memory_bytes = cluster.assigned_bytes_on(link.node)
    slow_time = about(memory_bytes / link.bytes_per_second)
    fast_time = about(memory_bytes / fast_bytes_per_second)
    return (
        f"To drain {cluster.nodes[link.node].name}, the link needs {slow_time} for {format_bytes(memory_bytes)} of "
        f"uncompressed memory, instead of {fast_time} at {format_link_speed(fast_bytes_per_second)}."
    )
