"""How far a drain has come. Its chip and the status line both get that from here."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.tasks import Operation, Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.running_jobs import share_of_time
from hvgui.gui.model.migration import share_done


class DrainProgress:
    """The progress of draining some nodes."""

    def __init__(self, view: ClusterView, nodes: list[Node]) -> None:
        self._view = view
        self._nodes = [node.id for node in nodes]

    def _moved_share(self) -> float:
        """Migration time is roughly proportional to memory, so this tracks time more closely than a VM count."""
        cluster = self._view.cluster
        drains = self._view.incidents.log.drains
        left = {vm.id: vm.memory_bytes for node in self._nodes for vm in _vms_to_migrate(cluster, node)}
        moves = (task for node in self._nodes if node in drains for task in drains[node].moves.values())
        moved = (task.vm for task in moves if task.vm not in left and task.vm in cluster.vms)
        moved_bytes = sum(cluster.vms[vm].memory_bytes for vm in moved)
        moving_bytes = 0.0
        for task in (task for node in self._nodes for task in _running_migrations_from(cluster, node)):
            if task.vm in cluster.vms:
                # A VM has its new owner a moment before its migration ends.
                left[task.vm] = cluster.vms[task.vm].memory_bytes
                moving_bytes += left[task.vm] * share_done(self._view, task)
        return (moved_bytes + moving_bytes) / max(1, moved_bytes + sum(left.values()))

    @property
    def drained_ns(self) -> int | None:
        """When the last of the nodes will be empty, if that is known."""
        ends = [self._view.incidents.milestones().drained_ns.get(node) for node in self._nodes]
        return None if None in ends else max(end_ns or 0 for end_ns in ends)

    @property
    def bar_share(self) -> float:
        """How full every bar of the drain is: by its time, or by the moved memory while its end isn't known."""
        end_ns = _end_of_work_on(self._view, self._nodes)
        if end_ns is None:
            return self._moved_share()
        began_ns = min(operation.asked_ns for operation in _operations_on(self._view.cluster, self._nodes))
        return share_of_time(self._view, began_ns, in_seconds(end_ns - self._view.time_ns))


def _end_of_work_on(view: ClusterView, nodes: list[NodeId]) -> int | None:
    """Return when the jobs on these nodes end. A shutdown goes on after its drain."""
    return job_clock_of(view.bridge).end_ns(operation.id for operation in _operations_on(view.cluster, nodes))


def _operations_on(cluster: Cluster, nodes: list[NodeId]) -> list[Operation]:
    return [operation for operation in cluster.operations.running if operation.node in nodes]


def _running_migrations_from(cluster: Cluster, node: NodeId) -> list[Task]:
    outgoing = (task for task in cluster.tasks_on(node) if task.source == node)
    return [task for task in outgoing if task.kind.is_migration and task.state is TaskState.RUNNING]


def _vms_to_migrate(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the VMs that a drain has to migrate. Those that are off change their node at once."""
    vms = cluster.vms_owned_by(node)
    return [vm for vm in vms if vm.highly_available and (vm.state.holds_memory or vm.task is not None)]
