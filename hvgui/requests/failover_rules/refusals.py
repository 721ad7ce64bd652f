"""The checks that decide whether a node can host a failed VM. `reasons.py` has their codes and words."""

from collections.abc import Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import lacking_switches
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.storage.written_images import changed_image
from hvgui.cluster.rules.vms.dynamic_memory import promised_bytes
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.checks.migration.host_rules import affinity_conflict, gpu_problems, rule_problems
from hvgui.requests.checks.migration.migration_checks import neighbours, own_luns, storage_problems
from hvgui.requests.checks.migration.processor_checks import saved_memory_problems
from hvgui.requests.checks.vms.start_checks import dvd_problems, joint_reserve_problems, lacks_vcpus
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover_rules.reasons import NodeRefusal, RefusalCode

_BY_PROBLEM_CODE = {
    "anti-affinity-conflict": RefusalCode.ANTI_AFFINITY,
    "no-slat": RefusalCode.NO_SLAT,
    "vm-version": RefusalCode.VM_VERSION,
    "no-gpu": RefusalCode.NO_GPU,
    "no-tpm-certificates": RefusalCode.NO_TPM_CERTIFICATES,
    "no-virtual-san": RefusalCode.NO_VIRTUAL_SAN,
    "bound-device": RefusalCode.BOUND_DEVICE,
    "too-few-processors": RefusalCode.TOO_FEW_PROCESSORS,
}
Ties = tuple[tuple[str, NodeId], ...]
"""VMs by name, and the nodes that they keep a shared LUN on."""


def refusal_of(
    cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId, could_give_bytes: int = 0
) -> NodeRefusal | None:
    """Return why a node can't host VMs. None: it can. `could_give_bytes`: memory that its other VMs would release."""
    return (
        refusal_before_capacity(cluster, group, node, ties_of(cluster, group))
        or capacity_refusal(cluster, group, node, could_give_bytes, lacking_bytes(cluster, group, node))
        or refusal_after_capacity(cluster, group, node)
    )


def refusal_before_capacity(
    cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId, ties: Ties
) -> NodeRefusal | None:
    """Return the first of the refusals that are named rather than a lack of capacity."""
    at_home = group[0].owner == node and all(vm.owner == node for vm in group)
    return (
        why_not_taking(cluster.nodes[node], at_home=at_home)
        or _owner_refusal(group, node)
        or _shared_lun_refusal(ties, node)
        or _switch_refusal(cluster, group, node)
        or _file_refusal(group, node)
        or _rule_refusal(cluster, group, node)
    )


def refusal_at_home(cluster: Cluster, vm: VirtualMachine, could_give_bytes: int) -> NodeRefusal | None:
    """Return why a VM that isn't clustered can't start on its own node. The state of the cluster doesn't matter."""
    group = (vm,)
    node = vm.owner
    reason = (
        _shared_lun_refusal(ties_of(cluster, group), node)
        or _rule_refusal(cluster, group, node)
        or capacity_refusal(cluster, group, node, could_give_bytes, lacking_bytes(cluster, group, node))
    )
    if reason is not None:
        return reason
    is_reached = all(disk_access(cluster, node, disk).is_there for disk in needed_files(cluster, vm))
    if not is_reached or changed_image(cluster, vm):
        return NodeRefusal(RefusalCode.NO_DISKS)
    if dvd_problems(cluster, vm, node):
        return NodeRefusal(RefusalCode.LOCAL_FILE, "ISO image")
    return _file_refusal(group, node) or _switch_refusal(cluster, group, node)


def why_not_taking(node: Node, *, at_home: bool) -> NodeRefusal | None:
    """Return why a node doesn't accept any VMs. A paused node still starts its own VMs."""
    if not node.is_member:
        return NodeRefusal(RefusalCode.NOT_A_MEMBER)
    if node.drain is not DrainState.NONE:
        return NodeRefusal(RefusalCode.DRAINING)
    if not node.is_up or (node.state is NodeState.PAUSED and not at_home):
        is_saving = node.saves_power and not node.is_up
        if is_saving:
            return NodeRefusal(RefusalCode.SAVES_POWER)
        return NodeRefusal(RefusalCode.NODE_STATE, state=node.state)
    if node.service is ServiceState.RUNNING:
        return None
    return NodeRefusal(RefusalCode.SERVICE_HANGS)


def ties_of(cluster: Cluster, group: Sequence[VirtualMachine]) -> Ties:
    """Return the VMs that share a LUN with the group and are running or on their way, with their nodes."""
    if len(group) == 1 and not own_luns(cluster, group[0]):
        return ()
    ids = {vm.id for vm in group}
    others: dict[VmId, VirtualMachine] = {}
    for vm in group:
        # A rule may keep VMs of several LUNs together. Those of one LUN have the same neighbours.
        if vm.id not in others:
            others.update((other.id, other) for other in neighbours(cluster, vm))
    ties: list[tuple[str, NodeId]] = []
    for other in others.values():
        if other.id not in ids and (other.state.holds_memory or other.task is not None):
            place = cluster.tasks[other.task].target if other.task in cluster.tasks else other.owner
            ties.append((other.name, place))
    return tuple(ties)


# The checks below are loops, because they run for each failed VM, and a generator takes longer than most of them.


def _owner_refusal(group: Sequence[VirtualMachine], node: NodeId) -> NodeRefusal | None:
    for vm in group:
        if vm.possible_owners is not None and node not in vm.possible_owners:
            return NodeRefusal(RefusalCode.NOT_POSSIBLE_OWNER)
    return None


def _shared_lun_refusal(ties: Ties, node: NodeId) -> NodeRefusal | None:
    """Return the refusal for a LUN that a VM on another node also uses."""
    for name, place in ties:
        if place != node:
            return NodeRefusal(RefusalCode.SHARED_LUN, name)
    return None


def lacking_bytes(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> int:
    """Return how much memory a node lacks for VMs, besides what is reserved there. 0 or less: it has enough."""
    wanted_bytes = 0
    ids = []
    for vm in group:
        wanted_bytes += vm.memory_bytes
        ids.append(vm.id)
    return wanted_bytes - cluster.free_bytes_on(node) + promised_bytes(cluster, node, ids)


def capacity_refusal(
    cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId, could_give_bytes: int, lacks_bytes: int
) -> NodeRefusal | None:
    """Return which of its limits keeps a node from hosting VMs. `lacks_bytes`: their `lacking_bytes` there."""
    if not cluster.nodes[node].hardware_virtualisation:
        return NodeRefusal(RefusalCode.NO_VIRTUALIZATION)
    if lacks_bytes > could_give_bytes:
        wanted_bytes = sum(vm.memory_bytes for vm in group)
        return NodeRefusal(RefusalCode.MEMORY, wanted_bytes=wanted_bytes, has_reclaimed=could_give_bytes > 0)
    if cluster.claimed_on(node).vm_count + len(group) > cluster.profile.limits.running_vms_per_node:
        return NodeRefusal(RefusalCode.TOO_MANY_VMS)
    if lacks_vcpus(cluster, cluster.nodes[node], group):
        return NodeRefusal(RefusalCode.TOO_MANY_VCPUS)
    if joint_reserve_problems(cluster, group, node):
        return NodeRefusal(RefusalCode.RESERVES)
    return None


def _switch_refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> NodeRefusal | None:
    for vm in group:
        if lacking := lacking_switches(cluster, vm, node):
            return NodeRefusal(RefusalCode.NO_SWITCH, lacking[0])
    return None


def _file_refusal(group: Sequence[VirtualMachine], node: NodeId) -> NodeRefusal | None:
    for vm in group:
        if vm.local_files and (remote_files := [file for file in binding_files(vm) if file.node != node]):
            return NodeRefusal(RefusalCode.LOCAL_FILE, remote_files[0].use.value)
    return None


def _rule_refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> NodeRefusal | None:
    """Return which rule of the platform or the cluster prevents a node from hosting one of the VMs."""
    for vm in group:
        for problem in rule_problems(cluster, vm, node):
            if problem.code != "affinity":
                return NodeRefusal(_BY_PROBLEM_CODE[problem.code])
            conflict = affinity_conflict(cluster, vm, node)
            if conflict is not None and cluster.profile.failures.hard_affinity_rules:
                return NodeRefusal(RefusalCode.AFFINITY_RULE, conflict.rule.name)
    if len(group) == 1:
        return None
    # Each finds a GPU, but they must do so together.
    together = msgspec.structs.replace(group[0], devices=tuple(device for vm in group for device in vm.devices))
    if any(gpu_problems(cluster, together, node)):
        return NodeRefusal(RefusalCode.NO_GPU)
    return None


def refusal_after_capacity(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> NodeRefusal | None:
    """Return the refusal for the VMs' files or their saved state, which a node only names if it has the capacity."""
    for vm in group:
        if problems := blockers(storage_problems(cluster, vm, node)):
            is_image = all(problem.code == "local-dvd" for problem in problems)
            if is_image:
                return NodeRefusal(RefusalCode.LOCAL_FILE, "ISO image")
            return NodeRefusal(RefusalCode.NO_DISKS)
        if cluster.vms_by_parent_path and changed_image(cluster, vm):
            return NodeRefusal(RefusalCode.NO_DISKS)
    for vm in group:
        if blockers(saved_memory_problems(cluster, vm, node)):
            return NodeRefusal(RefusalCode.OTHER_PROCESSOR)
    return None
