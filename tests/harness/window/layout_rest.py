"""Finds layouts that keep resizing each other. Nobody may see that, but it takes a whole processor."""

from PySide6.QtCore import QCoreApplication, QEvent, QObject
from PySide6.QtWidgets import QWidget

_ROUNDS = 30
"""A change needs one round for each widget around it."""


class _Resizes(QObject):
    def __init__(self) -> None:
        super().__init__()
        self.names: set[str] = set()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.Resize:
            self.names.add(watched.objectName() or type(watched).__name__)
        return False


def restless_widgets(window: QWidget) -> list[str]:
    """Return the widgets that are still being resized after the layouts have had all the rounds that they need."""
    _lay_out()
    resizes = _Resizes()
    for widget in window.findChildren(QWidget):
        widget.installEventFilter(resizes)
    _lay_out()
    return sorted(resizes.names)


def _lay_out() -> None:
    for _ in range(_ROUNDS):
        QCoreApplication.sendPostedEvents(None, QEvent.Type.LayoutRequest)
