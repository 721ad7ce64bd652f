"""Stages: groups of requests that each wait for the work of the group before, as in replacing all nodes in turn."""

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
    last_receipt: Receipt | None = None
    """That of the last stage whose requests were accepted."""
    until_ns: int = 0
    """When the next stage begins at the latest."""

    def stopped_by(self, problems: tuple[Problem, ...]) -> Receipt:
        """Return the receipt for an early end."""
        last_command = None if self.last_receipt is None else self.last_receipt.command
        return Receipt(False, problems, command=last_command)
