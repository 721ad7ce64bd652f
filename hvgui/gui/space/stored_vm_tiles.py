"""Paints a VM twice in the picture of a volume or LUN: as a tile on its node, and as its files on the storage."""

from PySide6.QtCore import QLineF, QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QPainter, QPen, QPolygonF

from hvgui.gui.cards.card_style import CENTER, FIRST_CATEGORY, LEFT, RIGHT, CardStyle, box, text_width, write
from hvgui.gui.graphs.colors import line_color
from hvgui.gui.space.stored_vms import StoredVm
from hvgui.gui.style.translate import tr

_PADDING = 6
_ARROW_HEAD = 8
_SHADES = tuple(FIRST_CATEGORY + category for category in (0, 6, 5))
"""Blue, violet and cyan, for each row. Amber or green would look like a rating."""


def _tile_colors(inks: CardStyle, vm: StoredVm, row: int) -> tuple[QColor, QColor]:
    """Return the ground and the text color, by which a VM's files can be matched with its tile."""
    if not vm.is_running and vm.move is None:
        return inks.page, inks.muted
    return inks.shades[_SHADES[row]], inks.on_shades[_SHADES[row]]


def paint_vm_tile(painter: QPainter, inks: CardStyle, rect: QRectF, vm: StoredVm, row: int) -> None:
    """Paint a VM's name, and its note if there is room."""
    ground, ink = _tile_colors(inks, vm, row)
    box(painter, rect, 4, ground)
    inside = rect.adjusted(_PADDING, 0, -_PADDING, 0)
    if text_width(inks.small_bold, vm.name) + _PADDING + text_width(inks.small, vm.note) > inside.width():
        write(painter, inside, vm.name, inks.small_bold, ink, CENTER)
        return
    write(painter, inside, vm.name, inks.small_bold, ink, LEFT)
    if vm.blackout_color is not None:
        badge = rect.adjusted(0, 2, -2, -2)
        badge.setLeft(inside.right() - text_width(inks.small, vm.note) - _PADDING + 2)
        box(painter, badge, 3, line_color(vm.blackout_color))
        ink = inks.on_accent
    write(painter, inside, vm.note, inks.small, ink, RIGHT)


def paint_move(painter: QPainter, inks: CardStyle, source: QRectF, target: QRectF, vacant: QRectF, name: str) -> None:
    """Paint an arrow between two tiles. `vacant` is the one of them that the VM has left, or hasn't reached yet."""
    box(painter, vacant, 4, None, inks.migration, is_dashed=True)
    write(painter, vacant.adjusted(_PADDING, 0, -_PADDING, 0), name, inks.small, inks.muted, LEFT)
    middle_y = source.center().y()
    if source.left() < target.left():
        shaft = QLineF(source.right(), middle_y, target.left(), middle_y)
        back = QPointF(-_ARROW_HEAD, 0)
    else:
        shaft = QLineF(source.left(), middle_y, target.right(), middle_y)
        back = QPointF(_ARROW_HEAD, 0)
    painter.setPen(QPen(inks.migration, 2.5))
    painter.drawLine(shaft.p1(), shaft.p2() + back)
    side = QPointF(0, _ARROW_HEAD * 0.7)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(inks.migration)
    painter.drawPolygon(QPolygonF([shaft.p2(), shaft.p2() + back + side, shaft.p2() + back - side]))


def paint_files_tile(painter: QPainter, inks: CardStyle, rect: QRectF, vm: StoredVm, row: int) -> None:
    """Paint a VM's files, in the color of its tile."""
    ground, ink = _tile_colors(inks, vm, row)
    box(painter, rect, 4, ground)
    write(painter, rect.adjusted(2, 0, -2, 0), files_text(vm), inks.small, ink, CENTER)


def files_text(vm: StoredVm) -> str:
    """Return the label of a VM's files."""
    return tr("Files of {vm}", vm=vm.name)
