"""Collects garbage on the main thread while tests draw windows, and without going through all of pytest's objects."""

import gc

_NEW_OBJECTS = 20_000
"""Python collects after this many new objects. Its default costs a tenth of the time of some tests."""
_ALL_EVERY = 400
"""Counted in tests that draw windows. Such a collection takes most of a second."""


class Garbage:
    """A collection on a worker thread would destroy widgets there, so none may happen while any could be garbage."""

    def __init__(self) -> None:
        self._thresholds = gc.get_threshold()
        self._drawn = 0
        self._was_drawing = False
        gc.set_threshold(_NEW_OBJECTS, *self._thresholds[1:])

    def before_test(self, *, draws: bool) -> None:
        """Collect what the last test with windows has left. Python's collector stays off between two such tests."""
        if self._was_drawing:
            self._drawn += 1
            if self._drawn % _ALL_EVERY == 0:
                collect_all()
            else:
                collect_young()
        if draws:
            gc.disable()
        elif self._was_drawing:
            gc.freeze()  # Older widgets may become garbage yet.
            gc.enable()
        self._was_drawing = draws

    def close(self) -> None:
        """Return to Python's own collection. The last of pytest's needn't go through everything again."""
        collect_young()
        gc.freeze()
        gc.set_threshold(*self._thresholds)
        gc.enable()


def collect_young() -> None:
    """Collect among the objects since the last collection or two, which is quick."""
    gc.collect(1)


def collect_all() -> None:
    """Collect among all objects, and leave the remaining ones out of other collections."""
    gc.unfreeze()
    gc.collect()
    gc.freeze()
