"""The networks of an inventory: cluster networks, links, virtual switches and live migration networks."""

import ipaddress
from collections import Counter
from collections.abc import Mapping, Sequence
from statistics import median_low

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import Link, Network, NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.sources import READ, subject_of
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.rules.network.switches import default_switch
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import format_link_speed
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import INTERFACE_UP, NETWORK_ROLES, NETWORK_UP, SWITCH_KINDS
from hvgui.exchange.inventory.format.powershell_json import InventoryError, PsObject, Value
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, short_name

MAX_NETWORKS = 256
MAX_SWITCHES = 4_096
"""The limit for switches and for adapters, which are compared by name. A real cluster has a handful of each."""
_MAX_BYTES_PER_SECOND = 1e12
_FIRST_METRIC = 1_000
_FIRST_METRIC_WITH_GATEWAY = 10_000
"""2008 R2 numbers networks with a gateway from 10,000 on and the others from 1,000."""


_LONGEST_ORDER = 40 * MAX_NETWORKS
_ROLE_TEXTS = frozenset(str(key) for key in NETWORK_ROLES)

HIGHEST_VLAN = 4094

_NO_NETWORK = "0.0.0.0/32"
"""Placeholder for a subnet that belongs to none of the cluster's networks."""


class InventoryNetworks:
    """The networks and links of an inventory, and which network a virtual switch is bound to."""

    def __init__(self, root: PsObject, nodes: InventoryNodes, findings: Findings) -> None:
        self._findings = findings
        self._nodes = nodes
        self._adapters = self._adapters_by_address()
        self._by_switch: dict[str, NetworkId | None] = {}
        listed = list(root.objects("networks"))
        if len(listed) > MAX_NETWORKS:
            raise InventoryError(f"The inventory contains {len(listed):,} networks, but the maximum is {MAX_NETWORKS}.")
        interfaces = list(root.objects("networkInterfaces"))
        named = self._networks_by_name(listed)
        self._ids = {name.lower(): NetworkId(row) for row, name in enumerate(named)}
        self._has_any_role = any(map(_has_known_role, named.values()))
        with_gateway = self._gateways(interfaces)
        self._down = {self._ids[name.lower()] for name, entry in named.items() if _is_down(entry)}
        self.records = [
            self._network(self._ids[name.lower()], name, entry, with_gateway) for name, entry in named.items()
        ]
        if not self.records and nodes.is_standalone:
            self.records = [Network(NetworkId(0), "Network", has_gateway=True)]
        elif not self.records:
            findings.missing(
                "networks", "The inventory contains no cluster networks. One client network was assumed on every node."
            )
            self.records = [Network(NetworkId(0), "Cluster Network 1", has_gateway=True)]
        order = self._migration_order(root.child("cluster"), named)
        self.excludes_all = order == ()
        """Whether no network is left for live migration."""
        self.migration_order = order or ()
        """The live migration networks in order of preference, if an administrator chose them. Otherwise empty."""
        self.links = self._links(interfaces)
        self._network_of_adapter: dict[str, NetworkId] = {}
        for link in self.links[:MAX_SWITCHES]:
            self._network_of_adapter.setdefault(link.adapter.lower(), link.network)

    def of_switch(self, switch: str, where: str) -> NetworkId | None:
        """Return the network that a virtual switch is bound to, matched by name. Defaults to the client network."""
        if not switch:
            return None
        if switch not in self._by_switch:
            self._by_switch[switch] = self._network_for_switch_name(switch)
        matched = self._by_switch[switch]
        if matched is not None:
            return matched
        clients = [network for network in self.records if network.role is NetworkRole.CLUSTER_AND_CLIENT]
        chosen = min(clients or self.records, key=lambda network: (not network.has_gateway, network.id))
        if not self._nodes.is_standalone:
            text = f"The cluster network of the virtual switch '{switch}' couldn't be determined."
            self._findings.assumed(f"{text} {chosen.name} was assumed.", where)
        return chosen.id

    def _migration_order(self, cluster: PsObject, named: dict[str, PsObject]) -> tuple[NetworkId, ...] | None:
        """Return the live migration networks in order, or None if neither their order nor exclusions are set."""
        by_id = {
            entry.text("Id").lower(): NetworkId(row) for row, entry in enumerate(named.values()) if entry.has("Id")
        }
        chosen = _ids_in(cluster.text("MigrationNetworkOrder", longest=_LONGEST_ORDER))
        excluded = _ids_in(cluster.text("MigrationExcludeNetworks", longest=_LONGEST_ORDER))
        for guid in (*chosen, *excluded):
            if guid not in by_id:
                self._findings.note(
                    "cluster",
                    f"Its live migration networks include {guid[:60]}, which isn't listed. This network was left out.",
                )
        if not chosen and not excluded:
            return None
        usable = [network for network in self.records if network.role is not NetworkRole.NONE]
        usable.sort(key=lambda network: (network.has_gateway, -network.metric, network.id))
        usual_order = [network.id for network in usable]
        chosen_order = [by_id[guid] for guid in chosen if guid in by_id]
        barred = {by_id[guid] for guid in excluded if guid in by_id}
        allowed = tuple(network for network in dict.fromkeys(chosen_order or usual_order) if network not in barred)
        return allowed or tuple(network for network in usual_order if network not in barred)

    def _network_for_switch_name(self, switch: str) -> NetworkId | None:
        """Return the network whose adapter (`vEthernet (Client)`) or whose own name contains the switch's name."""
        if len(self._by_switch) > MAX_SWITCHES:
            return None
        for adapter, network in self._network_of_adapter.items():
            if switch.lower() in adapter:
                return network
        for record in self.records:
            if switch.lower() in record.name.lower():
                return record.id
        return None

    def _networks_by_name(self, listed: list[PsObject]) -> dict[str, PsObject]:
        named: dict[str, PsObject] = {}
        taken: set[str] = set()
        for entry in listed:
            name = entry.text("Name") or f"Network {len(named) + 1}"
            if name.lower() in taken:
                self._findings.unsure(
                    Topic.NETWORKS,
                    entry.where,
                    f"The network {name} is listed twice. The second one was left out.",
                    Level.ERROR,
                )
            else:
                taken.add(name.lower())
                named[name] = entry
        return named

    def _network(self, network: NetworkId, name: str, entry: PsObject, with_gateway: set[str]) -> Network:
        role = entry.one_of(NETWORK_ROLES, "Role")
        if role is None:
            role = NetworkRole.NONE if self._has_any_role else NetworkRole.CLUSTER_AND_CLIENT
            used = "No cluster use" if self._has_any_role else "Cluster and client use"
            self._findings.missing(name, f"Its role is unknown. {used} was assumed.", Topic.NETWORKS)
        metric = entry.count("Metric", most=10_000_000)
        gateway = name.lower() in with_gateway
        if not any(adapter.has("DefaultIPGateway") for adapter in self._adapters.values()):
            has_gateway_metric = metric is None or metric >= _FIRST_METRIC_WITH_GATEWAY
            gateway = role is NetworkRole.CLUSTER_AND_CLIENT and has_gateway_metric
            self._findings.assumed(
                "The inventory doesn't say whether the network has a gateway. This was inferred from its "
                "role and metric.",
                name,
            )
        address = entry.text("Address")
        is_partitioned = entry.text("State").lower() in ("2", "partitioned")
        if is_partitioned:
            self._findings.fault(name, "It's partitioned. Its nodes were assumed to communicate where links are up.")
        metric = _FIRST_METRIC if metric is None else metric
        return Network(network, name, role, gateway, metric, address, is_reported_partitioned=is_partitioned)

    def _adapters_by_address(self) -> dict[tuple[NodeId, str], PsObject]:
        """Return the hosts' adapters by node and address."""
        adapters: dict[tuple[NodeId, str], PsObject] = {}
        for key, host in self._nodes.hosts.items():
            node = self._nodes.find(key)
            if node is None:
                continue
            for adapter in host.objects("Adapters"):
                for address in adapter.names("IPAddress"):
                    adapters.setdefault((node, address), adapter)
        return adapters

    def _gateways(self, interfaces: list[PsObject]) -> set[str]:
        """Return the networks on which some node has a default gateway."""
        networks: set[str] = set()
        for interface in interfaces:
            node = self._nodes.find(interface.text("Node"))
            if node is None:
                continue
            adapter = self._adapters.get((node, interface.text("Address")))
            if adapter is not None and adapter.names("DefaultIPGateway"):
                networks.add(interface.text("Network").lower())
        return networks

    def _links(self, interfaces: list[PsObject]) -> list[Link]:
        if not interfaces and not self._nodes.is_standalone:
            self._findings.missing(
                "networkInterfaces",
                "The inventory contains no network interfaces. Every node was connected to every network.",
            )
        # Without its networks, every interface would be left out, and the cluster would seem to have no quorum.
        if not interfaces or not self._ids:
            return [
                Link(node.id, network.id, StandIns.link_bytes_per_second, up=network.id not in self._down)
                for node in self._nodes.records
                for network in self.records
            ]
        links: dict[tuple[NodeId, NetworkId], Link] = {}
        assumed_speeds = self._usual_speeds(interfaces)
        for interface in interfaces:
            link = self._link(interface, assumed_speeds)
            if link is None:
                continue
            first = links.setdefault(link.key, link)
            text = "The node has a second interface on the same network, which was left out."
            if first.up != link.up:
                self._findings.unsure(Topic.NETWORK_STATES, interface.where, f"{text} Only one of the two is up.")
            elif first is not link:
                self._findings.note(interface.where, text)
        return list(links.values())

    def _usual_speeds(self, interfaces: list[PsObject]) -> dict[NetworkId, float]:
        """Return what an unread link is assumed to have, for the networks on which others were read."""
        speeds: dict[NetworkId, list[float]] = {}
        for interface in interfaces:
            node = self._nodes.find(interface.text("Node"))
            network = self._ids.get(interface.text("Network").lower())
            if node is None or network is None:
                continue
            if speed := _speed(self._adapters.get((node, interface.text("Address")))):
                speeds.setdefault(network, []).append(speed)
        return {network: StandIns.link_speed_factor * median_low(read) for network, read in speeds.items()}

    def _link(self, interface: PsObject, assumed_speeds: Mapping[NetworkId, float]) -> Link | None:
        node = self._nodes.find(interface.text("Node"))
        network = self._ids.get(interface.text("Network").lower())
        name = interface.text("Name") or interface.where
        if node is None or network is None:
            unlisted = "Node" if node is None else "Network"
            lacking = f"{unlisted.lower()} {interface.text(unlisted)!r}"
            self._findings.unsure(
                Topic.NETWORKS,
                interface.where,
                f"The interface {name} belongs to {lacking}, which isn't listed. The interface was left out.",
                Level.ERROR,
            )
            return None
        up = interface.one_of(INTERFACE_UP, "State") if interface.has("State") else True
        address = interface.text("Address")
        adapter = self._adapters.get((node, address))
        speed = _speed(adapter)
        connection_name = "" if adapter is None else adapter.text("NetConnectionID")
        link = Link(
            node,
            network,
            speed or assumed_speeds.get(network, StandIns.link_bytes_per_second),
            up=up is not False and network not in self._down,
            adapter=connection_name or interface.text("Adapter") or name,
            address=address,
        )
        if speed is None:
            assumed = format_link_speed(link.bytes_per_second)
            self._findings.assumed(f"The speed of the interface isn't specified. {assumed} was assumed.", name)
        else:
            self._findings.came_from(Input.LINK_SPEED, subject_of(link), READ)
        return link


def _has_known_role(network: PsObject) -> bool:
    return network.text("Role").replace(" ", "").lower() in _ROLE_TEXTS


def _is_down(network: PsObject) -> bool:
    return network.has("State") and network.one_of(NETWORK_UP, "State") is False


def _speed(adapter: PsObject | None) -> float | None:
    """Return bytes per second. Windows reports bits, and 2^63 - 1 or 0 for a disconnected cable."""
    bits = None if adapter is None else adapter.number("Speed")
    if bits is None or not 0 < bits / 8 <= _MAX_BYTES_PER_SECOND:
        return None
    return bits / 8


def _ids_in(text: str) -> tuple[str, ...]:
    return tuple(part.strip().lower() for part in text.split(";") if part.strip())


def _lists_adapters(switch: PsObject) -> bool:
    properties = ("NetAdapterNames", "NetAdapterInterfaceDescriptions", "NetAdapterInterfaceDescription")
    return any(switch.raw(name) for name in properties)


class InventorySwitches:
    """The switches of all hosts by name. Hosts that list none are assumed to have all of them."""

    def __init__(self, nodes: InventoryNodes, networks: InventoryNetworks, findings: Findings) -> None:
        self._networks = networks
        self._findings = findings
        self._node_names = {node.id: node.name for node in nodes.records}
        self._all_nodes = [node.id for node in nodes.records]
        self._by_name: dict[str, VirtualSwitch] = {}
        listed = {nodes.find(key): list(host.objects("Switches")) for key, host in nodes.hosts.items()}
        self._nodes_with_switches = [node for node, switches in listed.items() if node is not None and switches]
        namesakes: dict[str, list[tuple[NodeId, PsObject]]] = {}
        for node in self._nodes_with_switches:
            for entry in listed[node]:
                self._add(node, entry)
                namesakes.setdefault(entry.text("Name"), []).append((node, entry))
        for name in self._by_name:
            self._compare_spellings(name, namesakes[name])
            self._compare_adapters(name, namesakes[name])
        for key, host in nodes.hosts.items():
            if self._nodes_with_switches and host.has("Switches") and not any(host.quiet_objects("Switches")):
                text = "It lists no virtual switches. Those of the other nodes were assumed."
                findings.unsure(Topic.SWITCHES, host.text("ComputerName") or key, text)

    def _add(self, node: NodeId, entry: PsObject) -> None:
        """Add a node's switch, or add the node to the switch of that name that other nodes have."""
        name = entry.text("Name")
        known = self._by_name.get(name)
        if not name or (known is None and len(self._by_name) >= MAX_SWITCHES):
            self._findings.unsure(
                Topic.SWITCHES,
                self._node_names[node],
                "A virtual switch has no name or exceeds the maximum number of switches. It was left out.",
                Level.ERROR,
            )
            return
        kind = entry.one_of(SWITCH_KINDS, "SwitchType") or self._assumed_kind(node, entry)
        if known is None:
            self._by_name[name] = self._new_switch(name, kind, entry, node)
            return
        if known.kind is not kind:
            text = f"The virtual switch {name} is {label(kind)} on this node and {label(known.kind)} on another node."
            if SwitchKind.EXTERNAL in (kind, known.kind):
                # The record describes the external ones. Each other node gets a fault: see `node_faults`.
                self._findings.note(self._node_names[node], text)
            else:
                self._findings.note(
                    self._node_names[node], f"{text} It was assumed to be {label(known.kind)} on all nodes."
                )
            if kind is SwitchKind.EXTERNAL:
                known = replace(self._new_switch(name, kind, entry, node), nodes=known.nodes)
        self._by_name[name] = replace(known, nodes=(*(known.nodes or ()), node))

    def _compare_spellings(self, name: str, entries: list[tuple[NodeId, PsObject]]) -> None:
        """Report a switch whose name differs between nodes before it's trimmed. A VM finds its switch by that name."""
        spellings = Counter(str(entry.raw("Name")) for _, entry in entries)
        usual = max(spellings, key=lambda spelling: (spellings[spelling], spelling == name))
        for node, entry in entries:
            if str(entry.raw("Name")) != usual:
                text = (
                    f"The name of its virtual switch {name} differs from that on other nodes by a space or an "
                    "invisible character. Give it the same name on all nodes."
                )
                self._findings.unsure(Topic.SWITCHES, self._node_names[node], text)

    def _compare_adapters(self, name: str, entries: list[tuple[NodeId, PsObject]]) -> None:
        # If no node lists adapters for a switch, the file's source doesn't tell them.
        if not any(_lists_adapters(entry) for _, entry in entries):
            return
        for node, entry in entries:
            is_external = entry.quietly().one_of(SWITCH_KINDS, "SwitchType") is SwitchKind.EXTERNAL
            if is_external and not _lists_adapters(entry):
                text = f"Its external switch {name} lists no network adapter. Check that it's bound to one."
                self._findings.unsure(Topic.SWITCHES, self._node_names[node], text)

    def _assumed_kind(self, node: NodeId, switch: PsObject) -> SwitchKind:
        # Only an external switch has physical adapters. Without them, it may as well be private.
        if not _lists_adapters(switch):
            text = f"The type of the virtual switch {switch.text('Name')} isn't specified. External was assumed."
            self._findings.unsure(Topic.SWITCHES, self._node_names[node], text)
        return SwitchKind.EXTERNAL

    def _new_switch(self, name: str, kind: SwitchKind, entry: PsObject, node: NodeId) -> VirtualSwitch:
        is_external = kind is SwitchKind.EXTERNAL
        members: tuple[str, ...] = ()
        if is_external:
            members = entry.names("NetAdapterNames") or entry.names("NetAdapterInterfaceDescriptions")
        return VirtualSwitch(
            name,
            kind,
            network=self._networks.of_switch(name, name) if is_external else None,
            nodes=(node,),
            team=members if len(members) > 1 else (),
            host_shares=not is_external or entry.flag("AllowManagementOS") is not False,
            host_vlan=entry.count("VlanId", most=HIGHEST_VLAN) or 0,
        )

    @property
    def records(self) -> tuple[VirtualSwitch, ...]:
        """Return the switches that differ from each network's default switch, and the missing ones."""
        if not self._by_name:
            return ()
        nodes_without_list = [node for node in self._all_nodes if node not in self._nodes_with_switches]
        switches = {}
        for switch in self._by_name.values():
            nodes = tuple(sorted({*(switch.nodes or ()), *nodes_without_list}))
            is_everywhere = len(nodes) == len(self._all_nodes)
            switches[switch.name] = replace(switch, nodes=None if is_everywhere else nodes)
        defaults = {network.name: default_switch(network) for network in self._networks.records}
        missing = (defaults[network.name] for network in self._networks.records if self._is_missing(network))
        changed = (switch for name, switch in switches.items() if switch != defaults.get(name))
        return (*changed, *(replace(switch, nodes=()) for switch in missing))

    def _is_missing(self, network: Network) -> bool:
        return network.role is NetworkRole.CLUSTER_AND_CLIENT and network.name not in self._by_name

    def connection(self, adapter: PsObject, vm: str) -> tuple[NetworkId | None, str]:
        """Return an adapter's network, and the name of its switch unless that is the network's default switch."""
        name = adapter.text("SwitchName")
        switch = self._by_name.get(name) or self._unlisted(name, vm)
        if switch is None:
            return self._networks.of_switch(name, vm), ""
        default_names = {network.name for network in self._networks.records if network.id == switch.network}
        return switch.network, "" if switch.name in default_names else switch.name

    def _unlisted(self, name: str, vm: str) -> VirtualSwitch | None:
        """Return the switch for a name that no host lists in this spelling. None: no host's switches were read."""
        if not name or not self._nodes_with_switches or len(self._by_name) >= MAX_SWITCHES:
            return None
        for switch in self._by_name.values():
            if switch.name.casefold() == name.casefold():
                return switch
        # It keeps its name, so that a refusal names it. Only hosts whose switches weren't read may have it.
        self._by_name[name] = VirtualSwitch(name, network=self._networks.of_switch(name, vm), nodes=())
        return self._by_name[name]


def with_host_networks(
    nodes: tuple[Node, ...],
    networks: tuple[Network, ...],
    hosts: Mapping[str, PsObject],
    links: Sequence[Link] = (),
) -> tuple[Node, ...]:
    """Return the nodes with the networks that their hosts accept."""
    addresses = {link.key: link.address for link in links}
    return tuple(_with_networks(node, networks, hosts.get(short_name(node.name)), addresses) for node in nodes)


def _with_networks(
    node: Node, networks: tuple[Network, ...], host: PsObject | None, addresses: Mapping[tuple[NodeId, NetworkId], str]
) -> Node:
    # An unconfigured host leaves the choice to its cluster, although it reports that it accepts no network.
    if host is None or host.child("VMHost").flag("UseAnyNetworkForMigration"):
        return node
    subnets = [subnet for entry in host.objects("MigrationNetworks") if (subnet := entry.text("Subnet"))]
    if not subnets:
        return node
    accepted = []
    for network in networks:
        own_addresses = _addresses_beside(host, addresses.get((node.id, network.id), ""))
        if any(_covers(subnet, network, own_addresses) for subnet in subnets):
            accepted.append(network.id)
    return replace(node, migration_networks=tuple(accepted))


def _addresses_beside(host: PsObject, address: str) -> tuple[str, ...]:
    """Return all addresses of the host's adapter that has this one, such as those of IPv6."""
    if not address:
        return ()
    of_adapters = (adapter.names("IPAddress") for adapter in host.quiet_objects("Adapters"))
    return next((addresses for addresses in of_adapters if address in addresses), (address,))


def _covers(subnet: str, network: Network, own_addresses: Sequence[str]) -> bool:
    """Return whether an entry of Get-VMMigrationNetwork, which may be one address, lets a node listen in a network."""
    if subnet == network.address:
        return True
    if not own_addresses:
        # Any address in the network may be the node's.
        return _is_in(network.address, subnet) or _is_in(subnet, _with_usual_prefix(network.address))
    return any(_is_in(address, subnet) for address in own_addresses)


def _with_usual_prefix(address: str) -> str:
    return address if "/" in address else f"{address}/24"


def _is_in(address: str, subnet: str) -> bool:
    try:
        return ipaddress.ip_address(address.partition("/")[0]) in ipaddress.ip_network(subnet, strict=False)
    except ValueError:
        return False


def host_networks_table(record: ClusterRecord, node: Node) -> dict[str, Value]:
    """Return the inventory properties of a host that accepts only certain networks, by its own address in each."""
    if node.migration_networks is None:
        return {}
    own_addresses = {link.network: link.address for link in record.links if link.node == node.id}
    subnets = []
    for network in record.networks:
        if network.id not in node.migration_networks:
            continue
        if address := own_addresses.get(network.id):
            subnets.append(f"{address}/{128 if ':' in address else 32}")
        elif network.address:
            subnets.append(network.address)
    return {"MigrationNetworks": [{"Subnet": subnet} for subnet in subnets or [_NO_NETWORK]]}
