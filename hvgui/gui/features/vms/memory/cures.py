"""The cures of Dynamic Memory. With several VMs, the card corrects the form, and a row changes only its own VM."""

import dataclasses
from collections.abc import Iterator
from itertools import chain

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.memory.answer import describe_memory, find_shortages
from hvgui.gui.features.vms.memory.balloon_inflation import rivals_of
from hvgui.gui.features.vms.memory.diagnosis import MemoryRemark, seriousness
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.gui.jobs.refusals.remedies import cures_of, largest_size_that_fits
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.cure_trial import CureTrial
from hvgui.lab.drafts.memory import MemoryDraft
from hvgui.requests.checks.memory.memory_checks import WEIGHT
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT, UNMET_DEMAND
from hvgui.requests.conditions.checked import fix_for
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.conditions.memory import offer_cure
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.memory_and_processors import SetMemory

_MAX_VMS_FOR_MIGRATIONS = 12
"""Each migration that could make room is tried on the whole selection, on the window's thread."""


def remedy_for_shortage(outlook: MemoryOutlook, code: str) -> Fix | None:
    """Return the settings that help the VM whose shortage the answer leads with."""
    if code == DEMAND_ABOVE_LIMIT:
        return offer_cure(next(find_shortages(outlook), None))
    if code != UNMET_DEMAND:
        return None
    worst_vm = max(outlook.list_worst_first(), key=lambda vm: seriousness(describe_memory(outlook, vm)))
    return higher_weight(outlook, worst_vm)


def higher_weight(outlook: MemoryOutlook, vm: VirtualMachine) -> Fix | None:
    """Return the cure for a VM that lacks the memory which others on its node could give."""
    remark = describe_memory(outlook, vm)
    if not isinstance(remark, MemoryRemark) or not remark.is_node_full:
        return None
    settings = outlook.as_drafted(vm).memory.settings
    _, highest = WEIGHT
    can_give = any(rival.assigned_bytes > rival.memory.settings.least_bytes for rival in rivals_of(outlook.cluster, vm))
    if settings.weight == highest or not can_give:
        return None
    return Fix(tr("Raise weight"), instead=SetMemory(vm.id, replace(settings, weight=highest)))


def cure_for_all(outlook: MemoryOutlook, code: str) -> Fix | None:
    """Return other values for the form that end the trouble with this code for several VMs."""
    cluster = outlook.cluster
    draft = outlook.draft
    troubled = [check.request for check in draft.checks if any(problem.code == code for problem in check.problems)]
    if len(troubled) <= 1:
        return None
    trial = CureTrial(cluster, draft, code)
    fixes = (remedy_for_shortage(outlook, code), draft.fix_for(cluster, code))
    for fix in chain(fixes, _smaller_size(cluster, draft, troubled[0], code)):
        if fix is None or not isinstance(fix.instead, SetMemory):
            continue
        # A VM without this trouble keeps each value of its own.
        is_entered = draft.edits.changed_by(cluster, fix.instead).keys() <= draft.edits.for_all.keys()
        if (is_entered or _is_of_all(draft, code)) and trial.is_cured_by(fix):
            return fix
    return None


def _is_of_all(draft: MemoryDraft, code: str) -> bool:
    return all(any(problem.code == code for problem in check.problems) for check in draft.checks)


def cure_for_one(outlook: MemoryOutlook, vm: VmId, cured_on_card: str = "") -> Fix | None:
    """Return what ends the worst trouble of one VM among several, without bringing any other."""
    problems = outlook.draft.problems_by_vm.get(vm, ())
    if not problems or not all(other in outlook.cluster.vms for other in outlook.draft.problems_by_vm):
        return None
    is_of_form = _is_of_all(outlook.draft, cured_on_card)
    own = (problem for problem in blockers(problems)[:1] or problems if not is_of_form or problem.code != cured_on_card)
    return next((fix for problem in own for fix in _cures_of_problem(outlook, vm, problem)), None)


def _cures_of_problem(outlook: MemoryOutlook, vm: VmId, problem: Problem) -> Iterator[Fix]:
    cluster = outlook.cluster
    is_small = len(outlook.draft.checks) <= _MAX_VMS_FOR_MIGRATIONS
    draft = dataclasses.replace(outlook.draft if is_small else _on_same_node(outlook, vm), cured_item=vm)
    request = next(request for request in draft.wanted if request.named_vm == vm)
    fix = fix_for(cluster, request, problem)
    if fix is not None and CureTrial(cluster, draft, problem.code).is_cured_by(fix):
        yield fix
    if not is_small:
        yield from _smaller_size(cluster, draft, request, problem.code)
    elif blockers((problem,)):
        yield from cures_of(cluster, RefusedRequest(request, problem), draft)


def _smaller_size(cluster: Cluster, draft: MemoryDraft, request: Request, code: str) -> Iterator[Fix]:
    if not isinstance(request, SetMemory):
        return
    if any(isinstance(problem, LackOfMemory) and problem.code == code for problem in draft.problems_by_vm[request.vm]):
        yield from largest_size_that_fits(cluster, request, CureTrial(cluster, draft, code), draft)


def _on_same_node(outlook: MemoryOutlook, vm: VmId) -> MemoryDraft:
    """Return the part of the draft that other settings of a VM can affect."""
    vms = outlook.cluster.vms
    neighbors = set(outlook.cluster.vms_on(vms[vm].owner))
    checks = tuple(check for check in outlook.draft.checks if check.request.named_vm in neighbors)
    return dataclasses.replace(outlook.draft, checks=checks)
