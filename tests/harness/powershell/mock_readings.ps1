# What the collector asks of Windows, answered from the state of the mock cluster in $Real. These commands only
# read. They run in a session of their own, because the collector needs objects where mock_cluster.ps1 has tables.

# Looking for the commands that are missing here would take most of the time.
Import-Module Microsoft.PowerShell.Management, Microsoft.PowerShell.Utility
$PSModuleAutoLoadingPreference = 'None'

function New-Answer($Table, $More = @{}) {
    $properties = @{}
    foreach ($part in $Table, $More) { foreach ($key in $part.psbase.Keys) { if ($null -ne $part[$key]) { $properties[$key] = $part[$key] } } }
    [pscustomobject] $properties
}

function Get-Members { $Real.nodes.Values.Where({ $_.isMember }) | Sort-Object { $_.number } }

# ----- The cluster

function Get-Cluster { New-Answer $Real.cluster }
function Get-ClusterNode { foreach ($node in Get-Members) { New-Answer $node @{ DynamicWeight = $node.NodeWeight } } }
function Get-ClusterResourceType { New-Answer @{ parameters = $Real.vmType } }
function Get-ClusterFaultDomain { }
function Get-ClusterGroupSet { foreach ($set in $Real.sets) { New-Answer $set } }
function Get-ClusterAffinityRule { foreach ($rule in $Real.rules) { New-Answer $rule } }
function Get-ClusterNetwork { foreach ($network in $Real.networks) { New-Answer $network } }

function Get-ClusterNetworkInterface {
    foreach ($node in Get-Members) {
        for ($row = 0; $row -lt $Real.networks.Count; $row++) {
            $adapter = $node.hardware.Adapters[$row]
            New-Answer @{ Node = $node.Name; Network = $Real.networks[$row].Name; Adapter = $adapter.NetConnectionID; Address = $adapter.IPAddress[0]; State = 'Up' }
        }
    }
}

function Get-ClusterParameter($Name) {
    process {
        foreach ($key in $_.parameters.Keys) {
            if ($Name -in $null, $key -and $null -ne $_.parameters[$key]) { New-Answer @{ Name = $key; Value = $_.parameters[$key]; ClusterObject = $_ } }
        }
    }
}

function Get-ClusterQuorum {
    $type = if ($Real.quorum.SharePath) { 'File Share Witness' } elseif ($Real.quorum.AccountName) { 'Cloud Witness' }
    $witness = if ($type) { New-Answer @{ Name = $type; ResourceType = $type; State = $Real.witnessState; parameters = $Real.quorum } }
    New-Answer @{ QuorumType = 'Majority'; QuorumResource = $witness }
}

function Get-ClusterGroup {
    foreach ($vm in $Real.vms.Where({ $_.role })) {
        $state = if ($vm.State -in 'Running', 'Paused') { 'Online' } else { 'Offline' }
        New-Answer $vm.role @{ OwnerNode = $vm.ComputerName; State = $state; vm = $vm }
    }
}

function Get-ClusterResource {
    foreach ($role in Get-ClusterGroup) {
        New-Answer @{
            Name = "Virtual Machine $($role.Name)"; ResourceType = 'Virtual Machine'; OwnerGroup = $role.Name; OwnerNode = $role.OwnerNode
            State = $role.State; possible = $role.possible; parameters = $role.parameters + @{ VmId = $role.vm.Id }
        }
    }
}

function Get-ClusterOwnerNode { process { New-Answer @{ OwnerNodes = @(if ($_.ResourceType) { $_.possible } else { $_.preferred }) } } }

function Get-ClusterSharedVolume {
    foreach ($disk in $Real.disks.Values.Where({ $_.isShared }) | Sort-Object { $_.Name }) {
        $info = $disk.SharedVolumeInfo[0]
        $partition = New-Answer $info.Partition @{ FileSystem = 'CSVFS'; UsedSpace = $disk.usedBytes; FreeSpace = $info.Partition.Size - $disk.usedBytes }
        $owner = if ($Real.nodes[$disk.OwnerNode].isMember) { $disk.OwnerNode } else { @(Get-Members)[0].Name }
        New-Answer $disk @{
            OwnerNode = $owner; parameters = @{ VirtualDiskName = $disk.folder -replace '.*\\' }
            SharedVolumeInfo = @(New-Answer $info @{ FriendlyVolumeName = $disk.folder; Partition = $partition })
        }
    }
}

# ----- Storage Spaces Direct

function Get-StoragePool { New-Answer @{ FriendlyName = 'Pool'; IsClustered = $true; Size = [long] ($Real.pool.drives.Size | Measure-Object -Sum).Sum } }
function Get-StorageSubSystem { New-Answer $Real.pool }
function Get-StorageTier { }
function Get-StorageJob { }

function Get-StorageFaultDomain($Type) {
    $unit = @($input)[0]
    if ($Type -eq 'PhysicalDisk') { foreach ($drive in $Real.pool.drives.Where({ $_.node -eq $unit.FriendlyName })) { New-Answer $drive } }
    else { foreach ($name in $Real.pool.drives.node | Select-Object -Unique) { New-Answer @{ FriendlyName = $name } } }
}

function Get-PhysicalDisk {
    foreach ($drive in $Real.pool.drives) {
        $status = if ($Real.pool.inMaintenance -contains $drive.node) { 'In Maintenance Mode' } else { $drive.status }
        $health = if ($status -eq 'OK') { 'Healthy' } else { 'Warning' }
        New-Answer $drive @{ MediaType = 'SSD'; BusType = 'SAS'; Usage = 'Auto-Select'; OperationalStatus = $status; HealthStatus = $health }
    }
}

function Get-VirtualDisk {
    foreach ($disk in $Real.pool.virtualDisks) {
        New-Answer $disk @{ FootprintOnPool = $disk.Size * $disk.NumberOfDataCopies; ProvisioningType = 'Fixed'; HealthStatus = 'Healthy' }
    }
}

# ----- The nodes

function Invoke-Command($ArgumentList) { foreach ($path in $ArgumentList.Paths) { $true } }  # every ISO file exists
. (Join-Path $PSScriptRoot 'mock_shares.ps1')
function Get-MockShare([string] $Share) { throw "$Share has no mock." }
function Get-VMMigrationNetwork { }
function Get-VMHostNumaNode($ComputerName) { foreach ($numaNode in $Real.nodes[$ComputerName].hardware.NumaNodes) { New-Answer $numaNode @{ ProcessorsAvailability = @(100) * $numaNode.LogicalProcessors } } }
function Get-VMHost($ComputerName) { New-Answer $Real.nodes[$ComputerName].settings @{ MemoryCapacity = $Real.nodes[$ComputerName].memoryBytes } }

function Get-VMSwitch($ComputerName) {
    foreach ($switch in $Real.nodes[$ComputerName].switches.Values | Sort-Object { $_.Name }) { New-Answer $switch @{ NetAdapterInterfaceDescriptions = $switch.adapters } }
}

function Get-WmiObject([switch] $List, $Class, $ComputerName) {
    $node, $row = $Real.nodes[$ComputerName], 0
    switch ($Class) {
        'Win32_OperatingSystem' { New-Answer $node.hardware.OperatingSystem }
        'Win32_ComputerSystem' { New-Answer $node.hardware.ComputerSystem @{ TotalPhysicalMemory = $node.memoryBytes } }
        'Win32_Processor' { foreach ($socket in $node.hardware.Processors) { New-Answer $socket } }
        'Win32_QuickFixEngineering' { foreach ($update in $node.updates) { New-Answer @{ HotFixID = $update } } }
        'Win32_NetworkAdapter' { foreach ($adapter in $node.hardware.Adapters) { New-Answer $adapter @{ DeviceID = ++$row } } }
        'Win32_NetworkAdapterConfiguration' { foreach ($adapter in $node.hardware.Adapters) { New-Answer $adapter @{ Index = ++$row; Description = $adapter.NetConnectionID } } }
        'Win32_Volume' { foreach ($drive in $node.hardware.Drives) { New-Answer $drive @{ Name = $drive.Path; DeviceID = "Volume$((++$row))"; Capacity = $drive.Size } } }
        'StdRegProv' {
            $registry = New-Answer @{}
            foreach ($method in 'EnumKey', 'GetDWORDValue', 'GetStringValue') { $registry | Add-Member ScriptMethod $method { @{ ReturnValue = 2 } } }
            $registry
        }
    }
}

# ----- VMs. The state has only the first file of each disk, so those of checkpoints get made-up names.

function Get-CheckpointId($Vm, $Number) {
    foreach ($one in @($Vm.checkpoints).Where({ $_.Id -eq $Number -and $_.guid })) { return $one.guid }
    if ($Number) { $Vm.Id.Substring(0, 24) + ('{0:d12}' -f [int] $Number) }
}

function Get-Drives($Vm, [int] $Above, [int] $Number) {
    # The drives of a VM or a checkpoint that builds on the checkpoint $Above.
    foreach ($drive in $Vm.drives) {
        $type, $controller, $location = $drive.slot -split '[ :]'
        $path = if ($Above) { $drive.file -replace '\.vhdx$', "_$Above-$Number.avhdx" } else { $drive.file }
        New-Answer @{ VMId = $Vm.Id; ControllerType = $type; ControllerNumber = [int] $controller; ControllerLocation = [int] $location; Path = $path }
    }
}

function Get-VHD($Path) {
    foreach ($file in @($Path).ForEach({ $_.Replace('[[]', '[') })) {
        $base, $parent = ($file -replace '_\d+-\d+\.avhdx$', '.vhdx'), ''
        if ($file -match '_(\d+)-\d+\.avhdx$') {
            $above = $Real.vms.Where({ $_.drives.file -contains $base })[0].checkpoints.Where({ $_.Id -eq $Matches[1] })[0]
            $parent = if ($above.parent) { $base -replace '\.vhdx$', "_$($above.parent)-$($above.Id).avhdx" } else { $base }
        }
        $type = if ($parent) { 'Differencing' } else { 'Dynamic' }
        New-Answer @{ Path = $file; VhdFormat = 'VHDX'; VhdType = $type; Size = $Real.sizes[$base]; FileSize = $Real.sizes[$base] -shr 2; ParentPath = $parent }
    }
}

function Get-VM($ComputerName) {
    foreach ($vm in $Real.vms.Where({ $_.ComputerName -eq $ComputerName })) {
        $memory, $isOn = $vm.memory, ($vm.State -in 'Running', 'Paused')
        New-Answer $vm @{
            ProcessorCount = $vm.processor['Count']; MemoryStartup = $memory.Startup; MemoryAssigned = $memory.Startup * $isOn; CPUUsage = 1
            DynamicMemoryEnabled = $memory.DynamicMemoryEnabled; MemoryMinimum = $memory.Minimum; MemoryMaximum = $memory.Maximum
            IsClustered = [bool] $vm.role; Heartbeat = if ($isOn) { 'OkApplicationsUnknown' }; ParentSnapshotId = Get-CheckpointId $vm $vm.basedOn
            OperationalStatus = @('Ok') + @(if ($vm.merging) { 'MergingDisks' })
        }
    }
}

function Get-VMMemory($VM) { foreach ($one in $VM) { New-Answer $one.memory @{ VMId = $one.Id } } }
function Get-VMProcessor($VM) { foreach ($one in $VM) { New-Answer $one.processor @{ VMId = $one.Id } } }
function Get-VMHardDiskDrive($VM) { foreach ($one in $VM) { Get-Drives $one $one.basedOn 0 } }

function Get-VMDvdDrive($VM) {
    foreach ($machine in $VM) {
        foreach ($drive in $machine.dvds) {
            $type, $controller, $location = $drive.slot -split '[ :]'
            New-Answer @{ VMId = $machine.Id; ControllerType = $type; ControllerNumber = [int] $controller; ControllerLocation = [int] $location; Path = $drive.disc }
        }
    }
}

function Get-VMScsiController($VM) {
    foreach ($machine in $VM) {
        for ($number = 0; $number -lt $machine.controllers; $number++) { New-Answer @{ VMId = $machine.Id; ControllerNumber = $number } }
    }
}

function Get-VMScsiController($VM) {
    foreach ($machine in $VM) { for ($number = 0; $number -lt $machine.controllers; $number++) { New-Answer @{ VMId = $machine.Id } } }
}

function Get-VMIntegrationService($VM) {
    foreach ($one in $VM) { foreach ($service in $one.services) { New-Answer $service @{ VMId = $one.Id; Id = "Microsoft:$($one.Id)\$($service.guid)" } } }
}

function Get-VMNetworkAdapter($VM) {
    foreach ($one in $VM) {
        for ($row = 0; $row -lt $one.adapters.Count; $row++) {
            $adapter, $mac = $one.adapters[$row], "00155D$($one.Id.Substring(0, 5))$row".ToUpper()
            New-Answer $adapter @{ VMId = $one.Id; Id = $adapter.guid; Name = 'Network Adapter'; MacAddress = $mac; VlanSetting = @{ AccessVlanId = $adapter.vlan } }
        }
    }
}

function Get-VMSnapshot($VM) {
    foreach ($one in $VM) {
        foreach ($checkpoint in $one.checkpoints) {
            New-Answer @{
                VMId = $one.Id; Name = $checkpoint.Name; Id = Get-CheckpointId $one $checkpoint.Id; ParentSnapshotId = Get-CheckpointId $one $checkpoint.parent
                CreationTime = [datetime]::UtcNow.AddDays($checkpoint.Id - 100); State = if ($checkpoint.hasMemory) { 'Saved' } else { 'Off' }
                SnapshotType = 'Standard'; ProcessorCount = $checkpoint.held.processor['Count']; HardDrives = @(Get-Drives $one $checkpoint.parent $checkpoint.Id)
            }
        }
    }
}
