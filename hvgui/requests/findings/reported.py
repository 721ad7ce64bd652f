"""Findings on the bad states that Windows reported when the cluster was read, and that the lab doesn't simulate."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.requests.findings.parts import CRITICAL, WARNING, key_of, of_cluster, of_node, of_pool, of_vm
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject, Urgency


class _FaultWording(NamedTuple):
    """The texts of a finding. They can name the fault's object and its state."""

    title: str
    consequence: str
    advice: str
    urgency: Urgency = Urgency.NOW


_WORDING = {
    BadState.GUEST_SILENT: _FaultWording(
        "The guest of {name} has stopped answering",
        "Its heartbeat was lost when the cluster was read, so it may hang.",
        "Look at its console, and restart the guest or its heartbeat service.",
    ),
    BadState.GUEST_APPLICATION: _FaultWording(
        "An application in {name} is in a critical state",
        "Its guest reported that when the cluster was read.",
        "Look at the monitored services in the guest.",
    ),
    BadState.VM_WITHOUT_STORAGE: _FaultWording(
        "{name} has lost its storage",
        "Its state was {state} when the cluster was read, so it won't start when it's needed.",
        "Restore its files, or remove the VM.",
    ),
    BadState.ADAPTER_DISCONNECTED: _FaultWording(
        "A network adapter of {name} isn't connected",
        "It has a virtual switch, but had no connection when the cluster was read.",
        "Connect the adapter to its switch again.",
    ),
    BadState.ROLE: _FaultWording(
        "The role {name} isn't online",
        "Its state, or that of a resource, was {state} when the cluster was read.",
        "Find the resource in Failover Cluster Manager, and bring it online.",
    ),
    BadState.REPLICA_BROKER: _FaultWording(
        "{name}, the Hyper-V Replica Broker, isn't online",
        "It was {state} when the cluster was read. Replication stops, at the latest when a VM moves.",
        "Bring the role online in Failover Cluster Manager. If that fails, check its computer account.",
        Urgency.SOON,
    ),
    BadState.CORE_GROUP: _FaultWording(
        "The cluster's core resources aren't all online",
        "Their group was {state} when the cluster was read: the cluster's name, its address or its witness is gone.",
        "Find the resource under Cluster Core Resources in Failover Cluster Manager, and bring it online.",
    ),
    BadState.NODE_DRAIN: _FaultWording(
        "The last drain of {name} has failed",
        "The next one can fail in the same way.",
        "Find the role that couldn't move in the cluster's events.",
        Urgency.IN_MAINTENANCE,
    ),
    BadState.NODE_AVOIDED: _FaultWording(
        "The cluster avoids placing roles on {name}",
        "The simulation uses the node like any other.",
        "Find out why its status is AvoidPlacement.",
        Urgency.ON_FAILURE,
    ),
    BadState.NO_DRAIN_ON_SHUTDOWN: _FaultWording(
        "A node that shuts down isn't drained first",
        "A plain restart of a node interrupts its VMs.",
        "Set the cluster's DrainOnShutdown to 1.",
        Urgency.IN_MAINTENANCE,
    ),
    BadState.POOL: _FaultWording(
        "The storage pool isn't healthy",
        "Its state was {state} when the cluster was read, which its drives don't explain.",
        "Run Get-StoragePool and Get-HealthFault on a node, and don't take out a node until it is healthy.",
    ),
    BadState.VIRTUAL_DISK: _FaultWording(
        "The virtual disk {name} isn't healthy",
        "Its state was {state} when the cluster was read, which its drives don't explain.",
        "Run Get-VirtualDisk and Get-HealthFault on a node, and don't take out a node until it is healthy.",
    ),
    BadState.REPAIR: _FaultWording(
        "A repair of the storage pool has failed",
        "The volume may still lack copies.",
        "Run Get-StorageJob and Get-VirtualDisk on a node, and repair the virtual disk again.",
    ),
}
_RUNNING_VM_STATES = (BadState.GUEST_SILENT, BadState.GUEST_APPLICATION, BadState.ADAPTER_DISCONNECTED)
_UNUSABLE = ("Unhealthy", "Read-only", "No Redundancy", "Detached")
"""States of a pool or a virtual disk that waiting doesn't end."""


def reported_findings(cluster: Cluster, faults: Iterable[ReportedFault]) -> Iterator[HealthFinding]:
    """Return a finding for each fault that is one of these states. `conditions.py` has those that objects share."""
    for fault in faults:
        if fault.kind not in _WORDING:
            continue
        vm = None if fault.vm is None else cluster.vms[fault.vm]
        wording = _WORDING[fault.kind]
        if vm is not None and fault.kind in _RUNNING_VM_STATES and not vm.is_running:
            continue
        name = fault.name if vm is None else vm.name
        yield HealthFinding(
            key_of(fault.kind.finding_kind, name) if name else fault.kind.finding_kind,
            CRITICAL if fault.state in _UNUSABLE else WARNING,
            wording.title.format(name=name),
            wording.consequence.format(state=fault.state),
            (_object_of(cluster, fault),),
            HealthFix(wording.advice),
            wording.urgency,
            int(vm is not None),
        )


def _object_of(cluster: Cluster, fault: ReportedFault) -> HealthObject:
    if fault.vm is not None:
        return of_vm(cluster.vms[fault.vm])
    if fault.kind.is_of_pool and cluster.has_pool:
        return of_pool(cluster)
    return next((of_node(node) for node in cluster.nodes.values() if node.name == fault.name), of_cluster(cluster))
