"""Random tests try few seeds and examples in the suite, and more with `HVGUI_TEST_LONG=1` in the environment."""

from __future__ import annotations

import os
from typing import TypeVar

_Size = TypeVar("_Size")
IS_LONG = bool(os.environ.get("HVGUI_TEST_LONG"))


def short_or_long(short: _Size, long: _Size) -> _Size:
    """Return the size for this run."""
    return long if IS_LONG else short
