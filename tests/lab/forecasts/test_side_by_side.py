"""Comparing a cluster with and without SLAT or drivers doesn't change the lab."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT, GOODPUT_SHARE
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import SideBySide, SideQuestion, SideSubject
from hvgui.cluster.rules.network.switches import switch_table
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.experiments.comparisons import side_by_side
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from tests.harness.engine.engine_world import guest, lab_record

LINUX = VmId(3)


@pytest.fixture(scope="module")
def world() -> World:
    made = new_world(sample("article-lab"), seed=1)
    run.advance_to(made, 5 * NANOSECONDS, Recorder())
    return made


def test_slat_saves_time_and_memory(world: World) -> None:
    before = saved_world.snapshot(world)
    answer = side_by_side(world, SideQuestion(SideSubject.SLAT, NodeId(0)))
    assert answer.has.overhead_share == pytest.approx(0.02)
    assert answer.lacks.overhead_share == pytest.approx(0.10)
    assert (answer.has.shadow_bytes, answer.lacks.shadow_bytes) == (0.0, 3 * MIB)
    assert answer.has.guest_share > answer.lacks.guest_share
    assert saved_world.snapshot(world) == before


def test_emulated_devices_are_slower_and_cost_the_host_time(world: World) -> None:
    answer = side_by_side(world, SideQuestion(SideSubject.DRIVERS, NodeId(1), LINUX))
    assert answer.lacks.vm_network_bytes_per_second == 12.5e6 < answer.has.vm_network_bytes_per_second
    assert answer.lacks.vm_iops < answer.has.vm_iops
    assert answer.lacks.overhead_share > answer.has.overhead_share


def _drivers_compared(record: ClusterRecord) -> SideBySide:
    return side_by_side(new_world(record), SideQuestion(SideSubject.DRIVERS, NodeId(1), LINUX))


@pytest.mark.slow
@pytest.mark.parametrize(("link_rate", "iops"), [(GIGABIT / 20, 500.0), (GIGABIT, 2_000.0), (4 * GIGABIT, 6_000.0)])
def test_full_load_gets_what_the_link_and_the_storage_deliver(link_rate: float, iops: float) -> None:
    record = sample("article-lab")
    links = tuple(replace(link, bytes_per_second=link_rate) if link.network == 0 else link for link in record.links)
    answer = _drivers_compared(replace(record, links=links, sans=(replace(record.sans[0], iops=iops),)))
    goodput = link_rate * GOODPUT_SHARE
    assert 0.49 * goodput <= answer.has.vm_network_bytes_per_second <= goodput
    assert answer.lacks.vm_network_bytes_per_second == pytest.approx(
        min(12.5e6, answer.has.vm_network_bytes_per_second)
    )
    assert answer.has.vm_iops == pytest.approx(iops, rel=0.05), "the other node keeps a little"
    assert answer.lacks.vm_iops <= min(iops, 1_500.0)


@pytest.mark.slow
@pytest.mark.parametrize(("release", "vcpus", "gigabits"), [("2008 R2", 4, 4), ("2022", 1, 4), ("2022", 4, 16)])
def test_drivers_deliver_no_more_than_the_processors_handle(release: str, vcpus: int, gigabits: int) -> None:
    record = lab_record(replace(guest(), vcpus=vcpus), profile=PROFILES[release])
    record = replace(record, links=tuple(replace(link, bytes_per_second=100 * GIGABIT) for link in record.links))
    answer = side_by_side(new_world(record), SideQuestion(SideSubject.DRIVERS, NodeId(0), VmId(0)))
    assert answer.has.vm_network_bytes_per_second == gigabits * GIGABIT


@pytest.mark.slow
@pytest.mark.parametrize("lack", ["adapter", "link", "shared storage"])
def test_demand_is_no_result_where_no_limit_is_known(lack: str) -> None:
    record = sample("article-lab")
    vm = record.vms[LINUX]
    if lack == "adapter":
        vm = replace(vm, adapters=())
    elif lack == "link":
        record = replace(record, links=tuple(replace(link, up=link.network != 0) for link in record.links))
    else:
        vm = replace(vm, highly_available=False, disks=tuple(replace(disk, lun=None, volume=None) for disk in vm.disks))
    answer = _drivers_compared(replace(record, vms=tuple(vm if other.id == LINUX else other for other in record.vms)))
    is_of_disks = lack == "shared storage"
    assert (bool(answer.why_no_disks), bool(answer.why_no_network)) == (is_of_disks, not is_of_disks)
    assert (answer.has.vm_iops if is_of_disks else answer.has.vm_network_bytes_per_second) == 0.0


def test_switch_learns_the_port_once_the_vm_has_sent_its_packet(world: World) -> None:
    fork, told = world.fork(), Recorder()
    ports = {row.vm: row.port for row in switch_table(fork.cluster)}
    assert (ports[VmId(0)], ports[LINUX]) == (1, 3)
    run.apply(fork, LiveMigrate(VmId(0), NodeId(1)), told)
    while not any(event.code == "resumed" for event in told.events):
        run.step(fork, told)
    assert {row.vm: row.port for row in switch_table(fork.cluster)}[VmId(0)] == 1, "the packet is on its way"
    run.step(fork, told)
    assert {row.vm: row.port for row in switch_table(fork.cluster)}[VmId(0)] == 3
    assert "from port 1 to port 3" in next(event.message for event in told.events if event.code == "switch-learned")


def test_switch_learns_the_port_after_a_quick_migration(world: World) -> None:
    fork, told = world.fork(), Recorder()
    run.apply(fork, QuickMigrate(VmId(0), NodeId(1)), told)
    while not told.tasks:
        run.step(fork, told)
    assert "from port 1 to port 3" in next(event.message for event in told.events if event.code == "switch-learned")
