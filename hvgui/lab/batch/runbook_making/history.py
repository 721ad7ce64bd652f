"""Reads from a lab's file the states and requests that a runbook is made from."""

from __future__ import annotations

import sqlite3

import msgspec

from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.file import branches
from hvgui.lab.file.reading import LoggedRequest, commands_of
from hvgui.lab.file.schema import decompress_state, last_older_state
from hvgui.lab.messages.errors import LabError


class HistoryPart(msgspec.Struct):
    """A stretch of the history: the state that it begins with, and its requests."""

    world: World
    commands: list[LoggedRequest]
    is_older: bool
    """Whether another version of hvgui simulated it, so that a replay may turn out differently."""


def history_parts(connection: sqlite3.Connection, line: branches.Line) -> list[HistoryPart]:
    """Return the part that another version of hvgui simulated, if any, and this version's part. Raises LabError."""
    older = last_older_state(connection)
    starts = [_first_state(connection, line, number) for number in dict.fromkeys((0, older))]
    lasts = (starts[-1][0] if starts[-1][1] is not None else branches.NO_LIMIT, branches.NO_LIMIT)[-len(starts) :]
    parts: list[HistoryPart] = []
    for (behind, packed), last in zip(starts, lasts, strict=True):
        if packed is not None:
            world = saved_world.restore(packed)
            commands = [one for one in commands_of(connection, line, behind, world.now_ns) if one.number <= last]
            parts.append(HistoryPart(world, commands, is_older=bool(older) and not parts))
    if not parts:
        raise LabError("it doesn't contain a saved cluster state.")
    return parts


def _first_state(connection: sqlite3.Connection, line: branches.Line, older: int) -> tuple[int, bytes | None]:
    """Return the first state on a line that this version saved, and the last command that it includes.

    `older` is the number of the last state that another version saved.
    """
    for stretch in reversed(line):
        row = connection.execute(
            "SELECT command, size_bytes, world FROM checkpoint WHERE branch = ? AND number > ? AND command <= ?"
            " AND time_ns <= ? ORDER BY time_ns, command, number LIMIT 1",
            (stretch.branch, older, stretch.last_command, stretch.until_ns),
        ).fetchone()
        if row is not None:
            return int(row[0]), decompress_state(row[2], int(row[1]))
    return 0, None


def day_of_rehearsal(connection: sqlite3.Connection, line: branches.Line) -> str:
    """Return the date of the last request."""
    row = connection.execute("SELECT max(wall) FROM command WHERE branch = ?", (line[0].branch,)).fetchone()
    return str(row[0] or "")[:10]
