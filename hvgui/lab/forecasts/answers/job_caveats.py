"""What the warnings of a job's checks mean for its color."""

from collections.abc import Sequence

from msgspec.structs import astuple, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import GraveWarning, Remark
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.harm_answer import LOSS_CODES
from hvgui.cluster.values.names import plural
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of, caveats_of_many_moves
from hvgui.lab.forecasts.nodes.cluster_wide import affects_whole_cluster
from hvgui.requests.checks.nodes.silent_nodes import silent_node_doubts
from hvgui.requests.core.problems import FILLS_VOLUME, Problem, blockers, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.vms.create_and_delete import NewVm

WITHOUT_MEMORY = "without-memory"
"""The code of a warning that holds for every copy of a running VM, and so is only a note."""
_PROCESSOR_UNKNOWN = "processor-unknown"


def loses_stored_data(problem: Problem) -> bool:
    """Return whether a warning says that stored data is surely lost. Cutting the power only may lose unsaved work."""
    return problem.code in LOSS_CODES


def with_doubts(cluster: Cluster, requests: Sequence[Request], problems: Sequence[Problem]) -> list[Problem]:
    """Return the problems of the checks with what a forecast only assumes. One unknown of an object is enough."""
    doubted = {problem.subject for problem in problems if is_unknown(problem)}
    doubts = (doubt for request in requests for doubt in request.doubts(cluster))
    further = (doubt for doubt in doubts if doubt.subject not in doubted)
    return [*problems, *silent_node_doubts(cluster, requests), *further]


def harm_of_refusal(problems: tuple[Problem, ...]) -> Harm:
    """Return the harm of a request that these problems refuse."""
    return Harm(fails=True, failures=caveats_of(blockers(problems)))


def untried_harm(requests: Sequence[Request], warnings: Sequence[Problem]) -> Harm:
    """Return what is known of requests that have no trial, because they are too many or it has failed."""
    return Harm(
        is_complete=False,
        loses_data=any(map(loses_stored_data, warnings)),
        caveats=caveats_of_job(requests, warnings),
    )


def caveats_of_job(requests: Sequence[Request], problems: Sequence[Problem]) -> tuple[Remark, ...]:
    """Return the warnings of accepted requests with their colors."""
    if any(isinstance(request, PatchNodes) for request in requests):
        # Only the trial can tell whether the VMs of each batch find room.
        return caveats_of_many_moves((problem for problem in problems if problem.code != "no-room"), stops_nodes=True)
    if any(isinstance(request, ShutDownNode) for request in requests):
        return caveats_of_many_moves(problems, stops_nodes=True)
    if any(isinstance(request, DrainNode | StopClusterService) for request in requests):
        return caveats_of_many_moves(problems)
    if any(isinstance(request, ShutDownCluster) for request in requests):
        # That the VMs stop is what the user asks for.
        return caveats_of(problem for problem in problems if problem.code != "vms-stop")
    if any(map(affects_whole_cluster, requests)):
        # The other warnings of a failure announce what its forecast tells.
        return caveats_of(filter(is_unknown, problems))
    if len(requests) > 1:
        # That the migrations of one job wait for each other is in its time.
        problems = _with_one_doubt_on_processors([problem for problem in problems if problem.code != "will-wait"])
    return tuple(_with_gravity(requests, caveat) for caveat in caveats_of(problems, (WITHOUT_MEMORY,)))


def _with_gravity(requests: Sequence[Request], caveat: Remark) -> Remark:
    """A new VM that fills its volume has no room to work in."""
    if caveat.code == FILLS_VOLUME and any(isinstance(request, NewVm) for request in requests):
        return GraveWarning(*astuple(caveat))
    return caveat


def _with_one_doubt_on_processors(problems: list[Problem]) -> list[Problem]:
    """A processor that wasn't read is a doubt for each VM. Their copies would crowd out all else."""
    doubts = [problem for problem in problems if problem.code == _PROCESSOR_UNKNOWN]
    if len(doubts) < 2:
        return problems
    first, *others = doubts
    message = f"{first.message} This also applies to {len(others):,} more {plural(len(others), 'VM', 'VMs')}."
    return [replace(first, message=message), *(problem for problem in problems if problem.code != _PROCESSOR_UNKNOWN)]
