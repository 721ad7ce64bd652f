"""Turns the edits into checked requests, with a restart around each change that needs its VM off."""

import dataclasses
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.vms.peak_demand import forget_past_demand
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.lab.drafts.draft import CheckedRequest, Draft, Ladder, ProblemsByItem, solve_first
from hvgui.lab.drafts.memory_edits import MemoryEdits
from hvgui.lab.drafts.smaller_memory import smaller_changes
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, as_warning, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.placing.shortage import TargetRoom, shortage_text
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory

_SOLVED_BY_RESTART = ("vm-not-off", "memory-in-use")
_MAX_CHECKED_AGAIN = 100
"""Trying remedies on more VMs would hold up the window."""


@dataclass(frozen=True)
class DraftedMemory:
    """What the edits mean for one VM."""

    request: SetMemory
    problems: tuple[Problem, ...] = ()
    restarts: bool = False
    is_needed: bool = True
    """False if the VM already has these settings."""
    position: int = 0
    """The VM's place in the selection, which is also its turn to restart."""
    row_reason: str = ""
    """The refusal without the VM's name, if other rows are the cause."""


@dataclass(frozen=True, kw_only=True)
class MemoryDraft(Draft):
    """What the Memory form asks for. A VM whose change is refused is left out, and the others go ahead."""

    edits: MemoryEdits = field(default_factory=MemoryEdits)
    changes: dict[VmId, DraftedMemory] = field(default_factory=dict)
    """What the requests do."""
    row_reasons: dict[VmId, str] = field(default_factory=dict)

    @cached_property
    def restarted_vms(self) -> list[VmId]:
        """The VMs that are shut down for their change."""
        return [vm for vm, change in self.changes.items() if change.restarts]

    @cached_property
    def problems_by_vm(self) -> dict[VmId, tuple[Problem, ...]]:
        """The problems of each VM that is ticked."""
        return {request.vm: problems for request, problems in self.checks if isinstance(request, SetMemory)}

    def for_all_requests(self, refusal: Problem) -> Problem:
        if not isinstance(refusal, LackOfMemory):
            return refusal
        lacks = [lack for lack in self.problems if isinstance(lack, LackOfMemory) and lack.node == refusal.node]
        if len(lacks) == 1:
            return refusal
        needed_bytes = sum(lack.needed_bytes for lack in lacks)
        free_bytes = min(lack.free_bytes for lack in lacks)
        free, needed = format_compared_bytes(max(0, free_bytes), needed_bytes)
        text = f"{len(lacks)} VMs need {needed} more, and it has {free} for them."
        return replace(refusal, message=text, needed_bytes=needed_bytes, free_bytes=free_bytes)

    def check_again(self, cluster: Cluster, fix: Fix | None) -> ProblemsByItem | None:
        vms = list(self.problems_by_vm)
        if len(vms) > _MAX_CHECKED_AGAIN or not all(vm in cluster.vms for vm in vms):
            return None
        edits = self.edits
        if fix is not None and isinstance(fix.instead, SetMemory):
            with_remedy = edits.with_remedy_for_all if self.cured_item is None else edits.with_remedy_for_one
            edits = with_remedy(cluster, fix.instead)
        return {change.request.vm: change.problems for change in check_changes(cluster, vms, edits)}

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        del question
        if len(self.checks) == len(self.changes) == 1 and not self.restarted_vms:
            (change,) = self.changes.values()
            if change.request.vm in cluster.vms:
                yield from smaller_changes(cluster.vms[change.request.vm].memory.settings, change.request)


def check_changes(
    cluster: Cluster, vms: Sequence[VmId], edits: MemoryEdits, now_seconds: float = 0.0
) -> Iterator[DraftedMemory]:
    """Yield the change of each VM, checked with the memory that those before it have left.

    Those that grow least come first, so that as few as possible are left out.
    """
    positions = {vm: position for position, vm in enumerate(vms) if vm in cluster.vms}
    scratch: Cluster | None = None
    growers: dict[NodeId, list[str]] = defaultdict(list)
    for vm in sorted(positions, key=lambda vm: edits.growth_bytes(cluster.vms[vm])):
        current = forget_past_demand(scratch or cluster, vm, now_seconds)
        if current is not cluster:
            scratch = current
        record = current.vms[vm]
        request = SetMemory(vm, edits.settings_for(current, vm), edits.confirmed_for(current, vm))
        if request.settings == record.memory.settings and not request.entered:
            change = _unchanged(current, request)
        else:
            scratch = scratch or cluster.fork()
            change = _try_change(scratch, request)
            if scratch.vms[vm].assigned_bytes > record.assigned_bytes:
                growers[record.owner].append(record.name)
            elif growers[record.owner]:
                change = _naming_growers(change, cluster, scratch, growers[record.owner])
        yield dataclasses.replace(change, position=positions[vm])


def _naming_growers(change: DraftedMemory, cluster: Cluster, scratch: Cluster, growers: Sequence[str]) -> DraftedMemory:
    """Return a change whose lack of memory has the node's figure from before the job, and says who takes that."""
    if not isinstance(next(iter(blockers(change.problems)), None), LackOfMemory):
        return change
    vm = cluster.vms[change.request.vm]
    free_bytes = cluster.free_bytes_on(vm.owner)
    taken_bytes = free_bytes - scratch.free_bytes_on(vm.owner)
    growth_bytes = change.request.settings.startup_bytes - vm.assigned_bytes
    takers = sorted(growers, key=name_key)
    room = TargetRoom(cluster.nodes[vm.owner].name, growth_bytes, free_bytes, taken_bytes, takers)
    text = shortage_text(room, vm.name, is_growth=True)
    problems = (replace(one, message=text) if isinstance(one, LackOfMemory) else one for one in change.problems)
    return dataclasses.replace(change, problems=tuple(problems), row_reason=shortage_text(room, "It", is_growth=True))


def _unchanged(cluster: Cluster, request: SetMemory) -> DraftedMemory:
    """Nothing is sent, so nothing is refused. What is wrong with the present settings is still worth a warning."""
    vm = cluster.vms[request.vm]
    warnings = tuple(as_warning(problem, vm.name) for problem in request.problems_of(cluster, vm))
    return DraftedMemory(request, warnings, is_needed=False)


def _try_change(scratch: Cluster, request: SetMemory) -> DraftedMemory:
    """Check a change on a copy of the cluster, and set aside there the memory that it takes."""
    vm = scratch.vms[request.vm]
    problems = request.check(scratch)
    restarts = vm.is_running and any(problem.code in _SOLVED_BY_RESTART for problem in problems)
    if restarts:
        restart = RestartWithMemory(request.vm, request.settings)
        problems = restart.with_arc_warning(scratch, vm, restart.try_on(scratch))
    gets_startup_memory = restarts or is_resized_while_running(vm, request.settings)
    if gets_startup_memory and not blockers(problems):
        # What it gives back doesn't count, because another VM may start before that.
        vm = replace(vm, assigned_bytes=max(vm.assigned_bytes, request.settings.startup_bytes))
    scratch.put(vm)
    return DraftedMemory(request, problems, restarts)


def refused_settings(cluster: Cluster, draft: MemoryDraft, names: Iterable[str]) -> set[str]:
    """Return which of these settings a refusal is about: those without whose edit there is one refusal less."""
    check = next((check for check in draft.checks if blockers(check.problems)), None)
    if check is None or not isinstance(check.request, SetMemory) or check.request.vm not in cluster.vms:
        return set()
    vm = cluster.vms[check.request.vm]
    refusals = blockers(check.problems)
    in_any_case = {problem.code for problem in blockers(SetMemory(vm.id, vm.memory.settings).check(cluster))}
    if all(problem.code in in_any_case for problem in refusals):
        return set()
    edited = {name for name in names if draft.edits.without(name) != draft.edits}
    if len(edited) == 1:
        return edited
    refused = set()
    for name in edited:
        (change,) = check_changes(cluster, (vm.id,), draft.edits.without(name))
        if len(blockers(change.problems)) < len(refusals):
            refused.add(name)
    return refused or edited


def draft_of(changes: Sequence[DraftedMemory], edits: MemoryEdits) -> MemoryDraft:
    """Return the draft that makes these changes."""
    changes = sorted(changes, key=lambda change: change.position)
    checks = tuple(CheckedRequest(change.request, change.problems) for change in changes)
    accepted = [change for change in changes if not blockers(change.problems)]
    needed = {change.request.vm: change for change in accepted if change.is_needed}
    if not needed and len(accepted) < len(changes):
        return MemoryDraft(edits=edits, checks=checks, obstacle=solve_first())
    requests: list[Request] = []
    for vm, change in needed.items():
        if change.restarts:
            requests.append(RestartWithMemory(vm, change.request.settings, change.request.entered))
        else:
            requests.append(change.request)
    return MemoryDraft(
        requests=tuple(requests),
        checks=checks,
        edits=edits,
        changes=needed,
        row_reasons={change.request.vm: change.row_reason for change in changes if change.row_reason},
    )
