"""Further runs of one request, and previews and forecasts of several requests."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.as_submitted import forecast_as_submitted, forecast_of_accepted
from hvgui.lab.forecasts.further_runs import find_further_ends
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.changed_clusters import cluster_of, vm_on

FIRST, SECOND = LiveMigrate(0, 1), LiveMigrate(1, 1, queue=True)
NOTES, REFUSED = SetNotes(0, "Ours"), StartVm(1)
MEMORY = ("vm_memory_bytes", 0)


@pytest.fixture
def world():
    return new_world(cluster_of(vm_on(0, 0, 1), vm_on(0, 1, 1), nodes=2).record(), 1)


def _preview(world, *requests, **question):
    return preview(world.fork(), PreviewQuestion(requests, (MEMORY,), min_seconds=0.0, seconds_after=0.0, **question))


def test_each_further_run_has_a_seed_of_its_own(world, monkeypatch):
    seeds = []
    fork = World.fork
    monkeypatch.setattr(World, "fork", lambda self, seed=None: seeds.append(seed) or fork(self, seed))
    ends = find_further_ends(world, FIRST, lambda: False, runs=3)
    assert [task.state for task in ends] == [TaskState.SUCCEEDED] * 2
    assert len({world.seed, *seeds}) == 3


def test_no_further_run_counts_without_time_a_task_or_an_end(world):
    assert find_further_ends(world, FIRST, lambda: True) == []
    assert find_further_ends(world, NOTES, lambda: False) == []
    assert find_further_ends(world, FIRST, lambda: False, horizon_seconds=0.1) == []


def test_refused_request_stops_no_later_one_and_colors_the_harm(world):
    before = world.cluster.record()
    found = forecast_as_submitted(world, [REFUSED, NOTES])
    assert (found.result, found.harm.rating, found.brief.rating) == ("succeeded", Rating.WARNING, Rating.WARNING)
    assert world.cluster.record() == before


def test_nothing_is_left_out_if_all_or_none_are_accepted(world):
    for requests, result in (([NOTES, SetNotes(1, "Too")], "succeeded"), ([REFUSED, StartVm(0)], "refused")):
        found, left_out = forecast_of_accepted(world, requests)
        assert (found.result, left_out) == (result, [])


def test_left_out_request_keeps_the_warnings_of_the_others(world):
    alone = forecast_as_submitted(world, [TurnOffVm(0)]).harm.caveats
    assert alone
    assert forecast_as_submitted(world, [TurnOffVm(0), REFUSED]).harm.caveats[1:] == alone


def test_steps_of_a_series_wait_for_each_other(world):
    first, second = _preview(world, FIRST, SECOND, is_series=True, is_sketch=True).tasks
    assert second.asked_ns >= first.ended_ns
    assert [task.asked_ns for task in _preview(world, FIRST, SECOND, is_sketch=True).tasks] == [0, 0]


def test_refused_step_ends_a_series_and_is_red(world):
    found = _preview(world, NOTES, REFUSED, FIRST, is_series=True, migrating=0)
    assert (found.refused_request, found.migrating, found.harm.rating) == (REFUSED, 0, Rating.BAD)
    assert [failure.code for failure in found.harm.failures] == [problem.code for problem in found.refusals]


def test_only_a_single_migration_has_ranges(world):
    both = _preview(world, FIRST, SECOND)
    assert (len(both.tasks), both.forecast) == (2, None)
    assert _preview(world, NOTES).forecast is None


def test_requests_are_always_judged_and_passing_time_only_on_demand(world):
    assert _preview(world, PauseNode(1)).consequences.about(Aspect.N_MINUS_1)
    assert _preview(world).harm is None
    assert _preview(world, finds_harm=True).harm.rating is Rating.GOOD


def test_preview_of_a_drain_has_the_judgment_of_its_forecast(world):
    found = preview(world, PreviewQuestion((DrainNode(0),), ()))
    assert found.consequences.troubles
    assert (found.harm, found.consequences) == (found.forecast.harm, found.forecast.consequences)
    assert sorted(task.vm for task in found.migrations) == [0, 1]


def test_question_only_records_another_vm_if_its_trial_is_the_same():
    one = PreviewQuestion((FIRST, SECOND), (MEMORY,), migrating=0)
    other = replace(one, metrics=(), migrating=1)
    assert one.only_records_another_vm(other)
    assert not one.only_records_another_vm(replace(other, migrating=0))
    assert not one.only_records_another_vm(replace(other, requests=(SECOND,)))
    assert not replace(one, requests=()).only_records_another_vm(replace(other, requests=()))
