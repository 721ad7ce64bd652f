"""Reads the cards of the overview, and drags VMs over them. A real drag would wait for a real mouse."""

from PySide6.QtCore import QPoint, QPointF, Qt
from PySide6.QtGui import QDragEnterEvent, QDragMoveEvent, QDropEvent
from PySide6.QtWidgets import QApplication, QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.cards.canvas import CardsCanvas
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.tables.tree_model import vms_as_mime

_HELD = (Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier)


def tiles_of(cards: CardsCanvas) -> dict[int, int]:
    """Return the node whose card has the tile of each VM."""
    found = [
        (one.vm, node) for node, placed in cards.placed.cards.items() for one, _ in placed.tiles() if not one.is_outline
    ]
    assert len(found) == len(dict(found)), "a VM has two tiles"
    return dict(found)


def outlines_of(cards: CardsCanvas) -> dict[int, int]:
    """Return the node whose card has each outline."""
    return {one.vm: node for node, placed in cards.placed.cards.items() for one, _ in placed.tiles() if one.is_outline}


def point_of(cards: CardsCanvas, ref: Ref) -> QPoint:
    """Return the center of a tile or volume, or the header of a card."""
    rect = cards.placed.rect_of(ref)
    assert rect is not None, f"{ref} isn't in the picture"
    return (QPointF(rect.center().x(), rect.top() + 8) if ref.kind is Kind.NODE else rect.center()).toPoint()


def drag_over(cards: CardsCanvas, vms: tuple[VmId, ...], target: Ref) -> bool:
    """Drag the VMs over the target, and return whether they can be dropped there."""
    return drag_to_point(cards, vms, point_of(cards, target))


def drag_to_point(widget: QWidget, vms: tuple[VmId, ...], point: QPoint) -> bool:
    """Drag the VMs to a point of any widget, and return whether they can be dropped there."""
    data = vms_as_mime(vms)
    QApplication.sendEvent(widget, QDragEnterEvent(QPointF(point), Qt.DropAction.MoveAction, data, *_HELD))
    move = QDragMoveEvent(QPointF(point), Qt.DropAction.MoveAction, data, *_HELD)
    QApplication.sendEvent(widget, move)
    return move.isAccepted()


def drop_on(cards: CardsCanvas, vms: tuple[VmId, ...], target: Ref) -> None:
    """Drop the dragged VMs on the target."""
    drop_at_point(cards, vms, point_of(cards, target))


def drop_at_point(widget: QWidget, vms: tuple[VmId, ...], point: QPoint) -> None:
    """Drop the dragged VMs at a point of any widget."""
    data = vms_as_mime(vms)
    QApplication.sendEvent(widget, QDropEvent(QPointF(point), Qt.DropAction.MoveAction, data, *_HELD))
