"""Turns the mouse, the touchpad and the keyboard into pointing, zooming and moving along a chart's time."""

import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from PySide6.QtCore import QEvent, QObject, QRect, Qt
from PySide6.QtGui import QContextMenuEvent, QKeyEvent, QMouseEvent, QNativeGestureEvent, QWheelEvent
from PySide6.QtWidgets import QAbstractScrollArea, QApplication, QRubberBand, QWidget

from hvgui.gui.graphs.chart_parts.time_axis import TimeSpan

if TYPE_CHECKING:
    from hvgui.gui.graphs.chart import Chart

ZOOM_STEP = 2.0
"""The magnification of one key or menu entry."""
_ZOOM_PER_NOTCH = 1.25
_NOTCH = 120
"""The angle that Qt reports for one notch of a wheel. A touchpad reports fractions of it."""
_MOVE_SHARE = 0.1
"""Of the width, for one notch or one key."""
_READ_SHARE = 0.01
_PAGE_SHARE = 0.9
_Key = Qt.Key
_DIRECTIONS = {_Key.Key_Left: -1, _Key.Key_Right: 1}
_PAGE_DIRECTIONS = {_Key.Key_PageUp: -1, _Key.Key_PageDown: 1}
# On many keyboards, plus is the shifted equals sign.
_ZOOM_FACTORS = {_Key.Key_Plus: ZOOM_STEP, _Key.Key_Equal: ZOOM_STEP, _Key.Key_Minus: 1 / ZOOM_STEP}


class _Drag(NamedTuple):
    """Where a drag began. It moves the `zoom` of that moment, or else selects a part of the time."""

    x: float
    zoom: TimeSpan | None


class PlotGestures(QObject):
    """Watches the area with the lines.

    Dragging selects a part to zoom into. Once zoomed, it moves along the time, and selects with Shift.
    """

    def __init__(self, chart: Chart, canvas: QWidget) -> None:
        super().__init__(chart)
        # In a cycle, the chart would be left to the garbage collector, which can crash while it takes a plot apart.
        self._chart: Chart = weakref.proxy(chart)
        self._canvas = canvas
        self._pointer_x: float | None = None
        self._drag: _Drag | None = None
        self._selection: QRubberBand | None = None
        canvas.installEventFilter(self)

    def eventFilter(self, _watched: QObject, event: QEvent) -> bool:
        handler = _HANDLERS.get(event.type())
        return handler is not None and handler(self, event)

    def _moment_at(self, x: float) -> float:
        start, end = self._chart.shown_span
        share = min(1.0, max(0.0, x / max(1, self._canvas.width())))
        return start + share * (end - start)

    # Pointing

    def point_again(self) -> None:
        """Read the moment that is under the pointer now. The time moves on below a pointer that rests."""
        if self._pointer_x is not None:
            self._chart.axis.point_at(self._moment_at(self._pointer_x))

    def forget_pointer(self) -> None:
        """Leave the pointed moment to the keyboard, until the mouse moves again."""
        self._pointer_x = None

    def _on_move(self, event: QMouseEvent) -> bool:
        x = self._pointer_x = event.position().x()
        drag = self._drag
        if drag is not None and not event.buttons() & Qt.MouseButton.LeftButton:
            self.cancel_drag()  # A menu or another window has taken the release.
        elif drag is not None and drag.zoom is not None:
            start, end = drag.zoom
            seconds = (drag.x - x) / self._canvas.width() * (end - start)
            self._chart.zoom_to(start + seconds, end + seconds)
        elif drag is not None:
            self._show_selection(drag.x, x)
        self.point_again()
        return True

    def _on_leave(self, _event: QEvent) -> bool:
        if self._pointer_x is not None:
            self._pointer_x = None
            self._chart.axis.point_at(None)
        return False

    # Dragging

    def _on_press(self, event: QMouseEvent) -> bool:
        if event.button() is not Qt.MouseButton.LeftButton:
            return False
        self._chart.setFocus(Qt.FocusReason.MouseFocusReason)
        is_selecting = bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
        self._drag = _Drag(event.position().x(), None if is_selecting else self._chart.axis.zoom)
        self.show_cursor_shape()
        return True

    def _show_selection(self, first_x: float, last_x: float) -> None:
        if self._selection is None:
            self._selection = QRubberBand(QRubberBand.Shape.Rectangle, self._canvas)
        left, right = sorted((round(first_x), round(last_x)))
        self._selection.setGeometry(QRect(left, 0, right - left, self._canvas.height()))
        self._selection.setVisible(right - left >= QApplication.startDragDistance())

    def _on_release(self, event: QMouseEvent) -> bool:
        drag = self._drag
        if drag is None or event.button() is not Qt.MouseButton.LeftButton:
            return False
        self.cancel_drag()
        x = event.position().x()
        if drag.zoom is None and abs(x - drag.x) >= QApplication.startDragDistance():
            self._chart.zoom_to(*sorted((self._moment_at(drag.x), self._moment_at(x))))
        return True

    def cancel_drag(self) -> bool:
        """End a drag without zooming. Return whether there was one."""
        was_dragging = self._drag is not None
        self._drag = None
        if self._selection is not None:
            self._selection.hide()
        self.show_cursor_shape()
        return was_dragging

    def show_cursor_shape(self) -> None:
        """Show a hand where dragging moves along the time."""
        if self._drag is not None and self._drag.zoom is not None:
            self._canvas.setCursor(Qt.CursorShape.ClosedHandCursor)
        elif self._drag is None and self._chart.axis.zoom is not None:
            self._canvas.setCursor(Qt.CursorShape.OpenHandCursor)
        else:
            self._canvas.unsetCursor()

    def _on_double_click(self, _event: QMouseEvent) -> bool:
        self._chart.show_all()
        return True

    # The wheel and the touchpad

    def _on_wheel(self, event: QWheelEvent) -> bool:
        """Windows reports a pinch as the wheel with Ctrl, and two fingers as the wheel in both directions."""
        across = event.angleDelta().x() / _NOTCH
        up = event.angleDelta().y() / _NOTCH
        is_zoomed = self._chart.axis.zoom is not None
        has_control = bool(event.modifiers() & Qt.KeyboardModifier.ControlModifier)
        is_sideways = abs(across) > abs(up) or bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
        if is_sideways and is_zoomed:
            self._chart.move_by(-_MOVE_SHARE * max(across, up, key=abs))
        elif not is_sideways and (has_control or not _is_on_scrolling_page(self._chart)):
            self._chart.zoom_by(_ZOOM_PER_NOTCH**up, self._moment_at(event.position().x()))
        else:
            event.ignore()  # Qt then passes it on to the page.
            return True
        event.accept()
        return True

    def _on_native_gesture(self, event: QNativeGestureEvent) -> bool:
        if event.gestureType() is not Qt.NativeGestureType.ZoomNativeGesture:
            return False
        self._chart.zoom_by(max(1 / ZOOM_STEP, 1 + event.value()), self._moment_at(event.position().x()))
        event.accept()
        return True

    # Other events

    def _on_menu(self, event: QContextMenuEvent) -> bool:
        self._chart.contextMenuEvent(event)
        return True

    def _on_tooltip(self, _event: QEvent) -> bool:
        return True  # The chart's tooltip would cover the readout. It stays on the legend and the axes.

    def _on_resize(self, _event: QEvent) -> bool:
        if self._chart.drawing is not None:
            self._chart.repaint_soon()
        return False


_HANDLERS: dict[QEvent.Type, Callable[[PlotGestures, Any], bool]] = {
    QEvent.Type.MouseMove: PlotGestures._on_move,
    QEvent.Type.Leave: PlotGestures._on_leave,
    QEvent.Type.MouseButtonPress: PlotGestures._on_press,
    QEvent.Type.MouseButtonRelease: PlotGestures._on_release,
    QEvent.Type.MouseButtonDblClick: PlotGestures._on_double_click,
    QEvent.Type.Wheel: PlotGestures._on_wheel,
    QEvent.Type.NativeGesture: PlotGestures._on_native_gesture,
    QEvent.Type.ContextMenu: PlotGestures._on_menu,
    QEvent.Type.ToolTip: PlotGestures._on_tooltip,
    QEvent.Type.Resize: PlotGestures._on_resize,
}
"""Every frame's paint event passes the filter too, and only costs one look-up."""


def _is_on_scrolling_page(widget: QWidget) -> bool:
    parent = widget.parentWidget()
    while parent is not None:
        if isinstance(parent, QAbstractScrollArea) and parent.verticalScrollBar().maximum() > 0:
            return True
        parent = None if parent.isWindow() else parent.parentWidget()
    return False


def apply_key(chart: Chart, event: QKeyEvent) -> bool:
    """Read, zoom or move as a key says. Return False for a key that isn't the chart's."""
    if event.modifiers() & (Qt.KeyboardModifier.ControlModifier | Qt.KeyboardModifier.AltModifier):
        return False
    key = _Key(event.key())
    is_zoomed = chart.axis.zoom is not None
    has_shift = bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
    if key in _ZOOM_FACTORS:
        chart.zoom_by(_ZOOM_FACTORS[key])
    elif key is _Key.Key_0:
        chart.show_all()
    elif key in _DIRECTIONS and has_shift and is_zoomed:
        chart.move_by(_DIRECTIONS[key] * _MOVE_SHARE)
    elif key in _PAGE_DIRECTIONS and is_zoomed:
        chart.move_by(_PAGE_DIRECTIONS[key] * _PAGE_SHARE)
    elif key in _DIRECTIONS:
        _read_further(chart, _DIRECTIONS[key] * _READ_SHARE)
    elif key in (_Key.Key_Home, _Key.Key_End):
        chart.read_at(chart.shown_span[key is _Key.Key_End])
    elif key is _Key.Key_Escape and chart.axis.pointed_seconds is not None:
        chart.read_at(None)
    elif key is _Key.Key_Escape and is_zoomed:
        chart.show_all()
    else:
        return False
    return True


def _read_further(chart: Chart, share: float) -> None:
    """Move the cursor by a share of the width. At an edge, a zoomed chart moves along with it."""
    start, end = chart.shown_span
    pointed_seconds = chart.axis.pointed_seconds
    if pointed_seconds is None:
        pointed_seconds = chart.usual_moment()
    moment_seconds = pointed_seconds + share * (end - start)
    if not start <= moment_seconds <= end:
        chart.move_by(share)
        start, end = chart.shown_span
    chart.read_at(min(max(moment_seconds, start), end))
