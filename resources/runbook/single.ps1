# ----- One step that hvgui sends by itself. These functions replace those above, which need a person and their files.

function Write-Entry([string] $Text, [switch] $Quiet) { Write-Host (ConvertTo-Ascii $Text) }

function Save-Progress { }

function Write-Advice([string] $Text) { Write-Entry "Warning: $Text" }

function Get-OrIgnore { }

function Test-InTime { (Get-Date).ToUniversalTime() -le $script:lastChance }

function Confirm-Progress {
    # Each answer of a long search starts the time to send anew. That never happens after a gap, such as a sleep.
    if (Test-InTime) { $script:lastChance = (Get-Date).ToUniversalTime().AddMilliseconds($SendWithin) }
}

function Wait-ByHand { throw 'This step needs a person. Save it as a runbook instead.' }

function ConvertTo-Ascii([string] $Text) {
    # The console's code page would lose letters, and a name must not be able to begin a line of its own.
    ' ' + [regex]::Replace($Text, '[^ -\[\]-~]', { param($found) '\u{0:x4}' -f [int] [char] $found.Value })
}

function Stop-Step([string] $Stage, [string] $Reason) {
    Write-Host "hvgui-step $Stage$(ConvertTo-Ascii $Reason)"
    exit [int] ($Stage -ne 'finished')
}

function Get-ExceptionChain($Failure) {
    for ($inner = $Failure.Exception; $null -ne $inner; $inner = $inner.InnerException) { $inner }
}

function Get-InnerCode($Exception) {
    # The HResult of most exceptions only names a type of .NET.
    if ($Exception -is [ComponentModel.Win32Exception]) { return $Exception.NativeErrorCode }
    if ($Exception -is [IO.IOException]) { return $Exception.HResult }
    # WMI's results begin at 32768. Smaller numbers are a library's own, and would pass for Win32 errors.
    $code = $Exception.ErrorCode -as [long]
    if ($code -and ($code -lt 0 -or $code -ge 32768)) { $code }
}

function Write-Cause($Failure) {
    # The lines of this script in which it has failed, and the error's ID. Both are the same in every language.
    $frames = @("$($Failure.ScriptStackTrace)" -split '\r?\n' | Where-Object { $_.Contains("$PSCommandPath") })
    # The number is the last one after the path. In some languages, a word follows it.
    $afterPaths = @($frames | ForEach-Object { ($_ -split [regex]::Escape("$PSCommandPath"))[-1] })
    $lines = @($afterPaths | ForEach-Object { [regex]::Match($_, '([0-9]+)[^0-9]*$').Groups[1].Value })
    Write-Host "hvgui-cause $($lines -join ',')$(ConvertTo-Ascii $Failure.FullyQualifiedErrorId)"
    $codes = @(Get-ExceptionChain $Failure | ForEach-Object { Get-InnerCode $_ })
    $unsigned = @($codes | ForEach-Object { [long] $_ -band 4294967295 })
    Write-Host "hvgui-codes $($unsigned -join ',') $($Failure.CategoryInfo.Category)"
}

function Get-RoleOn([string[]] $Node) {
    Get-Role | Where-Object { $Node -contains (Get-NameOf $_.OwnerNode) }
}

function Assert-StillOnline([string[]] $Except) {
    # Only the roles that the step has moved from or to its node count. Others may be stopped meanwhile for any reason.
    $moved = @($wereOnNodes) + @(Get-RoleOn $Nodes | ForEach-Object { "$($_.Id)" })
    foreach ($role in @(Get-Role | Where-Object { $moved -contains "$($_.Id)" })) {
        if (-not "$($role.State)" -or -not "$($role.Id)") { throw "Can't determine the state of $($role.Name)." }
        if ("$($role.State)" -eq 'Online' -or -not $wasOnline["$($role.Id)"] -or $Except -contains $role.Name) { continue }
        if ("$($role.State)" -eq 'Pending') { throw "$($role.Name) is Pending." }
        # A role that isn't on its way doesn't get the step's whole hour.
        Wait-For -Minutes 2 -Check {
            $state = "$((Get-Role | Where-Object { "$($_.Id)" -eq "$($role.Id)" }).State)"
            if ($state -ne 'Online') { throw "$($role.Name) should be online but is $state. Start it." }
        }
    }
}

function Invoke-Step([int] $Number, [string] $Title, [string] $Forecast, [scriptblock] $Before, [scriptblock] $Run,
    [scriptblock] $After, [int] $Minutes = 5, [string[]] $Hosts, [string[]] $Outside, [string[]] $TakesDown,
    [string] $Seconds = '0', [string] $Phase, [string[]] $Nodes, [int] $MinutesToEnd, [switch] $TakesNodeOut,
    [string[]] $Drains, [string[]] $Warnings, [scriptblock] $LeftBehind, [switch] $StopsVMs, [scriptblock] $Early,
    [int[]] $DependsOn, [string] $Code) {
    $stage = 'refused'
    try {
        # As in a preview, no check waits: the user has confirmed the step for the cluster as it is now.
        $isPreview = $true
        $leftMilliseconds = [math]::Min([double] $SendWithin, $SendBy - [DateTimeOffset]::UtcNow.ToUnixTimeMilliseconds())
        $script:began = Get-Date
        $script:lastChance = $script:began.ToUniversalTime().AddMilliseconds($leftMilliseconds)
        Assert-Hosts $Hosts $Outside
        Add-OnlineRoles 'Online'
        $wereOnNodes = @(if ($Nodes) { Get-RoleOn $Nodes | ForEach-Object { "$($_.Id)" } })
        if ($Before) { & $Before | Out-Null }
        # The quick checks are repeated after a long search, in which anything may have changed.
        $isSearchDone = $true
        if ($Before -and (Get-SecondsSince $script:began) -gt 10) { & $Before | Out-Null }
        $isPreview = $false
        # A file that is left over, or a process that wakes up late, must not change anything.
        if (-not (Test-InTime)) { throw 'The time to send this step is over.' }
        $stage = 'error'
        $script:began = Get-Date
        Write-Host 'hvgui-step sending'
        & $Run | Out-Null
        $stage = 'unverified'
        if ($After) { Wait-For $After $Minutes }
    }
    catch {
        Write-Cause $_
        # The cluster's cmdlets often have the reason only in an inner exception.
        $sentences = @()
        foreach ($inner in Get-ExceptionChain $_) {
            if (-not "$sentences".Contains("$($inner.Message)")) { $sentences += $inner.Message }
        }
        # Work that has stalled may still end well, so only the readings can tell.
        if ($script:isStalled -or ($stage -eq 'error' -and $_.Exception -is [TimeoutException])) {
            Write-Entry ($sentences -join ' ')
            exit 1
        }
        if ($stage -ne 'refused' -and $LeftBehind) { $sentences += @(& $LeftBehind) }
        Stop-Step $stage ($sentences -join ' ')
    }
    Stop-Step 'finished' ''
}
