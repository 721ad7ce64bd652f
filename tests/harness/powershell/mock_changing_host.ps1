# The host of mock_host.ps1, with CIM and with the commands that change it. These rewrite its inventory, which
# also has `files` and `planned` VMs here. Each change is noted as "Change command target".
# The command in $env:HOST_FAILS fails, and that in $env:HOST_IGNORES does nothing.
# $env:HOST_CONDITION may also list ways in which Hyper-V differs from the lab: keeps-disc, rounds-disks,
# keeps-automatic-checkpoint, reverts-to-off, resets-memory and leaves-configuration. With no-automatic-checkpoints, it lacks them as 2016 does.

. "$PSScriptRoot/mock_host.ps1"

function Edit-Host([string] $Command, [string] $Target, [scriptblock] $Change) {
    [IO.File]::AppendAllText($env:HOST_CALLS, "Change $Command $Target`n")
    if ("$env:HOST_FAILS".Split(' ') -contains $Command) {
        throw [Management.Automation.ErrorRecord]::new([exception] "$Command was refused for $Target.", "OperationFailed,$Command", 'NotSpecified', $null)
    }
    if ($env:HOST_IGNORES -eq $Command) { return }
    $state = Read-HostInventory
    $null = & $Change
    [IO.File]::WriteAllText("$env:HOST_INVENTORY.new", (ConvertTo-Json $state -Depth 12))
    [IO.File]::Replace("$env:HOST_INVENTORY.new", $env:HOST_INVENTORY, [NullString]::Value)
}

if (-not $global:SleptMs) { $global:SleptMs = 0 }
function Get-HostNowMs { if ($env:HOST_NOW_MS) { [long] $env:HOST_NOW_MS } else { [DateTimeOffset]::UtcNow.ToUnixTimeMilliseconds() + $global:SleptMs } }
function Get-UptimeMs($VM) { if ($VM.StartedMs -and $VM.State -in 'Running', 'Paused') { (Get-HostNowMs) - $VM.StartedMs } }
function Copy-Value($Value) { ConvertTo-Json $Value -Depth 12 | ConvertFrom-Json }

# A part of a VM, such as a drive or a checkpoint, finds it by its VMId.
function Find-VM($State, $Given) { @($State.vms) + @($State.planned) | Where-Object { @($Given.Id) + @($Given.VMId) -contains $_.Id } }
function Get-Fresh($Given) { Find-VM (Read-HostInventory) $Given }
function Edit-VM([string] $Command, $Given, [scriptblock] $ChangeOfVM) {
    Edit-Host $Command (Get-Fresh $Given).Name {
        $one = Find-VM $state $Given
        & $ChangeOfVM
        # The state also serves as an inventory.
        $kinds = @(Get-BootEntries $one | ForEach-Object { $_.Device.PSObject.TypeNames[0] -replace 'VMNetworkAdapter', 'Network' })
        if ($one.Generation -eq 2) { Set-Value $one @{ BootOrder = $kinds } }
    }
}
function Set-Value($Object, [hashtable] $Values) { $Object | Add-Member $Values -Force }

# ----- Files

function Get-HostFiles {
    $state = Read-HostInventory
    @($state.files) + @($state.vms.HardDrives) + @($state.vms.Checkpoints.HardDrives) | Where-Object { $_.Path }
}
function Test-Below([string] $Path, [string] $Folder) { "$Path\".StartsWith("$Folder\", 'OrdinalIgnoreCase') }
function New-DiskFile([string] $Path, [long] $Size) {
    [pscustomobject] @{ Path = $Path; Size = $Size; FileSize = 4MB; VhdFormat = 'VHDX'; VhdType = 'Dynamic'; ParentPath = '' }
}
function Test-HostPath([string] $Path) { $Path -match '^[D-E]:\\' -or $Path -like 'C:\VMs*' }

function Test-Path([string] $Path, [string] $LiteralPath) {
    if (-not (Test-HostPath "$Path$LiteralPath")) { return Microsoft.PowerShell.Management\Test-Path @PSBoundParameters }
    [bool] (Get-HostFiles | Where-Object { Test-Below $_.Path "$Path$LiteralPath" })
}

function Get-ChildItem([string] $LiteralPath, [switch] $Recurse, [switch] $Force) {
    foreach ($file in @(Get-HostFiles | Where-Object { $_.Path -ne $LiteralPath -and (Test-Below $_.Path $LiteralPath) })) {
        [pscustomobject] @{ FullName = $file.Path; Length = $file.FileSize; Attributes = $file.Attributes }
    }
}

function New-Item([string] $ItemType, [string] $Path) {
    if (Test-Path -LiteralPath $Path) { throw 'It already exists.' }
    Edit-Host New-Item $Path { $state.files += @{ Path = $Path } }
}

function Copy-Item([string] $LiteralPath, [string] $Destination) {
    if (-not (Test-HostPath $Destination)) { return Microsoft.PowerShell.Management\Copy-Item @PSBoundParameters }
    $size = (Get-Item -LiteralPath $LiteralPath).Length
    Edit-Host Copy-Item $Destination { $state.files += @{ Path = $Destination; FileSize = $size } }
}

function Remove-Item([string] $LiteralPath, [switch] $Recurse, [switch] $Force) {
    if ($LiteralPath -like '*.progress') { return [IO.File]::Delete($LiteralPath) }
    Edit-Host Remove-Item $LiteralPath { $state.files = @($state.files | Where-Object { -not (Test-Below $_.Path $LiteralPath) }) }
}

# ----- CIM

function New-CimSession([string] $ComputerName, $OperationTimeoutSec, [switch] $SkipTestConnection) { @{ Name = $ComputerName } }
function New-PSSessionOption { }

function Get-CimInstance([string] $ClassName, [string] $Namespace, [string] $ComputerName, $CimSession, $Query, $Filter, $OperationTimeoutSec) {
    if ($CimSession) { $ComputerName = $CimSession.Name }
    if ($Query -match ' FROM (\w+)') { $ClassName = $Matches[1] }
    Connect-Host $(if ($ComputerName) { 'WinRM' } else { 'RPC' }) $ComputerName $ClassName
    $state = Read-HostInventory
    $rows = @(Get-HostInstances $Namespace $ClassName)
    if ($ClassName -like 'Msvm_*' -and (Test-Condition no-rights)) { return }
    switch ($ClassName) {
        Msvm_SummaryInformation {
            foreach ($vm in $state.vms) {
                $enabled = @{ Running = 2; Off = 3; Saved = 6; Paused = 9 }[$vm.State]
                $usage = @{ MemoryUsage = [long] ($vm.MemoryAssigned / 1MB); UpTime = Get-UptimeMs $vm }
                [pscustomobject] ($usage + @{ Name = $vm.Id; ElementName = $vm.Name; EnabledState = $enabled })
            }
        }
        Msvm_PlannedComputerSystem { $state.planned | ForEach-Object { [pscustomobject] @{ Name = $_.Id; ElementName = $_.Name } } }
        Win32_OperatingSystem {
            $rows | Add-Member @{ LocalDateTime = Get-Date; FreePhysicalMemory = @($state.samples)[0].AvailableMemory / 1KB } -PassThru -Force
        }
        default { $rows }
    }
}

function Invoke-CimMethod($InputObject, [ValidateSet('DestroySystem')] [string] $MethodName, [hashtable] $Arguments) {
    $planned = $Arguments.AffectedSystem
    Edit-Host $MethodName $planned.ElementName { $state.planned = @($state.planned | Where-Object { $_.Id -ne $planned.Name }) }
}

# ----- Hyper-V

# For five seconds, the module misses the new base that Checkpoint-VM or Restore-VMSnapshot has given a VM.
if (-not $global:CachedBases) { $global:CachedBases = @{} }
function Get-CachedBase($VM) {
    $cached = $global:CachedBases["$($VM.Id)"]
    if ($cached -and (Get-HostNowMs) -lt $cached.untilMs) { $cached.base } else { $VM.ParentSnapshotId }
}
function Save-CachedBase($VM) { $global:CachedBases["$($VM.Id)"] = @{ base = Get-CachedBase $VM; untilMs = (Get-HostNowMs) + 5000 } }

function Get-VM($Id, [string] $ComputerName) {
    Connect-HyperV $ComputerName Get-VM
    if (Test-Condition no-vm-list) { throw (New-HostError Unspecified) }
    foreach ($vm in @((Read-HostInventory).vms | Where-Object { -not $Id -or $_.Id -eq $Id })) {
        Set-Value $vm @{ ParentSnapshotId = Get-CachedBase $vm }
        $vm.Checkpoints | Where-Object { $_ -and $_.Id -eq $vm.ParentSnapshotId } | ForEach-Object { Set-Value $vm @{ ParentSnapshotName = $_.Name } }
        if ($vm.StartedMs) { Set-Value $vm @{ Uptime = [timespan] (10000 * [long] (Get-UptimeMs $vm)) } }
        $vm
    }
}
function Get-VHD([string[]] $Path, [string] $ComputerName, [string] $ErrorAction) {
    Connect-HyperV $ComputerName Get-VHD
    Select-DiskFile @(Get-HostFiles) $Path $ErrorAction
}
filter Get-VMMemory($VM) {
    $one = Get-Fresh ($_, $VM)
    $sizes = @{ Startup = $one.MemoryStartup; Minimum = $one.MemoryMinimum; Maximum = $one.MemoryMaximum }
    $one.Memory | Add-Member ($sizes + @{ DynamicMemoryEnabled = $one.DynamicMemoryEnabled }) -PassThru -Force
}
filter Get-VMSnapshot($VM, $ParentOf) {
    $one = Get-Fresh ($_, $VM, $ParentOf)
    if ($ParentOf -and -not $one.ParentSnapshotId) { throw (New-HostError ObjectNotFound ObjectNotFound) }
    $one.Checkpoints | Where-Object { $_ -and (-not $ParentOf -or $_.Id -eq $one.ParentSnapshotId) } | Add-Member VMId $one.Id -PassThru -Force
}
filter Get-VMDvdDrive($VM) {
    $one = Get-Fresh ($_, $VM)
    $one.DvdDrives | Where-Object { $_ } | Add-Member VMId $one.Id -PassThru -Force
}
filter Get-VMProcessor($VM) { (Get-Fresh ($_, $VM)).Processor }
function Get-VMHostNumaNode($ComputerName) { [pscustomobject] @{ MemoryAvailable = @((Read-HostInventory).samples)[0].AvailableMemory / 1MB } }
filter Get-VMScsiController($VM) { [pscustomobject] @{ ControllerNumber = 0 } }
filter Get-VMNetworkAdapter($VM) {
    $one = Get-Fresh ($_, $VM)
    foreach ($adapter in $one.NetworkAdapters) {
        $vlan = @{ OperationMode = $(if ($adapter.VlanId) { 'Access' } else { 'Untagged' }); AccessVlanId = $adapter.VlanId }
        $adapter | Add-Member @{ VMId = $one.Id; VlanSetting = [pscustomobject] $vlan } -PassThru -Force
    }
}
filter Get-VMIntegrationService($VM) { (Get-Fresh ($_, $VM)).IntegrationServices }
filter Get-VMHardDiskDrive($VM, $ControllerType, $ControllerNumber, $ControllerLocation) {
    (Get-Fresh ($_, $VM)).HardDrives | Where-Object { $null -eq $ControllerLocation -or $_.ControllerLocation -eq $ControllerLocation }
}

# Lets a VM continue in new differencing files on top of a checkpoint.
function Set-Base($VM, $Checkpoint) {
    $drives = foreach ($parent in $Checkpoint.HardDrives) {
        $path = $parent.Path -replace '(_[0-9a-f-]{36})?\.a?vhdx$', "_$(New-Guid).avhdx"
        Copy-Value $parent | Add-Member @{ Path = $path; ParentPath = $parent.Path; VhdType = 'Differencing'; FileSize = 4MB } -PassThru -Force
    }
    Set-Value $VM @{ HardDrives = @($drives); ParentSnapshotId = $Checkpoint.Id }
}
function Add-Checkpoint($VM, [string] $Name, [bool] $IsAutomatic) {
    $taken = [pscustomobject] @{
        Name = $Name; Id = "$(New-Guid)"; ParentSnapshotId = $VM.ParentSnapshotId; IsAutomaticCheckpoint = $IsAutomatic
        State = $(if ($VM.State -eq 'Off') { 'Off' } else { 'Saved' })
        SnapshotType = 'Standard'; ProcessorCount = $VM.ProcessorCount; HardDrives = @($VM.HardDrives)
    }
    Set-Value $VM @{ Checkpoints = @(@($VM.Checkpoints) + $taken | Where-Object { $_ }) }
    Set-Base $VM $taken
}
# Deletes a checkpoint, and merges the files of its one child into its own. Several children keep them as they are.
function Merge-Checkpoint($VM, [string] $Id) {
    $gone = $VM.Checkpoints | Where-Object { $_.Id -eq $Id }
    $VM.Checkpoints = @($VM.Checkpoints | Where-Object { $_.Id -ne $Id })
    $users = @($VM) + @($VM.Checkpoints)
    $children = @($users | Where-Object { $_.ParentSnapshotId -eq $Id })
    if ($children.Count -gt 1) { $state.files += $gone.HardDrives }
    foreach ($child in $children) {
        $child.ParentSnapshotId = $gone.ParentSnapshotId
        if ($children.Count -gt 1) { continue }
        foreach ($drive in $child.HardDrives) {
            foreach ($parent in @($gone.HardDrives | Where-Object { $_.Path -eq $drive.ParentPath })) {
                $users.HardDrives | Where-Object { $_.ParentPath -eq $drive.Path } | ForEach-Object { $_.ParentPath = $parent.Path }
                Set-Value $drive @{ Path = $parent.Path; ParentPath = $parent.ParentPath; VhdType = $parent.VhdType }
            }
        }
    }
}
filter Checkpoint-VM($VM, $SnapshotName) {
    Edit-VM Checkpoint-VM ($_, $VM) {
        Save-CachedBase $one
        Add-Checkpoint $one $SnapshotName $false
    }
}
filter Remove-VMSnapshot($VMSnapshot) {
    $checkpoint = if ($VMSnapshot) { $VMSnapshot } else { $_ }
    Edit-VM Remove-VMSnapshot $checkpoint { Merge-Checkpoint $one $checkpoint.Id }
}
filter Restore-VMSnapshot([switch] $Confirm) {
    $checkpoint = $_
    Edit-VM Restore-VMSnapshot $checkpoint {
        Save-CachedBase $one
        Set-Base $one $checkpoint
        $hasMemory = $checkpoint.State -ne 'Off' -and -not (Test-Condition reverts-to-off)
        Set-Value $one @{ State = $(if ($hasMemory) { 'Saved' } else { 'Off' }); MemoryAssigned = 0 }
    }
}

filter Start-VM($VM) {
    Edit-VM Start-VM ($_, $VM) {
        if ($one.State -eq 'Off' -and $one.AutomaticCheckpointsEnabled -and -not $one.ParentSnapshotId) { Add-Checkpoint $one Automatisch $true }
        Set-Value $one @{ State = 'Running'; MemoryAssigned = $one.MemoryStartup; StartedMs = Get-HostNowMs }
    }
}
filter Stop-VM($VM, [switch] $TurnOff, [switch] $Force) {
    Edit-VM Stop-VM ($_, $VM) {
        $base = $one.Checkpoints | Where-Object { $_.IsAutomaticCheckpoint -and $_.Id -eq (Get-CachedBase $one) }
        if ($base -and -not (Test-Condition keeps-automatic-checkpoint)) { Merge-Checkpoint $one $base.Id }
        Set-Value $one @{ State = 'Off'; MemoryAssigned = 0 }
    }
}
filter Save-VM { Edit-VM Save-VM $_ { Set-Value $one @{ State = 'Saved'; MemoryAssigned = 0 } } }
filter Suspend-VM { Edit-VM Suspend-VM $_ { $one.State = 'Paused' } }
filter Resume-VM { Edit-VM Resume-VM $_ { $one.State = 'Running' } }
filter Restart-VM([switch] $Force) { Edit-VM Restart-VM $_ { Set-Value $one @{ StartedMs = Get-HostNowMs } } }
filter Rename-VM($NewName) { Edit-VM Rename-VM $_ { $one.Name = $NewName } }
filter Disconnect-VMNetworkAdapter { Edit-VM Disconnect-VMNetworkAdapter $_ { $one.NetworkAdapters[0].SwitchName = '' } }
filter Connect-VMNetworkAdapter($SwitchName) { Edit-VM Connect-VMNetworkAdapter $_ { $one.NetworkAdapters[0].SwitchName = $SwitchName } }
filter Set-VMNetworkAdapterVlan([switch] $Access, [switch] $Untagged, [int] $VlanId) {
    Edit-VM Set-VMNetworkAdapterVlan $_ { $one.NetworkAdapters[0].VlanId = $VlanId }
}
filter Add-VMNetworkAdapter($Name) {
    Edit-VM Add-VMNetworkAdapter $_ {
        $added = Copy-Value $one.NetworkAdapters[0]
        Set-Value $added @{ Id = "Microsoft:$($one.Id)\$(New-Guid)"; Name = $Name; SwitchName = ''; VlanId = 0 }
        $one.NetworkAdapters += $added
    }
}
filter Remove-VMNetworkAdapter {
    $id = $_.Id
    Edit-VM Remove-VMNetworkAdapter $_ { $one.NetworkAdapters = @($one.NetworkAdapters | Where-Object { $_.Id -ne $id }) }
}
filter Move-VMStorage($DestinationStoragePath) {
    Edit-VM Move-VMStorage $_ {
        $folder = "$DestinationStoragePath\Virtual Hard Disks"
        $drives = @(@($one.HardDrives) + @($one.Checkpoints.HardDrives) | Where-Object { $_ })
        $own = @($drives.Path) + @($drives.ParentPath)
        foreach ($file in @($drives) + @($state.files | Where-Object { $own -contains $_.Path })) {
            $file.Path = $folder + ($file.Path -replace '.*\\', '\')
            if ($file.ParentPath) { $file.ParentPath = $folder + ($file.ParentPath -replace '.*\\', '\') }
        }
        if (Test-Condition leaves-configuration) { return }
        $path = $DestinationStoragePath
        Set-Value $one @{ ConfigurationLocation = $path; SnapshotFileLocation = $path; SmartPagingFilePath = $path }
    }
}
function Get-BootEntries($One) {
    # Hyper-V gives each new device an entry at the end. BootIds has the order that was set.
    $entries = @(
        foreach ($drive in $One.HardDrives) { @{ BootType = 'Drive'; Device = [pscustomobject] @{ PSTypeName = 'HardDiskDrive'; Id = $drive.Id } } }
        foreach ($adapter in $One.NetworkAdapters) { @{ BootType = 'Network'; Device = [pscustomobject] @{ PSTypeName = 'VMNetworkAdapter'; Id = $adapter.Id } } }
        foreach ($drive in $One.DvdDrives) { @{ BootType = 'Drive'; Device = [pscustomobject] @{ PSTypeName = 'DvdDrive'; Id = $drive.Id } } }
    )
    foreach ($id in $One.BootIds) { $entries.Where({ $_.Device.Id -eq $id }) }
    $entries.Where({ $One.BootIds -notcontains $_.Device.Id })
}
filter Set-VMFirmware($BootOrder) {
    $ids = @($BootOrder | ForEach-Object { if ($_.BootType) { $_.Device.Id } else { $_.Id } })
    Edit-VM Set-VMFirmware $_ { Set-Value $one @{ BootIds = $ids } }
}
filter Get-VMFirmware($VM) { @{ BootOrder = @(Get-BootEntries (Get-Fresh ($_, $VM))) } }
filter Get-VMBios($VM) { @{ StartupOrder = 'CD', 'IDE', 'LegacyNetworkAdapter', 'Floppy' } }
filter Enable-VMIntegrationService {
    $id = $_.Id
    Edit-VM Enable-VMIntegrationService $_ { $one.IntegrationServices | Where-Object { $_.Id -eq $id } | ForEach-Object { $_.Enabled = $true } }
}
function New-VHD($Path, [long] $SizeBytes, $ComputerName, [switch] $Dynamic) {
    Connect-HyperV $ComputerName New-VHD
    Edit-Host New-VHD $Path { $state.files += New-DiskFile $Path $SizeBytes }
}
filter Add-VMHardDiskDrive($Path, $ControllerType, $ControllerNumber, $ControllerLocation) {
    $slot = @{ ControllerType = $ControllerType; ControllerNumber = $ControllerNumber; ControllerLocation = $ControllerLocation }
    Edit-VM Add-VMHardDiskDrive $_ { $one.HardDrives += Get-VHD $Path (Get-OwnEntry).ComputerName | Add-Member $slot -PassThru }
}
filter Remove-VMHardDiskDrive {
    $path = $_.Path
    $owner = Get-VM | Where-Object { $_.HardDrives.Path -contains $path }
    Edit-VM Remove-VMHardDiskDrive $owner { $one.HardDrives = @($one.HardDrives | Where-Object { $_.Path -ne $path }) }
}
function Get-VMSecurity($VM) { @{ TpmEnabled = [bool] $VM.TpmEnabled } }
function Resize-VHD($Path, [long] $SizeBytes, $ComputerName) {
    if (Test-Condition rounds-disks) { $SizeBytes += 32MB }
    Edit-Host Resize-VHD $Path {
        @($state.files) + @($state.vms.HardDrives) | Where-Object { $_.Path -eq $Path } | ForEach-Object { $_.Size = $SizeBytes }
    }
}
filter Set-VMDvdDrive($VMName, $VMDvdDrive, $ComputerName, $ControllerNumber, $ControllerLocation, $Path) {
    $given = if ($VMName) { Get-VM | Where-Object { $_.Name -like $VMName } } else { $_, $VMDvdDrive }
    Edit-VM Set-VMDvdDrive $given { if ($Path -or -not (Test-Condition keeps-disc)) { $one.DvdDrives[0].Path = $Path } }
}
filter Add-VMDvdDrive($Path) {
    Edit-VM Add-VMDvdDrive $_ {
        $one.DvdDrives = @(@{ Id = "$(New-Guid)"; Path = $Path; ControllerType = 'SCSI'; ControllerNumber = 0; ControllerLocation = @($one.HardDrives).Count })
    }
}
filter Set-VMProcessor($Count, $RelativeWeight, $Reserve, $Maximum, $CompatibilityForMigrationEnabled) {
    $values = @{ Count = $Count; RelativeWeight = $RelativeWeight; Reserve = $Reserve; Maximum = $Maximum }
    Edit-VM Set-VMProcessor $_ {
        foreach ($name in @($values.Keys | Where-Object { $null -ne $values[$_] })) { Set-Value $one.Processor @{ $name = $values[$name] } }
        if ($Count) { $one.ProcessorCount = $Count }
        if (Test-Condition resets-memory) { $one.MemoryStartup = 256MB }
    }
}
filter Set-VMMemory($DynamicMemoryEnabled, $StartupBytes, $MinimumBytes, $MaximumBytes, $Buffer, $Priority) {
    $sizes = @{ DynamicMemoryEnabled = $DynamicMemoryEnabled; MemoryStartup = $StartupBytes; MemoryMinimum = $MinimumBytes; MemoryMaximum = $MaximumBytes }
    Edit-VM Set-VMMemory $_ {
        foreach ($name in @($sizes.Keys | Where-Object { $null -ne $sizes[$_] })) { $one.$name = 1 * $sizes[$name] }
        $one.DynamicMemoryEnabled = [bool] $one.DynamicMemoryEnabled
    }
}
filter Set-VM($VM, [switch] $StaticMemory, $ProcessorCount, $AutomaticStartAction, $AutomaticStartDelay, $AutomaticStopAction, $CheckpointType, $AutomaticCheckpointsEnabled,
    $AutomaticCriticalErrorAction, $AutomaticCriticalErrorActionTimeout, $Notes) {
    Edit-VM Set-VM ($_, $VM) {
        if ($null -ne $Notes) { Set-Value $one @{ Notes = $Notes } }
        if ($AutomaticCriticalErrorAction) {
            Set-Value $one @{ AutomaticCriticalErrorAction = $AutomaticCriticalErrorAction; AutomaticCriticalErrorActionTimeout = $AutomaticCriticalErrorActionTimeout }
        }
        if ($null -ne $AutomaticCheckpointsEnabled) { $one.AutomaticCheckpointsEnabled = $AutomaticCheckpointsEnabled }
        if ($null -ne $AutomaticStartDelay) { Set-Value $one @{ AutomaticStartDelay = $AutomaticStartDelay } }
        if ($CheckpointType) { Set-Value $one @{ CheckpointType = $CheckpointType } }
        if ($AutomaticStartAction) { Set-Value $one @{ AutomaticStartAction = $AutomaticStartAction } }
        if ($AutomaticStopAction) { Set-Value $one @{ AutomaticStopAction = $AutomaticStopAction } }
        if ($StaticMemory) { Set-Value $one @{ DynamicMemoryEnabled = $false } }
        if ($ProcessorCount) {
            Set-Value $one @{ ProcessorCount = $ProcessorCount }
            Set-Value $one.Processor @{ Count = $ProcessorCount }
        }
    }
}
filter Remove-VM($VM, [switch] $Force) {
    if (-not $VM) { $VM = $_ }
    if ((Get-Fresh $VM).State -eq 'Running') { throw 'It is running.' }
    Edit-VM Remove-VM $VM {
        $state.vms = @($state.vms | Where-Object { $_.Id -ne $VM.Id })
        $state.planned = @($state.planned | Where-Object { $_.Id -ne $VM.Id })
    }
}

function Set-Home($VM, [string] $Folder) {
    Set-Value $VM @{ Id = "$(New-Guid)"; ConfigurationLocation = $Folder; SnapshotFileLocation = $Folder; SmartPagingFilePath = $Folder }
}

function New-VM($Name, $Path, $Generation, [long] $MemoryStartupBytes, $NewVHDPath, [long] $NewVHDSizeBytes, $VHDPath, $ComputerName) {
    if ($VHDPath) { $NewVHDPath, $NewVHDSizeBytes = $VHDPath, (Get-VHD $VHDPath $ComputerName).Size }
    # Its other settings are those of the host's VM that is off.
    $new = @((Read-HostInventory).vms | Where-Object { $_.State -eq 'Off' })[0]
    Set-Home $new "$Path\$Name"
    Set-Value $new @{ Name = $Name; Generation = $Generation; MemoryStartup = $MemoryStartupBytes; Heartbeat = $null }
    Set-Value $new @{ DvdDrives = @(); AutomaticCheckpointsEnabled = (Get-OwnEntry).OperatingSystem.InstallationType -eq 'Client' }
    $services = '9F8233AC-BE49-4C79-8EE3-E7E1985B2077',
        '2497F4DE-E9FA-4204-80E4-4B75C46419C0', '2A34B1C2-FD73-4043-8A5B-DD2159BC743F',
        '84EAAE65-2F2E-45F5-9BB5-0E857DC8EB47', '5CED1297-4598-4915-A5FC-AD21BB4D02A4'
    Set-Value $new @{ IntegrationServices = @($services | ForEach-Object { @{ Id = "Microsoft:$($new.Id)\$_"; VMId = $new.Id; Enabled = $true } }) }
    if (Test-Condition no-automatic-checkpoints) { $new.PSObject.Properties.Remove('AutomaticCheckpointsEnabled') }
    Set-Value $new.NetworkAdapters[0] @{ Id = "Microsoft:$($new.Id)\$(New-Guid)"; SwitchName = ''; Connected = $false; MacAddress = '000000000000' }
    Set-Value $new.HardDrives[0] @{ Id = "$(New-Guid)"; Path = $NewVHDPath; Size = $NewVHDSizeBytes; FileSize = 4MB }
    Edit-Host New-VM $Name { $state.vms += $new; if (-not $VHDPath) { $state.files += New-DiskFile $NewVHDPath $NewVHDSizeBytes } }
    $new
}

filter Export-VM($VM, $Path, $CaptureLiveState) {
    $one = Get-Fresh ($_, $VM)
    if ($one.State -ne 'Saved' -and $CaptureLiveState -eq 'CaptureCrashConsistentState') { Set-Value $one @{ State = 'Off'; MemoryAssigned = 0 } }
    Edit-Host Export-VM $one.Name { $state.files += @{ Path = "$Path\$($one.Name)\Virtual Machines\$($one.Id).vmcx"; FileSize = 1; VM = $one } }
}

function Compare-VM($Path, [switch] $Copy, [switch] $GenerateNewId, $VirtualMachinePath, $SnapshotFilePath, $SmartPagingFilePath, $VhdDestinationPath, $ComputerName) {
    Connect-HyperV $ComputerName Compare-VM
    $planned = (Get-HostFiles | Where-Object { $_.Path -eq $Path }).VM
    Set-Home $planned $VirtualMachinePath
    if ($planned.State -ne 'Off') { Set-Value $planned @{ State = 'Saved'; MemoryAssigned = 0 } }
    foreach ($drive in @($planned.HardDrives) + @($planned.Checkpoints.HardDrives) | Where-Object { $_ }) {
        $drive.Path = $VhdDestinationPath + ($drive.Path -replace '.*\\', '\')
        if ($drive.ParentPath) { $drive.ParentPath = $VhdDestinationPath + ($drive.ParentPath -replace '.*\\', '\') }
    }
    Edit-Host Compare-VM $planned.Name { $state.planned += $planned }
    @{ VM = $planned }
}

# The module takes a planned VM for off, and changes nothing.
filter Remove-VMSavedState { Edit-VM Remove-VMSavedState $_ { if ($state.vms.Id -contains $one.Id) { $one.State = 'Off' } } }

function Import-VM($CompatibilityReport) {
    Edit-VM Import-VM $CompatibilityReport.VM {
        $state.planned = @($state.planned | Where-Object { $_.Id -ne $one.Id })
        $state.vms += $one
        $state.files += $one.HardDrives
    }
    Get-Fresh $CompatibilityReport.VM
}
