"""The engine jumps over quiet seconds. That changes no result, and it keeps a quiet day cheap."""

import sys
from collections import Counter
from collections.abc import Callable
from functools import cache
from random import Random
from types import FrameType

import numpy as np
import pytest
from msgspec.structs import astuple

from hvgui import Lab
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.drawn_labs import POOL_SEEDS, SECONDS, SEEDS, drawn_lab
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import dynamic_guest, memory_record


class Watcher(Recorder):
    """Reads performance data, as a window does."""

    def __init__(self, every_seconds: int) -> None:
        super().__init__()
        self.every_seconds = every_seconds
        self.seconds: list[int] = []

    def tick(self, world: World) -> None:
        self.seconds.append(world.now_ns // NANOSECONDS)
        if self.every_seconds and self.seconds[-1] % 97 == 0:
            metrics_sample(world)


def _lived(
    seed: int, sink: Watcher, step_ns: Callable[[], int] | None = None, *, shortcuts: bool = True
) -> tuple[object, ...]:
    record, script = drawn_lab(seed)
    world, states = new_world(record, seed, shortcuts=shortcuts), []
    for moment, request in (*script, (SECONDS * NANOSECONDS, None)):
        while step_ns is not None and (until_ns := world.now_ns + step_ns()) < moment:
            advance_to(world, until_ns, sink)
            world = restore(snapshot(world)) if until_ns % 7 == 0 else world.fork() if until_ns % 7 == 1 else world
        advance_to(world, moment, sink)
        states.append(snapshot(world))
        if request is not None:
            apply(world, request, sink)
    return sink.events, sink.tasks, world.cluster.record(), states


@cache
def _unwatched(seed: int) -> tuple[Watcher, tuple[object, ...]]:
    sink = Watcher(0)
    return sink, _lived(seed, sink)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*SEEDS, *POOL_SEEDS])
def test_result_is_independent_of_shortcuts_step_size_and_watchers(seed: int) -> None:
    each, some, random = Watcher(0), Watcher(97), Random(seed)
    expected = _lived(seed, each, shortcuts=False)
    assert each.seconds == list(range(1, SECONDS + 1))
    none, lived = _unwatched(seed)
    assert lived == expected
    assert len(none.seconds) < SECONDS
    assert _lived(seed, some, lambda: round(NANOSECONDS * random.choice([0.4, 9, 400]) * random.random())) == expected
    assert set(range(97, SECONDS, 97)) <= set(some.seconds)


@pytest.mark.slow
def test_generated_clusters_reach_every_kind_of_threshold() -> None:
    wanted = {"tip-raised", "tip-withdrawn", "storage-low", "paused-critical", "power-off", "power-on"}
    assert wanted | {"protected-network-lost"} <= {event.code for seed in SEEDS for event in _unwatched(seed)[0].events}


@pytest.mark.slow
@pytest.mark.parametrize("seed", POOL_SEEDS)
def test_generated_pools_are_repaired(seed: int) -> None:
    sink, _ = _unwatched(seed)
    assert {"pool-volume-degraded", "repair-began", "repair-ended"} <= {event.code for event in sink.events}


def test_callers_without_an_interval_see_every_second() -> None:
    class Counting(Recorder):
        seconds = 0

        def tick(self, _: World) -> None:
            self.seconds += 1

    world, sink = new_world(memory_record([guest()])), Counting()
    advance_to(world, 100 * NANOSECONDS, sink)
    assert sink.seconds == 100
    assert not advance_to(world, 900 * NANOSECONDS, Recorder(), lambda: world.now_ns >= 133 * NANOSECONDS)
    assert world.now_ns == 133 * NANOSECONDS


def test_start_that_waits_for_memory_goes_on_when_the_last_dynamic_vm_is_turned_off() -> None:
    def events(*, shortcuts: bool) -> list[Event]:
        vms = (dynamic_guest(0, 3000), dynamic_guest(1, 100, state=VmState.OFF, startup_mib=2048))
        world, sink = new_world(memory_record(vms, gigabytes=4), shortcuts=shortcuts), Recorder()
        advance_to(world, 60 * NANOSECONDS, sink)
        assert apply(world, StartVm(VmId(1)), sink).accepted
        assert world.waiting_for_memory
        assert apply(world, TurnOffVm(VmId(0)), sink).accepted
        advance_to(world, 200 * NANOSECONDS, sink)
        assert world.cluster.vms[VmId(1)].is_running
        return sink.events

    assert events(shortcuts=True) == events(shortcuts=False)


def _values(lab: Lab) -> list[object]:
    samples = lab.figures._samples
    return [one.tobytes() if isinstance(one, np.ndarray) else one for sample in samples for one in astuple(sample)]


@pytest.mark.slow
@pytest.mark.parametrize("most_values", [4_000_000, 3_000])
def test_deferred_metrics_equal_immediate_ones(most_values: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.simulation.figures.MAX_VALUES", most_values)
    found = []
    for steps in (1, 8):
        lab = Lab.sample("article-lab")
        for seconds in (400.0, 24.0, 320.0):
            for _ in range(steps):
                lab.run(seconds=seconds / steps)
            lab.ask(SetLoad(VmId(1), Load(cpu=LoadCurve(level=seconds / 1_000))))
        found += [_values(lab.fork()), _values(lab), _values(lab)]
    assert found[0]
    assert all(one == found[0] for one in found)


@pytest.mark.slow(but=["small-business-6-6000"])
@pytest.mark.parametrize(
    ("name", "hours", "most_calls"),
    [
        ("article-lab", 6, 25_000),
        ("small-business", 6, 6_000),
        ("todays-business", 6, 9_000),
        ("r2-maximum", 1, 250_000),
    ],
)
def test_idle_hours_need_few_calls(name: str, hours: int, most_calls: int) -> None:
    """Calls of Python and numpy per hour are counted, not seconds. The limits are about twice today's numbers."""
    lab, calls = Lab.sample(name), Counter[str]()
    lab.run(minutes=10)

    def count(_frame: FrameType, event: str, _argument: object) -> None:
        calls[event] += 1

    before = sys.getprofile()
    sys.setprofile(count)
    try:
        lab.run(hours=hours)
    finally:
        sys.setprofile(before)
    assert (calls["call"] + calls["c_call"]) / hours <= most_calls
