"""When a stage (a group of requests) is over, so that the next may begin. Trials and the open lab share this rule."""

from hvgui.cluster.values.calendar import DAY_NS
from hvgui.engine import run
from hvgui.engine.state.world import World

LONGEST_STAGE_NS = 7 * DAY_NS


def is_stage_over(world: World) -> bool:
    """Return whether the requests of a stage have had their effect."""
    return run.is_quiet(world)
