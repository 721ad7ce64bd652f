# ----- Adding disks

function Get-SlotHolder($VM, [string] $Type, [int] $Number, [int] $Location) {
    $disks = @($VM | Get-VMHardDiskDrive -ControllerType $Type -ControllerNumber $Number -ControllerLocation $Location)
    if ($disks) { return "the disk $($disks[0].Path)" }
    foreach ($dvd in @($VM | Get-VMDvdDrive)) {
        $slot = "$($dvd.ControllerType) $($dvd.ControllerNumber) $($dvd.ControllerLocation)"
        if ($slot -eq "$Type $Number $Location") { return 'a DVD drive' }
    }
}

function Assert-FreeSlot($VM, [string] $Type, [int] $Number, [int] $Location) {
    $holder = Get-SlotHolder $VM $Type $Number $Location
    if ($holder) { throw "$Type $($Number):$Location of $($VM.Name) is used by $holder. Select another location." }
}

function Assert-FreeSlotCount($VM, [int] $Number, [int[]] $Among, [int] $Count) {
    foreach ($location in $Among) {
        if (-not (Get-SlotHolder $VM 'SCSI' $Number $location)) { $Count -= 1 }
        if ($Count -eq 0) { return }
    }
    throw "SCSI controller $Number of $($VM.Name) has too few free locations. Select another controller."
}

function Assert-ScsiController($VM, [int] $Number) {
    if (@($VM | Get-VMScsiController).Count -gt $Number) { return }
    throw "$($VM.Name) has no SCSI controller $Number. Add one while the VM is off."
}

function Invoke-OnDiskFile($VM, [string] $Path, [scriptblock] $Command) {
    # A node can't pass the account on to a file server, so a share is reached directly.
    if ($Path -match '^\\\\[^?]') { return & $Command $Path }
    Invoke-Command -ComputerName $VM.ComputerName -ScriptBlock $Command -ArgumentList $Path
}

function Test-DiskFile($VM, [string] $Path) {
    $exists = Invoke-OnDiskFile $VM $Path { Test-Path -LiteralPath $args[0] }
    if ($null -eq $exists) { throw "Can't determine whether $Path exists." }
    $exists
}

function Assert-NoDiskFile($VM, [string] $Path) {
    if (Test-DiskFile $VM $Path) { throw "The file $Path already exists. Give the new disk another name." }
}

function Test-AmongDrives($Drives, [string] $Path) {
    # A backup may have begun since. The file of its checkpoint for data.vhdx is data_<ID>.avhdx.
    @($Drives | ForEach-Object { $_.Path -replace '_[^_\\]+\.a(vhdx?)$', '.$1' }) -contains $Path
}

function Test-Attached($VM, [string] $Path) {
    Test-AmongDrives @($VM | Get-VMHardDiskDrive) $Path
}

function Undo-NewDisk($VM, [string[]] $Created) {
    # These files are still empty, and would be in the way of the next try.
    foreach ($path in $Created) {
        try {
            # A command that reported an error may have attached its disk all the same.
            $fresh = Get-VM -Id $VM.Id -ComputerName $VM.ComputerName | Confirm-One
            if (Test-Attached $fresh $path) { continue }
            # A VHD Set has a second file, whose name Hyper-V chooses.
            if ($path -like '*.vhds') { continue }
            Invoke-OnDiskFile $VM $path { Remove-Item -LiteralPath $args[0] -ErrorAction Stop }
            Write-Entry "The new, empty file $path was deleted again."
        }
        catch { Write-Entry "Can't delete the new file $($path): $($_.Exception.Message)" }
    }
}
