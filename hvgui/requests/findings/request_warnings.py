"""Warns of the Health findings that endanger a request, by matching them with the request's effects.

`JoinedRequest.check` calls `with_findings`. An `Effect` is one thing that a request does, such as starting some VMs.
Only the objects of the request are looked at, so the work doesn't grow with the cluster. A finding that was accepted
warns too: living with a risk doesn't make an action safe. Only logged errors can be dismissed, because the user may
know that they are over. A check that couldn't run is joined in `unknowns.py`.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.rules.effects import Effect, RequestAction, moving
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, checks_of, kind_in_table
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.read_faults import FAILED_WHEN_READ
from hvgui.requests.core.problems import KnownFault, Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.findings.drives import full_pool_findings, two_copies_findings, weak_drive_findings
from hvgui.requests.findings.faults import fault_findings
from hvgui.requests.findings.file_systems import fat_drive_findings
from hvgui.requests.findings.gaps import gap_findings
from hvgui.requests.findings.networks import address_findings
from hvgui.requests.findings.nodes import failed_drain_findings, missing_update_findings, system_drive_findings
from hvgui.requests.findings.replica_certificates import lacking_certificate_findings
from hvgui.requests.findings.request_facts import needs_of_request, without_unfounded
from hvgui.requests.findings.self_hosted_shares import share_findings
from hvgui.requests.findings.setup import (
    domain_findings,
    firewall_findings,
    manual_service_findings,
    missing_network_findings,
)
from hvgui.requests.findings.unknowns import JoinedUnknown, unknown_warnings
from hvgui.requests.findings.vm_files import changed_image_findings, file_findings
from hvgui.requests.findings.volumes import volume_findings
from hvgui.requests.findings.witness import failed_witness_findings, inner_witness_findings
from hvgui.requests.health.report import HealthFinding
lazy from hvgui.requests.core.guesses import unless_guessed

Finder = Callable[[Cluster, Effect], Iterator[HealthFinding]]
"""Yields the findings on the objects of an effect. Health gets them from the same code, for the whole cluster."""

_GENERAL_FINDERS: dict[Finder, tuple[str, ...]] = {
    volume_findings: ("volume-full",),
    failed_witness_findings: ("witness-failed",),
    inner_witness_findings: ("witness-inside",),
    weak_drive_findings: ("drive-failing",),
    address_findings: ("validate:network.ip",),
    domain_findings: ("validate:system.active-directory",),
    manual_service_findings: ("validate:system.cluster-service",),
    two_copies_findings: ("two-copies",),
    firewall_findings: ("validate:network.firewall",),
    missing_network_findings: ("validate:cluster.vm-networks",),
    full_pool_findings: ("pool-space",),
    share_findings: ("share-on-node", "share-inside"),
}
"""Each finder with the kinds of its findings. It's only asked about the actions that those endanger."""
SHARED_FINDERS: dict[Callable[..., Iterator[HealthFinding]], tuple[str, ...]] = {
    system_drive_findings: ("validate:system.system-drive",),
    fat_drive_findings: ("fat-drive",),
    changed_image_findings: ("chain-broken",),
}
"""Health calls these too, without an effect. They then look at the whole cluster."""
_INVENTORY_FINDERS: dict[Finder, tuple[str, ...]] = {
    file_findings: ("chain-broken", "checkpoint-failed", "leftover-files", "missing-iso", "local-checkpoint-folder"),
    fault_findings: tuple(state.finding_kind for state in BadState),
    gap_findings: ("pass-through", "not-read:unmatched tpms", "not-read:live migration"),
    lacking_certificate_findings: ("replica-certificate-missing",),
    failed_drain_findings: ("drain-failed",),
    missing_update_findings: ("missing-updates",),
}
_MAX_OF_A_KIND = 2
"""More findings of one kind share a warning."""


def _by_action(
    finders: dict[Finder, tuple[str, ...]], *, is_standalone: bool = False
) -> dict[RequestAction, list[Finder]]:
    """Return the finders to ask about each action."""
    checks = checks_of(is_standalone=is_standalone)
    endangered = {kind: check.endangered_by(kind) for check in checks for kind in check.kinds}
    by_action: dict[RequestAction, list[Finder]] = {action: [] for action in RequestAction}
    for finder, kinds in finders.items():
        for action in {action for kind in kinds for action in endangered.get(kind, ())}:
            by_action[action].append(finder)
    return by_action


_FINDERS_OF_OWN_LABS = _by_action(SHARED_FINDERS | _GENERAL_FINDERS)
_FINDERS_OF_REAL_CLUSTERS = _by_action(_INVENTORY_FINDERS | SHARED_FINDERS | _GENERAL_FINDERS)
_FINDERS_OF_HOSTS = _by_action(_INVENTORY_FINDERS | SHARED_FINDERS | _GENERAL_FINDERS, is_standalone=True)


class FindingWarning(NamedTuple):
    """A warning, with the findings of one kind that it stands for."""

    problem: Problem
    findings: Sequence[HealthFinding]


def with_findings(request: Request, cluster: Cluster, own_problems: Iterable[Problem]) -> tuple[Problem, ...]:
    """Return a request's problems, after warnings for the findings that endanger it and before those for unknowns.

    A refused one gets neither.
    """
    # A request that checks in stages has been here before, and one cause gets one warning.
    problems = tuple(problem for problem in own_problems if not isinstance(problem, JoinedUnknown))
    if blockers(problems):
        return without_unfounded(cluster, request, unless_guessed(cluster, problems, request.check))
    effects = tuple(request.effects(cluster))
    if found := warnings_of(endangering(cluster, effects)):
        untold = [warning for warning in found if not all(_is_told(finding, problems) for finding in warning.findings)]
        with_causes = [_with_logged_cause(problem, found, effects) for problem in problems]
        problems = tuple(dict.fromkeys((*(warning.problem for warning in untold), *with_causes)))
    return (*problems, *unknown_warnings(cluster, effects, needs_of_request(cluster, request), problems))


def _is_told(finding: HealthFinding, problems: Iterable[Problem]) -> bool:
    """Return whether a request's own check says the same. What it says of one place says nothing of another volume."""
    codes = CHECK_OF_KIND[kind_in_table(finding.key)].told_as
    alike = (problem for problem in problems if problem.code in codes)
    if finding.objects and finding.objects[0].kind == "volume":
        return any(problem.margin is None or problem.subject == finding.subject for problem in alike)
    return any(alike)


def _with_logged_cause(problem: Problem, found: Sequence[FindingWarning], effects: Sequence[Effect]) -> Problem:
    """Return the warning that a VM was read as failed with the cause and the cure that its logs have, if any."""
    if problem.code != FAILED_WHEN_READ:
        return problem
    vms = {vm.id for effect in effects for vm in effect.vms}
    for warning in found:
        is_logged_error = FAILED_WHEN_READ in CHECK_OF_KIND[warning.problem.code].told_as
        if is_logged_error and not vms.isdisjoint(warning.findings[0].vms):
            return warning.problem
    return problem


def finding_behind(request: Request, cluster: Cluster, problem: Problem) -> HealthFinding | None:
    """Return the finding that a request's warning comes from, if any."""
    if not isinstance(problem, KnownFault):
        return None
    for warning in warnings_of(endangering(cluster, request.effects(cluster))):
        if warning.problem == problem:
            return warning.findings[0]
    return None


def endangering(cluster: Cluster, effects: Iterable[Effect]) -> list[HealthFinding]:
    """Return the findings that endanger these effects, each once and the worst first."""
    finders = _FINDERS_OF_REAL_CLUSTERS if is_imported(cluster) else _FINDERS_OF_OWN_LABS
    if cluster.is_standalone:
        finders = _FINDERS_OF_HOSTS
    findings: dict[tuple[str, str], HealthFinding] = {}
    for effect in effects:
        for finder in finders[effect.action]:
            for finding in finder(cluster, effect):
                if effect.action in finding.endangers:
                    findings.setdefault((finding.key, finding.title), finding)
    if not findings:
        return []
    return sorted(_without_symptoms(findings.values()), key=lambda finding: finding.severity.place)


def _without_symptoms(findings: Collection[HealthFinding]) -> Iterator[HealthFinding]:
    """Yield the findings that no other one explains. One on some VMs explains nothing of other VMs."""
    vms_by_kind: dict[str, set[VmId]] = {}
    for finding in findings:
        vms_by_kind.setdefault(kind_in_table(finding.key), set()).update(finding.vms)
    for finding in findings:
        causes = CHECK_OF_KIND[kind_in_table(finding.key)].symptom_of
        vms_of_causes = (vms_by_kind[kind] for kind in causes if kind in vms_by_kind)
        if not any(not vms or finding.vms <= vms for vms in vms_of_causes):
            yield finding


def warnings_on(cluster: Cluster, effects: Iterable[Effect]) -> list[Problem]:
    """Return the warnings of the findings that endanger these effects."""
    return [warning.problem for warning in warnings_of(endangering(cluster, effects))]


def warnings_of(findings: Iterable[HealthFinding]) -> list[FindingWarning]:
    """Return findings as warnings."""
    by_kind: dict[str, list[HealthFinding]] = {}
    for finding in findings:
        by_kind.setdefault(kind_in_table(finding.key), []).append(finding)
    warnings = []
    for kind, alike in by_kind.items():
        if len(alike) > _MAX_OF_A_KIND:
            warnings.append(_warning(kind, alike))
        else:
            warnings += (_warning(kind, [finding]) for finding in alike)
    return warnings


def _warning(kind: str, findings: Sequence[HealthFinding]) -> FindingWarning:
    first, *others = findings
    message = first.sentence
    if others:
        names = dict.fromkeys(finding.objects[0].name for finding in others)
        message += f" Health has the same finding for {list_names(list(names))}."
    problem = KnownFault(kind, message, first.fix.advice, subject=first.subject)
    if kind == "volume-full":
        subject = first.objects[0]
        place = StoragePlace(VolumeId(subject.id)) if subject.kind == "volume" and not others else None
        problem = replace(problem, margin=MarginKey(StandingQuestion.SPACE, place=place))
    return FindingWarning(problem, findings)


def findings_against_targets(cluster: Cluster, vm: VirtualMachine) -> dict[NodeId, HealthFinding]:
    """Return the worst finding that endangers the move of a VM to each node, and that another target may not have."""
    if not is_imported(cluster):
        return {}

    def findings_for_targets(targets: Sequence[NodeId]) -> list[HealthFinding]:
        return endangering(cluster, moving((vm,), sources, targets, is_live=True))

    # A VM that doesn't exist yet leaves no node.
    is_in_cluster = vm.id in cluster.vms and cluster.vms[vm.id].guid == vm.guid
    sources = (vm.owner,) if is_in_cluster else ()
    others = [node for node in cluster.nodes if node not in sources]
    possible = findings_for_targets(others)
    unavoidable = {finding.key for finding in findings_for_targets(())} if possible else set()
    if all(finding.key in unavoidable for finding in possible):
        return {}
    against = {}
    for node in others:
        avoidable = [finding for finding in findings_for_targets((node,)) if finding.key not in unavoidable]
        if avoidable:
            against[node] = avoidable[0]
    return against
