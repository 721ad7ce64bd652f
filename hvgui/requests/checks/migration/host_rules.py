"""Why a node can't host a VM however much memory is free: processor, release, affinity rules and GPUs.

VMs get GPUs whole (Discrete Device Assignment) or in parts (GPU partitions), never both from the same node. Until GPUs
are entered for a node of the cluster, every node is assumed to have enough.
"""

from collections.abc import Iterator, Mapping

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, MemorySettings, MoveType
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import runs_version
from hvgui.cluster.results.assessment import ANTI_AFFINITY
from hvgui.cluster.rules.fault_domains import fault_domains
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import protected_inner_adapters
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.versions import needs_slat, release_of, version_of
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import plural
from hvgui.requests.checks.migration.host_needs import binding_device, has_needs, need_problems
from hvgui.requests.core.problems import Problem, warning

_RULE_PHRASES = {
    AffinityKind.SAME_NODE: "on the same node as",
    AffinityKind.DIFFERENT_NODE: "on a different node from",
    AffinityKind.SAME_FAULT_DOMAIN: "in the same fault domain as",
    AffinityKind.DIFFERENT_FAULT_DOMAIN: "in a different fault domain from",
}


def rule_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check whether the node's processor, its release, its equipment and affinity rules allow the VM there."""
    yield from size_problems(cluster, vm, to)
    yield from release_problems(cluster, vm, to)
    if has_needs(vm):
        yield from need_problems(cluster, vm, to)
        yield from gpu_problems(cluster, vm, to)
    if cluster.affinity.rules or cluster.affinity.enforces_classes:
        yield from affinity_problems(cluster, vm, to)


def size_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that the node has a logical processor for each of the VM's virtual processors.

    Hyper-V doesn't run it otherwise.
    """
    logical = cluster.logical_processors_of(to)
    if vm.vcpus > logical and source_of(cluster, Input.NODE_PROCESSORS, cluster.nodes[to]).is_guess:
        text = f"The processors of {cluster.nodes[to].name} weren't read, and {vm.name} needs {vm.vcpus} logical ones."
        remedy = cluster.wording("Look that up first, or select another node.", on_host="Look that up first.")
        yield warning("too-few-processors", text, remedy, subject=vm.name)
    elif vm.vcpus > logical:
        text = f"{cluster.nodes[to].name} can't run {vm.name}, which has {vm.vcpus} virtual processors, because the"
        text = f"{text} node has only {logical} logical {plural(logical, 'processor', 'processors')}."
        remedy = cluster.wording(
            "Select a larger node, or give the virtual machine fewer processors.",
            on_host="Give the virtual machine fewer processors.",
        )
        yield Problem("too-few-processors", text, remedy)


def release_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that the node's Windows release can run the VM, and supports the node's processor."""
    node = cluster.nodes[to]
    version = version_of(cluster, vm)
    release = release_of(cluster, to)
    # A profile without a functional level runs VMs on any processor.
    if cluster.profile.functional_level and needs_slat(release) and not node.processor.slat:
        text = f"{node.name} can't run {vm.name} because its processor lacks second level address translation."
        remedy = cluster.wording("Replace the processors, or select another node.", on_host="Replace the processors.")
        yield Problem("no-slat", text, remedy)
    if not runs_version(release, version):
        text = f"{node.name} can't run {vm.name}: its configuration version is {version:.1f}, and"
        text = f"{text} {release.product} runs {release.oldest_vm_version:.1f} to {release.vm_version:.1f}."
        # A version can be raised, never lowered.
        update = ", or update the configuration version" if version < release.oldest_vm_version else ""
        yield Problem("vm-version", text, f"Select a node with another release{update}.")


def device_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Check whether a device of the node prevents the VM from being migrated or saved."""
    if restarts_to_move(vm):
        held = next(device for device in vm.devices if device.kind is DeviceKind.ASSIGNED)
        owner = cluster.nodes[vm.owner].name
        text = f"{vm.name} can't migrate or be saved because it uses a device of {owner}: {held.name}."
        remedy = "Shut it down first, or use Move, which restarts it."
        if binding_device(cluster, vm) is not None:
            remedy = "Shut it down, and remove the device first."
        yield Problem("assigned-device", text, remedy)


def restarts_to_move(vm: VirtualMachine) -> bool:
    """Return whether a VM can only move by being shut down, because it has exclusive use of a device of its node."""
    return bool(vm.devices) and any(device.kind is DeviceKind.ASSIGNED for device in vm.devices)


def is_stopped_by_move_type(vm: VirtualMachine) -> bool:
    """Return whether only a VM's move type makes the cluster stop it for a move."""
    return vm.move_type.stops_vm and not restarts_to_move(vm)


def is_restarted_by_drains(vm: VirtualMachine) -> bool:
    """Return whether a drain stops the VM and starts it elsewhere, because of a device or of its move type."""
    return vm.move_type.stops_vm or restarts_to_move(vm)


def is_held(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether load balancing must not move a VM.

    It mustn't if the VM uses a device of its node, can't or mustn't be live migrated, may lose data by moving, is
    locked from moving, or if other VMs would have to follow.
    """
    if vm.move_type is not MoveType.LIVE or vm.protection.is_fragile or protected_inner_adapters(cluster, vm):
        return True
    if vm.devices and any(device_problems(cluster, vm)):
        return True
    if cluster.gaps.faults and vm.id in vms_with(cluster, BadState.ROLE_LOCKED):
        return True
    return bool(cluster.affinity.rules and cluster.affinity.of(vm.id, AffinityKind.SAME_NODE))


def older_version(cluster: Cluster, vm: VirtualMachine, what: str, needed: float) -> Problem:
    """Return the problem reported when a VM's configuration version is too old for a feature."""
    text = f"{vm.name} needs configuration version {needed:.1f} for {what}, and has {version_of(cluster, vm):.1f}."
    return Problem("vm-version", text, "Update its configuration version first.")


# Affinity rules and anti-affinity classes


class Conflict(msgspec.Struct, frozen=True):
    """A rule that a VM would break on a node, and the VM or volume that causes the conflict."""

    rule: AffinityRule
    other: VmId | None
    volume: VolumeId | None = None


def affinity_conflict(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, alone: bool = False) -> Conflict | None:
    """Return the first affinity rule that the VM would break on the node.

    `alone`: the VMs that a rule keeps with it don't move too.
    """
    for rule in cluster.affinity.naming(vm.id):
        conflict = _rule_conflict(cluster, rule, vm, to, alone=alone or not vm.state.holds_memory)
        if conflict is not None:
            return conflict
    return None


def affinity_companions(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> list[VmId]:
    """Return the running VMs that must follow a VM from its node or fault domain."""
    if not cluster.affinity.rules:
        return []
    domains = fault_domains(cluster)
    by_node = cluster.affinity.of(vm.id, AffinityKind.SAME_NODE)
    by_domain = cluster.affinity.of(vm.id, AffinityKind.SAME_FAULT_DOMAIN)
    companions = [other for other in by_node if other in cluster.vms and cluster.vms[other].owner == vm.owner]
    if domains[to] != domains[vm.owner]:
        there = (other for other in by_domain if other in cluster.vms and other not in companions)
        companions += [other for other in there if domains[cluster.vms[other].owner] == domains[vm.owner]]
    return [other for other in companions if cluster.vms[other].state.holds_memory and cluster.vms[other].task is None]


def soft_conflicts(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> list[Conflict]:
    """Return the soft affinity rules that the VM would break on the node. The cluster avoids that if it can."""
    conflicts = (_rule_conflict(cluster, rule, vm, to, alone=True) for rule in cluster.affinity.soft_rules_of(vm.id))
    return [conflict for conflict in conflicts if conflict is not None]


def _rule_conflict(
    cluster: Cluster, rule: AffinityRule, vm: VirtualMachine, to: NodeId, *, alone: bool
) -> Conflict | None:
    """Return the first of the rule's other running VMs or volumes that is in a forbidden location."""
    domains = _domains(cluster, rule)
    for member in rule.vms:
        if member == vm.id or not _runs_or_starts(cluster, member):
            continue
        place = domains[place_of_vm(cluster, member)]
        if rule.kind.keeps_apart:
            if place == domains[to]:
                return Conflict(rule, member)
        elif place != domains[to] and (alone or place != domains[vm.owner]):
            # VMs that are still on the VM's node move with it.
            return Conflict(rule, member)
    if not rule.kind.keeps_apart or vm.id not in rule.vms:
        # A coordinator moves without an interruption, so it always comes along.
        return None
    near = (
        volume
        for volume in rule.volumes
        if volume in cluster.volumes and domains[_coordinator(cluster, volume)] == domains[to]
    )
    volume = next(near, None)
    return None if volume is None else Conflict(rule, None, volume)


def _runs_or_starts(cluster: Cluster, vm: VmId) -> bool:
    """Return whether a VM is running, or on its way to a node where it will run."""
    record = cluster.vms.get(vm)
    if record is None:
        return False
    if record.state.holds_memory:
        return True
    task = cluster.task_of(record)
    return task is not None and (task.kind is TaskKind.FAILOVER or task.is_start)


def _domains(cluster: Cluster, rule: AffinityRule) -> Mapping[NodeId, object]:
    """Return where each node is in the sense of a rule: in its fault domain, or just on itself."""
    if rule.kind.is_by_domain:
        return fault_domains(cluster)
    return {node: node for node in cluster.nodes}


def _coordinator(cluster: Cluster, volume: VolumeId) -> NodeId:
    record = cluster.volumes[volume]
    return record.coordinator if record.moving_to is None else record.moving_to


def coordinator_conflict(cluster: Cluster, volume: VolumeId, to: NodeId) -> Conflict | None:
    """Return the first affinity rule that a volume's coordinator breaks on a node, given where the VMs are now."""
    for rule in cluster.affinity.of_volume(volume):
        domains = _domains(cluster, rule)
        for member in rule.vms:
            vm = cluster.vms.get(member)
            if vm is None or not vm.state.holds_memory:
                continue
            if (domains[vm.owner] == domains[to]) is rule.kind.keeps_apart:
                return Conflict(rule, member, volume)
    return None


def belongs_with_vms_of(cluster: Cluster, volume: VolumeId, node: NodeId) -> bool:
    """Return whether the coordinator of a volume leaves a node only together with VMs that run there."""
    together = (rule for rule in cluster.affinity.of_volume(volume) if rule.kind is AffinityKind.SAME_NODE)
    vms = (cluster.vms[vm] for rule in together for vm in rule.vms if vm in cluster.vms)
    return any(vm.owner == node and vm.state.holds_memory for vm in vms)


def place_of_vm(cluster: Cluster, vm: VmId) -> NodeId:
    """Return the node that a VM is on, or on its way to."""
    record = cluster.vms[vm]
    task = cluster.task_of(record)
    return record.owner if task is None else task.target


def _conflict_text(cluster: Cluster, conflict: Conflict) -> str:
    """Describe what a rule does: `keeps it on a different node from SQL02, which is on NODE2`."""
    if conflict.other is not None:
        other = cluster.vms[conflict.other].name
        place = place_of_vm(cluster, conflict.other)
    else:
        volume = conflict.volume or VolumeId(0)
        other = f"the coordinator of {cluster.volumes[volume].name}"
        place = _coordinator(cluster, volume)
    return f"keeps it {_RULE_PHRASES[conflict.rule.kind]} {other}, which is on {cluster.nodes[place].name}"


def affinity_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check whether affinity rules and enforced anti-affinity classes allow the VM on the node."""
    conflict = affinity_conflict(cluster, vm, to)
    if conflict is not None:
        text = f"Can't run {vm.name} on {cluster.nodes[to].name}: the affinity rule {conflict.rule.name}"
        text = f"{text} {_conflict_text(cluster, conflict)}."
        remedy = "Select another node, or ignore affinity rules for this move."
        if to == vm.owner:
            remedy = "Start it on another node, or turn the rule off."
        return (Problem("affinity", text, remedy),)
    other = class_conflict(cluster, vm, to)
    if other is None:
        return ()
    shared = next(name for name in vm.anti_affinity if name in cluster.vms[other].anti_affinity)
    text = (
        f"Can't run {vm.name} on {cluster.nodes[to].name} because {cluster.vms[other].name} is there and has the same"
    )
    text = f"{text} anti-affinity class, {shared}."
    return (Problem("anti-affinity-conflict", text, "Select another node, or stop enforcing anti-affinity."),)


def without_affinity_rules(found: tuple[Problem, ...]) -> tuple[Problem, ...]:
    """Return the problems of a migration except those of affinity rules."""
    return tuple(problem for problem in found if problem.code != "affinity")


def ignored_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Return the warning that a move would break affinity rules, because no other VM moves with it."""
    conflict = affinity_conflict(cluster, vm, to, alone=True)
    if conflict is None:
        return ()
    text = f"On {cluster.nodes[to].name}, {vm.name} breaks the affinity rule {conflict.rule.name}, which"
    text = f"{text} {_conflict_text(cluster, conflict)}."
    remedy = "Migrate it back later, or turn the rule off."
    return (warning(ANTI_AFFINITY, text, remedy, subject=rule_subject(conflict.rule.name)),)


def soft_rule_warnings(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Warn if a move would break a soft affinity rule."""
    for conflict in soft_conflicts(cluster, vm, to)[:1]:
        text = f"On {cluster.nodes[to].name}, {vm.name} breaks the soft affinity rule {conflict.rule.name}, which"
        text = f"{text} {_conflict_text(cluster, conflict)}."
        yield warning(ANTI_AFFINITY, text, "Select another node if possible.", subject=rule_subject(conflict.rule.name))


def coordinator_problems(cluster: Cluster, volume: VolumeId, to: NodeId) -> tuple[Problem, ...]:
    """Check whether affinity rules allow a node to coordinate a volume."""
    conflict = coordinator_conflict(cluster, volume, to)
    if conflict is None or conflict.other is None:
        return ()
    text = f"Can't move the coordinator of {cluster.volumes[volume].name} to {cluster.nodes[to].name}:"
    other = cluster.vms[conflict.other].name
    remedy = "Select another node, or turn the rule off."
    if not conflict.rule.kind.keeps_apart:
        remedy = f"Migrate {other}, and the coordinator follows."
    text = f"{text} the affinity rule {conflict.rule.name} {_conflict_text(cluster, conflict)}."
    return (Problem("affinity", text, remedy),)


def class_conflict(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> VmId | None:
    """Return a running VM of the node that shares an anti-affinity class with this one, where classes are enforced."""
    if not cluster.affinity.enforces_classes:
        return None
    for other in kept_apart(cluster, vm, to):
        record = cluster.vms[other]
        is_active = record.state.holds_memory or record.task is not None
        if is_active and place_of_vm(cluster, other) == to:
            return other
    return None


def classmates_on(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> Iterator[VmId]:
    """Yield the VMs on a node, or on their way there, that share an anti-affinity class with this one, in any order."""
    for name in vm.anti_affinity:
        for other in cluster.vms_of_class(name):
            if other != vm.id and cluster.is_on_or_bound_for(other, node):
                yield other


def class_subject(name: str) -> str:
    """Return the subject of a warning or a statement on an anti-affinity class."""
    return f"class {name}"


def rule_subject(name: str) -> str:
    """Return the subject of a warning or a statement on an affinity rule."""
    return f"rule {name}"


def find_avoided(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> str:
    """Return the subject of the first class or soft rule that a VM would break on a node. Empty: there is none."""
    for name in vm.anti_affinity:
        if next(classmates_on(cluster, replace(vm, anti_affinity=(name,)), node), None) is not None:
            return class_subject(name)
    conflicts = soft_conflicts(cluster, vm, node) if cluster.affinity.rules else ()
    return rule_subject(conflicts[0].rule.name) if conflicts else ""


def kept_apart(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[VmId, ...]:
    """Return `classmates_on` in the order of their arrival."""
    classmates = set(classmates_on(cluster, vm, node))
    if len(classmates) <= 1:
        return tuple(classmates)  # It takes all VMs of the node to find the order.
    arriving = (task.vm for task in cluster.tasks_on(node) if task.target == node)
    return tuple(other for other in dict.fromkeys((*cluster.vms_on(node), *arriving)) if other in classmates)


# GPUs


def gpu_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node has enough free GPU capacity for a VM."""
    if not vm.devices or not any(node.gpu_count for node in cluster.nodes.values()):
        return
    node = cluster.nodes[to]
    for kind in dict.fromkeys(device.kind for device in vm.devices if device.is_gpu):
        wanted = _gpu_count(vm.devices, kind)
        free = _gpu_capacity(node, kind) - _gpus_in_use(cluster, vm, to, kind)
        if wanted > free:
            device_name = "GPU partition" if kind is DeviceKind.PARTITION else "GPU"
            text = f"{node.name} can't run {vm.name} because no {device_name} is free there."
            remedy = cluster.wording(
                "Select another node, or shut down a virtual machine that uses one.",
                on_host="Shut down a virtual machine that uses one.",
            )
            yield Problem("no-gpu", text, remedy)


def has_gpus_for(cluster: Cluster, vm: VirtualMachine, node: Node) -> bool:
    """Return whether a node has the GPUs that a VM needs, whether or not they are free."""
    if not vm.devices or not any(node.gpu_count for node in cluster.nodes.values()):
        return True
    return all(
        _gpu_count(vm.devices, kind) <= _gpu_capacity(node, kind) for kind in {device.kind for device in vm.devices}
    )


def other_gpu_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node has the same GPUs, so that a VM with a GPU partition can be live migrated to it."""
    source = cluster.nodes[vm.owner]
    target = cluster.nodes[to]
    same = (source.gpu_name, source.gpu_partitions) == (target.gpu_name, target.gpu_partitions)
    if same or not target.gpu_count or not _gpu_count(vm.devices, DeviceKind.PARTITION):
        return
    text = f"Can't migrate {vm.name} while it's running because {target.name} has different GPUs from {source.name}."
    yield Problem("other-gpu", text, "Use Move, which restarts it with a partition of another GPU.")


def _gpu_capacity(node: Node, kind: DeviceKind) -> int:
    if kind is DeviceKind.PARTITION:
        return node.gpu_count * node.gpu_partitions
    return 0 if node.gpu_partitions else node.gpu_count


def _gpus_in_use(cluster: Cluster, vm: VirtualMachine, node: NodeId, kind: DeviceKind) -> int:
    """Return what other VMs use on a node, including incoming VMs."""
    vm_ids = dict.fromkeys((*cluster.vms_on(node), *(task.vm for task in cluster.tasks_on(node))))
    others = (cluster.vms[other] for other in vm_ids if other != vm.id and other in cluster.vms)
    used_count = 0
    for other in others:
        if not other.devices:
            continue
        is_active = other.state.holds_memory or other.task is not None
        if is_active and node in (place_of_vm(cluster, other.id), other.owner):
            used_count += _gpu_count(other.devices, kind)
    return used_count


def _gpu_count(devices: tuple[HostDevice, ...], kind: DeviceKind) -> int:
    return sum(device.kind is kind and device.is_gpu for device in devices)


def shrinking_problems(vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that a VM with a GPU partition keeps its startup memory, as Hyper-V requires."""
    has_partition = any(device.kind is DeviceKind.PARTITION for device in vm.devices)
    if has_partition and settings.dynamic and settings.least_bytes < settings.startup_bytes:
        text = f"{vm.name} can't have both a GPU partition and a minimum memory below its startup memory."
        yield Problem(
            "gpu-minimum-memory", text, "Raise the minimum to the startup memory, or turn off Dynamic Memory."
        )
