"""The Overview tab of a pool: its nodes and drives, its capacity, and what else may fail."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from PySide6.QtCore import QRectF, Qt, Signal
from PySide6.QtGui import QColor, QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QFrame, QGridLayout, QLabel, QScrollArea, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.rules.last_known import is_pool_state_old
from hvgui.cluster.rules.pool_capacity import capacity, has_room_for_repair, usable_bytes, usual_resiliency
from hvgui.cluster.rules.pool_health import (
    PoolOutage,
    drive_name,
    losses_of,
    outlook,
    pool_quorum,
    pool_volume_name,
    present_outage,
)
from hvgui.cluster.rules.thin_volumes import allocated_share, is_above_alert, is_full
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.features.storage.pool.drive_cards import DriveCards, cards_of
from hvgui.gui.graphs.colors import ColorRole, stack_color, tint_color
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.pool_states import LOSS_TITLES
from hvgui.gui.model.labels.states import percent
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors, set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, spring, vbox

_MAX_SINGLE_VOLUMES = 6
"""With more volumes, those that fare alike share a row."""
_MAX_NAMED = 24
_SIGNS = {"good": "circle-check", "bad": "circle-x", "muted": "help"}
_COPIES = {Resiliency.TWO_WAY: "Second copy", Resiliency.THREE_WAY: "Second and third copy"}


class PoolTab(QScrollArea):
    """The Overview tab of a pool. Its owner calls `refresh` while it's visible."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("pool overview")
        self.setAccessibleName(tr("Overview"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._view = cluster_view
        self._outlook_of: object = None
        self.cards = DriveCards()
        self.bar = PoolCapacityBar()
        self.outlook = OutlookTable()
        self._legend = ElidedLabel()
        self.bar.unlabeled.connect(self._legend.show_message)
        self.room = WrappedLabel(role="muted", name="room for repair")
        self._votes = Label(role="muted", name="pool quorum")
        self._votes.setToolTip(
            tr("Each drive has a vote, and a witness adds one. Without a majority, all volumes go offline.")
        )
        heading = hbox(Label(tr("What else may fail right now?"), role="section"), spring(), self._votes)
        room = _card()
        failures = _card()
        content = QWidget()
        self._legend.setAlignment(Qt.AlignmentFlag.AlignRight)
        title = hbox(Label(tr("Capacity"), role="section"), (self._legend, 1))
        margins = (12, 8, 12, 8)
        room.setLayout(vbox(title, self.bar, self.room, margins=margins, spacing=6))
        failures.setLayout(vbox(heading, self.outlook, margins=margins, spacing=6))
        content.setLayout(vbox(self.cards, room, failures, spring(), margins=(16, 10, 16, 10), spacing=10))
        self.setWidget(content)
        self.setFocusProxy(self.cards)

    def refresh(self) -> None:
        """Show the pool as it is now."""
        cluster, pool = self._view.cluster, self._view.cluster.pool
        if not pool.exists:
            return
        self.cards.show_cards(cards_of(self._view))
        self.bar.show_parts(capacity_parts(cluster))
        sentence, tone = room_text(cluster)
        self.room.setText(sentence)
        set_tone(self.room, tone)
        votes = pool_quorum(cluster)
        self._votes.setText(tr("Pool quorum: {present} of {all} votes", present=votes.present, all=votes.votes))
        set_tone(self._votes, "" if votes.has_quorum else "bad")
        # Trying every pair of nodes takes a moment, and the bytes of a repair don't change the answer.
        volumes = []
        for volume in pool.volumes:
            repaired = [(repair.node, repair.drive) for repair in volume.repairs]
            volumes.append((volume.lun, volume.resiliency, repaired))
        nodes = [(node.name, node.place, node.state, node.may_vote) for node in cluster.nodes.values()]
        names = [volume.name for volume in cluster.volumes.values()]
        state = (pool.drives, present_outage(cluster), is_pool_state_old(cluster))
        about = (state, volumes, names, nodes, cluster.quorum, self._view.standing)
        if about != self._outlook_of:
            self._outlook_of = about
            self.outlook.show_rows([tr(LOSS_TITLES[loss]) for loss in losses_of(cluster)], outlook_rows(cluster))

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.outlook.rebuild()


def _card() -> QFrame:
    card = QFrame()
    card.setProperty("role", "card")
    return card


# Capacity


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
    more = format_bytes(usable_bytes(pool, usual))

    def part(kind: str, size_bytes: int, title: str, short: str) -> CapacityPart:
        size = format_bytes(size_bytes)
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


def room_text(cluster: Cluster) -> tuple[str, str]:
    """Say whether there is room to rebuild a drive, with the tone."""
    pool = cluster.pool
    if is_full(pool):
        return tr("The pool is full. Virtual machines on thin volumes are paused when their disks grow."), "bad"
    if not has_room_for_repair(pool):
        return tr("The volumes don't fit on the drives that work. They can't be repaired without a replacement."), "bad"
    if not has_room_for_repair(pool, one_more=True):
        return tr("If one more drive fails, there is no room to rebuild it until it's replaced."), "warning"
    room = capacity(pool)
    sentence = tr("A failed drive can be rebuilt without a replacement.")
    if present_outage(cluster).nodes:
        # The room counts the drives that are away, and one more failure may take the volumes offline.
        sentence = tr("When all nodes are back, there is room to rebuild a failed drive without a replacement.")
    if is_above_alert(pool):
        filling = tr("The pool is {share} full, and its thin volumes grow.", share=percent(allocated_share(pool)))
        return f"{filling} {sentence}", "warning"
    if room.reserve_left_bytes < room.reserve_bytes:
        short = tr("The reserve is smaller than the recommended {size}.", size=format_bytes(room.reserve_bytes))
        return f"{sentence} {short}", "warning"
    return sentence, ""


class PoolCapacityBar(PaintedChart):
    """The parts side by side. Each has its full text as a tooltip."""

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
            painter.setPen(QColor(scheme.on_accent if part.kind == "data" else scheme.text))
            painter.drawText(area, Qt.AlignmentFlag.AlignCenter, self._label(part, area))


# What else may fail


class Fate(NamedTuple):
    """What a kind of failure does to a volume."""

    text: str
    tone: str
    tip: str = ""


class OutlookRow(NamedTuple):
    """One volume, or several that fare alike."""

    names: tuple[str, ...]
    resiliency: str
    fates: tuple[Fate, ...]


def outlook_rows(cluster: Cluster) -> tuple[OutlookRow, ...]:
    """Return for the volumes what each kind of further failure does."""
    outlooks = [outlook(cluster, loss) for loss in losses_of(cluster)]
    names = {volume.lun: pool_volume_name(cluster, volume.lun) for volume in cluster.pool.volumes}
    rows: dict[tuple[LunId | None, Resiliency, tuple[Fate, ...]], list[str]] = {}
    for volume in sorted(cluster.pool.volumes, key=lambda volume: name_key(names[volume.lun])):
        fates = tuple(_fate(cluster, outages[volume.lun]) for outages in outlooks)
        alone = volume.lun if len(names) <= _MAX_SINGLE_VOLUMES else None
        rows.setdefault((alone, volume.resiliency, fates), []).append(names[volume.lun])
    return tuple(OutlookRow(tuple(alike), tr(kind.title), fates) for (_, kind, fates), alike in rows.items())


def _fate(cluster: Cluster, failure: PoolOutage | None) -> Fate:
    if failure is None and is_pool_state_old(cluster):
        return Fate(tr("Unknown"), "muted", tr("The pool may have repairs or faults that haven't been read."))
    if failure is None:
        return Fate(tr("Stays online"), "good")
    if not failure:
        return Fate(tr("Is offline"), "bad")
    names = [node_name(cluster, node) for node in sorted(failure.nodes)]
    names += [drive_name(cluster, drive) for drive in sorted(failure.drives)]
    tip = counted(
        len(names), "For example, if {names} fails.", "For example, if {names} fail.", names=list_names(names, 4)
    )
    return Fate(tr("Can go offline"), "bad", tip)


class OutlookTable(QWidget):
    """A row for each volume, and a column for each kind of failure."""

    def __init__(self) -> None:
        super().__init__()
        self.titles: tuple[str, ...] = ()
        self.rows: tuple[OutlookRow, ...] = ()
        self._table = QWidget()
        self._holder = vbox(self._table, margins=0)
        self.setLayout(self._holder)

    def show_rows(self, titles: Sequence[str], rows: tuple[OutlookRow, ...]) -> None:
        """Show other rows."""
        if (tuple(titles), rows) != (self.titles, self.rows):
            self.titles, self.rows = tuple(titles), rows
            self.rebuild()

    def rebuild(self) -> None:
        """Create the cells again."""
        table = self._built() if self.rows else Label(tr("The pool has no volumes."), role="muted")
        self._holder.removeWidget(self._table)
        self._table.hide()
        self._table.deleteLater()
        self._table = table
        self._holder.addWidget(table)
        table.show()

    def _built(self) -> QWidget:
        table = QWidget()
        grid = QGridLayout(table)
        grid.setContentsMargins(0, 0, 0, 0)
        grid.setVerticalSpacing(4)
        for column, title in enumerate((tr("Volume"), tr("Resiliency"), *self.titles)):
            grid.addWidget(_text(title, "muted"), 0, column)
            grid.setColumnStretch(column, 7 if column == 1 else 5)
        for number, row in enumerate(self.rows, start=1):
            line = QFrame()
            line.setFixedHeight(1)
            line.setStyleSheet(f"background: {colors().border};")
            grid.addWidget(line, 2 * number - 1, 0, 1, -1)
            name = counted(len(row.names), "{name}", "{count} volumes", name=row.names[0])
            # The label's own tooltip is its text, if that is cut off.
            names = _cell(_text(name), tip=list_names(row.names, _MAX_NAMED) if len(row.names) > 1 else "")
            grid.addWidget(names, 2 * number, 0)
            grid.addWidget(_text(row.resiliency), 2 * number, 1)
            for column, (title, fate) in enumerate(zip(self.titles, row.fates, strict=True), start=2):
                sign = QLabel()
                label = _text(fate.text)
                sign.setPixmap(pixmap(_SIGNS[fate.tone], fate.tone, 16))
                label.setAccessibleName(f"{name}, {title}: {fate.text}. {fate.tip}".strip())
                grid.addWidget(_cell(label, sign, tip=fate.tip), 2 * number, column)
        return table


def _text(text: str, role: str = "") -> QLabel:
    label = ElidedLabel()
    label.setProperty("role", role)
    label.show_message(text)
    return label


def _cell(label: QLabel, *before: QWidget, tip: str) -> QWidget:
    cell = QWidget()
    cell.setLayout(hbox(*before, (label, 1), margins=0, spacing=6))
    cell.setToolTip(tip)
    return cell
