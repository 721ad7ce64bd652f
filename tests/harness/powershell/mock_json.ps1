# JSON as hashtables and as ASCII, for which Windows PowerShell 5.1 has no parameters.

if ($PSEdition -eq 'Desktop') {
    Add-Type -AssemblyName System.Web.Extensions
}

function ConvertTo-Tables($Value) {
    if ($Value -is [Collections.IDictionary]) {
        $table = [hashtable]::new()
        foreach ($entry in $Value.GetEnumerator()) { $table[$entry.Key] = ConvertTo-Tables $entry.Value }
        return $table
    }
    if ($Value -is [array]) { return , @(foreach ($item in $Value) { ConvertTo-Tables $item }) }
    if ($Value -is [int]) { return [long] $Value }
    if ($Value -is [decimal]) { return [double] $Value }
    $Value
}

function Read-Json([string] $Text) {
    if ($PSEdition -ne 'Desktop') { return ConvertFrom-Json $Text -AsHashtable -NoEnumerate }
    $reader = [Web.Script.Serialization.JavaScriptSerializer] @{ MaxJsonLength = [int]::MaxValue }
    ConvertTo-Tables $reader.DeserializeObject($Text)
}

function Format-Json($Value) {
    if ($PSEdition -ne 'Desktop') { return ConvertTo-Json $Value -Depth 20 -Compress -EscapeHandling EscapeNonAscii }
    # With its alias Count, some arrays would be written as objects.
    if (Get-TypeData System.Array) { Remove-TypeData System.Array }
    $text = ConvertTo-Json $Value -Depth 20 -Compress
    [regex]::Replace($text, '[^\x20-\x7E]', { param($match) '\u{0:x4}' -f [int] [char] $match.Value })
}
