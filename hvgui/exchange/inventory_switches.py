"""An inventory's virtual switches: Get-VMSwitch of each host, and what the adapters of VMs say of theirs."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.networks import Network, NetworkRole
from hvgui.cluster.switch_lookup import default_switch
from hvgui.cluster.switches import SwitchKind, VirtualSwitch
from hvgui.exchange.enumerations import SWITCH_KINDS
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_networks import MOST_SWITCHES, InventoryNetworks
from hvgui.exchange.inventory_nodes import InventoryNodes
from hvgui.exchange.powershell_json import PsObject

HIGHEST_VLAN = 4094


class InventorySwitches:
    """The switches of all hosts by name. Hosts that list none are assumed to have all of them."""

    def __init__(self, nodes: InventoryNodes, networks: InventoryNetworks, findings: Findings) -> None:
        self._networks, self._findings = networks, findings
        self._every = [node.id for node in nodes.records]
        self._by_name: dict[str, VirtualSwitch] = {}
        listed = {nodes.find(key): list(host.objects("Switches")) for key, host in nodes.hosts.items()}
        self._told = [node for node, switches in listed.items() if node is not None and switches]
        for node in self._told:
            for one in listed[node]:
                self._add(node, one)

    def _add(self, node: NodeId, one: PsObject) -> None:
        name = one.text("Name")
        before = self._by_name.get(name)
        if not name or (before is None and len(self._by_name) >= MOST_SWITCHES):
            self._findings.loss(
                one.where, "A virtual switch has no name or exceeds the maximum number of switches. It was left out."
            )
            return
        kind = one.one_of(SWITCH_KINDS, "SwitchType") or SwitchKind.EXTERNAL
        if before is None:
            self._by_name[name] = self._made(name, kind, one, node)
            return
        if before.kind is not kind:
            text = f"The virtual switch {name} is {label(kind)} on this node and {label(before.kind)} on another node. "
            self._findings.doubt(one.where, f"{text}It was assumed to be {label(before.kind)} on all nodes.")
        self._by_name[name] = replace(before, nodes=(*(before.nodes or ()), node))

    def _made(self, name: str, kind: SwitchKind, one: PsObject, node: NodeId) -> VirtualSwitch:
        is_external = kind is SwitchKind.EXTERNAL
        members = (one.names("NetAdapterNames") or one.names("NetAdapterInterfaceDescriptions")) if is_external else ()
        return VirtualSwitch(
            name,
            kind,
            self._networks.of_switch(name, one.where) if is_external else None,
            (node,),
            members if len(members) > 1 else (),
            not is_external or one.flag("AllowManagementOS") is not False,
            one.count("VlanId", most=HIGHEST_VLAN) or 0,
        )

    @property
    def records(self) -> tuple[VirtualSwitch, ...]:
        """Return the switches that differ from each network's default switch, and the missing ones."""
        if not self._by_name:
            return ()
        silent = [node for node in self._every if node not in self._told]
        found = {}
        for switch in self._by_name.values():
            nodes = tuple(sorted({*(switch.nodes or ()), *silent}))
            found[switch.name] = replace(switch, nodes=None if len(nodes) == len(self._every) else nodes)
        own = {one.name: default_switch(one) for one in self._networks.records}
        missing = (own[one.name] for one in self._networks.records if self._is_missing(one))
        changed = (switch for name, switch in found.items() if switch != own.get(name))
        return (*changed, *(replace(switch, nodes=()) for switch in missing))

    def _is_missing(self, network: Network) -> bool:
        return network.role is NetworkRole.CLUSTER_AND_CLIENT and network.name not in self._by_name

    def connection(self, adapter: PsObject, vm: str) -> tuple[NetworkId | None, str]:
        """Return the network that an adapter is connected to, and its switch's name if that isn't the network's
        default.
        """
        name = adapter.text("SwitchName")
        switch = self._by_name.get(name)
        if switch is None:
            return self._networks.of_switch(name, vm), ""
        own = {one.name for one in self._networks.records if one.id == switch.network}
        return switch.network, "" if name in own else name
