"""Puts what the trial of a failure saw together with what the N-1 rule says of it."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.verdict import (
    Failure,
    FailureVerdict,
    Reason,
    ReasonCode,
)
from hvgui.cluster.results.what_if import VmFate, WhatIfOutcome
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.requests.failover_rules.n_minus_1 import LossResult
from hvgui.requests.verdicts.failures import FailureVerdicts

_MAX_VMS_PLACED_TWICE = 600
"""In a larger cluster, the rule doesn't work out again where the VMs of a trial restart. It rarely differs."""


def verdict_of_trial(verdicts: FailureVerdicts, outcome: WhatIfOutcome, by_rule: LossResult) -> FailureVerdict:
    """Return the verdict on a simulated failure. `by_rule`: what the N-1 rule says of it.

    Where the two agree, the rule's result counts, so that the words and numbers are those of the places that simulate
    nothing. Where they don't, or the rule can't tell, the simulation decides.
    """
    failure = outcome.case.failure or Failure(outcome.case.nodes)
    simulated = loss_in(verdicts, outcome)
    if outcome.refused or (verdicts.is_unsettled and simulated.answer == "yes"):
        return verdicts.of(failure, simulated if by_rule.answer == "yes" else by_rule)
    if not _agree(by_rule, simulated):
        return verdicts.of(failure, simulated)
    if not by_rule.restarts and len(verdicts.cluster.vms) > _MAX_VMS_PLACED_TWICE:
        by_rule = replace(by_rule, restarts=simulated.restarts)
    return verdicts.of(failure, replace(by_rule, offline=by_rule.offline or simulated.offline))


def loss_as_tried(verdicts: FailureVerdicts, outcome: WhatIfOutcome, by_rule: LossResult) -> LossResult:
    """Return the rule's result if it names the same VMs as a trial, and else that of the trial."""
    tried = loss_in(verdicts, outcome)
    if tried.offline.keys() == by_rule.offline.keys():
        return by_rule
    # Only the rule has codes for the reasons, from which findings take their causes.
    reasons = {vm: why for vm, why in by_rule.reasons.items() if vm in tried.offline}
    return replace(tried, reasons=reasons, unclustered=by_rule.unclustered)


def _agree(by_rule: LossResult, simulated: LossResult) -> bool:
    # An answer from totals names no VMs.
    if by_rule.offline and by_rule.offline.keys() != simulated.offline.keys():
        return False
    return by_rule.answer == simulated.answer and by_rule.is_harmless == simulated.is_harmless


def loss_in(verdicts: FailureVerdicts, outcome: WhatIfOutcome) -> LossResult:
    """Return the result of a trial as a `LossResult`, which is what the N-1 rule returns."""
    offline = {fate.vm: fate.why for fate in outcome.clustered_down}
    restarts = {fate.vm: fate.node for fate in outcome.fates if fate.node is not None}
    if reason := _why_not(verdicts.cluster, outcome):
        return replace(verdicts.spare.result_for(reason), offline=offline, restarts=restarts)
    # A trial doesn't record for which VM the others were saved, and no sentence names it.
    stopped = {fate.vm: fate.vm for fate in stopped_to_make_room(verdicts.spare.before_tasks, outcome)}
    return LossResult("yes", restarts=restarts, stopped=stopped)


def _why_not(cluster: Cluster, outcome: WhatIfOutcome) -> Reason | None:
    if outcome.refused:
        return Reason(ReasonCode.NOT_SIMULATED)
    if not outcome.has_quorum:
        return Reason(ReasonCode.QUORUM_LOST)
    if outcome.offline_volumes:
        return Reason(ReasonCode.VOLUMES_OFFLINE, luns=outcome.offline_volumes)
    if down := tuple(fate.vm for fate in outcome.clustered_down):
        return Reason(ReasonCode.NO_HOST, down)
    for fate in outcome.cut_off:
        if fate.node is not None:
            network = NetworkOutages(cluster).network(cluster.vms[fate.vm], fate.node)
            return Reason(ReasonCode.NO_NETWORK, (fate.vm,), nodes=(fate.node,), name=network)
    return None


def stopped_to_make_room(cluster: Cluster, outcome: WhatIfOutcome) -> tuple[VmFate, ...]:
    """Return the fates of the VMs that a failure only hits because they are saved for VMs of higher priority."""
    if not outcome.case.kind.is_loss or not outcome.has_quorum or outcome.offline_volumes or outcome.case.sans:
        return ()
    stopped = []
    for fate in outcome.fates:
        vm = cluster.vms.get(fate.vm)
        if fate.is_clustered and vm is not None and vm.is_running and vm.owner not in outcome.case.nodes:
            stopped.append(fate)
    return tuple(stopped)
