"""Finds the entries of an inventory that each node, VM and volume of its cluster was made from."""

from dataclasses import dataclass
from functools import cached_property

from hvgui.cluster.values.ids import VmId
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.measurements import Measurements
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes
from hvgui.exchange.inventory.sections.roles_and_rules import core_groups
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import InventoryStorage
from hvgui.exchange.inventory.sections.virtual_machines import InventoryVms
from hvgui.exchange.inventory.sections.witness_health import WitnessState, cluster_group

WRITTEN_BY_HVGUI = "written by hvgui from a lab"
"""The value of `collector` in an inventory that was exported from a lab."""


@dataclass(frozen=True)
class ImportedParts:
    """An inventory with the readers that have imported it, so that later steps can look up an object's entry."""

    root: PsObject
    nodes: InventoryNodes
    storage: InventoryStorage
    vms: InventoryVms
    witness: WitnessState | None
    """None: the cluster has no witness, or its quorum isn't known."""
    measured: Measurements

    def by_node(self, section: str) -> dict[int, PsObject]:
        """Return the entries of `nodes`, `hosts` or `errorLogs` by the ID of their node."""
        names = ("Name", "NodeName") if section == "nodes" else ("ComputerName", "Name", "PSComputerName")
        entries = ((self.nodes.find(entry.text(*names)), entry) for entry in self.root.quiet_objects(section))
        return {node: entry for node, entry in entries if node is not None}

    @cached_property
    def quiet_hosts(self) -> dict[int, PsObject]:
        """Return the entries of `hosts` in the order of their nodes."""
        return dict(sorted(self.by_node("hosts").items()))

    @cached_property
    def groups(self) -> list[PsObject]:
        """Return the entries of `groups`."""
        return list(self.root.quiet_objects("groups"))

    @cached_property
    def cluster_group(self) -> PsObject | None:
        """Return the entry of the cluster's own group."""
        return cluster_group(self.groups)

    @cached_property
    def other_roles(self) -> tuple[str, ...]:
        """Return the names of the groups that are neither VMs nor the cluster's own."""
        known = {role.name.lower() for role in self.vms.roles.values()}
        known |= core_groups(self.root.quietly())
        names = {group.text("Name") for group in self.groups}
        return tuple(sorted(name for name in names if name and name.lower() not in known))

    @cached_property
    def role_entries(self) -> dict[str, dict[VmId, PsObject]]:
        """Return the entries of `groups` and of `resources`, each by the ID of their VM."""
        return {section: self._by_role(section) for section in ("groups", "resources")}

    def _by_role(self, section: str) -> dict[VmId, PsObject]:
        is_groups = section == "groups"
        name = "Name" if is_groups else "OwnerGroup"
        listed = self.groups if is_groups else self.root.quiet_objects(section)
        entries = {
            entry.text(name).lower(): entry
            for entry in listed
            if entry.text("ResourceType").lower() in ("", "virtual machine")
        }
        return {vm: entries[role.name.lower()] for vm, role in self.vms.roles.items() if role.name.lower() in entries}
