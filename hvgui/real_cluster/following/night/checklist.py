"""The rows of a night's checklists: what should hold before a step, and whether it does. Unread is never met."""

import enum
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.runbook.core.guard import Obstacle, WayPast
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.requests.core.request import Request

BEING_READ = "Being read"
NOT_READ = "Not read"
RUN_COMMAND = "Click Copy PowerShell, and run that command."
_MAX_REASONS = 3


class ItemState(enum.Enum):
    """Whether an item holds."""

    MET = enum.auto()
    AWAITED = enum.auto()
    """The item holds its step back, in the usual course of a night."""
    FAULT = enum.auto()
    """The item holds its step back until somebody repairs something."""
    WARNING = enum.auto()
    UNREAD = enum.auto()
    LATER = enum.auto()
    """The item can't be judged before an earlier one is met."""

    @property
    def holds_back(self) -> bool:
        """Return whether hvgui advises against the step."""
        return self in (ItemState.AWAITED, ItemState.FAULT)


class ChecklistItem(NamedTuple):
    """One thing that should hold before a step of the night."""

    title: str
    """What is the case, so an item that isn't met never reads as if it were."""
    state: ItemState
    detail: str = ""
    """A word or two: a time, or what it waits for."""
    why_not: str = ""
    """Sentences, unless it's met."""
    command: Request | None = None
    """What the administrator has to run for it."""
    asks_for_restart: bool = False
    offered_steps: tuple[Request, ...] = ()
    """The real steps that would meet it."""

    @property
    def is_met(self) -> bool:
        """Return whether the item is known to hold."""
        return self.state is ItemState.MET


class ItemTitles(NamedTuple):
    """How an item is called if it holds, if it doesn't, and while that isn't known."""

    if_met: str
    if_unmet: str
    if_open: str

    def met(self, detail: str = "") -> ChecklistItem:
        """Return the item as one that holds."""
        return ChecklistItem(self.if_met, ItemState.MET, detail)

    def unmet(self, state: ItemState, why_not: str, detail: str = "") -> ChecklistItem:
        """Return the item as one that is known not to hold."""
        return ChecklistItem(self.if_unmet, state, detail, why_not)

    def awaits_answer(self, why_not: str, detail: str = BEING_READ) -> ChecklistItem:
        """Return the item as one that holds its step back until it's known."""
        return ChecklistItem(self.if_open, ItemState.AWAITED, detail, why_not)

    def unread(self, why_not: str) -> ChecklistItem:
        """Return the item as one that may never be known, and so only warns."""
        return ChecklistItem(self.if_open, ItemState.UNREAD, NOT_READ, why_not)

    def later(self, why_not: str = "") -> ChecklistItem:
        """Return the item as one whose turn hasn't come."""
        return ChecklistItem(self.if_open, ItemState.LATER, why_not=why_not)

    def judged_by(self, obstacles: Sequence[Obstacle]) -> ChecklistItem:
        """Return the item as the obstacles of its guards have it. A night can't accept any, so those only warn."""
        if not obstacles:
            return self.met()
        refusing = [obstacle for obstacle in obstacles if obstacle.refuses]
        if not refusing:
            state = ItemState.WARNING
        elif all(obstacle.way_past is WayPast.WAITING for obstacle in refusing):
            state = ItemState.AWAITED
        else:
            state = ItemState.FAULT
        first, *others = refusing or obstacles
        sentences = [obstacle.message for obstacle in (first, *others)][:_MAX_REASONS]
        if len(others) >= _MAX_REASONS:
            sentences.append(f"There are {len(others) + 1:,} such findings in all.")
        # What can only be accepted in a confirmation needs no remedy here.
        if first.way_past is not WayPast.CHECK_BOX:
            sentences.append(first.remedy)
        return self.unmet(state, " ".join(sentences))


_OTHERS_ARE_UP = ItemTitles("All other nodes are up", "Another node is out", "Whether all other nodes are up")


def others_are_up(look: NightLook, name: str) -> ChecklistItem:
    """Return the item that no other node is out, whoever has taken it out."""
    if not look.reading.cluster_answers:
        return _OTHERS_ARE_UP.awaits_answer("The cluster doesn't answer.", "No answer")
    others = [node.name for node in look.reading.nodes if node.name.casefold() != name.casefold()]
    out = [other for other in others if look.polled(other).state is not NodeState.UP or not look.answers(other)]
    if not out:
        return _OTHERS_ARE_UP.met()
    clause = plural(len(out), "is paused, down or doesn't answer", "are paused, down or don't answer")
    return _OTHERS_ARE_UP.unmet(ItemState.AWAITED, f"{list_names(out)} {clause}.", list_names(out, 2))


def is_no_member(name: str, state: ItemState) -> ChecklistItem:
    """Return the only item of a node that was evicted."""
    return ChecklistItem("It has left the cluster", state, why_not=f"{name} is no longer a node of the cluster.")


def first_obstacle(items: Iterable[ChecklistItem]) -> ChecklistItem | None:
    """Return the item that holds a step back. A fault comes first, because waiting won't end it."""
    obstacles = (item for item in items if item.state.holds_back)
    return min(obstacles, key=lambda item: item.state is not ItemState.FAULT, default=None)


def unmet_sentences(items: Iterable[ChecklistItem]) -> tuple[str, ...]:
    """Return why items aren't met, each reason once. Those that only follow from another one are left out."""
    judged = (item for item in items if item.state is not ItemState.LATER)
    return tuple(dict.fromkeys(item.why_not for item in judged if item.why_not))
