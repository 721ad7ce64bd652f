# Mocks that export and import VMs. See ../mock_cluster.ps1.
# $Real.planned has the planned VMs of Compare-VM. The quirk `incompatible` is a finding that nothing mends.
# With `failsAfterFirstCopy`, a copy fails after one file. Import-VM then deletes that from the export.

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
    foreach ($one in $Real.vms.Where({ $_.ComputerName -eq $Node.Name -and -not $_.isUnlisted })) {
        $systems = @(@{ Id = $one.Id; Name = $one.Name; type = 'System'; drives = @(Get-DiskViews $one) })
        $systems += $one.checkpoints.ForEach({ @{ Id = "$($one.Id)-$($_.Id)"; Name = $_.Name; type = 'Snapshot'; drives = @(Get-HeldDrives $_) } })
        foreach ($system in $systems) {
            $id = "Microsoft:$("$($system.Id)".ToUpper())"
            if ($Class -eq 'Msvm_VirtualSystemSettingData') {
                @{ InstanceID = $id; VirtualSystemIdentifier = "$($one.Id)".ToUpper(); ElementName = $system.Name
                    VirtualSystemType = "Microsoft:Hyper-V:$($system.type):Realized"; ConfigurationDataRoot = $one.ConfigurationLocation }
                continue
            }
            foreach ($drive in $system.drives.Where({ $null -eq $_.DiskNumber })) {
                @{ InstanceID = "$id\83F8638B\0\0\L"; ResourceSubType = 'Microsoft:Hyper-V:Virtual Hard Disk'; HostResource = @($drive.Path)
                    PersistentReservationsSupported = [bool] $drive.SupportPersistentReservations }
            }
        }
    }
}

function Complete-Sysprep {
    # What an administrator does who is asked to generalize the VM that was just imported.
    $copy = $Real.vms[-1]
    if ($copy.adapters.Where({ $_.SwitchName })) { $Real.harm += "$($copy.Name) was on the network before it was generalized." }
    $copy.State = 'Off'
}

function Find-File([string] $Path) {
    # The store and the path of a file, which may be reached through the administrative share of a node.
    if ($global:RunsOn -ne 'PC' -or $Path -notmatch '^\\\\([^\\]+)\\(.)\$(\\.*)$') { return (Get-Store $Path), $Path }
    $local = "$($Matches[2]):$($Matches[3])"
    (Get-Store $local (Get-Server $Matches[1]).Name), $local
}

$Commands += @{
    'New-Item' = { $null = Find-File @($b.Path)[0] }
    'Copy-Item' = {
        $source, $file = Find-File @($b.LiteralPath)[0]
        $target, $folder = Find-File $b.Destination
        $copy = "$folder\$($file -replace '.*\\')"
        if (-not $source.ContainsKey($file)) { throw "$file doesn't exist on $global:RunsOn." }
        if ($target.ContainsKey($copy)) { $Real.harm += "$copy was overwritten." }
        $target[$copy] = $source[$file]
        if ($Real.sizes.ContainsKey($file)) { $Real.sizes[$copy] = $Real.sizes[$file] }
        if ($Real.quirks.failsAfterFirstCopy) { throw 'There is not enough space on the disk.' }
    }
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
                if ($b.VhdSourcePath -cne $b.VhdDestinationPath) { Add-File $copy $node.Name }
                elseif (-not (Get-Store $copy $node.Name).ContainsKey($copy)) { throw "$copy wasn't found." }
                if ($Real.quirks.failsAfterFirstCopy -and $b.VhdSourcePath -cne $b.VhdDestinationPath) {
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
