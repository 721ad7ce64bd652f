"""Requests that interrupt communication in the cluster, and restore it: partitioned networks, lost heartbeats, a
Cluster service that crashes or stops responding, an unavailable file share witness."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VmState
from hvgui.cluster.membership import model_of
from hvgui.cluster.networks import Network, NetworkRole
from hvgui.cluster.nodes import NodeState, ServiceState
from hvgui.cluster.quorum import QuorumModel
from hvgui.cluster.storage_access import keeps_storage
from hvgui.requests.faults import NodeRequest
from hvgui.requests.powershell import comment
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, node_name
from hvgui.requests.storage_names import vm_names

_MOST_NAMED = 6
"""With more nodes than this, a title gives only their number."""


def network_name(cluster: Cluster, network: NetworkId | None) -> str:
    """Return the name of a network, or other words if it doesn't exist. None stands for all networks with cluster
    traffic."""
    if network is None:
        return "all cluster networks"
    record = cluster.networks.get(network)
    return record.name if record is not None else f"Network {network}"


def networks_meant(cluster: Cluster, network: NetworkId | None) -> tuple[Network, ...]:
    """Return the network. None stands for all networks with cluster traffic."""
    if network is None:
        return tuple(one for one in cluster.networks.values() if one.role is not NetworkRole.NONE)
    return (cluster.networks[network],) if network in cluster.networks else ()


class PartitionNetwork(Request, frozen=True, tag="partition-network"):
    """Partition a network: nodes can only communicate within their group. Nodes that aren't in any group form another
    one."""

    acts_over_time = True

    groups: tuple[tuple[NodeId, ...], ...]
    network: NetworkId | None = None
    """None: every network that carries cluster traffic."""

    def title(self, cluster: Cluster) -> str:
        return f"Partition {network_name(cluster, self.network)}: {self._sides(cluster)}"

    def _sides(self, cluster: Cluster) -> str:
        """Return the groups in words. If they are large, only the numbers of nodes are given, because the event names
        all of them."""
        named = {node for group in self.groups for node in group}
        if len(named) <= _MOST_NAMED:
            groups = " from ".join(", ".join(node_name(cluster, node) for node in group) for group in self.groups)
            return groups + (" from the others" if len(self.groups) == 1 else "")
        rest = len(set(cluster.nodes) - named)
        counts = [len(group) for group in self.groups] + [rest] * bool(rest)
        if len(counts) == 2:
            first, second = counts
            return f"{first} {'node' if first == 1 else 'nodes'} on one side, {second} on the other"
        several = ", ".join(f"{count}" for count in counts[:_MOST_NAMED])
        return f"{len(counts)} sides, of {several}{' ...' if len(counts) > _MOST_NAMED else ''} nodes"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if not networks_meant(cluster, self.network):
            return (Problem("no-such-network", f"{network_name(cluster, self.network)} wasn't found in this cluster."),)
        counted = Counter(node for group in self.groups for node in group)
        unknown = [node for node in counted if node not in cluster.nodes]
        if unknown:
            return (Problem("no-such-node", f"{node_name(cluster, unknown[0])} wasn't found in this cluster."),)
        twice = [node for node, count in counted.items() if count > 1]
        if twice:
            text = f"{node_name(cluster, twice[0])} is in more than one group."
            return (Problem("twice", text, "List each node once."),)
        if not all(self.groups) or len(self.groups) + (len(counted) < len(cluster.nodes)) < 2:
            text = "A partition needs at least two groups of nodes."
            return (Problem("no-partition", text, "Select the nodes to separate from the others."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"No cmdlet partitions {network_name(cluster, self.network)}.")


class HealNetwork(Request, frozen=True, tag="heal-network"):
    """Restore a partitioned network."""

    network: NetworkId | None = None
    """None: every network that carries cluster traffic."""

    def title(self, cluster: Cluster) -> str:
        return f"End the partition of {network_name(cluster, self.network)}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        meant = networks_meant(cluster, self.network)
        if not meant:
            return (Problem("no-such-network", f"{network_name(cluster, self.network)} wasn't found in this cluster."),)
        if not any(one.partition for one in meant):
            return (Problem("whole", f"There is no partition in {network_name(cluster, self.network)}."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"Restore the physical switches of {network_name(cluster, self.network)}.")


class SetHeartbeatLoss(Request, frozen=True, tag="set-heartbeat-loss"):
    """Set the share of heartbeats that are lost on a network, or on the link of one node to it."""

    acts_over_time = True

    network: NetworkId
    loss: float
    """0 (none) to 1 (all of them)."""
    node: NodeId | None = None
    """None: on the whole network."""

    def title(self, cluster: Cluster) -> str:
        where = network_name(cluster, self.network)
        if self.node is not None:
            where = f"the link from {node_name(cluster, self.node)} to {where}"
        return f"Lose {self.loss:.0%} of heartbeats on {where}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.network not in cluster.networks:
            return (Problem("no-such-network", f"{network_name(cluster, self.network)} wasn't found in this cluster."),)
        if self.node is not None and (self.node, self.network) not in cluster.links:
            where = network_name(cluster, self.network)
            return (Problem("no-such-link", f"{node_name(cluster, self.node)} isn't connected to {where}."),)
        if not 0.0 <= self.loss <= 1.0:
            return (Problem("share", "The share of lost heartbeats must be between 0 and 1."),)
        if cluster.networks[self.network].role is NetworkRole.NONE:
            text = (
                f"{network_name(cluster, self.network)} has no heartbeats because it doesn't allow cluster "
                "communication."
            )
            return (warning("no-heartbeats", text),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"No cmdlet loses heartbeats on {network_name(cluster, self.network)}.")


class HangClusterService(NodeRequest, frozen=True, tag="hang-cluster-service"):
    """Simulate a Cluster service that stops responding. The node and its VMs keep running."""

    acts_over_time = True
    title_text = "Simulate an unresponsive Cluster service on {node}"
    cmdlet = "# No cmdlet lets the Cluster service on {node} hang."

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if not node.is_up:
            text = f"The Cluster service isn't running on {node.name} because the node is {label(state)}."
            return (Problem("not-up", text, "Bring the node up first."),)
        if node.service is ServiceState.HUNG:
            return (Problem("hangs-already", f"The Cluster service of {node.name} is already unresponsive."),)
        return ()


class CrashClusterService(NodeRequest, frozen=True, tag="crash-cluster-service"):
    """Simulate a crash of the Cluster service of a node. It restarts by itself after a minute."""

    acts_over_time = True
    title_text = "Simulate a crash of the Cluster service on {node}"
    cmdlet = "# On {node}, run Stop-Process -Name clussvc -Force."

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if node.is_up:
            return tuple(self._effects(cluster))
        text = f"The Cluster service isn't running on {node.name} because the node is {label(state)}."
        return (Problem("not-up", text, "Bring the node up first."),)

    def _effects(self, cluster: Cluster) -> Iterator[Problem]:
        """Describe what happens to its clustered VMs in the meantime."""
        there = [cluster.vms[vm] for vm in sorted(cluster.vms_on(self.node))]
        vms = [vm for vm in there if vm.highly_available and vm.state is VmState.RUNNING]
        if not cluster.profile.failures.isolates:
            if vms:
                names = vm_names(cluster, [vm.id for vm in vms])
                yield warning("vms-die", f"{names} will fail and start on other nodes.")
            return
        on_shares = [vm.id for vm in vms if keeps_storage(cluster, vm)]
        others = [vm.id for vm in vms if vm.id not in on_shares]
        if others:
            text = f"{vm_names(cluster, others)} will be paused until the Cluster service has restarted."
            yield warning("vms-pause", text)
        if on_shares:
            yield warning("vms-unmonitored", f"{vm_names(cluster, on_shares)} will keep running without monitoring.")


class FailWitnessShare(Request, frozen=True, tag="fail-witness-share"):
    """Simulate failure of the file share witness or the cloud witness."""

    title_text = "Simulate failure of the file share witness"

    def title(self, cluster: Cluster) -> str:
        return "Simulate failure of the cloud witness" if is_in_cloud(cluster) else self.title_text

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        return () if cluster.quorum.share_up else (Problem("down-already", "The witness is already unavailable."),)

    def powershell(self, cluster: Cluster) -> str:
        if is_in_cloud(cluster):
            return comment("No cmdlet lets a cloud witness fail. Block HTTPS from the nodes to the storage account.")
        return comment(f"Shut down the server of {cluster.quorum.witness_share or 'the file share witness'}.")


class RestoreWitnessShare(Request, frozen=True, tag="restore-witness-share"):
    """Restore the file share witness or the cloud witness."""

    title_text = "Restore the file share witness"

    def title(self, cluster: Cluster) -> str:
        return "Restore the cloud witness" if is_in_cloud(cluster) else self.title_text

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.quorum.share_up:
            return (Problem("up-already", "The witness is already available."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        if is_in_cloud(cluster):
            return comment("Allow HTTPS from the nodes to the storage account again.")
        return comment(f"Turn on the server of {cluster.quorum.witness_share or 'the file share witness'}.")


def is_in_cloud(cluster: Cluster) -> bool:
    """Whether the witness outside the cluster is one in the cloud."""
    return model_of(cluster) is QuorumModel.NODE_AND_CLOUD
