"""A step that writes disks teaches the speed of its route. If it had company, only the slow end."""

import contextlib
import uuid

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, StorageJob, StorageRoute, TimedJob
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepCause, StepGoal
from hvgui.lab.importing.recorded import read_recording
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.real_cluster.steps.readings.stopwatch import StepStopwatch
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.inventories.one_host import host_record
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

ASSUMED_BYTES_PER_SECOND = 800e6


@pytest.fixture
def practice(tmp_path):
    started = []

    def start(speed_factor: float = 0.2) -> CarriedCluster:
        record = practice_record()
        san = replace(record.sans[0], bytes_per_second=speed_factor * ASSUMED_BYTES_PER_SECOND)
        vms = tuple(vm for vm in record.vms if vm.name in ("DC01", "WEB01", "TEST05"))
        vms = tuple(replace(vm, id=number) for number, vm in enumerate(vms))
        source = SteppedSource(SimulatedCluster(replace(record, sans=(san,), vms=vms)))
        carried = CarriedCluster(tmp_path / "practice.hvrec", source)
        started.append(carried)
        carried.gate.allow(carried.session.name)
        assert carried.cluster.sans[0].bytes_per_second == ASSUMED_BYTES_PER_SECOND
        return carried

    yield start
    for carried in started:
        carried.session.close()


def vm_named(cluster, name: str):
    return next(vm for vm in cluster.vms.values() if vm.name == name)


def fixed_disk(cluster, name: str, gigabytes: int, vm: str = "DC01") -> AddDisks:
    return AddDisks(vm_named(cluster, vm).id, (NewDisk(DiskKind.FIXED, name, gigabytes * GIB, volume=0),))


def imported(cluster, name: str, gigabytes: int) -> ImportVm:
    vm = vm_named(cluster, "TEST05")
    path = f"{cluster.volumes[0].path}\\{name}\\system.vhdx"
    sizes = {"size_bytes": 100 * GIB, "file_bytes": gigabytes * GIB}
    disk = replace(vm.disks[0], name="system.vhdx", path=path, volume=0, **sizes)
    adapters = tuple(replace(adapter, mac="") for adapter in vm.adapters)
    guid = str(uuid.uuid5(uuid.NAMESPACE_DNS, name))
    copy = replace(vm, name=name, role="", guid=guid, state=VmState.OFF, disks=(disk,), adapters=adapters)
    return ImportVm(replace(copy, guest=replace(vm.guest, identity=vm.guid)), connect_anyway=True)


def finish(carried: CarriedCluster) -> TimedJob | None:
    while carried.gate.steps[-1].is_open:
        carried.read(seconds=20)
    carried.read()
    end = carried.gate.steps[-1].end
    assert end.cause is StepCause.CONFIRMED
    return end.timed_job


@pytest.mark.parametrize("speed_factor", [0.2, 5.0])
@pytest.mark.parametrize("request_for", [fixed_disk, imported])
def test_second_job_is_forecast_within_threefold(practice, request_for, speed_factor):
    carried = practice(speed_factor)
    first = carried.prepare(request_for(carried.cluster, "first", 30))
    assert first.forecast.time_range.is_too_wide
    carried.send(first)
    finish(carried)
    second = carried.prepare(request_for(carried.cluster, "second", 45))
    low_seconds, high_seconds = second.forecast.time_range.ends_seconds
    carried.send(second)
    assert low_seconds < finish(carried).seconds < high_seconds <= 3 * low_seconds


def test_recording_keeps_the_time_for_its_labs(practice, tmp_path):
    carried = practice()
    carried.send(carried.prepare(fixed_disk(carried.cluster, "first", 5)))
    job = finish(carried)
    carried.session.close()
    assert (job.route, job.size_bytes) == (StorageRoute(StorageJob.ZEROS, "Volume1"), pytest.approx(5 * GIB))
    assert read_recording(tmp_path / "practice.hvrec").record.sans[0].timed_jobs == (job,)


def test_job_beside_another_only_shortens_the_longest_time(practice):
    carried = practice()
    first = carried.prepare(fixed_disk(carried.cluster, "first", 30))
    carried.send(first)
    assert carried.simulated.apply(MoveStorage(vm_named(carried.simulated.world.cluster, "WEB01").id, 1)).accepted
    job = finish(carried)
    assert job.had_company
    carried.read(20, seconds=60)
    assert not carried.simulated.world.cluster.tasks
    assert (carried.cluster.sans[0].timed_jobs, carried.cluster.sans[0].copy_speeds) == ((job,), ())
    before = first.forecast.time_range
    after = carried.prepare(fixed_disk(carried.cluster, "second", 30)).forecast.time_range
    assert after.low_seconds <= before.low_seconds
    assert job.seconds < after.high_seconds < 2 * job.seconds < before.high_seconds


@pytest.mark.parametrize("company", ["none", "another step", "a silent node"])
def test_time_of_the_script_had_company_if_anything_else_can_have_run(practice, company):
    carried = practice()
    planned = TimedJob(StorageRoute(StorageJob.ZEROS, "Volume1"), 30 * GIB)
    sent = SentStep(0, "a", "", "", StepGoal(RealStepKind.ADD_DISK, "HV01", "vm"), "", job_to_time=planned)
    open_steps = [sent, replace(sent, id="b")] if company == "another step" else [sent]
    if company == "a silent node":
        carried.simulated.silence("HV02")
    stopwatch = StepStopwatch(sent)
    stopwatch.on_reading(carried.simulated.light_reading(), open_steps)
    job = stopwatch.timed_job(f" Timed: 90500 ms | zeros | {30 * GIB} bytes | to Volume1\r\n")
    assert job == replace(planned, seconds=90.5, had_company=company != "none")


def test_step_on_a_host_teaches_the_speed_of_its_drive(tmp_path):
    def on_drive(name: str) -> AddDisks:
        disk = NewDisk(DiskKind.FIXED, name, 20 * GIB, local_node=0, folder="D:\\VMs")
        return AddDisks(vm_named(carried.cluster, "DC1").id, (disk,))

    carried = CarriedCluster(tmp_path / "host.hvrec", SteppedSource(SimulatedCluster(host_record())))
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        first = carried.prepare(on_drive("first"))
        assert first.forecast.time_range.is_too_wide
        assert "Stop-Timing 'zeros | " in first.script
        carried.send(first)
        job = finish(carried)
        low_seconds, high_seconds = carried.prepare(on_drive("second")).forecast.time_range.ends_seconds
    assert job.route == StorageRoute(StorageJob.ZEROS, "D: on MILL-HV1")
    assert low_seconds < job.seconds < high_seconds <= 3 * low_seconds
    assert read_recording(tmp_path / "host.hvrec").record.node_drives[1].timed_jobs == (job,)
