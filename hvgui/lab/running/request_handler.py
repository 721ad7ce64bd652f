"""Checks and makes the requests of an open lab. A request is only answered when it has been saved."""

from collections.abc import Callable, Sequence
from concurrent.futures import Future

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.engine import run
from hvgui.engine.state.world import Silent
from hvgui.lab.messages.errors import IN_THE_PAST, NOT_KEPT, STOPPED, resolve_future
from hvgui.lab.messages.frames import Receipt
from hvgui.lab.running.present import Present
from hvgui.lab.running.publisher import Publisher
from hvgui.lab.running.undo import UndoHistory, refuse
from hvgui.requests.core.problems import Problem, blockers, is_refused
from hvgui.requests.core.request import Request


class RequestHandler:
    """Makes requests, and holds their receipts until the turn ends. Only the simulation's thread may use it."""

    def __init__(self, present: Present, past: UndoHistory, publisher: Publisher) -> None:
        self._present = present
        self._autosave = present.autosave
        self._past = past
        self._publisher = publisher
        self.unsent_receipts: dict[Future[Receipt], Receipt] = {}
        self.has_new_request = False
        """Whether a request was accepted in this turn. Its answer, and more requests, come before storing moments."""
        self.undo_step: object = None
        """The undo step of the last accepted request, unless another state has been shown since."""

    def admits(self, answer: Future[Receipt]) -> bool:
        """Return whether the lab takes requests. Otherwise answer with the reason."""
        problem = self._present.why_unchangeable()
        if problem is None and self._past.viewed_world is not None:
            problem = IN_THE_PAST
        if problem is not None:
            refuse(answer, problem)
        return problem is None

    def answer_with(self, answer: Future[Receipt], make: Callable[[], Receipt]) -> bool:
        """Call `make`, and keep its receipt for `send_receipts`. Returns whether it was accepted."""
        # This is the answer if the request crashes the engine.
        self.unsent_receipts[answer] = Receipt(False, (STOPPED,))
        receipt = self.unsent_receipts[answer] = make()
        return receipt.accepted

    def make(self, request: Request, undo_step: object) -> Receipt:
        """Check and make one request, and add it to the lab file and the timeline."""
        present = self._present
        world = present.world
        present.settle()
        refusals = blockers(request.check(world.cluster))
        title = request.title(world.cluster)
        if is_refused(refusals):
            return self._refusal(title, refusals)
        self._past.part_from_undone()
        present.asked_ns = world.now_ns
        self.has_new_request = True
        joins_step = undo_step is not None and undo_step is self.undo_step
        self.undo_step = undo_step
        world_before = self._autosave.fork_for_undo(world, joins=joins_step)
        is_slice_over = present.begin_slice()
        outcome = run.apply(world, request, present.sink, is_slice_over)
        command_number = self._autosave.command(world.now_ns, request, title, joins=joins_step, before=world_before)
        self._past.asked(command_number, world.now_ns, request, title, joins=joins_step)
        present.settle(is_slice_over)
        is_still_running = outcome.task in world.cluster.tasks or outcome.operation is not None
        needs_time = is_still_running or request.acts_over_time
        return Receipt(True, outcome.problems, outcome.task, command_number, needs_time, outcome.operation)

    def make_all(self, requests: Sequence[Request], undo_step: object) -> Receipt:
        """Make all of the requests, or none if any would be refused."""
        self._present.settle()
        # They're tried on a fork, because each one is checked against what those before it have done.
        trial = self._present.world.fork()
        for request in requests:
            title = request.title(trial.cluster)
            outcome = run.apply(trial, request, Silent())
            if not outcome.accepted:
                return self._refusal(title, outcome.problems)
            run.advance_to(trial, trial.now_ns, Silent())
        receipts = [self.make(request, undo_step) for request in requests]
        problems = dict.fromkeys(problem for receipt in receipts for problem in receipt.problems)
        return replace(receipts[-1], problems=tuple(problems))

    def _refusal(self, title: str, refusals: tuple[Problem, ...]) -> Receipt:
        # The world isn't told, because it would record the refusal as an event that no replay could repeat.
        self._publisher.send_event("request-refused", f"Refused: {title}. {refusals[0]}", Level.WARNING)
        return Receipt(False, refusals)

    def send_receipts(self) -> None:
        """Save the requests of this turn, and only then answer them."""
        if not self.unsent_receipts:
            return
        is_saved = True
        if any(receipt.accepted for receipt in self.unsent_receipts.values()):
            is_saved = self._autosave.commit(self._present.now_ns) and self._autosave.is_lasting
        for answer, receipt in self.unsent_receipts.items():
            if receipt.accepted and not is_saved:
                resolve_future(answer, replace(receipt, command=None, problems=(*receipt.problems, NOT_KEPT)))
            else:
                resolve_future(answer, receipt)
        self.unsent_receipts.clear()

    def discard_unsaved(self) -> None:
        """After a crash, take the requests that haven't been saved out of the lab file, and refuse them."""
        self._autosave.forget_batch()
        for answer in self.unsent_receipts:
            refuse(answer, STOPPED)
        self.unsent_receipts.clear()
