"""Finds the readings of a lab. One that has none, such as a lab of an earlier version, uses its first state."""

from __future__ import annotations

from pathlib import Path

from hvgui.cluster.records.readings import Readings
from hvgui.engine.saving import saved_world
from hvgui.exchange.inventory.comparing.summary import readings_of_first_state
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.file.schema import decompress_state
from hvgui.lab.messages.errors import LabError


def readings_of_lab(stored: Readings, path: Path) -> Readings:
    """Return the readings of the lab in a file, given those that its cluster has. Raises LabError."""
    if stored.own is not None:
        return stored
    with open_for_reading(path) as connection:
        row = connection.execute("SELECT size_bytes, world FROM checkpoint ORDER BY number LIMIT 1").fetchone()
        if row is None:
            raise LabError("it doesn't contain a saved cluster state.")
        first = saved_world.restore(decompress_state(row[1], int(row[0]))).cluster.record()
        return readings_of_first_state(first).plus(stored)
