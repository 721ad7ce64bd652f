#requires -Version 5.1
# What check_hyper_v.py does without hvgui: it looks at this computer, and creates, reads and removes its own VMs.
# The last part of -Folder is random, and the names of its VMs begin with it. The result is one line of JSON.
param(
    [Parameter(Mandatory = $true)] [ValidateSet('inspect', 'reserve', 'create', 'read', 'remove')] [string] $Action,
    [Parameter(Mandatory = $true)] [ValidatePattern('^[A-Za-z]:\\(.+\\)?hvgui-check-[0-9a-f]{16}\z')] [string] $Folder
)

$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$ConfirmPreference = 'None'
$OwnName = $Folder -replace '.*\\'
$Virtualization = 'root\virtualization\v2'

function Test-OwnName([string] $Name) { @($OwnName, "$OwnName-copy") -contains $Name }

function Test-InFolder([string] $Path) {
    $Path -notmatch '\\\.\.(\\|$)' -and "$Path\".StartsWith("$Folder\", 'OrdinalIgnoreCase')
}

function Get-OwnVM {
    Hyper-V\Get-VM | Where-Object { (Test-OwnName $_.Name) -and (Test-InFolder $_.ConfigurationLocation) }
}

function Get-Computer {
    $services = @(CimCmdlets\Get-CimInstance -ClassName Win32_Service -Filter "Name='ClusSvc' OR Name='vmms'" | ForEach-Object { $_.Name })
    $system = CimCmdlets\Get-CimInstance -ClassName Win32_OperatingSystem
    $volume = CimCmdlets\Get-CimInstance -ClassName Win32_Volume |
        Where-Object { $_.Name -and $Folder.StartsWith($_.Name, 'OrdinalIgnoreCase') } |
        Sort-Object -Property { $_.Name.Length } | Select-Object -Last 1
    $hasRights = $true
    try { $null = Hyper-V\Get-VMHost } catch { $hasRights = $false }
    @{
        has_cluster_service = $services -contains 'ClusSvc'
        has_hyper_v = $services -contains 'vmms'
        has_rights = $hasRights
        has_parent_folder = [bool] (Test-Path -LiteralPath ($Folder -replace '\\[^\\]+$'))
        windows = "$($system.Version)"
        free_memory_bytes = 1024 * [long] $system.FreePhysicalMemory
        free_space_bytes = [long] $volume.FreeSpace
        is_system_drive = [bool] $volume.BootVolume
    }
}

function New-OwnFolder {
    # Without -Force, this fails if the folder exists. So nothing in it can be somebody else's.
    $null = New-Item -ItemType Directory -Path $Folder
    @{}
}

function New-OwnVM {
    $disk = "$Folder\$OwnName\system.vhdx"
    $vm = Hyper-V\New-VM -Name $OwnName -Path $Folder -Generation 2 -MemoryStartupBytes 256MB -NewVHDPath $disk -NewVHDSizeBytes 64MB
    Hyper-V\Get-VMNetworkAdapter -VM $vm | ForEach-Object { Hyper-V\Remove-VMNetworkAdapter -VMNetworkAdapter $_ }
    $settings = @{ StaticMemory = $true; ProcessorCount = 1; AutomaticStartAction = 'Nothing'; AutomaticStopAction = 'TurnOff' }
    # Windows Server 2016 has no automatic checkpoints, and no parameter for them.
    if ($vm.AutomaticCheckpointsEnabled) { $settings.AutomaticCheckpointsEnabled = $false }
    Hyper-V\Set-VM -VM $vm @settings
    Hyper-V\Export-VM -VM $vm -Path "$Folder\export"
    @{}
}

function Get-OwnVMFacts {
    $facts = foreach ($vm in @(Get-OwnVM)) {
        $memory = Hyper-V\Get-VMMemory -VM $vm
        $disks = foreach ($drive in @(Hyper-V\Get-VMHardDiskDrive -VM $vm)) {
            @{ path = "$($drive.Path)"; size_bytes = [long] (Hyper-V\Get-VHD -Path $drive.Path).Size }
        }
        @{
            id = "$($vm.Id)"; name = "$($vm.Name)"; state = "$($vm.State)"; generation = [int] $vm.Generation
            processors = [int] $vm.ProcessorCount; adapters = @(Hyper-V\Get-VMNetworkAdapter -VM $vm).Count
            is_dynamic = [bool] $memory.DynamicMemoryEnabled; startup_bytes = [long] $memory.Startup
            minimum_bytes = [long] $memory.Minimum; maximum_bytes = [long] $memory.Maximum; disks = @($disks)
        }
    }
    @{ vms = @($facts) }
}

function Get-OwnPlannedVM {
    # Get-VM doesn't list the VM of an import that hasn't finished.
    CimCmdlets\Get-CimInstance -Namespace $Virtualization -ClassName Msvm_PlannedComputerSystem |
        Where-Object { Test-OwnName $_.ElementName }
}

function Remove-PlannedVM($Planned) {
    $service = CimCmdlets\Get-CimInstance -Namespace $Virtualization -ClassName Msvm_VirtualSystemManagementService
    $null = CimCmdlets\Invoke-CimMethod -InputObject $service -MethodName DestroySystem -Arguments @{ AffectedSystem = $Planned }
    # Hyper-V may do it as a job.
    for ($second = 0; $second -lt 30 -and (Get-OwnPlannedVM | Where-Object { $_.Name -eq $Planned.Name }); $second++) {
        Start-Sleep -Seconds 1
    }
}

function Get-FolderUser {
    # Whichever VM still has its configuration, a disk or a disc in the folder, or has the check's name.
    foreach ($vm in @(Hyper-V\Get-VM)) {
        $drives = @(Hyper-V\Get-VMHardDiskDrive -VM $vm) + @(Hyper-V\Get-VMSnapshot -VM $vm | ForEach-Object { $_.HardDrives })
        $paths = @($vm.ConfigurationLocation) + @($drives + @(Hyper-V\Get-VMDvdDrive -VM $vm) | ForEach-Object { $_.Path })
        if ((Test-OwnName $vm.Name) -or ($paths | Where-Object { Test-InFolder $_ })) { $vm.Name }
    }
    Get-OwnPlannedVM | ForEach-Object { $_.ElementName }
}

function Get-Link([string] $Path) {
    # Windows PowerShell follows links when it lists or deletes recursively.
    foreach ($item in @(Get-ChildItem -LiteralPath $Path -Force)) {
        if ("$($item.Attributes)" -match 'ReparsePoint') { $item.FullName }
        elseif ($item.PSIsContainer) { Get-Link $item.FullName }
    }
}

function Remove-OwnFolder {
    $users = @(Get-FolderUser)
    if ($users) { throw "It's still needed by $($users -join ', ')." }
    if (-not (Test-Path -LiteralPath $Folder)) { return }
    $links = @(Get-Link $Folder)
    if ($links) { throw "It contains the link $($links[0]), which leads elsewhere." }
    Remove-Item -LiteralPath $Folder -Recurse -Force
}

function Remove-Everything {
    # One failure must not keep the rest from being removed.
    $left = @()
    foreach ($vm in @(Get-OwnVM)) {
        try {
            if ("$($vm.State)" -notmatch '^Off|^Saved') { Hyper-V\Stop-VM -VM $vm -TurnOff -Force }
            Hyper-V\Remove-VM -VM $vm -Force
        }
        catch { $left += "The VM $($vm.Name) wasn't removed: $($_.Exception.Message)" }
    }
    foreach ($planned in @(Get-OwnPlannedVM)) {
        try { Remove-PlannedVM $planned }
        catch { $left += "The planned VM $($planned.ElementName) wasn't removed: $($_.Exception.Message)" }
    }
    try { Remove-OwnFolder }
    catch { $left += "The folder $Folder wasn't removed: $($_.Exception.Message)" }
    @{ left = $left }
}

$result = switch ($Action) {
    'inspect' { Get-Computer }
    'reserve' { New-OwnFolder }
    'create' { New-OwnVM }
    'read' { Get-OwnVMFacts }
    'remove' { Remove-Everything }
}
# Only ASCII passes every code page of the console.
$line = ConvertTo-Json -InputObject $result -Depth 6 -Compress
Write-Output ([regex]::Replace($line, '[^ -~]', { param($found) '\u{0:x4}' -f [int] [char] $found.Value }))
exit 0
