"""Which nodes and SANs fail together: sites, racks within them, chassis within these, and nodes."""

from __future__ import annotations

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId, SanId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.membership import witness_site
from hvgui.cluster.nodes import Node
from hvgui.cluster.storage import San

_Domain = tuple[str, str, str, int]


class FaultDomain(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, order=True):
    """A site, a rack or a chassis, described by the names that everything in it has in common."""

    site: str = ""
    rack: str = ""
    chassis: str = ""

    @property
    def name(self) -> str:
        """Return the name of the chassis, else of the rack, else of the site."""
        return self.chassis or self.rack or self.site

    @property
    def kind(self) -> str:
        """Return `site`, `rack` or `chassis`."""
        return "chassis" if self.chassis else "rack" if self.rack else "site"

    def holds(self, record: Node | San) -> bool:
        """Return whether a node or SAN is in it. A SAN is in no chassis."""
        chassis = record.chassis if isinstance(record, Node) else ""
        pairs = ((self.site, record.site), (self.rack, record.rack), (self.chassis, chassis))
        return bool(self.name) and all(not wanted or wanted == has for wanted, has in pairs)


def places(cluster: Cluster) -> tuple[FaultDomain, ...]:
    """Return every site, then every rack, then every chassis that contains a node, a SAN or the witness."""
    members = [node for node in cluster.nodes.values() if node.is_member]
    named: list[Node | San] = [*members, *cluster.sans.values()]
    sites = {FaultDomain(one.site) for one in named if one.site}
    sites |= {FaultDomain(site) for site in (witness_site(cluster),) if site}
    racks = {FaultDomain(one.site, one.rack) for one in named if one.rack}
    chassis = {FaultDomain(node.site, node.rack, node.chassis) for node in members if node.chassis}
    return (*sorted(sites), *sorted(racks), *sorted(chassis))


def nodes_in(cluster: Cluster, place: FaultDomain) -> tuple[NodeId, ...]:
    """Return the servers in a site, rack or chassis, by id."""
    return tuple(sorted(node.id for node in cluster.nodes.values() if place.holds(node)))


def sans_in(cluster: Cluster, place: FaultDomain) -> tuple[SanId, ...]:
    """Return the SANs in a site or rack, by id."""
    return tuple(sorted(san.id for san in cluster.sans.values() if place.holds(san)))


def has_witness(cluster: Cluster, place: FaultDomain) -> bool:
    """Return whether the file share witness fails with a place. That's only known of whole sites."""
    return place.kind == "site" and bool(place.site) and place.site == witness_site(cluster)


def sans_of(cluster: Cluster, vm: VirtualMachine) -> tuple[San, ...]:
    """Return the SANs that hold disks of a VM, that of its first disk first."""
    found: dict[SanId, None] = {}
    for disk in vm.disks:
        lun: LunId | None = cluster.volumes[disk.volume].lun if disk.volume is not None else disk.lun
        if lun is not None:
            found[cluster.luns[lun].san] = None
    return tuple(cluster.sans[san] for san in found)


def storage_site(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the site of a VM's storage; empty: it is in none, or in all of them."""
    return next((san.site for san in sans_of(cluster, vm) if san.site), "")


def fault_domains(cluster: Cluster) -> dict[NodeId, _Domain]:
    """Return the fault domain of each node, to be compared with others.

    That is its site. Where the sites of all nodes are the same it is the rack, then the chassis, then the node itself.
    """
    nodes = cluster.nodes.values()
    if len({node.site for node in nodes}) > 1:
        return {node.id: (node.site, "", "", -1) if node.site else _alone(node) for node in nodes}
    if len({node.rack for node in nodes}) > 1:
        return {node.id: (node.site, node.rack, "", -1) if node.rack else _alone(node) for node in nodes}
    if len({node.chassis for node in nodes}) > 1:
        return {node.id: (node.site, node.rack, node.chassis, -1) if node.chassis else _alone(node) for node in nodes}
    return {node.id: _alone(node) for node in nodes}


def _alone(node: Node) -> _Domain:
    return "", "", "", node.id
