# Mocks for LARGE, a sound cluster of any size. counted_cluster.py makes a module of each section.
# Every remote operation is written to a file of its session, and takes $env:LARGE_MS.

$NodeCount, $VmCount = [int] $env:LARGE_NODES, [int] $env:LARGE_VMS
$OperationsFile = "$env:LARGE_FOLDER/$([runspace]::DefaultRunspace.InstanceId).operations"

function Count([string] $Operation, [string] $Computer) {
    [IO.File]::AppendAllText($OperationsFile, "$Operation`n")
    if ($env:LARGE_MS -ne '0') { [Threading.Thread]::Sleep([int] $env:LARGE_MS) }
    if ($Computer -and $Computer -eq $env:LARGE_SILENT) { [Threading.Thread]::Sleep(600000) }
}
function NumbersOn([string] $Computer) { for ($number = [int] ($Computer -replace '\D'); $number -le $VmCount; $number += $NodeCount) { $number } }
$IdFormat = 'aaaaaaaa-0000-4000-8000-{0:d12}'

#module CimCmdlets
function Instances([string] $Computer, [string] $Class) {
    switch -Wildcard ($Class) {
        Win32_OperatingSystem { @{ Version = '10.0.20348'; Caption = 'Microsoft Windows Server 2022'; SystemDrive = 'C:'; LocalDateTime = [datetime]::Now } }
        Win32_ComputerSystem { @{ Domain = 'large.invalid'; TotalPhysicalMemory = 1TB } }
        Win32_Processor { @{ Name = 'Xeon'; Manufacturer = 'GenuineIntel'; NumberOfCores = 32; NumberOfLogicalProcessors = 64 } }
        MSCluster_Cluster { @{ Name = 'LARGE' } }
        MSCluster_Node { foreach ($number in 1..$NodeCount) { @{ Name = "HV$number"; State = 0; DynamicWeight = 1; MajorVersion = 10 } } }
        MSCluster_ResourceGroup { foreach ($number in 1..$VmCount) { @{ Name = "VM$number"; OwnerNode = "HV$(($number - 1) % $NodeCount + 1)"; State = 0; PersistentState = $true } } }
        Msvm_SummaryInformation {
            foreach ($number in NumbersOn $Computer) { @{ Name = $IdFormat -f $number; ElementName = "VM$number"; EnabledState = 2; HealthState = 5; MemoryUsage = 8192; Heartbeat = 2 } }
        }
        Msvm_VirtualSystemManagementService { @{ Name = 'vmms' } }
        Msvm_GuestNetworkAdapterConfiguration {
            foreach ($number in NumbersOn $Computer) { @{ InstanceID = "Microsoft:GuestNetwork\$($IdFormat -f $number)\0"; IPAddresses = [string[]] ("10.1.0.$($number % 250)", 'fe80::1') } }
        }
        *MemoryBalancer { @{ Name = 'System Balancer'; AvailableMemory = 1032192 - 8192 * @(NumbersOn $Computer).Count } }
    }
}
function New-CimSession($ComputerName) { @{ ComputerName = $ComputerName } }
function Get-CimInstance($CimSession, $Query) {
    Count Get-CimInstance $CimSession.ComputerName
    Instances $CimSession.ComputerName ($Query -replace '.* FROM (\w+).*', '$1')
}
function Get-MockWmi([switch] $List, $Class, $ComputerName, $Namespace, $Filter, $Authentication) {
    Count Get-WmiObject $ComputerName
    foreach ($instance in Instances $ComputerName $Class) { [pscustomobject] $instance }
    if ($List) {
        $registry = [pscustomobject] @{ Name = 'registry' }
        foreach ($method in 'EnumKey', 'GetDWORDValue', 'GetStringValue') { $registry | Add-Member ScriptMethod $method { Count StdRegProv; @{ ReturnValue = 2 } } }
        $registry
    }
}
function Invoke-Mock($ComputerName, $ScriptBlock, $ArgumentList) {
    Count Invoke-Command $ComputerName
    & ([scriptblock]::Create("$ScriptBlock")) $ArgumentList
}
function Get-WinEvent {
    Count Get-WinEvent
    throw [Management.Automation.ErrorRecord]::new([exception] 'Keine.', 'NoMatchingEventsFound', 'ObjectNotFound', $null)
}

#module FailoverClusters
function Roles($Numbers) {
    foreach ($number in $Numbers) { [pscustomobject] @{ Name = "VM$number"; State = 'Online'; OwnerNode = "HV$(($number - 1) % $NodeCount + 1)"; Priority = 2000; Number = $number } }
}
function Get-Cluster { Count Get-Cluster; [pscustomobject] @{ Name = 'LARGE'; Domain = 'large.invalid'; ClusterFunctionalLevel = 11; S2DEnabled = 0 } }
function Get-ClusterNode { Count Get-ClusterNode; foreach ($number in 1..$NodeCount) { [pscustomobject] @{ Name = "HV$number"; State = 'Up'; NodeWeight = 1; DynamicWeight = 1 } } }
function Get-ClusterResourceType { Count Get-ClusterResourceType; [pscustomobject] @{ Name = 'Virtual Machine' } }
function Get-ClusterQuorum { Count Get-ClusterQuorum; [pscustomobject] @{ QuorumType = 'Majority' } }
function Get-ClusterNetwork { Count Get-ClusterNetwork }
function Get-ClusterNetworkInterface { Count Get-ClusterNetworkInterface }
function Get-ClusterGroup($Cluster, $VMId) {
    Count Get-ClusterGroup
    if ($VMId) { Roles ([int] "$VMId".Substring(24)) } else { Roles (1..$VmCount) }
}
function Get-ClusterResource($Cluster) {
    Count Get-ClusterResource
    $roles = @($input)
    if ($Cluster) { $roles = Roles (1..$VmCount) }
    foreach ($role in $roles) {
        foreach ($kind in 'Virtual Machine', 'Virtual Machine Configuration') {
            [pscustomobject] @{ Name = "$kind $($role.Name)"; ResourceType = $kind; State = 'Online'; OwnerGroup = $role.Name; OwnerNode = $role.OwnerNode; Guid = $IdFormat -f $role.Number }
        }
    }
}
filter Get-ClusterParameter { Count Get-ClusterParameter; [pscustomobject] @{ Name = 'VmID'; Value = $_.Guid; ClusterObject = $_ } }
filter Get-ClusterOwnerNode { Count Get-ClusterOwnerNode; [pscustomobject] @{ OwnerNodes = @(if ($_.Guid) { foreach ($number in 1..$NodeCount) { "HV$number" } }) } }
function Get-ClusterSharedVolume {
    Count Get-ClusterSharedVolume
    $info = [pscustomobject] @{ FriendlyVolumeName = 'C:\ClusterStorage\Volume1'; Partition = [pscustomobject] @{ FileSystem = 'CSVFS'; Size = 60TB; FreeSpace = 40TB } }
    [pscustomobject] @{ Name = 'Disk 1'; State = 'Online'; OwnerNode = 'HV1'; SharedVolumeInfo = $info }
}

#module Hyper-V
# As in the real module, asking for several VMs or paths at once is an operation for each.
function Parts($Operation, $Vms, $Values) { foreach ($vm in $Vms) { Count $Operation; if ($Values) { [pscustomobject] ($Values + @{ VMId = $vm.Id }) } } }
function Get-VM($ComputerName, $Id) {
    Count Get-VM $ComputerName
    foreach ($number in NumbersOn $ComputerName) {
        if ($Id -and $Id -ne ($IdFormat -f $number)) { continue }
        [pscustomobject] @{
            Name = "VM$number"; Id = [guid] ($IdFormat -f $number); State = 'Running'; Generation = 2; Version = '10.0'; ProcessorCount = 4; CPUUsage = 1
            MemoryStartup = 8GB; MemoryAssigned = 8GB; DynamicMemoryEnabled = $false; IsClustered = $true; Notes = "File server`n"; Uptime = [timespan] '30.00:00:00'
        }
    }
}
function Get-VMHost { Count Get-VMHost; [pscustomobject] @{ LogicalProcessorCount = 64; MemoryCapacity = 1TB } }
function Get-VMHostNumaNode { Count Get-VMHostNumaNode }
function Get-VMMigrationNetwork { Count Get-VMMigrationNetwork }
function Get-VMSwitch { Count Get-VMSwitch }
function Get-VMSan { Count Get-VMSan }
function Get-VMHostAssignableDevice { Count Get-VMHostAssignableDevice }
function Get-VMHostPartitionableGpu { Count Get-VMHostPartitionableGpu }
function Get-VMMemory($VM) { Parts Get-VMMemory $VM @{ Startup = 8GB } }
function Get-VMProcessor($VM) { Parts Get-VMProcessor $VM @{ Count = 4 } }
function Get-VMDvdDrive($VM) { Parts Get-VMDvdDrive $VM }
function Get-VMBios($VM) { Parts Get-VMBios $VM @{ StartupOrder = 'CD', 'IDE', 'LegacyNetworkAdapter', 'Floppy' } }
function Get-VMFirmware($VM) { Parts Get-VMFirmware $VM @{ BootOrder = @(@{ BootType = 'File' }) } }
function Get-VMScsiController($VM) { Parts Get-VMScsiController $VM @{ ControllerNumber = 0 } }
function Get-VMIntegrationService($VM) { Parts Get-VMIntegrationService $VM }
function Get-VMNetworkAdapter($VM) { Parts Get-VMNetworkAdapter $VM @{ Name = 'LAN'; VlanSetting = @{ OperationMode = 'Trunk'; NativeVlanId = 5; AllowedVlanIdList = 20..22 } } }
function Get-VMSnapshot($VM) { Parts Get-VMSnapshot $VM }
function Get-VMAssignableDevice($VM) { Parts Get-VMAssignableDevice $VM }
function Get-VMGpuPartitionAdapter($VM) { Parts Get-VMGpuPartitionAdapter $VM }
function Get-VMFibreChannelHba($VM) { Parts Get-VMFibreChannelHba $VM }
function Get-VMSecurity($VM) { Parts Get-VMSecurity $VM @{ TpmEnabled = $false } }
function Get-VMHardDiskDrive($VM) {
    foreach ($machine in $VM) {
        Count Get-VMHardDiskDrive
        foreach ($location in 0, 1) {
            [pscustomobject] @{ VMId = $machine.Id; ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = $location; Path = "C:\ClusterStorage\Volume1\$($machine.Name)-$location.vhdx" }
        }
    }
}
function Get-VHD($ComputerName, $Path) {
    foreach ($file in $Path) { Count Get-VHD; [pscustomobject] @{ Path = $file; VhdFormat = 'VHDX'; VhdType = 'Dynamic'; Size = 40GB; FileSize = 10GB } }
}
