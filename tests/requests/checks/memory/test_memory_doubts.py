"""A change of memory isn't green on a figure that is only assumed."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, PeakDemand, replace_load
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.vms.memory.demand_patterns import steady_demand
from hvgui.requests.checks.memory import memory_doubts as module
from hvgui.requests.checks.memory.memory_doubts import memory_doubts
from hvgui.requests.core.problems import is_unknown
from tests.harness.clusters.changed_clusters import cluster_of as small_cluster_of
from tests.harness.clusters.changed_clusters import vm_on
from tests.harness.inventories.collected_inventories import cluster_of, sound_inventory
from tests.harness.inventories.less_knowledge import OMISSIONS


def _doubts(cluster, vm):
    return memory_doubts(cluster, vm, vm.memory.settings)


@pytest.mark.parametrize(
    ("cut", "words"),
    [
        ("without the memory of one VM", "these sizes are assumed"),
        ("without the memory of nodes", "free memory is assumed"),
        ("without the state of one VM", "may be running"),
    ],
)
def test_assumed_memory_is_a_doubt(cut, words, tmp_path):
    inventory = sound_inventory()

    def doubts():
        cluster = cluster_of(inventory, tmp_path)
        return [doubt for vm in cluster.vms.values() for doubt in _doubts(cluster, vm) if words in doubt.message]

    assert not doubts()
    OMISSIONS[cut](inventory)
    assert doubts()
    assert all(map(is_unknown, doubts()))


@pytest.mark.parametrize("is_dynamic", [False, True])
def test_assumed_demand_is_a_doubt_also_while_another_is_played(is_dynamic, tmp_path):
    cluster = cluster_of(sound_inventory() | {"history": [], "samples": []}, tmp_path)
    vm = next(one for one in cluster.vms.values() if one.assigned_bytes and one.memory.settings.dynamic is is_dynamic)
    played = replace_load(cluster, vm, replace(vm.load, memory=steady_demand(vm, GIB)), is_played=True)
    for guest in (vm, played):
        (doubt,) = _doubts(cluster, guest)
        assert doubt.message.startswith(f"The demand of {vm.name} ")


@pytest.mark.parametrize("is_lower_bound", [False, True])
def test_only_figure_of_a_table_is_a_doubt(is_lower_bound, tmp_path, monkeypatch):
    cluster = cluster_of(sound_inventory(), tmp_path)
    vm = next(one for one in cluster.vms.values() if one.assigned_bytes)
    peak = PeakDemand(GIB / 2, DemandBasis.MOMENTS, vm.load.memory, GIB, is_lower_bound=is_lower_bound)
    monkeypatch.setattr(module, "find_peak_demand", lambda *_: peak)
    assert bool(_doubts(cluster, vm)) is is_lower_bound


@pytest.mark.parametrize("is_dynamic", [False, True])
def test_assumed_maximum_is_only_a_doubt_for_dynamic_memory(is_dynamic, monkeypatch):
    vm = vm_on(0)
    monkeypatch.setattr(module, "is_limit_assumed", lambda *_: True)

    doubts = memory_doubts(small_cluster_of(vm), vm, replace(vm.memory.settings, dynamic=is_dynamic))

    assert [doubt.subject for doubt in doubts if "maximum" in doubt.message] == [vm.name] * is_dynamic


def test_vm_that_is_off_needs_neither_free_memory_nor_a_known_demand(monkeypatch):
    vm = vm_on(0, state=VmState.OFF)
    monkeypatch.setattr(module, "doubt_on_free_memory", lambda *_: FactGap(Topic.NODE_MEMORY, GapCause.MISSING))
    monkeypatch.setattr(module, "find_peak_demand", lambda *_: None)

    assert _doubts(small_cluster_of(vm), vm) == []


@pytest.mark.parametrize(("source", "ending"), [(Source.ESTIMATED, "an estimate."), (Source.ASSUMED, "is assumed.")])
def test_doubt_tells_an_estimated_demand_from_an_assumed_one(source, ending, monkeypatch):
    vm = vm_on(0)
    monkeypatch.setattr(module, "find_peak_demand", lambda *_: None)
    monkeypatch.setattr(module, "source_of_demand", lambda *_: source)

    (doubt,) = _doubts(small_cluster_of(vm), vm)

    assert doubt.message.endswith(ending)
