"""Power saving in words: what it does at this moment, which nodes are off for it, what that has saved."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import LoadWatch
from hvgui.cluster.membership import members
from hvgui.cluster.power_saving import PowerSaving, PowerStep, saved_kilowatt_hours, saved_node_seconds
from hvgui.cluster.units import format_seconds
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import hour_words
from hvgui.gui.model.wording import node_name


def is_of_interest(cluster: Cluster) -> bool:
    """Return whether power optimization is on, or has been."""
    nodes = cluster.nodes.values()
    return cluster.load_watch.saves_power or cluster.power.saved_ns > 0 or any(node.saves_power for node in nodes)


def power_rows(cluster: Cluster, now_ns: int) -> tuple[tuple[str, str], ...]:
    """Return the power optimization rows for the cluster's page."""
    settings = cluster.load_watch.power
    return (
        (tr("Status"), doing(cluster, now_ns)),
        (tr("Turned off by power optimization"), _off(cluster)),
        (tr("Energy saved"), saved_words(cluster, now_ns)),
        (tr("Assumption"), tr("an idle node uses {watts} W", watts=f"{settings.node_watts:g}")),
    )


def doing(cluster: Cluster, now_ns: int) -> str:
    """Describe what power optimization is currently doing."""
    course, settings = cluster.power, cluster.load_watch.power
    if course.step is PowerStep.EMPTYING and course.node is not None:
        return tr("Draining {node} before turning it off", node=node_name(cluster, course.node))
    if course.woken:
        names = ", ".join(node_name(cluster, node) for node in course.woken)
        return tr("Turning on {nodes}", nodes=names)
    if not cluster.load_watch.saves_power:
        return tr("Off")
    if not settings.may_act_at(now_ns):
        return tr("Waiting for the scheduled hours ({hours})", hours=hours_words(settings))
    off = sum(node.saves_power for node in cluster.nodes.values())
    if off >= _most_off(cluster, cluster.load_watch):
        return tr("The maximum number of nodes is off") if off else tr("No node can be turned off")
    return tr("Looking for nodes that aren't needed")


def _most_off(cluster: Cluster, watch: LoadWatch) -> int:
    """Return how many nodes the settings allow to be off at once. Quorum and N-1 capacity may allow fewer."""
    count = len(members(cluster))
    return max(0, count - max(2, watch.power.least_in_service(count)))


def _off(cluster: Cluster) -> str:
    names = [node.name for node in cluster.nodes.values() if node.saves_power]
    return ", ".join(names) or tr("none")


def saved_words(cluster: Cluster, now_ns: int) -> str:
    """Describe the estimated savings and the time on which they are based."""
    nodes = tuple(cluster.nodes.values())
    seconds = saved_node_seconds(cluster.power, nodes, now_ns)
    energy = saved_kilowatt_hours(cluster.load_watch.power, cluster.power, nodes, now_ns)
    return tr("about {energy} kWh (nodes off for {time})", energy=f"{energy:,.2f}", time=format_seconds(seconds))


def hours_words(settings: PowerSaving) -> str:
    """Format the hours as a range."""
    if settings.from_hour is None or settings.until_hour is None:
        return tr("all day")
    return f"{hour_words(settings.from_hour)}-{hour_words(settings.until_hour)}"


def meaning(cluster: Cluster, watch: LoadWatch) -> str:
    """Describe what the settings mean for a cluster of this size."""
    count, most = len(members(cluster)), _most_off(cluster, watch)
    if not most:
        return tr("None of the {count} nodes will be turned off.", count=count)
    return tr(
        "Up to {most} of {count} nodes can be off at the same time, if quorum and N-1 capacity allow it.",
        most=most,
        count=count,
    )
