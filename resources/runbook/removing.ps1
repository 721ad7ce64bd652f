# ----- Removing a disk from a VM, and deleting a VM. These functions only read.

function Assert-OrdinaryDisk($VM, $Drive) {
    $place = "$($Drive.ControllerType) $($Drive.ControllerNumber):$($Drive.ControllerLocation)"
    if ($null -ne $Drive.DiskNumber) { throw "$($VM.Name) has a pass-through disk at $place, which it didn't have in the rehearsal." }
    if ($Drive.SupportPersistentReservations -or $Drive.Path -like '*.vhds') { throw "$($VM.Name) has a shared disk at $place, which it didn't have in the rehearsal." }
}

function Assert-UnreplicatedDisk($VM, $Drive) {
    if ("$($VM.ReplicationMode)" -eq 'None') { return }
    $replicated = @((Get-VMReplication -VM $VM).ReplicatedDisks | Where-Object { $_ })
    if (-not $replicated) { throw "Can't determine which disks of $($VM.Name) are replicated." }
    if (Test-AmongDrives $replicated $Drive.Path) { throw "$($Drive.Path) is replicated. Take it out of the replication first." }
}

function Assert-Unreplicated($VM) {
    # A replication has to be removed on each side, and it isn't documented what becomes of it without its VM.
    if ("$($VM.ReplicationMode)" -eq 'None' -or (Test-Ignored $VM.Name)) { return }
    throw "The replication mode of $($VM.Name) is '$($VM.ReplicationMode)', not 'None'. Remove its replication first$(Get-OrIgnore $VM.Name)."
}

function Assert-NoCheckpointLeft($VM) {
    # Remove-VM would merge them after the VM is gone.
    if (Get-VMSnapshot -VM $VM) { throw "$($VM.Name) has checkpoints. Delete them first." }
}

function Assert-NothingToMerge($VM) {
    Assert-NoCheckpointLeft $VM
    Assert-Merged $VM
}

function Assert-NoTpm($VM) {
    # A virtual TPM goes with the VM's configuration, and with it the keys of the disks that stay.
    if ($VM.Generation -eq 1 -or (Test-Accepted "lost-tpm|$($VM.Id)" $VM.Name)) { return }
    $isEnabled = (Get-VMSecurity -VM $VM).TpmEnabled
    if ($isEnabled -eq $false) { return }
    $doubt = if ($isEnabled) { "$($VM.Name) has a virtual TPM" } else { "Can't determine whether $($VM.Name) has a virtual TPM" }
    throw "$doubt, without which its encrypted disks need their recovery keys. Remove the TPM$(Get-OrIgnore $VM.Name)."
}

function Assert-RoleHoldsOnly($Role, $VM) {
    # Remove-ClusterGroup deletes every resource of a role.
    if (Test-Ignored $Role.Name) { return }
    $resources = @($Role | Get-ClusterResource)
    if (-not $resources) { throw "Can't determine what the role $($Role.Name) holds." }
    foreach ($resource in $resources) {
        $isOfVM = 'Virtual Machine', 'Virtual Machine Configuration' -contains (Get-NameOf $resource.ResourceType)
        if ($isOfVM -and (Get-VMId $resource) -eq "$($VM.Id)") { continue }
        throw "The role $($Role.Name) also holds $($resource.Name), which would be deleted with it. Move that out of the role$(Get-OrIgnore $Role.Name)."
    }
}
