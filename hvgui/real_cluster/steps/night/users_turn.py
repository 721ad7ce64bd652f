"""Says once when a patch night waits for the user: to drain, to restart or to resume a node."""

from dataclasses import replace

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.message import Message
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.steps.night.night_guidance import Guidance, guidance_of
from hvgui.requests.nodes.pause_and_drain import ResumeNode


class UsersTurns:
    """Goes by the guidance that the night's dialog shows, and judges nothing itself."""

    def __init__(self) -> None:
        self._look: NightLook | None = None
        self._told: set[tuple[object, ...]] = set()

    def due(self, look: NightLook | None) -> Message | None:
        """Return the message if a turn has come. A condition that comes and goes doesn't repeat it."""
        earlier, self._look = self._look, look
        if look is None or look is earlier:
            return None
        # The copy has caches of its own, because the session's thread goes on using the look.
        guidance = guidance_of(replace(look))
        step = guidance.step
        asks_for_restart = guidance.instruction.asks_for_restart
        if step is None or not (asks_for_restart or (step.is_due and not step.why_not)):
            return None
        turn = look.night.turn_of(step.node)
        restarts, idle_drains = (turn.restarts, len(turn.idle_drains_ms)) if turn else (0, 0)
        key = (look.night.plan.time_ms, step.node, type(step.request), asks_for_restart, restarts, idle_drains)
        is_new = key not in self._told
        self._told.add(key)
        # Whoever has just begun the night, or has just connected, is at the window.
        if not is_new or earlier is None:
            return None
        is_back = isinstance(step.request, ResumeNode) and not asks_for_restart and restarts > 0
        return _message(guidance, step.node if is_back else "")


def _message(guidance: Guidance, returned_node: str) -> Message:
    instruction = guidance.instruction
    has_warning = instruction.rating is Rating.WARNING
    subject = instruction.sentence
    if returned_node and not has_warning:
        subject = f"{returned_node} is back. Resume it"
    lines = tuple(filter(None, (instruction.reason, "The patch night waits for you.")))
    return Message(subject, lines, Rating.WARNING if has_warning else Rating.IN_PROGRESS)
