"""Different seeds give independent runs, and labs from before 0.4 keep their future."""

from itertools import combinations

import msgspec
import numpy as np
import pytest

from hvgui import Lab
from hvgui.cluster.records.settings import FaultKind
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.physics.randomness import RandomStream, key_of_seed, uniform_at
from hvgui.engine.saving import saved_world
from hvgui.engine.state.guests import Use
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.nodes.random_failures import StartChaos

SEEDS = range(6)
GAPS_OF_0_3 = [931_405_695_671, 188_083_205_494]
"""What `failure_times` begins with in release 0.3."""


@pytest.fixture(scope="module")
def world() -> World:
    return Lab.new(nodes=3, vms=6, seed=7).world


def failure_times(world: World, chaos_seed: int = 0) -> list[int]:
    """Return the nanoseconds between the random failures of an hour."""
    world, told = world.fork(), Recorder()
    run.apply(world, StartChaos(10.0, (FaultKind.LINK,), chaos_seed, 1.0), told)
    run.advance_to(world, world.now_ns + 3600 * NANOSECONDS, told)
    gaps: list[int] = np.diff([event.time_ns for event in told.events if event.code == "chaos"]).tolist()
    assert gaps
    return gaps


def as_saved_by_0_3(world: World) -> World:
    saved = msgspec.msgpack.decode(saved_world.snapshot(world))
    del saved["mixes_seeds"]
    return saved_world.restore(msgspec.msgpack.encode(saved))


def test_no_object_repeats_another_object_of_a_neighboring_seed(world: World) -> None:
    objects, index = np.arange(500), np.zeros(500, dtype=np.int64)
    keys = [world.fork(seed).random_key for seed in range(40)]
    drawn = np.concatenate([uniform_at(key, RandomStream.CPU_BURST, objects, index) for key in keys])
    assert len(np.unique(drawn)) == len(drawn)


@pytest.mark.slow
def test_loads_of_neighboring_seeds_are_uncorrelated() -> None:
    world, minutes = Lab.new(nodes=4, vms=40).world, range(60, 12 * 3600, 60)
    forks = [world.fork(seed) for seed in range(20)]
    loads = np.array([fork.guests.wanted_in(Use.CPU, minutes, fork.cluster, fork.random_key) for fork in forks])
    luck = loads - loads.mean(axis=0)
    assert abs(np.corrcoef(luck[:-1, :, 1:].ravel(), luck[1:, :, :-1].ravel())[0, 1]) < 0.05


@pytest.mark.slow
def test_random_failures_of_different_seeds_have_nothing_in_common(world: World) -> None:
    by_lab_seed = [failure_times(world.fork(seed)) for seed in SEEDS]
    by_own_seed = [failure_times(world, seed) for seed in SEEDS]
    assert all(set(first).isdisjoint(second) for first, second in combinations(by_lab_seed + by_own_seed, 2))


def test_random_failures_with_their_own_seed_are_the_same_in_every_lab(world: World) -> None:
    assert failure_times(world.fork(2), chaos_seed=5) == failure_times(world.fork(3), chaos_seed=5)


def test_default_seed_is_its_own_key() -> None:
    assert key_of_seed(1) == 1


def test_old_lab_keeps_its_random_values_until_it_gets_another_seed(world: World) -> None:
    old = saved_world.restore(saved_world.snapshot(as_saved_by_0_3(world))).fork(7)
    assert old.random_key == 7
    assert failure_times(old)[:2] == GAPS_OF_0_3
    assert old.fork(8).random_key == world.fork(8).random_key != 8


def test_fork_with_another_seed_uses_nothing_that_was_calculated_ahead() -> None:
    lab = Lab.sample("todays-business")
    lab.run(seconds=95)
    forks = [lab.world.fork(2), saved_world.restore(saved_world.snapshot(lab.world)).fork(2)]
    for fork in forks:
        run.advance_to(fork, 400 * NANOSECONDS, Recorder())
    assert saved_world.snapshot(forks[0]) == saved_world.snapshot(forks[1])
