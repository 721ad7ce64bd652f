"""The reminder below an answer about a lab whose real cluster has findings that the lab doesn't."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.lab.health.check import first_look
from hvgui.lab.health.only_in_lab import real_cluster


def only_in_lab_lines(cluster: Cluster) -> list[str]:
    """Return the reminder after an empty line, or nothing if the lab hides no finding."""
    real = real_cluster(cluster)
    if real is None or real == cluster.record():
        return []
    hidden = first_look(cluster).about_real_cluster
    return ["", f"This is the lab's answer. {hidden} See hvgui health."] if hidden else []
