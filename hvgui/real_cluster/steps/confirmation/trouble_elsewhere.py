"""Tells the warnings about a step's VM from those about other nodes, which are no reason to leave that VM off."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.values.ids import NodeId
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.requests.core.needs import UnreadFact
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.findings.request_warnings import finding_behind

_AFTER_NODE_FAILURE = (
    Aspect.QUORUM,
    Aspect.UNAVAILABLE,
    Aspect.CLIENTS,
    Aspect.N_MINUS_1,
    Aspect.SITES,
    Aspect.POOL_HEALTH,
    Aspect.POOL_FAILURES,
    Aspect.BALANCER,
)
"""What gets worse for the whole cluster when any node fails."""
_CROWDING = (Aspect.MEMORY, Aspect.PROCESSORS, Aspect.RULES)
"""What gets worse on a node that takes over the VMs of another."""


def without_trouble_elsewhere(proposal: StepProposal, cluster: Cluster, confirmed_cluster: Cluster) -> StepProposal:
    """Return a proposal with only the warnings that may concern its VM, that VM's node or its storage."""
    vm = kind_of(proposal.goal).vm_of(proposal.request, cluster)
    forecast = proposal.forecast
    if vm is None or forecast is None:
        return proposal
    request = proposal.request
    problems = [problem for problem in forecast.problems if not _is_problem_elsewhere(problem, request, vm, cluster)]
    # The files of a VM may be on other volumes after the step.
    both = (vm, proposal.rehearsed_vm or vm)
    troubles = [
        trouble
        for trouble in forecast.consequences.troubles
        if not all(_is_statement_elsewhere(trouble, each, cluster) for each in both)
    ]
    if _has_taken_over_vms(vm.owner, confirmed_cluster, cluster):
        troubles = [trouble for trouble in troubles if not _is_only_crowding(trouble)]
    consequences = replace(forecast.consequences, statements=tuple(troubles))
    # The brief sums up all warnings, and the verdict afterward is about the other nodes.
    forecast = replace(forecast, problems=tuple(problems), consequences=consequences, brief=None)
    return replace(proposal, forecast=forecast, afterward=None)


def _has_taken_over_vms(node: NodeId, before: Cluster, now: Cluster) -> bool:
    """Return whether a node has gained VMs from another that has failed or is drained."""
    earlier_owners = {before.vms[vm].owner for vm in now.vms_on(node) if vm in before.vms}
    sources = (now.nodes[owner] for owner in earlier_owners - {node} if owner in now.nodes)
    return any(not source.takes_vms for source in sources)


def _is_only_crowding(statement: Statement) -> bool:
    """A VM that doesn't fit, or that an enforced rule keeps away, is refused by its own checks."""
    return statement.aspect in _CROWDING and statement.rating is Rating.WARNING


def _is_problem_elsewhere(problem: Problem, request: Request, vm: VirtualMachine, cluster: Cluster) -> bool:
    if isinstance(problem, UnreadFact) and problem.gaps:
        return all(_is_gap_elsewhere(gap, vm) for gap in problem.gaps)
    finding = finding_behind(request, cluster, problem)
    if finding is None or not finding.objects:
        return False
    return all(subject.kind == "node" and subject.id != vm.owner for subject in finding.objects)


def _is_gap_elsewhere(gap: FactGap, vm: VirtualMachine) -> bool:
    may_concern_vm = vm.owner in gap.nodes or vm.id in gap.vms or bool(gap.volumes)
    return bool(gap.nodes) and not may_concern_vm


def _is_statement_elsewhere(statement: Statement, vm: VirtualMachine, cluster: Cluster) -> bool:
    if vm.id in statement.vms:
        return False
    if statement.aspect in _AFTER_NODE_FAILURE:
        return True
    if statement.volume is not None:
        return all(disk.volume != statement.volume for disk in needed_files(cluster, vm))
    if statement.node is not None:
        return statement.node != vm.owner
    return bool(statement.vms)
