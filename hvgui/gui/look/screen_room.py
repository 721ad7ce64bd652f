"""Windows no larger than the screen they are on: their buttons would lie beyond its edge."""

from __future__ import annotations

from PySide6.QtCore import QSize
from PySide6.QtWidgets import QWidget

_FRAME = QSize(8, 40)
"""Approximate size of a window's title bar and borders."""


def fit_on_screen(window: QWidget) -> None:
    """Shrink a window that is about to be shown so that it fits on its screen."""
    room = window.screen().availableSize() - _FRAME
    if not window.isMaximized() and not window.isFullScreen():
        window.resize(window.size().boundedTo(room))


def grow_on_screen(window: QWidget, least: QSize) -> None:
    """Make an open window at least this large, and move it so that it stays fully on its screen."""
    window.resize(window.size().expandedTo(least))
    fit_on_screen(window)
    room, frame = window.screen().availableGeometry(), window.frameGeometry()
    left = max(room.left(), min(frame.left(), room.right() + 1 - frame.width()))
    top = max(room.top(), min(frame.top(), room.bottom() + 1 - frame.height()))
    window.move(left, top)
