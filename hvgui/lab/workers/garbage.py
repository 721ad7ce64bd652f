"""Settings of Python's garbage collector for the processes that hvgui owns. A library must leave them alone."""

import gc

_NEW_OBJECTS = 100_000
"""Python's own 700 make it go through all modules and VMs again and again, although records form no cycles."""


def collect_rarely() -> None:
    """Look for cycles only after many objects have been added."""
    gc.set_threshold(_NEW_OBJECTS)
