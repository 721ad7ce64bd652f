"""Whether a text or a result may give a number of clients.

Nothing reads the clients of a real VM. An import gives it a few connections, so that a long blackout is noticed, but
that number is made up. Results have no number for it, and texts speak of "its clients".
"""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId


def counts_clients(cluster: Cluster, vms: Iterable[VmId] | None = None) -> bool:
    """Return whether the connections of these VMs, or of all, are a number to show.

    They are in a made-up lab, and where the user has entered them.
    """
    if not is_imported(cluster):
        return True
    records = map(cluster.vms.get, cluster.vms if vms is None else vms)
    return all(vm is not None and source_of(cluster, Input.CLIENTS, vm).is_known for vm in records)


def reported_connections(count: int | None, *, is_counted: bool) -> int | None:
    """Return a number of connections for a result. None: there are some, but their number is made up."""
    return count if is_counted or not count else None
