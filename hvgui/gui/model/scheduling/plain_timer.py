"""Creates a named Qt timer in one call."""

from collections.abc import Callable

from PySide6.QtCore import QObject, QTimer


def timer(
    name: str, parent: QObject, work: Callable[[], object], delay_ms: int = 0, *, repeats: bool = False
) -> QTimer:
    """Return a stopped timer. Unlike a `DeferredCall`, it doesn't wait for a quiet turn of the event loop."""
    new_timer = QTimer(parent, singleShot=not repeats, interval=delay_ms)
    new_timer.setObjectName(name)
    new_timer.timeout.connect(work)
    return new_timer
