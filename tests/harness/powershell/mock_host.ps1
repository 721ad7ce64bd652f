# Mocks for one host without a cluster, which answer from the inventory in the file $env:HOST_INVENTORY.
# The script runs on that host if $env:COMPUTERNAME is its name. There is no FailoverClusters module, and WinRM only
# answers another computer. Each query is appended to the file $env:HOST_CALLS as "protocol name subject".
#
# $env:HOST_CONDITION lists what is wrong: no-rights, refused (a sign-in), no-hyper-v, vmms-stopped, no-vm-list,
# cluster-stopped and cluster-disabled.

function Read-HostInventory { [IO.File]::ReadAllText($env:HOST_INVENTORY) | ConvertFrom-Json }
function Get-OwnEntry { @((Read-HostInventory).hosts)[0] }
function Test-Condition([string] $Name) { "$env:HOST_CONDITION".Split(' ') -contains $Name }
function New-HostError([string] $Id, [string] $Category = 'NotSpecified') {
    [Management.Automation.ErrorRecord]::new([exception] 'Ein Text in der Sprache von Windows.', $Id, $Category, $null)
}

# Notes a query over RPC or WinRM, and fails where Windows would.
function Connect-Host([string] $Protocol, [string] $Computer, [string] $Subject) {
    $own = Get-OwnEntry
    $isHere = $env:COMPUTERNAME -eq $own.ComputerName
    $isOwnName = $isHere -and (@('', '.', $own.ComputerName) -contains $Computer)
    if ($isOwnName -and $Protocol -ne 'WinRM') { $Protocol = 'Local' }
    if ($Protocol -eq 'Hyper-V') { $Protocol = 'WinRM' }
    [IO.File]::AppendAllText($env:HOST_CALLS, "$Protocol $Computer $Subject`n")
    if ($Protocol -eq 'Local') { return }
    $names = @($own.ComputerName, "$($own.ComputerName).$($own.ComputerSystem.Domain)")
    if ($isHere) { $names += 'localhost' }
    if ($names -notcontains $Computer) { throw (New-HostError 'HRESULT 0x800706BA' ConnectionError) }
    if ($isHere -and $Protocol -eq 'WinRM') { throw (New-HostError 'HRESULT 0x80338012' ConnectionError) }
    if (Test-Condition refused) { throw (New-HostError 'HRESULT 0x80070005' PermissionDenied) }
}

function Connect-HyperV([string] $Computer, [string] $Subject) {
    Connect-Host Hyper-V $Computer $Subject
    if ((Test-Condition no-rights) -or (Test-Condition vmms-stopped)) { throw (New-HostError Unspecified) }
}

function Get-HostServices {
    foreach ($service in (Get-OwnEntry).Services) {
        if ($service.Name -eq 'vmms') { $service.Started = -not (Test-Condition vmms-stopped) }
        if ($service.Name -ne 'vmms' -or -not (Test-Condition no-hyper-v)) { $service }
    }
    if (Test-Condition cluster-stopped) { [pscustomobject] @{ Name = 'ClusSvc'; Started = $false; StartMode = 'Auto' } }
    if (Test-Condition cluster-disabled) { [pscustomobject] @{ Name = 'ClusSvc'; Started = $false; StartMode = 'Disabled' } }
}

# The instances of a WMI class. Unknown classes have none.
function Get-HostInstances([string] $Namespace, [string] $Class) {
    $isOfHyperV = $Namespace -like 'root?virtualization*'
    if ($Namespace -like 'root?MSCluster' -or ($isOfHyperV -and (Test-Condition no-hyper-v))) {
        throw (New-HostError 'HRESULT 0x8004100E' MetadataError)
    }
    if ($isOfHyperV -and ((Test-Condition no-rights) -or (Test-Condition vmms-stopped))) { return }
    $inventory = Read-HostInventory
    $own = @($inventory.hosts)[0]
    switch -Wildcard ($Class) {
        Win32_OperatingSystem { $own.OperatingSystem | Add-Member CSName $own.ComputerName -PassThru }
        Win32_ComputerSystem { $own.ComputerSystem | Add-Member Name $own.ComputerName -PassThru }
        Win32_Service { Get-HostServices }
        Win32_Processor { $own.Processors }
        Win32_QuickFixEngineering { $own.Updates }
        Win32_BIOS { $own.Bios }
        Win32_LogicalDisk { $own.SystemVolume }
        MSFT_NetAdapter { $own.NetAdapters }
        Win32_Volume {
            foreach ($drive in $own.Drives) {
                $device = '\\?\Volume{' + $drive.Path[0] + '}\'
                $space = @{ Capacity = $drive.Size; FreeSpace = $drive.FreeSpace; FileSystem = $drive.FileSystem }
                [pscustomobject] ($space + @{ Name = $drive.Path; DeviceID = $device; BootVolume = $drive.Path -eq 'C:\' })
            }
        }
        Msvm_VirtualSystemManagementService { [pscustomobject] @{ Name = 'vmms' } }
        *DynamicMemoryBalancer { [pscustomobject] @{ Name = 'System Balancer'; AvailableMemory = [long] (@($inventory.samples)[0].AvailableMemory / 1MB) } }
    }
}

function Get-WmiObject([string] $Class, [string] $Namespace, [string] $ComputerName, $Filter, [switch] $List) {
    Connect-Host RPC $ComputerName $Class
    if (-not $List) { return Get-HostInstances $Namespace $Class }
    $registry = [pscustomobject] @{ InstallationType = (Get-OwnEntry).OperatingSystem.InstallationType }
    $registry | Add-Member ScriptMethod GetStringValue { @{ sValue = $this.InstallationType } }
    $registry | Add-Member ScriptMethod GetDWORDValue { @{ ReturnValue = 2 } }
    $registry | Add-Member ScriptMethod EnumKey { @{ ReturnValue = 2 } } -PassThru
}

function Invoke-Command([string] $ComputerName, $SessionOption, [scriptblock] $ScriptBlock, [object[]] $ArgumentList = @()) {
    Connect-Host WinRM $ComputerName Invoke-Command
    & $ScriptBlock @ArgumentList
}

function Get-WinEvent {
    if ("$args" -match 'Cluster[\w-]*/') { throw (New-HostError NoMatchingLogsFound ObjectNotFound) }
    throw (New-HostError NoMatchingEventsFound ObjectNotFound)
}

function Get-VM($Id, [string] $ComputerName) {
    Connect-HyperV $ComputerName Get-VM
    if (Test-Condition no-vm-list) { throw (New-HostError Unspecified) }
    (Read-HostInventory).vms | Where-Object { -not $Id -or $_.Id -eq $Id }
}

function Select-DiskFile($Files, [string[]] $Path, [string] $OnError) {
    foreach ($wanted in $Path) {
        $found = @($Files | Where-Object { $_.Path -eq $wanted.Replace('[[]', '[') })
        if ($found) { $found[0] }
        elseif ($OnError -ne 'SilentlyContinue') { throw (New-HostError InvalidParameter InvalidArgument) }
    }
}

function Get-VHD([string[]] $Path, [string] $ComputerName, [string] $ErrorAction) {
    Connect-HyperV $ComputerName Get-VHD
    $vms = (Read-HostInventory).vms
    Select-DiskFile (@($vms.HardDrives) + @($vms.Checkpoints.HardDrives)) $Path $ErrorAction
}

function Get-VMHost([string] $ComputerName) { Connect-HyperV $ComputerName Get-VMHost; (Get-OwnEntry).VMHost }
function Get-VMSwitch([string] $ComputerName) { Connect-HyperV $ComputerName Get-VMSwitch; (Get-OwnEntry).Switches }
function Get-VMMemory($VM) { $VM.Memory }
function Get-VMProcessor($VM) { $VM.Processor }
function Get-VMSnapshot($VM) { $VM.Checkpoints }
function Get-VMDvdDrive($VM) { $VM.DvdDrives }
function Get-VMHardDiskDrive($VM) { $VM.HardDrives }
function Get-VMNetworkAdapter($VM) { $VM.NetworkAdapters }
function Get-VMIntegrationService($VM) { $VM.IntegrationServices }
