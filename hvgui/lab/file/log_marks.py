"""Whose log it is: SQLite applies whatever `-wal` file lies beside a database, also one that a killed session has left
of another lab, or of the same lab before a backup was copied over it.

A mark is therefore stored in both the lab and its log. Each time the log restarts, its first transaction writes a new
mark together with the previous one. The file without its log has one of these two. If it has another, the log belongs
to a different file.
"""

from __future__ import annotations

import contextlib
import sqlite3
import uuid

from hvgui.lab.file.lab_schema import harden

KEY = "log"
"""The key in the table `lab`. Its value is the mark, a space, and the previous mark."""


def write_mark(connection: sqlite3.Connection) -> None:
    """Mark a new log. The caller begins and commits the transaction. Raises sqlite3.Error."""
    before = _mark_in(connection)[0]
    connection.execute("INSERT OR REPLACE INTO lab VALUES (?, ?)", (KEY, f"{uuid.uuid4().hex} {before}"))


def is_foreign(alone: str, with_log: str) -> bool:
    """Return whether the log next to a file belongs to another file, given the URIs without and with the log."""
    with contextlib.ExitStack() as open_ones:
        try:
            whole = open_ones.enter_context(contextlib.closing(_connected(with_log)))
            file = open_ones.enter_context(contextlib.closing(_connected(alone)))
            own = _mark_in(file)[0]
        except (sqlite3.Error, UnicodeError):
            return False  # the file alone can't be read: it is damaged, and the log may repair it
        try:
            marks = _mark_in(whole)
            if own != marks[0]:
                # Another program may have restarted the log between the two reads. Reading again then gives another
                # result.
                return own != marks[1] and _mark_in(whole) == marks
        except (sqlite3.Error, UnicodeError):
            return _is_sound(file)
        # Logs of hvgui 0.1 have no mark, so they are judged by the file that results from applying them.
        return not _is_sound(whole) and _is_sound(file)


def _connected(address: str) -> sqlite3.Connection:
    connection = sqlite3.connect(address, uri=True, timeout=5.0, isolation_level=None)
    try:
        harden(connection)
    except sqlite3.Error:
        connection.close()
        raise
    return connection


def _mark_in(connection: sqlite3.Connection) -> tuple[str, str]:
    row = connection.execute("SELECT value FROM lab WHERE key = ?", (KEY,)).fetchone()
    mark, _, before = ("" if row is None else str(row[0])).partition(" ")
    return mark, before


def _is_sound(connection: sqlite3.Connection) -> bool:
    """Return whether all pages are consistent and the first branch is as old as the lab."""
    try:
        checked = connection.execute("PRAGMA quick_check(1)").fetchone()
        row = connection.execute(
            "SELECT value = (SELECT created FROM branch WHERE number = 1) FROM lab WHERE key = 'created'"
        ).fetchone()
    except (sqlite3.Error, UnicodeError):
        return False
    return checked == ("ok",) and (row is None or row[0] in (1, None))
