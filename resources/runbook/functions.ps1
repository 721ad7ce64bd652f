# Functions for the steps, which the last line of this file starts. A check throws if it fails or is inconclusive.

$isPreview = [bool] $WhatIfPreference
$hasOwnTranscript = $PSBoundParameters.ContainsKey('Transcript')
$hasOwnWindow = $PSBoundParameters.ContainsKey('WindowMinutes')
$folder = [IO.Path]::GetDirectoryName($Transcript)
$progressFile = [IO.Path]::Combine($folder, "$($MyInvocation.MyCommand.Name).progress")
$wasOnline = @{}       # the IDs of roles that have to stay online
$joining = @{}         # servers that a step adds to the cluster
$ownMaintenance = @{}  # nodes whose drives this script put into maintenance mode
$oldSettings = @{}     # settings as they were before the night
$acceptedObstacles = @()  # those that a confirmation has accepted
$stops = @{}           # by the number of a step, what names the VMs that it stops
$script:homes = @{}    # the IDs of the roles that each drained node had
$script:noted = @{}    # values that the present step compares afterward
$script:isContinued = $PSBoundParameters.ContainsKey('From')
$script:numbers, $script:forecasts, $script:failures, $script:leftOut, $script:leftovers = @(), @(), @(), @(), @()
$script:firstStep, $script:unfinishedStep, $script:lastBegun, $script:lastDone, $script:minutesNeeded = 0, 0, 0, 0, 0
$script:isRisky, $script:needsDcom, $script:isChanging, $script:isUnwritable = $false, $false, $false, $false
$script:titles, $script:checked, $script:notPassed, $script:toDrain, $script:toTakeDown = '', @(), @(), @(), @()

# ----- Running

function Start-Runbook {
    # Commands from modules go by the global preferences, which -File sets to this script's. With -WhatIf, some would
    # read nothing and so find nothing. Invoke-Step alone decides what runs, and asks.
    $outer = $global:WhatIfPreference, $global:ConfirmPreference, $global:ErrorActionPreference
    $global:WhatIfPreference, $global:ConfirmPreference, $global:ErrorActionPreference = $false, 'None', 'Stop'
    $WhatIfPreference, $ConfirmPreference = $false, 'None'
    try { Invoke-Rounds }
    finally { $global:WhatIfPreference, $global:ConfirmPreference, $global:ErrorActionPreference = $outer }
}

function Invoke-Rounds {
    # The steps are gone through three times: to list them, to check what they need, and to run them.
    try {
        $script:windowEnd = (Get-Date).ToUniversalTime().AddMinutes($WindowMinutes)
        $script:round = 'list'
        Invoke-Runbook
        Read-Progress
        $script:round = 'check'
        Invoke-Runbook
        if (-not $script:firstStep) { throw "There is no step $From or later." }
        try { if ($Work -is [string]) { $script:Work = Find-Work $Work } } catch { Add-Failure 'Work' $_.Exception.Message }
        Start-Preflight
        if ($script:failures -and -not $isPreview) { throw (Get-PreflightResult) }
        if ($From -gt 1 -and $wasOnline.Count -eq 0) {
            Write-Entry "There is no $progressFile from an earlier run. Roles that are already offline won't be detected."
        }
        Add-OnlineRoles 'Online', 'PartialOnline', 'Pending', 'Failed'
        Write-Entry "The runbook $(if ($script:isContinued) { 'continues' } else { 'starts' }) on $Cluster."
        # With these, hvgui compares a transcript with its forecast when neither the lab nor the plan is left.
        foreach ($one in $script:forecasts) { Write-Entry $one -Quiet }
    }
    catch {
        Write-Entry "Nothing was run: $($_.Exception.Message)"
        exit 1
    }
    $script:round = 'run'
    Invoke-Runbook
    if ($isPreview) {
        Write-Entry "Nothing was changed. $(Get-PreflightResult)"
        exit [int] [bool] $script:failures
    }
    Remove-Item -LiteralPath $progressFile -ErrorAction SilentlyContinue -Confirm:$false
    foreach ($one in $script:leftovers) { Write-Entry "Left for you: $one" }
    if ($script:leftOut) { Write-Entry "The runbook finished without these steps: $($script:leftOut -join ', ')." }
    else { Write-Entry 'The runbook is done.' }
    exit 0
}

function Get-PreflightResult {
    if (-not $script:failures) { return 'The preflight found nothing that stops the runbook.' }
    $count = if ($script:failures.Count -eq 1) { 'one problem' } else { "$($script:failures.Count) problems" }
    "The preflight found $count, listed above. To accept a subject as it is, add it to -Ignore. The first: $($script:failures[0])"
}

function Write-Entry([string] $Text, [switch] $Quiet) {
    $entry = '{0}  {1}' -f (Get-Date -Format s), $Text
    if (-not $Quiet) { Write-Host $entry }
    if ($isPreview) { return }
    try { Add-Content -LiteralPath $Transcript -Value $entry -Encoding UTF8 -Confirm:$false }
    catch {
        if (-not $script:isUnwritable) { Write-Host "Can't write to $($Transcript): $($_.Exception.Message)" }
        $script:isUnwritable = $true
    }
}

function Add-Leftover([string] $Text) {
    # What doesn't endanger the cluster doesn't stop the night. It's said again at the end.
    $script:leftovers += $Text
    Write-Entry $Text
}

function Test-Left([string] $Sentence, [scriptblock] $Condition) {
    # The failure may have been that of the connection.
    try { if (& $Condition) { "Left behind: $Sentence" } }
    catch { "Possibly left behind: $Sentence" }
}

function Invoke-Step([int] $Number, [string] $Title, [string] $Forecast, [scriptblock] $Before, [scriptblock] $Run,
    [scriptblock] $After, [int] $Minutes = 5, [string[]] $Hosts, [string[]] $Outside, [string[]] $TakesDown,
    [string] $Seconds = '0', [string] $Phase, [string[]] $Nodes, [int] $MinutesToEnd, [switch] $TakesNodeOut,
    [string[]] $Drains, [string[]] $Warnings, [scriptblock] $LeftBehind, [switch] $StopsVMs, [scriptblock] $Early,
    [int[]] $DependsOn, [string] $Code) {
    if ($script:round -eq 'list') {
        $script:forecasts += "Forecast for step $($Number): $Seconds s | $Phase | $($Nodes -join ', ') | $Title"
        if ($Code) { $script:forecasts += "Step $Number has the code $Code." }
        $script:titles += "$Number $Title; "
        $script:numbers += $Number
        if ($StopsVMs -and $LeftBehind) { $stops[$Number] = $LeftBehind }
        return
    }
    if ($Number -lt $From) { return }
    if ($script:round -eq 'check') { return Test-Step }
    foreach ($needed in @($DependsOn | Where-Object { $script:leftOut -contains $_ })) {
        Write-Entry "Warning: step $Number depends on step $needed, which was left out."
    }
    $isWanted = $PSCmdlet.ShouldProcess("$Title (forecast: $Forecast)", "Step $Number")
    if ($isPreview) { return Show-Step }
    if (-not $isWanted) {
        $script:leftOut += $Number
        Write-Entry "Step $Number was left out: $Title"
        return
    }
    $script:began, $script:isChanging = (Get-Date), $false
    $isRepeated = $Number -eq $script:unfinishedStep
    if (-not $isRepeated) { $script:noted = @{} }
    elseif (Test-DoneEarlier) { return }
    Write-Entry "Step $Number begins: $Title (forecast: $Forecast)"
    try {
        if ($Before) { Wait-Ready }
        # The checks may have waited for hours, and so may the question.
        if ((Confirm-Window $MinutesToEnd) -and $Before) { Wait-Ready }
        # A node that was still restarting may be back by now.
        if ($isRepeated -and (Test-DoneEarlier -Quiet)) { return }
        if ($Run) {
            $script:lastBegun, $script:isChanging = $Number, $true
            Save-Progress
            & $Run | Out-Null
        }
        if ($After) { Wait-For $After $Minutes }
        Add-OnlineRoles 'Online'
        if ($Run) { Complete-Step }
    }
    catch {
        Write-Entry "Step $Number failed: $($_.Exception.Message)"
        Get-LeftBehind | Select-Object -Unique | ForEach-Object { Write-Entry $_ }
        $state = if ($script:isChanging) { 'The step may be partly done.' } else { 'The step changed nothing.' }
        $advice = "$state Nothing after it was run. Fix the cause, then continue with -From $Number."
        if ($Run) { $advice += " If you finish the step by hand instead, continue with -From $($Number + 1)." }
        Write-Entry $advice
        if ($Run -and $oldSettings.Count) { Write-Entry 'Settings that were changed for the night stay so until the step that sets them back.' }
        exit 1
    }
    Write-Entry ('Step {0} done after {1:0} s: {2}' -f $Number, (Get-SecondsSince $script:began), $Title)
}

# The next seven functions belong to Invoke-Step, and use its parameters.

function Test-Step {
    if (-not $script:firstStep) { $script:firstStep = $Number }
    $script:minutesNeeded += [double] $Seconds / 60
    if ($TakesNodeOut) { $script:isRisky = $true }
    foreach ($one in @($Warnings | Where-Object { $_ })) { Write-Entry "Preflight warning (Step $Number): $one" }
    foreach ($needed in $DependsOn) {
        $isSkipped = $needed -lt $From -and $needed -gt $script:lastDone
        if ($isSkipped -or $script:numbers -notcontains $needed) {
            Write-Entry "Preflight warning (Step $Number): It depends on step $needed, which this run leaves out. Make sure that it's done."
        }
    }
    if ($Drains) { $script:toDrain += $Drains }
    if ($TakesDown) { $script:toTakeDown += $TakesDown }
    if ("$Run" -match 'Restart-Computer|Stop-Computer|Get-WmiObject') { $script:needsDcom = $true }
    try { Assert-Hosts $Hosts $Outside } catch { Add-Failure 'Steps' $_.Exception.Message }
    try { if ($TakesDown) { Assert-Elsewhere $TakesDown } } catch { Add-Failure 'Steps' $_.Exception.Message }
    # These checks are for the cluster before any step.
    if ($Early -and $From -le 1 -and -not $script:unfinishedStep -and -not (Test-Ignored "Step $Number")) {
        try { & $Early | Out-Null } catch { Add-Failure "Step $Number" $_.Exception.Message }
    }
}

function Get-LeftBehind {
    if ($script:isChanging -and $LeftBehind) { & $LeftBehind }
    elseif ($script:isChanging -and $After -and -not $Phase) { Get-PartialResult }
    foreach ($earlier in @($stops.Keys | Where-Object { $_ -lt $Number } | Sort-Object)) { & $stops[$earlier] }
    foreach ($name in $script:toDrain) {
        Test-Left "$name is paused." { Get-ClusterNode | Where-Object { $_.Name -eq $name -and "$($_.State)" -eq 'Paused' } }
    }
}

function Get-PartialResult {
    # Goes through the checks of the result without waiting, and without ending at the first value that differs.
    $isPreview, $assertValue = $true, ${function:Assert-Value}
    function Assert-Value([string] $What, $Actual) {
        try {
            & $assertValue $What $Actual @args
            "In place: $What is '$Actual'."
        }
        catch { "Not in place: $($_.Exception.Message)" }
    }
    try { & $After } catch { "Not in place: $($_.Exception.Message)" }
}

function Show-Step {
    # Only the first step finds the cluster as it is now, and a wait for the pool or for moves isn't a failure.
    if ($Number -eq $script:firstStep -and $Before) {
        try { & $Before }
        catch {
            if ($_.Exception -is [TimeoutException]) { Write-Host "    This step would wait: $($_.Exception.Message)" }
            else { Add-Failure "Step $Number" $_.Exception.Message }
        }
    }
    Write-Host ("$Run" -replace '^\s*\n|\s+$')
}

function Wait-Ready {
    # The cluster moves VMs by itself, and a role is Pending meanwhile. So a failed check gets a few more tries.
    try { & $Before }
    catch {
        if ($_.Exception -is [TimeoutException]) { throw }
        Wait-Moves
        Wait-For $Before 2
    }
}

function Test-DoneEarlier([switch] $Quiet) {
    # Work by hand or by -Work leaves nothing to check, unless the step got past it.
    if (-not $Run -or -not $After -or ("$Run" -match 'Wait-ByHand|Invoke-Work' -and $script:noted.Count -eq 0)) { return $false }
    try { $null = & $After }
    catch {
        if (-not $Quiet) { Write-Entry "Step $Number is repeated: $($_.Exception.Message)" }
        return $false
    }
    Write-Entry "Step $Number was done earlier: $Title"
    Complete-Step
    $true
}

function Complete-Step {
    $script:lastBegun, $script:lastDone, $script:noted = $Number, $Number, @{}
    Save-Progress
}

function Start-Timing { $script:timingBegan = Get-Date }

function Stop-Timing([string] $Job) {
    # hvgui learns the speed of the storage from this entry. A repeated step may have found its work half done.
    if ($isRepeated) { return }
    Write-Entry "Timed: $([long] (1000 * (Get-SecondsSince $script:timingBegan))) ms | $Job"
}

function Get-SecondsSince($Moment) {
    # The clocks change in the nights in which clusters are maintained.
    ((Get-Date).ToUniversalTime() - $Moment.ToUniversalTime()).TotalSeconds
}

function Get-Role {
    # Without the cluster's own groups: Available Storage is offline whenever it is empty.
    $groups = @(Get-ClusterGroup)
    if ($groups.Count -eq 0) { throw "Can't determine the roles: the cluster lists no groups." }
    $groups | Where-Object { -not $_.IsCoreGroup -and 'Cluster', 'AvailableStorage' -notcontains "$($_.GroupType)" }
}

function Get-VMResource {
    Get-ClusterResource | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' }
}

function Get-VMResourceOf($Role) {
    $Role | Get-ClusterResource | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' }
}

function Get-VMId($Resource) {
    "$(($Resource | Get-ClusterParameter -Name VmId).Value)"
}

function Get-VMRole([string] $Name, [string] $VMId) {
    # With an ID, the name only saves asking every role for its VM, which takes long.
    $named = Get-ClusterGroup | Where-Object { $_.Name -eq $Name }
    if (-not $VMId) { return $named }
    $own = @(if ($named) { $named | Get-ClusterResource | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' } })
    if ($own | Where-Object { (Get-VMId $_) -eq $VMId }) { return $named }
    foreach ($resource in @(Get-VMResource | Where-Object { (Get-VMId $_) -eq $VMId })) {
        Get-ClusterGroup | Where-Object { $_.Name -eq (Get-NameOf $resource.OwnerGroup) }
    }
}

function Assert-RoleHolds($Role, [string[]] $VMId) {
    # Starting a role starts all of its VMs.
    foreach ($resource in @(Get-VMResourceOf $Role)) {
        if ($VMId -notcontains (Get-VMId $resource)) { throw "The role $($Role.Name) would also start $($resource.Name), which it didn't hold when it was read." }
    }
}

function Add-OnlineRoles([string[]] $State) {
    foreach ($role in @(Get-Role | Where-Object { $State -contains "$($_.State)" })) {
        # A role with several VMs is partly online for as long as one of them is off, which is no fault.
        $isShared = "$($role.State)" -eq 'PartialOnline' -and @(Get-VMResourceOf $role).Count -gt 1
        $wasOnline["$($role.Id)"] = $true
        if ($isShared) { $wasOnline["partly $($role.Id)"] = $true }
    }
}

function Test-Ignored([string] $Name) {
    # With powershell -File, a list arrives as one text.
    $Name -and ($Ignore -contains $Name -or ("$Ignore" -split ',') -contains $Name)
}

function Test-Accepted([string] $Obstacle, [string] $Name) {
    # A confirmation accepts one obstacle of one object. -Ignore accepts all of that object.
    $acceptedObstacles -contains $Obstacle -or (Test-Ignored $Name)
}

function Get-OrIgnore([string] $Name) { ", or add -Ignore '$Name'" }

function Test-AcceptedVolume([string] $Name, [string[]] $Except) {
    # The virtual disk Volume1 of a pool is 'Cluster Virtual Disk (Volume1)' in the cluster, in the language of Windows.
    $own = '^.*?\((.*)\)$'
    $accepted = @($Except) + @($Ignore) + @("$Ignore" -split ',') | ForEach-Object { "$_" -replace $own, '$1' }
    $Name -and $accepted -contains ($Name -replace $own, '$1')
}

# ----- Waiting

function Get-Instruction([int] $LineNumber) {
    # The comments right above a line of the step in $Run. Its commands aren't shown, or a person might run them too.
    $lines, $row = ("$Run" -split '\r?\n'), ($LineNumber - $Run.StartPosition.StartLine - 1)
    $comments = @()
    for (; $row -ge 0 -and $lines[$row] -match '^\s*#\s*(.*)'; $row--) { $comments = @($Matches[1]) + $comments }
    if ($comments) { $comments -join "`n" } else { $Title }
}

function Wait-ByHand([string] $What) {
    if ($What) { Write-Host $What } else { Write-Host (Get-Instruction $MyInvocation.ScriptLineNumber) }
    # Enter alone doesn't count: it is also what a script without a keyboard reads.
    foreach ($attempt in 1, 2, 3) {
        if ("$(Read-Host 'Do this by hand, then type done')".Trim() -eq 'done') { return }
    }
    throw "The manual work wasn't confirmed."
}

function Confirm-Window([int] $MinutesToEnd) {
    # Between two nodes, the cluster is whole, so this is the place to stop. Returns whether it had to ask.
    $left = [math]::Max(0, [math]::Round(($script:windowEnd - (Get-Date).ToUniversalTime()).TotalMinutes))
    if (-not $WindowMinutes -or $MinutesToEnd -le $left) { return $false }
    Write-Entry "The remaining steps are forecast to take $MinutesToEnd min, but the window has $left min left."
    if ("$(Read-Host 'Type go to drain anyway, or press Enter to stop here')".Trim() -ne 'go') {
        throw "The rest doesn't fit into the window. In the next one, add -WindowMinutes with its length."
    }
    $script:began = Get-Date
    $true
}

function Find-Work([string] $Name) {
    # PowerShell doesn't look for update.ps1 in the current folder, and a wrong name must not wait for a drained node.
    foreach ($one in [IO.Path]::Combine($PWD.ProviderPath, $Name), $Name) {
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
        # 3010 is the success of an installation that needs a restart.
        if (0, 3010 -notcontains [int] $global:LASTEXITCODE) { throw "The work on $Node ended with exit code $global:LASTEXITCODE." }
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
            if (0, 3010 -notcontains [int] $global:LASTEXITCODE) { "The work on $Node ended with exit code $global:LASTEXITCODE." }
        }
        catch { "The work on $Node failed: $($_.Exception.Message)" }
    }
    $command, $text = "$Work", ''
    if ($Work -is [scriptblock]) { $text = "$Work" } elseif ($Work.Path) { $command = $Work.Path } else { $text = "$($Work.ScriptBlock)" }
    $running = foreach ($name in $Node) {
        $shell = [powershell]::Create()
        $shell.Runspace = [runspacefactory]::CreateRunspace($Host)
        $shell.Runspace.Open()
        $null = $shell.AddScript("$one").AddArgument($command).AddArgument($text).AddArgument($name).AddArgument($PWD.ProviderPath)
        @{ Shell = $shell; Call = $shell.BeginInvoke() }
    }
    $failures = @(foreach ($each in $running) { $each.Shell.EndInvoke($each.Call); $each.Shell.Runspace.Close() })
    if ($failures) { throw ($failures -join ' ') }
}

function Wait-For([scriptblock] $Check, [int] $Minutes) {
    # Running out of time is final: a wait around this one doesn't try again.
    $deadline, $told = (Get-Date).AddMinutes($Minutes), ''
    while ($true) {
        try { & $Check; return }
        catch {
            if ($_.Exception -is [TimeoutException]) { throw }
            if ($isPreview -or (Get-Date) -ge $deadline) { throw (New-Object TimeoutException $_.Exception.Message) }
            if ($told -ne $_.Exception.Message) { $told = $_.Exception.Message; Write-Entry "Waiting: $told" }
        }
        Start-Sleep -Seconds 5
    }
}

function Test-Soon([scriptblock] $Condition, [string] $Meanwhile) {
    try { Wait-For { if (-not (& $Condition)) { throw $Meanwhile } } 2; $true } catch { $false }
}

function Wait-Work([scriptblock] $Outstanding, [int] $Minutes) {
    # $Outstanding gives a sentence with the progress of each thing that is under way. The minutes count from the last news.
    $seen = @{}
    while ($true) {
        try { $state = @(& $Outstanding) -join ' ' } catch { $state = $_.Exception.Message }
        if (-not $state) { return }
        if ($isPreview) { throw (New-Object TimeoutException $state) }
        if (-not $seen[$state]) {
            $seen[$state], $deadline = $true, (Get-Date).AddMinutes($Minutes)
            Write-Entry "Waiting: $state"
        }
        elseif ((Get-Date) -ge $deadline) {
            $script:isStalled = $true
            throw (New-Object TimeoutException "$state That hasn't changed for $Minutes minutes. Nothing was canceled.")
        }
        Start-Sleep -Seconds 5
    }
}

function Confirm-Progress {
    # A long search calls this for each answer. Only a step that hvgui sends itself has a time to keep.
}

function Get-Move([string[]] $On, [string[]] $Among, [switch] $ToDrain) {
    # With -On, only the roles and the jobs of these nodes count, and the roles $Among some names.
    $pending = @(Get-Role | Where-Object { "$($_.State)" -eq 'Pending' -and -not (Test-Ignored $_.Name) })
    $own = @($pending | Where-Object { -not $On -or $On -contains (Get-NameOf $_.OwnerNode) -or $Among -contains $_.Name })
    $own | ForEach-Object { "$($_.Name) is Pending." }
    # The node that a VM leaves knows how far it is.
    $nodes = @(if ($On) { $On; $own | ForEach-Object { Get-NameOf $_.OwnerNode } })
    Get-Migration $nodes -ToDrain:$ToDrain
}

function Wait-Moves([string[]] $On, [string[]] $Among, [switch] $ToDrain, [switch] $JustAsked) {
    # Nothing shows before the first move of a queue or between two, so it then takes three quiet looks in a row.
    $looksLeft = if ($JustAsked) { 3 } else { 1 }
    while ($true) {
        if (Get-Move $On $Among -ToDrain:$ToDrain) {
            Wait-Work { Get-Move $On $Among -ToDrain:$ToDrain } ([math]::Max(60, $Minutes))
            $looksLeft = 3
        }
        $looksLeft -= 1
        if (-not $looksLeft) { return }
        Start-Sleep -Seconds 5
    }
}

# ----- Roles that leave a node and return

function Save-Home([string[]] $Node) {
    # The cluster forgets which VMs a node had as soon as it is resumed. A repeated drain keeps what the first one found.
    $known = @{}
    foreach ($name in $Node) { $known[$name] = @($script:homes[$name] | Where-Object { $_ }) }
    $taken = @($known.Values | ForEach-Object { $_ })
    foreach ($vm in @(Get-VMResource)) {
        $owner, $id = (Get-NameOf $vm.OwnerNode), "$($vm.OwnerGroup.Id)"
        if (-not $owner -or -not $id) { throw "Can't determine the node and the role of $($vm.Name)." }
        if ($Node -contains $owner -and "$($vm.State)" -eq 'Online' -and $taken -notcontains $id) { $known[$owner] += $id }
    }
    $script:homes.Clear()
    foreach ($name in $Node) { $script:homes[$name] = $known[$name] }
    Save-Progress
}

function Get-RoleAway([string] $Node, [string[]] $Except) {
    Get-Role | Where-Object { $script:homes[$Node] -contains "$($_.Id)" -and $Except -notcontains $_.Name -and -not (Test-Ignored $_.Name) } |
        Where-Object { (Get-NameOf $_.OwnerNode) -ne $Node }
}

function Move-Home([string[]] $Node, [string[]] $Except, [switch] $AfterFailback) {
    # A failback leaves behind what it couldn't move, and what an interrupted drain had moved.
    foreach ($name in $Node) {
        $isKnown = $script:homes.ContainsKey($name)
        if ($isKnown) { Wait-MovesHome $name $Except -JustAsked:$AfterFailback }
        elseif ($AfterFailback) { Wait-Moves -JustAsked }
        else { throw "It isn't known which VMs $name had, because $progressFile is missing. Move them back by hand." }
        foreach ($role in @(Get-RoleAway $name $Except | Where-Object { "$($_.State)" -eq 'Online' })) {
            try { Start-Migration $role $name } catch { Write-Entry "$($role.Name) didn't move: $($_.Exception.Message)" }
        }
    }
    foreach ($name in $Node) {
        Wait-MovesHome $name $Except -JustAsked
        foreach ($role in @(Get-RoleAway $name $Except)) { Move-Straggler $role $name }
    }
}

function Wait-MovesHome([string] $Node, [string[]] $Except, [switch] $JustAsked) {
    $away = @(Get-RoleAway $Node $Except | ForEach-Object { $_.Name })
    Wait-Moves -On $Node -Among $away -JustAsked:($JustAsked -and $away.Count -gt 0)
}

function Move-Straggler($Role, [string] $Node) {
    # The second try waits for its result. A VM that runs on another node is no reason to stop.
    $why = "It's $($Role.State) on $(Get-NameOf $Role.OwnerNode)."
    if ("$($Role.State)" -eq 'Online') {
        Write-Entry "$($Role.Name) didn't move back to $Node. Trying again."
        try { Start-Migration $Role $Node -Wait } catch { $why = $_.Exception.Message }
    }
    if (-not (Get-RoleAway $Node | Where-Object { $_.Name -eq $Role.Name })) { return }
    $script:homes[$Node] = @($script:homes[$Node] -ne "$($Role.Id)")
    Add-Leftover "$($Role.Name) isn't back on $($Node): $why"
}

function Assert-Home([string[]] $Node, [string[]] $Except, [switch] $AfterFailback) {
    foreach ($name in $Node) {
        if (-not $AfterFailback -and -not $script:homes.ContainsKey($name)) { throw "It isn't known which VMs $name had." }
        foreach ($role in @(Get-RoleAway $name $Except)) { throw "$($role.Name) isn't back on $name. Move it$(Get-OrIgnore $role.Name)." }
    }
}

function Start-Role([string] $Name, [string] $On, [string] $VMId) {
    # A drain also moves roles that are offline, and a failback may be moving this one right now.
    Wait-For -Minutes 5 -Check {
        $role = Get-VMRole $Name $VMId | Confirm-One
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

function Get-AllNodes { Get-ClusterNode | ForEach-Object { $_.Name } }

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

function Assert-Listed([string] $What, $List, [string] $Name, [switch] $Not) {
    $isListed = @($List | ForEach-Object { Get-NameOf $_ }) -contains $Name
    if ($isListed -and $Not) { throw "$What is still there." }
    if (-not $isListed -and -not $Not) { throw "$What is missing." }
}

function Assert-Below([string] $What, [string] $Path, [string] $Folder) {
    if (-not "$Path\".StartsWith("$Folder\", 'OrdinalIgnoreCase')) { throw "$What is at '$Path', not in $Folder." }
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

function Assert-Role([string] $Name, [string[]] $State, [string] $On, [string] $VMId) {
    $role = Get-VMRole $Name $VMId
    if (-not $role -and $VMId) { throw "No role in this cluster has the VM that was in $Name, with the ID $VMId." }
    if (-not $role) { throw "There is no role $Name in this cluster." }
    if ($State -notcontains "$($role.State)") { throw "$Name is $($role.State), not $($State -join ' or ')." }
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
        throw "$($role.Name) is still on $Node. Move it$(Get-OrIgnore $role.Name)."
    }
}

function Assert-StillOnline([string[]] $Except) {
    foreach ($role in @(Get-Role)) {
        if (-not "$($role.State)" -or -not "$($role.Id)") { throw "Can't determine the state of $($role.Name)." }
        if ("$($role.State)" -eq 'Online' -or -not $wasOnline["$($role.Id)"]) { continue }
        if ("$($role.State)" -eq 'PartialOnline' -and $wasOnline["partly $($role.Id)"]) { continue }
        if ($Except -contains $role.Name -or (Test-Ignored $role.Name)) { continue }
        throw "$($role.Name) should be online but is $($role.State). Start it$(Get-OrIgnore $role.Name)."
    }
}

function Assert-Witness([switch] $Required) {
    $quorum = Get-ClusterQuorum
    if (-not $quorum) { throw "Can't determine the state of the witness." }
    $witness = $quorum.QuorumResource
    if ($Required -and -not $witness) { throw 'The cluster has no witness, but the lab has one. Add it, or plan again without it.' }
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

function Assert-Storage([string[]] $Except, [switch] $Direct, [string[]] $Drained) {
    $findings = @(Test-Storage $Except -Direct:$Direct -Drained $Drained)
    if ($findings) { throw ($findings -join ' ') }
}

function Test-Storage([string[]] $Except, [switch] $Direct, [string[]] $Drained) {
    # The lost path of a node that is $Drained only warns: no VM uses it, and a restart may cure it.
    $volumes = @(Get-ClusterSharedVolume)
    if ($volumes.Count -eq 0) { 'The cluster lists no Cluster Shared Volumes.' }
    foreach ($volume in $volumes) {
        if (Test-AcceptedVolume $volume.Name $Except) { continue }
        $it = "The Cluster Shared Volume $($volume.Name)"
        if ("$($volume.State)" -ne 'Online') { "$it is $($volume.State), not Online."; continue }
        if (-not $Direct) { continue }
        $infos = @($volume.SharedVolumeInfo | Where-Object { $null -ne $_.RedirectedAccess })
        if ($infos.Count -eq 0) { "Can't determine how $($volume.Name) is accessed." }
        foreach ($info in $infos) {
            if ($info.MaintenanceMode) { "$it is in maintenance mode." }
            if ($info.RedirectedAccess) { "$it is in redirected access." }
        }
        foreach ($node in @(Get-NodesWithoutPath $volume)) {
            $finding = "$it is in redirected access on $node."
            if ($Drained -contains $node) { Write-Advice $finding } else { $finding }
        }
    }
}
