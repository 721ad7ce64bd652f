"""The table `moment`: the states before and after commands, stored so that undo doesn't depend on a replay.

A row is a patch on the row before it, whichever branch that belongs to. The rows from one that holds a whole state up
to the next such row form a chain.
"""

import logging
import sqlite3
import zlib
from collections.abc import Generator, Iterator
from typing import NamedTuple

import msgspec

from hvgui.engine.saving.state_parts import PartsEncoder
from hvgui.engine.state.world import World
from hvgui.lab.file import branches
from hvgui.lab.file.branches import Line, PathMoment
from hvgui.lab.file.schema import MAX_WORLD_BYTES, checksum, compress_state, decompress_state, has_valid_checksum
from hvgui.lab.file.state_deltas import apply_patch, make_patch
from hvgui.lab.messages.errors import LabError

MAX_CHAIN_ROWS = 1_000
MAX_CHAIN_BYTES = 128 * 1024 * 1024
"""A chain ends when reading it means unpacking this much, which limits how long going to a moment takes."""

UNREADABLE = (LabError, ValueError, TypeError, OverflowError, zlib.error, msgspec.MsgspecError)
"""What reading a damaged moment raises."""
_log = logging.getLogger(__name__)


class StoredMoment(NamedTuple):
    """A row of the table, without its state."""

    number: int
    command: int
    is_before: bool
    time_ns: int

    @property
    def last_command(self) -> int:
        """Return the number up to which the state contains the commands of its line."""
        return self.command - self.is_before


class _MomentRow(NamedTuple):
    number: int
    first: int
    """The number of the first row of its chain."""
    command: int
    is_before: int
    size_bytes: int
    patch: bytes
    checksum: int


def moments_of(connection: sqlite3.Connection, command: int) -> dict[bool, StoredMoment]:
    """Return what is stored of a command: under True the moment before it, under False the one after it."""
    rows = connection.execute(
        "SELECT moment.number, is_before, time_ns FROM moment JOIN command ON command.number = moment.command"
        " WHERE moment.command = ? LIMIT 2",
        (command,),
    )
    return {
        bool(is_before): StoredMoment(int(number), command, bool(is_before), int(time_ns))
        for number, is_before, time_ns in rows
    }


def newest_moment(connection: sqlite3.Connection, line: Line, place: PathMoment) -> StoredMoment | None:
    """Return the last stored moment up to a place. `line` is the whole line of its branch."""
    last, following = branches.neighbor_commands(connection, line, place.last_command + 1)
    if following is not None:
        before_following = moments_of(connection, following).get(True)
        if before_following is not None and before_following.time_ns == place.time_ns:
            return before_following
    if last is None:
        return None
    after_last = moments_of(connection, last).get(False)
    if after_last is not None:
        return after_last
    # Of the commands in one undo step, only the first and the last are certain to have a moment.
    return moments_of(connection, branches.first_of_step(connection, last)).get(True)


class MomentChain:
    """Reads and writes stored moments. It keeps the last state, so that a later row of the same chain is quick."""

    def __init__(self, connection: sqlite3.Connection) -> None:
        self._connection = connection
        self._encoder = PartsEncoder()
        self.forget()

    def forget(self) -> None:
        """Forget the state, because rows were deleted or rolled back."""
        self._begin_chain(0, 0)

    def _begin_chain(self, first: int, number: int) -> None:
        """Drop the state that was kept. `first` is the chain's first row, and `number` the last row that was read."""
        self._parts: list[bytes] = []
        self._first = first
        self._number = number
        self._new_bytes = 0

    def state_of(self, number: int) -> bytes:
        """Return the saved state of a row. Raises one of `UNREADABLE`."""
        for _ in self._go_to(number):
            pass
        if sum(map(len, self._parts)) > MAX_WORLD_BYTES:
            raise LabError(f"stored moment {number} is too large.")
        return b"".join(self._parts)

    def _go_to(self, number: int) -> Iterator[None]:
        """Apply the patches up to a row, yielding after each."""
        first = int(self._row(number).first)
        if not 0 <= number - first < MAX_CHAIN_ROWS:
            raise LabError(f"stored moment {number} doesn't belong to a chain.")
        if first != self._first or number < self._number:
            self._begin_chain(first, first - 1)
        while self._number < number:
            row = self._row(self._number + 1)
            if row.first != first or self._new_bytes > MAX_CHAIN_BYTES:
                raise LabError(f"stored moment {row.number} doesn't belong to its chain.")
            self._parts, new_bytes = apply_patch(self._parts, decompress_state(row.patch, int(row.size_bytes)))
            self._number += 1
            self._new_bytes += new_bytes
            yield

    def _row(self, number: int) -> _MomentRow:
        row = self._connection.execute(
            "SELECT number, first, command, is_before, size_bytes, patch, checksum FROM moment WHERE number = ?",
            (number,),
        ).fetchone()
        if row is None:
            raise LabError(f"stored moment {number} is missing.")
        if not has_valid_checksum(row):
            raise LabError(f"stored moment {number} doesn't match its checksum.")
        return _MomentRow(*row)

    def next_row(self, world: World, command: int, *, is_before: bool) -> Generator[None, None, tuple[object, ...]]:
        """Return the row that stores a world next. Yields between steps of work.

        The caller inserts it, or calls `forget`.
        """
        last = int(self._connection.execute("SELECT coalesce(max(number), 0) FROM moment").fetchone()[0])
        try:
            if last != self._number:
                yield from self._go_to(last)
        except UNREADABLE as error:
            _log.warning("a new chain of moments begins: %s", error)
            self.forget()
        is_chain_full = last + 1 - self._first >= MAX_CHAIN_ROWS or self._new_bytes > MAX_CHAIN_BYTES
        if not self._number or is_chain_full:
            self._begin_chain(last + 1, last)
        parts = yield from self._encoder.parts_of(world)
        patch, new_bytes = yield from make_patch(self._parts, parts)
        self._parts = parts
        self._number = last + 1
        self._new_bytes += new_bytes
        row = (self._number, self._first, command, int(is_before), len(patch), compress_state(patch))
        return (*row, checksum(row))


def delete_unused_moments(connection: sqlite3.Connection) -> None:
    """Delete the moments of deleted commands, unless a later one of their chain is still needed."""
    connection.execute(
        "WITH needed AS (SELECT first, max(number) AS last FROM moment"
        " WHERE command IN (SELECT number FROM command) GROUP BY first)"
        " DELETE FROM moment WHERE number > coalesce((SELECT last FROM needed WHERE needed.first = moment.first), 0)"
    )
