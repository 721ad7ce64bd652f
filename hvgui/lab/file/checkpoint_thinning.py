"""Decides which saved states to keep: many of the last minutes, and fewer of earlier times.

Going back to a moment costs the engine time needed to replay from the previous checkpoint. A checkpoint is therefore
only deleted if replaying between its neighbors stays within an acceptable waiting time.
"""

from __future__ import annotations

import sqlite3
from typing import NamedTuple

from hvgui.cluster.units import NANOSECONDS
from hvgui.lab.file.lived_by import older_checkpoints

NEWEST = 2
"""This many are always kept, so that there is a fallback if the newest is damaged."""
FINE_AGE_NS = 3_600 * NANOSECONDS
"""Checkpoints younger than this are kept closer together."""
FINE_GAP_NS = 60 * NANOSECONDS
LEAST_GAP_NS = 600 * NANOSECONDS
AGE_PER_GAP = 16
"""The gap between checkpoints is at most a sixteenth of their age, so a week needs about a hundred."""
MOST_WORK_SECONDS = 0.3
"""Maximum engine time between two checkpoints, which limits how long a replay takes."""
MOST_BYTES = 120 * 1024 * 1024
"""If a branch's checkpoints are larger than this in total, they may be further apart."""


class Mark(NamedTuple):
    """A saved state: its number, its time, and how long calculating it took."""

    number: int
    time_ns: int
    work_seconds: float = 0.0
    size_bytes: int = 0


def superfluous(checkpoints: list[Mark], most_work_seconds: float = MOST_WORK_SECONDS) -> dict[int, tuple[int, float]]:
    """Return the numbers of saved states that can be deleted, with the next state and the time that replaying up to it
    takes.

    The first one, which is the start of the lab, is always kept.
    """
    kept = list(checkpoints)
    if not kept:
        return {}
    now_ns = kept[-1].time_ns
    gone: dict[int, tuple[int, float]] = {}
    place = 1
    while place < len(kept) - NEWEST:
        one, behind = kept[place], kept[place + 1]
        work_seconds = one.work_seconds + behind.work_seconds
        if behind.time_ns - kept[place - 1].time_ns < _gap_ns(now_ns - one.time_ns) and (
            work_seconds < most_work_seconds
        ):
            gone[one.number] = (behind.number, work_seconds)
            kept[place + 1] = behind._replace(work_seconds=work_seconds)
            del kept[place]
        else:
            place += 1
    return gone


def _gap_ns(age_ns: int) -> int:
    if age_ns <= FINE_AGE_NS:
        return FINE_GAP_NS
    return max(LEAST_GAP_NS, age_ns // AGE_PER_GAP)


def thin(connection: sqlite3.Connection, branch: int) -> None:
    """Delete the saved states of a branch that aren't needed anymore.

    States from another version can't be recalculated, so they are kept, as is the first one after them.
    """
    rows = connection.execute(
        "SELECT number, time_ns, work_seconds, length(world) FROM checkpoint WHERE branch = ? AND number > ?"
        " ORDER BY time_ns, command, number",
        (branch, older_checkpoints(connection)),
    )
    marks = [Mark(*row) for row in rows]
    for number, (behind, work_seconds) in _superfluous_within(marks, MOST_BYTES).items():
        connection.execute("DELETE FROM checkpoint WHERE number = ?", (number,))
        connection.execute("UPDATE checkpoint SET work_seconds = ? WHERE number = ?", (work_seconds, behind))


def _superfluous_within(marks: list[Mark], most_bytes: int) -> dict[int, tuple[int, float]]:
    work_seconds = MOST_WORK_SECONDS
    while True:
        gone = superfluous(marks, work_seconds)
        if sum(mark.size_bytes for mark in marks if mark.number not in gone) <= most_bytes or work_seconds > _GIVEN_UP:
            return gone
        work_seconds *= 2.0


_GIVEN_UP = 60.0
"""With more work than this between checkpoints, going back would take too long, so a large file is preferred."""
