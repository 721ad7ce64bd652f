"""Opens a running or finished job in its dialog, whoever has started it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, Steps, finish_assemblies, open_in_steps
from hvgui.gui.features.migration.migrate import dialog as migrate_dialog
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.storage.disks.add_disk import dialog as add_disk
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.expand_disk import dialog as expand_disk
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskJob
from hvgui.gui.features.vms.import_vm import dialog as import_vm
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.features.vms.memory import dialog as memory
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.jobs.finding import job_with_task, latest_work_on
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.bridge import Bridge

DIALOGS: dict[type[Job[Any]], Callable[[Any, CommandContext], Steps]] = {
    ImportJob: import_vm.dialog_of_job,
    AddDiskJob: add_disk.dialog_of_job,
    ExpandDiskJob: expand_disk.dialog_of_job,
    MigrateJob: migrate_dialog.dialog_of_job,
    MemoryJob: memory.dialog_of_job,
}
"""For each kind of job, the function that builds a dialog around one."""


def open_job(context: CommandContext, task: Task) -> bool:
    """Open the job of a task, or bring its dialog to the front. Return False if there is no job to show."""
    if context.bridge is None:
        return False
    finish_assemblies()
    job = job_with_task(context.bridge, task) or _job_from_task(
        context.bridge, context.bridge.task_log.first_of_job(task)
    )
    if job is None or job.has_lost_its_vms:
        return False
    _open(job, task.vm, context)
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


def _open(job: Job[Any], shown_vm: VmId, context: CommandContext) -> None:
    job.focus_on(shown_vm)
    dialog = _open_dialog_of(job, context) or DIALOGS[type(job)](job, context)
    vms = [vm for vm in job.vms if vm in context.cluster.vms]
    open_in_steps(context, dialog, OpenMode.BESIDE, vms)


def _job_from_task(bridge: Bridge, task: Task) -> Job[Any] | None:
    for job_kind in DIALOGS:
        if task.kind in job_kind.task_kinds:
            return job_kind.of_task(bridge, task)
    return None


def _open_dialog_of(job: Job[Any], context: CommandContext) -> JobDialog[Any] | None:
    for dialog in context.parent.findChildren(JobDialog):
        if dialog.job is job and dialog.isVisible():
            return dialog
    return None
