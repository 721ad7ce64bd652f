# The boot order. A VM's `order` has its kinds of devices, in the words of a BIOS.
#
# Quirks:
#   loader = $true                    the guest has added its own loader, after the last disk
#   bootEntries = 'File a', 'CD 1'    the exact entries of each firmware, each as its kind and a name

function New-BootEntry([string] $Kind, [string] $Id) {
    $type, $device = switch ($Kind) {
        File { 'File', $null }
        CD { 'Drive', [DvdDrive]::new() }
        IDE { 'Drive', [HardDiskDrive]::new() }
        LegacyNetworkAdapter { 'Network', [VMNetworkAdapter]::new() }
    }
    if ($null -ne $device) { $device.Id = $Id }
    @{ BootType = $type; Device = $device; Description = $Id }
}

function Get-BootEntries($Vm) {
    if ($Real.quirks.bootEntries) { return $Real.quirks.bootEntries | ForEach-Object { New-BootEntry $_.Split()[0] $_ } }
    foreach ($kind in $Vm.order) {
        if ($kind -eq 'LegacyNetworkAdapter') { foreach ($adapter in $Vm.adapters) { New-BootEntry $kind (Get-AdapterId $adapter) } }
        if ($kind -eq 'CD') { foreach ($drive in $Vm.dvds) { New-BootEntry $kind $kind } }
        if ($kind -eq 'IDE') { foreach ($drive in $Vm.drives) { New-BootEntry $kind $kind } }
        if ($kind -eq 'IDE' -and $Real.quirks.loader) { New-BootEntry File loader }
    }
}

$Commands += @{
    'Get-VMBios' = { @{ StartupOrder = $vm.order } }
    'Set-VMBios' = {
        if ($vm.Generation -eq 2) { throw 'A virtual machine of generation 2 has no BIOS.' }
        $vm.order = @($b.StartupOrder)
    }
    'Get-VMFirmware' = { @{ BootOrder = @(Get-BootEntries $vm) } }
    'Set-VMFirmware' = {
        if (-not $b.BootOrder) { return }
        if ($Real.quirks.loader -and $b.BootOrder.BootType -notcontains 'File') { $Real.harm += "$($vm.Name) has lost its boot loader." }
        if ($Real.quirks.bootEntries) { $Real.quirks.bootEntries = @($b.BootOrder.Description); return }
        # It takes entries as well as devices.
        $ids = @($b.BootOrder | ForEach-Object { if ($_.BootType) { $_.Device.Id } else { $_.Id } } | Where-Object { $_ })
        $vm.order = @($ids -replace '^Microsoft:.*', 'LegacyNetworkAdapter' | Select-Object -Unique)
    }
}
