"""The bases of requests on a cluster. Their `check` adds Health's findings, the last partners and what isn't known."""

from collections.abc import Iterable
from typing import ClassVar, final

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.effects import Effect, configuring
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.requests.checks.vms.partner_checks import last_partner_warnings
from hvgui.requests.checks.vms.role_checks import stopped_role_refusal
from hvgui.requests.core.powershell import on_node
from hvgui.requests.core.problems import Problem, blockers, busy_problem, held_by
from hvgui.requests.core.request import Request, no_such_vm, node_name
from hvgui.requests.core.traits import Purpose
from hvgui.requests.findings.request_warnings import with_findings
lazy from hvgui.requests.core.guesses import obstacles


class JoinedRequest(Request, frozen=True):
    """The base of requests on a cluster. A subclass implements `own_problems`, and so can't forget the join."""

    @final
    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        lack = self.lack_of_cluster(cluster) or self._lack_of_vm(cluster)
        problems = lack or with_findings(self, cluster, self.own_problems(cluster))
        if blockers(problems):
            return problems
        return (*last_partner_warnings(cluster, (self,)), *problems)

    def own_refusals(self, cluster: Cluster) -> tuple[Problem, ...]:
        if lack := self._lack_of_vm(cluster):
            return lack
        # Findings only warn, and one can take a look at all VMs of a volume.
        problems = self.own_problems(cluster)
        return blockers(with_findings(self, cluster, problems)) if blockers(problems) else ()

    def obstacles(self, cluster: Cluster) -> tuple[Problem, ...]:
        # What `check` adds to a request that isn't refused only warns, and nobody reads that here.
        if lack := self.lack_of_cluster(cluster) or self._lack_of_vm(cluster):
            return lack
        problems = self.own_problems(cluster)
        return obstacles(with_findings(self, cluster, problems) if blockers(problems) else problems)

    def _lack_of_vm(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = self.vm_in(cluster)
        if vm is None or not vm.is_unlisted or self.needs_only_role or not self.purpose.is_step:
            return ()
        return (stopped_role_refusal(vm),)

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return the blockers and warnings that follow from the lab's values, whether or not those were read."""
        raise NotImplementedError


class FreeVmRequest(JoinedRequest, frozen=True):
    """The base of requests on a VM that must exist and have no task. Subclasses add problems in `problems_of`."""

    vm: VmId

    leaves_files: ClassVar[bool] = False
    """Whether snapshot files may keep merging during this request, because it touches no disk and starts no task."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (no_such_vm(cluster, self.vm),)
        holder = held_by(cluster, vm)
        if holder is not None:
            return (busy_problem(cluster, vm, holder),)
        return self.with_arc_warning(cluster, vm, self.problems_of(cluster, vm))

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        if self.purpose is Purpose.CORRECTION:
            return ()
        return (configuring(cluster.vms[self.vm]),)

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterable[Problem]:
        """Return the problems that only this request has."""
        raise NotImplementedError


class LinkRequest(JoinedRequest, frozen=True):
    """The base of requests on the link between one node and one network."""

    needs_cluster = True

    node: NodeId
    network: NetworkId

    def place(self, cluster: Cluster) -> str:
        """Return the link in words."""
        network = cluster.networks.get(self.network)
        name = network.name if network is not None else f"Network {self.network}"
        return f"the link from {node_name(cluster, self.node)} to {name}"

    def names(self, cluster: Cluster) -> dict[str, str]:
        return {**super().names(cluster), "place": self.place(cluster)}

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        link = cluster.links.get((self.node, self.network))
        if link is None:
            return (
                Problem("no-such-link", f"No link from {node_name(cluster, self.node)} to this network was found."),
            )
        return self.link_problems(cluster, up=link.up)

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        """Return the problems that only this request has, given whether the link is up."""
        raise NotImplementedError


class NodeRequest(JoinedRequest, frozen=True):
    """The base of requests on one node."""

    node: NodeId

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        node = cluster.nodes.get(self.node)
        if node is None:
            return (Problem("no-such-node", f"{node_name(cluster, self.node)} wasn't found in this cluster."),)
        return self.node_problems(cluster, node.state)

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        """Return the problems that only this request has, given the node's state."""
        raise NotImplementedError

    def statements(self, cluster: Cluster) -> str:
        if self.cmdlet.startswith("# "):
            return super().statements(cluster)
        command, _, more = self.cmdlet.partition(" ")
        return on_node(cluster, command, self.node, more)
