# Mocks for a healthy cluster whose load is known: PLANT, three nodes of 2019 with 16 logical processors and 128 GB
# each, with Storage Spaces Direct. They replace some of those for OFFICE. $env:PLANT_FAULTS lists what fails, separated
# by semicolons, each as "<node or *>/<class, series, events, remoting or history>", with "!" at its end if it hangs.
# The file $env:PLANT_HANGS is written when that begins.

. (Join-Path $PSScriptRoot 'cluster_mocks.ps1')
$OfficeWmi = ${function:Get-WmiObject}

function Test-Fault([string] $Node, [string] $What) {
    $faults = "$env:PLANT_FAULTS".Split(';')
    if ($faults -contains "$Node/$What!") {
        [System.IO.File]::WriteAllText($env:PLANT_HANGS, $Node)
        [System.Threading.Thread]::Sleep(600000)
    }
    $faults -contains "$Node/$What" -or $faults -contains "*/$What"
}

# Instance is the name in the counters. Cpu is in percent of the VM's own processors.
$PlantVms = @(
    @{ Number = 1; Node = 'HV1'; Name = 'Kessel'; Cpus = 4; Cpu = 50; Gb = 16; Pressure = 75; Files = 'kessel.vhdx', 'kessel data.vhdx' }
    @{ Number = 2; Node = 'HV1'; Name = "Pr$([char] 0xFC)fstand (alt) #2: a/b"; Instance = "pr$([char] 0xFC)fstand [alt] _2: a_b"; Cpus = 2; Cpu = 12.5; Gb = 8; Pressure = 50; Files = @('stand (alt).vhdx') }
    @{ Number = 3; Node = 'HV2'; Name = 'Zwilling'; Cpus = 2; Cpu = 80; Gb = 4; Pressure = 50; Files = @('zwilling\a.vhdx') }
    @{ Number = 4; Node = 'HV2'; Name = 'Zwilling'; Suffix = '#1'; Cpus = 2; Cpu = 20; Gb = 4; Pressure = 90; Files = @('zwilling-a.vhdx') }
    @{ Number = 5; Node = 'HV3'; Name = 'Keys'; Cpus = 8; Cpu = 25; Gb = 32; Files = @('\\filer\vms\keys.vhdx') }
    @{ Number = 6; Node = 'HV3'; Name = 'Keys'; IsOff = $true; Cpus = 1; Gb = 2; Files = @('keys copy.vhdx') }
)
foreach ($vm in $PlantVms) {
    $vm.Id = "b7e1c0de-0001-4000-8000-00000000000$($vm.Number)"
    $vm.Role = "Rolle $($vm.Number)"
    $vm.Paths = @($vm.Files | ForEach-Object { if ($_ -like '\\*') { $_ } else { "C:\ClusterStorage\Lager\$_" } })
    if (-not $vm.Instance) { $vm.Instance = $vm.Name }
}
$PlantCpu = @{ HV1 = 15; HV2 = 14; HV3 = 13.5 }
$PlantReserveGb = 12
$PlantVolume = '\\?\Volume{aaaaaaaa-2222-3333-4444-555555555555}\'
$PlantNow = [datetime]::new(2026, 3, 14, 0, 0, 0, [DateTimeKind]::Utc)

# ----- The cluster

function Get-Cluster($Name) {
    $level = if ($env:PLANT_LEVEL) { [int] $env:PLANT_LEVEL } else { 10 }
    New-Answer @{ Name = 'PLANT'; Domain = 'werk.example'; ClusterFunctionalLevel = $level; S2DEnabled = [int] (-not $env:PLANT_SAN) }
}
function Get-ClusterNode($Name, $Cluster) {
    'HV1', 'HV2', 'HV3' | Where-Object { -not $Name -or $_ -eq $Name } | ForEach-Object { New-Answer @{ Name = $_; State = 'Up'; NodeWeight = 1; DynamicWeight = 1 } }
}
function Get-ClusterOwnerNode {
    param([Parameter(ValueFromPipeline = $true)] $InputObject)
    process { New-Answer @{ ClusterObject = $InputObject; OwnerNodes = @() } }
}
function Get-ClusterResource($Cluster) {
    foreach ($vm in $PlantVms) { New-Answer @{ Name = $vm.Role; ResourceType = 'Virtual Machine'; OwnerGroup = $vm.Role; OwnerNode = $vm.Node; Guid = $vm.Id } }
}
function Get-ClusterGroup($Cluster) {
    foreach ($vm in $PlantVms) { New-Answer @{ Name = $vm.Role; State = $(if ($vm.IsOff) { 'Offline' } else { 'Online' }); OwnerNode = $vm.Node; Priority = 2000 } }
}
function Get-ClusterSharedVolume($Cluster) {
    $partition = New-Answer @{ Name = $PlantVolume; FileSystem = 'CSVFS'; Size = 2TB; FreeSpace = 1TB; UsedSpace = 1TB }
    New-Answer @{ Name = 'Cluster Disk 2'; State = 'Online'; OwnerNode = 'HV2'; SharedVolumeInfo = @(New-Answer @{ FriendlyVolumeName = 'C:\ClusterStorage\Lager'; Partition = $partition }) }
}
function Get-ClusterGroupSet($CimSession) {}
function Get-ClusterNetworkInterface($Cluster) {
    foreach ($number in 1..3) { New-Answer @{ Name = "HV$number - LAN"; Adapter = 'Intel X710'; Address = "10.0.0.$number"; State = 'Up'; Node = "HV$number"; Network = 'LAN' } }
}
function Get-PhysicalDisk($CimSession) {
    foreach ($node in 1..3) {
        foreach ($slot in 1..4) {
            New-Answer @{ UniqueId = "HV$node/$slot"; SlotNumber = $slot; Size = 4TB; OperationalStatus = 'OK'; HealthStatus = 'Healthy'; MediaType = 'SSD'; BusType = 'SAS'; Usage = 'Auto-Select' }
        }
    }
}
function Get-StoragePool($CimSession) { New-Answer @{ FriendlyName = 'S2D on PLANT'; IsClustered = $true; Size = 48TB; HealthStatus = 'Healthy' } }
function Get-VirtualDisk($CimSession) {
    New-Answer @{ FriendlyName = 'Archive'; Size = 2TB; FootprintOnPool = 6TB; HealthStatus = 'Healthy'; ResiliencySettingName = 'Mirror'; NumberOfDataCopies = 3; PhysicalDiskRedundancy = 2 }
}
function Get-StorageTier($CimSession) {}
function Get-StorageJob($CimSession) {}
function Get-Volume { New-Answer @{ UniqueId = $PlantVolume }; New-Answer @{ UniqueId = '\\?\Volume{cccccccc-2222-3333-4444-555555555555}\' } }

# ----- Hyper-V

function Get-VM($ComputerName = $NodeHere) {
    foreach ($vm in @($PlantVms | Where-Object { $_.Node -eq $ComputerName })) {
        New-Answer @{
            Name = $vm.Name; Id = [guid] $vm.Id; State = $(if ($vm.IsOff) { 'Off' } else { 'Running' }); Generation = 2; Version = [version] '9.0'
            ProcessorCount = $vm.Cpus; CPUUsage = 0; MemoryStartup = $vm.Gb * 1GB; MemoryAssigned = $(if ($vm.IsOff) { 0 } else { $vm.Gb * 1GB })
            DynamicMemoryEnabled = $false; IsClustered = $true; Paths = $vm.Paths
        }
    }
}
function Get-VMMemory($VM) {}
function Get-VMProcessor($VM) {}
function Get-VMSnapshot($VM) {}
function Get-VMNetworkAdapter($VM) {
    foreach ($one in $VM) { New-Part $one @{ Name = 'Netzwerkkarte'; SwitchName = 'LAN'; MacAddress = "00155D00010$("$($one.Id)"[-1])"; IsLegacy = $false } }
}
function Get-VHD($Path) { foreach ($one in $Path) { New-Answer @{ Path = $one; VhdFormat = 'VHDX'; VhdType = 'Dynamic'; Size = 60GB; FileSize = 10GB } } }
function Get-VMHardDiskDrive($VM) {
    foreach ($one in $VM) {
        $place = 0
        foreach ($path in $one.Paths) { New-Part $one @{ ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = $place++; Path = $path; DiskNumber = $null } }
    }
}
function Get-VMHost($ComputerName) { New-Answer @{ LogicalProcessorCount = 16; MemoryCapacity = 128GB; MaximumVirtualMachineMigrations = 2; VirtualMachineMigrationPerformanceOption = 'Compression' } }
function Get-VMHostAssignableDevice($ComputerName) {}
function Get-VMPartitionableGpu($ComputerName) {}
function Get-VMAssignableDevice($VM) {}

# ----- Counters. Totals grow with the time, so their rates are the same however long a sample takes.

function Get-PlantCounters([string] $Node, [string] $Set) {
    $seconds = [decimal] ([datetime]::UtcNow.Ticks % 864000000000000) / 10000000
    # Three clocks that differ, so that only the right one gives the right rate.
    $clocks = @{ Timestamp_PerfTime = [uint64] ($seconds * 2500000); Frequency_PerfTime = [uint64] 2500000; Timestamp_Sys100NS = [uint64] ($seconds * 3) }
    function New-Busy([string] $Name, [decimal] $Percent) {
        New-Answer ($clocks + @{ Name = $Name; PercentTotalRunTime = [uint64] ($seconds * 100000 * $Percent); PercentTotalRunTime_Base = [uint64] ($seconds * 10000000) })
    }
    $running = @($PlantVms | Where-Object { $_.Node -eq $Node -and -not $_.IsOff })
    switch ($Set) {
        'HyperVHypervisorLogicalProcessor' {
            foreach ($number in 0..15) { New-Busy "Hv LP $number" ($PlantCpu[$Node] + 10 - 20 * ($number % 2)) }
            New-Busy '_Total' (16 * $PlantCpu[$Node])
        }
        'HyperVDynamicMemoryBalancer' {
            New-Answer @{ Name = 'System Balancer'; AvailableMemory = [uint32] (1024 * (128 - $PlantReserveGb - ($running.Gb | Measure-Object -Sum).Sum)) }
        }
        'HyperVHypervisorVirtualProcessor' {
            foreach ($vm in $running) { foreach ($number in 1..$vm.Cpus) { New-Busy "$($vm.Instance):Hv VP $($number - 1)$($vm.Suffix)" ($vm.Cpu + 5 - 10 * ($number % 2)) } }
            New-Busy '_Total' 99
        }
        'HyperVDynamicMemoryVM' {
            foreach ($vm in @($running | Where-Object { $_.Pressure })) { New-Answer @{ Name = "$($vm.Instance)$($vm.Suffix)"; PhysicalMemory = [uint32] (1024 * $vm.Gb); CurrentPressure = [uint32] $vm.Pressure } }
        }
        'HyperVVirtualStorageDevice' {
            foreach ($path in $running.Paths) {
                $name = ($path -replace '^\\\\', '\\?\UNC\').Replace('\', '-').Replace('(', '[').Replace(')', ']')
                New-Answer ($clocks + @{
                    Name = $name; ReadOperationsPerSec = [uint64] ($seconds * 3000); WriteOperationsPerSec = [uint64] ($seconds * 1000)
                    ReadBytesPersec = [uint64] ($seconds * 24000000); WriteBytesPersec = [uint64] ($seconds * 8000000)
                })
            }
        }
        'HyperVVirtualNetworkAdapter' {
            foreach ($vm in $running) {
                $name = "$($vm.Instance)_Netzwerkkarte_$($vm.Id.ToUpper())--0A0B0C0D-0001-4000-8000-000000000001"
                New-Answer ($clocks + @{ Name = $name; BytesReceivedPersec = [uint64] ($seconds * 750000 * $vm.Number); BytesSentPersec = [uint64] ($seconds * 250000 * $vm.Number) })
            }
            New-Answer ($clocks + @{ Name = 'LAN__DEVICE_{0A0B0C0D-0001-4000-8000-000000000002}'; BytesReceivedPersec = [uint64] ($seconds * 9e7); BytesSentPersec = [uint64] 0 })
        }
    }
}

function Get-WmiObject {
    param([switch] $List, [string] $Class, [string] $Namespace, [string] $ComputerName, [string] $Filter, [string] $Authentication)
    switch -Wildcard ($Class) {
        'Win32_PerfRawData_*' {
            $set = $Class.Split('_')[-1]
            if (Test-Fault $ComputerName $set) { throw "Ung$([char] 0xFC)ltige Klasse" }
            Get-PlantCounters $ComputerName $set
        }
        'Win32_OperatingSystem' { New-Answer @{ Version = '10.0.17763'; Caption = 'Microsoft Windows Server 2019'; LocalDateTime = '20260314010000.000000+060' } }
        'Win32_ComputerSystem' { New-Answer @{ Domain = 'werk.example'; TotalPhysicalMemory = 128GB } }
        'Win32_Processor' { New-Answer @{ Name = 'Intel(R) Xeon(R) Silver 4208 CPU @ 2.10GHz'; Manufacturer = 'GenuineIntel'; NumberOfCores = 8; NumberOfLogicalProcessors = 16 } }
        'Win32_NetworkAdapterConfiguration' { New-Answer @{ Index = 1; Description = 'Intel X710'; IPAddress = @("10.0.0.$($ComputerName[-1])") } }
        default { & $OfficeWmi -Class $Class -Namespace $Namespace -ComputerName 'HV1' }
    }
}

# ----- The event log: Kessel has gone from HV2 to HV1 and back six times, each in 20.5 seconds. HV3 has no such events.

# Twenty days ago, Cluster-Aware Updating patched HV1. HV2 only got Defender's updates, and was restarted a day later.
function Get-PlantNight($Cmdlet, $LogName, $FilterXPath) {
    if ($LogName -like '*Operational' -and (Test-Fault $NodeHere 'roles')) { throw 'Zugriff verweigert' }
    $logged = @(
        'HV1;Kernel-General;12;31', 'HV1;Kernel-General;13;26', 'HV1;WindowsUpdateClient;43;5;Kumulatives Update (KB5900412)',
        'HV1;FailoverClustering;1641;0;Kessel;HV1;HV2', 'HV2;Kernel-General;12;1450', 'HV2;Kernel-General;13;1445',
        'HV2;WindowsUpdateClient;19;1440;Security Intelligence-Update - KB2267602 (Version 1.4)',
        'HV2;WindowsUpdateClient;43;1441;Antischadsoftwareplattform - KB4052623', 'HV1;Servicing;4;24;KB5900412',
        'HV3;ClusterAwareUpdating-Management;1009;34;HV1', 'HV3;ClusterAwareUpdating-Management;1011;33;HV1',
        'HV3;ClusterAwareUpdating-Management;1010;25;HV1', 'HV3;ClusterAwareUpdating-Management;1008;3;HV1;Geheim'
    )
    $found = foreach ($line in $logged) {
        $node, $provider, $id, $minute, $values = $line.Split(';')
        if (($provider -eq 'Servicing') -ne ($LogName -eq 'Setup')) { continue }
        if ($node -eq $NodeHere -and $FilterXPath -match "'Microsoft-Windows-$provider'.*EventID=$id\b") {
            $time = $PlantNow.AddDays(-20).AddMinutes([int] $minute).ToLocalTime()
            New-Answer @{ Id = [int] $id; TimeCreated = $time; MachineName = "$node.werk.example"; Properties = @($values | ForEach-Object { New-Answer @{ Value = $_ } }) }
        }
    }
    if ($found) { $found } else { Write-NoEvents $Cmdlet }
}

function Get-WinEvent {
    [CmdletBinding()] param($LogName, $FilterXPath, $MaxEvents, [switch] $Oldest)
    if ($Oldest) { return New-Answer @{ TimeCreated = $PlantNow.AddDays(-50).ToLocalTime(); MachineName = "$NodeHere.werk.example" } }
    if (-not $FilterXPath) { Write-NoEvents $PSCmdlet }
    if ($LogName -notlike '*VMMS*') { return Get-PlantNight $PSCmdlet $LogName $FilterXPath }
    if (Test-Fault $NodeHere 'events') { throw 'Das Protokoll ist besch' + [char] 0xE4 + 'digt.' }
    if ($NodeHere -eq 'HV3') { Write-NoEvents $PSCmdlet }
    $vm, $other, $hour = $PlantVms[0], 'HV1', 9
    if ($NodeHere -eq 'HV1') { $other, $hour = 'HV2', 8 }
    function New-Event([int] $Id, [datetime] $Time, $Values) {
        if ($FilterXPath -match "EventID=$Id\b") {
            New-Answer @{ Id = $Id; TimeCreated = $Time.ToLocalTime(); MachineName = "$NodeHere.werk.example"; Properties = @($Values | ForEach-Object { New-Answer @{ Value = $_ } }) }
        }
    }
    foreach ($daysAgo in 1..6) {
        $start = $PlantNow.AddDays(-$daysAgo).AddHours($hour)
        New-Event 20415 $start.AddSeconds(20.5) @($vm.Name, $vm.Id.ToUpper(), '0,5')
        New-Event 20413 $start @($vm.Name, $vm.Id.ToUpper(), $other)
        New-Event 18500 $start @($vm.Name)
    }
}

# ----- The performance history. Days count back from $PlantNow. To be quick, a week has two values an hour.

function Get-PlantValue([string] $Series, $Vm, [datetime] $Time) {
    $daysAgo = [math]::Ceiling(($PlantNow - $Time).TotalDays)
    # Busy from 8 to 16 UTC, and half as busy otherwise. The two values of an hour are 20 % below and above their average.
    $share = $(if ($Time.Hour -ge 8 -and $Time.Hour -lt 16) { 1 } else { 0.5 }) * $(if ($Time.Minute) { 1.2 } else { 0.8 })
    switch ($Series) {
        'VM.Cpu.Usage' { $share * $Vm.Cpu * $Vm.Cpus / 16 }
        'VM.Memory.Assigned' { $Vm.Gb * 1GB }
        'VM.Memory.Pressure' { [double] $Vm.Pressure / $(if ($env:PLANT_RATIOS) { 100 } else { 1 }) }
        'VHD.IOPS.Total' { $share * 4000 * $Vm.Paths.Count }
        'VHD.Throughput.Total' { $share * 32000000 * $Vm.Paths.Count }
        'VMNetworkAdapter.Bandwidth.Total' { $share * 8000000 * $Vm.Number }
        'ClusterNode.Cpu.Usage' { $share * $PlantCpu[$NodeHere] }
        'ClusterNode.Memory.Usage.Guest' { 24GB }
        'ClusterNode.Storage.Degraded' { 0 }
        'Volume.Throughput.Write' { $share * 8000000 }
        'Volume.Size.Total' { 2TB }
        'Volume.Size.Available' { 1TB + $daysAgo * 100MB }
        'PhysicalDisk.Capacity.Size.Total' { 48TB }
        'PhysicalDisk.Capacity.Size.Used' { 6TB }
    }
}

function Get-ClusterPerformanceHistory($VM, $ClusterNode, $Volume, $VMSeriesName, $ClusterNodeSeriesName, $VolumeSeriesName, $ClusterSeriesName, $TimeFrame) {
    $series = "$VMSeriesName$ClusterNodeSeriesName$VolumeSeriesName$ClusterSeriesName"
    if ($env:PLANT_SAN -or $env:PLANT_LEVEL -eq 9) { throw 'This cluster has no history.' }
    if (Test-Fault $NodeHere 'history') { throw 'Der Leistungsverlauf wurde beendet.' }
    if (Test-Fault $NodeHere $series) { throw "Die Reihe $series fehlt." }
    if (Test-Fault $NodeHere 'records') { return }
    $objects = if ($VM) { $VM | ForEach-Object { "VM=$($_.Id.ToString().ToUpper())" } } elseif ($ClusterNode) { "ClusterNode=$($ClusterNode.Name)" }
    elseif ($Volume) { $Volume | ForEach-Object { "Volume=$($_.UniqueId)" } } else { 'Cluster=PLANT' }
    $minutes, $count = if ($TimeFrame -eq 'LastYear') { 1440, 60 } else { 30, 336 }
    foreach ($object in $objects) {
        $one = $PlantVms | Where-Object { $object -eq "VM=$($_.Id)" }
        if ($one.IsOff) { continue }
        # A week repeats its day.
        $values = @{}
        # In any order.
        foreach ($step in 1..$count) {
            $time = $PlantNow.AddMinutes(-$minutes * $step)
            # Kessel was off for two hours of its first night.
            if ($one.Number -eq 1 -and $step -le 332 -and $step -gt 328) { continue }
            $key = if ($minutes -eq 30) { $step % 48 } else { $step }
            if (-not $values.ContainsKey($key)) { $values[$key] = [double] (Get-PlantValue $series $one $time) }
            [pscustomobject] @{ MetricId = "$series,$object"; Time = $time.ToLocalTime(); Value = $values[$key] }
        }
    }
}
