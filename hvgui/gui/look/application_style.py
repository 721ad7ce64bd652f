"""Fusion, and the rules that hold for every widget of the application without its author's care.

Qt asks the style to polish each widget before it is first drawn, including widgets that Qt creates itself.
"""

from __future__ import annotations

from PySide6.QtGui import QPalette
from PySide6.QtWidgets import (
    QAbstractSpinBox,
    QApplication,
    QLabel,
    QLineEdit,
    QListWidget,
    QProxyStyle,
    QTreeWidget,
    QWidget,
)

from hvgui.gui.look.cut_cells import tell_cut_cells
from hvgui.gui.look.plain_text import draw_as_text
from hvgui.gui.look.typed_numbers import count_when_complete

_NUMBER_MARGIN = 6


class ApplicationStyle(QProxyStyle):
    """Makes labels show plain text, applies numbers only once they are complete, and gives clipped cells a tooltip."""

    def __init__(self) -> None:
        super().__init__("fusion")

    def polish(self, what: QWidget | QApplication | QPalette) -> None:  # type: ignore[override]  # three overloads
        if isinstance(what, QLabel):
            draw_as_text(what)
        elif isinstance(what, QAbstractSpinBox):
            count_when_complete(what)
            _indent(what)
        elif isinstance(what, QTreeWidget | QListWidget):
            tell_cut_cells(what)
        super().polish(what)


def _indent(field: QAbstractSpinBox) -> None:
    """Align the number with the text in other fields. A style sheet can't do that for number fields."""
    line = field.findChild(QLineEdit)
    if line is not None:
        line.setTextMargins(_NUMBER_MARGIN, 0, 0, 0)
