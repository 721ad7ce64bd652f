"""Describes load balancing and power optimization for the properties of nodes and the cluster."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    LoadWatch,
    PowerSaving,
    PowerStep,
    TipState,
    saved_kilowatt_hours,
    saved_node_seconds,
)
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.measurements.time_ranges import planned_range
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.balancing import dismissed_text, hour_text, move_text, share_text, waiting_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr

Rows = tuple[tuple[str, str], ...]


def load_balancing_sections(cluster_view: ClusterView, node: NodeId) -> tuple[tuple[str, Rows], ...]:
    """Return a section with the node's recommendation, if it has one."""
    cluster = cluster_view.cluster
    tip = cluster.tips.of(node)
    if tip is None:
        return ()
    states = {
        TipState.OPEN: waiting_text(cluster, tip, cluster_view.time_ns),
        TipState.DISMISSED: dismissed_text(cluster.load_watch, tip),
        TipState.UNDER_WAY: tr("In progress"),
    }
    rows = [(tr("Recommendation"), tip.reason), (tr("Recommended migration"), move_text(cluster, tip))]
    if tip.vm is not None:
        after = tr(
            "{source} on this node and {target} on the target node, after {time}",
            source=share_text(tip.source_after),
            target=share_text(tip.target_after),
            time=duration_text(tip.seconds, planned_range(cluster, tip.seconds)),
        )
        rows.append((tr("Expected load"), after))
    rows.append((tr("Recommendation status"), states[tip.state]))
    return ((tr("Load balancing"), tuple(rows)),)


def uses_power_optimization(cluster: Cluster) -> bool:
    """Return whether power optimization is on, or has been."""
    nodes = cluster.nodes.values()
    return cluster.load_watch.saves_power or cluster.power.saved_ns > 0 or any(node.saves_power for node in nodes)


def power_rows(cluster: Cluster, now_ns: int) -> Rows:
    """Return the power optimization rows for the cluster's page."""
    settings = cluster.load_watch.power
    return (
        (tr("Status"), power_activity(cluster, now_ns)),
        (tr("Turned off by power optimization"), _names_of_off_nodes(cluster)),
        (tr("Energy saved"), saved_text(cluster, now_ns)),
        (tr("Assumption"), tr("an idle node uses {watts} W", watts=f"{settings.node_watts:g}")),
    )


def power_activity(cluster: Cluster, now_ns: int) -> str:
    """Describe what power optimization is currently doing."""
    course = cluster.power
    settings = cluster.load_watch.power
    if course.step is PowerStep.EMPTYING and course.node is not None:
        return tr("Draining {node} before turning it off", node=node_name(cluster, course.node))
    if course.woken:
        names = ", ".join(node_name(cluster, node) for node in course.woken)
        return tr("Turning on {nodes}", nodes=names)
    if not cluster.load_watch.saves_power:
        return tr("Off")
    if not settings.may_act_at(now_ns):
        return tr("Waiting for the scheduled hours ({hours})", hours=hours_text(settings))
    off = sum(node.saves_power for node in cluster.nodes.values())
    if off >= _max_off(cluster, cluster.load_watch):
        return tr("The maximum number of nodes is off" if off else "No node can be turned off")
    return tr("Looking for nodes that aren't needed")


def _max_off(cluster: Cluster, watch: LoadWatch) -> int:
    """Return how many nodes the settings allow to be off at once. Quorum and N-1 capacity may allow fewer."""
    count = len(members(cluster))
    return max(0, count - max(2, watch.power.least_in_service(count)))


def _names_of_off_nodes(cluster: Cluster) -> str:
    names = [node.name for node in cluster.nodes.values() if node.saves_power]
    return ", ".join(names) or tr("none")


def saved_text(cluster: Cluster, now_ns: int) -> str:
    """Describe the estimated savings and the time on which they are based."""
    nodes = tuple(cluster.nodes.values())
    seconds = saved_node_seconds(cluster.power, nodes, now_ns)
    energy = saved_kilowatt_hours(cluster.load_watch.power, cluster.power, nodes, now_ns)
    return tr("about {energy} kWh (nodes off for {time})", energy=f"{energy:,.2f}", time=format_seconds(seconds))


def hours_text(settings: PowerSaving) -> str:
    """Format the hours as a range."""
    if settings.from_hour is None or settings.until_hour is None:
        return tr("all day")
    return f"{hour_text(settings.from_hour)}-{hour_text(settings.until_hour)}"


def power_settings_text(cluster: Cluster, watch: LoadWatch) -> str:
    """Describe what the settings mean for a cluster of this size."""
    count = len(members(cluster))
    most = _max_off(cluster, watch)
    if not most:
        return tr("None of the {count} nodes will be turned off.", count=count)
    return tr(
        "Up to {most} of {count} nodes can be off at the same time, if the rest can still sustain a node failure.",
        most=most,
        count=count,
    )
