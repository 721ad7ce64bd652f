# ----- Release-specific functions: Windows Server 2008 R2

function Get-FreeMemory([string] $Node) {
    (Get-WmiObject -Class Win32_OperatingSystem -ComputerName $Node).FreePhysicalMemory / 1024
}

function Get-UsedMemory([string] $Node) {
    # Windows itself has about 2 GB of what is in use.
    $system = Get-WmiObject -Class Win32_OperatingSystem -ComputerName $Node
    ($system.TotalVisibleMemorySize - $system.FreePhysicalMemory) / 1024 - 2048
}

function Get-Guest([string] $Node) {
    foreach ($one in @(Get-WmiObject -Namespace 'root\virtualization' -Class Msvm_ComputerSystem -ComputerName $Node)) {
        $state = if ($one.EnabledState -eq 2) { 'Running' } else { 'not running' }
        @{ Name = $one.ElementName; Id = "$($one.Name)"; State = $state; Seconds = $one.OnTimeInMilliseconds / 1000; Heartbeat = '' }
    }
}

function Get-BootTime([string] $Node) {
    (Get-WmiObject -Class Win32_OperatingSystem -ComputerName $Node).LastBootUpTime
}

function Start-Migration($Role, [string] $Node, [switch] $Wait) {
    # A node takes part in only one live migration at a time, so this always waits for its end.
    Move-ClusterVirtualMachineRole -InputObject $Role -Node $Node
}

function Get-Migration([string[]] $On, [switch] $ToDrain) {
    # Only the states of the roles tell.
}

function Get-NodesWithoutPath($Volume) {
    if (@($Volume.SharedVolumeInfo | Where-Object { "$($_.FaultState)" -ne 'NoFaults' }).Count) { 'at least one node' }
}
