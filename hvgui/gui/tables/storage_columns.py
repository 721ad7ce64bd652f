"""The columns of the tables of LUNs, Cluster Shared Volumes, a pool's drives, a VM's disks and detached disks."""

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, VirtualDisk, Volume
from hvgui.cluster.records.storage_pool import Drive, PoolVolume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import drive_used_bytes
from hvgui.cluster.rules.storage.pool_health import repair_progress
from hvgui.cluster.rules.storage.volume_space import PlaceSize, place_size, rating_of_share
from hvgui.cluster.rules.vms.guests import bus_order, disk_at
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import place_of
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES, repair_share, repair_text, resiliency_text
from hvgui.gui.model.labels.states import count_or_dash, percent, size_or_dash
from hvgui.gui.model.labels.storage import (
    coordinator_text,
    lun_path,
    place_text,
    use_text,
)
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref, disk_ref, drive_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Gauge
from hvgui.gui.tables.disk_growth import disk_growth_bytes
from hvgui.gui.tables.look_columns import RowLooks
from hvgui.gui.tables.stored_files import storage_place_at
from hvgui.gui.tables.table_model import (
    LOAD_EXPLANATION,
    Column,
    LiveNumber,
    Number,
    TableKind,
    load_gauge,
    quiet,
    sampled,
    share_gauge,
)
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.core.problems import capitalized
from hvgui.requests.verdicts.storage_statements import fullness


def _is_size_assumed(view: ClusterView, disk: VirtualDisk) -> bool:
    return rests_on_stand_in(view.cluster, disk, Input.DISK_SIZES)


FILE_TABLE = TableKind(
    id="detached disks",
    rows="Detached disks",
    columns=(
        Column("name", "Name", lambda _, file: file.disk.name, 20, icon=lambda *_: (Kind.FILE.icon, Ink.MUTED)),
        Column("kind", "Type", lambda _, file: tr(capitalized(label(file.disk.kind)))),
        Number(
            "size",
            "Size",
            lambda _, file: file.disk.size_bytes,
            9,
            format_bytes,
            is_assumed=lambda view, file: _is_size_assumed(view, file.disk),
        ),
        Number(
            "file",
            "File size",
            lambda _, file: file.disk.file_bytes,
            9,
            format_bytes,
            is_assumed=lambda view, file: is_file_size_assumed(view.cluster, file.disk),
        ),
        Column("place", "Stored on", lambda view, file: place_text(view.cluster, file.disk), 14),
        Column("vm", "Last used by", lambda _, file: file.last_vm, 14),
        Column("path", "Path", lambda _, file: file.disk.path, 30, tint=quiet, is_name=True),
    ),
    empty="No detached disks. All virtual disk files are attached to virtual machines.",
)

_AttachedDisk = tuple[VirtualMachine, VirtualDisk]
_LUN_LOOKS = RowLooks(lambda lun: Ref(Kind.LUN, lun.id))
_VOLUME_LOOKS = RowLooks(lambda volume: Ref(Kind.VOLUME, volume.id))
_DRIVE_LOOKS = RowLooks(lambda drive: drive_ref(drive.key))
_DISK_LOOKS = RowLooks(lambda attached: disk_ref(attached[0].id, attached[1].slot))


def _lun_paths(view: ClusterView, lun: Lun) -> str:
    if lun.paths is None:
        return tr("All nodes")
    return ", ".join(node_name(view.cluster, node) for node in lun.paths)


def _lun_owner(view: ClusterView, lun: Lun) -> str | None:
    return None if lun.owner is None else node_name(view.cluster, lun.owner)


def _is_capacity_assumed(view: ClusterView, record: Lun | Volume) -> bool:
    return rests_on_stand_in(view.cluster, record, Input.VOLUME_SIZE)


def _is_load_assumed(view: ClusterView, record: Lun | Volume) -> bool:
    return is_sample_assumed(view.cluster, record, Input.DISK_LOAD)


def _lun_size(view: ClusterView, lun: Lun) -> PlaceSize | None:
    """Return the size and the use of a LUN that holds a volume or the files of VMs. Nobody reads that of others."""
    place = storage_place_at(view.cluster, Ref(Kind.LUN, lun.id))
    if place.volume is None and not view.cluster.lun_used_bytes(lun.id):
        return None
    return place_size(view.cluster, place)


def _lun_used_share(view: ClusterView, lun: Lun) -> float | None:
    size = _lun_size(view, lun)
    return None if size is None else size.used_share


def _is_lun_use_assumed(view: ClusterView, lun: Lun) -> bool:
    cluster = view.cluster
    if _is_capacity_assumed(view, lun):
        return True
    # Without a volume, it's the sum of the files.
    vms = [cluster.vms[vm] for vm in cluster.vms_on_lun(lun.id)]
    if any(source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess for vm in vms):
        return True
    return any(rests_on_stand_in(cluster, vm, Input.DISK_SIZES, Input.VM_MEMORY) for vm in vms)


def _used_column[T](
    share_of: Callable[[ClusterView, T], float | None], is_assumed: Callable[[ClusterView, T], bool]
) -> Column:
    """Return the column that shows how full a volume or a LUN is."""

    def tint(view: ClusterView, record: T) -> Rating | None:
        rating = rating_of_share(share_of(view, record) or 0.0)
        return rating if rating.is_trouble else None

    return LiveNumber("used", "Used", share_of, 6, percent, tint=tint, is_assumed=is_assumed, gauge=share_gauge)


def _iops_column(metric: str) -> Column:
    """Return the column with the load of a volume or a LUN."""

    def iops(view: ClusterView, record: Lun | Volume) -> float:
        count = sampled(view, metric, record.id)
        if not count and view.cluster.collected and view.bridge.following is None:
            return -1.0  # A dash: an import gives no disk load to the VMs that weren't measured.
        return count

    def gauge(view: ClusterView, record: Lun | Volume, count: float) -> Gauge | None:
        return load_gauge(view, record.id, count, metric)

    return LiveNumber(
        "iops", "IOPS", iops, 7, count_or_dash, explanation=LOAD_EXPLANATION, is_assumed=_is_load_assumed, gauge=gauge
    )


LUN_TABLE = TableKind(
    id="luns",
    rows="Disks",
    columns=(
        Column("name", "Name", lambda _, lun: lun.name, 12, order=name_key, icon=_LUN_LOOKS.icon, is_name=True),
        _LUN_LOOKS.state_column(9),
        Column("use", "Assigned to", lambda _, lun: use_text(lun), 16),
        Column("drive", "Path", lambda view, lun: lun_path(view.cluster, lun), 15, shown=False, is_name=True),
        Column("owner", "Owner node", _lun_owner, 10, is_name=True),
        _used_column(_lun_used_share, _is_lun_use_assumed),
        Number("size", "Capacity", lambda _, lun: lun.size_bytes, 8, format_bytes, is_assumed=_is_capacity_assumed),
        Column("san", "Storage system", lambda view, lun: view.cluster.sans[lun.san].name, 12, tint=quiet),
        Column("site", "Site and rack", lambda view, lun: place_of(view.cluster.sans[lun.san]), 16, shown=False),
        Column("paths", "Presented to", _lun_paths, 12, shown=False),
        _iops_column("lun_iops"),
    ),
    empty="No disks.",
)


def _volume_size_bytes(view: ClusterView, volume: Volume) -> int | None:
    if source_of(view.cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        return None
    return volume.size_bytes


def _volume_free_bytes(view: ClusterView, volume: Volume) -> int | None:
    if source_of(view.cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        return None
    return max(0, volume.size_bytes - volume.used_bytes)


def _volume_used_share(view: ClusterView, volume: Volume) -> float | None:
    if source_of(view.cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        return None
    return volume.used_bytes / max(1, volume.size_bytes)


def _growth_tint(view: ClusterView, volume: Volume) -> Rating | None:
    """Disks that could outgrow their volume are usual. That only becomes trouble when the volume is nearly full."""
    free_bytes = _volume_free_bytes(view, volume)
    if free_bytes is None or _is_capacity_assumed(view, volume) or not fullness(volume).is_trouble:
        return None
    return Rating.WARNING if disk_growth_bytes(view, volume) > free_bytes else None


VOLUME_TABLE = TableKind(
    id="volumes",
    rows="Volumes",
    columns=(
        Column("name", "Name", lambda _, volume: volume.name, 14, order=name_key, icon=_VOLUME_LOOKS.icon),
        _VOLUME_LOOKS.state_column(12),
        Column("coordinator", "Coordinator", lambda view, volume: coordinator_text(view.cluster, volume), 10),
        _used_column(_volume_used_share, _is_capacity_assumed),
        Number("size", "Capacity", _volume_size_bytes, 8, format_bytes, is_assumed=_is_capacity_assumed),
        LiveNumber("free", "Free", _volume_free_bytes, 8, format_bytes, is_assumed=_is_capacity_assumed),
        LiveNumber(
            "growth",
            "Disks can grow by",
            disk_growth_bytes,
            8,
            size_or_dash,
            tint=_growth_tint,
            explanation="What its dynamically expanding and differencing disks can still take.",
        ),
        _iops_column("volume_iops"),
        Column("path", "Path", lambda _, volume: volume.path, 30, shown=False),
    ),
    empty="This cluster has no Cluster Shared Volumes.",
)


def _of_pool[T](value_of: Callable[[ClusterView, PoolVolume], T]) -> Callable[[ClusterView, Volume], T | None]:
    """Turn a function of the pool's record of a volume into a column function of the volume."""

    def value(view: ClusterView, volume: Volume) -> T | None:
        in_pool = view.cluster.pool.volume(volume.lun)
        return None if in_pool is None else value_of(view, in_pool)

    return value


def _repair(view: ClusterView, volume: PoolVolume) -> str | None:
    if volume.repairs:
        return repair_text(repair_progress(view.cluster.pool, view.time_ns, volume.lun))
    return None


def _repair_bar(view: ClusterView, volume: PoolVolume) -> int | None:
    if not volume.is_repairing:
        return None
    return round(1000 * repair_share(repair_progress(view.cluster.pool, view.time_ns, volume.lun)))


POOL_VOLUME_TABLE = TableKind(
    id="pool volumes",
    rows="Volumes",
    columns=(
        VOLUME_TABLE.column("name"),
        replace(VOLUME_TABLE.column("state"), width=11),
        Column(
            "resiliency",
            "Resiliency",
            _of_pool(lambda _, volume: resiliency_text(volume.resiliency, volume.mirror_share)),
            18,
        ),
        VOLUME_TABLE.column("used"),
        VOLUME_TABLE.column("size"),
        VOLUME_TABLE.column("free"),
        Number(
            "footprint",
            "Footprint",
            _of_pool(lambda _, volume: volume.footprint_bytes),
            8,
            format_bytes,
            explanation="What the volume takes of the pool, with all copies",
            is_assumed=_is_capacity_assumed,
        ),
        Column("repair", "Repair", _of_pool(_repair), 30, live=True, per_mille=_of_pool(_repair_bar)),
        *(replace(VOLUME_TABLE.column(name), shown=False) for name in ("coordinator", "growth", "iops", "path")),
    ),
    empty="The pool has no volumes.",
)


def _drive_used(view: ClusterView, drive: Drive) -> int | None:
    if drive.is_cache:
        return None
    return drive_used_bytes(view.cluster.pool, drive)


def _is_drive_assumed(view: ClusterView, _drive: Drive) -> bool:
    return source_of(view.cluster, RecordFact.POOL_DRIVES).is_guess


DRIVE_TABLE = TableKind(
    id="drives",
    rows="Drives",
    columns=(
        Column(
            "name",
            "Name",
            lambda view, drive: tr(
                "{node}, drive {number}", node=node_name(view.cluster, drive.node), number=drive.number
            ),
            22,
            order=name_key,
            icon=_DRIVE_LOOKS.icon,
            is_assumed=_is_drive_assumed,
        ),
        _DRIVE_LOOKS.state_column(20),
        Column("media", "Type", lambda _, drive: MEDIA_TITLES[drive.media], 8),
        Column("use", "Used for", lambda _, drive: tr("Cache" if drive.is_cache else "Capacity"), 11),
        Number("size", "Size", lambda _, drive: drive.size_bytes, 10, format_bytes, is_assumed=_is_drive_assumed),
        Number(
            "used",
            "Used",
            _drive_used,
            8,
            format_bytes,
            explanation="An estimate: volumes are spread evenly",
            is_assumed=_is_drive_assumed,
            gauge=lambda _, drive, used_bytes: Gauge(used_bytes, drive.size_bytes),
        ),
        Column("model", "Model", lambda _, drive: drive.model, 22, shown=False),
        Column("serial", "Serial number", lambda _, drive: drive.serial, 18, shown=False),
    ),
    empty="The pool has no drives.",
)


def _kind(_view: ClusterView, attached: _AttachedDisk) -> str:
    _, disk = attached
    kind = tr(capitalized(label(disk.kind)))
    return tr("{kind}, shared", kind=kind) if disk.shared else kind


def _letters(view: ClusterView, attached: _AttachedDisk) -> str:
    if is_imported(view.cluster):
        return tr("Not read")
    vm, disk = attached
    in_guest = disk_at(vm, disk.slot)
    if in_guest is None:
        return ""
    if in_guest.contents.style is None:
        return tr("Not initialized")
    paths = [f"{part.letter}:" if part.letter else part.mount_path for part in in_guest.contents.partitions]
    return ", ".join(filter(None, paths))


DISK_TABLE = TableKind(
    id="disks",
    rows="Disks",
    columns=(
        Column(
            "name",
            "Name",
            lambda _, row: row[1].name,
            14,
            icon=_DISK_LOOKS.icon,
        ),
        Column("slot", "Location", lambda _, row: row[1].slot, 11, slot_text, bus_order),
        Column("kind", "Type", _kind, 16),
        Number(
            "size",
            "Size",
            lambda _, row: row[1].size_bytes,
            9,
            format_bytes,
            is_assumed=lambda view, row: _is_size_assumed(view, row[1]),
        ),
        LiveNumber(
            "file",
            "File size",
            lambda _, row: row[1].file_bytes,
            9,
            lambda size: format_bytes(size) if size else "–",
            explanation="The current size of the disk's file",
            is_assumed=lambda view, row: is_file_size_assumed(view.cluster, row[1]),
        ),
        Column("place", "Stored on", lambda view, row: place_text(view.cluster, row[1]), 14),
        Column("access", "Access", _DISK_LOOKS.state, 11, tint=_DISK_LOOKS.tint),
        Column("letters", "In the guest", _letters, 14),
        Column("path", "Path", lambda _, row: row[1].path, 24, tint=quiet, is_name=True),
    ),
    sorted_by=1,
    empty="No disks of this VM are known.",
)
