"""Reads from a lab's file the states and requests that a runbook is made from."""

import sqlite3

import msgspec

from hvgui.cluster.records.events import Event
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.file import branches
from hvgui.lab.file.reading import LoggedRequest, commands_of, last_events, restore_point_on_path
from hvgui.lab.file.schema import decompress_state, last_older_state
from hvgui.lab.messages.errors import LabError


class HistoryPart(msgspec.Struct):
    """A segment of the history: the state that it begins with, and its requests."""

    world: World
    commands: list[LoggedRequest]
    is_older: bool
    """Whether another version of hvgui simulated it, so that a replay may turn out differently."""
    stored_events: tuple[Event, ...] = ()
    """For an older part: the events from its beginning on."""
    has_ended_quietly: bool = False
    """Whether the history ends with this older part, all of whose work had ended. That may take longer in a replay."""


def history_parts(connection: sqlite3.Connection, line: branches.Line) -> list[HistoryPart]:
    """Return the part that another version of hvgui simulated, if any, and this version's part. Raises LabError."""
    last_older = last_older_state(connection)
    starts = [_first_state(connection, line, 0)]
    last_commands = [branches.NO_LIMIT]
    if last_older:
        # The older part ends where this version saved its first state, if it has saved one.
        own_command, own_state = _first_state(connection, line, last_older)
        if own_state is not None:
            starts.append((own_command, own_state))
            last_commands.insert(0, own_command)
    parts: list[HistoryPart] = []
    for (included_command, state), last_command in zip(starts, last_commands, strict=True):
        if state is None:
            continue
        world = saved_world.restore(state)
        later_commands = commands_of(connection, line, included_command, world.now_ns)
        commands = [command for command in later_commands if command.number <= last_command]
        is_older = bool(last_older) and not parts
        events = last_events(connection, line, branches.NO_LIMIT, from_ns=world.now_ns) if is_older and commands else ()
        parts.append(HistoryPart(world, commands, is_older, events))
    if not parts:
        raise LabError("it doesn't contain a saved cluster state.")
    if parts[-1].is_older and parts[-1].commands:
        parts[-1].has_ended_quietly = _is_quiet_at_end(connection, line)
    return parts


def _is_quiet_at_end(connection: sqlite3.Connection, line: branches.Line) -> bool:
    """Return whether the last saved state has all commands, and nothing in progress."""
    point = restore_point_on_path(connection, line, until_ns=0)
    return not point.commands and run.is_quiet(saved_world.restore(point.world), with_repairs=False)


def _first_state(connection: sqlite3.Connection, line: branches.Line, older: int) -> tuple[int, bytes | None]:
    """Return the last command that a state includes, and that state: the first on the line with a number above `older`.

    The state is None if there is no such one.
    """
    for segment in reversed(line):
        row = connection.execute(
            "SELECT command, size_bytes, world FROM checkpoint WHERE branch = ? AND number > ? AND command <= ?"
            " AND time_ns <= ? ORDER BY time_ns, command, number LIMIT 1",
            (segment.branch, older, segment.last_command, segment.until_ns),
        ).fetchone()
        if row is not None:
            command, size_bytes, packed = row
            return int(command), decompress_state(packed, int(size_bytes))
    return 0, None


def day_of_rehearsal(connection: sqlite3.Connection, line: branches.Line) -> str:
    """Return the date of the last request."""
    row = connection.execute("SELECT max(wall) FROM command WHERE branch = ?", (line[0].branch,)).fetchone()
    return str(row[0] or "")[:10]
