# Stand-ins for the memory of VMs. See ../stand_in_cluster.ps1.

$Commands += @{
    'Get-VMMemory' = { $vm.memory.Clone() }
    'Set-VMMemory' = { Set-Present $b $vm.memory 'StartupBytes', 'MinimumBytes', 'MaximumBytes', 'DynamicMemoryEnabled', 'Buffer', 'Priority' }
}
