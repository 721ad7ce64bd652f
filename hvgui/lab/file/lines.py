"""Lines of history: the parts of branches that lead to a moment. A branch continues the one from which it begins.

A branch shares its parent's history up to the point where it forks. A line is therefore a chain of stretches, the
branch's own first. Command numbers increase along every line.
"""

from __future__ import annotations

import sqlite3

import msgspec

from hvgui.lab.messages.errors import LabError

MOST_BRANCHES = 10_000
MOST_ANCESTORS = 1_000
"""Maximum nesting depth of branches."""
NO_LIMIT = 2**63 - 1


class Stretch(msgspec.Struct, frozen=True):
    """A part of one branch, up to a request and a time."""

    branch: int
    behind_command: int
    """It starts after this command of its parents."""
    start_ns: int
    last_command: int
    until_ns: int


Line = tuple[Stretch, ...]


class LineMoment(msgspec.Struct, frozen=True):
    """A moment on a line of history: the last request before it, and the time."""

    branch: int
    last_command: int
    time_ns: int


def line_of(connection: sqlite3.Connection, branch: int) -> Line:
    """Return the whole line of history of a branch. Raises LabError if branches are invalid."""
    stretches: list[Stretch] = []
    seen: set[int] = set()
    number, last_command = branch, NO_LIMIT
    until_ns: int | None = None
    while len(seen) <= MOST_ANCESTORS:
        row = connection.execute(
            "SELECT parent, parent_command, start_ns, reached_ns FROM branch WHERE number = ?", (number,)
        ).fetchone()
        if row is None:
            raise LabError(f"branch {number} is missing.")
        parent, parent_command, start_ns, reached_ns = row
        until_ns = int(reached_ns) if until_ns is None else until_ns
        stretches.append(Stretch(number, int(parent_command), int(start_ns), last_command, until_ns))
        seen.add(number)
        if parent is None:
            return tuple(stretches)
        if parent in seen:
            raise LabError(f"branch {number} is older than its parent.")
        number, last_command, until_ns = int(parent), min(last_command, int(parent_command)), int(start_ns)
    raise LabError(f"a branch has more than {MOST_ANCESTORS} ancestors.")


def clipped(line: Line, *, last_command: int = NO_LIMIT, until_ns: int = NO_LIMIT) -> Line:
    """Return the line of history up to a request and a time."""
    kept = [
        msgspec.structs.replace(
            stretch, last_command=min(stretch.last_command, last_command), until_ns=min(stretch.until_ns, until_ns)
        )
        for stretch in line[:-1]
        if stretch.behind_command <= last_command and stretch.start_ns <= until_ns
    ]
    first = line[-1]
    kept.append(
        msgspec.structs.replace(
            first, last_command=min(first.last_command, last_command), until_ns=min(first.until_ns, until_ns)
        )
    )
    return tuple(kept)


def undone_from(connection: sqlite3.Connection, branch: int) -> int:
    """Return the number of the first undone request of a branch. 0: none."""
    row = connection.execute("SELECT undone FROM branch WHERE number = ?", (branch,)).fetchone()
    if row is None:
        raise LabError(f"branch {branch} is missing.")
    return int(row[0])


def last_command_at(connection: sqlite3.Connection, line: Line, time_ns: int) -> int:
    """Return the number of the last request up to a time, included. 0: none."""
    for stretch in clipped(line, until_ns=time_ns):
        row = connection.execute(
            "SELECT max(number) FROM command WHERE branch = ? AND number <= ? AND time_ns <= ?",
            (stretch.branch, stretch.last_command, time_ns),
        ).fetchone()
        if row[0] is not None:
            return int(row[0])
    return 0


def present_of(connection: sqlite3.Connection, branch: int) -> LineMoment:
    """Return the present moment of a branch: before its undone requests, or at its end. Raises LabError."""
    line = line_of(connection, branch)
    undone = undone_from(connection, branch)
    if undone:
        return before_command(connection, line, undone)
    return LineMoment(branch, last_command_at(connection, line, NO_LIMIT), end_of(connection, line))


def end_of(connection: sqlite3.Connection, line: Line) -> int:
    """Return the last time of a line of history."""
    row = connection.execute("SELECT max(time_ns) FROM command WHERE branch = ?", (line[0].branch,)).fetchone()
    return max(line[0].until_ns, int(row[0]) if row[0] is not None else 0)


def before_command(connection: sqlite3.Connection, line: Line, number: int) -> LineMoment:
    """Return the moment just before a request. Raises LabError if it isn't on the line."""
    for stretch in line:
        row = connection.execute(
            "SELECT time_ns FROM command WHERE branch = ? AND number = ? AND number <= ?",
            (stretch.branch, number, stretch.last_command),
        ).fetchone()
        if row is not None:
            return LineMoment(line[0].branch, number - 1, int(row[0]))
    raise LabError(f"command {number} is missing.")


def neighbours(connection: sqlite3.Connection, line: Line, number: int) -> tuple[int | None, int | None]:
    """Return the last request before a number, and the first one from that number on."""
    below = _extreme(connection, line, "max", "number < ?", number)
    above = _extreme(connection, line, "min", "number >= ?", number)
    return below, above


def first_of_step(connection: sqlite3.Connection, number: int) -> int:
    """Return the first of the requests that are undone together with this one."""
    row = connection.execute(
        "SELECT first_command FROM undo_step JOIN command ON number = first_command"
        " WHERE command = ? AND first_command < command",
        (number,),
    ).fetchone()
    return number if row is None else int(row[0])


def last_of_step(connection: sqlite3.Connection, line: Line, number: int) -> int:
    """Return the last request on a line of those that are undone together with this one."""
    row = connection.execute(
        "SELECT max(command) FROM undo_step WHERE command > ? AND first_command = ?",
        (number, first_of_step(connection, number)),
    ).fetchone()
    if row[0] is None:
        return number
    return _extreme(connection, line, "max", "number <= ?", int(row[0])) or number


def _extreme(connection: sqlite3.Connection, line: Line, which: str, where: str, number: int) -> int | None:
    found = [
        row[0]
        for stretch in line
        for row in connection.execute(
            f"SELECT {which}(number) FROM command WHERE branch = ? AND number <= ? AND {where}",  # noqa: S608 - ours
            (stretch.branch, stretch.last_command, number),
        )
        if row[0] is not None
    ]
    if not found:
        return None
    return int(max(found) if which == "max" else min(found))
