"""Accessibility: keyboard navigation, the focus line, and the roles that screen readers announce.

Space plays and pauses, unless a button, check box or list has the focus. A row of buttons is a single tab stop, and the
arrow keys move within it.
"""

import weakref
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, cast
lazy import ctypes

from PySide6 import QtGui, QtWidgets
from PySide6.QtCore import QEvent, QModelIndex, QObject, QPersistentModelIndex, QRect, Qt
from PySide6.QtGui import QAction, QKeyEvent, QPainter, QShowEvent
from PySide6.QtWidgets import QAbstractButton, QAbstractItemView, QMenu, QWidget
from shiboken6 import isValid

from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import colors
lazy from hvgui.gui.style.reading_order import next_tab_stop

if TYPE_CHECKING:
    # PySide builds a class when it is imported, and the first paint needs none of these.
    from PySide6.QtGui import QAccessible, QAccessibleInterface

    _Window = QWidget
else:
    _Window = object  # A class can only have one base from Qt.

_STEP_OF_KEY = {int(Qt.Key.Key_Left): -1, int(Qt.Key.Key_Right): 1}

_FOCUS_LINE_WIDTH = 2

_ROLE = "spoken role"
_installed: list[object] = []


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


class KeepsFocus(_Window):
    """The first base of every window. A widget that is hidden, disabled or deleted leaves the focus to its container.

    Qt would pass it to the next tab stop, such as Undo, which Space would then press. Tab goes on from the container.
    It follows the reading order, so no window has to set a tab order.
    """

    _around_focus: tuple[weakref.ref[QWidget], ...] = ()
    """The containers of the widget that had the focus when another window became active."""

    def focusNextPrevChild(self, is_forward: bool, /) -> bool:
        """Qt calls this for Tab, and also for a widget that can't keep the focus."""
        focused = cast("QWidget | None", self.focusWidget())
        if not self.isVisible():
            return super().focusNextPrevChild(is_forward)
        if focused is not None and not _is_usable(focused):
            self._focus_first_of(_containers_of(focused))
            return True
        stop = next_tab_stop(self, is_forward=is_forward)
        if stop is not None:
            stop.setFocus(Qt.FocusReason.TabFocusReason if is_forward else Qt.FocusReason.BacktabFocusReason)
        return stop is not None

    def changeEvent(self, event: QEvent) -> None:
        """Notice a widget that went while another window was active. Qt would focus the first tab stop."""
        super().changeEvent(event)
        if event.type() is not QEvent.Type.ActivationChange:
            return
        focused = cast("QWidget | None", self.focusWidget())
        if not self.isActiveWindow():
            self._around_focus = tuple(map(weakref.ref, _containers_of(focused)))
        elif focused is None:
            remembered = (container() for container in self._around_focus)
            self._focus_first_of(container for container in remembered if container is not None)
        elif not _is_usable(focused):
            self._focus_first_of(_containers_of(focused))

    def _focus_first_of(self, containers: Iterable[QWidget]) -> None:
        next(filter(_is_plain_container, containers), self).setFocus()


def _containers_of(widget: QWidget | None) -> Iterator[QWidget]:
    while widget is not None and not widget.isWindow():
        widget = widget.parentWidget()
        if widget is not None:
            yield widget


def _is_usable(widget: QWidget) -> bool:
    return widget.isVisible() and widget.isEnabled()


def _is_plain_container(widget: QWidget) -> bool:
    """Return whether a widget would keep the focus, and do nothing with a key."""
    if not isValid(widget) or not _is_usable(widget):
        return False
    return widget.focusPolicy() is Qt.FocusPolicy.NoFocus and widget.focusProxy() is None


class SingleTabStop(QObject):
    """Makes a row of buttons a single tab stop.

    The arrow keys move between them. A click doesn't move the focus, so that Space still runs the clock afterward.
    """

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
        usable = self._usable_buttons()
        if self._stop not in usable:
            self._stop = next(iter(usable), None)
        for button in self._buttons:
            policy = Qt.FocusPolicy.TabFocus if button is self._stop else Qt.FocusPolicy.NoFocus
            if button.focusPolicy() is not policy:
                button.setFocusPolicy(policy)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Move the focus with Left and Right."""
        if event.type() is QEvent.Type.FocusIn:
            self._stop = watched
            self.refresh()
        elif isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress:
            step = _STEP_OF_KEY.get(event.key())
            usable = self._usable_buttons()
            current = next((index for index, button in enumerate(usable) if button is watched), None)
            if step is not None and current is not None:
                usable[(current + step) % len(usable)].setFocus(Qt.FocusReason.TabFocusReason)
                return True
        return False

    def _usable_buttons(self) -> list[QAbstractButton]:
        return [button for button in self._buttons if button.isEnabled() and not button.isHidden()]


class CommandMenu(QMenu):
    """A menu in which typing a letter selects the next entry that begins with it.

    Qt only supports underlined letters, which titles that contain names can't have.
    """

    def __init__(self, title: str, parent: QWidget | None) -> None:
        super().__init__(title, parent)
        self.setToolTipsVisible(True)

    def showEvent(self, event: QShowEvent) -> None:
        """Have the entries introduced to screen readers again.

        Qt ties an action to the first menu that has shown it, and it is silent once that menu is deleted.
        """
        for action in self.actions():
            entry = cast("QAccessibleInterface | None", QtGui.QAccessible.queryAccessibleInterface(action))
            if entry is not None:
                QtGui.QAccessible.deleteAccessibleInterface(QtGui.QAccessible.uniqueId(entry))
        super().showEvent(event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        entry = self._next_entry(event.text().casefold()) if event.text().isalnum() else None
        if entry is None:
            super().keyPressEvent(event)
        else:
            self.setActiveAction(entry)

    def _next_entry(self, letter: str) -> QAction | None:
        """Return the next available entry that starts with a letter, wrapping around at the end."""
        entries = self.actions()
        present = self.activeAction()
        after = entries.index(present) + 1 if present in entries else 0
        fitting = (
            entry
            for entry in (*entries[after:], *entries[:after])
            if entry.isEnabled() and without_mnemonic(entry.text()).casefold().startswith(letter)
        )
        return next(fitting, None)


def paint_focus_line(view: QAbstractItemView) -> None:
    """Draw a line around the current row of a view that has the focus. Call this after the rows have been painted.

    The view must not draw its own focus frame (`setAllColumnsShowFocus`).
    """
    index = view.currentIndex()
    if not index.isValid() or not view.hasFocus():
        return
    row = view.visualRect(index)
    line = QRect(1, row.top() + 1, view.viewport().width() - _FOCUS_LINE_WIDTH, row.height() - _FOCUS_LINE_WIDTH)
    with QPainter(view.viewport()) as painter:
        painter.setPen(line_pen(colors().accent, _FOCUS_LINE_WIDTH))
        painter.drawRect(line)


def move_focus_line(view: QAbstractItemView, *indexes: QModelIndex | QPersistentModelIndex) -> None:
    """Repaint the rows that `paint_focus_line` has left and reached. Qt would only repaint one cell of each."""
    for index in indexes:
        row = view.visualRect(index)
        view.viewport().update(0, row.top(), view.viewport().width(), row.height())


def set_accessible_role(widget: QWidget, role: QAccessible.Role) -> None:
    """Set a widget's accessible role.

    Call this before setting its accessible name and description, because Qt creates the accessible interface when they
    are set.
    """
    widget.setProperty(_ROLE, role.value)
    if not _installed:
        _installed.append(_interface)
        QtGui.QAccessible.installFactory(_interface)


def _interface(_kind: str, widget: QObject) -> QAccessibleInterface | None:
    if not isinstance(widget, QWidget) or widget.property(_ROLE) is None:
        return None
    interface: QAccessibleInterface = QtWidgets.QAccessibleWidget(
        widget, QtGui.QAccessible.Role(widget.property(_ROLE))
    )
    # Qt deletes it with the widget, so Python must keep its reference forever to avoid a double delete.
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(interface))
    return interface
