"""Checks whether a lab's file is correct: replays every branch, and compares every saved state and event."""

from __future__ import annotations

import itertools
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import numpy as np

from hvgui.cluster.events import Event
from hvgui.cluster.units import format_clock
from hvgui.engine import run
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.lab.file import lines
from hvgui.lab.file.lab_reading import LoggedRequest, commands_of, event_of, kept_on, opened, told_of
from hvgui.lab.file.lived_by import older_checkpoints, older_commands
from hvgui.lab.file.packed_world import unpacked
from hvgui.lab.file.replay import world_of
from hvgui.lab.file.state_comparison import same_event, state_difference
from hvgui.lab.messages.errors import DamagedLabError, LabError


class BranchVerified(msgspec.Struct, frozen=True):
    """The result for one branch."""

    id: int
    name: str
    commands: int
    checkpoints: int
    events: int
    last_ns: int
    older_commands: int = 0
    """This and the next two count data from another engine version, which is checked for damage but not replayed."""
    older_checkpoints: int = 0
    older_events: int = 0

    @property
    def is_compared(self) -> bool:
        """Return whether any part of the branch could be replayed."""
        return bool(self.commands or self.checkpoints or self.events) or not (
            self.older_commands or self.older_checkpoints or self.older_events
        )


class Verification(msgspec.Struct, frozen=True):
    """The results for all branches."""

    path: str
    agrees: bool
    difference: str | None
    """The first difference, as a sentence."""
    branches: tuple[BranchVerified, ...]
    other_numpy: str | None = None
    """The other numpy version that has also run this lab, if any.

    Times were then compared to the microsecond and values to one part in a billion, not bit by bit.
    """
    other_engine: bool = False
    """Whether another engine version simulated a part of the lab. That part can't be replayed and wasn't compared."""


class _DifferenceError(Exception):
    """The replay differs from the file."""


Watcher = Callable[[int, int, str], None]
"""Called with how many branches are done, how many there are, and where the replay is."""


def verify(path: Path, watcher: Watcher | None = None) -> Verification:
    """Replay all branches of a lab and compare them. Raises LabError if the file can't be read."""
    found: list[BranchVerified] = []
    with opened(path) as connection:
        # Use one consistent view of the file throughout, because the lab may be running in a window at the same time.
        connection.execute("BEGIN")
        numbers = [
            (int(number), str(name))
            for number, name in connection.execute("SELECT number, name FROM branch ORDER BY number")
        ]
        if not numbers:
            raise DamagedLabError(f"{path} is damaged: it has no branch.")
        other, older = _other_numpy(connection), older_checkpoints(connection)
        for place, (number, name) in enumerate(numbers):
            if watcher is not None:
                watcher(place, len(numbers), name)
            try:
                with told_of(path):
                    found.append(_Replay(connection, path, number, name, to_the_bit=other is None, older=older).run())
            except _DifferenceError as difference:
                return Verification(str(path), False, f"Branch {name}: {difference}", tuple(found), other, bool(older))
            except LabError as error:
                sentence = f"Branch {name} can't be replayed: {error}"
                return Verification(str(path), False, sentence, tuple(found), other, bool(older))
    return Verification(str(path), True, None, tuple(found), other, bool(older))


def _other_numpy(connection: sqlite3.Connection) -> str | None:
    row = connection.execute("SELECT value FROM lab WHERE key = 'numpy'").fetchone()
    others = [one for one in str(row[0])[:200].split() if one != np.__version__] if row is not None else []
    return ", ".join(others) or None


class _Replay:
    """The replay of one branch, from its beginning to its end."""

    def __init__(
        self, connection: sqlite3.Connection, path: Path, branch: int, name: str, *, to_the_bit: bool, older: int
    ) -> None:
        self._connection = connection
        self._older = older
        """The number of the last checkpoint that another engine has made."""
        self._first_event = 0
        self._to_the_bit = to_the_bit
        self._name = name
        self._is_other = False
        """Whether the replay is in a part that another engine version simulated."""
        self._line = lines.line_of(connection, branch)
        self._own = self._line[0]
        self._sink = Recorder()
        self._world, self._behind = self._beginning(path)
        self._commands = 0
        self._checkpoints = 0
        self._older_commands = 0
        self._older_checkpoints = 0

    def run(self) -> BranchVerified:
        """Replay the branch. Raises _DifferenceError at the first difference, LabError if a request can't be
        repeated."""
        commands = commands_of(self._connection, (self._own,), self._behind, self._world.now_ns)
        waiting: LoggedRequest | None = next(commands, None)
        for number, time_ns, command, size_bytes, packed in self._kept_checkpoints():
            if self._is_other:
                while waiting is not None and waiting.number <= command:
                    waiting = next(commands, None)
                    self._older_commands += 1
                self._begin_at(unpacked(packed, int(size_bytes)), is_other=number <= self._older)
                continue
            while waiting is not None and waiting.number <= command:
                self._apply(waiting)
                waiting = next(commands, None)
            self._compare(int(time_ns), unpacked(packed, int(size_bytes)))
        behind = itertools.chain([waiting] if waiting is not None else [], commands)
        if self._is_other:
            self._older_commands += sum(1 for _ in behind)
            return self._verified()
        for one in behind:
            self._apply(one)
        self._advance(max(self._own.until_ns, self._world.now_ns))
        self._compare_events()
        return self._verified()

    def _begin_at(self, kept: bytes, *, is_other: bool) -> None:
        """Begin at a later state, because an older version of hvgui made everything before it."""
        self._world, self._sink, self._is_other = checkpoint.restore(kept), Recorder(), is_other
        self._first_event = self._world.last_event + 1
        self._older_checkpoints += is_other

    def _verified(self) -> BranchVerified:
        return BranchVerified(
            self._own.branch,
            self._name,
            self._commands,
            self._checkpoints,
            len(self._sink.events),
            self._world.now_ns,
            self._older_commands,
            self._older_checkpoints,
            sum(1 for _ in self._events(0, lines.NO_LIMIT if self._is_other else self._first_event)),
        )

    def _beginning(self, path: Path) -> tuple[World, int]:
        """Return the state at the beginning of the branch, and the last request before it."""
        if len(self._line) > 1:
            parents = lines.clipped(self._line[1:], last_command=self._own.behind_command, until_ns=self._own.start_ns)
            kept = kept_on(self._connection, parents, until_ns=self._own.start_ns)
            self._is_other = kept.is_older or self._begins_older()
            return world_of(kept.at_checkpoint() if kept.is_older else kept, path), self._own.behind_command
        row = self._connection.execute(
            "SELECT number, command, size_bytes, world FROM checkpoint WHERE branch = ?"
            " ORDER BY time_ns, command, number LIMIT 1",
            (self._own.branch,),
        ).fetchone()
        if row is None:
            raise LabError("it doesn't contain a state of the cluster.")
        self._is_other = int(row[0]) <= self._older
        return checkpoint.restore(unpacked(row[3], int(row[2]))), int(row[1])

    def _begins_older(self) -> bool:
        """Return whether an older version of hvgui made the beginning of the branch."""
        state, command = (
            self._connection.execute(question, (self._own.branch,)).fetchone()[0]
            for question in (
                "SELECT min(number) FROM checkpoint WHERE branch = ?",
                "SELECT min(number) FROM command WHERE branch = ?",
            )
        )
        is_older_state = state is not None and state <= self._older
        return is_older_state or (command is not None and command <= older_commands(self._connection))

    def _kept_checkpoints(self) -> Iterator[tuple[Any, ...]]:
        # Read one at a time, because a week's states together would use too much memory.
        numbers = self._connection.execute(
            "SELECT number FROM checkpoint WHERE branch = ? ORDER BY time_ns, command, number", (self._own.branch,)
        ).fetchall()
        for (number,) in numbers:
            yield self._connection.execute(
                "SELECT number, time_ns, command, size_bytes, world FROM checkpoint WHERE number = ?", (number,)
            ).fetchone()

    def _apply(self, command: LoggedRequest) -> None:
        self._advance(command.time_ns)
        outcome = run.apply(self._world, command.request, self._sink)
        if not outcome.accepted:
            reasons = " ".join(str(problem) for problem in outcome.problems)
            raise _DifferenceError(f"command {command.number} ({command.title}) is refused in the replay: {reasons}")
        self._advance(self._world.now_ns)
        self._commands += 1

    def _advance(self, until_ns: int) -> None:
        if until_ns < self._world.now_ns:
            raise LabError(
                f"a state or command is earlier than {format_clock(self._world.now_ns)}, which it should follow."
            )
        run.advance_to(self._world, until_ns, self._sink)

    def _compare(self, time_ns: int, kept: bytes) -> None:
        self._advance(time_ns)
        difference = state_difference(kept, checkpoint.snapshot(self._world), to_the_bit=self._to_the_bit)
        if difference is not None:
            raise _DifferenceError(f"at {format_clock(time_ns)}, {difference}")
        if not self._to_the_bit:
            # Continue from the saved state, so that rounding differences don't accumulate over a long lab.
            self._world = checkpoint.restore(kept)
        self._checkpoints += 1

    def _compare_events(self) -> None:
        for one, other in itertools.zip_longest(self._events(self._first_event, lines.NO_LIMIT), self._sink.events):
            if not same_event(one, other, to_the_bit=self._to_the_bit):
                raise _DifferenceError(_event_difference(one, other))

    def _events(self, first: int, end: int) -> Iterator[Event]:
        """Return saved events by their numbers. Raises LabError for damaged ones."""
        rows = self._connection.execute(
            "SELECT branch, serial, time_ns, level, code, message, vm, node, task, checksum FROM event"
            " WHERE branch = ? AND serial >= ? AND serial < ? ORDER BY serial",
            (self._own.branch, first, end),
        )
        return (event_of(row) for row in rows)


def _event_difference(kept: Event | None, replayed: Event | None) -> str:
    if kept is None and replayed is not None:
        return f"the replay has an event at {format_clock(replayed.time_ns)} that isn't in the file: {replayed.message}"
    if replayed is None and kept is not None:
        return f"an event at {format_clock(kept.time_ns)} doesn't occur in the replay: {kept.message}"
    if kept is None or replayed is None:
        return "there is no event"
    return (
        f"event {kept.serial} at {format_clock(kept.time_ns)} is '{kept.message}', but in the replay it is "
        f"'{replayed.message}' at {format_clock(replayed.time_ns)}"
    )
