# ----- Storage Spaces Direct

function Wait-Pool([switch] $Paused, [string[]] $Offline) {
    # The next node may hold the only current copy of some data until repairs have finished.
    if (-not (Get-Cluster).S2DEnabled) { return }
    Wait-For -Minutes $RepairMinutes -Check {
        # While a node is paused, jobs wait for it and no virtual disk is healthy.
        $unhealthy = @(if (-not $Paused) { Get-UnhealthyDisk $Offline })
        if ($unhealthy) { Wait-For { Assert-PoolRecovers $Offline } 3 }
        foreach ($job in @(Get-OpenJob | Where-Object { -not $Paused -or "$($_.JobState)" -ne 'Suspended' })) {
            throw "The storage job $($job.Name) is $($job.JobState)."
        }
        foreach ($disk in $unhealthy) {
            throw (@("The health of the virtual disk $($disk.FriendlyName) is '$($disk.HealthStatus)'.") + @(Test-Drives) -join ' ')
        }
    }
}

function Wait-PoolToDrain([string[]] $Node, [string[]] $Offline) {
    # A node that a failed drain has paused is resumed first, by Undo-Drain.
    if (-not (Get-Cluster).S2DEnabled -or (Get-PausedNode $Node)) { return }
    Wait-Pool -Offline $Offline
    Assert-Drives
}

function Assert-Drives {
    foreach ($finding in @(Test-Drives)) { throw $finding }
}

function Assert-PoolRecovers([string[]] $Offline) {
    # No repair ends these two states.
    foreach ($disk in @(Get-UnhealthyDisk $Offline | Where-Object { "$($_.HealthStatus)" -eq 'Unknown' })) { throw (Get-DiskFinding $disk) }
    foreach ($drive in @(Get-PoolDrive | Where-Object { "$($_.OperationalStatus)" -match 'Maintenance' })) { throw (Get-DriveFinding $drive) }
}

function Get-OpenJob {
    Get-StorageJob -CimSession $Cluster -ErrorAction Stop |
        Where-Object { 'Completed', 'Terminated', 'Killed', 'Exception' -notcontains "$($_.JobState)" }
}

function Get-UnhealthyDisk([string[]] $Offline) {
    # A virtual disk that is offline has the health Unknown. Only that can be accepted.
    $disks = @(Get-VirtualDisk -CimSession $Cluster -ErrorAction Stop)
    if ($disks.Count -eq 0) { throw "Can't determine the health of the pool: the cluster lists no virtual disks." }
    $disks | Where-Object { "$($_.HealthStatus)" -ne 'Healthy' } |
        Where-Object { "$($_.HealthStatus)" -ne 'Unknown' -or -not (Test-AcceptedVolume $_.FriendlyName $Offline) }
}

function Get-DiskFinding($Disk) {
    $text = "The health of the virtual disk $($Disk.FriendlyName) is '$($Disk.HealthStatus)'"
    if ("$($Disk.HealthStatus)" -ne 'Unknown') { return "$text." }
    "$text, as when it's offline. Bring it online$(Get-OrIgnore $Disk.FriendlyName)."
}

function Get-PoolDrive {
    # Retired drives no longer hold data, and disks outside the pool never did.
    $pool = Get-StoragePool -CimSession $Cluster -ErrorAction Stop | Where-Object { $_.IsClustered -and -not $_.IsPrimordial }
    if (-not $pool) { throw "Can't determine the drives: the cluster lists no pool." }
    $drives = @($pool | Get-PhysicalDisk -CimSession $Cluster -ErrorAction Stop)
    if ($drives.Count -eq 0) { throw "Can't determine the drives: the pool lists none." }
    $drives | Where-Object { "$($_.Usage)" -ne 'Retired' }
}

function Get-NodeDrive([string] $Node, [switch] $Others) {
    $unit = Get-ScaleUnit $Node
    if (-not $unit) { throw "Can't determine the drives of $Node in the pool: it has no fault domain." }
    $own = @($unit | Get-StorageFaultDomain -CimSession $Cluster -Type PhysicalDisk -ErrorAction Stop | ForEach-Object { $_.UniqueId })
    Get-PoolDrive | Where-Object { ($own -contains $_.UniqueId) -ne [bool] $Others }
}

function Test-Working($Drive) {
    # With a mere warning, such as Abnormal Latency, it still has its data.
    "$($Drive.HealthStatus)" -eq 'Warning' -and "$($Drive.OperationalStatus)" -notmatch 'Maintenance|Lost|Remov'
}

function Select-BadDrive {
    foreach ($drive in @($input | Where-Object { "$($_.HealthStatus)" -ne 'Healthy' })) {
        $serial = "$($drive.SerialNumber)".Trim()
        if (-not ((Test-Working $drive) -and (Test-Accepted "weak-drive|$serial" $serial))) { $drive }
    }
}

function Get-DriveFinding($Drive) {
    $text = "The drive $($Drive.SerialNumber) is '$($Drive.OperationalStatus)'."
    if (Test-Working $Drive) { "$text Replace it$(Get-OrIgnore $Drive.SerialNumber)." }
    elseif ("$($Drive.OperationalStatus)" -match 'Maintenance') { "$text Resume its node, or use Disable-StorageMaintenanceMode." }
    else { $text }
}

function Test-Drives {
    Get-PoolDrive | Select-BadDrive | ForEach-Object { Get-DriveFinding $_ }
}

function Assert-OtherDrives([string] $Node) {
    # While a node is paused, the health of the virtual disks doesn't show whether something else is missing too.
    foreach ($drive in @(Get-NodeDrive $Node -Others | Select-BadDrive)) {
        throw "The pool can't do without $($Node): the drive $($drive.SerialNumber) of another node is '$($drive.OperationalStatus)'."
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

# ----- Storage maintenance mode
# From Windows Server 2022 on, the drain begins it and only the resume ends it. On 2016 the script does both. For 2019
# the sources disagree, so these functions go by the drives, not by the release.

function Get-StorageMaintenance([string] $Node) {
    # On, Off, or Partly while the mode is starting or stopping.
    $states = @(Get-NodeDrive $Node | ForEach-Object { "$($_.OperationalStatus)" })
    if ($states.Count -eq 0) { throw "Can't determine the drives of $Node in the pool." }
    if (@($states -match 'Maintenance').Count -eq 0) { 'Off' }
    elseif (@($states -notmatch 'In Maintenance').Count -eq 0) { 'On' }
    else { 'Partly' }
}

function Get-ScaleUnit([string] $Node) {
    Get-StorageFaultDomain -CimSession $Cluster -Type StorageScaleUnit -ErrorAction Stop | Where-Object { $_.FriendlyName -eq $Node }
}

function Start-StorageMaintenance([string] $Node) {
    $null = Test-Soon { (Get-StorageMaintenance $Node) -ne 'Partly' } "The drives of $Node are entering maintenance mode."
    if ((Get-StorageMaintenance $Node) -eq 'On') { return Write-Entry "The drives of $Node are already in maintenance mode." }
    Assert-OtherDrives $Node
    $ownMaintenance[$Node] = $true
    Save-Progress
    Get-ScaleUnit $Node | Enable-StorageMaintenanceMode -CimSession $Cluster
}

function Stop-StorageMaintenance([string] $Node, [switch] $IfOwn) {
    # -IfOwn, before a resume: only if this script began the mode. Clear-StorageMaintenance deals with what is left.
    if ($IfOwn -and -not $ownMaintenance[$Node]) { return }
    try { if ((Get-StorageMaintenance $Node) -ne 'Off') { Get-ScaleUnit $Node | Disable-StorageMaintenanceMode -CimSession $Cluster } }
    catch { Write-Entry "Maintenance mode didn't end for $($Node): $($_.Exception.Message)" }
    $ownMaintenance.Remove($Node)
}

function Clear-StorageMaintenance([string] $Node) {
    # Single drives can stay in the mode after their node is back.
    if (Test-Soon { (Get-StorageMaintenance $Node) -eq 'Off' } "Drives of $Node are still in maintenance mode.") { return }
    foreach ($drive in @(Get-NodeDrive $Node | Where-Object { "$($_.OperationalStatus)" -match 'Maintenance' })) {
        Write-Entry "Ending maintenance mode for the drive $($drive.SerialNumber)."
        $drive | Disable-StorageMaintenanceMode -CimSession $Cluster
    }
}

# ----- Preflight of the pool

function Test-Pool([string[]] $Offline) {
    Get-UnhealthyDisk $Offline | ForEach-Object { Get-DiskFinding $_ }
    Test-Drives
    foreach ($job in @(Get-OpenJob)) { Write-Advice "The storage job $($job.Name) is $($job.JobState). A drain waits for it." }
}

function Test-FaultDomains([string[]] $Node) {
    foreach ($name in $Node) {
        try { $null = Get-StorageMaintenance $name } catch { $_.Exception.Message }
    }
}

function Test-HealthFaults {
    try { $faults = @(Get-HealthFault -CimSession $Cluster -WarningAction SilentlyContinue) }
    catch { return Write-Advice "Can't read the faults of the Health Service: $($_.Exception.Message)" }
    foreach ($fault in @($faults | Where-Object { $_ })) { "$($fault.Reason) $($fault.FaultingObjectDescription)".Trim() }
}
