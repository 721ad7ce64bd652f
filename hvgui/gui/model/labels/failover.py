"""Describes failover policies, heartbeats, isolated and quarantined nodes, and sites."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS, ResiliencyLevel
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import Distance, HeartbeatSettings
from hvgui.cluster.records.storage import San
from hvgui.cluster.records.vms import Failback, VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.fault_domains import FaultDomain, nodes_in, sans_in, storage_site
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.connectivity import (
    are_joined,
    can_communicate,
    distance_of,
    is_alive,
    miss_share,
    missed_heartbeats,
)
from hvgui.cluster.rules.storage.storage_access import is_unmonitored
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.absent import none_text
from hvgui.gui.model.labels.affinity_rules import rule_text, set_text
from hvgui.gui.model.labels.vms import is_pending, node_name
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.read_faults import FIND_CAUSE
from hvgui.requests.checks.storage.storage_checks import pauses_without_storage, storage_pause_seconds, without_room
from hvgui.requests.failover_rules.limits import allowed_failovers

FAILBACKS = {
    Failback.PREVENT: "Prevent failback",
    Failback.IMMEDIATELY: "Allow failback immediately",
    Failback.BETWEEN_HOURS: "Allow failback between hours",
}

_MAX_NAMED = 6

LEVELS = {
    ResiliencyLevel.ALWAYS: "Always isolate",
    ResiliencyLevel.SPECIAL_HEARTBEAT: "Only with a known cause",
}

_KINDS = {"site": "Site", "rack": "Rack", "chassis": "Chassis"}


def priority_of(vm: VirtualMachine) -> str:
    """Return the priority as text."""
    return tr(label(vm.priority).capitalize())


def names_of(cluster: Cluster, nodes: Iterable[NodeId]) -> str:
    """Return the names of nodes in their order."""
    return ", ".join(node_name(cluster, node) for node in nodes)


def failover_rows(cluster_view: ClusterView, vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Return the failover settings with captions. If the VM is waiting, the reason comes first."""
    cluster = cluster_view.cluster
    if vm.possible_owners is not None:
        possible = names_of(cluster, vm.possible_owners)
    elif source_of(cluster, Topic.POSSIBLE_OWNERS, vm).is_stand_in:
        possible = marked(tr("All nodes"))
    else:
        possible = tr("All nodes")
    start_delay = format_seconds(vm.start_delay_seconds) if vm.start_delay_seconds else none_text()
    return (
        *_waiting_rows(vm),
        (tr("Priority"), priority_of(vm)),
        (tr("Preferred owners"), names_of(cluster, vm.preferred_owners) or none_text()),
        (tr("Possible owners"), possible),
        (tr("Maximum failures"), _failures(cluster, vm)),
        (tr("Failback"), failback_text(vm)),
        (tr("Anti-affinity"), _classes(cluster, vm)),
        *_rule_rows(cluster, vm),
        (tr("Start delay"), start_delay),
    )


def _classes(cluster: Cluster, vm: VirtualMachine) -> str:
    names = ", ".join(vm.anti_affinity)
    if names and cluster.affinity.enforces_classes:
        return tr("{classes} (enforced)", classes=names)
    return names or none_text()


def _rule_rows(cluster: Cluster, vm: VirtualMachine) -> Iterator[tuple[str, str]]:
    for rule in cluster.affinity.rules:
        if vm.id in rule.vms:
            yield tr("Affinity rule"), tr("{name}. {rule}", name=rule.name, rule=rule_text(cluster, rule))
    for group_set in cluster.group_sets.sets:
        if vm.id in group_set.vms:
            yield tr("Start order"), tr("{name}. {set}", name=group_set.name, set=set_text(cluster, group_set))


def _waiting_rows(vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    if is_pending(vm):
        clears = tr("The cluster starts it as soon as a node can host it.")
        return ((tr("Waiting because"), vm.pending), (tr("Solution"), clears))
    if vm.is_failed and vm.has_unknown_fault:
        return ((tr("Failed"), vm.pending), (tr("Solution"), FIND_CAUSE))
    if vm.is_failed:
        clears = tr("The cluster tries again after an hour. You can also start the VM or move it to another node now.")
        return ((tr("Failed"), vm.pending), (tr("Solution"), clears))
    return ()


def _failures(cluster: Cluster, vm: VirtualMachine) -> str:
    most = allowed_failovers(cluster, vm)
    limit = tr("{most} in {hours} hours", most=f"{most:,}", hours=f"{vm.failover.period_hours:g}")
    counted_now = len(vm.failed_over_ns)
    if counted_now:
        return tr("{words}, {count} so far", words=limit, count=counted_now)
    return limit


def failback_text(vm: VirtualMachine) -> str:
    """Describe when the VM fails back to a preferred owner."""
    policy = vm.failover
    if policy.failback is not Failback.BETWEEN_HOURS:
        return tr(FAILBACKS[policy.failback])
    return tr("Allow failback between {first}:00 and {last}:00", first=policy.from_hour, last=policy.to_hour)


def detection_range(settings: HeartbeatSettings, distance: Distance = Distance.SAME_SUBNET) -> str:
    """Return the time needed to detect a failed node: `5 s to 6 s`."""
    least = settings.detection_seconds(distance)
    most = least + settings.delay_seconds(distance)
    return tr("{least} to {most}", least=format_seconds(least), most=format_seconds(most))


def heartbeat_sentence(cluster: Cluster) -> str:
    """Describe the heartbeat settings and their effect."""
    beat = cluster.heartbeat
    text = tr(
        "Heartbeats every {delay} ms. A node counts as down after {threshold} missed heartbeats, which takes {range}.",
        delay=f"{beat.same_subnet_delay_ms:,}",
        threshold=beat.same_subnet_threshold,
        range=detection_range(beat),
    )
    return marked(text, not source_of(cluster, OptionalSetting.HEARTBEATS).is_known)


def heartbeat_rows(cluster_view: ClusterView, node: NodeId) -> tuple[tuple[str, str], ...]:
    """Return a node's heartbeat information with captions."""
    cluster = cluster_view.cluster
    distance = distance_of(cluster, node)
    missed = missed_heartbeats(cluster, node, cluster_view.time_ns)
    threshold = cluster.heartbeat.threshold(distance)
    lacking = tr("None")
    if missed is not None:
        lacking = tr("{missed} of {all} until the node counts as down", missed=missed, all=threshold)
    rows = [
        (tr("Heartbeats reach"), _heard_by(cluster, node)),
        (tr("Missed heartbeats"), lacking),
        (tr("Failure detected after"), detection_range(cluster.heartbeat, distance)),
    ]
    deaf = _not_heard(cluster, node)
    if deaf:
        return (*rows[:1], (tr("Heartbeats don't reach"), deaf), *rows[1:])
    return tuple(rows)


def _others(cluster: Cluster, node: NodeId) -> list[NodeId]:
    return [other for other in cluster.nodes if other != node and is_alive(cluster, other)]


def _heard_by(cluster: Cluster, node: NodeId) -> str:
    if not is_alive(cluster, node):
        return tr("None (this node sends no heartbeats)")
    others = _others(cluster, node)
    if not others:
        return tr("None (no other node is up)")
    hearing = [other for other in others if can_communicate(cluster, node, other)]
    if len(others) <= _MAX_NAMED:
        return "\n".join(_connection_text(cluster, node, other) for other in hearing) or tr("None")
    return tr("{number} of {all} nodes that are up", number=len(hearing), all=len(others))


def _connection_text(cluster: Cluster, node: NodeId, other: NodeId) -> str:
    """Describe the networks between two nodes and the share of lost heartbeats."""
    networks = [
        network.name
        for network in cluster.networks.values()
        if network.role is not NetworkRole.NONE and are_joined(cluster, network.id, node, other)
    ]
    words = tr("{node} over {networks}", node=cluster.nodes[other].name, networks=", ".join(networks))
    if not networks:
        words = cluster.nodes[other].name
    loss = miss_share(cluster, node, other)
    if loss > 0:
        return tr("{pair} ({loss} lost)", pair=words, loss=f"{loss:.1%}")
    return words


def _not_heard(cluster: Cluster, node: NodeId) -> str:
    if not is_alive(cluster, node):
        return ""
    deaf = [cluster.nodes[other].name for other in _others(cluster, node) if not can_communicate(cluster, node, other)]
    if len(deaf) > _MAX_NAMED:
        return counted(len(deaf), "{count} node", "{count} nodes")
    return ", ".join(deaf)


def vm_on_isolated_node(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return briefly why a VM is paused or unmonitored, or an empty string if it is neither."""
    if vm.lacks_room and without_room(cluster, vm):
        return tr("No space for its disks")
    if vm.lacks_room:
        return tr("Can be resumed")
    if cluster.nodes[vm.owner].isolated_since_ns is None or not vm.highly_available:
        return ""
    waits = vm.state in (VmState.PAUSED_CRITICAL, VmState.CRITICAL) or is_unmonitored(cluster, vm)
    return tr("On an isolated node") if waits else ""


def resiliency_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the cluster's resiliency settings for its page."""
    settings = cluster.resiliency
    times = settings.quarantine_threshold
    template = "after {times} within an hour, until it is cleared"
    if settings.quarantine_seconds < UNTIL_CLEARED_SECONDS:
        template = "after {times} within an hour, for {time}"
    failures = counted(times, "{count} failure", "{count} failures")
    quarantine = tr(template, times=failures, time=format_seconds(settings.quarantine_seconds))
    return (
        (tr("Unresponsive nodes"), tr(LEVELS[settings.level])),
        (tr("Resiliency period"), format_seconds(settings.default_period_seconds)),
        (tr("Quarantine"), quarantine if times else tr("none")),
        (tr("Preferred site"), cluster.quorum.preferred_site or tr("none")),
    )


def vm_resiliency_rows(cluster: Cluster, vm: VirtualMachine) -> Iterator[tuple[str, str]]:
    """Yield rows for how long a VM waits for its node and its storage, on releases that support this."""
    if not cluster.profile.failures.isolates:
        return
    if vm.highly_available:
        resiliency = format_seconds(vm.resiliency_seconds) if vm.resiliency_seconds else tr("Cluster default")
        yield tr("Waits for an isolated node"), resiliency
    storage_wait = tr("No")
    if pauses_without_storage(cluster, vm):
        storage_wait = format_seconds(storage_pause_seconds(cluster, vm))
    yield tr("Waits for storage"), storage_wait


def place_of(record: Node | San) -> str:
    """Return the site, rack and chassis of a node or storage system."""
    return record.place or tr("None")


def site_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return where a VM runs, and the site of its storage if that differs."""
    node = cluster.nodes[vm.owner]
    stored = storage_site(cluster, vm)
    if not stored or stored == node.site:
        return place_of(node)
    return tr("{place}, stored in {site}", place=place_of(node), site=stored)


def site_rows(cluster: Cluster, vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Return the VM's sites with their captions, or nothing if none are known."""
    if not cluster.nodes[vm.owner].place and not storage_site(cluster, vm):
        return ()
    return ((tr("Site and rack"), site_text(cluster, vm)), (tr("Preferred site"), vm.preferred_site or none_text()))


def following_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe when a VM moves to the site of its storage, or return an empty string if it doesn't."""
    if vm.follows_storage_ns is None:
        return ""
    site = storage_site(cluster, vm)
    if vm.follows_storage_ns < 0:
        return tr("It is stored in {site}, and moves there as soon as a node there can host it.", site=site)
    moment = clock_text(vm.follows_storage_ns)
    return tr("It is stored in {site}, and moves there at {moment}.", site=site, moment=moment)


def place_title(place: FaultDomain) -> str:
    """Return the kind and location of a place: `Rack in North`."""
    kind = tr(_KINDS[place.kind])
    parents = ", ".join(name for name in (place.site, place.rack) if name and name != place.name)
    return tr("{kind} in {place}", kind=kind, place=parents) if parents else kind


def place_state(cluster: Cluster, place: FaultDomain) -> str:
    """Return how many nodes are up: `2 up` or `1 of 2 up`."""
    nodes = nodes_in(cluster, place)
    up = sum(cluster.nodes[node].is_up for node in nodes)
    if up == len(nodes):
        return tr("{count} up", count=up) if nodes else ""
    return tr("{up} of {count} up", up=up, count=len(nodes))


def place_tint(cluster: Cluster, place: FaultDomain) -> Tone:
    """Return the tint of a place: bad if all of it has failed, a warning if part of it has."""
    works = [cluster.nodes[node].is_up for node in nodes_in(cluster, place)]
    works += [cluster.sans[san].up for san in sans_in(cluster, place)]
    if all(works):
        return Ink.MUTED
    if any(works):
        return Rating.WARNING
    return Rating.BAD


def place_contents(cluster: Cluster, place: FaultDomain) -> str:
    """Count the nodes, VMs and storage systems in a place."""
    nodes = nodes_in(cluster, place)
    sans = len(sans_in(cluster, place))
    vms = sum(len(cluster.vms_on(node)) for node in nodes)
    parts = [
        counted(len(nodes), "{count} node", "{count} nodes"),
        counted(vms, "{count} virtual machine", "{count} virtual machines"),
    ]
    if sans:
        parts.append(counted(sans, "{count} storage system", "{count} storage systems"))
    return ", ".join(parts)
