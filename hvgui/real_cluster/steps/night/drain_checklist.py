"""What a patch night adds to the gate's checks of a drain or a resume, and the conditions that it shows for a drain."""

from collections.abc import Iterator

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night_text import clock_time, state_clause
from hvgui.cluster.results.watched_night_times import outlook_of
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.runbook.guards.drain_guards import no_update_run
from hvgui.exchange.runbook.steps.request_steps import obstacles_of
from hvgui.real_cluster.following.night.checklist import (
    ChecklistItem,
    ItemState,
    ItemTitles,
    first_obstacle,
    is_no_member,
    others_are_up,
    unmet_sentences,
)
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.repair_watch import why_not_healthy
from hvgui.real_cluster.following.night.return_checklist import return_conditions
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import StartVm

_CODE = "patch-night"
_REPAIRED = ItemTitles("Storage is repaired", "Storage isn't repaired yet", "Whether storage is repaired")
_NO_UPDATE_RUN = ItemTitles(
    "Cluster-Aware Updating isn't running",
    "Cluster-Aware Updating is running",
    "Whether Cluster-Aware Updating is running",
)
_FITS_WINDOW = ItemTitles(
    "It fits into the window", "It doesn't fit into the window", "Whether it fits into the window"
)
_WAY_IS_CLEAR = ItemTitles(
    "No backup, move or fault is in the way", "Something is in the way", "Whether a backup, move or fault is in the way"
)


def drain_conditions(look: NightLook, name: str) -> list[ChecklistItem]:
    """Return what should hold before a node is drained: the night's conditions, and the drain's own."""
    node = look.node(name)
    if node is None:
        return [is_no_member(name, ItemState.AWAITED)]
    of_night = list(_conditions_of_night(look, name))
    is_held_back = first_obstacle(of_night) is not None
    return [*of_night, *_own_conditions(look, DrainNode(node.id), is_held_back=is_held_back)]


def _conditions_of_night(look: NightLook, name: str) -> Iterator[ChecklistItem]:
    """One that is awaited refuses the drain, and nothing overrides that. So none of those may last for ever."""
    others = others_are_up(look, name)
    yield others
    before = next((turn for turn in look.night.turns if turn.is_in_progress and turn.node != name), None)
    if before is not None and others.is_met:
        why_not = f"{state_clause(before)}, but isn't done."
        yield ChecklistItem(f"{before.node} isn't done yet", ItemState.AWAITED, why_not=why_not)
    if left_off := _left_off(look):
        yield _stopped_vms_run(left_off)
    if look.record.pool.exists:
        yield _storage_is_repaired(look)
    yield _no_update_run(look)
    yield _fits_window(look, name)


def _left_off(look: NightLook) -> list[VirtualMachine]:
    """Return the VMs that were stopped on a node before it was resumed, and are still off."""
    resumed_ms = {turn.node.casefold(): turn.resumed_ms for turn in look.night.turns if turn.resumed_ms is not None}
    downtimes = {vm.id: downtime for vm, downtime in look.stopped_in_night()}
    left_off = []
    for vm in look.record.vms:
        if vm.state not in (VmState.OFF, VmState.SAVED):
            continue
        if (downtime := downtimes.get(vm.id)) is not None:
            was_for_restart = downtime.began_ms <= resumed_ms.get(downtime.node.casefold(), 0)
        else:  # It may have been stopped before the night began.
            is_planned = vm.guid.lower() in look.night.plan.stopped_vms
            was_for_restart = is_planned and look.cluster.nodes[vm.owner].name.casefold() in resumed_ms
        if was_for_restart:
            left_off.append(vm)
    return left_off


def _stopped_vms_run(left_off: list[VirtualMachine]) -> ChecklistItem:
    names = list_names([vm.name for vm in left_off], 3)
    count = len(left_off)
    title = f"{names} {plural(count, 'is', 'are')} still off"
    why_not = (
        f"{names} {plural(count, 'was', 'were')} stopped for a restart, and {plural(count, 'is', 'are')} still off."
    )
    starts = tuple(StartVm(vm.id) for vm in left_off)
    return ChecklistItem(title, ItemState.WARNING, why_not=why_not, offered_steps=starts)


def _storage_is_repaired(look: NightLook) -> ChecklistItem:
    if not look.awaits_repair:
        return _REPAIRED.met()
    if why_not := why_not_healthy(look.cluster):
        return _REPAIRED.unmet(ItemState.AWAITED, why_not)
    return _REPAIRED.awaits_answer(why_repair_is_awaited(look))


def why_repair_is_awaited(look: NightLook) -> str:
    """Return why the pool doesn't count as repaired yet."""
    return why_not_healthy(look.cluster) or "A repair can begin late, so hvgui reads the pool once more."


def _no_update_run(look: NightLook) -> ChecklistItem:
    if running := no_update_run(look.cluster).obstacles:
        return _NO_UPDATE_RUN.unmet(ItemState.AWAITED, running[0].message)
    if look.record.gaps.update_run in (UpdateRun.NONE, UpdateRun.FAILED):
        return _NO_UPDATE_RUN.met()
    return _NO_UPDATE_RUN.unread("It couldn't be read whether Cluster-Aware Updating is running.")


def _fits_window(look: NightLook, name: str) -> ChecklistItem:
    window_end_ms = look.night.plan.window_end_ms
    end_ms = max(look.now_ms, outlook_of(look.night, look.now_ms).end_of(name))
    if end_ms <= window_end_ms:
        return _FITS_WINDOW.met()
    end = clock_time(look.moment, end_ms)
    why_not = f"{name} will be done at about {end}, and the window ends at {clock_time(look.moment, window_end_ms)}."
    return _FITS_WINDOW.unmet(ItemState.WARNING, why_not, f"Done at {end}")


def _own_conditions(look: NightLook, request: DrainNode, *, is_held_back: bool) -> Iterator[ChecklistItem]:
    cluster = look.cluster
    problems = request.check(cluster)
    if is_held_back and blockers(problems):
        # With another node out, the drain's check would only repeat that.
        yield _WAY_IS_CLEAR.later()
        return
    refusals = [problem for problem in objections(request, cluster) if problem.code != "update-run"]
    yield from (_condition_of(problem, ItemState.AWAITED) for problem in refusals)
    if blockers(problems):
        return
    if not refusals:
        yield _WAY_IS_CLEAR.met()
    acceptable = (obstacle for obstacle in obstacles_of(request, cluster) if not obstacle.refuses)
    by_subject = {(problem.subject or problem.code).casefold(): problem for problem in (*acceptable, *problems)}
    yield from (_condition_of(problem, ItemState.WARNING) for problem in by_subject.values())


def _condition_of(problem: Problem, state: ItemState) -> ChecklistItem:
    return ChecklistItem(problem.message, state, why_not=str(problem))


def why_not_in_night(request: Request, look: NightLook | None) -> str:
    """Return why a night doesn't allow a step now, wherever it was asked for. It never holds back a resume."""
    if look is None or not isinstance(request, DrainNode):
        return ""
    name = look.cluster.nodes[request.node].name
    if (obstacle := first_obstacle(_conditions_of_night(look, name))) is None:
        return ""
    return f"Can't drain {name} now in the patch night. {obstacle.why_not} Wait, or end the night."


def night_warnings(request: Request, look: NightLook | None) -> tuple[Remark, ...]:
    """Return what a night adds to the confirmation of a step."""
    if look is None or not isinstance(request, DrainNode | ResumeNode):
        return ()
    name = look.cluster.nodes[request.node].name
    turn = look.night.turn_of(name)
    if isinstance(request, DrainNode):
        sentences = unmet_sentences(list(_conditions_of_night(look, name)))
    elif turn is not None and turn.is_out:
        sentences = unmet_sentences(return_conditions(look, turn))
    else:
        return ()
    return tuple(Remark(Rating.WARNING, text, f"{_CODE} {number}", name) for number, text in enumerate(sentences))
