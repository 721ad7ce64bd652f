"""A demand that is only played doesn't replace the usual one, and settings are judged against both."""

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.played_demand import usual_demand_of, with_usual_demand
from hvgui.cluster.values.units import GIB
from hvgui.exchange.export.configuration import without_cluster_references
from hvgui.requests.checks.memory.memory_shortage import find_shortage
from hvgui.requests.findings.unknowns import not_checked
from hvgui.requests.vms.import_and_clone import CloneVm, cloned
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from tests.harness.engine.memory_labs import MemoryLab, dynamic_guest, memory_lab
from tests.harness.inventories import measured_inventories as measured

USUAL = LoadCurve(CurveKind.DAILY, 4, 2)


def build_lab():
    vm = dynamic_guest(state=VmState.OFF)
    return memory_lab(replace(vm, load=replace(vm.load, memory=USUAL)))


def set_demand(lab, level, *, is_played=True):
    lab.ask(SetLoad(lab.vm.id, replace(lab.vm.load, memory=LoadCurve(level=level)), is_played))


def shortage_with(lab, maximum_gb):
    return find_shortage(lab.world.cluster, lab.vm, replace(lab.vm.memory.settings, maximum_bytes=maximum_gb * GIB))


def test_low_played_demand_lets_no_low_maximum_pass():
    lab = build_lab()
    set_demand(lab, 1)
    set_demand(lab, 2)
    shortage = shortage_with(lab, 4)
    assert (shortage.headline, shortage.peak.size_bytes) == ("VM00 will be short at its usual load", 6 * GIB)
    assert "each afternoon" in shortage.reason
    assert shortage_with(lab, 6) is None


def test_higher_played_demand_decides_and_the_usual_one_is_named():
    lab = build_lab()
    set_demand(lab, 10)
    assert shortage_with(lab, 4).comparison.endswith("Its usual load needs up to 6 GB.")
    assert shortage_with(lab, 8).comparison == "The played demand reaches 10 GB, and its maximum is 8 GB."


def test_usual_demand_outlasts_other_settings_and_loads_but_not_an_entered_demand():
    lab = build_lab()
    set_demand(lab, 1)
    lab.ask(SetMemory(lab.vm.id, replace(lab.vm.memory.settings, startup_bytes=2 * GIB)))
    lab.ask(SetLoad(lab.vm.id, replace(lab.vm.load, cpu=LoadCurve(level=0.5))))
    assert usual_demand_of(lab.vm) == USUAL.times(0.5)
    assert cloned(lab.world.cluster, CloneVm(vm=lab.vm.id, name="COPY", guid="")).load.memory == USUAL.times(0.5)
    exported = without_cluster_references(lab.vm)
    assert (exported.load.memory, exported.usual_demand) == (USUAL.times(0.5), None)
    set_demand(lab, 1.5, is_played=False)
    assert lab.vm.usual_demand is None
    assert shortage_with(lab, 4) is None


def test_reopened_lab_can_bring_the_usual_demand_back(tmp_path):
    lab = Lab.sample("article-lab")
    vm = lab.vms["APP01"]
    lab.ask(SetLoad(vm.id, replace(vm.load, memory=LoadCurve(level=3)), is_played=True))
    lab.save(tmp_path / "played.hvlab")
    lab = Lab.load(tmp_path / "played.hvlab")
    lab.ask(SetLoad(vm.id, with_usual_demand(lab.vms["APP01"]).load))
    assert (lab.vms["APP01"].load.memory, lab.vms["APP01"].usual_demand) == (vm.load.memory, None)


def test_played_demand_does_not_stand_in_for_one_that_was_not_read(tmp_path):
    lab = MemoryLab(measured.imported(measured.inventory(measured.vm(1)), tmp_path).record)
    set_demand(lab, 0.1)
    request = SetMemory(lab.vm.id, replace(lab.vm.memory.settings, weight=6000))
    assert "the guest's memory demand" in " ".join(not_checked(lab.world.cluster, [request]))
