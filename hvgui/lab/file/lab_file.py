"""A lab file that is open for writing: requests, events, saved states and performance data."""

from __future__ import annotations

import contextlib
import sqlite3
import uuid
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec
import numpy as np

from hvgui import __version__
from hvgui.cluster.events import Event
from hvgui.lab.file import lab_branches, lines
from hvgui.lab.file.checkpoint_thinning import thin
from hvgui.lab.file.figure_thinning import thinned
from hvgui.lab.file.history import Chunk
from hvgui.lab.file.lab_drafts import claimed_draft, finish, put_in_place
from hvgui.lab.file.lab_schema import create_tables, is_there
from hvgui.lab.file.lab_writer import LabWriter
from hvgui.lab.file.lived_by import FACTS, note_engine
from hvgui.lab.file.log_marks import write_mark
from hvgui.lab.file.packed_world import packed
from hvgui.lab.file.row_checks import checksum
from hvgui.lab.file.vm_history import VmChunk
from hvgui.lab.file.wall_time import wall_time
from hvgui.lab.file.write_failure import why_not_written
from hvgui.lab.messages.errors import LabError
from hvgui.requests.request import Request

COPY_PAGES = 256
"""Pages per step when a lab is copied: about 1 MB, so that the file is never blocked for long."""

_ARRANGEMENT = "arrangement"
"""A key among the lab's facts. Other versions of hvgui ignore keys that they don't know."""
_MOST_ARRANGEMENT_LETTERS = 4 * 1024 * 1024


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
        self._place = _place(path) if is_lasting else None
        self._next_command = 1 + _number(connection, "SELECT coalesce(max(number), 0) FROM command")
        self.go_to(branch)

    @classmethod
    def create(cls, path: Path, *, name: str, seed: int, start_ns: int = 0) -> LabFile:
        """Create a lab file with an empty first branch. After an error, no file is left.

        Raises LabError if the path already exists or can't be written.
        """
        if is_there(path):
            raise LabError(f"{path} already exists. Select another name, or delete the file first.")
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            with claimed_draft(path) as draft:
                _lay_out(draft, name=name, seed=seed, start_ns=start_ns)
                put_in_place(draft, path)
            return cls.attach(path, branch=1)
        except (OSError, sqlite3.Error) as error:
            raise LabError(f"Can't write {path} because {why_not_written(error, path.parent)}.") from error

    @classmethod
    def attach(cls, path: Path, *, branch: int) -> LabFile:
        """Open an existing lab file that `lab_reading` has checked. Raises sqlite3.Error."""
        writer = LabWriter(path)
        try:
            writer.begin()
            _note_numpy(writer.connection)
            note_engine(writer.connection)
            # Write the first mark to the file before anything else, so that no earlier copy has it.
            writer.commit(into_file=True)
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
            return cls(path, connection, branch, is_lasting=False)
        except BaseException:
            connection.close()
            raise

    def lies_at(self, path: Path) -> bool:
        """Return whether a path leads to this file."""
        return self._place is not None and is_there(path) and _place(path) == self._place

    def add_command(self, time_ns: int, request: Request, title: str, *, joins: bool = False) -> int:
        """Add a request to the journal and return its number. `joins`: it's undone together with the one before."""
        number = self._next_command
        row = (number, self.branch, time_ns, wall_time(), title, msgspec.msgpack.encode(request))
        self._begin()
        self.connection.execute("INSERT INTO command VALUES (?, ?, ?, ?, ?, ?, ?)", (*row, checksum(row)))
        if joins and self.last_command:
            first = lines.first_of_step(self.connection, self.last_command)
            self.connection.execute("INSERT OR REPLACE INTO undo_step VALUES (?, ?)", (number, first))
        self._next_command += 1
        self.last_command = number
        return number

    def add_events(self, events: Iterable[Event]) -> None:
        """Save events. Events that a replay repeats are replaced."""
        self._begin()
        rows = (
            (
                self.branch,
                event.serial,
                event.time_ns,
                int(event.level),
                event.code,
                event.message,
                event.vm,
                event.node,
                event.task,
            )
            for event in events
        )
        self.connection.executemany(
            "INSERT OR REPLACE INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
            ((*row, checksum(row)) for row in rows),
        )

    def add_checkpoint(
        self, time_ns: int, world: bytes, *, command: int | None = None, work_seconds: float = 0.0
    ) -> None:
        """Save a state of the simulation after a request, and delete old ones that aren't needed anymore.
        `work_seconds`: how long calculating it took."""
        self._begin()
        command = self.last_command if command is None else command
        self.connection.execute(
            "INSERT INTO checkpoint (branch, time_ns, command, wall, work_seconds, size_bytes, world)"
            " VALUES (?, ?, ?, ?, ?, ?, ?)",
            (self.branch, time_ns, command, wall_time(), work_seconds, len(world), packed(world)),
        )
        thin(self.connection, self.branch)

    def add_samples(self, step_seconds: int, chunk: Chunk | VmChunk) -> None:
        """Save performance data."""
        self._begin()
        self.connection.execute(
            f"INSERT OR REPLACE INTO {chunk.table} VALUES (?, ?, ?, ?, ?, ?)",  # noqa: S608 - one of two names of ours
            (self.branch, step_seconds, chunk.start_ns, chunk.end_ns, len(chunk), chunk.packed()),
        )

    def forget_samples(self, step_seconds: int, before_ns: int) -> None:
        """Delete the performance data of the branch before a moment."""
        self._begin()
        for question in (
            "DELETE FROM sample WHERE branch = ? AND step_seconds = ? AND end_ns < ?",
            "DELETE FROM vm_sample WHERE branch = ? AND step_seconds = ? AND end_ns < ?",
        ):
            self.connection.execute(question, (self.branch, step_seconds, before_ns))

    def thin_samples(self, now_ns: int) -> Iterator[bool]:
        """Reduce old performance data step by step."""
        return thinned(self.connection, self._begin, self.branch, now_ns)

    # Branches: see `lab_branches`. The caller has to commit.

    def go_to(self, branch: int) -> None:
        """Continue at the end of a branch."""
        place = lines.present_of(self.connection, branch)
        self.branch, self.last_command = branch, place.last_command
        self.undone = lines.undone_from(self.connection, branch)

    def live(self, branch: int) -> None:
        """Switch to another branch."""
        self._begin()
        self.connection.execute("UPDATE lab SET value = ? WHERE key = 'branch'", (str(branch),))
        self.go_to(branch)

    def add_branch(self, *, parent: int, parent_command: int, start_ns: int, name: str) -> int:
        """Create a branch that begins after a request, and switch to it."""
        self._begin()
        branch = lab_branches.add(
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
        self.live(lab_branches.part_from_undone(self.connection, self.branch, last_event))

    def rename_branch(self, branch: int, name: str) -> None:
        """Rename a branch."""
        self._begin()
        self.connection.execute("UPDATE branch SET name = ? WHERE number = ?", (name, branch))

    def delete_branch(self, branch: int) -> None:
        """Delete a branch with everything that only belongs to it."""
        self._begin()
        lab_branches.delete(self.connection, branch)

    @property
    def arrangement(self) -> str:
        """Return the folders and saved searches of the window. Empty: there are none."""
        row = self.connection.execute("SELECT value FROM lab WHERE key = ?", (_ARRANGEMENT,)).fetchone()
        return "" if row is None or len(row[0]) > _MOST_ARRANGEMENT_LETTERS else str(row[0])

    def keep_arrangement(self, text: str) -> None:
        """Save the folders and saved searches of the window. They are the same for all branches."""
        self._begin()
        self.connection.execute("INSERT OR REPLACE INTO lab VALUES (?, ?)", (_ARRANGEMENT, text))

    def reach(self, time_ns: int) -> None:
        """Record the present time, at which the lab continues when it's opened."""
        self._begin()
        self.connection.execute("UPDATE branch SET reached_ns = ? WHERE number = ?", (time_ns, self.branch))

    def commit(self, *, into_file: bool = False) -> None:
        """Save all changes permanently. `into_file`: in the file itself, not only in its log.

        Raises OSError if the file has been moved or deleted, because anything written then would be lost.
        """
        if self._place is not None and not self.lies_at(self.path):
            raise OSError("it was moved, deleted, or replaced by another program")
        if self._writer is not None:
            self._writer.commit(into_file=into_file)
        elif self.connection.in_transaction:
            self.connection.execute("COMMIT")

    def roll_back(self) -> None:
        """Discard all changes since the last commit."""
        self._roll_back()
        self._next_command = 1 + _number(self.connection, "SELECT coalesce(max(number), 0) FROM command")
        self.go_to(lived_branch(self.connection))

    def copy_to(self, path: Path) -> None:
        """Copy the lab to another path. An existing file there is only replaced when the copy is complete.

        Raises LabError.
        """
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            with claimed_draft(path) as draft:
                self._copy(draft)
                finish(draft)
                put_in_place(draft, path)
        except (OSError, sqlite3.Error) as error:
            why = why_not_written(error, path.parent)
            raise LabError(f"Can't save the lab as {path} because {why}.") from error

    def _copy(self, draft: Path) -> None:
        with contextlib.closing(sqlite3.connect(draft, isolation_level=None)) as copy:
            self.connection.backup(copy, pages=COPY_PAGES)
            # A log of this lab doesn't belong to the copy.
            copy.execute("BEGIN")
            write_mark(copy)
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


def _place(path: Path) -> tuple[int, int]:
    """Return a value that uniquely identifies the file at a path."""
    status = path.stat()
    return status.st_dev, status.st_ino


def lived_branch(connection: sqlite3.Connection) -> int:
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


def _lay_out(path: Path, *, name: str, seed: int, start_ns: int) -> None:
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


def _number(connection: sqlite3.Connection, question: str) -> int:
    return int(connection.execute(question).fetchone()[0])
