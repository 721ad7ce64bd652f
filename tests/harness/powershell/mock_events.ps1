# Answers Get-WinEvent from a list of records, the oldest first. A structured query is evaluated as XPath.

function New-MockRecord([long] $RecordId, [datetime] $Utc, [string] $Provider, [int] $Id, $Values, [byte] $Version, [byte] $Level, $Message) {
    $properties = @(foreach ($value in $Values) { @{ Value = $value } })
    @{ RecordId = $RecordId; TimeCreated = $Utc.ToLocalTime(); ProviderName = $Provider; Id = $Id; Version = $Version; Level = $Level; Properties = $properties; Message = $Message }
}

function Write-NoText($Cmdlet) {
    # What Get-WinEvent writes beside an event whose text Windows can't build. Its ID is the translated text.
    $Cmdlet.WriteError([Management.Automation.ErrorRecord]::new([exception] 'Kein Text.', 'Kein Text.', 'NotSpecified', $null))
}

function Write-EndlessErrors($Cmdlet) {
    # Get-WinEvent when it can't fetch the next event. The real one never gives up.
    foreach ($try in 1..10) { $Cmdlet.WriteError([Management.Automation.ErrorRecord]::new([exception] 'Veraltet.', 'Veraltet.', 'NotSpecified', $null)) }
    # Whoever gets here hasn't stopped it. The log then looks sound, so that the test fails.
}

function Select-MockRecords($Records, [xml] $FilterXml, [long] $MaxEvents, [bool] $Oldest) {
    $chosen = @($Records | Where-Object { $_ })
    if ($FilterXml) {
        $lines = for ($row = 0; $row -lt $chosen.Count; $row++) {
            $record = $chosen[$row]
            $timeMs = ([datetimeoffset] $record.TimeCreated).ToUnixTimeMilliseconds()
            "<Event Row='$row'><System><Provider Name='$($record.ProviderName)'/><EventID>$($record.Id)</EventID><Level>$($record.Level)</Level>"
            "<EventRecordID>$($record.RecordId)</EventRecordID><TimeCreated SystemTime='$timeMs'/></System></Event>"
        }
        $paths = foreach ($select in $FilterXml.QueryList.Query.Select) {
            if (($select.InnerText -split ' (?:or|and) ').Count -gt 20) { throw 'Die Abfrage ist zu lang.' }
            # Plain XPath only compares numbers.
            $select.InnerText -replace "'(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)'", { ([datetimeoffset] $_.Groups[1].Value).ToUnixTimeMilliseconds() }
        }
        $log = [xml] "<Log>$lines</Log>"
        $chosen = @(foreach ($node in $log.DocumentElement.SelectNodes($paths -join ' | ')) { $chosen[[int] $node.GetAttribute('Row')] })
    }
    if (-not $chosen) {
        throw [Management.Automation.ErrorRecord]::new([exception] 'Keine Ereignisse.', 'NoMatchingEventsFound', 'ObjectNotFound', $null)
    }
    if (-not $Oldest) { [array]::Reverse($chosen) }
    $chosen[0..($MaxEvents - 1)]
}
