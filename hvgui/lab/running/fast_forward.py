"""The ways in which time passes as fast as possible up to a goal. A lab is in at most one of them: see `Playback`."""

from collections import deque
from concurrent.futures import Future

import msgspec

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.lab.forecasts.stage_end import LONGEST_STAGE_NS, is_stage_over
from hvgui.lab.messages.errors import resolve_future
from hvgui.lab.messages.frames import Receipt
from hvgui.lab.running.present import Present
from hvgui.lab.running.request_handler import RequestHandler
from hvgui.lab.running.undo import refuse
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request


class FastForward(msgspec.Struct, eq=False):
    """Time that passes up to a goal."""

    def advance(self, present: Present) -> bool:
        """Simulate for at most one slice, and return whether the goal has been reached."""
        raise NotImplementedError

    def cancel(self, reason: Problem) -> None:
        """Refuse the requests that wait for the goal, if there are any."""


class ToNextEvent(FastForward):
    """Up to the next event, or to the next second if none is coming."""

    def advance(self, present: Present) -> bool:
        """Simulate for at most one slice, and return whether something has happened."""
        notable_before = present.sink.notable
        target_ns = run.next_notable_ns(present.world)
        if target_ns is None:
            target_ns = (present.now_ns // NANOSECONDS + 1) * NANOSECONDS
        present.advance(target_ns)
        return present.now_ns >= target_ns or present.sink.notable > notable_before


class Skip(FastForward):
    """Up to a given moment."""

    target_ns: int

    def advance(self, present: Present) -> bool:
        """Simulate for at most one slice, and return whether the moment has been reached."""
        present.skip(self.target_ns)
        return present.now_ns >= self.target_ns


class SkipToRehearsal(Skip):
    """Up to a given moment, at which requests are made as one undo step."""

    handler: RequestHandler
    requests: tuple[Request, ...]
    answer: Future[Receipt]

    def advance(self, present: Present) -> bool:
        """Skip, and make the requests as soon as their moment has been reached."""
        has_arrived = super().advance(present)
        if has_arrived:
            self.handler.unsent_receipts[self.answer] = self.handler.make_all(self.requests, undo_step=self)
        return has_arrived

    def cancel(self, reason: Problem) -> None:
        """Refuse the requests."""
        refuse(self.answer, reason)


class Stages(FastForward):
    """Through groups of requests that each wait for the work of the group before, as in replacing all nodes in turn."""

    handler: RequestHandler
    waiting: deque[tuple[Request, ...]]
    answer: Future[Receipt]
    receipt: Receipt = Receipt(True)
    """The receipt of the last stage whose requests were accepted."""
    until_ns: int = 0
    """When the next stage begins at the latest. The first one begins at once."""

    def advance(self, present: Present) -> bool:
        """Wait for the work of a stage, or begin the next. Returns True after the last one, or a refused one."""
        if present.now_ns < self.until_ns and not is_stage_over(present.world):
            present.skip(self.until_ns, lambda: is_stage_over(present.world))
            return False
        if not self.waiting:
            self.handler.unsent_receipts[self.answer] = self.receipt
            return True
        receipt = self.handler.make_all(self.waiting.popleft(), undo_step=self)
        if not receipt.accepted:
            self.handler.unsent_receipts[self.answer] = self._stopped_by(receipt.problems)
            return True
        self.receipt = receipt
        self.until_ns = present.now_ns + LONGEST_STAGE_NS
        present.autosave.commit(present.now_ns)
        return False

    def cancel(self, reason: Problem) -> None:
        """Refuse the stages that haven't begun."""
        resolve_future(self.answer, self._stopped_by((reason,)))

    def _stopped_by(self, problems: tuple[Problem, ...]) -> Receipt:
        return Receipt(False, problems, command=self.receipt.command)
