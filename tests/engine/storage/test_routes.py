"""Routes in the cases that the random clusters of the laws don't have: several places, losses, and timed jobs."""

from dataclasses import replace

import pytest
from msgspec import structs

from hvgui import Lab
from hvgui.cluster.records.storage import StorageJob, StorageRoute, TimedJob
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.rules.measurements.timed_jobs import storage_with_job
from hvgui.cluster.values.units import GIB
from hvgui.engine.metrics import bytes_left
from hvgui.engine.saving import saved_world
from tests.harness.engine.transfer_labs import (
    DISK_BYTES,
    Guest,
    Hardware,
    fill_newest_files,
    lab_of,
)
from tests.harness.inventories.one_host import host_file

FIRST, SECOND, LINK = 400e6, 50e6, 118e6
HARDWARE = Hardware(
    "2022",
    (Guest("SHARED", "A", "first"), Guest("LOCAL", "A", "local"), Guest("SLOW", "A", "second")),
    ((("san", "FIRST"), FIRST), (("san", "SECOND"), SECOND), *((("link", node), LINK) for node in "ABC")),
)


def finished(lab, task):
    lab.run_until_idle()
    return lab.task_record(task)


def seconds_of(lab, request, **keys):
    began_seconds = lab.now_seconds
    task = lab.ask(request, **keys)
    task = finished(lab, task)
    assert task.state.value == "succeeded", task.message
    return task.ended_ns / 1e9 - began_seconds


def fixed_disk(**where):
    return {"kind": "fixed", "name": "new", "size": "1 GB", **where}


def test_clone_reads_each_file_of_a_chain_where_it_is():
    lab = lab_of(HARDWARE)
    lab.ask("turn-off", vm="SHARED")
    lab.ask("take-snapshot", vm="SHARED", name="before")
    vm = lab.world.cluster.vms[lab.vms["SHARED"].id]
    # An inventory can have the file of a checkpoint on another volume than its parent.
    child = structs.replace(vm.disks[0], volume=lab.volumes["Volume2"].id, file_bytes=GIB, size_bytes=10 * GIB)
    lab.world.cluster.put(structs.replace(vm, disks=(child,)))
    seconds = seconds_of(lab, "clone-vm", vm="SHARED", name="COPY", volume="Volume1")
    assert seconds == pytest.approx(GIB / SECOND + 2 * DISK_BYTES / FIRST)
    assert [disk.file_bytes for disk in lab.vms["COPY"].disks] == [GIB + DISK_BYTES]


def test_merge_takes_the_time_of_each_place():
    lab = lab_of(HARDWARE)
    lab.ask("turn-off", vm="SHARED")
    seconds_of(lab, "add-disks", vm="SHARED", disks=[fixed_disk(volume="Volume2")], format=False)
    lab.ask("take-snapshot", vm="SHARED", name="before")
    fill_newest_files(lab, "SHARED", GIB)
    began_seconds = lab.now_seconds
    lab.ask("delete-snapshot", vm="SHARED", snapshot="before")
    (task,) = lab.world.procedures
    assert bytes_left(lab.world, task) == 2 * GIB
    lab.run(seconds=10)
    lab.world = saved_world.restore(saved_world.snapshot(lab.world))
    assert finished(lab, task).ended_ns / 1e9 - began_seconds == pytest.approx(GIB / FIRST + GIB / SECOND)
    assert not lab.vms["SHARED"].snapshots


@pytest.mark.parametrize(
    ("losses", "cause"),
    [
        ([("crash-node", {"node": "A"})], "A, which has"),
        ([("cut-link", {"node": "A", "network": "LAN"})], "no network connects A and B"),
        ([("delete-vm", {"vm": "LOCAL", "delete_files": True})], "LOCAL was deleted with its files"),
    ],
)
def test_clone_from_another_node_fails_with_its_source(losses, cause):
    lab = lab_of(HARDWARE)
    lab.ask("turn-off", vm="LOCAL")
    task = lab.ask("clone-vm", vm="LOCAL", name="COPY", to="B")
    lab.run(seconds=2)
    for request, keys in losses:
        lab.ask(request, **keys)
    task = lab.task_record(task)
    assert (task.state.value, cause in task.message) == ("failed", True), task.message
    assert "COPY" not in [vm.name for vm in lab.vms]


def test_clone_outlasts_an_original_whose_files_are_kept():
    lab = lab_of(HARDWARE)
    lab.ask("turn-off", vm="LOCAL")
    task = lab.ask("clone-vm", vm="LOCAL", name="COPY", to="B")
    lab.ask("delete-vm", vm="LOCAL", delete_files=False)
    assert finished(lab, task).state.value == "succeeded"


def test_later_file_whose_storage_was_lost_meanwhile_fails_the_job():
    lab = lab_of(HARDWARE)
    disks = [fixed_disk(volume="Volume1"), fixed_disk(volume="Volume2", name="second")]
    task = lab.ask("add-disks", vm="SHARED", disks=disks, format=False)
    lab.ask("fail-san", san="SECOND")
    lab.run(seconds=10)
    assert lab.task_record(task).state.value == "failed"


def test_job_follows_its_coordinator_and_a_path_that_is_slowed():
    lab = lab_of(replace(HARDWARE, redirected="first", has_iscsi=True))
    began_seconds = lab.now_seconds
    redirected = lab.ask("add-disks", vm="SHARED", disks=[fixed_disk(volume="Volume1", size="10 GB")], format=False)
    lab.ask("move-coordinator", volume="Volume1", to="A")
    assert finished(lab, redirected).ended_ns / 1e9 - began_seconds < 10 * GIB / LINK / 2
    began_seconds = lab.now_seconds
    over_iscsi = lab.ask("add-disks", vm="SLOW", disks=[fixed_disk(volume="Volume2")], format=False)
    lab.ask("set-path-speed", node="A", san="SECOND", speed="10000000 B/s")
    assert finished(lab, over_iscsi).ended_ns / 1e9 - began_seconds == pytest.approx(GIB / 10e6)


@pytest.mark.parametrize(("request_name", "job"), [("clone-vm", "clone"), ("move-storage", "move")])
def test_timed_job_keeps_its_time_from_a_slower_source(request_name, job):
    lab = lab_of(HARDWARE)
    timed = TimedJob(StorageRoute(StorageJob(job), "Volume1", "Volume2"), DISK_BYTES, 12.0)
    lab.world.cluster.put(storage_with_job(lab.sans["FIRST"], timed))
    name = {"name": "COPY"} if job == "clone" else {}
    assert seconds_of(lab, request_name, vm="SLOW", volume="Volume1", **name) == pytest.approx(12)


def test_known_drives_are_devices_of_their_own(tmp_path):
    lab = Lab.inventory(host_file(tmp_path))

    def seconds_with(*folders):
        fork = lab.fork()
        disks = [fixed_disk(node="MILL-HV1", folder=folder) for folder in folders]
        names = ("DC1", "TEST1")[: len(disks)]
        tasks = [
            fork.ask("add-disks", vm=vm, disks=[disk], format=False) for vm, disk in zip(names, disks, strict=True)
        ]
        return finished(fork, tasks[0]).ended_ns / 1e9 - lab.now_seconds

    alone_seconds = seconds_with("D:\\VMs")
    assert seconds_with("D:\\VMs", "E:\\VMs") == pytest.approx(alone_seconds)
    assert seconds_with("D:\\VMs", "D:\\More") == pytest.approx(2 * alone_seconds)


def test_drive_that_is_entered_during_a_job_gets_a_row_that_is_saved():
    lab = lab_of(HARDWARE)
    task = lab.ask("add-disks", vm="LOCAL", disks=[fixed_disk(node="A")], format=False)
    began_seconds = lab.now_seconds
    lab.ask("correct-drive-space", node="A", drive="A:", size="900 GB", free="500 GB")
    lab.world = saved_world.restore(saved_world.snapshot(lab.world))
    assert finished(lab, task).ended_ns / 1e9 - began_seconds == pytest.approx(GIB / 100e6)


def test_range_is_about_the_source_if_only_that_is_a_guess(tmp_path):
    lab = Lab.inventory(host_file(tmp_path))
    lab.ask("enter-copy-time", drive="D:", size="100 GB", took="100 s")
    time_range = lab.forecast("move-storage", vm="TEST1", to="MILL-HV1", folder="D:\\VMs").time_range
    assert (time_range.guess, time_range.storage) == (Guess.STORAGE_SPEED, "E: on MILL-HV1")
    assert time_range.ends_seconds == pytest.approx((time_range.size_bytes / 600e6, time_range.size_bytes / 18e6))
    assert time_range.text.startswith("up to ")
