# ----- Partners: VMs that stand in for each other, such as domain controllers

function Find-Partner([hashtable] $Partner) {
    # It may have moved, so its node in the lab is only asked first. A VM that the lab has made is known by its name.
    $nodes = @(Get-RunningNodes)
    foreach ($node in @($nodes -eq $Partner.Node) + @($nodes -ne $Partner.Node)) {
        try { $guests = @(Get-Guest $node) } catch { continue }
        foreach ($guest in $guests) {
            if ($guest.Id -eq $Partner.Id -or (-not $Partner.Id -and $guest.Name -eq $Partner.Name)) { return $guest }
        }
    }
}

function Get-Absence([hashtable[]] $Partners, [int] $Seconds) {
    # Why each partner isn't up, or nothing if one is. A VM is Running as soon as it has power.
    $absences = @()
    foreach ($partner in $Partners) {
        $guest = Find-Partner $partner
        $silence = if ($partner.HasHeartbeat) { '^(Lost|Error|NoContact)' } else { '^(Lost|Error)' }
        if (-not $guest) { $why = 'is on no node that answers' }
        elseif ($guest.State -ne 'Running') { $why = "is $($guest.State)" }
        elseif ($guest.Seconds -lt $Seconds) { $why = 'is still booting' }
        elseif ($guest.Heartbeat -match $silence) { $why = 'has no heartbeat' }
        else { return }
        $absences += @{ Text = "$($partner.Name) $why."; IsRunning = $guest -and $guest.State -eq 'Running' }
    }
    $absences
}

function Assert-PartnerUp([string] $Name, [int] $Seconds, [hashtable[]] $Partners) {
    if (Test-Ignored $Name) { return }
    $absences = @(Get-Absence $Partners $Seconds)
    if (-not $absences) { return }
    $refusal = { "No partner of $Name is up. $($absences | ForEach-Object { $_.Text }) Bring one up first$(Get-OrIgnore $Name)." }
    if (-not ($absences | Where-Object { $_.IsRunning })) { throw (& $refusal) }
    Wait-For -Minutes (15 + $Seconds / 60) -Check {
        $absences = @(Get-Absence $Partners $Seconds)
        if ($absences) { throw (& $refusal) }
    }
}
