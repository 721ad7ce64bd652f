"""The collector in PowerShell gives up what doesn't end, and says what it hasn't read."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.exchange.inventory.collector import CollectorOptions
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.real_cluster.powershell.full_reading_plan import collected_inventory
from tests.harness.inventories.collector_runs import COLLECTOR, MOCKS, needs_powershell, run
from tests.harness.real_cluster.counted_cluster import CountedCluster

pytestmark = [needs_powershell, pytest.mark.slow]
SCRIPT = COLLECTOR.read_text(encoding="ascii")
LOGS = {
    "eee": "3 events, after 0 errors",
    "xexexexexe": "5 events, after 5 errors",
    "exxe": "2 events, after 2 errors",
    "n": "NoMatchingEventsFound, after 1 errors",
    "*": "Veraltet, after 3 errors",
    "eexe*": "Veraltet, after 4 errors",
    "eex": "Veraltet, after 1 errors",
    "xn": "Veraltet, after 2 errors",
}
"""What becomes of each log of broken_log.cs."""
BREAKING = """
$sound = ${function:Get-WinEvent}
function Get-WinEvent {
    [CmdletBinding()] param($ListLog, $LogName, $FilterXPath, $FilterXml, $MaxEvents, [switch] $Oldest)
    $broken = @{ HV1 = 'System'; HV4 = 'Microsoft-Windows-Hyper-V-VMMS-Admin' }[$NodeHere]
    $isQuery = $FilterXPath -or $FilterXml
    if ($isQuery -and ($LogName -eq $broken -or $FilterXml -like "*Path=`"$broken`"*")) {
        Write-EndlessErrors $PSCmdlet
        return @{ RecordId = 1; TimeCreated = [datetime]::Now }
    }
    if ($isQuery) { return $PSCmdlet.WriteError((New-Failure 'Keine.' NoMatchingEventsFound ObjectNotFound)) }
    @{ IsEnabled = $true; RecordId = 1; TimeCreated = [datetime]::Now.AddDays(-30); MachineName = $NodeHere }
}
function Get-VHD($Path) {
    foreach ($file in $Path) { New-Answer @{ Path = $file; VhdType = 'Differencing'; ParentPath = 'C:\\loop.vhdx' } }
}
"""


def test_reading_stops_at_the_third_error_in_a_row_but_not_for_texts(tmp_path: Path) -> None:
    (read_events,) = re.findall(r"(?ms)^function Read-Events \{.*?^\}", SCRIPT)
    (tmp_path / "read.ps1").write_text(
        f"""$ErrorActionPreference = 'Stop'
        $type = Add-Type -Path '{MOCKS.with_name("broken_log.cs")}' -PassThru
        Import-Module -Assembly $type.Assembly
        {read_events}
        foreach ($log in {", ".join(map(repr, LOGS))}) {{
            try {{ $outcome = "$(@(Read-Events -LogName $log).Count) events" }}
            catch {{ $outcome = $_.FullyQualifiedErrorId.Split(',')[0] }}
            "$outcome, after $([BrokenLog]::ErrorCount) errors"
        }}""",
        encoding="ascii",
    )
    ended = run(f"& '{tmp_path}/read.ps1'")
    assert (ended.stdout.splitlines(), ended.stderr) == (list(LOGS.values()), "")


@pytest.fixture(scope="module")
def broken(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An inventory for which the System log of HV1 and the VMMS log of HV4 broke, and whose disks have no base."""
    path = tmp_path_factory.mktemp("broken") / "office.json"
    ended = run(f". '{MOCKS}'; {BREAKING}; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0")
    assert (ended.returncode, ended.stderr) == (0, "")
    return path


def test_log_that_breaks_is_listed_for_each_use_and_costs_no_other(broken: Path) -> None:
    inventory: Any = json.loads(broken.read_bytes())
    assert {problem["where"] for problem in inventory["problems"] if problem["message"] == "Veraltet."} == {
        *("HV1: patch nights", "HV1: recent errors", "HV1: incidents"),
        *("HV4: event log", "HV4: recent errors", "HV4: incidents"),
    }
    listed = {(log["MachineName"], log["LogName"].rpartition("V-")[2]) for log in inventory["eventLogs"]}
    assert listed == {("HV1", "Setup"), ("HV1", "VMMS-Admin"), ("HV4", "Setup"), ("HV4", "System")}


def test_neither_health_nor_incidents_take_a_broken_log_for_read(broken: Path) -> None:
    record = read_inventory(broken).record
    (gap,) = (gap for gap in record.gaps.gaps if gap.topic is Topic.RECENT_ERRORS and gap.nodes)
    assert (gap.cause, 0 in gap.nodes) == (GapCause.FAILED, True)
    read = {(excerpt.node, excerpt.log) for excerpt in record.readings.logs() if excerpt.from_ms < excerpt.until_ms}
    every = {(node, log) for node in ("HV1", "HV4") for log in WindowsLog}
    assert every - read == {("HV1", WindowsLog.SYSTEM), ("HV4", WindowsLog.VMMS)}


def test_parents_that_form_a_loop_are_not_taken_for_a_chain(broken: Path) -> None:
    inventory: Any = json.loads(broken.read_bytes())
    assert "HV1: WEB01: parent disks" in [problem["where"] for problem in inventory["problems"]]
    assert "ParentPaths" not in json.dumps(inventory)


def test_roles_and_shares_that_hang_are_given_up_and_not_asked_again(tmp_path: Path) -> None:
    hang = "[System.Threading.Thread]::Sleep(600000)"
    changes = {
        "    $vmResources = @($Roles": f"    {hang}\n    $vmResources = @($Roles",
        "(New-Object -ComObject Scripting.FileSystemObject).GetDrive($Share)": hang,
        "@(Get-SharesInUse $table $vms)": r"'\\silent.invalid\vms', '\\localhost\own'",
        # Only what hangs gets a short limit, so that a slow computer doesn't run into it.
        "$ShareMinutes = 0.5": "$ShareMinutes = 0.001",
        "Update-Task $task $NodeMinutes": "Update-Task $task 0.001",
    }
    script = SCRIPT
    for old, new in changes.items():
        assert script.count(old) == 1
        script = script.replace(old, new)
    with CountedCluster(tmp_path, 1, 40).as_windows(script):
        read = json.loads(collected_inventory("LARGE", CollectorOptions(0, reads_history=False), lambda _: None))
    assert {problem["where"] for problem in read["problems"]} == {"groups", "resources", r"share \\silent.invalid\vms"}
    assert (len(read["vms"]), read["shares"]) == (40, [{"Path": r"\\silent.invalid\vms"}])
