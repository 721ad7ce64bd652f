"""The engine jumps over quiet seconds. That changes no result, and it keeps a quiet day cheap."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Callable
from random import Random
from types import FrameType

import numpy as np
import pytest
from msgspec.structs import astuple, replace

from engine_world import CLIENTS, NODE1, NODE2, guest
from hvgui import Lab
from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.pool import Drive
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, memory_files
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.physics import balloon
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.building.cluster_builder import with_pool
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.snapshots import TakeSnapshot
from memory_labs import dynamic_guest, memory_record

SECONDS = 2_400
SEEDS, POOL_SEEDS = range(10), (10, 11)
Script = list[tuple[int, Request]]


def _curve(random: Random, level: float) -> LoadCurve:
    kind = random.choice([CurveKind.CONSTANT, CurveKind.DAILY, CurveKind.BURSTY, CurveKind.RAMP])
    period = random.uniform(30.0, 200.0) if kind is CurveKind.BURSTY else random.uniform(600.0, 3_000.0)
    noise = random.choice([0.0, 0.03, 0.2])
    return LoadCurve(kind, level, level * random.uniform(0.1, 0.9), period, random.uniform(0.0, 900.0), 0.3, noise)


def _load(random: Random, cpu: float) -> Load:
    growth = _curve(random, random.choice([0.0, 2e5, 1e6]))
    return Load(_curve(random, cpu), _curve(random, 0.8), _curve(random, 20.0), disk_growth_bytes_per_second=growth)


def _vm(random: Random, number: int, cpu: float) -> VirtualMachine:
    vm = guest(number, number % 3, 1)
    memory = dynamic_guest(number).memory if random.random() < 0.7 else vm.memory
    disks = tuple(replace(disk, file_bytes=disk.size_bytes - random.choice([GIB, 9 * GIB])) for disk in vm.disks)
    return replace(vm, vcpus=4, memory=memory, disks=disks, load=_load(random, cpu))


def _drawn(seed: int) -> tuple[ClusterRecord, Script]:
    """A cluster whose loads, memory and free space come near their limits, and some requests."""
    random = Random(seed)
    saves_power = seed % 5 == 4
    nodes, cpu = (5, 0.1) if saves_power else (3, random.choice([0.3, 0.6]))
    gigabytes = 30 if saves_power else random.choice([5, 12, 30])
    record = memory_record([_vm(random, number, cpu) for number in range(7)], gigabytes, nodes)
    (volume,) = record.volumes
    used = 250 * GIB + sum(memory_files(record.profile, record.vms).values())
    free = random.choice([2 * GIB, used // 9 + 2 * GIB, 500 * GIB])
    record = replace(record, volumes=(replace(volume, size_bytes=used + free, used_bytes=used),))
    power = PowerSaving(saves_power, from_hour=0.0, until_hour=0.55, rest_seconds=300)
    mode = WatchMode.AUTOMATIC if saves_power else list(WatchMode)[seed % 3]
    watch = LoadWatch(
        mode, 4, window_seconds=random.choice([60, 210]), processors_limit=0.6 if saves_power else 0.35, power=power
    )
    vm = VmId(random.randrange(7))
    choices = [
        (SetLoad(vm, _load(random, 0.6)), LiveMigrate(vm, NODE2)),
        (TurnOffVm(vm), StartVm(vm)),
        (CrashNode(NODE1), PowerOnNode(NODE1)),
        (CutLink(NODE2, CLIENTS), TakeSnapshot(vm)),
    ]
    moments = sorted(random.randrange(SECONDS * NANOSECONDS) for _ in range(2))
    if seed in POOL_SEEDS:
        drives = [Drive(node.id, number) for node in record.nodes for number in range(1, 17)]
        record, moments = with_pool(record, drives), [moment // 4 for moment in moments]
        choices[3] = (FailDrive(NODE2, 1), LiveMigrate(vm, NODE2))
    return record, [(0, SetLoadWatch(watch)), *zip(moments, choices[seed % 4], strict=True)]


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


def _lived(seed: int, sink: Watcher, step_ns: Callable[[], int] | None = None) -> tuple[object, ...]:
    record, script = _drawn(seed)
    world, states = new_world(record, seed), []
    for moment, request in (*script, (SECONDS * NANOSECONDS, None)):
        while step_ns is not None and (until_ns := world.now_ns + step_ns()) < moment:
            advance_to(world, until_ns, sink)
            world = restore(snapshot(world)) if until_ns % 7 == 0 else world.fork() if until_ns % 7 == 1 else world
        advance_to(world, moment, sink)
        states.append(snapshot(world))
        if request is not None:
            apply(world, request, sink)
    return sink.events, sink.tasks, world.cluster.record(), states


@pytest.mark.parametrize("seed", [*SEEDS, *POOL_SEEDS])
def test_result_is_independent_of_step_size_and_watchers(seed: int) -> None:
    each, none, some, random = Watcher(1), Watcher(0), Watcher(97), Random(seed)
    expected = _lived(seed, each)
    assert each.seconds == list(range(1, SECONDS + 1))
    assert _lived(seed, none) == expected
    assert len(none.seconds) < SECONDS
    assert _lived(seed, some, lambda: round(NANOSECONDS * random.choice([0.4, 9, 400]) * random.random())) == expected
    assert set(range(97, SECONDS, 97)) <= set(some.seconds)


def test_generated_clusters_reach_every_kind_of_threshold() -> None:
    sink = Watcher(0)
    for seed in SEEDS:
        _lived(seed, sink)
    wanted = {"tip-raised", "tip-withdrawn", "storage-low", "paused-critical", "power-off", "power-on"}
    assert wanted | {"protected-network-lost"} <= {event.code for event in sink.events}


@pytest.mark.parametrize("seed", POOL_SEEDS)
def test_generated_pools_are_repaired(seed: int) -> None:
    sink = Watcher(0)
    _lived(seed, sink)
    assert {"pool-volume-degraded", "repair-began", "repair-ended"} <= {event.code for event in sink.events}


@pytest.mark.parametrize(("seed", "gigabytes"), [(0, 30), (1, 12), (2, 9), (3, 7), (4, 6), (5, 8)])
def test_precomputed_memory_follows_migrations(seed: int, gigabytes: int, monkeypatch: pytest.MonkeyPatch) -> None:
    def lived() -> list[object]:
        random, sink = Random(seed), Recorder()
        world, states = new_world(memory_record([_vm(random, one, 0.3) for one in range(9)], gigabytes, 3), seed), []
        for _ in range(25):
            advance_to(world, world.now_ns + random.randrange(40 * NANOSECONDS), sink)
            apply(world, LiveMigrate(VmId(random.randrange(9)), random.choice(list(world.cluster.nodes))), sink)
            states.append(snapshot(world))
        assert sink.tasks
        return [sink.events, states]

    ahead = lived()
    monkeypatch.setattr("hvgui.engine.dynamic_memory._outlook", lambda *_: None)
    assert lived() == ahead


def _modest_guest(number: int) -> VirtualMachine:
    """Return a guest whose demand varies, but never needs more than its minimum."""
    demand = LoadCurve(CurveKind.DAILY, 0.5, 0.2, 900.0, noise=0.1 * (number % 2))
    return replace(dynamic_guest(number, minimum_mib=1024, owner=number % 3), load=Load(memory=demand))


@pytest.mark.parametrize(("seed", "vms"), [(0, 1), (1, 2), (2, 5), (3, 30)])
def test_postponed_averages_of_memory_equal_immediate_ones(
    seed: int, vms: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def lived() -> tuple[list[object], int]:
        random, sink, rests = Random(seed), Recorder(), 0
        world, states = (
            new_world(memory_record([_modest_guest(one) for one in range(vms)], 30, 3), seed),
            list[object](),
        )
        for step in range(40):
            advance_to(world, world.now_ns + random.randrange(40 * NANOSECONDS), sink)
            rests += world.memory.rest is not None
            states.append(world.memory.targets(world.guests.assignment()[3]).tolist())
            if step % 7 == 6:
                states += [snapshot(world.fork()), snapshot(world.fork())]
            vm, to = VmId(random.randrange(vms)), random.choice(list(world.cluster.nodes))
            request = random.choice(
                [LiveMigrate(vm, to), QuickMigrate(vm, to), TurnOffVm(vm), StartVm(vm), StartVm(vm)]
            )
            if step in (25, 30):
                request = SetLoad(VmId(0), Load(memory=LoadCurve(level=0.95 if step == 25 else 0.3, noise=0.02)))
            apply(world, request, sink)
        return [sink.events, states, snapshot(world)], rests

    postponed, rests = lived()
    monkeypatch.setattr("hvgui.engine.dynamic_memory._rest", lambda *_: None)
    assert lived() == (postponed, 0)
    assert rests >= 10


def test_demands_of_guests_at_their_minimum_are_only_calculated_for_a_reader(monkeypatch: pytest.MonkeyPatch) -> None:
    seconds, averaged = [], balloon.averaged
    monkeypatch.setattr(balloon, "averaged", lambda *values: seconds.append(len(values[1])) or averaged(*values))
    world = new_world(memory_record([_modest_guest(one) for one in range(4)], 30, 3))
    advance_to(world, 3_000 * NANOSECONDS, Recorder())
    assert sum(seconds) <= 1
    metrics_sample(world)
    assert sum(seconds) >= 2_000, "a watched lab must not leave all the work to its next save"


@pytest.mark.parametrize("remembered_seconds", [1024, 100])
def test_averages_after_a_long_rest_only_need_its_end(remembered_seconds: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """After 100 seconds the beginning still matters, which has to be noticed."""
    seconds, averaged = [], balloon.averaged
    monkeypatch.setattr(balloon, "averaged", lambda *values: seconds.append(len(values[1])) or averaged(*values))
    world = new_world(memory_record([_modest_guest(one) for one in range(8)], 30, 3))
    changes = [(500, TurnOffVm(VmId(1))), (600, TurnOffVm(VmId(3))), (2_000, StartVm(VmId(1)))]
    for second, request in [*changes, (9_000 - remembered_seconds, TurnOffVm(VmId(5)))]:
        advance_to(world, second * NANOSECONDS, Recorder())
        assert apply(world, request, Recorder()).accepted
    advance_to(world, 9_000 * NANOSECONDS, Recorder())
    seconds.clear()
    monkeypatch.setattr("hvgui.engine.state.columns._REMEMBERED_SECONDS", remembered_seconds)
    quick = snapshot(world.fork())
    assert (sum(seconds) == 2 * remembered_seconds) is (remembered_seconds == 1024)
    monkeypatch.setattr("hvgui.engine.state.columns._REMEMBERED_SECONDS", 10**9)
    assert snapshot(world) == quick


def test_arriving_vm_uses_precomputed_free_memory() -> None:
    rising = LoadCurve(CurveKind.RAMP, 0.8, 2.0, 30.0, 200.0)
    grower = replace(dynamic_guest(0), load=Load(memory=rising))
    world = new_world(memory_record([grower, guest(1, 1, 2)], gigabytes=4))
    advance_to(world, 100 * NANOSECONDS, Recorder())
    assert apply(world, LiveMigrate(VmId(1), grower.owner), Recorder()).accepted
    advance_to(world, 300 * NANOSECONDS, Recorder())
    assert world.cluster.vms[grower.id].assigned_bytes == 2 * GIB
    assert world.cluster.free_bytes_on(grower.owner) == 0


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


def _values(lab: Lab) -> list[object]:
    samples = lab.figures._samples
    return [one.tobytes() if isinstance(one, np.ndarray) else one for sample in samples for one in astuple(sample)]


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
