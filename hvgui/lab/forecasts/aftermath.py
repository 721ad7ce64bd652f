"""What becomes of the VMs when a node fails or leaves: where they run afterward, and the answer in few words."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, forecast_remarks, judged, rests_on
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    OF_RULE_ALONE,
    Failure,
    FailureVerdict,
    Reason,
    ReasonCode,
)
from hvgui.cluster.rules.quorum import quorum_status, sans_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.state.world import World
from hvgui.lab.messages.frames import Aftermath, NodeAfterward, RestartSummary
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.n_minus_1 import LossResult
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.verdicts.failure_text import failure_sentence
from hvgui.requests.verdicts.failures import FailureVerdicts

_MAX_REASONS = 8


def aftermath_of(before: Cluster, after: World) -> Aftermath:
    """Compare the VMs that were running with a simulation that has run ahead."""
    cluster, shares = after.cluster, node_cpu_shares(after)
    ran = [cluster.vms[vm.id] for vm in before.vms.values() if vm.state.holds_memory and vm.id in cluster.vms]
    offline = {vm.id: vm for vm in ran if _is_offline(cluster, vm)}
    overloads = assess(cluster, shares, failures=False).about(Aspect.MEMORY, Aspect.PROCESSORS)
    overloaded = {statement.node for statement in overloads}
    return Aftermath(
        targets={vm.id: vm.owner for vm in ran if vm.id not in offline and vm.owner != before.vms[vm.id].owner},
        offline=tuple(offline),
        made_room=tuple(vm.id for vm in offline.values() if _has_made_room(before, cluster, vm)),
        nodes={
            node.id: NodeAfterward(node.is_up, shares.get(node.id, 0.0), node.id in overloaded)
            for node in cluster.nodes.values()
        },
        has_quorum=bool(quorum_status(cluster).active),
    )


def _is_offline(cluster: Cluster, vm: VirtualMachine) -> bool:
    return not vm.state.holds_memory or vm.state is VmState.PAUSED_CRITICAL or _lacks_storage(cluster, vm)


def _lacks_storage(cluster: Cluster, vm: VirtualMachine) -> bool:
    return any(not san.up for san in sans_of(cluster, vm))


def _has_made_room(before: Cluster, after: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the cluster has saved a VM on a node that works, which it only does for a more important one."""
    return vm.state is VmState.SAVED and vm.starts_again and after.nodes[before.vms[vm.id].owner].is_up


def failure_brief(
    before: Cluster,
    after: Cluster,
    found: Aftermath,
    restarts: RestartSummary,
    worse: Assessment,
    failure: Failure | None = None,
) -> Brief:
    """Return what a failure does. `worse`: the problems that it causes. `failure`: what fails, if it's nodes or a
    place. The answer then has the color of their verdict."""
    verdict = None if failure is None else _verdict(before, failure, found)
    stay_offline = sorted(set(found.offline).difference(found.made_room))
    sentence = _sentence(before, found, restarts, stay_offline)
    rating = Rating.BAD if found.offline or not found.has_quorum else Rating.GOOD
    remarks = [Remark(Rating.IN_PROGRESS, restarts.note)] if restarts.note else []
    if found.made_room and stay_offline:
        names = vm_names(before, found.made_room)
        remarks.append(Remark(Rating.BAD, f"{names} will be stopped to make room for VMs of higher priority."))
    if displaced := [vm for vm in found.targets if vm in restarts.displaced]:
        names = vm_names(before, displaced)
        remarks.append(Remark(Rating.WARNING, f"To make room, {names} will be saved and restored on another node."))
    remarks += _unclustered(before, after, stay_offline)
    said = [Aspect.UNAVAILABLE] if found.has_quorum else [Aspect.UNAVAILABLE, Aspect.QUORUM]
    if verdict is not None and not any(before.vms[vm].highly_available for vm in stay_offline):
        # The forecast has the load of this moment, which may be the quietest hour of the week.
        said.append(Aspect.PROCESSORS)
        load = verdict.reason(*OF_LOAD)
        if load and restarts.count and not found.offline and not verdict.reason(ReasonCode.NOT_READ):
            sentence = f"{_restarts_text(restarts)}, but {reason_clause(before, load)}."
            rating = load.code.verdict.rating
        elif load:
            remarks.append(Remark(load.code.verdict.rating, f"Afterward, {reason_clause(before, load)}."))
    remarks += forecast_remarks(worse.without(*said))
    if verdict is not None and not found.offline and (unread := verdict.reason(ReasonCode.NOT_READ)):
        outcome = _restarts_text(restarts) if restarts.count else "the cluster will keep running"
        sentence = f"If the assumed values are right, {outcome}."
        rating = Rating.UNKNOWN
        remarks.insert(0, Remark(Rating.UNKNOWN, f"That isn't known, because {reason_clause(before, unread)}."))
    details = (
        Detail("Why offline?", _reasons(after, stay_offline) if found.has_quorum else ()),
        Detail(f"Why {format_seconds(restarts.seconds)}?", restarts.phases),
        rests_on(worse),
    )
    if verdict is None:
        return brief_of(sentence, rating, remarks, details)
    brief = replace(brief_of(sentence, rating, details=details), remarks=tuple(remarks))
    return judged(brief, Remark(verdict.rating, failure_sentence(before, verdict)))


def _verdict(before: Cluster, failure: Failure, found: Aftermath) -> FailureVerdict:
    """Return the verdict on a failure, with the forecast as its simulation."""
    verdicts = FailureVerdicts(before)
    by_rule, offline = verdicts.loss_of(failure), tuple(vm for vm in found.offline if before.vms[vm].highly_available)
    if by_rule.answer == "no":
        return verdicts.of(failure, by_rule)
    if offline or not found.has_quorum:
        reason = Reason(ReasonCode.NO_HOST, offline) if found.has_quorum else Reason(ReasonCode.QUORUM_LOST)
        return verdicts.of(failure, verdicts.spare.result_for(reason))
    if by_rule.reason and by_rule.reason.code in OF_RULE_ALONE:
        saved = {vm: vm for vm in found.targets if before.vms[vm].owner not in failure.nodes}
        return verdicts.of(failure, LossResult("yes", restarts=found.targets, stopped=saved))
    return verdicts.of(failure, by_rule)


def _restarts_text(restarts: RestartSummary, kind: str = "") -> str:
    """Return `16 VMs will run again after 5 min 15 s`."""
    return f"{_vms(restarts.count, kind)} will run again after {format_seconds(restarts.seconds)}"


def _sentence(before: Cluster, found: Aftermath, restarts: RestartSummary, stay_offline: Sequence[VmId]) -> str:
    if not found.has_quorum:
        vms = f", and {_vms(len(found.offline))} will be offline" if found.offline else ""
        return f"The cluster will stop because it loses quorum{vms}."
    if stay_offline:
        others = f" {_restarts_text(restarts, 'other ')}." if restarts.count else ""
        room = f", and so will {_vms(len(found.made_room))} stopped to make room" if found.made_room else ""
        return f"{vm_names(before, stay_offline)} will stay offline{room}.{others}"
    if not restarts.count:
        return "No VM will be restarted." if found.offline else "No VM will be restarted, and none stays offline."
    if found.made_room:
        return f"{_restarts_text(restarts)}, but {vm_names(before, found.made_room)} will be stopped to make room."
    return f"{_restarts_text(restarts)}. None stays offline."


def _unclustered(before: Cluster, after: Cluster, offline: Sequence[VmId]) -> Iterator[Remark]:
    """Leave out the VMs that lose their storage, because clustering them wouldn't help."""
    alone = (after.vms[vm] for vm in offline if not before.vms[vm].highly_available)
    if vms := [vm.id for vm in alone if not _lacks_storage(after, vm) and vm.state is not VmState.PAUSED_CRITICAL]:
        words = "isn't clustered, so no other node restarts it"
        words = words if len(vms) == 1 else "aren't clustered, so no other node restarts them"
        yield Remark(Rating.WARNING, f"{vm_names(before, vms)} {words}.")


def _reasons(after: Cluster, offline: Sequence[VmId]) -> tuple[str, ...]:
    lines = [_reason(after, after.vms[vm]) for vm in offline[:_MAX_REASONS]]
    rest = len(offline) - len(lines)
    return (*lines, f"What if lists the other {rest:,}.") if rest else tuple(lines)


def _reason(after: Cluster, vm: VirtualMachine) -> str:
    if _lacks_storage(after, vm) or vm.state is VmState.PAUSED_CRITICAL:
        return f"{vm.name} will lose access to its storage."
    if not vm.highly_available:
        return f"{vm.name} isn't clustered, and waits for {after.nodes[vm.owner].name}."
    return vm.pending or f"The failover settings of {vm.name} keep the cluster from restarting it."


def _vms(count: int, kind: str = "") -> str:
    return f"{count:,} {kind}{'VM' if count == 1 else 'VMs'}"
