"""Gives a copy of the simulation the conditions of an experiment."""

from collections.abc import Iterable

from hvgui.engine import run
from hvgui.engine.state.world import Unwatched, World
from hvgui.requests.core.request import Request


def fork_with(start: World, requests: Iterable[Request]) -> World:
    """Return a copy after these requests. Raises ValueError if one is refused, because a run without it misleads."""
    world = start.fork()
    for request in requests:
        outcome = run.apply(world, request, Unwatched())
        if not outcome.accepted:
            raise ValueError(outcome.problems[0].message)
        run.advance_to(world, world.now_ns, Unwatched())  # as the lab does before the next request
    return world
