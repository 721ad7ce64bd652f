# ----- Who else needs a disk file. Windows only locks the files of a VM while it runs.

$knownParents = @{}  # by node and path, the file that a disk was found to build on

function Assert-OwnFiles($VM, [string] $Verb, $Drive = @(Get-AllDrives $VM), [string[]] $Kept, [switch] $AsIfOff) {
    # With -AsIfOff, it may run before the step that stops the VM.
    $files = @(Get-OwnFiles $VM @($Drive | Where-Object { $Kept -notcontains $_.Path }))
    Assert-Unshared $VM $files $Verb -AsIfOff:$AsIfOff
}

function Assert-OwnCheckpoints($VM) {
    Assert-OwnFiles $VM 'merge' -Drive @(Get-AllDrives $VM | Where-Object { $_.Path -like '*.avhd*' })
}

function Assert-OwnState($VM) {
    $discarded = @($VM | Get-VMHardDiskDrive | ForEach-Object { $_.Path }) -like '*.avhd*'
    Assert-Unshared $VM $discarded 'discard'
}

function Assert-Unshared($VM, [string[]] $Path, [string] $Verb, [switch] $AsIfOff) {
    # On another node, a local path means another file.
    $local = @($Path -like '?:*' -notlike '?:\ClusterStorage\*')
    $shared = @($Path | Where-Object { $local -notcontains $_ })
    if ($local) { Assert-Unused $local -On $VM.ComputerName -Except $VM -Verb $Verb -AsIfOff:$AsIfOff }
    if ($shared) { Assert-Unused $shared -Except $VM -Verb $Verb -AsIfOff:$AsIfOff }
}

function Assert-Unused([string[]] $Path, [string[]] $On, $Except, [string] $Verb = 'delete', [switch] $AsIfOff) {
    if ($isSearchDone) { return }
    # Opening every disk again for each merge of a night would take hours. A deletion is worth it.
    # A merge only takes files out of a chain, so a remembered one still has all that are needed.
    if ($Verb -eq 'delete') { $knownParents.Clear() }
    # Nothing valid builds on a file that a running VM writes to.
    $keepsData = 'move', 'change' -contains $Verb
    $written = @(if ($keepsData -and -not $AsIfOff -and "$($Except.State)" -eq 'Running') { $Except | Get-VMHardDiskDrive | ForEach-Object { $_.Path } })
    $mayBeParent = [bool] @($Path | Where-Object { $written -notcontains $_ })
    # After a move, a child can be connected to its parent again. But nobody knows which ones a silent node has.
    $canLose = $mayBeParent -and $Verb -ne 'move'
    $uses = @(Get-AllDiskUses $On "$($Path[0]), which this step would $Verb" $canLose -NeedsEveryNode:$mayBeParent | Where-Object { $_.VM.Id -ne "$($Except.Id)" })
    Find-FileUser $uses $Path { $mayBeParent } $canLose |
        ForEach-Object { throw "$($_.VM.Name) uses $($_.Path), which this step would $Verb." }
}

function Assert-UsableFile($VM, [string] $Path, [string] $As, [string[]] $On) {
    # A file can be the parent of many disks, or the shared disk of many VMs. Any other second use damages it.
    if (-not (Test-DiskFile $VM $Path)) { throw "The file $Path wasn't found. Select another disk." }
    if ($isSearchDone) { return }
    # A new child changes nothing. It only minds a VM that writes to the file, if only by merging a checkpoint.
    $isWritten = $As -ne 'parent disk'
    $uses = @(Get-AllDiskUses $On $Path $isWritten)
    Find-FileUser $uses $Path { $isWritten -or $_.Path -like '*.avhd*' } $isWritten |
        Where-Object { $As -eq 'disk' -or $_.As -ne $As } |
        ForEach-Object { throw "$($_.VM.Name) uses $Path as a $($_.As). Use a copy of it." }
}

function Assert-NoChildDisk([scriptblock] $Lookup, [string[]] $LastKnown, [string[]] $KnownChildren) {
    # The first write of a VM ruins the disks that build on its own. What can't be read never keeps it from starting.
    # While a role is stopped, what was read earlier counts: the VM's $LastKnown disks, and the IDs of its $KnownChildren.
    if ($isSearchDone) { return }
    try {
        $starting = & $Lookup
        $written = $LastKnown
        if (-not $PSBoundParameters.ContainsKey('LastKnown')) {
            $written = @($starting | Get-VMHardDiskDrive | Where-Object { $_.Path -and (Test-CanHaveParent $_) } | ForEach-Object { $_.Path })
        }
        $nodes = @(Get-RunningNodes)
    }
    catch { return Write-Entry "Warning: can't look for disks that build on those of the VM: $($_.Exception.Message)" }
    if (-not $written) { return }
    # On another node, a local path means another file.
    if (-not ($written | Where-Object { Test-SharedPath $_ })) { $nodes = @($starting.ComputerName) }
    $volumes = @($written | ForEach-Object { Get-VolumeOf $_ })
    $all = @(Get-AllDiskUses $nodes "a disk of $($starting.Name)" $false -WithUnlisted)
    foreach ($child in @($all | Where-Object { $_.IsUnlisted -and $KnownChildren -contains $_.VM.Id } | ForEach-Object { $_.VM })) {
        if (Test-Accepted "ruined-vm|$($child.Id)" $child.Name) { continue }
        throw "Starting $($starting.Name) would ruin $($child.Name), whose role is stopped. Start a copy$(Get-OrIgnore $child.Name)."
    }
    $uses = @($all | Where-Object { $_.Path -and $volumes -contains (Get-VolumeOf $_.Path) } |
        Where-Object { $_.VM.ComputerName -eq $starting.ComputerName -or (Test-SharedPath $_.Path) })
    $others = @($uses | Where-Object { $_.VM.Id -ne "$($starting.Id)" -and -not (Test-Accepted "ruined-vm|$($_.VM.Id)" $_.VM.Name) })
    foreach ($child in @(Find-FileUser $others $written { $true } $false | Where-Object { $_.IsParent })) {
        throw "Starting $($starting.Name) would ruin $($child.VM.Name), whose disk builds on $($child.Path). Start a copy$(Get-OrIgnore $child.VM.Name)."
    }
}

function Test-SharedPath([string] $Path) { $Path -match '^(.:\\ClusterStorage|\\)\\' }

function Get-VolumeOf([string] $Path) {
    # The Cluster Shared Volume, the share or the drive.
    $Path -replace '^(.:\\ClusterStorage\\[^\\]+|\\\\[^\\]+\\[^\\]+|.:).*', '$1'
}

function Assert-Harmless([string] $Doubt, [bool] $CanLose, [string] $Obstacle, [string] $Name, [string] $Remedy) {
    # What can't be read only stops a step that could lose its data, and only until that is accepted.
    if ($CanLose -and -not (Test-Accepted $Obstacle $Name)) { throw "$Doubt $Remedy$(Get-OrIgnore $Name)." }
    Write-Entry "Warning: $Doubt"
}

function Assert-HarmlessVM($VM, [string] $Why, [bool] $CanLose) {
    Assert-Harmless "Can't determine the files of $($VM.Name): $Why" $CanLose "unreadable-vm|$($VM.Id)" $VM.Name 'Repair that'
}

function Get-AllDiskUses([string[]] $On, [string] $Needed, [bool] $CanLose, [switch] $WithFolders, [switch] $NeedsEveryNode, [switch] $WithUnlisted) {
    # A VM that isn't clustered stays on a node that is down, and may need any file on shared storage.
    $running, $answering, $listed = @(Get-RunningNodes), @(), @{}
    foreach ($name in @(if ($On) { $On } else { Get-AllNodes })) {
        $uses, $why = @(), "It isn't running."
        if ($running -contains $name) {
            try { $uses, $why = @(Get-DiskUse $name), '' } catch { $why = $_.Exception.Message }
        }
        Confirm-Progress
        if ($why) { Assert-Harmless "Can't ask $name whether one of its VMs needs $Needed. $why" ($CanLose -or $NeedsEveryNode) "silent-node|$name" $name 'Bring the node back' }
        else { $answering += $name }
        foreach ($use in $uses) {
            $listed[$use.VM.Id] = $true
            if ($use.Failure) { Assert-HarmlessVM $use.VM $use.Failure $CanLose }
            elseif ($WithFolders -or $use.As -ne 'folder') { $use }
        }
    }
    foreach ($stopped in @(Get-UnlistedVM $answering $listed)) {
        Assert-HarmlessRole $stopped $CanLose
        if ($WithUnlisted) { @{ VM = $stopped; IsUnlisted = $true } }
    }
}

function Get-UnlistedVM([string[]] $Answering, [hashtable] $Listed) {
    # Stopping a role takes its configuration offline too, and Hyper-V then lists its VM on no node. Its files are intact.
    # The volumes that the role depends on prove nothing, because they may lack that of a parent.
    foreach ($resource in @(Get-VMResource | Where-Object { "$($_.State)" -ne 'Online' -and $Answering -contains (Get-NameOf $_.OwnerNode) })) {
        $id = Get-VMId $resource
        if (-not $Listed.ContainsKey($id)) { @{ Id = $id; Name = Get-NameOf $resource.OwnerGroup; ComputerName = Get-NameOf $resource.OwnerNode } }
        Confirm-Progress
    }
}

function Assert-HarmlessRole($VM, [bool] $CanLose) {
    $doubt = "Can't determine the files of $($VM.Name): its role is stopped, so no node lists it."
    Assert-Harmless $doubt $CanLose "unreadable-vm|$($VM.Id)" $VM.Name 'Start its role'
}

function Get-DiskUse([string] $Node) {
    # The folders and disk files of a node's VMs and of their checkpoints. Hyper-V's cmdlets ask for each VM apart,
    # which takes minutes on a large cluster, while WMI lists them all in two queries.
    $namespace = 'root\virtualization\v2'
    $systems = @{}
    foreach ($settings in @(Get-CimInstance -ComputerName $Node -Namespace $namespace -ClassName Msvm_VirtualSystemSettingData -OperationTimeoutSec 30)) {
        if ($settings.VirtualSystemType -notlike '*:Planned') { $systems["$($settings.InstanceID)"] = $settings }
    }
    $owners = @{}
    $folders = @(foreach ($settings in @($systems.Values | Where-Object { $_.InstanceID -eq "Microsoft:$($_.VirtualSystemIdentifier)" })) {
        $id = "$($settings.VirtualSystemIdentifier)"
        $owners[$id] = @{ Id = $id; Name = $settings.ElementName; ComputerName = $Node }
        @{ VM = $owners[$id]; Path = "$($settings.ConfigurationDataRoot)"; As = 'folder' }
    })
    $disks = @(foreach ($disk in @(Get-CimInstance -ComputerName $Node -Namespace $namespace -ClassName Msvm_StorageAllocationSettingData -OperationTimeoutSec 30)) {
        # A disk's InstanceID begins with that of its VM or checkpoint, and both of those have the ID of the VM.
        $owner = $owners["$($systems[("$($disk.InstanceID)" -replace '\\.*')].VirtualSystemIdentifier)"]
        if (-not $owner -or $disk.ResourceSubType -notlike '*Hard Disk') { continue }
        $as = if ($disk.PersistentReservationsSupported) { 'shared disk' } else { 'disk' }
        foreach ($path in @($disk.HostResource)) { @{ VM = $owner; Path = "$path"; As = $as } }
    })
    # No answer isn't the same as no disks. For a node without VMs, the cmdlets take no time.
    if ($disks) { $folders + $disks } else { Get-DiskUseOfEachVM $Node }
}

function Get-DiskUseOfEachVM([string] $Node) {
    foreach ($one in @(Get-NodeVM $Node)) {
        $owner = @{ Id = "$($one.Id)"; Name = $one.Name; ComputerName = $Node }
        @{ VM = $owner; Path = "$($one.ConfigurationLocation)"; As = 'folder' }
        try {
            foreach ($drive in @(Get-AllDrives $one | Where-Object { $_.Path -and $null -eq $_.DiskNumber })) {
                $as = if ($drive.SupportPersistentReservations) { 'shared disk' } else { 'disk' }
                @{ VM = $owner; Path = "$($drive.Path)"; As = $as }
            }
        }
        catch { @{ VM = $owner; Failure = $_.Exception.Message } }
        Confirm-Progress
    }
}

function Find-FileUser([object[]] $Use, [string[]] $Path, [scriptblock] $IsOpened, [bool] $CanLose) {
    # The uses of some files: first the direct ones, and then those by the parents of each disk that $IsOpened.
    for ($depth = 0; $Use -and $depth -lt 1000; $depth++) {
        $Use | Where-Object { Test-SameFile $_.Path $Path }
        # Get-VHD may be unable to open a shared disk, which has no parent anyway.
        $children = @($Use | Where-Object { $_.As -ne 'shared disk' } | Where-Object $IsOpened)
        Read-Parents $children
        $Use = @(foreach ($child in $children) {
            $parent = Get-ParentFile $child.VM $child.Path $CanLose
            # A merge writes to the first file below those of the checkpoints.
            $as = if ($child.As -eq 'disk' -and $child.Path -like '*.avhd*') { 'disk' } else { 'parent disk' }
            if ($parent) { @{ VM = $child.VM; Path = $parent; As = $as; IsParent = $true } }
        })
    }
}

function Read-Parents([object[]] $Use) {
    # All nodes open their files at once. Get-ParentFile opens those on shares, and finds out why one has no answer.
    $patterns = @{}
    foreach ($one in $Use) {
        $node = "$($one.VM.ComputerName)"
        if ($one.Path -like '\\*' -or $knownParents.ContainsKey("$node|$($one.Path)")) { continue }
        $patterns[$node] += @(Get-DiskPattern $one.Path)
    }
    $nodes = @($patterns.psbase.Keys)
    if (-not $nodes) { return }
    $open = {
        foreach ($pattern in $args[0]["$env:COMPUTERNAME"]) {
            try { Get-VHD -Path $pattern -ErrorAction Stop | ForEach-Object { @{ Key = "$env:COMPUTERNAME|$($_.Path)"; Parent = "$($_.ParentPath)" } } }
            catch { continue }
        }
    }
    try {
        Invoke-Command -ComputerName $nodes -ScriptBlock $open -ArgumentList $patterns -ErrorAction SilentlyContinue |
            ForEach-Object { $knownParents[$_.Key] = $_.Parent; Confirm-Progress }
    }
    catch { return }
}

function Get-ParentFile($VM, [string] $Path, [bool] $CanLose) {
    $key = "$($VM.ComputerName)|$Path"
    if ($knownParents.ContainsKey($key)) { return $knownParents[$key] }
    try { $knownParents[$key] = "$((Open-DiskFile $VM.ComputerName $Path).ParentPath)" }
    catch {
        $failure = $_
        if (-not (Test-MissingFile $VM.ComputerName $Path $failure)) { Assert-HarmlessVM $VM $failure.Exception.Message $CanLose }
    }
    Confirm-Progress
    $knownParents[$key]
}

function Test-MissingFile([string] $Node, [string] $Path, $Failure) {
    # Whether a file is certain to be gone, so that it needs no parent. A share may only hide it from this account.
    if ($Path -notlike '?:\*' -or $Failure.FullyQualifiedErrorId -match 'AccessDenied|ObjectInUse') { return $false }
    if ('InvalidArgument', 'ObjectNotFound' -notcontains "$($Failure.CategoryInfo.Category)") { return $false }
    # Get-VHD says the same of a damaged file, and of one whose volume is offline.
    $isGone = {
        $file, $root = $args[0].File, $args[0].Root
        if (Test-Path -LiteralPath $file -ErrorAction Stop) { return $false }
        # A folder on the way may be the mount point of a volume that is offline. One that doesn't exist has -1.
        for ($end = $file.LastIndexOf('\'); $end -gt $root.Length; $end = $file.LastIndexOf('\', $end - 1)) {
            $attributes = [int] ([IO.DirectoryInfo] $file.Substring(0, $end)).Attributes
            if ($attributes -ne -1 -and ($attributes -band [int] [IO.FileAttributes]::ReparsePoint)) { return $false }
        }
        $true
    }
    try {
        $place = Get-Space $Node $Path
        if ($place.IsOffline) { return $false }
        Invoke-Command -ComputerName $Node -ScriptBlock $isGone -ArgumentList @{ File = $Path; Root = $place.Root }
    }
    catch { $false }
}

function Assert-NoVMOnVolume([string] $Folder, [switch] $Running, [string[]] $Except) {
    $nodes, $listed = @(Get-RunningNodes), @{}
    foreach ($vm in @(Get-NodeVM $nodes)) {
        $listed["$($vm.Id)"] = $true
        if ($Except -contains $vm.Name) { continue }
        if ($Running -and 'Off', 'Saved' -contains "$($vm.State)") { continue }
        foreach ($path in @(Get-NeededPaths $vm | Where-Object { "$_\".StartsWith("$Folder\", 'OrdinalIgnoreCase') })) {
            throw "$($vm.Name) uses $path, which it didn't in the rehearsal."
        }
    }
    if ($Running) { return }
    foreach ($stopped in @(Get-UnlistedVM $nodes $listed)) { Assert-HarmlessRole $stopped $true }
}

function Get-NeededPaths($VM) {
    # What a VM can't start without: its configuration, its checkpoints, its disks, and their base images.
    $VM.ConfigurationLocation
    if (Get-VMSnapshot -VM $VM) { $VM.SnapshotFileLocation }
    foreach ($drive in @(Get-AllDrives $VM | Where-Object { $_.Path })) {
        $path = "$($drive.Path)"
        for ($depth = 0; $path -and $depth -lt 1000; $depth++) {
            $path
            $path = if (Test-CanHaveParent $drive) { Get-ParentFile $VM $path $true }
        }
    }
}
