"""Microsoft's words for what hvgui can do, by which the command palette finds commands and their pages.

A key is a command's ID, or `command#page`. The labels of Hyper-V Manager and Failover Cluster Manager include those of
earlier releases. Some are written from memory, so they only serve the search, and never name anything in the window.
"""

import functools

_PATH_MARK = " > "

LABELS: dict[str, tuple[str, ...]] = {
    "file.connect": ("Connect to Server", "Connect to Cluster", "Manage a Cluster"),
    "file.read-again": ("Refresh",),
    "file.create-lab": ("Create Cluster", "Create a Cluster", "Enable Storage Spaces Direct"),
    "file.close": ("Close Connection",),
    "file.import-vm": (
        "Import Virtual Machine",
        "Choose Import Type",
        "Register the virtual machine in-place (use the existing unique ID)",
        "Restore the virtual machine (use the existing unique ID)",
        "Copy the virtual machine (create a new unique ID)",
    ),
    "disk-file.edit": ("Edit Virtual Hard Disk Wizard", "Merge disk"),
    "disk-file.new": ("New > Hard Disk", "Differencing", "New Virtual Hard Disk Wizard"),
    "new-vm.create": (
        *("New > Virtual Machine", "Quick Create", "New Virtual Machine Wizard"),
        "Install an operating system from an image file",
        "Install an operating system from a bootable image file",
        "Install an operating system later",
    ),
    # Virtual machines
    "vm.live-migrate-ask": (
        "Move > Live Migration > Best Possible Node",
        "Move > Live Migration > Select Node",
        "Live migrate virtual machine to another node",
        "Move the virtual machine",
    ),
    "vm.quick-migrate": (
        "Move > Quick Migration > Best Possible Node",
        "Move > Quick Migration > Select Node",
        "Quick migrate virtual machine to another node",
    ),
    "vm.move": ("Move virtual machine to another node",),
    "vm.move-storage": (
        "Move > Virtual Machine Storage",
        "Move the virtual machine's storage",
        "Move all of the virtual machine's data to a single location",
        "Move the virtual machine's data by selecting where to move the items",
    ),
    "vm.configure-role": ("High Availability Wizard", "Configure a Service or Application"),
    "vm.start": ("Start Role", "Start virtual machines"),
    "vm.shut-down": ("Stop Role", "Shut down virtual machines"),
    "vm.revert": ("Revert Virtual Machine",),
    "vm.merge-snapshots": ("Delete Checkpoint Subtree", "Delete Snapshot Subtree"),
    "vm.show-snapshots": ("Apply", "Apply Checkpoint", "Apply Snapshot", "Rename Checkpoint", "Rename Snapshot"),
    "vm.export": ("Export Virtual Machine",),
    "vm.update-version": ("Upgrade Configuration Version",),
    "vm.add-disk": (
        *("Add Hardware > Hard Drive", "Add Hard Drive", "Shared Drive", "Physical hard disk"),
        *("Use an existing virtual hard disk", "Differencing", "Fixed size", "Dynamically expanding"),
    ),
    "vm.expand-disk": ("Expand Virtual Hard Disk",),
    "disk.remove": ("Remove Hard Drive", "Remove Virtual Hard Disk"),
    "vm.memory": (
        *("Enable Dynamic Memory", "Startup RAM", "Startup memory", "Minimum RAM", "Maximum RAM"),
        *("Memory buffer", "Memory weight", "Use Dynamic Memory for this virtual machine"),
    ),
    "vm.settings#processor": (
        *("Number of virtual processors", "Compatibility", "Resource control", "Relative weight"),
        "Migrate to a physical computer with a different processor version",
    ),
    "vm.settings#disks": ("Add Hardware > SCSI Controller", "IDE Controller"),
    "vm.settings#dvd": ("Insert Disk", "Eject", "Image file"),
    "vm.settings#adapters": (
        *("Add Hardware > Network Adapter", "Legacy Network Adapter", "Enable virtual LAN identification", "VLAN ID"),
        *("Advanced Features", "Static MAC address", "Protected network"),
    ),
    "vm.settings#start": ("BIOS", "Firmware", "Startup order"),
    "vm.settings#failover": (
        *(f"Change Startup Priority > {level}" for level in ("High", "Medium", "Low", "No Auto Start")),
        *("Possible Owners", "Prevent failback", "Allow failback", "Advanced Policies"),
        "Maximum failures in the specified period",
    ),
    "vm.settings#snapshots": (
        *("Enable checkpoints", "Production checkpoints", "Standard checkpoints", "Use automatic checkpoints"),
    ),
    "vm.settings#automatic": ("Automatic Start Action", "Automatic Stop Action"),
    "task.cancel": ("Cancel Live Migration", "Cancel Move", "Cancel Move Storage", "Cancel Merge in Progress"),
    # The cluster and its nodes
    "cluster.validate": ("Validate Cluster", "Validate Configuration", "Validate a Configuration"),
    "cluster.report": ("View Validation Report",),
    "cluster.add-node": ("Add Node Wizard", "Domain join"),
    "cluster.settings": ("Cluster Properties",),
    "cluster.settings#quorum": (
        *("Configure Cluster Quorum Wizard", "Select the quorum witness", "Configure a disk witness"),
        *("Configure a file share witness", "Configure a cloud witness"),
    ),
    "cluster.settings#balancing": ("Balancer", "Enable Automatic Balancing of Virtual Machines"),
    "cluster.settings#migration": (
        *("Live Migration Settings", "Networks for Live Migration", "Hyper-V Settings > Live Migrations"),
        *("Hyper-V Settings > Storage Migrations", "Simultaneous live migrations", "Performance options"),
    ),
    "node.drain": ("Pause > Drain Roles",),
    "node.pause": ("Pause > Do Not Drain Roles",),
    "node.fail-back": ("Resume > Fail Roles Back",),
    "node.resume": ("Resume > Do Not Fail Roles Back",),
    "node.evict": ("Evict Node",),
    "failure.simulate": ("Simulate failure of this resource",),
    # Storage and networks
    "csv.add": ("Add Disk to a Cluster", "Add Disk"),
    "volume.move-coordinator": (
        "Move > Select Node",
        "Move > Best Possible Node",
        "Move Cluster Shared Volume",
        "Move this shared volume to another node",
    ),
    "volume.redirect-on": ("Turn on redirected access for this Cluster Shared Volume",),
    "volume.redirect-off": ("Turn off redirected access for this Cluster Shared Volume",),
    "volume.maintenance-on": ("Turn on maintenance for this Cluster Shared Volume",),
    "volume.maintenance-off": ("Turn off maintenance for this Cluster Shared Volume",),
    "lun.settings#access": ("Move Available Storage", "Move Core Cluster Resources"),
    "lun.add-share": ("Add File Share",),
    "pool.new-volume": ("New Virtual Disk",),
    "pool.add-drives": ("Add Physical Disk",),
    "switch.new": (
        *("Virtual Switch Manager", "Virtual Network Manager", "Create Virtual Switch"),
        "New virtual network switch",
    ),
    "switch.settings": ("Virtual Switch Manager", "Virtual Switch Properties"),
    "switch.settings#switch": ("Allow management operating system to share this network adapter", "Connection type"),
    "network.settings#role": (
        "Allow cluster network communication on this network",
        "Do not allow cluster network communication on this network",
        "Allow clients to connect through this network",
    ),
}
"""Labels that differ from hvgui's own titles. Those in a submenu have their path."""

CMDLETS: dict[str, str] = {
    "file.create-lab": "New-Cluster Enable-ClusterStorageSpacesDirect Enable-ClusterS2D",
    "file.import-vm": "Import-VM Compare-VM Copy-Item New-Item Remove-VMFibreChannelHba",
    "disk-file.edit": "Convert-VHD Merge-VHD Optimize-VHD Set-VHD Get-VHD Test-VHD",
    "disk-file.new": "New-VHD",
    "new-vm.create": "New-VM Enable-VMTPM Set-VMKeyProtector",
    # Virtual machines
    "vm.live-migrate-ask": "Move-ClusterVirtualMachineRole Move-VM",
    "vm.quick-migrate": "Move-ClusterVirtualMachineRole Move-ClusterGroup",
    "vm.move": "Move-ClusterVirtualMachineRole Move-ClusterGroup",
    "vm.move-storage": "Move-VMStorage Move-VM",
    "vm.configure-role": "Add-ClusterVirtualMachineRole",
    "vm.start": "Start-VM Start-ClusterGroup",
    "vm.shut-down": "Stop-VM Stop-ClusterGroup",
    "vm.force-shut-down": "Stop-VM",
    "vm.turn-off": "Stop-VM",
    "vm.save": "Save-VM Stop-ClusterGroup",
    "vm.pause": "Suspend-VM",
    "vm.resume": "Resume-VM",
    "vm.reset": "Restart-VM",
    "vm.snapshot": "Checkpoint-VM",
    "vm.revert": "Restore-VMSnapshot Restore-VMCheckpoint",
    "vm.merge-snapshots": "Remove-VMSnapshot Remove-VMCheckpoint",
    "vm.show-snapshots": "Rename-VMSnapshot Rename-VMCheckpoint",
    "vm.export": "Export-VM Export-VMSnapshot",
    "vm.rename": "Rename-VM",
    "vm.update-version": "Update-VMVersion",
    "vm.delete": "Remove-VM Remove-ClusterGroup",
    "vm.delete-saved-state": "Remove-VMSavedState",
    "vm.add-disk": "Add-VMHardDiskDrive New-VHD Set-VMReplication",
    "vm.expand-disk": "Resize-VHD",
    "vm.disk-management": """
        Initialize-Disk Set-Disk Format-Volume New-Partition Set-Partition Resize-Partition Remove-Partition
        Add-PartitionAccessPath Remove-PartitionAccessPath
    """,
    "disk.remove": "Remove-VMHardDiskDrive",
    "file.delete": "Remove-Item",
    "vm.memory": "Set-VMMemory",
    "vm.settings": "Set-VM Update-ClusterVirtualMachineConfiguration",
    "vm.settings#processor": "Set-VMProcessor",
    "vm.settings#disks": "Add-VMScsiController Remove-VMScsiController",
    "vm.settings#dvd": "Set-VMDvdDrive Add-VMDvdDrive",
    "vm.settings#adapters": """
        Add-VMNetworkAdapter Remove-VMNetworkAdapter Set-VMNetworkAdapter Set-VMNetworkAdapterVlan
        Connect-VMNetworkAdapter Disconnect-VMNetworkAdapter
    """,
    "vm.settings#devices": """
        Add-VMAssignableDevice Remove-VMAssignableDevice Add-VMGpuPartitionAdapter Remove-VMGpuPartitionAdapter
    """,
    "vm.settings#start": "Set-VMBios Set-VMFirmware",
    "vm.settings#failover": "Set-ClusterOwnerNode Set-ClusterParameter",
    "vm.settings#integration": "Enable-VMIntegrationService Disable-VMIntegrationService",
    # The cluster and its nodes
    "cluster.validate": "Test-Cluster",
    "cluster.add-node": "Add-ClusterNode Add-Computer Add-WindowsFeature Install-WindowsFeature",
    "cluster.maintenance": "Restart-Computer Invoke-CauRun Disable-CauClusterRole",
    "cluster.functional-level": "Update-ClusterFunctionalLevel Update-StoragePool",
    "cluster.start": "Start-Cluster",
    "cluster.shut-down": "Stop-Cluster",
    "cluster.settings#quorum": "Set-ClusterQuorum",
    "cluster.settings#start-order": """
        New-ClusterGroupSet Set-ClusterGroupSet Remove-ClusterGroupSet Add-ClusterGroupToSet Remove-ClusterGroupFromSet
        Add-ClusterGroupSetDependency Remove-ClusterGroupSetDependency
    """,
    "cluster.settings#migration": """
        Set-VMHost Enable-VMMigration Set-SmbBandwidthLimit Remove-SmbBandwidthLimit Set-ClusterParameter
    """,
    "cluster.settings#affinity": """
        New-ClusterAffinityRule Set-ClusterAffinityRule Remove-ClusterAffinityRule Add-ClusterGroupToAffinityRule
        Remove-ClusterGroupFromAffinityRule Add-ClusterSharedVolumeToAffinityRule
        Remove-ClusterSharedVolumeFromAffinityRule
    """,
    "node.pause": "Suspend-ClusterNode",
    "node.drain": "Suspend-ClusterNode",
    "node.resume": "Resume-ClusterNode",
    "node.fail-back": "Resume-ClusterNode",
    "node.stop-service": "Stop-ClusterNode",
    "node.start-service": "Start-ClusterNode",
    "node.force-quorum": "Start-ClusterNode",
    "node.clear-quarantine": "Start-ClusterNode",
    "node.evict": "Remove-ClusterNode",
    "node.shut-down": "Stop-Computer",
    "node.storage-maintenance-on": "Enable-StorageMaintenanceMode",
    "node.storage-maintenance-off": "Disable-StorageMaintenanceMode",
    "node.settings#gpus": "Set-VMHostPartitionableGpu Add-VMHostAssignableDevice New-VMResourcePool",
    "node.settings#site": "New-ClusterFaultDomain Set-ClusterFaultDomain",
    "node.settings#misconfiguration": "Set-Service Start-Service Stop-Service Remove-Computer Set-ItemProperty",
    "failure.simulate": "Stop-Process Disable-NetAdapter",
    "failure.restore": "Enable-NetAdapter",
    # Storage and networks
    "csv.add": "Add-ClusterSharedVolume Add-ClusterDisk",
    "volume.extend": "Resize-Partition Resize-VirtualDisk Resize-StorageTier Update-HostStorageCache",
    "volume.move-coordinator": "Move-ClusterSharedVolume",
    "volume.take-offline": "Stop-ClusterResource",
    "volume.bring-online": "Start-ClusterResource",
    "volume.redirect-on": "Suspend-ClusterResource",
    "volume.redirect-off": "Resume-ClusterResource",
    "volume.maintenance-on": "Suspend-ClusterResource",
    "volume.maintenance-off": "Resume-ClusterResource",
    "volume.remove": "Remove-ClusterSharedVolume",
    "lun.settings#access": "Move-ClusterGroup",
    "pool.new-volume": "New-Volume New-StorageTier Set-StorageTier",
    "drive.replace": "Set-PhysicalDisk",
    "pool.settings#repair": "Set-StorageSubSystem",
    "switch.new": "New-VMSwitch",
    "switch.delete": "Remove-VMSwitch",
    "switch.settings": "Set-VMSwitch Rename-VMSwitch Set-VMSwitchTeam",
}
"""The cmdlets that do the same on a real cluster, with spaces between them.

Those of hvgui's scripts depend on the request and the release, so they can't be derived. A test finds a missing one.
"""


@functools.cache
def labels_of(key: str) -> tuple[str, ...]:
    """Return the labels of a command or page. One with a path also counts without each of the menus before it."""
    labels = []
    for label in LABELS.get(key, ()):
        parts = label.split(_PATH_MARK)
        labels += [_PATH_MARK.join(parts[first:]) for first in range(len(parts))]
    return tuple(dict.fromkeys(labels))


def cmdlets_of(key: str) -> list[str]:
    """Return the cmdlets of a command or page."""
    return CMDLETS.get(key, "").split()
