"""Findings on what is wrong already: missing nodes, failed VMs, overload, broken links, and uneven updates."""

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import NODE_NEEDED
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.results.verdict import Failure
from hvgui.cluster.rules.health.catalogue import is_looked_for
from hvgui.cluster.rules.health.check import volume_of
from hvgui.cluster.rules.health.volumes import leaves_one_connection
from hvgui.cluster.rules.network.switches import unbound_switches
from hvgui.cluster.rules.quorum import shown_quorum_status
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.storage_access import is_working, reaches_lun, volume_state
from hvgui.cluster.rules.storage.volume_space import places_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.lab.findings.capacity import without_explained_vms
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.checks.read_faults import unknown_cause
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.findings.faults import open_fault_findings
from hvgui.requests.findings.nodes import lacking_updates, missing_updates
from hvgui.requests.findings.parts import (
    CRITICAL,
    WARNING,
    as_finding,
    key_of,
    of_cluster,
    of_network,
    of_node,
    of_vms,
    of_volume,
    offered,
    some_vms,
    with_button,
)
from hvgui.requests.findings.witness import failed_witness, witness_disk
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.servicing import InstallUpdates
from hvgui.requests.storage.shared_volumes import TurnOffRedirectedAccess
from hvgui.requests.verdicts.failures import rests_on_guess
from hvgui.requests.verdicts.network_statements import RESTORE_LINKS
from hvgui.requests.verdicts.node_statements import WAIT_FOR_OPERATION

_MAX_UNKNOWN_CAUSES = 20
_MOVE_BETWEEN_SITES = "Move the witness to a separate location, and give each location enough capacity for all VMs."


def present_findings(evidence: Evidence, explained: Collection[VmId]) -> Iterator[HealthFinding]:
    """Yield the findings on the present state. `explained`: VMs that stay offline for a cause with its own finding."""
    cluster = evidence.cluster
    assessment = evidence.assessment
    status = shown_quorum_status(cluster)
    if is_looked_for(cluster, "quorum") and (status.forced or not status.active):
        yield as_finding(assessment.about(Aspect.QUORUM)[0], "quorum", (of_cluster(cluster),))
    for statement in assessment.about(Aspect.NODE_STATE):
        if statement.node is None:
            continue
        node = cluster.nodes[statement.node]
        if node in evidence.absent or statement.rating is Rating.BAD:
            yield from _absent_node_findings(evidence, node, statement, explained)
    yield from _unavailable_vm_findings(evidence)
    yield from open_fault_findings(cluster, are_grouped=False)
    if finding := failed_witness(cluster):
        yield finding if witness_disk(cluster) else with_button(cluster, finding, "Restore", [RestoreWitnessShare()])
    yield from _network_storage_and_site_findings(evidence)
    yield from _overload_findings(evidence, Aspect.MEMORY, "low on memory", "memory")
    yield from _overload_findings(evidence, Aspect.PROCESSORS, "overloaded", "processors")
    yield from _missing_update_findings(cluster)


def _network_storage_and_site_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    statements = evidence.assessment.about(Aspect.NETWORK, Aspect.STORAGE, Aspect.SITES)
    troubles = [statement for statement in statements if statement.rating.is_trouble]
    if witness := witness_disk(cluster):  # That has a finding of its own.
        troubles = [
            trouble for trouble in troubles if trouble.aspect is not Aspect.STORAGE or trouble.subject != witness.name
        ]
    for network in cluster.networks.values():
        if symptoms := _broken_network_symptoms(cluster, network, troubles):
            troubles = [trouble for trouble in troubles if trouble not in symptoms]
            yield _broken_network_finding(cluster, network, symptoms)
    for trouble in troubles:
        if not (trouble.aspect is Aspect.SITES and evidence.absent):
            yield from _statement_findings(evidence, trouble)


def vms_without_volume(cluster: Cluster) -> set[VmId]:
    """Return the VMs on volumes that can't be used. The volume's finding explains why they don't fail over."""
    usable = (VolumeState.DIRECT, VolumeState.REDIRECTED)
    volumes = (volume for volume in cluster.volumes.values() if volume.state not in usable)
    return {vm for volume in volumes for vm in vms_needing_volume(cluster, volume.id)}


def vms_on_one_connection(cluster: Cluster) -> set[VmId]:
    """Return the VMs on volumes that only one node is connected to. That explains why they don't fail over."""
    lost = faults_of(cluster, BadState.VOLUME_NOT_CONNECTED)
    volumes = (volume_of(cluster, fault) for fault in lost if leaves_one_connection(cluster, fault))
    return {vm for volume in volumes if volume is not None for vm in vms_needing_volume(cluster, volume.id)}


def symptom_keys(cluster: Cluster) -> set[str]:
    """Return the keys of the findings that only show what a fault does."""
    keys = {key_of("network", f"VMs on {cluster.nodes[node].name}") for node, _ in unbound_switches(cluster)}
    # These volumes are only redirected because a node isn't connected to them.
    names = {fault.part for fault in faults_of(cluster, BadState.VOLUME_NOT_CONNECTED)}
    return keys | {
        key_of("storage", volume.name)
        for volume in cluster.volumes.values()
        if volume.name in names
        and volume.state is VolumeState.DIRECT
        and cluster.luns[volume.lun].paths is not None
        and volume_state(cluster, volume) is VolumeState.REDIRECTED
    }


def _broken_network_symptoms(cluster: Cluster, network: Network, troubles: Sequence[Statement]) -> list[Statement]:
    """Return the statements on the links of a network and on the VMs behind them, if several links are down."""
    down_links = (link for link in cluster.links.values() if link.network == network.id and not link.up)
    cut_off_nodes = {link.node for link in down_links if cluster.nodes[link.node].has_power}
    on_those_nodes = [
        trouble for trouble in troubles if trouble.aspect is Aspect.NETWORK and trouble.node in cut_off_nodes
    ]
    on_links = [trouble for trouble in on_those_nodes if trouble.network == network.id]
    if len(on_links) < 2:
        return []

    def uses_network(vm: VmId) -> bool:
        return any(adapter.network == network.id for adapter in cluster.vms[vm].adapters)

    on_vms = [trouble for trouble in on_those_nodes if trouble.vms and all(map(uses_network, trouble.vms))]
    return [*on_links, *on_vms]


def _broken_network_finding(cluster: Cluster, network: Network, symptoms: Sequence[Statement]) -> HealthFinding:
    nodes = [cluster.nodes[symptom.node] for symptom in symptoms if symptom.node is not None and not symptom.vms]
    vms = [vm for symptom in symptoms for vm in symptom.vms]
    affected_names = some_vms(cluster, vms) if vms else list_names([node.name for node in nodes], 5)
    return HealthFinding(
        key_of("network", f"{network.name} is down"),
        critical_if(any(symptom.rating is Rating.BAD for symptom in symptoms)),
        f"The network {network.name} is down on {count_of(len(nodes), 'node')}",
        f"{affected_names} can't communicate over it.",
        (of_network(network), *map(of_node, nodes), *of_vms(cluster, vms)),
        HealthFix(RESTORE_LINKS),
        Urgency.NOW,
        len(vms),
    )


def _overload_findings(evidence: Evidence, aspect: Aspect, state: str, resource: str) -> Iterator[HealthFinding]:
    """Return one finding for all nodes that are above a limit."""
    overloads = sorted(evidence.assessment.about(aspect), key=lambda statement: -statement.amount)
    nodes = [evidence.cluster.nodes[statement.node] for statement in overloads if statement.node is not None]
    if not nodes:
        return
    worst = overloads[0]
    if len(nodes) == 1:
        title = worst.title
        consequence = _usage_sentence(evidence.cluster, nodes[0], worst)
    else:
        title = f"{len(nodes):,} nodes are {state}"
        consequence = worst.sentence
    relief = "Shut down a VM" if evidence.cluster.is_standalone else "Optimize the cluster"
    yield HealthFinding(
        f"full-nodes:{resource}",
        WARNING,
        title,
        consequence,
        tuple(map(of_node, nodes)),
        HealthFix(f"{relief}, or add {resource}."),
        Urgency.NOW,
    )


def _usage_sentence(cluster: Cluster, node: Node, overload: Statement) -> str:
    if overload.aspect is Aspect.MEMORY:
        used = format_bytes(cluster.assigned_bytes_on(node.id))
        available = format_bytes(node.memory_for_vms_bytes)
        return f"Its VMs use {used} of the {available} available to VMs."
    share = format_percent(min(1.0, overload.amount))
    limit = format_percent(cluster.load_watch.processors_limit)
    return f"Its CPU usage is {share}, above the limit of {limit}."


def _absent_node_findings(
    evidence: Evidence, node: Node, statement: Statement, explained: Collection[VmId]
) -> Iterator[HealthFinding]:
    """Yield the finding on a node that is missing, and what a further failure would do meanwhile."""
    cluster = evidence.cluster
    finding = as_finding(statement, key_of("node", node.name), (of_node(node),))
    explains: tuple[str, ...] = ("heartbeat-loss",)
    if node.blocks_cluster_traffic:
        explains += ("firewall-closed",)
    finding = replace(_with_return_fix(cluster, node, finding), explains=explains)
    others = (other for other in evidence.up if other.id != node.id)
    fatal = next((other for other in others if _is_surely_fatal(evidence, other, explained)), None)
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


def _is_surely_fatal(evidence: Evidence, node: Node, explained: Collection[VmId]) -> bool:
    """Return whether a node can't fail, for a reason that holds whatever the facts that weren't read."""
    loss = without_explained_vms(evidence.losses[node.id], explained)
    if loss.answer != "no":
        return False
    return loss.reason is None or not rests_on_guess(loss.reason, evidence.verdicts.doubts_on(Failure((node.id,))))


def _with_return_fix(cluster: Cluster, node: Node, finding: HealthFinding) -> HealthFinding:
    if node.drain is DrainState.IN_PROGRESS or node.is_starting or cluster.maintenance.present is not None:
        return replace(finding, fix=HealthFix(WAIT_FOR_OPERATION))
    if node.state is NodeState.PAUSED:
        return with_button(cluster, finding, "Resume", [ResumeNode(node.id)])
    if not node.has_power:
        return with_button(cluster, finding, "Power on", [PowerOnNode(node.id)])
    return finding


def _unavailable_vm_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    down = [vm for vm in cluster.vms.values() if _is_unavailable(cluster, vm)]
    if not down:
        return
    vms = [vm.id for vm in down]
    yield HealthFinding(
        "vms-unavailable",
        CRITICAL,
        f"{some_vms(cluster, vms)} {plural(len(vms), 'is', 'are')} unavailable",
        unknown_cause(cluster, down[0]) or down[0].pending or f"Clients can't use {plural(len(vms), 'it', 'them')}.",
        of_vms(cluster, vms),
        HealthFix(_advice_for_unavailable(cluster, down)),
        Urgency.NOW,
        len(vms),
        details=tuple(unknown_cause(cluster, vm) for vm in down[1:] if vm.has_unknown_fault)[:_MAX_UNKNOWN_CAUSES],
    )


def _is_unavailable(cluster: Cluster, vm: VirtualMachine) -> bool:
    if vm.lacks_room and any(place.is_booked for place in places_of(cluster, vm.disks)):
        return False  # The finding on its full volume or drive names it.
    is_critical = vm.state in (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
    return bool(is_critical or vm.is_failed or vm.starts_again)


def _advice_for_unavailable(cluster: Cluster, down: Sequence[VirtualMachine]) -> str:
    vms_without_storage = vms_without_volume(cluster)
    for volume in cluster.volumes.values():
        if not cluster.luns[volume.lun].up:
            vms_without_storage.update(vms_needing_volume(cluster, volume.id))
    if any(vm.id in vms_without_storage for vm in down):
        return f"Bring {plural(len(down), 'its', 'their')} storage back first."
    if all(vm.state is VmState.CRITICAL and not cluster.nodes[vm.owner].has_power for vm in down):
        nodes = list_names(sorted({cluster.nodes[vm.owner].name for vm in down}), 3)
        if any(vm.highly_available and not vm.pending and not vm.is_failed for vm in down):
            return f"Wait for the failover, or bring back {nodes}."
        return f"Bring back {nodes}."
    return f"See the events of {down[0].name}, remove the cause, and start it."


def _statement_findings(evidence: Evidence, statement: Statement) -> Iterator[HealthFinding]:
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
        finding = replace(finding, fix=_end_redirection_fix(cluster, volume))
    yield finding


def _end_redirection_fix(cluster: Cluster, volume: Volume) -> HealthFix:
    """Redirected access is often turned on to get around a broken path, so the paths come first."""
    lun = cluster.luns[volume.lun]
    next_step = "Then turn off redirected access."
    working = (node for node in cluster.nodes.values() if is_working(cluster, node.id))
    if cut_off := [node.name for node in working if not reaches_lun(cluster, node.id, lun)]:
        return HealthFix(f"Restore the paths from {list_names(cut_off)} to {lun.name}. {next_step}")
    advice = f"Check each node's paths to the storage with Get-ClusterSharedVolumeState. {next_step}"
    return offered(cluster, "Turn off", advice, [TurnOffRedirectedAccess(volume.id)])


def _missing_update_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the nodes that lack an update which at least half of the nodes of their release have."""
    for node, lacking in lacking_updates(cluster).items():
        finding = missing_updates(cluster.nodes[node], lacking)
        yield with_button(cluster, finding, "Install", [InstallUpdates(node, lacking)])
