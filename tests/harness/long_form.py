"""Random tests try few seeds and examples in the suite, and more with `HVGUI_TEST_LONG=1` in the environment."""

import os

IS_LONG = bool(os.environ.get("HVGUI_TEST_LONG"))


def short_or_long[Size](short: Size, long: Size) -> Size:
    """Return the size for this run."""
    return long if IS_LONG else short
