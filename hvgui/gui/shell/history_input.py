"""Back and Forward by the side buttons of the mouse, and what their keys do at the end of the history."""

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QAction, QMouseEvent, QShortcut
from PySide6.QtWidgets import QApplication, QWidget


class HistoryInput(QObject):
    """Takes these buttons and keys before a view does. A list would select a row, and the timeline would move."""

    def __init__(self, window: QWidget, back: QAction, forward: QAction) -> None:
        super().__init__(window)
        self._actions = {Qt.MouseButton.BackButton: back, Qt.MouseButton.ForwardButton: forward}
        # Qt passes the keys of a disabled action on as ordinary arrows. These shortcuts drop them instead.
        self._idle_keys = {action: QShortcut(action.shortcut(), window) for action in (back, forward)}
        for action in self._idle_keys:
            action.enabledChanged.connect(self._switch_idle_keys)
        self._switch_idle_keys()
        window.installEventFilter(self)
        if window.isVisible():
            self._watch_clicks(window)

    def _switch_idle_keys(self) -> None:
        for action, shortcut in self._idle_keys.items():
            shortcut.setEnabled(not action.isEnabled())

    def _watch_clicks(self, window: QWidget) -> None:
        """The system's window gets every click first. It only exists once the window is shown."""
        window.windowHandle().installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Return True for a side button."""
        if event.type() is QEvent.Type.Show and isinstance(watched, QWidget):
            self._watch_clicks(watched)
        if not isinstance(event, QMouseEvent) or event.button() not in self._actions:
            return False
        if event.type() is QEvent.Type.MouseButtonPress and QApplication.activePopupWidget() is None:
            self._actions[event.button()].trigger()
        return True
