"""Finds what is wrong with a page on a small screen, or for a user without a mouse."""

from collections.abc import Iterator

from PySide6.QtCore import QPoint, QRect, Qt
from PySide6.QtTest import QTest
from PySide6.QtWidgets import (
    QAbstractButton,
    QAbstractItemView,
    QAbstractScrollArea,
    QAbstractSpinBox,
    QComboBox,
    QHeaderView,
    QLineEdit,
    QTabBar,
    QWidget,
)

from hvgui.gui.cards.graph_card import GraphCard
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.details.vm.history import VmHistory
from hvgui.gui.features.health.finding_row import HealthRow
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.tables.list_cells import MARGIN, ListHeader
from hvgui.gui.tables.table_view import TableView

MIN_PICTURE_PIXELS = 200
_MAX_TAB_STOPS = 120
_CONTROLS = (QAbstractButton, QComboBox, QLineEdit, QAbstractSpinBox, QAbstractItemView, QTabBar)


def _shown(page: QWidget) -> list[QWidget]:
    return [part for part in page.findChildren(QWidget) if part.isVisible() and part.window() is page.window()]


def _name(widget: QWidget) -> str:
    return f"{type(widget).__name__} '{widget.objectName() or widget.accessibleName()}'"


def _ancestors(widget: QWidget) -> Iterator[QWidget]:
    while (widget := widget.parentWidget()) is not None:
        yield widget


def overflows(page: QWidget) -> Iterator[str]:
    """Yield what scrolls sideways, and what sticks out of its parent where it can't be scrolled to."""
    for part in _shown(page):
        can_scroll = isinstance(part, QAbstractScrollArea) and not isinstance(part, QHeaderView)
        if can_scroll and part.horizontalScrollBar().maximum() > 0:
            yield f"{_name(part)} scrolls sideways"
        parent = part.parentWidget()
        is_scrolled = isinstance(parent.parentWidget(), QAbstractScrollArea)
        if not is_scrolled and not part.size().isEmpty() and not parent.rect().contains(part.geometry()):
            yield f"{_name(part)} sticks out of {_name(parent)}"


def height_in_sight(widget: QWidget) -> int:
    """Return how much of a widget isn't scrolled away or cut off."""
    area = QRect(widget.mapToGlobal(QPoint()), widget.size())
    for ancestor in _ancestors(widget):
        area &= QRect(ancestor.mapToGlobal(QPoint()), ancestor.size())
    return area.height()


def small_picture(page: QWidget) -> Iterator[str]:
    """Yield the page's largest picture or graph if too little of it is in sight. Those on cards don't count."""
    # The four low graphs of a VM share their time axis, and are read as one picture.
    pictures = [part for part in _shown(page) if isinstance(part, PaintedChart | Chart | VmHistory)]
    pictures = [part for part in pictures if not any(isinstance(above, GraphCard) for above in _ancestors(part))]
    largest = max(pictures, key=height_in_sight, default=None)
    if largest is None:
        return
    height = height_in_sight(largest) - getattr(largest, "axes_height", 0)
    if height < MIN_PICTURE_PIXELS:
        yield f"{_name(largest)} is only {height} pixels high"


def plain_tables(page: QWidget) -> Iterator[str]:
    """Yield the tables that don't look like the lists."""
    for part in page.findChildren(TableView):
        if not isinstance(part.header(), ListHeader) or part.itemDelegate().margin != MARGIN:
            yield f"{_name(part)} doesn't look like the lists"


def _is_control(widget: QWidget) -> bool:
    if isinstance(widget, PaintedChart):
        return widget.takes_input
    # The buttons and fields inside a control are worked with that control's keys.
    is_inner = any(isinstance(above, _CONTROLS) for above in _ancestors(widget))
    # Up and Down select a finding, and Tab then reaches its buttons.
    rows = (above for above in _ancestors(widget) if isinstance(above, HealthRow))
    return isinstance(widget, _CONTROLS) and not is_inner and all(row.state.is_selected for row in rows)


def _reached_by_keys(start: QWidget) -> set[QWidget] | None:
    """Press Tab until the focus is back, or return None if it never is. A row of buttons is one stop."""
    window = start.window()
    start.setFocus()
    reached = set()
    for _ in range(_MAX_TAB_STOPS):
        QTest.keyClick(window.focusWidget(), Qt.Key.Key_Tab)
        stop = window.focusWidget()
        if stop is start:
            return reached
        reached |= {stop, *_row_of(stop)}
    return None


def _row_of(stop: QWidget) -> set[QWidget]:
    """Return the buttons that the arrow keys reach from this stop."""
    row: set[QWidget] = set()
    if not isinstance(stop, QAbstractButton):
        return row
    if stop.group() is not None and stop.group().exclusive():
        # Qt's arrow keys go through these, and would change the page.
        return set(stop.group().buttons())
    neighbors = stop.parentWidget().findChildren(QAbstractButton)
    if any(button.focusPolicy() is Qt.FocusPolicy.NoFocus for button in neighbors):
        while (focus := stop.window().focusWidget()) not in row and isinstance(focus, QAbstractButton):
            row.add(focus)
            QTest.keyClick(focus, Qt.Key.Key_Right)
        stop.setFocus()
    return row


def out_of_reach(page: QWidget, start: QWidget) -> Iterator[str]:
    """Yield the enabled controls that the keyboard doesn't reach from `start`."""
    controls = [part for part in _shown(page) if part.isEnabled() and _is_control(part)]
    reached = _reached_by_keys(start)
    if reached is None:
        yield f"Tab is caught in a circle with {_name(start.window().focusWidget())}"
        return
    for control in controls:
        if control not in reached and control.focusProxy() not in reached:
            yield f"{_name(control)} isn't reached with Tab"
