"""Dynamic memory is calculated ahead, and that must not change any result."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from chaos_labs import chaos_record
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import dynamic_memory
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.nodes.random_failures import StartChaos
from memory_labs import assigned_mib, dynamic_guest, memory_lab, memory_record

CURVES = (
    LoadCurve(level=0.9, noise=0.02),
    LoadCurve(CurveKind.DAILY, level=0.9, swing=0.4, period_seconds=900.0),
    LoadCurve(CurveKind.BURSTY, level=0.5, swing=1.5, period_seconds=50.0, burst_share=0.3),
    LoadCurve(level=0.6, noise=0.3),
    LoadCurve(CurveKind.RECORDED, recorded=(1.0, 1.02, 1.02, 0.0, 1.5), period_seconds=40.0),
    LoadCurve(level=0.7),
)


def _lived(record: ClusterRecord, seed: int, seconds: int, chaos: bool) -> tuple[list[bytes], list[Event]]:
    world, sink, found = new_world(record, seed), Recorder(), []
    if chaos:
        apply(world, StartChaos(30.0, chaos_seed=seed), sink)
    for moment in range(seconds // 10, seconds + 1, seconds // 10):
        advance_to(world, moment * NANOSECONDS, sink)
        found.append(snapshot(world))
    return found, sink.events


def _same_without(monkeypatch: pytest.MonkeyPatch, record: ClusterRecord, seed: int, seconds: int, chaos: bool) -> int:
    """Return how many seconds were calculated ahead, and check that the result is the same without."""
    alone, calculate = [], dynamic_memory._hear_and_move
    monkeypatch.setattr(dynamic_memory, "_hear_and_move", lambda *values: alone.append(calculate(*values)))
    quick, few = _lived(record, seed, seconds, chaos), len(alone)
    monkeypatch.setattr(dynamic_memory, "_outlook", lambda *_: None)
    monkeypatch.setattr(dynamic_memory, "_rest", lambda *_: None)
    assert _lived(record, seed, seconds, chaos) == quick
    return len(alone) - 2 * few


@pytest.mark.parametrize("seed", range(3))
def test_hour_of_faults_ends_the_same_when_every_second_is_computed(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    assert _same_without(monkeypatch, chaos_record(seed), seed, 3600, chaos=True) > 60


@pytest.mark.parametrize(("gigabytes", "least"), [(12, 1400), (5, 1), (4, 0)])
def test_fluctuating_demand_changes_memory_in_the_same_seconds(
    gigabytes: int, least: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With enough memory, and on nodes that are short of it."""
    vms = (dynamic_guest(number, owner=number % 2) for number in range(len(CURVES)))
    restless = (replace(vm, load=replace(vm.load, memory=curve)) for vm, curve in zip(vms, CURVES, strict=True))
    record = memory_record(tuple(restless), gigabytes)
    assert _same_without(monkeypatch, record, 1, 1500, chaos=False) >= least


def test_small_lasting_rise_in_demand_is_met() -> None:
    """The change is below the threshold for a fluctuating demand, but this demand is steady."""
    vm = dynamic_guest()
    steps = LoadCurve(CurveKind.RECORDED, recorded=(1.0,) * 4 + (1.02,) * 9, period_seconds=10.0)
    lab = memory_lab(replace(vm, load=replace(vm.load, memory=steps)))
    lab.run(39)
    assert assigned_mib(lab) == 1229
    lab.run(11)
    assert assigned_mib(lab) == 1254
