# ----- A block that is pasted into a console. It gets those of these variables and functions that it uses.
# The functions replace those of a runbook, which need its parameters and its files. Nothing here may outlast the block.

$Ignore = @()  # the roles, VMs, nodes, volumes, drives and switches that you accept as they are
$acceptedObstacles = @()
$RepairMinutes = 720
$Minutes = 60
$isPreview = $false
$isRepeated = $false
$isSearchDone = $false
$rehearsedOn = $Cluster
$progressFile = 'the note of its drain'
$joining = @{}
$wasOnline = @{}
$ownMaintenance = @{}
$knownParents = @{}
$homes = @{}
$noted = @{}
$began = Get-Date

function Write-Entry([string] $Text) { Write-Host $Text }

function Add-Leftover([string] $Text) { Write-Host $Text }

function Write-Advice([string] $Text) { Write-Host "Warning: $Text" }

function Get-OrIgnore([string] $Name) { ", or add '$Name' to `$Ignore" }

function Confirm-Clear([string] $Subject, [scriptblock] $Check, [switch] $AtStart) {
    # A block has no preflight, so this stops it. -AtStart: only before its first drain, which may itself leave faults.
    if (Test-Ignored $Subject) { return }
    $stops = -not ($AtStart -and $noted["checked $Subject"])
    $noted["checked $Subject"] = $true
    $findings = @(& $Check)
    if ($findings -and $stops) { throw "$($findings -join ' ') See to that first$(Get-OrIgnore $Subject)." }
    foreach ($finding in $findings) { Write-Advice $finding }
}

function Save-Progress { }

function Confirm-Window { }

function Save-Value($Value, [string] $Of = 'step') { $noted[$Of] = "$Value" }

function Wait-ByHand([string] $What) {
    Write-Host $What
    if ("$(Read-Host 'Do this by hand, then type done')".Trim() -ne 'done') { throw "The manual work wasn't confirmed." }
}

function Invoke-Work([string[]] $Node, [switch] $IfGiven) {
    if (-not $IfGiven) { Wait-ByHand "Drained: $($Node -join ', '). Do the maintenance now." }
}
