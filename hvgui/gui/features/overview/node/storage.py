"""The storage of a node, with a bar for each drive, volume and LUN."""

from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, Signal
from PySide6.QtGui import QDragEnterEvent, QDragMoveEvent, QDropEvent, QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DiskKind, Lun, LunUse, NodeDrive, Volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.storage.node_drives import drives_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.cards.painting import paint_share_bar
from hvgui.gui.cards.shading import fullness_tone
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.storage import free_space_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, local_drive_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.tree_model import vms_of_mime

_ROW_PADDING = 6
_GAP = 12
_BAR_HEIGHT = 6
_MAX_TEXT_SHARE = 0.42


class StorageRow(NamedTuple):
    """A place for disks."""

    name: str
    text: str
    """The place's free space, or what is wrong."""
    used_share: float | None = None
    """None: it isn't known."""
    tone: Tone | None = None
    ref: Ref | None = None


def storage_rows(cluster: Cluster, node: Node) -> Iterator[StorageRow]:
    """Yield a node's known drives, the volumes with those of its VMs first, and the LUNs with VMs that it owns."""
    drives = sorted(drives_of(cluster, node.id), key=lambda drive: drive.key)
    yield from (_drive_row(cluster, drive) for drive in drives)
    if not node.is_member:
        return
    used = {disk.volume for vm in cluster.vms_on(node.id) for disk in cluster.vms[vm].disks}
    volumes = sorted(cluster.volumes.values(), key=lambda volume: (volume.id not in used, name_key(volume.name)))
    for volume in volumes:
        yield cached(cluster, (_volume_row, volume.id), partial(_volume_row, cluster, volume), volume)
    for lun in cluster.luns.values():
        if lun.owner == node.id and lun.use is not LunUse.SHARED_VOLUME and cluster.vms_on_lun(lun.id):
            yield _lun_row(cluster, lun)


def _with_space(name: str, used_bytes: int, size_bytes: int) -> StorageRow:
    free = tr("{size} free", size=format_bytes(max(0, size_bytes - used_bytes)))
    return StorageRow(name, free, round(used_bytes / max(1, size_bytes), 3))


def _drive_row(cluster: Cluster, drive: NodeDrive) -> StorageRow:
    row = StorageRow(drive.name, free_space_text(drive))
    if drive.free_bytes is not None and drive.size_bytes is not None:
        row = _with_space(drive.name, drive.size_bytes - drive.free_bytes, drive.size_bytes)
    if not cluster.is_standalone:
        return row
    ref = local_drive_ref(drive)
    return row._replace(ref=ref, tone=look_of(cluster, ref).trouble)


def _volume_row(cluster: Cluster, volume: Volume) -> StorageRow:
    ref = Ref(Kind.VOLUME, volume.id)
    row = StorageRow(volume.name, tr("Not read"))
    if look_of(cluster, ref).remark_rating is not Rating.UNKNOWN:
        row = _with_space(volume.name, volume.used_bytes, volume.size_bytes)
        row = row._replace(tone=fullness_tone(volume))
    return _with_state(cluster, row, ref)


def _lun_row(cluster: Cluster, lun: Lun) -> StorageRow:
    disks = (disk for vm in cluster.vms_on_lun(lun.id) for disk in cluster.vms[vm].disks)
    if any(disk.lun == lun.id and disk.kind is DiskKind.PHYSICAL for disk in disks):
        row = StorageRow(lun.name, tr("Pass-through disk"))
    elif is_imported(cluster):
        row = StorageRow(lun.name, tr("Not read"))  # It may hold other files than those of its VMs.
    else:
        row = _with_space(lun.name, cluster.lun_used_bytes(lun.id), lun.size_bytes)
    return _with_state(cluster, row, Ref(Kind.LUN, lun.id))


def _with_state(cluster: Cluster, row: StorageRow, ref: Ref) -> StorageRow:
    look = look_of(cluster, ref)
    if look.has_usual_state:
        return row._replace(ref=ref)
    return row._replace(ref=ref, text=look.state, tone=look.state_tone)


class StorageBars(PaintedChart):
    """A row for each place. Volumes and LUNs can be opened, and have their menus."""

    dropped_on_volume = Signal(object, object)
    """Emitted with VMs and the Ref of the volume that they were dropped on."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("node storage", tr("Storage"), parent)
        self.rows: tuple[StorageRow, ...] = ()
        self.setAcceptDrops(True)

    @property
    def row_height(self) -> int:
        """In pixels."""
        return self.inks.line + _ROW_PADDING

    def show_node(self, cluster: Cluster, node: Node) -> None:
        """Show the storage as it is now."""
        rows = tuple(storage_rows(cluster, node)) or (StorageRow(tr("No shared storage"), ""),)
        self.setFixedHeight(len(rows) * self.row_height)
        if rows != self.rows:
            self.rows = rows
            self.show_change()

    def spots(self) -> list[PictureSpot]:
        height = self.row_height
        spots = []
        for number, row in enumerate(self.rows):
            rect = QRectF(0, number * height, self.width(), height)
            words = ": ".join(filter(None, (row.name, row.text)))
            spots.append(PictureSpot(rect, f"{words}.", row.ref))
        return spots

    def item_at(self, place: QPointF) -> int | None:
        """Calculate the row, because there can be hundreds."""
        number = int(place.y() // self.row_height)
        return number if 0 <= number < len(self.rows) else None

    def _volume_at(self, place: QPointF) -> Ref | None:
        number = self.item_at(place)
        ref = None if number is None else self.rows[number].ref
        return ref if ref is not None and ref.kind is Kind.VOLUME else None

    def dragEnterEvent(self, event: QDragEnterEvent) -> None:
        """Take VMs. Files are left to the window."""
        event.setAccepted(bool(vms_of_mime(event.mimeData())))

    def dragMoveEvent(self, event: QDragMoveEvent) -> None:
        """Mark the volume under the pointer."""
        is_on_volume = self._volume_at(event.position()) is not None
        self.show_chosen(self.item_at(event.position()) if is_on_volume else None)
        event.setAccepted(is_on_volume)

    def dropEvent(self, event: QDropEvent) -> None:
        """Ask for the dialog that moves their storage. It has the checks and the forecast."""
        volume = self._volume_at(event.position())
        event.setAccepted(volume is not None)
        if volume is not None:
            self.dropped_on_volume.emit(vms_of_mime(event.mimeData()), volume)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        inks = self.inks
        max_width = _MAX_TEXT_SHARE * self.width()
        name_width = max((text_width(inks.body, row.name) for row in self.rows), default=0)
        value_width = max((text_width(inks.small, row.text) for row in self.rows), default=0)
        height = self.row_height
        first = visible.boundingRect().top() // height
        last = visible.boundingRect().bottom() // height
        for number, row in enumerate(self.rows[first : last + 1], start=first):
            name = QRectF(3, number * height, self.width() - 6, height)
            value = QRectF(name)
            name.setWidth(min(max_width, name_width + 1))
            value.setLeft(value.right() - min(max_width, value_width + 1))
            write(painter, name, row.name, inks.body, inks.text, LEFT)
            write(painter, value, row.text, inks.small, inks.tone(row.tone), RIGHT)
            if row.used_share is not None:
                bar = QRectF(name.right() + _GAP, round(name.center().y() - _BAR_HEIGHT / 2), 0, _BAR_HEIGHT)
                bar.setRight(value.left() - _GAP)
                paint_share_bar(painter, bar, row.used_share, row.tone or Ink.ACCENT, inks)
