# Mocks for storage migrations, their jobs, and what a role knows of its VM's files. See ../mock_cluster.ps1.
# Quirk: storageMoves = @(@{ node = 'NODE1'; vm = '<ID>' })  the moves that are running
# Quirk: refusesCancel = $true   their jobs can't be canceled
# Quirk: keepsRole = $true       Move-VMStorage only warns that it can't refresh the role
# Quirk: crashesInMove = $true   the node crashes during the copy, which stays behind
# Quirk: moveSeconds = 80000    how long Move-VMStorage takes
# Quirk: volumeOffset = ':16777216'  what follows the IDs of the volumes that a role depends on
# $Real.staleRoles has the paths that a role still expects, by the ID of its VM.

function Get-StorageJobs([string] $Node) {
    foreach ($move in @($Real.quirks.storageMoves).Where({ $_.node -eq $Node })) {
        @{ JobType = 307; JobState = $(if ($move.isCanceled) { 8 } else { 4 }); VirtualSystemName = "$($move.vm)".ToUpper(); PercentComplete = $move.percent; of = $move }
    }
}

function Get-RolePaths($Vm) {
    if ($Real.staleRoles -and $Real.staleRoles[$Vm.Id]) { return $Real.staleRoles[$Vm.Id] }
    @($Vm.ConfigurationLocation) + @($Vm.drives.file)
}

function Update-RolePaths([string] $Id) { if ($Real.staleRoles) { $Real.staleRoles.Remove($Id) } }

function Get-ConfigurationResource($Role, $Machine) {
    $paths = @(Get-RolePaths $Machine)
    $volumes = $Real.disks.Values.Where({ $_.isShared }) | Where-Object {
        $root = $_.SharedVolumeInfo[0].FriendlyVolumeName
        $paths.Where({ "$_\".StartsWith("$root\", 'OrdinalIgnoreCase') })
    }
    $type = 'Virtual Machine Configuration'
    @{
        Name = "Konfiguration von $($Role.Name)"; State = $(if ($Machine.isUnlisted) { 'Offline' } else { 'Online' })
        OwnerGroup = $Role; OwnerNode = $Role.OwnerNode; role = $Role; machine = $Machine
        ResourceType = if ($Real.quirks.deserialized) { $type } else { [ResourceType] @{ Name = $type } }
        parameters = @{ VmStoreRootPath = $paths[0]; DependsOnSharedVolumes = @($volumes | ForEach-Object { "$($_.Id)$($Real.quirks.volumeOffset)" }) }
    }
}

function Start-StorageMove($Vm, $Bound) {
    $node = $Real.nodes[$Vm.ComputerName]
    $running = @(Get-StorageJobs $node.Name).Where({ $_.JobState -eq 4 })
    if ($running -and $running.Count -ge $node.settings.MaximumStorageMigrations) { throw 'The limit of storage migrations was reached.' }
    if ($Vm.backingUp) { $Real.harm += "The files of $($Vm.Name) were moved during its backup." }
    if ($Real.quirks.crashesInMove) {
        $copies = @($Bound.Vhds | Where-Object { $_ } | ForEach-Object { $_.DestinationFilePath })
        if ($Bound.DestinationStoragePath) { $copies = $Vm.drives.file -replace '.*\\', "$($Bound.DestinationStoragePath.Replace('$', '$$'))\Virtual Hard Disks\" }
        foreach ($copy in $copies) { Add-File $copy $node.Name 'half a disk' }
        $node.hasPower, $node.State = $false, 'Down'
        throw 'The RPC server is unavailable.'
    }
    if (-not $Vm.role) { return }
    if (-not $Real.staleRoles) { $Real.staleRoles = @{} }
    $Real.staleRoles[$Vm.Id] = @(Get-RolePaths $Vm)
}

function Complete-StorageMove($Vm) {
    # The cmdlet refreshes the role in the caller's PowerShell, after Hyper-V's job has ended.
    $isLost = $Real.quirks.cutAt -eq $global:Log.Count -or $Real.quirks.interruptAt -eq $global:Moments + 1
    if (-not $Vm.role -or $Real.quirks.keepsRole -or $isLost) { return }
    if ($Real.quirks.fails -eq 'Update-ClusterVirtualMachineConfiguration') { throw "The role of $($Vm.Name) couldn't be refreshed." }
    Update-RolePaths $Vm.Id
}

$Commands += @{
    'Move-VMStorage' = {
        Start-StorageMove $vm $b
        if ($b.DestinationStoragePath) { Move-Files $vm $b.DestinationStoragePath $vm.ComputerName }
        else {
            if ($b.ContainsKey('Vhds')) { Move-ListedFiles $vm $b.Vhds ([bool] $b.RemoveSourceUnmanagedVhds) }
            # A folder that isn't named stays where it is.
            $view = New-VmView $vm
            $vm.SnapshotFileLocation = if ($b.SnapshotFilePath) { $b.SnapshotFilePath } else { $view.SnapshotFileLocation }
            $vm.SmartPagingFilePath = if ($b.SmartPagingFilePath) { $b.SmartPagingFilePath } else { $view.SmartPagingFilePath }
            if ($b.VirtualMachinePath) { $vm.ConfigurationLocation = $b.VirtualMachinePath }
        }
        $Real.seconds += $Real.quirks.moveSeconds
        Complete-StorageMove $vm
    }
    'Invoke-CimMethod' = {
        if ($b.MethodName -ne 'RequestStateChange' -or $b.Arguments.RequestedState -isnot [uint16]) { throw 'Type mismatch.' }
        if ($Real.quirks.refusesCancel -or $b.Arguments.RequestedState -ne 4) { return @{ ReturnValue = 32775 } }
        $b.InputObject.of.isCanceled = $true
        @{ ReturnValue = 0 }
    }
}
