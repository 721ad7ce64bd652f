"""Who may read a file that is written from a cluster: a lab, a report, a runbook, a table, a picture or an export."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.exchange.files.permissions import Privacy


def privacy_of_cluster(cluster: Cluster) -> Privacy:
    """Return the privacy for a file that tells of a cluster. Only a made-up one is for everybody."""
    return Privacy.PRIVATE if is_imported(cluster) else Privacy.USUAL
