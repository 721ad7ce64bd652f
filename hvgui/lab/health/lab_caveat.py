"""The reminder with an answer about a lab whose real cluster has findings that the lab doesn't."""

from hvgui.cluster.cluster import Cluster
from hvgui.lab.findings.real_cluster import real_cluster
lazy from hvgui.lab.health.check import first_look


def lab_caveat(cluster: Cluster) -> str:
    """Return the reminder. Empty: the lab hides no finding. It may take as long as two first looks of Health."""
    real = real_cluster(cluster)
    if real is None or real == cluster.record():
        return ""
    return first_look(cluster).caveat
