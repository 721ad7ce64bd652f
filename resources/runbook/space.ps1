# ----- Free space, wherever a step writes. A volume that runs full pauses every VM on it.

function Get-ShareSpace([string] $Share) {
    # A node can't pass the account on to a file server, so this computer asks. AvailableSpace respects a quota.
    $drive = (New-Object -ComObject Scripting.FileSystemObject).GetDrive($Share)
    @{ Root = $Share; Name = $Share; FreeBytes = $drive.AvailableSpace; IsShared = $true; SizeBytes = $drive.TotalSize }
}

function Get-SharedVolumeSpace {
    foreach ($volume in @(Get-ClusterSharedVolume)) {
        foreach ($info in $volume.SharedVolumeInfo) {
            $hasFault = $info.MaintenanceMode -or ('', 'NoFaults', 'NoDirectIO' -notcontains "$($info.FaultState)")
            @{
                Root = $info.FriendlyVolumeName; Name = $info.FriendlyVolumeName; FreeBytes = $info.Partition.FreeSpace
                IsShared = $true; SizeBytes = $info.Partition.Size; IsOffline = $hasFault -or "$($volume.State)" -ne 'Online'
            }
        }
    }
}

function Get-NodeSpace([string] $Node) {
    # A volume can have a letter and several mount points. A dedicated LUN is such a volume on its owner.
    $mountPoints = @(Get-CimInstance -ComputerName $Node -ClassName Win32_MountPoint)
    foreach ($volume in @(Get-CimInstance -ComputerName $Node -ClassName Win32_Volume)) {
        $folders = @($mountPoints | Where-Object { $_.Volume.DeviceID -eq $volume.DeviceID } | ForEach-Object { $_.Directory.Name })
        foreach ($root in $folders + $volume.Name + $volume.DeviceID) {
            @{ Root = $root; Name = "$($volume.Name) on $Node"; FreeBytes = $volume.FreeSpace; IsSystem = $volume.BootVolume }
        }
    }
}

function Get-Space([string] $Node, [string] $Path) {
    # The path needn't exist yet. The longest root wins, because a volume can be mounted in a folder of another one.
    $folder = ($Path -replace '/', '\' -replace '^\\\\\?\\UNC\\', '\\' -replace '^\\\\\?\\(?=.:)') + '\'
    if ($folder -like '*\..\*') { throw "It isn't a plain path." }
    if ($folder -match '^\\\\[^\\?]+\\[^\\]+') { $places, $missing = @(Get-ShareSpace $Matches[0]), 'The share is unknown.' }
    elseif ($folder -like '?:\ClusterStorage\*') { $places, $missing = @(Get-SharedVolumeSpace), "It isn't on a Cluster Shared Volume that is online." }
    else { $places, $missing = @(Get-NodeSpace $Node), "It isn't on a drive of $Node." }
    $holders = @($places | Where-Object { $_.Root -and $folder.StartsWith($_.Root.TrimEnd('\') + '\', 'OrdinalIgnoreCase') })
    if (-not $holders) { throw $missing }
    $place = $holders | Sort-Object -Property { $_.Root.Length } | Select-Object -Last 1
    if ($null -eq $place.FreeBytes) { throw "$($place.Name) doesn't report it." }
    $place
}

function Get-ReserveGigabytes { 10 }

function Assert-Space([string] $On, [string[]] $Path, [long[]] $Bytes, [string] $For, [int] $KeepPercent) {
    # Each path gets its number of bytes. Those on the same volume add up. -KeepPercent of a shared volume stay free.
    $neededBytes = @{}
    for ($row = 0; $row -lt $Bytes.Count; $row++) {
        if ($Bytes[$row] -le 0) { continue }
        $written = "$(@($Path)[$row])"
        try { $place = Get-Space $On $written }
        catch { throw "Can't determine the free space for $For at '$written'. $($_.Exception.Message)" }
        $neededBytes[$place.Name] += $Bytes[$row]
        $reserveGigabytes = if ($place.IsSystem) { Get-ReserveGigabytes } else { 0 }
        $reserveBytes = [long] $reserveGigabytes * 1073741824
        $because = if ($reserveBytes) { ", because $reserveGigabytes GB must stay free on a system drive" }
        if ($KeepPercent -and $place.IsShared) {
            if (-not $place.SizeBytes) { throw "Can't determine the size of $($place.Name), of which $KeepPercent % must stay free." }
            $reserveBytes = [long] ([double] $place.SizeBytes * $KeepPercent / 100)
            $because = ", because $KeepPercent % of a shared volume must stay free"
        }
        $lackingMegabytes = [math]::Ceiling(($neededBytes[$place.Name] + $reserveBytes - [double] $place.FreeBytes) / 1048576)
        if ($lackingMegabytes -le 0) { continue }
        throw "$($place.Name) lacks $lackingMegabytes MB for $For$because. Free some space there first."
    }
}

# ----- How much a step writes. Files and memory have changed since the cluster was read, so they are measured now.

function Get-DiskFile($VM, [string] $Path) {
    $file = Open-DiskFile $VM.ComputerName $Path
    if ($null -eq $file.FileSize) { throw "Can't determine the size of $Path." }
    $file
}

function Get-ChainSize($VM, $Drive) {
    $bytesByPath = @{}
    foreach ($one in $Drive) {
        foreach ($path in @(Get-Chain $VM $one | Where-Object { -not $bytesByPath.ContainsKey($_) })) {
            $bytesByPath[$path] = (Get-DiskFile $VM $path).FileSize
        }
    }
    [long] ($bytesByPath.Values | Measure-Object -Sum).Sum
}

function Get-OwnFilesSize($VM, $Drive) {
    # A disk that moves alone leaves its base image where it is.
    $sizes = Get-OwnFiles $VM $Drive | Select-Object -Unique | ForEach-Object { (Get-DiskFile $VM $_).FileSize }
    [long] ($sizes | Measure-Object -Sum).Sum
}

function Get-DiskFilesSize($VM) {
    # Of the disks with all their parents, and of all checkpoints.
    (Get-ChainSize $VM @(Get-AllDrives $VM)) + (Get-CheckpointMemorySize $VM)
}

function Get-CheckpointMemorySize($VM) {
    # A checkpoint's memory is estimated by its setting.
    $bytes = [long] 0
    foreach ($checkpoint in @(Get-VMSnapshot -VM $VM | Where-Object { "$($_.State)" -ne 'Off' })) { $bytes += $checkpoint.MemoryStartup }
    $bytes
}

function Get-ExpansionSize($VM, [string] $Path, [long] $Bytes) {
    $file = Get-DiskFile $VM $Path
    if ("$($file.VhdType)" -eq 'Fixed') { $Bytes - $file.Size } else { 0 }
}

function Get-MemorySize($VM) {
    # A saved VM reports no memory, so its startup memory is the estimate.
    if ("$($VM.State)" -eq 'Saved') { [long] ($VM | Get-VMMemory).Startup } else { [long] $VM.MemoryAssigned }
}

function Get-MemoryFileSize($VM) {
    # A running VM only reserves that file if it's saved when its host stops.
    if ("$($VM.State)" -eq 'Saved' -or "$($VM.AutomaticStopAction)" -eq 'Save') { Get-MemorySize $VM } else { 0 }
}

function Get-MemoryFileGrowth($VM, [long] $Bytes = ($VM | Get-VMMemory).Startup) {
    if ('ShutDown', 'TurnOff' -contains "$($VM.AutomaticStopAction)") { 0 } else { $Bytes - (Get-MemoryFileSize $VM) }
}

function Get-SizeToSave($VM) {
    if (Get-MemoryFileSize $VM) { 0 } else { [long] $VM.MemoryAssigned }
}

function Assert-SpaceToSave([object[]] $VM) {
    # VMs on different nodes can share a volume, so each node's check includes all shared paths.
    $unreserved = @($VM | Where-Object { $_.MemoryAssigned -and (Get-SizeToSave $_) })
    foreach ($node in @($unreserved | ForEach-Object { $_.ComputerName } | Select-Object -Unique)) {
        $saved = @($unreserved | Where-Object { $_.ComputerName -eq $node -or $_.ConfigurationLocation -match '^(.:\\ClusterStorage\\|\\\\[^?])' })
        $paths = @($saved | ForEach-Object { $_.ConfigurationLocation })
        $sizes = @($saved | ForEach-Object { $_.MemoryAssigned })
        Assert-Space -On $node -Path $paths -Bytes $sizes -For "the memory of $(Join-Few @($saved | ForEach-Object { $_.Name }))"
    }
}

function Get-KeptCheckpoint($VM, $Deleted, [bool] $WithSubtree) {
    $kept = @(Get-VMSnapshot -VM $VM)
    $ids = @("$($Deleted.Id)")
    while ($ids.Count) {
        $kept = @($kept | Where-Object { $ids -notcontains "$($_.Id)" })
        $ids = @($kept | Where-Object { $WithSubtree -and $ids -contains "$($_.ParentSnapshotId)" } | ForEach-Object { "$($_.Id)" })
    }
    $kept
}

function Get-MergeGrowth($VM, [string[]] $Chain, [string[]] $Unchanged) {
    # By folder, the most that a parent grows while its child still exists. Nothing tells which blocks both have.
    $bytesByFolder = @{}
    $carriedBytes = [long] 0
    for ($depth = 1; $depth -lt $Chain.Count; $depth++) {
        if ($Chain[$depth - 1] -notlike '*.avhd*' -or $Unchanged -contains $Chain[$depth]) { break }
        $carriedBytes += [long] (Get-DiskFile $VM $Chain[$depth - 1]).FileSize
        $parent = Get-DiskFile $VM $Chain[$depth]
        $bytes = $carriedBytes
        if ($parent.Size) { $bytes = [math]::Min($bytes, [long] $parent.Size - [long] $parent.FileSize) }
        $parentFolder = $Chain[$depth] -replace '[^\\/]*$'
        $bytesByFolder[$parentFolder] = [math]::Max([long] $bytesByFolder[$parentFolder], $bytes)
    }
    $bytesByFolder
}

function Assert-SpaceToMerge($VM, $Checkpoint, [switch] $Subtree) {
    # Without -Checkpoint, all are deleted. A file takes its child's data unless it's still in use or has another child.
    $drives = @($VM | Get-VMHardDiskDrive)
    if ($Checkpoint) { $drives += @(Get-KeptCheckpoint $VM $Checkpoint $Subtree.IsPresent | ForEach-Object { $_.HardDrives }) }
    $unchanged = @($drives | ForEach-Object { $_.Path })
    $childOf = @{}
    foreach ($drive in @($drives | Where-Object { $_.Path -like '*.avhd*' })) {
        $chain = @(Get-Chain $VM $drive)
        for ($depth = 1; $depth -lt $chain.Count; $depth++) {
            $other = $childOf[$chain[$depth]]
            if ($other -and $other -ne $chain[$depth - 1]) { $unchanged += $chain[$depth] }
            $childOf[$chain[$depth]] = $chain[$depth - 1]
        }
    }
    $paths, $sizes = @(), @()
    foreach ($top in @($unchanged -like '*.avhd*' | Select-Object -Unique)) {
        $growth = Get-MergeGrowth $VM @(Get-Chain $VM @{ Path = $top }) $unchanged
        $paths += @($growth.Keys)
        $sizes += @($growth.Values)
    }
    Assert-Space -On $VM.ComputerName -Path $paths -Bytes $sizes -For "the merge of $($VM.Name)"
}
