"""Verifies a lab file: replays every branch, and compares every saved state and event.

With the same numpy version, a lab gives bit-identical results on every system. With another version, sums may differ in
their last digits. Times then agree to the microsecond, and values to one part in a billion.

States are compared by meaning, not by their encoding. A saved state may or may not omit default values, and one that
was saved before a field existed doesn't contain it.
"""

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
_RELATIVE_TOLERANCE = 1e-9
"""The relative difference that is allowed between two numpy versions."""
_ABSOLUTE_TOLERANCE = 1e-3
"""The engine's values are bytes and seconds, so differences below a thousandth don't matter."""

_SMALLEST_VALUE = 1e-100
"""A cell that is smaller than this when it's read as a float is really an integer: see `_are_floats`."""

Alike = Callable[[Any, Any], bool]
"""Returns whether a stored value and a replayed one count as the same."""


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
        has_compared_data = bool(self.commands or self.checkpoints or self.events)
        has_older_data = bool(self.older_commands or self.older_checkpoints or self.older_events)
        return has_compared_data or not has_older_data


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
    results: list[BranchVerified] = []
    difference = None
    with open_for_reading(path) as connection:
        # Use one consistent view of the file throughout, because the lab may be running in a window at the same time.
        connection.execute("BEGIN")
        rows = connection.execute("SELECT number, name FROM branch ORDER BY number")
        names = {int(number): str(name) for number, name in rows}
        if not names:
            raise DamagedLabError(f"{path} is damaged: it has no branch.")
        other_numpy = _other_numpy(connection)
        older = last_older_state(connection)
        for index, (number, name) in enumerate(names.items()):
            if watcher is not None:
                watcher(index, len(names), name)
            try:
                with as_lab_errors(path):
                    replay = _BranchReplay(connection, path, number, name, to_the_bit=other_numpy is None, older=older)
                    results.append(replay.run())
            except _DifferenceError as error:
                difference = f"Branch {name}: {error}"
                break
            except LabError as error:
                difference = f"Branch {name} can't be replayed: {error}"
                break
    return Verification(str(path), difference is None, difference, tuple(results), other_numpy, bool(older))


def _other_numpy(connection: sqlite3.Connection) -> str | None:
    row = connection.execute("SELECT value FROM lab WHERE key = 'numpy'").fetchone()
    if row is None:
        return None
    versions = str(row[0])[:200].split()
    return ", ".join(version for version in versions if version != np.__version__) or None


class _BranchReplay:
    """The replay of one branch, from its beginning to its end."""

    def __init__(
        self, connection: sqlite3.Connection, path: Path, branch: int, name: str, *, to_the_bit: bool, older: int
    ) -> None:
        self._connection = connection
        self._last_older_state = older
        """The number of the last saved state that another engine has made."""
        self._first_event = 0
        self._to_the_bit = to_the_bit
        self._name = name
        self._is_in_older_part = False
        """Whether the replay is in a part that another engine version simulated."""
        self._moments = MomentChain(connection)
        self._line = branches.branch_path(connection, branch)
        self._segment = self._line[0]
        self._sink = Recorder()
        self._world, self._last_command_before = self._beginning(path)
        self._command_count = 0
        self._state_count = 0
        self._older_command_count = 0
        self._older_state_count = 0

    def run(self) -> BranchVerified:
        """Replay the branch.

        Raises _DifferenceError at the first difference, LabError if a request can't be repeated.
        """
        commands = commands_of(self._connection, (self._segment,), self._last_command_before, self._world.now_ns)
        next_command = next(commands, None)
        for number, time_ns, last_command, size_bytes, packed in self._saved_states():
            # What another engine has simulated is only read. The replay begins at the first state after it.
            while next_command is not None and next_command.number <= last_command:
                self._read_or_apply(next_command)
                next_command = next(commands, None)
            state = decompress_state(packed, int(size_bytes))
            if self._is_in_older_part:
                self._begin_at(state, is_other=number <= self._last_older_state)
            else:
                self._compare(int(time_ns), state)
                self._state_count += 1
        if next_command is not None:
            for command in itertools.chain([next_command], commands):
                self._read_or_apply(command)
        if not self._is_in_older_part:
            self._advance(max(self._segment.until_ns, self._world.now_ns))
            self._compare_events()
        return self._result()

    def _read_or_apply(self, command: LoggedRequest) -> None:
        if self._is_in_older_part:
            self._read_older(command)
        else:
            self._apply(command)

    def _read_older(self, command: LoggedRequest) -> None:
        for moment in moments_of(self._connection, command.number).values():
            self._moments.state_of(moment.number)
        self._older_command_count += 1

    def _begin_at(self, state: bytes, *, is_other: bool) -> None:
        """Begin at a later state, because an older version of hvgui made everything before it."""
        self._world = saved_world.restore(state)
        self._sink = Recorder()
        self._is_in_older_part = is_other
        self._first_event = self._world.last_event + 1
        self._older_state_count += is_other

    def _result(self) -> BranchVerified:
        end_of_older_events = branches.NO_LIMIT if self._is_in_older_part else self._first_event
        return BranchVerified(
            self._segment.branch,
            self._name,
            self._command_count,
            self._state_count,
            len(self._sink.events),
            self._world.now_ns,
            self._older_command_count,
            self._older_state_count,
            sum(1 for _ in self._events(0, end_of_older_events)),
        )

    def _beginning(self, path: Path) -> tuple[World, int]:
        """Return the state at the beginning of the branch, and the last request before it."""
        if len(self._line) > 1:
            parents = branches.clip_path(
                self._line[1:], last_command=self._segment.behind_command, until_ns=self._segment.start_ns
            )
            point = restore_point_on_path(self._connection, parents, until_ns=self._segment.start_ns)
            self._is_in_older_part = point.is_older or self._begins_older()
            if point.is_older:
                point = point.at_saved_state()
            return restore_world(point, path), self._segment.behind_command
        row = self._connection.execute(
            "SELECT number, command, size_bytes, world FROM checkpoint WHERE branch = ?"
            " ORDER BY time_ns, command, number LIMIT 1",
            (self._segment.branch,),
        ).fetchone()
        if row is None:
            raise LabError("it doesn't contain a saved cluster state.")
        number, command, size_bytes, packed = row
        self._is_in_older_part = int(number) <= self._last_older_state
        return saved_world.restore(decompress_state(packed, int(size_bytes))), int(command)

    def _begins_older(self) -> bool:
        """Return whether an older version of hvgui made the beginning of the branch."""
        state, command = (
            self._connection.execute(query, (self._segment.branch,)).fetchone()[0]
            for query in (
                "SELECT min(number) FROM checkpoint WHERE branch = ?",
                "SELECT min(number) FROM command WHERE branch = ?",
            )
        )
        is_older_state = state is not None and state <= self._last_older_state
        return is_older_state or (command is not None and command <= older_commands(self._connection))

    def _saved_states(self) -> Iterator[tuple[Any, ...]]:
        # Read one at a time, because a week's states together would use too much memory.
        numbers = self._connection.execute(
            "SELECT number FROM checkpoint WHERE branch = ? ORDER BY time_ns, command, number", (self._segment.branch,)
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
        self._command_count += 1

    def _compare_moment(self, moment: StoredMoment | None) -> None:
        if moment is not None:
            self._compare(moment.time_ns, self._moments.state_of(moment.number))

    def _advance(self, until_ns: int) -> None:
        if until_ns < self._world.now_ns:
            raise LabError(
                f"a state or command is earlier than {format_clock(self._world.now_ns)}, which it should follow."
            )
        run.advance_to(self._world, until_ns, self._sink)

    def _compare(self, time_ns: int, stored: bytes) -> None:
        self._advance(time_ns)
        difference = state_difference(stored, saved_world.snapshot(self._world), to_the_bit=self._to_the_bit)
        if difference is not None:
            raise _DifferenceError(f"at {format_clock(time_ns)}, {difference}")
        if not self._to_the_bit:
            # Continue from the saved state, so that rounding differences don't accumulate over a long lab.
            self._world = saved_world.restore(stored)

    def _compare_events(self) -> None:
        for stored, replayed in itertools.zip_longest(
            self._events(self._first_event, branches.NO_LIMIT), self._sink.events
        ):
            if not same_event(stored, replayed, to_the_bit=self._to_the_bit):
                raise _DifferenceError(_event_difference(stored, replayed))

    def _events(self, first: int, end: int) -> Iterator[Event]:
        """Return saved events by their numbers. Raises LabError for damaged ones."""
        rows = self._connection.execute(
            f"{SELECT_EVENTS} WHERE branch = ? AND serial >= ? AND serial < ? ORDER BY serial",
            (self._segment.branch, first, end),
        )
        return (event_of(row) for row in rows)


def _event_difference(stored: Event | None, replayed: Event | None) -> str:
    if stored is None and replayed is not None:
        return f"the replay has an event at {format_clock(replayed.time_ns)} that isn't in the file: {replayed.message}"
    if replayed is None and stored is not None:
        return f"an event at {format_clock(stored.time_ns)} doesn't occur in the replay: {stored.message}"
    if stored is None or replayed is None:
        return "there is no event"
    return (
        f"event {stored.serial} at {format_clock(stored.time_ns)} is '{stored.message}', but in the replay it is "
        f"'{replayed.message}' at {format_clock(replayed.time_ns)}"
    )


# Comparing states and events


def same_event(one: Event | None, other: Event | None, *, to_the_bit: bool) -> bool:
    """Return whether a saved event and a replayed one are the same."""
    if one is None or other is None:
        return one is other
    if to_the_bit:
        return one == other
    at_same_time = msgspec.structs.replace(other, time_ns=one.time_ns)
    return abs(one.time_ns - other.time_ns) <= MAX_NS and one == at_same_time


def state_difference(kept: bytes, replayed: bytes, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two saved states in words. None: there is none. Raises ValueError."""
    if kept == replayed:
        return None
    # Go through a World, which calculates the values that the saved state omits.
    known = saved_world.snapshot(saved_world.restore(kept))
    return first_difference(saved_world.record_of(known), saved_world.record_of(replayed), to_the_bit=to_the_bit)


def first_difference(kept: object, replayed: object, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two records in words. None: there is none."""
    alike = _is_equal if to_the_bit else _is_nearly_equal
    return next(_differences(kept, replayed, "state", alike), None)


def _differences(stored: Any, replayed: Any, where: str, alike: Alike) -> Iterator[str]:
    if isinstance(stored, msgspec.Struct) and type(stored) is type(replayed):
        for name in stored.__struct_fields__:
            yield from _differences(getattr(stored, name), getattr(replayed, name), f"{where}.{name}", alike)
    elif isinstance(stored, dict) and isinstance(replayed, dict):
        for key in {**stored, **replayed}:
            yield from _differences(stored.get(key), replayed.get(key), f"{where}.{key}", alike)
        if stored.keys() == replayed.keys() and list(stored) != list(replayed):
            yield f"{where} is in a different order in the replay."
    elif isinstance(stored, list | tuple) and isinstance(replayed, list | tuple) and len(stored) == len(replayed):
        for index, (left, right) in enumerate(zip(stored, replayed, strict=True)):
            yield from _differences(left, right, f"{where}[{index}]", alike)
    elif isinstance(stored, bytes) and isinstance(replayed, bytes):
        if not alike(stored, replayed):
            yield f"{where} has different values in the replay."
    elif type(stored) is not type(replayed) or not alike(stored, replayed):
        yield f"{where} is {_short_repr(stored)}, but {_short_repr(replayed)} in the replay."


def _is_equal(stored: Any, replayed: Any) -> bool:
    return bool(stored == replayed)


def _is_nearly_equal(stored: Any, replayed: Any) -> bool:
    if isinstance(stored, bool | str):
        return bool(stored == replayed)
    if isinstance(stored, int):
        if abs(stored) > MAX_NS:
            return bool(abs(stored - replayed) <= MAX_NS)
        return bool(stored == replayed)
    if isinstance(stored, float):
        return math.isclose(stored, replayed, rel_tol=_RELATIVE_TOLERANCE, abs_tol=_ABSOLUTE_TOLERANCE)
    if isinstance(stored, bytes) and stored != replayed:
        return _columns_alike(stored, replayed)
    return bool(stored == replayed)


def _columns_alike(stored: bytes, replayed: bytes) -> bool:
    """Compare columns, which are encoded as eight bytes per cell and contain either values or times."""
    if len(stored) != len(replayed) or len(stored) % 8:
        return False
    stored_values = np.frombuffer(stored, "<f8")
    replayed_values = np.frombuffer(replayed, "<f8")
    if _are_floats(stored_values) and _are_floats(replayed_values):
        return bool(np.allclose(stored_values, replayed_values, rtol=_RELATIVE_TOLERANCE, atol=_ABSOLUTE_TOLERANCE))
    stored_ns = np.frombuffer(stored, "<i8")
    replayed_ns = np.frombuffer(replayed, "<i8")
    return bool((np.abs(stored_ns - replayed_ns) <= MAX_NS).all())


def _are_floats(cells: NDArray[np.float64]) -> bool:
    """Tell values from times, which are almost zero when read as floats: 10**18 ns is about 1e-242."""
    sizes = np.abs(cells)
    return not bool(((sizes > 0.0) & (sizes < _SMALLEST_VALUE)).any())


def _short_repr(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 60 else f"{text[:57]}..."
