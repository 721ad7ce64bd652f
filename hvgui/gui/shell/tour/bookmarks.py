"""Remembers where in the lab's history each step of a chapter began, and returns there with the lab's undo."""

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.gui.model.bridge import why_refused
from hvgui.lab.messages.errors import NOTHING_TO_UNDO

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import CommandMark, Receipt


class StepBookmarks(QObject):
    """A bookmark is the number of the last command before a step. All chapters share that of their first step."""

    returned = Signal(str)
    """Emitted when the window shows the lab at the bookmark, or else with the reason why it doesn't."""
    undone = Signal(object)
    """Emitted before `returned`, with the commands that were undone on the way."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._commands: list[int] = []
        self._answer: Future[Receipt] | None = None
        self._resumes_clock = False
        self._undone_before: set[int] = set()

    @property
    def last_step(self) -> int:
        """The number of the last step that has a bookmark."""
        return max(0, len(self._commands) - 1)

    @property
    def last_command(self) -> int:
        """The number of the last command that led to the present, or 0."""
        return max((mark.number for mark in self._bridge.commands_in_effect()), default=0)

    @property
    def is_returning(self) -> bool:
        """Whether an undo is in progress."""
        return self._answer is not None

    def mark(self, step_number: int) -> None:
        """Note that a step begins now, unless it has a bookmark."""
        if step_number == len(self._commands):
            self._commands.append(self.last_command)

    def forget(self) -> None:
        """Take the lab as it is now for the next chapter's beginning."""
        self._commands.clear()

    def return_to(self, step_number: int) -> None:
        """Undo all that was done since a step began."""
        if not self.is_returning:
            self._undone_before = {mark.number for mark in self._list_undone()}
        self.mark(step_number)
        del self._commands[step_number + 1 :]
        # Undo pauses the clock, so a second one in a row can't tell whether it was running.
        self._resumes_clock |= self._bridge.pace.playing
        self._answer = self._bridge.session.undo(after_command=self._commands[step_number])
        self._bridge.follow(self._answer, self._wait_for_frame)

    def _list_undone(self) -> list[CommandMark]:
        timeline = self._bridge.timeline
        if timeline is None:
            return []
        return [mark for mark in timeline.commands if mark.undone]

    def _wait_for_frame(self, answer: Future[Receipt]) -> None:
        """The answer may have overtaken the frame with the restored lab. The bridge's next tick has both."""
        self._bridge.follow(answer, self._arrive)

    def _arrive(self, answer: Future[Receipt]) -> None:
        if answer is not self._answer:
            return
        self._answer = None
        self.undone.emit([mark for mark in self._list_undone() if mark.number not in self._undone_before])
        if self._resumes_clock:
            self._resumes_clock = False
            self._bridge.session.play()
        self.returned.emit(_why_not_undone(answer))


def _why_not_undone(answer: Future[Receipt]) -> str:
    """Return why an undo has failed. It hasn't if the lab was at the bookmark already."""
    has_receipt = not answer.cancelled() and answer.exception() is None
    if has_receipt and NOTHING_TO_UNDO in answer.result().problems:
        return ""
    return " ".join(why_refused(answer))
