"""The base of painted charts: handles mouse, keyboard, selection and screen readers."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from PySide6.QtCore import QEvent, QPointF, QRectF, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QColor,
    QContextMenuEvent,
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

from hvgui.gui.style.accessibility import set_accessible_role

_FAR = 1_000_000
_KEYS = {
    Qt.Key.Key_Left: (-1, 0),
    Qt.Key.Key_Right: (1, 0),
    Qt.Key.Key_Up: (0, -1),
    Qt.Key.Key_Down: (0, 1),
    Qt.Key.Key_Home: (-_FAR, 0),
    Qt.Key.Key_End: (_FAR, 0),
    Qt.Key.Key_PageUp: (0, -_FAR),
    Qt.Key.Key_PageDown: (0, _FAR),
}
_LEFT, _RIGHT = Qt.AlignmentFlag.AlignLeft, Qt.AlignmentFlag.AlignRight


class PaintedChart(QWidget):
    """Subclasses define the items, their rectangles and texts, and paint them.

    An item can be a number, an ID or a cell. One item can be selected.
    """

    chosen = Signal(object)
    """Emitted with a tuple of what the selected item represents (see `told`), like the selection of a table."""
    opened = Signal(object)
    """Emitted with what an item represents when it is double-clicked or opened with Enter."""
    menu_wanted = Signal(object)
    """Emitted with the position for the context menu."""

    columns = 1
    """Number of items in a row."""

    def __init__(self, name: str, spoken: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(spoken)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.current: Any = None
        """The selected item."""

    # For subclasses

    def items(self) -> Sequence[Any]:
        """Return the items in keyboard order."""
        raise NotImplementedError

    def place_of(self, item: Any) -> QRectF:
        """Return the rectangle of an item."""
        raise NotImplementedError

    def text_of(self, item: Any) -> str:
        """Return the text for an item."""
        raise NotImplementedError

    def tooltip_of(self, item: Any) -> str:
        """Return the tooltip of an item."""
        return self.text_of(item)

    def summary(self) -> str:
        """Return the text for the whole chart."""
        raise NotImplementedError

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        """Paint the visible part."""
        raise NotImplementedError

    def told(self, item: Any) -> Any:
        """Return the object that an item represents, or None."""
        return item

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
        told = None if item is None else self.told(item)
        if told is not None:
            self.chosen.emit((told,))

    def show_chosen(self, item: Any) -> None:
        """Select an item and scroll to it, without a signal."""
        self.update_item(self.current)
        self.current = item
        self.update_item(item)
        self.describe()
        if item is not None:
            self.reveal(self.place_of(item))

    def update_item(self, _item: Any) -> None:
        """Repaint an item."""
        self.update()

    def describe(self) -> None:
        """Describe the selected item or the whole chart to screen readers."""
        words = "" if self.current is None else self.text_of(self.current).replace("\n", ". ")
        self.setAccessibleDescription(words or self.summary())

    def reveal(self, place: QRectF, margin: int = 8) -> None:
        """Scroll to a rectangle if the chart is in a scroll area."""
        area = self.parentWidget()
        while area is not None and not isinstance(area, QScrollArea):
            area = area.parentWidget()
        content = area.widget() if area is not None else None
        if area is not None and content is not None:
            for corner in (place.bottomRight(), place.topLeft()):
                at = self.mapTo(content, corner.toPoint())
                area.ensureVisible(at.x(), at.y(), margin, margin)

    # Qt functions

    def event(self, event: QEvent) -> bool:
        """Show a tooltip for the item under the pointer."""
        if event.type() is QEvent.Type.ToolTip and isinstance(event, QHelpEvent):
            item = self.item_at(QPointF(event.pos()))
            QToolTip.showText(event.globalPos(), "" if item is None else self.tooltip_of(item), self)
            return True
        return super().event(event)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select the clicked item."""
        item = self.item_at(event.position())
        if item is not None:
            self.choose(item)

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """Handle the click, so that it doesn't reach widgets behind."""
        event.accept()

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        """Open the item."""
        self._open(self.item_at(event.position()))

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the context menu by mouse or keyboard."""
        is_by_key = event.reason() is QContextMenuEvent.Reason.Keyboard
        item = self.current if is_by_key else self.item_at(QPointF(event.pos()))
        if item is not None and self.told(item) is not None:
            middle = self.mapToGlobal(self.place_of(item).center().toPoint())
            self.menu_wanted.emit(middle if is_by_key else event.globalPos())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Move with the arrow keys, Home, End and the Page keys. Enter opens the item."""
        step = _KEYS.get(Qt.Key(event.key()))
        if step is not None:
            item = self.next_item(*step)
            if item is not None:
                self.choose(item)
        elif event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and self.current is not None:
            self._open(self.current)
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self.paint(painter, event.region())
        painter.end()

    def _open(self, item: Any) -> None:
        told = None if item is None else self.told(item)
        if told is not None:
            self.opened.emit(told)


def fitting(painter: QPainter, room: float, words: str, in_short: str) -> str:
    """Return the words if there is room for them, otherwise the shorter ones."""
    return words if QFontMetrics(painter.font()).horizontalAdvance(words) <= room else in_short


def write(
    painter: QPainter,
    place: QRectF,
    words: str,
    colour: str | QColor,
    *,
    bold: bool = False,
    is_right: bool = False,
    cut: Qt.TextElideMode = Qt.TextElideMode.ElideRight,
) -> None:
    """Draw a vertically centered line of text, shortened if necessary."""
    before = painter.font()
    font = QFont(before)
    font.setBold(bold)
    painter.setFont(font)
    painter.setPen(QColor(colour))
    shown = QFontMetrics(font).elidedText(words, cut, round(place.width()))
    painter.drawText(place, (_RIGHT if is_right else _LEFT) | Qt.AlignmentFlag.AlignVCenter, shown)
    painter.setFont(before)
