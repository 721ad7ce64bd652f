"""Whether a node has a graphics processor free for a VM.

VMs get GPUs whole (Discrete Device Assignment) or in parts (GPU partitions), never both from the same node. Until GPUs
are entered for a node of the cluster, every node is assumed to have enough.
"""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.devices import DeviceKind, HostDevice
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.nodes import Node
from hvgui.requests.affinity_checks import place_of_vm
from hvgui.requests.problems import Problem


def gpu_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node has enough free GPU capacity for a VM."""
    if not vm.devices or not any(node.gpu_count for node in cluster.nodes.values()):
        return
    node = cluster.nodes[to]
    for kind in dict.fromkeys(one.kind for one in vm.devices if one.is_gpu):
        wanted, free = _count(vm.devices, kind), _there(node, kind) - _in_use(cluster, vm, to, kind)
        if wanted > free:
            what = "GPU partition" if kind is DeviceKind.PARTITION else "GPU"
            text = f"{node.name} can't run {vm.name} because no {what} is free there."
            yield Problem("no-gpu", text, "Select another node, or shut down a virtual machine that uses one.")


def has_gpus_for(cluster: Cluster, vm: VirtualMachine, node: Node) -> bool:
    """Return whether a node has the GPUs that a VM needs, whether or not they are free."""
    if not vm.devices or not any(one.gpu_count for one in cluster.nodes.values()):
        return True
    return all(_count(vm.devices, kind) <= _there(node, kind) for kind in {one.kind for one in vm.devices})


def other_gpu_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node has the same GPUs, so that a VM with a GPU partition can be live migrated to it."""
    here, there = cluster.nodes[vm.owner], cluster.nodes[to]
    same = (here.gpu_name, here.gpu_partitions) == (there.gpu_name, there.gpu_partitions)
    if same or not there.gpu_count or not _count(vm.devices, DeviceKind.PARTITION):
        return
    text = f"Can't migrate {vm.name} while it's running because {there.name} has other GPUs than {here.name}."
    yield Problem("other-gpu", text, "Use Move, which restarts it with a partition of another GPU.")


def _there(node: Node, kind: DeviceKind) -> int:
    if kind is DeviceKind.PARTITION:
        return node.gpu_count * node.gpu_partitions
    return 0 if node.gpu_partitions else node.gpu_count


def _in_use(cluster: Cluster, vm: VirtualMachine, node: NodeId, kind: DeviceKind) -> int:
    """Return what other VMs use on a node, including incoming VMs."""
    there = dict.fromkeys((*cluster.vms_on(node), *(task.vm for task in cluster.tasks_on(node))))
    others = (cluster.vms[one] for one in there if one != vm.id and one in cluster.vms)
    return sum(
        _count(one.devices, kind)
        for one in others
        if one.devices
        and (one.state.holds_memory or one.task is not None)
        and node in (place_of_vm(cluster, one.id), one.owner)
    )


def _count(devices: tuple[HostDevice, ...], kind: DeviceKind) -> int:
    return sum(one.kind is kind and one.is_gpu for one in devices)
