"""A paused node can always be resumed. If its VMs can't return, the step goes without failback, and says why."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import ResumeNode, drained_vms

NO_FAILBACK = "no-failback"


class PlainResume(NamedTuple):
    """What is proposed in place of a resume with failback."""

    request: ResumeNode
    remark: Remark


def failback_in(requests: Sequence[Request]) -> ResumeNode | None:
    """Return the resume with failback, if that is what was asked for."""
    match requests:
        case [ResumeNode(failback=True) as request]:
            return request
    return None


def if_failback_is_refused(requests: Sequence[Request], record: ClusterRecord) -> PlainResume | None:
    """Return the plain resume, if only the failback is objected to."""
    request = failback_in(requests)
    if request is None:
        return None
    cluster = Cluster(record)
    problems = objections(request, cluster)
    if not problems or objections(ResumeNode(request.node), cluster):
        return None
    return _plain_resume(request, cluster, problems[0].message)


def after_failed_rehearsal(request: ResumeNode, cluster: Cluster) -> PlainResume:
    """Return the plain resume for a failback that has failed in its rehearsal. `cluster` is as it was before."""
    reasons = (problem.message for problem in _refusals_of_returns(request, cluster))
    return _plain_resume(request, cluster, next(reasons, "In a rehearsal, they didn't all get there."))


def _refusals_of_returns(request: ResumeNode, cluster: Cluster) -> Iterator[Problem]:
    for vm in drained_vms(cluster, request.node):
        if cluster.vms[vm].is_running:
            refusals = blockers(LiveMigrate(vm, request.node).check(cluster))
            yield from (problem for problem in refusals if problem.code != "paused")


def _plain_resume(request: ResumeNode, cluster: Cluster, reason: str) -> PlainResume:
    name = node_name(cluster, request.node)
    text = f"{name} is resumed without failback, because its VMs can't all return. {reason}"
    return PlainResume(ResumeNode(request.node), Remark(Rating.WARNING, text, NO_FAILBACK, name))
