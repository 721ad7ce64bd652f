"""The cure for each way into a cluster that is closed. The collector runs without hvgui, so it has its own words."""

from __future__ import annotations

from hvgui.cluster.records.gaps import AccessBarrier

CURES = {
    AccessBarrier.DENIED: (
        "Use an account that is a local administrator on all nodes. To sign in with a second account, start hvgui with "
        "runas /netonly, which hasn't been tried on Windows yet. On a node, start it with Run as administrator."
    ),
    AccessBarrier.NO_RPC: (
        "Allow TCP port 135 and the dynamic RPC ports through the firewall of each node, or run hvgui on a node."
    ),
    AccessBarrier.NO_REMOTING: (
        "Allow port 5985 through the firewall of each node, and run Enable-PSRemoting there. Or run hvgui on a node."
    ),
    AccessBarrier.UNTRUSTED: (
        "Enter a name instead of an IP address. Outside the cluster's domain, run hvgui on a node. Or add the names "
        "of the cluster and its nodes to TrustedHosts on this computer, and start hvgui with runas /netonly, which "
        "hasn't been tried on Windows yet."
    ),
}
_CURES_FOR_HOST = {
    # The group isn't known to cover counters, logs or remote access.
    AccessBarrier.DENIED: (
        "On the host, start hvgui with Run as administrator, because the group Hyper-V Administrators may not be "
        "enough for that. From another computer, use an account that is a local administrator of the host."
    ),
    AccessBarrier.NO_RPC: (
        "Allow TCP port 135 and the dynamic RPC ports through the host's firewall, or run hvgui on the host."
    ),
    AccessBarrier.NO_REMOTING: (
        "Allow port 5985 through the host's firewall, and run Enable-PSRemoting there. Or run hvgui on the host."
    ),
    AccessBarrier.UNTRUSTED: "Enter a name instead of an IP address. Outside the host's domain, run hvgui on the host.",
}


def cure_of(barrier: AccessBarrier, *, is_standalone: bool) -> str:
    """Return the cure of a barrier before a cluster, or before a host without one."""
    return _CURES_FOR_HOST[barrier] if is_standalone else CURES[barrier]
