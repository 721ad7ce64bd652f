"""The preflight lists every difference from the lab at once, and changes nothing."""

import re
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.azure_arc import ARC_CODE
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.vms.lifecycle import ShutDownVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.settings import SetNotes
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.powershell.mock_cluster import PWSH, MockCluster, Run, run_with_file
from tests.harness.powershell.program import WHY_NOT
from tests.harness.runbooks.patch_nights import night_record
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, record_of, rehearsed

OFFLINE = "$Real.disks['Cluster Virtual Disk (Volume2)'].State = 'Offline'"
SLOW = "$Real.pool.drives[-1].status = 'Abnormal Latency'"
FAULTS = {
    "$Real.quirks.readOnly = $true": "failed (Folder): Can't write the transcript",
    "$Real.nodes.NODE9 = $Real.nodes.NODE1.Clone(); $Real.nodes.NODE9.Name = 'NODE9'": "failed (Nodes): NODE9 is",
    "$Real.nodes.NODE2.State = 'Paused'": "failed (Nodes): NODE2 is Paused, not Up.",
    "$Real.nodes.NODE2.DrainStatus = 'InProgress'": "failed (Nodes): NODE2 is being drained.",
    "$Real.nodes.NODE1.BuildNumber = 20348": "failed (Nodes): NODE1 has build 20348",
    "$Real.quorum = @{}": "failed (Witness): The cluster has no witness",
    "$Real.cluster.S2DEnabled = 0": "failed (Settings): S2DEnabled is 0, but 1 in the lab.",
    "$Real.cluster.AutoBalancerMode = 2": "failed (Settings): AutoBalancerMode is 2, but 0",
    "$Real.cluster.MaximumParallelMigrations = 1": "failed (Settings): MaximumParallelMigrations is 1, but 2",
    "$Real.vmType.MoveTypeThreshold = 2000": "failed (Settings): MoveTypeThreshold is 2000, but 0",
    "$Real.quirks.noWinRM = 'NODE1'": "failed (WinRM): NODE1 doesn't answer over WinRM",
    "$Real.quirks.noDcom = 'NODE2'": "failed (DCOM): NODE2 doesn't answer over DCOM",
    OFFLINE: "failed (Pool): The health of the virtual disk Volume2 is 'Unknown', as when it's offline.",
    "$Real.repairing = 2": "failed (Pool): The health of the virtual disk Volume1 is 'Warning'.",
    "$Real.pool.rebalancesUntil = 1e9": "warning (Pool): The storage job Rebalance is Running.",
    SLOW: "failed (Pool): The drive 1/6 is 'Abnormal Latency'.",
    "$Real.pool.drives = $Real.pool.drives.Where({ $_.node -ne 'NODE1' })": "failed (Pool): Can't determine",
    "$Real.pool.faults = @{ Reason = 'A cable is loose.' }": "failed (Faults): A cable is loose.",
    "$Real.updater.isRunning = $true": "failed (Updater): Cluster-Aware Updating is updating this cluster now.",
    "$Real.vms[0].dvds += @{ slot = 'SCSI 0:9'; disc = 'D:\\a.iso' }": "failed (Drains): ",
    "$Real.vms[0].role.Name = 'New'": "warning (VMs): Not in the lab: New.",
    "$Real.vms[1].role = $null": "warning (VMs): Only in the lab: ",
    "$Real.vms[2].ComputerName = 'NODE9'": "warning (VMs): On another node than in the lab: ",
    "$Real.vms[3].role.Priority = 0": "warning (VMs): With another priority than in the lab: ",
    "$Real.vms[2].failed = $true": "warning (VMs): Failed: ",
    "$Real.vms[3].memory.Startup = 200GB": "warning (VMs): The VMs have ",
}


@pytest.fixture(scope="module")
def night() -> Rehearsed:
    """One of two nodes with a pool is restarted."""
    record = replace(night_record("2025", 2), migration=MigrationSettings(simultaneous=2, move_type_threshold=0))
    return rehearsed(record, PatchNodes((NODE1,), offline_seconds=1.0))


def start(real: MockCluster, found: Rehearsed, first: str = "", **arguments: Any) -> Run:
    real.begin(found.before, found.script, found.profile)
    real.do(first)
    return real.run(**arguments)


def test_cluster_that_is_as_in_the_lab_passes_every_subject(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, as_file=True, WhatIf=True)
    subjects = "Folder, Nodes, Witness, Settings, WinRM, DCOM, Volumes, Pool, Faults, Updater, Drains, VMs"
    assert (run.code, re.findall("Preflight .*", run.said)) == (0, [f"Preflight passed: {subjects}."])


@pytest.mark.slow
@pytest.mark.parametrize("is_preview", [True, False])
def test_every_fault_is_listed_at_once(is_preview: bool, night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "; ".join(FAULTS), as_file=True, WhatIf=is_preview, Work="missing.ps1")
    assert (run.code, run.commands, real.state()["notes"]) == (1, [], {})
    assert [text for text in (*FAULTS.values(), "failed (Work)") if f"Preflight {text}" not in run.said] == [], run.said
    assert "Preflight passed" not in run.said


@pytest.mark.slow
def test_preview_with_file_finds_a_fault(night: Rehearsed, tmp_path: Path) -> None:
    if not PWSH:
        pytest.skip(WHY_NOT)
    state = night.before | {"pool": night.before["pool"] | {"faults": {"Reason": "A cable is loose."}}}
    ended = run_with_file(tmp_path, state, night.script, night.profile, "-WhatIf")
    assert (ended.returncode, "failed (Faults): A cable is loose." in ended.stdout) == (1, True), ended


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "subject"),
    [("Get-VM", "Drains"), ("Get-PhysicalDisk", "Pool"), ("Get-ClusterSharedVolumeState", "Volumes")],
)
def test_no_subject_passes_without_its_data(command: str, subject: str, night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, f"$Real.quirks.silent = '{command}'", WhatIf=True)
    assert (run.code, f"Preflight failed ({subject})" in run.said) == (1, True), run.said


def test_vms_that_would_stay_on_a_later_node_stop_the_night_before_it_begins(real: MockCluster) -> None:
    found = rehearsed(record_of(), PatchNodes((NODE1, NODE2), offline_seconds=1.0))
    ties = {
        "$Real.vms[3].ComputerName, $Real.vms[3].State = 'NODE2', 'Running'": "TEST02 isn't clustered and would go",
        "$v = $Real.vms[1]; $v.State, $v.dvds[0].disc = 'Running', 'D:\\a.iso'": (
            "DB01 can't leave NODE2 because it uses D:"
        ),
        "$Real.vms[1].drives[1].file = 'E:\\a.vhdx'": "it uses E:\\a.vhdx on that node",
        "$Real.vms[1].role.possible = @('NODE2')": "no other node is a possible owner",
        "$Real.vms[1].adapters[0].SwitchName = 'Own'": "no other node has the switch Own",
    }
    run = start(real, found, "; ".join(ties))
    assert (run.code, run.commands, [text for text in ties.values() if text not in run.said]) == (1, [], []), run.said
    assert real.run(From=7, WhatIf=True).code == 0


@pytest.mark.slow
@pytest.mark.parametrize(("system", "count"), [("Azure Stack HCI", 3), ("Windows Server 2025 Azure Edition", 0)])
def test_what_azure_local_forbids_is_a_warning_in_lab_and_script(system: str, count: int, real: MockCluster) -> None:
    nodes = tuple(replace(node, installation=replace(node.installation, system=system)) for node in record_of().nodes)
    allowed = (LiveMigrate(RUNS, NODE2), SetMemory(OFF, MemorySettings(GIB, GIB, 2 * GIB, dynamic=True)))
    forbidden = (SetAdapter(OFF, vlan=7), SetProcessors(OFF, 4), ShutDownVm(RUNS))
    found = rehearsed(record_of(nodes=nodes), *allowed, *forbidden)
    warned = [request for request in (*allowed, *forbidden) if ARC_CODE in str(request.check(found.cluster))]
    assert warned == [*forbidden[:count]]
    assert len(re.findall(r"warning \(Step [3-5]\): If Azure Arc", start(real, found, WhatIf=True).said)) == count


def test_constrained_language_is_named(night: Rehearsed, real: MockCluster) -> None:
    constrained = """$shell = [powershell]::Create()
    $shell.Runspace.SessionStateProxy.LanguageMode = 'ConstrainedLanguage'
    $null = $shell.AddScript($question.given).Invoke(); "$($shell.Streams.Information) $($shell.Streams.Error)" """
    assert real.do(constrained, night.script).startswith("Nothing was run: application control restricts PowerShell")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("schedule", "said"),
    [
        ("DaysOfWeek = 2; WeeksOfMonth = 1", "failed (Updater): Cluster-Aware Updating may start at 2027-01-04 13:48"),
        ("DaysOfWeek = 'Monday, Friday'; WeeksOfMonth = 2, 4", "may start next at 2027-01-08 13:48"),
        ("DaysOfWeek = 2; Status = 'Offline'", "Updater, Drains, VMs."),
    ],
    ids=["tonight", "later", "disabled"],
)
def test_schedule_of_cluster_aware_updating(schedule: str, said: str, night: Rehearsed, real: MockCluster) -> None:
    # The mock's clock shows Monday, 4 January 2027, 13:46.
    role = f"$Real.updater.role = @{{ StartDate = [datetime] '2020-01-01 13:48'; {schedule} }}"
    assert said in start(real, night, role, WhatIf=True).said


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "ignored", "said"),
    [
        (SLOW, "Pool", "The drive 1/6 is 'Abnormal Latency'. Replace it, or add -Ignore '1/6'."),
        (OFFLINE, "Pool,Volumes", "Bring it online, or add -Ignore 'Volume2'."),
        ("$Real.pool.inMaintenance = @('NODE2')", "Pool", "The drive 1/1 is 'In Maintenance Mode'. Resume its node"),
        ("$Real.quorum = @{}", "Witness", "The cluster has no witness"),
    ],
    ids=["slow drive", "offline disk", "drives in maintenance", "no witness"],
)
def test_drain_names_the_cause_within_minutes_if_the_preflight_is_overruled(
    first: str, ignored: str, said: str, night: Rehearsed, real: MockCluster
) -> None:
    run = start(real, night, first, Ignore=ignored)
    assert (run.code, run.commands) == (1, [])
    assert said in run.said.partition("Step 1 failed")[2]
    assert real.state()["seconds"] - night.before["seconds"] < 600


@pytest.mark.slow
def test_offline_volume_and_slow_drive_can_be_accepted_by_name(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, f"{OFFLINE}; {SLOW}", Ignore="Volume2,1/6")
    assert (run.code, real.state()["harm"]) == (0, []), run.said
    assert start(real, night, "$Real.pool.drives[-1].status = 'Lost Communication'", Ignore="1/6,Pool").commands == []


def test_runbook_that_takes_no_node_out_is_only_warned(real: MockCluster) -> None:
    run = start(real, rehearsed(record_of(), SetNotes(OFF, "new")), "$Real.cluster.S2DEnabled = 1")
    assert (run.code, run.commands) == (0, ["Set-VM"])
    assert "Preflight warning (Settings): S2DEnabled is 1" in run.said
