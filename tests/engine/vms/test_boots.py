"""VMs that start together share processors and disks. From 2012 on, a node starts at most 32 at once."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.engine.engine_world import NODE1, NODE2, Lab, guest, lab_record
from tests.harness.engine.failover_labs import PATIENT

VMS = 40


def boot_storm(year: str) -> Lab:
    """Many small VMs lose their node at once. Their SAN handles 1,000 operations per second."""
    vms = (replace(guest(row, gigabytes=1), failover=PATIENT) for row in range(VMS))
    record = lab_record(*vms, profile=PROFILES[year])
    record = replace(
        record,
        nodes=tuple(replace(node, memory_bytes=2 * node.memory_bytes) for node in record.nodes),
        sans=tuple(replace(san, iops=1_000.0) for san in record.sans),
    )
    lab = Lab(record)
    lab.ask(CrashNode(NODE1))
    return lab


@pytest.mark.parametrize(("year", "most", "times_longer"), [("2008 R2", 40, 8.0), ("2012 R2", 32, 8.0)])
def test_boot_storm_takes_the_expected_time(year: str, most: int, times_longer: float) -> None:
    lab, starting = boot_storm(year), 0
    while lab.world.failed_vms or lab.world.procedures or lab.world.silent_nodes:
        lab.api.step()
        starting = max(starting, sum(vm.state is VmState.STARTING for vm in lab.world.cluster.vms.values()))
    assert starting == most
    assert all(vm.state is VmState.RUNNING for vm in lab.world.cluster.vms.values())
    boots = [seconds_until_running(lab, number) for number in range(VMS)]
    boot = PROFILES[year].timings.boot_seconds
    assert min(boots) == pytest.approx(boot, abs=3.0)
    assert max(boots) == pytest.approx(boot * times_longer, rel=0.3)
    assert not any(lab.world.boots_on.values())


def seconds_until_running(lab: Lab, number: int) -> float:
    """The time from when the first VM begins to start until this one is running."""
    task = lab.sink.tasks[number]
    return ((task.ended_ns or 0) - lab.sink.tasks[0].asked_ns) / 1e9


def test_boot_storm_continues_from_a_checkpoint() -> None:
    lab = boot_storm("2012 R2")
    lab.until(60.0)
    copy = lab.fork()
    copy.world = restore(snapshot(lab.world))
    for one in (lab, copy):
        one.until(400.0)
    assert copy.world.cluster.record() == lab.world.cluster.record()


def test_manually_started_vms_also_wait_their_turn() -> None:
    """A user selects all VMs of a node and starts them."""
    vms = (guest(row, gigabytes=1, state=VmState.OFF) for row in range(VMS))
    record = lab_record(*vms, profile=PROFILES["2022"])
    nodes = tuple(replace(node, memory_bytes=2 * node.memory_bytes) for node in record.nodes)
    lab = Lab(replace(record, nodes=nodes))
    for row in range(VMS):
        lab.ask(StartVm(VmId(row)))
    found = [vm.state for vm in lab.world.cluster.vms.values()]
    assert (found.count(VmState.STARTING), found.count(VmState.OFF)) == (32, VMS - 32)
    assert lab.world.cluster.free_bytes_on(NODE1) == nodes[0].memory_for_vms_bytes - VMS * GIB
    lab.world = restore(snapshot(lab.world))
    lab.until_quiet()
    assert {vm.state for vm in lab.world.cluster.vms.values()} == {VmState.RUNNING}
    assert lab.world.cluster.running_tasks_on(NODE1) == ()


@pytest.mark.parametrize("year", ["2008 R2", "2022"])
def test_vms_that_restart_on_another_node_share_its_disks(year: str) -> None:
    """They were moved offline. The SAN has enough IOPS for two VMs to boot at full speed."""
    record = lab_record(*(guest(row, gigabytes=1) for row in range(8)), profile=PROFILES[year])
    lab = Lab(replace(record, sans=tuple(replace(san, iops=400.0) for san in record.sans)))
    for row in range(8):
        lab.ask(MoveVm(VmId(row), NODE2))
    lab.until_quiet()
    slowest = max(task.result.duration_seconds for task in lab.sink.tasks if task.result is not None)
    timings = record.profile.timings
    assert slowest == pytest.approx(timings.shutdown_seconds + 2.0 + 4 * timings.boot_seconds, abs=1.0)


def test_vm_turned_off_while_booting_no_longer_counts() -> None:
    lab = Lab(lab_record(guest(state=VmState.OFF), profile=PROFILES["2022"]))
    lab.ask(StartVm(lab.vm.id))
    assert (lab.world.boots_on, lab.world.boots_from) == ({NODE1: 1}, {SanId(0): 1})
    lab.ask(TurnOffVm(lab.vm.id))
    assert (lab.world.boots_on, lab.world.boots_from) == ({NODE1: 0}, {SanId(0): 0})
