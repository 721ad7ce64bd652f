"""Lets what the user has asked for go before the work that the window does by itself."""

from weakref import WeakSet

import shiboken6
from PySide6.QtCore import QObject

from hvgui.gui.model.scheduling.pacing import Pacing


class RankedWork(QObject):
    """Work that the user may be waiting for, or that gives way to such work."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent)
        _ALL.add(self)

    @property
    def is_awaited(self) -> bool:
        """Whether the user is waiting for this work now."""
        raise NotImplementedError

    def give_way(self) -> None:
        """Take back what is running in the background, and do it later."""


_ALL: WeakSet[RankedWork] = WeakSet()


def is_user_waiting() -> bool:
    """Return whether background work should wait."""
    return any(work.is_awaited for work in _ranked())


def clear_the_way() -> None:
    """Stop background work, because the user has just asked for something."""
    for work in _ranked():
        work.give_way()


def _ranked() -> list[RankedWork]:
    if not Pacing.is_on:
        return []
    return [work for work in _ALL if shiboken6.isValid(work)]
