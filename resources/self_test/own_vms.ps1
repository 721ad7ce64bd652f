#requires -Version 5.1
# What Test this computer does without hvgui's steps: it looks at this computer, and creates, reads and removes its VMs.
# The last part of -Folder is random, and the names of its VMs begin with it. The result is one line of JSON.
param(
    [Parameter(Mandatory = $true)] [ValidateSet('inspect', 'reserve', 'create', 'read', 'start', 'checkpoint', 'remove')] [string] $Action,
    [Parameter(Mandatory = $true)] [ValidatePattern('^[A-Za-z]:\\(.+\\)?hvgui-check-[0-9a-f]{16}\z')] [string] $Folder,
    [string] $Id,
    [string] $Disc
)

$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$ConfirmPreference = 'None'
$OwnName = $Folder -replace '.*\\'
$Virtualization = 'root\virtualization\v2'

function Test-OwnName([string] $Name) {
    @($OwnName, "$OwnName-renamed", "$OwnName-import", "$OwnName-copy", "$OwnName-live", "$OwnName-new") -contains $Name
}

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
    $hyperV = Get-Module -Name Hyper-V | Select-Object -First 1
    @{
        powershell = "$($PSVersionTable.PSVersion)"
        hyper_v_module = "$($hyperV.Version)"
        language = "$PSUICulture"
        is_server = $system.ProductType -gt 1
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
    Copy-Item -LiteralPath $Disc -Destination "$Folder\empty.iso"
    $disk = "$Folder\$OwnName\system.vhdx"
    # Without -SwitchName, its adapter joins no switch.
    $vm = Hyper-V\New-VM -Name $OwnName -Path $Folder -Generation 2 -MemoryStartupBytes 256MB -NewVHDPath $disk -NewVHDSizeBytes 64MB
    # It has no guest that could prepare a production checkpoint.
    Hyper-V\Set-VM -VM $vm -StaticMemory -ProcessorCount 1 -AutomaticStartAction Nothing -AutomaticStopAction TurnOff -CheckpointType Standard
    # A server has automatic checkpoints off by default, and 2016 lacks the setting.
    if ($vm.AutomaticCheckpointsEnabled -eq $false) { Hyper-V\Set-VM -VM $vm -AutomaticCheckpointsEnabled $true }
    Hyper-V\Export-VM -VM $vm -Path "$Folder\export"
    @{ id = "$($vm.Id)" }
}

function Get-ChosenVM {
    $vms = @(Get-OwnVM | Where-Object { "$($_.Id)" -eq $Id })
    if ($vms.Count -ne 1) { throw "The test's VM is no longer in its folder." }
    $vms[0]
}

function Get-DiskFacts($Drive) {
    @{
        path = "$($Drive.Path)"
        slot = "$($Drive.ControllerType) $($Drive.ControllerNumber):$($Drive.ControllerLocation)"
        size_bytes = [long] (Hyper-V\Get-VHD -Path $Drive.Path).Size
    }
}

function Get-BootEntry($VM) {
    # By the device's ID, so that this also tests how the collector and the step tell a DVD drive.
    $dvds = @(Hyper-V\Get-VMDvdDrive -VM $VM | ForEach-Object { "$($_.Id)" })
    foreach ($entry in @((Hyper-V\Get-VMFirmware -VM $VM).BootOrder | Where-Object { $_ })) {
        if ($entry.Device -and $dvds -contains "$($entry.Device.Id)") { 'DvdDrive' }
        elseif ("$($entry.BootType)" -eq 'Network') { 'Network' }
        else { 'HardDiskDrive' }
    }
}

function Get-OwnVMFacts {
    $facts = foreach ($vm in @(Get-OwnVM)) {
        $memory = Hyper-V\Get-VMMemory -VM $vm
        $adapters = @(Hyper-V\Get-VMNetworkAdapter -VM $vm)
        $checkpoints = @(Hyper-V\Get-VMSnapshot -VM $vm)
        @{
            id = "$($vm.Id)"; name = "$($vm.Name)"; state = "$($vm.State)"; generation = [int] $vm.Generation
            notes = "$($vm.Notes)"; configuration_folder = "$($vm.ConfigurationLocation)"
            processors = [int] $vm.ProcessorCount; uptime_ms = [long] $vm.Uptime.TotalMilliseconds
            is_dynamic = [bool] $memory.DynamicMemoryEnabled; startup_bytes = [long] $memory.Startup
            minimum_bytes = [long] $memory.Minimum; maximum_bytes = [long] $memory.Maximum
            start_action = "$($vm.AutomaticStartAction)"; start_delay_seconds = [int] $vm.AutomaticStartDelay
            checkpoint_type = "$($vm.CheckpointType)"; boot_entries = @(Get-BootEntry $vm)
            vlans = @($adapters | ForEach-Object { [int] $_.VlanSetting.AccessVlanId })
            connected_adapters = @($adapters | Where-Object { $_.SwitchName }).Count
            discs = @(Hyper-V\Get-VMDvdDrive -VM $vm | Where-Object { $_.Path }).Count
            checkpoints = @($checkpoints | Where-Object { -not $_.IsAutomaticCheckpoint }).Count
            automatic_checkpoints = @($checkpoints | Where-Object { $_.IsAutomaticCheckpoint }).Count
            has_automatic_setting = $null -ne $vm.AutomaticCheckpointsEnabled
            disks = @(Hyper-V\Get-VMHardDiskDrive -VM $vm | ForEach-Object { Get-DiskFacts $_ })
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
    # Remove-VM returns before it has merged the checkpoints, so their files can be open for a moment.
    for ($second = 0; $second -lt 30; $second++) {
        try { return Remove-Item -LiteralPath $Folder -Recurse -Force }
        catch { Start-Sleep -Seconds 1 }
    }
    Remove-Item -LiteralPath $Folder -Recurse -Force
}

function Wait-OwnMerge($VM) {
    # Turning a VM off merges its automatic checkpoint, and Hyper-V refuses most commands meanwhile.
    for ($second = 0; $second -lt 60 -and "$((Hyper-V\Get-VM -Id $VM.Id).OperationalStatus)" -match 'MergingDisks'; $second++) {
        Start-Sleep -Seconds 1
    }
}

function Start-OwnVM {
    Hyper-V\Start-VM -VM (Get-ChosenVM)
    @{}
}

function New-OwnCheckpoint {
    Hyper-V\Checkpoint-VM -VM (Get-ChosenVM) -SnapshotName 'Base'
    @{}
}

function Remove-Everything {
    # One failure must not keep the rest from being removed.
    $left = @()
    foreach ($vm in @(Get-OwnVM)) {
        try {
            if ("$($vm.State)" -notmatch '^Off|^Saved') { Hyper-V\Stop-VM -VM $vm -TurnOff -Force }
            Wait-OwnMerge $vm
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

try {
    $result = switch ($Action) {
        'inspect' { Get-Computer }
        'reserve' { New-OwnFolder }
        'create' { New-OwnVM }
        'read' { Get-OwnVMFacts }
        'start' { Start-OwnVM }
        'checkpoint' { New-OwnCheckpoint }
        'remove' { Remove-Everything }
    }
}
catch { $result = @{ error = "$($_.Exception.Message)"; error_id = "$($_.FullyQualifiedErrorId)" } }
# Only ASCII passes every code page of the console.
$line = ConvertTo-Json -InputObject $result -Depth 6 -Compress
Write-Output ([regex]::Replace($line, '[^ -~]', { param($found) '\u{0:x4}' -f [int] [char] $found.Value }))
exit 0
