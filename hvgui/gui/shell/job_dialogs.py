"""Opens a running or finished job in its dialog, whoever has started it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, Steps, finish_assemblies, open_in_steps
from hvgui.gui.details.job_kinds import adopt_work
from hvgui.gui.features.balancing.balance import dialog as balance
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.failures import dialog as failures
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.features.migration.migrate import dialog as migrate_dialog
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.processor_compatibility import dialog as compatibility
from hvgui.gui.features.migration.processor_compatibility.job import CompatibilityJob
from hvgui.gui.features.nodes import add_node_dialog, shutdown_dialog
from hvgui.gui.features.nodes.add_node_dialog import AddNodeJob
from hvgui.gui.features.nodes.drain import dialog as drain
from hvgui.gui.features.nodes.drain.job import DrainJob, FailbackJob
from hvgui.gui.features.nodes.maintenance import dialog as maintenance
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob
from hvgui.gui.features.storage import extend_dialog
from hvgui.gui.features.storage.disks.add_disk import dialog as add_disk
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.expand_disk import dialog as expand_disk
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskJob
from hvgui.gui.features.storage.move_storage import dialog as move_storage
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.gui.features.storage.pool import drives_dialog
from hvgui.gui.features.storage.pool.drives_job import DrivesJob
from hvgui.gui.features.vms.checkpoints import dialogs as checkpoints
from hvgui.gui.features.vms.checkpoints.jobs import ApplyCheckpointJob, DeleteCheckpointJob, TakeCheckpointJob
from hvgui.gui.features.vms.import_export import export_dialog, new_vm_dialog
from hvgui.gui.features.vms.import_export.export_job import ExportJob
from hvgui.gui.features.vms.import_export.new_vm_dialog import NewVmJob
from hvgui.gui.features.vms.import_vm import dialog as import_vm
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.features.vms.memory import dialog as memory
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lookup import latest_work_on
from hvgui.gui.jobs.open_jobs import open_jobs_of
from hvgui.gui.jobs.real_writing.job import WritingJob

DIALOGS: dict[type[Job[Any]], Callable[[Any, CommandContext], Steps]] = {
    ImportJob: import_vm.dialog_of_job,
    AddDiskJob: add_disk.dialog_of_job,
    ExpandDiskJob: expand_disk.dialog_of_job,
    MigrateJob: migrate_dialog.dialog_of_job,
    BalanceJob: balance.dialog_of_job,
    MaintenanceJob: maintenance.dialog_of_job,
    DrainJob: drain.dialog_of_job,
    FailbackJob: drain.dialog_of_job,
    FailureJob: failures.dialog_of_job,
    MemoryJob: memory.dialog_of_job,
    CompatibilityJob: compatibility.dialog_of_job,
    MoveStorageJob: move_storage.dialog_of_job,
    TakeCheckpointJob: checkpoints.dialog_of_job,
    ApplyCheckpointJob: checkpoints.dialog_of_job,
    DeleteCheckpointJob: checkpoints.dialog_of_job,
    NewVmJob: new_vm_dialog.dialog_of_job,
    ExportJob: export_dialog.dialog_of_job,
    AddNodeJob: add_node_dialog.dialog_of_job,
    shutdown_dialog.ShutdownJob: shutdown_dialog.dialog_of_job,
    extend_dialog.ExtendJob: extend_dialog.dialog_of_job,
    DrivesJob: drives_dialog.dialog_of_job,
}
"""For each kind of job, the function that builds a dialog around one."""


def open_job(context: CommandContext, work: Task | Operation | Job[Any], *, alone: bool = False) -> bool:
    """Open a job, or that of a task or an operation. Return False if there is no job to show.

    `alone`: a task of a plan gets a dialog of its own.
    """
    if context.bridge is None:
        return False
    finish_assemblies()
    open_jobs = open_jobs_of(context.bridge)
    if isinstance(work, Job):
        open_jobs.keep(work)  # The status line may have adopted it.
        _open(work, None, context)
        return True
    job = open_jobs.find_kept(work)
    # A real step that writes has a title, but no other task.
    if job is None or (alone and job.chip_title and not isinstance(job, WritingJob)):
        job = open_jobs.take_over_from_line(work) or adopt_work(context.bridge, work)
    if job is None or job.has_lost_its_vms:
        return False
    _open(job, work.vm, context)
    return True


def open_latest_job(context: CommandContext, vm: VmId) -> None:
    """Open the running job of a VM, or else its last one."""
    if context.bridge is None:
        return
    finish_assemblies()
    work = latest_work_on(context.bridge, vm)
    if isinstance(work, Task):
        open_job(context, work)
    elif isinstance(work, Event):
        _open(MemoryJob.of_applied_change(context.bridge, vm, work.time_ns), vm, context)
    elif work is not None:
        _open(work, vm, context)


def _open(job: Job[Any], shown_vm: VmId | None, context: CommandContext) -> None:
    if shown_vm is not None:
        job.focus_on(shown_vm)
    dialog = _open_dialog_of(job, context) or DIALOGS[type(job)](job, context)
    vms = [vm for vm in job.vms if vm in context.cluster.vms]
    open_in_steps(context, dialog, OpenMode.BESIDE, vms)


def _open_dialog_of(job: Job[Any], context: CommandContext) -> JobDialog[Any] | None:
    for dialog in context.parent.findChildren(JobDialog):
        if dialog.job is job and dialog.isVisible():
            return dialog
    return None
