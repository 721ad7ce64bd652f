# OFFICE with two nodes of 2019, behind the barrier that $global:Barrier names. $global:Calls lists each try to get in.

. (Join-Path $PSScriptRoot 'cluster_mocks.ps1')
$OfficeWmi, $OfficeVms, $OfficeRemoting = ${function:Get-WmiObject}, ${function:Get-VM}, ${function:Invoke-Command}
$OfficeSets = ${function:Get-ClusterGroupSet}
$env:OFFICE_WITHOUT_SHARES = '1'

function Get-ClusterNode($Name, $Cluster) {
    foreach ($node in 'HV1', 'HV2') { New-Answer @{ Name = $node; State = 'Up'; StatusInformation = 'Normal'; NodeWeight = 1; DynamicWeight = 1 } }
}

# Each kind of cmdlet reports the same barrier in its own way, and the Hyper-V module without a number.
function Assert-WinRm([string] $Node, [string] $Kind) {
    $global:Calls += "WinRM $Node"
    $ids = switch ($Barrier) {
        'denied' { @{ Module = 'AccessDenied'; Shell = 'AccessDenied,PSSessionStateBroken'; Cim = 'HRESULT 0x80070005' } }
        { $_ -in 'denied-without-id', 'denied-winrm' } { @{ Module = 'Unspecified'; Shell = 'AccessDenied,PSSessionStateBroken'; Cim = 'HRESULT 0x80070005' } }
        'denied-shell' { if ($Kind -eq 'Shell') { @{ Shell = 'AccessDenied,PSSessionStateBroken' } } }
        'untrusted' { @{ Module = 'Unspecified'; Shell = 'ServerNotTrusted,PSSessionStateBroken'; Cim = 'CimJob_BrokenCimSession' } }
        'remoting' { @{ Module = 'Unspecified'; Shell = '-2144108103,PSSessionStateBroken'; Cim = 'HRESULT 0x80338126' } }
    }
    if ($ids) { $global:Calls += "Refused $Node" }
    if ($ids -and $Kind -eq 'Shell') {
        $exception = [Management.Automation.Remoting.PSRemotingTransportException]::new('Fehler beim Verbinden.')
        throw [Management.Automation.ErrorRecord]::new($exception, $ids[$Kind], 'OpenError', $Node)
    }
    if ($ids) { throw (New-Failure 'Der WinRM-Client kann die Anforderung nicht verarbeiten.' $ids[$Kind] NotSpecified) }
}

function Get-VM($Name, $ComputerName) {
    Assert-WinRm $ComputerName Module
    if ($ComputerName -eq 'HV1') { & $OfficeVms -ComputerName HV1 }
    else { New-Answer @{ Name = 'OLD01'; Id = [guid] 'a1b2c3d4-0001-4000-8000-000000000002'; State = 'Running'; MemoryStartup = 1GB; ReplicationMode = 'None' } }
}

$OfficeHost = ${function:Get-VMHost}
function Get-VMHost($ComputerName) {
    Assert-WinRm $ComputerName Module
    & $OfficeHost -ComputerName $ComputerName
}

function Invoke-Command($ComputerName, $ScriptBlock, $ArgumentList) {
    Assert-WinRm $ComputerName Shell
    & $OfficeRemoting $ComputerName $ScriptBlock $ArgumentList
}

function Get-ClusterGroupSet($CimSession) {
    Assert-WinRm $CimSession Cim
    & $OfficeSets
}

function Get-WmiObject {
    param([switch] $List, [string] $Class, [string] $Namespace, [string] $ComputerName, [string] $Filter, [string] $Authentication)
    $global:Calls += "RPC $ComputerName"
    if ($Barrier -in 'denied', 'denied-without-id') { throw (New-Object System.UnauthorizedAccessException 'Zugriff verweigert') }
    if ($Barrier -eq 'unreachable') { throw (New-Object System.Runtime.InteropServices.COMException 'Der RPC-Server ist nicht erreichbar.', 0x800706BA) }
    if ($Class -ne 'Msvm_ComputerSystem') { return & $OfficeWmi -Class $Class -Namespace $Namespace -ComputerName HV1 }
    $vm = Get-OldVm
    if ($ComputerName -eq 'HV1') { $vm.Name, $vm.ElementName = 'A1B2C3D4-0001-4000-8000-000000000001', 'WEB01' }
    $vm
}
