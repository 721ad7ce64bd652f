"""A quick bound never rules out what its full calculation finds, and a peak includes the largest burst."""

from functools import cache
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.results.margin_limits import STORAGE_LOAD
from hvgui.cluster.rules.peak_loads import may_overload_processors, may_overload_storage, processor_load, storage_loads
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.dynamic_memory import is_starving
from hvgui.cluster.rules.vms.peak_demand import find_peak_demand, may_demand_more
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.memory import shared_memory
from hvgui.requests.checks.memory.shared_memory import may_lack_memory, peak_memory
from hvgui.requests.verdicts.margins import Margins
from tests.harness.answers.left_behind import dynamic_vm, filling_volume, lab_of, static_vm
from tests.harness.answers.tight_labs import sixteen_processors

_CASES = 150
_NODE = 0


@cache
def _three_guests() -> Cluster:
    """Return guests of 2 to 48 GB and 8 processors, on a node with 16 processors and 62 GB for them."""
    guests = "".join(dynamic_vm(f"VM{number}", "A", 4, 4) for number in range(3))
    cluster = lab_of(sixteen_processors("AB") + guests + static_vm("FIXED", "A", 64)).world.cluster
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, vcpus=8, load=replace(vm.load, cpu=LoadCurve())))
    return cluster


def _with_loads(*loads: Load) -> Cluster:
    cluster = _three_guests().fork()
    for vm, load in zip(list(cluster.vms.values()), loads, strict=False):
        cluster.put(replace(vm, load=load))
    return cluster


def _curve(dice: Random, top: float) -> LoadCurve:
    level = dice.uniform(0, top / 2)
    swing = dice.uniform(-level, top / 2)
    recorded = tuple(dice.uniform(0, top * 0.6) for _ in range(24))
    return LoadCurve(
        dice.choice(list(CurveKind)), level, swing, 3600.0, dice.uniform(0, 3600), dice.random(), recorded=recorded
    )


def _random_clusters():
    dice = Random(1)
    (san,) = _three_guests().sans.values()
    for _ in range(_CASES):
        loads = [Load(_curve(dice, 1.5), _curve(dice, 11), _curve(dice, 0.7 * san.iops)) for _ in range(3)]
        yield _with_loads(*loads)


def _assert_bound_holds(pairs) -> None:
    """Each pair has what the bound says, and what the full calculation does. Both sides have to occur."""
    pairs = list(pairs)
    assert (False, True) not in pairs
    assert min(pairs.count((False, False)), pairs.count((True, True))) >= 10


def test_bounds_on_memory(monkeypatch) -> None:
    clusters = list(_random_clusters())
    quick = [may_lack_memory(cluster, _NODE) for cluster in clusters]
    with_bounds = [peak_memory(cluster, _NODE).lacks for cluster in clusters]

    monkeypatch.setattr(shared_memory, "_most_wanted_bytes", lambda vm: 1024 * GIB)
    in_full = [peak_memory(cluster, _NODE).lacks for cluster in clusters]

    assert with_bounds == in_full
    _assert_bound_holds(zip(quick, map(bool, in_full), strict=True))


def test_bounds_on_processors() -> None:
    pairs = []
    for cluster in _random_clusters():
        load = processor_load(cluster, _NODE)
        assert load.is_beyond is load.scale.is_beyond(load.peak)
        pairs.append((may_overload_processors(cluster, _NODE), load.is_beyond))
    _assert_bound_holds(pairs)


def test_bounds_on_storage() -> None:
    pairs = []
    for cluster in _random_clusters():
        (load,) = storage_loads(cluster, cluster.vms.values()).values()
        assert load.is_beyond is STORAGE_LOAD.is_beyond(load.peak)
        pairs.append((may_overload_storage(cluster), load.is_beyond))
    _assert_bound_holds(pairs)


def test_bound_on_the_demand_of_one_guest() -> None:
    guests = ((cluster, cluster.vms[0]) for cluster in _random_clusters())
    limit_bytes = 16 * GIB
    _assert_bound_holds(
        (may_demand_more(vm, limit_bytes), is_starving(find_peak_demand(cluster, vm).size_bytes, limit_bytes))
        for cluster, vm in guests
    )


def test_bound_on_space() -> None:
    dice = Random(1)
    before = filling_volume(free_gb=200).world.cluster
    (volume,) = before.volumes.values()
    place = StoragePlace(volume.id)
    pairs = []
    for _ in range(_CASES):
        after = before.fork()
        after.put(replace(volume, used_bytes=volume.used_bytes + dice.choice((0, dice.randrange(-50, 150))) * GIB))
        for vm in list(after.vms.values()):
            rate = LoadCurve(level=dice.choice((0, 2e4, 4e4)))
            after.put(replace(vm, load=replace(vm.load, disk_growth_bytes_per_second=rate)))
        margins = Margins(after)
        pairs.append((margins.may_run_out_sooner(place, Margins(before)), margins.space(place).is_short))
    _assert_bound_holds(pairs)


def _bursts(level: float, top: float) -> LoadCurve:
    return LoadCurve(CurveKind.BURSTY, level, top - level, 3600.0, burst_share=0.1)


def test_peak_of_processors_has_the_largest_burst_and_the_mean_of_the_others() -> None:
    cluster = _with_loads(Load(cpu=_bursts(0.0, 1.0)), Load(cpu=_bursts(0.0, 0.5)))

    # 8 processors in a burst, and a tenth of 4.
    assert processor_load(cluster, _NODE).peak == pytest.approx(8.4 / 16)


@pytest.mark.parametrize(("top_gb", "is_short"), [(30, False), (46, True)])
def test_guest_lacks_memory_if_its_burst_does_not_fit(top_gb: int, is_short: bool) -> None:
    steady = Load(memory=LoadCurve(level=10 / 4))
    peak = peak_memory(_with_loads(Load(memory=_bursts(1.0, top_gb / 4)), steady, steady), _NODE)

    assert bool(peak.lacks) is is_short
    assert {lack.when for lack in peak.lacks.values()} <= {" at times"}
