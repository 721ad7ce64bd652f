"""The warning about an old name, and the descriptor that keeps a member's old name.

Today's code imports this module, so it must not import `hook`, which loads the adapters and with them the engine.
"""

from __future__ import annotations

import sys
import warnings
from operator import attrgetter
from types import FrameType, FunctionType
from typing import Any

from hvgui.compatibility.renamed import PART_OF_THE_API


def warn_of(what: str) -> None:
    """Warn at the line of the program that uses something old."""
    frame = sys._getframe()
    while frame.f_back and package_of(frame) in ("hvgui", "importlib"):
        frame = frame.f_back
    warnings.warn_explicit(
        f"{what} is internal to hvgui, and only kept for programs that were written for 0.1 to 0.3. "
        "Use the API instead: hvgui.Lab and hvgui.simulation.",
        DeprecationWarning,
        frame.f_code.co_filename,
        frame.f_lineno,
        frame.f_globals.get("__name__", "<string>"),
        frame.f_globals.setdefault("__warningregistry__", {}),
    )


def package_of(frame: FrameType) -> str:
    """Return the top-level package whose code a frame runs."""
    return str(frame.f_globals.get("__name__")).partition(".")[0]


class OldMember:
    """A method or attribute under its old name. It does nothing until it's used."""

    def __init__(self, kind: type, name: str, today: str | property) -> None:
        """`today`: the new name, which may be that of an attribute's attribute, or what takes its place."""
        self._title, self._today = f"{kind.__name__}.{name}", today

    def __get__(self, instance: object, kind: type) -> Any:
        if instance is not None:
            self._warn()
        if isinstance(self._today, property):
            return self if instance is None else self._today.__get__(instance, kind)
        # A program's own method has the new name too, and calls hvgui's with `super()` and the old name.
        own_kind = next(base for base in kind.__mro__ if base.__module__.startswith("hvgui."))
        if isinstance(method := getattr(own_kind, self._today, None), FunctionType):
            return method.__get__(instance, kind)
        return self if instance is None else attrgetter(self._today)(instance)

    def __set__(self, instance: object, value: object) -> None:
        self._warn()
        if isinstance(self._today, property):
            self._today.__set__(instance, value)
        else:
            holder, _, name = self._today.rpartition(".")
            setattr(attrgetter(holder)(instance) if holder else instance, name, value)

    def _warn(self) -> None:
        if self._title not in PART_OF_THE_API:
            warn_of(self._title)
