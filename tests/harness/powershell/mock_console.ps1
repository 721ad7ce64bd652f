# A console into which text is pasted. mock_server.ps1 calls it.

function Get-OuterBlocks([string] $Text) {
    # The extents of the outermost script blocks. A text with errors has none that could be trusted.
    $errors = $null
    $whole = [Management.Automation.Language.Parser]::ParseInput($Text, [ref] $null, [ref] $errors)
    if ($errors) { return }
    $whole.FindAll({ $args[0] -is [Management.Automation.Language.ScriptBlockExpressionAst] }, $false).Extent
}

function Split-Pasted([string] $Text) {
    # A console reads lines until they are a whole statement, runs that, and goes on with the next line.
    $statement, $offset = '', 0
    $blocks = @(Get-OuterBlocks $Text)
    foreach ($line in $Text -split "`n") {
        $statement += "$line`n"
        $offset += $line.Length + 1
        # No statement ends inside a block, and parsing it again for each of its lines takes seconds.
        if ($blocks.Where({ $_.StartOffset -lt $offset -and $offset -lt $_.EndOffset })) { continue }
        $errors = $null
        $null = [Management.Automation.Language.Parser]::ParseInput($statement, [ref] $null, [ref] $errors)
        if (@($errors).Where({ $_.IncompleteInput })) { continue }
        $statement
        $statement = ''
    }
    if ($statement) { throw "The console still waits for the end of: $statement" }
}

function global:Test-FailingGuard([int] $Number) {
    # A test puts this before each guard. The log shows where the one that fails was reached.
    if ($Number -eq $global:FailingGuard -and $global:Log -notcontains 'guard fails') { $global:Log.Add('guard fails') }
    $Number -eq $global:FailingGuard
}

function Get-Session {
    @(Microsoft.PowerShell.Utility\Get-Variable -Scope Global).Name
    @(Microsoft.PowerShell.Management\Get-Item Function:*).Name
    "$global:ConfirmPreference $($global:PSDefaultParameterValues.Count)"
}

function Invoke-Statements([string[]] $Statements) {
    $pasteErrors, $statement, $own = @(), $null, $null
    $functionCount = @(Microsoft.PowerShell.Management\Get-Item Function:*).Count
    $own = @(Microsoft.PowerShell.Utility\Get-Variable -Scope 0).Name
    foreach ($statement in $Statements) {
        try { $null = . ([scriptblock]::Create($statement)) 2>$null } catch { $pasteErrors += "$_" }
    }
    $left = @(@(Microsoft.PowerShell.Utility\Get-Variable -Scope 0).Name.Where({ $own -notcontains $_ -and $_ -notin 'foreach', '_', 'PSItem' }))
    if ("$ErrorActionPreference" -ne 'Continue') { $left += 'ErrorActionPreference' }
    if (@(Microsoft.PowerShell.Management\Get-Item Function:*).Count -gt $functionCount) { $left += 'functions' }
    @{ errors = $pasteErrors; commands = @($global:Log); said = @($global:Said); leftovers = @($left) }
}

function Invoke-Paste([string] $Text, [int[]] $FailingGuards) {
    # Pastes a text once for each number, always into the same cluster. With 0, no guard fails.
    $statements = @(Split-Pasted $Text)
    $start = if ($FailingGuards.Count -gt 1) { & $Mocks { ConvertTo-Table $Real } }
    $isChanged = $false
    foreach ($number in $FailingGuards) {
        if ($isChanged) { $global:Real = & $Mocks { ConvertTo-Table $args[0] } $start }
        Reset-Run
        $global:FailingGuard = $number
        $global:Operations += 0  # The mocks would create it.
        if (-not $number) { $session = [Collections.Generic.HashSet[string]] [string[]] @(Get-Session) }
        # A console has the usual preference, and so have the modules in it.
        $global:ErrorActionPreference = 'Continue'
        try { $result = Invoke-Statements $statements } finally { $global:ErrorActionPreference = 'Stop' }
        if (-not $number) { $result.leftovers += @(Get-Session).Where({ -not $session.Contains($_) -and $_ -ne 'Drained' }) }
        # Setting a property isn't logged.
        $isChanged = [bool] @($global:Log -ne 'guard fails') -or $Text -cmatch '\.[A-Z]\w+ = '
        $result
    }
}
