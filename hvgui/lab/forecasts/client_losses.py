"""Counts the connections and the video streams that a forecast's request interrupts, or says that it can't."""

from collections.abc import Iterator
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.harm import HarmKind
from hvgui.cluster.rules.knowledge.clients import counts_clients, reported_connections
from hvgui.cluster.rules.network.guest_links import client_network_of
from hvgui.cluster.rules.network.switches import cuts_off_clients
from hvgui.cluster.values.ids import VmId
from hvgui.engine import run
from hvgui.engine.physics.clients import connections_lost
from hvgui.engine.state.world import Silent, World
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.request import Request
from hvgui.requests.core.traits import VmStop


class ClientLosses(NamedTuple):
    """What clients lose. None: it wasn't counted."""

    connections_lost: int | None
    streams_stalled: int | None
    stall_seconds: float | None
    """The longest stall."""


_NOTHING_LOST = ClientLosses(0, 0, 0.0)
_NOT_COUNTED = ClientLosses(None, None, None)


def count_client_losses(world: World, request: Request, forecast: Forecast) -> ClientLosses:
    """Return what the clients of all VMs lose. `world` is the one before the request, and isn't changed."""
    cluster = world.cluster
    if forecast.result == "refused":
        return _NOTHING_LOST
    if not forecast.harm.is_complete or forecast.harm.stops_cluster:
        return _NOT_COUNTED  # Nobody has watched all VMs to the end, as in a failure.
    connections: dict[VmId, int] = {}
    stalls: dict[VmId, float] = {}
    for task in forecast.tasks:
        if task.result is not None:
            connections[task.vm] = connections.get(task.vm, 0) + task.result.connections_lost
            if task.result.streams_stalled:
                stalls[task.vm] = max(stalls.get(task.vm, 0.0), task.result.stall_seconds)
    if (own_vm := request.named_vm) is not None and own_vm in connections:
        # The forecast has the worst of several runs of its own migration.
        connections[own_vm] = max(connections[own_vm], forecast.connections_lost)
        if forecast.streams_stalled:
            stalls[own_vm] = forecast.stall_seconds
    begun = world.fork()
    run.apply(begun, request, Silent())
    stalls.update(dict.fromkeys(_streams_without_room(begun.cluster) - _streams_without_room(cluster), inf))
    for vm, seconds in _find_outages(cluster, begun.cluster, request, forecast):
        clients = cluster.vms[vm].clients
        connections[vm] = max(connections.get(vm, 0), connections_lost(clients, seconds, cluster.profile))
        if clients.video is not None and seconds > clients.video.buffer_seconds:
            stalls[vm] = inf  # The harm doesn't follow the player.
    is_counted = counts_clients(cluster, (vm for vm, count in connections.items() if count))
    longest_seconds = max(stalls.values(), default=0.0)
    return ClientLosses(
        reported_connections(sum(connections.values()), is_counted=is_counted),
        len(stalls),
        None if longest_seconds == inf else longest_seconds,
    )


def _streams_without_room(cluster: Cluster) -> set[VmId]:
    """Return the running VMs whose link is too slow for their video."""
    slowed = set()
    for vm in cluster.vms.values():
        if vm.is_running and vm.clients.video is not None and (network := client_network_of(cluster, vm)) is not None:
            link = cluster.links.get((vm.owner, network))
            if link is not None and link.goodput_bytes_per_second < vm.clients.video.bytes_per_second:
                slowed.add(vm.id)
    return slowed


def _find_outages(
    cluster: Cluster, begun: Cluster, request: Request, forecast: Forecast
) -> Iterator[tuple[VmId, float]]:
    """Yield the running VMs that clients lose other than in a migration, and for how long. A stop counts as forever.

    `begun` is the cluster right after the request.
    """
    # What was asked for is no harm, but the clients lose it all the same.
    outages = dict.fromkeys(() if forecast.aftermath is None else forecast.aftermath.offline, inf)
    if request.named_vm is not None and _ends_service(cluster, begun, request, request.named_vm):
        outages[request.named_vm] = inf
    for harm in forecast.harm.vms:
        if harm.kind is HarmKind.STOP:
            outages[harm.vm] = inf
        elif harm.kind in (HarmKind.PAUSE, HarmKind.NO_NETWORK):
            outages.setdefault(harm.vm, inf if harm.seconds is None else harm.seconds)
    return ((vm, seconds) for vm, seconds in outages.items() if vm in cluster.vms and cluster.vms[vm].is_running)


def _ends_service(cluster: Cluster, begun: Cluster, request: Request, vm_id: VmId) -> bool:
    """Return whether a request stops its own VM, or takes it out of a network."""
    if request.vm_stop is not VmStop.NONE or vm_id not in begun.vms:
        return True
    vm = cluster.vms[vm_id]
    new_adapters = begun.vms[vm_id].adapters
    for old in vm.adapters:
        # An adapter that was removed is as good as disconnected.
        remaining = (*new_adapters, replace(old, network=None, switch=None))
        if all(cuts_off_clients(cluster, vm, old, new) for new in remaining):
            return True
    return False
