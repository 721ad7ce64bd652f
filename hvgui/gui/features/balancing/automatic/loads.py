"""The loads that the page shows: a lab's without those that are made up, or the readings of a followed cluster."""

from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import EVERY_SECONDS, WatchedResource
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.load_trace import LoadSeries, LoadTrace
from hvgui.cluster.results.metrics import RESOURCE_ROW
from hvgui.cluster.rules.balancers import balances_itself
from hvgui.cluster.rules.knowledge.assumed_figures import CPU_USAGE, MEMORY_IN_USE, rests_on_stand_in
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.history import history_of
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_INPUTS = {
    WatchedResource.PROCESSORS: CPU_USAGE,
    WatchedResource.MEMORY: (*MEMORY_IN_USE, Input.MEMORY_DEMAND),
    WatchedResource.DISK: (Input.DISK_LOAD,),
    WatchedResource.NETWORK: (Input.NETWORK_LOAD,),
}
_MEASURES = {
    WatchedResource.PROCESSORS: "Processor time that the guests ask for",
    WatchedResource.MEMORY: "Memory that the guests demand, of the node's memory for VMs",
    WatchedResource.DISK: "The guests' disk traffic, of what the node's storage paths carry",
    WatchedResource.NETWORK: "The guests' network traffic, of what the node's links carry",
}
_READINGS = {
    WatchedResource.PROCESSORS: "CPU usage, as measured",
    WatchedResource.MEMORY: "Memory in use, as measured, of all that is installed",
}


def measure_text(cluster: Cluster, resource: WatchedResource, *, is_followed: bool) -> str:
    """Return what the curves of a resource are."""
    if is_followed:
        return tr(_READINGS.get(resource, ""))
    if resource is WatchedResource.MEMORY and balances_itself(cluster):
        return tr("Memory that is assigned, of the node's memory for VMs")
    if resource is not WatchedResource.PROCESSORS and balances_itself(cluster):
        return tr("{measure}. The cluster's balancer ignores it.", measure=tr(_MEASURES[resource]))
    return tr(_MEASURES[resource])


def leave_out_guesses(cluster: Cluster, trace: LoadTrace) -> None:
    """Erase the loads of an imported cluster that rest on a stand-in."""
    inputs = dict(_INPUTS)
    if balances_itself(cluster):
        inputs[WatchedResource.MEMORY] = MEMORY_IN_USE
    for resource, row in RESOURCE_ROW.items():
        for node in cluster.nodes.values():
            if rests_on_stand_in(cluster, node, *inputs[resource]):
                for series in (trace.loads, trace.judged):
                    series.shares[:, row, node.id : node.id + 1] = np.nan


def trace_of_readings(bridge: Bridge) -> LoadTrace:
    """Return the measured loads. Readings don't tell what a real balancer has judged, or why a VM has moved."""
    cluster = bridge.cluster
    now_seconds = in_seconds(bridge.time_ns)
    readings = {node: history_of(bridge).node_series(node, now_seconds - EVERY_SECONDS) for node in cluster.nodes}
    seconds = np.unique(np.concatenate([np.empty(0), *(columns[0] for columns in readings.values())]))
    if not len(seconds):
        seconds = np.array([now_seconds])
    shares = np.full((len(seconds), len(RESOURCE_ROW), max(cluster.nodes, default=0) + 1), np.nan)
    for node_id, (times, cpu_shares, memory_bytes, *_) in readings.items():
        node = cluster.nodes[node_id]
        moments = np.searchsorted(seconds, times)
        shares[moments, RESOURCE_ROW[WatchedResource.PROCESSORS], node_id] = cpu_shares
        if not rests_on_stand_in(cluster, node, Input.NODE_MEMORY):
            shares[moments, RESOURCE_ROW[WatchedResource.MEMORY], node_id] = memory_bytes / node.memory_bytes
    not_judged = LoadSeries(seconds[-1:], np.full_like(shares[-1:], np.nan))
    return LoadTrace(LoadSeries(seconds, shares), not_judged, np.full(len(RESOURCE_ROW), np.nan), {})
