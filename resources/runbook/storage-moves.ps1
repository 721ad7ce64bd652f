# ----- Storage migrations

function Get-StorageMove([string] $Node) {
    # Job 307 moves the files of a VM, and job 306 moves the VM with them. From state 7 on, a job has ended.
    Get-CimInstance -ComputerName $Node -Namespace 'root\virtualization\v2' -ClassName Msvm_MigrationJob |
        Where-Object { 306, 307 -contains $_.JobType -and $_.JobState -lt 7 }
}

function Wait-StorageSlot($VM, [string[]] $Node = $VM.ComputerName) {
    # Beyond its limit, Hyper-V fails a move instead of queuing it.
    Wait-Work -Minutes 720 -Outstanding {
        foreach ($name in $Node) {
            $moves = @(Get-StorageMove $name)
            $own = @($moves | Where-Object { $_.VirtualSystemName -eq "$($VM.Id)" })
            if ($own) { "The files of $($VM.Name) are already being moved$(Format-Progress $own)." }
            if ($own -or -not $moves) { continue }
            $limit = (Get-VMHost -ComputerName $name).MaximumStorageMigrations
            if ($moves.Count -ge $limit) { "$name is at its limit of $limit storage migrations$(Format-Progress $moves). Try again when one has ended." }
        }
    }
}

function Assert-CanArrive($VM, [string] $Folder, $Drive = @(Get-AllDrives $VM), [string] $On = $VM.ComputerName) {
    # A move of the whole VM would leave these disks behind, and report success.
    foreach ($one in $Drive) {
        $place = "$($one.ControllerType) $($one.ControllerNumber):$($one.ControllerLocation)"
        if ($null -ne $one.DiskNumber) { throw "$($VM.Name) has a pass-through disk at $place, which Hyper-V can't move." }
        if ($one.SupportPersistentReservations) { throw "$($VM.Name) has a shared disk at $place, which Hyper-V can't move." }
    }
    $fileByTarget = @{}
    foreach ($file in @(Get-OwnFiles $VM $Drive)) {
        $name = $file -replace '.*\\'
        $target = "$Folder\$name"
        if ($fileByTarget[$target] -eq $file) { continue }
        if ($fileByTarget[$target]) { throw "$($VM.Name) has two files named $name. Move one disk at a time." }
        $fileByTarget[$target] = $file
        if ($target -eq $file -and $On -eq $VM.ComputerName) { continue }
        if (Test-FileOn $On $target) { throw "$target already exists. Find out whose file that is, or select another location." }
    }
}

function Test-FileOn([string] $Node, [string] $Path) {
    # A node can't pass the account on to a file server.
    if ($Path -like '\\*') { return Test-Path -LiteralPath $Path }
    Invoke-Command -ComputerName $Node -ScriptBlock { Test-Path -LiteralPath $args[0] } -ArgumentList $Path
}

function Assert-NoBaseImage($VM) {
    # It isn't documented what a move of the whole VM does with an image that other VMs may build on.
    $drives = @(Get-AllDrives $VM)
    $own = @(Get-OwnFiles $VM $drives)
    foreach ($file in @($drives | ForEach-Object { Get-Chain $VM $_ } | Where-Object { $own -notcontains $_ })) {
        throw "$($VM.Name) builds on $file. Move its disks and folders, which leaves that image in place."
    }
}

function Assert-RoleKnowsFiles($VM) {
    # Move-VMStorage refreshes the role after the move, but only warns if it can't. The VM would then fail to start elsewhere.
    $resources = @(Get-VMRole $VM.Name "$($VM.Id)" | Get-ClusterResource)
    # A role has a configuration for each of its VMs.
    $configurations = @($resources | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine Configuration' })
    $configuration = $configurations | Where-Object { (Get-VMId $_) -eq "$($VM.Id)" } | Confirm-One
    $root = "$(($configuration | Get-ClusterParameter -Name VmStoreRootPath).Value)"
    if ($root.TrimEnd('\') -ne "$($VM.ConfigurationLocation)".TrimEnd('\')) {
        throw "The role of $($VM.Name) expects its configuration in '$root', not in $($VM.ConfigurationLocation)."
    }
    # An ID can have the offset of its partition behind a colon.
    $knownIds = @(($configuration | Get-ClusterParameter -Name DependsOnSharedVolumes).Value | ForEach-Object { "$_" -replace ':.*' })
    $paths = @($VM.ConfigurationLocation) + @($VM | Get-VMHardDiskDrive | ForEach-Object { $_.Path })
    foreach ($volume in @(Get-ClusterSharedVolume | Where-Object { $knownIds -notcontains "$($_.Id)" })) {
        foreach ($folder in @($volume.SharedVolumeInfo | ForEach-Object { $_.FriendlyVolumeName })) {
            $isUsed = $paths | Where-Object { "$_\".StartsWith("$folder\", 'OrdinalIgnoreCase') }
            if ($isUsed) { throw "The role of $($VM.Name) doesn't know that it needs $folder." }
        }
    }
}
