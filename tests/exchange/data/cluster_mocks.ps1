# Mocks for the FailoverClusters and Hyper-V modules and for WMI: what the collector asks, answered as a small cluster
# would. HV1 runs Windows Server 2019; HV2 runs 2008 R2, which only WMI tells of; HV3 is down; HV4 lets nobody in.
# With $env:OFFICE_NEGLECTED, HV1 has many dormant conditions.

function New-Answer([hashtable] $Properties) { New-Object PSObject -Property $Properties }

# Windows translates the text of an error, but not its ID and category.
function New-Failure([string] $Text, [string] $Id, [string] $Category) { [Management.Automation.ErrorRecord]::new([exception] $Text, $Id, $Category, $null) }

# An object that knows others, as WMI's do.
function New-Instance([hashtable] $Properties, [hashtable] $Related = @{}) {
    $instance = New-Answer $Properties
    $instance | Add-Member -MemberType NoteProperty -Name RelatedByClass -Value $Related
    $instance | Add-Member -MemberType ScriptMethod -Name GetRelated -Value { param($class) $this.RelatedByClass[$class] } -PassThru
}

function Get-Cluster($Name) {
    if ($Name -eq 'NOWHERE') { throw (New-Failure 'Der Clustername ist falsch geschrieben.' ClusterRpcConnection ConnectionError) }
    if ($Name -eq 'SECRET') { throw (New-Object System.UnauthorizedAccessException 'Zugriff verweigert') }
    New-Answer @{ Name = 'OFFICE'; Domain = 'office.example'; ClusterFunctionalLevel = 11; S2DEnabled = [int] [bool] $env:OFFICE_POOL; SameSubnetThreshold = 20; ResiliencyDefaultPeriod = 240; MaximumParallelMigrations = 1 }
}
function Get-ClusterNode($Name, $Cluster) {
    foreach ($number in 1..4) {
        New-Answer @{ Name = "HV$number"; State = $(if ($number -eq 3) { 'Down' } else { 'Up' }); StatusInformation = 'Normal'; NodeWeight = 1; DynamicWeight = 1 }
    }
}
function Get-ClusterResourceType($Name, $Cluster) { New-Answer @{ Name = $Name } }
function Get-ClusterParameter {
    param([Parameter(ValueFromPipeline = $true)] $InputObject, $Name, $Cluster)
    process {
        if ($InputObject.Guid) { New-Answer @{ Name = 'VmId'; Value = $InputObject.Guid } }
        elseif ($InputObject.Name -eq 'Cluster Disk 2') { New-Answer @{ Name = 'VirtualDiskName'; Value = 'Archive' } }
        elseif ($InputObject.Name -eq 'Cluster Name') { @{ Name = 'OFFICE'; StatusKerberos = 1326; StatusDNS = 0; ResourceData = 'secret' }.GetEnumerator() }
        elseif ($Name -eq 'SharePath') { New-Answer @{ Name = 'SharePath'; Value = '\\files\witness' } }
        else { New-Answer @{ Name = 'MoveTypeThreshold'; Value = 2000 } }
    }
}
function Get-ClusterOwnerNode {
    param([Parameter(ValueFromPipeline = $true)] $InputObject, $Group, $Resource, $Cluster)
    process { New-Answer @{ ClusterObject = $InputObject; OwnerNodes = @((New-Answer @{ Name = 'HV1' }), (New-Answer @{ Name = 'HV2' })) } }
}
function Get-ClusterQuorum($Cluster) {
    $kind = New-Answer @{ Name = 'File Share Witness' }
    New-Answer @{ QuorumType = 'Majority'; QuorumResource = (New-Answer @{ Name = 'File Share Witness'; ResourceType = $kind; State = 'Online' }) }
}
function Get-ClusterResource($Name, $Cluster) {
    $kind = New-Answer @{ Name = 'Virtual Machine' }
    New-Answer @{ Name = 'SCVMM WEB01'; State = 'Online'; ResourceType = $kind; OwnerGroup = 'SCVMM WEB01 Resources'; OwnerNode = 'HV1'; Guid = 'a1b2c3d4-0001-4000-8000-000000000001' }
    New-Answer @{ Name = 'Cluster Name'; State = 'Online'; ResourceType = 'Network Name'; OwnerGroup = 'Cluster Group'; OwnerNode = 'HV1' }
    $disk = New-Answer @{ Name = 'Physical Disk' }
    New-Answer @{ Name = 'Cluster Disk 2'; State = 'Online'; ResourceType = $disk; OwnerGroup = 'f0f0f0f0-0001-4000-8000-00000000000a'; OwnerNode = 'HV2' }
    New-Answer @{ Name = 'Virtual Machine OLD01'; State = 'Online'; ResourceType = $kind; OwnerGroup = 'OLD01'; OwnerNode = 'HV2'; Guid = 'a1b2c3d4-0001-4000-8000-000000000002' }
}
function Get-ClusterGroup($Name, $Cluster) {
    New-Answer @{ Name = 'SCVMM WEB01 Resources'; State = 'Online'; Priority = 3000; OwnerNode = 'HV1'; AntiAffinityClassNames = @('web'); LockedFromMoving = [uint32] [bool] $env:OFFICE_RECENT }
    New-Answer @{ Name = 'OLD01'; State = 'Online'; OwnerNode = 'HV2' }
    New-Answer @{ Name = 'Cluster Group'; State = 'Online'; GroupType = 'Cluster'; OwnerNode = 'HV1' }
}
function Get-ClusterSharedVolume($Name, $Cluster) {
    $partition = New-Answer @{ Name = '\\?\Volume{aaaaaaaa-2222-3333-4444-555555555555}\'; FileSystem = 'CSVFS'; Size = 1TB; FreeSpace = 512GB; UsedSpace = 512GB }
    New-Answer @{ Name = 'Cluster Disk 2'; State = 'Online'; OwnerNode = $(if ($env:OFFICE_RECENT) { 'HV1' } else { 'HV2' }); SharedVolumeInfo = @(New-Answer @{ FriendlyVolumeName = 'C:\ClusterStorage\Volume1'; Partition = $partition }) }
}
function Get-ClusterSharedVolumeState {
    foreach ($volume in $input) {
        foreach ($node in 'HV1', 'HV2') {
            $reason = if ($env:OFFICE_NEGLECTED -and $node -eq 'HV1') { 'NoDiskConnectivity' } else { 'NotBlockRedirected' }
            New-Answer @{ Name = $volume.Name; Node = $node; StateInfo = 'Direct'; FileSystemRedirectedIOReason = 'NotFileSystemRedirected'; BlockRedirectedIOReason = $reason }
        }
    }
}
function Get-ClusterGroupSet($CimSession) {
    New-Answer @{ Name = 'Base'; GroupNames = @('OLD01'); ProviderNames = @(); StartupDelayTrigger = 1; StartupCount = [uint32]::MaxValue; StartupDelay = 20; IsGlobal = $false }
    New-Answer @{ Name = 'Web'; GroupNames = @('SCVMM WEB01 Resources'); ProviderNames = @('Base'); StartupDelayTrigger = 2; StartupCount = 1; StartupDelay = 60; IsGlobal = $false }
}
function Get-ClusterAffinityRule($CimSession) {
    New-Answer @{ Name = 'Near'; RuleType = 'SameNode'; Groups = @('SCVMM WEB01 Resources', 'f0f0f0f0-0001-4000-8000-00000000000a'); Enabled = [uint32] 1; SoftAntiAffinity = [uint32] 0 }
    if ($env:OFFICE_RECENT) { New-Answer @{ Name = 'Apart'; RuleType = 'DifferentNode'; Groups = @('SCVMM WEB01 Resources', 'OLD01'); Enabled = [uint32] 1; SoftAntiAffinity = [uint32] 1 } }
}
function Get-ClusterNetwork($Name, $Cluster) { New-Answer @{ Name = 'LAN'; Id = 'n1'; Role = 3; Address = '10.0.0.0'; State = 'Up'; Metric = 1000 } }
function Get-ClusterNetworkInterface($Cluster) {
    foreach ($number in 1..4) { New-Answer @{ Name = "HV$number - LAN"; Adapter = 'Intel X710'; Address = "10.0.0.$number"; State = 'Up'; Node = "HV$number"; Network = 'LAN' } }
}

# ----- The Storage module. HV2 has lost a drive, whose data is being rebuilt.

function Get-StoragePool($CimSession) {
    New-Answer @{ FriendlyName = 'Primordial'; IsPrimordial = $true; IsClustered = $true }
    New-Answer @{ FriendlyName = 'Scratch'; IsPrimordial = $false; IsClustered = $false }
    New-Answer @{ FriendlyName = 'S2D on OFFICE'; IsPrimordial = $false; IsClustered = $true; Size = 48TB; HealthStatus = 'Warning' }
}
function Get-HealthFault($CimSession) {
    if ($env:OFFICE_POOL) { New-Answer @{ FaultType = 'Microsoft.Health.FaultType.StorageEnclosure.FanError'; PerceivedSeverity = 'Minor'; Reason = 'A fan has failed.' } }
    else { Write-Warning 'There are no faults.' }
}
function Get-StorageSubSystem($CimSession) { New-Answer @{ VirtualDiskRepairQueueDepth = 8 } }
function Get-PhysicalDisk($CimSession) {
    foreach ($node in 1..4) {
        foreach ($slot in 4..1) {
            $isRetired = $node -eq 2 -and $slot -eq 4
            $status = if ($node -eq 3 -or $isRetired) { 'Lost Communication' } else { 'OK' }
            New-Answer @{
                UniqueId = "HV$node/$slot"; SerialNumber = "SN$node$slot"; SlotNumber = $slot; Size = 4TB; OperationalStatus = $status
                HealthStatus = $(if ($status -eq 'OK') { 'Healthy' } else { 'Warning' })
                MediaType = $(if ($slot -eq 1) { 'SSD' } else { 'HDD' }); BusType = $(if ($slot -eq 1) { 'NVMe' } else { 'SAS' })
                Usage = $(if ($slot -eq 1) { 'Journal' } elseif ($isRetired) { 'Retired' } else { 'Auto-Select' })
            }
        }
    }
}
function Get-StorageFaultDomain($CimSession, $Type) {
    $unit = @($input)[0]
    if ($Type -eq 'StorageScaleUnit') { 1..4 | ForEach-Object { New-Answer @{ FriendlyName = "HV$_" } } }
    else { Get-PhysicalDisk | Where-Object { $_.UniqueId -like "$($unit.FriendlyName)/*" } }
}
function Get-VirtualDisk($CimSession) {
    New-Answer @{ FriendlyName = 'Archive'; Size = 1TB; FootprintOnPool = 2.25TB; HealthStatus = 'Warning'; OperationalStatus = @('Degraded', 'In Service') }
}
function Get-StorageTier($CimSession) {
    New-Answer @{ FriendlyName = 'Archive-Mirror'; Size = 256GB; ResiliencySettingName = 'Mirror'; NumberOfDataCopies = 3; PhysicalDiskRedundancy = 2; FaultDomainAwareness = 'StorageScaleUnit' }
    New-Answer @{ FriendlyName = 'Archive-Parity'; Size = 768GB; ResiliencySettingName = 'Parity'; NumberOfDataCopies = 1; PhysicalDiskRedundancy = 2; FaultDomainAwareness = 'StorageScaleUnit' }
}
function Get-StorageJob($CimSession) {
    New-Answer @{ UniqueId = 'j1'; Name = 'Regeneration'; JobState = 'Running'; BytesTotal = 100GB; BytesProcessed = 40GB }
    if (-not @($input)) { New-Answer @{ UniqueId = 'j2'; Name = 'Rebalance'; JobState = 'Running'; BytesTotal = 900GB; BytesProcessed = 0 } }
}

# ----- Hyper-V's module, which manages HV1

function Get-VM($Name, $ComputerName) {
    if ($ComputerName -eq 'HV4') { throw (New-Failure 'Sie besitzen nicht die erforderliche Berechtigung.' AccessDenied PermissionDenied) }
    New-Answer @{
        Name = 'WEB01'; Id = [guid] 'a1b2c3d4-0001-4000-8000-000000000001'; State = 'Running'; Uptime = [timespan] '1.02:03:04'; Generation = 2
        Version = [version] '9.0'; ProcessorCount = 4; MemoryStartup = 4GB; MemoryAssigned = 4GB; IsClustered = $true; CheckpointType = 'Production'
        ReplicationMode = $(if ($env:OFFICE_MORE) { 'Primary' } else { 'None' }); OperationalStatus = @('Ok'); MemoryStatus = $null
        ReplicationState = $(if ($env:OFFICE_MORE) { 'Error' } else { 'Disabled' })
        Notes = "Anna's `"shop`"`n$([char] 0xFC)ber uns"
    }
    if ($env:OFFICE_MORE) {
        New-Answer @{ Name = 'BROKEN'; Id = [guid] 'a1b2c3d4-0001-4000-8000-000000000003'; State = 'Off'; MemoryStartup = 1GB; ReplicationMode = 'None' }
        New-Answer @{
            Name = 'COPY'; Id = [guid] 'a1b2c3d4-0001-4000-8000-000000000004'; State = 'Off'; MemoryStartup = 1GB; ReplicationMode = 'Replica'
            ParentSnapshotId = [guid] 'c0000000-0001-4000-8000-000000000002'
        }
    }
}
function New-Part($Vm, [hashtable] $Properties) {
    foreach ($one in $Vm) { New-Answer ($Properties + @{ VMId = $one.Id; VMName = $one.Name }) }
}
function Get-VMMemory($VM) { New-Part $VM @{ Startup = 4GB; Buffer = 20; Priority = 50 } }
function Get-VMProcessor($VM) { New-Part $VM @{ Count = 4; Maximum = 100; RelativeWeight = 100; Reserve = 0; CompatibilityForMigrationEnabled = $true; ExposeVirtualizationExtensions = $true } }
function New-Drive([string] $File) { @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 0; Path = "C:\ClusterStorage\Volume1\$File"; DiskNumber = $null } }
function Get-VMSnapshot($VM) {
    $copy, $first = @($VM | Where-Object { $_.Name -eq 'COPY' }), [guid] 'c0000000-0001-4000-8000-000000000001'
    $adapter = New-Answer @{ Name = 'Old'; SwitchName = $null; VlanSetting = @{ AccessVlanId = 20 } }
    New-Part $copy @{ Name = 'Second'; MemoryStartup = 3GB; DynamicMemoryEnabled = $false; NetworkAdapters = @($adapter)
        Id = [guid] 'c0000000-0001-4000-8000-000000000002'; ParentSnapshotId = $first; State = 'Saved'; HardDrives = @(New-Answer (New-Drive 'copy_A.avhdx')) }
    New-Part $copy @{ Name = 'First'; Id = $first; SnapshotType = 'Replica'; ParentSnapshotId = $null; State = 'Off'; HardDrives = @(New-Answer (New-Drive 'copy.vhdx')) }
}
function Get-VMReplication($VM) {
    New-Part $VM @{
        AuthenticationType = 'Certificate'; CertificateThumbprint = 'AB12'; LastReplicationTime = [datetime]::Now.AddDays(-3)
        ReplicationFrequencySec = 300; ReplicaServerName = 'dr.example'; ReplicatedDisks = @(New-Answer (New-Drive 'web.vhdx'))
    }
}
function global:Get-ChildItem($Path) { if ($global:NodeHere -eq 'HV1') { New-Object PSObject -Property @{ Thumbprint = 'AB12'; NotAfter = [datetime] '2030-01-01' } } }
function Get-VMHardDiskDrive($VM) {
    if (@($VM | Where-Object { $_.Name -eq 'BROKEN' })) { throw 'The configuration of BROKEN is damaged.' }
    New-Part @($VM | Where-Object { $_.Name -eq 'COPY' }) (New-Drive 'copy_B.avhdx')
    $VM = @($VM | Where-Object { $_.Name -eq 'WEB01' })
    New-Part $VM @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 0; Path = 'C:\ClusterStorage\Volume1\web.vhdx'; DiskNumber = $null }
    New-Part $VM @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 1; Path = 'C:\ClusterStorage\Volume1\gone.vhdx'; DiskNumber = $null }
    New-Part $VM @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 2; Path = 'Disk 5 50.00 GB Bus 0 Lun 4 Target 1'; DiskNumber = 5 }
    if ($env:OFFICE_WITHOUT_SHARES) { return }
    New-Part $VM @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 3; Path = '\\sofs\vms\web.vhdx'; DiskNumber = $null }
    New-Part $VM @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = 4; Path = '\\secret\vms\web.vhdx'; DiskNumber = $null }
}
function Get-VHD($Path, $ComputerName) {
    foreach ($one in $Path) {
        if ($one -like '\\secret*' -or ($one -like '\\*' -and $ComputerName)) { if (@($Path).Count -eq 1) { throw (New-Failure 'Zugriff verweigert' AccessDenied PermissionDenied) } }
        elseif ($one -like '*copy_?.avhdx') {
            $parent = if ($one -like '*_B.avhdx') { $one.Replace('_B', '_A') } else { 'C:\gone.vhdx' }
            New-Answer @{ Path = $one; VhdType = 'Differencing'; Size = 60GB; FileSize = 1GB; ParentPath = $parent }
        }
        elseif ($one -notlike '*gone*') { New-Answer @{ Path = $one.ToUpper(); VhdFormat = 'VHDX'; VhdType = 'Dynamic'; Size = 60GB; FileSize = 10GB; ParentPath = '' } }
        elseif (@($Path).Count -eq 1) { throw (New-Failure "$one was not found." InvalidParameter InvalidArgument) }
    }
}
function Get-VMDvdDrive($VM) { New-Part $VM @{ Path = $null; ControllerType = 'SCSI'; ControllerNumber = 1; ControllerLocation = 0 } }
function Get-VMBios($VM) { New-Part $VM @{ StartupOrder = 'IDE', 'CD', 'LegacyNetworkAdapter', 'Floppy' } }
function Get-VMFirmware($VM) {
    $disk, $dvd = 'HardDiskDrive', 'DvdDrive' | ForEach-Object { [pscustomobject] @{ PSTypeName = "Microsoft.HyperV.PowerShell.$_" } }
    $entries = @{ BootType = 'Network' }, @{ BootType = 'File'; FirmwarePath = '\EFI\secret.efi' }, @{ BootType = 'Drive'; Device = $dvd }, @{ BootType = 'Drive'; Device = $disk }
    New-Part $VM @{ BootOrder = $entries }
}
function Get-VMScsiController($VM) { foreach ($number in 0, 1) { New-Part $VM @{ ControllerNumber = $number } } }
function Get-VMHostNumaNode($ComputerName) { foreach ($number in 0, 1) { New-Answer @{ MemoryTotal = 32768; ProcessorsAvailability = @(0) * 20 } } }
function Get-VMIntegrationService($VM) { New-Part $VM @{ Name = 'Heartbeat'; Enabled = $true; PrimaryOperationalStatus = 'Ok' }; New-Part $VM @{ Name = 'VSS'; Id = 'Microsoft:A1\5CED1297-4598-4915-A5FC-AD21BB4D02A4'; Enabled = $true; PrimaryOperationalStatus = $(if ($env:OFFICE_RECENT) { 'NoContact' } else { 'Ok' }) }; New-Part $VM @{ Name = 'Synchronisation date/heure'; Id = 'Microsoft:A1\2497F4DE-E9FA-4204-80E4-4B75C46419C0'; Enabled = $false } }
function Get-VMNetworkAdapter($VM) { New-Part $VM @{ Name = 'Network Adapter'; SwitchName = 'LAN'; MacAddress = '00155D000101'; IsLegacy = $false; VlanSetting = (New-Answer @{ AccessVlanId = 7 }) } }
function Get-VMHost($ComputerName) { New-Answer @{ LogicalProcessorCount = 40; MemoryCapacity = 64GB; MaximumVirtualMachineMigrations = 2; VirtualMachineMigrationPerformanceOption = 'Compression'
        VirtualHardDiskPath = 'C:\Mounts\Fast\Disks'; VirtualMachinePath = $(if ($env:OFFICE_WITHOUT_SHARES) { 'E:\VMs' } else { '\\SOFS\Defaults\VMs' }) } }
function Get-VMMigrationNetwork($ComputerName) { New-Answer @{ Subnet = '10.0.0.1/32'; Priority = 0 } }
function Get-VMSwitch($ComputerName) { New-Answer @{ Name = 'LAN'; SwitchType = 'External'; AllowManagementOS = $true; NetAdapterInterfaceDescriptions = @('Intel X710', 'Intel X710 #2') } }

function New-Device([string] $Id, [string] $Place) { New-Answer @{ InstanceID = "PCIP\$Id\4&1&0&0010"; LocationPath = "PCIROOT(0)#PCI($Place)#PCI(0000)" } }
function Get-VMHostAssignableDevice($ComputerName) {
    New-Device 'VEN_10DE&DEV_25B6' '0100'
    New-Device 'VEN_10DE&DEV_25B6' '0200'
    New-Device 'VEN_144D&DEV_A820' '0300'
}
function Get-VMPartitionableGpu($ComputerName) {
    if ($ComputerName -eq 'HV4') { throw (New-Failure 'Sie besitzen nicht die erforderliche Berechtigung.' AccessDenied PermissionDenied) }
    New-Answer @{ Name = '\\?\PCI#VEN_10DE&DEV_25B6#4&2&0&0000#{064092b3-625e-43bf-9eb5-dc845897dd59}'; PartitionCount = 4; ValidPartitionCounts = @(16, 8, 4, 2, 1) }
}
function Get-VMAssignableDevice($VM) {
    foreach ($one in @('VEN_10DE&DEV_25B6/0200', 'VEN_144D&DEV_A820/0300')) {
        $device = New-Device $one.Split('/')[0] $one.Split('/')[1]
        New-Part $VM @{ InstanceID = $device.InstanceID; LocationPath = $device.LocationPath; ResourcePoolName = 'Primordial' }
    }
}

# ----- Remoting, and what is asked through it

function Test-Fault([string] $Node, [string] $What) { $false }

# As on another computer, the block sees nothing of its script, and what passes in or out is serialized.
function Invoke-Command($ComputerName, $ScriptBlock, $ArgumentList) {
    if (Test-Fault $ComputerName 'remoting') { throw "Beim Verbinden mit $ComputerName ist ein Fehler aufgetreten." }
    $script:NodeHere = $global:NodeHere = $ComputerName
    $serializer = [System.Management.Automation.PSSerializer]
    # The node has the modules, which are functions here.
    $text = $ScriptBlock.ToString() -replace '(Hyper-V|FailoverClusters|Storage|HgsClient)\\'
    $block, $argument = [scriptblock]::Create($text), $serializer::Deserialize($serializer::Serialize($ArgumentList))
    & (New-Module {}) $block $argument | ForEach-Object { $serializer::Deserialize($serializer::Serialize($_)) }
}
function Write-NoEvents($Cmdlet) {
    $Cmdlet.ThrowTerminatingError([System.Management.Automation.ErrorRecord]::new([exception] 'Es wurden keine Ereignisse gefunden.', 'NoMatchingEventsFound', 'ObjectNotFound', $null))
}
. (Join-Path $PSScriptRoot '../../harness/powershell/mock_events.ps1')
function Get-WinEvent {
    [CmdletBinding()] param($ListLog, $LogName, $FilterXPath, $FilterXml, $MaxEvents, [switch] $Oldest)
    if ($ListLog) { return @{ IsEnabled = $true } }
    if (-not $FilterXPath) {
        $records = if ($env:OFFICE_NEGLECTED -and $NodeHere -eq 'HV1' -and ($FilterXml -or $LogName -eq 'System')) {
            New-MockRecord 1 ([datetime]::UtcNow.AddDays(-9)) 'Microsoft-Windows-FailoverClustering' 1135 'HV2'
            New-MockRecord 2 ([datetime]::UtcNow.AddDays(-1)) 'Microsoft-Windows-FailoverClustering' 1135 'HV3' 0 1 'HV3 was removed.'
        }
        $records = Select-MockRecords $records $FilterXml $MaxEvents $Oldest
        if ($env:OFFICE_TEXTLESS) { Write-NoText $PSCmdlet }
        return $records
    }
    if ($env:OFFICE_MORE -and $NodeHere -eq 'HV1' -and $LogName -like '*Worker*') {
        $values = 'COPY', 'A1B2C3D4-0001-4000-8000-000000000004' | ForEach-Object { New-Answer @{ Value = $_ } }
        return 3216, 3280 | ForEach-Object { New-Answer @{ Id = $_; TimeCreated = [datetime]::Now.AddDays(-2); Properties = $values } }
    }
    if (-not $env:OFFICE_NEGLECTED -or $NodeHere -ne 'HV1' -or $FilterXPath -notmatch 'timediff') { Write-NoEvents $PSCmdlet }
    $logged = if ($LogName -ne 'System') { '21024;WEB01;A1B2C3D4-0001-4000-8000-000000000001', '19050;WEB01' }
    elseif ($FilterXPath -match 'EventID=5120') { '5120;Volume1;STATUS_CLUSTER_CSV_AUTO_PAUSE_ERROR(c0130021)' }
    foreach ($line in $logged) {
        if ($env:OFFICE_TEXTLESS) { Write-NoText $PSCmdlet }
        $id, $values = $line.Split(';')
        New-Answer @{ Id = [int] $id; TimeCreated = [datetime]::Now; Properties = @($values | ForEach-Object { New-Answer @{ Value = $_ } }) }
    }
}

# ----- WMI, which tells of every node and of the VM on HV2

function Get-OldVm {
    $root = '\\HV2\root\virtualization:Msvm_ResourceAllocationSettingData.InstanceID='
    $parts = @(
        (New-Answer @{ InstanceID = 'Microsoft:A\0'; ResourceSubType = 'Microsoft Emulated IDE Controller'; Address = '0' }),
        (New-Answer @{ InstanceID = 'Microsoft:A\0\0'; ResourceSubType = 'Microsoft Synthetic Disk Drive'; Address = '1'; Parent = ($root + '"Microsoft:A\\0"') }),
        (New-Answer @{ InstanceID = 'Microsoft:A\0\0\L'; ResourceSubType = 'Microsoft Virtual Hard Disk'; Connection = @('C:\ClusterStorage\Volume1\old.vhd'); Parent = ($root + '"Microsoft:A\\0\\0"') }),
        (New-Answer @{ InstanceID = 'Microsoft:A\1'; ResourceSubType = 'Microsoft Synthetic SCSI Controller' }),
        (New-Answer @{ InstanceID = 'Microsoft:A\1\0'; ResourceSubType = 'Microsoft Physical Disk Drive'; Address = '2'; Parent = ($root + '"Microsoft:A\\1"')
            HostResource = @('\\HV2\root\virtualization:Msvm_DiskDrive.CreationClassName="Msvm_DiskDrive",DeviceID="Microsoft:B\\7"') })
    )
    $port = New-Answer @{ ElementName = 'Network Adapter'; Address = '00155D000102'; Connection = @('\\HV2\root\virtualization:Msvm_SwitchPort.Name="p",SystemCreationClassName="Msvm_VirtualSwitch",SystemName="s1"') }
    $present = New-Instance @{ SettingType = 3; Notes = 'old'; Parent = 'Msvm_VirtualSystemSettingData.InstanceID="Microsoft:C0000000-0001-4000-8000-000000000009"' } @{
        Msvm_ProcessorSettingData = New-Answer @{ VirtualQuantity = 2; LimitProcessorFeatures = $false }
        Msvm_MemorySettingData = New-Answer @{ VirtualQuantity = 1024; DynamicMemoryEnabled = $false }
        Msvm_ResourceAllocationSettingData = $parts
        Msvm_SyntheticEthernetPortSettingData = $port
    }
    $snapshot = New-Instance @{ SettingType = 5; Notes = 'of a snapshot'; ElementName = 'Before SP1'; InstanceID = 'Microsoft:C0000000-0001-4000-8000-000000000009' }
    New-Instance @{ Name = 'A1B2C3D4-0001-4000-8000-000000000002'; ElementName = 'OLD01'; EnabledState = 2; OnTimeInMilliseconds = 60000 } @{ Msvm_VirtualSystemSettingData = @($snapshot, $present, $snapshot) }
}

# A name, the last digit of its GUID, its file system, and its size and free space in GB. E: is a cluster disk on HV2.
function Get-MockVolumes([string] $Node, [bool] $IsNeglected) {
    $rows = @(('C:\', 1, 'NTFS', 120, $(if ($IsNeglected) { 2 } else { 80 })), ('\\?\Volume{aaaaaaaa-0000-4000-8000-000000000002}\', 2, 'FAT32', 1, 1))
    if ($Node -eq 'HV1') { $rows += ('E:\', 3, 'ReFS', 900, 500), ('C:\Mounts\Fast\', 4, 'ReFS', 400, 300), ('C:\ClusterStorage\Volume1\', 5, 'CSVFS', 1024, 512) }
    if ($Node -eq 'HV2') { $rows += ('E:\', 6, 'NTFS', 10, 9), ('Q:\', 7, 'NTFS', 1, 1) }
    foreach ($row in $rows) {
        New-Answer @{ Name = $row[0]; DeviceID = "\\?\Volume{aaaaaaaa-0000-4000-8000-00000000000$($row[1])}\"; FileSystem = $row[2]; Capacity = [uint64] $row[3] * 1GB; FreeSpace = [uint64] $row[4] * 1GB }
    }
}

. (Join-Path $PSScriptRoot '../../harness/powershell/mock_shares.ps1')
function Get-MockShare([string] $Share) {
    if ($Share -like '\\secret\*') { throw (New-Object System.UnauthorizedAccessException 'Zugriff verweigert') }
    New-Answer @{ TotalSize = [double] 4TB; AvailableSpace = [double] 1TB; FreeSpace = [double] 3TB; FileSystem = 'NTFS' }
}

function Get-WmiObject {
    param([switch] $List, [string] $Class, [string] $Namespace, [string] $ComputerName, [string] $Filter, [string] $Authentication)
    if ($Namespace -eq 'root\virtualization' -and $ComputerName -ne 'HV2') { throw 'Invalid namespace' }
    $isNeglected = [int] ($env:OFFICE_NEGLECTED -and $ComputerName -eq 'HV1')
    switch ($Class) {
        'Win32_OperatingSystem' { New-Answer @{ Version = $(if ($ComputerName -eq 'HV2') { '6.1.7601' } elseif ($env:OFFICE_WINDOWS) { $env:OFFICE_WINDOWS } else { '10.0.17763' }); Caption = 'Microsoft Windows Server'; SystemDrive = 'C:'; OperatingSystemSKU = 8
                LocalDateTime = $(if ($env:OFFICE_NEGLECTED) { [datetime]::UtcNow.AddMinutes(7 * $isNeglected - 300).ToString('yyyyMMddHHmmss') + '.000000-300' }) } }
        'Win32_ComputerSystem' { New-Answer @{ Manufacturer = 'Contoso'; Model = 'R7'; Domain = 'office.example'; TotalPhysicalMemory = 64GB } }
        'Win32_Processor' { New-Answer @{ Name = 'Intel(R) Xeon(R) Gold 6230 CPU @ 2.10GHz'; Manufacturer = 'GenuineIntel'; NumberOfCores = 20; NumberOfLogicalProcessors = 40; SecondLevelAddressTranslationExtensions = $false } }
        'Win32_QuickFixEngineering' { New-Answer @{ HotFixID = 'KB1' } }
        'Win32_PnPEntity' { New-Answer @{ DeviceID = 'PCIP\VEN_144D&DEV_A820\4&1&0&0010'; CompatibleID = @('PCIP\VEN_144D&CC_010802', 'PCIP\CC_0108') } }
        'Win32_VideoController' { New-Answer @{ Name = 'NVIDIA A2'; PNPDeviceID = 'PCI\VEN_10DE&DEV_25B6\4&2&0&0000' } }
        'Win32_DiskDrive' { New-Answer @{ Index = 5; Size = 50GB }; New-Answer @{ Index = 7; Size = 70GB } }
        'MSFT_NetAdapter' {
            New-Answer @{ Name = 'Port 1'; InterfaceDescription = 'Intel X710'; MediaConnectState = 1; MtuSize = 1500 }
            New-Answer @{ Name = 'Port 2'; InterfaceDescription = 'Intel X710 #2'; MediaConnectState = 1 + $isNeglected; MtuSize = 1500 }
        }
        'Win32_Service' { 'ClusSvc', 'vmms', 'MSiSCSI' | ForEach-Object { New-Answer @{ Name = $_; Started = $true; StartMode = $(if ($isNeglected -and $_ -eq 'MSiSCSI') { 'Manual' } else { 'Auto' }) } } }
        'Win32_LogicalDisk' { New-Answer @{ FreeSpace = $(if ($isNeglected) { 2GB } else { 80GB }) } }
        'Win32_Volume' { Get-MockVolumes $ComputerName $isNeglected }
        'MSFT_Volume' {
            New-Answer @{ Path = '\\?\Volume{aaaaaaaa-0000-4000-8000-000000000001}\'; FileSystem = 'NTFS'; FileSystemType = [uint16] 14 }
            New-Answer @{ Path = '\\?\Volume{AAAAAAAA-2222-3333-4444-555555555555}\'; FileSystem = 'CSVFS'; FileSystemType = [uint16] 32769 }
        }
        'Win32_MountPoint' {
            foreach ($folder in 'E:\\', 'C:\\Mounts\\Large') {
                New-Answer @{ Directory = "Win32_Directory.Name=`"$folder`""; Volume = 'Win32_Volume.DeviceID="\\\\?\\Volume{aaaaaaaa-0000-4000-8000-000000000003}\\"' }
            }
        }
        'MSCluster_DiskPartition' { New-Answer @{ Path = 'E:'; VolumeGuid = 'aaaaaaaa-0000-4000-8000-000000000006' }; New-Answer @{ Path = 'Q:' } }
        'Msvm_VirtualSystemManagementServiceSettingData' { New-Answer @{ DefaultVirtualHardDiskPath = 'C:\ProgramData\Hyper-V\Virtual Hard Disks'; DefaultExternalDataRoot = 'C:\ProgramData\Microsoft\Windows\Hyper-V' } }
        'Win32_BIOS' { New-Answer @{ SMBIOSBIOSVersion = '2.19.1' } }
        'MSFT_NetTCPConnection' { New-Answer @{ LocalPort = 6600 } }
        'MSFT_iSCSISession' { New-Answer @{ IsPersistent = -not $isNeglected; NumberOfConnections = 1 } }
        'MPIO_DISK_INFO' {
            if ($ComputerName -eq 'HV2') { throw 'Invalid class' }
            New-Answer @{ DriveInfo = @(New-Answer @{ SerialNumber = '600A0B80'; NumberPaths = 4 - 3 * $isNeglected }) }
        }
        'Win32_NetworkAdapter' { New-Answer @{ DeviceID = 1; Speed = 10000000000; NetConnectionID = 'LAN' } }
        'Win32_NetworkAdapterConfiguration' { New-Answer @{ Index = 1; Description = 'Intel X710'; IPAddress = @('10.0.0.1'); DefaultIPGateway = @('10.0.0.254') } }
        'StdRegProv' {
            $registry = New-Answer @{ IsWaiting = $isNeglected }
            $registry | Add-Member -MemberType ScriptMethod -Name EnumKey -Value { param($hive, $key) New-Answer @{ ReturnValue = $(if ($this.IsWaiting -and $key -like '*\RebootRequired') { 0 } else { 2 }) } }
            $registry | Add-Member -MemberType ScriptMethod -Name GetDWORDValue -Value { param($hive, $key, $name) New-Answer @{ uValue = $null } }
            $registry | Add-Member -MemberType ScriptMethod -Name GetStringValue -Value { param($hive, $key, $name) New-Answer @{ sValue = 'Server Core' } } -PassThru
        }
        'Msvm_VirtualSwitch' { New-Answer @{ Name = 's1'; ElementName = 'LAN' } }
        'Msvm_DiskDrive' { New-Answer @{ DeviceID = 'Microsoft:B\7'; DriveNumber = 7 } }
        'Msvm_KvpExchangeComponent' {
            $item = '<INSTANCE><PROPERTY NAME="Data" TYPE="string"><VALUE>{1}</VALUE></PROPERTY><PROPERTY NAME="Name" TYPE="string"><VALUE>{0}</VALUE></PROPERTY></INSTANCE>'
            $items = ($item -f 'OSName', 'Ubuntu'), ($item -f 'FullyQualifiedDomainName', 'inside.example')
            New-Answer @{ SystemName = 'A1B2C3D4-0001-4000-8000-000000000001'; GuestIntrinsicExchangeItems = $items }
            New-Answer @{ SystemName = 'A1B2C3D4-0001-4000-8000-000000000003'; GuestIntrinsicExchangeItems = $null }
        }
        'Msvm_ComputerSystem' {
            if ($ComputerName -eq 'HV2') { New-Answer @{ Name = 'HV2'; ElementName = 'HV2' }; Get-OldVm }
            else { New-Answer @{ Name = 'A1B2C3D4-0001-4000-8000-000000000001'; LastSuccessfulBackupTime = '20260314093000.000000+060' } }
        }
        'Msvm_ImageManagementService' {
            $info = '<INSTANCE><PROPERTY NAME="Type"><VALUE>2</VALUE></PROPERTY><PROPERTY NAME="MaxInternalSize"><VALUE>42949672960</VALUE></PROPERTY><PROPERTY NAME="FileSize"><VALUE>42949673472</VALUE></PROPERTY></INSTANCE>'
            New-Answer @{ Text = $info } | Add-Member -MemberType ScriptMethod -Name GetVirtualHardDiskInfo -Value { param($path) New-Answer @{ Info = $this.Text } } -PassThru
        }
    }
}
