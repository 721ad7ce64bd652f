"""What screen readers call the widgets that draw themselves: Qt knows them as empty boxes."""

from __future__ import annotations

import ctypes

from PySide6.QtCore import QObject
from PySide6.QtGui import QAccessible, QAccessibleInterface
from PySide6.QtWidgets import QAccessibleWidget, QWidget

_ROLE = "spoken role"
_installed: list[object] = []


def speak_as(widget: QWidget, role: QAccessible.Role) -> None:
    """Set a widget's accessible role.

    Call this before setting its accessible name and description, because Qt creates the accessible interface when they
    are set.
    """
    widget.setProperty(_ROLE, role.value)
    if not _installed:
        _installed.append(_interface)
        QAccessible.installFactory(_interface)


def _interface(_kind: str, what: QObject) -> QAccessibleInterface | None:
    if not isinstance(what, QWidget) or what.property(_ROLE) is None:
        return None
    made: QAccessibleInterface = QAccessibleWidget(what, QAccessible.Role(what.property(_ROLE)))
    # Qt deletes it with the widget, so Python must keep its reference forever to avoid a double delete.
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(made))
    return made
