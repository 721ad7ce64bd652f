"""A lab of a followed cluster can't continue Hyper-V's jobs: no reading has their targets and what they have copied.

So it names them, and has their VMs as busy, like those that a backup was working on when they were read.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import VmId

_JOBS = {
    TaskKind.LIVE_MIGRATION: "a live migration",
    TaskKind.QUICK_MIGRATION: "a quick migration",
    TaskKind.MOVE: "a move to another node",
    TaskKind.STORAGE_MIGRATION: "a move of files",
    TaskKind.SNAPSHOT: "a new checkpoint",
    TaskKind.APPLY_SNAPSHOT: "a return to a checkpoint",
    TaskKind.MERGE: "a merge",
    TaskKind.SHUT_DOWN: "a shutdown",
    TaskKind.SAVE: "saving",
    TaskKind.CLONE: "an export",
}
_FROM_STATE = (TaskKind.START, TaskKind.FAILOVER)
"""The lab goes on with these from the state of their VM."""


def with_jobs_as_busy_vms(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with a fault for each VM that has a job in progress, which names the job."""
    jobs = dict(_jobs_by_vm(record))
    if not jobs:
        return record
    others = (fault for fault in record.gaps.faults if not (fault.kind is BadState.VM_BUSY and fault.vm in jobs))
    busy = (ReportedFault(BadState.VM_BUSY, vm=vm, state=job) for vm, job in jobs.items())
    return replace(record, gaps=replace(record.gaps, faults=(*others, *busy)))


def _jobs_by_vm(record: ClusterRecord) -> Iterator[tuple[VmId, str]]:
    """A VM's own job comes last, so it wins over the drain of its node."""
    draining = {node.id: node.name for node in record.nodes if node.drain is DrainState.IN_PROGRESS}
    for vm in record.vms:
        if vm.owner in draining and vm.highly_available and vm.state.holds_memory:
            yield vm.id, f"the drain of {draining[vm.owner]}"
    known_vms = {vm.id for vm in record.vms}
    for task in record.tasks:
        if task.vm in known_vms and task.kind not in _FROM_STATE and not task.state.has_ended:
            yield task.vm, _JOBS.get(task.kind, "another job")
