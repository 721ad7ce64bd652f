# ----- One host without a cluster. These functions replace those above that would ask a cluster.

function Get-HostInstance([string] $ComputerName, [string] $Namespace = 'root\cimv2', [string] $ClassName, [string] $Filter) {
    # With any name, even this computer's own, Get-CimInstance needs WinRM.
    $query = @{ Namespace = $Namespace; ClassName = $ClassName }
    if ($Filter) { $query.Filter = $Filter }
    if ($ComputerName -ne $env:COMPUTERNAME) { $query.ComputerName = $ComputerName }
    Get-CimInstance @query
}

function Invoke-OnHost([string] $ComputerName, [scriptblock] $ScriptBlock, [object[]] $ArgumentList = @()) {
    if ($ComputerName -eq $env:COMPUTERNAME) { return & $ScriptBlock @ArgumentList }
    Invoke-Command -ComputerName $ComputerName -ScriptBlock $ScriptBlock -ArgumentList $ArgumentList
}

function Get-HostAdapter([string] $CimSession, [switch] $Physical) {
    # A session needs WinRM too, even one with this computer.
    if ($CimSession -eq $env:COMPUTERNAME) { return Get-NetAdapter -Physical:$Physical }
    Get-NetAdapter -CimSession $CimSession -Physical:$Physical
}

function Get-HostGpu([string] $CimSession) {
    # Get-VMHostPartitionableGpu is only documented with a session.
    Get-HostInstance -ComputerName $CimSession -Namespace 'root\virtualization\v2' -ClassName Msvm_PartitionableGpu
}

function Get-AllNodes { Get-RunningNodes }

function Get-RunningNodes { ($Cluster -split '\.')[0] }

function Test-Member([string] $Name) { $Name -eq (Get-RunningNodes) }

function Get-Role { }

function Get-VMResource { }

function Get-UnlistedVM { }

function Get-Migration { }

function Wait-Pool { }

function Get-SharedVolumeSpace { Get-NodeSpace (Get-RunningNodes) }

function Assert-Host {
    # The steps reach the host by its short name, which another domain can have too.
    $name, $domain = $Cluster -split '\.', 2
    try { $system = Get-HostInstance -ComputerName $name -ClassName Win32_ComputerSystem }
    catch { throw "$name doesn't answer. Run this on $name itself, or allow Windows Remote Management there. $($_.Exception.Message)" }
    if ($system.Name -ne $name -or ($domain -and $system.Domain -ne $domain)) {
        throw "The name $name leads to $($system.Name) in $($system.Domain), and not to $Cluster."
    }
    $service = Get-HostInstance -ComputerName $name -ClassName Win32_Service -Filter "Name='ClusSvc'"
    if ($service | Where-Object { $_.Name -eq 'ClusSvc' -and ($_.Started -or $_.StartMode -ne 'Disabled') }) {
        throw "$name has become a node of a cluster since it was read. Read that cluster, and plan again."
    }
    try { $null = Get-VMHost -ComputerName $name }
    catch {
        $remedy = 'Use an account in the group Hyper-V Administrators, or Run as administrator.'
        throw "Hyper-V on $name doesn't answer this account. $remedy $($_.Exception.Message)"
    }
}

function Assert-Hosts([string[]] $Member, [string[]] $Outside) {
    Assert-Host
    foreach ($name in @(@($Member) + @($Outside) | Where-Object { $_ -and -not (Test-Member $_) })) {
        throw "The steps use $name, which isn't $Cluster."
    }
}

function Assert-Node([string[]] $Name, [string[]] $State) {
    # A host is up if it answers.
    if ($State -contains 'Up') { Assert-Hosts $Name }
}
