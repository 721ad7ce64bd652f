"""The reminders that an answer may not hold for the real cluster."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.knowledge.assumed_figures import (
    stand_in_note,
)


def stand_in_lines(cluster: Cluster) -> list[str]:
    """Return the note that a simulation rests on assumed values, before an empty line, or nothing."""
    note = stand_in_note(cluster)
    return [note, ""] if note else []


def caveat_lines(caveat: str) -> list[str]:
    """Return the reminder of findings that were fixed only in the lab, after an empty line, or nothing."""
    return ["", f"{caveat} See hvgui health."] if caveat else []
