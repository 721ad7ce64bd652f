# ----- One step that hvgui sends by itself. These functions replace those above, which need a person and their files.

function Write-Entry([string] $Text, [switch] $Quiet) { Write-Host (ConvertTo-Ascii $Text) }

function Save-Progress { }

function Wait-ByHand { throw 'This step needs a person. Save it as a runbook instead.' }

function ConvertTo-Ascii([string] $Text) {
    # The console's code page would lose letters, and a name must not be able to begin a line of its own.
    ' ' + [regex]::Replace($Text, '[^ -\[\]-~]', { param($found) '\u{0:x4}' -f [int] [char] $found.Value })
}

function Stop-Step([string] $Stage, [string] $Reason) {
    # Only a runbook has the parameter that some checks advise.
    $Reason = $Reason -replace ",? or add -Ignore '.*'\.", '.'
    Write-Host "hvgui-step $Stage$(ConvertTo-Ascii $Reason)"
    exit [int] ($Stage -ne 'finished')
}

function Invoke-Step([int] $Number, [string] $Title, [string] $Forecast, [scriptblock] $Before, [scriptblock] $Run,
    [scriptblock] $After, [int] $Minutes = 5, [string[]] $Hosts, [string[]] $Outside, [string[]] $TakesDown,
    [string] $Seconds = '0', [string] $Phase, [string[]] $Nodes, [int] $MinutesToEnd, [switch] $TakesNodeOut,
    [string[]] $Drains, [string[]] $Warnings, [scriptblock] $LeftBehind, [switch] $StopsVMs, [scriptblock] $Early) {
    $stage = 'refused'
    try {
        # As in a preview, no check waits: the user has confirmed the step for the cluster as it is now.
        $isPreview = $true
        Assert-Hosts $Hosts $Outside
        Add-OnlineRoles 'Online'
        if ($Before) { & $Before | Out-Null }
        $isPreview = $false
        # A file that is left over, or a process that wakes up late, must not change anything.
        if ([DateTimeOffset]::UtcNow.ToUnixTimeMilliseconds() -gt $SendBy) { throw 'The time to send this step is over.' }
        $stage = 'error'
        Write-Host 'hvgui-step sending'
        & $Run | Out-Null
        $stage = 'unverified'
        if ($After) { Wait-For $After $Minutes }
    }
    catch {
        $sentences = @($_.Exception.Message)
        if ($stage -ne 'refused' -and $LeftBehind) { $sentences += @(& $LeftBehind) }
        Stop-Step $stage ($sentences -join ' ')
    }
    Stop-Step 'finished' ''
}
