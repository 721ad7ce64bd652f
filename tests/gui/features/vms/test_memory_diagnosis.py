"""The verdict on a VM's memory is never positive while the guest is short of memory."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, PeakDemand, find_peak_demand
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.vms.memory.demand_patterns import steady_demand
from hvgui.gui.features.vms.memory.diagnosis import MemoryDiagnosis
from hvgui.gui.features.vms.memory.outlook import MemoryPath
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.requests.checks.memory.memory_shortage import find_shortage
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.engine.memory_labs import dynamic_guest, memory_record


def judge(cluster, vm, path, peak_bytes=None):
    """Judge a VM whose load is the highest demand of the forecast, or a later peak."""
    peak_bytes = peak_bytes or path.demand_bytes[-2:].max()
    vm = replace(vm, load=replace(vm.load, memory=steady_demand(vm, peak_bytes)))
    shortage = find_shortage(cluster, vm, vm.memory.settings)
    return MemoryDiagnosis(cluster, vm, path, peak=find_peak_demand(cluster, vm), shortage=shortage).remark()


@pytest.mark.parametrize(
    ("assigned", "demand", "free", "tone", "text"),
    [
        ((2.4, 2.4, 2.4), (2, 2, 2), (1, 1, 1), "good", "has what it needs"),
        (
            (1, 2, 2.4, 2.4),
            (2, 2, 2, 2),
            (3, 2, 1.6, 1.6),
            "accent",
            "It will grow to 2.4 GB in about 5 s. At that peak, NODE1 will have 1.6 GB available",
        ),
        ((1, 1.5, 2.4, 2.4), (2, 2, 2, 2), (0, 0, 0, 0), "accent", "will get what it needs"),
        ((4, 4, 4), (5, 3.8, 3.8), (1, 1, 1), "accent", "will get what it needs"),
        ((3.6, 3, 2.4), (3, 2, 2), (1, 1.6, 2.2), "good", "The balloon will take back 1.2 GB"),
        ((3, 4, 4), (5, 5, 5), (2, 1, 1), "warning", "more than its maximum"),
        ((4, 4, 4), (3.8, 3.8, 3.8), (1, 1, 1), "good", "has what it needs"),
        ((3.6, 3, 2), (3, 3, 3), (1, 0, 0), "warning", "VM00 will get 2 GB for a demand of up to 3 GB"),
        ((2, 2, 2), (3, 3, 3), (0, 0, 0), "warning", "NODE1 is out of memory"),
        ((2.1, 2.1, 2.1), (2, 2, 2), (0, 0, 0), "warning", "has less than its buffer"),
        ((1.2, 2, 2, 1.2), (1, 3, 3, 1), (0.8, 0, 0, 0.8), "warning", "will run out of memory"),
        ((1, 1.5, 2), (3, 3, 3), (5, 4.5, 4), "accent", "will keep growing"),
        ((3.6, 2, 2.1), (3, 1.8, 2), (5, 6.6, 6.5), "good", "has what it needs"),
        ((3.6, 2, 2.1), (3, 1.8, 2), (0.1, 0.2, 0.1), "accent", "will keep growing"),
        ((1,), (3,), (5,), "accent", "is receiving memory"),
        ((1,), (3,), (0,), "warning", "is out of memory"),
    ],
)
def test_remark_names_what_holds_the_vm_back(assigned, demand, free, tone, text):
    vm = dynamic_guest(0)
    settings = MemorySettings(GIB, GIB // 2, 4 * GIB, dynamic=True)
    vm = replace(vm, memory=replace(vm.memory, settings=settings), assigned_bytes=int(assigned[0] * GIB))
    path = MemoryPath(*(np.array(one, dtype=float) * GIB for one in (assigned, demand, free)))
    remark = judge(Cluster(memory_record([vm])), vm, path)
    assert text in remark.text.replace("\N{NO-BREAK SPACE}", " ")
    assert remark.rating is Rating(tone)
    assert len(remark.lines[0].split()) <= 6


@pytest.mark.parametrize(
    ("maximum_gb", "file_room_gb", "named"),
    [(4, 900, "more than its maximum"), (512, 2, "no room for its memory file"), (512, 200, "NODE1 is too small")],
)
def test_tightest_of_several_limits_is_named(maximum_gb, file_room_gb, named):
    vm = dynamic_guest(0)
    settings = MemorySettings(GIB, GIB // 2, maximum_gb * GIB, dynamic=True)
    vm = replace(vm, memory=replace(vm.memory, settings=settings), assigned_bytes=GIB)
    cluster = Cluster(memory_record([vm]))
    volume = cluster.volumes[vm.disks[0].volume]
    cluster.put(replace(volume, size_bytes=volume.used_bytes + file_room_gb * GIB))
    # The forecast ends before the VM has reached any of them.
    path = MemoryPath(*(np.array(one, dtype=float) * GIB for one in ((1, 1.5, 2), (400, 400, 400), (5, 4.5, 4))))
    remark = judge(cluster, vm, path)
    assert named in remark.text.replace("\N{NO-BREAK SPACE}", " ")
    assert (remark.rating, remark.starves) == (Rating.WARNING, True)


def test_maximum_above_the_node_is_only_information():
    vm = dynamic_guest(0)
    cluster = Cluster(memory_record([vm]))
    node_bytes = cluster.nodes[vm.owner].memory_bytes

    def told(maximum_bytes):
        problems = SetMemory(vm.id, replace(vm.memory.settings, maximum_bytes=maximum_bytes)).check(cluster)
        return [remark.rating for remark in remarks_of(problems, Assessment()) if "all free memory" in remark.text]

    assert told(node_bytes) == []
    assert told(node_bytes + GIB) == [Rating.IN_PROGRESS]


def test_node_with_many_vms_is_full_although_rounding_leaves_some_memory():
    vms = [dynamic_guest(number) for number in range(40)]
    settings = MemorySettings(GIB, GIB // 2, 4 * GIB, dynamic=True)
    vm = replace(vms[0], memory=replace(vms[0].memory, settings=settings), assigned_bytes=2 * GIB)
    path = MemoryPath(*(np.full(3, size * GIB) for size in (2.0, 3.0, 0.02)))
    assert "is out of memory" in judge(Cluster(memory_record(vms)), vm, path).text


CALM_PATH = MemoryPath(*(np.full(3, size * GIB) for size in (1.0, 0.8, 20.0)))


@pytest.mark.parametrize(("peak_gb", "code"), [(29, ""), (31, "unmet-demand")])
def test_later_peak_has_to_fit_on_the_node(peak_gb, code):
    vm = dynamic_guest(0, maximum_mib=64 * 1024)
    assert judge(Cluster(memory_record([vm], gigabytes=30)), vm, CALM_PATH, peak_gb * GIB).code == code


@pytest.mark.parametrize(
    ("basis", "rating", "words"),
    [
        (DemandBasis.MOMENTS, Rating.GOOD, "has enough now"),
        (DemandBasis.HOURLY_MEANS, Rating.GOOD, "highest hourly mean"),
    ],
)
def test_good_news_promises_no_more_than_was_read(basis, rating, words):
    vm = dynamic_guest(0)
    peak = PeakDemand(GIB, basis, vm.load.memory, GIB)
    remark = MemoryDiagnosis(Cluster(memory_record([vm])), vm, CALM_PATH, peak=peak).remark()
    assert remark.rating is rating
    assert words in " ".join(remark.lines[:2])


def test_sentence_names_the_peak_of_the_figure_if_the_forecast_ends_before_it():
    vm = dynamic_guest(0)
    settings = MemorySettings(GIB, GIB // 2, 4 * GIB, dynamic=True)
    vm = replace(vm, memory=replace(vm.memory, settings=settings), assigned_bytes=int(3.6 * GIB))
    path = MemoryPath(*(np.array(one, dtype=float) * GIB for one in ((3.6, 3, 2), (3, 3, 3), (1, 0, 0))))
    remark = judge(Cluster(memory_record([vm])), vm, path, peak_bytes=3.5 * GIB)
    assert "for a demand of up to 3.5 GB" in remark.text.replace("\N{NO-BREAK SPACE}", " ")
