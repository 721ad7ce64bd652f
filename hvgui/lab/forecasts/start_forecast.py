"""The start of a forecast: takes the state of an open cluster, and hands it to a process that tries the request.

`ClusterSession.forecast` calls this. The process runs `forecast.forecast_of`. Code that has a `World` and can wait
calls `forecast.forecast` directly.
"""

from collections.abc import Callable
from concurrent.futures import Future
from functools import partial

from hvgui.cluster.values.ids import NodeId
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.experiments.storage import Variant
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.forecasts.reduced_world import Asked, reduced_state
from hvgui.lab.messages.frames import Forecast


def start_forecast(
    ask_world: Callable[[Callable[[World], bytes]], Future[bytes]],
    pool: ForecastPool,
    request: Asked,
    variant: Variant,
    node: NodeId | None,
) -> Future[Forecast]:
    """Start a forecast without waiting for it. For `variant` and `node`, see `reduced_state`.

    `ask_world` calls a function on the thread that owns the simulation, because no other thread may read it.
    """
    state = ask_world(partial(reduced_state, request=request, variant=variant, at=node))
    return pool.forecast(state, request)
