"""What becomes of the VMs when a node fails or leaves: where they run afterward, and the brief that says so."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, forecast_remarks, judged, rests_on
from hvgui.cluster.results.incident_text import duration_text
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    Failure,
    FailureVerdict,
    ReasonCode,
)
from hvgui.cluster.results.what_if import WhatIfCase
from hvgui.cluster.rules.fault_domains import sans_of
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.cluster.values.ids import VmId
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.state.world import World
from hvgui.lab.failures.trial import FailureTrial, is_down
from hvgui.lab.failures.verdicts import verdict_of_trial
from hvgui.lab.forecasts.answers.finding_remarks import restart_warnings
from hvgui.lab.messages.frames import Aftermath, NodeAfterward, RestartSummary
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.verdicts.failure_text import failure_sentence
from hvgui.requests.verdicts.failures import FailureVerdicts

_MAX_REASONS = 8
_PLACEMENT_RULE = (
    "Unless its owners, site or affinity rules say otherwise, each VM goes to the node with the fewest VMs on which it "
    "fits, however little memory that leaves.",
    "Microsoft documents this rule for failovers in Windows Server 2008 R2. Later versions also consider memory, so a "
    "real cluster may spread the VMs more evenly.",
)


def aftermath_of(before: Cluster, after: World, offline: Sequence[VmId] | None = None) -> Aftermath:
    """Return where the VMs that were up are after a simulation has run ahead.

    `offline`: the VMs that stay offline, if the trial of a failure has already found them.
    """
    cluster = after.cluster
    shares = node_cpu_shares(after)
    were_up = [cluster.vms[vm.id] for vm in before.vms.values() if not vm.state.is_down and vm.id in cluster.vms]
    if offline is None:
        offline = [vm.id for vm in were_up if is_down(after, vm)]
    moved = (vm for vm in were_up if vm.owner != before.vms[vm.id].owner)
    overloads = assess(cluster, shares, failures=False).about(Aspect.MEMORY, Aspect.PROCESSORS)
    overloaded = {statement.node for statement in overloads}
    return Aftermath(
        targets={vm.id: vm.owner for vm in moved if not is_down(after, vm)},
        offline=tuple(offline),
        made_room=tuple(vm for vm in offline if _has_made_room(before, cluster, cluster.vms[vm])),
        nodes={
            node.id: NodeAfterward(node.is_up, shares.get(node.id, 0.0), node.id in overloaded)
            for node in cluster.nodes.values()
        },
        has_quorum=cluster.is_standalone or bool(quorum_status(cluster).active),
    )


def why_these_nodes(worsening: Assessment) -> Detail:
    """Explain the choice of nodes if it leaves one low on memory. Otherwise, the detail is empty."""
    return Detail("Why these nodes?", _PLACEMENT_RULE if worsening.about(Aspect.MEMORY) else ())


def _has_made_room(before: Cluster, after: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the cluster has saved a VM on a node that works, which it only does for a more important one."""
    return vm.state is VmState.SAVED and vm.starts_again and after.nodes[before.vms[vm.id].owner].is_up


def failure_brief(
    trial: FailureTrial,
    aftermath: Aftermath,
    restarts: RestartSummary,
    worsening: Assessment,
    verdict: FailureVerdict | None = None,
) -> Brief:
    """Return the short answer to what a failure does: one sentence, its rating, remarks and details.

    `worsening`: the problems that it causes. `verdict`: that on the nodes or the fault domain that fail, whose color
    the answer then has.
    """
    before = trial.before
    restarts = replace(restarts, down_seconds=max((fate.down_seconds or 0.0 for fate in trial.fates), default=0.0))
    stay_offline = sorted(set(aftermath.offline).difference(aftermath.made_room))
    if_clause = ""
    may_not_restart = bool(restart_warnings(before, trial.recorder.tasks))
    if may_not_restart:
        if_clause = " if nothing prevents the start"
    sentence = _sentence(before, aftermath, restarts, stay_offline, if_clause)
    rating = Rating.BAD if aftermath.offline or not aftermath.has_quorum else Rating.GOOD
    remarks = [*_restart_remarks(before, aftermath, restarts, stay_offline), *_unclustered_remarks(trial, stay_offline)]
    covered_aspects = _covered_aspects(trial.world.cluster, aftermath, stay_offline)

    if verdict is not None and not any(before.vms[vm].highly_available for vm in stay_offline):
        # The verdict judges the load, because the forecast only has that of this moment, which may be a quiet one.
        covered_aspects.append(Aspect.PROCESSORS)
        load_reason = verdict.reason(*OF_LOAD)
        if load_reason and restarts.count and not aftermath.offline and not verdict.reason(ReasonCode.NOT_READ):
            sentence = f"{_restarts_text(restarts)}{if_clause}, but {reason_clause(before, load_reason)}."
            rating = load_reason.code.verdict.rating
        elif load_reason:
            remarks.append(
                Remark(
                    load_reason.code.verdict.rating,
                    f"Afterward, {reason_clause(before, load_reason)}.",
                    load_reason.code.value,
                    THE_CLUSTER,
                )
            )
    remarks += forecast_remarks(worsening.without(*covered_aspects))

    # A good result that rests on values which weren't read is no promise.
    if verdict is not None and not aftermath.offline and (unread := verdict.reason(ReasonCode.NOT_READ)):
        outcome = _restarts_text(restarts) if restarts.count else "the cluster will keep running"
        sentence = f"If the assumed values are right, {outcome}."
        rating = Rating.UNKNOWN
        remarks.insert(
            0,
            Remark(
                Rating.UNKNOWN,
                f"That isn't known, because {reason_clause(before, unread)}.",
                "not-certain",
                THE_CLUSTER,
            ),
        )

    offline_reasons = _offline_reasons(trial, stay_offline) if aftermath.has_quorum else ()
    details = (
        Detail("Why offline?", offline_reasons),
        Detail(f"Why {duration_text(restarts.seconds)}?", restarts.phases),
        why_these_nodes(worsening),
        rests_on(worsening),
    )
    if verdict is None:
        return brief_of(sentence, rating, remarks, details)
    brief = replace(brief_of(sentence, rating, details=details), remarks=tuple(remarks))
    verdict_rating = verdict.rating
    if may_not_restart:
        # The fault's own warning makes the answer amber. It only leads if the answer isn't amber already.
        verdict_rating = Rating.GOOD if verdict.has_only_known_fault else verdict.value.rating
    return judged(brief, Remark(verdict_rating, failure_sentence(before, verdict), "verdict", THE_CLUSTER))


def host_failure_brief(host: Cluster, aftermath: Aftermath) -> Brief:
    """Return what the failure of a standalone host does, and which VMs come back with it."""
    (restart,) = assess(host).about(Aspect.HOST_RESTART)
    if not aftermath.offline:
        return Brief("No VM is running.", Rating.GOOD)
    sentence = f"{vm_names(host, aftermath.offline)} will be offline until {host.name} is back."
    return Brief(sentence, Rating.BAD, (Remark(restart.rating, restart.sentence, "restart", host.name),))


def _restart_remarks(
    before: Cluster, aftermath: Aftermath, restarts: RestartSummary, stay_offline: Sequence[VmId]
) -> Iterator[Remark]:
    if restarts.note:
        yield Remark.note(restarts.note)
    if aftermath.made_room and stay_offline:
        names = vm_names(before, aftermath.made_room)
        yield Remark(
            Rating.BAD, f"{names} will be stopped to make room for VMs of higher priority.", "gives-way", names
        )
    if displaced := [vm for vm in aftermath.targets if vm in restarts.displaced]:
        names = vm_names(before, displaced)
        yield Remark(
            Rating.WARNING, f"To make room, {names} will be saved and restored on another node.", "gives-way", names
        )


def _covered_aspects(after: Cluster, aftermath: Aftermath, stay_offline: Sequence[VmId]) -> list[Aspect]:
    """Return the aspects that the main sentence covers, so that no remark repeats them."""
    aspects = [Aspect.UNAVAILABLE]
    if not aftermath.has_quorum:
        aspects.append(Aspect.QUORUM)
    if any(_lacks_storage(after, after.vms[vm]) for vm in stay_offline):
        aspects.append(Aspect.N_MINUS_1)  # It would only say that no node can host these VMs.
    return aspects


def judge_trial(trial: FailureTrial, failure: Failure) -> FailureVerdict:
    """Return the verdict on a failure that was simulated."""
    verdicts = FailureVerdicts(trial.before)
    return verdict_of_trial(verdicts, trial.outcome(WhatIfCase.of(failure)), verdicts.loss_of(failure))


def _restarts_text(restarts: RestartSummary, kind: str = "") -> str:
    """Return `16 VMs will run again after 5 min 15 s (boot assumed)`."""
    text = f"{_vm_count_text(restarts.count, kind)} will run again after {duration_text(restarts.seconds)}"
    if 0.0 < restarts.down_seconds < restarts.seconds - 1.0:
        return f"{text} (down for up to {duration_text(restarts.down_seconds)}, boot assumed)"
    return with_boot_mark(text)


def _sentence(
    before: Cluster, aftermath: Aftermath, restarts: RestartSummary, stay_offline: Sequence[VmId], if_clause: str
) -> str:
    """Return the main sentence. `if_clause` qualifies the promise that VMs run again, if a finding endangers it."""
    if not aftermath.has_quorum:
        vms = f", and {_vm_count_text(len(aftermath.offline))} will be offline" if aftermath.offline else ""
        return f"The cluster will stop because it loses quorum{vms}."
    if stay_offline:
        others = f" {_restarts_text(restarts, 'other ')}{if_clause}." if restarts.count else ""
        room = ""
        if aftermath.made_room:
            room = f", and so will {_vm_count_text(len(aftermath.made_room))} stopped to make room"
        return f"{vm_names(before, stay_offline)} will stay offline{room}.{others}"
    if not restarts.count:
        return "No VM will be restarted." if aftermath.offline else "No VM will be restarted, and none stays offline."
    if aftermath.made_room:
        stopped = vm_names(before, aftermath.made_room)
        return f"{_restarts_text(restarts)}{if_clause}, but {stopped} will be stopped to make room."
    assurance = "" if if_clause else " None stays offline."
    return f"{_restarts_text(restarts)}{if_clause}.{assurance}"


def _unclustered_remarks(trial: FailureTrial, offline: Sequence[VmId]) -> Iterator[Remark]:
    """Yield the remark on unclustered VMs, except those that lose their storage: clustering wouldn't help them."""
    after = trial.world.cluster
    unclustered = (after.vms[vm] for vm in offline if not trial.before.vms[vm].highly_available)
    vms = [vm.id for vm in unclustered if not _lacks_storage(after, vm)]
    if not vms:
        return
    names = vm_names(trial.before, vms)
    if len(vms) == 1:
        yield Remark(Rating.WARNING, f"{names} isn't clustered, so no other node restarts it.", "not-clustered", names)
    else:
        yield Remark(
            Rating.WARNING, f"{names} aren't clustered, so no other node restarts them.", "not-clustered", names
        )


def _lacks_storage(cluster: Cluster, vm: VirtualMachine) -> bool:
    return vm.state is VmState.PAUSED_CRITICAL or any(not san.up for san in sans_of(cluster, vm))


def _offline_reasons(trial: FailureTrial, offline: Sequence[VmId]) -> tuple[str, ...]:
    listed = offline[:_MAX_REASONS]
    lines = [fate.why for fate in trial.fates if fate.vm in listed]
    unlisted_count = len(offline) - len(lines)
    if unlisted_count:
        return (*lines, f"What if lists the other {unlisted_count:,}.")
    return tuple(lines)


def _vm_count_text(count: int, kind: str = "") -> str:
    return f"{count:,} {kind}{'VM' if count == 1 else 'VMs'}"
