"""Saved memory beside a configuration: `<id>.vsv` in a folder of the id's name, from 2016 on `<id>.vmrs` beside it."""

from __future__ import annotations

from pathlib import Path

from hvgui.cluster.units import MIB
from hvgui.exchange.imports.places import OutsideError, within

LEAST_BYTES = 16 * MIB
"""Every VM of 2016 and later has a `.vmrs` file. A smaller one holds no memory."""


def memory_file(configuration: Path, folder: Path) -> Path | None:
    """Return the file with the saved memory of a configuration, or None if it is missing."""
    name = configuration.stem
    try:
        return within(folder, configuration.parent / name / f"{name}.vsv")
    except OutsideError:
        return None


def saved_bytes(configuration: Path, folder: Path, most_bytes: int) -> int:
    """Return the bytes that a foreign VM reads to resume: the file size, capped at its memory. 0 if there are none."""
    path = memory_file(configuration, folder)
    try:
        if path is not None:
            return max(0, min(path.stat().st_size, most_bytes))
        states = (configuration.with_suffix(suffix) for suffix in (".vmrs", ".VMRS"))
        size = max((one.stat().st_size for one in states if one.is_file() and within(folder, one)), default=0)
        return min(size, most_bytes) if size >= LEAST_BYTES else 0
    except (OSError, OutsideError):
        return 0
