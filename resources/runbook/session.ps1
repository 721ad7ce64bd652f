# Cmdlets are named with their modules, because others, such as PowerCLI, have the same names. For a dry run on a
# computer without the modules, the session may define functions in their place.
if (${function:Get-Cluster} -and -not (Get-Command -Name Get-Cluster -ErrorAction SilentlyContinue)) {
    foreach ($cmdletName in [regex]::Matches($MyInvocation.MyCommand.ScriptContents, '[\w-]+\\(\w+-\w+)')) {
        if ($ExecutionContext.InvokeProvider.Item.Exists('Function:' + $cmdletName.Groups[1].Value)) {
            Set-Alias -Name $cmdletName.Value -Value $cmdletName.Groups[1].Value -WhatIf:$false -Confirm:$false
        }
    }
}
