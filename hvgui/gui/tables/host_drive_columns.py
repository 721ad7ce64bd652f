"""The columns of the table of a standalone host's drives and file shares."""

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive, Volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead, known_room, place_size, rating_of_share
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.states import percent
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, local_drive_ref
from hvgui.gui.tables.table_model import Column, LiveNumber, Number, TableKind, share_gauge

_Row = NodeDrive | Volume


def _place(row: _Row) -> StoragePlace:
    return StoragePlace.on_drive(row) if isinstance(row, NodeDrive) else StoragePlace(row.id)


def _drawing(view: ClusterView, row: _Row) -> Drawing:
    ref = local_drive_ref(row) if isinstance(row, NodeDrive) else Ref(Kind.VOLUME, row.id)
    return look_of(view.cluster, ref).drawing


def _size_bytes(view: ClusterView, row: _Row) -> int | None:
    size = place_size(view.cluster, _place(row))
    return None if size is None else size.size_bytes


def _used_share(view: ClusterView, row: _Row) -> float | None:
    size = place_size(view.cluster, _place(row))
    return None if size is None else size.used_share


def _used_tint(view: ClusterView, row: _Row) -> Rating | None:
    rating = rating_of_share(_used_share(view, row) or 0.0)
    return rating if rating.is_trouble else None


def _is_growth_assumed(view: ClusterView, row: _Row) -> bool:
    cluster = view.cluster
    vms = (cluster.vms[vm] for vm in _place(row).vms_in(cluster))
    return any(rests_on_stand_in(cluster, vm, Input.DISK_SIZES) for vm in vms)


HOST_DRIVE_TABLE = TableKind(
    id="host drives",
    rows="Drives",
    columns=(
        Column("name", "Name", lambda _, row: row.name, 16, order=name_key, icon=_drawing, is_name=True),
        Number("size", "Size", _size_bytes, 10, format_bytes),
        LiveNumber("free", "Free", lambda view, row: known_room(view.cluster, _place(row)), 10, format_bytes),
        LiveNumber("used", "Used", _used_share, 6, percent, tint=_used_tint, gauge=share_gauge),
        Number("vms", "VMs", lambda view, row: len(_place(row).vms_in(view.cluster)), 6),
        LiveNumber(
            "growth",
            "Disks can grow by",
            lambda view, row: growth_ahead(view.cluster, _place(row)),
            16,
            format_bytes,
            explanation="What the dynamically expanding and differencing disks on it could still take",
            is_assumed=_is_growth_assumed,
        ),
    ),
    empty="The drives weren't read.",
)
