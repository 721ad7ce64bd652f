# ----- Preflight: it only reads, and lists every failure at once

function Start-Preflight {
    Test-Ready 'Folder' -Always { Test-Folder }
    Invoke-Preflight
    $passed = @($script:checked | Where-Object { $script:notPassed -notcontains $_ })
    if ($passed) { Write-Entry "Preflight passed: $($passed -join ', ')." }
}

function Test-Ready([string] $Subject, [scriptblock] $Check, [switch] $Always, [switch] $AtStart, [switch] $Advice) {
    # A check returns or throws its findings. They stop a run that takes a node out, or with -Always any run.
    # -AtStart: it compares with the cluster before step 1, so it only warns a continued run. -Advice: it only warns.
    if ($script:checked -notcontains $Subject) { $script:checked += $Subject }
    $isMidway = $script:firstStep -gt 1 -or $script:unfinishedStep
    $stops = ($Always -or $script:isRisky) -and -not ($Advice -or ($AtStart -and $isMidway) -or (Test-Ignored $Subject))
    $findings = @(try { & $Check } catch { $_.Exception.Message })
    foreach ($finding in $findings) {
        if ($stops) { Add-Failure $Subject $finding } else { Write-Advice $finding }
    }
}

function Confirm-Clear([string] $Subject, [scriptblock] $Check, [switch] $AtStart) {
    # A check of the preflight, repeated before a drain. The preflight or a confirmation has decided, so it only warns.
    if ($isSearchDone -or (Test-Ignored $Subject)) { return }
    foreach ($finding in @(& $Check)) { Write-Advice $finding }
}

function Add-Failure([string] $Subject, [string] $Text) {
    if ($script:failures -contains $Text) { return }
    $script:failures += $Text
    $script:notPassed += $Subject
    Write-Entry "Preflight failed ($Subject): $Text"
}

function Write-Advice([string] $Text) {
    if ($script:round -eq 'run') { return Write-Entry "Warning: $Text" }
    $script:notPassed += $Subject
    Write-Entry "Preflight warning ($Subject): $Text"
}

function Skip-Subject {
    # What wasn't looked at isn't listed as passed.
    $script:notPassed += $Subject
}

function Join-Few([string[]] $Name) {
    $text = @($Name | Sort-Object | Select-Object -First 10) -join ', '
    if ($Name.Count -gt 10) { "$text and $($Name.Count - 10) more" } else { $text }
}

function Test-Folder {
    $file = "$progressFile.test.progress"
    try {
        Set-Content -LiteralPath $file -Value 'test'
        Remove-Item -LiteralPath $file
    }
    catch { "Can't write the transcript to '$folder'. Use another folder, or -Transcript. $($_.Exception.Message)" }
}

function Test-Nodes([hashtable[]] $Planned) {
    $actual = @(Get-ClusterNode)
    $names = @($Planned | ForEach-Object { $_.Name })
    foreach ($node in @($actual | Where-Object { $names -notcontains $_.Name })) { "$($node.Name) is a node that the lab doesn't have." }
    foreach ($plan in $Planned) {
        $node = $actual | Where-Object { $_.Name -eq $plan.Name }
        if (-not $node) { "$($plan.Name) isn't a node of $Cluster."; continue }
        if ('Up', $plan.State -notcontains "$($node.State)") { "$($node.Name) is $($node.State), not $($plan.State)." }
        if ("$($node.DrainStatus)" -eq 'InProgress') { "$($node.Name) is being drained." }
        if (-not $node.BuildNumber) { Write-Advice "Can't determine the release of $($node.Name)." }
        elseif ($node.BuildNumber -lt $plan.Builds[0] -or $node.BuildNumber -gt $plan.Builds[1]) {
            "$($node.Name) has build $($node.BuildNumber), which is another release of Windows Server than in the lab."
        }
    }
}

function Test-Setting([string] $Name, $Actual, [int] $Planned) {
    if ($null -eq $Actual) { Write-Advice "Can't determine $Name." }
    elseif ([long] $Actual -ne $Planned) { "$Name is $([long] $Actual), but $Planned in the lab." }
}

function Test-Roles([hashtable[]] $Planned, [int] $Megabytes) {
    # VMs come, go and move between an inventory and the night. The steps cope with that, but the forecast may be off.
    $actual, $missing, $moved, $reranked = @{}, @(), @(), @()
    foreach ($vm in @(Get-VMResource)) {
        $actual[(Get-NameOf $vm.OwnerGroup)] = $vm
    }
    foreach ($plan in @($Planned | Where-Object { $_ })) {
        $vm = $actual[$plan.Role]
        $actual.Remove($plan.Role)
        if (-not $vm) { $missing += $plan.Role; continue }
        if ((Get-NameOf $vm.OwnerNode) -ne $plan.Node) { $moved += $plan.Role }
        if ($null -ne $plan.Priority -and $vm.OwnerGroup.Priority -ne $plan.Priority) { $reranked += $plan.Role }
    }
    $new = @($actual.psbase.Keys)
    if ($new) { "Not in the lab: $(Join-Few $new)." }
    if ($missing) { "Only in the lab: $(Join-Few $missing)." }
    if ($moved) { "On another node than in the lab: $(Join-Few $moved)." }
    if ($reranked) { "With another priority than in the lab: $(Join-Few $reranked)." }
    $failed = @(Get-Role | Where-Object { "$($_.State)" -eq 'Failed' } | ForEach-Object { $_.Name })
    if ($failed) { "Failed: $(Join-Few $failed)." }
    if (-not $Megabytes) { return }
    $used = 0
    foreach ($name in @(Get-RunningNodes)) { $used += Get-UsedMemory $name }
    if ($used -gt 1.1 * $Megabytes) { "The VMs have $([int] $used) MB of memory, but $Megabytes MB in the lab." }
}

function Test-EachNode([string] $Way, [scriptblock] $Ask, [string[]] $Asked = @(Get-RunningNodes)) {
    if ($Asked.Count -eq 0) { 'The cluster lists no node that is up.' }
    foreach ($node in $Asked) {
        try { $null = & $Ask }
        catch [Management.Automation.CommandNotFoundException] { return Write-Advice "This computer can't test $($Way): $($_.Exception.Message)" }
        catch { "$node doesn't answer over $($Way): $($_.Exception.Message)" }
    }
}

function Test-Dcom {
    # Windows PowerShell restarts and shuts down other computers over DCOM.
    if ($script:needsDcom) { Test-EachNode 'DCOM' { Get-WmiObject -Class Win32_OperatingSystem -ComputerName $node } }
    else { Skip-Subject }
}

function Assert-Dcom([string[]] $Name) {
    # Otherwise a node would be drained for a restart that can't be sent.
    if (Test-Ignored 'DCOM') { return }
    foreach ($finding in @(Test-EachNode 'DCOM' { Get-WmiObject -Class Win32_OperatingSystem -ComputerName $node } $Name)) { throw $finding }
}
