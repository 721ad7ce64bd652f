"""One click inflates the balloon in the engine wherever it can, and the plan gives a reason where it can't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.memory_surplus import BALLOON_WAIT_SECONDS
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.memory.balloon_inflation import plan_squeeze
from hvgui.gui.features.vms.memory.demand_patterns import PRESETS_BY_ID, play_demand, preset_of
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import assigned_mib, dynamic_guest, memory_lab, now_seconds

VM = VmId(0)


@pytest.mark.parametrize(
    ("vms", "gigabytes", "by_rivals"),
    [
        pytest.param((dynamic_guest(0, 300), dynamic_guest(1, 300)), 5, True, id="at its minimum"),
        pytest.param((dynamic_guest(0, 3000), dynamic_guest(1, 300)), 5, True, id="large already"),
        pytest.param((dynamic_guest(0, 300, weight=10_000), dynamic_guest(1, 300, weight=100)), 5, False, id="heavier"),
        pytest.param((dynamic_guest(0, 300), dynamic_guest(1, 300)), 64, False, id="large node"),
        pytest.param((dynamic_guest(0, 300),), 5, False, id="alone"),
        pytest.param((dynamic_guest(0, 9000),), 64, False, id="at its maximum"),
        pytest.param((dynamic_guest(0, 3000), dynamic_guest(1, 8192)), 5, False, id="squeezed already"),
    ],
)
def test_balloon_inflates(vms, gigabytes, by_rivals):
    lab = memory_lab(*vms, gigabytes=gigabytes)
    lab.run(40)
    cluster = lab.world.cluster
    plan = plan_squeeze(cluster, cluster.vms[VM], now_seconds(lab))
    assert plan.by_rivals == by_rivals
    for vm, curve in plan.demands.items():
        assert lab.ask(SetLoad(vm, replace(cluster.vms[vm].load, memory=curve))).accepted
    sizes = [assigned_mib(lab)]
    for _ in range(40):
        lab.run(1)
        sizes.append(assigned_mib(lab))
    if not by_rivals:
        lab.run(BALLOON_WAIT_SECONDS)  # The dialog skips this.
    assert assigned_mib(lab) <= 0.9 * max(sizes)
    assert sizes[0] < 1000 or max(sizes) == sizes[0], "a guest that has memory to give doesn't get more first"


def test_inflated_balloon_is_not_emptied_by_a_peak():
    lab = memory_lab(dynamic_guest(0, 300), gigabytes=64)
    lab.run(40)
    cluster = lab.world.cluster
    plan = plan_squeeze(cluster, cluster.vms[VM], now_seconds(lab), balloon_bytes=2**30)
    assert not plan.demands
    assert "is near its minimum" in plan.explanation


@pytest.mark.parametrize(
    ("vm", "gigabytes", "reason"),
    [
        (small_vm(0), 30, "Only a VM with Dynamic Memory"),
        (dynamic_guest(0, state=VmState.OFF), 30, "because VM00 is off"),
        (dynamic_guest(0, minimum_mib=1024, maximum_mib=1024), 30, "too close for the balloon"),
        (dynamic_guest(0, minimum_mib=1024), 1, "NODE1 has no memory available"),
    ],
)
def test_reason_is_given_when_there_can_be_no_balloon(vm, gigabytes, reason):
    cluster = memory_lab(vm, gigabytes=gigabytes).world.cluster
    plan = plan_squeeze(cluster, cluster.vms[VM], 0.0)
    assert not plan.demands
    assert reason in plan.explanation


def test_web_server_inflates_the_balloon_with_each_wave():
    lab = memory_lab(dynamic_guest(0, startup_mib=2048))
    lab.run(5)
    lab.ask(play_demand(lab.vm, PRESETS_BY_ID["web"].curve(now_seconds(lab))))
    assert preset_of(lab.vm) == "web"
    for _ in range(3):
        lab.run(75)
        low_mib = assigned_mib(lab)
        lab.run(45)
        assert low_mib < 0.7 * assigned_mib(lab)
