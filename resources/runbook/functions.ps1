# Functions for the steps, which the last line of this file starts. A check throws if it fails or is inconclusive.

$isPreview = [bool] $WhatIfPreference
$isContinued = $PSBoundParameters.ContainsKey('From')
$hasOwnTranscript = $PSBoundParameters.ContainsKey('Transcript')
$hasOwnWindow = $PSBoundParameters.ContainsKey('WindowMinutes')
# An unfinished run saves its last step and what it knows about the roles in this file, so that a later run can continue.
$progressFile = [IO.Path]::Combine([IO.Path]::GetDirectoryName($Transcript), "$($MyInvocation.MyCommand.Name).progress")
$wasOnline = @{}
$joining = @{}
$script:homes = @{}
$script:forecasts = @()
$script:leftOut = @()
$script:nothingChecked = $true

# ----- Running

function Start-Runbook {
    try {
        if ($Work -is [string]) { $script:Work = Find-Work $Work }
        # The first round changes nothing: each step only says which hosts it needs.
        $script:isFirstRound = $true
        Invoke-Runbook
        if (-not $script:lastStep) { throw "There is no step $From or later." }
        $script:isFirstRound = $false
        Read-Progress
        Write-Entry "The runbook $(if ($isContinued) { 'continues' } else { 'starts' }) on $Cluster."
        # With these, hvgui compares a transcript with its forecast when neither the lab nor the plan is left.
        foreach ($one in $script:forecasts) { Write-Entry $one -Quiet }
    }
    catch {
        Write-Entry "Nothing was run: $($_.Exception.Message)"
        exit 1
    }
    Invoke-Runbook
    if ($isPreview) { return }
    Remove-Item -LiteralPath $progressFile -ErrorAction SilentlyContinue -Confirm:$false
    if ($script:leftOut) { Write-Entry "The runbook finished without these steps: $($script:leftOut -join ', ')." }
    else { Write-Entry 'The runbook is done.' }
}

function Write-Entry([string] $Text, [switch] $Quiet) {
    $entry = '{0}  {1}' -f (Get-Date -Format s), $Text
    if (-not $Quiet) { Write-Host $entry }
    if (-not $isPreview) { Add-Content -LiteralPath $Transcript -Value $entry -Encoding UTF8 -Confirm:$false }
}

function Invoke-Step([int] $Number, [string] $Title, [string] $Forecast, [scriptblock] $Before, [scriptblock] $Run,
    [scriptblock] $After, [int] $Minutes = 5, [string[]] $Hosts, [string[]] $Outside, [string[]] $TakesDown,
    [string] $Seconds = '0', [string] $Phase, [string[]] $Nodes, [int] $MinutesToEnd) {
    if ($script:isFirstRound) { $script:forecasts += "Forecast for step $($Number): $Seconds s | $Phase | $($Nodes -join ', ') | $Title" }
    if ($Number -lt $From) { return }
    if ($script:isFirstRound) {
        $script:lastStep = $Number
        Assert-Hosts $Hosts $Outside
        if ($TakesDown) { Assert-Elsewhere $TakesDown }
        return
    }
    if (-not $PSCmdlet.ShouldProcess("$Title (forecast: $Forecast)", "Step $Number")) {
        if ($isPreview) { Show-Step $Before $Run; return }
        $script:leftOut += $Number
        Write-Entry "Step $Number was left out: $Title"
        return
    }
    $ConfirmPreference = 'None'
    $script:began, $script:noted = (Get-Date), @{}
    if ($Number -eq $script:unfinishedStep -and $Run -and $After -and "$Run" -notmatch 'Wait-ByHand|Invoke-Work') {
        $isThere = $true
        try { & $After } catch { $isThere = $false; Write-Entry "Step $Number is repeated: $($_.Exception.Message)" }
        if ($isThere) { Write-Entry "Step $Number was done earlier: $Title"; return }
    }
    Write-Entry "Step $Number begins: $Title (forecast: $Forecast)"
    $state = 'The step changed nothing.'
    try {
        if ($MinutesToEnd) { Confirm-Window $MinutesToEnd }
        if ($Before) { & $Before }
        if ($Run) {
            Save-Progress $Number
            $state = 'The step may be partly done.'
            & $Run | Out-Null
        }
        if ($After) { Wait-For $After $Minutes }
        Add-OnlineRoles 'Online'
    }
    catch {
        Write-Entry "Step $Number failed: $($_.Exception.Message)"
        $advice = "$state Nothing after it was run. Fix the cause, then continue with -From $Number."
        if ($Run) { $advice += " If you finish the step by hand instead, continue with -From $($Number + 1)." }
        Write-Entry $advice
        exit 1
    }
    Write-Entry ('Step {0} done after {1:0} s: {2}' -f $Number, (Get-SecondsSince $script:began), $Title)
}

function Get-SecondsSince($Moment) {
    # The clocks change in the nights in which clusters are maintained.
    ((Get-Date).ToUniversalTime() - $Moment.ToUniversalTime()).TotalSeconds
}

function Show-Step([scriptblock] $Before, [scriptblock] $Run) {
    # Only the first step finds the cluster as it is now.
    if ($script:nothingChecked) {
        $script:nothingChecked = $false
        try { if ($Before) { & $Before } } catch { Write-Host "    This step would stop: $($_.Exception.Message)" }
    }
    Write-Host ("$Run" -replace '^\s*\n|\s+$')
}

function Read-Progress {
    $script:unfinishedStep = 0
    $script:windowEnd = (Get-Date).ToUniversalTime().AddMinutes($WindowMinutes)
    if ($isContinued -and (Test-Path -LiteralPath $progressFile)) {
        $lines = @(Get-Content -LiteralPath $progressFile)
        if ($lines[0] -eq $Cluster) {
            if ($From -eq $lines[1]) { $script:unfinishedStep = $From }
            foreach ($line in @($lines | Select-Object -Skip 2)) {
                $kind, $name, $rest = $line -split '\|'
                if ($kind -eq 'home') { $script:homes[$name] = @($rest | Where-Object { $_ }) }
                elseif ($kind -eq 'window') { if (-not $hasOwnWindow) { $script:windowEnd = [datetime] [long] $name } }
                elseif ($kind -ne 'transcript') { $wasOnline[$line] = $true }
                elseif (-not $hasOwnTranscript) { $script:Transcript = [IO.Path]::Combine([IO.Path]::GetDirectoryName($Transcript), $name) }
            }
        }
    }
    if ($From -gt 1 -and $wasOnline.Count -eq 0) {
        Write-Entry "There is no $progressFile from an earlier run. Roles that are already offline won't be detected."
    }
    Add-OnlineRoles 'Online', 'PartialOnline', 'Pending', 'Failed'
}

function Save-Progress([int] $Step) {
    $lines = @($Cluster, $Step, "transcript|$([IO.Path]::GetFileName($Transcript))") + @($wasOnline.Keys)
    if ($WindowMinutes) { $lines += "window|$($script:windowEnd.Ticks)" }
    foreach ($node in @($script:homes.Keys)) { $lines += (@('home', $node) + $script:homes[$node]) -join '|' }
    Set-Content -LiteralPath $progressFile -Value $lines -Encoding UTF8 -Confirm:$false
}

function Get-Role {
    # Without the cluster's own groups: Available Storage is offline whenever it is empty.
    Get-ClusterGroup | Where-Object { -not $_.IsCoreGroup -and 'Cluster', 'AvailableStorage' -notcontains "$($_.GroupType)" }
}

function Add-OnlineRoles([string[]] $State) {
    Get-Role | Where-Object { $State -contains "$($_.State)" } | ForEach-Object { $wasOnline["$($_.Id)"] = $true }
}

function Test-Ignored([string] $Name) {
    # With powershell -File, a list arrives as one text.
    $Ignore -contains $Name -or ("$Ignore" -split ',') -contains $Name
}

# ----- Waiting

function Wait-ByHand([string] $What) {
    # $Run is the step that asks for a person: its comments say what to do.
    if ($What) { Write-Host $What } else { Write-Host ("$Run" -replace '^\s*\n|\s+$') }
    # Enter alone doesn't count: it is also what a script without a keyboard reads.
    foreach ($attempt in 1, 2, 3) {
        if ("$(Read-Host 'Do this by hand, then type done')".Trim() -eq 'done') { return }
    }
    throw "The manual work wasn't confirmed."
}

function Confirm-Window([int] $MinutesToEnd) {
    # Between two nodes, the cluster is whole, so this is the place to stop.
    $left = [math]::Max(0, [math]::Round(($script:windowEnd - (Get-Date).ToUniversalTime()).TotalMinutes))
    if (-not $WindowMinutes -or $MinutesToEnd -le $left) { return }
    Write-Entry "The remaining steps are forecast to take $MinutesToEnd min, but the window has $left min left."
    if ("$(Read-Host 'Type go to drain anyway, or press Enter to stop here')".Trim() -ne 'go') {
        throw "The rest doesn't fit into the window. In the next one, add -WindowMinutes with its length."
    }
    $script:began = Get-Date
}

function Find-Work([string] $Name) {
    # PowerShell doesn't look for update.ps1 in the current folder, and a wrong name must not wait for a drained node.
    foreach ($one in [IO.Path]::Combine("$(Get-Location)", $Name), $Name) {
        $command = $ExecutionContext.InvokeCommand.GetCommand($one, 'All')
        if ($command) { return $command }
    }
    throw "-Work names $Name, which is neither a file nor a command."
}

function Invoke-Work([string[]] $Node, [switch] $IfGiven) {
    $since = Get-Date
    if ($Work -and $Node.Count -gt 1) { Invoke-WorkAtOnce $Node }
    elseif ($Work) {
        $global:LASTEXITCODE = 0
        & $Work $Node[0] | Out-Host
        if ($global:LASTEXITCODE) { throw "The work on $Node ended with exit code $global:LASTEXITCODE." }
    }
    elseif ($IfGiven) { Write-Entry "Step $Number has no work: without -Work, the restart only installs pending updates."; return }
    else { Wait-ByHand "Drained: $($Node -join ', '). Do the maintenance now." }
    Write-Entry ('Step {0} worked for {1:0} s.' -f $Number, (Get-SecondsSince $since))
}

function Invoke-WorkAtOnce([string[]] $Node) {
    # Each node gets a PowerShell session of its own, which has this folder but none of these variables or functions.
    $one = {
        param($Command, $Text, $Node, $Folder)
        $ErrorActionPreference, $global:LASTEXITCODE = 'Stop', 0
        try {
            $null = $ExecutionContext.SessionState.Path.SetLocation([Management.Automation.WildcardPattern]::Escape($Folder))
            if ($Text) { $Command = [scriptblock]::Create($Text) }
            & $Command $Node | Out-Host
            if ($global:LASTEXITCODE) { "The work on $Node ended with exit code $global:LASTEXITCODE." }
        }
        catch { "The work on $Node failed: $($_.Exception.Message)" }
    }
    $command, $text = "$Work", ''
    if ($Work -is [scriptblock]) { $text = "$Work" } elseif ($Work.Path) { $command = $Work.Path } else { $text = "$($Work.ScriptBlock)" }
    $running = foreach ($name in $Node) {
        $shell = [powershell]::Create()
        $shell.Runspace = [runspacefactory]::CreateRunspace($Host)
        $shell.Runspace.Open()
        $null = $shell.AddScript("$one").AddArgument($command).AddArgument($text).AddArgument($name).AddArgument("$(Get-Location)")
        @{ Shell = $shell; Call = $shell.BeginInvoke() }
    }
    $failures = @(foreach ($each in $running) { $each.Shell.EndInvoke($each.Call); $each.Shell.Runspace.Close() })
    if ($failures) { throw ($failures -join ' ') }
}

function Wait-For([scriptblock] $Check, [int] $Minutes) {
    $deadline, $told = (Get-Date).AddMinutes($Minutes), ''
    while ($true) {
        try { & $Check; return }
        catch {
            if ((Get-Date) -ge $deadline) { throw }
            if ($told -ne $_.Exception.Message) { $told = $_.Exception.Message; Write-Entry "Waiting: $told" }
        }
        Start-Sleep -Seconds 5
    }
}

# ----- Roles that leave a node and return

function Save-Home([string[]] $Node) {
    # The cluster forgets which VMs a node had as soon as it is resumed. A repeated drain keeps what the first one found.
    $known = @{}
    foreach ($name in $Node) { $known[$name] = @($script:homes[$name] | Where-Object { $_ }) }
    $taken = @($known.Values | ForEach-Object { $_ })
    foreach ($vm in @(Get-ClusterResource | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' })) {
        $owner, $id = (Get-NameOf $vm.OwnerNode), "$($vm.OwnerGroup.Id)"
        if (-not $owner -or -not $id) { throw "Can't determine the node and the role of $($vm.Name)." }
        if ($Node -contains $owner -and "$($vm.State)" -eq 'Online' -and $taken -notcontains $id) { $known[$owner] += $id }
    }
    $script:homes = $known
    Save-Progress $Number
}

function Get-RoleAway([string] $Node, [string[]] $Except) {
    Get-Role | Where-Object { $script:homes[$Node] -contains "$($_.Id)" -and $Except -notcontains $_.Name -and -not (Test-Ignored $_.Name) } |
        Where-Object { (Get-NameOf $_.OwnerNode) -ne $Node }
}

function Move-Home([string[]] $Node, [string[]] $Except) {
    foreach ($name in $Node) {
        if (-not $script:homes.ContainsKey($name)) {
            throw "It isn't known which VMs $name had, because $progressFile is missing. Move them back by hand."
        }
        foreach ($role in @(Get-RoleAway $name $Except | Where-Object { "$($_.State)" -eq 'Online' })) { Start-Migration $role $name }
    }
}

function Assert-Home([string[]] $Node, [string[]] $Except) {
    foreach ($name in $Node) {
        if (-not $script:homes.ContainsKey($name)) { throw "It isn't known which VMs $name had." }
        foreach ($role in @(Get-RoleAway $name $Except)) { throw "$($role.Name) isn't back on $name. Move it, or add -Ignore '$($role.Name)'." }
    }
}

function Start-Role([string] $Name, [string] $On) {
    # A drain also moves roles that are offline, and a failback may be moving this one right now.
    Wait-For -Minutes 5 -Check {
        $role = Get-ClusterGroup | Where-Object { $_.Name -eq $Name } | Confirm-One
        if ("$($role.State)" -eq 'Online') { return }
        if ((Get-NameOf $role.OwnerNode) -ne $On) { Move-ClusterGroup -InputObject $role -Node $On }
        Start-ClusterGroup -InputObject $role
    }
}

# ----- Lookups

function Confirm-One {
    $found = @($input | Where-Object { $null -ne $_ })
    if ($found.Count -eq 1) { return $found[0] }
    $lookup = $MyInvocation.Line.Substring(0, $MyInvocation.OffsetInLine - 1).Trim(' |'.ToCharArray())
    throw "Exactly one object is needed, but $($found.Count) were found by: $lookup"
}

function Get-NameOf($Object) {
    if ($Object.Name) { "$($Object.Name)" } else { "$Object" }
}

function Test-Member([string] $Name) {
    [bool] (Get-ClusterNode | Where-Object { $_.Name -eq $Name })
}

function Get-RunningNodes {
    Get-ClusterNode | Where-Object { 'Up', 'Paused' -contains "$($_.State)" } | ForEach-Object { $_.Name }
}

# ----- Checks

function Assert-Value([string] $What, $Actual, $Expected, [switch] $AnyOrder, [switch] $OneOf, [switch] $Exact) {
    # An enumeration is its name as well as its number.
    if ($Actual -is [enum] -and $Expected -is [int] -and [int] $Actual -eq $Expected) { return }
    $is = @($Actual | Where-Object { $null -ne $_ } | ForEach-Object { (Get-NameOf $_) -replace "`r" })
    $should = @($Expected | ForEach-Object { "$_" -replace "`r" })
    if ($OneOf -and $is.Count -eq 1 -and $should -contains $is[0]) { return }
    if ($AnyOrder) { $is, $should = @($is | Sort-Object), @($should | Sort-Object) }
    $is, $should = ($is -join ', '), ($should -join ', ')
    if ($is -ne $should -or ($Exact -and $is -cne $should)) { throw "$What is '$is', not '$should'." }
}

function Assert-Below([string] $What, [string] $Path, [string] $Folder) {
    if (-not "$Path\".StartsWith("$Folder\", 'OrdinalIgnoreCase')) { throw "$What is at '$Path', not in $Folder." }
}

function Save-Value($Value, [string] $Of = 'step') {
    $script:noted[$Of] = "$Value"
}

function Assert-Changed([string] $What, $Value, [string] $Of = 'step') {
    if ($null -eq $script:noted[$Of] -or -not "$Value") { throw "Can't determine whether $What has changed." }
    if ("$Value" -eq $script:noted[$Of]) { throw "There is no change in $What." }
}

function Assert-Started([string] $Name, $Seconds) {
    if ($null -eq $Seconds -or $Seconds -gt (Get-SecondsSince $script:began) + 2) { throw "$Name wasn't restarted." }
}

function Assert-Hosts([string[]] $Member, [string[]] $Outside) {
    # Hyper-V's cmdlets go to a host by its name, whatever -Cluster says.
    foreach ($name in @($Member | Where-Object { $_ -and -not $joining[$_] })) {
        if (-not (Test-Member $name)) { throw "The steps use $name, which isn't a node of $Cluster." }
    }
    foreach ($name in @($Outside | Where-Object { $_ })) {
        if ($Cluster -ne $rehearsedOn -and -not (Test-Member $name)) {
            throw "The steps use $name, which was meant for $rehearsedOn and isn't a node of $Cluster."
        }
        $joining[$name] = $true
    }
}

function Assert-Elsewhere([string[]] $Node) {
    foreach ($name in @($Node -eq $env:COMPUTERNAME)) { throw "This script takes $name down. Run it on another computer." }
}

function Assert-Node([string[]] $Name, [string[]] $State) {
    foreach ($one in $Name) {
        $node = Get-ClusterNode | Where-Object { $_.Name -eq $one }
        if (-not $node) { throw "There is no node $one in this cluster." }
        if ($State -notcontains "$($node.State)") { throw "$one is $($node.State), not $($State -join ' or ')." }
    }
}

function Assert-Role([string] $Name, [string] $State, [string] $On) {
    $role = Get-ClusterGroup | Where-Object { $_.Name -eq $Name }
    if (-not $role) { throw "There is no role $Name in this cluster." }
    if ("$($role.State)" -ne $State) { throw "$Name is $($role.State), not $State." }
    if ($On -and (Get-NameOf $role.OwnerNode) -ne $On) { throw "$Name is on $($role.OwnerNode), not on $On." }
}

function Assert-Drained([string] $Node, [string[]] $Except) {
    $resources = @(Get-ClusterResource)
    if (@($resources | Where-Object { Get-NameOf $_.ResourceType }).Count -eq 0) { throw "Can't determine what is running on $Node." }
    foreach ($vm in @($resources | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' })) {
        $role, $owner = (Get-NameOf $vm.OwnerGroup), (Get-NameOf $vm.OwnerNode)
        if ('Offline', 'Failed' -contains "$($vm.State)" -or $Except -contains $role) { continue }
        if (-not $owner) { throw "Can't determine which node is running $($vm.Name)." }
        if ($owner -eq $Node) { throw "$role is still on $Node." }
    }
    # Roles that the lab doesn't have, such as a file server. 2008 R2 has no types of roles, and drains only VMs.
    foreach ($role in @(Get-Role | Where-Object { "$($_.GroupType)" -and "$($_.State)" -eq 'Online' })) {
        if ((Get-NameOf $role.OwnerNode) -ne $Node -or $Except -contains $role.Name -or (Test-Ignored $role.Name)) { continue }
        throw "$($role.Name) is still on $Node. Move it, or add -Ignore '$($role.Name)'."
    }
}

function Assert-StillOnline([string[]] $Except) {
    foreach ($role in @(Get-Role)) {
        if (-not "$($role.State)" -or -not "$($role.Id)") { throw "Can't determine the state of $($role.Name)." }
        if ("$($role.State)" -eq 'Online' -or -not $wasOnline["$($role.Id)"]) { continue }
        if ($Except -contains $role.Name -or (Test-Ignored $role.Name)) { continue }
        throw "$($role.Name) should be online but is $($role.State). Start it, or add -Ignore '$($role.Name)'."
    }
}

function Assert-Witness {
    $quorum = Get-ClusterQuorum
    if (-not $quorum) { throw "Can't determine the state of the witness." }
    $witness = $quorum.QuorumResource
    if ($witness -and "$($witness.State)" -ne 'Online') {
        throw "The witness $(Get-NameOf $witness) isn't known to be online: its state is '$($witness.State)'."
    }
}

function Assert-Memory([string[]] $Node, [int] $Megabytes) {
    $free = 0
    foreach ($name in $Node) { $free += Get-FreeMemory $name }
    if ($free -lt $Megabytes) { throw "$($Node -join ', '): $free MB of memory is free, and $Megabytes MB is needed." }
}

function Assert-Room([string[]] $For, [string[]] $On, [int] $StayingMegabytes) {
    $used = 0
    foreach ($name in $For) { $used += Get-UsedMemory $name }
    Assert-Memory $On ($used - $StayingMegabytes)
}

function Assert-Storage([string[]] $Except, [switch] $Direct) {
    $volumes = @(Get-ClusterSharedVolume)
    if ($volumes.Count -eq 0) { throw 'The cluster lists no Cluster Shared Volumes.' }
    foreach ($volume in $volumes) {
        if ($Except -contains $volume.Name -or (Test-Ignored $volume.Name)) { continue }
        $it = "The Cluster Shared Volume $($volume.Name)"
        if ("$($volume.State)" -ne 'Online') { throw "$it is $($volume.State), not Online." }
        if (-not $Direct) { continue }
        foreach ($info in @($volume.SharedVolumeInfo)) {
            if ($null -eq $info.RedirectedAccess) { throw "Can't determine how $($volume.Name) is accessed." }
            if ($info.MaintenanceMode) { throw "$it is in maintenance mode." }
            if ($info.RedirectedAccess) { throw "$it is in redirected access." }
        }
        foreach ($node in @(Get-NodesWithoutPath $volume)) { throw "$it is in redirected access on $node." }
    }
}
