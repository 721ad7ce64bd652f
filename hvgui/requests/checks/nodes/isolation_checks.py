"""What the cluster loses if a failure cuts nodes off from each other, or from the witness."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Record
from hvgui.cluster.rules.effects import Effect, failing_over, leaving_vms, stopping
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.core.problems import Problem, vm_names, warning
from hvgui.requests.core.request import node_names


class Isolation:
    """The nodes that drop out of the cluster if some of its records change."""

    def __init__(self, cluster: Cluster, changed_records: Iterable[Record]) -> None:
        after = cluster.fork()
        for record in changed_records:
            after.put(record)
        self._cluster = cluster
        self._remaining = quorum_status(after).active
        self._lost: list[NodeId] = [node for node in quorum_status(cluster).active if node not in self._remaining]

    def warnings(self) -> Iterator[Problem]:
        """Yield a warning if the cluster stops or loses nodes."""
        if not self._lost:
            return
        if not self._remaining:
            yield warning("stops-cluster", "The cluster will stop because it loses quorum.", subject=self._cluster.name)
            return
        text = f"{node_names(self._cluster, self._lost)} will drop out of the cluster."
        vms = leaving_vms(self._cluster, self._lost)
        if vms:
            text += f" If that lasts, {vm_names(self._cluster, [vm.id for vm in vms])} will fail."
        yield warning("nodes-cut-off", text, subject=node_names(self._cluster, self._lost))

    def effects(self) -> list[Effect]:
        """Return the restarts that follow: on the remaining nodes, or on the same ones once the cluster runs again."""
        if self._remaining:
            return failing_over(self._cluster, self._lost)
        return stopping(leaving_vms(self._cluster, self._lost))
