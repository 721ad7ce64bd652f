"""Verifies a lab file: replays every branch, and compares every saved state and event.

With the same numpy version, a lab gives bit-identical results on every system. With another version, sums may differ in
their last digits. Times then agree to the microsecond, and values to one part in a billion.

States are compared by meaning, not by their encoding. A saved state may or may not omit default values, and one that
was saved before a field existed doesn't contain it.
"""

from __future__ import annotations

import itertools
import math
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import format_clock
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.file import branches
from hvgui.lab.file.event_rows import SELECT_EVENTS, event_of
from hvgui.lab.file.moments import MomentChain, StoredMoment, moments_of
from hvgui.lab.file.reading import (
    LoggedRequest,
    as_lab_errors,
    commands_of,
    open_for_reading,
    restore_point_on_path,
    restore_world,
)
from hvgui.lab.file.schema import decompress_state, last_older_state, older_commands
from hvgui.lab.messages.errors import DamagedLabError, LabError

Watcher = Callable[[int, int, str], None]
"""Called with how many branches are done, how many there are, and where the replay is."""

MAX_NS = 1_000
"""Times from two numpy versions agree to the microsecond."""
_SHARE = 1e-9
"""The relative difference that is allowed between two numpy versions."""
_LEAST = 1e-3
"""The engine's values are bytes and seconds, so differences below a thousandth don't matter."""

_NO_FIGURE = 1e-100

Alike = Callable[[Any, Any], bool]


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


def verify(path: Path, watcher: Watcher | None = None) -> Verification:
    """Replay all branches of a lab and compare them. Raises LabError if the file can't be read."""
    found: list[BranchVerified] = []
    with open_for_reading(path) as connection:
        # Use one consistent view of the file throughout, because the lab may be running in a window at the same time.
        connection.execute("BEGIN")
        numbers = [
            (int(number), str(name))
            for number, name in connection.execute("SELECT number, name FROM branch ORDER BY number")
        ]
        if not numbers:
            raise DamagedLabError(f"{path} is damaged: it has no branch.")
        other, older = _other_numpy(connection), last_older_state(connection)
        for place, (number, name) in enumerate(numbers):
            if watcher is not None:
                watcher(place, len(numbers), name)
            try:
                with as_lab_errors(path):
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
        """The number of the last saved state that another engine has made."""
        self._first_event = 0
        self._to_the_bit = to_the_bit
        self._name = name
        self._is_other = False
        """Whether the replay is in a part that another engine version simulated."""
        self._moments = MomentChain(connection)
        self._line = branches.branch_path(connection, branch)
        self._own = self._line[0]
        self._sink = Recorder()
        self._world, self._behind = self._beginning(path)
        self._commands = 0
        self._states = 0
        self._older_commands = 0
        self._older_states = 0

    def run(self) -> BranchVerified:
        """Replay the branch. Raises _DifferenceError at the first difference, LabError if a request can't be
        repeated."""
        commands = commands_of(self._connection, (self._own,), self._behind, self._world.now_ns)
        waiting: LoggedRequest | None = next(commands, None)
        for number, time_ns, command, size_bytes, packed in self._saved_states():
            if self._is_other:
                while waiting is not None and waiting.number <= command:
                    self._read_older(waiting)
                    waiting = next(commands, None)
                self._begin_at(decompress_state(packed, int(size_bytes)), is_other=number <= self._older)
                continue
            while waiting is not None and waiting.number <= command:
                self._apply(waiting)
                waiting = next(commands, None)
            self._compare(int(time_ns), decompress_state(packed, int(size_bytes)))
            self._states += 1
        behind = itertools.chain([waiting] if waiting is not None else [], commands)
        if self._is_other:
            for one in behind:
                self._read_older(one)
            return self._verified()
        for one in behind:
            self._apply(one)
        self._advance(max(self._own.until_ns, self._world.now_ns))
        self._compare_events()
        return self._verified()

    def _read_older(self, command: LoggedRequest) -> None:
        for moment in moments_of(self._connection, command.number).values():
            self._moments.state_of(moment.number)
        self._older_commands += 1

    def _begin_at(self, kept: bytes, *, is_other: bool) -> None:
        """Begin at a later state, because an older version of hvgui made everything before it."""
        self._world, self._sink, self._is_other = saved_world.restore(kept), Recorder(), is_other
        self._first_event = self._world.last_event + 1
        self._older_states += is_other

    def _verified(self) -> BranchVerified:
        return BranchVerified(
            self._own.branch,
            self._name,
            self._commands,
            self._states,
            len(self._sink.events),
            self._world.now_ns,
            self._older_commands,
            self._older_states,
            sum(1 for _ in self._events(0, branches.NO_LIMIT if self._is_other else self._first_event)),
        )

    def _beginning(self, path: Path) -> tuple[World, int]:
        """Return the state at the beginning of the branch, and the last request before it."""
        if len(self._line) > 1:
            parents = branches.clip_path(
                self._line[1:], last_command=self._own.behind_command, until_ns=self._own.start_ns
            )
            kept = restore_point_on_path(self._connection, parents, until_ns=self._own.start_ns)
            self._is_other = kept.is_older or self._begins_older()
            return restore_world(kept.at_saved_state() if kept.is_older else kept, path), self._own.behind_command
        row = self._connection.execute(
            "SELECT number, command, size_bytes, world FROM checkpoint WHERE branch = ?"
            " ORDER BY time_ns, command, number LIMIT 1",
            (self._own.branch,),
        ).fetchone()
        if row is None:
            raise LabError("it doesn't contain a saved cluster state.")
        self._is_other = int(row[0]) <= self._older
        return saved_world.restore(decompress_state(row[3], int(row[2]))), int(row[1])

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

    def _saved_states(self) -> Iterator[tuple[Any, ...]]:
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
        moments = moments_of(self._connection, command.number)
        self._compare_moment(moments.get(True))
        outcome = run.apply(self._world, command.request, self._sink)
        if not outcome.accepted:
            reasons = " ".join(str(problem) for problem in outcome.problems)
            raise _DifferenceError(f"command {command.number} ({command.title}) is refused in the replay: {reasons}")
        self._advance(self._world.now_ns)
        self._compare_moment(moments.get(False))
        self._commands += 1

    def _compare_moment(self, moment: StoredMoment | None) -> None:
        if moment is not None:
            self._compare(moment.time_ns, self._moments.state_of(moment.number))

    def _advance(self, until_ns: int) -> None:
        if until_ns < self._world.now_ns:
            raise LabError(
                f"a state or command is earlier than {format_clock(self._world.now_ns)}, which it should follow."
            )
        run.advance_to(self._world, until_ns, self._sink)

    def _compare(self, time_ns: int, kept: bytes) -> None:
        self._advance(time_ns)
        difference = state_difference(kept, saved_world.snapshot(self._world), to_the_bit=self._to_the_bit)
        if difference is not None:
            raise _DifferenceError(f"at {format_clock(time_ns)}, {difference}")
        if not self._to_the_bit:
            # Continue from the saved state, so that rounding differences don't accumulate over a long lab.
            self._world = saved_world.restore(kept)

    def _compare_events(self) -> None:
        for one, other in itertools.zip_longest(self._events(self._first_event, branches.NO_LIMIT), self._sink.events):
            if not same_event(one, other, to_the_bit=self._to_the_bit):
                raise _DifferenceError(_event_difference(one, other))

    def _events(self, first: int, end: int) -> Iterator[Event]:
        """Return saved events by their numbers. Raises LabError for damaged ones."""
        rows = self._connection.execute(
            f"{SELECT_EVENTS} WHERE branch = ? AND serial >= ? AND serial < ? ORDER BY serial",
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


def same_event(one: Event | None, other: Event | None, *, to_the_bit: bool) -> bool:
    """Return whether a saved event and a replayed one are the same."""
    if one is not None and other is not None and one.details is None:
        other = msgspec.structs.replace(other, details=None)  # Older file versions didn't store them.
    if one == other or to_the_bit or one is None or other is None:
        return one == other
    moved = msgspec.structs.replace(other, time_ns=one.time_ns)
    return abs(one.time_ns - other.time_ns) <= MAX_NS and one == moved


def state_difference(kept: bytes, replayed: bytes, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two saved states in words. None: there is none. Raises ValueError."""
    if kept == replayed:
        return None
    # Go through a World, which calculates the values that the saved state omits.
    known = saved_world.snapshot(saved_world.restore(kept))
    return first_difference(saved_world.record_of(known), saved_world.record_of(replayed), to_the_bit=to_the_bit)


def first_difference(kept: object, replayed: object, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two records in words. None: there is none."""
    alike = _same if to_the_bit else _as_good_as_same
    return next(_differences(kept, replayed, "state", alike), None)


def _differences(one: Any, other: Any, where: str, alike: Alike) -> Iterator[str]:
    if isinstance(one, msgspec.Struct) and type(one) is type(other):
        for name in one.__struct_fields__:
            yield from _differences(getattr(one, name), getattr(other, name), f"{where}.{name}", alike)
    elif isinstance(one, dict) and isinstance(other, dict):
        for key in {**one, **other}:
            yield from _differences(one.get(key), other.get(key), f"{where}.{key}", alike)
        if one.keys() == other.keys() and list(one) != list(other):
            yield f"{where} is in a different order in the replay."
    elif isinstance(one, list | tuple) and isinstance(other, list | tuple) and len(one) == len(other):
        for place, (left, right) in enumerate(zip(one, other, strict=True)):
            yield from _differences(left, right, f"{where}[{place}]", alike)
    elif isinstance(one, bytes) and isinstance(other, bytes):
        if not alike(one, other):
            yield f"{where} has different values in the replay."
    elif type(one) is not type(other) or not alike(one, other):
        yield f"{where} is {_short(one)}, but {_short(other)} in the replay."


def _same(one: Any, other: Any) -> bool:
    return bool(one == other)


def _as_good_as_same(one: Any, other: Any) -> bool:
    if isinstance(one, bool | str):
        return bool(one == other)
    if isinstance(one, int):
        return bool(abs(one - other) <= MAX_NS) if abs(one) > MAX_NS else bool(one == other)
    if isinstance(one, float):
        return math.isclose(one, other, rel_tol=_SHARE, abs_tol=_LEAST)
    if isinstance(one, bytes) and one != other:
        return _columns_alike(one, other)
    return bool(one == other)


def _columns_alike(one: bytes, other: bytes) -> bool:
    """Compare columns, which are encoded as eight bytes per cell and contain either values or times."""
    if len(one) != len(other) or len(one) % 8:
        return False
    kept, replayed = np.frombuffer(one, "<f8"), np.frombuffer(other, "<f8")
    if _are_figures(kept) and _are_figures(replayed):
        return bool(np.allclose(kept, replayed, rtol=_SHARE, atol=_LEAST))
    moments, again = np.frombuffer(one, "<i8"), np.frombuffer(other, "<i8")
    return bool((np.abs(moments - again) <= MAX_NS).all())


def _are_figures(cells: NDArray[np.float64]) -> bool:
    """Tell values from times, which are almost zero when read as floats: 10**18 ns is about 1e-242."""
    sizes = np.abs(cells)
    return not bool(((sizes > 0.0) & (sizes < _NO_FIGURE)).any())


def _short(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 60 else f"{text[:57]}..."
