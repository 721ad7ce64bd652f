"""Warns of live migrations on a route where the last moves of several VMs were slow or failed."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.measurements.route_migration_history import BadRouteHistory, find_bad_record, has_bad_records
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.core.problems import Problem, warning

BAD_ROUTE = "bad-route"
_CAUSES_ON_NODES = (BadState.CLOCK, BadState.VM_RIGHTS, BadState.NO_MIGRATION_LISTENER)
"""The faults of a node that make live migrations fail, and that have a warning of their own."""
_CHECK = "Check the migration network, and the drivers and logs of the nodes"


def route_warnings(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Warn of the bad record that the route of one live migration has."""
    record = find_bad_record(cluster, vm.owner, to)
    if record is not None and not _has_other_warning(cluster, record, (vm,)):
        text = f"{record.describe(cluster)}."
        yield warning(BAD_ROUTE, text, f"{_CHECK}, or select another node.", subject=vm.name)


def mass_route_warnings(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Warn of the first route with a bad record that the cluster may choose for these VMs, as in a drain."""
    if not has_bad_records(cluster):
        return
    for source in dict.fromkeys(vm.owner for vm in vms):
        for target in targets:
            record = find_bad_record(cluster, source, target)
            if record is not None and not _has_other_warning(cluster, record, vms):
                text = f"{record.describe(cluster)}. The cluster doesn't avoid that route."
                yield warning(
                    BAD_ROUTE,
                    text,
                    f"{_CHECK}, or migrate important VMs yourself first.",
                    subject=cluster.nodes[source].name,
                )
                return


def _has_other_warning(cluster: Cluster, record: BadRouteHistory, vms: Sequence[VirtualMachine]) -> bool:
    """Return whether a finding already warns these VMs of the same failures, or of their cause."""
    if not record.has_only_failures:
        return False
    failed_vms = record.vms.intersection(vm.id for vm in vms)
    if not failed_vms.isdisjoint(vms_with(cluster, BadState.MIGRATION_FAILED)):
        return True
    return has_known_cause(cluster, record)


def has_known_cause(cluster: Cluster, record: BadRouteHistory) -> bool:
    """Return whether a finding on one of a record's nodes explains all its bad moves."""
    if not record.has_only_failures:
        return False
    node_names = {cluster.nodes[node].name for node in record.route if node is not None}
    return any(fault.kind in _CAUSES_ON_NODES and fault.name in node_names for fault in cluster.gaps.faults)
