# Keeps Scripting.FileSystemObject from contacting a file server. The cluster's own Get-MockShare answers instead.

function New-Object {
    if ($args[0] -ne '-ComObject') {
        Microsoft.PowerShell.Utility\New-Object @args
        return
    }
    [pscustomobject] @{} | Add-Member -MemberType ScriptMethod -Name GetDrive -Value { param($Share) Get-MockShare $Share } -PassThru
}
