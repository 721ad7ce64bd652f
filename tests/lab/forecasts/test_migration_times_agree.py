"""Migrate, several migrations, Drain, Balance and the patch night tell the same about the same VM."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.measurements.time_ranges import range_of_moves
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.batch.runbook_making.timing import forecast_of_tasks
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.nodes import balancing
from hvgui.lab.forecasts.nodes.balancing import Wish, plan_balance, request_for_move
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from tests.harness.inventories.barely_read import barely_read_record

FIRST_NODE = NodeId(0)
EMPTY_IT = Wish(emptied=frozenset({FIRST_NODE}))


@pytest.fixture
def world(tmp_path: Path) -> World:
    return new_world(barely_read_record(tmp_path))


def test_single_move_of_a_plan_has_the_ranges_of_migrate(world: World) -> None:
    plan = plan_balance(world, Wish(most_moves=1))
    (move,) = plan.moves
    alone = forecast(world, request_for_move(move), runs=1)
    time_range = range_of_moves(world.cluster, plan.moves, plan.seconds)
    assert time_range is not None
    assert time_range == alone.time_range
    assert blackout_text(move.blackout_seconds, time_range, is_real=True) in alone.message


@pytest.mark.parametrize("name", ["", pytest.param("inherited-cluster", marks=pytest.mark.slow)])
def test_moves_that_share_a_link_take_as_long_as_planned(world: World, name: str) -> None:
    if name:
        world = Lab.sample(name).world
    plan = plan_balance(world, EMPTY_IT)
    assert len(plan.round_of(1)) > 1
    for number in range(1, plan.rounds + 1):
        recorder = Recorder()
        for move in plan.round_of(number):
            run.apply(world, request_for_move(move), recorder)
        run.advance_to(world, world.now_ns + 10**13, recorder, lambda: not world.cluster.tasks)
        results = {task.vm: task.result for task in recorder.tasks}
        for move in plan.round_of(number):
            result = results[move.vm]
            assert result is not None
            assert move.blackout_seconds == pytest.approx(result.blackout_seconds, rel=0.01)
    assert plan.seconds == pytest.approx(in_seconds(world.now_ns), rel=0.01)


def test_runbook_promises_no_shorter_blackout_than_migrate(world: World) -> None:
    (move,) = plan_balance(world, Wish(most_moves=1)).moves
    alone = forecast(world, request_for_move(move), runs=1)
    assert "a blackout of up to 19 s" in alone.message
    assert forecast_of_tasks(world.cluster, alone.tasks, move.seconds).interruption == "19 s"


def test_shutdown_of_a_node_has_a_range_like_its_drain(world: World) -> None:
    drain = forecast(world, DrainNode(FIRST_NODE)).time_range
    shutdown = forecast(world, ShutDownNode(FIRST_NODE)).time_range
    assert drain is not None
    assert shutdown is not None
    assert shutdown.high_seconds >= drain.high_seconds


def test_plan_that_is_too_long_to_try_says_so(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "rough estimate" not in plan_balance(world, EMPTY_IT).assessment.basis
    monkeypatch.setattr(balancing, "MAX_TRIAL_STEPS", 0)
    plan = plan_balance(world, EMPTY_IT)
    assert "rough estimate" in plan.assessment.basis
    assert range_of_moves(world.cluster, plan.moves, plan.seconds) is not None


@pytest.mark.slow
def test_every_answer_names_whose_clients_may_notice_and_for_how_long(world: World) -> None:
    together = tuple(map(request_for_move, plan_balance(world, EMPTY_IT).round_of(1)))
    answers = (
        forecast(world, together).message,
        forecast(world, DrainNode(FIRST_NODE)).message,
        plan_maintenance(world, runs=1, stages=()).verdict,
    )
    for answer in answers:
        sentence = answer[answer.index("Clients of ") :]
        names, _, blackout = (
            sentence.replace(" that night", "")
            .replace(", there or back", "")
            .partition(" may notice: the longest blackout is ")
        )
        assert "SQL01" in names
        assert blackout.startswith(("up to 19 s.", "up to 20 s."))
