"""The address table of the physical switch: which port leads to which MAC address. It learns from packets that
arrive."""

from __future__ import annotations

import msgspec

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.tasks import Phase

_SENDS = (VmState.RUNNING, VmState.STOPPING)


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

    A VM that has just been migrated stays on its old port until it sends a packet.
    """
    if not cluster.surroundings.switch:
        return ()
    plugged = ports(cluster)
    sending = ((vm, known_at(cluster, vm)) for vm in cluster.vms.values() if vm.state in _SENDS)
    return tuple(
        SwitchRow(adapter.mac, vm.id, plugged[(node, adapter.network)], node)
        for vm, node in sending
        for adapter in vm.adapters
        if adapter.network is not None and (node, adapter.network) in plugged
    )


def known_at(cluster: Cluster, vm: VirtualMachine) -> NodeId:
    """Return the node to which the switch sends packets for a VM."""
    task = cluster.tasks.get(vm.task) if vm.task is not None else None
    return task.source if task is not None and task.phase is Phase.ARP else vm.owner
