"""Add disk warns of the checkpoints that somebody may apply later, whatever others the VM has."""

import pytest

from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.values.units import GIB
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from tests.harness.clusters.changed_clusters import cluster_of, vm_on

OWN = {"purpose": CheckpointPurpose.STANDARD}
OF_LAB = {"purpose": None}
OF_BACKUP = {"purpose": CheckpointPurpose.BACKUP}
OF_REPLICA = {"purpose": CheckpointPurpose.RECOVERY_POINT}
DELETED = OWN | {"is_deleted": True}


@pytest.mark.parametrize(
    ("checkpoints", "warns"),
    [
        ((), False),
        ((OWN,), True),
        ((OF_LAB,), True),
        ((OF_BACKUP,), False),
        ((OF_BACKUP, OF_REPLICA), False),
        ((OWN, OF_BACKUP), True),
        ((OF_REPLICA, OF_LAB), True),
        ((DELETED, OF_BACKUP), False),
    ],
)
def test_only_a_checkpoint_that_stays_would_detach_the_new_disk(checkpoints, warns):
    plain = vm_on(0)
    snapshots = tuple(
        Snapshot(number, f"Checkpoint {number}", 0, plain.disks, plain.vcpus, plain.memory, number - 1, **fields)
        for number, fields in enumerate(checkpoints, start=1)
    )
    cluster = cluster_of(vm_on(0, snapshots=snapshots, current_snapshot=len(snapshots)))

    problems = AddDisks(plain.id, (NewDisk(DiskKind.DYNAMIC, "data", 10 * GIB, volume=0),)).check(cluster)

    assert ("older-checkpoints" in {problem.code for problem in problems}) == warns


@pytest.mark.parametrize(("system", "is_advised"), [("Ubuntu 24.04", True), ("Windows Server 2022", False)])
def test_only_linux_is_advised_to_mount_by_uuid_and_that_colors_nothing(system, is_advised):
    vm = vm_on(0, guest=Guest(system))

    problems = AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "data", 10 * GIB, volume=0),)).check(cluster_of(vm))

    advice = [remark for remark in caveats_of(problems) if "by its UUID" in remark.text]
    assert [remark.rating.is_trouble for remark in advice] == [False] * is_advised
