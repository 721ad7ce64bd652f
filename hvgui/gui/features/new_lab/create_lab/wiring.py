"""Draws how the nodes of a planned lab are connected to its networks and its storage."""

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.network import SLOW_LINK, NetworkRole
from hvgui.cluster.rules.storage.pool_capacity import usual_resiliency
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.exchange.building.new_lab import layout_of
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import PaintedChart, write
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr

MAX_DRAWN = 6
"""Maximum number of nodes drawn. Beyond that, only the first ones and the total are shown."""
_NETWORK_HEIGHT = 30.0
_FIRST_NETWORK_Y = 22
_TEXT_HEIGHT = 17
_MIN_BELOW_NETWORKS = 170.0
_MAX_BELOW_NETWORKS = 260.0
_DOTS_PER_ROW = 5
_MAX_DOTS = 15


class WiringPicture(PaintedChart):
    """Draws the plan, and describes it in words for screen readers."""

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("lab wiring", tr("Lab diagram"), parent)
        self.setMinimumSize(250, 250)
        self._plan: LabPlan | None = None

    def follow(self, plan: LabPlan) -> None:
        """Draw a valid plan."""
        self._plan = plan
        self._placed_vms = layout_of(plan).placed
        self.setMinimumHeight(round(_NETWORK_HEIGHT * len(plan.networks) + _MIN_BELOW_NETWORKS))
        self.setAccessibleDescription("; ".join(_description(plan)))
        self.update()

    def sizeHint(self) -> QSize:
        return QSize(270, 300)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        """Paint the networks at the top, the nodes below them, and the storage at the bottom."""
        plan = self._plan
        if plan is None:
            return
        networks_end = _NETWORK_HEIGHT * len(plan.networks)
        width = self.width()
        height = min(self.height(), networks_end + _MAX_BELOW_NETWORKS)
        painter.translate(0, (self.height() - height) // 2)
        nodes = _node_places(plan.nodes, width, networks_end + 16, height - 74)
        self._draw_networks(painter, plan, nodes)
        _draw_storage(painter, plan, nodes, QRectF(width * 0.27, height - 46, width * 0.46, 42))
        controller = QRectF(2, height - 46, width * 0.24, 42)
        if plan.domain_controller and not plan.controller_is_vm:
            _draw_computer(painter, controller, controller.left() + 4, tr("Domain controller"))
        if plan.video:
            client = controller.translated(width * 0.76 - 4, 0)
            _draw_computer(painter, client, client.right() - 4, tr("Client with video"))
        for number, place in enumerate(nodes):
            self._draw_node(painter, plan, number, place)

    def _draw_networks(self, painter: QPainter, plan: LabPlan, nodes: list[QRectF]) -> None:
        scheme = colors()
        for number, network in enumerate(plan.networks):
            y = _NETWORK_HEIGHT * number + _FIRST_NETWORK_Y
            is_unused = network.role is NetworkRole.NONE
            color = scheme.muted if is_unused else scheme.accent
            if network.bytes_per_second < SLOW_LINK:
                color = scheme.warning
            draw_line(painter, line_pen(color, 2, is_dashed=is_unused), 4, y, self.width() - 4, y)
            for node in nodes:
                x = node.left() + node.width() * (number + 1) / (len(plan.networks) + 1)
                draw_line(painter, color, x, y, x, node.top())
        for number, network in enumerate(plan.networks):
            label = f"{network.name}  {format_link_speed(network.bytes_per_second)}"
            width = min(self.width() - 8, painter.fontMetrics().horizontalAdvance(label) + 4)
            place = QRectF(4, _NETWORK_HEIGHT * number + 3, width, _TEXT_HEIGHT)
            painter.fillRect(place, scheme.base)  # Cables of the networks above would run through the letters.
            write(painter, place, label, scheme.text)

    def _draw_node(self, painter: QPainter, plan: LabPlan, number: int, place: QRectF) -> None:
        """Draw a node with a dot for each VM. If there are too many nodes, the last box stands for the rest."""
        scheme = colors()
        is_rest = plan.nodes > MAX_DRAWN and number == MAX_DRAWN - 1
        box(painter, place, 5, scheme.base, scheme.border, is_dashed=is_rest)
        if is_rest:
            _write_centered(painter, place, tr("{count} more", count=plan.nodes - number), scheme.text)
            return
        line = QRectF(place.left(), place.top() + 3, place.width(), _TEXT_HEIGHT)
        _write_centered(painter, line, f"{plan.node_prefix}{number + 1}", scheme.text)
        vms = [vm for vm in self._placed_vms if vm.node == number]
        for index, vm in enumerate(vms[:_MAX_DOTS]):
            row, column = divmod(index, _DOTS_PER_ROW)
            dot = QRectF(place.left() + 7 + column * 9.5, place.top() + 24 + row * 9.5, 7, 7)
            box(painter, dot, 1.5, scheme.warning if vm.is_controller else scheme.good)
        line.moveBottom(place.bottom() - 2)
        _write_centered(painter, line, counted(len(vms), "{count} VM", "{count} VMs"), scheme.muted)


def _draw_storage(painter: QPainter, plan: LabPlan, nodes: list[QRectF], place: QRectF) -> None:
    """Draw the pool or the storage systems side by side, with a cable to each of their nodes."""
    scheme = colors()
    count = plan.storage_systems
    width = (place.width() - 4 * (count - 1)) / count
    speed = format_rate(plan.san_bytes_per_second)
    for site in range(count):
        part = QRectF(place.left() + site * (width + 4), place.top(), width, place.height())
        for number, node in enumerate(nodes):
            if count == 1 or plan.site_of(number) == site:
                draw_line(painter, scheme.muted, node.center().x(), node.bottom(), part.center().x(), part.top())
        box(painter, part, 6, scheme.raised, scheme.border)
        if plan.is_direct:
            upper = tr("Pool")
            lower = _drives(plan)
        elif count == 1:
            upper = f"{plan.san}  {speed}"
            lower = _disks(plan)
        else:
            upper = plan.site_names[site]
            lower = speed
        _write_centered(painter, part.adjusted(4, 3, -4, -20), upper, scheme.text)
        _write_centered(painter, part.adjusted(4, 20, -4, -3), lower, scheme.muted)


def _draw_computer(painter: QPainter, place: QRectF, cable_x: float, label: str) -> None:
    """Draw a computer outside the cluster, connected to the first network."""
    scheme = colors()
    draw_line(painter, scheme.muted, cable_x, _FIRST_NETWORK_Y, cable_x, place.top())
    box(painter, place, 5, scheme.base, scheme.border, is_dashed=True)
    painter.setPen(scheme.text)
    painter.drawText(place, Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextWordWrap, label)


def _write_centered(painter: QPainter, place: QRectF, text: str, color: str) -> None:
    painter.setPen(color)
    text = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, int(place.width()))
    painter.drawText(place, Qt.AlignmentFlag.AlignCenter, text)


def _node_places(nodes: int, width: float, top: float, bottom: float) -> list[QRectF]:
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
