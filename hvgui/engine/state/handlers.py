"""Finds the function for each kind of request and planned event. Functions register themselves."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

K = TypeVar("K", bound=msgspec.Struct)
R = TypeVar("R")

HANDLERS: dict[type[msgspec.Struct], Callable[[World, Any], Any]] = {}
"""Handlers by kind.

A request's handler gets a world in which its check has passed, and returns the task that carries it out, if there is
one.
"""


def handles(kind: type[K]) -> Callable[[Callable[[World, K], R]], Callable[[World, K], R]]:
    """Register a function as the handler of a kind."""

    def enter(handler: Callable[[World, K], R]) -> Callable[[World, K], R]:
        HANDLERS[kind] = handler
        return handler

    return enter
