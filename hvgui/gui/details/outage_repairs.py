"""What is still broken after an outage, which objects that concerns, and the buttons that repair it."""

from collections.abc import Iterable, Iterator, Mapping

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event
from hvgui.cluster.records.failover import ends_by_itself
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.fault_domains import FaultDomain, nodes_in, places, sans_in
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.details.status import SHOW_OBJECT, StatusAction, joined, listed
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, place_ref, san_ref, vm_ref
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.incidents.tracked_incidents import Outage
from hvgui.requests.checks.storage.storage_checks import full_place
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import RestorePlace
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.network.cluster_networks import HealNetwork, RestoreLink
from hvgui.requests.storage.sans import RestoreLun, RestorePath, RestoreSan

_MAX_CAUSES = 200
"""Only the latest causes are examined. With random failures, one outage can have thousands."""


class OpenRepairs(msgspec.Struct, frozen=True):
    """What is left of one failure, or of all failures of an outage."""

    refs: frozenset[Ref] = frozenset()
    still: str = ""
    """What hasn't been repaired yet, in sentences."""
    actions: tuple[StatusAction, ...] = ()


def repairs_of(cluster: Cluster, outage: Outage, _unavailable: object = None) -> OpenRepairs:
    """Return what is left of all failures of an outage."""
    failures = [(event.code, _repairs(cluster, event)) for event in reversed(outage.causes[-_MAX_CAUSES:])]
    # One command restores everything in a site.
    failed_places = [repairs for code, repairs in failures if code == "place-failed" and repairs.actions]
    parts = [part for _, part in failures if not any(part.refs and part.refs < place.refs for place in failed_places)]
    absent = [
        node for node in sorted(outage.absent) if not any(node_ref(node) in place.refs for place in failed_places)
    ]
    nodes = node_troubles(cluster, absent)
    refs = frozenset(map(node_ref, outage.nodes)).union(*(part.refs for _, part in failures))
    still = list(dict.fromkeys(part.still for part in parts if part.still))
    actions = _merged(action for part in (*parts, nodes) for action in part.actions)
    return OpenRepairs(refs, joined(*still[:2], nodes.still), actions)


def _merged(actions: Iterable[StatusAction]) -> tuple[StatusAction, ...]:
    """Return one button for each command, which acts on all its objects."""
    by_command: dict[str, StatusAction] = {}
    for action in actions:
        first = by_command.setdefault(action.command, action)
        refs = tuple(dict.fromkeys((*first.refs, *action.refs)))
        requests = tuple(dict.fromkeys((*first.requests, *action.requests)))
        if (refs, requests) != (first.refs, first.requests):
            title = tr(_PLURAL_TITLES.get(action.command, "Restore all"))
            by_command[action.command] = replace(first, title=title, refs=refs, requests=requests)
    return tuple(by_command.values())


_PLURAL_TITLES = {
    "san.restore": "Restore SANs",
    "lun.restore": "Restore LUNs",
    "link.restore": "Restore links",
    "path.restore": "Restore paths",
}


def actions_to_make_room(cluster: Cluster, vm: VirtualMachine, place: str) -> tuple[StatusAction, ...]:
    """Return the buttons for the full volume that has paused a VM. A pool or a LUN has none."""
    for disk in vm.disks:
        if disk.volume is not None and cluster.volumes[disk.volume].name == place:
            volume = (Ref(Kind.VOLUME, disk.volume),)
            extend = StatusAction(tr("Extend {name}...", name=place), "volume.extend", volume, is_main=True)
            return extend, StatusAction(tr("Show {name}", name=place), SHOW_OBJECT, volume)
    return ()


def with_space_repairs(cluster: Cluster, repairs: OpenRepairs, paused: Iterable[VmId]) -> OpenRepairs:
    """Add what VMs need that were paused for lack of space: room, and after that to be resumed."""
    vms = [cluster.vms[vm] for vm in paused if vm in cluster.vms and cluster.vms[vm].lacks_room]
    if not vms:
        return repairs
    for vm in vms:
        if place := full_place(cluster, vm):
            still = tr("There is still no room on {place}.", place=place)
            actions = actions_to_make_room(cluster, vm, place)
            break
    else:
        still = tr("There is room again.")
        title = counted(len(vms), "Resume {name}", "Resume {count} VMs", name=vms[0].name)
        actions = (StatusAction(title, "vm.resume", tuple(vm_ref(vm.id) for vm in vms), is_main=True),)
    return replace(repairs, still=joined(repairs.still, still), actions=(*repairs.actions, *actions))


def node_troubles(cluster: Cluster, among: Iterable[NodeId]) -> OpenRepairs:
    """Return which of these nodes don't come back by themselves, and the commands that bring them back."""
    nodes = [cluster.nodes[node] for node in among if node in cluster.nodes and cluster.nodes[node].is_member]
    quarantined = [node for node in nodes if node.quarantined_until_ns is not None and not node.is_up]
    off = [node for node in nodes if node.state is NodeState.DOWN and not node.has_power]
    stopped = [
        node
        for node in nodes
        if node.service in (ServiceState.STOPPED, ServiceState.CRASHED) and node not in quarantined
    ]
    still = []
    actions = []
    if off:
        still.append(counted(len(off), "{names} is still down.", "{names} are still down.", names=_names(off)))
        title = tr("Power on {count} nodes", count=len(off))
        if len(off) < 3:
            title = tr("Power on {names}", names=_names(off))
        tip = tr("A node starts and then joins the cluster.")
        actions.append(StatusAction(title, "node.power-on", _refs(off), tip=tip))
    if stopped:
        still.append(tr("The Cluster service isn't running on {names}.", names=_names(stopped)))
        actions.append(StatusAction(tr("Start Cluster Service"), "node.start-service", _refs(stopped)))
    if quarantined:
        until_ns = max(node.quarantined_until_ns or 0 for node in quarantined)
        singular = "{names} is quarantined."
        plural = "{names} are quarantined."
        if ends_by_itself(until_ns):
            singular = "{names} is quarantined until {moment}."
            plural = "{names} are quarantined until {moment}."
        still.append(
            counted(len(quarantined), singular, plural, names=_names(quarantined), moment=clock_seconds(until_ns))
        )
        actions.append(StatusAction(tr("Clear quarantine"), "node.clear-quarantine", _refs(quarantined)))
    return OpenRepairs(still=joined(*still), actions=tuple(actions))


def _names(nodes: list[Node]) -> str:
    return listed([node.name for node in nodes])


def _refs(nodes: list[Node]) -> tuple[Ref, ...]:
    return tuple(node_ref(node.id) for node in nodes)


def _repairs(cluster: Cluster, event: Event) -> OpenRepairs:
    """Return what is left of the failure that an event reports. Its object may be gone."""
    repairs_of_event = _REPAIRS_BY_EVENT_CODE.get(event.code)
    if repairs_of_event is not None and (repairs := repairs_of_event(cluster, event)) is not None:
        return repairs
    if event.node is None:
        return OpenRepairs()
    return OpenRepairs(frozenset({node_ref(event.node)}))


def _repairs_of_object(name: str, refs: Iterable[Ref], action: StatusAction | None) -> OpenRepairs:
    if action is None:
        return OpenRepairs(frozenset(refs))
    return OpenRepairs(frozenset(refs), tr("{name} is still down.", name=name), (action,))


def _repair_button(title: str, kind: str, *requests: Request) -> StatusAction:
    """Return a button that sends requests. Buttons of the same `kind` are merged later."""
    return StatusAction(title, kind, (), requests=requests)


def _restore_button(name: str, kind: str, request: Request) -> StatusAction:
    return _repair_button(tr("Restore {name}", name=name), kind, request)


def _refs_on_luns(cluster: Cluster, luns: list[Lun]) -> Iterator[Ref]:
    ids = {lun.id for lun in luns}
    yield from (Ref(Kind.LUN, lun) for lun in ids)
    yield from (Ref(Kind.VOLUME, volume.id) for volume in cluster.volumes.values() if volume.lun in ids)


def _refs_on_san(cluster: Cluster, san: int) -> Iterator[Ref]:
    yield san_ref(cluster, san)
    yield from _refs_on_luns(cluster, [lun for lun in cluster.luns.values() if lun.san == san])


def _existing[Id, Record](records: Mapping[Id, Record], ids: Iterable[Id]) -> list[Record]:
    return [records[key] for key in ids if key in records]


def _first[Id, Record](records: Mapping[Id, Record], ids: Iterable[Id]) -> Record | None:
    return next(iter(_existing(records, ids)), None)


def _san(cluster: Cluster, event: Event) -> OpenRepairs | None:
    san = _first(cluster.sans, (event.details or NO_DETAILS).sans)
    if san is None:
        return None
    action = None if san.up else _restore_button(san.name, "san.restore", RestoreSan(san.id))
    return _repairs_of_object(san.name, _refs_on_san(cluster, san.id), action)


def _lun(cluster: Cluster, event: Event) -> OpenRepairs | None:
    lun = _first(cluster.luns, (event.details or NO_DETAILS).luns)
    if lun is None:
        return None
    action = None if lun.up else _restore_button(lun.name, "lun.restore", RestoreLun(lun.id))
    return _repairs_of_object(lun.name, _refs_on_luns(cluster, [lun]), action)


def _path(cluster: Cluster, event: Event) -> OpenRepairs | None:
    san = _first(cluster.sans, (event.details or NO_DETAILS).sans)
    if san is None or event.node is None or (event.node, san.id) not in cluster.paths:
        return None
    name = tr("The path from {node} to {san}", node=node_name(cluster, event.node), san=san.name)
    action = _repair_button(tr("Restore path"), "path.restore", RestorePath(event.node, san.id))
    refs = (node_ref(event.node), Ref(Kind.SAN, san.id))
    return _repairs_of_object(name, refs, None if cluster.paths[event.node, san.id].up else action)


def _link(cluster: Cluster, event: Event) -> OpenRepairs | None:
    network = _first(cluster.networks, (event.details or NO_DETAILS).networks)
    if network is None or event.node is None or (event.node, network.id) not in cluster.links:
        return None
    ref = link_ref(event.node, network.id)
    name = tr("The link from {node} to {network}", node=node_name(cluster, event.node), network=network.name)
    action = None
    if not cluster.links[ref.link].up:
        action = _repair_button(tr("Restore link"), "link.restore", RestoreLink(*ref.link))
    return _repairs_of_object(name, (ref, node_ref(event.node), Ref(Kind.NETWORK, network.id)), action)


def _partition(cluster: Cluster, event: Event) -> OpenRepairs:
    networks = _existing(cluster.networks, (event.details or NO_DETAILS).networks)
    refs = frozenset(Ref(Kind.NETWORK, network.id) for network in networks)
    repairs = [HealNetwork(network.id) for network in networks if network.partition]
    if not repairs:
        return OpenRepairs(refs)
    action = _repair_button(tr("Remove partition"), "network.heal", *repairs)
    return OpenRepairs(refs, tr("The partition is still in effect."), (action,))


def _witness(cluster: Cluster, event: Event) -> OpenRepairs:
    name = tr("The cloud witness") if event.code == "cloud-witness-failed" else tr("The file share witness")
    action = _repair_button(tr("Restore witness"), "witness.restore", RestoreWitnessShare())
    return _repairs_of_object(name, (), None if cluster.quorum.share_up else action)


def _place(cluster: Cluster, event: Event) -> OpenRepairs | None:
    failed = [FaultDomain(*names) for names in (event.details or NO_DETAILS).places]
    place = next((known for known in places(cluster) if known in failed), None)
    if place is None:
        return None
    within = f" in {place.site}" if place.site and place.name != place.site else ""
    nodes = nodes_in(cluster, place)
    sans = sans_in(cluster, place)
    refs = (place_ref(place), *map(node_ref, nodes), *(ref for san in sans for ref in _refs_on_san(cluster, san)))
    repair = RestorePlace(place.site, place.rack, place.chassis)
    action = _restore_button(place.name, "place.restore", repair) if repair.parts(cluster) else None
    return _repairs_of_object(f"The {place.kind} {place.name}{within}", refs, action)


_REPAIRS_BY_EVENT_CODE = {
    "san-failed": _san,
    "lun-failed": _lun,
    "path-failed": _path,
    "link-cut": _link,
    "network-partitioned": _partition,
    "witness-failed": _witness,
    "cloud-witness-failed": _witness,
    "place-failed": _place,
}
