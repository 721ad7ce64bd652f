"""Collects garbage on the main thread only, because Qt crashes if a worker thread deletes a widget."""

import gc

from PySide6.QtCore import QAbstractEventDispatcher, QObject

from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.model.scheduling.plain_timer import timer

_FIRST_COLLECT_MS = 4000
"""The start creates many objects and no garbage."""
_COLLECT_MS = 1000
_MIDDLE_EVERY = 10
_FULL_EVERY = 120
_FEW_OBJECTS = 700
"""Fewer new objects than this aren't worth a collection. Python's own collector waits for at least as many."""


class GarbageCollector(QObject):
    """Replaces Python's garbage collector, which might delete widgets on a worker thread, with a timer.

    The timer only runs while objects are created.
    """

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._was_enabled = gc.isenabled()
        self._turns = 0
        self._has_settled = False
        gc.disable()
        self._timer = timer("garbage", self, self._collect_or_sleep, _FIRST_COLLECT_MS, repeats=True)
        self._timer.start()
        self._is_asleep = False
        self._collect_soon = DeferredCall("collect garbage", self, self.collect)

    def _collect_or_sleep(self) -> None:
        self._timer.setInterval(_COLLECT_MS)
        if gc.get_count()[0] < _FEW_OBJECTS:
            self._timer.stop()
            self._set_asleep(True)
        elif Pacing.is_on:
            self._collect_soon.start()
        else:
            self.collect()

    def _wake_if_needed(self) -> None:
        if gc.get_count()[0] >= _FEW_OBJECTS:
            self._set_asleep(False)
            self._timer.start()

    def _set_asleep(self, is_asleep: bool) -> None:
        """Asleep, it counts the objects whenever something else has woken the main thread."""
        if is_asleep != self._is_asleep:
            self._is_asleep = is_asleep
            turn_ended = QAbstractEventDispatcher.instance().aboutToBlock
            if is_asleep:
                turn_ended.connect(self._wake_if_needed)
            else:
                turn_ended.disconnect(self._wake_if_needed)

    def collect(self) -> None:
        """Collect young objects every second, and old ones less often, because they are many and rarely garbage."""
        self._turns += 1
        if self._turns % _FULL_EVERY == 0:
            gc.collect(2)
        elif self._turns % _MIDDLE_EVERY == 0:
            gc.collect(1)
        else:
            gc.collect(0)

    def settle(self) -> None:
        """Exclude the objects of a newly opened lab from collection."""
        # Before the first lab, nearly everything is a module. Looking through them would only delay the start.
        if self._has_settled:
            gc.unfreeze()
            gc.collect()
        self._has_settled = True
        gc.freeze()

    def stop(self) -> None:
        """Return to Python's own garbage collection."""
        self._timer.stop()
        self._collect_soon.stop()
        self._set_asleep(False)
        gc.unfreeze()
        if self._was_enabled:
            gc.enable()
