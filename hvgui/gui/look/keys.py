"""Keys that widgets need for themselves.

Space plays and pauses, unless a button, check box or list has the focus. A row of buttons is a single tab stop, and the
arrow keys move within it.
"""

from __future__ import annotations

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QAbstractButton, QWidget


class _SpaceKeeper(QObject):
    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Claim Space before it becomes the window's shortcut."""
        if not isinstance(event, QKeyEvent) or event.type() is not QEvent.Type.ShortcutOverride:
            return False
        if event.key() != Qt.Key.Key_Space or event.modifiers() != Qt.KeyboardModifier.NoModifier:
            return False
        event.accept()
        return True


def keep_space(*widgets: QWidget) -> None:
    """Let Space press these widgets while they have the focus."""
    for widget in widgets:
        widget.installEventFilter(_SpaceKeeper(widget))


class OneStop(QObject):
    """Makes a row of buttons a single tab stop. The arrow keys move between them."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent)
        self._buttons: tuple[QAbstractButton, ...] = ()
        self._stop: QObject | None = None

    def hold(self, buttons: tuple[QAbstractButton, ...]) -> None:
        """Set the buttons, from left to right."""
        for button in set(buttons) - set(self._buttons):
            button.installEventFilter(self)
        self._buttons = buttons
        self.refresh()

    def refresh(self) -> None:
        """Update the tab stop after buttons were hidden, shown, enabled or disabled."""
        there = self._there()
        if self._stop not in there:
            self._stop = next(iter(there), None)
        for button in self._buttons:
            wanted = Qt.FocusPolicy.StrongFocus if button is self._stop else Qt.FocusPolicy.ClickFocus
            if button.focusPolicy() is not wanted:
                button.setFocusPolicy(wanted)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Move the focus with Left and Right."""
        if event.type() is QEvent.Type.FocusIn:
            self._stop = watched
            self.refresh()
        elif isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress:
            step = _STEPS.get(event.key())
            there = self._there()
            here = next((place for place, button in enumerate(there) if button is watched), None)
            if step is not None and here is not None:
                there[(here + step) % len(there)].setFocus(Qt.FocusReason.TabFocusReason)
                return True
        return False

    def _there(self) -> list[QAbstractButton]:
        return [button for button in self._buttons if button.isEnabled() and not button.isHidden()]


_STEPS = {int(Qt.Key.Key_Left): -1, int(Qt.Key.Key_Right): 1}
