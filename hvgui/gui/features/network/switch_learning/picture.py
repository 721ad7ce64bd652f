"""Draws the way of a client's packets through the switch to a VM, and the ARP packet that changes it."""

from PySide6.QtCore import QPointF, QRectF, QSize, QSizeF, Qt
from PySide6.QtGui import QColor, QPainter, QPen, QRegion, QTransform
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, CardStyle, box, current_style, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.features.network.map_painting import CLIENT_ICON
from hvgui.gui.features.network.switch_learning.layout import (
    MIN_HEIGHT,
    MIN_WIDTH,
    PADDING,
    NodePlaces,
    SwitchLayout,
    lay_out_switch,
)
from hvgui.gui.features.network.switch_learning.story import SwitchStage, SwitchStory
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.translate import tr

_RADIUS = 6.0
_ICON = 16
_PORT_SIZE = 12.0
_THICK_LINE = 4.0
_LABEL_GAP = 12.0
_LABEL_HEIGHT = 24.0
_ROOMY_WIDTH = 700.0
_ROOMY_HEIGHT = 400.0
"""With more room than this, the whole picture is enlarged, as a projector needs it."""
_MAX_ZOOM = 1.7
_USUAL_LINE = 18.0
"""The height of a line of text for which the layout's sizes were chosen."""


class SwitchPicture(PaintedChart):
    """Shows one VM, the two nodes concerned, the switch and a client."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__("switch picture", tr("The way through the switch"), parent)
        self._cluster_view = cluster_view
        self.story: SwitchStory | None = None

    def show_story(self, story: SwitchStory | None) -> None:
        """Draw another state."""
        self.story = story
        self.show_change()

    def minimumSizeHint(self) -> QSize:
        return QSize(round(MIN_WIDTH * self._text_scale), round(MIN_HEIGHT * self._text_scale))

    def summary(self) -> str:
        """Say where the thick line leads."""
        story = self.story
        if story is None or story.known.node not in self._cluster_view.cluster.nodes:
            return ""
        node = self._cluster_view.cluster.nodes[story.known.node].name
        text = tr("Packets for {vm} go to port {port} ({node}).", vm=story.vm.name, port=story.known.port, node=node)
        if story.old_port is None:
            return text
        return tr("{now} Before its ARP packet, they went to port {port}.", now=text, port=story.old_port)

    def spots(self) -> list[PictureSpot]:
        """Return the VMs, and then the nodes behind them."""
        layout = self._layout()
        if self.story is None or layout is None:
            return []
        vm = self.story.vm
        vms: list[PictureSpot] = []
        nodes = []
        for node, places in layout.nodes.items():
            if node == vm.owner:
                vms.insert(0, PictureSpot(places.tile, self.summary(), vm_ref(vm.id)))
            vms += [PictureSpot(tile, neighbor.name, vm_ref(neighbor.id)) for tile, neighbor in places.neighbors]
            name = self._cluster_view.cluster.nodes[node].name
            text = tr("Port {port}: {node}", port=places.plug.port, node=name)
            nodes.append(PictureSpot(places.card, text, node_ref(node)))
        zoom = QTransform.fromScale(self._zoom, self._zoom)
        return [spot._replace(rect=zoom.mapRect(spot.rect)) for spot in (*vms, *nodes)]

    @property
    def _text_scale(self) -> float:
        return max(1.0, self.inks.line / _USUAL_LINE)

    @property
    def _zoom(self) -> float:
        fitting = min(self.width() / _ROOMY_WIDTH, self.height() / _ROOMY_HEIGHT, _MAX_ZOOM)
        return max(self._text_scale, fitting)

    def _layout(self) -> SwitchLayout | None:
        cluster = self._cluster_view.cluster
        story = self.story
        if story is None:
            return None
        # The cluster changes before the next refresh brings its story.
        if any(plug is not None and plug.node not in cluster.nodes for plug in (story.known, story.other)):
            return None
        return lay_out_switch(cluster, story, self.width() / self._zoom, self.height() / self._zoom)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        layout = self._layout()
        if self.story is None or layout is None:
            return
        painter.save()
        painter.scale(self._zoom, self._zoom)
        font = self.font()
        # Large text has enlarged the whole picture, and mustn't be enlarged twice.
        font.setPointSizeF(self.fontInfo().pointSizeF() / self._text_scale)
        _SwitchPainter(painter, self._cluster_view, self.story, layout, current_style(font)).paint()
        painter.restore()


class _SwitchPainter:
    """Paints the picture once."""

    def __init__(
        self, painter: QPainter, cluster_view: ClusterView, story: SwitchStory, layout: SwitchLayout, inks: CardStyle
    ) -> None:
        self._painter = painter
        self._cluster = cluster_view.cluster
        self._story = story
        self._layout = layout
        self._inks = inks

    def paint(self) -> None:
        inks = self._inks
        switch = self._layout.switch
        box(self._painter, switch, _RADIUS, faded(inks.accent, 0.08), inks.accent)
        title = QRectF(switch.left() + PADDING, switch.bottom() - 28, switch.width() / 2 - 2 * PADDING, _LABEL_HEIGHT)
        write(self._painter, title, self._cluster.surroundings.switch, inks.bold, inks.accent, LEFT)
        for places in self._layout.nodes.values():
            self._paint_node(places)
        if self._story.other is not None:
            self._paint_other_way(self._layout.nodes[self._story.other.node])
        self._paint_known_way(self._layout.nodes[self._story.known.node])
        for places in self._layout.nodes.values():
            self._paint_port(places)
        self._paint_client()

    def _paint_node(self, places: NodePlaces) -> None:
        inks = self._inks
        look = look_of(self._cluster, node_ref(places.plug.node))
        box(self._painter, places.card, _RADIUS, inks.card, inks.tone(look.trouble or Ink.BORDER))
        head = QRectF(places.card.left(), places.card.top() + 8, places.card.width() - PADDING, _LABEL_HEIGHT)
        name = self._cluster.nodes[places.plug.node].name
        if not look.has_usual_state:
            name = f"{name} · {look.brief}"
        self._paint_name(head, look.drawing, name)
        for tile, vm in places.neighbors:
            box(self._painter, tile, 4, inks.shades[0], inks.border if inks.is_contrast else None)
            write(self._painter, tile.adjusted(3, 0, -3, 0), vm.name, inks.small, inks.on_shades[0], CENTER)
        if places.more_count:
            more = tr("{count} more", count=f"{places.more_count:,}")
            write(self._painter, places.more, more, inks.small, inks.muted, CENTER)
        self._paint_vm(places)

    def _paint_name(self, place: QRectF, drawing: Drawing, name: str) -> None:
        corner = QPointF(place.left() + PADDING, place.center().y() - _ICON / 2)
        # It's drawn from twice its size, so that it stays sharp in an enlarged picture.
        icon = pixmap(*drawing, 2 * _ICON)
        self._painter.setRenderHint(QPainter.RenderHint.SmoothPixmapTransform)
        self._painter.drawPixmap(QRectF(corner, QSizeF(_ICON, _ICON)), icon, QRectF(icon.rect()))
        write(self._painter, place.adjusted(PADDING + _ICON + 8, 0, 0, 0), name, self._inks.bold, self._inks.text, LEFT)

    def _paint_vm(self, places: NodePlaces) -> None:
        """Paint the story's VM: filled where it runs, and dashed where it was or will be."""
        inks = self._inks
        story = self._story
        words = places.tile.adjusted(3, 0, -3, 0)
        if places.plug.node == story.vm.owner and story.stage is not SwitchStage.PAUSED:
            box(self._painter, places.tile, 4, inks.accent)
            write(self._painter, words, story.vm.name, inks.small_bold, inks.on_accent, CENTER)
        elif story.stage is not SwitchStage.RESTING:
            box(self._painter, places.tile, 4, None, inks.muted, is_dashed=True)
            write(self._painter, words, story.vm.name, inks.small, inks.muted, CENTER)

    def _paint_other_way(self, places: NodePlaces) -> None:
        """Paint the cable of the node that gets none of the VM's packets."""
        inks = self._inks
        stage = self._story.stage
        if stage is SwitchStage.LEARNED:
            self._paint_line(line_pen(inks.muted, 2, is_dashed=True), self._way_to(places))
            self._paint_beside(places, tr("before"), inks.muted)
        elif stage is SwitchStage.ANNOUNCING:
            self._paint_line(line_pen(inks.migration, 2), self._way_to(places)[-2:])
            self._paint_arp_packet(places)
        else:
            self._paint_line(line_pen(inks.muted, 1), [places.port, QPointF(places.port.x(), places.card.bottom())])

    def _paint_known_way(self, places: NodePlaces) -> None:
        """Paint the thick line, which the client's packets take."""
        inks = self._inks
        story = self._story
        start = QPointF(self._layout.client.center().x(), self._layout.client.top())
        self._paint_line(line_pen(inks.accent, _THICK_LINE), [start, *self._way_to(places)])
        if story.outage:
            self._paint_beside(places, tr("network lost"), inks.tone(Rating.WARNING))
        elif story.stage in (SwitchStage.PAUSED, SwitchStage.ANNOUNCING):
            self._paint_beside(places, tr("no answer"), inks.tone(Rating.WARNING))
        elif story.stage is SwitchStage.LEARNED:
            self._paint_arp_packet(places)

    def _way_to(self, places: NodePlaces) -> list[QPointF]:
        """Return the corners of the way from the middle of the switch to the VM's place on a node."""
        middle = self._layout.switch.center()
        return [
            middle,
            QPointF(places.port.x(), middle.y()),
            places.port,
            QPointF(places.port.x(), places.tile.bottom()),
        ]

    def _paint_line(self, pen: QPen, corners: list[QPointF]) -> None:
        pen.setCapStyle(Qt.PenCapStyle.FlatCap)
        pen.setJoinStyle(Qt.PenJoinStyle.RoundJoin)
        self._painter.setPen(pen)
        self._painter.drawPolyline(corners)

    def _room_beside(self, places: NodePlaces, middle_y: float) -> QRectF:
        """Return the room for a label on the outer side of a node's cable."""
        room = QRectF(places.card.left(), middle_y - _LABEL_HEIGHT / 2, places.card.width(), _LABEL_HEIGHT)
        if places.is_left:
            room.setRight(places.port.x() - _LABEL_GAP)
        else:
            room.setLeft(places.port.x() + _LABEL_GAP)
        return room

    def _room_halfway(self, places: NodePlaces) -> QRectF:
        return self._room_beside(places, (places.card.bottom() + places.port.y() - _LABEL_HEIGHT / 2) / 2)

    def _paint_beside(self, places: NodePlaces, text: str, color: QColor) -> None:
        side = RIGHT if places.is_left else LEFT
        write(self._painter, self._room_halfway(places), text, self._inks.body, color, side)

    def _paint_arp_packet(self, places: NodePlaces) -> None:
        inks = self._inks
        room = self._room_halfway(places)
        name = tr("ARP ↓")
        packet = QRectF(room)
        packet.setWidth(text_width(inks.small_bold, name) + 2 * PADDING)
        if places.is_left:
            packet.moveRight(room.right())
            room.setRight(packet.left() - 8)
        else:
            room.setLeft(packet.right() + 8)
        box(self._painter, packet, _LABEL_HEIGHT / 2, inks.migration)
        write(self._painter, packet, name, inks.small_bold, inks.card, CENTER)
        message = tr("{vm} is here now", vm=self._story.vm.name)
        if text_width(inks.body, message) > room.width():
            message = tr("Here now")
        write(self._painter, room, message, inks.body, inks.migration, RIGHT if places.is_left else LEFT)

    def _paint_port(self, places: NodePlaces) -> None:
        inks = self._inks
        plug = QRectF(0, 0, _PORT_SIZE, _PORT_SIZE)
        plug.moveCenter(places.port)
        box(self._painter, plug, 2, inks.text)
        room = self._room_beside(places, places.port.y() - _LABEL_HEIGHT / 2)
        text = tr("port {port}", port=places.plug.port)
        write(self._painter, room, text, inks.body, inks.muted, RIGHT if places.is_left else LEFT)

    def _paint_client(self) -> None:
        inks = self._inks
        story = self._story
        client = self._layout.client
        switch = self._layout.switch
        box(self._painter, client, _RADIUS, inks.card, inks.border)
        self._paint_name(client.adjusted(4, 0, -4, 0), (CLIENT_ICON, Ink.MUTED), story.client or tr("Clients"))
        template = "Packets for {vm}" if story.vm.clients.video is None else "The video's connection to {vm}"
        room = QRectF(QPointF(client.center().x() + _LABEL_GAP, switch.bottom()), QPointF(switch.right(), client.top()))
        write(self._painter, room, tr(template, vm=story.vm.name), inks.body, inks.accent, LEFT)
