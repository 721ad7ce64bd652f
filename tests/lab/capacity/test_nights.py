"""The patch nights of the options leave out work that can't change them. The work is counted, never timed."""

from collections.abc import Callable, Sequence
from functools import partial

import pytest

from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode
from hvgui.cluster.results.capacity import CapacityQuestion
from hvgui.cluster.results.maintenance_plan import SimulatedNight
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.physics.balloon import Column
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.engine.saving import saved_world
from hvgui.engine.shortcuts import demand_blocks
from hvgui.engine.state.guests import demand_in
from hvgui.engine.state.world import Silent, World
from hvgui.lab.capacity.options import apply_stages, capacity_options
from hvgui.lab.maintenance import patch_night
from hvgui.lab.maintenance.choices import filled_in, window_of
from hvgui.lab.running import worker_calls
from hvgui.lab.what_if.trial import Pause
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.capacity_options import CapacityOption
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.engine.memory_labs import dynamic_guest, memory_record

pytestmark = pytest.mark.slow

_QUESTION = CapacityQuestion(growth_percent=20)
_SECONDS_TO_WINDOW = 2_000
_UNDER_WAY: dict[str, tuple[Request, ...]] = {
    "a migration and a drain": (LiveMigrate(VmId(0), NodeId(2)), DrainNode(NodeId(1))),
    "a failure": (CrashNode(NodeId(1)),),
    "balancing": (SetAutoBalancer(BalancerMode.ALWAYS, BalancerLevel.HIGH),),
}


def _world(requests: Sequence[Request] = ()) -> World:
    """Return three unevenly filled nodes with restless memory, a second after some requests."""
    guests = [dynamic_guest(number, 1500 + 300 * number, noise=0.4, owner=number // 4) for number in range(6)]
    record = memory_record(guests, gigabytes=14, nodes=3)
    window_ns, _ = window_of(filled_in(new_world(record).cluster, 0))
    world = new_world(record, 1, at_second=window_ns // NANOSECONDS - _SECONDS_TO_WINDOW)
    for request in requests:
        assert run.apply(world, request, Silent()).accepted
    run.advance_to(world, world.now_ns + NANOSECONDS, Silent())
    return world


@pytest.mark.parametrize("under_way", _UNDER_WAY)
def test_each_night_is_the_whole_night_of_a_world_that_shares_nothing(
    under_way: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    nights: list[SimulatedNight | None] = []

    def noted_night(world: World, pause: Pause) -> SimulatedNight | None:
        nights.append(patch_night.steps_of_patch_night(world, pause))
        return nights[-1]

    monkeypatch.setattr("hvgui.lab.capacity.options.steps_of_patch_night", noted_night)
    world = _world(_UNDER_WAY[under_way])
    before = saved_world.snapshot(world)
    options = capacity_options(world, _QUESTION)
    assert saved_world.snapshot(world) == before
    assert len(options) == len(nights) > 2

    for option, night in zip(options, nights, strict=True):
        plain = _world(_UNDER_WAY[under_way])
        assert apply_stages(plain, option.stages) == ""
        expected = patch_night.patch_night(plain, lambda _: None).night
        assert night.stopped == expected.stopped
        assert option.night_seconds == (None if expected.stopped else expected.seconds)
        assert [node.steps for node in night.nodes] == [node.steps for node in expected.nodes]


def _options_of_window(world: World, question: CapacityQuestion) -> list[CapacityOption]:
    """Return the options as a worker of the window does, which gets the saved state anew for each."""
    rows = worker_calls.options(saved_world.snapshot(world), lambda _: None, question=question, wishes=())
    finish = partial(worker_calls.finished_option, on_progress=lambda _: None, question=question)
    return [finish(saved_world.snapshot(world), row=row) for row in rows]


@pytest.mark.parametrize("options_of", [capacity_options, _options_of_window])
def test_options_share_the_demands_of_their_day(
    options_of: Callable[[World, CapacityQuestion], Sequence[CapacityOption]], monkeypatch: pytest.MonkeyPatch
) -> None:
    memory_seconds: list[int] = []

    def counted_demands(curves: Curves, ticks: range, seed: int) -> Column:
        if curves.use is Use.MEMORY:
            memory_seconds.append(len(ticks))
        return demand_in(curves, ticks, seed)

    monkeypatch.setattr(demand_blocks, "recent_demands", counted_demands)
    patch_night.steps_of_patch_night(_world(), lambda: None)
    for_one_night = sum(memory_seconds)
    memory_seconds.clear()
    options = tuple(options_of(_world(), _QUESTION))
    assert len(options) > 2
    assert for_one_night <= sum(memory_seconds) < 2 * for_one_night
    assert options == capacity_options(_world(), _QUESTION)


def test_options_try_no_failures_during_their_nights(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(patch_night, "RestartWatch")
    assert all(option.night_seconds for option in capacity_options(_world(), _QUESTION))
