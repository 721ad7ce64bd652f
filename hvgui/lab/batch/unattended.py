"""Runs a lab without a window: makes requests or carries out a load balancing plan, waits, and saves the lab."""

import sqlite3
from collections.abc import Callable, Collection, Iterator, Sequence
from concurrent.futures import Future
from contextlib import closing, contextmanager
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.files.permissions import create_like
from hvgui.exchange.files.replacing import any_file
from hvgui.lab.file.connection import is_write_failure
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.file.schema import VERSION, check_header
from hvgui.lab.file.temporary_files import DISK_REFUSES, atomic_lab_write, write_failure_reason
from hvgui.lab.file.upgrade import back_up
from hvgui.lab.forecasts.as_submitted import forecast_of_accepted
from hvgui.lab.forecasts.judge import judge_forecast
from hvgui.lab.forecasts.nodes.balancing import request_for_move
from hvgui.lab.messages.errors import LabError, UnwritableLabError
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Receipt
from hvgui.lab.running.session import Session
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.migration.live_migration import CancelMigration

MAX_SECONDS = 30 * 86_400
"""In lab time. Anything that hasn't finished by then is waiting for user action."""
Watcher = Callable[[Cluster], None]
"""Called with the cluster after each turn."""

MoveWatcher = Callable[[int, int, int], None]
"""Called with how many moves have ended, how many there are, and the lab's clock (ns)."""


class UnattendedLab:
    """A lab that is run on the caller's thread, without a window. `cluster` is always up to date."""

    def __init__(self, session: Session) -> None:
        self._session = session
        opening = session.opening()
        self.cluster = Cluster(opening.record)
        self.now_ns = opening.time_ns
        self.ended: dict[TaskId, Task] = {}
        """Tasks that have ended since it was opened."""

    def ask(self, request: Request, undo_step: object = None) -> Receipt:
        """Make a request now, and return its receipt like `Session.submit`. Raises LabError if the simulation fails."""
        return self._await(self._session.submit(request, undo_step))

    def judge(self, requests: Sequence[Request]) -> Brief:
        """Return the judgment on requests that are about to be made. Those that are refused are left out of it."""
        forecast, _ = forecast_of_accepted(self._await(self._session.fork()), requests)
        if forecast.result == "refused":
            return Brief("", Rating.BAD)  # Their receipts say why.
        return judge_forecast(forecast)

    def _await[T](self, answer: Future[T]) -> T:
        while not answer.done():
            if not self._session.work() and not answer.done():
                raise LabError(self._crash_message)
        self._apply_frames()
        return answer.result()

    def wait_for(self, tasks: Collection[TaskId], watch: Watcher) -> bool:
        """Let time pass until these requests have finished. Returns False if they never will. Raises LabError."""
        waiting = list(tasks)

        def have_ended(cluster: Cluster) -> bool:
            # It's asked after every event, so each task is only looked at until it has ended.
            while waiting and waiting[-1] not in cluster.tasks:
                waiting.pop()
            return not waiting

        return self.wait_until(have_ended, watch)

    def wait_until(self, is_done: Callable[[Cluster], bool], watch: Watcher) -> bool:
        """Let time pass up to the first moment at which a condition is met. Returns False if it never will be.

        Raises LabError.
        """
        latest_ns = self.now_ns + MAX_SECONDS * NANOSECONDS
        self._session.set_speed(AS_FAST_AS_POSSIBLE)
        self._session.play_until(latest_ns, is_done)
        has_work = True
        try:
            while has_work:
                has_work = self._session.work()
                self._apply_frames()
                watch(self.cluster)
        finally:
            self._session.pause()
        if is_done(self.cluster):
            return True
        if self.now_ns < latest_ns:
            raise LabError(self._crash_message)
        return False

    @property
    def _crash_message(self) -> str:
        return f"Can't continue {self._session.path} because the simulation has stopped after an error."

    def _apply_frames(self) -> None:
        if self._session.why_lost:
            raise LabError(f"Can't write {self._session.path} because {self._session.why_lost}.")
        for frame in self._session.drain():
            self.now_ns = frame.time_ns
            if frame.opening is not None:
                self.cluster = Cluster(frame.opening.record)
            self.cluster.apply(frame.changes)
            self.ended |= {task.id: task for task in frame.ended_tasks}


@contextmanager
def open_unattended(path: Path) -> Iterator[UnattendedLab]:
    """Open a lab, and save it at the end.

    All changes are made to a copy, which replaces the lab once it is complete. After an error, the lab is unchanged.

    Raises LabError if the lab can't be read or written, or if another program has it open.
    """
    is_older = check_header(path) < VERSION
    with atomic_lab_write(path, any_file) as draft:
        _copy(path, draft)
        session = Session.open(draft)
        session.must_be_kept()
        try:
            if session.is_read_only:
                raise UnwritableLabError(f"Can't write {path} because {DISK_REFUSES}. The lab wasn't changed.")
            yield UnattendedLab(session)
        finally:
            session.close()
        if session.why_lost:
            raise LabError(f"Can't write {path} because {session.why_lost}. The lab wasn't changed.")
        if is_older:
            back_up(path)


def _copy(path: Path, draft: Path) -> None:
    create_like(path, draft)
    with open_for_reading(path) as lab, closing(sqlite3.connect(draft, isolation_level=None)) as copy:
        try:
            lab.backup(copy)
        except sqlite3.Error as error:
            if not is_write_failure(error):
                raise  # the file is damaged
            why = write_failure_reason(error, draft.parent)
            raise UnwritableLabError(f"Can't write {path} because {why}.") from error


class MoveOutcome(msgspec.Struct, frozen=True):
    """The result of one move."""

    move: PlannedMove
    result: str
    """`succeeded`, `failed`, `cancelled`, `refused`, `unfinished`, or `not started` after an unsuccessful round."""
    message: str = ""
    seconds: float | None = None
    blackout_seconds: float | None = None


def apply_balance_plan(lab: UnattendedLab, plan: BalancePlan, watch: MoveWatcher) -> tuple[MoveOutcome, ...]:
    """Make the plan's requests in a lab, and wait until all moves have finished.

    If a move doesn't succeed, its round is the last, because later rounds may depend on it. On KeyboardInterrupt, moves
    in progress are canceled. Raises LabError if the engine fails.
    """
    outcomes: list[MoveOutcome] = []
    for number in range(1, plan.rounds + 1):
        moves = plan.round_of(number)
        if any(outcome.result != TaskState.SUCCEEDED.value for outcome in outcomes):
            outcomes += [MoveOutcome(move, "not started") for move in moves]
        else:
            outcomes += _run_round(lab, moves, lambda ended: watch(ended, len(plan.moves), lab.now_ns), len(outcomes))
    return tuple(outcomes)


def _run_round(
    lab: UnattendedLab, moves: tuple[PlannedMove, ...], on_progress: Callable[[int], None], ended_before: int
) -> list[MoveOutcome]:
    tasks: dict[TaskId, PlannedMove] = {}
    refused: list[MoveOutcome] = []
    for move in moves:
        receipt = lab.ask(request_for_move(move))
        if receipt.accepted and receipt.task is not None:
            tasks[TaskId(receipt.task)] = move
        else:
            why = " ".join(str(problem) for problem in blockers(receipt.problems))
            refused.append(MoveOutcome(move, "refused", why))

    def watch(_: Cluster) -> None:
        on_progress(ended_before + sum(task in lab.ended for task in tasks))

    try:
        lab.wait_for(tasks, watch)
    except KeyboardInterrupt:
        for task in tasks:
            if task not in lab.ended:
                lab.ask(CancelMigration(task))
        raise
    return [*(_outcome(lab, move, lab.ended.get(task)) for task, move in tasks.items()), *refused]


def _outcome(lab: UnattendedLab, move: PlannedMove, task: Task | None) -> MoveOutcome:
    if task is None:
        return MoveOutcome(move, "unfinished", f"The migration of {vm_name(lab.cluster, move.vm)} hasn't finished.")
    result = task.result
    if result is None:
        return MoveOutcome(move, task.state.value, task.message)
    return MoveOutcome(move, task.state.value, task.message, result.duration_seconds, result.blackout_seconds)
