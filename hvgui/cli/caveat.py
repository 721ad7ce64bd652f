"""The reminder below an answer about a lab whose real cluster has findings that the lab doesn't."""

from __future__ import annotations


def caveat_lines(caveat: str) -> list[str]:
    """Return the reminder after an empty line, or nothing if the lab hides no finding."""
    return ["", f"{caveat} See hvgui health."] if caveat else []
