"""The cure for each way into a cluster that is closed. The collector runs without hvgui, so it has its own words."""

import enum

from hvgui.cluster.records.gaps import AccessBarrier


class ReadTarget(enum.Enum):
    """What hvgui is reading, which decides on the remedy of a failure."""

    CLUSTER = enum.auto()
    """A cluster, or a name that hasn't answered yet."""
    HOST = enum.auto()
    """Another computer, which has no cluster."""
    THIS_COMPUTER = enum.auto()
    """The local computer, read without the network and without signing in, whether it's a host or a node."""


WORKGROUP_CURE = (
    "In a workgroup, UAC takes away the rights of a local administrator who connects over the network. Run hvgui on "
    "the host then, or set its registry value LocalAccountTokenFilterPolicy to 1, which lifts that protection."
)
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
        "enough for that. From another computer, use an account that is a local administrator of the host. "
        f"{WORKGROUP_CURE}"
    ),
    AccessBarrier.NO_RPC: (
        "Allow TCP port 135 and the dynamic RPC ports through the host's firewall, or run hvgui on the host."
    ),
    AccessBarrier.NO_REMOTING: (
        "Allow port 5985 through the host's firewall, and run Enable-PSRemoting there. Or run hvgui on the host."
    ),
    AccessBarrier.UNTRUSTED: "Enter a name instead of an IP address. Outside the host's domain, run hvgui on the host.",
}
_CURES_FOR_THIS_COMPUTER = {
    **dict.fromkeys(
        AccessBarrier,
        "Check this computer's load, and that its service Windows Management Instrumentation is running and responds.",
    ),
    AccessBarrier.DENIED: (
        "Start hvgui with Run as administrator, because the group Hyper-V Administrators may not be enough for that."
    ),
}
_CURES_BY_TARGET = {
    ReadTarget.CLUSTER: CURES,
    ReadTarget.HOST: _CURES_FOR_HOST,
    ReadTarget.THIS_COMPUTER: _CURES_FOR_THIS_COMPUTER,
}


def cure_of(barrier: AccessBarrier, target: ReadTarget) -> str:
    """Return the cure of a barrier before a cluster, a host without one, or this computer."""
    return _CURES_BY_TARGET[target][barrier]


def remote_target(*, is_standalone: bool) -> ReadTarget:
    """Return the target of a reading that may have been made on any computer."""
    return ReadTarget.HOST if is_standalone else ReadTarget.CLUSTER
