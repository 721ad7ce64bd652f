"""A node has to hold the sum of its guests' curves, and the warning agrees with what the engine then does."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve, MemorySettings
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.memory.memory_shortage import UNMET_DEMAND
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_lab, memory_record
from tests.harness.inventories import measured_inventories as measured

VM = VmId(0)
AFTERNOON = LoadCurve(CurveKind.DAILY, 4, 3, peak_seconds=14 * 3600)
NIGHT = replace(AFTERNOON, peak_seconds=2 * 3600)
WAVE = LoadCurve(CurveKind.DAILY, 4, 3, period_seconds=120, peak_seconds=0)
BURSTS = LoadCurve(CurveKind.BURSTY, 1, 6, period_seconds=60, burst_share=0.2)


def build_week(busy_hour):
    hours = tuple(7.0 if hour == busy_hour else 1.0 for hour in range(168))
    return LoadCurve(CurveKind.RECORDED, period_seconds=3600, recorded=hours)


def build_guests(*curves, **first):
    """Return guests whose curves are in GB. Each has a maximum of 8 GB."""
    guests = [dynamic_guest(number, **(first if number == 0 else {})) for number in range(len(curves))]
    return [replace(vm, load=replace(vm.load, memory=curve)) for vm, curve in zip(guests, curves, strict=True)]


def warning_of(cluster, kind=SetMemory, **changes):
    request = kind(VM, replace(cluster.vms[VM].memory.settings, **changes))
    return next((problem.message for problem in request.check(cluster) if problem.code == UNMET_DEMAND), "")


def node_with(guests):
    return Cluster(memory_record(guests, gigabytes=12))


@pytest.mark.parametrize(
    ("curves", "when"),
    [
        pytest.param((AFTERNOON, AFTERNOON), "around 14:00", id="same hour"),
        pytest.param((build_week(81), build_week(81)), "around 09:00", id="same weekday"),
        pytest.param((WAVE, WAVE), "at times", id="same waves"),
        pytest.param((LoadCurve(level=7), LoadCurve(level=7)), "of memory", id="steady"),
        pytest.param((AFTERNOON, NIGHT), "", id="day and night"),
        pytest.param((build_week(81), build_week(105)), "", id="other weekday"),
        pytest.param((WAVE, replace(WAVE, peak_seconds=60)), "", id="waves in turn"),
        pytest.param((BURSTS, BURSTS), "", id="bursts"),
    ],
)
def test_only_guests_that_peak_together_warn(curves, when):
    expected = f"VM00 may be short {when}. NODE1 has 12 GB for VMs that want 16 GB." if when else ""
    cluster = node_with(build_guests(*curves))
    assert warning_of(cluster) == warning_of(cluster, RestartWithMemory) == expected


@pytest.mark.parametrize(("weight", "is_short"), [(1000, True), (5000, True), (6000, True), (8000, False)])
def test_warning_is_given_if_the_engine_leaves_the_vm_short(weight, is_short):
    lab = memory_lab(*build_guests(LoadCurve(level=7), LoadCurve(level=7), weight=weight), gigabytes=12)
    assert bool(warning_of(lab.world.cluster)) is is_short
    lab.run(60)
    assert (lab.world.cluster.vms[VM].assigned_bytes < 7 * GIB) is is_short


def test_higher_weight_passes_the_shortage_on_to_the_others():
    cluster = node_with(build_guests(AFTERNOON, AFTERNOON))
    assert warning_of(cluster, weight=10_000).startswith("Other VMs on NODE1 may be short around 14:00.")


def test_more_static_memory_warns_when_it_takes_what_others_need_later():
    _, rival = build_guests(AFTERNOON, AFTERNOON)
    cluster = node_with([small_vm(0, gigabytes=4), rival])
    assert not warning_of(cluster, startup_bytes=5 * GIB)
    assert warning_of(cluster, startup_bytes=6 * GIB).startswith("Other VMs")


def test_demand_that_is_played_on_a_neighbor_hides_no_shared_peak():
    lab = memory_lab(*build_guests(AFTERNOON, AFTERNOON), gigabytes=12)
    neighbor = lab.world.cluster.vms[VmId(1)]
    lab.ask(SetLoad(neighbor.id, replace(neighbor.load, memory=LoadCurve(level=1)), is_played=True))
    assert "around 14:00. NODE1 has 12 GB for VMs that usually want 16 GB" in warning_of(lab.world.cluster)


def test_guessed_demands_give_no_warning(tmp_path):
    sizes = {"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": 1024 * GIB}
    listed = [measured.vm(number, **sizes) for number in (1, 2)]
    cluster = Cluster(measured.imported(measured.inventory(*listed), tmp_path).record)
    settings = MemorySettings(8 * GIB, GIB, 1024 * GIB, dynamic=True, buffer_percent=2000)
    node = cluster.nodes[cluster.vms[VM].owner]
    cluster.put(replace(node, memory_bytes=node.root_reserve_bytes + 16 * GIB))
    assert UNMET_DEMAND not in {problem.code for problem in SetMemory(VM, settings).check(cluster)}
