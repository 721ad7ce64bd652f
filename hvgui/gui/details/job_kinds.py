"""Makes the job of a task or an operation, whoever has started it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.gui.commands.lazy_dialogs import import_named

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge

MEMORY_JOB = "features.vms.memory.answer:MemoryJob"
JOB_KINDS = (
    "features.nodes.drain.answer:DrainJob",
    "features.nodes.drain.answer:FailbackJob",
    "features.migration.migrate.answer:MigrateJob",
    "features.nodes.maintenance.answer:MaintenanceJob",
    MEMORY_JOB,
    "features.storage.disks.add_disk.answer:AddDiskJob",
    "features.vms.import_vm.answer:ImportJob",
    "features.failures.answer:FailureJob",
    "features.storage.disks.expand_disk.job:ExpandDiskJob",
    "features.storage.move_storage.job:MoveStorageJob",
    "features.vms.checkpoints.jobs:TakeCheckpointJob",
    "features.vms.checkpoints.jobs:ApplyCheckpointJob",
    "features.vms.checkpoints.jobs:DeleteCheckpointJob",
    "features.vms.import_export.new_vm_dialog:NewVmJob",
    "features.nodes.add_node_dialog:AddNodeJob",
    "features.nodes.shutdown_dialog:ShutdownJob",
    "features.storage.extend_dialog:ExtendJob",
    "features.storage.pool.drives_job:DrivesJob",
)
"""Each is named in the module that words its answer. They are imported in turn, so the most frequent come first."""


def adopt_work(bridge: Bridge, work: Task | Operation) -> Job[Any] | None:
    """Return a new job that follows a task or an operation. None: it's no job, or its object is gone."""
    if isinstance(work, Task):
        work = bridge.task_log.first_of_job(work)
    for name in JOB_KINDS:
        job_kind: type[Job[Any]] = import_named(name)
        if isinstance(work, Task) and work.kind in job_kind.task_kinds:
            return job_kind.of_task(bridge, work)
        if isinstance(work, Operation) and work.request in job_kind.operation_requests:
            return job_kind.of_operation(bridge, work)
    return None
