"""Endings of file names that people type."""

from __future__ import annotations

from pathlib import Path


def with_ending(path: Path, ending: str, *others: str) -> Path:
    """Return the path with an extension (".hvlab") added, unless it already has that or one of the alternatives.

    The text after the last dot can be part of the name: `cluster 1.5` becomes `cluster 1.5.hvlab`.
    """
    name = path.name.lower()
    if any(name.endswith(one.lower()) and len(name) > len(one) for one in (ending, *others)):
        return path
    return path.with_name(path.name + ending)
