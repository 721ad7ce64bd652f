"""Tells the tour's changes to the lab from the user's, and deletes the branches that only hold the tour's."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge, Submission
    from hvgui.lab.messages.frames import CommandMark, Timeline
    from hvgui.requests.core.request import Request


class TourChanges(QObject):
    """A command that the tour hasn't claimed is the user's, and is never deleted."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._claimed: dict[int, Request] = {}
        """By identity, because the user can make an equal request."""
        self._requests_by_command: dict[int, Request] = {}
        self._discarded_commands: set[int] = set()
        bridge.request_accepted.connect(self._note_command)
        bridge.timeline_changed.connect(self._delete_branches)

    def claim(self, requests: Iterable[Request]) -> None:
        """Note that these requests are the tour's, before or after they are sent."""
        self._claimed.update((id(request), request) for request in requests)

    def discard_own(self, undone: Iterable[CommandMark]) -> list[CommandMark]:
        """Give up those of the undone commands that are the tour's, and return the user's."""
        of_user = []
        for mark in undone:
            if id(self._requests_by_command.get(mark.number)) in self._claimed:
                self._discarded_commands.add(mark.number)
            else:
                of_user.append(mark)
        return of_user

    def _note_command(self, submission: Submission) -> None:
        if submission.command is not None:
            self._requests_by_command[submission.command] = submission.request

    def _delete_branches(self, timeline: Timeline) -> None:
        """Undone commands only move to a branch when the lab goes on."""
        needed = {timeline.branch, *(branch.parent for branch in timeline.branches)}
        for branch in timeline.branches:
            commands = {mark.number for mark in timeline.commands if mark.branch == branch.id}
            discarded = commands & self._discarded_commands
            if discarded and len(discarded) == branch.commands and branch.id not in needed:
                self._bridge.session.delete_branch(branch.id)
                self._discarded_commands -= discarded  # Their numbers can be given out again.
