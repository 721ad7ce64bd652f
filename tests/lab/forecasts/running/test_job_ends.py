"""The forecast of a job's end is the moment at which it really ends, with the start that completes it."""

import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts.running import job_ends as forecasts
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.engine.engine_world import guest, lab_record


def _busy_world(*requests):
    world = new_world(lab_record(guest(0, 0, 4), guest(1, 0, 2), guest(2, 1, 2)))
    for request in requests:
        run.apply(world, request, Recorder())
    return world


def test_tasks_and_operations_end_when_the_forecast_says():
    world = _busy_world(DrainNode(0), ShutDownVm(2))
    ends_ns = forecasts.job_ends(world).ends_ns
    assert world.now_ns == 0
    recorder = Recorder()
    run.advance_to(world, 300 * NANOSECONDS, recorder)
    ended = (*recorder.tasks, *world.cluster.operations.ended)
    assert len(ended) == 4
    assert ends_ns == {work.id: work.ended_ns for work in ended}


def test_job_beyond_the_time_for_calculating_has_no_end(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(forecasts, "MAX_PROCESSOR_SECONDS", -1.0)
    assert forecasts.job_ends(_busy_world(LiveMigrate(0, 1))).ends_ns == {}
