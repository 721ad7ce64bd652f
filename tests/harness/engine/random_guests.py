"""Guests whose loads, memory and disks come near their limits, for comparing the engine's shortcuts with its rules."""

from functools import lru_cache
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.engine.physics.balloon import Rows
from hvgui.engine.physics.guest_load import Curves, Use
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import dynamic_guest


def _curve(random: Random, level: float) -> LoadCurve:
    kind = random.choice([CurveKind.CONSTANT, CurveKind.DAILY, CurveKind.BURSTY, CurveKind.RAMP])
    period = random.uniform(30.0, 200.0) if kind is CurveKind.BURSTY else random.uniform(600.0, 3_000.0)
    noise = random.choice([0.0, 0.03, 0.2])
    return LoadCurve(kind, level, level * random.uniform(0.1, 0.9), period, random.uniform(0.0, 900.0), 0.3, noise)


def random_load(random: Random, cpu: float) -> Load:
    growth = _curve(random, random.choice([0.0, 2e5, 1e6]))
    return Load(_curve(random, cpu), _curve(random, 0.8), _curve(random, 20.0), disk_growth_bytes_per_second=growth)


def random_vm(random: Random, number: int, cpu: float) -> VirtualMachine:
    vm = guest(number, number % 3, 1)
    memory = dynamic_guest(number).memory if random.random() < 0.7 else vm.memory
    disks = tuple(replace(disk, file_bytes=disk.size_bytes - random.choice([GIB, 9 * GIB])) for disk in vm.disks)
    return replace(vm, vcpus=4, memory=memory, disks=disks, load=random_load(random, cpu))


_curves = lru_cache(maxsize=16)(Curves)


def equal_curves_once(use: Use, curves: list[LoadCurve], usual: list[float] | None, vms: Rows | None) -> Curves:
    """Mock `Curves`. A world without shortcuts still reads all loads each second, but in half the time."""
    return _curves(use, tuple(curves), usual and tuple(usual)) if vms is None else Curves(use, curves, usual, vms)
