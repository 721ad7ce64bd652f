"""Commands that control the simulation: play, pause, step and speed."""

import math
from functools import partial

from hvgui.gui.commands.command import TIME_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.shell.menus.window_access import main_window_of, with_panes
from hvgui.gui.style.translate import tr

SPEEDS = (1.0, 2.0, 10.0, 60.0, 600.0, math.inf)
"""Simulated seconds per second. Infinite means as fast as possible."""


def speed_text(speed: float) -> str:
    """Return `10×`, or `Max` for as fast as possible."""
    if math.isinf(speed):
        return tr("Max")
    return tr("{speed}×", speed=f"{speed:g}")


def _toggle(context: CommandContext) -> None:
    bridge = context.required_bridge
    if bridge.pace.playing:
        bridge.pause(cause="")
    else:
        bridge.session.play()


def _step(context: CommandContext) -> None:
    context.required_bridge.expect_pause(tr("after a step"))
    context.required_bridge.session.step()


def _why_no_skip(context: CommandContext) -> str:
    panes = main_window_of(context).panes
    if panes is None or panes.can_skip_ahead:
        return no_lab(context)
    return tr("There is nothing to wait for: no job is running.")


def _next_speed(context: CommandContext, steps: int) -> float | None:
    """Return the next higher or lower speed, or None at the end."""
    now = context.required_bridge.pace.wanted_speed
    if steps > 0:
        return min((speed for speed in SPEEDS if speed > now), default=None)
    return max((speed for speed in SPEEDS if speed < now), default=None)


def _change_speed(steps: int, context: CommandContext) -> None:
    speed = _next_speed(context, steps)
    if speed is not None:
        context.required_bridge.select_speed(speed)


def _why_no_other_speed(steps: int, context: CommandContext) -> str:
    if not context.has_lab or _next_speed(context, steps) is not None:
        return no_lab(context)
    if steps > 0:
        return tr("The simulation is running at the highest speed.")
    return tr("The simulation is running at the lowest speed.")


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
        run=with_panes(lambda panes: panes.skip_ahead()),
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
