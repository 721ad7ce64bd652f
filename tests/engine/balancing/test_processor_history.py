"""The five-minute average of the cluster's balancer is that of the loads which the nodes really had."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import EVERY_SECONDS
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import narrowed, new_world
from hvgui.engine.procedures.balancing.auto_balancer import judged_shares
from hvgui.engine.procedures.balancing.node_loads import present_shares
from hvgui.engine.procedures.balancing.processor_history import SAMPLE_SECONDS, SAMPLES
from hvgui.engine.saving import saved_world
from hvgui.engine.state.earlier_loads import KEPT_SECONDS, EarlierLoad
from hvgui.engine.state.world import Recorder
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.engine_world import NODE1, NODE2, guest, lab_record

VM = VmId(1)
USUAL = LoadCurve(CurveKind.BURSTY, level=0.2, swing=0.2, period_seconds=45.0, burst_share=0.5, noise=0.1)
BUSY = Load(cpu=LoadCurve(level=1.0))
CHANGES = {
    "load": [SetLoad(VM, BUSY)],
    "three loads": [SetLoad(VM, BUSY), SetLoad(VM, Load(cpu=LoadCurve(level=0.5))), SetLoad(VmId(0), BUSY)],
    "live migration": [LiveMigrate(VM, NODE2)],
    "quick migration": [QuickMigrate(VM, NODE2), SetLoad(VM, BUSY)],
    "move": [MoveVm(VM, NODE2)],
    "restart": [TurnOffVm(VM), StartVm(VM)],
    "deletion": [TurnOffVm(VmId(3)), DeleteVm(VmId(3))],
    "crash": [CrashNode(NODE1)],
}


def _world(*, shortcuts=True):
    vms = [replace(guest(number, owner=0, gigabytes=1, cpu=USUAL), vcpus=4) for number in range(4)]
    return new_world(lab_record(*vms, nodes=3, profile=PROFILES["2022"]), seed=1, shortcuts=shortcuts)


def _advance(world, seconds):
    sink = Recorder()
    run.advance_to(world, seconds * NANOSECONDS, sink)
    return [event.code for event in sink.events]


def _apply(world, *requests):
    for request in requests:
        assert run.apply(world, request, Recorder()).accepted


def _overload(world):
    _apply(world, *(SetLoad(vm, BUSY) for vm in world.cluster.vms))


@pytest.mark.slow(but=["load"])
@pytest.mark.parametrize("change", CHANGES)
def test_average_is_that_of_the_loads_that_were_measured(change):
    world = _world()
    waiting = list(CHANGES[change])
    measured = [present_shares(world)[0][0]] * SAMPLES
    for second in range(SAMPLE_SECONDS, 720, SAMPLE_SECONDS):
        _advance(world, second)
        measured.append(present_shares(world)[0][0])
        if waiting and second % 90 == 0:
            _apply(world, waiting.pop(0))
        _advance(world, second + 1)
        up = [node.id for node in world.cluster.up_nodes]
        judged, _ = judged_shares(world, second + 1)
        assert judged[0, up] == pytest.approx(np.mean(measured[-SAMPLES:], axis=0)[up]), second
    assert not waiting


@pytest.mark.parametrize(("lasted_seconds", "moves"), [(10, False), (300, True)])
def test_only_an_overload_that_has_lasted_moves_a_vm(lasted_seconds, moves):
    world = _world()
    _advance(world, EVERY_SECONDS - lasted_seconds)
    _overload(world)
    assert ("vm-balanced" in _advance(world, EVERY_SECONDS)) is moves


def test_node_whose_overload_has_left_keeps_its_other_vms():
    world = _world()
    _overload(world)
    _advance(world, EVERY_SECONDS - 50)
    _apply(world, LiveMigrate(VM, NODE2))
    codes = _advance(world, EVERY_SECONDS)
    shares, limits = judged_shares(world, EVERY_SECONDS)
    assert shares[0, NODE1] > limits[0]
    assert "vm-balanced" not in codes


@pytest.mark.slow
def test_history_is_the_same_without_shortcuts_and_after_loading():
    worlds = [_world(), _world(shortcuts=False)]
    for world in worlds:
        _advance(world, EVERY_SECONDS - 280)
        _overload(world)
        _apply(world, TurnOffVm(VM), StartVm(VM))
        _advance(world, EVERY_SECONDS - 100)
    worlds.append(saved_world.restore(saved_world.snapshot(worlds[0])))
    assert len({judged_shares(world, world.guests.tick)[0].tobytes() for world in worlds}) == 1
    for world in worlds:
        assert "vm-balanced" in _advance(world, EVERY_SECONDS + 60)
    assert len({saved_world.snapshot(world) for world in worlds}) == 1


def test_changes_are_forgotten_and_damaged_ones_refused():
    world = _world()
    _apply(world, SetLoad(VmId(3), BUSY))
    assert not saved_world.restore(saved_world.snapshot(narrowed(world, {VM}))).earlier_loads
    _advance(world, KEPT_SECONDS + EVERY_SECONDS)
    assert not world.earlier_loads
    world.earlier_loads[VmId(99)] = (EarlierLoad(0, NODE1, 1),)
    with pytest.raises(ValueError, match="earlier load"):
        saved_world.restore(saved_world.snapshot(world))
