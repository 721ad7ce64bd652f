"""The forecast in the dialog that simulates a failure: a summary, where the VMs go, and each one's outage.

`preview_failure` runs the failure on a copy of the world, and describes what happened there.
"""

import time
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, CautionDetail, Figure, Remark
from hvgui.cluster.results.failure_preview import FailurePreview
from hvgui.cluster.results.harm import Harm, HarmKind, harm_of_outages
from hvgui.cluster.results.harm_answer import rated, redundancy_note
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.engine.state.world import World
from hvgui.exchange.reports.what_if_report import repair_text
from hvgui.lab.failures.trial import FailureTrial, outages_in, try_failure
from hvgui.lab.forecasts.forecast import MAX_SECONDS_FOLLOWED, failure_in, forecast_of_trial
from hvgui.lab.forecasts.nodes.aftermath import aftermath_of
from hvgui.lab.forecasts.trial.harm_watch import HarmWatch
from hvgui.lab.forecasts.trial.without_job import CourseWithoutJob
from hvgui.lab.what_if.failure_answer import failure_answer, partition_text, remarks_beyond_harm
from hvgui.lab.what_if.trial import with_repair
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.failover.repairs import RestoreLater
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.storage.pool import FailDrive

RANDOM_FAILURES_SECONDS = 1_800.0
"""How long random failures are tried."""


def preview_failure(world: World, requests: Sequence[Request], pause: Callable[[], None]) -> FailurePreview:
    """Try failures, with any repairs that are planned for them. `pause` is called between steps, and may raise."""
    deadline = time.thread_time() + MAX_SECONDS_FOLLOWED

    def is_late() -> bool:
        pause()
        return time.thread_time() >= deadline

    if isinstance(requests[0], StartChaos):
        return _preview_random_failures(world, requests, is_late)
    failures = [request for request in requests if not isinstance(request, RestoreLater)]
    waits_seconds = [request.after_seconds for request in requests if isinstance(request, RestoreLater)]
    trial = try_failure(world, requests, is_late, min_seconds=max(waits_seconds, default=0.0))
    if not trial.answer.accepted:
        brief = Brief(str(trial.answer.problems[0]), Rating.BAD)
        return FailurePreview(asked_ns=world.now_ns, brief=brief, is_complete=False, harm=Harm(fails=True))
    if not trial.is_at_rest:
        span = format_seconds(in_seconds(trial.world.now_ns - world.now_ns))
        brief = Brief(f"It isn't known how this ends. The cluster still reacts after {span}, where the forecast stops.")
        return FailurePreview(asked_ns=world.now_ns, brief=brief, is_complete=False)
    # The rated verdict only covers nodes and places that stay down. Any other failure is described from the trial.
    rated_failure = None
    if all(isinstance(request, CrashNode | FailPlace) for request in requests):
        rated_failure = failure_in(trial.before, requests)
    forecast = forecast_of_trial(trial, failures[-1], rated_failure)
    aftermath = forecast.aftermath or aftermath_of(trial.before, trial.world, trial.offline)
    outages = tuple(outages_in(trial.world, trial.recorder))
    network_losses = tuple(loss for outage in outages for loss in outage.network_losses)
    warnings = [problem for failure in failures for problem in failure.check(trial.before)]
    harm = _harm_of(trial, world, requests, outages, is_late)
    remarks = [] if rated_failure is not None else list(remarks_beyond_harm(trial, outages, warnings))
    quiet_line = ""
    if isinstance(requests[0], PartitionNetwork) and trial.has_quorum:
        quiet_line = partition_text(trial)
    targets = {vm: node for vm, node in aftermath.targets.items() if not _was_already_migrating(trial, vm, node)}
    if len(requests) == 1:
        remarks += _rebuild_notes(trial, requests[0], pause)
    brief = failure_answer(trial, forecast, harm, remarks, quiet_line)
    advice = tuple(dict.fromkeys(str(problem) for problem in warnings if problem.remedy))
    if advice:
        brief = replace(brief, details=(*brief.details, CautionDetail("Warnings and advice", advice)))
    return FailurePreview(
        asked_ns=world.now_ns,
        brief=brief,
        outages=outages,
        network_losses=network_losses,
        targets=targets,
        offline=aftermath.offline,
        lost_nodes=trial.lost_nodes,
        overloaded_nodes=tuple(node for node, state in aftermath.nodes.items() if state.is_overloaded),
        has_quorum=aftermath.has_quorum,
        harm=harm,
        already_unavailable=trial.already_unavailable,
    )


def _harm_of(
    trial: FailureTrial,
    start: World,
    requests: Sequence[Request],
    outages: Sequence[IncidentAccount],
    is_late: Callable[[], bool],
) -> Harm:
    """Return the harm with the times of the chart, and with whatever else happens until five minutes later."""
    watch = HarmWatch(start, ())
    later = trial.world.fork()
    watched = watch.harm(later, trial.recorder, trial.world.now_ns, is_late)
    out_of_space = {entry.vm for entry in watched.vms if entry.is_lasting and entry.kind is HarmKind.PAUSE}
    # A volume may fill up without the failure too.
    pauses = watched.filter_vms(lambda entry: entry.vm in out_of_space)
    anyway = CourseWithoutJob(start, requests).keep_caused_harm(pauses, watch, later, is_late).anyway
    watched = replace(watched.filter_vms(lambda entry: entry not in anyway), anyway=anyway)
    charted = [entry for entry in harm_of_outages(outages).vms if entry.vm not in out_of_space]
    charted_vms = {entry.vm for entry in charted}
    others = (entry for entry in watched.vms if entry.is_lasting or entry.vm not in charted_vms)
    return replace(watched, stops_cluster=not trial.has_quorum).with_vms((*others, *charted))


def _was_already_migrating(trial: FailureTrial, vm: VmId, node: NodeId) -> bool:
    """A VM that was migrating anyway isn't moved by the failure."""
    task_id = trial.before.vms[vm].task
    return task_id in trial.before.tasks and trial.before.tasks[task_id].target == node


def _rebuild_notes(trial: FailureTrial, failure: Request, pause: Callable[[], None]) -> list[Remark]:
    """Return how the pool rebuilds a failed drive. That lets more time pass in the trial."""
    if not isinstance(failure, FailDrive):
        return []
    outcome = trial.outcome(WhatIfCase(WhatIfKind.DRIVE, drive=(failure.node, failure.drive)))
    if not outcome.is_survived:
        return []
    if outcome.has_room_for_repair:
        outcome = with_repair(outcome, trial.world, trial.began_ns, pause)
    return [redundancy_note(repair_text(outcome))]


def _preview_random_failures(world: World, requests: Sequence[Request], is_late: Callable[[], bool]) -> FailurePreview:
    seconds = RANDOM_FAILURES_SECONDS
    trial = try_failure(world, requests, is_late, max_seconds=seconds, min_seconds=seconds)
    outages = tuple(outages_in(trial.world, trial.recorder))
    network_losses = tuple(loss for outage in outages for loss in outage.network_losses)
    failure_count = sum(event.code == "chaos" for event in trial.recorder.events)
    span = format_seconds(in_seconds(trial.world.now_ns - world.now_ns))
    # The trial ends in the middle of some outages, whose VMs may well come back.
    harm = replace(harm_of_outages(outages, staying_down=()), asked_ns=world.now_ns)
    figures = (
        Figure(f"{failure_count:,}", f"{plural(failure_count, 'failure', 'failures')} in {span}"),
        Figure(f"{len(harm.vms):,}", plural(len(harm.vms), "VM interrupted", "VMs interrupted")),
    )
    # Later failures may do anything, so the answer is never green.
    brief = rated(Brief("VMs can be interrupted at any time", Rating.WARNING, figures=figures), harm)
    return FailurePreview(asked_ns=world.now_ns, brief=brief, outages=outages, network_losses=network_losses, harm=harm)
