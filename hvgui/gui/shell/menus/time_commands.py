"""Commands that control the simulation: play, pause, step and speed."""

from __future__ import annotations

import math
from functools import partial

from hvgui.gui.commands.command import TIME_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.style.translate import tr

SPEEDS = (1.0, 2.0, 10.0, 60.0, 600.0, math.inf)
"""Simulated seconds per second. Infinite means as fast as possible."""


def speed_text(speed: float) -> str:
    """Return a speed as text."""
    if math.isinf(speed):
        return tr("As fast as possible")
    return tr("{speed}×", speed=f"{speed:g}")


def short_speed_text(speed: float) -> str:
    """Return a speed as short text."""
    return tr("Max") if math.isinf(speed) else speed_text(speed)


def _toggle(context: CommandContext) -> None:
    if context.bridge is None:
        return
    if context.bridge.pace.playing:
        context.bridge.pause(cause="")
    else:
        context.bridge.session.play()


def _step(context: CommandContext) -> None:
    if context.bridge is not None:
        context.bridge.expect_pause(tr("after a step"))
        context.bridge.session.step()


def _why_no_skip(context: CommandContext) -> str:
    if not context.has_lab or context.window.can_skip_ahead():
        return no_lab(context)
    return tr("No job is running, and this page shows nothing to wait for.")


def _wanted_speed(context: CommandContext) -> float:
    if context.bridge is not None:
        return context.bridge.pace.wanted_speed
    return 1.0


def _next_speed(context: CommandContext, steps: int) -> float | None:
    """Return the next higher or lower speed, or None at the end."""
    now = _wanted_speed(context)
    if steps > 0:
        return min((speed for speed in SPEEDS if speed > now), default=None)
    return max((speed for speed in SPEEDS if speed < now), default=None)


def _change_speed(steps: int, context: CommandContext) -> None:
    speed = _next_speed(context, steps)
    if speed is not None:
        set_speed(context, speed)


def _why_no_other_speed(steps: int, context: CommandContext) -> str:
    if not context.has_lab or _next_speed(context, steps) is not None:
        return no_lab(context)
    if steps > 0:
        return tr("The simulation is running at the highest speed.")
    return tr("The simulation is running at the lowest speed.")


def set_speed(context: CommandContext, speed: float) -> None:
    """Set the speed of the simulation."""
    if context.bridge is not None:
        context.bridge.session.set_speed(speed)


COMMANDS = (
    Command(
        "time.play",
        "Play or pause",
        TIME_MENU,
        icon="player-play",
        shortcut="Space",
        run=_toggle,
        reason=no_lab,
        explanation="Starts or pauses the simulation.",
        changes=True,
        followed=False,
    ),
    Command(
        "time.step",
        "Step to the next event",
        TIME_MENU,
        icon="player-skip-forward",
        shortcut="Ctrl+.",
        run=_step,
        reason=no_lab,
        explanation="Runs the simulation until the next event and then pauses it.",
        changes=True,
        followed=False,
    ),
    Command(
        "time.skip",
        "Skip ahead",
        TIME_MENU,
        icon="player-track-next",
        run=lambda context: context.window.skip_ahead(),
        reason=_why_no_skip,
        explanation="Runs the simulation as fast as possible until the wait is over.",
        changes=True,
        followed=False,
    ),
    Command(
        "time.faster",
        "Faster",
        TIME_MENU,
        icon="chevron-up",
        shortcut="Ctrl+>",
        run=partial(_change_speed, 1),
        reason=partial(_why_no_other_speed, 1),
        changes=True,
        followed=False,
    ),
    Command(
        "time.slower",
        "Slower",
        TIME_MENU,
        icon="chevron-down",
        shortcut="Ctrl+<",
        run=partial(_change_speed, -1),
        reason=partial(_why_no_other_speed, -1),
        changes=True,
        followed=False,
    ),
)
"""Time commands in the order of their menu."""
