"""Remembers which version of the simulation made which part of a lab. Parts of another version can be shown, but not
replayed.

The lab records which engine generation runs it (`engine`), the newest checkpoint made by another generation
(`older_until`), and the newest command given to another generation (`older_command`). Replaying from such a checkpoint
could silently give a different world than it did originally. Only the checkpoint itself is reliable.
"""

from __future__ import annotations

import sqlite3

from hvgui.engine.generation import GENERATION

FACTS = {"engine": str(GENERATION)}
"""The facts of a new lab."""


def note_engine(connection: sqlite3.Connection) -> None:
    """Record that this version continues the lab. Raises sqlite3.Error."""
    if _number(connection, "engine") != GENERATION:
        older = {"older_until": older_checkpoints(connection), "older_command": older_commands(connection)}
        for key, value in {**FACTS, **{name: str(number) for name, number in older.items()}}.items():
            connection.execute("INSERT OR REPLACE INTO lab VALUES (?, ?)", (key, value))


def older_checkpoints(connection: sqlite3.Connection) -> int:
    """Return up to which number saved states come from another version. 0: none. Raises ValueError."""
    if _number(connection, "engine") == GENERATION:
        return _number(connection, "older_until")
    return int(connection.execute("SELECT coalesce(max(number), 0) FROM checkpoint").fetchone()[0])


def older_commands(connection: sqlite3.Connection) -> int:
    """Return up to which number requests come from another version. 0: none. Raises ValueError."""
    if _number(connection, "engine") == GENERATION:
        return _number(connection, "older_command")
    return int(connection.execute("SELECT coalesce(max(number), 0) FROM command").fetchone()[0])


def _number(connection: sqlite3.Connection, key: str) -> int:
    row = connection.execute("SELECT value FROM lab WHERE key = ?", (key,)).fetchone()
    return 0 if row is None else int(str(row[0])[:20])
