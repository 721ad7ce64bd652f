"""Runs a function once in the next turn of the event loop, however often it is requested."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtCore import QObject, QTimer


def soon(name: str, parent: QObject, work: Callable[[], object]) -> QTimer:
    """Return a timer for a deferred call: `start` schedules it and `stop` cancels it."""
    timer = QTimer(parent)
    timer.setObjectName(name)
    timer.setSingleShot(True)
    timer.setInterval(0)
    timer.timeout.connect(work)
    return timer
