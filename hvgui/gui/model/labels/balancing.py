"""Describes load balancing: its settings, the state of recommendations, and overloaded resources."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    PATIENCE,
    BalancerLevel,
    BalancerMode,
    LoadWatch,
    Tip,
    TipState,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.results.rating import Rating
from hvgui.gui.style.translate import counted, tr

MODES = {
    WatchMode.OFF: ("Off", "Loads aren't monitored."),
    WatchMode.MANUAL: (
        "Recommend moves",
        "Creates recommendations for overloaded nodes, which you can implement or dismiss.",
    ),
    WatchMode.AUTOMATIC: ("Move VMs", "Implements the recommendations by itself."),
}
BALANCER_MODES = {
    BalancerMode.OFF: "Off",
    BalancerMode.ON_JOIN: "When a node joins",
    BalancerMode.ALWAYS: "When a node joins, and every 30 minutes",
}
BALANCER_LEVELS = {
    BalancerLevel.LOW: "Low: nodes above 80 %",
    BalancerLevel.MEDIUM: "Medium: nodes above 70 %",
    BalancerLevel.HIGH: "High: nodes 5 % above the average",
}
RESOURCES = {
    WatchedResource.PROCESSORS: "Processors",
    WatchedResource.MEMORY: "Memory",
    WatchedResource.DISK: "Disk",
    WatchedResource.NETWORK: "Network",
}
LEVELS = {1: "very conservative", 2: "conservative", 3: "balanced", 4: "aggressive", 5: "very aggressive"}
"""Names of the aggressiveness levels. `patience_text` describes their effect."""
OVERLOADED_ICON = ("flame", Rating.WARNING)


def share_text(share: float) -> str:
    """Format a share as `91 %`."""
    return f"{share * 100:.0f} %"


def span_text(seconds: float) -> str:
    """Format a number of seconds: `45 s`, `5 min`, `1 h 30 min`."""
    minutes, remaining_seconds = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    amounts = ((hours, "h"), (minutes, "min"), (remaining_seconds, "s"))
    return " ".join(f"{amount} {unit}" for amount, unit in amounts if amount) or "0 s"


def hour_text(hour: float) -> str:
    """Format an hour of the lab's day as `06:30`."""
    minutes = round(hour * 60) % (24 * 60)
    return f"{minutes // 60:02d}:{minutes % 60:02d}"


def quiet_text(watch: LoadWatch) -> str:
    """Return the hours in which VMs are migrated automatically, or an empty string for all hours."""
    if watch.quiet_from_hour is None or watch.quiet_until_hour is None:
        return ""
    return tr(
        "between {begin} and {end}", begin=hour_text(watch.quiet_from_hour), end=hour_text(watch.quiet_until_hour)
    )


def level_text(level: int) -> str:
    """Return an aggressiveness level with its name: `3 (balanced)`."""
    return f"{level} ({tr(LEVELS[level])})" if level in LEVELS else str(level)


def patience_text(watch: LoadWatch) -> str:
    """Describe the effect of an aggressiveness level with these settings."""
    patience = PATIENCE.get(watch.aggressiveness)
    if patience is None:
        return ""
    return tr(
        "Creates a recommendation when the average load has exceeded its limit for {span}. A VM is only moved to "
        "a node that stays {margin} below every limit.",
        span=span_text(patience.samples * watch.sample_seconds),
        margin=share_text(patience.margin),
    )


def open_tips(cluster: Cluster) -> tuple[Tip, ...]:
    """Return the recommendations that are open or being implemented."""
    return tuple(tip for tip in cluster.tips.all if tip.state is not TipState.DISMISSED)


def badge_text(cluster: Cluster) -> str:
    """Return `2 recommendations`, or an empty string if there are none."""
    number = len(open_tips(cluster))
    if number:
        return counted(number, "{count} recommendation", "{count} recommendations")
    return ""


def move_text(cluster: Cluster, tip: Tip) -> str:
    """Describe the move that a recommendation proposes."""
    vm = cluster.vms.get(tip.vm) if tip.vm is not None else None
    source = cluster.nodes.get(tip.node)
    target = cluster.nodes.get(tip.target) if tip.target is not None else None
    if vm is None or source is None or target is None:
        return tr("Moving a single VM wouldn't solve this. Add a node, shut down VMs on this node, or raise the limit.")
    return tr("Live migrate {vm} from {source} to {target}", vm=vm.name, source=source.name, target=target.name)


def waiting_text(cluster: Cluster, tip: Tip, time_ns: int) -> str:
    """Describe what happens to an open recommendation without user action."""
    watch = cluster.load_watch
    if watch.mode is not WatchMode.AUTOMATIC or tip.vm is None:
        return tr("The move waits for you")
    if watch.acts_at(time_ns):
        return tr("Will be implemented as soon as no other migration involves either node")
    return tr("Waiting for the migration hours, which begin at {hour}", hour=hour_text(watch.quiet_from_hour or 0.0))


def dismissed_text(watch: LoadWatch, tip: Tip) -> str:
    """Describe how long a dismissed recommendation stays hidden."""
    ease = share_text(max(0.0, tip.limit - watch.hysteresis))
    return tr("Dismissed until the average load falls below {ease}", ease=ease)
