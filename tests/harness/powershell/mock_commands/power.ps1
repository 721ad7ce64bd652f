# Mocks that start and stop VMs, with their automatic checkpoints and virtual TPMs. See ../mock_cluster.ps1.

function Start-Machine($Vm, [switch] $ByCluster) {
    $Vm.isUnlisted = $false
    if ($Vm.State -eq 'Off' -and -not $ByCluster) { Test-Merging $Vm 'started' }
    if ($Vm.State -eq 'Off' -and $Vm.AutomaticCheckpointsEnabled -and -not $Vm.basedOn) {
        Add-Checkpoint $Vm "Automatischer Pruefpunkt - $($Vm.Name)" -IsAutomatic
    }
    if ($Vm.State -ne 'Running') { $Vm.State, $Vm.started = 'Running', $Real.seconds }
}

function Stop-Machine($Vm) {
    $Vm.State = 'Off'
    foreach ($base in $Vm.checkpoints.Where({ $_.Id -eq (Get-CachedBase $Vm) -and $_.IsAutomaticCheckpoint })) { Remove-Checkpoint $Vm $base }
}

function Assert-GuestShutsDown($Vm, [bool] $IsForced) {
    if ($Vm.State -ne 'Running') { throw "$($Vm.Name) isn't running." }
    $isOff = $Vm.services.Where({ $_.guid -like '9F8233AC*' -and -not $_.Enabled })
    $isSilent = $isOff -or $Real.quirks.silentGuest -eq $Vm.Name
    if ($isSilent -and $IsForced) { $Real.harm += "$($Vm.Name) was turned off instead of shut down." }
    if ($IsForced) { return }
    if ($isSilent) { throw "Nobody has answered whether to turn $($Vm.Name) off." }
    if ($Real.quirks.lockedGuest -eq $Vm.Name) { throw 'The machine is locked and cannot be shut down without the force option.' }
}

$Commands += @{
    'Start-VM' = {
        if ($vm.ReplicationMode -eq 'Replica') { throw "$($vm.Name) is a replica, and only starts in a failover." }
        if ($vm.State -in 'Off', 'Saved') { Start-Machine $vm }
    }
    'Stop-VM' = {
        if ($vm.State -eq 'Off') { return }
        if (-not $b.TurnOff) { Assert-GuestShutsDown $vm ([bool] $b.Force -or [bool] $b.AsJob) }
        Stop-Machine $vm
    }
    'Restart-VM' = {
        if ($vm.State -ne 'Running') { throw "$($vm.Name) isn't running." }
        if (-not $b.Force) { throw "Nobody has answered whether to reset $($vm.Name)." }
        $vm.started = $Real.seconds
    }
    'Get-VMSecurity' = { @{ TpmEnabled = [bool] $vm.hasTpm } }
    'Set-VMKeyProtector' = { if ($b.NewLocalKeyProtector) { $vm.hasKeyProtector = $true } }
    'Enable-VMTPM' = {
        if ($vm.Generation -ne 2 -or -not $vm.hasKeyProtector) { throw 'A valid key protector is required.' }
        Assert-Off $vm
        $vm.hasTpm = $true
    }
}
