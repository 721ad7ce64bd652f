"""The networking of VMs, in four sections: virtual switches, lost networks, the physical switch, and MAC addresses."""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from itertools import islice

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, LinkKey, remembered
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.network import Network, NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.connectivity import can_communicate
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.versions import protects_networks
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId

_SENDING_STATES = (VmState.RUNNING, VmState.STOPPING)

ANNOUNCED_MOVES = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)
"""The migrations that end with an ARP packet. The VM keeps its MAC address in them."""
SWITCH_LEARNED = "switch-learned"
"""The code of that packet's event."""

_HYPER_V_MAC_PREFIX = 0x00155D << 24


# Virtual switches
def every_switch(cluster: Cluster) -> tuple[VirtualSwitch, ...]:
    """Return the switches on any node: first the network switches that VMs or clients use, then the others."""
    used = {adapter.switch or adapter.network for vm in cluster.vms.values() for adapter in vm.adapters}
    unused = {
        network.name
        for network in cluster.networks.values()
        if network.role is not NetworkRole.CLUSTER_AND_CLIENT and not {network.id, network.name} & used
    }
    return tuple(
        switch for switch in possible_switches(cluster) if switch.name not in unused or switch.name in cluster.switches
    )


def possible_switches(cluster: Cluster) -> tuple[VirtualSwitch, ...]:
    """Return the switches of `every_switch`, and those of unused networks. This is fast, because no VM is examined."""
    by_name = {network.name: default_switch(network) for network in cluster.networks.values()} | cluster.switches
    return tuple(switch for switch in by_name.values() if switch.nodes != ())


def default_switch(network: Network) -> VirtualSwitch:
    """Return the external switch that a network starts with."""
    return VirtualSwitch(network.name, network=network.id)


def switch_named(cluster: Cluster, name: str) -> VirtualSwitch | None:
    """Return the switch of that name; None: no node has one."""
    switch = cluster.switches.get(name)
    if switch is None:
        switch = next((default_switch(network) for network in cluster.networks.values() if network.name == name), None)
    return None if switch is None or switch.nodes == () else switch


def switch_kind_on(cluster: Cluster, switch: VirtualSwitch, node: NodeId) -> SwitchKind:
    """Return the kind that a switch has on one node. A real one can have lost its uplink there."""
    for fault in faults_of(cluster, BadState.SWITCH_NOT_EXTERNAL):
        if fault.name == cluster.nodes[node].name and fault.part == switch.name:
            if fault.state == SwitchKind.INTERNAL.value:
                return SwitchKind.INTERNAL
            return SwitchKind.PRIVATE
    return switch.kind


def joined_to_network(cluster: Cluster, adapter: NetworkAdapter, network: Network, node: NodeId) -> NetworkAdapter:
    """Return a new adapter on the first switch that a node has for a network."""
    on_network = (switch for switch in possible_switches(cluster) if switch.network == network.id)
    name = next((switch.name for switch in on_network if switch.is_on(node)), network.name)
    return replace(adapter, network=network.id, switch="" if name == network.name else name)


def switch_for_import(cluster: Cluster, name: str) -> VirtualSwitch | None:
    """Return the switch that an incoming adapter finds by its name, in any case. None: no node has one.

    A lab gives each network a switch of its name. A real cluster has none for a network such as that of its storage.
    """
    matches = [switch for switch in possible_switches(cluster) if switch.name.casefold() == name.casefold()]
    if is_imported(cluster) and any(switch.name not in cluster.switches for switch in matches):
        real_switches = every_switch(cluster)
        matches = [switch for switch in matches if switch in real_switches]
    return min(matches, key=lambda switch: switch.name != name, default=None)


def switch_name(cluster: Cluster, adapter: NetworkAdapter) -> str:
    """Return the name of the switch that an adapter is connected to; empty: it isn't connected."""
    if adapter.switch:
        return adapter.switch
    network = _network(cluster, adapter.network)
    return "" if network is None else network.name


def _network(cluster: Cluster, network: NetworkId | None) -> Network | None:
    return None if network is None else cluster.networks.get(network)


def connected(cluster: Cluster, adapter: NetworkAdapter, name: str) -> NetworkAdapter:
    """Return the adapter connected to the switch of that name; empty: disconnected."""
    switch = switch_named(cluster, name) if name else None
    return replace(adapter, switch=name or None, network=None if switch is None else switch.network)


def has_switch(cluster: Cluster, adapter: NetworkAdapter, node: NodeId) -> bool:
    """Return whether a node has the switch that an adapter is connected to, if it is connected at all."""
    if not cluster.switches and not adapter.switch:
        return True
    name = switch_name(cluster, adapter)
    if not name:
        return True
    switch = switch_named(cluster, name)
    return switch is not None and switch.is_on(node)


def cuts_off_clients(cluster: Cluster, vm: VirtualMachine, old: NetworkAdapter, new: NetworkAdapter) -> bool:
    """Return whether a change of an adapter takes a running VM out of a network that it's connected to."""
    old_switch = switch_name(cluster, old)
    if not vm.is_running or not old_switch or not has_switch(cluster, old, vm.owner):
        return False
    return switch_name(cluster, new) != old_switch or new.vlan != old.vlan


def lacking_switches(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[str, ...]:
    """Return the names of the switches that a VM is connected to and a node doesn't have."""
    missing: dict[str, None] = {}
    for adapter in vm.adapters:
        if not has_switch(cluster, adapter, node):
            missing[switch_name(cluster, adapter)] = None
    return tuple(missing)


def uncommon_switches(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> Iterator[str]:
    """Yield the names of a VM's switches that a node has in the lab, and that some other node lacks."""
    for adapter in vm.adapters:
        switch = cluster.switches.get(switch_name(cluster, adapter))
        if switch is not None and switch.nodes is not None and node in switch.nodes:
            yield switch.name


@remembered
def _has_inner_switch(cluster: Cluster) -> bool:
    """Most clusters have none, and then no VM has to be looked at."""
    return any(switch.kind is not SwitchKind.EXTERNAL for switch in cluster.switches.values())


def inner_switches(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualSwitch, ...]:
    """Return the switches of a VM that connect it only to its own node: internal and private ones."""
    if not _has_inner_switch(cluster):
        return ()
    switches = [switch_named(cluster, adapter.switch) for adapter in vm.adapters if adapter.switch]
    if not switches:
        return ()
    by_name = {switch.name: switch for switch in switches if switch and switch.kind is not SwitchKind.EXTERNAL}
    return tuple(by_name.values())


def protected_inner_adapters(cluster: Cluster, vm: VirtualMachine) -> list[int]:
    """Return the indexes of a clustered VM's protected adapters on internal and private switches.

    The cluster takes their network for disconnected on the target, and fails a live migration (KB 4558514).
    """
    if not _has_inner_switch(cluster) or not vm.highly_available or not protects_networks(cluster.profile):
        return []
    inner = {switch.name for switch in inner_switches(cluster, vm)}
    return [index for index, adapter in enumerate(vm.adapters) if adapter.protected and adapter.switch in inner]


def vms_on_switch(cluster: Cluster, name: str) -> tuple[VmId, ...]:
    """Return the VMs with an adapter that is connected to the switch of that name."""
    network_ids = {network.id for network in cluster.networks.values() if network.name == name}
    users = []
    for vm in cluster.vms.values():  # There are thousands of them.
        for adapter in vm.adapters:
            if adapter.switch == name if adapter.switch else adapter.network in network_ids:
                users.append(vm.id)
                break
    return tuple(users)


@remembered
def unbound_switches(cluster: Cluster) -> set[tuple[NodeId, str]]:
    """Return the nodes and names of the switches that are only external on other nodes."""
    faults = faults_of(cluster, BadState.SWITCH_NOT_EXTERNAL)
    return {(node.id, fault.part) for fault in faults for node in cluster.nodes.values() if node.name == fault.name}


# Networks that VMs have lost
class NetworkOutages:
    """The nodes on which VMs have no connection to a network, whether it is protected or not.

    Either the link is down, a partition separates the node from the clients, or the VM's switch isn't external there.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._down, self._lost = _down_and_lost_links(cluster)
        self._unbound = unbound_switches(cluster)
        self.nodes = nodes_with_outages(cluster)

    def network(self, vm: VirtualMachine, node: NodeId) -> str:
        """Return the name of a network that the VM doesn't have on a node. Empty: it has all of them."""
        lost = self._first_lost_network(vm, node)
        if lost is None:
            return self._unbound_switch(vm, node)
        return self._cluster.networks[lost].name

    def affects(self, vm: VirtualMachine) -> bool:
        """Return whether a VM is running and lacks one of its networks, so that clients can't reach it."""
        return bool(self.nodes) and vm.is_running and bool(self.network(vm, vm.owner))

    def cause(self, vm: VirtualMachine, node: NodeId) -> str:
        """Return why, as a clause such as `Client is down on NODE1`. Empty: the VM has all its networks there."""
        lost = self._first_lost_network(vm, node)
        if lost is None:
            switch = self._unbound_switch(vm, node)
            return switch and f"{switch} isn't external on {self._cluster.nodes[node].name}"
        network = self._cluster.networks[lost].name
        name = self._cluster.nodes[node].name
        is_down = (node, lost) in self._down
        if is_down:
            return f"{network} is down on {name}"
        return f"{name} is cut off by a partition of {network}"

    def _unbound_switch(self, vm: VirtualMachine, node: NodeId) -> str:
        if not self._unbound:
            return ""
        names = (switch_name(self._cluster, adapter) for adapter in vm.adapters)
        return next((name for name in names if (node, name) in self._unbound), "")

    def _first_lost_network(self, vm: VirtualMachine, node: NodeId) -> NetworkId | None:
        return next((adapter.network for adapter in vm.adapters if (node, adapter.network) in self._lost), None)


def has_no_network(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is running and lacks one of its networks."""
    return NetworkOutages(cluster).affects(vm)


def vms_without_network(cluster: Cluster) -> list[VmId]:
    """Return the running VMs that lack one of their networks, so that clients can't reach them."""
    outages = NetworkOutages(cluster)
    vms = (cluster.vms[vm] for node in outages.nodes for vm in sorted(cluster.vms_on(node)))
    return [vm.id for vm in vms if outages.affects(vm)]


@remembered
def nodes_with_outages(cluster: Cluster) -> list[NodeId]:
    """Return the nodes of `NetworkOutages`. Every event asks, and mostly there are none."""
    _, lost = _down_and_lost_links(cluster)
    return sorted({node for node, _ in (*lost, *unbound_switches(cluster))})


@remembered
def _down_and_lost_links(cluster: Cluster) -> tuple[set[LinkKey], set[LinkKey]]:
    """Return the links that are down, and all that don't lead to the clients."""
    down = {key for key, link in cluster.links.items() if not link.up}
    lost = set(down)
    for network in (network for network in cluster.networks.values() if network.partition):
        side = _side_of_clients(cluster, network)
        lost.update((node, network.id) for node in cluster.nodes if network.group_of(node) != side)
    return down, lost


def _side_of_clients(cluster: Cluster, network: Network) -> int:
    """Return the group of a partition that the clients are assumed to be in: the one with the most nodes.

    Nodes that the partition has removed from the cluster don't count. Failed nodes do, because clients don't change
    sides when a node fails.
    """
    up = next((node.id for node in cluster.up_nodes), None)
    counted = (
        node for node in cluster.nodes.values() if up is None or node.is_up or can_communicate(cluster, node.id, up)
    )
    sizes = Counter(network.group_of(node.id) for node in counted)
    return min(sizes, key=lambda group: (-sizes[group], group), default=-1)


@remembered
def is_any_link_down(cluster: Cluster) -> bool:
    """Return whether a link of any node is down."""
    return not all(link.up for link in cluster.links.values())


def lost_networks(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[NetworkId, ...]:
    """Return the protected networks of a clustered VM whose link is down on a node."""
    if not is_any_link_down(cluster) or not vm.highly_available or not protects_networks(cluster.profile):
        return ()
    links = (
        cluster.links.get((node, adapter.network))
        for adapter in vm.adapters
        if adapter.protected and adapter.network is not None
    )
    return tuple(link.network for link in links if link is not None and not link.up)


def loses_networks(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[NetworkId, ...]:
    """Return the protected networks that a VM would lose by moving to another node."""
    lost_on_target = lost_networks(cluster, vm, to)
    if lost_on_target:
        return tuple(network for network in lost_on_target if network not in lost_networks(cluster, vm, vm.owner))
    return ()


# The address table of the physical switch
class SwitchRow(msgspec.Struct, frozen=True):
    """A MAC address, and the port to which the switch sends packets for it."""

    mac: str
    vm: VmId
    port: int
    """From 1."""
    node: NodeId
    """The node behind the port."""


def ports(cluster: Cluster) -> dict[LinkKey, int]:
    """Return the ports of the switch with nodes connected to them."""
    return {link: number for number, link in enumerate(sorted(cluster.links), start=1)}


def switch_table(cluster: Cluster) -> tuple[SwitchRow, ...]:
    """Return the table rows of all VMs that have sent something. Empty if the lab has no physical switch.

    A VM that migrates stays on its old port until it sends a packet, also while it's saved.
    """
    if not cluster.surroundings.switch:
        return ()
    plugged = ports(cluster)
    sending = ((vm, known_at(cluster, vm)) for vm in cluster.vms.values() if _is_known(cluster, vm))
    return tuple(
        SwitchRow(adapter.mac, vm.id, plugged[(node, adapter.network)], node)
        for vm, node in sending
        for adapter in vm.adapters
        if adapter.mac and adapter.network is not None and (node, adapter.network) in plugged
    )


def _is_known(cluster: Cluster, vm: VirtualMachine) -> bool:
    if vm.state in _SENDING_STATES:
        return True
    task = cluster.task_of(vm)
    return task is not None and task.kind is TaskKind.QUICK_MIGRATION


def known_at(cluster: Cluster, vm: VirtualMachine) -> NodeId:
    """Return the node to which the switch sends packets for a VM."""
    task = cluster.task_of(vm)
    if task is not None and task.kind in ANNOUNCED_MOVES:
        return task.source
    return vm.owner


# MAC addresses
def mac_text(number: int) -> str:
    """Return a MAC address as Windows writes it: `00-15-5D-00-0B-00`."""
    return number.to_bytes(6).hex("-").upper()


def first_of_pool(host_address: str) -> int:
    """Return the first MAC address of a node with an IP address such as `10.0.0.11`. Raises ValueError if invalid."""
    octets = [int(octet) for octet in host_address.split(".")]
    if len(octets) != 4 or not all(0 <= octet <= 255 for octet in octets):
        raise ValueError(f"'{host_address[:40]}' isn't a valid IP address")
    return _HYPER_V_MAC_PREFIX | (octets[2] << 16) | (octets[3] << 8)


def pool_of(cluster: Cluster, node: NodeId) -> range:
    """Return the MAC addresses of a node. Without an IP address, the node's number replaces its last two parts."""
    first = _first_mac(cluster, node)
    return range(first, first + cluster.profile.limits.macs_per_node)


@remembered
def _first_mac(cluster: Cluster, node: NodeId) -> int:
    for link in (cluster.links.get((node, network)) for network in sorted(cluster.networks)):
        if link is not None and link.address:
            with suppress(ValueError):
                return first_of_pool(link.address)
    return _HYPER_V_MAC_PREFIX | ((node >> 8 & 0xFF) << 16) | ((node & 0xFF) << 8)


def macs_left(cluster: Cluster) -> dict[NodeId, int]:
    """Return how many MAC addresses of each node are free."""
    pool_size = cluster.profile.limits.macs_per_node
    return {node: len(free_macs(cluster, node, pool_size)) for node in cluster.nodes}


def _mac_number(mac: str) -> int:
    """Return a MAC address as a number. -1: it's invalid."""
    try:
        return int(mac.replace("-", "").replace(":", ""), 16)
    except ValueError:
        return -1


def free_macs(cluster: Cluster, node: NodeId, wanted: int) -> tuple[str, ...]:
    """Return the next free MAC addresses of a node, fewer than requested if it doesn't have enough."""
    if not wanted:
        return ()
    return tuple(islice(cluster.unused_macs(_mac_texts(pool_of(cluster, node))), wanted))


@lru_cache(maxsize=128)
def _mac_texts(pool: range) -> tuple[str, ...]:
    """Return the addresses of a pool. They're cached, because every VM that fails over needs one."""
    return tuple(mac_text(number) for number in pool)


def is_in_pool(cluster: Cluster, node: NodeId, mac: str) -> bool:
    """Return whether an address is in a node's pool."""
    return _mac_number(mac) in pool_of(cluster, node)
