"""Sites, racks and chassis in words: where nodes, storage systems and virtual machines are."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.fault_domains import FaultDomain, nodes_in, sans_in, storage_site
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.nodes import Node
from hvgui.cluster.storage import San
from hvgui.cluster.units import format_clock
from hvgui.gui.look.translate import counted, tr

_KINDS = {"site": "Site", "rack": "Rack", "chassis": "Chassis"}


def place_of(record: Node | San) -> str:
    """Return the site, rack and chassis of a node or storage system."""
    return record.place or tr("None")


def site_words(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return where a VM runs, and the site of its storage if that differs."""
    node, stored = cluster.nodes[vm.owner], storage_site(cluster, vm)
    if not stored or stored == node.site:
        return place_of(node)
    return tr("{place}, stored in {site}", place=place_of(node), site=stored)


def site_rows(cluster: Cluster, vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Return the VM's sites with their captions, or nothing if none are known."""
    if not cluster.nodes[vm.owner].place and not storage_site(cluster, vm):
        return ()
    return ((tr("Site and rack"), site_words(cluster, vm)), (tr("Preferred site"), vm.preferred_site or tr("None")))


def following_words(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe when a VM moves to the site of its storage, or return an empty string if it doesn't."""
    if vm.follows_storage_ns is None:
        return ""
    site = storage_site(cluster, vm)
    if vm.follows_storage_ns < 0:
        return tr("It is stored in {site}, and moves there as soon as a node there can host it.", site=site)
    moment = format_clock(vm.follows_storage_ns)
    return tr("It is stored in {site}, and moves there at {moment}.", site=site, moment=moment)


def place_title(place: FaultDomain) -> str:
    """Return the kind and location of a place: `Rack in North`."""
    kind = tr(_KINDS[place.kind])
    around = ", ".join(one for one in (place.site, place.rack) if one and one != place.name)
    return tr("{kind} in {place}", kind=kind, place=around) if around else kind


def place_state(cluster: Cluster, place: FaultDomain) -> str:
    """Return how many nodes are up: `2 up` or `1 of 2 up`."""
    nodes = nodes_in(cluster, place)
    up = sum(cluster.nodes[node].is_up for node in nodes)
    if up == len(nodes):
        return tr("{count} up", count=up) if nodes else ""
    return tr("{up} of {count} up", up=up, count=len(nodes))


def place_tint(cluster: Cluster, place: FaultDomain) -> str:
    """Return the tint of a place: `bad` if all of it has failed, `warning` if part of it has."""
    works = [cluster.nodes[node].is_up for node in nodes_in(cluster, place)]
    works += [cluster.sans[san].up for san in sans_in(cluster, place)]
    return "muted" if all(works) else "warning" if any(works) else "bad"


def place_contents(cluster: Cluster, place: FaultDomain) -> str:
    """Count the nodes, VMs and storage systems in a place."""
    nodes, sans = nodes_in(cluster, place), len(sans_in(cluster, place))
    vms = sum(len(cluster.vms_on(node)) for node in nodes)
    parts = [
        counted(len(nodes), "{count} node", "{count} nodes"),
        counted(vms, "{count} virtual machine", "{count} virtual machines"),
    ]
    if sans:
        parts.append(counted(sans, "{count} storage system", "{count} storage systems"))
    return ", ".join(parts)
