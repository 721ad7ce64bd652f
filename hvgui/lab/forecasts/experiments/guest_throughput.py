"""Works out what the links and the storage deliver to one guest, for the comparison of its drivers."""

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT, Link
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.network.switches import has_no_network
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.engine.metrics import link_rates
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state.world import World

_MIN_SHARE = 0.5
"""A guest that fills a link shares it with all other traffic as one of two equal parties."""
PROCESSOR_BYTES_PER_SECOND = 4 * GIGABIT
"""The network traffic that one processor handles for a guest with drivers. An estimate.

Savill gives 3 to 4 Gbit/s (Mastering Windows Server 2016 Hyper-V).
"""


def links_of_guest(cluster: Cluster, vm: VirtualMachine) -> list[Link]:
    """Return the links of a VM's node that its adapters lead to."""
    networks = {adapter.network for adapter in vm.adapters if adapter.network is not None}
    return [cluster.links[vm.owner, network] for network in sorted(networks) if (vm.owner, network) in cluster.links]


def max_rate_of_processors(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return the bytes per second that a guest's processors can handle. Only from 2012 R2 on, vRSS uses them all."""
    processors = vm.vcpus if capabilities(cluster.profile).functional_level else 1
    return processors * PROCESSOR_BYTES_PER_SECOND


def delivered_network_rate(world: World, vm: VirtualMachine) -> float:
    """Return the bytes per second that a guest sends now: its demand, as far as its hardware allows."""
    cluster = world.cluster
    guests = world.guests
    wanted = guests.wanted_now(Use.NETWORK, cluster, world.random_key)
    offered = np.minimum(wanted, guests.most_network_bytes_per_second) * guests.running
    links = links_of_guest(cluster, vm)
    networks = {link.network for link in links}
    neighbors = [
        other.id
        for other in cluster.vms_owned_by(vm.owner)
        if other.id != vm.id and any(adapter.network in networks for adapter in other.adapters)
    ]
    sent, _ = link_rates(world)
    keys = sorted(cluster.links)
    taken = float(offered[neighbors].sum()) + sum(sent.item(keys.index(link.key)) for link in links)
    capacity = sum(link.goodput_bytes_per_second for link in links)
    left = max(capacity - taken, _MIN_SHARE * capacity)
    return min(offered.item(vm.id), max_rate_of_processors(cluster, vm), left)


def why_no_network_figure(cluster: Cluster, vm: VirtualMachine, *, is_busy: bool) -> str:
    """Return why nothing can be said about a guest's network speed, or an empty string."""
    links = links_of_guest(cluster, vm)
    if not links or has_no_network(cluster, vm):
        return f"{vm.name} has no connection to a physical network."
    if is_busy and any(rests_on_stand_in(cluster, link, Input.LINK_SPEED) for link in links):
        return "The speed of its network link wasn't read."
    return ""


def why_no_disk_figure(cluster: Cluster, vm: VirtualMachine, *, is_busy: bool) -> str:
    """Return why nothing can be said about a guest's disk speed, or an empty string."""
    if not vm.disks:
        return f"{vm.name} has no disks."
    if is_busy and is_imported(cluster):
        return "hvgui can't read how many IOPS real storage delivers."
    if is_busy and any(disk.volume is None and disk.lun is None for disk in vm.disks):
        return "The IOPS of a node's own drives aren't simulated."
    return ""
