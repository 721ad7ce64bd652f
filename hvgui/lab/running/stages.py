"""The state of groups of requests that wait for each other, such as those that replace all nodes."""

from __future__ import annotations

from collections import deque
from concurrent.futures import Future

import msgspec

from hvgui.lab.messages.frames import Receipt
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request


class StagesInProgress(msgspec.Struct, eq=False):
    """Groups of requests that are being made one after the other. The object is also their shared undo step."""

    waiting: deque[tuple[Request, ...]]
    answer: Future[Receipt]
    made: Receipt | None = None
    """The receipt of the last stage that was made."""
    until_ns: int = 0
    """When the next stage begins at the latest."""

    def stopped_by(self, problems: tuple[Problem, ...]) -> Receipt:
        """Return the receipt for an early end."""
        last_command = None if self.made is None else self.made.command
        return Receipt(False, problems, command=last_command)
