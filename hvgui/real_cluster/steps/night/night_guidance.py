"""What to do next in a patch night: one instruction, its conditions, and the step that may be confirmed."""

from typing import NamedTuple

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import Turn, TurnPhase
from hvgui.cluster.results.watched_night_text import clock_time, updates_phrase
from hvgui.real_cluster.following.night.alarms import why_late
from hvgui.real_cluster.following.night.checklist import ChecklistItem, ItemState, first_obstacle, unmet_sentences
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.restart_checklist import restart_conditions
from hvgui.real_cluster.following.night.return_checklist import CHECK_HYPER_V, return_conditions
from hvgui.real_cluster.steps.night.drain_checklist import drain_conditions, why_repair_is_awaited
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode


class Checklist(NamedTuple):
    """The conditions of one step."""

    heading: str
    conditions: list[ChecklistItem]


class OfferedStep(NamedTuple):
    """The step of the night's one button."""

    node: str
    request: DrainNode | ResumeNode
    why_not: str = ""
    is_due: bool = True
    """A resume is offered all the time, but is only due when nothing is left to wait for."""


class Instruction(NamedTuple):
    """What the administrator should do or wait for."""

    sentence: str
    reason: str = ""
    rating: Rating = Rating.IN_PROGRESS
    asks_for_restart: bool = False


class Guidance(NamedTuple):
    """All that a night in progress shows beside its chart."""

    instruction: Instruction
    of_present: Checklist | None = None
    of_next: Checklist | None = None
    step: OfferedStep | None = None

    @property
    def offered_starts(self) -> tuple[Request, ...]:
        """Return the starts of the VMs that were stopped for a restart, and are still off."""
        conditions = self.of_next.conditions if self.of_next else ()
        return tuple(step for condition in conditions for step in condition.offered_steps)


def guidance_of(look: NightLook) -> Guidance:
    """Return what to do at the last poll."""
    turn = look.night.present
    of_next = drain = None
    if coming := look.night.coming:
        name = coming[0].node
        of_next = Checklist(f"Before {name} is drained", drain_conditions(look, name))
        if (node := look.node(name)) is not None:
            drain = OfferedStep(name, DrainNode(node.id), _why_held_back(of_next.conditions))
    if turn is not None and turn.is_out:
        instruction, of_present = _while_out(look, turn)
        guidance = Guidance(instruction, of_present, of_next, _resume(look, turn))
    elif turn is not None:
        guidance = Guidance(_after_resume(look, turn), None, of_next, drain)
    elif of_next is not None:
        guidance = Guidance(_before_drain(coming[0], of_next.conditions), None, of_next, drain)
    else:
        guidance = Guidance(Instruction("Wait for the storage repair", why_repair_is_awaited(look)))
    if not look.reading.cluster_answers:
        return _without_connection(guidance)
    if turn is not None and (late := why_late(look, turn)):
        instruction = guidance.instruction
        # Lateness must not hide a fault, least of all one that speaks against a restart.
        reason = f"{instruction.reason} {late}" if instruction.rating is Rating.WARNING else late
        return guidance._replace(instruction=instruction._replace(reason=reason, rating=Rating.WARNING))
    return guidance


def _why_held_back(conditions: list[ChecklistItem]) -> str:
    obstacle = first_obstacle(conditions)
    return "" if obstacle is None else obstacle.why_not


def _holding_back(sentence: str, obstacle: ChecklistItem) -> Instruction:
    rating = Rating.WARNING if obstacle.state is ItemState.FAULT else Rating.IN_PROGRESS
    return Instruction(sentence, obstacle.why_not, rating)


def _resume(look: NightLook, turn: Turn) -> OfferedStep | None:
    node = look.node(turn.node)
    if node is None:
        return None
    why_not = "" if node.state is NodeState.PAUSED else f"Can't resume {node.name} because it is {node.state_text}."
    is_due = turn.phase is TurnPhase.CHECKING and not _why_held_back(return_conditions(look, turn))
    return OfferedStep(node.name, ResumeNode(node.id, failback=look.night.plan.moves_back), why_not, is_due)


def _without_connection(guidance: Guidance) -> Guidance:
    """The last known states meet no condition."""
    reason = "hvgui keeps trying, and then finds where the night stands. Restart no node meanwhile."
    step = guidance.step and guidance.step._replace(why_not="Nothing is sent while the cluster doesn't answer.")
    return Guidance(Instruction("The cluster doesn't answer", reason, Rating.WARNING), step=step)


def _before_drain(turn: Turn, conditions: list[ChecklistItem]) -> Instruction:
    if obstacle := _why_held_back(conditions):
        return Instruction(f"Wait before you drain {turn.node}", obstacle)
    if warnings := unmet_sentences(conditions):
        return Instruction(f"Drain {turn.node}", warnings[0], Rating.WARNING)
    if turn.idle_drains_ms:
        return Instruction(f"Drain {turn.node} again", "It was resumed without a restart or an update.")
    return Instruction(f"Drain {turn.node}")


def _while_out(look: NightLook, turn: Turn) -> tuple[Instruction, Checklist]:
    name = turn.node
    to_restart = Checklist(f"Before {name} restarts", restart_conditions(look, turn))
    if turn.phase is TurnPhase.DRAINING:
        return _while_draining(look, turn, unmet_sentences(to_restart.conditions)), to_restart
    conditions = return_conditions(look, turn)
    to_return = Checklist(f"Before {name} returns", [*_was_ready(look, turn), *conditions])
    is_restarting = turn.phase is TurnPhase.RESTARTING
    if look.polled(name).state is not NodeState.PAUSED or (is_restarting and not look.answers(name)):
        return Instruction(f"Wait until {name} is back", _where_it_is(look, turn)), to_return
    is_pending = any(condition.asks_for_restart for condition in conditions)
    if turn.checked_from_ms is not None and not is_pending:
        return _before_resume(turn, conditions), to_return
    if (obstacle := first_obstacle(to_restart.conditions)) is not None:
        return _holding_back(f"Don't restart {name} yet", obstacle), to_restart
    instruction = _for_restart(look, turn, is_pending=is_pending)
    if instruction.asks_for_restart and (warnings := unmet_sentences(to_restart.conditions)):
        return instruction._replace(reason=warnings[0], rating=Rating.WARNING), to_restart
    return instruction, to_return


def _where_it_is(look: NightLook, turn: Turn) -> str:
    if look.polled(turn.node).state is NodeState.PAUSED:
        return f"It has joined the cluster, but its Hyper-V doesn't answer yet. If that lasts: {CHECK_HYPER_V}"
    left_ms = turn.last_left_ms
    return "" if left_ms is None else f"It left the cluster at {clock_time(look.moment, left_ms)}."


def _for_restart(look: NightLook, turn: Turn, *, is_pending: bool) -> Instruction:
    name = turn.node
    if is_pending:
        sentence = f"Restart {name} again" if turn.restarts else f"Restart {name}"
        return Instruction(sentence, "A restart is pending.", asks_for_restart=True)
    if turn.phase is TurnPhase.RESTARTING:
        # It may just have restarted, and its boot is only read a moment later.
        return Instruction(f"{name} is back", f"It isn't known yet whether {name} has restarted.")
    reason = f"It was drained at {clock_time(look.moment, turn.drained_ms or 0)}."
    return Instruction(f"Update and restart {name}", reason, asks_for_restart=True)


def _before_resume(turn: Turn, conditions: list[ChecklistItem]) -> Instruction:
    obstacle = first_obstacle(conditions)
    if obstacle is not None and obstacle.state is ItemState.AWAITED:
        return Instruction(f"Wait before you resume {turn.node}", obstacle.why_not)
    if warnings := unmet_sentences(conditions if obstacle is None else [obstacle]):
        return Instruction(f"Check {turn.node} before you resume it", warnings[0], Rating.WARNING)
    return Instruction(f"Resume {turn.node}", f"It has {updates_phrase(turn)}.")


def _while_draining(look: NightLook, turn: Turn, why_not_restart: tuple[str, ...]) -> Instruction:
    if look.polled(turn.node).drain is DrainState.IN_PROGRESS:
        return Instruction(f"{turn.node} is being drained", "Don't restart it yet.")
    reason = " ".join((*why_not_restart[:1], "Move or shut down what is left, or resume the node."))
    return Instruction(f"{turn.node} is paused, but not drained", reason, Rating.WARNING)


def _was_ready(look: NightLook, turn: Turn) -> list[ChecklistItem]:
    if turn.ready_ms is None:
        return []
    return [ChecklistItem("It was ready to restart", ItemState.MET, clock_time(look.moment, turn.ready_ms))]


def _after_resume(look: NightLook, turn: Turn) -> Instruction:
    if turn.phase is TurnPhase.RETURNING:
        return Instruction(
            f"VMs are moving back to {turn.node}" if look.night.plan.moves_back else f"{turn.node} is back"
        )
    if look.awaits_repair:
        return Instruction("Wait for the storage repair", why_repair_is_awaited(look))
    return Instruction(f"{turn.node} is being read", "That shows its updates, and whether a restart is pending.")
