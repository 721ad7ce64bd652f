"""A VM's memory limit is judged by its whole load, and by no more than is known about that."""

from random import Random

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, find_peak_demand
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing_plan import NewNodes, SizingPlan
from hvgui.exchange.tables.table import ListedInventory, ListedVm, MeasuredLoad
from hvgui.lab.forecasts.sizes.demand_course import calculate_course, choose_span
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT, find_shortage, is_limit_assumed
from hvgui.requests.checks.memory.memory_warnings import memory_warnings
from hvgui.requests.conditions.checked import check_conditions
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.create_and_delete import NewVm, new_machine
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.shipped import shipped_file
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import MemoryLab, dynamic_guest, memory_record
from tests.harness.inventories import measured_inventories as measured

DAY_SECONDS = 86_400


def build_guest(curve, number=0, **more):
    """Return a VM with a maximum of 8 GB. It starts with 1 GB, so the curve is in GB."""
    vm = dynamic_guest(number, **more)
    return replace(vm, load=replace(vm.load, memory=curve))


def judge(curve, now_seconds=0.0):
    vm = build_guest(curve)
    return find_shortage(Cluster(memory_record([vm])), vm, vm.memory.settings, now_seconds)


def warns(cluster, request):
    problems = request.check(cluster)
    assert not blockers(problems)
    return DEMAND_ABOVE_LIMIT in {problem.code for problem in problems}


def build_week(*busy_hours):
    hours = tuple(9.0 if hour in busy_hours else 8.0 for hour in range(168))
    return LoadCurve(CurveKind.RECORDED, period_seconds=3600.0, recorded=hours)


def draw_curve(random):
    return LoadCurve(
        random.choice(list(CurveKind)),
        level=random.uniform(2, 6),
        swing=random.uniform(-3, 3),
        period_seconds=random.choice([30.0, 120.0, 600.0]),
        peak_seconds=random.uniform(600, 80_000),
        burst_share=random.choice([0.0, 0.1, 0.5, 1.0]),
        noise=random.choice([0.0, 0.03, 0.3]),
        recorded=tuple(random.uniform(2, 9) for _ in range(random.randrange(5))),
    )


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(8))
def test_limit_without_a_warning_covers_every_second_of_the_next_day(seed):
    random = Random(seed)
    vms = [build_guest(draw_curve(random), number, state=VmState.OFF) for number in range(20)]
    world = new_world(memory_record(vms), seed=seed)
    day = world.guests.wanted_in(Use.MEMORY, range(DAY_SECONDS), world.cluster, world.random_key)
    for vm, peak_gb in zip(vms, day.max(axis=0).tolist(), strict=True):
        for share in (0.4, 0.8, 0.995, 1.03):
            limit_bytes = max(GIB, round(share * peak_gb * 512) * 2 * MIB)
            dynamic = replace(vm.memory.settings, maximum_bytes=limit_bytes)
            settings = random.choice([dynamic, MemorySettings(limit_bytes)])
            is_held_back = peak_gb * GIB > limit_bytes + MIB
            assert warns(world.cluster, SetMemory(vm.id, settings)) is is_held_back, vm.load.memory


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_simulated_day_holds_back_only_the_vm_that_was_warned_of(seed):
    random = Random(seed)
    swing_gb = random.uniform(1, 3)
    peak_seconds = 3600 * random.randrange(2, 22)
    curves = [
        LoadCurve(CurveKind.DAILY, peak_gb - swing_gb, swing_gb, peak_seconds=peak_seconds) for peak_gb in (7.99, 8.05)
    ]
    vms = [build_guest(curve, number) for number, curve in enumerate(curves)]
    lab = MemoryLab(memory_record(vms), seed)
    world = lab.world
    warned = [warns(world.cluster, SetMemory(vm.id, vm.memory.settings)) for vm in vms]
    demand_gb = world.guests.wanted_in(Use.MEMORY, range(DAY_SECONDS), world.cluster, world.random_key)
    seconds = range(600, DAY_SECONDS, 600)
    assigned_gb = []
    for second in seconds:
        lab.until(second)
        assigned_gb.append([vm.assigned_bytes / GIB for vm in world.cluster.vms.values()])
    held_back = (demand_gb[seconds] > assigned_gb).any(axis=0)
    assert held_back.tolist() == warned == [False, True]
    assert (np.diff(assigned_gb, axis=0) < 0).any(axis=0).all(), "both balloons took memory back"


@pytest.mark.parametrize(
    ("curve", "when", "how_long"),
    [
        (LoadCurve(level=9), "", "all the time"),
        (LoadCurve(level=8, noise=0.1), "again and again", "on and off, about 50 % of the time"),
        (LoadCurve(CurveKind.DAILY, 6, 4), "each afternoon", "for about 8 h, from 10:00"),
        (LoadCurve(CurveKind.DAILY, 6, -4), "each night", "for about 8 h, from 22:00"),
        (LoadCurve(CurveKind.DAILY, 6, 4, 120), "every 2 min", "for about 40 s each time"),
        (LoadCurve(CurveKind.BURSTY, 8, 1, 60), "in bursts of 1 min", "about 10 % of the time"),
        (LoadCurve(CurveKind.RAMP, 6, 4, 3600), "as its demand grows", "from Sat 14:30 on"),
        (build_week(81, 82), "on Tuesdays", "for about 2 h, from 09:00"),
        (build_week(167, 0, 1, 50), "2 times a week", "for up to 3 h, from Fri 23:00"),
        (build_week(*range(9, 168, 24)), "each morning", "for up to 1 h, from 09:00"),
    ],
)
def test_shortage_says_when_and_for_how_long(curve, when, how_long):
    assert judge(curve).times == (when, how_long)


def test_buffer_only_counts_in_the_maximum_that_is_offered():
    assert judge(LoadCurve(level=8)) is None
    assert judge(LoadCurve(level=14)).cure.maximum_bytes == 17 * GIB
    assert judge(LoadCurve(level=1e6)).cure is None


def test_ramp_that_has_fallen_no_longer_counts():
    falling = LoadCurve(CurveKind.RAMP, 10, -5, 60, peak_seconds=100)
    assert judge(falling, now_seconds=99) is not None
    assert judge(falling, now_seconds=110) is not None, "it has begun to fall, but is still above the limit"
    assert judge(falling, now_seconds=160) is None


@pytest.mark.parametrize(("swing", "warns_later"), [(-5, False), (-1, True)])
def test_request_only_warns_of_what_is_left_of_a_ramp(swing, warns_later):
    vm = build_guest(LoadCurve(CurveKind.RAMP, 10, swing, 2, peak_seconds=2), state=VmState.OFF)
    lab = MemoryLab(memory_record([vm]))
    for second, is_warned in ((1, True), (5, warns_later)):
        lab.until(second)
        outcome = run.apply(lab.world, SetMemory(vm.id, vm.memory.settings), Recorder())
        assert (DEMAND_ABOVE_LIMIT in {problem.code for problem in outcome.problems}) is is_warned


def test_requests_that_restart_a_vm_warn_too():
    vm = small_vm(gigabytes=8)
    cluster = Cluster(memory_record([vm]))
    assert warns(cluster, RestartWithMemory(vm.id, MemorySettings(4 * GIB)))
    assert warns(cluster, ResizeVm(vm.id, 4 * GIB))


def test_drawn_bursts_are_those_of_the_simulation():
    curve = LoadCurve(CurveKind.BURSTY, 1, 2, 60, burst_share=0.4)
    world = new_world(memory_record([small_vm(0), build_guest(curve, 1)]), seed=5)
    times, values = calculate_course(curve, 1, world.random_key, choose_span(curve, 700.0))
    simulated = world.guests.wanted_in(Use.MEMORY, range(700, 1300), world.cluster, world.random_key)
    assert (times[0], times[-1], set(values)) == (700, 1300, {1, 3})
    assert np.array_equal(values[:-1], simulated[:, 1])


def test_drawn_day_of_a_week_is_the_next_one_with_its_peak():
    assert choose_span(build_week(81), 5.5 * DAY_SECONDS) == (10 * DAY_SECONDS, 11 * DAY_SECONDS)


@pytest.mark.parametrize(
    ("has_history", "read_gb", "peak_gb", "basis", "state"),
    [
        (False, 0, None, None, "UNKNOWN"),
        (False, 3, 3, DemandBasis.MOMENTS, "UNKNOWN"),
        (True, 3, 6, DemandBasis.HOURLY_MEANS, "PASSED"),
        (True, 7, 7, DemandBasis.HOURLY_MEANS, "PASSED"),
    ],
)
def test_real_vm_is_judged_by_the_highest_demand_that_was_read(has_history, read_gb, peak_gb, basis, state, tmp_path):
    history = [measured.week("VM.Memory.Pressure", 1, measured.on_saturday_night(75, 20))] if has_history else []
    listed = measured.vm(1, gib=8, MemoryDemand=read_gb * GIB)
    cluster = Cluster(measured.imported(measured.inventory(listed, history=history), tmp_path).record)
    (vm,) = cluster.vms.values()
    shortage = find_shortage(cluster, vm, MemorySettings(2 * GIB))
    if basis is None:
        assert shortage is None
    else:
        assert (shortage.peak.size_bytes, shortage.peak.basis) == (peak_gb * GIB, basis)
        assert ("on Saturdays. Its hourly means" in shortage.as_warning().message) is has_history
    larger = SetMemory(vm.id, MemorySettings(10 * GIB))
    states = {row.condition.key: row.state.name for row in check_conditions(cluster, larger, ())}
    assert states["Y13"] == state


def test_maximum_that_was_not_read_gives_no_warning(tmp_path):
    listed = measured.vm(1, DynamicMemoryEnabled=True, MemoryDemand=2000 * GIB)
    cluster = Cluster(measured.imported(measured.inventory(listed), tmp_path).record)
    (vm,) = cluster.vms.values()
    assert find_shortage(cluster, vm, vm.memory.settings) is None
    assert find_shortage(cluster, vm, replace(vm.memory.settings, maximum_bytes=9 * GIB)) is not None


def test_maximum_that_was_not_read_leaves_a_vm_what_it_has(tmp_path):
    sizes = {"MemoryStartup": 2 * GIB, "MemoryMinimum": GIB, "MemoryAssigned": 6 * GIB, "MemoryDemand": 5 * GIB}
    listed = measured.vm(1, DynamicMemoryEnabled=True) | sizes
    lab = MemoryLab(measured.imported(measured.inventory(listed), tmp_path).record)
    lab.run(30)
    assert lab.vm.assigned_bytes > 5 * GIB
    assert is_limit_assumed(lab.world.cluster, lab.vm, lab.vm.memory.settings)


@pytest.mark.parametrize("is_dynamic", [True, None])
def test_maximum_that_was_applied_is_no_longer_assumed(is_dynamic, tmp_path):
    listed = measured.vm(1, gib=4) | {"DynamicMemoryEnabled": is_dynamic, "State": "Off"}
    lab = MemoryLab(measured.imported(measured.inventory(listed), tmp_path).record)
    lab.ask(SetMemory(lab.vm.id, replace(lab.vm.memory.settings, weight=8000)))
    lab.ask(SetMemory(lab.vm.id, replace(lab.vm.memory.settings, minimum_bytes=GIB), ("memory.minimum",)))
    assert is_limit_assumed(lab.world.cluster, lab.vm, lab.vm.memory.settings)
    lab.ask(SetMemory(lab.vm.id, replace(lab.vm.memory.settings, dynamic=True, maximum_bytes=9 * GIB)))
    assert not is_limit_assumed(lab.world.cluster, lab.vm, lab.vm.memory.settings)


def test_mean_of_a_table_can_warn_but_not_pass():
    listed = ListedInventory("list", (ListedVm("MEAN", 2, 8 * GIB, memory_load=MeasuredLoad(0.5, 0.5)),))
    cluster = Cluster(build_sized_lab(listed, SizingPlan(new_nodes=NewNodes(count=2))).record)
    (vm,) = cluster.vms.values()
    assert find_shortage(cluster, vm, MemorySettings(2 * GIB)).peak.is_lower_bound
    rows = check_conditions(cluster, SetMemory(vm.id, MemorySettings(6 * GIB)), ())
    assert [row.state.name for row in rows if row.condition.key == "Y13"] == ["UNKNOWN"]


def test_demand_of_a_table_is_told_from_an_entered_one_of_any_shape():
    listed = ListedInventory("list", (ListedVm("MEAN", 2, 8 * GIB, memory_load=MeasuredLoad(0.5, 0.5)),))
    lab = MemoryLab(build_sized_lab(listed, SizingPlan(new_nodes=NewNodes(count=2))).record)
    cluster = lab.world.cluster
    usual = lab.vm.load
    assert usual.memory == LoadCurve(level=0.5), "as in the labs of earlier versions"
    for curve in (LoadCurve(level=0.4), LoadCurve(level=0.4, noise=0.02), LoadCurve(CurveKind.BURSTY, 0.2, 0.1, 300)):
        lab.ask(SetLoad(lab.vm.id, replace(usual, memory=curve)))
        assert find_peak_demand(cluster, lab.vm).basis is DemandBasis.PATTERN
    lab.ask(SetLoad(lab.vm.id, usual))
    lab.ask(ResizeVm(lab.vm.id, 7 * GIB))
    assert find_peak_demand(cluster, lab.vm).is_lower_bound
    new = new_machine(cluster, NewVm(name="NEW", guid="", node=lab.vm.owner, size_bytes=0))
    assert find_peak_demand(cluster, new).basis is DemandBasis.PATTERN


def test_table_gives_a_peak_but_no_times():
    plain = ListedVm("PLAIN", 2, 8 * GIB)
    listed = ListedInventory("list", (plain, replace(plain, name="PEAKY", memory_load=MeasuredLoad(0.25, 0.75))))
    cluster = Cluster(build_sized_lab(listed, SizingPlan(new_nodes=NewNodes(count=2))).record)
    shortages = {vm.name: find_shortage(cluster, vm, MemorySettings(GIB)) for vm in cluster.vms.values()}
    assert shortages["PLAIN"] is None
    assert (round(shortages["PEAKY"].peak.size_bytes), shortages["PEAKY"].times) == (6 * GIB, None)


@pytest.mark.slow(but=["article-lab"])
@pytest.mark.parametrize(
    "name",
    ["article-lab", "small-business", "medium-business-6", "hyperconverged", "inherited-october.json", "one-host.json"],
)
def test_no_vm_of_a_sample_warns(name):
    if name.endswith(".json"):
        record = read_inventory(shipped_file(f"samples/{name}")).record
    else:
        record = sample(newest_edition(name))
    cluster = Cluster(record)
    assert not [problem for vm in record.vms for problem in memory_warnings(cluster, vm, vm.memory.settings)]
