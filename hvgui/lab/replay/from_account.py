"""Makes the script of a real cluster's outage: the failures and repairs that reproduce what its account says."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS
from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentCause,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    VmRecovery,
)
from hvgui.cluster.rules.quorum import model_of, witness_lun
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS
from hvgui.engine.procedures.nodes.planned_requests import RequestDue
from hvgui.engine.state.world import World
from hvgui.lab.replay.advice import NoReplayError, ReplayQuestion
from hvgui.lab.replay.script import LATE_REPAIR_NS, PlannedStep, ReplayScript
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import FailWitnessShare, RestoreWitnessShare
from hvgui.requests.network.cluster_networks import CutLink, HealNetwork, PartitionNetwork, RestoreLink
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, PowerOnNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.sans import FailLun, FailSan, RestoreLun, RestoreSan

_POSSIBLE_CAUSES = {
    IncidentCause.CRASH: "a node failure",
    IncidentCause.CUT_OFF: "a node that was cut off",
    IncidentCause.CLUSTER_SERVICE: "a failure of the Cluster service",
}
_LONGEST_SHUTDOWN_NS = nanoseconds(180.0)
_STILL_RUNNING = (IncidentCause.CUT_OFF, IncidentCause.NETWORK)


class _Absence(NamedTuple):
    began_ns: int
    ended_ns: int | None


def scripts_of_account(world: World, question: ReplayQuestion, shift_ns: int, read_ns: int) -> list[ReplayScript]:
    """Return a script for each possible cause. Raises NoReplayError.

    `shift_ns` is how far the simulation's clock is ahead of the account's, and `read_ns` when its cluster was read.
    """
    parts = question.account.parts
    if not parts:
        raise NoReplayError("It isn't known what failed, so this can't be replayed.")
    # Usually there is one script. If it isn't known why a node was lost, there is one for each possible cause.
    assumptions = {IncidentCause.UNKNOWN: ""}
    if any(part.kind is IncidentPartKind.NODE and part.cause is IncidentCause.UNKNOWN for part in parts):
        assumptions = _POSSIBLE_CAUSES
    until_ns = question.until_ns
    scripts = []
    for assumed, description in assumptions.items():
        steps = _steps(world.cluster, question.account, assumed)
        script = ReplayScript(
            world=world,
            steps=tuple(
                (time_ns + shift_ns, entry) for time_ns, entry in steps if time_ns <= until_ns + LATE_REPAIR_NS
            ),
            began_ns=world.now_ns,
            until_ns=until_ns + shift_ns,
            cluster_ns=read_ns,
            is_measured=True,
            assumed_cause=description,
            is_last_resort=assumed is IncidentCause.CLUSTER_SERVICE,
        )
        scripts.append(script)
    return scripts


def _steps(cluster: Cluster, account: IncidentAccount, assumed: IncidentCause) -> Iterator[PlannedStep]:
    cut_off: list[tuple[NodeId, _Absence]] = []
    for part in account.parts:
        if part.kind is not IncidentPartKind.NODE:
            yield from _steps_of_equipment(cluster, _until_first_resume(account, part))
            continue
        node = _node_of(cluster, part)
        cause = part.cause
        if cause is IncidentCause.UNKNOWN:
            cause = assumed
        for absence in _absences(part):
            if cause in _STILL_RUNNING:
                cut_off.append((node, _from_the_cut(cluster, account, part, absence)))
            elif cause is IncidentCause.REQUESTED_RESTART:
                yield from _steps_of_node(node, cause, _from_the_request(account, part, absence))
            else:
                yield from _steps_of_node(node, cause, absence)
    yield from _partitions(cut_off)


def _absences(part: IncidentPart) -> list[_Absence]:
    """Return a part's consecutive spans joined. Quarantines and drains are left out: the replay causes those itself."""
    absences: list[_Absence] = []
    for span in part.spans:
        if span.state in (SpanState.QUARANTINED, SpanState.MOVING):
            continue
        began_ns = span.began_ns
        if absences and began_ns <= (absences[-1].ended_ns or began_ns):
            began_ns = absences.pop().began_ns
        absences.append(_Absence(began_ns, span.ended_ns))
    return absences


def _node_of(cluster: Cluster, part: IncidentPart) -> NodeId:
    for node in cluster.nodes.values():
        if node.name.casefold() == part.name.casefold():
            return node.id
    raise _not_simulated(part)


def _steps_of_node(node: NodeId, cause: IncidentCause, absence: _Absence) -> Iterator[PlannedStep]:
    if cause is IncidentCause.CLUSTER_SERVICE:
        yield absence.began_ns, RequestDue(CrashClusterService(node))
        return  # The service restarts by itself.
    if cause is IncidentCause.REQUESTED_RESTART:
        yield absence.began_ns, RequestDue(ShutDownNode(node))
    else:
        yield absence.began_ns, RequestDue(CrashNode(node))
    if absence.ended_ns is not None:
        power_on_ns = max(absence.began_ns, absence.ended_ns - nanoseconds(NODE_BOOT_SECONDS))
        yield power_on_ns, RequestDue(PowerOnNode(node), in_seconds(absence.ended_ns - power_on_ns))


def _from_the_cut(cluster: Cluster, account: IncidentAccount, part: IncidentPart, absence: _Absence) -> _Absence:
    """Date an absence back to the cut. Readings only show it when heartbeats were missed and the node's VMs stop."""
    detection_ns = nanoseconds(cluster.heartbeat.detection_seconds())
    stops_ns = _stops_ns(account, part)
    noticed_ns = min((stop_ns for stop_ns in stops_ns if stop_ns >= absence.began_ns), default=absence.began_ns)
    return _Absence(min(absence.began_ns, noticed_ns - detection_ns), absence.ended_ns)


def _from_the_request(account: IncidentAccount, part: IncidentPart, absence: _Absence) -> _Absence:
    """Date an absence back to the shutdown request, because a node stops its VMs before it leaves the cluster."""
    stops_ns = [stop_ns for stop_ns in _stops_ns(account, part) if stop_ns >= absence.began_ns - _LONGEST_SHUTDOWN_NS]
    return _Absence(min([absence.began_ns, *stops_ns]), absence.ended_ns)


def _stops_ns(account: IncidentAccount, part: IncidentPart) -> list[int]:
    return [span.began_ns for vm in account.vms if vm.ran_on == part.name for span in vm.spans]


def _partitions(cut_off: Sequence[tuple[NodeId, _Absence]]) -> Iterator[PlannedStep]:
    # A network has one partition at a time, so each change names all nodes that are cut off then.
    changes = [(absence.began_ns, False, node) for node, absence in cut_off]
    for node, absence in cut_off:
        if absence.ended_ns is not None:
            changes.append((max(absence.began_ns, absence.ended_ns - nanoseconds(REJOIN_SECONDS)), True, node))
    apart: set[NodeId] = set()
    for time_ns, is_back, node in sorted(changes):
        if is_back:
            apart.discard(node)
        else:
            apart.add(node)
        if apart:
            yield time_ns, RequestDue(PartitionNetwork((tuple(sorted(apart)),)))
        else:
            yield time_ns, RequestDue(HealNetwork())


def _until_first_resume(account: IncidentAccount, part: IncidentPart) -> IncidentPart:
    """Return a failed volume with its time taken from the VMs that it paused, because no event logs its return."""
    volumes = [failed for failed in account.parts if failed.kind is IncidentPartKind.VOLUME]
    if volumes != [part] or not account.nodes or [span.state for span in part.spans] != [SpanState.UNKNOWN]:
        return part
    (unknown,) = part.spans
    lost_nodes = account.nodes
    vms = [vm for vm in account.vms if vm.recovery is VmRecovery.RESUMED and vm.ran_on not in lost_nodes]
    pauses = [span for vm in vms for span in vm.spans if span.state is SpanState.PAUSED]
    if not pauses:
        return part
    began_ns = min(pause.began_ns for pause in pauses)
    ended_ns = min((pause.ended_ns for pause in pauses if pause.ended_ns is not None), default=unknown.ended_ns)
    return replace(part, spans=(replace(unknown, began_ns=began_ns, ended_ns=ended_ns),))


def _steps_of_equipment(cluster: Cluster, part: IncidentPart) -> Iterator[PlannedStep]:
    requests = _failures_and_repairs(cluster, part)
    if not requests or part.cause is IncidentCause.VOLUME_FULL:
        raise _not_simulated(part)
    for absence in _absences(part):
        for failure, repair in requests:
            yield absence.began_ns, RequestDue(failure)
            if absence.ended_ns is not None:
                yield absence.ended_ns, RequestDue(repair)


def _failures_and_repairs(cluster: Cluster, part: IncidentPart) -> list[tuple[Request, Request]]:
    luns = []
    match part.kind:
        case IncidentPartKind.VOLUME:
            luns = [volume.lun for volume in cluster.volumes.values() if volume.name == part.name]
        case IncidentPartKind.STORAGE:
            for san in cluster.sans.values():
                if san.name == part.name:
                    return [(FailSan(san.id), RestoreSan(san.id))]
            luns = [lun.id for lun in cluster.luns.values() if lun.name == part.name]
        case IncidentPartKind.WITNESS:
            disk = witness_lun(cluster)
            if disk is None or not model_of(cluster).needs_disk:
                return [(FailWitnessShare(), RestoreWitnessShare())]
            luns = [disk]
        case IncidentPartKind.NETWORK:
            links = [(node, network) for node, network in cluster.links if cluster.networks[network].name == part.name]
            return [(CutLink(*link), RestoreLink(*link)) for link in links]
    return [(FailLun(lun), RestoreLun(lun)) for lun in luns]


def _not_simulated(part: IncidentPart) -> NoReplayError:
    return NoReplayError(f"A lab can't simulate what happened to {part.name}, so this can't be replayed.")
