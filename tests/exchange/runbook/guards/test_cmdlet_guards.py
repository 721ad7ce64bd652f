"""Every cmdlet with which a script can change something has a guard, or a reason to go without one."""

import re
from functools import cache
from pathlib import Path

import pytest

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.guards.address_guards import ADDRESS_GUARDS
from hvgui.exchange.runbook.guards.irreversible_guards import NO_WAY_BACK
from hvgui.exchange.runbook.guards.space_guards import WRITES
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.vms.export_copies import DISCARDS_COPIES
from hvgui.requests.vms.settings import SetNotes
from hvgui.shipped import shipped_folder
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, OLD
from tests.harness.runbooks.runbook_labs import RUNS, lab_after, record_of

_NAME = re.compile(r"\b[A-Z][a-z]+-[A-Z][A-Za-z]+(?![\w{])")
_ONLY_READS = re.compile("(Get|Test|Where|Select|Sort|Measure|Join|Out|Read|Write)-")
_GUARDED_BY_STEP = {
    "Remove-Item": "Assert-(Unused|OwnFiles|EmptyFolder)",
    "Compare-VM": "Assert-NoPlannedVM",
    "New-VM Rename-VM": "Get-VMCount|'Name' \\$vm.Name '(?i:test01)'|^$",
    "New-Volume": "Get-PoolDisk",
    "Add-VMHardDiskDrive": "Assert-(NoDiskFile|UsableFile)",
    "Remove-VMScsiController": "drives on SCSI controller",
    "Remove-ClusterGroup": "Assert-Role .* Offline",
    "Suspend-ClusterNode": "Assert-Node ",
    "Stop-ClusterNode Start-StorageMaintenance": "Wait-Pool",
    "Stop-Computer Restart-Computer": "Assert-NoLocalVM",
}
"""Their guards need more than the command tells. Each step that runs one has to have a check like this."""
_REASONS = {
    "It changes a setting that another step takes back, and touches neither a disk's file nor a node's address.": """
        Add-ClusterGroupSetDependency Add-ClusterGroupToAffinityRule Add-ClusterGroupToSet
        Add-ClusterSharedVolumeToAffinityRule Add-VMAssignableDevice Add-VMDvdDrive Add-VMGpuPartitionAdapter
        Add-VMNetworkAdapter Add-VMScsiController Connect-VMNetworkAdapter Disable-VMIntegrationService
        Disconnect-VMNetworkAdapter Enable-VMIntegrationService New-ClusterAffinityRule New-ClusterFaultDomain
        New-ClusterGroupSet New-StorageTier Remove-ClusterAffinityRule Remove-ClusterGroupFromAffinityRule
        Remove-ClusterGroupFromSet Remove-ClusterGroupSet Remove-ClusterGroupSetDependency Remove-SmbBandwidthLimit
        Remove-VMAssignableDevice Remove-VMGpuPartitionAdapter Remove-VMNetworkAdapter Rename-VMSnapshot
        Rename-VMSwitch Set-ClusterAffinityRule Set-ClusterFaultDomain Set-ClusterGroupSet Set-ClusterOwnerNode
        Set-ClusterParameter Set-ClusterQuorum Set-SmbBandwidthLimit Set-StorageSubSystem Set-StorageTier Set-VMBios
        Set-VMDvdDrive Set-VMFirmware Set-VMHost Set-VMHostPartitionableGpu Set-VMNetworkAdapter Set-VMProcessor
        Set-VMReplication Move-ClusterSharedVolume
    """,
    "It puts something into service, and takes nothing away.": """
        Add-ClusterNode Add-ClusterSharedVolume Add-ClusterVirtualMachineRole Disable-StorageMaintenanceMode
        Resume-ClusterNode Resume-ClusterResource Resume-VM Start-Cluster Start-ClusterNode Start-ClusterResource
        Update-HostStorageCache
    """,
    "It only makes the cluster read a VM's configuration again.": "Update-ClusterVirtualMachineConfiguration",
    "It only cancels a storage migration, whose files then stay where they are.": "Invoke-CimMethod",
    "Only Start-StorageMaintenance runs it, which has a guard.": "Enable-StorageMaintenanceMode",
    "It only changes a VM that its step has just created.": "Enable-VMTPM Set-VMKeyProtector",
    "It only changes the planned VM of the script's own import.": "Remove-VMFibreChannelHba",
    "It only ends the wait of a VM that hasn't started yet.": "Stop-ClusterGroup",
    "It's only named in advice, or in an instruction for a person.": """
        Add-ClusterDisk Add-PartitionAccessPath Add-VMHostAssignableDevice Add-WindowsFeature Disable-CauClusterRole
        Disable-NetAdapter Enable-NetAdapter Enable-VMMigration Format-Volume Initialize-Disk Install-WindowsFeature
        Convert-VHD Invoke-CauRun Set-PhysicalDisk
        Merge-VHD New-Partition New-VMResourcePool Register-IscsiSession Remove-Partition Remove-PartitionAccessPath
        Repair-Volume Set-Disk Set-ItemProperty Set-Partition Set-VHD Stop-Job Stop-Process
    """,
    "It makes or ends a simulated misconfiguration, which no runbook has.": """
        Add-Computer Remove-Computer Set-Service Start-Service Stop-Service
    """,
    "It only creates a file or folder that the script has just found missing.": "Copy-Item New-Item",
    "It changes only the script's own session and notes, or runs other cmdlets.": """
        Add-Content Import-Module Invoke-Command New-Object Set-Alias Set-Content Set-StrictMode Start-Sleep
    """,
    "It only looks like a cmdlet.": """
        Add-Package Anti-Affinity Cluster-Aware Failover-Clustering Paused-Critical Scale-Out
    """,
}
_ONLY_NAMED = set(_REASONS["It's only named in advice, or in an instruction for a person."].split())


@cache
def _sources() -> str:
    package = Path(hvgui.__file__).parent
    files = list((shipped_folder() / "runbook").glob("*.ps1"))
    for folder in ("requests", "exchange/runbook", "real_cluster/steps"):
        files += (package / folder).rglob("*.py")
    return "\n".join(file.read_text("utf-8") for file in files)


@cache
def _considered() -> set[str]:
    names = set(re.findall(r"function ([\w-]+)", _sources()))
    for table in (WRITES, NO_WAY_BACK, ADDRESS_GUARDS):
        names.update(usage.split()[0] for usages, _ in table.entries for usage in usages)
    return names.union(*map(str.split, (*_GUARDED_BY_STEP, *_REASONS.values())))


def _changing(text: str) -> set[str]:
    return {name for name in _NAME.findall(text) if not _ONLY_READS.match(name)}


def test_every_changing_cmdlet_in_the_source_has_a_guard_or_a_reason() -> None:
    assert {"Remove-VMSnapshot", "Enable-StorageMaintenanceMode"} <= _changing(_sources())
    assert _changing(_sources()) - _considered() == set(), "Register a guard for it, or give the reason here."


@pytest.mark.slow
def test_every_step_has_the_guards_of_its_cmdlets_and_its_instructions_say_where_they_run() -> None:
    """This also finds the cmdlets whose names are put together."""
    for case in (*CASES, *MANUAL_CASES):
        cluster = lab_after(case.record(), case.given).world.cluster
        for step in StandaloneSteps(cluster).of(requests_in_lab([case.request], cluster)):
            # An import's own copies didn't exist before it, so no guard can look at them.
            lines = [line for line in step.run if not line.strip().startswith(DISCARDS_COPIES)]
            cmdlets = _changing("\n".join(map(code_of, lines)))
            assert cmdlets <= _considered() - _ONLY_NAMED, step.title
            for names, guard in _GUARDED_BY_STEP.items():
                if case.profile != OLD and cmdlets.intersection(names.split()):
                    assert re.search(guard, "\n".join(step.before)), f"{step.title} lacks the guard of {names}."
            for instruction in step.instructions:
                unaddressed = re.search(r"(?<!\| )\b[A-Z]\w+-Cluster([A-Z]\w*)?\b(?! -(Cluster|Name) ')", instruction)
                assert unaddressed is None, instruction


class _NewKind(SetNotes, frozen=True):
    """A request that no table lists. Its notes are its commands."""

    def statements(self, cluster: Cluster) -> str:
        return self.notes


@pytest.mark.parametrize(
    ("command", "guard"),
    [
        ("$vm | Remove-VM", "Assert-SpaceToMerge $vm"),
        ("$checkpoint | Remove-VMSnapshot", "Assert-SpaceToMerge $vm"),
        ("$vm | Save-VM", "Assert-SpaceToSave "),
        ("$vm | Checkpoint-VM", "Assert-Space "),
        ("$vm | Stop-VM", "$vm.State 'Running'"),
        ("foreach ($node in 'A', 'B') {\n$it | Remove-VMSwitch\n}", "Assert-NoNodeAddress -On 'A', 'B' "),
    ],
)
def test_command_brings_its_guard_into_any_request_and_a_name_does_not(command: str, guard: str) -> None:
    cluster = Cluster(record_of())
    assert guard in step_of(_NewKind(RUNS, command), cluster).before[-1]
    assert guard not in "".join(step_of(SetNotes(RUNS, command), cluster).before)


def test_request_gets_no_script_while_its_write_cannot_be_measured() -> None:
    with pytest.raises(TypeError, match="can't tell what"):
        step_of(_NewKind(RUNS, "Resize-VHD -Path $path"), Cluster(record_of()))
