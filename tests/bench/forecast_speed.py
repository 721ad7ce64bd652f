"""What the forecast of a live migration costs beside a bare run of it: `python tests/bench/forecast_speed.py`.

FILE01 of the medium business migrates at 100 Mbit/s and at 2.5 Gbit/s. A bare run restores the same saved state, and
migrates the VM second by second, without graphs or verdicts. A trial also jumps over quiet seconds.
All are the lowest processor times of several runs, as a worker has them.
The aim is that a slider's forecast costs at most 1.5 times a bare run.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.values.units import NANOSECONDS, format_link_speed
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Unwatched, World
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.exchange.building.samples import sample
from hvgui.gui.graphs.migration_scene import metrics_of
from hvgui.lab.forecasts.migration_experiment import MigrationRoute, find_route, requests_to_set
from hvgui.lab.forecasts.migration_trials import forecast_experiment, try_conditions
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.bench.measuring import say, sized

_SPEEDS = sized((0.1 * GIGABIT, 2.5 * GIGABIT), (2.5 * GIGABIT,))
_RUNS = sized(7, 1)
_DAY_NS = 86_400 * NANOSECONDS


def _lowest_ms(works: Sequence[Callable[[], object]]) -> list[float]:
    """The works take turns, so that a slow moment of the computer doesn't hit only one of them."""
    times: list[list[float]] = [[] for _ in works]
    for _ in range(_RUNS):
        for work, own_times in zip(works, times, strict=True):
            began = time.process_time()
            work()
            own_times.append(time.process_time() - began)
    return [1000 * min(own_times) for own_times in times]


def _run_bare(world: World, migration: LiveMigrate) -> None:
    recorder = Recorder()
    run.apply(world, migration, recorder)
    run.advance_to(world, _DAY_NS, recorder, lambda: bool(recorder.tasks))


def _measure(world: World, route: MigrationRoute, bytes_per_second: float) -> None:
    conditions = replace(route.real, link_bytes_per_second=bytes_per_second)
    migration = route.migration
    changed = world.fork()
    for request in requests_to_set(world.cluster, route, conditions):
        run.apply(changed, request, Unwatched())
    real_state = saved_world.snapshot(world)
    changed_state = saved_world.snapshot(changed)
    metrics = metrics_of(migration.vm, route.source)
    question = PreviewQuestion((migration,), metrics, (), 0.0, 30.0, migrating=migration.vm, assesses=True)
    works = {
        "a slider's forecast": lambda: forecast_experiment(saved_world.restore(real_state), route, conditions),
        "a trial for a track": lambda: try_conditions(saved_world.restore(real_state), route, [conditions]),
        "the form's forecast": lambda: preview(saved_world.restore(changed_state), question),
    }
    bare_ms, *works_ms = _lowest_ms([lambda: _run_bare(saved_world.restore(changed_state), migration), *works.values()])
    say(f"At {format_link_speed(bytes_per_second)}, a bare run takes {bare_ms:.0f} ms")
    for name, work_ms in zip(works, works_ms, strict=True):
        say(f"  {name}: {work_ms:.0f} ms, {work_ms / max(bare_ms, 0.1):.1f} times as long")


def main() -> None:
    """Measure both speeds."""
    world = new_world(sample(newest_edition("todays-business")), 1)
    run.advance_to(world, 5 * NANOSECONDS, Unwatched())
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == "FILE01")
    route = find_route(world.cluster, LiveMigrate(vm.id, max(world.cluster.nodes)))
    assert route is not None
    for bytes_per_second in _SPEEDS:
        _measure(world, route, bytes_per_second)


if __name__ == "__main__":
    main()
