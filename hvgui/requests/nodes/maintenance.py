"""Requests for rolling maintenance and rolling upgrades, which drain and restart one node after the other."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.releases.profiles import Profile, capabilities
from hvgui.cluster.rules.quorum import members, quorum_status, tally_of
from hvgui.cluster.rules.versions import has_next, needs_slat, next_release, runs_version, version_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.drain_checks import bound_vms, is_saved_by_drains, pool_problems, saved_problems, still_there
from hvgui.requests.checks.pool_checks import heals_by_itself, unhealthy_problems
from hvgui.requests.core.powershell import comment, is_2012, is_2016, on_drives, on_node, quoted_list, steps
from hvgui.requests.core.problems import Problem, blockers, vm_names, warning
from hvgui.requests.core.request import Request, node_name, node_names
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.nodes.pause_and_drain import VM_RESOURCES, VMS_LEAVE, DrainNode

RESTART_MINUTES = 45
"""How long a real node may take to restart and join: firmware, updates and all."""
UNTIL_RESTARTED = f"-Wait -For PowerShell -Timeout {60 * RESTART_MINUTES} -ErrorAction Stop"
"""The parameters of Restart-Computer that wait for it."""
_LONGEST_SECONDS = 7 * 86_400.0
_PER_NODE = ("cannot-leave", "anti-affinity-conflict", "restarted-by-drain", "hosts-overridden")
"""Warnings of each drain that name VMs that stay or are interrupted."""

INSTALLATION_SECONDS = 2700.0
"""What a clean installation of a node takes, with its drivers and its return to the cluster."""
_STORAGE_JOBS = (
    "Get-StorageJob -CimSession $node | Where-Object { 'New', 'Running', 'Suspended' -contains $_.JobState }"
)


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
        unhealthy = unhealthy_problems(cluster)
        if unhealthy and heals_by_itself(cluster):
            yield warning(unhealthy[0].code, unhealthy[0].message, "Maintenance waits for the repair.")
        else:
            yield from unhealthy
        for number, node in enumerate(self.meant(cluster)):
            found = tuple(one for one in DrainNode(node).check(cluster) if one not in unhealthy)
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
        now = quorum_status(cluster)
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
        has_pool = cluster.pool.exists
        return steps(
            f"foreach ($node in {names}) {{",
            *leave,
            f"    {on_drives(cluster, 'Enable-StorageMaintenanceMode', '$node')}" if has_pool else "",
            *((*restart, back) if self.restarts else ('    Read-Host -Prompt "Maintain $node, then press Enter"',)),
            f"    {on_drives(cluster, 'Disable-StorageMaintenanceMode', '$node')}" if has_pool else "",
            *self._resume(cluster),
            f"    do {{ Start-Sleep -Seconds 30 }} while ({_STORAGE_JOBS})" if has_pool else "",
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


class UpgradeNodes(PatchNodes, frozen=True, tag="upgrade-nodes"):
    """Upgrade one node after the other to the next release: drain it, install the release, and return it to the
    cluster."""

    offline_seconds: float = INSTALLATION_SECONDS
    failback: bool = False
    """Not possible: the node is evicted, so the cluster forgets which VMs it had."""

    def title(self, cluster: Cluster) -> str:
        release = _next(cluster)
        names = node_names(cluster, self.nodes) if self.nodes else "all nodes"
        return f"Upgrade {names} to {f'Windows Server {release.name}' if release is not None else 'the next release'}"

    def meant(self, cluster: Cluster) -> tuple[NodeId, ...]:
        """Return the nodes in their order. By default these are all that still have the older release."""
        if self.nodes:
            return self.nodes
        return tuple(node.id for node in cluster.nodes.values() if node.is_up and not has_next(cluster, node.id))

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        found, release = self._found_at_once(cluster), _next(cluster)
        if release is None or blockers(found):
            return found
        text = (
            f"Until all nodes run Windows Server {release.name} and the functional level is updated, new virtual "
            "machines keep the old configuration version. Don't create or resize volumes meanwhile."
        )
        return (*found, *self._too_old(cluster, release), warning("mixed-mode", text, "Finish within four weeks."))

    def refusals(self, cluster: Cluster) -> tuple[Problem, ...]:
        """See Request.refusals. It doesn't look at every VM."""
        return blockers(self._found_at_once(cluster))

    def _found_at_once(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return the problems except for warnings about the upgrade itself."""
        release = _next(cluster)
        if release is None or not capabilities(cluster.profile).features.rolling_upgrade:
            return (_no_next(cluster, "no-upgrade"),)
        if self.failback:
            text = "Roles can't fail back after an upgrade, because each node is evicted and added again."
            return (Problem("no-failback", text, "Turn off failback, and balance the load afterwards."),)
        done = next((node for node in self.nodes if node in cluster.nodes and has_next(cluster, node)), None)
        if done is not None:
            return (
                Problem(
                    "upgraded",
                    f"{node_name(cluster, done)} already runs Windows Server {release.name}.",
                    "Leave it out.",
                ),
            )
        if not self.meant(cluster):
            text = f"All nodes already run Windows Server {release.name}."
            return (Problem("upgraded", text, "Update the functional level."),)
        return (*self._unable(cluster, release), *super().check(cluster))

    def _unable(self, cluster: Cluster, release: Profile) -> Iterator[Problem]:
        """Check that the release can run VMs on the processors of the nodes."""
        nodes = [node for node in self.meant(cluster) if node in cluster.nodes]
        lacking = [node for node in nodes if needs_slat(release) and not cluster.nodes[node].processor.slat]
        if lacking:
            names = node_names(cluster, lacking, 3)
            text = f"Windows Server {release.name} can't run virtual machines on {names} because the processors lack"
            yield Problem("no-slat", f"{text} second level address translation.", "Replace the processors first.")

    def _too_old(self, cluster: Cluster, release: Profile) -> Iterator[Problem]:
        """Warn of VMs that the release doesn't run: they would keep the last nodes from being upgraded."""
        nodes = self.meant(cluster)
        vms = (vm for vm in cluster.vms.values() if vm.highly_available or vm.owner in nodes)
        old = [vm.id for vm in vms if not runs_version(release, version_of(cluster, vm))]
        if old:
            text = (
                f"Windows Server {release.name} can't run {vm_names(cluster, old)}, because it supports configuration"
            )
            text = f"{text} versions from {release.oldest_vm_version:.1f} on."
            one = "Shut it down and update its configuration version before the last node is upgraded."
            several = "Shut them down and update their configuration versions before the last node is upgraded."
            yield warning("old-vm-version", text, one if len(old) == 1 else several)

    def powershell(self, cluster: Cluster) -> str:
        if _next(cluster) is None:
            return comment(f"Windows Server {cluster.profile.title} doesn't support rolling upgrades.")
        found: list[str] = []
        for node in self.meant(cluster):
            found += (on_node(cluster, "Suspend-ClusterNode", node, "-Drain -Wait"), *installation_of(cluster, node))
        return steps(*found) or comment(f"All nodes already run {name_of_next(cluster)}.")


class UpdateFunctionalLevel(Request, frozen=True, tag="update-functional-level"):
    """Update the functional level of a cluster whose nodes all have the next release. This can't be undone."""

    title_text = "Update the cluster functional level"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        release = _next(cluster)
        if release is None:
            yield _no_next(cluster, "newest-level")
            return
        old = [node for node in members(cluster) if not has_next(cluster, node)]
        if old:
            verb = "doesn't" if len(old) == 1 else "don't"
            names = node_names(cluster, old, 3)
            text = f"Can't update the functional level because {names} {verb} run Windows Server {release.name}."
            yield Problem("old-nodes", text, "Upgrade all nodes first.")
            return
        down = [node for node in members(cluster) if cluster.nodes[node].state is not NodeState.UP]
        if down:
            verb = "isn't" if len(down) == 1 else "aren't"
            text = f"Can't update the functional level because {node_names(cluster, down, 3)} {verb} up."
            yield Problem("node-down", text, "Bring all nodes up first, and resume those that are paused.")
            return
        past = f"Windows Server {cluster.profile.title}"
        text = f"{cluster.name} can't go back to {past}, and nodes with that release can't join."
        yield warning("no-way-back", text)

    def powershell(self, cluster: Cluster) -> str:
        if _next(cluster) is None or capabilities(cluster.profile).functional_level < 8:
            return comment(f"Windows Server {cluster.profile.title} has no later functional level.")
        return "Update-ClusterFunctionalLevel -Force"


def name_of_next(cluster: Cluster) -> str:
    """Return the name of the next release."""
    release = _next(cluster)
    return "the next release" if release is None else f"Windows Server {release.name}"


def installation_of(cluster: Cluster, node: NodeId) -> tuple[str, ...]:
    """Return the PowerShell that upgrades a drained node. The installation is a manual step."""
    name, release = node_name(cluster, node), name_of_next(cluster)
    text = f"Install {release} on {name}, with the domain, the roles and the virtual switches that it had."
    return (
        on_node(cluster, "Remove-ClusterNode", node, "-Force"),
        comment(f"{text} Only management tools of {release} or later can add it to the cluster."),
        AddNode(node).powershell(cluster),
    )


def _no_next(cluster: Cluster, code: str) -> Problem:
    """The problem that a cluster has no next release: there is none yet, or it's too old for rolling upgrades."""
    name = f"Windows Server {cluster.profile.title}"
    if capabilities(cluster.profile).functional_level and _next(cluster) is None:
        return Problem(code, f"{name} is the newest release.")
    return Problem(code, f"{name} doesn't support rolling upgrades.", "Create a new cluster.")


def _next(cluster: Cluster) -> Profile | None:
    return next_release(capabilities(cluster.profile))
