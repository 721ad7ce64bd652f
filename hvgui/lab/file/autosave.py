"""Autosave: saves a running lab. If the file can't be written, the lab continues in memory.

After a full disk, `resume` writes it back as soon as there is room.

A request is committed before it is acknowledged. Data that results from passing time (events, performance data, the
current time) is committed with the next request or once a second, whichever comes first. A saved state is made whenever
replaying from the last one would take too much work, which limits the time to open a lab after a crash.

The moments before and after a request are kept as forks, and stored in small steps when no request is waiting.
"""

import logging
import sqlite3
import time
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import msgspec

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.saving.saved_world import in_pieces, snapshot
from hvgui.engine.state.world import World
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.replacing import any_file
from hvgui.lab.file import metric_chunks
from hvgui.lab.file.abandoned_file import LOOK_SECONDS, RETRY_SECONDS, AbandonedFile
from hvgui.lab.file.branches import NO_LIMIT
from hvgui.lab.file.connection import log_paths
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.locking import LabLock, lock_failure_reason
from hvgui.lab.file.metric_chunks import SampleRows, VmChunk
from hvgui.lab.file.metric_history import THINNED_EVERY_NS
from hvgui.lab.file.temporary_files import (
    DISK_IS_FULL,
    DISK_REFUSES,
    finish_draft,
    locked_draft,
    put_in_place,
    write_failure_reason,
)
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.pacing import SLICE_SECONDS
from hvgui.requests.core.request import Request

COMMIT_SECONDS = 1.0
SAVE_STATE_WORK_SECONDS = 0.2
"""Engine time between saved states, and so the most work that going back may have to repeat."""
WORK_PER_SAVE_SECOND = 6.0
"""Minimum engine time per second spent on making a saved state. With 8,000 VMs, one takes a tenth of a second."""
SAVE_STATE_SECONDS = 60.0
"""Wall time after which a saved state is made if anything has changed."""
MAX_WAITING_MOMENTS = 8
"""With more moments than this waiting to be stored, the next request waits for the oldest."""

_FAILURES = (sqlite3.Error, OSError, LabError, ValueError, TypeError, OverflowError)
"""Disk errors, and errors from invalid rows in an untrusted file. Neither may stop the engine."""
_log = logging.getLogger(__name__)


class _StateInProgress(msgspec.Struct, frozen=True):
    """A saved state that is being encoded piece by piece, so that the loop isn't held up."""

    pieces: Iterator[bytes]
    time_ns: int
    command: int
    work_seconds: float


class _Moment(msgspec.Struct):
    """The state before or after a request that hasn't been stored yet."""

    world: World
    command: int
    is_before: bool
    steps: Iterator[None] | None = None


class _UnsavedRows:
    """Performance data that hasn't been saved yet."""

    def __init__(self) -> None:
        self.nodes = metric_chunks.NodeChunk()
        self.vms = VmChunk()
        self.end_ns = -1
        """The time of the last row. Negative if there is none."""


class _UnsavedRequest(msgspec.Struct, frozen=True):
    """A request that hasn't been saved yet."""

    time_ns: int
    request: Request
    title: str
    joins: bool


class Autosave:
    """Collects what happens in a lab, and saves it from time to time. Without a file, it saves nothing."""

    def __init__(
        self,
        file: LabFile | None,
        lock: LabLock | None,
        clock: Callable[[], float],
        *,
        kept_ns: int = -1,
        goes_on_in_memory: bool = True,
    ) -> None:
        """`kept_ns`: the time of the file's last saved state if nothing has happened since, or else -1."""
        self._file = file
        self._lock = lock
        self.path = file.path if file is not None else Path()
        """The lab's path, or its last path before its file failed."""
        self._clock = clock
        self._events: list[Event] = []
        self._unsaved_requests: list[_UnsavedRequest] = []
        self._fine = _UnsavedRows()
        self._coarse = _UnsavedRows()
        self._committed_at = self._state_saved_at = clock()
        self._committed_ns = self._saved_state_ns = kept_ns
        self._commands_since_state = 0
        self._work_seconds_since_state = 0.0
        self._state_in_progress: _StateInProgress | None = None
        self._moments: deque[_Moment] = deque()
        self._last_request_ns: int | None = None
        """The time of the last request, until the moment after it has been kept."""
        self._thinning: Iterator[bool] | None = None
        """The thinning of older graph history that is in progress."""
        self._thinned_ns = 0
        self._save_cost_seconds = 0.0
        self._abandoned: AbandonedFile | None = None
        self.failure: str | None = None
        """A sentence on why nothing is saved anymore. The session reports it once."""
        self.goes_on_in_memory = goes_on_in_memory
        """Whether the lab continues in memory if its file fails. False if the file is the only purpose of the run."""
        self.why_lost = ""
        """Why the file couldn't be written, as a clause to follow "because". Empty if it could."""

    @property
    def keeps(self) -> bool:
        """Return whether the history is kept, in a file or in memory."""
        return self._file is not None

    @property
    def lab(self) -> LabFile | None:
        """Return the lab file for reading. `record` changes it."""
        return self._file

    @property
    def is_lasting(self) -> bool:
        """Return whether the lab is saved to a file."""
        return self._file is not None and self._file.is_lasting

    # Incoming data

    def event(self, event: Event) -> None:
        """Save an event with the next commit."""
        if self._file is not None:
            self._events.append(event)

    def sample(self, sample: MetricsSample, *, is_fine: bool = True, converted: SampleRows | None = None) -> None:
        """Save performance data of the present moment. Without `is_fine`, it's only wanted as a coarse row.

        `converted`: its result of `metric_chunks.rows_of`, if the caller has that.
        """
        if self._file is None:
            return
        since_ns = sample.time_ns - self._fine.end_ns if self._fine.end_ns >= 0 else NO_LIMIT
        is_due = metric_chunks.is_due(sample.time_ns) or since_ns >= metric_chunks.FINEST_SECONDS * NANOSECONDS
        rows_by_step = {}
        if is_fine and is_due:
            rows_by_step[metric_chunks.FINE_SECONDS] = self._fine
        if metric_chunks.is_coarse(sample.time_ns):
            rows_by_step[metric_chunks.COARSE_SECONDS] = self._coarse
        if not rows_by_step:
            return
        node_row, vm_row = converted or metric_chunks.rows_of([sample])[0]
        for step_seconds, rows in rows_by_step.items():
            if sample.time_ns > rows.end_ns:
                rows.end_ns = sample.time_ns
                rows.nodes.add_row(sample.time_ns, *node_row)
                rows.vms.add_row(sample.time_ns, vm_row)
                self._save_full_chunks(step_seconds, rows)

    def _save_full_chunks(self, step_seconds: int, rows: _UnsavedRows) -> None:
        if rows.nodes.is_full:
            self._save_chunk(step_seconds, rows.nodes)
            rows.nodes = metric_chunks.NodeChunk()
        if rows.vms.is_full:
            self._save_chunk(step_seconds, rows.vms)
            rows.vms = VmChunk()

    def _save_chunk(self, step_seconds: int, chunk: metric_chunks.NodeChunk | VmChunk) -> None:
        self._attempt(partial(_add_samples, step_seconds=step_seconds, chunk=chunk))
        if step_seconds == metric_chunks.FINE_SECONDS:
            self._attempt(partial(_forget_samples, step_seconds=step_seconds, end_ns=chunk.end_ns))
        else:
            self._begin_thinning(chunk.end_ns)

    def flush_samples(self) -> None:
        """Write all performance data, so that it can be read."""
        for step_seconds, rows in (
            (metric_chunks.FINE_SECONDS, self._fine),
            (metric_chunks.COARSE_SECONDS, self._coarse),
        ):
            for chunk in (rows.nodes, rows.vms):
                if chunk:
                    self._attempt(partial(_add_samples, step_seconds=step_seconds, chunk=chunk))

    def worked(self, seconds: float) -> None:
        """Count processor time spent on simulating, which decides when the next saved state is due."""
        self._work_seconds_since_state += seconds

    def command(
        self, time_ns: int, request: Request, title: str, *, joins: bool = False, before: World | None = None
    ) -> int | None:
        """Add an accepted request to the journal and return its number. `commit` makes it permanent.

        `joins`: it's undone together with the one before. `before`: what `fork_for_undo` returned before it was made.
        """
        self._commands_since_state += 1
        self._unsaved_requests.append(_UnsavedRequest(time_ns, request, title, joins))
        self._attempt(lambda file: file.add_command(time_ns, request, title, joins=joins))
        # If the lab has moved to memory, the whole batch has been added to the journal there.
        if self._file is None:
            return None
        number = self._file.last_command
        self._last_request_ns = time_ns
        waiting_moments = self._moments
        # A click that sends thousands of requests while time passes mustn't wait for a moment after each.
        if joins and len(waiting_moments) >= MAX_WAITING_MOMENTS and not waiting_moments[-1].is_before:
            waiting_moments.pop()
        if before is not None:
            self._queue(_Moment(before, number, is_before=True))
        return number

    # The moments of requests

    def fork_for_undo(self, world: World, *, joins: bool = False) -> World | None:
        """Return the state that undoing the next request leads to, or None if it isn't needed."""
        return None if joins or self._file is None else _fork_without_caches(world)

    @property
    def awaits_moment(self) -> bool:
        """Return whether `keep_moment` must be called before time passes."""
        return self._last_request_ns is not None

    def keep_moment(self, world: World) -> None:
        """Keep the state after the last request, unless that has been done. Its instant must be settled."""
        request_ns, self._last_request_ns = self._last_request_ns, None
        if self._file is not None and request_ns == world.now_ns:
            self._queue(_Moment(_fork_without_caches(world), self._file.last_command, is_before=False))

    @property
    def has_moments_to_store(self) -> bool:
        """Return whether `store_moments` has work to do."""
        return bool(self._moments) or self.awaits_moment

    def store_moments(self, world: World) -> None:
        """Work on the moments that are waiting for one slice of time. The instant must be settled."""
        self.keep_moment(world)
        if not self._moments:
            return
        deadline = self._clock() + SLICE_SECONDS
        while self._moments and self._clock() < deadline:
            self._continue_storing()
        if not self._moments:
            self.commit(world.now_ns)

    def _queue(self, moment: _Moment) -> None:
        self._moments.append(moment)
        self._store_all_but(MAX_WAITING_MOMENTS)

    def _store_all_but(self, count: int) -> None:
        while len(self._moments) > count:
            self._continue_storing()

    def _continue_storing(self) -> None:
        """Take one step in storing the oldest moment. If the file fails, the next step stores it in memory."""
        if self._file is None:
            self._moments.clear()
        else:
            self._attempt(self._store_step)

    def _store_step(self, file: LabFile) -> None:
        moment = self._moments[0]
        if moment.steps is None:
            moment.steps = file.add_moment(moment.world, moment.command, is_before=moment.is_before)
        try:
            next(moment.steps)
        except StopIteration:
            self._moments.popleft()

    # Other moments and branches

    def record(self, write: Callable[[LabFile], object]) -> bool:
        """Change the branches, and commit everything.

        Returns True if it was done, even if only in memory. Returns False if nothing is being saved, or if the write
        failed.
        """
        self._store_all_but(0)
        if self._file is None or not self.commit(None):
            return False

        def write_and_commit(file: LabFile) -> None:
            write(file)
            file.commit()

        if self._attempt(write_and_commit):
            return True
        # After a failure the lab has usually moved to memory, where a second attempt can succeed.
        return self.keeps and self._attempt(write_and_commit)

    def keep_present(self, world: World) -> None:
        """Save the present state before going to another moment."""
        self.keep_moment(world)
        self._store_all_but(0)
        if self._has_changed(world):
            self.save_state(world)
        else:
            self.commit(world.now_ns)

    def begin_at(self, world: World) -> None:
        """Continue with another state of the lab."""
        self._state_in_progress = self._thinning = self._last_request_ns = None
        self._events.clear()
        self._thinned_ns = 0
        self._fine = _UnsavedRows()
        self._coarse = _UnsavedRows()
        self._committed_ns = world.now_ns
        self._reset_unsaved_work(world.now_ns)

    # Deciding when to write

    def commit(self, now_ns: int | None) -> bool:
        """Write everything to the file. `now_ns`: the present time, or None to keep the one in the file.

        Returns False if nothing is being saved.
        """
        self._committed_at = self._clock()
        if self._file is None:
            return False
        if now_ns is not None:
            self._committed_ns = now_ns
        is_written = self._attempt(lambda file: self._write(file, now_ns))
        # If the write has failed and there is still a lab file, it's the one in memory, which has the batch.
        return is_written or self._file is not None

    @property
    def is_writing(self) -> bool:
        """Return whether `keep_up` has begun something that takes more turns."""
        return self._state_in_progress is not None or self._thinning is not None

    def keep_up(self, world: World, *, is_idle: bool) -> None:
        """Do a bit of the writing that is due. Call it every turn. `is_idle`: nothing will happen for a while."""
        if self._file is None:
            return
        if self._state_in_progress is None and self._is_save_due(world):
            self._state_in_progress = self._begin_state(in_pieces(world), world)
        if self._state_in_progress is not None:
            self._continue_state(self._state_in_progress)
        elif self._thinning is not None:
            self._continue_thinning(self._thinning)
        if world.now_ns != self._committed_ns and (is_idle or self._clock() - self._committed_at >= COMMIT_SECONDS):
            self.commit(world.now_ns)

    def save_state(self, world: World) -> bool:
        """Save the present state at once. Returns whether that was possible.

        It isn't possible while requests are undone. The present is then on the way to a state that is already saved,
        and may even be before the start of the branch.
        """
        self._state_in_progress = None
        self.keep_moment(world)
        self._store_all_but(0)
        if self._file is None:
            return False
        if self._file.undone:
            return self.commit(None)
        is_saved = self._continue_state(self._begin_state(iter((snapshot(world),)), world))
        return self.commit(world.now_ns) and is_saved

    def _begin_state(self, pieces: Iterator[bytes], world: World) -> _StateInProgress:
        command = self._file.last_command if self._file is not None else 0
        state = _StateInProgress(pieces, world.now_ns, command, self._work_seconds_since_state)
        self._reset_unsaved_work(world.now_ns)
        return state

    def _reset_unsaved_work(self, now_ns: int) -> None:
        """Restart counting the work since the last saved state from this moment."""
        self._state_saved_at = self._clock()
        self._saved_state_ns = now_ns
        self._commands_since_state = 0
        self._work_seconds_since_state = 0.0

    def _continue_state(self, state: _StateInProgress) -> bool:
        """Encode the next piece, and write the saved state after the last one. Returns False if writing fails."""
        began = time.thread_time()
        data = next(state.pieces)
        if not data:
            return True
        self._state_in_progress = None
        is_saved = self._attempt(lambda file: self._write_saved_state(file, state, data))
        self._save_cost_seconds = time.thread_time() - began
        return is_saved

    def _begin_thinning(self, now_ns: int) -> None:
        if self._file is None or self._thinning is not None or now_ns - self._thinned_ns < THINNED_EVERY_NS:
            return
        self._thinning = self._file.thin_samples(now_ns)
        self._thinned_ns = now_ns

    def _continue_thinning(self, thinning: Iterator[bool]) -> None:
        """Thin the next chunk."""
        has_more = False

        def thin_chunk(_: LabFile) -> None:
            nonlocal has_more
            has_more = next(thinning, False)

        if not self._attempt(thin_chunk) or not has_more:
            self._thinning = None

    def forget_batch(self) -> None:
        """Discard what hasn't been committed."""
        self._events.clear()
        self._unsaved_requests.clear()
        self._moments.clear()
        self._last_request_ns = None
        self._attempt(LabFile.roll_back)

    def move_to(self, path: Path, world: World, *, name: str, seed: int) -> None:
        """Continue in a copy of the file at another path, with the whole history. It replaces what is there.

        Raises LabError, in which case nothing changes.
        """
        if self._file is not None and self._file.lies_at(path):
            self.save_state(world)
            return
        lock = LabLock.taken(path)
        if lock is None:
            raise LabError(f"Can't save the lab as {path} because {lock_failure_reason(path)}.")
        try:
            if self._file is not None:
                file = self._copy_file(path, world)
            else:
                file = _create_replacing(path, world, name=name, seed=seed)
        except LabError:
            lock.release()
            raise
        lock.share_like(path)
        self._release_file()
        self._file = file
        self._lock = lock
        self.path = path
        self.failure = None
        self.why_lost = ""
        self._abandoned = None

    @property
    def seconds_until_resume(self) -> float | None:
        """Return when `resume` is due. None: the lab isn't waiting for room on its disk."""
        if self._abandoned is None:
            return None
        return max(0.0, self._abandoned.next_look_at - self._clock())

    def resume(self, world: World) -> bool:
        """Return to the lab's file if its disk has room again, and say whether it did. The instant must be settled."""
        abandoned = self._abandoned
        if abandoned is None or self._file is None:
            return False
        abandoned.next_look_at = self._clock() + LOOK_SECONDS
        if not abandoned.can_take(self._file.size_bytes):
            return False
        try:
            self.move_to(abandoned.path, world, name=abandoned.path.stem, seed=world.seed)
        except LabError as error:
            _log.info("the lab stays in memory: %s", error)
            abandoned.next_look_at = self._clock() + RETRY_SECONDS
            return False
        return True

    def close(self, world: World | None) -> None:
        """Save the present state and close the file."""
        if world is not None and self._file is not None and (self._has_changed(world) or self.has_moments_to_store):
            self.keep_present(world)
        self._release_file()

    def _copy_file(self, path: Path, world: World) -> LabFile:
        is_saved = self.save_state(world)
        if not is_saved:
            # If the file has just failed, the lab is in memory now, and is copied from there.
            is_saved = self.save_state(world)
        if not is_saved or self._file is None:
            raise LabError(self.failure or "Can't save the lab.")
        file = self._file
        file.copy_to(path, privacy_of_cluster(world.cluster), any_file)
        try:
            return LabFile.attach(path, branch=file.branch)
        except sqlite3.Error as error:
            why = write_failure_reason(error, path.parent)
            raise LabError(f"Can't save the lab as {path} because {why}.") from error

    def _has_changed(self, world: World) -> bool:
        return world.now_ns != self._saved_state_ns or self._commands_since_state > 0

    def _is_save_due(self, world: World) -> bool:
        if self._file is not None and self._file.undone:
            return False
        max_work_seconds = max(SAVE_STATE_WORK_SECONDS, WORK_PER_SAVE_SECOND * self._save_cost_seconds)
        has_worked_enough = self._work_seconds_since_state >= max_work_seconds
        is_due = has_worked_enough or self._clock() - self._state_saved_at >= SAVE_STATE_SECONDS
        return is_due and self._has_changed(world)

    def _write(self, file: LabFile, now_ns: int | None) -> None:
        # The events of an unfinished instant wait for it, because the lab may go to another moment instead.
        due = [event for event in self._events if event.time_ns <= self._committed_ns]
        if due:
            file.add_events(due)
        if now_ns is not None and not file.undone:
            file.reach(now_ns)
        file.commit()
        del self._events[: len(due)]
        self._unsaved_requests.clear()

    def _write_saved_state(self, file: LabFile, state: _StateInProgress, data: bytes) -> None:
        self.flush_samples()
        file.add_saved_state(state.time_ns, data, command=state.command, work_seconds=state.work_seconds)

    def _attempt(self, write: Callable[[LabFile], object]) -> bool:
        """Try a write, and return whether it succeeded. If not, the file is abandoned and the lab moves to memory."""
        file = self._file
        if file is None:
            return False
        try:
            write(file)
        except _FAILURES as error:
            # A nested write may already have failed. The lab is then in memory already and has to stay there.
            if self._file is file:
                self._abandon_file(file, error)
            return False
        return True

    def _abandon_file(self, file: LabFile, error: Exception) -> None:
        self.why_lost = write_failure_reason(error, file.path.parent)
        memory = None
        if self.goes_on_in_memory:
            _log.warning("the lab continues in memory: %s", error)
            memory = self._copy_into_memory(file) if file.is_lasting else None
        subject = "The whole lab" if memory is not None else "Its present state, without its past,"
        # Without its past, the lab mustn't replace the file that has it.
        can_resume = memory is not None and self.why_lost in (DISK_IS_FULL, DISK_REFUSES)
        remedy = "Save the lab under another name before you close it, or the changes will be lost."
        if can_resume:
            remedy = "Free some space, and saving resumes. Or save the lab under another name before you close it."
        self.failure = (
            f"Can't write the lab file {file.path} because {self.why_lost}. {subject} is still in memory, and the "
            f"simulation continues. {remedy}"
        )
        self._release_file()
        self._abandoned = AbandonedFile(file.path, self._clock()) if can_resume else None
        self._file = memory
        self._committed_ns = -1

    def _copy_into_memory(self, file: LabFile) -> LabFile | None:
        """Copy the failing file and its pending changes into memory. Returns None if that fails too."""
        try:
            file.roll_back()
            memory = LabFile.in_memory(file.connection, file.path, branch=file.branch)
            for unsaved in self._unsaved_requests:
                memory.add_command(unsaved.time_ns, unsaved.request, unsaved.title, joins=unsaved.joins)
            memory.add_events(self._events)
            memory.commit()
        except _FAILURES as error:
            _log.warning("nothing could be copied from the lab file: %s", error)
            memory = None
        self._events.clear()
        self._unsaved_requests.clear()
        return memory

    def _release_file(self) -> None:
        if self._file is not None:
            self._file.close()
        if self._lock is not None:
            self._lock.release()
        self._file = self._lock = self._thinning = None
        for moment in self._moments:
            moment.steps = None


def _fork_without_caches(world: World) -> World:
    fork = world.fork()
    fork.drop_caches()
    return fork


def _add_samples(file: LabFile, step_seconds: int, chunk: metric_chunks.NodeChunk | VmChunk) -> None:
    file.add_samples(step_seconds, chunk)


def _forget_samples(file: LabFile, step_seconds: int, end_ns: int) -> None:
    file.forget_samples(step_seconds, end_ns - metric_chunks.FINE_AGE_NS)


def _create_replacing(path: Path, world: World, *, name: str, seed: int) -> LabFile:
    """Create a file that starts with the current world. An existing file is replaced once the new one is complete."""
    try:
        with locked_draft(path) as draft:
            create_lab_file(draft, world, name=name, seed=seed).close()
            finish_draft(draft)
            put_in_place(draft, path, any_file)
        return LabFile.attach(path, branch=1)
    except (OSError, sqlite3.Error) as error:
        raise LabError(f"Can't save the lab as {path} because {write_failure_reason(error, path.parent)}.") from error


def create_lab_file(path: Path, world: World, *, name: str, seed: int) -> LabFile:
    """Create a lab file for a simulation. Raises LabError without leaving a file."""
    # First, because it fails for a value that can't be saved, and Windows couldn't delete a file that is left open.
    state = snapshot(world)
    file = LabFile.create(path, name=name, seed=seed, start_ns=world.now_ns, privacy=privacy_of_cluster(world.cluster))
    try:
        file.add_saved_state(world.now_ns, state)
        # This keeps the start of the lab safe if the log is ever lost or damaged.
        file.commit(into_file=True)
    except (OSError, sqlite3.Error) as error:
        file.close()
        for leftover in (path, *log_paths(path)):
            leftover.unlink(missing_ok=True)
        raise LabError(f"Can't write {path} because {write_failure_reason(error, path.parent)}.") from error
    return file
