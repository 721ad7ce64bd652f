# ----- Release-specific functions: Windows Server 2012 and later

function Get-FreeMemory([string] $Node) {
    (Get-VMHostNumaNode -ComputerName $Node | Measure-Object -Property MemoryAvailable -Sum).Sum
}

function Get-UsedMemory([string] $Node) {
    (Get-VM -ComputerName $Node | Measure-Object -Property MemoryAssigned -Sum).Sum / 1048576
}

function Get-BootTime([string] $Node) {
    (Get-CimInstance -ClassName Win32_OperatingSystem -ComputerName $Node).LastBootUpTime
}

function Start-Migration($Role, [string] $Node) {
    # The cluster queues the migrations that exceed its limit.
    Move-ClusterVirtualMachineRole -InputObject $Role -Node $Node -MigrationType Live -Wait 0
}

function Invoke-Drain([string[]] $Node) {
    foreach ($name in $Node) { Suspend-ClusterNode -Name $name -Drain }
    Wait-For -Minutes 720 -Check {
        foreach ($one in @(Get-ClusterNode | Where-Object { $Node -contains $_.Name -and "$($_.DrainStatus)" -eq 'InProgress' })) {
            throw "$($one.Name) is being drained."
        }
    }
    # The first drain may have sent a VM to a node that wasn't paused yet.
    foreach ($name in $Node) {
        try { Assert-Drained $name }
        catch {
            Resume-ClusterNode -Name $name -Failback NoFailback
            Suspend-ClusterNode -Name $name -Drain -Wait
        }
    }
}

function Get-VMCount([string] $Name) {
    @(Get-RunningNodes | ForEach-Object { Get-VM -ComputerName $_ } | Where-Object { $_.Name -eq $Name }).Count
}

function Get-NodesWithoutPath($Volume) {
    # File system redirection is how ReFS always works, and block redirection how Storage Spaces and Storage Replica do.
    $Volume | Get-ClusterSharedVolumeState | Where-Object { "$($_.StateInfo)" -eq 'BlockRedirected' } |
        Where-Object { "$($_.BlockRedirectedIOReason)" -notmatch '^((StorageSpaceNotAttached|VolumeReplicationEnabled)(, )?)+$' } |
        ForEach-Object { "$($_.Node)" }
}

function Assert-NoLocalVM([string] $Node, [string[]] $Except) {
    # A drain leaves VMs that aren't clustered where they are.
    foreach ($vm in @(Get-VM -ComputerName $Node | Where-Object { -not $_.IsClustered -and "$($_.State)" -notmatch '^Off|Saved' })) {
        if ($Except -contains $vm.Name -or (Test-Ignored $vm.Name)) { continue }
        throw "$($vm.Name) isn't clustered and would go down with $Node. Move it, shut it down, or add -Ignore '$($vm.Name)'."
    }
}

function Get-BaseFile([string] $Path) {
    # Behind a checkpoint, a VM has data_<ID>.avhdx in place of data.vhdx.
    $Path -replace '(_[0-9A-F-]+)?\.a(vhdx?)$', '.$2'
}

function Assert-Files($VM, [string[]] $Path) {
    # A move or an import may have added a folder below the one that the lab shows.
    foreach ($drive in @($VM | Get-VMHardDiskDrive | Where-Object { $_.Path -and $null -eq $_.DiskNumber })) {
        $file = Get-BaseFile $drive.Path
        $same = $Path | Where-Object {
            $file.StartsWith(($_ -replace '[^\\]*$'), 'OrdinalIgnoreCase') -and
            ($file -replace '.*\\') -eq ((Get-BaseFile $_) -replace '.*\\')
        }
        if (-not $same) { throw "$($VM.Name) has the disk $file, which it didn't have in the rehearsal." }
    }
}

function Assert-Unused([string[]] $Path, [string[]] $On = (Get-RunningNodes), $Except) {
    # Windows locks the files of a VM only while it runs.
    $files = @($Path | ForEach-Object { Get-BaseFile $_ })
    foreach ($vm in @($On | ForEach-Object { Get-VM -ComputerName $_ } | Where-Object { $_.Id -ne $Except.Id })) {
        foreach ($drive in @($vm | Get-VMHardDiskDrive | Where-Object { $files -contains (Get-BaseFile $_.Path) })) {
            throw "$($vm.Name) uses $(Get-BaseFile $drive.Path), which this step would delete."
        }
    }
}

function Wait-Pool([switch] $Paused) {
    # With Storage Spaces Direct, the next node may hold the only current copy of some data until repairs have finished.
    if (-not (Get-Cluster).S2DEnabled) { return }
    Wait-For -Minutes $(if ($isPreview) { 0 } else { $RepairMinutes }) -Check {
        $ended = 'Completed', 'Terminated', 'Killed', 'Exception'
        # While a node is paused, jobs wait for it and no virtual disk is healthy.
        if ($Paused) { $ended += 'Suspended' }
        foreach ($job in @(Get-StorageJob -CimSession $Cluster -ErrorAction Stop | Where-Object { $ended -notcontains "$($_.JobState)" })) {
            throw "The storage job $($job.Name) is $($job.JobState)."
        }
        if ($Paused) { return }
        $disks = @(Get-VirtualDisk -CimSession $Cluster -ErrorAction Stop)
        if ($disks.Count -eq 0) { throw "Can't determine the health of the pool: the cluster lists no virtual disks." }
        foreach ($disk in @($disks | Where-Object { "$($_.HealthStatus)" -ne 'Healthy' })) {
            throw "The health of the virtual disk $($disk.FriendlyName) is '$($disk.HealthStatus)'."
        }
    }
}

function Get-PoolDisk([string] $Name) {
    Get-VirtualDisk -CimSession $Cluster -ErrorAction Stop | Where-Object { $_.FriendlyName -eq $Name }
}

function Get-Resiliency([string] $Name) {
    # A virtual disk with tiers leaves its resiliency to them.
    $disk = Get-PoolDisk $Name | Confirm-One
    $parts = @($disk | Get-StorageTier -CimSession $Cluster -ErrorAction Stop)
    if ($parts.Count -eq 0) { $parts = @($disk) }
    foreach ($part in $parts) {
        if ("$($part.ResiliencySettingName)" -ne 'Parity') { "$($part.ResiliencySettingName) with $($part.NumberOfDataCopies) copies" }
        elseif ($part.NumberOfDataCopies -gt 1) { 'Nested parity' }
        else { "Parity for $($part.PhysicalDiskRedundancy) failures" }
    }
}

function Get-NodeDrive([string] $Node, [switch] $Others) {
    # Retired drives no longer hold data, and disks outside the pool never did.
    $pool = Get-StoragePool -CimSession $Cluster -ErrorAction Stop | Where-Object { $_.IsClustered -and -not $_.IsPrimordial }
    $unit = Get-StorageFaultDomain -CimSession $Cluster -Type StorageScaleUnit -ErrorAction Stop | Where-Object { $_.FriendlyName -eq $Node }
    if (-not $pool -or -not $unit) { throw "Can't determine the drives of $Node in the pool." }
    $own = @($unit | Get-StorageFaultDomain -CimSession $Cluster -Type PhysicalDisk -ErrorAction Stop | ForEach-Object { $_.UniqueId })
    $pool | Get-PhysicalDisk -CimSession $Cluster -ErrorAction Stop |
        Where-Object { "$($_.Usage)" -ne 'Retired' -and ($own -contains $_.UniqueId) -ne [bool] $Others }
}

function Get-StorageMaintenance([string] $Node) {
    # On, Off, or Partly while the mode is starting or stopping.
    $states = @(Get-NodeDrive $Node | ForEach-Object { "$($_.OperationalStatus)" })
    if ($states.Count -eq 0) { throw "Can't determine the drives of $Node in the pool." }
    if (@($states -match 'Maintenance').Count -eq 0) { 'Off' }
    elseif (@($states -notmatch 'In Maintenance').Count -eq 0) { 'On' }
    else { 'Partly' }
}

function Assert-OtherDrives([string] $Node) {
    # While a node is paused, the health of the virtual disks doesn't show whether something else is missing too.
    foreach ($drive in @(Get-NodeDrive $Node -Others | Where-Object { "$($_.HealthStatus)" -ne 'Healthy' })) {
        throw "The pool can't do without $($Node): the drive $($drive.SerialNumber) of another node is '$($drive.OperationalStatus)'."
    }
}
