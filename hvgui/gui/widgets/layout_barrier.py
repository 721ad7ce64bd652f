"""Keeps the changing texts of a widget from laying out, and so repainting, all that is around it."""

from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QLayout, QSizePolicy, QWidget


class LayoutBarrier(QWidget):
    """Gives a layout whatever room it gets itself, and asks for none.

    Qt passes each new text of a label up through all layouts, and a tab widget then repaints its whole page. That
    ends at a widget without a layout.
    """

    def __init__(self, contents: QLayout, parent: QWidget) -> None:
        super().__init__(parent)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self._holder = QWidget(self)
        self._holder.setLayout(contents)

    def resizeEvent(self, event: QResizeEvent) -> None:
        self._holder.resize(event.size())
