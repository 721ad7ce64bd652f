"""The Files tab of a volume or LUN: a row for each VM, base image and detached disk, the largest first."""

from collections.abc import Iterable
from typing import NamedTuple

from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DetachedDisk, NodeDrive, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    rests_on_stand_in,
)
from hvgui.cluster.rules.storage.base_images import is_base_image, vms_on_image
from hvgui.cluster.rules.storage.volume_space import StoragePlace, VmSpace, place_size, vm_space
from hvgui.cluster.values.ids import LunId, VmId, VolumeId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, file_ref, record_of, vm_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Gauge
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.table_model import Column, Number, TableKind, quiet
from hvgui.requests.core.problems import vm_names

_MAX_VMS_IN_TIP = 30


def storage_place_at(cluster: Cluster, ref: Ref) -> StoragePlace:
    """Return where the files of a volume, LUN or drive are. Those of a LUN with a volume are on that volume."""
    if ref.kind is Kind.VOLUME:
        return StoragePlace(VolumeId(ref.number))
    if ref.kind is Kind.LOCAL_DRIVE:
        drive = record_of(cluster, ref)
        return StoragePlace.on_drive(drive) if isinstance(drive, NodeDrive) else StoragePlace()
    for volume in cluster.volumes.values():
        if volume.lun == ref.number:
            return StoragePlace(volume.id)
    return StoragePlace(lun=LunId(ref.number))


def stored_file_rows(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    """Return the VMs and the detached disks of a volume or LUN, the largest first."""
    cluster = cluster_view.cluster
    place = storage_place_at(cluster, ref)
    sizes = {vm_ref(vm): vm_space(cluster, cluster.vms[vm], place).total_bytes for vm in place.vms_in(cluster)}
    for key, detached in cluster.detached_disks.items():
        if place.holds(cluster, detached.disk):
            sizes[file_ref(key)] = detached.disk.file_bytes
    return sorted(sizes, key=sizes.__getitem__, reverse=True)


class StoredFiles(NamedTuple):
    """One row: the files of a VM in this place, or a detached disk."""

    name: str
    space: VmSpace
    file_names: str
    vm: VirtualMachine | None = None
    disks: tuple[VirtualDisk, ...] = ()
    place: StoragePlace | None = None
    is_image: bool = False


class StoredFileTable(RecordTable):
    """The model of the Files tab. Its sizes only count the files on the volume or LUN that is shown."""

    storage = Ref(Kind.VOLUME)

    def record(self, row: Ref) -> StoredFiles | None:
        record = super().record(row)
        if record is None:
            return None
        cluster = self._cluster_view.cluster
        place = storage_place_at(cluster, self.storage)
        if isinstance(record, DetachedDisk):
            space = VmSpace(VmId(-1), record.disk.file_bytes, 0, 0, 0)
            disk = record.disk
            is_image = is_base_image(cluster, disk)
            return StoredFiles(disk.name, space, disk.path, disks=(disk,), place=place, is_image=is_image)
        disks = tuple(disk for disk in record.disks if place.holds(cluster, disk))
        folders = (tr(folder.use.value) for folder in record.folders if place.holds(cluster, folder.as_file))
        file_names = ", ".join((*(disk.name for disk in disks), *folders))
        name = self._cluster_view.vm_label(record)
        return StoredFiles(name, vm_space(cluster, record, place), file_names, record, disks, place)


def table_for(kind: TableKind, cluster_view: ClusterView, parent: QObject | None = None) -> RecordTable:
    """Return the model for any kind of table of the cluster's objects."""
    if kind.id.startswith(STORED_FILE_TABLE.id):
        return StoredFileTable(kind, cluster_view, parent)
    return RecordTable(kind, cluster_view, parent)


def _icon(view: ClusterView, row: StoredFiles) -> Drawing:
    if row.vm is None:
        return Kind.FILE.icon, Ink.MUTED if row.is_image else Rating.WARNING
    return look_of(view.cluster, vm_ref(row.vm.id)).drawing


def _state(view: ClusterView, row: StoredFiles) -> str:
    if row.vm is None:
        return tr("Base image") if row.is_image else tr("Detached disk")
    return look_of(view.cluster, vm_ref(row.vm.id)).state


def _state_tint(view: ClusterView, row: StoredFiles) -> Tone | None:
    if row.vm is None:
        return None
    return look_of(view.cluster, vm_ref(row.vm.id)).state_tone or Ink.MUTED


def _owner(view: ClusterView, row: StoredFiles) -> str | None:
    if row.vm is None:
        return None
    return node_name(view.cluster, row.vm.owner)


def _file_names(view: ClusterView, row: StoredFiles, most_vms: int = 3) -> str:
    if not row.is_image:
        return row.file_names
    users = vm_names(view.cluster, vms_on_image(view.cluster, row.disks[0]), most_vms)
    return tr("Used by {vms}", vms=users)


def _file_names_tip(view: ClusterView, row: StoredFiles) -> str:
    return _file_names(view, row, _MAX_VMS_IN_TIP)


def _are_files_assumed(view: ClusterView, row: StoredFiles) -> bool:
    frozen = () if row.vm is None else (disk for snapshot in row.vm.snapshots for disk in snapshot.disks)
    return any(is_file_size_assumed(view.cluster, disk) for disk in (*row.disks, *frozen))


def _is_memory_assumed(view: ClusterView, row: StoredFiles) -> bool:
    return bool(row.space.memory_bytes) and rests_on_stand_in(view.cluster, row.vm, Input.VM_MEMORY)


def _is_total_assumed(view: ClusterView, row: StoredFiles) -> bool:
    return _are_files_assumed(view, row) or _is_memory_assumed(view, row)


def _total_gauge(view: ClusterView, row: StoredFiles, total_bytes: int) -> Gauge | None:
    size = None if row.place is None else place_size(view.cluster, row.place)
    return None if size is None else Gauge(total_bytes, size.used_bytes)


def _is_growth_assumed(view: ClusterView, row: StoredFiles) -> bool:
    return any(rests_on_stand_in(view.cluster, disk, Input.DISK_SIZES) for disk in row.disks)


STORED_FILE_TABLE = TableKind(
    id="files",
    rows="Files",
    columns=(
        Column("name", "Name", lambda _, row: row.name, 18, order=name_key, icon=_icon, is_name=True),
        Column("state", "State", _state, 12, tint=_state_tint),
        Column("owner", "Owner node", _owner, order=name_key),
        Number(
            "total",
            "Total",
            lambda _, row: row.space.total_bytes or None,
            9,
            format_bytes,
            explanation="The bar shows its share of the space that is in use here.",
            is_assumed=_is_total_assumed,
            gauge=_total_gauge,
        ),
        Number(
            "disks",
            "Disks",
            lambda _, row: row.space.disk_bytes or None,
            9,
            format_bytes,
            is_assumed=_are_files_assumed,
        ),
        Number("checkpoints", "Snapshots", lambda _, row: row.space.checkpoint_bytes or None, 12, format_bytes),
        Number(
            "memory",
            "Memory file",
            lambda _, row: row.space.memory_bytes or None,
            12,
            format_bytes,
            is_assumed=_is_memory_assumed,
        ),
        Number(
            "growth",
            "Can grow by",
            lambda _, row: row.space.growth_bytes or None,
            12,
            format_bytes,
            is_assumed=_is_growth_assumed,
        ),
        Column("files", "Files", _file_names, 24, tint=quiet, tip=_file_names_tip),
    ),
    sorted_by=None,
    can_drag=True,
    empty="No files of virtual machines are stored here.",
)
