"""Guests wait behind what jobs have in progress, on each kind of device, and only if they share it."""

import csv
from itertools import pairwise
from pathlib import Path
from random import Random
from statistics import median

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.devices import DeviceKind
from hvgui.cluster.results.job_route import read_job_route
from hvgui.cluster.results.metrics import disk_latency_seconds
from hvgui.cluster.results.storage_load import read_storage_load
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.physics.job_queues import JOB_OPERATIONS, count_operations, count_queued, wait_seconds
from hvgui.engine.state.world import Recorder
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.sans import SetPathSpeed, SetSanNetwork
from hvgui.requests.storage.shared_volumes import TurnOnRedirectedAccess
from tests.harness.engine.storage_labs import SAN, VOLUME1, VOLUME2, busy_guest, storage_record

DEVICES = ("san", "path", "iscsi", "redirected")
_NODE = 1
_NEIGHBOR = 6
"""On the node of the jobs, whose VMs come before it."""
_STRANGER = 7
"""On the coordinator."""
_PLENTY = 1e12


def sample_with(device, bytes_per_second, jobs, iops=10.0, san_bytes_per_second=_PLENTY):
    """Return a sample of a cluster in which one device limits the jobs that create disks."""
    writers = [replace(busy_guest(number, _NODE), scsi_controllers=1) for number in range(_NEIGHBOR)]
    record = storage_record(*writers, busy_guest(_NEIGHBOR, _NODE, iops=iops), busy_guest(_STRANGER, 0, iops=10.0))
    san = replace(
        record.sans[0], bytes_per_second=bytes_per_second if device == "san" else san_bytes_per_second, iops=1e6
    )
    links = tuple(replace(link, bytes_per_second=bytes_per_second) for link in record.links)
    world = new_world(replace(record, sans=(san,), links=links), seed=1)
    requests = {
        "san": [],
        "path": [SetPathSpeed(node=_NODE, san=SAN, bytes_per_second=bytes_per_second)],
        "iscsi": [SetSanNetwork(SAN, links[0].network)],
        "redirected": [TurnOnRedirectedAccess(VOLUME1)],
    }[device]
    requests += [AddDisks(vm, (NewDisk(DiskKind.FIXED, f"new{vm}", 50 * GIB, volume=VOLUME1),)) for vm in range(jobs)]
    for request in requests:
        outcome = run.apply(world, request, Recorder())
        assert outcome.accepted, outcome.problems
    run.advance_to(world, 10 * NANOSECONDS, Recorder())
    return metrics_sample(world)


@pytest.mark.parametrize("device", DEVICES)
@pytest.mark.parametrize("seed", range(3))
def test_wait_never_falls_with_more_jobs_or_less_bandwidth(device, seed):
    random = Random(f"{device} {seed}")
    speed = random.uniform(80e6, 120e6)
    # From a nearly idle neighbor to one that would fill the device alone.
    iops = random.uniform(0.7, 1.4) * (100, 4_000, 12_000)[seed]
    jobs = 0
    latencies = []
    for change in ("none", "jobs", *random.sample(["jobs", "speed"] * 2, 4)):
        if change == "jobs":
            jobs += random.randint(1, 2)
        elif change == "speed":
            speed *= random.uniform(0.3, 0.95)
        latencies.append(disk_latency_seconds(sample_with(device, speed, jobs, iops), _NEIGHBOR))
    assert all(before < after for before, after in pairwise(latencies)), latencies


@pytest.mark.parametrize("device", DEVICES)
def test_only_vms_that_share_the_device_wait_for_all_that_is_in_progress(device):
    idle = sample_with(device, 100e6, jobs=0)
    busy = sample_with(device, 100e6, jobs=2)
    load = read_storage_load(busy.disks, SAN, {0}, is_running=True)
    slowed = [_NEIGHBOR, _STRANGER] if device == "san" else [_NEIGHBOR]
    assert load.slowed_vm_bits == sum(1 << vm for vm in slowed)
    assert (read_job_route(busy.disks, {0}).limit.device.kind is DeviceKind.SAN) == (device == "san")
    assert load.other_job_bytes_per_second == load.job_bytes_per_second
    for vm in (_NEIGHBOR, _STRANGER):
        expected_seconds = 8 * MIB / load.job_bytes_per_second if vm in slowed else 0.0
        added_seconds = disk_latency_seconds(busy, vm) - disk_latency_seconds(idle, vm)
        assert added_seconds == pytest.approx(expected_seconds, abs=1e-4)
    both = [disk_latency_seconds(busy, vm) for vm in (_NEIGHBOR, _STRANGER)]
    assert busy.volume_latency_seconds[VOLUME1] == pytest.approx(sum(both) / 2)


def test_redirected_job_waits_in_the_san_like_a_direct_one_of_its_speed():
    redirected = sample_with("redirected", 100e6, jobs=1, san_bytes_per_second=150e6)
    load = read_storage_load(redirected.disks, SAN, {0}, is_running=True)
    direct = sample_with("path", load.job_bytes_per_second, jobs=1, san_bytes_per_second=150e6)
    assert load.slowed_vm_bits >> _STRANGER
    expected_seconds = disk_latency_seconds(direct, _STRANGER)
    assert disk_latency_seconds(redirected, _STRANGER) == pytest.approx(expected_seconds, rel=0.02)


def test_redirected_access_only_delays_its_own_volume_away_from_the_coordinator():
    guests = (
        busy_guest(0, _NODE, iops=10.0),
        busy_guest(1, _NODE, iops=10.0, volume=VOLUME2),
        busy_guest(2, 0, iops=10.0),
    )
    world = new_world(storage_record(*guests), seed=1)
    run.advance_to(world, 2 * NANOSECONDS, Recorder())
    direct = metrics_sample(world)
    assert run.apply(world, TurnOnRedirectedAccess(VOLUME1), Recorder()).accepted
    run.advance_to(world, 10 * NANOSECONDS, Recorder())
    redirected = metrics_sample(world)
    added_seconds = [disk_latency_seconds(redirected, vm.id) - disk_latency_seconds(direct, vm.id) for vm in guests]
    assert added_seconds[0] > 0
    assert added_seconds[1:] == pytest.approx([0, 0])


def test_own_vm_of_a_job_is_not_among_the_slowed_ones():
    load = read_storage_load(sample_with("san", 100e6, jobs=1).disks, SAN, {0, _NEIGHBOR}, is_running=True)
    assert load.slowed_vm_bits == 1 << _STRANGER


def test_operations_wait_either_in_a_busy_san_or_on_a_full_path():
    sample = sample_with("path", 100e6, jobs=1, san_bytes_per_second=150e6)
    load = read_storage_load(sample.disks, SAN, {0}, is_running=True)
    near, far = (disk_latency_seconds(sample, vm) - load.usual_seconds for vm in (_NEIGHBOR, _STRANGER))
    assert 0 < far < near < 8 * MIB / load.job_bytes_per_second
    assert load.range_seconds == pytest.approx((load.usual_seconds + far / 4, load.usual_seconds + 4 * near))


def test_copy_in_a_pool_slows_vms_but_a_disk_on_refs_beside_it_does_not():
    lab = Lab.sample("hyperconverged")
    original, other, *_ = (vm for vm in lab.world.cluster.vms.values() if vm.is_running)
    lab.ask("clone-vm", vm=original.name, name="COPY", to=lab.node_of(other.name).name)
    lab.ask(AddDisks(other.id, (NewDisk(DiskKind.FIXED, "new", 100 * GIB, volume=other.disks[0].volume),)))
    lab.run(seconds=0.5)
    disks = metrics_sample(lab.world).disks
    copy, disk = (read_storage_load(disks, SAN, {vm}, is_running=True) for vm in (lab.vms["COPY"].id, other.id))
    assert copy.slowed_vm_bits
    assert copy.added_seconds < 1.01 * 8 * MIB / copy.job_bytes_per_second
    assert disk.job_bytes_per_second
    assert not disk.slowed_vm_bits


def test_wait_on_a_full_san_is_steady_while_the_load_of_guests_changes():
    lab = Lab.sample("small-business")
    vm = next(vm for vm in lab.world.cluster.vms.values() if vm.is_running)
    lab.ask(AddDisks(vm.id, (NewDisk(DiskKind.FIXED, "new", 10 * GIB, volume=vm.disks[0].volume),)))
    lab.run(seconds=1)
    loads = []

    class Sampler(Recorder):
        def tick(self, world):
            loads.append(read_storage_load(metrics_sample(world).disks, SAN, {vm.id}, is_running=True))

    run.advance_to(lab.world, 11 * NANOSECONDS, Sampler())
    assert [load.added_seconds * load.job_bytes_per_second for load in loads] == pytest.approx([8 * MIB] * 10)


def test_slow_job_counts_as_a_part_of_a_job():
    assert count_operations([100e6, 25e6]) == 10


def test_formula_agrees_with_the_measurements_as_the_guide_says():
    with (Path(__file__).parents[2] / "data/measured_neighbor_wait.csv").open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    idle_ms = {row["cores"]: float(row["neighbor_ms"]) for row in rows if row["job"] == "none"}
    ratios = []
    in_shown_range = 0
    for row in (row for row in rows if row["job"] != "none"):
        operations = int(row["requests_in_flight"]) * int(row["request_kib"]) / 1024
        added_ms = 1000 * wait_seconds(count_queued(operations, 1.0), float(row["job_mb_per_s"]) * 1e6)
        ratios.append(float(row["neighbor_ms"]) / (idle_ms[row["cores"]] + added_ms))
        # hvgui never knows the queue depth, and shows a quarter to four times the wait behind the assumed one.
        assumed_ms = 1000 * wait_seconds(count_queued(JOB_OPERATIONS, 1.0), float(row["job_mb_per_s"]) * 1e6)
        measured_ms = float(row["neighbor_ms"]) - idle_ms[row["cores"]]
        in_shown_range += assumed_ms / 4 <= measured_ms <= assumed_ms * 4
    assert in_shown_range == 18
    within = [sum(1 / factor <= ratio <= factor for ratio in ratios) for factor in (4, 2)]
    assert (len(ratios), within, round(median(ratios)), round(max(ratios))) == (28, [24, 12], 2, 12)
