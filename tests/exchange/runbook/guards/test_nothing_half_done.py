"""A runbook checks before its first change, also before it shuts a VM down, and names what a failure leaves behind."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetGroupSet
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, SetAdapter
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddController, AddDisks, RemoveController, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.shared_volumes import TakeVolumeOffline
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm
from hvgui.requests.vms.settings import RenameVm, SetDvdDrive, SetNotes
from hvgui.requests.vms.snapshots import DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import MIGRATION, NODE1, NODE2
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_labs import ALONE, NAME, OFF, RUNS, Rehearsed, record_of, rehearsed

DATA = (Controller.SCSI, 0, 0)
NEW = NewVm("New", "00000000-0000-0000-0000-0000000000aa", NODE2, size_bytes=GIB, volume=VOLUME2, switch="Clients")
NEW_FILE = "C:\\ClusterStorage\\Volume2\\New\\New.vhdx"
MORE = AddDisks(RUNS, (NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1, slot=(Controller.SCSI, 1, 0)),))
CHECKPOINT = "$b = @{ SnapshotName = 'Backup' }; & $Commands['Checkpoint-VM']"
IS_PARENT = "$Real.parents[$Real.vms[1].drives[1].file] = $vm.drives[1].file"
IS_FULL = "foreach ($disk in $Real.disks.Values) { $disk.SharedVolumeInfo[0].Partition.FreeSpace = 0 }"


def run_after(real: MockCluster, rehearsal: Rehearsed, change: str, **arguments: Any) -> Run:
    """Run the script after a change to the cluster, whose first VM is `$vm`."""
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    real.do(f"$global:RunsOn = 'PC'; $vm = $Real.vms[0]; {change}")
    return real.run(**arguments)


WHILE_OFF = {
    "controllers": (AddController(RUNS), "$vm.controllers = 3", "SCSI controllers"),
    "disk on controller": (RemoveController(RUNS), "$vm.drives[1].slot = 'SCSI 1:4'", "drives on SCSI controller 1"),
    "DVD on controller": (RemoveController(RUNS), "$vm.dvds[0].slot = 'SCSI 1:4'", "drives on SCSI controller 1"),
    "slot": (MORE, "$vm.dvds[0].slot = 'SCSI 1:0'", "a DVD drive"),
    "switch": (AddAdapter(RUNS, "Migration"), "$Real.nodes.NODE1.switches.Remove('Migration')", "switches named"),
    "checkpoint": (ExpandDisk(RUNS, DATA, 5 * GIB), CHECKPOINT, "has checkpoints"),
    "image": (SetDvdDrive(RUNS, "D:\\a.iso"), "$Real.quirks.lacksImages = $true", "existence of D:\\a.iso"),
    "name": (RenameVm(RUNS, "Mail"), "$Real.vms[2].Name = 'Mail'", "VMs named Mail"),
    "role": (RenameVm(RUNS, "Mail"), "$Real.vms[1].role.Name = 'SCVMM Mail Resources'", "roles named"),
    "target": (MoveVm(RUNS, NODE2), "$Real.nodes.NODE2.State = 'Paused'", "NODE2 is Paused"),
    "space": (MoveStorage(RUNS, VOLUME2), IS_FULL, "Volume2 lacks"),
    "delete parent": (DeleteVm(RUNS, delete_files=True), IS_PARENT, "DB01 uses"),
    "merge into parent": (DeleteVm(RUNS), f"{IS_PARENT}; {CHECKPOINT}", "has checkpoints"),
    "remove parent": (RemoveDisk(RUNS, DATA, delete_file=True), IS_PARENT, "DB01 uses"),
    "move parent": (MoveStorage(RUNS, VOLUME1), IS_PARENT, "DB01 uses"),
    "expand parent": (ExpandDisk(RUNS, DATA, 5 * GIB), IS_PARENT, "DB01 uses"),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", WHILE_OFF)
def test_vm_is_not_shut_down_for_a_step_that_would_fail(name: str, real: MockCluster) -> None:
    request, change, reason = WHILE_OFF[name]
    first, *others = record_of().vms
    record = record_of(vms=(replace(first, scsi_controllers=2), *others))
    rehearsal = rehearsed(record, SetNotes(OFF, "first"), ShutDownVm(RUNS), request)
    for start, failure in ((1, "Preflight failed (Step 3)"), (2, "Step 2 failed")):
        run = run_after(real, rehearsal, change, From=start)
        assert (run.code, run.commands) == (1, []), run.said
        assert any(failure in line and reason in line for line in run.said.splitlines()), run.said


@pytest.mark.slow
def test_checkpoint_that_an_earlier_step_deletes_is_no_reason_against_deleting_its_vm(real: MockCluster) -> None:
    steps = (DeleteSnapshot(RUNS, 1), ShutDownVm(RUNS), DeleteVm(RUNS))
    rehearsal = rehearsed(record_of(), *steps, given=(TakeSnapshot(RUNS),))
    run = run_after(real, rehearsal, "")
    assert (run.code, "Remove-VM" in run.commands) == (0, True), run.said


@pytest.mark.slow
def test_what_earlier_steps_bring_about_is_not_checked_before_them(real: MockCluster) -> None:
    hardware = (AddController(RUNS), MORE, RemoveDisk(RUNS, (Controller.SCSI, 1, 0), True), RemoveController(RUNS))
    network = (AddSwitch("Lab", SwitchKind.PRIVATE), SetAdapter(RUNS, 0, "Lab"))
    rehearsal = rehearsed(record_of(), ShutDownVm(RUNS), *hardware, *network, StartVm(RUNS))
    run = run_after(real, rehearsal, "")
    assert (run.code, differences(real.state(), rehearsal.after)) == (0, {}), run.said


@pytest.mark.slow
@pytest.mark.parametrize(
    ("request_", "change", "reason"),
    [
        (NEW, f"$Real.files.shared['{NEW_FILE}'] = 'disk'", NEW_FILE),
        (NEW, "$Real.nodes.NODE2.switches.Remove('Clients')", "switches named Clients on NODE2"),
        (NEW, "$vm.role.Name = 'New'", "roles named New"),
        (NEW, IS_FULL, "Volume2 lacks"),
        (replace(NEW, iso="D:\\a.iso"), "$Real.quirks.lacksImages = $true", "a.iso"),
        (AddSwitch("Lab", SwitchKind.PRIVATE), "$Real.nodes.NODE3.switches.Lab = @{ Name = 'Lab' }", "Lab on NODE3"),
        (SetSwitch("Clients", "Lab"), "$Real.nodes.NODE3.switches.Lab = @{ Name = 'Lab' }", "Lab on NODE3"),
        (RemoveSwitch("Migration"), "$Real.nodes.NODE3.switches.Remove('Migration')", "Migration on NODE3"),
        (SetGroupSet("Web", (RUNS,), ("Base",)), "$Real.sets = @()", "sets named Base"),
        (DeleteSnapshot(RUNS, 1), IS_PARENT, "DB01 uses"),
        (RevertVm(RUNS), f"{IS_PARENT} -replace '.vhdx', '_1.avhdx'", "DB01 uses"),
    ],
    ids=lambda value: type(value).__name__,
)
def test_step_checks_before_its_first_change(request_: Request, change: str, reason: str, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), request_, given=(TakeSnapshot(RUNS), SetGroupSet("Base", (OFF,))))
    run = run_after(real, rehearsal, change)
    assert (run.code, run.commands, reason in run.said) == (1, [], True), run.said


@pytest.mark.slow
def test_file_whose_path_the_lab_lacks_is_checked_too(real: MockCluster) -> None:
    first, second, *others = record_of().vms
    second = replace(second, disks=(replace(second.disks[0], path=""),))
    rehearsal = rehearsed(record_of(vms=(first, second, *others)), DeleteVm(OFF, delete_files=True))
    run = run_after(real, rehearsal, "$Real.vms[1].drives[0].file = $vm.drives[0].file")
    assert (run.code, run.commands, f"{NAME} uses" in run.said) == (1, [], True), run.said


STOPPED = f"{NAME} was stopped, and isn't running."
FAILURES = {
    "off": ((ShutDownVm(RUNS), AddController(RUNS), StartVm(RUNS)), "Add-VMScsiController", [STOPPED]),
    "started again": ((ShutDownVm(RUNS), StartVm(RUNS), SetNotes(RUNS, "new")), "Set-VM", []),
    "not clustered": ((SaveVm(ALONE), StartVm(ALONE)), "Start-VM", ["TEST01 was stopped, and isn't running."]),
    "moved": ((MoveVm(RUNS, NODE2),), "Start-ClusterGroup", [STOPPED]),
    "saved for a volume": ((TakeVolumeOffline(VOLUME1),), "Stop-ClusterResource", [STOPPED]),
    "drained": ((DrainNode(NODE1), SetNotes(OFF, "new")), "Set-VM", ["NODE1 is paused."]),
    "network set back": ((LiveMigrate(RUNS, NODE2, network=MIGRATION),), "Move-ClusterVirtualMachineRole", []),
    "new file": ((NEW,), "New-VM", [f"The file {NEW_FILE} was created."]),
    "new VM": ((replace(NEW, size_bytes=0),), "Add-ClusterVirtualMachineRole", ["The VM New was created on NODE2."]),
    "no role": ((DeleteVm(OFF),), "Remove-VM", ["DB01 still exists, but is no longer clustered."]),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", FAILURES)
def test_failure_names_what_it_leaves_behind(name: str, real: MockCluster) -> None:
    requests, command, expected = FAILURES[name]
    run = run_after(real, rehearsed(record_of(), *requests), f"$Real.quirks.fails = '{command}'")
    left = [line.partition("Left behind: ")[2] for line in run.said.splitlines() if "eft behind" in line]
    assert (run.code, left) == (1, expected), run.said


@pytest.mark.slow
@pytest.mark.parametrize(
    ("request_", "sentence"),
    [
        (DeleteVm(OFF, delete_files=True), "The file C:\\ClusterStorage\\Volume2\\VM1\\data.vhdx wasn't deleted."),
        (LiveMigrate(RUNS, NODE2, network=MIGRATION), "The networks for live migration weren't set back"),
    ],
    ids=["files", "networks"],
)
def test_lost_connection_names_what_may_be_left(request_: Request, sentence: str, real: MockCluster) -> None:
    run = run_after(real, rehearsed(record_of(), request_), "$Real.quirks.cutAt = 1")
    assert f"Possibly left behind: {sentence}" in run.said


def test_other_steps_tell_which_results_are_in_place(real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), SetAdapter(RUNS, 0, "Migration", 20))
    run = run_after(real, rehearsal, "$Real.quirks.fails = 'Connect-VMNetworkAdapter'")
    assert "In place: The list of VLANs is '20'." in run.said
    assert "Not in place: The list of switches is '', not 'Migration'." in run.said


def test_drive_that_is_added_for_a_disc_keeps_its_slot(real: MockCluster) -> None:
    first, *others = record_of().vms
    without_drive = replace(first, dvd_slots=())
    insert = SetDvdDrive(RUNS, "D:\\a.iso")
    assert insert.refusals(Cluster(record_of(vms=(without_drive,))))[0].code == "vm-not-off"
    record = record_of(vms=(replace(without_drive, generation=2), *others))
    rehearsal = rehearsed(record, insert, AddDisks(RUNS, (NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1),)))
    run = run_after(real, rehearsal, "")
    assert (run.code, differences(real.state(), rehearsal.after)) == (0, {}), run.said
