"""A node that is short of memory has its seconds skipped, and ends exactly as if each had been calculated."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.engine import dynamic_memory
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from tests.harness.answers.left_behind import dynamic_vm, lab_of, nodes_of
from tests.harness.long_form import short_or_long


def _short_cluster(dice: Random):
    """Return two nodes of 32 GB, whose six guests want up to 24 GB each, steadily or by the hour."""
    guests = "".join(dynamic_vm(f"VM{number}", "AB"[number % 2], 4, 4) for number in range(6))
    record = lab_of(nodes_of("AB", 32, dice.choice(("2012 R2", "2022"))) + guests).world.cluster.record()
    vms = tuple(replace(vm, load=replace(vm.load, memory=_demand(dice))) for vm in record.vms)
    return replace(record, vms=vms)


def _demand(dice: Random) -> LoadCurve:
    levels = tuple(dice.uniform(2, 6) for _ in range(3))
    kind = dice.choice((CurveKind.CONSTANT, CurveKind.RECORDED))
    return LoadCurve(kind, levels[0], period_seconds=400.0, recorded=levels)


def _request(dice: Random, cluster):
    vm = dice.choice(list(cluster.vms.values()))
    settings = replace(vm.memory.settings, weight=dice.randrange(1, 9_000), maximum_bytes=dice.randrange(6, 40) * GIB)
    load = replace(vm.load, memory=_demand(dice))
    requests = (TurnOffVm(vm.id), StartVm(vm.id), LiveMigrate(vm.id, 1 - vm.owner), CrashNode(1))
    return dice.choice((*requests, SetMemory(vm.id, settings), SetLoad(vm.id, load)))


class _Sampler(Recorder):
    every_seconds = 50

    def __init__(self, samples_at_once: int) -> None:
        super().__init__()
        self.samples_at_once = samples_at_once
        self.targets: list[bytes] = []

    def tick(self, world) -> None:
        if world.guests.tick % self.every_seconds == 0:
            self.take_skipped([metrics_sample(world)])

    def take_skipped(self, samples) -> None:
        self.targets += [sample.vm_memory_target_bytes.tobytes() for sample in samples]


@pytest.mark.slow
@pytest.mark.parametrize("seed", short_or_long(range(8), range(100)))
def test_short_lab_develops_as_without_shortcuts(seed: int) -> None:
    results = []
    for has_shortcuts in (True, False):
        dice = Random(seed)
        world = new_world(_short_cluster(dice), seed, shortcuts=has_shortcuts)
        sink = _Sampler(samples_at_once=10)
        for _ in range(4):
            advance_to(world, world.now_ns + nanoseconds(dice.uniform(200, 500)), sink)
            apply(world, _request(dice, world.cluster), sink)
        results.append((sink.events, sink.targets, snapshot(world)))

    assert results[0] == results[1]


def test_hour_of_a_short_node_only_calculates_the_seconds_in_which_memory_moves(monkeypatch) -> None:
    record = _short_cluster(Random(1))
    steady = tuple(replace(vm, load=replace(vm.load, memory=LoadCurve(level=5.0))) for vm in record.vms)
    world = new_world(replace(record, vms=steady), 1)
    advance_to(world, nanoseconds(600), Recorder())
    calculated = []
    monkeypatch.setattr(dynamic_memory, "balance", lambda *arguments: calculated.append(arguments))

    advance_to(world, nanoseconds(4_200), Recorder())

    assert all(vm.assigned_bytes < 20 * GIB for vm in world.cluster.vms.values())
    assert calculated == []
