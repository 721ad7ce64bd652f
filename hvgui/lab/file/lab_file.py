"""A lab file that is open for writing: requests, events, performance data, and which saved states to keep.

Going back to a moment costs the engine time needed to replay from the previous saved state. A saved state is therefore
only deleted if replaying between its neighbors stays within an acceptable waiting time.
"""

import contextlib
import sqlite3
import uuid
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

import msgspec
import numpy as np

from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy, create_empty
from hvgui.exchange.files.replacing import Replaceable, no_file
from hvgui.lab.file import branches
from hvgui.lab.file.connection import LabWriter, write_log_mark
from hvgui.lab.file.event_rows import INSERT_EVENT, row_of
from hvgui.lab.file.locking import share_logs
from hvgui.lab.file.metric_chunks import NodeChunk, VmChunk
from hvgui.lab.file.metric_history import thin_metrics
from hvgui.lab.file.moments import MomentChain, delete_unused_moments
from hvgui.lab.file.schema import (
    FACTS,
    checksum,
    compress_state,
    create_tables,
    file_exists,
    forget_deleted_older_rows,
    last_older_state,
    record_engine_version,
)
from hvgui.lab.file.temporary_files import finish_draft, locked_draft, put_in_place, write_failure_reason
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.pacing import wall_time
from hvgui.requests.core.request import Request
from hvgui.version import __version__

COPY_PAGES = 256
"""Pages per step when a lab is copied: about 1 MB, so that the file is never blocked for long."""

_ARRANGEMENT = "arrangement"
"""A key among the lab's facts. Other versions of hvgui ignore keys that they don't know."""
_MAX_ARRANGEMENT_CHARACTERS = 4 * 1024 * 1024

NEWEST = 2
"""This many of the newest saved states are always kept, so that there is a fallback if the newest is damaged."""
FINE_AGE_NS = 3_600 * NANOSECONDS
"""Saved states younger than this are kept closer together."""
FINE_GAP_NS = 60 * NANOSECONDS
MIN_GAP_NS = 600 * NANOSECONDS
"""The gaps that thinning may leave between young saved states, and at least between older ones."""
AGE_PER_GAP = 16
"""The gap between saved states is at most a sixteenth of their age, so a week needs about a hundred."""
MAX_WORK_SECONDS = 0.3
"""Maximum engine time between two saved states, which limits how long a replay takes."""
MAX_BYTES = 120 * 1024 * 1024
"""If a branch's saved states are larger than this in total, they may be further apart."""

_LONGEST_REPLAY_SECONDS = 60.0
"""With more work than this between saved states, going back would take too long, so a large file is preferred."""


class LabFile:
    """An open lab file, for one thread at a time. `commit` makes changes permanent. Errors are `sqlite3.Error`."""

    def __init__(
        self,
        path: Path,
        connection: sqlite3.Connection,
        branch: int,
        *,
        is_lasting: bool = True,
        writer: LabWriter | None = None,
    ) -> None:
        self.path = path
        self.branch = branch
        self._writer = writer
        self.is_lasting = is_lasting
        """False: it is in memory and disappears with the session."""
        self.connection = connection
        """The connection for reading, to be used by the writing thread."""
        self.last_command = 0
        """Number of the last command on the line up to the present; 0 before the first."""
        self.undone = 0
        """The first command on the line that is currently undone. 0: none is."""
        self._file_identity = _file_identity(path) if is_lasting else None
        self._next_command = _free_command_number(connection)
        self._moments = MomentChain(connection)
        self.go_to(branch)

    @classmethod
    def create(cls, path: Path, *, name: str, seed: int, privacy: Privacy, start_ns: int = 0) -> LabFile:
        """Create a lab file with an empty first branch. After an error, no file is left.

        Raises LabError if the path already exists or can't be written.
        """
        if file_exists(path):
            raise LabError(f"{path} already exists. Select another name, or delete the file first.")
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            with locked_draft(path) as draft:
                create_empty(draft, privacy)
                _create_empty_lab(draft, name=name, seed=seed, start_ns=start_ns)
                put_in_place(draft, path, no_file)
            return cls.attach(path, branch=1)
        except (OSError, sqlite3.Error) as error:
            raise LabError(f"Can't write {path} because {write_failure_reason(error, path.parent)}.") from error

    @classmethod
    def attach(cls, path: Path, *, branch: int) -> LabFile:
        """Open an existing lab file that `reading` has checked. Raises sqlite3.Error."""
        writer = LabWriter(path)
        try:
            writer.begin()
            _note_numpy(writer.connection)
            record_engine_version(writer.connection)
            # Write the first mark to the file before anything else, so that no earlier copy has it.
            writer.commit(into_file=True)
            share_logs(path)
            return cls(path, writer.connection, branch, writer=writer)
        except BaseException:
            writer.connection.close()
            raise

    @classmethod
    def in_memory(cls, source: sqlite3.Connection, path: Path, *, branch: int) -> LabFile:
        """Return a copy of a lab in memory. Raises sqlite3.Error."""
        connection = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
        try:
            source.backup(connection)
            record_engine_version(connection)
            return cls(path, connection, branch, is_lasting=False)
        except BaseException:
            connection.close()
            raise

    @property
    def size_bytes(self) -> int:
        """Return how much space a copy of the lab takes."""
        (pages,) = self.connection.execute("PRAGMA page_count").fetchone()
        (page_bytes,) = self.connection.execute("PRAGMA page_size").fetchone()
        return int(pages * page_bytes)

    def lies_at(self, path: Path) -> bool:
        """Return whether a path leads to this very file, even if it was renamed or linked."""
        return self._file_identity is not None and file_exists(path) and _file_identity(path) == self._file_identity

    def add_command(self, time_ns: int, request: Request, title: str, *, joins: bool = False) -> int:
        """Add a request to the journal and return its number. `joins`: it's undone together with the one before."""
        number = self._next_command
        row = (number, self.branch, time_ns, wall_time(), title, msgspec.msgpack.encode(request))
        self._begin()
        self.connection.execute("INSERT INTO command VALUES (?, ?, ?, ?, ?, ?, ?)", (*row, checksum(row)))
        if joins and self.last_command:
            first = branches.first_of_step(self.connection, self.last_command)
            self.connection.execute("INSERT OR REPLACE INTO undo_step VALUES (?, ?)", (number, first))
        self._next_command += 1
        self.last_command = number
        return number

    def add_events(self, events: Iterable[Event]) -> None:
        """Save events. Events that a replay repeats are replaced."""
        self._begin()
        self.connection.executemany(INSERT_EVENT, (row_of(self.branch, event) for event in events))

    def add_saved_state(
        self, time_ns: int, world: bytes, *, command: int | None = None, work_seconds: float = 0.0
    ) -> None:
        """Save a state of the simulation after a request, and delete old ones that aren't needed anymore.

        `work_seconds`: how long calculating it took.
        """
        self._begin()
        command = self.last_command if command is None else command
        self.connection.execute(
            "INSERT INTO checkpoint (branch, time_ns, command, wall, work_seconds, size_bytes, world)"
            " VALUES (?, ?, ?, ?, ?, ?, ?)",
            (self.branch, time_ns, command, wall_time(), work_seconds, len(world), compress_state(world)),
        )
        thin_saved_states(self.connection, self.branch)

    def add_moment(self, world: World, command: int, *, is_before: bool) -> Iterator[None]:
        """Store the state before or after a request, step by step. Nothing may change the world in the meantime."""
        row = yield from self._moments.next_row(world, command, is_before=is_before)
        self._begin()
        self.connection.execute("INSERT INTO moment VALUES (?, ?, ?, ?, ?, ?, ?)", row)

    def add_samples(self, step_seconds: int, chunk: NodeChunk | VmChunk) -> None:
        """Save performance data."""
        self._begin()
        self.connection.execute(
            f"INSERT OR REPLACE INTO {chunk.table} VALUES (?, ?, ?, ?, ?, ?)",  # noqa: S608 - one of two names of ours
            (self.branch, step_seconds, chunk.start_ns, chunk.end_ns, len(chunk), chunk.packed()),
        )

    def forget_samples(self, step_seconds: int, before_ns: int) -> None:
        """Delete the performance data of the branch before a moment."""
        self._begin()
        for query in (
            "DELETE FROM sample WHERE branch = ? AND step_seconds = ? AND end_ns < ?",
            "DELETE FROM vm_sample WHERE branch = ? AND step_seconds = ? AND end_ns < ?",
        ):
            self.connection.execute(query, (self.branch, step_seconds, before_ns))

    def thin_samples(self, now_ns: int) -> Iterator[bool]:
        """Reduce old performance data step by step."""
        return thin_metrics(self.connection, self._begin, self.branch, now_ns)

    # Branches: see `branches`. The caller has to commit.

    def go_to(self, branch: int) -> None:
        """Continue at the present of a branch, without recording that in the file."""
        place = branches.present_of(self.connection, branch)
        self.branch = branch
        self.last_command = place.last_command
        self.undone = branches.undone_from(self.connection, branch)

    def live(self, branch: int) -> None:
        """Make a branch the current one, in the file too."""
        self._begin()
        self.connection.execute("UPDATE lab SET value = ? WHERE key = 'branch'", (str(branch),))
        self.go_to(branch)

    def add_branch(self, *, parent: int, parent_command: int, start_ns: int, name: str) -> int:
        """Create a branch that begins after a request, and switch to it."""
        self._begin()
        branch = branches.add_branch(
            self.connection, parent=parent, parent_command=parent_command, start_ns=start_ns, name=name
        )
        self.live(branch)
        return branch

    def set_undone(self, number: int) -> None:
        """Record that this request and all later ones are undone. 0: none are."""
        self._begin()
        self.connection.execute("UPDATE branch SET undone = ? WHERE number = ?", (number, self.branch))
        self.go_to(self.branch)

    def part(self, last_event: int) -> None:
        """Move undone requests to a new branch. `last_event`: the number of the last event before the present."""
        self._begin()
        self.live(branches.split_off_undone(self.connection, self.branch, last_event))

    def rename_branch(self, branch: int, name: str) -> None:
        """Rename a branch."""
        self._begin()
        self.connection.execute("UPDATE branch SET name = ? WHERE number = ?", (name, branch))

    def delete_branch(self, branch: int) -> None:
        """Delete a branch with everything that only belongs to it."""
        self._begin()
        branches.delete_branch(self.connection, branch)
        delete_unused_moments(self.connection)
        self._moments.forget()
        forget_deleted_older_rows(self.connection)

    @property
    def arrangement(self) -> str:
        """Return the folders and saved searches of the window. Empty: there are none."""
        row = self.connection.execute("SELECT value FROM lab WHERE key = ?", (_ARRANGEMENT,)).fetchone()
        if row is None or len(row[0]) > _MAX_ARRANGEMENT_CHARACTERS:
            return ""
        return str(row[0])

    def keep_arrangement(self, text: str) -> None:
        """Save the folders and saved searches of the window. They are the same for all branches."""
        self._begin()
        self.connection.execute("INSERT OR REPLACE INTO lab VALUES (?, ?)", (_ARRANGEMENT, text))

    def rename(self, name: str) -> None:
        """Rename the lab."""
        self._begin()
        self.connection.execute("INSERT OR REPLACE INTO lab VALUES ('name', ?)", (name,))

    def reach(self, time_ns: int) -> None:
        """Record the present time, at which the lab continues when it's opened."""
        self._begin()
        self.connection.execute("UPDATE branch SET reached_ns = ? WHERE number = ?", (time_ns, self.branch))

    def commit(self, *, into_file: bool = False) -> None:
        """Save all changes permanently. `into_file`: in the file itself, not only in its log.

        Raises OSError if the file has been moved or deleted, because anything written then would be lost.
        """
        if self._file_identity is not None and not self.lies_at(self.path):
            raise OSError("it was moved, deleted, or replaced by another program")
        if self._writer is not None:
            self._writer.commit(into_file=into_file)
        elif self.connection.in_transaction:
            self.connection.execute("COMMIT")

    def roll_back(self) -> None:
        """Discard all changes since the last commit."""
        self._roll_back()
        self._next_command = _free_command_number(self.connection)
        self._moments.forget()
        self.go_to(read_current_branch(self.connection))

    def copy_to(self, path: Path, privacy: Privacy, replaceable: Replaceable = no_file) -> None:
        """Copy the lab to another path. An existing file there is only replaced when the copy is complete.

        Raises LabError.
        """
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            with locked_draft(path) as draft:
                create_empty(draft, privacy)
                self._copy(draft)
                finish_draft(draft)
                put_in_place(draft, path, replaceable)
        except (OSError, sqlite3.Error) as error:
            why = write_failure_reason(error, path.parent)
            raise LabError(f"Can't save the lab as {path} because {why}.") from error

    def _copy(self, draft: Path) -> None:
        with contextlib.closing(sqlite3.connect(draft, isolation_level=None)) as copy:
            self.connection.backup(copy, pages=COPY_PAGES)
            # A log of this lab doesn't belong to the copy.
            copy.execute("BEGIN")
            write_log_mark(copy)
            copy.execute("COMMIT")

    def close(self) -> None:
        """Close the file. Uncommitted changes are lost."""
        with contextlib.suppress(sqlite3.Error):
            self._roll_back()
        self.connection.close()

    def _roll_back(self) -> None:
        if self.connection.in_transaction:
            self.connection.execute("ROLLBACK")

    def _begin(self) -> None:
        if self._writer is not None:
            self._writer.begin()
        elif not self.connection.in_transaction:
            self.connection.execute("BEGIN IMMEDIATE")


def _file_identity(path: Path) -> tuple[int, int]:
    """Return a value that uniquely identifies the file at a path."""
    status = path.stat()
    return status.st_dev, status.st_ino


def read_current_branch(connection: sqlite3.Connection) -> int:
    """Return the current branch."""
    row = connection.execute("SELECT value FROM lab WHERE key = 'branch'").fetchone()
    return int(row[0])


def _note_numpy(connection: sqlite3.Connection) -> None:
    """Record which numpy versions have run a lab. Bit-identical results are only guaranteed for a single version."""
    row = connection.execute("SELECT value FROM lab WHERE key = 'numpy'").fetchone()
    known = str(row[0]).split() if row is not None else []
    if known and np.__version__ not in known:
        known.append(np.__version__)
        connection.execute("UPDATE lab SET value = ? WHERE key = 'numpy'", (" ".join(known),))


def _create_empty_lab(path: Path, *, name: str, seed: int, start_ns: int) -> None:
    facts = {
        "id": uuid.uuid4().hex,
        "name": name,
        "seed": str(seed),
        "branch": "1",
        "created": wall_time(),
        "written_by": f"hvgui {__version__}",
        "numpy": np.__version__,
        **FACTS,
    }
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("BEGIN")
        create_tables(connection)
        connection.executemany("INSERT INTO lab VALUES (?, ?)", facts.items())
        connection.execute(
            "INSERT INTO branch VALUES (1, NULL, 0, ?, ?, 0, 'main', ?)", (start_ns, start_ns, facts["created"])
        )
        connection.execute("COMMIT")


def _free_command_number(connection: sqlite3.Connection) -> int:
    """Return the number of the next command. The moment of a deleted one may still be needed for its chain."""
    queries = ("SELECT coalesce(max(number), 0) FROM command", "SELECT coalesce(max(command), 0) FROM moment")
    return 1 + max(_query_number(connection, query) for query in queries)


def _query_number(connection: sqlite3.Connection, query: str) -> int:
    return int(connection.execute(query).fetchone()[0])


# Thinning out saved states


class SavedStateMark(NamedTuple):
    """A saved state: its number, its time, and how long calculating it took."""

    number: int
    time_ns: int
    work_seconds: float = 0.0
    size_bytes: int = 0


def superfluous_states(
    states: list[SavedStateMark], max_work_seconds: float = MAX_WORK_SECONDS
) -> dict[int, tuple[int, float]]:
    """Return the saved states that can be deleted, by number.

    Each maps to the number of the following state, and the time that replaying up to that one then takes. The first
    state, which is the start of the lab, is always kept.
    """
    remaining = list(states)
    if not remaining:
        return {}
    now_ns = remaining[-1].time_ns
    superfluous: dict[int, tuple[int, float]] = {}
    index = 1
    while index < len(remaining) - NEWEST:
        previous, state, following = remaining[index - 1 : index + 2]
        work_seconds = state.work_seconds + following.work_seconds
        is_gap_small = following.time_ns - previous.time_ns < _gap_ns(now_ns - state.time_ns)
        if is_gap_small and work_seconds < max_work_seconds:
            superfluous[state.number] = (following.number, work_seconds)
            remaining[index + 1] = following._replace(work_seconds=work_seconds)
            del remaining[index]
        else:
            index += 1
    return superfluous


def _gap_ns(age_ns: int) -> int:
    if age_ns <= FINE_AGE_NS:
        return FINE_GAP_NS
    return max(MIN_GAP_NS, age_ns // AGE_PER_GAP)


def thin_saved_states(connection: sqlite3.Connection, branch: int) -> None:
    """Delete the saved states of a branch that aren't needed anymore.

    States from another version can't be recalculated, so they are kept, as is the first one after them.
    """
    rows = connection.execute(
        "SELECT number, time_ns, work_seconds, length(world) FROM checkpoint WHERE branch = ? AND number > ?"
        " ORDER BY time_ns, command, number",
        (branch, last_older_state(connection)),
    )
    marks = [SavedStateMark(*row) for row in rows]
    for number, (following, work_seconds) in _superfluous_within(marks, MAX_BYTES).items():
        connection.execute("DELETE FROM checkpoint WHERE number = ?", (number,))
        connection.execute("UPDATE checkpoint SET work_seconds = ? WHERE number = ?", (work_seconds, following))


def _superfluous_within(marks: list[SavedStateMark], max_bytes: int) -> dict[int, tuple[int, float]]:
    """Allow longer and longer replays, until the remaining states fit into `max_bytes`."""
    work_seconds = MAX_WORK_SECONDS
    while True:
        superfluous = superfluous_states(marks, work_seconds)
        remaining_bytes = sum(mark.size_bytes for mark in marks if mark.number not in superfluous)
        if remaining_bytes <= max_bytes or work_seconds > _LONGEST_REPLAY_SECONDS:
            return superfluous
        work_seconds *= 2.0
