"""The findings of Health that a forecast has to tell, because the simulation runs as if they weren't there."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import takewhile

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Remark, extended
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.problems import Problem, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.findings.join import endangering, warnings_of


def restart_warnings(before: Cluster, tasks: Iterable[Task]) -> list[Problem]:
    """Return the warnings of the findings that endanger the failovers among these tasks."""
    vms_by_target: dict[NodeId, list[VirtualMachine]] = {}
    for task in tasks:
        if task.kind is TaskKind.FAILOVER and task.vm in before.vms and task.target in before.nodes:
            vms_by_target.setdefault(task.target, []).append(before.vms[task.vm])
    effects = []
    for target, vms in vms_by_target.items():
        effects.append(Effect(RequestAction.START, vms, (target,)))
        if arriving := [vm for vm in vms if vm.owner != target]:
            effects.append(Effect(RequestAction.MOVE_TO, arriving, (target,)))
    return [warning.problem for warning in warnings_of(endangering(before, effects))]


def critical_warnings(cluster: Cluster, requests: Iterable[Request]) -> list[Problem]:
    """Return those warnings of the requests that stand for critical findings."""
    effects = [effect for request in requests for effect in request.effects(cluster)]
    warnings = warnings_of(endangering(cluster, effects))
    return [problem for problem, (worst, *_) in warnings if worst.severity is HealthSeverity.CRITICAL]


def finding_warnings(cluster: Cluster, requests: Iterable[Request]) -> list[Problem]:
    """Return the warnings of all findings that endanger the requests, even if those can't be checked yet."""
    effects = [effect for request in requests for effect in request.effects(cluster)]
    return [warning.problem for warning in warnings_of(endangering(cluster, effects))]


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


def with_warnings(brief: Brief, warnings: Iterable[Problem]) -> Brief:
    """Return the answer with these warnings before its other remarks. It's then neither green nor gray."""
    remarks = [Remark(Rating.WARNING, str(problem), problem.code) for problem in warnings]
    if not remarks:
        return brief
    with_them = extended(replace(brief, remarks=()), remarks)
    # The other remarks don't decide the color, which may be that of a verdict.
    all_remarks = sorted((*with_them.remarks, *brief.remarks), key=lambda remark: -remark.rating.rank)
    return replace(with_them, remarks=tuple(all_remarks))


def unknown_remarks(problems: Iterable[Problem]) -> list[Remark]:
    """Return the warnings that a deciding fact isn't known. They turn a green answer gray."""
    return [Remark(Rating.UNKNOWN, str(problem), problem.code) for problem in problems if is_unknown(problem)]
