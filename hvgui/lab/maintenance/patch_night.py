"""Simulates a patch night with the default choices for a quick verdict, and gives up if that takes too long."""

from collections.abc import Callable

from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, SimulatedNight, worst_first
from hvgui.engine.state.world import World
from hvgui.lab.maintenance.choices import PlanError, filled_in, window_of
from hvgui.lab.maintenance.night import Tried, run_night, steps_of_night, world_at_start
from hvgui.lab.what_if.trial import Pause
lazy from hvgui.lab.maintenance.risks import RestartWatch, risk_findings

MAX_VMS_OF_NIGHT = 600
"""A patch night moves every VM twice. With more VMs, that is left to Plan maintenance."""
_STEPS_TO_EVENING = 5_000
_STEPS_OF_NIGHT = 40_000
"""Steps of the engine are counted instead of time, so that the result is the same on every computer."""


class _TooLongError(Exception):
    """The simulation has used up its steps."""


class _StepBudget:
    """Counts the engine's steps and reports the progress. `take` raises `_TooLongError` when none are left."""

    def __init__(self, max_steps: int, on_nodes_done: Callable[[int], None]) -> None:
        self._left = max_steps
        self._on_nodes_done = on_nodes_done
        self._nodes_done = 0

    def allow(self, more: int) -> None:
        self._left += more

    def take(self) -> None:
        self._on_nodes_done(self._nodes_done)
        self._left -= 1
        if self._left < 0:
            raise _TooLongError

    def count_nodes(self, night: World) -> None:
        self._nodes_done = len(night.cluster.maintenance.done)


def patch_night(world: World, on_nodes_done: Callable[[int], None]) -> Tried | None:
    """Return the night with the usual choices. None: it can't be planned now, or takes too long to simulate."""
    try:
        start, choices = _usual_start(world, on_nodes_done)
        start.expect_many_copies()
        steps = _StepBudget(_STEPS_OF_NIGHT, on_nodes_done)
        restarts = RestartWatch(start)
        night = run_night(start, choices, steps.take, on_step=steps.count_nodes, look=restarts.look)
        findings = night.findings
        if not any(finding.rating.is_trouble for finding in findings):
            # The risks take as long as the night, and can only change the color of one that looks good.
            steps.allow(_STEPS_OF_NIGHT)
            risks = restarts.try_failures(steps.take)
            findings = worst_first((*findings, *risk_findings(start.cluster, choices, risks)))
    except PlanError, _TooLongError:
        return None
    return Tried(night.night, findings)


def steps_of_patch_night(world: World, pause: Pause) -> SimulatedNight | None:
    """Return only the steps of the night of `patch_night`. Its findings and risks would take three times as long."""
    try:
        start, choices = _usual_start(world, lambda _: pause())
        steps = _StepBudget(_STEPS_OF_NIGHT, lambda _: pause())
        return steps_of_night(start, choices, steps.take)
    except PlanError, _TooLongError:
        return None


def _usual_start(world: World, on_nodes_done: Callable[[int], None]) -> tuple[World, MaintenanceChoices]:
    """Return a copy of the world at the start of the usual window, and the choices for that. Raises PlanError."""
    choices = filled_in(world.cluster, world.now_ns)
    steps = _StepBudget(_STEPS_TO_EVENING, on_nodes_done)
    try:
        return world_at_start(world, window_of(choices)[0], steps.take), choices
    except _TooLongError:
        # Something is going on in every second until the evening.
        return world.fork(), filled_in(world.cluster, world.now_ns, MaintenanceChoices(start_ns=world.now_ns))
