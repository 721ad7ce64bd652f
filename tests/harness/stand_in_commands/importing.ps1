# Stand-ins that export and import VMs. See ../stand_in_cluster.ps1.

$Commands += @{
    'Export-VM' = { Add-File "$($b.Path)\$($vm.Name)\Virtual Machines\$($vm.Id).$(if ($Real.cluster.ClusterFunctionalLevel -gt 8) { 'vmcx' } else { 'xml' })" $vm.ComputerName (ConvertTo-Table $vm) }
    'Export-VMSnapshot' = { $vm = @($b.VMSnapshot)[0].vm; & $Commands['Export-VM'] }
    'Compare-VM' = {
        $node = Get-Server $b.ComputerName[0]
        $exported = (Get-Store $b.Path $node.Name)[$b.Path]
        if (-not $exported) { throw "$($node.Name) doesn't find $($b.Path)." }
        $planned = ConvertTo-Table $exported
        $lost = $planned.adapters.Where({ $_.SwitchName -and -not $node.switches[$_.SwitchName] })
        @{ planned = $planned; bound = $b; Incompatibilities = @(foreach ($one in $lost) { @{ MessageId = 33012; Source = New-View ([VMNetworkAdapter]) $one } }) }
    }
    'Import-VM' = {
        $report = if ($b.CompatibilityReport) { $b.CompatibilityReport } else { & $Commands['Compare-VM'] }
        $b, $made = $report.bound, $report.planned
        $node = Get-Server $b.ComputerName[0]
        foreach ($one in $made.adapters.Where({ $_.SwitchName })) { $null = Get-SwitchOn $node.Name $one.SwitchName }
        if ($b.GenerateNewId) { $made.Id = "$(New-Guid)" }
        if ($Real.vms.Where({ $_.ComputerName -eq $node.Name }).Id -contains $made.Id) { throw 'A VM with this ID exists.' }
        if ($Real.vms.Id -contains $made.Id) { $Real.harm += 'Two VMs have the same ID.' }
        $made.ComputerName, $made.role = $node.Name, $null
        if ($made.State -ne 'Off') { $made.State = 'Saved' }
        if ($b.Copy) {
            $made.ConfigurationLocation = if ($b.VirtualMachinePath) { $b.VirtualMachinePath } else { 'C:\ProgramData' }
            foreach ($drive in $made.drives) {
                $copy = "$($b.VhdDestinationPath)\$($drive.file -replace '.*\\')"
                Add-File $copy $node.Name
                $Real.sizes[$copy], $drive.file = $Real.sizes[$drive.file], $copy
            }
        }
        $Real.vms += $made
        New-VmView $made
    }
}
