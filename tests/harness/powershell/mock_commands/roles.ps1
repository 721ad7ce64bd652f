# Mocks for roles that are stopped, or hold more than one VM. See ../mock_cluster.ps1.
# A VM with isUnlisted has its configuration offline, so no node lists it.
# The VMs of a role with isShared each have a copy of it, and all but the first have isRoleMate.
# A role's `others` is the number of its resources that belong to no VM.

function Get-MachinesOfRole($Role) { $Real.vms.Where({ $_.role -and $_.role.Id -eq $Role.Id }) }

function Get-MachineOfResource($Resource) { if ($Resource.machine) { $Resource.machine } else { Get-MachineOfRole $Resource.role } }

function Get-FurtherResources($Role) {
    $common = @{ OwnerGroup = $Role; OwnerNode = $Role.OwnerNode; parameters = $Role.parameters; role = $Role }
    foreach ($mate in @(Get-MachinesOfRole $Role).Where({ $_.isRoleMate })) {
        $state = if ($mate.State -in 'Running', 'Paused') { 'Online' } else { 'Offline' }
        $common + @{ Name = "Virtual Machine $($mate.Name)"; State = $state; ResourceType = [ResourceType] @{ Name = 'Virtual Machine' }; machine = $mate }
    }
    for ($left = $Role.others; $left; $left--) {
        $common + @{ Name = "Script $left"; State = $Role.State; ResourceType = [ResourceType] @{ Name = 'Generic Script' } }
    }
}

function Stop-RoleMachine($Vm) { if ($Vm.State -in 'Running', 'Paused') { $Vm.State = 'Saved' } }

$Commands += @{
    'Start-ClusterGroup' = {
        foreach ($one in @(Get-MachinesOfRole (Select-Named (Get-Groups) $b 'role'))) { Start-Machine $one; $one.failed = $false }
    }
    'Stop-ClusterGroup' = {
        foreach ($one in @(Get-MachinesOfRole (Select-Named (Get-Groups) $b 'role'))) { Stop-RoleMachine $one; $one.isUnlisted = $true }
    }
}
