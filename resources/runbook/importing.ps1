# ----- Imports and copies. These functions only read.

function Get-FolderFile([string] $Node, [string] $Folder) {
    # The files in and below a folder. A node can't pass the account on to a file server.
    $list = {
        try { Get-ChildItem -LiteralPath $args[0] -Recurse -ErrorAction Stop | Where-Object { -not $_.PSIsContainer } }
        catch [Management.Automation.ItemNotFoundException] { }
    }
    if ($Folder -like '\\*') { return & $list $Folder }
    Invoke-Command -ComputerName $Node -ScriptBlock $list -ArgumentList $Folder
}

function Assert-Export([string] $Node, [string] $Folder, [string] $Name, [string[]] $Id) {
    $Folder = $Folder.TrimEnd('\')
    $files = @(Get-FolderFile $Node "$Folder\Virtual Machines" | Where-Object { $_.FullName -match '\.(vmcx|xml)$' })
    if ($files.Count -ne 1) { throw "$Node finds $($files.Count) VMs in $Folder\Virtual Machines. Enter the folder with the export of $Name." }
    $exportedId = $files[0].FullName -replace '.*\\|\.\w+$'
    if ($Id -and $Id -notcontains $exportedId) {
        throw "$Folder contains the VM $exportedId, but $Name has the ID $($Id[-1]). Enter the folder with its export."
    }
}

function Assert-NoVMUses([string] $Node, [string[]] $Folder, [switch] $InPlace) {
    # A VM that is off doesn't lock its files. A copy only reads its export, but a registration would share its disks.
    if ($isSearchDone) { return }
    foreach ($used in @(Get-AllDiskUses @(Get-RunningNodes) $Folder[0] $InPlace.IsPresent -WithFolders)) {
        # The same local path on another node is another folder.
        if ($used.VM.ComputerName -ne $Node -and -not (Test-SharedPath $used.Path)) { continue }
        foreach ($wanted in $Folder) {
            if ("$($used.Path)\".StartsWith($wanted.TrimEnd('\') + '\', 'OrdinalIgnoreCase')) {
                throw "$($used.VM.Name) uses $($used.Path). An export and a copy each need a folder that no VM uses."
            }
        }
    }
}

function Assert-NodeReaches([string] $Node, [string] $Disk) {
    # This computer copies the disks from or to a share, which takes long. Only then would the node need its own access.
    if ($Disk -notlike '\\*') { return }
    try { $null = Get-VHD -Path (Get-DiskPattern $Disk) -ComputerName $Node }
    catch {
        if ("$($_.CategoryInfo.Category)" -ne 'PermissionDenied' -and "$($_.FullyQualifiedErrorId) $_" -notmatch 'AccessDenied|80070005') { return }
        throw "$Node can't open $(Get-VolumeOf $Disk) for this account. Allow that with constrained delegation, or use a folder on the node's own storage."
    }
}

function Get-ExportedDisk([string] $Node, [string] $Folder) {
    if ($Folder -notlike '\\*') { return }
    Get-FolderFile $Node $Folder | ForEach-Object { $_.FullName } | Where-Object { $_ -match '\.vhdx?$' } | Select-Object -First 1
}

function Assert-EmptyFolder([string] $Node, [string] $Folder) {
    foreach ($file in @(Get-FolderFile $Node $Folder)) {
        throw "The file $($file.FullName) already exists. Rename $Folder, or use another name."
    }
}

function Get-PlannedVM([string] $Node, [string] $Name) {
    Get-CimInstance -ComputerName $Node -Namespace 'root\virtualization\v2' -ClassName Msvm_PlannedComputerSystem |
        Where-Object { $_.ElementName -eq $Name }
}

function Assert-NoPlannedVM([string] $Node, [string] $Name) {
    foreach ($planned in @(Get-PlannedVM $Node $Name)) {
        throw "$Node has a planned VM named $Name ($($planned.Name)). Wait if it's being imported, and remove it otherwise."
    }
}

function Assert-NoRoleNamed([string] $Name) {
    if (Get-ClusterGroup | Where-Object { $_.Name -eq $Name }) { throw "The cluster already has a role named $Name." }
}

function Assert-HasSwitch([string] $Node, [string[]] $Name) {
    $switches = @(Get-VMSwitch -ComputerName $Node | ForEach-Object { $_.Name })
    foreach ($missing in @($Name | Where-Object { $switches -notcontains $_ })) { throw "$Node has no virtual switch named $missing." }
}

function Get-FolderSize([string] $Node, [string] $Folder) {
    $bytes = [long] 0
    foreach ($file in @(Get-FolderFile $Node $Folder)) { $bytes += $file.Length }
    $bytes
}

function Get-ExportedFileSize([string] $Node, [string] $Folder, [string] $Name, [long] $AtLeast) {
    $bytes = $AtLeast
    foreach ($file in @(Get-FolderFile $Node $Folder | Where-Object { ($_.FullName -replace '.*\\') -eq $Name })) {
        $bytes = [math]::Max($bytes, [long] $file.Length)
    }
    $bytes
}
