"""The warnings and findings that a forecast has to tell, because the simulation runs as if they weren't there."""

from collections.abc import Collection, Iterable
from itertools import takewhile

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Remark, UnsimulatedFault, extended, joined, judged, said_once
from hvgui.cluster.results.harm import Harm, HarmKind
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, clients_sentences, subject_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.verdict import FailureVerdict
from hvgui.cluster.results.what_if import rate_failure
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.effects import moving, restarting_on
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.migration.route_warnings import BAD_ROUTE, route_warnings
from hvgui.requests.core.problems import (
    CHECKPOINT_MEMORY,
    FILLS_VOLUME,
    MAXIMUM_ABOVE_NODE,
    MOUNT_BY_UUID,
    PEAK_ABOVE_MEANS,
    REDIRECTED_BY_REFS,
    REDIRECTED_SHARED_DISK,
    GrowthOfOthers,
    KnownFault,
    Problem,
    Severity,
    StopsScript,
    is_unknown,
)
from hvgui.requests.core.request import Request
from hvgui.requests.findings.request_warnings import endangering, warnings_on

_ALWAYS_NOTES = (
    MAXIMUM_ABOVE_NODE,
    PEAK_ABOVE_MEANS,
    CHECKPOINT_MEMORY,
    REDIRECTED_BY_REFS,
    REDIRECTED_SHARED_DISK,
    MOUNT_BY_UUID,
)
_NOTES_ON_MANY_MOVES = (
    "saved-by-drain",
    "vms-move",
    "hosts-overridden",
    "faster-network",
    "dynamic-mac",
    "no-time-sync",
)
"""Findings that don't put the moves at risk.

They are about speed or a later start, or explain harm that the forecast rates.
"""


def restart_warnings(before: Cluster, tasks: Iterable[Task]) -> list[Problem]:
    """Return the warnings of the findings that endanger the failovers among these tasks."""
    vms_by_target: dict[NodeId, list[VirtualMachine]] = {}
    for task in tasks:
        if task.kind is TaskKind.FAILOVER and task.vm in before.vms and task.target in before.nodes:
            vms_by_target.setdefault(task.target, []).append(before.vms[task.vm])
    effects = []
    for target, vms in vms_by_target.items():
        effects += restarting_on(vms, (target,))
    return warnings_on(before, effects)


def risks_beyond_lab(harm: Harm) -> list[Remark]:
    """Return what a success in an imported lab doesn't settle: the slow end of a blackout, and the known faults."""
    # As in the forecast, a risk is only red if the job can't succeed on the real cluster.
    risks = [risk if risk == harm.script_refusal else replace(risk, rating=Rating.WARNING) for risk in harm.risks]
    possible = harm.with_vms(entry for entry in harm.vms if entry.kind is HarmKind.POSSIBLE_BLACKOUT)
    if not possible.vms:
        return risks
    text = clients_sentences(possible, is_real=True, when=" on the real cluster")
    return [*risks, Remark(Rating.WARNING, text, CLIENTS_NOTICE, subject_of(possible.vms))]


def risks_of_rehearsed_moves(cluster: Cluster, tasks: Iterable[Task]) -> list[Remark]:
    """Return what a success in the lab doesn't settle, for simulated migrations whose forecast wasn't kept."""
    if not is_imported(cluster):
        return []
    moves = [task for task in tasks if task.kind.is_migration and task.state is TaskState.SUCCEEDED]
    moves = [task for task in moves if task.vm in cluster.vms and {task.source, task.target} <= cluster.nodes.keys()]
    vms_by_route: dict[tuple[NodeId, NodeId, bool], list[VirtualMachine]] = {}
    for task in moves:
        route = (task.source, task.target, task.kind is TaskKind.LIVE_MIGRATION)
        vms_by_route.setdefault(route, []).append(cluster.vms[task.vm])
    effects = []
    bad_routes: list[Problem] = []
    for (source, target, is_live), vms in vms_by_route.items():
        effects += moving(vms, (source,), (target,), is_live=is_live)
        if is_live:
            bad_routes += route_warnings(cluster, replace(vms[0], owner=source), target)
    faults = faults_among((*warnings_on(cluster, effects), *bad_routes))
    return risks_beyond_lab(replace(harm_of_moves(cluster, moves), caveats=faults))


def faults_among(problems: Iterable[Problem]) -> tuple[Remark, ...]:
    """Return the warnings that only hold for the real cluster: Health's findings, bad routes, and a script's stop."""
    faults = (
        problem for problem in problems if isinstance(problem, KnownFault | StopsScript) or problem.code == BAD_ROUTE
    )
    caveats = caveats_of(faults)
    return tuple(caveat for caveat in caveats if caveat.rating.is_trouble)


def finding_warnings(cluster: Cluster, requests: Iterable[Request]) -> list[Problem]:
    """Return the warnings of all findings that endanger the requests, even if those can't be checked yet."""
    effects = [effect for request in requests for effect in request.effects(cluster)]
    return warnings_on(cluster, effects)


def risks_of_vms(cluster: Cluster, requests: Iterable[Request]) -> dict[VmId, str]:
    """Return, for each VM that has one, the sentence of its worst own finding that endangers the requests."""
    effects = [effect for request in requests for effect in request.effects(cluster)]
    risks: dict[VmId, str] = {}
    for finding in endangering(cluster, effects):
        if finding.severity is HealthSeverity.INFO:
            continue
        # VMs that follow another object are only affected by its fault.
        for subject in takewhile(lambda subject: subject.kind == "vm", finding.objects):
            risks.setdefault(VmId(subject.id), finding.sentence)
    return risks


def with_caveats(brief: Brief, harm: Harm) -> Brief:
    """Return the answer with the caveats before its other remarks. It's then no better than they are."""
    with_them = extended(replace(brief, remarks=()), harm.caveats)
    # The other remarks don't decide the color, which may be that of a verdict.
    all_remarks = sorted((*with_them.remarks, *brief.remarks), key=lambda remark: -remark.rating.rank)
    return replace(with_them, remarks=said_once(all_remarks)).without(with_them.lead.repeats)


def with_rating_of_failure(brief: Brief, harm: Harm, verdict: FailureVerdict) -> Brief:
    """Return the answer on a failure with its caveats, in the color that What if gives the same failure."""
    brief = replace(brief, remarks=(*harm.caveats, *brief.remarks))
    reason = harm.risks[0] if harm.risks else replace(brief.lead, text=brief.sentence)
    return judged(brief, replace(reason, rating=rate_failure(verdict, harm)))


def caveats_of(problems: Iterable[Problem], notes: Collection[str] = ()) -> tuple[Remark, ...]:
    """Return the problems of a check with their colors. Any warning is a risk, unless its code is among the `notes`."""
    caveats = []
    for problem in dict.fromkeys(problems):
        is_unsimulated = isinstance(problem, KnownFault) and CHECK_OF_KIND[problem.code].is_unsimulated
        kind = UnsimulatedFault if is_unsimulated else Remark
        caveats.append(kind(_rating_of(problem, notes), str(problem), problem.code, problem.subject, problem.margin))
    return tuple(joined(caveats))


def caveats_of_many_moves(problems: Iterable[Problem], *, stops_nodes: bool = False) -> tuple[Remark, ...]:
    """Return the problems of a job that moves many VMs. Its forecast names those that stay, with the same reasons."""
    # VMs that aren't clustered keep running on a paused node.
    notes = _NOTES_ON_MANY_MOVES if stops_nodes else (*_NOTES_ON_MANY_MOVES, "not-clustered")
    return caveats_of((problem for problem in problems if problem.code != "cannot-leave"), notes)


def _rating_of(problem: Problem, notes: Collection[str]) -> Rating:
    if problem.severity is Severity.BLOCKER or problem.code == FILLS_VOLUME or isinstance(problem, StopsScript):
        return Rating.BAD
    if is_unknown(problem):
        return Rating.UNKNOWN
    if problem.code in (*_ALWAYS_NOTES, *notes) or isinstance(problem, GrowthOfOthers):
        return Rating.IN_PROGRESS
    return Rating.WARNING
