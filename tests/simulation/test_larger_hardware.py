"""Memory, drives, volumes and disks grow, or say why they can't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.storage_pool import Media
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.vms.guests import disk_at
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.checks.disks.disk_plan import NewDisk, PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.servicing import SetNodeMemory
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import CancelExpandDisk, ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.pool import AddDrives, CreateVolume, FailDrive
from hvgui.requests.vms.snapshots import TakeSnapshot
from hvgui.simulation.lab import Lab as PythonLab
from tests.harness.engine.engine_world import NODE1, Lab
from tests.harness.engine.pool_labs import pool_record
from tests.harness.engine.storage_labs import SPARE, VOLUME1, VOLUME2
from tests.harness.runbooks.runbook_labs import OFF, RUNS, record_of

SYSTEM, DATA, NEW = (Controller.IDE, 0, 0), (Controller.SCSI, 0, 0), (Controller.SCSI, 0, 1)


def codes(cluster: Cluster, request: Request) -> list[str]:
    return [problem.code for problem in request.check(cluster)]


def new_disk(lab: Lab) -> VirtualDisk:
    return next(disk for disk in lab.world.cluster.vms[RUNS].disks if disk.slot == NEW)


@pytest.mark.parametrize(
    ("profile", "request_", "words"),
    [
        ("2025", ExpandDisk(RUNS, SYSTEM, 2 * GIB), "IDE controller"),
        ("2008 R2 SP1", ExpandDisk(RUNS, DATA, 2 * GIB), "2012 R2 or later"),
        ("2008 R2 SP1", ExpandDisk(OFF, DATA, 3 * TIB), "VHD file can't be larger"),
        ("2025", ExpandDisk(RUNS, DATA, GIB), "already has 1 GB"),
        ("2025", ExpandDisk(RUNS, NEW, 2 * GIB), "no disk at SCSI 0:1"),
        ("2025", ExtendVolume(VOLUME1, GIB), "already has"),
        ("2025", ExtendLun(SPARE, 2**62), "can't be larger"),
        ("2025", AddDrives(), "doesn't use Storage Spaces Direct"),
        ("2025", SetNodeMemory(NODE1, 100 * GIB), "while it's on"),
        ("2025", SetNodeMemory(NODE1, 1), "no memory for virtual machines"),
    ],
)
def test_request_is_refused_with_its_reason(profile: str, request_: Request, words: str) -> None:
    (problem,) = request_.refusals(Cluster(record_of(profile)))
    assert words in problem.message


def test_vhd_and_checkpoints_prevent_expansion() -> None:
    lab, request = Lab(record_of("2012 R2")), ExpandDisk(RUNS, DATA, 2 * GIB)
    old, vm = lab.world.cluster.fork(), lab.world.cluster.vms[RUNS]
    assert not request.refusals(old)
    old.put(replace(vm, disks=tuple(replace(disk, path=disk.path.removesuffix("x")) for disk in vm.disks)))
    assert codes(old, request) == ["must-be-off"]
    lab.ask(TakeSnapshot(RUNS))
    lab.until_quiet()
    assert codes(lab.world.cluster, request) == ["has-snapshots"]


@pytest.mark.parametrize("extends", [False, True])
def test_guest_gets_the_space_of_a_dynamic_disk_at_once(extends: bool) -> None:
    lab = Lab(record_of())
    used_bytes = lab.world.cluster.volumes[VOLUME2].used_bytes
    lab.ask(ExpandDisk(RUNS, DATA, 3 * GIB, extends))
    seen = disk_at(lab.world.cluster.vms[RUNS], DATA)
    assert seen is not None
    assert (seen.disk.size_bytes, seen.contents.unallocated_bytes(3 * GIB)) == (3 * GIB, 0 if extends else 2 * GIB)
    assert lab.world.cluster.volumes[VOLUME2].used_bytes == used_bytes


def test_fixed_disk_is_written_first_and_keeps_its_size_if_canceled() -> None:
    lab = Lab(record_of())
    lab.ask(AddDisks(RUNS, (NewDisk(DiskKind.FIXED, "fixed", GIB, volume=VOLUME2),)))
    lab.until_quiet()
    volume = lab.world.cluster.volumes[VOLUME2]
    assert codes(lab.world.cluster, ExpandDisk(RUNS, NEW, volume.size_bytes + GIB)) == ["no-room"]
    lab.ask(ExpandDisk(RUNS, NEW, 3 * GIB))
    canceled = lab.fork()
    (task,) = canceled.world.cluster.tasks
    canceled.ask(CancelExpandDisk(task))
    assert canceled.world.ended_tasks[task].task.state is TaskState.CANCELLED
    assert (new_disk(canceled).size_bytes, canceled.world.cluster.volumes[VOLUME2]) == (GIB, volume)
    lab.until_quiet()
    assert new_disk(lab).size_bytes == 3 * GIB
    assert lab.world.cluster.volumes[VOLUME2].used_bytes == volume.used_bytes + 2 * GIB


def test_pass_through_disk_grows_with_its_lun() -> None:
    lab = Lab(record_of())
    lab.ask(AddDisks(RUNS, (PassThroughDisk(SPARE),)))
    assert codes(lab.world.cluster, ExpandDisk(RUNS, NEW, 9 * TIB)) == ["no-file"]
    assert codes(lab.world.cluster, ExtendLun(SPARE, 9 * TIB)) == []
    lab.ask(ExtendLun(SPARE, 9 * TIB))
    assert new_disk(lab).size_bytes == 9 * TIB


def test_volume_in_pool_takes_its_copies_and_then_the_reserve() -> None:
    lab = Lab(pool_record(4))
    cluster = lab.world.cluster
    request = ExtendVolume(VOLUME1, cluster.volumes[VOLUME1].size_bytes + TIB)
    extension, before = request.extension(cluster), capacity(cluster.pool)
    usable, most = extension.largest_bytes(), extension.largest_bytes(with_reserve=True)
    found = [codes(cluster, ExtendVolume(VOLUME1, size)) for size in (usable, usable + GIB, most, most + GIB)]
    assert found == [[], ["uses-reserve"], ["uses-reserve"], ["no-room"]]
    assert "another 3 TB of the pool" in forecast(lab.world, request).message
    lab.ask(request)
    assert capacity(cluster.pool).footprint_bytes == before.footprint_bytes + 3 * TIB
    lab.ask(FailDrive(NODE1, 1))
    assert codes(cluster, ExtendVolume(VOLUME1, usable)) == ["drives-missing"]


def test_thin_volume_takes_nothing_when_it_is_extended() -> None:
    lab = Lab(pool_record(4))
    cluster = lab.world.cluster
    lab.ask(CreateVolume("Thin", TIB, thin=True))
    request, before = ExtendVolume(VolumeId(cluster.last_volume_id), 60 * TIB), capacity(cluster.pool)
    assert codes(cluster, request) == ["overcommitted"]
    lab.ask(request)
    assert (cluster.volumes[request.volume].size_bytes, capacity(cluster.pool)) == (60 * TIB, before)


def test_drives_count_at_once_and_get_their_share_of_the_data() -> None:
    lab = Lab(pool_record(4))
    cluster, before = lab.world.cluster, capacity(lab.world.cluster.pool)
    wrong = (AddDrives(0), AddDrives(100, 10**14), AddDrives(media=Media.HDD), AddDrives(nodes=(NodeId(9),)))
    assert [codes(cluster, request) for request in wrong] == [["count"], ["too-large"], ["media"], ["no-drives"]]
    assert codes(cluster, AddDrives(nodes=(NODE1,))) == ["uneven"]
    assert "a rebalance will move" in forecast(lab.world, AddDrives(2)).message
    lab.ask(AddDrives(len(cluster.pool.drives_of(NODE1))))
    assert capacity(cluster.pool).raw_bytes == 2 * before.raw_bytes
    assert cluster.pool.rebalance is not None
    assert cluster.pool.rebalance.left_bytes == pytest.approx(before.footprint_bytes / 2)


def test_node_that_is_off_gets_less_memory() -> None:
    lab = Lab(record_of())
    half_bytes = lab.world.cluster.nodes[NODE1].memory_bytes // 2
    lab.ask(ShutDownNode(NODE1))
    lab.until(600.0)
    lab.ask(SetNodeMemory(NODE1, half_bytes))
    assert lab.world.cluster.nodes[NODE1].memory_bytes == half_bytes


def test_verbs_take_names_and_units() -> None:
    lab = PythonLab.sample("hyperconverged")
    lab.add_drives(2, "7.68 TB")
    lab.extend_volume("Volume1", "20 TB")
    lab.add_node_memory("HCI01", "2 TB")
    assert lab.pool.drives[-1].size_bytes == 7_680_000_000_000
    assert (lab.volumes["Volume1"].size_bytes, lab.nodes["HCI01"].memory_bytes) == (20 * TIB, 2 * TIB)
