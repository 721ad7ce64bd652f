"""Commands for compute resiliency, anti-affinity, sites and racks."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.gui.commands.command import CLUSTER_MENU, NODE, NODE_MENU, PLACE, SAN, STORAGE_MENU, VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import opens, the_vms
from hvgui.gui.commands.request_commands import always_refused, no_lab, no_node, no_vm
from hvgui.gui.model.objects import Ref, place_at
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.site_checks import sites_of
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace, PlaceRequest, RestorePlace, SetPreferredSite
from hvgui.requests.failover.resiliency import ClearQuarantine, isolation_problems


def _no_isolation(context: CommandContext) -> str:
    if not context.has_lab:
        return no_lab(context)
    return next((str(problem) for problem in isolation_problems(context.cluster)), "")


def _no_isolation_for_vms(context: CommandContext) -> str:
    return _no_isolation(context) or no_vm(context)


def _no_places(context: CommandContext) -> str:
    return always_refused(context, SetPreferredSite(), "no-fault-domains")


def _no_site(context: CommandContext) -> str:
    why = _no_places(context)
    return why or ("" if sites_of(context.cluster) else tr("No node has a site. Assign nodes to sites first."))


def _nodes(context: CommandContext) -> tuple[NodeId, ...] | None:
    return tuple(ref.node for ref in context.chosen(NODE)) or None


def _no_node(context: CommandContext) -> str:
    return _no_places(context) or no_node(context)


def _sans(context: CommandContext) -> tuple[SanId, ...] | None:
    return tuple(SanId(ref.number) for ref in context.chosen(SAN)) or None


def _no_san(context: CommandContext) -> str:
    why = _no_places(context)
    return why or ("" if _sans(context) else tr("Select a storage system first (in the tree, below Storage)."))


def _place(kind: type[PlaceRequest], cluster: Cluster, ref: Ref) -> Request | None:
    place = place_at(cluster, ref)
    return None if place is None else kind(place.site, place.rack, place.chassis)


def _clear(_cluster: Cluster, ref: Ref) -> Request | None:
    return ClearQuarantine(node=ref.node)


COMMANDS = (
    Command(
        "cluster.resiliency",
        "Compute resiliency...",
        CLUSTER_MENU,
        icon="hourglass",
        run=opens("features.failover.resiliency_dialogs:resiliency_settings"),
        needs=lambda release: release.failures.isolates,
        reason=_no_isolation,
        changes=True,
        explanation="Sets how long VMs stay on a node that has lost communication, and when a node is quarantined.",
    ),
    Command(
        "cluster.anti-affinity",
        "Anti-affinity...",
        CLUSTER_MENU,
        icon="arrows-split-2",
        run=opens("features.failover.affinity_dialogs:anti_affinity"),
        reason=no_lab,
        changes=True,
        explanation="Sets whether VMs with the same anti-affinity class can share a node if no other is available.",
    ),
    Command(
        "cluster.preferred-site",
        "Preferred site...",
        CLUSTER_MENU,
        icon="sitemap",
        run=opens("features.failover.resiliency_dialogs:preferred_site"),
        needs=lambda release: release.failures.preferred_site,
        reason=_no_site,
        changes=True,
        explanation="Sets the site that continues if the cluster is split in half.",
    ),
)
NODE_COMMANDS = (
    Command(
        "node.clear-quarantine",
        "Clear quarantine",
        NODE_MENU,
        NODE,
        "lock",
        request=_clear,
        needs=lambda release: release.failures.isolates,
        explanation="Lets a quarantined node rejoin the cluster immediately.",
    ),
    Command(
        "node.fault-domain",
        "Site and rack...",
        NODE_MENU,
        NODE,
        "sitemap",
        run=opens("features.failover.resiliency_dialogs:fault_domain", _nodes),
        needs=lambda release: release.failures.preferred_site,
        reason=_no_node,
        changes=True,
        explanation="Sets the location of the node. VMs stay in their site if possible.",
    ),
)
PLACE_COMMANDS = (
    Command(
        "place.fail",
        "Simulate failure of this site or rack",
        NODE_MENU,
        PLACE,
        "bolt",
        request=partial(_place, FailPlace),
        asks=True,
        explanation="All nodes and storage systems there fail at the same time.",
    ),
    Command(
        "place.restore",
        "Restore this site or rack",
        NODE_MENU,
        PLACE,
        "plug",
        request=partial(_place, RestorePlace),
        explanation="Powers on all nodes and storage systems there.",
    ),
)
"""For a site, rack or chassis in the tree."""
SAN_COMMANDS = (
    Command(
        "san.fault-domain",
        "Site and rack...",
        STORAGE_MENU,
        SAN,
        "sitemap",
        run=opens("features.failover.resiliency_dialogs:san_fault_domain", _sans),
        needs=lambda release: release.failures.preferred_site,
        reason=_no_san,
        changes=True,
        explanation="Sets the site of the storage system. Without one, it survives the loss of any site.",
    ),
)
VM_COMMANDS = (
    Command(
        "vm.resiliency",
        "Resiliency...",
        VM_MENU,
        VM,
        "hourglass",
        run=opens("features.failover.resiliency_dialogs:vm_resiliency", the_vms),
        needs=lambda release: release.failures.isolates,
        reason=_no_isolation_for_vms,
        changes=True,
        explanation="Sets how long the VM waits for its node and its storage, and its preferred site.",
    ),
)
