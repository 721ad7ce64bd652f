"""Before a step changes a disk file, it opens those of all other VMs. Only one that is certainly gone is passed."""

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.inventories.one_host import desktop, host_record
from tests.harness.runbooks.runbook_labs import ALONE_OFF, OFF, record_of, rehearsed

pytestmark = pytest.mark.slow

EXPAND = ExpandDisk(OFF, record_of().vms[OFF].disks[1].slot, 2 * GIB)
ON_VOLUME = "C:\\ClusterStorage\\Volume1\\Old\\gone.vhdx"
ON_THIRD_VOLUME = "C:\\ClusterStorage\\Volume3\\gone.vhdx"


def third_volume(state, fault="NoFaults"):
    place = "FriendlyVolumeName = 'C:\\ClusterStorage\\Volume3'; Partition = @{ FreeSpace = 0 }"
    info = f"@(@{{ {place}; FaultState = '{fault}' }})"
    return f"$Real.disks.Third = @{{ Name = 'Third'; isShared = $true; State = '{state}'; SharedVolumeInfo = {info} }}"


def run_without(real, request, path, first=""):
    """Run a step while Get-VHD fails for the disk of another VM, and return whether it has changed anything."""
    rehearsal = rehearsed(record_of(), request, given=() if request is EXPAND else (TakeSnapshot(OFF, "A"),))
    rehearsal.before["vms"][ALONE_OFF]["drives"][0]["file"] = path
    real.begin(rehearsal.before | {"missingFiles": [path]}, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    real.do(first)
    run = real.run()
    assert run.commands or "Can't determine the files of TEST02" in run.said, run.said
    return bool(run.commands)


@pytest.mark.parametrize(
    "step",
    [RevertVm(OFF), ApplySnapshot(OFF, 1), DeleteSnapshot(OFF, 1), EXPAND, DeleteVm(OFF, True), DeleteVm(OFF, False)],
    ids=repr,
)
def test_file_that_is_gone_stops_no_step(step, real):
    assert run_without(real, step, ON_VOLUME)


CAUSES = {
    "gone from a drive": ("D:\\Old\\gone.vhdx", "", True),
    "gone from a volume": (ON_THIRD_VOLUME, third_volume("Online"), True),
    "offline volume": (ON_THIRD_VOLUME, third_volume("Offline"), False),
    "volume without access": (ON_THIRD_VOLUME, third_volume("Online", "NoAccess"), False),
    "unplugged drive": ("Q:\\Old\\gone.vhdx", "", False),
    "share": ("\\\\files\\vms\\gone.vhdx", "", False),
    "denied": (ON_VOLUME, "$Real.quirks.diskError = 'PermissionDenied'", False),
    "locked": (ON_VOLUME, "$Real.quirks.diskError = 'ResourceBusy'", False),
    "damaged": (ON_VOLUME, f"Add-File '{ON_VOLUME}' NODE3", False),
}


@pytest.mark.parametrize("cause", CAUSES)
def test_file_only_counts_as_missing_if_its_volume_is_online_without_it(cause, real):
    path, first, is_passed = CAUSES[cause]
    assert run_without(real, RevertVm(OFF), path, first) is is_passed


def test_nodes_open_their_own_files_and_are_then_asked_only_for_the_file_without_an_answer(real):
    more_disks = '$Real.vms[2].drives += 1..9 | ForEach-Object { @{ slot = "SCSI 0:$_"; file = "D:\\$_.vhdx" } }'
    assert run_without(real, RevertVm(OFF), ON_VOLUME, more_disks)
    assert real.do("$global:DiskQueries") == 1


def test_host_finds_its_own_missing_file_without_winrm(real):
    record = host_record(desktop())
    host = record.nodes[0].name
    rehearsal = rehearsed(record, RevertVm(0), given=(TakeSnapshot(0, "A"),))
    path = rehearsal.before["vms"][2]["drives"][0]["file"] = "D:\\Old\\gone.vhdx"
    state = rehearsal.before | {"missingFiles": [path], "runsOn": host}
    real.begin(state, rehearsal.script, rehearsal.profile, skipsPreflight=True, ownHost=host)
    run = real.run()
    assert (run.code, real.state()["harm"]) == (0, []), run.said


@pytest.mark.parametrize("step", [DeleteVm(OFF, True), DeleteSnapshot(OFF, 1), RevertVm(OFF)], ids=repr)
def test_no_shared_file_is_deleted_while_a_node_is_down_unless_it_is_ignored(step, real):
    rehearsal = rehearsed(record_of(), step, given=(TakeSnapshot(OFF, "A"),))
    owner = rehearsal.before["vms"][OFF]["ComputerName"]
    down = next(name for name in rehearsal.before["nodes"] if name != owner)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    real.do(f"$Real.nodes['{down}'].State = 'Down'")
    run = real.run()
    assert not run.commands
    assert f"Can't ask {down} whether one of its VMs needs" in run.said
    assert real.run(Ignore=down, From=1).commands
