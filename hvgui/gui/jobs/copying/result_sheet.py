"""The picture of Copy result. Its reader can't click anything, so it has no buttons, links or tabs."""

from collections.abc import Iterator, Sequence

from PySide6.QtCore import QEvent, QObject, QPoint, QRect, Qt
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import QPushButton, QTabBar, QToolButton, QWidget

from hvgui.gui.graphs.exporting.export import Sheet
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import colors

_CONTROLS = (QPushButton, QToolButton, QTabBar)


class _PaintBlocker(QObject):
    """Keeps widgets from painting. Hiding them would move the focus, and lay the dialog out again."""

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        return event.type() is QEvent.Type.Paint


class ResultSheet(Sheet):
    """A `Sheet` without controls. Where they choose a view, the name of that view takes their place."""

    def _paint_widget(self, painter: QPainter, widget: QWidget, corner: QPoint) -> None:
        parts = (widget, *widget.findChildren(QWidget))
        controls = [part for part in parts if isinstance(part, _CONTROLS) and part.isVisibleTo(widget)]
        blocker = _PaintBlocker()
        for control in controls:
            control.installEventFilter(blocker)
        try:
            super()._paint_widget(painter, widget, corner)
        finally:
            for control in controls:
                control.removeEventFilter(blocker)
        painter.setFont(semibold(widget.font()))
        painter.setPen(colors().text)
        for title, row in _find_chosen_views(controls):
            place = QRect()
            for member in row:
                place = place.united(QRect(corner + member.mapTo(widget, QPoint()), member.size()))
            painter.drawText(place, Qt.AlignmentFlag.AlignVCenter, without_mnemonic(title))


def _find_chosen_views(controls: Sequence[QWidget]) -> Iterator[tuple[str, Sequence[QWidget]]]:
    """Yield the title of each selected tab or pressed button, with the controls of its row."""
    for control in controls:
        if isinstance(control, QTabBar):
            yield control.tabText(control.currentIndex()), [control]
        elif isinstance(control, QPushButton) and control.isChecked():
            siblings = (other for other in controls if other.parentWidget() is control.parentWidget())
            yield control.text(), [other for other in siblings if other.y() == control.y()]
