"""Requests that upgrade a cluster to the next release of Windows Server node by node, and complete the upgrade."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.membership import members
from hvgui.cluster.nodes import NodeState
from hvgui.cluster.profiles import Profile, capabilities
from hvgui.cluster.releases import has_next, needs_slat, next_release, runs_version, version_of
from hvgui.requests.maintenance import PatchNodes
from hvgui.requests.node_service import AddNode
from hvgui.requests.powershell import comment, on_node, steps
from hvgui.requests.problems import Problem, blockers, warning
from hvgui.requests.request import Request, node_name, node_names
from hvgui.requests.storage_names import vm_names

INSTALLATION_SECONDS = 2700.0
"""What a clean installation of a node takes, with its drivers and its return to the cluster."""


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
            return (Problem("no-failback", text, "Leave failback out, and balance the load afterwards."),)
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
    """Return the PowerShell that gives a drained node the next release. A person does the installation itself."""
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
