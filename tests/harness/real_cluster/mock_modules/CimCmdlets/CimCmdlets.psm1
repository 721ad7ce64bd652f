# Mocks every cmdlet with which Watch-HvguiCluster.ps1 could reach another computer.
# The rows of a class on a computer are in the file "<computer> <class>.json" that scripted_cluster.py has written.
# A query hangs for as long as the file "<computer>.hangs" exists. A row's "Lacks" names a column that its class lacks.

. "$PSScriptRoot/../../../powershell/mock_json.ps1"
. "$PSScriptRoot/../../../powershell/mock_events.ps1"

function Read-Rows([string] $Computer, [string] $Class) {
    $path = "$env:HVGUI_MOCKS/$Computer $Class.json"
    [IO.File]::AppendAllText("$path.asked", '.')
    while ([IO.File]::Exists("$env:HVGUI_MOCKS/$Computer.hangs")) {
        [Threading.Thread]::Sleep(20)
    }
    $table = Read-Json ([IO.File]::ReadAllText($path))
    if ($table -is [Collections.IDictionary]) {
        throw [Management.Automation.ErrorRecord]::new([Exception]::new($table.message), $table.id, $table.category, $null)
    }
    $table
}

function Get-Moment([long] $Milliseconds) {
    [DateTimeOffset]::FromUnixTimeMilliseconds($Milliseconds).LocalDateTime
}

function New-CimSession {
    param([Parameter(Mandatory)] [string] $ComputerName, [switch] $SkipTestConnection, [uint32] $OperationTimeoutSec)
    [pscustomobject] @{ ComputerName = $ComputerName }
}

function Get-CimInstance {
    param([Parameter(Mandatory)] $CimSession, [string] $Namespace, [string] $Query, [Parameter(Mandatory)] [uint32] $OperationTimeoutSec)
    if ($Query -notmatch '^SELECT (\*|\w+(?:, \w+)*) FROM (\w+)( WHERE .+)?$') {
        throw "Invalid query: $Query"
    }
    $columns = $Matches[1] -split ', '
    foreach ($row in (Read-Rows $CimSession.ComputerName $Matches[2])) {
        if ($columns -contains $row.Lacks) {
            throw [Management.Automation.ErrorRecord]::new([Exception]::new('Ungueltige Abfrage'), 'HRESULT 0x80041017', 'InvalidArgument', $null)
        }
        $instance = @{}
        if ($columns -contains '*') { $instance = $row.Clone() }
        foreach ($column in $columns) {
            $instance[$column] = $row[$column]
        }
        foreach ($column in 'StartTime', 'LocalDateTime', 'LastBootUpTime') {
            if ($instance[$column]) { $instance[$column] = Get-Moment $row[$column] }
        }
        if ($null -ne $instance.ElapsedTime) { $instance.ElapsedTime = [timespan]::FromTicks(10000 * $row.ElapsedTime) }
        if ($instance.AsynchronousTasks) {
            $instance.AsynchronousTasks = @(foreach ($id in -split $row.AsynchronousTasks) { [pscustomobject] @{ InstanceID = $id } })
        }
        [pscustomobject] $instance
    }
}

function New-PSSessionOption {
    param([switch] $NoMachineProfile, [int] $OpenTimeout, [int] $OperationTimeout, [int] $MaxConnectionRetryCount, [int] $IdleTimeout)
    @{}
}

function Invoke-Command {
    param([Parameter(Mandatory)] [string] $ComputerName, $SessionOption, [scriptblock] $ScriptBlock, $ArgumentList)
    $script:Computer = $ComputerName
    $script:Logs = $null
    $culture = [cultureinfo]::InvariantCulture.Clone()
    $culture.DateTimeFormat.TimeSeparator = '.'
    $culture.NumberFormat.NumberDecimalSeparator = ','
    [cultureinfo]::CurrentCulture = $culture
    $serializer = [Management.Automation.PSSerializer]
    & ([scriptblock]::Create("$ScriptBlock")) $ArgumentList | ForEach-Object { $serializer::Deserialize($serializer::Serialize($_)) }
}

# A field of an event can also be {"Hex": ...} or {"Ms": ...}, for bytes or a moment.
function Read-Logs {
    foreach ($log in (Read-Rows $script:Computer 'Events')) {
        $log.Records = foreach ($entry in $log.Events) {
            $values = @(foreach ($value in $entry.Properties) {
                if ($value.Hex) { , [byte[]] @([regex]::Matches($value.Hex, '..') | ForEach-Object { [Convert]::ToByte($_.Value, 16) }) }
                elseif ($value.Ms) { Get-Moment $value.Ms }
                else { $value }
            })
            New-MockRecord $entry.RecordId ([datetimeoffset] $entry.TimeCreated).UtcDateTime $entry.ProviderName $entry.Id $values $entry.Version $entry.Level $entry.Message
        }
        $log
    }
}

function Get-WinEvent {
    [CmdletBinding()] param([string] $ListLog, [string] $LogName, [string] $FilterXPath, [xml] $FilterXml, [long] $MaxEvents, [switch] $Oldest)
    if (-not $FilterXPath) {
        if (-not $script:Logs) { $script:Logs = Read-Logs }
        $log = $script:Logs | Where-Object { $_.LogName -eq $ListLog + $LogName + $FilterXml.QueryList.Query.Path }
        if ($log.IsDenied) {
            throw [Management.Automation.ErrorRecord]::new([exception] 'Verweigert.', 'System.UnauthorizedAccessException,GetWinEventCommand', 'NotSpecified', $null)
        }
        if ($ListLog) { return @{ IsEnabled = -not $log.IsOff } }
        if ($log.Breaks -and $FilterXml) { Write-EndlessErrors $PSCmdlet }
        if ($log.HasNoTexts) { Write-NoText $PSCmdlet }
        return Select-MockRecords $log.Records $FilterXml $MaxEvents $Oldest
    }
    foreach ($row in (Read-Rows $script:Computer 'Log')) {
        if ($row.Breaks) { Write-EndlessErrors $PSCmdlet }
        Write-NoText $PSCmdlet
        @{ TimeCreated = Get-Moment $row.TimeCreated; Properties = @{ Value = 'a name' }, @{ Value = $row.VmId }, @{ Value = $row.Seconds } }
    }
}

Export-ModuleMember -Function New-CimSession, Get-CimInstance, New-PSSessionOption, Invoke-Command, Get-WinEvent
