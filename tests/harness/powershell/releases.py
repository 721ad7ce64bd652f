"""The cmdlets of each release with their parameter sets, as far as generated PowerShell needs them."""

import functools
import json
from pathlib import Path
from typing import Any, NamedTuple

from hvgui.cluster.releases.profiles import PROFILES

DATA = Path(__file__).parents[2] / "data" / "cmdlets.json"


class Parameter(NamedTuple):
    """One parameter as the reference describes it."""

    name: str
    type: str
    mandatory: bool
    positional: bool

    @property
    def element(self) -> str:
        """The type of one value: `VirtualMachine` of `VirtualMachine[]`."""
        return self.type.removesuffix("[]").replace("VMNetworkAdapterBase", "VMNetworkAdapter")


class ParameterSet(NamedTuple):
    """Parameters that can be given together."""

    name: str
    parameters: dict[str, Parameter]
    """By lowercase name."""
    is_default: bool


Sets = tuple[ParameterSet, ...]

_SINCE_2012 = {
    "Get-ClusterGroup": ("VMId",),
    "Get-ClusterResource": ("VMId",),
    "Move-ClusterGroup": ("IgnoreLocked",),
    "Move-ClusterVirtualMachineRole": ("MigrationType", "IgnoreLocked", "VMId"),
    "Remove-ClusterGroup": ("VMId",),
    "Resume-ClusterNode": ("Failback",),
    "Set-ClusterQuorum": ("NoWitness", "DiskWitness", "FileShareWitness", "CloudWitness"),
    "Start-ClusterGroup": ("IgnoreLocked", "ChooseBestNode"),
    "Start-ClusterNode": ("ForceQuorum", "ClearQuarantine"),
    "Suspend-ClusterNode": ("Drain", "ForceDrain", "Wait", "TargetNode"),
}
"""Parameters that the cmdlets of 2008 R2 lack."""
_UNTIL_2012 = {
    "Set-ClusterQuorum": (
        Parameter("NodeMajority", "Switch", False, False),
        Parameter("NodeAndDiskMajority", "String", False, False),
        Parameter("NodeAndFileShareMajority", "String", False, False),
    ),
    "Start-ClusterNode": (Parameter("FixQuorum", "Switch", False, False),),
}
"""Parameters that have since been renamed."""
_SINCE_2016 = {
    "CimSession",
    "Credential",
    "EnableEmbeddedTeaming",
    "CheckpointType",
    "ClearQuarantine",
    "CloudWitness",
    "CaptureLiveState",
}
"""Parameters that no cmdlet of 2012 R2 has."""
_NOT_IN_THE_REFERENCE = {
    # Real since 2012; the reference's text has only the set with an existing disk.
    "New-VM": Parameter("NoVHD", "Switch", True, False),
}
_SINCE_2025 = {
    # In "Dynamic processor compatibility mode"; the reference doesn't have it yet.
    "Set-VMProcessor": Parameter("CompatibilityForMigrationMode", "String", False, False),
}

_LAYOUT = "CimSession StoragePoolFriendlyName FriendlyName ResiliencySettingName PhysicalDiskRedundancy"
STORAGE_MODULE = {
    "Disable-StorageMaintenanceMode": "CimSession",
    "Enable-StorageMaintenanceMode": "CimSession",
    **dict.fromkeys(("Get-Disk", "Get-Partition", "Get-PartitionSupportedSize"), "CimSession"),
    **dict.fromkeys(("Resize-Partition", "Resize-VirtualDisk"), "CimSession Size"),
    "Resize-StorageTier": "CimSession Size InputObject",
    "Update-HostStorageCache": "CimSession",
    "Get-HealthFault": "CimSession",
    "Get-PhysicalDisk": "CimSession",
    "Get-StorageFaultDomain": "CimSession Type",
    "Get-StoragePool": "CimSession",
    "Get-StorageSubSystem": "CimSession Model",
    "Get-StorageTier": "CimSession FriendlyName",
    "New-StorageTier": f"{_LAYOUT} MediaType NumberOfDataCopies NumberOfGroups FaultDomainAwareness ColumnIsolation",
    "New-Volume": f"{_LAYOUT} FileSystem Size StorageTierFriendlyNames StorageTierSizes ProvisioningType",
    "Set-StorageTier": "CimSession ProvisioningType",
    "Set-StorageSubSystem": "CimSession VirtualDiskRepairQueueDepth",
    "Update-StoragePool": "CimSession",
}
"""The cmdlets for Storage Spaces Direct."""
WINDOWS = {
    "Add-Content": "LiteralPath Value Encoding",
    "Add-Computer": "ComputerName DomainName Restart Force",
    "ForEach-Object": "Process",
    "Get-CauClusterRole": "",
    "Get-CauRun": "",
    "Get-ChildItem": "LiteralPath Recurse",
    "Get-CimInstance": "",
    "Get-Command": "Name",
    "Get-Content": "LiteralPath",
    "Get-Location": "",
    "Get-NetAdapter": "",
    "Get-SmbBandwidthLimit": "",
    "Get-StorageJob": "",
    **dict.fromkeys(STORAGE_MODULE, ""),
    "Get-VirtualDisk": "",
    "Out-Host": "",
    "Set-Alias": "Name Value",
    "Set-Content": "LiteralPath Value Encoding",
    "Get-Date": "Format",
    "Get-Service": "ComputerName Name",
    "Get-WmiObject": "Namespace Class ComputerName Filter",
    "Import-Module": "Name RequiredVersion",
    "Invoke-CimMethod": "",
    "Invoke-Command": "ComputerName ScriptBlock ArgumentList",
    "Join-Path": "Path ChildPath",
    "Measure-Object": "Property Sum",
    "Copy-Item": "LiteralPath Destination",
    "New-Item": "ItemType Path",
    "New-Object": "TypeName ArgumentList ComObject",
    "Out-Null": "",
    "Read-Host": "Prompt",
    "Remove-SmbBandwidthLimit": "",
    "Remove-Computer": "ComputerName Force",
    "Remove-Item": "LiteralPath Recurse",
    "Restart-Computer": "ComputerName Force",
    "Select-Object": "Unique Index First Last Skip ExpandProperty Property",
    "Set-Service": "ComputerName Name StartupType",
    "Set-SmbBandwidthLimit": "",
    "Set-StrictMode": "Off",
    "Sort-Object": "Property",
    "Start-Service": "",
    "Start-Sleep": "Seconds",
    "Stop-Computer": "ComputerName Force",
    "Stop-Service": "",
    "Test-Connection": "ComputerName Count Quiet",
    "Test-Path": "LiteralPath",
    "Where-Object": "FilterScript",
    "Write-Host": "Object ForegroundColor",
    "Write-Warning": "Message",
}
"""Cmdlets of Windows PowerShell 2 itself, with those of their parameters that generated text may use."""
WINDOWS_SINCE_2012 = {
    "Get-CauClusterRole": "ClusterName",
    "Get-CauRun": "ClusterName",
    "Get-CimInstance": "ClassName ComputerName Namespace Filter OperationTimeoutSec",
    "Get-NetAdapter": "CimSession Physical",
    "Get-SmbBandwidthLimit": "CimSession",
    "Get-StorageJob": "CimSession",
    **STORAGE_MODULE,
    "Get-VirtualDisk": "CimSession",
    "Invoke-CimMethod": "MethodName Arguments",
    "Restart-Computer": "Wait For Timeout",
    "Remove-SmbBandwidthLimit": "CimSession Category",
    "Set-SmbBandwidthLimit": "CimSession Category BytesPerSecond",
}
"""What PowerShell 3 and the modules of 2012 added."""
SWITCHES = {"Unique", "Force", "Restart", "Wait", "Sum", "Recurse", "Physical", "Quiet", "Off"}
"""Parameters of those that take no value."""


@functools.cache
def _reference() -> dict[str, dict[str, Any]]:
    found: dict[str, dict[str, Any]] = json.loads(DATA.read_text(encoding="utf-8"))
    return found


@functools.cache
def sets_of(cmdlet: str, profile: str) -> Sets | None:
    """A cmdlet's parameter sets on a platform; None: it has no such cmdlet."""
    entry, features = _reference().get(cmdlet), PROFILES[profile].features
    if entry is None or (entry["module"] == "Hyper-V" and not features.drain):
        return None
    releases = entry["releases"]
    named = profile if profile in releases else max(releases) if features.balancing else min(releases)
    found = releases[named]
    while isinstance(found, str):
        found = releases[found]
    return tuple(
        ParameterSet(
            name.removesuffix("*"),
            _known(cmdlet, [_parameter(cmdlet, *row) for row in rows], profile),
            name.endswith("*"),
        )
        for name, rows in _with_missing(cmdlet, found).items()
    )


def _parameter(cmdlet: str, name: str, kind: str, is_mandatory: int, is_positional: int) -> Parameter:
    # In the reference, -Wait is optional in the sets that it selects. PowerShell could then not choose a set.
    selects_set = (cmdlet, name) == ("Restart-VM", "Wait")
    return Parameter(name, kind, bool(is_mandatory) or selects_set, bool(is_positional))


def _with_missing(cmdlet: str, found: dict[str, list[Any]]) -> dict[str, list[Any]]:
    """With the set that the reference has left out: its own parameter stands for the mandatory one."""
    extra = _NOT_IN_THE_REFERENCE.get(cmdlet)
    if extra is None:
        return found
    rows = next(iter(found.values()))
    return {**found, extra.name: [[*extra], *(row for row in rows if not row[2])]}


def _known(cmdlet: str, parameters: list[Parameter], profile: str) -> dict[str, Parameter]:
    features = PROFILES[profile].features
    later = set() if features.balancing else set(_SINCE_2016)
    if not features.drain:
        later |= set(_SINCE_2012.get(cmdlet, ()))
        parameters = [*parameters, *_UNTIL_2012.get(cmdlet, ())]
    if features.rescales_dynamic_processors and cmdlet in _SINCE_2025:
        parameters = [*parameters, _SINCE_2025[cmdlet]]
    return {one.name.lower(): one for one in parameters if one.name not in later}
