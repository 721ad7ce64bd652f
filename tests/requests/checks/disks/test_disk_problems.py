"""Each way in which a disk can't be added, or shouldn't be, has its own code and names what is in the way."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.protection import Replication, ReplicationRole, VmProtection
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DetachedDisk, DiskKind, LunUse, VolumeState
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.core.problems import GrowthOfOthers
from hvgui.requests.storage.disks import AddDisks
from tests.harness.answers.told_problems import assert_told, refused, warned
from tests.harness.clusters.changed_clusters import change
from tests.harness.clusters.disk_clusters import BLANK, disk_cluster, off
from tests.harness.engine.storage_labs import LUN1, OWN, SCSI, SPARE, VOLUME1, VOLUME2, busy_guest

VM = busy_guest()
OTHER = busy_guest(1)
NEW = NewDisk(DiskKind.DYNAMIC, "data", 10 * GIB, VOLUME2)
CHILD = NewDisk(DiskKind.DIFFERENCING, "data", volume=VOLUME2, parent=BLANK.path)
SHARED = replace(NEW, shared=True, vhd_set=True)
ON_LUN = replace(NEW, volume=None, lun=OWN)
WHOLE_LUN = PassThroughDisk(SPARE)
CHECKPOINT = Snapshot(1, "Before", 0, VM.disks, VM.vcpus, VM.memory)
PRIMARY = VmProtection(replication=Replication(ReplicationRole.PRIMARY))

WRONG_DISKS = {
    "no place": ([replace(NEW, volume=None)], refused("no-home", "data")),
    "two places": ([replace(NEW, lun=OWN)], refused("no-home", "data")),
    "unknown volume": ([replace(NEW, volume=9)], refused("no-such-volume", has_remedy=False)),
    "unknown LUN": ([replace(ON_LUN, lun=9)], refused("no-such-lun", has_remedy=False)),
    "LUN of a volume": ([replace(ON_LUN, lun=LUN1)], refused("lun-use", "LUN1", "Shared Volume")),
    "another node": ([replace(NEW, volume=None, local_node=1)], refused("no-way", "data", "NODE2", "VM00 is on NODE1")),
    "own node": ([replace(NEW, volume=None, local_node=0)], warned("local-disk", "VM00", "data.vhdx", "NODE1")),
    "bad name": ([replace(NEW, name="a:b")], refused("name", "'a:b'")),
    "long name": ([replace(NEW, name="a" * 121)], refused("name", "120")),
    "name of a device": ([replace(NEW, name="NUL")], warned("name", "NUL")),
    "too small": ([replace(NEW, size_bytes=2 * MIB)], refused("size", "data", "2 MB", "3 MB", "64 TB")),
    "unshared set": ([replace(NEW, vhd_set=True)], refused("no-vhd-set", "data")),
    "needless parent": ([replace(NEW, parent=BLANK.path)], refused("kind", "data")),
    "lost parent": ([replace(CHILD, parent="C:\\lost.vhdx")], refused("no-parent", "C:\\lost.vhdx", "data")),
    "parent in use": ([replace(CHILD, parent=OTHER.disks[0].path)], refused("parent-attached", "system1.vhd", "VM01")),
    "parent and child": ([CHILD, ExistingDisk(BLANK.key)], refused("is-parent", "blank.vhdx", "data.vhdx")),
    "twice": ([NEW, NEW], refused("twice", "data.vhdx")),
    "lost file": ([ExistingDisk((None, "c:\\lost.vhdx"))], refused("no-such-disk", "c:\\lost.vhdx")),
    "file in use": ([ExistingDisk(OTHER.disks[0].key)], refused("no-such-disk", "system1.vhd", "VM01")),
    "unknown whole LUN": ([PassThroughDisk(9)], refused("no-such-lun", has_remedy=False)),
    "whole LUN of a volume": ([PassThroughDisk(LUN1)], refused("shared-already", "LUN1", has_remedy=False)),
    "no controller": ([replace(NEW, slot=(SCSI, 1, 0))], refused("no-such-controller", "VM00", "SCSI controller 1")),
    "no location": ([replace(NEW, slot=(SCSI, 0, 64))], refused("no-such-place", "0 to 63", "64")),
    "location in use": ([replace(NEW, slot=(Controller.IDE, 0, 0))], refused("place-taken", "VM00", "system0.vhd")),
    "IDE": ([replace(NEW, slot=(Controller.IDE, 0, 1))], refused("ide-while-running", "VM00")),
    "shared on a LUN": ([replace(SHARED, volume=None, lun=OWN)], refused("shared-place", "data.vhds")),
    "shared child": ([replace(CHILD, shared=True)], refused("shared-kind", "data.vhdx", "differencing")),
    "shared file": (
        [replace(NEW, volume=VOLUME1, shared=True)],
        warned("shared-vhdx", "data.vhdx", "checkpoints", "VHD Set"),
    ),
}
WRONG_VMS = {
    "no controller": (replace(VM, scsi_controllers=0), NEW, refused("no-place", "VM00 has no SCSI controller")),
    "shared on IDE": (off(VM), replace(SHARED, slot=(Controller.IDE, 0, 1)), refused("shared-bus", "data.vhds", "IDE")),
    "shared with checkpoints": (replace(VM, snapshots=(CHECKPOINT,)), SHARED, refused("has-snapshots", "VM00", "data")),
    "no services": (
        replace(VM, guest=Guest(integration_components=False)),
        NEW,
        refused("no-integration-components", "VM00", "running"),
    ),
    "backup": (replace(VM, protection=VmProtection(is_backing_up=True)), NEW, warned("backing-up", "VM00")),
    "replica": (off(VM, is_replica=True), NEW, warned("is-replica", "VM00", "data.vhdx")),
    "replicated": (replace(VM, protection=PRIMARY), NEW, warned("unreplicated-disk", "VM00", "data.vhdx", "Add it to")),
}
WRONG_LUNS = {
    "of another node": (ON_LUN, {"owner": 1}, refused("no-way", "NODE1", "VM00", "OWN", "owned by NODE2")),
    "not presented": (WHOLE_LUN, {"paths": (1,)}, refused("no-way", "NODE1", "VM00", "SPARE")),
    "failed": (WHOLE_LUN, {"up": False}, refused("no-path", "SPARE")),
    "witness": (WHOLE_LUN, {"use": LunUse.WITNESS}, refused("witness", "SPARE")),
    "moving": (WHOLE_LUN, {"moving_to": 1}, refused("lun-busy", "SPARE")),
}


@pytest.mark.parametrize(("disks", "told"), WRONG_DISKS.values(), ids=WRONG_DISKS)
def test_problem_of_the_disk(disks, told):
    assert_told(AddDisks(0, tuple(disks)).check(disk_cluster(VM, OTHER)), told)


@pytest.mark.parametrize(("vm", "disk", "told"), WRONG_VMS.values(), ids=WRONG_VMS)
def test_problem_of_the_vm(vm, disk, told):
    assert_told(AddDisks(0, (disk,)).check(disk_cluster(vm)), told)


@pytest.mark.parametrize(("disk", "changes", "told"), WRONG_LUNS.values(), ids=WRONG_LUNS)
def test_problem_of_the_lun(disk, changes, told):
    cluster = disk_cluster()
    assert AddDisks(0, (disk,)).check(cluster) == ()
    assert_told(AddDisks(0, (disk,)).check(change(cluster, cluster.luns[disk.lun], **changes)), told)


def test_lun_with_files_is_no_pass_through_disk():
    attached = disk_cluster(VM, busy_guest(1, lun=SPARE))
    detached = disk_cluster(detached_disks=(DetachedDisk(replace(BLANK, volume=None, lun=SPARE)),))
    assert_told(AddDisks(0, (WHOLE_LUN,)).check(attached), refused("in-use", "SPARE", "VM01"))
    assert_told(AddDisks(0, (WHOLE_LUN,)).check(detached), refused("holds-files", "SPARE"))


def test_offline_volume_takes_no_disk():
    cluster = disk_cluster()
    change(cluster, cluster.volumes[VOLUME2], state=VolumeState.OFFLINE)
    assert_told(AddDisks(0, (NEW,)).check(cluster), refused("no-way", "NODE1", "VM00", "Volume2", "offline"))


def test_disk_is_only_replicated_if_its_vm_is():
    request = AddDisks(0, (NEW,), replicate=True)
    assert_told(request.check(disk_cluster(replace(VM, protection=PRIMARY))))
    assert_told(request.check(disk_cluster()), refused("cannot-replicate", "data.vhdx"))


@pytest.mark.parametrize(("size_gb", "is_by_others"), [(794, None), (795, True), (824, True), (825, False)])
def test_disk_that_can_outgrow_its_volume_is_only_to_blame_if_it_does_so_alone(size_gb, is_by_others):
    """Volume2 has 824 GB free, and the disk of the other VM can grow by 30 GB."""
    cluster = disk_cluster(VM, off(busy_guest(1, volume=VOLUME2)))

    problems = AddDisks(0, (replace(NEW, size_bytes=size_gb * GIB),)).check(cluster)

    if is_by_others is None:
        assert_told(problems)
    else:
        assert_told(problems, warned("overcommitted", "Volume2", f"{size_gb + 30} GB", "824 GB"))
        assert isinstance(problems[0], GrowthOfOthers) is is_by_others


@pytest.mark.parametrize(("more_bytes", "rounded_bytes"), [(0, 0), (1, 512), (512, 512)])
def test_size_is_rounded_up_to_whole_sectors(more_bytes, rounded_bytes):
    (disk,) = AddDisks(0, (replace(NEW, size_bytes=GIB + more_bytes),)).plan(disk_cluster()).disks
    assert disk.size_bytes == GIB + rounded_bytes
