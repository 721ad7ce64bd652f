"""Requests that simulate failures of nodes and network links, and end them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.nodes import NodeState
from hvgui.cluster.releases import protects_networks
from hvgui.cluster.storage import POOL_NOT_SIMULATED
from hvgui.cluster.units import format_link_speed
from hvgui.requests.leaving import is_saved_by_drains
from hvgui.requests.powershell import is_2012, on_node, on_role, quoted, steps
from hvgui.requests.problems import Problem, capitalized, warning
from hvgui.requests.request import Request, node_name
from hvgui.requests.storage_names import vm_names


class LinkRequest(Request, frozen=True):
    """The base of requests on the link between one node and one network."""

    node: NodeId
    network: NetworkId

    def place(self, cluster: Cluster) -> str:
        """Return the link in words."""
        network = cluster.networks.get(self.network)
        name = network.name if network is not None else f"Network {self.network}"
        return f"the link from {node_name(cluster, self.node)} to {name}"

    def names(self, cluster: Cluster) -> dict[str, str]:
        return {**super().names(cluster), "place": self.place(cluster)}

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        link = cluster.links.get((self.node, self.network))
        if link is None:
            return (
                Problem("no-such-link", f"No link from {node_name(cluster, self.node)} to this network was found."),
            )
        return self.link_problems(cluster, up=link.up)

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        """Return the problems that only this request has, given whether the link is up."""
        raise NotImplementedError


class CutLink(LinkRequest, frozen=True, tag="cut-link"):
    """Simulate failure of the link between a node and a network, as if its cable were unplugged."""

    title_text = "Simulate failure of {place}"
    cmdlet = "# On {node}, run Disable-NetAdapter or unplug the cable."

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        if not up:
            return (Problem("cut-already", f"{capitalized(self.place(cluster))} is already down."),)
        running = (vm for one in cluster.vms_on(self.node) if (vm := cluster.vms[one]).is_running)
        users = [vm.id for vm in running if any(one.network == self.network for one in vm.adapters)]
        if not users:
            return ()
        text = f"{vm_names(cluster, users)} will lose {'its' if len(users) == 1 else 'their'} network."
        if protects_networks(cluster.profile):
            text = f"{text} Clustered VMs with a protected network are moved to nodes that have it."
        return (warning("vms-cut-off", text),)


class RestoreLink(LinkRequest, frozen=True, tag="restore-link"):
    """Restore the link between a node and a network."""

    title_text = "Restore {place}"
    cmdlet = "# On {node}, run Enable-NetAdapter or plug in the cable."

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        return (Problem("up-already", f"{capitalized(self.place(cluster))} is already up."),) if up else ()


class SetLinkSpeed(LinkRequest, frozen=True, tag="set-link-speed"):
    """Set the speed of the link between a node and a network."""

    cmdlet = "# No cmdlet changes the speed of {place}."

    bytes_per_second: float

    def title(self, cluster: Cluster) -> str:
        return f"Set the speed of {self.place(cluster)} to {format_link_speed(self.bytes_per_second)}"

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        if not 1_000 <= self.bytes_per_second <= 1e12:
            return (Problem("speed", "The speed of a link must be between 8 kbit/s and 8,000 Gbit/s."),)
        return () if up else (warning("cut", f"The new speed takes effect when {self.place(cluster)} is restored."),)


class NodeRequest(Request, frozen=True):
    """The base of requests on one node."""

    node: NodeId

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        node = cluster.nodes.get(self.node)
        if node is None:
            return (Problem("no-such-node", f"{node_name(cluster, self.node)} wasn't found in this cluster."),)
        return self.node_problems(cluster, node.state)

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        """Return the problems that only this request has, given the node's state."""
        raise NotImplementedError

    def powershell(self, cluster: Cluster) -> str:
        if self.cmdlet.startswith("# "):
            return super().powershell(cluster)
        command, _, more = self.cmdlet.partition(" ")
        return on_node(cluster, command, self.node, more)


class CrashNode(NodeRequest, frozen=True, tag="crash-node"):
    """Simulate failure of a node, as if it lost power."""

    acts_over_time = True
    title_text = "Simulate failure of {node}"
    cmdlet = "# No cmdlet lets {node} crash."

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        name = node_name(cluster, self.node)
        if state is NodeState.DOWN and not cluster.nodes[self.node].has_power:
            return (Problem("down-already", f"{name} is already down."),)
        running = sum(cluster.vms[vm].state.holds_memory for vm in cluster.vms_on(self.node))
        if not running:
            return pool_problems(cluster)
        return (
            warning(
                "vms-die",
                f"{running} virtual machines on {name} will fail."
                if running > 1
                else f"One virtual machine on {name} will fail.",
            ),
            *pool_problems(cluster),
        )


class PowerOnNode(NodeRequest, frozen=True, tag="power-on-node"):
    """Power on a node that has failed or is shut down. It starts and joins the cluster."""

    title_text = "Power on {node}"
    cmdlet = "# Turn {node} on."

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        name = node_name(cluster, self.node)
        if state is NodeState.DOWN and not cluster.nodes[self.node].has_power:
            return ()
        if state is NodeState.DOWN:
            text = f"{name} is already powered on, but its Cluster service is stopped."
            return (Problem("not-down", text, "Start the Cluster service."),)
        return (Problem("not-down", f"Can't power on {name} because it is {label(state)}."),)


class PauseNode(NodeRequest, frozen=True, tag="pause-node"):
    """Pause a node: it keeps its VMs and doesn't accept others."""

    title_text = "Pause {node}"
    cmdlet = "Suspend-ClusterNode"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        if state is NodeState.UP:
            return ()
        remedy = "" if state is NodeState.PAUSED else "Bring the node up first."
        return (
            Problem("not-up", f"Can't pause {node_name(cluster, self.node)} because it is {label(state)}.", remedy),
        )


class ResumeNode(NodeRequest, frozen=True, tag="resume-node"):
    """Resume a paused node, so that it can host additional VMs."""

    title_text = "Resume {node}"
    cmdlet = "Resume-ClusterNode"

    failback: bool = False
    """Move the VMs back that were drained from it."""

    def title(self, cluster: Cluster) -> str:
        return f"{super().title(cluster)}{' and fail roles back' if self.failback else ''}"

    def powershell(self, cluster: Cluster) -> str:
        if not self.failback:
            return super().powershell(cluster)
        return resume_with_failback(cluster, self.node, drained_vms(cluster, self.node))

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        if state is NodeState.PAUSED:
            return tuple(self._failback_problems(cluster))
        return (
            Problem(
                "not-paused", f"Can't resume {node_name(cluster, self.node)} because it is {label(state)}, not paused."
            ),
        )

    def _failback_problems(self, cluster: Cluster) -> Iterator[Problem]:
        away = [cluster.vms[vm] for vm in drained_vms(cluster, self.node)] if self.failback else []
        saved = [vm.id for vm in away if vm.is_running and is_saved_by_drains(cluster, vm)]
        if saved:
            text = f"{vm_names(cluster, saved)} will be saved, moved and restored: clients may lose their connections."
            yield warning("saved-by-drain", text)


def drained_vms(cluster: Cluster, node: NodeId) -> tuple[VmId, ...]:
    """Return the VMs that were drained from a node and are elsewhere."""
    vms = cluster.nodes[node].drained_vms if node in cluster.nodes else ()
    return tuple(vm for vm in vms if vm in cluster.vms and cluster.vms[vm].owner != node)


def resume_with_failback(cluster: Cluster, node: NodeId, vms: Iterable[VmId]) -> str:
    """Return the commands that resume a node and move its VMs back. Before 2012, the cluster doesn't track them."""
    if is_2012(cluster):
        return on_node(cluster, "Resume-ClusterNode", node, "-Failback Immediate")
    to = f"-Node {quoted(node_name(cluster, node))}"
    running = (vm for vm in vms if cluster.vms[vm].is_running and cluster.vms[vm].highly_available)
    moves = (on_role(cluster, vm, "Move-ClusterVirtualMachineRole", to) for vm in running)
    return steps(on_node(cluster, "Resume-ClusterNode", node), *moves)


def pool_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Return the warning that the lab can't tell what a pool does without a node, if the cluster has one."""
    remedy = "On the real cluster, wait until every virtual disk is healthy before you take out a node."
    return (warning("pool-not-simulated", POOL_NOT_SIMULATED, remedy),) if cluster.has_pool else ()
