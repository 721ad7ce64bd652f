"""Exports several VMs one after the other, with a result for each and common progress."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.snapshots import Snapshot, by_id
from hvgui.exchange.export.plan import ExportPlan, plan_export, target_of
from hvgui.exchange.export.writing import export_vm
from hvgui.exchange.vhd.errors import StoppedError, VhdError
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.kit.file_work import Work, sentence_of
from hvgui.gui.look.settings import remember, remembered_list
from hvgui.gui.look.translate import counted, tr

_EXPORTED, _IMPORTED = "export/recent", "import/recent"
_MOST_RECENT = 6


@dataclass(frozen=True)
class ToExport:
    """The plan for one VM, or why it can't be exported."""

    vm: VmId
    name: str
    plan: ExportPlan | None = None
    reason: str = ""


@dataclass
class Results:
    """The result for each VM, filled by the worker thread and read afterwards."""

    sentences: dict[VmId, str] = field(default_factory=dict)
    failed: set[VmId] = field(default_factory=set)
    folders: dict[VmId, Path] = field(default_factory=dict)
    """The folders of the exports that are complete."""


def planned_exports(
    cluster: Cluster, vms: Sequence[VmId], into: Path | None, *, configuration_only: bool, dynamic_disks: bool
) -> tuple[ToExport, ...]:
    """Plan the exports, with the reason for those that aren't possible. `into` is None if no folder is selected."""
    return tuple(_planned(cluster, vm, into, configuration_only, dynamic_disks) for vm in vms if vm in cluster.vms)


def _planned(cluster: Cluster, vm: VmId, into: Path | None, configuration_only: bool, dynamic_disks: bool) -> ToExport:
    name = cluster.vms[vm].name
    try:
        plan = plan_export(cluster, vm, configuration_only=configuration_only, dynamic_disks=dynamic_disks)
    except VhdError as error:
        return ToExport(vm, name, reason=sentence_of(error))
    if into is not None and target_of(plan, into).exists():
        reason = tr("{folder} already exists. Select another folder.", folder=str(target_of(plan, into)))
        return ToExport(vm, name, reason=reason)
    return ToExport(vm, name, plan)


def work_of(wanted: Sequence[ToExport], into: Path, results: Results) -> Work:
    """Return the work that exports all VMs. A failure doesn't stop the others."""
    ready = [(one, one.plan) for one in wanted if one.plan is not None]
    sizes = [max(1, sum(disk.disk.file_bytes for disk in plan.disks)) for _, plan in ready]

    def work(watch: Watch) -> str:
        whole, before = sum(sizes), 0
        for (one, plan), size in zip(ready, sizes, strict=True):
            try:
                folder = export_vm(plan, into, watch=partial(_tell, watch, before, size, whole))
                results.folders[one.vm] = folder
                results.failed.discard(one.vm)
                results.sentences[one.vm] = tr("Exported to {folder}.", folder=str(folder))
            except StoppedError:
                results.sentences[one.vm] = tr("Canceled. All exported files were deleted.")
                results.failed.add(one.vm)
                raise
            except VhdError as error:
                results.sentences[one.vm] = sentence_of(error)
                results.failed.add(one.vm)
                if len(ready) == 1:
                    raise
            before += size
        return _summary([one.vm for one, _ in ready], results)

    return work


def _tell(watch: Watch, before: int, size: int, whole: int, done: int, of: int) -> None:
    watch(before + round(size * done / max(1, of)), whole)


def _summary(vms: list[VmId], results: Results) -> str:
    """Return the overall result. Raises VhdError if some exports failed."""
    if len(vms) == 1:
        return results.sentences[vms[0]]
    count, failed = len(vms), len(results.failed.intersection(vms))
    done = counted(count - failed, "{count} virtual machine exported", "{count} virtual machines exported")
    if failed:
        not_done = counted(failed, "{count} export failed (see the list)", "{count} exports failed (see the list)")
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


def _as_of(vm: VirtualMachine, one: Snapshot) -> VirtualMachine:
    known = by_id(vm.snapshots)
    line: list[Snapshot] = []
    above = one.parent
    while above:
        line.insert(0, known[above])
        above = known[above].parent
    return replace(
        vm,
        name=f"{vm.name} - {one.name}",
        state=VmState.SAVED if one.memory_bytes else VmState.OFF,
        saved_bytes=one.memory_bytes,
        assigned_bytes=0,
        task=None,
        vcpus=one.vcpus,
        memory=one.memory,
        processor_compatibility=one.processor_compatibility,
        disks=one.disks,
        snapshots=tuple(line),
        current_snapshot=one.parent,
    )


def remember_export(folder: Path) -> None:
    """Offer this folder first for the next import."""
    _put_first(_EXPORTED, folder)


def remember_import(path: Path) -> None:
    """Offer this folder or file again, after the recent exports."""
    _put_first(_IMPORTED, path)


def _put_first(key: str, path: Path) -> None:
    remember(key, list(dict.fromkeys((str(path), *remembered_list(key))))[:_MOST_RECENT])


def recent_sources() -> list[str]:
    """Return the exports that still exist, the newest first, and then what was imported before."""
    return list(filter(os.path.exists, dict.fromkeys((*remembered_list(_EXPORTED), *remembered_list(_IMPORTED)))))
