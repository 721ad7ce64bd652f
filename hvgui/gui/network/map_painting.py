"""How the map is painted: colours of the scheme, never colour alone: what is cut is dashed and crossed out."""

from __future__ import annotations

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPen

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.switch_table import ports
from hvgui.gui.graphs.painted_chart import fitting, write
from hvgui.gui.look.icons import pixmap
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.node_labels import node_look, node_state, short_node_state
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.network.hearing import deaf_to, is_cut_off, loses_heartbeats
from hvgui.gui.network.map_labels import Traffic, network_words, tone_of
from hvgui.gui.network.map_layout import GUTTER, Machine, MapLayout
from hvgui.gui.network.pieces import PIECE_GAP, rail_pieces

_NOT_KNOWN = Traffic(-1.0, -1.0)
_ROUND = 5.0
_MACHINES = {
    "storage": ("database", "Storage (iSCSI)"),
    "client": ("device-desktop", "Client"),
    "domain controller": ("server", "Domain controller"),
}
"""Icons and labels of the devices that aren't nodes."""


class MapPainter:
    """Paints the map once."""

    def __init__(
        self, painter: QPainter, cluster_view: ClusterView, places: MapLayout, traffic: dict[LinkKey, Traffic]
    ) -> None:
        self._painter, self._cluster_view, self._places, self._traffic = painter, cluster_view, places, traffic
        self._deaf: frozenset[NodeId] = frozenset()
        self._ports = ports(cluster_view.cluster) if cluster_view.cluster.surroundings.switch else {}
        self._scheme = colours()
        self._metrics = QFontMetrics(painter.font())

    def paint(self, area: QRectF, chosen: Ref | None) -> None:
        """Paint everything in the area: first the rails, then the lines, and the nodes on top."""
        self._deaf = deaf_to(self._cluster_view.cluster, chosen)
        for network, rail in self._places.rails.items():
            self._paint_rail(network, rail, chosen == Ref(Kind.NETWORK, network))
        for key, line in self._places.lines.items():
            if area.left() - 40 <= line.start.x() <= area.right() + 40:
                is_chosen = chosen is not None and chosen.kind is Kind.LINK and chosen.link == key
                self._paint_line(key, line.start, line.end, is_chosen)
        for name, machine in self._places.machines.items():
            self._paint_machine(name, machine)
        for node, box in self._places.nodes.items():
            if box.intersects(area):
                self._paint_node(node, box, chosen is not None and chosen.kind is Kind.NODE and chosen.node == node)

    def _paint_machine(self, name: str, machine: Machine) -> None:
        scheme, painter, box = self._scheme, self._painter, machine.box
        if machine.line is not None:
            painter.setPen(QPen(QColor(scheme.muted), 1.5))
            painter.drawLine(machine.line.start, machine.line.end)
        painter.setPen(QPen(QColor(scheme.border), 1, Qt.PenStyle.DashLine))
        painter.setBrush(QColor(scheme.base))
        painter.drawRoundedRect(box, _ROUND, _ROUND)
        drawing, words = _MACHINES[machine.role]
        if machine.line is None:
            words = "Dedicated network"
        painter.drawPixmap(QPointF(box.left() + 7, box.top() + 6), pixmap(drawing, "muted", 16))
        height, left, room = self._metrics.height(), box.left() + 27, box.width() - 28
        write(painter, QRectF(left, box.top() + 4, room, height), name, scheme.text, bold=True)
        write(painter, QRectF(left, box.top() + 4 + height, room, height), tr(words), scheme.muted)

    def _paint_rail(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        scheme, painter = self._scheme, self._painter
        if self._cluster_view.cluster.networks[network].partition:
            self._paint_pieces(network, rail, is_chosen)
        else:
            painter.setPen(QPen(QColor(scheme.accent if is_chosen else scheme.border), 2 if is_chosen else 1))
            painter.setBrush(QColor(scheme.selected if is_chosen else scheme.raised))
            painter.drawRoundedRect(rail, _ROUND, _ROUND)
            painter.drawPixmap(QPointF(rail.left() + 6, rail.top() + 3), pixmap("network", "muted", 16))
        name, more = network_words(self._cluster_view, network)
        height = self._metrics.height()
        top = rail.center().y() - height
        write(self._painter, QRectF(10, top, GUTTER - 20, height), name, scheme.text, bold=True)
        write(self._painter, QRectF(10, top + height, GUTTER - 20, height), more, scheme.muted)

    def _paint_pieces(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        """Paint a partitioned network: one segment, with its side's letter, for adjacent nodes on the same side."""
        scheme, painter = self._scheme, self._painter
        for piece in rail_pieces(self._cluster_view.cluster.networks[network], self._places, rail):
            painter.setPen(QPen(QColor(scheme.accent if is_chosen else scheme.bad), 2 if is_chosen else 1))
            painter.setBrush(QColor(scheme.selected if is_chosen else scheme.raised))
            painter.drawRoundedRect(piece.place, _ROUND, _ROUND)
            words = tr("Side {letter}", letter=piece.letter)
            write(
                self._painter,
                piece.place.adjusted(8, 0, -4, 0),
                words,
                scheme.on_selected if is_chosen else scheme.text,
            )
            if not piece.is_first:
                self._cross(QPointF(piece.place.left() - PIECE_GAP / 2, rail.center().y()), QColor(scheme.bad))

    def _paint_line(self, key: LinkKey, start: QPointF, end: QPointF, is_chosen: bool) -> None:
        link = self._cluster_view.cluster.links[key]
        share = self._traffic.get(key, _NOT_KNOWN).share_of(link)
        tone = tone_of(link)
        colour = QColor(getattr(self._scheme, tone) if share > 0.005 or tone != "accent" else self._scheme.muted)
        pen = QPen(colour, 1.5 + 5.0 * share)
        if not link.up:
            pen.setStyle(Qt.PenStyle.DashLine)
        elif loses_heartbeats(self._cluster_view, key):
            pen.setStyle(Qt.PenStyle.DotLine)
        painter = self._painter
        if is_chosen:
            painter.setPen(QPen(QColor(self._scheme.selected), 13))
            painter.drawLine(start, end)
        painter.setPen(pen)
        painter.drawLine(start, end)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(colour)
        painter.drawEllipse(end, 4.0, 4.0)
        if self._ports:
            words = tr("port {port}", port=self._ports[key])
            place = QRectF(end.x() + 6, end.y() - self._metrics.height() - 1, 60, self._metrics.height())
            write(painter, place, words, self._scheme.muted)
        if not link.up:
            self._cross(QPointF(start.x(), start.y() + 18), colour)
        elif share > 0.005:
            # Labels of adjacent lines alternate between two rows, so that they don't overlap.
            row = list(self._places.rails).index(key[1]) % 2
            below = QPointF(start.x(), start.y() + row * (self._metrics.height() + 2))
            self._label(below, f"{share:.0%}" if share >= 0.01 else "<1 %", colour)

    def _cross(self, place: QPointF, colour: QColor) -> None:
        self._painter.setPen(QPen(colour, 2.5))
        for way in (1, -1):
            self._painter.drawLine(place + QPointF(-6, -6 * way), place + QPointF(6, 6 * way))

    def _label(self, start: QPointF, words: str, colour: QColor) -> None:
        """Paint a link's load on its own background, so that the lines behind don't obscure it."""
        width = self._metrics.horizontalAdvance(words) + 8
        place = QRectF(start.x() - width / 2, start.y() + 12, width, self._metrics.height())
        self._painter.setPen(Qt.PenStyle.NoPen)
        self._painter.setBrush(QColor(self._scheme.base))
        self._painter.drawRoundedRect(place, 3, 3)
        self._painter.setPen(colour)
        self._painter.drawText(place, Qt.AlignmentFlag.AlignCenter, words)

    def _paint_node(self, node: NodeId, box: QRectF, is_chosen: bool) -> None:
        scheme, painter = self._scheme, self._painter
        record = self._cluster_view.cluster.nodes[node]
        name, tint = node_look(record)
        edge = scheme.accent if is_chosen else getattr(scheme, tint) if tint != "good" else scheme.border
        painter.setPen(QPen(QColor(edge), 2 if is_chosen else 1))
        painter.setBrush(QColor(scheme.selected if is_chosen else scheme.base))
        painter.drawRoundedRect(box, _ROUND, _ROUND)
        painter.drawPixmap(QPointF(box.left() + 7, box.top() + 6), pixmap(name, tint, 16))
        height, left = self._metrics.height(), box.left() + 28
        room = box.width() - 34
        write(self._painter, QRectF(left, box.top() + 4, room, height), record.name, scheme.text, bold=True)
        is_apart = is_cut_off(self._cluster_view, node)
        state = fitting(painter, room, node_state(record), short_node_state(record))
        shown = tr("Lost communication") if is_apart else state
        tint = "bad" if is_apart else tint
        tone = scheme.muted if tint == "good" else getattr(scheme, tint)
        write(self._painter, QRectF(left, box.top() + 4 + height, room, height), shown, tone)
        if node in self._deaf:
            painter.drawPixmap(QPointF(box.right() - 24, box.top() + 5), pixmap("heartbeat", "bad", 16))
            self._cross(QPointF(box.right() - 16, box.top() + 13), QColor(scheme.bad))
