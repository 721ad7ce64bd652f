"""The collector at its first contact: beside PowerCLI, from another DNS domain, and with errors in any language."""

import json
from pathlib import Path
from typing import Any

import pytest

from tests.harness.inventories.collector_runs import COLLECTOR, MOCKS, module, needs_powershell, run

pytestmark = [needs_powershell, pytest.mark.slow]
ONLY_FULL_NAMES = """
$inner = @{ Wmi = ${function:Get-WmiObject}; Vms = ${function:Get-VM}; Nodes = ${function:Get-ClusterNode} }
function Resolve-Name($Name) {
    if ($Name -notlike 'HV?.office.example') { throw (New-Failure 'Kein RPC.' ClusterRpcConnection ConnectionError) }
    $Name.Split('.')[0]
}
function Get-WmiObject($ComputerName) { & $inner.Wmi -ComputerName (Resolve-Name $ComputerName) @args }
function Get-VM($ComputerName) { & $inner.Vms -ComputerName (Resolve-Name $ComputerName) }
function Get-ClusterNode($Cluster) { if ($Cluster -eq 'HV1') { & $inner.Nodes } else { throw 'The name is offline.' } }
"""
UNREADABLE = """
function Get-VHD($Path, $ComputerName) {
    if ($Path -like 'C:\\parent*') { throw (New-Failure 'Wird verwendet.' ObjectInUse ResourceBusy) }
    foreach ($file in $Path) { New-Answer @{ Path = $file; VhdType = 'Differencing'; ParentPath = 'C:\\parent.vhdx' } }
}
function Get-VMHost { New-Object psobject | Add-Member ScriptProperty MemoryCapacity { throw 'Kaputt.' } -PassThru }
"""


def collect(folder: Path, before: str, **environment: str) -> Any:
    options = f"-Cluster HV1 -OutFile '{folder}/office.json' -SampleSeconds 0 -WithoutHistory"
    ended = run(f"{before}; & '{COLLECTOR}' {options}", **environment)
    assert (ended.returncode, ended.stderr) == (0, "")
    return json.loads((folder / "office.json").read_bytes())


def test_commands_of_another_vendor_are_not_used(tmp_path: Path) -> None:
    module(tmp_path / "FailoverClusters", "Get-Cluster*")
    module(tmp_path / "Hyper-V", "Get-V*")
    # An alias wins over every module, whichever is loaded last.
    other = "function Deny { throw 'Connect first.' }; 'Get-Cluster', 'Get-VM' | ForEach-Object { Set-Alias $_ Deny }"
    inventory = collect(tmp_path, f". '{MOCKS}'; {other}", PSModulePath=str(tmp_path))
    assert [vm["Name"] for vm in inventory["vms"]] == ["WEB01", "OLD01"]


def test_entered_name_stays_the_address_and_nodes_get_their_domain(tmp_path: Path) -> None:
    inventory = collect(tmp_path, f". '{MOCKS}'; {ONLY_FULL_NAMES}")
    assert [(vm["ComputerName"], vm["Name"]) for vm in inventory["vms"]] == [("HV1", "WEB01"), ("HV2", "OLD01")]


def test_parent_in_use_and_failing_property_keep_windows_reason(tmp_path: Path) -> None:
    inventory = collect(tmp_path, f". '{MOCKS}'; {UNREADABLE}")
    problems = {problem["where"]: problem for problem in inventory["problems"]}
    assert "MissingParent" not in json.dumps(inventory)
    parent = problems["HV1: WEB01: parent disks"]
    assert (parent["message"], parent["errorId"]) == ("Wird verwendet.", "ObjectInUse")
    assert "Kaputt." in problems["property MemoryCapacity"]["message"]


ANSWERS = """
function Get-VMHardDiskDrive($VM) {
    if ($VM.Name -eq 'WEB01') { 'gone', 'damaged', 'denied' | ForEach-Object { New-Answer @{ Path = "C:\\$_.vhdx" } } }
}
function Get-VHD($Path, $ComputerName) {
    if ($Path -like '*damaged*') { throw (New-Failure 'Kaputt (0x80070570).' OperationFailed NotSpecified) }
    if ($Path -like '*denied*') { throw (New-Failure 'Nein (0x80070005).' InvalidParameter InvalidArgument) }
    throw (New-Failure 'Keine Datei.' InvalidParameter InvalidArgument)
}
"""


def test_absent_damaged_and_denied_are_told_apart(tmp_path: Path) -> None:
    inventory = collect(tmp_path, f". '{MOCKS}'; {ANSWERS}")
    problems = {problem.get("path"): problem for problem in inventory["problems"]}
    gone, damaged, denied = (problems[f"C:\\{name}.vhdx"] for name in ("gone", "damaged", "denied"))
    assert (gone["exists"], damaged["errorCodes"], denied["cause"]) == (False, ["0x80070570"], "denied")
    assert "exists" not in denied


@pytest.mark.parametrize(("query", "mark"), [("", True), ("throw 'Kaputt.'", None)])
def test_empty_list_of_disks_is_marked_unless_its_query_failed(query: str, mark: bool | None, tmp_path: Path) -> None:
    inventory = collect(tmp_path, f". '{MOCKS}'; function Get-VMHardDiskDrive {{ {query} }}")
    assert [vm.get("HasNoHardDrives") for vm in inventory["vms"]] == [mark, None]


BRACKETS = r"""
function Get-VMHardDiskDrive($VM) {
    if ($VM.Name -eq 'WEB01') { '\\files\a[1].vhdx', 'C:\b[1].vhdx' | ForEach-Object { New-Answer @{ Path = $_ } } }
}
function Get-VHD($Path, $ComputerName) {
    foreach ($wanted in $Path) {
        if ('\\files\a[1].vhdx' -like $wanted) { New-Answer @{ Path = '\\files\a[1].vhdx'; Size = 1GB } }
        if ('C:\b[1].vhdx' -like $wanted) { New-Answer @{ Path = 'C:\b[1].vhdx'; Size = 2GB } }
    }
}
"""


def test_disk_with_brackets_is_found_although_paths_are_patterns(tmp_path: Path) -> None:
    inventory = collect(tmp_path, f". '{MOCKS}'; {BRACKETS}")
    assert [drive.get("Size") for drive in inventory["vms"][0]["HardDrives"]] == [2**30, 2**31]
