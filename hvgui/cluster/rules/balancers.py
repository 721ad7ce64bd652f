"""Says which of the two balancers of `records/balancing.py` acts."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerMode, WatchMode

MOVED_BY_CLUSTER = "vm-balanced"
MOVED_FOR_TIP = "tip-carried-out"
"""The codes of the events with which their moves begin."""


def has_own_balancing(cluster: Cluster) -> bool:
    """Return whether the VM load balancing of Windows Server is turned on."""
    return cluster.profile.features.auto_balancing and cluster.auto_balancer.mode is not BalancerMode.OFF


def balances_itself(cluster: Cluster) -> bool:
    """Return whether that also acts. It makes way for the load watch."""
    return cluster.load_watch.mode is WatchMode.OFF and has_own_balancing(cluster)
