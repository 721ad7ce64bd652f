"""A first estimate of a night, for the window to show while the hours until that night are being simulated.

The night is simulated as if it began now, and its times are moved into the window. The guests then have other loads,
and the cluster may change until the evening. So it only has the steps of the nodes, and never says that a plan works.
"""

from msgspec.structs import replace

from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, NodeNight, SimulatedNight, StepSpan
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine.state.world import World
from hvgui.lab.maintenance.choices import window_of
from hvgui.lab.maintenance.night import steps_of_night
from hvgui.lab.maintenance.watching import has_restless_memory
from hvgui.lab.what_if.trial import Pause

_MIN_WAIT_NS = 240 * MINUTE_NS
_MAX_VMS = 200
"""The night of a larger cluster takes too long for a first answer, and would only hold up the real one."""


def is_worth_estimating(world: World, choices: MaintenanceChoices) -> bool:
    """Return whether simulating the hours until the window is slow. It only is while Dynamic Memory is active."""
    if window_of(choices)[0] - world.now_ns < _MIN_WAIT_NS or len(world.cluster.vms) > _MAX_VMS:
        return False
    return has_restless_memory(world.cluster)


def first_estimate(present: World, pause: Pause, *, choices: MaintenanceChoices) -> SimulatedNight | None:
    """Return the night as if it began now, shifted into the window. None: it wouldn't complete if it began now."""
    night = steps_of_night(present, choices, pause)
    if not night.is_completed:
        return None
    later_ns = window_of(choices)[0] - present.now_ns
    nodes = tuple(_shifted(node, later_ns) for node in night.nodes)
    return replace(night, start_ns=night.start_ns + later_ns, end_ns=night.end_ns + later_ns, nodes=nodes)


def _shifted(node: NodeNight, later_ns: int) -> NodeNight:
    steps = tuple(StepSpan(span.step, span.start_ns + later_ns, span.end_ns + later_ns) for span in node.steps)
    return replace(node, steps=steps)
