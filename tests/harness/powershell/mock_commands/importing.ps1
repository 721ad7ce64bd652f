# Mocks that export and import VMs. See ../mock_cluster.ps1.
# $Real.planned has the planned VMs of Compare-VM. The quirk `incompatible` is a finding that nothing mends.
# With `failsAfterFirstCopy`, Import-VM fails after one file, and deletes that from the export.

function Get-Incompatibility($Planned) {
    $node = Get-Server $Planned.ComputerName
    foreach ($adapter in $Planned.adapters.Where({ $_.SwitchName -and -not $node.switches[$_.SwitchName] })) {
        @{ MessageId = 33012; Message = "Could not find Ethernet switch '$($adapter.SwitchName)'." }
    }
    if ($Real.quirks.olderProcessor -and $Planned.checkpoints.Where({ $_.hasMemory })) {
        @{ Message = 'A checkpoint uses processor features that this node lacks.' }
    }
    if ($Real.quirks.incompatible) { @{ MessageId = 40010; Message = $Real.quirks.incompatible } }
}

function Get-SettingData($Node, [string] $Class) {
    if ($Real.quirks.noSettingData) { return }
    foreach ($one in $Real.vms.Where({ $_.ComputerName -eq $Node.Name })) {
        $id = "Microsoft:$($one.Id)".ToUpper().Replace('MICROSOFT', 'Microsoft')
        if ($Class -eq 'Msvm_VirtualSystemSettingData') {
            @{ InstanceID = $id; ElementName = $one.Name; VirtualSystemType = 'Microsoft:Hyper-V:System:Realized'; ConfigurationDataRoot = $one.ConfigurationLocation }
            continue
        }
        foreach ($drive in Get-DiskViews $one) {
            @{ InstanceID = "$id\83F8638B\0\0\L"; ResourceSubType = 'Microsoft:Hyper-V:Virtual Hard Disk'; HostResource = @($drive.Path) }
        }
    }
}

function Complete-Sysprep {
    # What an administrator does who is asked to generalize the VM that was just imported.
    $copy = $Real.vms[-1]
    if ($copy.adapters.Where({ $_.SwitchName })) { $Real.harm += "$($copy.Name) was on the network before it was generalized." }
    $copy.State = 'Off'
}

$Commands += @{
    'Export-VM' = {
        $exported = ConvertTo-Table $vm
        if ($vm.State -ne 'Saved' -and $b.CaptureLiveState -eq 'CaptureCrashConsistentState') { $exported.State = 'Off' }
        Add-File "$($b.Path)\$($vm.Name)\Virtual Machines\$($vm.Id).$(if ($Real.cluster.ClusterFunctionalLevel -gt 8) { 'vmcx' } else { 'xml' })" $vm.ComputerName $exported
    }
    'Export-VMSnapshot' = { $vm = @($b.VMSnapshot)[0].vm; & $Commands['Export-VM'] }
    'Compare-VM' = {
        if ($b.CompatibilityReport) {
            $report = $b.CompatibilityReport
            return @{ VM = $report.VM; bound = $report.bound; Incompatibilities = @(Get-Incompatibility $report.VM.of) }
        }
        $node = Get-Server $b.ComputerName[0]
        $exported = (Get-Store $b.Path $node.Name)[$b.Path]
        if (-not $exported) { throw "$($node.Name) doesn't find $($b.Path)." }
        $planned = ConvertTo-Table $exported
        $planned.ComputerName, $planned.role = $node.Name, $null
        if ($b.GenerateNewId) { $planned.Id = "$(New-Guid)" }
        if ($planned.State -ne 'Off') { $planned.State = 'Saved' }
        $Real.planned += @($planned)
        @{ VM = New-VmView $planned; bound = $b; Incompatibilities = @(Get-Incompatibility $planned) }
    }
    'Import-VM' = {
        $report = if ($b.CompatibilityReport) { $b.CompatibilityReport } else { & $Commands['Compare-VM'] }
        $b, $made = $report.bound, $report.VM.of
        $node = Get-Server $made.ComputerName
        if (Get-Incompatibility $made) { throw 'Unable to import the virtual machine due to configuration errors.' }
        if ($Real.vms.Where({ $_.ComputerName -eq $node.Name }).Id -contains $made.Id) { throw 'A VM with this ID exists.' }
        if ($Real.vms.Id -contains $made.Id) { $Real.harm += 'Two VMs have the same ID.' }
        if ($b.Copy) {
            $made.ConfigurationLocation = if ($b.VirtualMachinePath) { $b.VirtualMachinePath } else { 'C:\ProgramData' }
            foreach ($drive in $made.drives) {
                $copy = "$($b.VhdDestinationPath)\$($drive.file -replace '.*\\')"
                Add-File $copy $node.Name
                if ($Real.quirks.failsAfterFirstCopy) {
                    $export = $b.Path -replace '\\Virtual Machines\\.*'
                    $Real.files.shared.Remove("$export\Virtual Hard Disks\$($drive.file -replace '.*\\')")
                    throw 'The next file is in use.'
                }
                $Real.sizes[$copy], $drive.file = $Real.sizes[$drive.file], $copy
            }
        }
        $Real.planned = @($Real.planned.Where({ $_ -ne $made }))
        $Real.vms += $made
        New-VmView $made
    }
}
