"""Requests on sites and racks: where nodes and SANs stand, and which site the cluster and its VMs prefer."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.nodes import Node, NodeState
from hvgui.cluster.storage import San
from hvgui.requests.faults import NodeRequest
from hvgui.requests.powershell import comment, get, get_role, quoted, steps
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, node_name, vm_name
from hvgui.requests.storage_faults import SanRequest
from hvgui.requests.storage_names import san_name

LONGEST_NAME = 80


def _release_problems(cluster: Cluster) -> tuple[Problem, ...]:
    if cluster.profile.failures.preferred_site:
        return ()
    text = f"Windows Server {cluster.profile.title} doesn't support sites and racks."
    return (Problem("no-fault-domains", text, "Use a cluster of Windows Server 2016 or later."),)


def _lacking(cluster: Cluster) -> str:
    return comment(f"Windows Server {cluster.profile.title} doesn't support sites and racks.")


def _name_problems(what: str, name: str) -> tuple[Problem, ...]:
    if len(name) <= LONGEST_NAME and name == name.strip() and name.isprintable():
        return ()
    text = f"The name of a {what} has up to {LONGEST_NAME} characters on one line, and no spaces around it."
    return (Problem("name", text, "Enter another name."),)


def site_problems(cluster: Cluster, site: str) -> tuple[Problem, ...]:
    """Check that the release has sites, and that this can be the name of one."""
    return _release_problems(cluster) or _name_problems("site", site)


class SetFaultDomain(NodeRequest, frozen=True, tag="set-fault-domain"):
    """Set the site, rack and chassis of a node."""

    site: str = ""
    rack: str = ""
    chassis: str = ""

    def title(self, cluster: Cluster) -> str:
        where = ", ".join(filter(None, (self.site, self.rack, self.chassis))) or "no site"
        return f"Set the site and rack of {node_name(cluster, self.node)} to {where}"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        wrong = (
            *_release_problems(cluster),
            *_name_problems("site", self.site),
            *_name_problems("rack", self.rack),
            *_name_problems("chassis", self.chassis),
        )
        others = [one for one in cluster.nodes.values() if one.id != self.node]
        return wrong or _rack_problems(others, self.site, self.rack) or self._chassis_problems(others)

    def _chassis_problems(self, others: Sequence[Node]) -> tuple[Problem, ...]:
        """Blades in one chassis share its rack and site."""
        beside = (one for one in others if self.chassis and one.chassis == self.chassis)
        elsewhere = next((one for one in beside if (one.site, one.rack) != (self.site, self.rack)), None)
        if elsewhere is None:
            return ()
        where = ", ".join(filter(None, (elsewhere.site, elsewhere.rack))) or "no rack"
        text = f"The chassis {self.chassis} is in {where}, together with {elsewhere.name}."
        return (Problem("chassis-elsewhere", text, "Enter another chassis, or the same site and rack."),)

    def powershell(self, cluster: Cluster) -> str:
        if not cluster.profile.failures.preferred_site:
            return _lacking(cluster)
        nodes = cluster.nodes.values()
        lines, parent = [], ""
        # Each with its current parent domain.
        for kind, name, known in (
            ("Site", self.site, {one.site: "" for one in nodes}),
            ("Rack", self.rack, {one.rack: one.site for one in nodes}),
            ("Chassis", self.chassis, {one.chassis: one.rack or one.site for one in nodes}),
        ):
            if name and name not in known:
                within = f" -FaultDomain {quoted(parent)}" if parent else ""
                lines.append(f"New-ClusterFaultDomain -Name {quoted(name)} -FaultDomainType {kind}{within}")
            elif name and known[name] != parent:
                lines.append(
                    f"{get('Get-ClusterFaultDomain', name)} | Set-ClusterFaultDomain -FaultDomain {quoted(parent)}"
                )
            parent = name or parent
        domain = get("Get-ClusterFaultDomain", node_name(cluster, self.node))
        lines.append(f"{domain} | Set-ClusterFaultDomain -FaultDomain {quoted(parent)}")
        return steps(*lines)


def _rack_problems(others: Sequence[Node | San], site: str, rack: str) -> tuple[Problem, ...]:
    """A rack is in one site."""
    elsewhere = next((one for one in others if rack and one.rack == rack and one.site != site), None)
    if elsewhere is None:
        return ()
    text = f"The rack {rack} is in {elsewhere.site or 'no site'}, where {elsewhere.name} stands."
    return (Problem("rack-elsewhere", text, "Enter another rack, or the same site."),)


class SetSanFaultDomain(SanRequest, frozen=True, tag="set-san-fault-domain"):
    """Set the site and rack that a storage system fails with."""

    site: str = ""
    """Empty: it is outside of all sites or mirrored between them, and survives the loss of each."""
    rack: str = ""
    cmdlet = "# A cluster doesn't know the site of {san}. It uses the site of the node that coordinates a volume."

    def title(self, cluster: Cluster) -> str:
        where = ", ".join(filter(None, (self.site, self.rack))) or "no site"
        return f"Set the site and rack of {san_name(cluster, self.san)} to {where}"

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        wrong = (*_release_problems(cluster), *_name_problems("site", self.site), *_name_problems("rack", self.rack))
        return wrong or _rack_problems(list(cluster.nodes.values()), self.site, self.rack)


def sites_of(cluster: Cluster) -> tuple[str, ...]:
    """Return the sites that contain nodes of the cluster, by name."""
    return tuple(sorted({node.site for node in cluster.nodes.values() if node.site and node.is_member}))


class SetPreferredSite(Request, frozen=True, tag="set-preferred-site"):
    """Set which site continues when a cluster is split in half, and where VMs start first after a failure."""

    site: str = ""
    """Empty: none is preferred."""
    vm: VmId | None = None
    """Only for this VM; None: for the cluster."""

    def title(self, cluster: Cluster) -> str:
        whose = cluster.name if self.vm is None else vm_name(cluster, self.vm)
        return f"Set the preferred site of {whose} to {self.site or 'none'}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.vm is not None and self.vm not in cluster.vms:
            return (Problem("no-such-vm", f"{vm_name(cluster, self.vm)} wasn't found in this cluster."),)
        wrong = _release_problems(cluster)
        sites = sites_of(cluster)
        if wrong or not self.site or self.site in sites:
            return wrong
        text = f"No node of {cluster.name} is in a site named {self.site}."
        there = f"Select one of these sites: {', '.join(sites)}." if sites else "Set the site of its nodes first."
        return (Problem("no-such-site", text, there),)

    def powershell(self, cluster: Cluster) -> str:
        if not cluster.profile.failures.preferred_site:
            return _lacking(cluster)
        whose = "Get-Cluster" if self.vm is None else get_role(cluster, self.vm)
        return f"({whose}).PreferredSite = {quoted(self.site)}"
