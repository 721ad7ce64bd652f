"""A painted picture whose spots have tooltips and menus, and can be reached with the keyboard."""

from __future__ import annotations

from typing import NamedTuple

from PySide6.QtCore import QEvent, QPoint, QRectF, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QContextMenuEvent,
    QFocusEvent,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QToolTip, QWidget

from hvgui.gui.cards.card_style import CardStyle, box, current_style
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import colors

_MOVED_BY_USER = (Qt.FocusReason.MouseFocusReason, Qt.FocusReason.TabFocusReason, Qt.FocusReason.BacktabFocusReason)
_KEY_STEPS = {Qt.Key.Key_Left: -1, Qt.Key.Key_Up: -1, Qt.Key.Key_Right: 1, Qt.Key.Key_Down: 1}


class PictureSpot(NamedTuple):
    """An area of a picture, and the object that it stands for."""

    rect: QRectF
    tooltip: str
    ref: Ref | None = None


class SpotPicture(QWidget):
    """A subclass lists its `spots` and paints itself in `paint`."""

    opened = Signal(object)
    """Emitted with the Ref of a spot that was clicked."""
    menu_wanted = Signal(object, object)
    """Emitted with the Ref of a spot and a position on the screen."""
    spot_left = Signal()
    """Emitted when the spot whose menu may have been opened loses the focus."""

    def __init__(self, name: str, spoken: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setAccessibleName(spoken)
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        self._inks = CardStyle(colors(), self.font())
        self._focused = 0

    @property
    def inks(self) -> CardStyle:
        """The current colors and fonts."""
        self._inks = current_style(self._inks, self.font())
        return self._inks

    def spots(self) -> list[PictureSpot]:
        """Return the spots in the order of the arrow keys."""
        raise NotImplementedError

    def paint(self, painter: QPainter) -> None:
        """Paint the picture."""
        raise NotImplementedError

    def show_change(self) -> None:
        """Repaint, and tell screen readers what the picture shows now."""
        self.setAccessibleDescription(" ".join(spot.tooltip for spot in self.spots()))
        self.update()

    def _spot_at(self, position: QPoint) -> PictureSpot | None:
        return next((spot for spot in self.spots() if spot.rect.contains(position)), None)

    def _focused_spot(self) -> PictureSpot | None:
        spots = self.spots()
        if not spots:
            return None
        return spots[self._focused % len(spots)]

    def _open(self, spot: PictureSpot | None) -> None:
        if spot is not None and spot.ref is not None:
            self.opened.emit(spot.ref)

    def paintEvent(self, _event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            self.paint(painter)
            if self.hasFocus() and (spot := self._focused_spot()):
                box(painter, spot.rect, 4, None, self.inks.text, 2)

    def event(self, event: QEvent) -> bool:
        """Show the tooltip of the spot under the pointer."""
        if isinstance(event, QHelpEvent) and (spot := self._spot_at(event.pos())):
            QToolTip.showText(event.globalPos(), spot.tooltip, self, spot.rect.toRect())
            return True
        return super().event(event)

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Show which spots are links. Whoever connects `opened` turns on mouse tracking."""
        spot = self._spot_at(event.position().toPoint())
        if self.hasMouseTracking() and spot is not None and spot.ref is not None:
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        else:
            self.unsetCursor()

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        if event.button() is Qt.MouseButton.LeftButton:
            self._open(self._spot_at(event.position().toPoint()))

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        if event.reason() is not QContextMenuEvent.Reason.Mouse:
            self.open_menu()
            return
        spot = self._spot_at(event.pos())
        if spot is not None and spot.ref is not None:
            self._focused = self.spots().index(spot)
            self.setFocus()
            self.update()
            self.menu_wanted.emit(spot.ref, event.globalPos())

    def focusOutEvent(self, event: QFocusEvent) -> None:
        super().focusOutEvent(event)
        if event.reason() in _MOVED_BY_USER:
            self.spot_left.emit()

    def open_menu(self) -> None:
        """Ask for the menu of the spot that has the focus."""
        spot = self._focused_spot()
        if spot is not None and spot.ref is not None:
            self.menu_wanted.emit(spot.ref, self.mapToGlobal(spot.rect.center().toPoint()))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Go from spot to spot with the arrow keys, and open one with Enter."""
        key = Qt.Key(event.key())
        if key in _KEY_STEPS:
            self._focus_next(_KEY_STEPS[key])
        elif key in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and self.hasMouseTracking():
            self._open(self._focused_spot())
        else:
            super().keyPressEvent(event)

    def _focus_next(self, step: int) -> None:
        self._focused += step
        self.spot_left.emit()
        if spot := self._focused_spot():
            QToolTip.showText(self.mapToGlobal(spot.rect.bottomLeft().toPoint()), spot.tooltip, self)
        self.update()
