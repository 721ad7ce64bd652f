"""The drain with which a script begins before it stops a Cluster service, and the resume when the node is back.

Stopping the service of a volume's coordinator without a drain can block the volume for minutes, and restart its VMs
(Microsoft's support, on Windows Server 2019). The lab's node leaves and joins without a pause that lasts, so the real
one has to be resumed.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.nodes.drain_checks import still_there
from hvgui.requests.core.powershell import get, indented, is_2012, on_node, steps, stop_if
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name
from hvgui.requests.nodes.pause_and_drain import VM_RESOURCES, drain_refusals

_JOIN_MINUTES = 30
"""How long a script waits for a node to join the cluster."""


def drains_before_stop(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a script drains a node before it stops its Cluster service."""
    if node not in cluster.nodes or _is_drained(cluster, node):
        return False
    return is_2012(cluster) and not drain_refusals(cluster, node)


def pauses_before_stop(cluster: Cluster, node: NodeId) -> bool:
    """Return whether that drain pauses a node that wasn't paused before."""
    return cluster.nodes[node].state is NodeState.UP and drains_before_stop(cluster, node)


def no_drain_warnings(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    """Warn if the Cluster service of a node has to stop without a drain."""
    if _is_drained(cluster, node) or drains_before_stop(cluster, node):
        return
    name = node_name(cluster, node)
    coordinates = _coordinates_volumes(cluster, node)
    if is_2012(cluster):
        refusal = drain_refusals(cluster, node)[0]
        reason = refusal.message
        remedy = refusal.remedy
    elif coordinates or still_there(cluster, node):
        reason = f"Windows Server {cluster.profile.title} can't drain a node."
        remedy = "Move its virtual machines and volumes to other nodes first."
    else:
        return
    risk = ", which can block the volumes that it coordinates" if coordinates and _has_others(cluster, node) else ""
    yield warning("no-drain", f"{name} leaves the cluster without a drain{risk}. {reason}", remedy, subject=name)


def stop_service_commands(cluster: Cluster, node: NodeId) -> str:
    """Return the commands that stop a Cluster service, after a drain if one is allowed. It's never forced."""
    if cluster.is_standalone:
        return ""
    stop = on_node(cluster, "Stop-ClusterNode", node)
    if drains_before_stop(cluster, node):
        return steps(_drain_commands(cluster, node), _stop_if_vms_are_left(cluster, node), stop)
    if node in cluster.nodes and _is_drained(cluster, node):
        return steps(_stop_if_vms_are_left(cluster, node), stop)
    return stop


def resume_commands(cluster: Cluster, node: NodeId) -> str:
    """Return the commands that resume a node once it has joined, if it was only paused for its stop."""
    if node not in cluster.nodes or not cluster.nodes[node].was_paused_for_stop:
        return ""
    name = node_name(cluster, node)
    late = f"{name} hasn't joined the cluster after {_JOIN_MINUTES} minutes. Resume it when it has."
    return steps(
        f"$end = (Get-Date).AddMinutes({_JOIN_MINUTES})",
        f"while ('Up', 'Paused' -notcontains {_property(cluster, node, 'State')}) {{",
        *indented(stop_if("(Get-Date) -gt $end", late), "Start-Sleep -Seconds 5"),
        "}",
        _resume_if_paused(cluster, node),
    )


def _drain_commands(cluster: Cluster, node: NodeId) -> str:
    # Only a node that is up can be drained.
    is_paused = cluster.nodes[node].state is NodeState.PAUSED
    # Through a remote session, the status arrives as a number.
    is_incomplete = f"'InProgress', '1', 'Failed', '3' -contains {_property(cluster, node, 'DrainStatus')}"
    failure = f"The drain of {node_name(cluster, node)} hasn't succeeded, so the node wasn't stopped."
    return steps(
        _resume_if_paused(cluster, node) if is_paused else "",
        on_node(cluster, "Suspend-ClusterNode", node, "-Drain -Wait"),
        stop_if(is_incomplete, failure),
    )


def _stop_if_vms_are_left(cluster: Cluster, node: NodeId) -> str:
    name = node_name(cluster, node)
    is_running = "Where-Object { 'Offline', 'Failed' -notcontains \"$($_.State)\" }"
    left = f"{get('Get-ClusterNode', name)} | {VM_RESOURCES} | {is_running}"
    return stop_if(left, f"Virtual machines still run on {name}, so it wasn't stopped. Move them, or shut them down.")


def _resume_if_paused(cluster: Cluster, node: NodeId) -> str:
    resume = on_node(cluster, "Resume-ClusterNode", node, "-Failback NoFailback")
    return f"if ({_property(cluster, node, 'State')} -eq 'Paused') {{ {resume} }}"


def _property(cluster: Cluster, node: NodeId, name: str) -> str:
    """Return the expression for a property of a node, as text."""
    return f"[string] ({get('Get-ClusterNode', node_name(cluster, node))}).{name}"


def _is_drained(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node is paused, and has nothing left that a drain would move."""
    if cluster.nodes[node].state is not NodeState.PAUSED:
        return False
    return not still_there(cluster, node) and not _coordinates_volumes(cluster, node)


def _coordinates_volumes(cluster: Cluster, node: NodeId) -> bool:
    in_use = (volume for volume in cluster.volumes.values() if volume.state is not VolumeState.OFFLINE)
    return any(volume.coordinator == node and not volume.share for volume in in_use)


def _has_others(cluster: Cluster, node: NodeId) -> bool:
    return any(other.is_up and other.id != node for other in cluster.nodes.values())
