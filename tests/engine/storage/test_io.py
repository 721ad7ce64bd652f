"""Guest I/O: how throughput is shared, latency, the effect on other guests, growing disks and full volumes."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, PROFILES
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import narrowed
from hvgui.engine.physics.storage import MAX_UTILISATION, latency_seconds
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.storage.sans import FailPath, FailSan, SetPathSpeed
from hvgui.requests.storage.shared_volumes import TurnOnRedirectedAccess
from hvgui.requests.vms.lifecycle import ResumeVm, SaveVm, StartVm
from tests.harness.clusters.small_cluster import CLIENTS
from tests.harness.engine.engine_world import LINK, NODE1, NODE2, VM, Lab, guest
from tests.harness.engine.storage_labs import OWN, SAN, SCSI, VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.long_form import short_or_long

IO = 8192.0


def sample(lab: Lab) -> MetricsSample:
    """The current metrics."""
    return metrics_sample(lab.world)


def test_demand_within_capacity_is_served_in_full() -> None:
    lab = Lab(storage_record(busy_guest(0, iops=100), busy_guest(1, owner=1, iops=300, volume=VOLUME2)))
    lab.until(3.0)
    figures = sample(lab)
    assert figures.vm_iops.tolist() == [100, 300]
    assert figures.lun_iops.tolist() == [100, 300, 0, 0, 0]
    assert figures.volume_direct_bytes_per_second.tolist() == [100 * IO, 300 * IO]
    assert figures.volume_redirected_bytes_per_second.tolist() == [0, 0]
    busy = 400 * IO / 125e6
    assert figures.lun_latency_seconds[0] == pytest.approx(0.0005 / (1 - busy))
    assert figures.volume_latency_seconds[0] == figures.lun_latency_seconds[0]


def test_higher_demand_gets_a_larger_share_of_a_saturated_san() -> None:
    lab = Lab(storage_record(busy_guest(0, iops=5_000), busy_guest(1, owner=1, iops=15_000)))
    lab.until(1.0)
    figures = sample(lab)
    assert figures.vm_iops[1] == pytest.approx(3 * figures.vm_iops[0])
    assert figures.vm_iops.sum() * IO == pytest.approx(125e6)
    assert figures.lun_latency_seconds[0] == pytest.approx(0.0005 / (1 - MAX_UTILISATION))


def test_slow_path_affects_only_its_own_node() -> None:
    lab = Lab(storage_record(busy_guest(0, iops=5_000), busy_guest(1, owner=1, iops=5_000)))
    lab.ask(SetPathSpeed(NODE2, SAN, 8_192_000.0))
    lab.until(1.0)
    assert sample(lab).vm_iops.tolist() == [5_000, pytest.approx(1_000)]


def test_paused_vm_reads_nothing() -> None:
    lab = Lab(storage_record(busy_guest(0, iops=100)))
    lab.ask(FailSan(SAN))
    lab.until(2.0)
    figures = sample(lab)
    assert figures.vm_iops.tolist() == [0]
    assert figures.lun_latency_seconds[0] == 0


def test_redirected_reads_go_over_the_network_and_compete_with_a_migration() -> None:
    wanted = 90e6
    lab = Lab(storage_record(busy_guest(0, owner=1, iops=wanted / IO), guest(1, owner=1, gigabytes=4)))
    alone = Lab(storage_record(guest(1, owner=1, gigabytes=4)))
    lab.ask(FailPath(NODE2, SAN))
    lab.until(2.0)
    figures = sample(lab)
    assert figures.volume_redirected_bytes_per_second[0] == pytest.approx(wanted)
    assert figures.volume_direct_bytes_per_second[0] == 0
    assert figures.node_sent_bytes_per_second[NODE2] >= wanted
    assert figures.volume_latency_seconds[0] > figures.lun_latency_seconds[0]
    # Both over the client network: the migration gets half of it, the reads the other half.
    for one in (lab, alone):
        one.until(2.0)
        one.ask(LiveMigrate(VmId(1), NODE1, CLIENTS))
    lab.until(6.0)
    assert sample(lab).volume_redirected_bytes_per_second[0] == pytest.approx(LINK / 2, rel=1e-6)
    lab.until_quiet()
    alone.until_quiet()
    slow, fast = lab.ended().result, alone.ended().result
    assert slow is not None
    assert fast is not None
    copied = DEFAULT_PROFILE.timings.setup_seconds
    assert (slow.duration_seconds - copied) / (fast.duration_seconds - copied) == pytest.approx(2.0, rel=0.03)


def test_redirected_flow_exists_only_while_there_are_reads() -> None:
    lab = Lab(storage_record(busy_guest(0, owner=1, iops=1_000)))
    lab.ask(TurnOnRedirectedAccess(VOLUME1))
    lab.until(2.0)
    assert list(lab.world.redirected) == [(NODE2, VOLUME1)]
    lab.ask(SaveVm(VM))
    lab.until(4.0)
    assert lab.world.redirected == {}
    lab.until_quiet()
    assert not lab.world.flows.owners


def test_a_saved_state_shares_the_san_with_the_guests() -> None:
    def seconds(iops: float) -> float:
        lab = Lab(storage_record(busy_guest(0), busy_guest(1, owner=1, iops=iops)))
        lab.until(1.0)
        lab.ask(SaveVm(VM))
        lab.until_quiet()
        task = lab.ended()
        assert task.ended_ns is not None
        return task.ended_ns / 1e9 - 1.0 - DEFAULT_PROFILE.timings.quick_flush_seconds

    idle = seconds(0.0)
    assert seconds(0.2 * 125e6 / IO) == pytest.approx(idle / 0.8, rel=1e-3)
    assert seconds(10 * 125e6 / IO) == pytest.approx(idle / 0.5, rel=1e-3), "half of it at least"


def test_disks_grow_by_what_is_written_and_never_beyond_their_size() -> None:
    vm = busy_guest(0, growth=10 * MIB)
    lab = Lab(storage_record(vm))
    lab.until(600.5)
    grown = lab.vm.disks[0].file_bytes - 10 * GIB
    assert grown == 10 * 60 * 10 * MIB
    assert lab.world.cluster.volumes[VOLUME1].used_bytes == grown
    lab.until(3_600.0)
    assert lab.vm.disks[0].file_bytes == 40 * GIB
    assert lab.vm.state is VmState.RUNNING, "a disk that is full is the guest's affair"


def test_full_volume_stops_growing_vms_until_there_is_space() -> None:
    record = storage_record(busy_guest(0, growth=10 * MIB), busy_guest(1, growth=0.0, volume=VOLUME2))
    volumes = (replace(record.volumes[0], size_bytes=20 * GIB, used_bytes=18 * GIB), *record.volumes[1:])
    vm = record.vms[0]
    spare = replace(vm.disks[0], name="spare.vhd", path="C:\\ClusterStorage\\Volume1\\s.vhd", controller=SCSI)
    lab = Lab(replace(record, volumes=volumes, vms=(replace(vm, disks=(*vm.disks, spare)), record.vms[1])))
    lab.until(600.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL
    messages = {one.code: one.message for one in lab.sink.events}
    assert messages["paused-critical"] == "VM00 is paused because Volume1 has less than 200 MB of free space"
    assert lab.world.cluster.vms[VmId(1)].state is VmState.RUNNING
    lab.until(900.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL, "nobody is lost for want of room"
    used = lab.world.cluster.volumes[VOLUME1].used_bytes
    assert 0 < 20 * GIB - used < 200 * MIB, "it pauses before the volume is full"
    lab.world.cluster.put(replace(lab.vm, state=VmState.OFF, assigned_bytes=0))
    lab.ask(RemoveDisk(VM, spare.slot, delete_file=True))
    assert lab.world.cluster.volumes[VOLUME1].used_bytes < used


def test_space_freed_by_another_vm_resumes_waiting_vms() -> None:
    record = storage_record(busy_guest(0, growth=10 * MIB), replace(busy_guest(1), state=VmState.OFF, assigned_bytes=0))
    volumes = (replace(record.volumes[0], size_bytes=30 * GIB, used_bytes=29 * GIB), *record.volumes[1:])
    lab = Lab(replace(record, volumes=volumes))
    lab.until(300.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL
    other = lab.world.cluster.vms[VmId(1)]
    lab.ask(RemoveDisk(VmId(1), other.disks[0].slot, delete_file=True))
    assert lab.vm.state is VmState.RUNNING
    assert "runs-on" in lab.codes


def test_on_2012_r2_vms_wait_for_a_user_although_there_is_space_again() -> None:
    record = storage_record(busy_guest(0, growth=10 * MIB), replace(busy_guest(1), state=VmState.OFF, assigned_bytes=0))
    volumes = (replace(record.volumes[0], size_bytes=30 * GIB, used_bytes=29 * GIB), *record.volumes[1:])
    lab = Lab(replace(record, volumes=volumes, profile=PROFILES["2012 R2"]))
    lab.until(300.0)
    assert [one.code for one in ResumeVm(VM).check(lab.world.cluster)] == ["no-room"]
    lab.ask(RemoveDisk(VmId(1), lab.world.cluster.vms[VmId(1)].disks[0].slot, delete_file=True))
    lab.until(400.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL
    lab.ask(ResumeVm(VM))
    lab.until(420.0)
    assert lab.vm.state is VmState.RUNNING


def test_from_2016_on_full_volume_pauses_only_growing_vms_until_resumed_manually() -> None:
    """The other VM on the volume writes no new data, so it keeps running although the volume is full."""
    vms = (busy_guest(0, growth=10 * MIB), busy_guest(1, growth=0.0))
    other = replace(busy_guest(2), state=VmState.OFF, assigned_bytes=0)
    record = replace(storage_record(*vms, other), profile=PROFILES["2022"])
    volumes = (replace(record.volumes[0], size_bytes=30 * GIB, used_bytes=29 * GIB), *record.volumes[1:])
    lab = Lab(replace(record, volumes=volumes))
    lab.until(300.0)
    volume = lab.world.cluster.volumes[VOLUME1]
    assert (volume.used_bytes, lab.vm.state, lab.vm.lacks_room) == (volume.size_bytes, VmState.PAUSED_CRITICAL, True)
    assert lab.world.cluster.vms[VmId(1)].state is VmState.RUNNING
    assert [one.code for one in ResumeVm(VM).check(lab.world.cluster)] == ["no-room"]
    lab.ask(RemoveDisk(VmId(2), other.disks[0].slot, delete_file=True))
    lab.until(400.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL, "it doesn't continue by itself"
    lab.ask(ResumeVm(VM))
    assert (lab.vm.state, lab.vm.lacks_room) == (VmState.RUNNING, False)
    lab.until(600.0)
    assert lab.vm.state is VmState.RUNNING


def busy_lab(iops: list[float], growth: list[float], owners: list[int], *, on_lun: bool) -> Lab:
    vms = []
    for number, (wanted, grows, owner) in enumerate(zip(iops, growth, owners, strict=True)):
        vm = busy_guest(number, 0 if on_lun and not number else owner, iops=wanted, growth=grows)
        if on_lun and not number:
            vm = busy_guest(number, 0, iops=wanted, growth=grows, lun=OWN)
        noisy = replace(vm.load, disk_iops=LoadCurve(level=wanted, noise=0.3))
        vms.append(replace(vm, load=noisy))
    return Lab(storage_record(*vms))


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(
    iops=st.lists(st.floats(0, 60_000), min_size=3, max_size=3),
    growth=st.lists(st.floats(0, 50e6), min_size=3, max_size=3),
    owners=st.lists(st.integers(0, 2), min_size=3, max_size=3),
    on_lun=st.booleans(),
    broken=st.sets(st.integers(0, 2), max_size=2),
    speed=st.floats(1e6, 1e9),
    redirect=st.booleans(),
)
def test_throughput_never_exceeds_capacity(
    iops: list[float],
    growth: list[float],
    owners: list[int],
    on_lun: bool,
    broken: set[int],
    speed: float,
    redirect: bool,
) -> None:
    lab = busy_lab(iops, growth, owners, on_lun=on_lun)
    lab.ask(SetPathSpeed(NODE1, SAN, speed))
    for node in sorted(broken):
        lab.ask(FailPath(NodeId(node), SAN))
    lab.until(5.0)
    if redirect:
        lab.ask(TurnOnRedirectedAccess(VOLUME1))
    lab.until(65.0)
    figures, cluster = sample(lab), lab.world.cluster
    slack = 1 + 1e-9
    assert (figures.vm_iops <= figures.vm_iops_wanted * slack).all()
    assert figures.lun_bytes_per_second.sum() <= 125e6 * slack
    assert figures.lun_iops.sum() <= 20_000 * slack
    assert (figures.volume_redirected_bytes_per_second <= 2 * LINK * slack).all()
    assert figures.vm_iops.sum() == pytest.approx(figures.lun_iops.sum())
    assert (figures.lun_latency_seconds <= 0.0005 / (1 - MAX_UTILISATION) * slack).all()
    for vm in cluster.vms.values():
        assert all(disk.file_bytes <= disk.size_bytes for disk in vm.disks)
    assert all(0 <= volume.used_bytes <= volume.size_bytes for volume in cluster.volumes.values())


@pytest.mark.slow
@settings(max_examples=short_or_long(25, 100))
@given(
    iops=st.lists(st.floats(1, 20_000), min_size=3, max_size=3),
    growth=st.lists(st.floats(0, 5e6), min_size=3, max_size=3),
    cuts=st.lists(st.floats(0.1, 130.0), min_size=1, max_size=6),
    stop=st.floats(0.5, 60.0),
)
def test_slices_forks_and_checkpoints_change_nothing(
    iops: list[float], growth: list[float], cuts: list[float], stop: float
) -> None:
    def begun() -> Lab:
        lab = busy_lab(iops, growth, [0, 1, 2], on_lun=True)
        lab.ask(TurnOnRedirectedAccess(VOLUME1))
        lab.ask(SaveVm(VmId(1)))
        return lab

    whole, cut = begun(), begun()
    whole.until(stop)
    whole.ask(FailPath(NodeId(2), SAN))
    whole.until(130.0)
    for moment in sorted([*cuts, stop]):
        cut.until(moment)
        cut.world = restore(snapshot(cut.world)) if int(moment * 10) % 2 else cut.world.fork()
        if moment == stop and len([one for one in cut.codes if one == "path-failed"]) == 0:
            cut.ask(FailPath(NodeId(2), SAN))
    cut.until(130.0)
    assert cut.world.cluster.record() == whole.world.cluster.record()
    assert [event.message for event in cut.sink.events] == [event.message for event in whole.sink.events]
    assert np.array_equal(sample(cut).vm_iops, sample(whole).vm_iops)


def test_latency_rises_with_the_load_and_stays_bounded() -> None:
    at = np.linspace(0.0, 1.5, 50)
    seconds = latency_seconds(0.0005, at)
    assert (np.diff(seconds) >= 0).all()
    assert seconds[0] == 0.0005
    assert seconds[-1] == pytest.approx(0.025)


def test_trimmed_world_keeps_the_read_load_of_other_vms() -> None:
    lab = Lab(storage_record(busy_guest(0), busy_guest(1, owner=1, iops=0.3 * 125e6 / IO)))
    lab.until(1.0)
    small = Lab(storage_record(guest()))
    small.world = restore(snapshot(narrowed(lab.world, {VM})))
    assert list(small.world.cluster.vms) == [VM]
    for one in (lab, small):
        one.ask(SaveVm(VM))
        one.until_quiet()
    assert small.ended().ended_ns == lab.ended().ended_ns


def test_starting_vm_is_not_paused_until_it_is_running() -> None:
    off = replace(busy_guest(0, growth=10 * MIB), state=VmState.OFF, assigned_bytes=0)
    record = replace(storage_record(off), profile=PROFILES["2022"])
    beside_its_memory = record.volumes[0].size_bytes - off.memory_bytes
    volumes = (replace(record.volumes[0], used_bytes=beside_its_memory), *record.volumes[1:])
    lab = Lab(replace(record, volumes=volumes))
    lab.until(55.0)
    lab.ask(StartVm(VM))
    lab.until(61.0)
    assert lab.vm.state is VmState.STARTING
    lab.until(121.0)
    assert lab.vm.state is VmState.PAUSED_CRITICAL
