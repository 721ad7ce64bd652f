"""Drain forecasts match the real drain: duration, destinations, and VMs that can't move."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskState
from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.engine.engine_world import NODE1, NODE2, Lab, guest
from tests.harness.engine.failover_labs import failover_lab


def _drained(lab: Lab) -> float:
    """Drain the first node, and return how many seconds it took."""
    before = lab.world.now_ns
    lab.ask(DrainNode(NODE1))
    return (lab.until_event("drain-completed").time_ns - before) / 1e9


def _middle(found: Forecast) -> float:
    assert found.duration_seconds is not None
    return found.duration_seconds.middle


def test_drain_matches_its_forecast_duration_and_targets() -> None:
    lab = failover_lab(*(guest(number, gigabytes=2) for number in range(4)))
    found = forecast_of(reduced_state(lab.world, DrainNode(NODE1)), DrainNode(NODE1))
    assert found.result == "succeeded"
    assert found.message.endswith("4 virtual machines will move.")
    seconds = _drained(lab)
    assert _middle(found) == pytest.approx(seconds, rel=0.01)
    moved = [(task.vm, task.target) for task in lab.sink.tasks if task.state is TaskState.SUCCEEDED]
    assert [(task.vm, task.target) for task in found.tasks] == moved


def test_forecast_names_vms_that_cannot_leave_and_changes_nothing() -> None:
    lab = failover_lab(guest(0), replace(guest(1), possible_owners=(NODE1,)))
    before = saved_world.snapshot(lab.world)
    found = forecast(lab.world, DrainNode(NODE1))
    assert saved_world.snapshot(lab.world) == before
    assert found.result == "failed"
    assert "1 virtual machine will move." in found.message
    assert "VM01 can't leave NODE1 because NODE1 is its only possible owner." in found.message


def test_empty_drain_takes_effect_immediately() -> None:
    found = forecast(failover_lab().world, DrainNode(replace(guest()).owner))
    assert found.result == "succeeded"
    lab = failover_lab()
    lab.ask(DrainNode(NODE1))
    lab.until_event("drain-completed")
    again = forecast(lab.world, DrainNode(NODE1))
    assert again.message == "Will take effect immediately, because no virtual machines have to be moved."


def test_stopping_a_service_quick_migrates_and_refusal_is_reported() -> None:
    lab = failover_lab(guest(0))
    found = forecast(lab.world, StopClusterService(NODE1))
    assert found.message.endswith(
        "will move. The cluster will have 2 of 3 votes, and will stop if one more is lost. "
        "Clients of VM00 will notice: the longest blackout is 29 s."
    )
    lab.ask(CrashNode(NODE1))
    refused = forecast(lab.world, DrainNode(NODE1))
    assert refused.result == "refused"
    assert "because it is down" in refused.message


def test_drain_beyond_the_forecast_horizon_reports_its_progress() -> None:
    ticks = iter(range(1_000_000))
    lab = failover_lab(*(guest(number, gigabytes=2) for number in range(4)))
    found = forecast(lab.world, DrainNode(NODE1), clock=lambda: float(next(ticks)))
    assert found.result == "unfinished"
    assert found.message.startswith("Will take longer than")


@pytest.mark.parametrize(("second_name", "is_said"), [("DC02", True), ("WEB01", False)])
def test_forecast_says_that_the_domain_controllers_end_on_one_node(second_name: str, is_said: bool) -> None:
    first = replace(guest(0), name="DC01", possible_owners=(NODE1, NODE2))
    lab = failover_lab(first, replace(guest(1, NODE2), name=second_name))
    brief = forecast(lab.world, DrainNode(NODE1)).brief
    assert brief is not None
    assert ("DC01 and DC02 will run together on NODE2." in brief.text) == is_said
