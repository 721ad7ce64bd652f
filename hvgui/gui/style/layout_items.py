"""Nests layouts and looks into them without leaving Python wrappers of their items behind.

Qt deletes the item of a widget that leaves its layout, and PySide doesn't notice. If a QObject later gets the same
address, PySide confuses the two when that object is deleted, and the program crashes. `itemAt` creates such a wrapper,
and `addLayout` may create one for each item of the inner layout. So only this module calls them, except for
`hbox` and `vbox`, whose layouts have no parent widget yet and wrap nothing.
"""

import shiboken6
from PySide6.QtWidgets import QBoxLayout, QGridLayout, QLayout, QWidget


def add_layout(box: QBoxLayout, inner: QLayout, stretch: int = 0, *, index: int = -1) -> None:
    """Add a layout to a row or column, at its end unless an index is given."""
    box.insertLayout(index, inner, stretch)
    _drop_item_wrappers(inner)


def add_layout_to_grid(grid: QGridLayout, inner: QLayout, row: int, column: int, *, columns: int = 1) -> None:
    """Add a layout to a grid, across this number of columns."""
    grid.addLayout(inner, row, column, 1, columns)
    _drop_item_wrappers(inner)


def last_widget(layout: QLayout) -> QWidget | None:
    """Return the last part of a layout if it is a widget."""
    item = layout.itemAt(layout.count() - 1)
    widget = None if item is None else item.widget()
    _drop_item_wrappers(layout)
    return widget


def _drop_item_wrappers(layout: QLayout) -> None:
    for index in range(layout.count()):
        item = layout.itemAt(index)
        if isinstance(item, QLayout):
            _drop_item_wrappers(item)
        elif item is not None and not shiboken6.createdByPython(item):
            shiboken6.invalidate(item)
