"""Looks up the faults that were read from a real cluster. Thousands of VMs can have one, and plans ask for each."""

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.values.ids import VmId


@remembered
def faults_of(cluster: Cluster, kind: BadState) -> list[ReportedFault]:
    """Return the faults of one kind, even those whose object is gone."""
    return [fault for fault in cluster.gaps.faults if fault.kind is kind]


@remembered
def vms_with(cluster: Cluster, kind: BadState) -> frozenset[VmId]:
    """Return the VMs with a fault of one kind, even those that are gone."""
    return frozenset(fault.vm for fault in faults_of(cluster, kind) if fault.vm is not None)


def is_of_ended_boot(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether a fault is what a heartbeat has said of a guest that has been stopped since."""
    is_from_heartbeat = fault.kind in (BadState.GUEST_SILENT, BadState.GUEST_APPLICATION)
    return is_from_heartbeat and fault.vm is not None and not cluster.vms[fault.vm].is_running_as_read
