"""A press that comes before the draft is checked or judged. It's carried out later, or a hint says why it isn't."""

import enum
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any

from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import PENDING, Brief
from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.dialogs.button_states import ButtonStates
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request

_KEYS_THAT_EDIT_NOTHING = (
    *(Qt.Key.Key_Return, Qt.Key.Key_Enter, Qt.Key.Key_Tab, Qt.Key.Key_Backtab),
    *(Qt.Key.Key_Shift, Qt.Key.Key_Control, Qt.Key.Key_Alt, Qt.Key.Key_Meta),
)


@dataclass(frozen=True)
class PressedAction:
    """What a button does with a draft."""

    run: Callable[[], None]
    why_not: Callable[[], str]
    """Returns why it can't be done with the checked draft, or an empty string."""
    needs_green: bool
    """If not, it only waits for the checks, because it harms nothing, or is meant to."""


class _Stage(enum.Enum):
    NO_PRESS = enum.auto()
    AWAITS_CHECK = enum.auto()
    """The press is for what is in the form, whose requests aren't known yet."""
    AWAITS_ANSWER = enum.auto()
    HELD_BACK = enum.auto()
    """The answer has come, and needs another press."""
    OVERTAKEN = enum.auto()
    """The draft is no longer the one that the press was for."""


class EarlyPress(QObject):
    """Keeps a press until the job's answer is whole. It only starts the draft that it was meant for."""

    overtaken = Signal()

    def __init__(self, job: Job[Any], parent: QObject) -> None:
        super().__init__(parent)
        self._job = job
        self._stage = _Stage.NO_PRESS
        self._action: PressedAction | None = None
        self._pressed_for: tuple[Request, ...] = ()
        self._why_held_back = ""

    @property
    def is_waiting(self) -> bool:
        """Whether a press may still be carried out."""
        return self._stage in (_Stage.AWAITS_CHECK, _Stage.AWAITS_ANSWER)

    def press(self, action: PressedAction, inputs: Iterable[QWidget]) -> None:
        """Carry out the action, or keep it for later. `inputs`: the widgets in which the draft can be edited."""
        job = self._job
        self._action = action
        self._pressed_for = job.draft.requests
        if job.draft.is_checking:
            self._stage = _Stage.AWAITS_CHECK
            # A draft that is being checked doesn't tell whether another edit has followed.
            for widget in inputs:
                widget.installEventFilter(self)
        elif action.needs_green and job.forecast.is_coming:
            self._stage = _Stage.AWAITS_ANSWER
        else:
            self._stage = _Stage.NO_PRESS
            action.run()

    def hold_back(self, why: str) -> None:
        """Say why a press hasn't started the present draft, for as long as that stays."""
        self._stage = _Stage.HELD_BACK
        self._pressed_for = self._job.draft.requests
        self._why_held_back = why

    def follow(self, answer: Callable[[], Brief]) -> None:
        """Carry out the press or hold it back, once the job is far enough."""
        job = self._job
        if job.phase is not JobPhase.DRAFTING:
            self._stage = _Stage.NO_PRESS
        elif self.is_waiting and job.why_frozen():
            self.hold_back(job.why_frozen())
        elif not job.draft.is_checking:
            self._follow_requests()
            if self._stage is _Stage.AWAITS_ANSWER and self._action is not None:
                self._decide(self._action, answer)

    def _follow_requests(self) -> None:
        requests = self._job.draft.requests
        if self._stage is _Stage.AWAITS_CHECK:
            self._stage = _Stage.AWAITS_ANSWER
        elif requests != self._pressed_for and self._stage is _Stage.AWAITS_ANSWER:
            self._stage = _Stage.OVERTAKEN
        elif requests != self._pressed_for and self._stage is _Stage.HELD_BACK:
            self._stage = _Stage.NO_PRESS
        self._pressed_for = requests

    def _decide(self, action: PressedAction, answer: Callable[[], Brief]) -> None:
        if why_not := action.why_not():
            self.hold_back(why_not)
            return
        if action.needs_green:
            if self._job.forecast.is_coming or (brief := answer()).code == PENDING:
                return
            if brief.rating is not Rating.GOOD:
                self.hold_back(tr("Read the answer, and press again."))
                return
        self._stage = _Stage.NO_PRESS
        action.run()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Give up a press that waits for the checks, if the user goes on editing."""
        del watched
        if self._stage is _Stage.AWAITS_CHECK and _may_edit(event):
            self._stage = _Stage.OVERTAKEN
            self.overtaken.emit()
        return False

    def with_hint(self, states: ButtonStates) -> ButtonStates:
        """Return the buttons with what has become of the press."""
        if self._stage is _Stage.NO_PRESS:
            return states
        if self.is_waiting:
            return replace(states, hint=tr("Checking... It starts if nothing speaks against it."))
        why = "" if self._job.draft.is_checking else self._job.why_not_send()
        if self._stage is _Stage.OVERTAKEN:
            why = why or tr("The job has changed, so press again.")
        return replace(states, hint=tr("Not started. {why}", why=why or self._why_held_back))


def _may_edit(event: QEvent) -> bool:
    if isinstance(event, QKeyEvent):
        return event.type() is QEvent.Type.KeyPress and event.key() not in _KEYS_THAT_EDIT_NOTHING
    return event.type() in (QEvent.Type.MouseButtonPress, QEvent.Type.Wheel)
