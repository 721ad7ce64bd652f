"""The base of all painted pictures: handles mouse, keyboard, selection and screen readers."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from PySide6.QtCore import QEvent, QMetaMethod, QPoint, QPointF, QRect, QRectF, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QContextMenuEvent,
    QFocusEvent,
    QFont,
    QFontMetrics,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QRegion,
)
from PySide6.QtWidgets import QScrollArea, QToolTip, QWidget

from hvgui.gui.cards.card_style import CardStyle, box, current_style
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.painting import Color, smooth_painter

_TO_THE_END = 1_000_000
_KEYS = {
    Qt.Key.Key_Left: (-1, 0),
    Qt.Key.Key_Right: (1, 0),
    Qt.Key.Key_Up: (0, -1),
    Qt.Key.Key_Down: (0, 1),
    Qt.Key.Key_Home: (-_TO_THE_END, 0),
    Qt.Key.Key_End: (_TO_THE_END, 0),
    Qt.Key.Key_PageUp: (0, -_TO_THE_END),
    Qt.Key.Key_PageDown: (0, _TO_THE_END),
}
_MOVED_BY_USER = (Qt.FocusReason.MouseFocusReason, Qt.FocusReason.TabFocusReason, Qt.FocusReason.BacktabFocusReason)


class PictureSpot(NamedTuple):
    """An area of a picture, and the object that it stands for."""

    rect: QRectF
    tooltip: str
    ref: Ref | None = None


class PaintedChart(QWidget):
    """A picture whose parts can be pointed at, selected and opened, by mouse or keyboard.

    A subclass implements `paint` and lists its parts in `spots`. If there are too many to list, it overrides `items`,
    `place_of` and `text_of` instead. An item can be a number, an ID or a cell. With mouse tracking, items are links.
    """

    chosen = Signal(object)
    """Emitted with a tuple of what the selected item represents (see `subject_of`), like the selection of a table."""
    opened = Signal(object)
    """Emitted with what an item represents when it is double-clicked or opened with Enter."""
    menu_wanted = Signal(object, object)
    """Emitted with the position for the context menu, and what its item represents."""
    item_left = Signal()
    """Emitted when the user moves the focus away from an item."""

    columns = 1
    """Number of items in a row."""
    takes_input = True
    """False for a picture that is only looked at. Keys and clicks then go to the widget behind it."""

    def __init__(self, name: str, accessible_name: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(accessible_name)
        if self.takes_input:
            self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.current: Any = None
        """The selected item."""

    @property
    def inks(self) -> CardStyle:
        """The current colors and fonts."""
        return current_style(self.font())

    # For subclasses

    def spots(self) -> list[PictureSpot]:
        """Return the spots in the order of the arrow keys. Their numbers are the items."""
        return []

    def items(self) -> Sequence[Any]:
        """Return the items in keyboard order."""
        return range(len(self.spots()))

    def place_of(self, item: Any) -> QRectF:
        """Return the rectangle of an item."""
        return self._numbered_spot(item).rect

    def text_of(self, item: Any) -> str:
        """Return the text for an item."""
        return self._numbered_spot(item).tooltip

    def tooltip_of(self, item: Any) -> str:
        """Return the tooltip of an item."""
        return self.text_of(item)

    def tooltip_area(self, _item: Any, _pointer: QPoint) -> QRect:
        """Return the area in which the pointer keeps an item's tooltip. An empty one stands for the whole picture."""
        return QRect()

    def summary(self) -> str:
        """Return the text for the whole chart."""
        return " ".join(spot.tooltip for spot in self.spots())

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        """Paint the visible part."""
        raise NotImplementedError

    def subject_of(self, item: Any) -> Any:
        """Return the object that an item represents, or None."""
        return self._numbered_spot(item).ref if self.spots() else item

    def _numbered_spot(self, number: int) -> PictureSpot:
        # The selected spot may have gone since.
        spots = self.spots()
        if number >= len(spots):
            return PictureSpot(QRectF(), "")
        return spots[number]

    def item_at(self, place: QPointF) -> Any:
        """Return the item at a position, or None."""
        return next((item for item in self.items() if self.place_of(item).contains(place)), None)

    def next_item(self, across: int, down: int) -> Any:
        """Return the item this many steps away, or None to stay."""
        items = self.items()
        if self.current not in items:
            return next(iter(items), None)
        number = items.index(self.current) + across + down * self.columns
        return items[min(len(items) - 1, max(0, number))]

    # Selection

    def choose(self, item: Any) -> None:
        """Select an item and emit a signal."""
        self.show_chosen(item)
        if (subject := self._object_of(item)) is not None:
            self.chosen.emit((subject,))

    def show_chosen(self, item: Any) -> None:
        """Select an item and scroll to it, without a signal."""
        self.update_item(self.current)
        self.current = item
        self.update_item(item)
        self.describe()
        if item is not None:
            self.reveal(self.place_of(item))

    def show_change(self) -> None:
        """Repaint, and tell screen readers what the picture shows now."""
        self.describe()
        self.update()

    def update_item(self, _item: Any) -> None:
        """Repaint an item."""
        self.update()

    def describe(self) -> None:
        """Describe the selected item or the whole chart to screen readers."""
        description = "" if self.current is None else self.text_of(self.current).replace("\n", ". ")
        self.setAccessibleDescription(description or self.summary())

    def reveal(self, place: QRectF, margin: int = 8) -> None:
        """Scroll to a rectangle if the chart is in a scroll area."""
        area = self.parentWidget()
        while area is not None and not isinstance(area, QScrollArea):
            area = area.parentWidget()
        content = area.widget() if area is not None else None
        if area is not None and content is not None:
            for corner in (place.bottomRight(), place.topLeft()):
                point = self.mapTo(content, corner.toPoint())
                area.ensureVisible(point.x(), point.y(), margin, margin)

    # Qt functions

    def event(self, event: QEvent) -> bool:
        """Show a tooltip for the item under the pointer."""
        if event.type() is QEvent.Type.ToolTip and isinstance(event, QHelpEvent):
            item = self.item_at(QPointF(event.pos()))
            if item is not None:
                QToolTip.showText(event.globalPos(), self.tooltip_of(item), self, self.tooltip_area(item, event.pos()))
                return True
            QToolTip.hideText()
        if not self.takes_input and isinstance(event, QMouseEvent):
            event.ignore()
            return False
        return super().event(event)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select the clicked item."""
        item = self.item_at(event.position())
        if item is not None:
            self.choose(item)

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """Follow a link. In any case, the click doesn't reach widgets behind."""
        event.accept()
        if self.hasMouseTracking() and event.button() is Qt.MouseButton.LeftButton:
            self._open(self.item_at(event.position()))

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Show which items are links."""
        if self.hasMouseTracking() and self._object_of(self.item_at(event.position())) is not None:
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        else:
            self.unsetCursor()

    def focusInEvent(self, event: QFocusEvent) -> None:
        super().focusInEvent(event)
        if self.current is None and self.spots():
            self.current = 0

    def focusOutEvent(self, event: QFocusEvent) -> None:
        super().focusOutEvent(event)
        if event.reason() in _MOVED_BY_USER:
            self.item_left.emit()

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        """Open the item."""
        if event.button() is Qt.MouseButton.LeftButton:
            self._open(self.item_at(event.position()))

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the context menu by mouse or keyboard."""
        if self.takes_input:
            self.open_item_menu(event)
        else:
            event.ignore()

    def open_item_menu(self, event: QContextMenuEvent) -> bool:
        """Ask for the menu of the item under the pointer, or of the selected one. Return False if there is none."""
        is_by_key = event.reason() is QContextMenuEvent.Reason.Keyboard
        item = self.current if is_by_key else self.item_at(QPointF(event.pos()))
        subject = self._object_of(item)
        if subject is None:
            return False
        self.show_chosen(item)
        self.setFocus()
        middle = self.mapToGlobal(self.place_of(item).center().toPoint())
        self.menu_wanted.emit(middle if is_by_key else event.globalPos(), subject)
        return True

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Move with the arrow keys, Home, End and the Page keys. Enter opens the item."""
        step = _KEYS.get(Qt.Key(event.key()))
        can_open = self.current is not None and self.isSignalConnected(QMetaMethod.fromSignal(self.opened))
        if step is not None:
            self._move_to(self.next_item(*step))
        elif event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and can_open:
            self._open(self.current)
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        with smooth_painter(self) as painter:
            self.paint(painter, event.region())
            if self.hasFocus() and self.current is not None and self.spots():
                box(painter, self.place_of(self.current), 4, None, self.inks.text, 2)

    def _move_to(self, item: Any) -> None:
        if item is None:
            return
        self.item_left.emit()
        self.choose(item)
        if self.spots():
            below = self.mapToGlobal(self.place_of(item).bottomLeft().toPoint())
            QToolTip.showText(below, self.tooltip_of(item), self)

    def _object_of(self, item: Any) -> Any:
        return None if item is None else self.subject_of(item)

    def _open(self, item: Any) -> None:
        if (subject := self._object_of(item)) is not None:
            self.opened.emit(subject)


def fitting(painter: QPainter, room: float, text: str, short_text: str) -> str:
    """Return the text if there is room for it, and otherwise the shorter one."""
    if painter.fontMetrics().horizontalAdvance(text) <= room:
        return text
    return short_text


def write(
    painter: QPainter,
    place: QRectF,
    text: str,
    color: Color,
    *,
    bold: bool = False,
    is_right: bool = False,
) -> None:
    """Draw a vertically centered line of text, shortened if necessary."""
    before = painter.font()
    font = QFont(before)
    font.setBold(bold)
    painter.setFont(font)
    painter.setPen(color)
    text = QFontMetrics(font).elidedText(text, Qt.TextElideMode.ElideRight, round(place.width()))
    side = Qt.AlignmentFlag.AlignRight if is_right else Qt.AlignmentFlag.AlignLeft
    painter.drawText(place, side | Qt.AlignmentFlag.AlignVCenter, text)
    painter.setFont(before)
