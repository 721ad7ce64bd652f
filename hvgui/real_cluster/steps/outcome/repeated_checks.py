"""Repeats the checks of a failed step's request, and keeps the problems that can explain the failure."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.values.error_table import ERROR_TABLE
from hvgui.exchange.recording.step_records import FoundProblem, RecheckState
from hvgui.real_cluster.steps.kinds.catalogue import kind_for
from hvgui.real_cluster.steps.outcome.explanation import ENDANGERS_DATA
from hvgui.requests.checks.memory.numa_checks import NUMA
from hvgui.requests.checks.migration.route_warnings import BAD_ROUTE
from hvgui.requests.checks.read_faults import FAILED_WHEN_READ
from hvgui.requests.checks.vms.vm_feature_warnings import MAY_NOT_RESUME
from hvgui.requests.core.problems import Problem, Severity, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.findings.request_warnings import endangering, finding_behind, warnings_of, warnings_on
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, TurnOffVm

_LEFTOVERS = frozenset({"name-taken", "id-taken", "file-exists", "folder-in-use", "place-taken"})
"""The guards have excluded these just before the command, so the half-done step has caused them by itself."""
_LOGGED_CAUSES = ("storage-errors", "file-system-errors", "node-removed")
_FROM_LOGS = {kind for kind, check in CHECK_OF_KIND.items() if Topic.RECENT_ERRORS in check.needs}
_ECHOES = {FAILED_WHEN_READ, "drain-failed", *_FROM_LOGS.difference(_LOGGED_CAUSES)}
"""The problems that only say that something has failed. A failure mustn't explain itself."""
_CAN_FAIL_A_STEP = {
    *CHECK_OF_KIND,
    *(code for check in CHECK_OF_KIND.values() for code in check.told_as),
    *(code for row in ERROR_TABLE for code in row.confirmed_by),
    *("little-room", "no-room-meanwhile", "memory-file-room", "merge-needs-room", "no-virtualisation"),
    *("no-shutdown-service", "shutdown-service-off", "no-integration-components", "no-production"),
    *("will-not-start", "node-too-small", "older-processor", "slow-storage", "network-down"),
    *(MAY_NOT_RESUME, NUMA, BAD_ROUTE),
}
"""The warnings that can be the cause, even if the user has accepted them. The others tell what a success does."""
_WITH_SAFE_REMEDY = {*CHECK_OF_KIND, "memory", "no-room", "no-switch", "not-possible-owner", "busy"}
"""Other remedies are meant for a lab, where a VM may well be turned off."""


def repeat_checks(request: Request, cluster: Cluster) -> tuple[RecheckState, tuple[FoundProblem, ...]]:
    """Return how far the checks could be repeated, and what they find, with the refusals first."""
    problems = list(request.check(cluster))
    if any(problem.code in _LEFTOVERS and problem.severity is Severity.BLOCKER for problem in problems):
        return RecheckState.SKIPPED, ()
    of_next_start = _find_warnings_of_next_start(request, cluster)
    problems = [problem for problem in problems if problem not in of_next_start]
    dangers = _find_dangers_to_data(request, cluster)
    problems += (danger for danger in dangers if danger not in problems)
    state = RecheckState.UNREAD if any(map(is_unknown, problems)) else RecheckState.COMPLETE
    found = []
    for problem in sorted(problems, key=lambda problem: problem.severity is not Severity.BLOCKER):
        codes: tuple[str, ...] = (problem.code,)
        if is_unknown(problem) or _ECHOES.intersection(codes):
            continue
        is_refusal = problem.severity is Severity.BLOCKER
        if not is_refusal and _CAN_FAIL_A_STEP.isdisjoint(codes):
            continue
        remedy = problem.remedy if _WITH_SAFE_REMEDY.intersection(codes) else ""
        if problem.code == "chain-broken":
            finding = dangers.get(problem) or finding_behind(request, cluster, problem)
            codes += tuple(_find_absences(cluster, finding))
        found.append(FoundProblem(codes, problem.message, remedy, is_decisive=is_refusal))
    return state, tuple(found)


def _find_warnings_of_next_start(request: Request, cluster: Cluster) -> set[Problem]:
    """A stop warns of what endangers the VM's next start, which can't have made the stop fail."""
    if not isinstance(request, ShutDownVm | TurnOffVm | SaveVm) or request.vm not in cluster.vms:
        return set()
    effects = tuple(request.effects(cluster))
    of_stop = (effect for effect in effects if effect.action is not RequestAction.START)
    return set(warnings_on(cluster, effects)).difference(warnings_on(cluster, of_stop))


def _find_dangers_to_data(request: Request, cluster: Cluster) -> dict[Problem, HealthFinding]:
    """A refused request gets no findings, but these decide which advice is safe."""
    vm = kind_for(request).vm_of(request, cluster)
    if vm is None:
        return {}
    warnings = warnings_of(endangering(cluster, [Effect(RequestAction.START, [vm], [vm.owner])]))
    return {problem: findings[0] for problem, findings in warnings if problem.code in ENDANGERS_DATA}


def _find_absences(cluster: Cluster, broken_chain: HealthFinding | None) -> Iterator[str]:
    """Yield codes for what the finding on a chain shows to be missing. A file that is damaged confirms no absence."""
    if broken_chain is None:
        return
    for vm_id in broken_chain.vms:
        vm = cluster.vms[vm_id]
        if any(file.exists is False for file in vm.protection.unopened_files):
            yield "missing-disk"
        if _lacks_parent(vm):
            yield "missing-parent"


def _lacks_parent(vm: VirtualMachine) -> bool:
    files = vm.protection.unopened_files
    if not files:
        return any(chain.missing_path for chain in vm.protection.chains)
    attached_paths = {real_path(vm, disk).casefold() for disk in vm.disks}
    return any(file.exists is False and file.path.casefold() not in attached_paths for file in files)
