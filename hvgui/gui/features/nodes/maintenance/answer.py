"""What the Plan maintenance dialog says at its top: the verdict of the plan, and then how its rehearsal goes."""

from __future__ import annotations

import math
from collections.abc import Sequence
from operator import itemgetter

from msgspec.structs import replace

from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.brief import RESTS_ON, Brief, Detail, Remark, brief_of, sentences_of
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceForecast, VmNight
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob
from hvgui.gui.features.nodes.maintenance.planner import NightPlanner
from hvgui.gui.features.nodes.maintenance.turns import turns_detail
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.nodes import what_was_interrupted
from hvgui.gui.style.translate import counted, tr

_STATES = {
    PlanState.RUNNING: ("In progress for {span}. {done} of {all} nodes are done.", Rating.IN_PROGRESS),
    PlanState.COMPLETED: ("Done at {end}, after {span}.", Rating.GOOD),
    PlanState.CANCELLED: ("Canceled at {end}, after {span}. {done} of {all} nodes are done.", Rating.WARNING),
    PlanState.FAILED: ("Stopped at {end}, after {span}. {done} of {all} nodes are done.", Rating.BAD),
}
_AS_FORECAST = {
    FindingKind.VOLUME_OFFLINE: "Volumes went offline.",
    FindingKind.RULE: "A rule was broken.",
    FindingKind.OVERLOAD: "A node was low on memory or overloaded for a time.",
}


def plan_answer(planner: NightPlanner) -> Brief:
    """Return the verdict of the plan, or what is known before it. Its findings have their own list."""
    forecast = planner.forecast
    if forecast is not None:
        details = (Detail(RESTS_ON, sentences_of(forecast.basis)),) if forecast.basis else ()
        return Brief(forecast.verdict, forecast.rating, details=details)
    if planner.obstacle:
        return Brief(planner.obstacle, Rating.WARNING)
    unfinished = planner.unfinished
    if unfinished is None:
        return Brief(tr("Simulating the night on a copy of the lab..."))
    if planner.planning is None or planner.planning.estimate is None:
        return Brief(tr("The chart is unfinished. The verdict follows when the whole night has been simulated."))
    template = (
        "With the present loads, it would end at about {end}. Whether it works that night is still being checked."
    )
    return Brief(tr(template, end=unfinished.clock(unfinished.night.end_ns)))


def rehearsal_answer(job: MaintenanceJob, migrations: Sequence[Task]) -> Brief:
    """Return how far the maintenance is or how it has ended, against its forecast if there is one."""
    forecast = job.draft.forecast
    if job.is_in_cluster:
        return _state_of_maintenance(job, migrations)
    if job.operation is not None and job.phase.is_over and not job.bridge.is_in_past:
        return Brief(job.operation.message, outcome=tr("The lab only keeps the details of its last maintenance."))
    if job.phase is JobPhase.SENT and forecast is not None:
        moment = forecast.calendar.date_and_time(forecast.start_ns)
        return Brief(tr("Running the lab to {moment}...", moment=moment), Rating.IN_PROGRESS)
    if job.phase is JobPhase.CANCELED:
        return Brief(tr("The rehearsal was canceled before the window started."), Rating.WARNING)
    return Brief(tr("This maintenance hasn't begun at the moment that is shown."))


def _state_of_maintenance(job: MaintenanceJob, migrations: Sequence[Task]) -> Brief:
    cluster = job.cluster
    plan = cluster.maintenance
    forecast = job.draft.forecast
    end_ns = job.bridge.time_ns
    if plan.state is not PlanState.RUNNING:
        end_ns = plan.ended_ns or plan.step_since_ns
    template, rating = _STATES[plan.state]
    sentence = tr(
        template,
        span=format_seconds(math.ceil(round(in_seconds(end_ns - plan.began_ns), 3))),  # rounded as in the status line
        end=cluster.calendar.night_time(end_ns, plan.began_ns),
        done=len(plan.done),
        all=len(plan.done) + len(plan.nodes),
    )
    troubles = [Remark(Rating.WARNING, text) for text in what_was_interrupted(cluster, migrations)]
    comparison = ""
    if forecast is not None:
        comparison = _against_forecast(job, forecast, end_ns)
        troubles = [*_overrun(forecast, end_ns), *troubles, *_troubles_as_forecast(job, forecast, end_ns)]
    if plan.state is PlanState.FAILED:
        troubles.insert(0, Remark(Rating.BAD, plan.message))
    details = (turns_detail(cluster, job.bridge.time_ns, forecast),)
    if not troubles:
        return Brief(sentence, rating, details=details, outcome=comparison)
    # That it went as forecast would be all that is read, so the worst part joins the sentence.
    rating = max(rating, troubles[0].rating, key=lambda candidate: candidate.rank)
    brief = brief_of(f"{sentence} {troubles[0].text}", rating, troubles[1:], details)
    return replace(brief, outcome=comparison)


def _overrun(forecast: MaintenanceForecast, end_ns: int) -> list[Remark]:
    if end_ns <= forecast.end_ns:
        return []
    return [Remark(Rating.WARNING, tr("The window ended at {end}.", end=forecast.clock(forecast.end_ns)))]


def _troubles_as_forecast(job: MaintenanceJob, forecast: MaintenanceForecast, end_ns: int) -> list[Remark]:
    """A night that ends in the same nanosecond as its forecast has gone the same way."""
    if job.cluster.maintenance.state is not PlanState.COMPLETED or end_ns != forecast.night.end_ns:
        return []
    troubles = {finding.kind: finding for finding in forecast.findings if finding.rating.is_trouble}
    texts = [tr(text) for kind, text in _AS_FORECAST.items() if kind in troubles]
    if FindingKind.DOWNTIME in troubles:
        texts += _downtime_texts(forecast.night.vms)
    return [Remark(Rating.WARNING, text) for text in texts]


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
