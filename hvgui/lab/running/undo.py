"""Undo and redo, branches and viewing the past: restores other moments of an open lab.

Every move in time works the same way. The journal says which saved state and commands lead to the target, and a
background process replays them. The loop handles no messages in the meantime. It then replaces its own world with the
result, or keeps both if the past is only being viewed. A moment that another version of hvgui simulated and
didn't store may come out differently, and the user is then told so.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import format_clock
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.file import branches
from hvgui.lab.file.branches import NO_LIMIT, PathMoment
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.metric_history import PackedMetrics, Table
from hvgui.lab.file.reading import (
    RestorePoint,
    as_lab_errors,
    earlier_events,
    finished_tasks,
    last_events,
    restore_point_at,
)
from hvgui.lab.file.recalculation import RestoredMoment, restored_moment
from hvgui.lab.messages.errors import (
    BRANCH_IN_USE,
    CANCELLED,
    HAS_BRANCHES,
    IN_THE_PAST,
    NAME_TAKEN,
    NO_NAME,
    NOT_IN_THE_PAST,
    NOTHING_KEPT,
    NOTHING_TO_REDO,
    NOTHING_TO_UNDO,
    READ_ONLY,
    STOPPED,
    TOO_DEEP,
    LabError,
    RestoreCanceledError,
    calculated_anew,
    cannot_restore,
    fail_future,
    no_such_branch,
    resolve_future,
)
from hvgui.lab.messages.frames import BranchComparison, Opening, Receipt, Timeline
from hvgui.lab.past.branch_comparison import (
    begin_comparison,
    branch_exists,
    check_branch,
    comparison_moment,
    complete_comparison,
    packed_up_to,
)
from hvgui.lab.past.timeline import TimelineRecorder, branch_marks
from hvgui.lab.workers.progress import RemoteCalculation
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.lab.replay.advice import ReplayQuestion
    from hvgui.lab.replay.script import ReplaySource
    from hvgui.lab.running.engine_loop import EngineLoop

_T = TypeVar("_T")
Carrier = Callable[
    [Callable[[RestorePoint, Path], RestoredMoment], RestorePoint, Path], RemoteCalculation[RestoredMoment]
]
"""Restores a moment elsewhere, by calling the function with the arguments that follow it."""

_log = logging.getLogger(__name__)


def restore_now(function: Callable[[RestorePoint, Path], _T], kept: RestorePoint, path: Path) -> RemoteCalculation[_T]:
    """Restore another moment while the caller waits."""
    done: Future[_T] = Future()
    try:
        done.set_result(function(kept, path))
    except LabError as error:
        done.set_exception(error)
    return RemoteCalculation(done)


class _Restore(msgspec.Struct, frozen=True):
    """Another moment that is being restored."""

    kept: RestorePoint
    carried: RemoteCalculation[RestoredMoment]
    land: Callable[[_Arrival], None]
    fail: Callable[[LabError], None]


class _Arrival(msgspec.Struct, frozen=True):
    """Another moment that has been restored."""

    world: World
    is_older: bool
    """Whether it comes from a state that another version of hvgui saved."""
    difference: str
    """See `RestoredMoment`."""


class UndoHistory:
    """The history of an open lab. Only the simulation's thread may use it."""

    def __init__(self, loop: EngineLoop, carrier: Carrier, wake: Callable[[], None]) -> None:
        self._loop = loop
        self._carrier = carrier
        self._wake = wake
        self._restore_in_progress: _Restore | None = None
        self._chronicle = TimelineRecorder()
        self.past: World | None = None
        """The past world that is being viewed. The loop's own world is the present."""
        self._looking: PathMoment | None = None
        self._difference = ""
        """How the past world differs from the stored history. See `RestoredMoment`."""
        self._is_news = False

    @property
    def is_under_way(self) -> bool:
        """Return whether another moment is being restored."""
        return self._restore_in_progress is not None

    @property
    def fraction(self) -> float | None:
        """Return the progress of restoring another moment, 0..1. None: unknown. Any thread may call it."""
        restoring = self._restore_in_progress
        return None if restoring is None else restoring.carried.fraction()

    def cancel(self) -> None:
        """Cancel restoring another moment. Any thread may call it."""
        restoring = self._restore_in_progress
        if restoring is not None:
            restoring.carried.cancel()

    def begin(self) -> None:
        """Read the history for the first time."""
        self._read()

    def asked(self, number: int | None, time_ns: int, request: Request, title: str, *, joins: bool = False) -> None:
        """Add a new request to the history."""
        if number is not None:
            self._chronicle.add(number, time_ns, title, str(request.__struct_config__.tag), joins=joins)
            self._is_news = True

    def stands(self) -> None:
        """Update the timeline, because time has stopped."""
        self._is_news = True

    def news(self) -> Timeline | None:
        """Return the timeline if it has changed since the last call."""
        if not self._is_news:
            return None
        self._is_news = False
        timeline = self._chronicle.timeline(self._loop.world.now_ns, self._looking)
        return timeline if self.past is None else replace(timeline, calculated_anew=self._difference)

    def part_from_undone(self) -> None:
        """Move undone requests to a new branch, because something new happens."""
        lab = self._lab
        if lab is None or not lab.undone:
            return
        world = self._loop.world
        self._loop.autosave.record(lambda file: file.part(world.last_event))
        self._settle_down(world)

    # Requests from the user

    def ask(self, step: Callable[[Future[_T]], None], answer: Future[_T]) -> None:
        """Do one of the steps below, and answer with the reason if it fails."""
        try:
            with as_lab_errors(self._loop.autosave.path):
                step(answer)
        except LabError as error:
            fail_future(answer, error)

    def undo(self, answer: Future[Receipt]) -> None:
        """See Session.undo."""
        self._step(answer, back=True)

    def redo(self, answer: Future[Receipt]) -> None:
        """See Session.redo."""
        self._step(answer, back=False)

    def _step(self, answer: Future[Receipt], *, back: bool) -> None:
        lab = self._changeable(answer)
        if lab is None:
            return
        if self.past is not None:
            send_receipt(answer, Receipt(False, (IN_THE_PAST,)))
            return
        line = branches.branch_path(lab.connection, lab.branch)
        below, above = branches.neighbor_commands(lab.connection, line, lab.undone or NO_LIMIT)
        if back:
            undone = None if below is None else branches.first_of_step(lab.connection, below)
        elif lab.undone and above is not None:
            last = branches.last_of_step(lab.connection, line, above)
            undone = branches.neighbor_commands(lab.connection, line, last + 1)[1] or 0
        else:
            undone = None
        if undone is None:
            send_receipt(answer, Receipt(False, (NOTHING_TO_UNDO if back else NOTHING_TO_REDO,)))
            return
        place = branches.before_command(lab.connection, line, undone) if undone else _end(lab, lab.branch)
        self._leave_present()
        land = partial(self._land, write=lambda file: file.set_undone(undone), answer=answer)
        self._travel(place, land, partial(_refuse, answer))

    def look_at(self, time_ns: int, branch: int | None, answer: Future[None], *, command: int | None = None) -> None:
        """See Session.look_at."""
        lab = self._lab
        if lab is None or self._loop.has_crashed:
            fail_future(answer, LabError(str(STOPPED if self._loop.has_crashed else NOTHING_KEPT)))
            return
        if branch is not None and not branch_exists(lab, branch):
            fail_future(answer, LabError(str(no_such_branch(branch))))
            return
        branch = lab.branch if branch is None else branch
        if command is not None and not branches.has_command(lab.connection, branch, command):
            fail_future(answer, LabError(f"Command {command} isn't in the history of this branch."))
            return
        self._leave_present()
        place = self._place_at(lab, time_ns, branch) if command is None else self._place_after(lab, command, branch)
        if place is None:
            self.return_to_present(answer)
            return
        self._travel(place, partial(self._land_in_past, place=place, answer=answer), partial(fail_future, answer))

    def return_to_present(self, answer: Future[None]) -> None:
        """See Session.return_to_present."""
        if self.past is not None:
            self.past = self._looking = None
            self._show(self._loop.world)
        resolve_future(answer, None)

    def go_on_from_here(self, name: str, answer: Future[Receipt]) -> None:
        """See Session.go_on_from_here."""
        lab, past, place = self._changeable(answer), self.past, self._looking
        if lab is None:
            return
        if past is None or place is None:
            send_receipt(answer, Receipt(False, (NOT_IN_THE_PAST,)))
            return
        line = branches.clip_path(
            branches.branch_path(lab.connection, place.branch), last_command=place.last_command, until_ns=place.time_ns
        )
        if len(line) >= branches.MAX_ANCESTORS or len(branch_marks(lab)) >= branches.MAX_BRANCHES:
            send_receipt(answer, Receipt(False, (TOO_DEEP,)))
            return
        wanted = name.strip() or f"from {format_clock(place.time_ns)}"
        is_noted = self._loop.autosave.record(
            lambda file: file.add_branch(
                parent=line[0].branch, parent_command=place.last_command, start_ns=place.time_ns, name=wanted
            )
        )
        if not is_noted:
            send_receipt(answer, Receipt(False, (NOTHING_KEPT,)))
            return
        self._settle_down(past)
        self._show(past)
        send_receipt(answer, Receipt(True, calculated_anew(self._difference)))

    def switch_to(self, branch: int, answer: Future[Receipt]) -> None:
        """See Session.switch_to."""
        lab = self._changeable(answer)
        if lab is None:
            return
        if not branch_exists(lab, branch):
            send_receipt(answer, Receipt(False, (no_such_branch(branch),)))
            return
        if branch == lab.branch:
            self.return_to_present(Future())
            send_receipt(answer, Receipt(True))
            return
        place = branches.present_of(lab.connection, branch)
        self._leave_present()
        land = partial(self._land, write=lambda file: file.live(branch), answer=answer)
        self._travel(place, land, partial(_refuse, answer))

    def rename_branch(self, branch: int, name: str, answer: Future[Receipt]) -> None:
        """See Session.rename_branch."""
        lab, name = self._changeable(answer), name.strip()[: branches.MAX_NAME]
        if lab is None:
            return
        problem: Problem | None = None
        if not branch_exists(lab, branch):
            problem = no_such_branch(branch)
        elif not name:
            problem = NO_NAME
        elif branches.unique_branch_name(lab.connection, name, but=branch) != name:
            problem = NAME_TAKEN
        self._rearrange(answer, problem, lambda file: file.rename_branch(branch, name))

    def delete_branch(self, branch: int, answer: Future[Receipt]) -> None:
        """See Session.delete_branch."""
        lab = self._changeable(answer)
        if lab is None:
            return
        problem: Problem | None = None
        if not branch_exists(lab, branch):
            problem = no_such_branch(branch)
        elif branch == lab.branch or (self._looking is not None and self._looking.branch == branch):
            problem = BRANCH_IN_USE
        elif branches.has_child_branches(lab.connection, branch):
            problem = HAS_BRANCHES
        self._rearrange(answer, problem, lambda file: file.delete_branch(branch))

    def compare(self, asked: tuple[int, int | None, int, int | None], answer: Future[BranchComparison]) -> None:
        """See Session.compare; `asked`: a branch and a moment, twice."""
        lab = self._lab
        if lab is None:
            fail_future(answer, LabError(str(NOTHING_KEPT)))
            return
        self._leave_present(pause=False)
        first, second = (comparison_moment(lab, *side) for side in (asked[:2], asked[2:]))
        path = self._loop.autosave.path
        worlds = [
            self._carrier(restored_moment, restore_point_at(lab.connection, side), path).future
            for side in (first, second)
        ]
        complete_comparison(begin_comparison(lab, first, second), worlds, answer)

    def figures(
        self,
        from_ns: int,
        to_ns: int,
        branch: int | None,
        answer: Future[list[PackedMetrics]],
        *,
        table: Table = "sample",
    ) -> None:
        """Answer with compressed performance data for graphs."""
        lab = self._lab
        if lab is None:
            resolve_future(answer, [])
            return
        self._loop.autosave.flush_samples()
        if branch is not None:
            check_branch(lab, branch)
            place = PathMoment(branch, NO_LIMIT, NO_LIMIT)
        else:
            place = self._looking or PathMoment(lab.branch, NO_LIMIT, self._loop.world.now_ns)
        resolve_future(
            answer, packed_up_to(lab, place, from_ns, to_ns, present_ns=self._loop.world.now_ns, table=table)
        )

    def before_outage(self, question: ReplayQuestion, answer: Future[ReplaySource]) -> None:
        """Answer with what the replay of an outage needs. The clock goes on, and nothing is written."""
        from hvgui.lab.replay.from_lab import read_before_outage  # noqa: PLC0415  a lab opens without it

        lab = self._lab
        if lab is None:
            fail_future(answer, LabError(str(NOTHING_KEPT)))
            return
        shown = self._looking or branches.present_of(lab.connection, lab.branch)
        resolve_future(answer, read_before_outage(lab.connection, self._loop.autosave.path, shown, question))

    # Restoring another moment

    def arrive(self) -> None:
        """Switch to the restored moment, if it's ready."""
        restoring = self._restore_in_progress
        if restoring is None or not restoring.carried.future.done():
            return
        self._restore_in_progress = None
        try:
            state, difference = restoring.carried.future.result()
            world = saved_world.restore(state)
        except LabError as error:
            restoring.fail(error)
        except Exception as error:  # noqa: BLE001 - the process may have ended, or the bytes may make no sense
            _log.warning("can't restore a past state: %r", error)
            restoring.fail(LabError(f"Can't show that moment: {error}."))
        else:
            restoring.land(_Arrival(world, restoring.kept.is_older, difference))

    def _travel(self, place: PathMoment, land: Callable[[_Arrival], None], fail: Callable[[LabError], None]) -> None:
        lab = self._lab
        if lab is None:
            fail(LabError(str(NOTHING_KEPT)))
            return
        path = self._loop.autosave.path
        try:
            with as_lab_errors(path):
                kept = restore_point_at(lab.connection, place)
            carried = self._carrier(restored_moment, kept, path)
        except (LabError, RuntimeError) as error:
            fail(error if isinstance(error, LabError) else LabError(str(error)))
            return
        self._restore_in_progress = _Restore(kept, carried, land, fail)
        carried.future.add_done_callback(lambda _: self._wake())

    def _land(self, arrival: _Arrival, *, write: Callable[[LabFile], object], answer: Future[Receipt]) -> None:
        """Make the world the present, if that can be recorded in the lab."""
        world = arrival.world
        if not self._loop.autosave.record(write):
            send_receipt(answer, Receipt(False, (NOTHING_KEPT,)))
            return
        self._loop.autosave.begin_at(world)
        if arrival.is_older:  # what this version goes on to simulate begins at a state of its own
            self._loop.autosave.save_state(world)
        self._become(world)
        self._show(world)
        send_receipt(answer, Receipt(True, calculated_anew(arrival.difference)))

    def _land_in_past(self, arrival: _Arrival, *, place: PathMoment, answer: Future[None]) -> None:
        world, self._difference = arrival.world, arrival.difference
        # If the file needs an unreasonably long replay, the world may have stopped at an earlier time.
        self.past, self._looking = world, replace(place, time_ns=world.now_ns)
        self._show(world)
        resolve_future(answer, None)

    def _become(self, world: World) -> None:
        self._loop.world = world
        self._loop.is_amid = False
        self.past = self._looking = None

    def _settle_down(self, world: World) -> None:
        """Make the present the point where the lab file has just started a new stretch."""
        self._loop.autosave.begin_at(world)
        self._loop.autosave.save_state(world)
        self._become(world)
        self._read()

    def _show(self, world: World) -> None:
        """Notify observers that the world has been replaced."""
        self._read()
        events, earlier = self._events(world)
        ended = finished_tasks(world, events)
        self._loop.show(Opening(world.cluster.record(), world.now_ns, events, self._loop.name, ended, earlier))

    def _events(self, world: World) -> tuple[tuple[Event, ...], tuple[Event, ...]]:
        """Return `Opening.events` and `Opening.earlier`."""
        lab = self._lab
        if lab is None:
            return (), ()
        branch = lab.branch if self._looking is None else self._looking.branch
        try:
            with as_lab_errors(self._loop.autosave.path):
                line = branches.clip_path(branches.branch_path(lab.connection, branch), until_ns=world.now_ns)
                events = last_events(lab.connection, line, last_serial=world.last_event)
                return events, earlier_events(lab.connection, line, events)
        except LabError as error:
            _log.warning("events can't be read: %s", error)
            return (), ()

    # Preconditions

    @property
    def _lab(self) -> LabFile | None:
        return self._loop.autosave.lab

    def _changeable(self, answer: Future[Receipt]) -> LabFile | None:
        """Return the lab if its history may be changed. Otherwise answer with the reason."""
        lab = self._lab
        problem = STOPPED if self._loop.has_crashed else READ_ONLY if self._loop.is_read_only else NOTHING_KEPT
        if lab is None or self._loop.has_crashed or self._loop.is_read_only:
            send_receipt(answer, Receipt(False, (problem,)))
            return None
        return lab

    def _leave_present(self, *, pause: bool = True) -> None:
        """Save the present, so that it can be returned to."""
        if pause:
            self._loop.pause()
        if self.past is not None:
            return
        if pause and self._loop.is_amid and self._loop.world.now_ns > self._loop.asked_ns:
            # There is no need to finish an instant that is being left: it is simulated again when time continues from
            # there.
            self._loop.autosave.commit(self._loop.world.now_ns - 1)
            return
        self._loop.settle()
        self._loop.autosave.keep_present(self._loop.world)

    def _place_at(self, lab: LabFile, time_ns: int, branch: int) -> PathMoment | None:
        """Return the position of a moment on a branch's line, or None for the present."""
        present_ns = self._loop.world.now_ns
        if branch == lab.branch and not lab.undone and time_ns >= present_ns:
            return None
        line = branches.branch_path(lab.connection, branch)
        time_ns = max(line[-1].start_ns, min(time_ns, branches.path_end_ns(lab.connection, line)))
        return PathMoment(branch, branches.last_command_at(lab.connection, line, time_ns), time_ns)

    def _place_after(self, lab: LabFile, command: int, branch: int) -> PathMoment | None:
        """Return the position just after a command on a branch's line, or None for the present. Raises LabError."""
        line = branches.branch_path(lab.connection, branch)
        place = PathMoment(branch, command, branches.before_command(lab.connection, line, command).time_ns)
        is_present = place == PathMoment(lab.branch, lab.last_command, self._loop.world.now_ns) and not lab.undone
        return None if is_present else place

    def _rearrange(self, answer: Future[Receipt], problem: Problem | None, write: Callable[[LabFile], object]) -> None:
        if problem is None and not self._loop.autosave.record(write):
            problem = NOTHING_KEPT
        if problem is not None:
            send_receipt(answer, Receipt(False, (problem,)))
            return
        self._read()
        send_receipt(answer, Receipt(True))

    def _read(self) -> None:
        """Read the history for the timeline. Unreadable parts must not stop the lab."""
        self._is_news = True
        try:
            with as_lab_errors(self._loop.autosave.path):
                self._chronicle.read(self._lab, self._looking)
        except LabError as error:
            _log.warning("the timeline can't be read: %s", error)


def _end(lab: LabFile, branch: int) -> PathMoment:
    line = branches.branch_path(lab.connection, branch)
    return PathMoment(
        branch, branches.last_command_at(lab.connection, line, NO_LIMIT), branches.path_end_ns(lab.connection, line)
    )


def send_receipt(answer: Future[Receipt], receipt: Receipt) -> None:
    """Answer a request, unless it was canceled."""
    resolve_future(answer, receipt)


def _refuse(answer: Future[Receipt], error: LabError) -> None:
    cancelled = isinstance(error, RestoreCanceledError)
    send_receipt(answer, Receipt(False, (CANCELLED if cancelled else cannot_restore(error),)))
