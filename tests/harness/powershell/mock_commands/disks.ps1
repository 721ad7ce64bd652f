# Mocks for disk files, drives and controllers. See ../mock_cluster.ps1.
# Quirk: pipedEjectDoesNothing = $true    a disc is only ejected if the command names its VM
# Quirk: diskError = 'PermissionDenied'   why Get-VHD fails for $Real.missingFiles
# Quirk: hasDelegation = $true            nodes may open files on shares for this account

function Resolve-DiskPath([string] $Path) {
    # The path of an existing disk is a pattern. Only on a share does a backtick escape anything.
    $plain = $Path.Replace('[[]', '')
    if ($Path.StartsWith('\\')) { $plain = $plain -replace '`.' }
    if ($plain.Contains('[')) { throw "No disk matches the pattern $Path." }
    $(if ($Path.StartsWith('\\')) { $Path -replace '`(.)', '$1' } else { $Path }).Replace('[[]', '[')
}

function Assert-ReachesShare([string] $Path, $Bound) {
    # A node gets no account that it could pass on to a file server.
    $isRemote = $Bound.ComputerName -or $global:RunsOn -ne 'PC'
    if ($Path -notlike '\\*' -or -not $isRemote -or $Real.quirks.hasDelegation -or $Real.quirks.ownHost) { return }
    throw [Management.Automation.ErrorRecord]::new([exception] "Access to $Path is denied (0x80070005).", 'AccessDenied', 'PermissionDenied', $null)
}

function Get-Slot($Bound) { "$($Bound.ControllerType) $($Bound.ControllerNumber):$($Bound.ControllerLocation)" }

function Get-TakenSlots($Vm) { @($Vm.drives.slot) + @($Vm.dvds.slot) }

function Split-Slot([string] $Slot) {
    $type, $number, $location = $Slot -split '[ :]'
    @{ ControllerType = $type; ControllerNumber = [int] $number; ControllerLocation = [int] $location }
}

function Select-AtSlot($Views, $Bound) {
    $asked = @('ControllerType', 'ControllerNumber', 'ControllerLocation').Where({ $Bound.ContainsKey($_) })
    foreach ($view in $Views) { if (-not $asked.Where({ $view[$_] -ne $Bound[$_] })) { $view } }
}

function Assert-Attachable($Vm, [string] $Slot) {
    $place = Split-Slot $Slot
    $controllers, $locations = $Vm.controllers, 64
    if ($place.ControllerType -eq 'IDE') {
        if ($Vm.Generation -eq 2) { throw 'A generation 2 VM has no IDE controller.' }
        Assert-Off $Vm
        $controllers, $locations = 2, 2
    }
    if ($Vm.State -eq 'Saved') { throw "$($Vm.Name) is saved." }
    if ($place.ControllerNumber -ge $controllers) { throw 'There is no such controller.' }
    if ($place.ControllerLocation -ge $locations) { throw 'The controller has no such location.' }
    if ((Get-TakenSlots $Vm) -contains $Slot) { throw 'That location of the controller is in use.' }
}

function Assert-ClusterReaches($Vm, $Bound) {
    $isLocal = $Bound.Path -like '?:*' -and $Bound.Path -notlike '?:\ClusterStorage\*'
    if ($isLocal -and $Vm.role -and -not $Bound.AllowUnverifiedPaths) { throw "$($Bound.Path) isn't storage of the cluster." }
}

function Get-DiskViews($Vm) {
    foreach ($drive in $Vm.drives) {
        $path = if ($Vm.layer) { $drive.file -replace '\.(vhdx?)$', "_$($Vm.layer).a`$1" } else { $drive.file }
        New-View ([HardDiskDrive]) $drive (@{ vm = $Vm; Id = 'IDE'; Path = $path } + (Split-Slot $drive.slot))
    }
}

function Get-DvdViews($Vm) {
    foreach ($drive in $Vm.dvds) { New-View ([DvdDrive]) $drive (@{ vm = $Vm; Id = 'CD'; Path = $drive.disc } + (Split-Slot $drive.slot)) }
}

$Commands += @{
    'New-VHD' = {
        $path, $node = $b.Path[0], (Get-Server $b.ComputerName[0]).Name
        if ($b.ParentPath) { $b.ParentPath = Resolve-DiskPath $b.ParentPath }
        if ($b.ParentPath -and -not (Get-Store $b.ParentPath $node).ContainsKey($b.ParentPath)) { throw "$($b.ParentPath) doesn't exist." }
        Add-File $path $node
        $Real.sizes[$path] = $b.SizeBytes
        if ($b.ParentPath) { $Real.parents[$path], $Real.sizes[$path] = $b.ParentPath, $Real.sizes[$b.ParentPath] }
    }
    'Get-VHD' = {
        if ($global:RunsOn -eq 'PC') { $global:DiskQueries += 1 }
        if ($b.ComputerName) { $null = Get-Server $b.ComputerName[0] }
        foreach ($path in @($b.Path | ForEach-Object { Resolve-DiskPath $_ })) {
            Assert-ReachesShare $path $b
            if ($Real['missingFiles'] -contains $path) {
                if ($b.ErrorAction -eq 'SilentlyContinue') { continue }
                $category = if ($Real.quirks.diskError) { $Real.quirks.diskError } else { 'InvalidArgument' }
                throw [Management.Automation.ErrorRecord]::new([exception] "$path doesn't exist.", 'InvalidParameter', $category, $null)
            }
            $parent = if ($path -like '*.avhd*') { $path -replace '_\w+\.a(vhdx?)$', '.$1' } else { $Real.parents[$path] }
            $fileBytes = if ($Real.quirks.fileBytes) { $Real.quirks.fileBytes } else { 8MB }
            @{ Path = $path; Size = $Real.sizes[$path]; FileSize = $fileBytes; VhdType = $Real.quirks.diskType; ParentPath = $parent }
        }
    }
    'Resize-VHD' = {
        $b.Path = @(Resolve-DiskPath $b.Path[0])
        if ($b.Path -like '*.avhd*') { $Real.harm += "$($b.Path) is the file of a checkpoint, and was resized." }
        if ($b.SizeBytes -lt $Real.sizes[$b.Path[0]]) { $Real.harm += "$($b.Path) was shrunk." }
        $Real.sizes[$b.Path[0]] = $b.SizeBytes
    }
    'Get-VMHardDiskDrive' = { Select-AtSlot (Get-DiskViews $vm) $b }
    'Add-VMHardDiskDrive' = {
        if (-not (Get-Store $b.Path $vm.ComputerName).ContainsKey($b.Path)) { throw "$($b.Path) doesn't exist." }
        Assert-Attachable $vm (Get-Slot $b)
        if (-not $b.SupportPersistentReservations -and (Get-FileUsers $b.Path $vm.ComputerName)) { $Real.harm += "$($b.Path) was attached while a VM needed it." }
        Assert-ClusterReaches $vm $b
        $drive = @{ slot = Get-Slot $b; file = $b.Path }
        if ($b.SupportPersistentReservations) { $drive.SupportPersistentReservations = $true }
        if ($vm.ReplicationMode -eq 'Primary') { $drive.isUnreplicated = $true }
        $vm.drives += $drive
    }
    'Get-VMReplication' = { @{ ReplicatedDisks = @(Get-DiskViews $vm).Where({ -not $_.isUnreplicated }) } }
    'Set-VMReplication' = {
        foreach ($drive in $vm.drives) { $drive.isUnreplicated = if ($b.ReplicatedDisks.slot -notcontains $drive.slot) { $true } }
    }
    'Remove-VMHardDiskDrive' = {
        $drive = $b.VMHardDiskDrive[0]
        if ($drive.ControllerType -eq 'IDE') { Assert-Off $drive.vm }
        $drive.vm.drives = @($drive.vm.drives.Where({ $_ -ne $drive.of }))
    }
    'Get-VMScsiController' = {
        $drives = @(Get-DiskViews $vm) + @(Get-DvdViews $vm)
        for ($number = 0; $number -lt $vm.controllers; $number++) {
            if ($b.ControllerNumber -notin $null, $number) { continue }
            New-View ([VMScsiController]) $vm @{ ControllerNumber = $number; Drives = @($drives.Where({ $_.slot -like "SCSI ${number}:*" })) }
        }
    }
    'Add-VMScsiController' = {
        Assert-Off $vm
        if ($vm.controllers -ge 4) { throw 'A VM has up to four SCSI controllers.' }
        $vm.controllers++
    }
    'Remove-VMScsiController' = {
        $controller = $b.VMScsiController[0]
        Assert-Off $controller.of
        if ($controller.Drives) { $Real.harm += 'A controller was removed with its drives.' }
        $controller.of.controllers--
    }
    'Get-VMDvdDrive' = { Select-AtSlot (Get-DvdViews $vm) $b }
    'Add-VMDvdDrive' = {
        $slots = if ($vm.Generation -eq 1) { 'IDE 1:0', 'IDE 1:1', 'IDE 0:1' } else { (0..63).ForEach({ "SCSI 0:$_" }) }
        $slot = $slots.Where({ (Get-TakenSlots $vm) -notcontains $_ }, 'First')[0]
        if ($b.ContainsKey('ControllerLocation')) { $slot = "$($slots[0].Split()[0]) $($b.ControllerNumber):$($b.ControllerLocation)" }
        Assert-Attachable $vm $slot
        Assert-ClusterReaches $vm $b
        $vm.dvds += @{ slot = $slot; disc = "$($b.Path)" }
    }
    'Set-VMDvdDrive' = {
        $drives = $b.VMDvdDrive
        if ($b.VMName) {
            $named = $Real.vms.Where({ $_.ComputerName -eq $b.ComputerName[0] -and $_.Name -like $b.VMName })
            $drives = foreach ($one in $named) { Select-AtSlot (Get-DvdViews $one) $b }
        }
        elseif (-not $b.Path -and $Real.quirks.pipedEjectDoesNothing) { return }
        foreach ($drive in $drives) {
            Assert-ClusterReaches $drive.vm $b
            $drive.of.disc = "$($b.Path)"
        }
    }
}
