"""Distinguishes clusters that have the same name, by the IDs and names in their full readings."""

import msgspec

from hvgui.exchange.inventory.sections.standalone import STANDALONE
from hvgui.exchange.recording.inventories import parts_of
from hvgui.exchange.recording.live_readings import FullReading


class ClusterIdentity(msgspec.Struct, frozen=True):
    """What identifies a cluster besides its name. Everything is case-folded, and empty if it wasn't read."""

    id: str
    domain: str
    nodes: frozenset[str]
    vms: frozenset[str]

    @classmethod
    def of(cls, full: FullReading) -> ClusterIdentity:
        """Return which cluster a full reading has read."""
        root = parts_of(full, "cluster", "nodes", "vms", STANDALONE)
        cluster = root.child("cluster")
        nodes = frozenset(node.text("Name").casefold() for node in root.objects("nodes"))
        vms = frozenset(vm.text("Id").casefold() for vm in root.objects("vms"))
        domain = cluster.text("Domain")
        if root.flag(STANDALONE):
            domain = _domain_of_host(full) or domain
        return cls(cluster.text("Id").casefold(), domain.casefold(), nodes - {""}, vms - {""})

    def difference_from(self, other: ClusterIdentity) -> str:
        """Return what shows that this is another cluster, such as `in a.example`. Empty: nothing does."""
        if self.id and self.id == other.id:
            return ""
        if self.domain and other.domain and self.domain != other.domain:
            return f"in {self.domain}"
        if self.id and other.id:
            return f"with the ID {self.id}"
        has_other_nodes = self.nodes and other.nodes and self.nodes.isdisjoint(other.nodes)
        if has_other_nodes and self.vms.isdisjoint(other.vms):
            return "with other nodes and VMs"
        return ""


def _domain_of_host(full: FullReading) -> str:
    domains = (host.child("ComputerSystem").text("Domain") for host in parts_of(full, "hosts").objects("hosts"))
    # A computer without a domain names its workgroup here, which has no period.
    return next((domain for domain in domains if "." in domain), "")
