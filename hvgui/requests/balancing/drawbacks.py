"""Drawbacks of a node as the target of a migration, apart from its free capacity."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.fault_domains import storage_site
from hvgui.cluster.rules.measurements.route_migration_history import find_bad_record, find_suspicion
from hvgui.cluster.rules.vms.partners import fellow_controllers
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.migration.host_rules import soft_conflicts
from hvgui.requests.failover_rules.order import hosts_anti_affined

_NEARLY_FULL_SHARE = 0.05


class Drawbacks(NamedTuple):
    """The drawbacks of one target, most serious first. A node without one is preferred to any node that has it."""

    may_fail: bool = False
    has_partner: bool = False
    """Whether the node hosts a VM that should survive when this one fails."""
    is_nearly_full: bool = False
    is_in_other_site: bool = False
    text: str = ""
    """The record, the partner or the site, in a few words."""
    has_bad_record: bool = False
    """Whether the last live migrations of several VMs on this route were slow or failed."""
    is_suspected: bool = False
    """Whether migrations were slow or failed on another of the node's routes, for which it may be to blame."""
    starves_guests: bool = False
    """Whether guests would be short of memory or processors at the node's peak."""

    @property
    def rank(self) -> tuple[bool, ...]:
        """Return the key that sorts the best node first."""
        lesser = (self.has_partner, self.is_nearly_full, self.is_suspected, self.is_in_other_site)
        return self.may_fail, self.has_bad_record, self.starves_guests, *lesser


def home_site(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the site in which a VM should run: that of its storage, its preferred one, or the one that it is in."""
    return storage_site(cluster, vm) or vm.preferred_site or cluster.nodes[vm.owner].site


class DrawbackCheck:
    """Examines the nodes for one VM."""

    def __init__(self, cluster: Cluster, vm: VirtualMachine) -> None:
        self._cluster = cluster
        self._vm = vm
        self._site = home_site(cluster, vm)
        self._controllers = fellow_controllers(cluster, vm) - {vm.id}

    def of(self, node: NodeId, left_share: float, *, may_fail: bool, is_live: bool = True) -> Drawbacks:
        """Return the drawbacks of a node. `left_share`: the share of its scarcest resource that would stay free."""
        partner = self._partner_text(node)
        site = self._cluster.nodes[node].site
        is_in_other_site = bool(self._site and site) and site != self._site
        text = partner
        if is_in_other_site and not partner:
            text = f"In site {site}, not {self._site}"
        drawbacks = Drawbacks(may_fail, bool(partner), left_share < _NEARLY_FULL_SHARE, is_in_other_site, text)
        if is_live and self._vm.is_running:
            return self._with_record(drawbacks, node)
        return drawbacks

    def _with_record(self, drawbacks: Drawbacks, node: NodeId) -> Drawbacks:
        cluster = self._cluster
        if record := find_bad_record(cluster, self._vm.owner, node):
            return drawbacks._replace(has_bad_record=True, text=record.describe(cluster))
        if record := find_suspicion(cluster, node):
            text = drawbacks.text if drawbacks.has_partner else record.describe(cluster)
            return drawbacks._replace(is_suspected=True, text=text)
        return drawbacks

    def _partner_text(self, node: NodeId) -> str:
        if soft_conflicts(self._cluster, self._vm, node):
            return "Breaks a soft affinity rule"
        if hosts_anti_affined(self._cluster, self._vm, node):
            return "Hosts a VM of the same anti-affinity class"
        for other_id in sorted(self._controllers):
            other = self._cluster.vms[other_id]
            if other.owner != node or not other.state.holds_memory:
                continue
            if other.guest.is_domain_controller:
                return f"Hosts the domain controller {other.name}"
            return f"Hosts {other.name}, probably a domain controller"
        return ""
