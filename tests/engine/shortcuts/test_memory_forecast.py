"""Dynamic Memory that is calculated ahead or afterward equals Dynamic Memory that is calculated each second."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine import dynamic_memory
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.shortcuts import memory_forecast
from hvgui.engine.state.world import Recorder
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import assigned_mib, dynamic_guest, memory_lab, memory_record
from tests.harness.engine.random_guests import random_vm

CURVES = (
    LoadCurve(level=0.9, noise=0.02),
    LoadCurve(CurveKind.DAILY, level=0.9, swing=0.4, period_seconds=900.0),
    LoadCurve(CurveKind.BURSTY, level=0.5, swing=1.5, period_seconds=50.0, burst_share=0.3),
    LoadCurve(level=0.6, noise=0.3),
    LoadCurve(CurveKind.RECORDED, recorded=(1.0, 1.02, 1.02, 0.0, 1.5), period_seconds=40.0),
    LoadCurve(level=0.7),
)


@pytest.mark.slow
@pytest.mark.parametrize(("gigabytes", "least_seconds_ahead"), [(12, 1400), (5, 1), (4, 0)])
def test_fluctuating_demand_changes_memory_in_the_same_seconds(
    gigabytes: int, least_seconds_ahead: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With enough memory, and on nodes that are short of it."""
    vms = (dynamic_guest(number, owner=number % 2) for number in range(len(CURVES)))
    restless = (replace(vm, load=replace(vm.load, memory=curve)) for vm, curve in zip(vms, CURVES, strict=True))
    record = memory_record(tuple(restless), gigabytes)

    def lived(*, shortcuts: bool) -> list[object]:
        world, sink, states = new_world(record, 1, shortcuts=shortcuts), Recorder(), []
        for moment in range(150, 1501, 150):
            advance_to(world, moment * NANOSECONDS, sink)
            states.append(snapshot(world))
        return [sink.events, states]

    plain, alone, balance = lived(shortcuts=False), [], dynamic_memory.balance
    monkeypatch.setattr(dynamic_memory, "balance", lambda *values: alone.append(balance(*values)))
    assert lived(shortcuts=True) == plain
    assert 1500 - len(alone) >= least_seconds_ahead


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "gigabytes"), [(0, 30), (1, 12), (2, 9), (3, 7), (4, 6), (5, 8)])
def test_precomputed_memory_follows_migrations(seed: int, gigabytes: int) -> None:
    def lived(*, shortcuts: bool) -> list[object]:
        random, sink = Random(seed), Recorder()
        record = memory_record([random_vm(random, number, 0.3) for number in range(9)], gigabytes, 3)
        world, states = new_world(record, seed, shortcuts=shortcuts), []
        for _ in range(25):
            advance_to(world, world.now_ns + random.randrange(40 * NANOSECONDS), sink)
            apply(world, LiveMigrate(VmId(random.randrange(9)), random.choice(list(world.cluster.nodes))), sink)
            states.append(snapshot(world))
        assert sink.tasks
        return [sink.events, states]

    assert lived(shortcuts=True) == lived(shortcuts=False)


def _modest_guest(number: int) -> VirtualMachine:
    """Return a guest whose demand varies, but never needs more than its minimum."""
    demand = LoadCurve(CurveKind.DAILY, 0.5, 0.2, 900.0, noise=0.1 * (number % 2))
    return replace(dynamic_guest(number, minimum_mib=1024, owner=number % 3), load=Load(memory=demand))


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "vms"), [(0, 1), (1, 2), (2, 5), (3, 30)])
def test_postponed_averages_of_memory_equal_immediate_ones(seed: int, vms: int) -> None:
    def lived(*, shortcuts: bool) -> tuple[list[object], int]:
        random, sink, rests = Random(seed), Recorder(), 0
        world, states = (
            new_world(memory_record([_modest_guest(one) for one in range(vms)], 30, 3), seed, shortcuts=shortcuts),
            list[object](),
        )
        for step in range(40):
            advance_to(world, world.now_ns + random.randrange(40 * NANOSECONDS), sink)
            rests += shortcuts and world.memory.rest is not None
            states.append(world.memory.targets(world.guests.assigned_bytes).tolist())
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

    postponed, rests = lived(shortcuts=True)
    assert lived(shortcuts=False) == (postponed, 0)
    assert rests >= 10


def test_demands_of_guests_at_their_minimum_are_only_calculated_for_a_reader(monkeypatch: pytest.MonkeyPatch) -> None:
    seconds, averaged = [], memory_forecast.averaged
    monkeypatch.setattr(
        memory_forecast, "averaged", lambda *values: seconds.append(len(values[1])) or averaged(*values)
    )
    world = new_world(memory_record([_modest_guest(one) for one in range(4)], 30, 3))
    advance_to(world, 3_000 * NANOSECONDS, Recorder())
    metrics_sample(world)
    assert sum(seconds) <= 1
    monkeypatch.setattr("hvgui.engine.shortcuts.demand_blocks._MAX_VALUES", 4 * 500)
    metrics_sample(world)
    assert sum(seconds) >= 2_000, "a watched lab with many VMs must not leave all the work to its next save"


@pytest.mark.parametrize("remembered_seconds", [1024, 100])
def test_averages_after_a_long_rest_only_need_its_end(remembered_seconds: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """After 100 seconds the beginning still matters, which has to be noticed."""
    seconds, averaged = [], memory_forecast.averaged
    monkeypatch.setattr(
        memory_forecast, "averaged", lambda *values: seconds.append(len(values[1])) or averaged(*values)
    )
    world = new_world(memory_record([_modest_guest(one) for one in range(8)], 30, 3))
    changes = [(500, TurnOffVm(VmId(1))), (600, TurnOffVm(VmId(3))), (2_000, StartVm(VmId(1)))]
    for second, request in [*changes, (9_000 - remembered_seconds, TurnOffVm(VmId(5)))]:
        advance_to(world, second * NANOSECONDS, Recorder())
        assert apply(world, request, Recorder()).accepted
    advance_to(world, 9_000 * NANOSECONDS, Recorder())
    seconds.clear()
    monkeypatch.setattr("hvgui.engine.shortcuts.memory_forecast._REMEMBERED_SECONDS", remembered_seconds)
    quick = snapshot(world.fork())
    assert (sum(seconds) == 2 * remembered_seconds) is (remembered_seconds == 1024)
    monkeypatch.setattr("hvgui.engine.shortcuts.memory_forecast._REMEMBERED_SECONDS", 10**9)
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


def test_small_lasting_rise_in_demand_is_met() -> None:
    """The change is below the threshold for a fluctuating demand, but this demand is steady."""
    vm = dynamic_guest()
    steps = LoadCurve(CurveKind.RECORDED, recorded=(1.0,) * 4 + (1.02,) * 9, period_seconds=10.0)
    lab = memory_lab(replace(vm, load=replace(vm.load, memory=steps)))
    lab.run(39)
    assert assigned_mib(lab) == 1229
    lab.run(11)
    assert assigned_mib(lab) == 1254


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "gigabytes"), [(0, 30), (1, 9), (2, 7), (3, 6)])
def test_drains_with_restless_memory_are_the_same_when_seconds_are_skipped(seed: int, gigabytes: int) -> None:
    """The smaller nodes only have room for a VM once others have released memory."""

    def lived(*, shortcuts: bool) -> list[object]:
        vms = (dynamic_guest(number, owner=number % 3) for number in range(9))
        restless = [replace(vm, load=replace(vm.load, memory=CURVES[(vm.id + seed) % len(CURVES)])) for vm in vms]
        world = new_world(memory_record(restless, gigabytes, 3), seed, shortcuts=shortcuts)
        sink, states = Recorder(), []
        advance_to(world, 100 * NANOSECONDS, sink)
        assert apply(world, PatchNodes(restarts=False, install_seconds=100.0), sink).accepted
        for moment in range(130, 1001, 67):
            advance_to(world, moment * NANOSECONDS, sink)
            states.append(snapshot(world))
        assert sink.tasks
        return [sink.events, states]

    assert lived(shortcuts=True) == lived(shortcuts=False)


def test_migration_of_a_restless_vm_keeps_the_forecast_of_the_others() -> None:
    vms = [replace(dynamic_guest(number), load=Load(memory=CURVES[2])) for number in range(3)]
    world, sink = new_world(memory_record(vms, 30, 2), 1), Recorder()
    advance_to(world, 400 * NANOSECONDS, sink)
    forecast = world.memory.forecast
    assert forecast is not None and 0 in forecast.restless
    assert apply(world, LiveMigrate(VmId(0), list(world.cluster.nodes)[1]), sink).accepted
    advance_to(world, 600 * NANOSECONDS, sink)
    assert sink.tasks
    assert world.memory.forecast is forecast


@pytest.mark.parametrize(("gigabytes", "awaits_room"), [((1, 1, 1, 1), False), ((1, 28), True)])
def test_drain_only_awaits_memory_while_it_has_a_slot(gigabytes: tuple[int, ...], awaits_room: bool) -> None:
    """The large VM fits nowhere, so the second slot stays free. Small ones only wait for their turn."""
    leaving = [guest(number, 0, size) for number, size in enumerate(gigabytes)]
    record = memory_record([*leaving, guest(len(leaving), 1, 8)], 32, 2)
    world = new_world(replace(record, migration=MigrationSettings(simultaneous=2)), 1)
    assert not world.awaits_room
    assert apply(world, DrainNode(record.nodes[0].id), Recorder()).accepted
    assert world.drains and world.procedures
    assert world.awaits_room is awaits_room
