# ----- Disk files, and who needs them

$knownChains = @{}  # by node and path, the files that a disk was found to build on

function Get-Chain($VM, $Drive) {
    # The file of a drive, and then each file that it builds on. Checkpoints may be in any folder and have any name.
    $path = if ($null -eq $Drive.DiskNumber) { "$($Drive.Path)" }
    for ($depth = 0; $path -and $depth -lt 1000; $depth++) {
        $path
        try { $path = "$((Get-VHD -Path $path -ComputerName $VM.ComputerName | Confirm-One).ParentPath)" }
        catch { throw "Can't determine the files of $($VM.Name): $($_.Exception.Message)" }
    }
}

function Test-SameFile([string] $File, [string[]] $Path) {
    # Windows takes several spellings for one file, such as \\NODE\C$\ClusterStorage for C:\ClusterStorage.
    $plainPaths = foreach ($spelling in @($File) + $Path) {
        $plain = $spelling -replace '/', '\' -replace '^\\\\\?\\'
        $plain = $plain -replace '(?<=.)\\(\.?\\)+', '\'
        $plain = $plain -replace '^\\\\[^\\]+\\([a-z])\$(?=\\ClusterStorage\\)', '$1:'
        while ($plain -match '^(.*?)\\[^\\]+\\\.\.(\\.*)$') { $plain = $Matches[1] + $Matches[2] }
        $plain
    }
    $File, $Path = $plainPaths
    # A move or an import may have added this folder below the one that the lab shows.
    $Path -contains $File -or $Path -contains ($File -replace '\\Virtual Hard Disks(?=\\[^\\]*$)')
}

function Assert-Files($VM, [string[]] $Path, $Drive = @($VM | Get-VMHardDiskDrive)) {
    # What is left once checkpoints are merged.
    foreach ($one in $Drive) {
        $file = @(Get-Chain $VM $one) -notlike '*.avhd*' | Select-Object -First 1
        if (-not $one.Path -or $null -ne $one.DiskNumber) { continue }
        if (-not (Test-SameFile $file $Path)) { throw "$($VM.Name) has the disk $(if ($file) { $file } else { $one.Path }), which it didn't have there in the rehearsal." }
    }
}

function Assert-NoCheckpoint($VM) {
    if (Get-VMSnapshot -VM $VM) { throw "$($VM.Name) has checkpoints that need the file. Delete them first." }
}

function Get-AllDrives($VM) {
    @($VM | Get-VMHardDiskDrive) + @(Get-VMSnapshot -VM $VM | ForEach-Object { $_.HardDrives }) | Where-Object { $_ }
}

function Assert-OwnFiles($VM, [string] $Verb, $Drive = @(Get-AllDrives $VM), [string[]] $Kept) {
    # The files are those that the VM really has. They end with the first that isn't a checkpoint's.
    $files = @()
    foreach ($ownDrive in @($Drive | Where-Object { $Kept -notcontains $_.Path })) {
        foreach ($file in @(Get-Chain $VM $ownDrive)) {
            $files += $file
            if ($file -notlike '*.avhd*') { break }
        }
    }
    Assert-Unshared $VM $files $Verb
}

function Assert-OwnCheckpoints($VM) {
    $merged = @(Get-AllDrives $VM | Where-Object { $_.Path -like '*.avhd*' })
    Assert-OwnFiles $VM 'merge' -Drive $merged
}

function Assert-OwnState($VM) {
    $discarded = @($VM | Get-VMHardDiskDrive | ForEach-Object { $_.Path }) -like '*.avhd*'
    Assert-Unshared $VM $discarded 'discard'
}

function Assert-Unshared($VM, [string[]] $Path, [string] $Verb) {
    # On another node, a local path means another file.
    $local = @($Path -like '?:*' -notlike '?:\ClusterStorage\*')
    $shared = @($Path | Where-Object { $local -notcontains $_ })
    if ($local) { Assert-Unused $local -On $VM.ComputerName -Except $VM -Verb $Verb }
    if ($shared) { Assert-Unused $shared -Except $VM -Verb $Verb }
}

function Assert-Unused([string[]] $Path, [string[]] $On = (Get-RunningNodes), $Except, [string] $Verb = 'delete') {
    # Windows locks the files of a VM only while it runs. A file is also needed as a parent, or by a checkpoint.
    foreach ($vm in @(Get-NodeVM $On | Where-Object { $_.Id -ne $Except.Id })) {
        foreach ($drive in @(Get-AllDrives $vm)) {
            # Opening every disk again for each merge of a night would take hours. A deletion is worth it.
            $key = "$($vm.ComputerName)|$($drive.Path)"
            if ($Verb -eq 'delete' -or -not $knownChains[$key]) { $knownChains[$key] = @(Get-NeededFile $vm $drive) }
            foreach ($file in @($knownChains[$key] | Where-Object { Test-SameFile $_ $Path })) {
                throw "$($vm.Name) uses $file, which this step would $Verb."
            }
        }
    }
}

function Get-NeededFile($VM, $Drive) {
    $Drive.Path
    # Get-VHD may be unable to open a shared disk, which has no parent anyway.
    if ($Drive.SupportPersistentReservations) { return }
    try { Get-Chain $VM $Drive }
    catch { if (-not (Test-Ignored $VM.Name)) { throw "$($_.Exception.Message) Repair that, or add -Ignore '$($VM.Name)'." } }
}

function Assert-NoVMOnVolume([string] $Folder, [switch] $Running, [string[]] $Except) {
    foreach ($vm in @(Get-NodeVM (Get-RunningNodes) | Where-Object { $Except -notcontains $_.Name })) {
        if ($Running -and 'Off', 'Saved' -contains "$($vm.State)") { continue }
        foreach ($drive in @(Get-AllDrives $vm | Where-Object { "$($_.Path)".StartsWith("$Folder\", 'OrdinalIgnoreCase') })) {
            throw "$($vm.Name) uses $($drive.Path), which it didn't in the rehearsal."
        }
    }
}
