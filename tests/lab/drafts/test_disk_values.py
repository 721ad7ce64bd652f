"""The values of the form of Add disk become exactly the request that they describe, and come back from it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.drafts.disk_entries import DiskEntry, DiskSource, entries_like, proposed_name, request_for
from hvgui.lab.drafts.disk_places import free_slots, lasting_home, ranked_places
from hvgui.lab.drafts.new_disks import draft_of
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from tests.harness.clusters.changed_clusters import change
from tests.harness.clusters.disk_clusters import BLANK, disk_cluster, off
from tests.harness.engine.storage_labs import OWN, SCSI, SPARE, VOLUME1, VOLUME2, busy_guest

VM = busy_guest()
LOCAL = replace(VM, disks=(replace(VM.disks[0], volume=None, local_node=0, path="C:\\VMs\\system.vhd"),))
SLOT = (SCSI, 0, 5)
DATA = DiskEntry(name="data", size_bytes=10 * GIB, place=StoragePlace(VOLUME2))
NEW = NewDisk(DiskKind.DYNAMIC, "data", 10 * GIB, VOLUME2)
CHILD = replace(DATA, kind=DiskKind.DIFFERENCING, parent=BLANK.path)
EXISTING = DiskEntry(DiskSource.EXISTING, file=BLANK.key, slot=SLOT, is_shared=True)
WHOLE_LUN = DiskEntry(DiskSource.WHOLE_LUN, lun=SPARE, slot=SLOT)

ENTRIES = {
    "dynamic": (DATA, "data, 10 GB", [NEW]),
    "fixed": (replace(DATA, kind=DiskKind.FIXED), "data, 10 GB", [replace(NEW, kind=DiskKind.FIXED)]),
    "shared": (replace(DATA, is_shared=True), "data, 10 GB", [replace(NEW, shared=True, vhd_set=True)]),
    "on a LUN": (replace(DATA, place=StoragePlace(lun=OWN)), "data, 10 GB", [replace(NEW, volume=None, lun=OWN)]),
    "in a folder": (
        replace(DATA, place=StoragePlace(local_node=0), folder="C:\\VMs"),
        "data, 10 GB",
        [replace(NEW, volume=None, local_node=0, folder="C:\\VMs")],
    ),
    "several": (
        replace(DATA, name="data9", count=2, slot=SLOT),
        "data9, 10 GB, 2 disks",
        [replace(NEW, name="data9", slot=SLOT), replace(NEW, name="data10", slot=(SCSI, 0, 6))],
    ),
    "child": (CHILD, "data", [replace(NEW, kind=DiskKind.DIFFERENCING, size_bytes=0, parent=BLANK.path)]),
    "existing": (EXISTING, "blank.vhdx", [ExistingDisk(BLANK.key, SLOT, shared=True)]),
    "whole LUN": (WHOLE_LUN, "SPARE", [PassThroughDisk(SPARE, SLOT)]),
}


@pytest.mark.parametrize(("entry", "title", "disks"), ENTRIES.values(), ids=ENTRIES)
def test_entry_tells_what_the_checked_plan_has(entry, title, disks):
    cluster = disk_cluster()

    request = request_for(cluster, VM, [entry])
    draft = draft_of(cluster, request, entry.place)

    assert (request.vm, list(request.disks), request.controllers) == (VM.id, disks, 0)
    assert (draft.requests, draft.wanted, draft.place, draft.obstacle) == ((request,), [request], entry.place, "")
    assert (entry.title(cluster), entry.disk_count, entry.is_blank(cluster)) == (title, len(disks), True)
    created = draft.added.created
    assert entry.needed_bytes == pytest.approx(sum(disk.file_bytes for disk in created), abs=MIB)
    assert entry.growing_sizes_bytes == [disk.size_bytes for disk in created if disk.kind is DiskKind.DYNAMIC]


@pytest.mark.parametrize("name", ENTRIES)
def test_form_takes_over_any_request_that_a_remedy_has(name):
    cluster = disk_cluster()
    entry, *_ = ENTRIES[name]
    before = replace(DATA, name="before", count=2)
    request = request_for(cluster, VM, [before, entry])
    # No remedy changes the number of disks, or names a folder.
    place = entry.place if entry.folder else StoragePlace(VOLUME1)
    source = DiskSource.EXISTING if entry.count == 1 and entry.is_new else DiskSource.NEW
    other = DiskEntry(source, name="other", count=entry.count, place=place, folder=entry.folder)

    assert request_for(cluster, VM, entries_like([before, other], request)) == request


@pytest.mark.parametrize(
    ("entry", "words"),
    [
        (replace(EXISTING, file=None), "disk files are attached"),
        (replace(WHOLE_LUN, lun=None), "no LUN is available"),
        (replace(CHILD, parent=""), "needs a parent"),
    ],
)
def test_entry_without_its_disk_gives_no_request(entry, words):
    with pytest.raises(ValueError, match=words):
        request_for(disk_cluster(), VM, [entry])


@pytest.mark.parametrize(
    ("name", "count", "names"),
    [
        ("data", 1, ["data"]),
        ("data", 2, ["data-1", "data-2"]),
        ("log09", 2, ["log09", "log10"]),
        ("20260101", 2, ["20260101-1", "20260101-2"]),
        ("", 2, ["", ""]),
    ],
)
def test_several_disks_count_on_from_their_name(name, count, names):
    assert DiskEntry(name=name, count=count).names() == names


def test_proposed_name_has_the_next_free_number_of_the_guest():
    cluster = disk_cluster()
    assert proposed_name(cluster, VM) == "VM00-disk1"
    assert proposed_name(cluster, VM, ["vm00-disk4"]) == "VM00-disk5"


@pytest.mark.parametrize(
    ("vm", "slot", "controllers"),
    [
        (off(VM, scsi_controllers=0), None, 1),
        (off(VM, scsi_controllers=0), (Controller.IDE, 0, 1), 0),
        (off(VM), None, 0),
        (off(VM), (SCSI, 2, 0), 2),
        (off(VM), (SCSI, 9, 0), 3),
        (VM, (SCSI, 2, 0), 0),
    ],
)
def test_only_a_vm_that_is_off_gets_the_controllers_that_it_lacks_up_to_four(vm, slot, controllers):
    assert request_for(disk_cluster(vm), vm, [replace(DATA, slot=slot)]).controllers == controllers


@pytest.mark.parametrize(("vm", "ide_count", "scsi_count"), [(VM, 0, 64), (off(VM), 2, 256)], ids=["running", "off"])
def test_free_slots_leave_out_the_disk_and_the_dvd_drive(vm, ide_count, scsi_count):
    controllers = [controller for controller, _, _ in free_slots(disk_cluster(vm), vm)]
    assert (controllers.count(Controller.IDE), controllers.count(SCSI)) == (ide_count, scsi_count)


def _offered(cluster, needed_gb):
    return [option.name for option in ranked_places(cluster, cluster.vms[0], needed_gb * GIB) if not option.obstacle]


def test_places_that_bind_a_vm_come_after_the_volumes_and_its_own_volume_leads():
    cluster = disk_cluster(used_gb=(300, 200, 100))
    *shared, own_drive = _offered(cluster, 10)
    assert shared == ["Volume1", "Volume3", "Volume2", "SPARE2", "OWN", "SPARE"]
    assert "NODE1" in own_drive
    assert _offered(cluster, 750)[:-1] == ["Volume3", "Volume2", "SPARE2", "OWN"]


def test_lun_of_another_node_or_of_a_pass_through_disk_is_not_offered():
    whole_lun = VirtualDisk("OWN", GIB, DiskKind.PHYSICAL, lun=OWN)
    cluster = disk_cluster(VM, replace(busy_guest(1), disks=(whole_lun,)))
    change(cluster, cluster.luns[SPARE], owner=1)
    assert _offered(cluster, 10)[3:-1] == ["SPARE2"]


def test_drive_of_the_node_only_leads_for_a_vm_that_is_there_already():
    assert "NODE1" in _offered(disk_cluster(LOCAL), 10)[0]


def test_only_a_share_or_a_drive_keeps_the_new_disks_of_its_vm():
    cluster = disk_cluster()
    assert lasting_home(cluster, VM) is None
    assert lasting_home(cluster, busy_guest(lun=OWN)) is None
    assert lasting_home(cluster, LOCAL).local_node == 0
    change(cluster, cluster.volumes[VOLUME1], share="\\\\FILES\\VMs")
    assert lasting_home(cluster, VM) == StoragePlace(VOLUME1)
