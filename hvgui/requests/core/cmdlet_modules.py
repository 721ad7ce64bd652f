"""Writes each cmdlet with its module, as in `Hyper-V\\Get-VM`.

An unqualified name loads the first module that has it, and VMware's PowerCLI has Get-VM and Get-Cluster too. Requests
and runbooks are written with short names, and `qualified` is applied where their text leaves the program. PowerShell's
own cmdlets, such as Where-Object, keep their names.
"""

from hvgui.requests.core.cmdlet_renaming import with_cmdlets_renamed

_NOUNS = {
    "Hyper-V": """
        VHD VM VMAssignableDevice VMBios VMDvdDrive VMFibreChannelHba VMFirmware VMGpuPartitionAdapter VMHardDiskDrive
        VMHost VMHostAssignableDevice VMHostNumaNode VMHostPartitionableGpu VMIdeController VMInitialReplication
        VMIntegrationService VMKeyProtector VMMemory VMMigration VMMigrationNetwork VMNetworkAdapter
        VMNetworkAdapterVlan VMPartitionableGpu VMProcessor VMReplication VMResourcePool VMSan VMSavedState
        VMScsiController VMSecurity VMSnapshot VMStorage VMSwitch VMSwitchTeam VMTPM VMVersion
    """,
    "FailoverClusters": """
        Cluster ClusterAffinityRule ClusterAvailableDisk ClusterDisk ClusterFaultDomain ClusterFunctionalLevel
        ClusterGroup ClusterGroupFromAffinityRule ClusterGroupFromSet ClusterGroupSet ClusterGroupSetDependency
        ClusterGroupToAffinityRule ClusterGroupToSet ClusterLog ClusterNetwork ClusterNetworkInterface ClusterNode
        ClusterOwnerNode ClusterParameter ClusterPerformanceHistory ClusterQuorum ClusterResource ClusterResourceType
        ClusterSharedVolume ClusterSharedVolumeFromAffinityRule ClusterSharedVolumeState
        ClusterSharedVolumeToAffinityRule ClusterVirtualMachineConfiguration ClusterVirtualMachineRole HealthFault
    """,
    "Storage": """
        Disk HostStorageCache Partition PartitionAccessPath PartitionSupportedSize PhysicalDisk StorageFaultDomain
        StorageJob StorageMaintenanceMode StoragePool StorageSubSystem StorageTier VirtualDisk Volume
    """,
    "CimCmdlets": "CimInstance CimMethod CimSession",
    "ClusterAwareUpdating": "CauClusterRole CauRun",
    "HgsClient": "HgsClientConfiguration HgsKeyProtector",
    "NetAdapter": "NetAdapter",
    "SmbShare": "SmbBandwidthLimit",
}
_MODULE_OF_NOUN = {noun: module for module, nouns in _NOUNS.items() for noun in nouns.split()}


def qualified_name(cmdlet: str) -> str:
    """Return a cmdlet's name with its module. Other names stay as they are."""
    module = _MODULE_OF_NOUN.get(cmdlet.partition("-")[2])
    if module is None:
        return cmdlet
    return f"{module}\\{cmdlet}"


def qualified(text: str) -> str:
    """Return PowerShell in which each cmdlet has its module. Strings and comments stay as they are."""
    return with_cmdlets_renamed(text, qualified_name)
