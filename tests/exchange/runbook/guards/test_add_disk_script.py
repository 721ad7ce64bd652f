"""The script of Add disk on a cluster that differs from the lab, and when one of its commands fails."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from tests.harness.powershell.mock_state import differences
from tests.harness.request_cases.disk_cases import Grove, forget_hardware
from tests.harness.runbooks.runbook_labs import rehearsed

pytestmark = pytest.mark.slow

VOLUME1 = "C:\\ClusterStorage\\Volume1"
NEW_FILE = f"{VOLUME1}\\ERP\\data.vhdx"
ERP = "$Real.vms.Where({ $_.Name -eq 'ERP' })[0]"
SPARE = "$Real.vms.Where({ $_.Name -eq 'SPARE' })[0]"
VOLUME_INFO = "@($Real.disks.Values.Where({ $_.isShared }))[0].SharedVolumeInfo[0]"


def begin(real, grove, request, **quirks):
    rehearsal = rehearsed(grove.cluster.record(), request)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True, **quirks)
    return rehearsal


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        pytest.param(f"{ERP}.dvds[0].slot = 'SCSI 0:2'", "SCSI 0:2 of ERP is used by a DVD drive", id="dvd"),
        pytest.param(f"{ERP}.drives[0].slot = 'SCSI 0:2'", "SCSI 0:2 of ERP is used by the disk", id="disk"),
        pytest.param(f"{ERP}.controllers = 0", "ERP has no SCSI controller 0", id="controller"),
        pytest.param(f"{ERP}.State = 'Paused'", "The state of ERP is 'Paused'", id="paused"),
        pytest.param(f"Add-File '{NEW_FILE}' 'OAK'", "data.vhdx already exists", id="file"),
        pytest.param(
            f"{VOLUME_INFO}.FriendlyVolumeName = 'C:\\Other'", "isn't on a Cluster Shared Volume", id="renamed"
        ),
        pytest.param(
            f"{VOLUME_INFO}.FriendlyVolumeName = '{VOLUME1}'; {VOLUME_INFO}.Partition.FreeSpace = 1000MB",
            "Volume1 lacks 25 MB",
            id="space",
        ),
    ],
)
def test_nothing_is_created_when_the_cluster_has_changed(change, reason, real, tmp_path):
    grove = Grove(tmp_path)
    begin(real, grove, grove.adding("ERP", kind=DiskKind.FIXED))
    real.do(change)
    run = real.run()
    assert (run.code, run.commands) == (1, [])
    assert reason in run.said


@pytest.mark.parametrize("other_use", ["disk", "parent disk"])
@pytest.mark.parametrize("own_use", ["disk", "parent disk"])
def test_only_a_parent_is_used_twice(own_use, other_use, real, tmp_path):
    grove = Grove(tmp_path)
    file = grove.detach()
    request = grove.attaching("ERP", file)
    if own_use == "parent disk":
        request = grove.adding("ERP", kind=DiskKind.DIFFERENCING, parent=file.path)
    begin(real, grove, request)
    if other_use == "disk":
        real.do(f"{SPARE}.drives[0].file = '{file.path}'")
    else:
        real.do(f"$Real.parents[{SPARE}.drives[0].file] = '{file.path}'")
    run = real.run()
    if own_use == other_use == "parent disk":
        assert run.code == 0, run.said
    else:
        assert run.commands == []
        assert f"SPARE uses {file.path} as a {other_use}." in run.said


def test_disks_go_around_a_dvd_drive_that_was_not_read(real, tmp_path):
    grove = Grove(tmp_path, forget_hardware)
    request = grove.adding("ERP")
    begin(real, grove, replace(request, disks=(*request.disks, *grove.adding("ERP", name="log").disks)))
    real.do(f"{ERP}.dvds = @(@{{ slot = 'SCSI 0:2'; disc = '' }})")
    run = real.run()
    assert run.code == 0, run.said
    assert real.do(f"{ERP}.drives.slot") == ["SCSI 0:0", "SCSI 0:3", "SCSI 0:4"]


def test_file_that_cannot_be_attached_is_deleted_and_the_next_try_works(real, tmp_path):
    grove = Grove(tmp_path)
    rehearsal = begin(real, grove, grove.adding("ERP"), fails="Add-VMHardDiskDrive")
    assert "Step 1 failed: Add-VMHardDiskDrive was refused." in real.run().said
    assert differences(real.state(), rehearsal.before) == {}
    real.do("$Real.quirks.fails = ''")
    assert real.run(From=1).code == 0


@pytest.mark.parametrize(
    ("quirks", "left"),
    [
        ({"fails": "Add-VMHardDiskDrive", "ignores": "Remove-Item"}, "data.vhdx exists, but isn't attached."),
        ({"fails": "Set-VMReplication"}, "data.vhdx is attached to MAIL."),
    ],
)
def test_what_a_failure_leaves_is_named(quirks, left, real, tmp_path):
    grove = Grove(tmp_path)
    begin(real, grove, grove.adding("MAIL", replicate=True), **quirks)
    assert left in real.run().said.partition("Left behind: ")[2]


@pytest.mark.parametrize(
    ("vm", "values"),
    [
        ("MAIL", {}),
        ("MAIL", {"replicate": True}),
        ("FILES", {}),
        ("TEST", {}),
        ("ERP", {"shared": True, "vhd_set": True}),
        ("ERP", {"volume": None, "local_node": 0, "folder": "D:\\Hyper-V"}),
    ],
)
def test_script_does_what_the_lab_did(vm, values, real, tmp_path):
    grove = Grove(tmp_path)
    if "local_node" in values:
        values = values | {"local_node": grove.vm(vm).owner}
    rehearsal = begin(real, grove, grove.adding(vm, **values))
    run = real.run()
    assert run.code == 0, run.said
    assert differences(real.state(), rehearsal.after) == {}
