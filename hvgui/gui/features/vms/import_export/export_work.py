"""Plans the export of each VM, and writes them one after the other."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot, by_id, checkpoints_below, files
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.carried_fields import as_of_checkpoint
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.export.plan import ExportPlan, export_folder, plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.exchange.vhd.errors import StoppedError, VhdError
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.worker_thread import FileJob, error_sentence


def real_export_bytes(vm: VirtualMachine) -> int:
    """Return what Hyper-V writes for a VM: all its disk files, its memory, and that of its checkpoints."""
    disk_bytes = sum(file.file_bytes for file in files(vm.snapshots, vm.disks).values())
    memory_bytes = vm.assigned_bytes or vm.saved_bytes
    return disk_bytes + memory_bytes + sum(checkpoint.memory_bytes for checkpoint in vm.snapshots)


@dataclass(frozen=True)
class PlannedExport:
    """The plan for one VM, or why it can't be exported."""

    vm: VmId
    name: str
    plan: ExportPlan | None = None
    reason: str = ""


@dataclass
class ExportResults:
    """The result for each VM, filled by the worker thread and read afterwards."""

    sentences: dict[VmId, str] = field(default_factory=dict)
    failed: set[VmId] = field(default_factory=set)
    folders: dict[VmId, Path] = field(default_factory=dict)
    """The folders of the exports that are complete."""
    canceled: set[VmId] = field(default_factory=set)
    """The VMs among the failed ones whose export the user has stopped."""


def planned_export(
    cluster: Cluster, vm: VmId, into: Path | None, *, configuration_only: bool, dynamic_disks: bool
) -> PlannedExport:
    """Plan an export, or say why it isn't possible. `into` is None if no folder is selected."""
    name = cluster.vms[vm].name
    try:
        plan = plan_export(cluster, vm, configuration_only=configuration_only, dynamic_disks=dynamic_disks)
    except VhdError as error:
        return PlannedExport(vm, name, reason=error_sentence(error))
    if into is not None and export_folder(plan, into).exists():
        reason = tr("{folder} already exists. Select another folder.", folder=str(export_folder(plan, into)))
        return PlannedExport(vm, name, reason=reason)
    return PlannedExport(vm, name, plan)


def work_of(wanted: Sequence[PlannedExport], into: Path, results: ExportResults) -> FileJob:
    """Return the work that exports all VMs. A failure doesn't stop the others."""
    ready = [(export, export.plan) for export in wanted if export.plan is not None]
    sizes = [max(1, sum(disk.disk.file_bytes for disk in plan.disks)) for _, plan in ready]

    def work(watch: Watch) -> str:
        total_bytes = sum(sizes)
        before = 0
        for (export, plan), size in zip(ready, sizes, strict=True):
            try:
                folder = export_vm(plan, into, watch=partial(_report_progress, watch, before, size, total_bytes))
                results.folders[export.vm] = folder
                results.failed.discard(export.vm)
                results.sentences[export.vm] = tr("Exported to {folder}.", folder=str(folder))
            except StoppedError:
                results.sentences[export.vm] = tr("Canceled. All exported files were deleted.")
                results.failed.add(export.vm)
                results.canceled.add(export.vm)
                raise
            except VhdError as error:
                results.sentences[export.vm] = error_sentence(error)
                results.failed.add(export.vm)
                if len(ready) == 1:
                    raise
            before += size
        return _summary([export.vm for export, _ in ready], results)

    return work


def _report_progress(watch: Watch, earlier_bytes: int, vm_bytes: int, total_bytes: int, done: int, to_do: int) -> None:
    """Turn the progress of one VM into that of all."""
    watch(earlier_bytes + round(vm_bytes * done / max(1, to_do)), total_bytes)


def _summary(vms: list[VmId], results: ExportResults) -> str:
    """Return the overall result. Raises VhdError if some exports failed."""
    if len(vms) == 1:
        return results.sentences[vms[0]]
    count = len(vms)
    failed = len(results.failed.intersection(vms))
    done = counted(count - failed, "{count} virtual machine exported", "{count} virtual machines exported")
    if failed:
        not_done = counted(failed, "{count} export failed (see Each VM)", "{count} exports failed (see Each VM)")
        raise VhdError(f"{done}, {not_done}")
    return f"{done}."


def cluster_as_of(cluster: Cluster, vm: VmId, snapshot: int) -> Cluster:
    """Return a copy of the cluster in which the VM has the state of a checkpoint, and a name that says so.

    Raises KeyError if the checkpoint doesn't exist.
    """
    record = cluster.vms[vm]
    fork = cluster.fork()
    fork.put(_as_of(record, by_id(record.snapshots)[snapshot]))
    return fork


def _as_of(vm: VirtualMachine, checkpoint: Snapshot) -> VirtualMachine:
    return replace(
        as_of_checkpoint(vm, checkpoint),
        name=f"{vm.name} - {checkpoint.name}",
        task=None,
        snapshots=checkpoints_below(vm.snapshots, checkpoint.parent)[::-1],
        current_snapshot=checkpoint.parent,
    )
