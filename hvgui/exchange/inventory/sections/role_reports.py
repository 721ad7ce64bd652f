"""Finds the VMs whose roles are stopped, and what else a role holds.

A VM that was shut down has an offline role too, but its node lists it. So a role only counts as stopped if it's down,
and its owner has answered without its VM. Its configuration may also have failed, or its VM been deleted.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.guest_report import RoleReport
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, short_name
from hvgui.exchange.inventory.sections.roles_and_rules import Role

IS_UNLISTED = "IsUnlisted"
"""The mark of an entry of `vms` that was kept although no node lists it, because its role is stopped."""
_LISTS = frozenset((Topic.NODE, Topic.VMS))


def with_role_reports(
    vms: Sequence[VirtualMachine],
    roles: Mapping[VmId, Role],
    listed: Mapping[VmId, PsObject],
    nodes: InventoryNodes,
    root: PsObject,
) -> Iterator[VirtualMachine]:
    """Yield the VMs with what was read of their roles."""
    answering = _answering_nodes(vms, roles, listed, nodes, root) if len(listed) < len(vms) else set()
    for vm in vms:
        role = roles.get(vm.id)
        if role is None:
            yield vm
            continue
        entry = listed.get(vm.id)
        is_missing = nodes.find(role.owner) in answering if entry is None else bool(entry.flag(IS_UNLISTED))
        is_unlisted = is_missing and (role.is_offline or role.is_failed) and not vm.state.holds_memory
        report = RoleReport(is_unlisted, role.is_shared, role.other_resources)
        yield vm if report == vm.reported.role else replace(vm, reported=replace(vm.reported, role=report))


def _answering_nodes(
    vms: Sequence[VirtualMachine],
    roles: Mapping[VmId, Role],
    listed: Collection[VmId],
    nodes: InventoryNodes,
    root: PsObject,
) -> set[NodeId]:
    """Return the nodes whose list of VMs is whole."""
    if not root.has("vms"):
        return set()
    hosts = ((node, nodes.hosts.get(short_name(node.name))) for node in nodes.records if node.is_up)
    answering = {node.id for node, host in hosts if host is not None and not host.flag("IsLastKnown")}
    unlisted_names = {vm.name for vm in vms if vm.id not in listed}
    for problem in root.quiet_objects("problems"):
        for query in failed_queries(problem.text("where", longest=LONGEST_NOTE)):
            node = nodes.find(query.names.get("node", ""))
            # Any other query of a node looks like that of a VM with its name.
            names_no_vm = "vm" in query.names and query.names["vm"] not in unlisted_names
            if node is not None and not names_no_vm and not _LISTS.isdisjoint(query.topics):
                answering.discard(node)
    # Without its management service, Hyper-V lists nothing, and gives no error.
    with_listed = {vm.owner for vm in vms if vm.id in listed}
    with_online_role = {vm.owner for vm in vms if vm.id in roles and roles[vm.id].online}
    return answering - (with_online_role - with_listed)
