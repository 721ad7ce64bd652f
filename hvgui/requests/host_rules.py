"""Reasons why a node can't host a VM however much memory it has free: its processor, its release, affinity rules,
devices."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.affinity import AffinityKind
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.devices import DeviceKind
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.releases import needs_slat, release_of, runs_version, version_of
from hvgui.cluster.vm_settings import MoveType
from hvgui.requests.affinity_checks import affinity_problems
from hvgui.requests.gpu_checks import gpu_problems
from hvgui.requests.problems import Problem


def rule_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check whether the node's processor, its release, its devices and affinity rules allow the VM there."""
    yield from size_problems(cluster, vm, to)
    yield from release_problems(cluster, vm, to)
    yield from gpu_problems(cluster, vm, to)
    if cluster.affinity.rules or cluster.affinity.enforces_classes:
        yield from affinity_problems(cluster, vm, to)


def size_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that the node has a logical processor for each virtual one of the VM. Hyper-V doesn't run it otherwise."""
    logical = cluster.logical_processors_of(to)
    if vm.vcpus > logical:
        text = f"{cluster.nodes[to].name} can't run {vm.name}, which has {vm.vcpus} virtual processors, because the"
        text = f"{text} node has only {logical} logical {'processor' if logical == 1 else 'processors'}."
        yield Problem("too-few-processors", text, "Select a larger node, or give the virtual machine fewer processors.")


def release_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check whether the release of Windows on the node can run the VM, and runs VMs on its processor at all."""
    node, version, release = cluster.nodes[to], version_of(cluster, vm), release_of(cluster, to)
    # Labs of older versions run VMs on any processor, as they always have.
    if cluster.profile.functional_level and needs_slat(release) and not node.processor.slat:
        text = f"{node.name} can't run {vm.name} because its processor lacks second level address translation."
        yield Problem("no-slat", text, "Replace the processors, or select another node.")
    if not runs_version(release, version):
        text = f"{node.name} can't run {vm.name}: its configuration version is {version:.1f}, and Windows Server"
        text = f"{text} {release.title} runs {release.oldest_vm_version:.1f} to {release.vm_version:.1f}."
        # A version can be raised, never lowered.
        update = ", or update the configuration version" if version < release.oldest_vm_version else ""
        yield Problem("vm-version", text, f"Select a node with another release{update}.")


def device_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Check whether a device of the node prevents the VM from being migrated or saved."""
    if restarts_to_move(vm):
        held = next(one for one in vm.devices if one.kind is DeviceKind.ASSIGNED)
        owner = cluster.nodes[vm.owner].name
        text = f"{vm.name} can't migrate or be saved because it uses a device of {owner}: {held.name}."
        yield Problem("assigned-device", text, "Shut it down first, or use Move, which restarts it.")


def restarts_to_move(vm: VirtualMachine) -> bool:
    """Return whether a VM can only be shut down and started elsewhere, because it has exclusive use of a device of its
    node.
    """
    return any(one.kind is DeviceKind.ASSIGNED for one in vm.devices)


def is_held(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether load balancing must not move a VM, because it uses a device of its node, isn't to be live
    migrated, or other VMs would have to follow."""
    if vm.move_type is MoveType.QUICK:
        return True
    return any(device_problems(cluster, vm)) or bool(cluster.affinity.of(vm.id, AffinityKind.SAME_NODE))
