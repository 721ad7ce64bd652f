"""Fault domains: the sites, racks and chassis whose nodes and storage can fail together.

Begin with `places`, which lists them as `FaultDomain`s. "Place" is the short word for any of the three.
"""

import msgspec

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import San
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId, NodeId, SanId

_Domain = tuple[str, str, str, int]
"""A fault domain as site, rack, chassis and node ID. The ID is `_NO_NODE` unless the node is a domain of its own."""
_NO_NODE = -1


class FaultDomain(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, order=True):
    """A site, a rack or a chassis, described by the names that everything in it has in common."""

    site: str = ""
    rack: str = ""
    chassis: str = ""

    @property
    def name(self) -> str:
        """Return the name of the chassis, or failing that, the rack or the site."""
        return self.chassis or self.rack or self.site

    @property
    def kind(self) -> str:
        """Return `site`, `rack` or `chassis`."""
        if self.chassis:
            return "chassis"
        if self.rack:
            return "rack"
        return "site"

    def holds(self, record: Node | San) -> bool:
        """Return whether a node or SAN is in it. A SAN is never in a chassis."""
        chassis = record.chassis if isinstance(record, Node) else ""
        pairs = ((self.site, record.site), (self.rack, record.rack), (self.chassis, chassis))
        return bool(self.name) and all(not wanted or wanted == actual for wanted, actual in pairs)


def places(cluster: Cluster) -> tuple[FaultDomain, ...]:
    """Return every site, then every rack, then every chassis that contains a node, a SAN or the witness."""
    members = cluster.member_nodes
    named: list[Node | San] = [*members, *cluster.sans.values()]
    sites = {FaultDomain(record.site) for record in named if record.site}
    if witness_site(cluster):
        sites.add(FaultDomain(witness_site(cluster)))
    racks = {FaultDomain(record.site, record.rack) for record in named if record.rack}
    chassis = {FaultDomain(node.site, node.rack, node.chassis) for node in members if node.chassis}
    return (*sorted(sites), *sorted(racks), *sorted(chassis))


def nodes_in(cluster: Cluster, place: FaultDomain) -> tuple[NodeId, ...]:
    """Return the servers in a site, rack or chassis, by id."""
    return tuple(sorted(node.id for node in cluster.nodes.values() if place.holds(node)))


def sans_in(cluster: Cluster, place: FaultDomain) -> tuple[SanId, ...]:
    """Return the SANs in a site or rack, by id."""
    return tuple(sorted(san.id for san in cluster.sans.values() if place.holds(san)))


def has_witness(cluster: Cluster, place: FaultDomain) -> bool:
    """Return whether the file share witness fails along with a place. This is only known for whole sites."""
    return place.kind == "site" and bool(place.site) and place.site == witness_site(cluster)


def witness_site(cluster: Cluster) -> str:
    """Return the site whose failure takes down the file share witness.

    Empty if there is no witness or it has no site.
    """
    if cluster.quorum.model is QuorumModel.NODE_AND_SHARE:
        return cluster.quorum.witness_site
    return ""


def sans_of(cluster: Cluster, vm: VirtualMachine) -> tuple[San, ...]:
    """Return the SANs that hold disks of a VM, starting with the SAN of its first disk."""
    sans: dict[SanId, None] = {}
    for disk in vm.disks:
        lun: LunId | None = cluster.volumes[disk.volume].lun if disk.volume is not None else disk.lun
        if lun is not None:
            sans[cluster.luns[lun].san] = None
    return tuple(cluster.sans[san] for san in sans)


def storage_site(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the site of a VM's storage; empty: it is in none, or in all of them."""
    if _has_storage_sites(cluster):
        return next((san.site for san in sans_of(cluster, vm) if san.site), "")
    return ""


@remembered
def _has_storage_sites(cluster: Cluster) -> bool:
    return any(san.site for san in cluster.sans.values())


def fault_domains(cluster: Cluster) -> dict[NodeId, _Domain]:
    """Return the fault domain of each node, to be compared with others.

    That is its site. Where the sites of all nodes are the same it is the rack, then the chassis, then the node itself.
    """
    nodes = cluster.nodes.values()
    domains: dict[NodeId, _Domain] = {node.id: ("", "", "", node.id) for node in nodes}
    if len({node.site for node in nodes}) > 1:
        domains |= {node.id: (node.site, "", "", _NO_NODE) for node in nodes if node.site}
    elif len({node.rack for node in nodes}) > 1:
        domains |= {node.id: (node.site, node.rack, "", _NO_NODE) for node in nodes if node.rack}
    elif len({node.chassis for node in nodes}) > 1:
        domains |= {node.id: (node.site, node.rack, node.chassis, _NO_NODE) for node in nodes if node.chassis}
    return domains
