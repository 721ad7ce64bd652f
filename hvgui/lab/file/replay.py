"""Replays the journal of a lab: makes each request at its time, beginning with a saved state."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path

from hvgui.engine import run
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.sink import Silent
from hvgui.engine.state.world import World
from hvgui.lab.file.lab_reading import Kept, LoggedRequest
from hvgui.lab.messages.errors import DamagedLabError, JourneyCancelledError, LabError

MOST_SECONDS = 8.0
"""Measured in processor time, so that a busy machine doesn't open a lab at an earlier moment than it was left at.

Checkpoints are a quarter of a second of engine time apart, so a file that needs this much has been tampered with.
Callers that show progress and can cancel don't need the limit.
"""


def world_of(
    kept: Kept,
    path: Path,
    clock: Callable[[], float] = time.thread_time,
    *,
    most_seconds: float = MOST_SECONDS,
    tell: Callable[[float], None] | None = None,
) -> World:
    """Return the simulation at the last saved moment. `tell` receives the progress, 0..1.

    Raises DamagedLabError if the file's parts are inconsistent, and any LabError that `clock` or `tell` raise.
    """
    try:
        world = checkpoint.restore(kept.world)
        if world.now_ns != kept.checkpoint_ns:
            raise LabError("a state doesn't match the recorded moment.")
        replay(world, kept.commands, kept.reached_ns, deadline=clock() + most_seconds, clock=clock, tell=tell)
    except JourneyCancelledError:
        raise
    except (LabError, ValueError) as error:
        raise DamagedLabError(f"Can't open {path}: {error}") from error
    except Exception as error:  # a well-typed state can still be nonsense, in more ways than can be named
        raise DamagedLabError(f"Can't open {path}: its state contradicts itself ({error!r}).") from error
    return world


def replay(
    world: World,
    commands: Sequence[LoggedRequest],
    until_ns: int,
    *,
    deadline: float = float("inf"),
    clock: Callable[[], float] = time.thread_time,
    tell: Callable[[float], None] | None = None,
) -> None:
    """Make the requests in their order, and continue to the end. Raises LabError.

    The instant is settled before and after each command, as in the engine's loop, so that the order within one instant
    is the same.
    """
    sink = Silent()

    from_ns = world.now_ns

    def is_late() -> bool:
        if tell is not None:
            tell((world.now_ns - from_ns) / max(1, until_ns - from_ns))
        return clock() >= deadline

    for command in commands:
        if not run.advance_to(world, command.time_ns, sink, is_late):
            raise LabError(f"replaying up to command {command.number} takes longer than {MOST_SECONDS:.0f} s.")
        outcome = run.apply(world, command.request, sink)
        if not outcome.accepted:
            reasons = " ".join(str(problem) for problem in outcome.problems)
            raise LabError(f"command {command.number} can't have been accepted at its position: {reasons}")
        run.advance_to(world, world.now_ns, sink)
    # Only the passing of time may be cut short, because that loses no request.
    if not run.advance_to(world, until_ns, sink, is_late):
        run.advance_to(world, world.now_ns, sink)
