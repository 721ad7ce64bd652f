"""The reminder that the real cluster still has health findings that were fixed only in the lab."""

from __future__ import annotations


def caveat_lines(caveat: str) -> list[str]:
    """Return the reminder after an empty line, or nothing if the lab hides no finding."""
    return ["", f"{caveat} See hvgui health."] if caveat else []
