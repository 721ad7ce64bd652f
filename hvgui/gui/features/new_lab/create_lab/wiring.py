"""Draws how the nodes of a planned lab are connected to its networks and its storage."""

from __future__ import annotations

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPen, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.network import SLOW_LINK, NetworkRole
from hvgui.cluster.rules.pool_capacity import usual_resiliency
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.exchange.building.new_lab import LabLayout, layout_of
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES
from hvgui.gui.style.theme import Colors, colors
from hvgui.gui.style.translate import counted, tr

MAX_DRAWN = 6
"""Maximum number of nodes drawn. Beyond that, only the first ones and the total are shown."""
_LINE = 30.0
_MIN_BELOW_NETWORKS = 170.0
_MAX_BELOW_NETWORKS = 260.0
_DOTS_PER_ROW = 5
_MAX_DOTS = 15


class WiringPicture(PaintedChart):
    """Draws the plan, and describes it in words for screen readers."""

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("lab wiring", tr("Lab diagram"), parent)
        self.setMinimumSize(QSize(250, 250))
        self._plan: LabPlan | None = None
        self._layout: LabLayout | None = None

    def follow(self, plan: LabPlan) -> None:
        """Draw a valid plan."""
        self._plan = plan
        self._layout = layout_of(plan)
        self.setMinimumHeight(round(_LINE * len(plan.networks) + _MIN_BELOW_NETWORKS))
        self.setAccessibleDescription("; ".join(_description(plan)))
        self.update()

    def sizeHint(self) -> QSize:
        """Return the preferred size."""
        return QSize(270, 300)

    def paint(self, painter: QPainter, _sight: QRegion) -> None:
        """Paint the networks, nodes and storage."""
        plan = self._plan
        layout = self._layout
        if plan is None or layout is None:
            return
        look = colors()
        networks_end = _LINE * len(plan.networks)
        width = float(self.width())
        height = min(self.height(), networks_end + _MAX_BELOW_NETWORKS)
        painter.translate(0, (self.height() - height) // 2)
        boxes = _boxes(plan.nodes, width, networks_end + 16.0, height - 74.0)
        self._draw_networks(painter, look, plan, boxes)
        self._draw_storage(painter, look, plan, boxes, QRectF(width * 0.27, height - 46.0, width * 0.46, 42.0))
        self._draw_machines(painter, look, plan, height - 46.0)
        for row, box in enumerate(boxes):
            self._draw_node(painter, look, plan, layout, row, box)

    def _draw_networks(self, painter: QPainter, look: Colors, plan: LabPlan, boxes: list[QRectF]) -> None:
        for number, network in enumerate(plan.networks):
            y = _LINE * number + 22.0
            unused = network.role is NetworkRole.NONE
            tint = QColor(look.muted if unused else look.accent)
            if network.bytes_per_second < SLOW_LINK:
                tint = QColor(look.warning)
            painter.setPen(QPen(tint, 2.0, Qt.PenStyle.DashLine if unused else Qt.PenStyle.SolidLine))
            painter.drawLine(QPointF(4.0, y), QPointF(self.width() - 4.0, y))
            painter.setPen(QPen(tint, 1.0))
            for box in boxes:
                x = box.left() + box.width() * (number + 1) / (len(plan.networks) + 1)
                painter.drawLine(QPointF(x, y), QPointF(x, box.top()))
        for number, network in enumerate(plan.networks):
            label = f"{network.name}  {format_link_speed(network.bytes_per_second)}"
            place = QRectF(4.0, _LINE * number + 3.0, self.width() - 8.0, 17.0)
            room = min(place.width(), painter.fontMetrics().horizontalAdvance(label) + 4.0)
            # Cables of the networks above would run through the letters.
            painter.fillRect(QRectF(place.left(), place.top(), room, place.height()), QColor(look.base))
            painter.setPen(QColor(look.text))
            self._write(painter, place, label, Qt.AlignmentFlag.AlignLeft)

    def _draw_storage(self, painter: QPainter, look: Colors, plan: LabPlan, boxes: list[QRectF], place: QRectF) -> None:
        count = plan.storage_systems
        width = (place.width() - 4.0 * (count - 1)) / count
        for number in range(count):
            part = QRectF(place.left() + number * (width + 4.0), place.top(), width, place.height())
            painter.setPen(QPen(QColor(look.muted), 1.0))
            for row, box in enumerate(boxes):
                if count == 1 or plan.site_of(row) == number:
                    painter.drawLine(QPointF(box.center().x(), box.bottom()), QPointF(part.center().x(), part.top()))
            painter.setBrush(QColor(look.raised))
            painter.setPen(QPen(QColor(look.border), 1.2))
            painter.drawRoundedRect(part, 6.0, 6.0)
            painter.setPen(QColor(look.text))
            speed = format_rate(plan.san_bytes_per_second)
            if plan.is_direct:
                upper = tr("Pool")
                lower = _drives(plan)
            elif count == 1:
                upper = f"{plan.san}  {speed}"
                lower = _disks(plan)
            else:
                upper = plan.site_names[number]
                lower = speed
            self._write(painter, part.adjusted(4, 3, -4, -20), upper)
            painter.setPen(QColor(look.muted))
            self._write(painter, part.adjusted(4, 20, -4, -3), lower)

    def _draw_machines(self, painter: QPainter, look: Colors, plan: LabPlan, top: float) -> None:
        """Draw the domain controller and the client beside the storage system, connected to the first network."""
        box_width = self.width() * 0.24
        left = QRectF(2.0, top, box_width, 42.0)
        right = QRectF(self.width() - box_width - 2.0, top, box_width, 42.0)
        for place, is_there, label in (
            (left, plan.domain_controller and not plan.controller_is_vm, tr("Domain controller")),
            (right, plan.video, tr("Client with video")),
        ):
            if not is_there:
                continue
            painter.setPen(QPen(QColor(look.muted), 1.0))
            x = place.left() + 4.0 if place is left else place.right() - 4.0
            painter.drawLine(QPointF(x, 22.0), QPointF(x, place.top()))
            painter.setPen(QPen(QColor(look.border), 1.2, Qt.PenStyle.DashLine))
            painter.setBrush(QColor(look.base))
            painter.drawRoundedRect(place, 5.0, 5.0)
            painter.setPen(QColor(look.text))
            painter.drawText(place, Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextWordWrap, label)

    def _draw_node(
        self, painter: QPainter, look: Colors, plan: LabPlan, layout: LabLayout, row: int, box: QRectF
    ) -> None:
        is_summary = plan.nodes > MAX_DRAWN and row == MAX_DRAWN - 1
        painter.setBrush(QColor(look.base))
        pen = QPen(QColor(look.border), 1.2, Qt.PenStyle.DashLine if is_summary else Qt.PenStyle.SolidLine)
        painter.setPen(pen)
        painter.drawRoundedRect(box, 5.0, 5.0)
        painter.setPen(QColor(look.text))
        if is_summary:
            self._write(painter, box, tr("{count} more", count=plan.nodes - MAX_DRAWN + 1))
            return
        self._write(painter, QRectF(box.left(), box.top() + 3.0, box.width(), 17.0), f"{plan.node_prefix}{row + 1}")
        painter.setPen(Qt.PenStyle.NoPen)
        vms = [vm for vm in layout.placed if vm.node == row]
        for number, vm in enumerate(vms[:_MAX_DOTS]):
            painter.setBrush(QColor(look.warning if vm.is_controller else look.good))
            across = number % _DOTS_PER_ROW
            down = number // _DOTS_PER_ROW
            painter.drawRoundedRect(
                QRectF(box.left() + 7.0 + across * 9.5, box.top() + 24.0 + down * 9.5, 7.0, 7.0), 1.5, 1.5
            )
        painter.setPen(QColor(look.muted))
        label = counted(len(vms), "{count} VM", "{count} VMs")
        self._write(painter, QRectF(box.left(), box.bottom() - 19.0, box.width(), 17.0), label)

    @staticmethod
    def _write(
        painter: QPainter, place: QRectF, text: str, where: Qt.AlignmentFlag = Qt.AlignmentFlag.AlignHCenter
    ) -> None:
        short = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, int(place.width()))
        painter.drawText(place, where | Qt.AlignmentFlag.AlignVCenter, short)


def _boxes(nodes: int, width: float, top: float, bottom: float) -> list[QRectF]:
    """Return the rectangles of the nodes that are drawn, side by side."""
    drawn = min(nodes, MAX_DRAWN)
    gap = 8.0
    box_width = min(150.0, (width - gap * (drawn + 1)) / drawn)
    left = (width - drawn * box_width - (drawn - 1) * gap) / 2
    height = max(60.0, min(110.0, bottom - top))
    return [QRectF(left + row * (box_width + gap), top, box_width, height) for row in range(drawn)]


def _disks(plan: LabPlan) -> str:
    if plan.shared_volumes:
        return counted(plan.volumes, "{count} shared volume", "{count} shared volumes")
    return tr("a dedicated LUN for each VM")


def _drives(plan: LabPlan) -> str:
    return f"{plan.nodes * plan.drives:,} × {MEDIA_TITLES[plan.drive_media]}"


def _storage(plan: LabPlan) -> str:
    if not plan.is_direct:
        return tr("{san}: {disks}", san=plan.san, disks=_disks(plan))
    template = "Storage Spaces Direct on {drives}: {disks} as {resiliency}"
    if plan.cache_drives:
        template = "Storage Spaces Direct on {drives} with NVMe cache: {disks} as {resiliency}"
    resiliency = tr((plan.resiliency or usual_resiliency(plan.nodes)).title).lower()
    return tr(template, drives=_drives(plan), disks=_disks(plan), resiliency=resiliency)


def _sites(plan: LabPlan) -> str:
    names = ", ".join(plan.site_names)
    if plan.is_direct:
        return names
    if plan.storage_per_site:
        return tr("{names}, each with its own storage system", names=names)
    return tr("{names}, with mirrored storage", names=names)


def _description(plan: LabPlan) -> tuple[str, ...]:
    """Describe the plan with one sentence per line."""
    machines = ", ".join(f"{group.count} × {tr(group.kind)}" for group in plan.machines)
    networks = ", ".join(f"{network.name} ({format_link_speed(network.bytes_per_second)})" for network in plan.networks)
    lines = [
        tr("Cluster {cluster} on {platform}", cluster=plan.cluster, platform=plan.platform),
        tr("Domain {domain}", domain=plan.domain or "–"),
        tr(
            "{nodes} with {memory} each",
            nodes=counted(plan.nodes, "{count} node", "{count} nodes"),
            memory=format_bytes(plan.memory_bytes),
        ),
    ]
    if plan.site_names:
        lines.append(tr("Sites: {names}", names=_sites(plan)))
    lines += [
        tr("Networks: {networks}", networks=networks),
        _storage(plan),
        tr("Virtual machines: {machines}", machines=machines or tr("none")),
    ]
    if plan.domain_controller:
        as_vm = tr("A domain controller as a VM that isn't clustered")
        lines.append(as_vm if plan.controller_is_vm else tr("A domain controller on a separate computer"))
    if plan.video:
        lines.append(tr("The first file server streams video to a client"))
    return tuple(lines)
