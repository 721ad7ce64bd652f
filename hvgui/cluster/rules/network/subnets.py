"""The network that a guest needs, where a virtual switch of one name is in another subnet on some nodes.

A switch has one record with one network. But a host that shares the switch has an adapter such as `vEthernet (SET)`,
whose link tells where the switch is on that node.
"""

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import switch_name, switch_named
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NetworkId, NodeId


@remembered
def networks_of_switch(cluster: Cluster, name: str) -> dict[NodeId, NetworkId]:
    """Return the network that a switch is in on each node, as far as the links of the hosts tell."""
    switch = switch_named(cluster, name)
    if switch is None or switch.network is None:
        return {}
    host_adapter = f"({name.casefold()})"
    networks = {}
    for link in cluster.links.values():
        if link.network == switch.network:
            networks[link.node] = link.network
        elif link.adapter.casefold().endswith(host_adapter):
            networks.setdefault(link.node, link.network)
    return networks


def needed_network(cluster: Cluster, vm: VirtualMachine, adapter: NetworkAdapter) -> NetworkId | None:
    """Return the network in which an adapter's address works: that of the guest's address, or else of its node.

    None: it needs no network of the cluster.
    """
    name = switch_name(cluster, adapter)
    switch = switch_named(cluster, name)
    if switch is not None and not switch.host_shares and is_imported(cluster):
        return None  # The hosts have no address on it, so an import can only guess its network.
    by_node = networks_of_switch(cluster, name)
    networks = set(by_node.values())
    if adapter.network is None or len(networks) < 2:
        return adapter.network
    # The address comes first, because it stays the same when the lab moves the VM.
    for network in sorted(networks):
        if any(_is_in_subnet(address, cluster.networks[network].address) for address in vm.reported.addresses or ()):
            return network
    is_in_vlan_of_host = switch is not None and adapter.vlan == switch.host_vlan
    return by_node.get(vm.owner, adapter.network) if is_in_vlan_of_host else adapter.network


def _is_in_subnet(address: str, subnet_address: str) -> bool:
    """An inventory has no masks, so only the first three octets are compared. A wider subnet is told by the node."""
    octets = address.rpartition(".")[0]
    return bool(octets) and octets == subnet_address.rpartition(".")[0]
