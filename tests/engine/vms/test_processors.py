"""Processors are shared by weight, reserve and limit.

Missing SLAT and drivers add overhead, and replacements take effect.
"""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import Guest, LoadCurve, Scheduling
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.processors import Processor, processor_capacity
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.vms.guests import EXTRA_SECONDS_AN_OPERATION, MAX_EMULATED_IOPS
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.engine import metrics
from hvgui.engine.physics.guest_load import Claims, share_processors
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.settings import InstallIntegrationServices
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest, lab_record

AS_USUAL = Scheduling()
SMALL = Processor(sockets=1, cores_per_socket=2, threads_per_core=1)


def busy(number: int, scheduling: Scheduling = AS_USUAL) -> VirtualMachine:
    """A guest with two virtual processors that keeps both busy."""
    return replace(guest(number, cpu=LoadCurve(level=1.0)), scheduling=scheduling)


def small_nodes(*vms: VirtualMachine) -> ClusterRecord:
    """Nodes with two logical processors."""
    record = lab_record(*vms)
    return replace(record, nodes=tuple(replace(node, processor=SMALL) for node in record.nodes))


def delivered(lab: Lab) -> list[float]:
    """The processor time that each guest gets, in processors."""
    sample = metrics.metrics_sample(lab.world)
    return [float(share) * 2 for share in sample.vm_cpu_share]


def _sample(lab: Lab) -> MetricsSample:
    return metrics.metrics_sample(lab.world)


def test_weight_decides_when_processors_are_overcommitted() -> None:
    lab = Lab(small_nodes(busy(0, Scheduling(weight=200)), busy(1, Scheduling(weight=100))))
    lab.until(1)
    heavy, light = delivered(lab)
    assert heavy / light == pytest.approx(2.0)
    assert heavy + light == pytest.approx(processor_capacity(SMALL))


def test_reserve_is_guaranteed_and_limit_is_never_exceeded() -> None:
    lab = Lab(small_nodes(busy(0, Scheduling(reserve_percent=80)), busy(1), busy(2, Scheduling(limit_percent=10))))
    lab.until(1)
    reserved, free, limited = delivered(lab)
    assert reserved >= 1.6
    assert limited <= 0.2
    assert reserved + free + limited == pytest.approx(processor_capacity(SMALL))
    sample = _sample(lab)
    assert sample.vm_cpu_wanted_share[1] == 1.0, "the demand is seen against what is delivered"


def test_change_applies_from_the_next_second() -> None:
    lab = Lab(small_nodes(busy(0), busy(1)))
    lab.until(5)
    assert delivered(lab)[0] == pytest.approx(delivered(lab)[1])
    lab.ask(SetProcessors(VmId(0), 2, Scheduling(weight=300)))
    lab.until(6)
    assert delivered(lab)[0] / delivered(lab)[1] == pytest.approx(3.0)


CLAIMS = st.lists(st.tuples(st.floats(0, 4), st.integers(1, 10_000), st.floats(0, 1)), min_size=1, max_size=12)


@pytest.mark.slow
@given(CLAIMS, st.floats(0.1, 16))
def test_sharing_with_claims(asked: list[tuple[float, int, float]], there: float) -> None:
    wants = np.array([[want for want, _, _ in asked]])
    weight = np.array([weight / 100 for _, weight, _ in asked])
    reserve = np.array([part for _, _, part in asked])
    reserve *= min(1.0, there / max(1e-9, reserve.sum()))
    got = share_processors(wants, np.zeros(len(asked), dtype=np.int64), np.array([there]), Claims(weight, reserve))[0]
    assert (got <= wants[0] + 1e-9).all()
    assert got.sum() == pytest.approx(min(there, wants.sum()), rel=1e-6)
    assert (got >= np.minimum(wants[0], reserve) - 1e-9).all()


# Second level address translation


def test_host_without_slat_uses_more_processor_time_and_memory() -> None:
    costs = {}
    for slat in (True, False):
        record = lab_record(guest(0, cpu=LoadCurve(level=0.5)), guest(1, cpu=LoadCurve(level=0.5)))
        nodes = tuple(replace(node, processor=replace(node.processor, slat=slat)) for node in record.nodes)
        lab = Lab(replace(record, nodes=nodes))
        lab.until(1)
        sample = _sample(lab)
        costs[slat] = (
            sample.node_overhead_share[0] / sample.node_cpu_share[0],
            sample.node_shadow_bytes[0],
            lab.world.cluster.free_bytes_on(NODE1),
        )
    assert costs[True][0] == pytest.approx(0.02)
    assert costs[False][0] == pytest.approx(0.10)
    assert (costs[True][1], costs[False][1]) == (0, 2 * MIB)
    assert costs[True][2] - costs[False][2] == 2 * MIB


def test_processors_are_replaced_in_an_empty_node_and_guests_boot_on_the_new_ones() -> None:
    lab = Lab(lab_record(busy(0)))
    assert "VM00 is running there" in ReplaceProcessors(NODE1, "xeon-e5440", 2).check(lab.world.cluster)[0].message
    lab.ask(TurnOffVm(VM))
    lab.ask(ReplaceProcessors(NODE1, "xeon-e5440", 2))
    assert not lab.world.cluster.nodes[NODE1].processor.slat
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert lab.vm.seen_features[-1] == "sse4.1"
    assert _sample(lab).node_cpu_share[0] == pytest.approx(2 / 8 / 0.9)


def test_missing_target_features_are_named_and_compatibility_mode_hides_them() -> None:
    lab = Lab(lab_record(busy(0)))
    lab.ask(ReplaceProcessors(1, "xeon-5160", 2))
    lab.ask(ResetVm(VM))
    problem = next(one for one in LiveMigrate(VM, 1).check(lab.world.cluster) if one.code == "processor-features")
    assert "sse4.1, sse4.2, popcnt" in problem.message
    assert SetProcessors(VM, 2, compatibility=True).check(lab.world.cluster)[0].code == "vm-not-off"
    lab.ask(TurnOffVm(VM))
    lab.ask(SetProcessors(VM, 2, compatibility=True))
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert "sse3" in lab.vm.seen_features
    assert "ssse3" not in lab.vm.seen_features
    lab.ask(LiveMigrate(VM, 1))
    lab.until_quiet()
    assert lab.vm.owner == 1


def test_migration_between_intel_and_amd_is_refused() -> None:
    lab = Lab(lab_record(busy(0)))
    lab.ask(ReplaceProcessors(1, "opteron-2356", 2))
    lab.ask(TurnOffVm(VM))
    lab.ask(SetProcessors(VM, 2, compatibility=True))
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert [one.code for one in LiveMigrate(VM, 1).check(lab.world.cluster)] == ["processor-vendor"]


# Drivers


def emulated(iops: float, components: bool = False) -> VirtualMachine:
    """A Linux guest that reads and writes."""
    vm = guest(0)
    return replace(
        vm,
        guest=Guest("Linux (Debian 6)", integration_components=components),
        load=replace(vm.load, disk_iops=LoadCurve(level=iops)),
    )


def test_emulated_devices_use_host_time_and_limit_throughput() -> None:
    shares, served = {}, {}
    for components in (True, False):
        lab = Lab(lab_record(emulated(4000.0, components)))
        lab.until(1)
        sample = _sample(lab)
        shares[components], served[components] = sample.node_cpu_share[0], sample.vm_iops[0]
        assert sample.vm_iops_wanted[0] == 4000
    more = MAX_EMULATED_IOPS * EXTRA_SECONDS_AN_OPERATION
    assert shares[False] - shares[True] == pytest.approx(more / lab.world.cluster.nodes[NODE1].processor.logical)
    assert (served[True], served[False]) == (4000, MAX_EMULATED_IOPS)


def test_drivers_take_effect_at_the_next_start() -> None:
    lab = Lab(lab_record(emulated(1000.0)))
    assert ShutDownVm(VM).check(lab.world.cluster)[0].code == "no-integration-components"
    lab.ask(InstallIntegrationServices(VM))
    assert not lab.vm.guest.integration_components
    assert InstallIntegrationServices(VM).check(lab.world.cluster)[0].code == "installed"
    lab.ask(ResetVm(VM))
    assert lab.vm.guest == Guest("Linux (Debian 6)")
    assert not ShutDownVm(VM).check(lab.world.cluster)
    lab.until(1)
    assert not _sample(lab).node_overhead_share[0] > 0.021


def test_some_guests_have_no_drivers() -> None:
    vm = replace(guest(0), guest=Guest("NetWare 6.5", integration_components=False))
    problem = InstallIntegrationServices(VM).check(Lab(lab_record(vm)).world.cluster)[0]
    assert "no integration services for NetWare 6.5" in problem.message


def test_replacing_processors_enables_hardware_virtualization() -> None:
    record = lab_record(nodes=2)
    nodes = tuple(replace(node, hardware_virtualisation=False) for node in record.nodes)
    lab = Lab(replace(record, nodes=nodes))
    lab.ask(ReplaceProcessors(NODE2, "xeon-x5650", 2))
    assert [node.hardware_virtualisation for node in lab.world.cluster.nodes.values()] == [False, True]


@pytest.mark.parametrize(("limit_percent", "codes"), [(10, ["limit-below-load"]), (25, []), (100, [])])
def test_limit_below_the_load_has_a_warning(limit_percent: int, codes: list[str]) -> None:
    lab = Lab(lab_record(guest(0, cpu=LoadCurve(level=0.25))))
    request = SetProcessors(VM, 2, Scheduling(limit_percent=limit_percent))
    assert [problem.code for problem in request.check(lab.world.cluster)] == codes
