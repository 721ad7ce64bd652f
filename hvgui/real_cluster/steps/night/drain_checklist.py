"""What a patch night adds to the gate's checks of a drain or a resume, and the conditions that it shows for a drain."""

from collections.abc import Iterator

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night_text import clock_time, state_clause
from hvgui.cluster.results.watched_night_times import outlook_of
from hvgui.exchange.runbook.guards.drain_guards import no_update_run
from hvgui.exchange.runbook.steps.request_steps import obstacles_of
from hvgui.real_cluster.following.night.checklist import (
    ChecklistItem,
    ItemState,
    others_are_up,
    return_conditions,
    unmet_sentences,
)
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.repair_watch import why_not_healthy
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode

_CODE = "patch-night"


def drain_conditions(look: NightLook, name: str) -> list[ChecklistItem]:
    """Return what should hold before a node is drained: the night's conditions, and the drain's own."""
    of_night = list(_conditions_of_night(look, name))
    node = look.node(name)
    if node is None:
        return [ChecklistItem(f"{name} is a node", ItemState.AWAITED, why_not=f"{name} has left the cluster.")]
    is_held_back = any(condition.state is ItemState.AWAITED for condition in of_night)
    return [*of_night, *_own_conditions(look, DrainNode(node.id), is_held_back=is_held_back)]


def _conditions_of_night(look: NightLook, name: str) -> Iterator[ChecklistItem]:
    others = others_are_up(look, name)
    yield others
    before = next((turn for turn in look.night.turns if turn.is_in_progress and turn.node != name), None)
    if before is not None and others.is_met:
        why_not = f"{state_clause(before)}, but isn't done."
        yield ChecklistItem(f"{before.node} is done", ItemState.AWAITED, why_not=why_not)
    if look.record.pool.exists:
        yield _storage_is_repaired(look)
    yield _no_update_run(look)
    yield _fits_window(look, name)


def _storage_is_repaired(look: NightLook) -> ChecklistItem:
    title = "Storage is repaired"
    if not look.awaits_repair:
        return ChecklistItem(title, ItemState.MET)
    return ChecklistItem(title, ItemState.AWAITED, why_not=why_repair_is_awaited(look))


def why_repair_is_awaited(look: NightLook) -> str:
    """Return why the pool doesn't count as repaired yet."""
    return why_not_healthy(look.cluster) or "A repair can begin late, so hvgui reads the pool once more."


def _no_update_run(look: NightLook) -> ChecklistItem:
    title = "Cluster-Aware Updating isn't running"
    if running := no_update_run(look.cluster).obstacles:
        return ChecklistItem(title, ItemState.AWAITED, why_not=running[0].message)
    if look.record.gaps.update_run in (UpdateRun.NONE, UpdateRun.FAILED):
        return ChecklistItem(title, ItemState.MET)
    why_not = "It couldn't be read whether Cluster-Aware Updating is running."
    return ChecklistItem(title, ItemState.UNREAD, "Not read", why_not)


def _fits_window(look: NightLook, name: str) -> ChecklistItem:
    title = "It fits into the window"
    window_end_ms = look.night.plan.window_end_ms
    end_ms = max(look.now_ms, outlook_of(look.night, look.now_ms).end_of(name))
    if end_ms <= window_end_ms:
        return ChecklistItem(title, ItemState.MET)
    end = clock_time(look.moment, end_ms)
    why_not = f"{name} will be done at about {end}, and the window ends at {clock_time(look.moment, window_end_ms)}."
    return ChecklistItem(title, ItemState.WARNING, f"Done at {end}", why_not)


def _own_conditions(look: NightLook, request: DrainNode, *, is_held_back: bool) -> Iterator[ChecklistItem]:
    cluster = look.cluster
    problems = request.check(cluster)
    title = "No backup, move or fault is in the way"
    if is_held_back and blockers(problems):
        # With another node out, the drain's check would only repeat that.
        yield ChecklistItem(title, ItemState.LATER)
        return
    refusals = [problem for problem in objections(request, cluster) if problem.code != "update-run"]
    yield from (_condition_of(problem, ItemState.AWAITED) for problem in refusals)
    if blockers(problems):
        return
    if not refusals:
        yield ChecklistItem(title, ItemState.MET)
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
    for condition in _conditions_of_night(look, name):
        if condition.state is ItemState.AWAITED:
            return f"Can't drain {name} now in the patch night. {condition.why_not} Wait, or end the night."
    return ""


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
