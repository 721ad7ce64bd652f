"""The script of an import against the mock cluster: what it checks, what it sends, and what it leaves."""

import copy
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.imports.found_vms import SourceFormat
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.inventories.realistic_inventory import write_realistic_inventory
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.request_cases.import_labs import EXPORT_FOLDER, NEW_ID, import_of, put_export, read_export, vm_named
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, record_of, rehearsed

FOLDER = "C:\\ClusterStorage\\Volume1\\COPY"
FULL_VOLUME = f"""
    $Real.files.shared['{EXPORT_FOLDER}\\disk.vhdx'], $Real.sizes['{EXPORT_FOLDER}\\disk.vhdx'] = 'disk', 100TB
    $volume = $Real.disks.Values.Where({{ $_.isShared }})[0].SharedVolumeInfo[0]
    $volume.FriendlyVolumeName, $volume.Partition.FreeSpace = 'C:\\ClusterStorage\\Volume1', 1GB
"""
OBSTACLES = {
    "leftover file": (f"$Real.files.shared['{FOLDER}\\old.vmcx'] = 'disk'", "old.vmcx already exists"),
    "folder of another VM": (f"$Real.vms[-1].drives[0].file = '{FOLDER}\\a.vhdx'", f"uses {FOLDER}\\a.vhdx"),
    "folder of a live VM": (f"$Real.vms[-1].ConfigurationLocation = '{EXPORT_FOLDER}'", f"uses {EXPORT_FOLDER}"),
    "planned VM": ("$Real.planned = @(@{ Name = 'COPY'; Id = 1; ComputerName = 'OAK' })", "has a planned VM"),
    "role": ("$Real.vms[-1].role.Name = 'COPY'", "already has a role named COPY"),
    "switch": ("$Real.nodes.OAK.switches.Clear()", "OAK has no virtual switch"),
    "space": (FULL_VOLUME, "MB for the files of"),
}


@pytest.fixture(scope="module")
def grove(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    return Lab.load(write_realistic_inventory(tmp_path_factory.mktemp("grove"))).world.cluster


@pytest.fixture(scope="module")
def rehearsal(grove: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Rehearsed:
    """ERP is imported, generalized and started."""
    export = read_export(grove, "ERP", tmp_path_factory.mktemp("export"))
    return rehearsed(grove.record(), replace(import_of(export, grove, processors=2), then_start=True))


def run_import(real: MockCluster, rehearsal: Rehearsed, first: str = "", of: str = "ERP", **quirks: Any) -> Run:
    """The real export has saved memory, a static address and a local ISO file, none of which the lab has seen."""
    state = copy.deepcopy(rehearsal.before)
    exported = put_export(state, rehearsal.cluster, of)
    exported["adapters"][0]["DynamicMacAddressEnabled"] = False
    exported["dvds"][0]["disc"] = "D:\\setup.iso"
    real.begin(state, rehearsal.script, rehearsal.profile, skipsPreflight=True, **quirks)
    real.do(first)
    return real.run(ExportFolder=EXPORT_FOLDER)


def test_copy_is_changed_before_the_import_and_connected_last(real: MockCluster, rehearsal: Rehearsed) -> None:
    run = run_import(real, rehearsal)
    assert run.code == 0, run.said
    before_import = run.commands[: run.commands.index("Import-VM")]
    assert {"Rename-VM", "Set-VMNetworkAdapter"} <= set(before_import)
    assert "Remove-VMSavedState" in run.commands[len(before_import) : run.commands.index("Start-VM")]
    assert run.commands[-4:] == ["Start-VM", "by hand", "Connect-VMNetworkAdapter", "Start-VM"]
    assert [place for place in differences(real.state(), rehearsal.after) if EXPORT_FOLDER not in place] == []


def test_export_of_another_vm_is_refused(real: MockCluster, rehearsal: Rehearsed) -> None:
    run = run_import(real, rehearsal, of="WEB")
    assert (run.code, run.commands) == (1, [])
    assert "but ERP has the ID" in run.said


@pytest.mark.slow
@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_obstacle_is_named_before_the_first_change(obstacle: str, real: MockCluster, rehearsal: Rehearsed) -> None:
    change, sentence = OBSTACLES[obstacle]
    run = run_import(real, rehearsal, change)
    assert (run.code, run.commands) == (1, [])
    assert sentence in run.said


@pytest.mark.slow
def test_copy_stays_disconnected_if_sysprep_has_not_run(real: MockCluster, rehearsal: Rehearsed) -> None:
    run = run_import(real, rehearsal, byHand="'The administrator only types done.'")
    assert run.code == 1
    assert "Connect-VMNetworkAdapter" not in run.commands
    assert "Left behind: The VM COPY on OAK" in run.said
    assert f"Files of COPY in {FOLDER}" in run.said


@pytest.mark.slow
def test_failed_copy_spares_the_export_and_can_be_repeated(real: MockCluster, rehearsal: Rehearsed) -> None:
    whole = copy.deepcopy(rehearsal.before)
    put_export(whole, rehearsal.cluster, "ERP")
    run = run_import(real, rehearsal, failsAfterFirstCopy=True)
    assert run.code == 1
    assert real.state()["files"]["shared"].keys() == whole["files"]["shared"].keys()
    real.do("$Real.quirks.failsAfterFirstCopy = $false")
    retry = real.run(ExportFolder=EXPORT_FOLDER, From=1)
    assert retry.code == 0, retry.said


@pytest.mark.slow
def test_export_on_a_share_is_copied_by_this_computer(real: MockCluster, rehearsal: Rehearsed) -> None:
    share = "\\\\FS1\\Exports\\Model"
    state = copy.deepcopy(rehearsal.before)
    put_export(state, rehearsal.cluster, "ERP")
    files = state["files"]["shared"]
    state["files"]["shared"] = {path.replace(EXPORT_FOLDER, share): content for path, content in files.items()}
    real.begin(state, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run(ExportFolder=share)
    assert (run.commands, "constrained delegation" in run.said) == ([], True)
    real.begin(state, rehearsal.script, rehearsal.profile, skipsPreflight=True, hasDelegation=True)
    run = real.run(ExportFolder=share)
    assert run.code == 0, run.said
    assert any(path.startswith(f"{FOLDER}\\") for path in real.state()["files"]["shared"])


@pytest.mark.slow
def test_copy_whose_parent_is_an_original_is_not_imported(real: MockCluster, rehearsal: Rehearsed) -> None:
    name = vm_named(rehearsal.cluster, "ERP").disks[0].name
    run = run_import(real, rehearsal, f"$Real.parents['{FOLDER}\\{name}'] = 'D:\\original.vhdx'")
    assert "has its parent in another folder" in run.said
    assert "Compare-VM" not in run.commands


@pytest.mark.slow
def test_finding_of_compare_vm_is_shown_and_leaves_nothing(real: MockCluster, rehearsal: Rehearsed) -> None:
    run = run_import(real, rehearsal, incompatible="Virtual Hard Disk file not found.")
    assert "failed: Virtual Hard Disk file not found. (MessageId 40010)" in run.said
    assert "Import-VM" not in run.commands
    assert real.state()["planned"] == []
    assert "Left behind" not in run.said


@pytest.mark.slow
@pytest.mark.parametrize("connect_anyway", [False, True])
def test_twin_is_only_connected_on_request(connect_anyway: bool, real: MockCluster, grove: Cluster) -> None:
    request = CloneVm(vm_named(grove, "FILES").id, "COPY", NEW_ID, then_start=True, connect_anyway=connect_anyway)
    copied = rehearsed(grove.record(), request)
    real.begin(copied.before, copied.script, copied.profile, skipsPreflight=True)
    run = real.run()
    assert run.code == 0, run.said
    assert ("Connect-VMNetworkAdapter" in run.commands) is connect_anyway
    assert differences(real.state(), copied.after) == {}


@pytest.mark.slow
@pytest.mark.parametrize(("then_start", "exports_memory"), [(False, True), (True, True), (True, False)])
def test_copy_of_a_running_vm_loses_its_memory(
    then_start: bool, exports_memory: bool, real: MockCluster, grove: Cluster
) -> None:
    request = CloneVm(vm_named(grove, "FILES").id, "COPY", NEW_ID, then_start=then_start, connect_anyway=False)
    copied = rehearsed(grove.record(), request)
    script = copied.script
    if exports_memory:  # As 2012 R2 does
        script = script.replace(" -CaptureLiveState CaptureCrashConsistentState", "")
    real.begin(copied.before, script, copied.profile, skipsPreflight=True)
    run = real.run()
    assert run.code == 0, run.said
    assert run.commands[run.commands.index("Import-VM") + 1 :].count("Remove-VMSavedState") == int(exports_memory)
    assert differences(real.state(), copied.after) == {}


@pytest.mark.slow
def test_only_the_copy_loses_the_memory_of_a_checkpoint(real: MockCluster, grove: Cluster) -> None:
    original = vm_named(grove, "FILES")
    copied = rehearsed(grove.record(), CloneVm(original.id, "COPY", NEW_ID, connect_anyway=False))
    state = copy.deepcopy(copied.before)
    row = [vm["Name"] for vm in state["vms"]].index("FILES")
    checkpoint = {"Id": 1, "Name": "Before", "parent": 0, "hasMemory": True}
    state["vms"][row].update(checkpoints=[checkpoint], basedOn=1)
    real.begin(state, copied.script, copied.profile, skipsPreflight=True, olderProcessor=True)
    run = real.run()
    assert run.code == 0, run.said
    assert real.state()["vms"][row]["checkpoints"][0]["hasMemory"]


def test_checkpoints_in_an_export_of_the_user_keep_their_memory(rehearsal: Rehearsed) -> None:
    assert "Remove-VMSavedState -VMSnapshot" not in rehearsal.script


@pytest.mark.slow
def test_copy_that_keeps_its_memory_is_never_started(real: MockCluster, rehearsal: Rehearsed) -> None:
    run = run_import(real, rehearsal, ignores="Remove-VMSavedState")
    assert run.code == 1
    assert "COPY still has saved memory" in run.said
    assert "Start-VM" not in run.commands


@pytest.mark.slow
@pytest.mark.parametrize("is_connected_later", [False, True])
def test_twin_without_a_choice_is_only_connected_by_a_later_step(
    is_connected_later: bool, real: MockCluster, grove: Cluster
) -> None:
    original, twin = vm_named(grove, "FILES"), VmId(grove.last_vm_id + 1)
    switch = switch_name(grove, original.adapters[0])
    later = SetAdapter(twin, 0, switch=switch if is_connected_later else None, vlan=7)
    second = CloneVm(twin, "SECOND", NEW_ID[:-1] + "f", connect_anyway=True)
    copied = rehearsed(grove.record(), CloneVm(original.id, "COPY", NEW_ID), second, later)
    assert "COPY stays off the network" in copied.script
    real.begin(copied.before, copied.script, copied.profile, skipsPreflight=True)
    run = real.run()
    assert run.code == 0, run.said
    assert run.commands.count("Connect-VMNetworkAdapter") == int(is_connected_later)


def test_what_hyper_v_cannot_import_is_a_step_by_hand_with_every_option(grove: Cluster, tmp_path: Path) -> None:
    export = replace(read_export(grove, "ERP", tmp_path), source=SourceFormat.OVF)
    step = step_of(replace(import_of(export, grove), then_start=True), grove)
    assert step.is_by_hand
    text = " ".join(step.run)
    assert text.index("Disconnect") < text.index("sysprep") < text.index("Connect its") < text.rindex("Start it")


@pytest.mark.parametrize(
    ("release", "vm", "is_asked"), [("2016", RUNS, True), ("2016", OFF, False), ("2012 R2", RUNS, False)]
)
def test_export_for_a_copy_leaves_out_the_memory_where_it_can(release: str, vm: VmId, is_asked: bool) -> None:
    commands = CloneVm(vm, "Copy", NEW_ID).statements(Cluster(record_of(release)))
    assert "Export-VM" in commands
    assert ("-CaptureLiveState CaptureCrashConsistentState" in commands) is is_asked
