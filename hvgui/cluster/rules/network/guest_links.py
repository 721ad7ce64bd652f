"""Which link each guest sends over, and where the guests want more than a link carries.

Traffic or a speed that is only a guess is left out. The sum can then show an overload, but it can't rule one out.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

import numpy as np

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import Link, NetworkRole
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import has_switch
from hvgui.cluster.rules.vms.guests import MAX_EMULATED_NETWORK_BYTES_PER_SECOND
from hvgui.cluster.rules.vms.weekly_course import course_of
from hvgui.cluster.values.ids import NetworkId
lazy from hvgui.cluster.rules.peak_loads import is_load_guessed


class OverloadedLink(NamedTuple):
    """A link whose guests want more than it carries, in the busiest moment of a usual week."""

    link: Link
    senders: Sequence[VirtualMachine]
    """The guests that use the link, the busiest first."""
    peak_bytes_per_second: float


def client_network_of(cluster: Cluster, vm: VirtualMachine) -> NetworkId | None:
    """Return the network of a VM's clients: that of its first connected adapter, or the first client network."""
    for adapter in vm.adapters:
        if adapter.network is not None and has_switch(cluster, adapter, vm.owner):
            return adapter.network
    if vm.without_adapters or any(adapter.network is not None or adapter.switch != "" for adapter in vm.adapters):
        return None
    for network in cluster.networks.values():
        if network.role is NetworkRole.CLUSTER_AND_CLIENT:
            return network.id
    return None


def find_overloaded_links(cluster: Cluster) -> Iterator[OverloadedLink]:
    """Yield the links that the known traffic of running guests overloads."""
    for key, senders in _senders_on_busy_nodes(cluster).items():
        link = cluster.links.get(key)
        if link is None or not link.up or source_of(cluster, Input.LINK_SPEED, link).is_guess:
            continue
        known = [vm for vm in senders if not is_load_guessed(cluster, Input.NETWORK_LOAD, vm)]
        if sum(map(_peak_bytes_per_second, known)) <= link.goodput_bytes_per_second:
            continue
        # Guests that peak at different times may share a link well.
        weeks = [np.minimum(course_of(vm.load.network_bytes_per_second), _adapter_limit(vm)) for vm in known]
        peak_bytes_per_second = float(np.sum(weeks, axis=0).max())
        if peak_bytes_per_second > link.goodput_bytes_per_second:
            busiest_first = sorted(senders, key=_peak_bytes_per_second, reverse=True)
            yield OverloadedLink(link, busiest_first, peak_bytes_per_second)


def _senders_on_busy_nodes(cluster: Cluster) -> dict[LinkKey, list[VirtualMachine]]:
    """Return the guests on each link. Most nodes are skipped, because their slowest link could carry all guests."""
    slowest = dict.fromkeys(cluster.nodes, inf)
    for link in cluster.links.values():
        slowest[link.node] = min(slowest[link.node], link.goodput_bytes_per_second)
    senders = defaultdict(list)
    for node, bytes_per_second in slowest.items():
        running = [vm for vm in cluster.vms_owned_by(node) if vm.is_running]
        if sum([vm.load.network_bytes_per_second.busiest for vm in running]) <= bytes_per_second:
            continue
        for vm in running:
            network = client_network_of(cluster, vm)
            if network is not None and _peak_bytes_per_second(vm) > 0.0:
                senders[node, network].append(vm)
    return senders


def _peak_bytes_per_second(vm: VirtualMachine) -> float:
    return min(vm.load.network_bytes_per_second.busiest, _adapter_limit(vm))


def _adapter_limit(vm: VirtualMachine) -> float:
    return inf if vm.guest.integration_components else MAX_EMULATED_NETWORK_BYTES_PER_SECOND
