"""A world with shortcuts equals one without, bit for bit, and its caches notice every change by themselves."""

from random import Random

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.shortcuts.fast_world import FastWorld
from hvgui.engine.state.record_updates import keep_vm
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.engine.storage.io import layout_of
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.chaos_run import HOUR, run, state_and_figures
from tests.harness.engine.random_guests import random_load
from tests.harness.request_cases.every_request import ONE_OF_EACH


def _after(world: World, seconds: float) -> bytes:
    advance_to(world, world.now_ns + round(seconds * NANOSECONDS), Silent())
    return state_and_figures(world)


@pytest.mark.slow
@pytest.mark.parametrize("number", [2, 3, 130])
def test_chaos_run_is_the_same_without_shortcuts(number: int) -> None:
    """`tests/bench/searches/chaos_runs.py --compare` does this for many runs. In run 130, a volume fills up."""
    course = replace(HOUR, hours=0.4)
    fast, plain = (run(number, course, has_pool=number == 3, shortcuts=shortcuts) for shortcuts in (True, False))
    assert fast.fingerprint == plain.fingerprint != ""


@pytest.mark.slow
def test_no_request_leaves_a_stale_cache() -> None:
    random = Random(1)
    record = small_record(tuple(replace(small_vm(vm, vm % 2), load=random_load(random, 0.5)) for vm in range(3)))
    worlds = [new_world(record, 5, shortcuts=shortcuts) for shortcuts in (True, False)]
    for world in worlds:
        _after(world, 2.5)
        layout_of(world)
    accepted = 0
    for request in ONE_OF_EACH:
        fast, plain = (world.fork() for world in worlds)
        if apply(fast, request, Silent()).accepted:
            assert apply(plain, request, Silent()).accepted
            assert [_after(fast, 0), _after(fast, 3)] == [_after(plain, 0), _after(plain, 3)], request
            accepted += 1
    assert accepted > 50


@pytest.mark.parametrize("seed", [1, 2])
def test_copy_with_another_seed_uses_nothing_that_was_calculated_for_the_first(seed: int) -> None:
    record, states = Lab.sample(("article-lab", "small-business")[seed - 1]).world.cluster.record(), []
    for shortcuts in (True, False):
        world = new_world(record, 1, shortcuts=shortcuts)
        for _ in range(5):
            # A reader of every second has the demands calculated ahead.
            advance_to(world, world.now_ns + NANOSECONDS, Silent())
            metrics_sample(world)
        fork = world.fork(seed=7)
        states.append([_after(fork, seconds) for seconds in (0, 1, 70)])
    assert states[0] == states[1]


def test_copy_keeps_its_settings_and_addresses_when_the_original_changes() -> None:
    record = Lab.sample("small-business").world.cluster.record()
    world, plain, vm = new_world(record), new_world(record, shortcuts=False), record.vms[0]
    copy, mac = world.fork(), vm.adapters[0].mac.upper()
    memory = replace(vm.memory, settings=replace(vm.memory.settings, weight=77))
    keep_vm(world, replace(vm, vcpus=vm.vcpus + 1, memory=memory, adapters=()))
    assert (world.guests.vcpus[vm.id], world.memory.weight[vm.id]) == (vm.vcpus + 1, 77)
    for table, expected in ((copy.guests, plain.guests), (copy.memory, plain.memory)):
        for name in table.EMPTY_ROW:
            assert getattr(table, name).tolist() == getattr(expected, name).tolist(), name
    assert list(copy.cluster.unused_macs([mac])) == []
    assert list(world.cluster.unused_macs([mac])) == [mac]


def test_world_without_shortcuts_stays_without_them() -> None:
    world, seconds = new_world(small_record(), shortcuts=False), []
    sink = Recorder()
    sink.every_seconds, sink.tick = 0, lambda world: seconds.append(world.guests.tick)
    advance_to(world.fork(), 30 * NANOSECONDS, sink)
    assert seconds == list(range(1, 31))
    assert not isinstance(restore(snapshot(world), shortcuts=False), FastWorld)
    assert isinstance(restore(snapshot(world)), FastWorld)


def test_cached_arrays_are_read_only() -> None:
    world = new_world(small_record())
    demand = world.guests.wanted_now(Use.CPU, world.cluster, world.random_key)
    for cached in (demand, world.guests.usual_of(Use.DISK, world.cluster), layout_of(world).bytes_per_io):
        with pytest.raises(ValueError, match="read-only"):
            cached[0] = 1.0


def test_copies_of_a_restored_world_read_the_load_curves_only_once(monkeypatch: pytest.MonkeyPatch) -> None:
    world = restore(snapshot(new_world(small_record((small_vm(),)), 1)))
    first, second = world.fork(), world.fork()
    curves = first.guests.demands.curves(Use.DISK, first.cluster)
    of_memory = first.guests.demands.memory_curves(np.array([0]), first.cluster)
    monkeypatch.delattr("hvgui.engine.shortcuts.demand_blocks.load_curves")
    assert second.guests.demands.curves(Use.DISK, second.cluster) is curves
    assert second.guests.demands.memory_curves(np.array([0]), second.cluster) is of_memory
