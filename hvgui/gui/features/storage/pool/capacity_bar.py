"""The capacity of a pool: a bar of what its drives are used for, and whether there is room to rebuild a drive."""

from collections.abc import Iterator
from typing import NamedTuple

from PySide6.QtCore import QRectF, Qt, Signal
from PySide6.QtGui import QColor, QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import capacity, has_room_for_repair, usable_bytes, usual_resiliency
from hvgui.cluster.rules.storage.pool_health import (
    present_outage,
)
from hvgui.cluster.rules.storage.thin_volumes import allocated_share, is_above_alert, is_full
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.graphs.colors import ColorRole, stack_color, tint_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.model.labels.states import percent
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_COPIES = {Resiliency.TWO_WAY: "Second copy", Resiliency.THREE_WAY: "Second and third copy"}


class CapacityPart(NamedTuple):
    """A part of the capacity bar. `labels` has its text, then shorter ones, the last without its size."""

    kind: str
    size_bytes: int
    labels: tuple[str, ...]


def capacity_parts(cluster: Cluster) -> tuple[CapacityPart, ...]:
    """Return what the drives are used for, without parts that are empty."""
    pool = cluster.pool
    room = capacity(pool)
    data = 0
    for volume in pool.volumes:
        if volume.is_thin:
            data += round(volume.footprint_bytes / volume.thin_factor)
        else:
            data += cluster.luns[volume.lun].size_bytes
    kinds = {volume.resiliency for volume in pool.volumes}
    has_parity = any(kind.write_speed < 1.0 for kind in kinds)
    copies = "Copies and parity" if has_parity else "Copies"
    usual = next(iter(kinds)) if len(kinds) == 1 else usual_resiliency(len(pool.nodes))
    more = with_pool_mark(format_bytes(usable_bytes(pool, usual)), cluster)

    def part(kind: str, size_bytes: int, title: str, short: str) -> CapacityPart:
        size = format_bytes(size_bytes)
        if kind != "data":
            size = with_pool_mark(size, cluster)
        return CapacityPart(kind, size_bytes, (f"{tr(title)} {size}", f"{tr(short)} {size}", tr(short)))

    free = (
        tr("Free: {size} more data as {resiliency}", size=more, resiliency=tr(usual.title).lower()),
        tr("Free: {size} more data", size=more),
        tr("Free"),
    )
    title = _COPIES.get(usual, copies) if len(kinds) == 1 else copies
    parts = (
        part("data", data, "Data", "Data"),
        part("copies", room.footprint_bytes - data, title, "Copies"),
        CapacityPart("free", room.free_bytes, free),
        part("reserve", room.reserve_left_bytes, "Reserve", "Reserve"),
    )
    return tuple(part for part in parts if part.size_bytes > 0)


def room_text(cluster: Cluster) -> tuple[str, Rating | None]:
    """Say whether there is room to rebuild a drive, with the tone."""
    if source_of(cluster, RecordFact.POOL_DRIVES).is_guess:
        return tr("The drives weren't read, so it isn't known whether a failed one can be rebuilt."), None
    return _room_of_drives(cluster)


def _room_of_drives(cluster: Cluster) -> tuple[str, Rating | None]:
    pool = cluster.pool
    if is_full(pool):
        return tr("The pool is full. Virtual machines on thin volumes are paused when their disks grow."), Rating.BAD
    if not has_room_for_repair(pool):
        return tr(
            "The volumes don't fit on the drives that work. They can't be repaired without a replacement."
        ), Rating.BAD
    if not has_room_for_repair(pool, one_more=True):
        return tr("If one more drive fails, there is no room to rebuild it until it's replaced."), Rating.WARNING
    room = capacity(pool)
    sentence = tr("A failed drive can be rebuilt without a replacement.")
    if present_outage(cluster).nodes:
        # The room counts the drives that are away, and one more failure may take the volumes offline.
        sentence = tr("When all nodes are back, there is room to rebuild a failed drive without a replacement.")
    if is_above_alert(pool):
        filling = tr("The pool is {share} full, and its thin volumes grow.", share=percent(allocated_share(pool)))
        return f"{filling} {sentence}", Rating.WARNING
    if room.reserve_left_bytes < room.reserve_bytes:
        short = tr("The reserve is smaller than the recommended {size}.", size=format_bytes(room.reserve_bytes))
        return f"{sentence} {short}", Rating.WARNING
    return sentence, None


class PoolCapacityBar(PaintedGraph):
    """A bar with the parts of the pool's capacity side by side. Each has its full text as a tooltip."""

    unlabeled = Signal(str)
    """Emitted with the texts of the parts that are too narrow to show their size."""

    def __init__(self) -> None:
        super().__init__("pool capacity", tr("Capacity"))
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.setFixedHeight(self.fontMetrics().height() + 14)
        self.parts: tuple[CapacityPart, ...] = ()

    def show_parts(self, parts: tuple[CapacityPart, ...]) -> None:
        """Show other parts."""
        if parts != self.parts:
            self.parts = parts
            self._report_unlabeled()
            self.show_change()

    def table(self) -> GraphTable:
        rows = [(part.labels[-1], part.size_bytes, part.labels[0]) for part in self.parts]
        return GraphTable(("part", "size_bytes", "shown_as"), rows)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._report_unlabeled()

    def _report_unlabeled(self) -> None:
        narrow = (part for part, area in self._areas() if self._label(part, area) not in part.labels[:-1])
        self.unlabeled.emit(", ".join(part.labels[-2] for part in narrow))

    def _label(self, part: CapacityPart, area: QRectF) -> str:
        fitting = (label for label in part.labels if self.fontMetrics().horizontalAdvance(label) < area.width() - 6)
        return next(fitting, "")

    def _areas(self) -> Iterator[tuple[CapacityPart, QRectF]]:
        left = 0.0
        total_bytes = sum(part.size_bytes for part in self.parts)
        room = self.width() - 5.0 * len(self.parts) + 2.0
        for part in self.parts:
            width = 3.0 + room * part.size_bytes / total_bytes
            yield part, QRectF(left, 0.0, width, self.height())
            left += width + 2.0

    def spots(self) -> list[PictureSpot]:
        return [PictureSpot(area, part.labels[0]) for part, area in self._areas()]

    def summary(self) -> str:
        return ", ".join(part.labels[0] for part in self.parts)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        scheme = colors()
        reserve = QColor(scheme.warning)
        reserve.setAlpha(70)
        fills = {
            "data": QColor(scheme.accent),
            "copies": stack_color(ColorRole.STEP, 2 if scheme.is_dark else 0),
            "free": tint_color(ColorRole.LIMIT),
            "reserve": reserve,
        }
        for part, area in self._areas():
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(fills[part.kind])
            painter.drawRoundedRect(area, 3, 3)
            painter.setPen(scheme.on_accent if part.kind == "data" else scheme.text)
            painter.drawText(area, Qt.AlignmentFlag.AlignCenter, self._label(part, area))
