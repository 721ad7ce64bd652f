"""The tour's one button, and the keys of a presenter's remote. They work whatever a step has opened."""

from collections.abc import Callable

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QKeyEvent, QKeySequence, QMouseEvent, QShortcut
from PySide6.QtWidgets import QAbstractButton, QApplication, QMenu, QWidget

from hvgui.gui.widgets.controls import Button

NEXT_KEY = "F8"
"""Presses the button from any window. Enter belongs to the dialog that a step has opened."""
_PAGED_BY_THEMSELVES = ("GuideWindow", "CommandPalette")
"""The classes that keep Page Up and Page Down. No step shows them."""


class NextButton(Button):
    """A double-click or a held key is one press, because a second one would skip a step."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("tour next")

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        event.accept()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        if not event.isAutoRepeat():
            super().keyPressEvent(event)


class TourKeys(QObject):
    """Lets Page Down and Page Up press the tour's buttons, in the main window and in all its dialogs and menus."""

    def __init__(self, onward: QAbstractButton, back: QAbstractButton, is_of_tour: Callable[[QWidget], bool]) -> None:
        """`is_of_tour` returns whether a window counts as one of the tour."""
        super().__init__(onward)
        self._is_of_tour = is_of_tour
        self._onward = onward
        self._back = back
        self._buttons: dict[QShortcut, QAbstractButton] = {}
        self._add_key(QKeySequence(NEXT_KEY), onward)
        self._page_keys = (
            self._add_key(QKeySequence(Qt.Key.Key_PageDown), onward),
            self._add_key(QKeySequence(Qt.Key.Key_PageUp), back),
        )
        application = QApplication.instance()
        if isinstance(application, QApplication):
            application.focusChanged.connect(self._follow_focus)

    def _add_key(self, key: QKeySequence, button: QAbstractButton) -> QShortcut:
        """A shortcut only works while its button is visible and enabled."""
        shortcut = QShortcut(key, button)
        shortcut.setContext(Qt.ShortcutContext.ApplicationShortcut)
        shortcut.setAutoRepeat(False)
        shortcut.activated.connect(button.click)
        self._buttons[shortcut] = button
        return shortcut

    def _follow_focus(self) -> None:
        widget = QApplication.focusWidget()
        is_paged_by_itself = widget is not None and not self._is_of_tour(widget.window())
        while widget is not None:
            is_paged_by_itself |= any(widget.inherits(name) for name in _PAGED_BY_THEMSELVES)
            widget = widget.parentWidget()
        for shortcut in self._page_keys:
            shortcut.setEnabled(not is_paged_by_itself)

    def reach_through_menu(self) -> None:
        """If a step has opened a menu, don't let the next key or click merely close that."""
        if menu := QApplication.activePopupWidget():
            menu.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Take the press that the menu gets."""
        if not isinstance(watched, QMenu):
            return False
        button = self._pressed_button(event)
        if button is None:
            return False
        watched.setAttribute(Qt.WidgetAttribute.WA_NoMouseReplay)
        watched.close()
        button.click()
        return True

    def _pressed_button(self, event: QEvent) -> QAbstractButton | None:
        if isinstance(event, QMouseEvent) and event.type() is QEvent.Type.MouseButtonPress:
            place = event.globalPosition().toPoint()
            for button in (self._onward, self._back):
                if button.rect().contains(button.mapFromGlobal(place)):
                    return button
        if isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress and not event.isAutoRepeat():
            for shortcut, button in self._buttons.items():
                if shortcut.key() == QKeySequence(event.key()):
                    return button
        return None
