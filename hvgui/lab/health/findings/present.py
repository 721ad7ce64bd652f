"""Findings on what is wrong already: missing nodes, failed VMs, overload, broken links, and uneven updates."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.gaps import open_faults
from hvgui.cluster.rules.quorum import shown_quorum_status
from hvgui.cluster.rules.storage_access import is_working, reaches_lun, volume_state
from hvgui.cluster.rules.versions import system_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.findings.capacity import unexplained
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.findings.parts import (
    CRITICAL,
    WARNING,
    count_of,
    key_of,
    of_cluster,
    of_node,
    of_vms,
    of_volume,
    offered,
    some_vms,
    with_button,
)
from hvgui.requests.findings.reported import reported_findings
from hvgui.requests.findings.witness import failed_witness, witness_disk
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject, Urgency
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.servicing import InstallUpdates
from hvgui.requests.storage.shared_volumes import TurnOffRedirectedAccess

_ADVICE = {
    Aspect.NETWORK: "Restore the links, and check their switches.",
    Aspect.STORAGE: "Restore the storage and the paths to it.",
    Aspect.SITES: "Move the witness to a separate location, and give each location enough capacity for all VMs.",
}


def present_findings(evidence: HealthEvidence, explained: Collection[VmId]) -> Iterator[HealthFinding]:
    """Return the findings on the present state. `explained`: see `capacity_findings`."""
    cluster, assessment = evidence.cluster, evidence.assessment
    status = shown_quorum_status(cluster)
    if status.forced or not status.active:
        found, fix = assessment.about(Aspect.QUORUM)[0], HealthFix("Bring the missing nodes and the witness back.")
        severity = WARNING if status.active else CRITICAL
        yield HealthFinding("quorum", severity, found.title, found.sentence, (of_cluster(cluster),), fix, Urgency.NOW)
    for found in assessment.about(Aspect.NODE_STATE):
        if found.node is not None and (cluster.nodes[found.node] in evidence.absent or found.rating is Rating.BAD):
            yield _node_state(evidence, cluster.nodes[found.node], found, explained)
    yield from _unavailable(evidence)
    yield from reported_findings(cluster, open_faults(cluster))
    yield from _failed_witness(cluster)
    stated = [found for found in assessment.about(*_ADVICE) if found.rating.is_trouble]
    if witness := witness_disk(cluster):
        stated = [found for found in stated if (found.aspect, found.subject) != (Aspect.STORAGE, witness.name)]
    for network in cluster.networks.values():
        if symptoms := _of_broken_network(cluster, network, stated):
            stated = [found for found in stated if found not in symptoms]
            yield _broken_network(cluster, network, symptoms)
    for found in stated:
        if not (found.aspect is Aspect.SITES and evidence.absent):
            yield from _stated(evidence, found)
    yield from _overloaded(evidence, Aspect.MEMORY, "low on memory", "memory")
    yield from _overloaded(evidence, Aspect.PROCESSORS, "overloaded", "processors")
    yield from _missing_updates(cluster)


def without_volume(cluster: Cluster) -> set[VmId]:
    """Return the VMs on volumes that can't be used. The volume's finding explains why they don't fail over."""
    usable = (VolumeState.DIRECT, VolumeState.REDIRECTED)
    volumes = (volume for volume in cluster.volumes.values() if volume.state not in usable)
    return {vm for volume in volumes for vm in cluster.vms_on_volume(volume.id)}


def _failed_witness(cluster: Cluster) -> Iterator[HealthFinding]:
    finding = failed_witness(cluster)
    if finding is None:
        return
    if witness_disk(cluster) is None:
        finding = with_button(cluster, finding, "Restore", [RestoreWitnessShare()])
    yield finding


def _of_broken_network(cluster: Cluster, network: Network, stated: Sequence[Statement]) -> list[Statement]:
    """Return the statements on the links of a network and on the VMs behind them, if several links are down."""
    down = {link.node for link in cluster.links.values() if link.network == network.id and not link.up}
    there = [found for found in stated if found.aspect is Aspect.NETWORK and found.node in down]
    there = [found for found in there if found.node is not None and cluster.nodes[found.node].has_power]
    links = [found for found in there if found.network == network.id]

    def uses(vm: VmId) -> bool:
        return any(adapter.network == network.id for adapter in cluster.vms[vm].adapters)

    return [*links, *(found for found in there if found.vms and all(map(uses, found.vms)))] if links[1:] else []


def _broken_network(cluster: Cluster, network: Network, symptoms: Sequence[Statement]) -> HealthFinding:
    nodes = [cluster.nodes[found.node] for found in symptoms if found.node is not None and not found.vms]
    vms = [vm for found in symptoms for vm in found.vms]
    who = some_vms(cluster, vms) if vms else list_names([node.name for node in nodes], 5)
    return HealthFinding(
        key_of("network", f"{network.name} is down"),
        CRITICAL if any(found.rating is Rating.BAD for found in symptoms) else WARNING,
        f"The network {network.name} is down on {count_of(len(nodes), 'node')}",
        f"{who} can't communicate over it.",
        (HealthObject("network", network.name, network.id), *map(of_node, nodes), *of_vms(cluster, vms)),
        HealthFix(_ADVICE[Aspect.NETWORK]),
        Urgency.NOW,
        len(vms),
    )


def _overloaded(evidence: HealthEvidence, aspect: Aspect, state: str, resource: str) -> Iterator[HealthFinding]:
    """Return one finding for all nodes that are above a limit."""
    found = sorted(evidence.assessment.about(aspect), key=lambda statement: -statement.amount)
    nodes = [evidence.cluster.nodes[statement.node] for statement in found if statement.node is not None]
    if nodes:
        yield HealthFinding(
            f"full-nodes:{resource}",
            WARNING,
            found[0].title if len(nodes) == 1 else f"{len(nodes):,} nodes are {state}",
            _usage(evidence.cluster, nodes[0], found[0]) if len(nodes) == 1 else found[0].sentence,
            tuple(map(of_node, nodes)),
            HealthFix(f"Optimize the cluster, or add {resource}."),
            Urgency.NOW,
        )


def _usage(cluster: Cluster, node: Node, overload: Statement) -> str:
    if overload.aspect is Aspect.MEMORY:
        used, whole = format_bytes(cluster.assigned_bytes_on(node.id)), format_bytes(node.memory_for_vms_bytes)
        return f"Its VMs use {used} of the {whole} available to VMs."
    share, limit = format_percent(min(1.0, overload.amount)), format_percent(cluster.load_watch.processors_limit)
    return f"Its CPU usage is {share}, above the limit of {limit}."


def _node_state(evidence: HealthEvidence, node: Node, found: Statement, explained: Collection[VmId]) -> HealthFinding:
    """Return the finding on a node that is missing. It stands for the capacity and the vote that are missing too."""
    cluster = evidence.cluster
    others = (other for other in evidence.up if other.id != node.id)
    fatal = [other for other in others if unexplained(evidence.losses[other.id], explained).answer == "no"]
    if fatal:
        consequence = f"If {fatal[0].name} fails meanwhile, {evidence.losses[fatal[0].id].why}."
    else:
        consequence = "The other nodes have to carry its VMs."
    fix = HealthFix(f"Find out why, and bring {node.name} back.")
    if node.drain is DrainState.IN_PROGRESS or node.is_starting or cluster.maintenance.present is not None:
        fix = HealthFix("Wait until the operation has finished.")
    elif node.state is NodeState.PAUSED:
        fix = offered(cluster, "Resume", f"Resume {node.name} when its maintenance is done.", [ResumeNode(node.id)])
    elif not node.has_power:
        fix = offered(cluster, "Power on", f"Repair {node.name}, and power it on.", [PowerOnNode(node.id)])
    severity = CRITICAL if fatal or found.rating is Rating.BAD else WARNING
    explains = ("heartbeat-loss", "firewall-closed") if node.blocks_cluster_traffic else ("heartbeat-loss",)
    return HealthFinding(
        key_of("node", node.name),
        severity,
        found.title,
        consequence,
        (of_node(node),),
        fix,
        Urgency.NOW,
        explains=explains,
    )


def _unavailable(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    states = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
    # A full volume tells of the VMs that it has paused.
    down = [
        vm
        for vm in cluster.vms.values()
        if (vm.state in states or vm.is_failed or vm.starts_again)
        and not (vm.lacks_room and any(disk.volume is not None for disk in vm.disks))
    ]
    if down:
        vms = [vm.id for vm in down]
        advice = f"See the events of {down[0].name}, remove the cause, and start it."
        if not without_volume(cluster).isdisjoint(vms) or any(
            not cluster.luns[volume.lun].up and set(cluster.vms_on_volume(volume.id)).intersection(vms)
            for volume in cluster.volumes.values()
        ):
            advice = f"Bring {plural(len(vms), 'its', 'their')} storage back first."
        elif all(vm.state is VmState.CRITICAL and not cluster.nodes[vm.owner].has_power for vm in down):
            nodes = list_names(sorted({cluster.nodes[vm.owner].name for vm in down}), 3)
            may_fail_over = any(vm.highly_available and not vm.pending and not vm.is_failed for vm in down)
            advice = f"Wait for the failover, or bring back {nodes}." if may_fail_over else f"Bring back {nodes}."
        yield HealthFinding(
            "vms-unavailable",
            CRITICAL,
            f"{some_vms(cluster, vms)} {plural(len(vms), 'is', 'are')} unavailable",
            down[0].pending or f"Clients can't use {plural(len(vms), 'it', 'them')}.",
            of_vms(cluster, vms),
            HealthFix(advice),
            Urgency.NOW,
            len(vms),
        )


def _stated(evidence: HealthEvidence, found: Statement) -> Iterator[HealthFinding]:
    cluster, consequence, fix = evidence.cluster, found.sentence, HealthFix(_ADVICE[found.aspect])
    objects: list[HealthObject] = []
    if found.volume is not None:
        volume = cluster.volumes[found.volume]
        if not cluster.luns[volume.lun].up or not cluster.sans[cluster.luns[volume.lun].san].up:
            return  # Its LUN or SAN has a finding.
        objects.append(of_volume(volume))
        using = count_of(len(cluster.vms_on_volume(volume.id)), "VM")
        is_slower = volume_state(cluster, volume) is VolumeState.REDIRECTED
        consequence = f"The disk traffic of {using} goes through one node." if is_slower else f"{using} can't use it."
        if not cluster.vms_on_volume(volume.id):
            consequence = "No VM is known to be stored there."
        if volume.state is VolumeState.REDIRECTED:
            consequence, fix = f"{consequence} Check the storage paths first.", _end_of_redirection(cluster, volume)
        elif is_slower and not volume.share:
            consequence = "The disk traffic of nodes without a path goes through its coordinator."
        elif volume.state is not VolumeState.DIRECT:
            fix = HealthFix("Bring the volume online when the work on it is done.")
            vms = tuple(vm for vm in cluster.vms_on_volume(volume.id) if cluster.vms[vm].state.holds_memory)
            found = replace(found, rating=Rating.BAD, vms=vms) if vms else found
    elif found.aspect is Aspect.STORAGE:
        consequence = "The VMs that are stored there can't run."
        if found.node is not None:
            consequence = "It can only use that storage through other nodes, if at all."
    if found.node is not None:
        if not cluster.nodes[found.node].has_power:
            return
        objects.append(of_node(cluster.nodes[found.node]))
    yield HealthFinding(
        key_of(found.aspect.name.lower(), found.subject),
        CRITICAL if found.rating is Rating.BAD else WARNING,
        found.title,
        consequence,
        (*objects, *of_vms(cluster, found.vms)) or (of_cluster(cluster),),
        fix,
        Urgency.ON_FAILURE if found.aspect is Aspect.SITES else Urgency.NOW,
        len(found.vms),
    )


def _end_of_redirection(cluster: Cluster, volume: Volume) -> HealthFix:
    """Redirected access is often turned on to get around a broken path, so the paths come first."""
    lun, then = cluster.luns[volume.lun], "Then turn off redirected access."
    working = (node for node in cluster.nodes.values() if is_working(cluster, node.id))
    if cut_off := [node.name for node in working if not reaches_lun(cluster, node.id, lun)]:
        return HealthFix(f"Restore the paths from {list_names(cut_off)} to {lun.name}. {then}")
    advice = f"Check each node's paths to the storage with Get-ClusterSharedVolumeState. {then}"
    return offered(cluster, "Turn off", advice, [TurnOffRedirectedAccess(volume.id)])


def _missing_updates(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the nodes that lack an update which at least half of the nodes of their release have."""
    by_system: dict[str, list[Node]] = {}
    for node in cluster.nodes.values():
        # An empty list is one that wasn't read.
        if node.is_member and node.installation.updates:
            by_system.setdefault(system_of(cluster, node), []).append(node)
    for nodes in by_system.values():
        counts = Counter(update for node in nodes for update in set(node.installation.updates))
        usual = sorted(update for update, count in counts.items() if 2 * count >= len(nodes))
        for node in nodes:
            if lacking := [update for update in usual if update not in node.installation.updates]:
                what = f"the update {lacking[0]}" if len(lacking) == 1 else count_of(len(lacking), "update")
                request = InstallUpdates(node.id, tuple(lacking))
                yield HealthFinding(
                    key_of("missing-updates", node.name),
                    WARNING,
                    f"{node.name} lacks {what}",
                    f"Other nodes have {plural(len(lacking), 'it', 'them')}, so VMs run without the fixes here.",
                    (of_node(node),),
                    offered(cluster, "Install", f"Install {list_names(lacking)} in the next patch night.", [request]),
                    explains=("uneven-updates",),
                )
