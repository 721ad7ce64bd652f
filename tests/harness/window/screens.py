"""Screens of given sizes for windows that are drawn without one."""

import pytest
from PySide6.QtCore import QRect, QSize
from PySide6.QtWidgets import QApplication, QDialog, QMainWindow, QWidget

from hvgui.gui.style import screen_fit

# Without a taskbar of 40 points.
PROJECTOR, LAPTOP = QSize(1024, 728), QSize(1366, 728)
PROJECTOR_AT_150, LAPTOP_AT_150 = QSize(682, 472), QSize(910, 472)
TITLE_BAR_HEIGHT = 30


def use_screen(monkeypatch: pytest.MonkeyPatch, size: QSize) -> None:
    """Let windows that are shown from now on fit themselves to a screen."""
    monkeypatch.setattr(screen_fit, "has_screen", lambda: True)
    monkeypatch.setattr(screen_fit, "screen_area", lambda _: QRect(0, 0, size.width(), size.height()))


def assert_on_screen(window: QWidget, screen: QSize) -> None:
    """Assert that a window fits the screen, and that its layout isn't squeezed for that."""
    if not isinstance(window, QDialog | QMainWindow):
        return
    for _ in range(3):  # A window that has grown is fitted in the next turn of the event loop.
        QApplication.processEvents()
    layout = window.layout()
    for size in (window.size(), QSize() if layout is None else layout.totalMinimumSize()):
        assert size.width() <= screen.width(), (window.objectName(), size)
        assert size.height() + TITLE_BAR_HEIGHT <= screen.height(), (window.objectName(), size)
