"""What was read of a drive's file system, and of the space of a cluster disk, reaches Health and the jobs."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import first_look
from hvgui.requests.checks.storage.volume_choice import local_destination, volume_options
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.fault_product import imported
from tests.harness.inventories.places_with_space import SIZE_BYTES, inventory_with


def _codes(request, cluster) -> set[str]:
    return {problem.code for problem in request.check(cluster)}


def _findings(cluster) -> set[str]:
    return {finding.kind for finding in first_look(cluster).findings}


@pytest.mark.parametrize(("file_system", "warns"), [("exFAT", True), ("FAT32", True), ("NTFS", False)])
def test_fat_drive_warns_in_health_and_in_jobs_that_write_there(file_system, warns):
    read = imported(inventory_with("drive", 800 * GIB, file_system))
    cluster = imported(inventory_of(read.record()))
    app, other = cluster.vms
    assert ("fat-drive" in _findings(cluster)) is warns
    new_disk = NewDisk(DiskKind.DYNAMIC, "new", GIB, local_node=0)
    for request in (
        AddDisks(app, (new_disk,)),
        TakeSnapshot(app),
        CloneVm(app, "COPY", "00000000-0000-0000-0000-0000000000aa"),
    ):
        assert ("fat-drive" in _codes(request, cluster)) is warns, request
    assert "fat-drive" not in _codes(TakeSnapshot(other), cluster)


@pytest.mark.parametrize(("file_system", "position"), [("NTFS", 0), ("exFAT", -1)])
def test_fat_drive_is_offered_last_even_to_its_own_vm(file_system, position):
    cluster = imported(inventory_with("drive", 800 * GIB, file_system))
    app, _ = cluster.vms.values()
    places = [StoragePlace(), *map(StoragePlace, cluster.volumes)]
    options = volume_options(cluster, GIB, app.owner, app, places, local=local_destination(cluster, app.owner, app))
    assert options[position].name == "E: on N1"


def _on_cluster_disk(free_gb, paths=("E:",)):
    inventory = inventory_with("drive", None)
    del inventory["hosts"][0]["Drives"]
    free_bytes = None if free_gb is None else free_gb * GIB
    disk = {"Name": "Disk1", "OwnerNode": "N1", "Size": SIZE_BYTES, "FreeSpace": free_bytes, "Paths": list(paths)}
    return imported(inventory | {"disks": [disk]})


@pytest.mark.parametrize(
    ("free_gb", "paths", "size_gb", "codes"),
    [
        (500, ["E:"], 100, set()),
        (500, ["E:"], 501, {"no-room"}),
        (None, ["E:"], 100, {"not-read"}),
        (None, ["E:"], 990, {"no-room"}),
        (5000, ["E:"], 100, {"not-read"}),
        (500, ["E:", "F:"], 100, {"not-read"}),
        (500, ["E:", "F:"], 501, {"no-room"}),
    ],
)
def test_new_disk_is_judged_by_the_free_space_of_its_cluster_disk(free_gb, paths, size_gb, codes):
    cluster = _on_cluster_disk(free_gb, paths)
    new_disk = NewDisk(DiskKind.FIXED, "new", size_gb * GIB, lun=cluster.vms[0].disks[0].lun)
    problems = AddDisks(0, (new_disk,)).check(cluster)
    assert {problem.code for problem in problems if "no-room" in (problem.code, problem.condition_code)} == codes


@pytest.mark.parametrize(("free_gb", "is_full"), [(20, True), (950, False)])
def test_cluster_disk_keeps_its_free_space_and_warns_when_full(free_gb, is_full):
    cluster = imported(inventory_of(_on_cluster_disk(free_gb).record()))
    assert known_room(cluster, StoragePlace.of(cluster, cluster.vms[0].disks[0])) == free_gb * GIB
    assert ("volume-full" in _findings(cluster)) is is_full
    assert _codes(TakeSnapshot(0), cluster).isdisjoint(("volume-full", "can-fill")) is not is_full
