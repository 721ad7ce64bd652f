"""The further runs of a request's task, with other random values. A forecast takes its ranges from them."""

from collections.abc import Callable

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder
from hvgui.requests.core.request import Request

RUNS = 5
"""How many runs a forecast makes, if there is time."""


def other_seed(seed: int, number: int) -> int:
    """Return the seed of a further run of a forecast."""
    return (seed + number * 0x9E37_79B9) % 2**62


def find_further_ends(
    world: World,
    request: Request,
    is_late: Callable[[], bool],
    runs: int = RUNS,
    horizon_seconds: float = HORIZON_SECONDS,
) -> list[Task]:
    """Return how the request's task ends in each run after the first that there is time for. `world` isn't changed."""
    ends = []
    for number in range(1, runs):
        if is_late():
            break
        ended = _run_to_end(world.fork(other_seed(world.seed, number)), request, is_late, horizon_seconds)
        if ended is None:
            break
        ends.append(ended)
    return ends


def _run_to_end(fork: World, request: Request, is_late: Callable[[], bool], horizon_seconds: float) -> Task | None:
    """Return the request's task once it's reported. None: it has none, or the run doesn't get that far."""
    recorder = UnwatchedRecorder()
    begun = run.apply(fork, request, recorder).task
    if begun is None:
        return None

    def find_task() -> Task | None:
        return next((task for task in recorder.tasks if task.id == begun), None)

    if find_task() is None:
        horizon_ns = fork.now_ns + nanoseconds(horizon_seconds)
        run.advance_to(fork, horizon_ns, recorder, lambda: is_late() or find_task() is not None)
    return find_task()
