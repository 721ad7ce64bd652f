"""The answer of a maintenance: the verdict of its plan, and then how it goes."""

import math
from collections.abc import Sequence
from operator import itemgetter

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import PlanState, PlanStep
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    OWN_WORDS,
    PENDING,
    RESTS_ON,
    WHY,
    Brief,
    Detail,
    Figure,
    Remark,
    brief_of,
    extended,
    sentences_of,
)
from hvgui.cluster.results.harm import WILL_FAIL, Harm
from hvgui.cluster.results.harm_answer import led_by_harm, redundancy_note
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceForecast, NightFinding, Stage, VmNight
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.storage.pool_health import repair_progress
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob
from hvgui.gui.features.nodes.maintenance.node_progress import turns_detail
from hvgui.gui.features.nodes.maintenance.planner import NightPlanner
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.nodes import half_done_nodes, what_was_interrupted
from hvgui.gui.model.labels.pool_states import repair_text
from hvgui.gui.model.remaining_troubles import remaining_troubles
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.judge import judge, reasons_of
from hvgui.lab.maintenance.first_estimate import estimate_text
from hvgui.lab.maintenance.headline import headline_of
from hvgui.lab.maintenance.night_harm import ASSUMED_TIMES, MORE_RUNS, harm_of_plan, likely_troubles

_STATES = {
    PlanState.RUNNING: ("Maintenance is in progress", Rating.IN_PROGRESS),
    PlanState.COMPLETED: ("Maintenance is done", Rating.GOOD),
    PlanState.CANCELLED: ("Maintenance was canceled", NEUTRAL),
    PlanState.FAILED: ("Maintenance has stopped", Rating.BAD),
}
_STEP_TEXTS = {
    PlanStep.WAITING: ("{names} waits for repairs.", "{names} wait for repairs."),
    PlanStep.DRAINING: ("{names} is draining.", "{names} are draining."),
    PlanStep.INSTALLING: ("{names} is installing.", "{names} are installing."),
    PlanStep.RESTARTING: ("{names} is restarting.", "{names} are restarting."),
    PlanStep.REPAIRING: ("{names} waits for its storage repair.", "{names} wait for their storage repair."),
    PlanStep.RETURNING: ("VMs are returning to {names}.", "VMs are returning to {names}."),
}
_AFTER_MAINTENANCE = (
    Aspect.QUORUM,
    Aspect.NODE_STATE,
    Aspect.UNAVAILABLE,
    Aspect.N_MINUS_1,
    Aspect.POOL,
    Aspect.POOL_HEALTH,
)
"""What should be in order again when all nodes are back, besides the load and the rules of each node."""
_AS_FORECAST = {
    FindingKind.VOLUME_OFFLINE: Remark(Rating.WARNING, "Volumes went offline.", "volumes-offline", THE_CLUSTER),
    FindingKind.RULE: redundancy_note("A rule was broken."),
    FindingKind.OVERLOAD: Remark(Rating.WARNING, "A node was low on memory or overloaded.", "overloaded", THE_CLUSTER),
}
_LOST_REDUNDANCY = {
    FindingKind.OTHER_NODE_FAILS: "Meanwhile, no other node may fail.",
    FindingKind.NODE_STAYS_DOWN: "Each node must come back, or VMs or volumes stay offline.",
    FindingKind.RULE: "A placement rule or a reserve isn't kept.",
}


def plan_answer(planner: NightPlanner, cluster: Cluster) -> Brief:
    """Return the answer to the plan, or what is known before it. Its findings have their own list."""
    if planner.forecast is not None:
        return forecast_answer(planner.forecast, cluster)
    if planner.obstacle:
        return Brief(planner.obstacle, NEUTRAL if planner.is_canceled else Rating.WARNING)
    unfinished = planner.unfinished
    if unfinished is None:
        return Brief(tr("Simulating the night on a copy of the lab..."), code=PENDING)
    if planner.planning is None or planner.planning.estimate is None:
        return Brief(
            tr("The chart is unfinished. The verdict follows when the whole night has been simulated."), code=PENDING
        )
    return Brief(estimate_text(planner.planning.estimate, unfinished.calendar), code=PENDING)


def forecast_answer(forecast: MaintenanceForecast, cluster: Cluster) -> Brief:
    """Return the answer to a plan whose night has been simulated."""
    harm = harm_of_plan(forecast, cluster)
    brief = replace(_lead(forecast, harm, cluster), figures=_figures(forecast, harm))
    kinds = {finding.kind for finding in forecast.findings if finding.rating.is_trouble}
    if brief.rating is Rating.GOOD:
        brief = replace(brief, outcome=next((tr(text) for kind, text in _LOST_REDUNDANCY.items() if kind in kinds), ""))
    details = (Detail(WHY, sentences_of(forecast.verdict)), Detail(RESTS_ON, sentences_of(forecast.basis)))
    return extended(brief, details=details)


def _lead(forecast: MaintenanceForecast, harm: Harm, cluster: Cluster) -> Brief:
    """Return the headline and the quiet line."""
    troubles = likely_troubles(forecast.findings)
    if harm.fails:
        return _why_not(forecast, troubles)
    gaps = [finding for finding in forecast.findings if finding.gap is not None]
    # The judge makes a last partner the headline.
    others = (trouble for trouble in troubles if trouble.kind is not FindingKind.LAST_PARTNER)
    summary = headline_of(replace(forecast, findings=(*others, *gaps)), cluster)
    if harm.vms:
        # The list of findings tells the lesser harm, so a remark would repeat it.
        return replace(led_by_harm(Brief("", Rating.GOOD), harm), outcome=summary, remarks=())
    reasons = reasons_of(judge(harm))
    if not reasons:
        return Brief(tr("No VM would be interrupted"), Rating.GOOD)
    reason = reasons[0]
    headline = tr("It isn't known whether the plan works")
    if reason.code in (MORE_RUNS, ASSUMED_TIMES):
        headline = tr(reason.text.removesuffix("."))
        summary = _why_not_certain(forecast)
    elif troubles:
        headline = tr("The plan has a warning") if forecast.fits_window else tr("The plan may not fit the window")
        summary = summary or troubles[0].text
    return Brief("", outcome=summary).with_lead(replace(reason, text=headline))


def _why_not_certain(forecast: MaintenanceForecast) -> str:
    if Stage.RANGE not in forecast.stages:
        return tr("Further runs have yet to confirm that.")
    if Stage.RISKS not in forecast.stages:
        return tr("The failure of a node during the night hasn't been tried yet.")
    return ""


def _why_not(forecast: MaintenanceForecast, troubles: Sequence[NightFinding]) -> Brief:
    obstacles = [finding for finding in troubles if finding.rating is Rating.BAD]
    if obstacles and all(finding.kind is FindingKind.TOO_LONG for finding in obstacles):
        return Brief(tr("The plan doesn't fit the window"), Rating.BAD, outcome=obstacles[0].text, code=WILL_FAIL)
    headline = tr("This plan can't work")
    if forecast.choices.has_failure:
        headline = tr("With the simulated failure, this plan can't work")
    return Brief(headline, Rating.BAD, outcome=forecast.headline, code=WILL_FAIL)


def _figures(forecast: MaintenanceForecast, harm: Harm) -> tuple[Figure, ...]:
    night = forecast.night
    end = forecast.clock(night.end_ns)
    if forecast.depends_on_speed and forecast.outer_range_ns is not None:
        first, last = map(forecast.clock, forecast.outer_range_ns)
        end = tr("{first} to {last}", first=first, last=last)
    label = tr("end") if night.is_completed else tr("stop")
    count = len(harm.vms)
    return (
        Figure(end, label, Rating.BAD if night.end_ns > forecast.end_ns else None),
        Figure(f"{count:,}", counted(count, "VM interrupted", "VMs interrupted"), Rating.WARNING if count else None),
    )


def describe_sent_maintenance(job: MaintenanceJob, view: ClusterView | None) -> Brief:
    """Return how far the maintenance is or how it has ended, against its forecast if there is one."""
    forecast = job.draft.forecast
    if job.is_in_cluster:
        return _state_of_maintenance(job, view)
    if job.operation is not None and job.phase.is_over and not job.bridge.is_in_past:
        return Brief(job.operation.message, outcome=tr("The lab only keeps the details of its last maintenance."))
    if job.phase is JobPhase.SENT and forecast is not None:
        moment = forecast.calendar.date_and_time(forecast.start_ns)
        return Brief(tr("Running the lab to {moment}...", moment=moment), Rating.IN_PROGRESS)
    if job.phase is JobPhase.CANCELED:
        return Brief(tr("The rehearsal was canceled before the window started."), NEUTRAL)
    return Brief(tr("This maintenance hasn't begun at the moment that is shown."))


def _state_of_maintenance(job: MaintenanceJob, view: ClusterView | None) -> Brief:
    cluster = job.cluster
    plan = cluster.maintenance
    forecast = job.draft.forecast
    end_ns = job.bridge.time_ns
    if plan.state is not PlanState.RUNNING:
        end_ns = plan.ended_ns or plan.step_since_ns
    headline, rating = _STATES[plan.state]
    seconds = math.ceil(round(in_seconds(end_ns - plan.began_ns), 3))
    done = tr("{done} of {all}", done=len(plan.done), all=len(plan.done) + len(plan.nodes))
    figures = [Figure(format_seconds(seconds), tr("so far")), Figure(done, tr("nodes done"))]
    if plan.state is not PlanState.RUNNING:
        figures[0] = Figure(figures[0].value, tr("in all"))
        figures.insert(0, Figure(cluster.calendar.night_time(end_ns, plan.began_ns), tr("end")))
    seen = job.bridge.incidents.maintenance
    migrations = [] if seen is None else list(seen.moves.values())
    interruptions = what_was_interrupted(cluster, migrations, agreed_stops=_agreed_stops(job))
    troubles = [Remark(Rating.WARNING, text, "maintenance", NO_SUBJECT) for text in interruptions]
    if plan.state is not PlanState.RUNNING and view is not None:
        troubles += remaining_troubles(view, cluster.nodes, _AFTER_MAINTENANCE)
    comparison = ""
    if forecast is not None:
        comparison = _against_forecast(job, forecast, end_ns)
        troubles = [*_overrun(forecast, end_ns), *troubles, *_troubles_as_forecast(job, forecast, end_ns)]
    if plan.state is PlanState.FAILED:
        troubles.insert(0, Remark(Rating.BAD, plan.message, "stopped", OWN_WORDS))
    if seen is not None and not seen.is_partial and migrations and plan.state is not PlanState.RUNNING:
        count = counted(len(migrations), "There was {count} migration.", "There were {count} migrations.")
        troubles.append(Remark.note(count))
    details = (turns_detail(cluster, job.bridge.time_ns, forecast),)
    brief = brief_of(tr(headline), rating, (*troubles, *half_done_nodes(cluster)), details, figures)
    return replace(
        brief, outcome=" ".join(filter(None, (brief.outcome, _step_text(cluster, job.bridge.time_ns), comparison)))
    )


def _agreed_stops(job: MaintenanceJob) -> set[VmId]:
    """Return the VMs whose stop the plan has warned of, once it has succeeded. The second line tells of them."""
    return {entry.vm for entry in job.sent_harm.agreed().vms}


def _step_text(cluster: Cluster, now_ns: int) -> str:
    """Return what a running maintenance is doing."""
    plan = cluster.maintenance
    names = [cluster.nodes[node].name for node in plan.batch if node in cluster.nodes]
    if plan.state is not PlanState.RUNNING or not names:
        return ""
    step = plan.step
    if plan.release and not plan.install_seconds and step is PlanStep.RESTARTING:
        step = PlanStep.INSTALLING  # Such an upgrade installs during the restart.
    text = counted(len(names), *_STEP_TEXTS[step], names=list_names(names))
    repair = repair_progress(cluster.pool, now_ns)
    if step in (PlanStep.WAITING, PlanStep.REPAIRING) and repair.total_bytes:
        return f"{text} {tr('Repair: {progress}.', progress=repair_text(repair))}"
    return text


def _overrun(forecast: MaintenanceForecast, end_ns: int) -> list[Remark]:
    if end_ns <= forecast.end_ns:
        return []
    return [
        Remark(
            Rating.WARNING, tr("The window ended at {end}.", end=forecast.clock(forecast.end_ns)), "too-long", OWN_WORDS
        )
    ]


def _troubles_as_forecast(job: MaintenanceJob, forecast: MaintenanceForecast, end_ns: int) -> list[Remark]:
    """A night that ends in the same nanosecond as its forecast has gone the same way."""
    if job.cluster.maintenance.state is not PlanState.COMPLETED or end_ns != forecast.night.end_ns:
        return []
    troubles = {finding.kind: finding for finding in forecast.findings if finding.rating.is_trouble}
    remarks = [replace(remark, text=tr(remark.text)) for kind, remark in _AS_FORECAST.items() if kind in troubles]
    if FindingKind.DOWNTIME in troubles:
        agreed = _agreed_stops(job)
        others = [vm_night for vm_night in forecast.night.vms if vm_night.vm not in agreed]
        remarks += [Remark(Rating.WARNING, text, "maintenance", NO_SUBJECT) for text in _downtime_texts(others)]
    return remarks


def _downtime_texts(vm_nights: Sequence[VmNight]) -> list[str]:
    """Return how long the VMs were unavailable that run again, the longest first."""
    seconds_by_name: dict[str, float] = {}
    for vm_night in vm_nights:
        spans_ns = [down.end_ns - down.start_ns for down in vm_night.downtimes if down.end_ns is not None]
        if spans_ns and len(spans_ns) == len(vm_night.downtimes):
            seconds_by_name[vm_night.name] = in_seconds(sum(spans_ns))
    if not seconds_by_name:
        return []
    longest_first = sorted(seconds_by_name.items(), key=itemgetter(1), reverse=True)
    times = [f"{name} for {format_seconds(seconds)}" for name, seconds in longest_first]
    return [tr("Unavailable: {times}.", times=list_names(times))]


def _against_forecast(job: MaintenanceJob, forecast: MaintenanceForecast, end_ns: int) -> str:
    has_ended = job.cluster.maintenance.state in (PlanState.COMPLETED, PlanState.FAILED)
    duration = tr("The forecast ends at {end}.", end=forecast.clock(forecast.night.end_ns))
    if has_ended and end_ns == forecast.night.end_ns:
        duration = tr("It took as long as its forecast.")
    count = job.misplaced_vm_count
    if not has_ended or count is None:
        return duration
    if not count:
        return f"{duration} {tr('Every VM ended where the plan said.')}"
    singular = "{count} VM ended on another node than planned."
    plural = "{count} VMs ended on other nodes than planned."
    return f"{duration} {counted(count, singular, plural)}"
