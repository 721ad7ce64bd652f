"""Findings on what is wrong already: missing nodes, failed VMs, overload, broken links, and uneven updates."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import NODE_NEEDED
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.gaps import open_faults
from hvgui.cluster.rules.quorum import shown_quorum_status
from hvgui.cluster.rules.storage_access import is_working, reaches_lun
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
    as_finding,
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
from hvgui.requests.verdicts.network_statements import RESTORE_LINKS
from hvgui.requests.verdicts.node_statements import WAIT_FOR_OPERATION

_MOVE_BETWEEN_SITES = "Move the witness to a separate location, and give each location enough capacity for all VMs."


def present_findings(evidence: HealthEvidence, explained: Collection[VmId]) -> Iterator[HealthFinding]:
    """Return the findings on the present state. `explained`: see `capacity_findings`."""
    cluster, assessment = evidence.cluster, evidence.assessment
    status = shown_quorum_status(cluster)
    if status.forced or not status.active:
        yield as_finding(assessment.about(Aspect.QUORUM)[0], "quorum", (of_cluster(cluster),))
    for found in assessment.about(Aspect.NODE_STATE):
        if found.node is not None and (cluster.nodes[found.node] in evidence.absent or found.rating is Rating.BAD):
            yield from _node_state(evidence, cluster.nodes[found.node], found, explained)
    yield from _unavailable(evidence)
    yield from reported_findings(cluster, open_faults(cluster))
    yield from _failed_witness(cluster)
    stated = [
        found for found in assessment.about(Aspect.NETWORK, Aspect.STORAGE, Aspect.SITES) if found.rating.is_trouble
    ]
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
        HealthFix(RESTORE_LINKS),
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


def _node_state(
    evidence: HealthEvidence, node: Node, statement: Statement, explained: Collection[VmId]
) -> Iterator[HealthFinding]:
    """Yield the finding on a node that is missing, and what a further failure would do meanwhile."""
    cluster = evidence.cluster
    finding = as_finding(statement, key_of("node", node.name), (of_node(node),))
    explains = ("heartbeat-loss", "firewall-closed") if node.blocks_cluster_traffic else ("heartbeat-loss",)
    finding = replace(_with_way_back(cluster, node, finding), explains=explains)
    others = (other for other in evidence.up if other.id != node.id)
    fatal = next((other for other in others if unexplained(evidence.losses[other.id], explained).answer == "no"), None)
    if fatal is None:
        yield finding
        return
    risk = f"If {fatal.name} fails meanwhile, {evidence.losses[fatal.id].why}."
    if finding.severity is CRITICAL:
        yield replace(finding, consequence=f"{finding.consequence} {risk}")
        return
    # That the cluster needs the node is another fact, which is more serious than its state.
    yield finding
    title = f"The cluster can't lose another node without {node.name}"
    key = key_of(NODE_NEEDED, node.name)
    yield HealthFinding(key, CRITICAL, title, risk, finding.objects, finding.fix, Urgency.NOW)


def _with_way_back(cluster: Cluster, node: Node, finding: HealthFinding) -> HealthFinding:
    if node.drain is DrainState.IN_PROGRESS or node.is_starting or cluster.maintenance.present is not None:
        return replace(finding, fix=HealthFix(WAIT_FOR_OPERATION))
    if node.state is NodeState.PAUSED:
        return with_button(cluster, finding, "Resume", [ResumeNode(node.id)])
    if not node.has_power:
        return with_button(cluster, finding, "Power on", [PowerOnNode(node.id)])
    return finding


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


def _stated(evidence: HealthEvidence, statement: Statement) -> Iterator[HealthFinding]:
    """Yield a statement on a network, on storage or on a site, unless it only follows from another one."""
    cluster = evidence.cluster
    objects: list[HealthObject] = []
    volume = None if statement.volume is None else cluster.volumes[statement.volume]
    if volume is not None:
        if not cluster.luns[volume.lun].up or not cluster.sans[cluster.luns[volume.lun].san].up:
            return  # Its LUN or SAN has a finding.
        objects.append(of_volume(volume))
    if statement.node is not None:
        if not cluster.nodes[statement.node].has_power:
            return
        objects.append(of_node(cluster.nodes[statement.node]))
    objects += of_vms(cluster, statement.vms)
    key = key_of(statement.aspect.name.lower(), statement.subject)
    finding = as_finding(statement, key, objects or (of_cluster(cluster),))
    if statement.aspect is Aspect.SITES:
        finding = replace(finding, fix=HealthFix(_MOVE_BETWEEN_SITES), urgency=Urgency.ON_FAILURE)
    elif volume is not None and volume.state is VolumeState.REDIRECTED:
        finding = replace(finding, fix=_end_of_redirection(cluster, volume))
    yield finding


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
