"""Assigns nodes and SANs to sites and racks, sets the preferred site, and fails and restores whole fault domains."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.rules.fault_domains import FaultDomain, places
from hvgui.engine.cluster_service.votes import reassign_votes
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import HANDLERS, handles
from hvgui.engine.state.event_details import about_places
from hvgui.requests.core.problems import capitalized
from hvgui.requests.failover.fault_domains import (
    FailPlace,
    PlaceRequest,
    RestorePlace,
    SetFaultDomain,
    SetPreferredSite,
    SetSanFaultDomain,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetFaultDomain)
def _set_fault_domain(world: World, request: SetFaultDomain) -> None:
    node = replace(world.cluster.nodes[request.node], site=request.site, rack=request.rack, chassis=request.chassis)
    world.cluster.put(node)
    where = ", ".join(filter(None, (request.site, request.rack, request.chassis)))
    text = f"{node.name} is in {where}" if where else f"{node.name} was removed from its site"
    domains = [place for place in places(world.cluster) if place.holds(node)]
    world.log_event("fault-domain-set", text, node=node.id, details=about_places(world.cluster, *domains))
    reassign_votes(world)
    if world.cluster.pool.exists:
        world.pending.connectivity_changed()


@handles(SetSanFaultDomain)
def _set_san_fault_domain(world: World, request: SetSanFaultDomain) -> None:
    san = replace(world.cluster.sans[request.san], site=request.site, rack=request.rack)
    world.cluster.put(replace(san, is_mirrored=not san.site))
    where = ", ".join(filter(None, (request.site, request.rack)))
    text = f"{san.name} is in {where}" if where else f"{san.name} survives the loss of any site"
    domains = [place for place in places(world.cluster) if place.holds(san)]
    details = replace(about_places(world.cluster, *domains), sans=(san.id,))
    world.log_event("fault-domain-set", text, details=details)


@handles(SetPreferredSite)
def _set_preferred_site(world: World, request: SetPreferredSite) -> None:
    cluster = world.cluster
    if request.vm is None:
        cluster.put(replace(cluster.quorum, preferred_site=request.site))
        reassign_votes(world)
        whose = cluster.name
    else:
        vm = replace(cluster.vms[request.vm], preferred_site=request.site)
        record_updates.keep_vm(world, vm)
        whose = vm.name
    text = f"The preferred site of {whose} is {request.site}" if request.site else f"{whose} has no preferred site"
    world.log_event("preferred-site-set", text, vm=request.vm, details=about_places(cluster, FaultDomain(request.site)))


def _apply_to_all_parts(world: World, request: PlaceRequest) -> None:
    """Fail or start everything in the fault domain at the same time."""
    for part in request.parts(world.cluster):
        HANDLERS[type(part)](world, part)


@handles(FailPlace)
def _fail(world: World, request: FailPlace) -> None:
    world.log_event(
        "place-failed",
        f"{_place_name(world, request)} has failed",
        Level.ERROR,
        details=about_places(world.cluster, request.place),
    )
    _apply_to_all_parts(world, request)


@handles(RestorePlace)
def _restore(world: World, request: RestorePlace) -> None:
    world.log_event(
        "place-restored",
        f"{_place_name(world, request)} has power again",
        details=about_places(world.cluster, request.place),
    )
    _apply_to_all_parts(world, request)


def _place_name(world: World, request: PlaceRequest) -> str:
    return capitalized(request.names(world.cluster)["place"])
