"""An outage doesn't make the capacity last longer."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityResource
from hvgui.lab.capacity.report import capacity_report

pytestmark = pytest.mark.slow


def memory_of(lab: Lab) -> CapacityResource:
    report = capacity_report(lab.world.cluster, lab.world.now_ns, CapacityQuestion(growth_percent=20))
    return next(resource for resource in report.resources if resource.kind == "memory")


def test_use_is_the_same_in_every_phase_of_a_failover() -> None:
    lab = Lab.new(nodes=4, vms=12, memory="64 GB")
    used_bytes = memory_of(lab).used
    lab.crash("NODE1")
    for seconds in (1, 40, 220, 5, 20, 200):
        lab.run(seconds=seconds)
        assert memory_of(lab).used == pytest.approx(used_bytes, rel=0.05), lab.now_seconds


def test_vms_that_have_failed_without_their_storage_count() -> None:
    lab = Lab.new(nodes=3, vms=6)
    used_bytes = memory_of(lab).used
    lab.fail_san(lab.sans[0].name)
    lab.run(minutes=35)
    assert not any(vm.assigned_bytes for vm in lab.vms)
    assert memory_of(lab).used == pytest.approx(used_bytes, rel=0.05)


def test_memory_has_run_out_while_a_vm_finds_no_node() -> None:
    lab = Lab.new(nodes=3, vms=0, memory="32 GB")
    for name, node, memory in (("LARGE", "NODE1", "26 GB"), ("A", "NODE2", "8 GB"), ("B", "NODE3", "8 GB")):
        lab.new_vm(name, node, memory=memory, volume="Volume1", then_start=True)
    lab.run_until_idle()
    lab.crash("NODE1")
    lab.run(minutes=8)
    assert not lab.vms["LARGE"].is_running
    assert memory_of(lab).runway.is_over
