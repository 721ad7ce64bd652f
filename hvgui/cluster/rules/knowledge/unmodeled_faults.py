"""Known faults that the simulation doesn't model, as gaps that make verdicts unknown.

Which faults do that, and on which questions, is declared in Health's catalogue.
"""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.gaps import BadState, FactGap, GapCause, ReportedFault, Topic
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.vms import ReadFault, VirtualMachine
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, is_harmless, is_looked_for, still_applies
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.self_hosted_shares import is_share_inside, node_with_share
from hvgui.cluster.rules.vms.protection import MAX_CHAIN_LINKS, chain_links
from hvgui.cluster.values.ids import NodeId, VmId

SHARE_INSIDE = BadState.SHARE_INSIDE.finding_kind
UNEXPLAINED_STATE = "vms-unavailable"
FAULT_TOPICS = (Topic.NODE_FAULT, Topic.VM_FAULT, Topic.WITNESS_FAULT, Topic.PARTITION)
"""The topics whose gaps follow from faults. Those faults already have findings of their own."""


def node_fault_doubts(cluster: Cluster) -> Iterator[FactGap]:
    """Yield a gap for each kind of fault that may keep VMs from working on some nodes."""
    nodes_by_kind: dict[str, set[NodeId]] = {}
    ids = {node.name: node.id for node in cluster.nodes.values()}
    for fault in _doubtful_faults(cluster):
        if fault.vm is None and fault.name in ids:
            nodes_by_kind.setdefault(fault.kind.finding_kind, set()).add(ids[fault.name])
    if cluster.gaps.is_recorded:
        nodes_by_kind["validate:system.system-drive"] = with_other_system_drive(cluster)
    for kind, nodes in nodes_by_kind.items():
        if nodes and is_looked_for(cluster, kind):
            yield FactGap(Topic.NODE_FAULT, GapCause.MISSING, tuple(sorted(nodes)), finding_kind=kind)
    if _has_unlocated_partition(cluster):
        yield FactGap(Topic.PARTITION, GapCause.MISSING)


def vm_fault_doubts(cluster: Cluster) -> Iterator[FactGap]:
    """Yield a gap for each kind of fault that may keep some VMs from starting again."""
    vms_by_kind: dict[str, set[VmId]] = {SHARE_INSIDE: set(files_on_inner_shares(cluster))}
    for fault in _doubtful_faults(cluster):
        if fault.vm is not None:
            vms_by_kind.setdefault(fault.kind.finding_kind, set()).add(fault.vm)
    if cluster.gaps.is_recorded:
        for vm in cluster.vms.values():
            if vm.read_fault is ReadFault.CRITICAL:
                vms_by_kind.setdefault(UNEXPLAINED_STATE, set()).add(vm.id)
            has_failed_checkpoint = vm.protection.failed_checkpoint_age_seconds is not None
            if vm.dvd is not None or vm.snapshots or vm.protection.chains or has_failed_checkpoint:
                for kind in _faults_of_files(vm):
                    vms_by_kind.setdefault(kind, set()).add(vm.id)
    for kind, vms in vms_by_kind.items():
        if vms and is_looked_for(cluster, kind):
            yield FactGap(Topic.VM_FAULT, GapCause.MISSING, vms=tuple(sorted(vms)), finding_kind=kind)


def files_on_inner_shares(cluster: Cluster) -> dict[VmId, str]:
    """Return a path for each VM that needs a file share that the cluster itself serves.

    Disks on the share of one particular node are left out, because their loss is simulated.
    """
    paths: dict[VmId, str] = {}
    for fault in faults_of(cluster, BadState.SHARE_INSIDE):
        if fault.vm is not None and fault.vm in cluster.vms:
            paths[fault.vm] = fault.part
    for volume in cluster.volumes.values():
        if volume.share and is_share_inside(cluster, volume.share) and node_with_share(cluster, volume.share) is None:
            paths.update(dict.fromkeys(vms_needing_volume(cluster, volume.id), volume.share))
    for vm in [vm for vm in cluster.vms.values() if vm.dvd is not None]:
        for disc in vm.discs:
            if is_share_inside(cluster, disc.path):
                paths[vm.id] = disc.path
    return paths


def _doubtful_faults(cluster: Cluster) -> Sequence[ReportedFault]:
    """Return the reported faults that make a verdict unknown. A team that still has a link doesn't."""
    doubtful = (fault for fault in cluster.gaps.faults if CHECK_OF_KIND[fault.kind.finding_kind].doubt)
    return [fault for fault in doubtful if not is_harmless(fault) and still_applies(cluster, fault)]


def _faults_of_files(vm: VirtualMachine) -> Iterator[str]:
    if any(disc.is_missing for disc in vm.discs):
        yield "missing-iso"
    if vm.protection.failed_checkpoint_age_seconds is not None:
        yield "checkpoint-failed"
    if chain_links(vm) > MAX_CHAIN_LINKS:
        yield "leftover-files"


@remembered
def with_other_system_drive(cluster: Cluster) -> set[NodeId]:
    """Return the nodes whose system drive is known to have another letter than that of most nodes."""
    letters = {node.id: node.system_drive.upper() for node in cluster.member_nodes}
    for gap in cluster.gaps.gaps:
        if gap.topic in (Topic.SYSTEM_DRIVES, Topic.NODE):  # Their letters are only assumed.
            letters = {node: letter for node, letter in letters.items() if node not in gap.nodes}
    usual = max(letters.values(), key=list(letters.values()).count, default="")
    return {node for node, letter in letters.items() if letter != usual}


def _has_unlocated_partition(cluster: Cluster) -> bool:
    """Return whether Windows reports a partitioned network that matters, without saying which nodes it separates.

    A network without clients doesn't matter while another network works.
    """
    used = cluster.used_networks
    partitioned = [network for network in used if network.is_reported_partitioned and not network.partition]
    if any(network.role is NetworkRole.CLUSTER_AND_CLIENT for network in partitioned):
        return True
    return bool(partitioned) and len(partitioned) == len(used)
