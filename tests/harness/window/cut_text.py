"""Finds text that is cut off or covered in labels, buttons and cells.

Text that is shortened on purpose must be shown in full in its tooltip.
"""

import re
from collections.abc import Iterator
from unittest.mock import patch

from PySide6.QtCore import QCoreApplication, QEvent, QPoint, Qt
from PySide6.QtGui import QFont, QFontMetrics, QFontMetricsF
from PySide6.QtWidgets import (
    QAbstractButton,
    QFileDialog,
    QLabel,
    QPushButton,
    QTabBar,
    QTableView,
    QToolButton,
    QTreeView,
    QWidget,
)

_TOLERANCE = 2
_ICON = 20
_BESIDE_WORDS = 30
"""The frame and the padding of a button."""
_LAYOUT_TURNS = 30
"""A changed text reaches one more parent's layout in each turn of the event loop, so this is the deepest nesting."""
_MNEMONIC = re.compile(r"&(.)")


def _complete_layouts() -> None:
    for _ in range(_LAYOUT_TURNS):
        QCoreApplication.sendPostedEvents(None, QEvent.Type.LayoutRequest)


def cut_texts(widget: QWidget) -> list[str]:
    """Return every visible text that doesn't fit, with the name of its widget."""
    _complete_layouts()
    found = [one for one in widget.findChildren(QWidget) if one.isVisible() and one.width() > 0]
    cut = [f"{one.objectName() or type(one).__name__}: {_text_of(one)}" for one in found if _is_cut(one)]
    cut += [f"below another: {_text_of(one)}" for one in found if isinstance(one, QLabel) and _is_covered(one)]
    # Qt's file dialog lists a folder on a thread of its own, so its cells depend on timing, and they aren't ours.
    ours = (one for one in found if not isinstance(one.window(), QFileDialog))
    views = (one for one in ours if isinstance(one, QTreeView | QTableView))
    return cut + [f"cell of {view.objectName()}: {text}" for view in views for text in _cut_cells(view)]


def cut_painted_texts(widget: QWidget) -> list[str]:
    """Paint a widget, and return every text that is shortened for that."""
    cut = []

    def watched(metrics_type: type):
        elided_text = metrics_type.elidedText

        def noting(metrics, text, *arguments):
            shown = elided_text(metrics, text, *arguments)
            if shown != text:
                cut.append(text)
            return shown

        return patch.object(metrics_type, "elidedText", noting)

    _complete_layouts()
    with watched(QFontMetrics), watched(QFontMetricsF):
        widget.grab()
    return cut


def _cut_cells(view: QTreeView | QTableView) -> Iterator[str]:
    """Return the cells of the visible rows that are cut off."""
    model, bottom = view.model(), view.viewport().height()
    index = view.indexAt(QPoint(1, 1))
    while index.isValid() and view.visualRect(index).top() < bottom:
        for column in range(model.columnCount(index.parent())):
            cell = index.siblingAtColumn(column)
            text, area = cell.data(Qt.ItemDataRole.DisplayRole), view.visualRect(cell)
            if not isinstance(text, str) or not area.width() or text in str(cell.data(Qt.ItemDataRole.ToolTipRole)):
                continue
            icon = _ICON if cell.data(Qt.ItemDataRole.DecorationRole) is not None else 0
            if view.fontMetrics().horizontalAdvance(text) + icon > area.width() + _TOLERANCE:
                yield text
        index = view.indexBelow(index) if isinstance(view, QTreeView) else index.siblingAtRow(index.row() + 1)


def _is_covered(label: QLabel) -> bool:
    """Return whether a neighboring button in the same window overlaps its text."""
    others = label.parentWidget().findChildren(QPushButton, options=Qt.FindChildOption.FindDirectChildrenOnly)
    return bool(label.text()) and any(one.isVisible() and one.geometry().intersects(label.geometry()) for one in others)


def _is_too_narrow(button: QPushButton) -> bool:
    """The main button is drawn bold, and a link has no padding."""
    font = QFont(button.font())
    font.setWeight(QFont.Weight.DemiBold if button.isDefault() else font.weight())
    words = QFontMetrics(font).horizontalAdvance(_text_of(button))
    beside = 0 if button.property("role") == "link" else _BESIDE_WORDS
    return words + beside > button.width() + _TOLERANCE


def _text_of(widget: QWidget) -> str:
    if isinstance(widget, QLabel | QAbstractButton):
        has_mnemonic = isinstance(widget, QAbstractButton) or widget.buddy() is not None
        return _MNEMONIC.sub(r"\1", widget.text()) if has_mnemonic else widget.text()
    return "|".join(widget.tabText(tab) for tab in range(widget.count())) if isinstance(widget, QTabBar) else ""


def _is_cut(widget: QWidget) -> bool:
    text = _text_of(widget)
    if not text.strip() or text in widget.toolTip():
        return False
    if isinstance(widget, QTabBar):
        return widget.sizeHint().width() > widget.width() + _TOLERANCE
    if isinstance(widget, QPushButton):
        return _is_too_narrow(widget)
    if isinstance(widget, QToolButton) and not widget.icon().isNull() and widget.sizeHint().width() < 40:
        return False
    if isinstance(widget, QLabel) and widget.wordWrap():
        needed = widget.heightForWidth(widget.width())
        longest = max(map(widget.fontMetrics().horizontalAdvance, text.split()))
        return needed > widget.height() + _TOLERANCE or longest > widget.contentsRect().width() + _TOLERANCE
    room = widget.contentsRect().width() if isinstance(widget, QLabel) else widget.width()
    lines = text.splitlines()
    return max(map(widget.fontMetrics().horizontalAdvance, lines)) > room + _TOLERANCE
