"""A request sees everything that the one before it causes at once, in programs and forecasts as in the window."""

import pytest

from hvgui import Lab, RefusedError
from hvgui.lab.forecasts.combined import forecast_together
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.core.request import Request
from hvgui.simulation.named_requests import requests_named

BUSY = "Another operation on Volume4 is in progress"


@pytest.fixture(scope="module")
def drained() -> Lab:
    lab = Lab.new(nodes=3, vms=6, platform="2022")
    lab.drain("NODE1")
    lab.run_until_idle()
    lab.run(seconds=30)
    return lab


@pytest.fixture
def requests(drained: Lab) -> list[Request]:
    """Resuming the node moves the volume's coordinator back, which is in the way of the second request."""
    cluster = drained.world.cluster
    return [
        *requests_named(cluster, "resume-node", {"node": "NODE1", "failback": True}),
        *requests_named(cluster, "turn-on-redirected-access", {"volume": "Volume4"}),
    ]


def test_second_request_of_a_program_is_refused(drained: Lab, requests: list[Request]) -> None:
    lab = drained.fork()
    lab.ask(requests[0])
    assert lab.volumes["Volume4"].moving_to is not None
    assert BUSY in lab.forecast(requests[1]).message
    with pytest.raises(RefusedError, match=BUSY):
        lab.ask(requests[1])


def test_forecast_and_preview_of_both_are_refused(drained: Lab, requests: list[Request]) -> None:
    assert BUSY in forecast_together(drained.world, requests, 60.0, None, lambda: 0.0).message
    assert BUSY in str(preview(drained.world.fork(), PreviewQuestion(tuple(requests), ())).refusals[0])
