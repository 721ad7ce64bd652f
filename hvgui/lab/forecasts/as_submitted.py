"""Forecasts requests as a lab takes them from a command: a refused one doesn't stop the others."""

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.brief import extended
from hvgui.engine import run
from hvgui.engine.state.world import Silent, World
from hvgui.lab.forecasts.answers.left_out import RefusedPart, left_out_warnings, with_left_out
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request


def forecast_as_submitted(
    world: World, requests: Sequence[Request], pause: Callable[[], None] | None = None
) -> Forecast:
    """Return the forecast of the requests that are accepted, with a warning on the others. `world` isn't changed."""
    answer, refused = forecast_of_accepted(world, requests, pause)
    if not refused:
        return answer
    brief = answer.brief and extended(answer.brief, left_out_warnings(world.cluster, refused))
    return replace(answer, harm=with_left_out(answer.harm, world.cluster, refused), brief=brief)


def forecast_of_accepted(
    world: World, requests: Sequence[Request], pause: Callable[[], None] | None = None
) -> tuple[Forecast, list[RefusedPart]]:
    """Return the forecast of the requests that are accepted, and the others. If none is, it's their refusal."""
    of_all = _forecast(world, requests, pause)
    if of_all.result != "refused" or len(requests) == 1:
        return of_all, []
    accepted, refused = _split_by_answer(world.fork(), requests)
    if not accepted:
        return of_all, []
    return _forecast(world, accepted, pause), refused


def _forecast(world: World, requests: Sequence[Request], pause: Callable[[], None] | None) -> Forecast:
    return forecast(world, requests[0] if len(requests) == 1 else tuple(requests), pause=pause)


def _split_by_answer(fork: World, requests: Sequence[Request]) -> tuple[list[Request], list[RefusedPart]]:
    accepted: list[Request] = []
    refused: list[RefusedPart] = []
    for request in requests:
        outcome = run.apply(fork, request, Silent())
        if outcome.accepted:
            accepted.append(request)
            run.advance_to(fork, fork.now_ns, Silent())
        else:
            refused.append((request, blockers(outcome.problems)[0]))
    return accepted, refused
