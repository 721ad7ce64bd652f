"""Requests on rolling maintenance of the nodes. It is part of hvgui and resembles Cluster-Aware Updating of 2012 and
later."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.maintenance import PlanState
from hvgui.cluster.membership import standing, tally_of
from hvgui.cluster.units import format_bytes
from hvgui.requests.faults import pool_problems
from hvgui.requests.leaving import bound_vms, is_saved_by_drains, still_there
from hvgui.requests.node_service import VM_RESOURCES, VMS_LEAVE, DrainNode, saved_problems
from hvgui.requests.powershell import comment, is_2012, is_2016, on_node, quoted_list, steps
from hvgui.requests.problems import Problem, blockers, warning
from hvgui.requests.request import Request, node_name, node_names
from hvgui.requests.storage_names import vm_names

RESTART_MINUTES = 45
"""How long a real node may take to restart and join: firmware, updates and all."""
UNTIL_RESTARTED = f"-Wait -For PowerShell -Timeout {60 * RESTART_MINUTES} -ErrorAction Stop"
"""The parameters of Restart-Computer that wait for it."""
_LONGEST_SECONDS = 7 * 86_400.0
_PER_NODE = ("cannot-leave", "anti-affinity-conflict", "restarted-by-drain", "hosts-overridden")
"""Warnings of each drain that name VMs that stay or are interrupted."""


class PatchNodes(Request, frozen=True, tag="patch-nodes"):
    """Drain, restart and resume one node after the other. The plan stops at a node that can't be drained."""

    nodes: tuple[NodeId, ...] = ()
    """In this order; empty: every node that is up, in the order of their numbers."""
    restarts: bool = True
    offline_seconds: float = 300.0
    """How long a node is off before it boots again."""
    failback: bool = True
    """Whether the VMs of each node return to it before the next one is drained, as in Cluster-Aware Updating."""

    def title(self, cluster: Cluster) -> str:
        names = node_names(cluster, self.nodes) if self.nodes else "all nodes"
        return f"Perform rolling maintenance of {names}"

    def meant(self, cluster: Cluster) -> tuple[NodeId, ...]:
        """Return the nodes in the order in which they are updated."""
        return self.nodes or tuple(node.id for node in cluster.nodes.values() if node.is_up)

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        unknown = [node for node in self.nodes if node not in cluster.nodes]
        if unknown:
            return (Problem("no-such-node", f"{node_name(cluster, unknown[0])} wasn't found in this cluster."),)
        if len(set(self.nodes)) < len(self.nodes):
            return (Problem("twice", "A node is listed twice.", "List each node once."),)
        if cluster.maintenance.state is PlanState.RUNNING:
            return (
                Problem(
                    "plan-runs", "Maintenance is already in progress.", "Wait until it has finished, or cancel it."
                ),
            )
        if not 0.0 <= self.offline_seconds <= _LONGEST_SECONDS:
            return (Problem("offline", "A node can't be off for longer than a week."),)
        if not self.meant(cluster):
            return (Problem("no-node", "No nodes are up.", "Bring a node up first."),)
        return tuple(self._node_problems(cluster))

    def _node_problems(self, cluster: Cluster) -> Iterator[Problem]:
        for number, node in enumerate(self.meant(cluster)):
            found = DrainNode(node).check(cluster)
            yield from (one for one in blockers(found) if one.code != "no-other" or not number)
            yield from (problem for problem in found if problem.code in _PER_NODE)
        yield from saved_problems(cluster, self._saved(cluster))
        yield from self._room(cluster)
        yield from pool_problems(cluster)
        if self.restarts:
            yield from self._votes(cluster)
            apart = [vm.id for vm in cluster.vms.values() if not vm.highly_available and vm.state.holds_memory]
            apart = [vm for vm in apart if cluster.vms[vm].owner in self.meant(cluster)]
            if apart:
                one = len(apart) == 1
                text = f"{vm_names(cluster, apart)} {'is' if one else 'are'}n't clustered."
                then = (
                    f"{'It is' if one else 'They are'} stopped while the node restarts, and started again afterwards."
                )
                yield warning("not-clustered", f"{text} {then}")

    def _saved(self, cluster: Cluster) -> list[VmId]:
        """Return the VMs whose clients lose their connections because a drain saves them."""
        found: list[VmId] = []
        for node in self.meant(cluster):
            vms = [vm.id for vm in still_there(cluster, node) if is_saved_by_drains(cluster, vm)]
            stays = bound_vms(cluster, node) if vms else {}
            found += [vm for vm in vms if vm not in stays]
        return found

    def _room(self, cluster: Cluster) -> Iterator[Problem]:
        """Check that the other nodes have enough memory for the VMs of a node. Nodes that were updated before it can
        host VMs again by then."""
        free = {node: max(0, cluster.free_bytes_on(node)) for node, one in cluster.nodes.items() if one.takes_vms}
        for node in self.meant(cluster):
            leaving = (cluster.vms[vm] for vm in cluster.vms_on(node) if cluster.vms[vm].highly_available)
            wanted = sum(vm.assigned_bytes for vm in leaving)
            there = sum(size for one, size in free.items() if one != node)
            if wanted > there:
                text = (
                    f"{node_name(cluster, node)} has virtual machines with {format_bytes(wanted)} of memory to move, "
                    "and the other nodes have"
                )
                text = f"{text} {format_bytes(there)} available."
                yield warning(
                    "no-room",
                    text,
                    "Shut down some virtual machines first. Maintenance stops if a node can't be drained.",
                )
            free[node] = max(0, cluster.free_bytes_on(node))

    def _votes(self, cluster: Cluster) -> Iterator[Problem]:
        now = standing(cluster)
        for node in self.meant(cluster):
            left = [one for one in now.active if one != node]
            votes = tally_of(cluster, left, with_witness=now.has_witness)
            if not votes.has_quorum and not cluster.profile.features.dynamic_quorum:
                text = f"Can't restart {node_name(cluster, node)} because the cluster would lose quorum ({votes})."
                yield Problem("stops-cluster", text, "Bring other nodes up first, or configure a quorum witness.")
                return

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Cluster-Aware Updating can't do this for some of the nodes, hence a loop."""
        names = quoted_list(node_name(cluster, node) for node in self.meant(cluster))
        if is_2012(cluster):
            repairs = "Get-VirtualDisk -CimSession $node | Where-Object { $_.HealthStatus -ne 'Healthy' }"
            leave: tuple[str, ...] = (
                f"    while ((Get-Cluster).S2DEnabled -and ({repairs})) {{ Start-Sleep -Seconds 30 }}"
                if is_2016(cluster)
                else "",
                "    Suspend-ClusterNode -Name $node -Drain -Wait -ErrorAction Stop",
            )
            restart: tuple[str, ...] = (f"    Restart-Computer -ComputerName $node -Force {UNTIL_RESTARTED}",)
        else:
            leave = (
                "    Suspend-ClusterNode -Name $node",
                f"    $resources = @(Get-ClusterNode -Name $node | {VM_RESOURCES})" if self.failback else "",
                f"    Get-ClusterNode -Name $node | {VMS_LEAVE}",
            )
            restart = (
                "    Restart-Computer -ComputerName $node -Force",
                "    Start-Sleep -Seconds 120  # until Windows is down",
            )
        back = "    while ((Get-ClusterNode -Name $node).State -eq 'Down') { Start-Sleep -Seconds 10 }"
        return steps(
            f"foreach ($node in {names}) {{",
            *leave,
            *((*restart, back) if self.restarts else ('    Read-Host -Prompt "Maintain $node, then press Enter"',)),
            *self._resume(cluster),
            "}",
        )

    def _resume(self, cluster: Cluster) -> tuple[str, ...]:
        """Return the end of the loop. Roles that fail back are waited for, because the next drain needs their room."""
        resume = "    Resume-ClusterNode -Name $node"
        if not self.failback:
            return (resume,)
        if is_2012(cluster):
            moving = "Get-ClusterGroup | Where-Object { $_.State -eq 'Pending' }"
            return f"{resume} -Failback Immediate", f"    do {{ Start-Sleep -Seconds 10 }} while ({moving})"
        move = "Move-ClusterVirtualMachineRole -InputObject $_.OwnerGroup -Node $node"
        return resume, f"    $resources | ForEach-Object {{ {move} }}"


class CancelMaintenance(Request, frozen=True, tag="cancel-maintenance"):
    """Cancel a maintenance plan. Its present node is resumed after its restart, and the others stay as they are."""

    def title(self, cluster: Cluster) -> str:
        return f"Cancel maintenance of {cluster.name}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.maintenance.state is PlanState.RUNNING:
            return ()
        return (Problem("no-plan", "No maintenance is in progress."),)

    def powershell(self, cluster: Cluster) -> str:
        node = cluster.maintenance.present
        stop = comment("Press Ctrl+C where the loop over the nodes runs. Then resume the node that is paused.")
        return stop if node is None else steps(stop, on_node(cluster, "Resume-ClusterNode", node))
