"""Whether anybody can see a widget. For Qt, the widgets of a minimized window are still visible."""

from PySide6.QtCore import QPoint, QRect
from PySide6.QtWidgets import QApplication, QDialog, QWidget

from hvgui.gui.style.screen_fit import is_on_wayland

_COVERED_SHARE = 0.9


def is_seen(widget: QWidget) -> bool:
    """Return whether a widget is visible, and its window is on the screen."""
    window = widget.window()
    if not widget.isVisible() or window.isMinimized():
        return False
    owner = window.parentWidget()
    if owner is None or not owner.window().isMinimized():
        return True
    # Most desktops hide a dialog with its owner, but not all.
    return window.windowHandle().isExposed()


def is_behind_dialog(widget: QWidget) -> bool:
    """Return whether one of its window's dialogs covers nearly all that is visible of a widget."""
    if is_on_wayland():
        return False
    area = widget.visibleRegion().boundingRect().translated(widget.mapToGlobal(QPoint()))
    for dialog in QApplication.topLevelWidgets():
        if isinstance(dialog, QDialog) and dialog.parentWidget() is widget.window() and is_seen(dialog):
            covered = area.intersected(dialog.frameGeometry())
            if _pixels_of(covered) >= _COVERED_SHARE * _pixels_of(area):
                return True
    return False


def _pixels_of(area: QRect) -> int:
    return area.width() * area.height()
