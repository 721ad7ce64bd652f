"""The parts of the space bar add up to the volume, and each file is drawn once."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DetachedDisk, DiskKind
from hvgui.cluster.rules.storage.volume_space import PlaceSize, SpaceLedger, StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.gui.space.space_parts import SpaceChange, SpacePartKind, space_picture
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks
from tests.harness.clusters.space_labs import add_foreign_files, cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, disk
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.inventories.one_host import host_record


def _picture(cluster, *more):
    return space_picture(cluster, SpaceLedger(StoragePlace(VOLUME1)).use_in(cluster), *more)


def _gigabytes(picture):
    return [(part.kind.name, part.size_bytes / GIB) for part in picture.parts]


def test_small_vms_are_gathered_and_space_without_a_vm_stands_apart():
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300), guest_of(2, 4), guest_of(3, 4))
    cluster.put(DetachedDisk(disk(9)))
    add_foreign_files(cluster, 60)
    picture = _picture(cluster)
    assert _gigabytes(picture) == [
        ("VM", 300),
        ("VM", 100),
        ("GATHERED", 8),
        ("NO_VM", 10),
        ("NO_VM", 50),
        ("FREE", 556),
    ]
    assert "may be needed" in picture.parts[4].tooltip
    assert picture.growth_bytes == 400 * GIB


def test_checkpoint_is_what_was_written_since_and_not_the_frozen_disk():
    vm = guest_of(0, 300)
    cluster = cluster_with(vm)
    changes = replace(
        vm.disks[0], kind=DiskKind.DIFFERENCING, path="a.avhd", parent=vm.disks[0].path, file_bytes=70 * GIB
    )
    cluster.put(replace(vm, disks=(changes,), snapshots=(Snapshot(1, "Old", 0, vm.disks, 1, vm.memory),)))
    add_foreign_files(cluster, 70)
    assert _gigabytes(_picture(cluster)) == [("VM", 300), ("CHECKPOINT", 70), ("FREE", 654)]


def test_shared_disk_counts_once():
    shared = (replace(guest_of(0, 202).disks[0], shared=True),)
    picture = _picture(cluster_with(*(replace(guest_of(number, 9), disks=shared) for number in range(2))))
    assert _gigabytes(picture) == [("VM", 202), ("VM", 2), ("FREE", 820)]
    assert picture.growth_bytes == 100 * GIB


@pytest.mark.parametrize(("attached", "unattached"), [(0, 0), (0, 50), (50, 0)], ids=["draft", "written", "attached"])
def test_new_files_look_the_same_in_each_phase(attached, unattached):
    cluster = cluster_with(guest_of(0, 100 + attached), guest_of(1, 300))
    add_foreign_files(cluster, unattached)
    picture = _picture(cluster, SpaceChange(50 * GIB, is_booked=bool(attached or unattached)), (0,))
    assert _gigabytes(picture) == [("GATHERED", 300), ("FOCUS", 100), ("NEW", 50), ("FREE", 574)]


def test_nothing_is_free_when_the_new_files_dont_fit():
    picture = _picture(cluster_with(guest_of(0, 1000)), SpaceChange(50 * GIB), ())
    assert picture.parts[-1].kind is SpacePartKind.NEW


def test_ledger_only_counts_changed_vms_again():
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300))
    ledger = SpaceLedger(StoragePlace(VOLUME1))
    before = ledger.use_in(cluster).vms
    cluster.put_alike(guest_of(1, 310))
    after = ledger.use_in(cluster).vms
    assert after[0] is before[0]
    assert after[1].total_bytes == 310 * GIB


@pytest.mark.parametrize(
    ("request_", "reserved_gigabytes"),
    [
        (AddDisks(1, (NewDisk(DiskKind.FIXED, "data", 200 * GIB, volume=VOLUME1),)), 200),
        (MoveStorage(1, VOLUME1), 300),
    ],
)
def test_files_that_are_being_written_belong_to_their_vm(request_, reserved_gigabytes):
    world = new_world(cluster_with(guest_of(0, 100), guest_of(1, 300, VOLUME2)).record())
    run.apply(world, request_, Silent())
    assert world.cluster.tasks
    parts = _picture(world.cluster).parts
    assert SpacePartKind.NO_VM not in [part.kind for part in parts]
    (own,) = (part for part in parts if part.vm == 1)
    assert own.size_bytes == pytest.approx(reserved_gigabytes * GIB, rel=0.01)
    assert "still being written" in own.tooltip


@pytest.mark.parametrize("focus", [None, (0,)])
def test_vm_keeps_its_size_if_the_used_space_lacks_the_memory_files(focus):
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300))
    add_foreign_files(cluster, -3)
    picture = _picture(cluster, SpaceChange(), focus)
    assert [part.size_bytes for part in picture.parts if part.vm == 0] == [100 * GIB]
    assert 300 * GIB in [part.size_bytes for part in picture.parts], "so does the other one"
    assert picture.excess_bytes == 3 * GIB
    assert sum(part.size_bytes for part in picture.parts) - picture.excess_bytes == picture.size.size_bytes


@pytest.mark.parametrize("focus", [None, (), (0,)])
def test_vms_are_not_larger_than_their_volume_for_memory_files_that_it_lacks(focus):
    cluster = cluster_with(guest_of(0, 800), guest_of(1, 226))
    add_foreign_files(cluster, -3)
    picture = _picture(cluster, SpaceChange(), focus)
    assert (picture.left_out_bytes, picture.excess_bytes) == (3 * GIB, 0)
    assert sum(part.size_bytes for part in picture.parts) == pytest.approx(picture.size.size_bytes, abs=2)


@pytest.mark.parametrize("foreign_gigabytes", [0, 50, 400])
def test_target_of_a_move_looks_the_same_before_and_during_it(foreign_gigabytes):
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300, VOLUME2))
    add_foreign_files(cluster, foreign_gigabytes)
    before = _picture(cluster, SpaceChange(300 * GIB, 400 * GIB), ())
    world = new_world(cluster.record())
    run.apply(world, MoveStorage(1, VOLUME1), Silent())
    change = SpaceChange(300 * GIB, 400 * GIB, is_booked=True, late_bytes=cluster.vms[1].memory_bytes)
    during = _picture(world.cluster, change, ())
    assert (_gigabytes(during), during.growth_bytes) == (_gigabytes(before), before.growth_bytes)


def test_file_whose_size_was_not_read_is_not_called_empty_or_left_over(tmp_path):
    cluster = Cluster(barely_read_record(tmp_path))
    vm = next(vm for vm in cluster.vms.values() if vm.name == "WEB02")
    use = SpaceLedger(StoragePlace.of(cluster, vm.disks[0])).use_in(cluster)
    use = use._replace(size=PlaceSize(9000 * GIB, 8000 * GIB, 1000 * GIB))
    parts = space_picture(cluster, use, SpaceChange(is_leaving=True), (vm.id,)).parts
    (own,) = (part for part in parts if part.vm == vm.id)
    assert own.size_text.startswith(("≥", "Not read"))
    assert [part.label for part in parts if part.kind is SpacePartKind.NO_VM] == ["Unread files"]


def test_space_that_no_vm_explains_is_called_other_files():
    cluster = Cluster(host_record())
    vm = next(iter(cluster.vms.values()))
    use = SpaceLedger(StoragePlace.of(cluster, vm.disks[0])).use_in(cluster)
    use = use._replace(size=PlaceSize(9000 * GIB, 8000 * GIB, 1000 * GIB))
    parts = space_picture(cluster, use, SpaceChange(), ()).parts
    assert [part.label for part in parts if part.kind is SpacePartKind.NO_VM] == ["Other files"]


@pytest.mark.parametrize("is_use_read", [True, False])
@pytest.mark.parametrize("is_in_focus", [True, False])
def test_other_vms_keep_their_size_while_files_arrive(tmp_path, is_use_read, is_in_focus):
    inventory = barely_read()
    if not is_use_read:
        del inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"]
    world = new_world(barely_read_record(tmp_path, inventory))
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == "FILE01")
    focus = (vm.id,) if is_in_focus else ()
    before = _picture(world.cluster, SpaceChange(400 * GIB), focus)
    run.apply(world, MoveStorage(vm.id, VOLUME1), Silent())
    assert world.cluster.tasks
    during = _picture(world.cluster, SpaceChange(400 * GIB, is_booked=True), focus)
    assert _gigabytes(during) == _gigabytes(before)
