"""Shortens a list of names for the title of a dialog."""

from __future__ import annotations

from collections.abc import Sequence

_MOST_NAMED = 3


def first_names(names: Sequence[str]) -> str:
    """Return the first few names, followed by an ellipsis if there are more."""
    return ", ".join(names[:_MOST_NAMED]) + ("…" if len(names) > _MOST_NAMED else "")
