# ----- The nodes' own addresses. Once a node has lost the one that this script uses, only its console can bring it back.

function Get-NodeAddress([string] $Node, $Adapter) {
    # Hyper-V and Windows name an adapter differently, so it's found by its MAC address.
    $mac = "$($Adapter.MacAddress)" -replace '[:-]'
    $all = @(Get-CimInstance -ComputerName $Node -ClassName Win32_NetworkAdapterConfiguration)
    $own = @($all | Where-Object { $mac -and ("$($_.MACAddress)" -replace '[:-]') -eq $mac })
    if (-not $own) { return "an address that can't be determined" }
    # Windows gives link-local addresses to an adapter that nothing has configured.
    $own | ForEach-Object { $_.IPAddress } | Where-Object { $_ -and $_ -notmatch '^(169\.254\.|fe80:)' }
}

function Assert-NoNodeAddress([string[]] $On, [string] $SwitchName, [string[]] $Physical) {
    # Looks at the host's adapters on a switch, or at the -Physical ones that the switch is about to take.
    if (Test-Ignored $SwitchName) { return }
    foreach ($node in $On) {
        if ($Physical) {
            $adapters = @(Get-NetAdapter -CimSession $node -Physical |
                Where-Object { $Physical -contains $_.Name -or $Physical -contains $_.InterfaceDescription })
        }
        else { $adapters = @(Get-VMNetworkAdapter -ManagementOS -ComputerName $node | Where-Object { $_.SwitchName -eq $SwitchName }) }
        foreach ($adapter in $adapters) {
            foreach ($address in @(Get-NodeAddress $node $adapter)) {
                throw "This step can cut $node off the network: its adapter $($adapter.Name) has $address. Do it at the node's console$(Get-OrIgnore $SwitchName)."
            }
        }
    }
}
