"""The request on the graphics processors that a node has for VMs."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.devices import DeviceKind, first_level_of
from hvgui.cluster.nodes import NodeState
from hvgui.cluster.profiles import capabilities
from hvgui.requests.faults import NodeRequest
from hvgui.requests.powershell import comment, on_host
from hvgui.requests.problems import Problem
from hvgui.requests.request import node_name

MOST_GPUS, MOST_PARTITIONS = 64, 64
LONGEST_NAME = 100


class SetGpus(NodeRequest, frozen=True, tag="set-gpus"):
    """Set the graphics processors that a node has for VMs."""

    count: int = 1
    name: str = "GPU"
    """Make and model: `NVIDIA A2`."""
    partitions: int = 0
    """Parts into which each one is divided; 0: VMs get them whole."""

    def title(self, cluster: Cluster) -> str:
        return f"Set the GPUs of {node_name(cluster, self.node)}"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        level, node = capabilities(cluster.profile).functional_level, cluster.nodes[self.node]
        kind = DeviceKind.PARTITION if self.partitions else DeviceKind.ASSIGNED
        if level < first_level_of(kind, is_clustered=False):
            what = "parts of a GPU" if self.partitions else "a GPU of their node"
            text = f"Windows Server {cluster.profile.title} can't give virtual machines {what}."
            since = "2025" if self.partitions else "2016"
            yield Problem("no-devices", text, f"Use a cluster of Windows Server {since} or later.")
            return
        if not self.name.strip() or len(self.name) > LONGEST_NAME or not self.name.isprintable():
            yield Problem(
                "name", f"The name of a GPU has 1 to {LONGEST_NAME} characters on one line.", "Enter another name."
            )
        if not 0 <= self.count <= MOST_GPUS:
            yield Problem("count", f"A node can have 0 to {MOST_GPUS} GPUs.", "Enter another number.")
        if not 0 <= self.partitions <= MOST_PARTITIONS:
            text = f"A GPU can be divided into up to {MOST_PARTITIONS} partitions."
            yield Problem("partitions", text, "Enter another number.")
        there = (cluster.vms[vm] for vm in cluster.vms_on(self.node))
        using = next((vm for vm in there if vm.devices and vm.state.holds_memory), None)
        if using is not None:
            text = f"Can't change the GPUs of {node.name} because {using.name} uses one."
            yield Problem("gpu-in-use", text, "Shut it down first.")

    def powershell(self, cluster: Cluster) -> str:
        name = node_name(cluster, self.node)
        if not self.partitions:
            return comment(f"Install the GPUs in {name}.")
        if capabilities(cluster.profile).functional_level < first_level_of(DeviceKind.PARTITION, is_clustered=True):
            return comment(f"Windows Server {cluster.profile.title} can't give virtual machines parts of a GPU.")
        return f"Set-VMHostPartitionableGpu {on_host(cluster, self.node)} -PartitionCount {self.partitions}"
