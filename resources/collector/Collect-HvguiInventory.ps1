#requires -Version 2.0
<#
.SYNOPSIS
    Writes an inventory of a Hyper-V failover cluster, or of one host without a cluster, to a JSON file for hvgui.

.DESCRIPTION
    Queries the FailoverClusters, Hyper-V and Storage modules and WMI for the cluster, its nodes, networks, storage and
    virtual machines. It only reads, and writes nothing but the output file. Nodes are queried in parallel. Every query
    that fails is listed in the file under "problems", with a remedy, and everything else is still collected. If access
    is denied, the file names your account.

    It also measures the load of the nodes and VMs for 10 seconds, and reads migrations, patch nights and failures in
    the event logs and, with Storage Spaces Direct from 2019 on, the performance history. The last two use PowerShell
    remoting. Run it within a day of a patch night, or at least within a week, to measure its storage repairs.

    Run it as a cluster administrator, on a computer with the modules FailoverClusters and Hyper-V, or on a node in an
    elevated PowerShell. It uses RPC (TCP port 135 and the dynamic ports) and WinRM (5985), and SMB (445) for the space
    of the file shares that VMs are stored on:

        powershell -ExecutionPolicy Bypass -File Collect-HvguiInventory.ps1 -Cluster OFFICE -OutFile office.json

    A computer counts as a host without a cluster if it has no Cluster service; or if that service is disabled and
    none of its VMs is clustered. On that host itself, also with Windows 10 or 11, the script needs no domain, WinRM or
    FailoverClusters module. Run it there as a member of Hyper-V Administrators, or in an elevated PowerShell.

    It works from Windows Server 2008 R2 to 2025. Without the Hyper-V module, as on 2008 R2, it queries the WMI
    provider of each node instead, and also if WinRM fails. That returns less detail, and hvgui lists what is missing.

    Limits: a query reads at most 5,000 events, or the history of 20 VMs. A log is given up after three errors in a
    row. A node is skipped after NodeMinutes without an answer, and a file share after 30 seconds, except under
    application control or in a session with proxy commands. Queries of the cluster itself have no time limit. If the
    script is ended, each node closes its remote shell after four minutes.

    The file contains names, addresses, sizes, serial numbers of drives and VM notes, and the account and comment of
    each restart of a node, but no passwords. Of what is inside a guest, it has only the name of the operating system,
    the IP addresses and the codes of crashes. It has the fields of the events that it reads, and Windows' own message
    of each error and warning, up to 2,000 characters, except that of a guest's crash. After 250,000 characters of a
    query, only the newest event of each further ID keeps its message. Review the file before you share it.
    -WithoutNotes omits the notes, and -WithoutMessages the messages. "hvgui collect --file office.json --anonymize"
    replaces every name, and drops the messages.

.PARAMETER Cluster
    The name of the cluster or of one of its nodes, or of a host without a cluster. The default is this computer, or
    the cluster that it belongs to.

.PARAMETER OutFile
    The file to write. The default is <cluster>-inventory.json in the current folder.

.PARAMETER WithoutNotes
    Omits the notes of VMs.

.PARAMETER WithoutMessages
    Omits the messages of events. Their fields stay, and some of those are texts too, such as the error in event 21502.

.PARAMETER Force
    Overwrites OutFile if it exists.

.PARAMETER AtOnce
    The maximum number of nodes to query in parallel.

.PARAMETER NodeMinutes
    A node that answers no query for so many minutes is skipped.

.PARAMETER SampleSeconds
    How long to measure the load, up to 3600 seconds. With 0, it isn't measured.

.PARAMETER WithoutHistory
    Omits the performance history, and the past live migrations, patch nights, incidents and other errors.

.PARAMETER InParts
    For hvgui, while it follows a cluster: also writes the cluster and each node as soon as they are read, to
    OutFile.1, OutFile.2 and so on.

.PARAMETER OnlyNode
    The node of the VMs in OnlyVms.

.PARAMETER OnlyVms
    For hvgui, while it follows a cluster: reads only the VMs with these IDs, separated by commas, and their roles.

.EXAMPLE
    .\Collect-HvguiInventory.ps1

    On a node of the cluster.

.EXAMPLE
    .\Collect-HvguiInventory.ps1 -Cluster OFFICE -OutFile C:\Temp\office.json

    From a computer with the management tools.

.EXAMPLE
    .\Collect-HvguiInventory.ps1 -SampleSeconds 900

    Measures the load for 15 minutes. Do this at a busy time if the cluster has no performance history.

.NOTES
    Exit codes: 0 success, 1 other error, 3 a module is missing, 4 the cluster wasn't found, 5 access is denied, 6 the
    file can't be written, 7 application control restricts PowerShell to constrained language, 8 Hyper-V isn't
    installed, 9 the account has no rights to Hyper-V.
#>
param(
    [string] $Cluster = '',
    [string] $OutFile = '',
    [switch] $WithoutNotes,
    [switch] $Force,
    [int] $AtOnce = 16,
    [double] $NodeMinutes = 10,
    [ValidateRange(0, 3600)] [int] $SampleSeconds = 10,
    [switch] $WithoutHistory,
    [switch] $InParts,
    [string] $OnlyNode = '',
    [string] $OnlyVms = '',
    [switch] $WithoutMessages
)

if ("$($ExecutionContext.SessionState.LanguageMode)" -match 'Constrained|Restricted') {
    Write-Host 'Nothing was collected: application control restricts PowerShell on this computer to constrained language.'
    Write-Host 'Azure Local does that by default. Run the collector on a management computer, or have the policy allow it.'
    exit 7
}

# CmdletBinding would check this. With it, a script that application control allows can't be started with -File.
if ($args.Count -gt 0) {
    $Host.UI.WriteErrorLine('Nothing was collected: ' + $args[0] + ' is not a parameter. Get-Help lists them.')
    exit 1
}

$FormatName = 'hvgui-inventory'
$FormatVersion = 1
$CollectorVersion = '3.7'

# This script and the parallel session that queries each node both need everything below.
$Functions = {
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$Megabyte = [uint64] 1048576
$GuidPattern = '^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$'
$Problems = New-Object System.Collections.ArrayList
# The task that is running. Each answer shows that its node isn't silent.
$CurrentTask = @{}
$Constrained = 'Application control restricts PowerShell on this node to constrained language, as Azure Local does by default.'

# ----- Queries --------------------------------------------------------------------------------------------------------

function New-Table {
    # New-Object takes much longer.
    [Activator]::CreateInstance([System.Collections.Specialized.OrderedDictionary])
}

function Add-Problem {
    param([string] $Place, [string] $Message, [string] $Remedy, $Failure)
    $entry = New-Table
    $entry['where'] = $Place
    $entry['message'] = $Message
    if ($Remedy) {
        $entry['remedy'] = $Remedy
    }
    if ($Failure -is [System.Management.Automation.ErrorRecord]) {
        $entry['errorId'] = Get-ErrorId $Failure
        $numbers = @(Get-ErrorCodes $Failure | Where-Object { $_ -match '^(8(?!013)|C)[0-9A-F]{7}\z' } | Sort-Object -Unique)
        if ($numbers.Count -gt 0) {
            $entry['errorCodes'] = @($numbers | ForEach-Object { '0x' + $_ })
        }
    }
    # A file share has rights and a firewall of its own.
    $cause = Get-Reason $Failure
    if ($cause -and $cause -ne 'constrained' -and $Place -notlike '*\\*') {
        $entry['cause'] = $cause
        if ($cause -eq 'denied') {
            $entry['account'] = Get-Account
        }
    }
    [void] $Problems.Add($entry)
}

function Get-Account {
    [Environment]::UserDomainName + '\' + [Environment]::UserName
}

# A failure is an error record or an exception.
function Get-ExceptionOf {
    param($Failure)
    if ($Failure -is [System.Management.Automation.ErrorRecord]) {
        return $Failure.Exception
    }
    return $Failure
}

# The ID, the category and the numbers of a failure. Unlike its text, they are the same in every language.
function Get-ErrorCodes {
    param($Failure)
    if ($Failure -is [System.Management.Automation.ErrorRecord]) {
        ([string] $Failure.FullyQualifiedErrorId).Split(',')[0] -replace '^HRESULT 0x', ''
        [string] $Failure.CategoryInfo.Category
    }
    $exception = Get-ExceptionOf $Failure
    while ($null -ne $exception) {
        '{0:X8}' -f [System.Runtime.InteropServices.Marshal]::GetHRForException($exception)
        if ($exception -is [System.ComponentModel.Win32Exception]) {
            '8007{0:X4}' -f $exception.NativeErrorCode
        }
        if ($exception.GetType().Name -eq 'ManagementException') {
            '{0:X8}' -f [int] $exception.ErrorCode
        }
        # Hyper-V's cmdlets have their numbers only in the text.
        foreach ($number in [regex]::Matches([string] $exception.Message, '0x([8Cc][0-9A-Fa-f]{7})(?![0-9A-Fa-f])')) {
            $number.Groups[1].Value
        }
        $exception = $exception.InnerException
    }
}

# Windows' number for a failure, or else its ID. Numbers from 80130000 on only name a type of .NET.
function Get-ErrorId {
    param($Failure)
    $codes = @(Get-ErrorCodes $Failure)
    foreach ($code in $codes) {
        if ($code -match '^8(?!013)[0-9A-F]{7}\z') {
            return '0x' + $code.ToUpperInvariant()
        }
    }
    return $codes[0]
}

function Test-ErrorCode {
    param($Failure, [string[]] $Codes)
    @(Get-ErrorCodes $Failure | Where-Object { $Codes -contains $_ }).Count -gt 0
}

# Classifies a failure: 'constrained', 'denied', 'unreachable' (RPC), 'untrusted' or 'remoting' (WinRM), or ''.
function Get-Reason {
    param($Failure)
    if ($null -eq $Failure) {
        return ''
    }
    if (Test-ErrorCode $Failure @('ConstrainedNode')) {
        return 'constrained'
    }
    if (Test-ErrorCode $Failure @('80070005', '80041003', '80338104', '80338105', '80338106', 'AccessDenied', 'ClusterAccessDenied', 'PermissionDenied')) {
        return 'denied'
    }
    # The password is wrong or has expired, or the account is disabled or locked.
    if (Test-ErrorCode $Failure @('8007052E', '80070532', '80070533', '80070775', 'LogonFailure')) {
        return 'denied'
    }
    if (Test-ErrorCode $Failure @('800706BA', 'ClusterRpcConnection')) {
        return 'unreachable'
    }
    if (Test-ErrorCode $Failure @('803380E4', '8033810C', '803381BB', 'ServerNotTrusted', 'CannotUseIPAddress', 'AuthenticationError')) {
        return 'untrusted'
    }
    if (Test-ErrorCode $Failure @('80338012', '80338126', '803381B9', 'CannotConnect', 'WinRMOperationTimeout', 'CimJob_BrokenCimSession', 'NoRemoting')) {
        return 'remoting'
    }
    return ''
}

# The remedy for an error. If the error concerns a node, its location starts with the node's name.
function Get-Remedy {
    param([string] $Place, $Failure)
    $computer, $member = 'every node', 'a node'
    if ($IsStandalone) {
        $computer, $member = 'the host', 'the host'
    }
    if ($Place -match '^([^ :]+): ') {
        $computer = $Matches[1]
    }
    switch (Get-Reason $Failure) {
        'denied' {
            if ($Place -like '*: \\*') {
                return 'Run the collector on ' + $member + ', or let ' + $computer + ' use your account for this file share (Enable-SmbDelegation).'
            }
            if ($computer -eq $env:COMPUTERNAME) {
                return 'On ' + $member + ', start the collector with "Run as administrator".'
            }
            return 'Run the collector with an account that is a local administrator of ' + $computer + '.'
        }
        'constrained' {
            return 'Have the policy of ' + $computer + ' allow the collector and run it there, or use -WithoutHistory.'
        }
        'unreachable' {
            return 'Allow RPC and WMI (TCP port 135 and the dynamic ports) through the firewall of ' + $computer + ', or run the collector on ' + $member + '.'
        }
        'untrusted' {
            if ($IsStandalone) {
                return 'Outside the domain, run the collector on the host.'
            }
            return 'Outside the domain, run the collector on a node. Or add the names of the cluster and its nodes to TrustedHosts on this computer, and start it with runas /netonly (untried).'
        }
        'remoting' {
            return 'Allow WinRM (TCP port 5985) through the firewall and run Enable-PSRemoting on ' + $computer + ', or run the collector on ' + $member + '.'
        }
    }
    return ''
}

function Add-Failure {
    param([string] $Place, $Failure)
    Add-Problem $Place (Get-ExceptionOf $Failure).Message (Get-Remedy $Place $Failure) $Failure
}

# Runs a query and always returns a list. A failure is recorded as a problem, and the list is then empty.
function Invoke-Question {
    param([string] $Place, [scriptblock] $Question)
    $answers = @()
    try {
        $answers = @(& $Question)
        $CurrentTask['Heard'] = [datetime]::UtcNow
    }
    catch {
        Add-Failure $Place $_
    }
    , $answers
}

# Copies the named properties of an object, skipping those that it doesn't have.
function Get-Fields {
    param($Object, [string[]] $Names)
    $fields = New-Table
    if ($null -eq $Object) {
        return $fields
    }
    foreach ($name in $Names) {
        $property = $Object.PSObject.Properties[$name]
        if ($null -ne $property) {
            try {
                # Read as a property, a getter that fails would give null without an error.
                $fields[$name] = $property.get_Value()
            }
            catch {
                $fields[$name] = $null
                $place, $message = ('property ' + $name), $_.Exception.GetBaseException().Message
                if (@($Problems | Where-Object { $_['where'] -eq $place }).Count -eq 0) {
                    Add-Problem $place $message '' $_.Exception
                }
            }
        }
    }
    return $fields
}

# The build in a version of Windows, or 0 if it isn't known.
function Get-Build {
    param([string] $Version)
    if ($Version -match '^\d+\.\d+\.(\d{1,6})') {
        return [int] $Matches[1]
    }
    return 0
}

# Newer modules have properties that fail on an older cluster or node. If its build isn't known, all are asked for.
function Select-ExistingNames {
    param([string[]] $Names, [int] $Build)
    $missing = @()
    if ($Build -gt 0 -and $Build -lt 20348) {
        $missing += 'MaximumParallelMigrations', 'SetSMBBandwidthLimit', 'SMBBandwidthLimitFactor', 'CompatibilityForMigrationMode'
    }
    if ($Build -gt 0 -and $Build -lt 14393) {
        $missing += 'S2DEnabled', 'CrossSiteDelay', 'CrossSiteThreshold', 'ResiliencyLevel', 'ResiliencyDefaultPeriod'
        $missing += 'QuarantineThreshold', 'QuarantineDuration', 'AutoBalancerMode', 'AutoBalancerLevel', 'PreferredSite'
        $missing += 'ExposeVirtualizationExtensions'
    }
    , @($Names | Where-Object { $missing -notcontains $_ })
}

# The build of the newest node, which the functional level may lag behind. 0 if neither tells it.
function Get-ClusterBuild {
    param($Cluster, $Nodes)
    $buildsByLevel = @{ 8 = 9600; 9 = 14393; 10 = 17763; 11 = 20348 }
    $level = [int] $Cluster.ClusterFunctionalLevel
    $build = [int] $buildsByLevel[[math]::Min($level, 11)]
    foreach ($node in $Nodes) {
        $build = [math]::Max($build, [int] $node.BuildNumber)
    }
    return $build
}

# The name of an object, or the value itself if the module already returns a name.
function Get-NameOf {
    param($Object)
    if ($null -eq $Object) {
        return ''
    }
    if ($Object -is [string]) {
        return $Object
    }
    $property = $Object.PSObject.Properties['Name']
    if ($null -ne $property) {
        return [string] $property.Value
    }
    return [string] $Object
}

function Get-NamesOf {
    param($Objects)
    $names = New-Object System.Collections.ArrayList
    foreach ($object in @($Objects)) {
        if ($null -ne $object) {
            [void] $names.Add((Get-NameOf $object))
        }
    }
    , $names.ToArray()
}

function Get-FirstOf {
    param($List)
    if (@($List).Count -gt 0) {
        return @($List)[0]
    }
    return $null
}

# ----- Writing JSON (ConvertTo-Json came with PowerShell 3.0) ---------------------------------------------------------

$Invariant = [System.Globalization.CultureInfo]::InvariantCulture

function ConvertTo-JsonString {
    param([string] $Text)
    # Half of a surrogate pair isn't text.
    $safe = $Text -creplace '[\uD800-\uDBFF](?![\uDC00-\uDFFF])|(?<![\uD800-\uDBFF])[\uDC00-\uDFFF]', '?'
    $safe = $safe -creplace '["\\]', '\$&'
    while ($safe -cmatch '[^\x20-\x7E]') {
        $safe = $safe.Replace($Matches[0], ('\u{0:x4}' -f [int] [char] $Matches[0]))
    }
    return '"' + $safe + '"'
}

# The rarer kinds of values. Any other object is written as its name.
function ConvertTo-JsonScalar {
    param($Value)
    if ($Value -is [datetime]) {
        return '"' + $Value.ToUniversalTime().ToString('yyyy-MM-ddTHH:mm:ssZ', $Invariant) + '"'
    }
    if ($Value -is [double] -or $Value -is [single]) {
        if ([double]::IsNaN($Value) -or [double]::IsInfinity($Value)) {
            return 'null'
        }
        return $Value.ToString('R', $Invariant)
    }
    if ($Value -is [byte] -or $Value -is [sbyte] -or $Value -is [int16] -or $Value -is [uint16] -or $Value -is [decimal]) {
        return [string] $Value
    }
    if ($Value -is [System.Text.StringBuilder]) {
        # JSON already: what a node's session has written.
        return $Value.ToString()
    }
    return ConvertTo-JsonString (Get-NameOf $Value)
}

# A call of a function takes as long as writing 50 values. So this doesn't call itself for a table or a list: it keeps
# its place in $outer, and goes on with their members.
function ConvertTo-JsonText {
    param($Root)
    $members = @(, $Root)
    $keys, $row, $depth, $outer = $null, 0, 0, $null
    $pieces = while ($depth -gt 0 -or $row -eq 0) {
        if ($row -eq $members.Length) {
            if ($null -eq $keys) { ']' } else { '}' }
            $members, $keys, $row, $outer = $outer
            $depth--
            continue
        }
        if ($row -gt 0) {
            ",`n"
        }
        if ($null -ne $keys) {
            '"' + $keys[$row] + '": '
        }
        $value = $members[$row]
        $row++
        if ($value -is [string] -and $value -cnotmatch '[^\x20-\x7E]') {
            '"' + ($value -creplace '["\\]', '\$&') + '"'
        }
        elseif ($value -is [string]) {
            ConvertTo-JsonString $value
        }
        elseif ($value -is [int] -or $value -is [long] -or $value -is [uint32] -or $value -is [uint64]) {
            [string] $value
        }
        elseif ($value -is [bool]) {
            if ($value) { 'true' } else { 'false' }
        }
        elseif ($null -eq $value -or $depth -gt 12) {
            'null'
        }
        elseif ($value -is [enum] -or $value -is [guid] -or $value -is [timespan]) {
            '"' + [string] $value + '"'
        }
        elseif ($value -is [System.Collections.IEnumerable]) {
            $outer = $members, $keys, $row, $outer
            $row = 0
            $depth++
            if ($value -is [System.Collections.IDictionary]) {
                '{'
                $keys = @($value.get_Keys())
                $members = @($value.get_Values())
            }
            else {
                '['
                $keys = $null
                # In Windows PowerShell, @($value) fails for some generic lists.
                $members = @(foreach ($member in $value) { , $member })
            }
        }
        else {
            ConvertTo-JsonScalar $value
        }
    }
    return $pieces -join ''
}

# ----- WMI ------------------------------------------------------------------------------------------------------------

# The name under which a node is reached. The cluster gives short names, which can fail where the name with the domain
# works, and the reverse. All sessions share $Addresses, so a node is only tried once.
function Get-Address {
    param([string] $Node)
    if (-not $Addresses['OfNode'].ContainsKey($Node)) {
        $Addresses['OfNode'][$Node] = Find-Address $Node
    }
    $Addresses['OfNode'][$Node]
}

function Find-Address {
    param([string] $Node)
    $names = @($Addresses['Suffixes'] | ForEach-Object { $Node + $_ })
    if ($names.Count -eq 1 -or -not $HasWmi) {
        return $names[0]
    }
    foreach ($name in $names) {
        try {
            $null = Get-WmiObject -Class Win32_ComputerSystem -ComputerName $name
            return $name
        }
        catch {
            # The name is right, and another try could lock the account.
            if ((Get-Reason $_) -eq 'denied') {
                Close-Protocol $Node 'RPC' $_
                return $name
            }
        }
    }
    return $names[0]
}

# Notes that a node can't be reached over 'RPC' or 'WinRM', or refuses a 'Shell'. Its other queries then fail at once
# with the same error, instead of each waiting for a timeout or signing in again.
function Close-Protocol {
    param([string] $Node, [string] $Protocol, $Failure)
    $Addresses['Closed'][$Protocol + ' ' + $Node] = $Failure
}

function Get-ProtocolFailure {
    param([string] $Node, [string] $Protocol)
    $Addresses['Closed'][$Protocol + ' ' + $Node]
}

function Assert-Protocol {
    param([string] $Node, [string] $Protocol)
    $failure = Get-ProtocolFailure $Node $Protocol
    if ($null -ne $failure) {
        throw $failure
    }
}

# Instances of a WMI class on a computer. Empty in PowerShell 6 and later, which have no WMI cmdlets.
function Get-Instances {
    param([string] $Computer, [string] $Class, [string] $Filter, [string] $Namespace = 'root\cimv2')
    if (-not $HasWmi) {
        return
    }
    $address = Get-Address $Computer
    Assert-Protocol $Computer 'RPC'
    $more = @{}
    if ($Filter) {
        $more['Filter'] = $Filter
    }
    # Clusters and virtual machines are told of by encrypted connections only.
    if ($Namespace -ne 'root\cimv2') {
        $more['Authentication'] = 'PacketPrivacy'
    }
    Get-WmiObject -Class $Class -Namespace $Namespace -ComputerName $address @more
}

# The instances of a class that are associated with an instance.
function Get-Related {
    param($Instance, [string] $Class)
    if ($null -ne $Instance) {
        $Instance.GetRelated($Class)
    }
}

# Whether Windows has a desktop: the registry says "Server" or "Server Core". From 2012 on, the SKU doesn't show this.
# If the registry can't be read, hvgui falls back on the SKU.
function Get-InstallationType {
    param([string] $Node)
    $key = 'SOFTWARE\Microsoft\Windows NT\CurrentVersion'
    try {
        $registry = Get-WmiObject -List -Class StdRegProv -Namespace 'root\default' -ComputerName (Get-Address $Node)
        return [string] $registry.GetStringValue([uint32] 2147483650, $key, 'InstallationType').sValue
    }
    catch {
        return $null
    }
}

# ----- A node ---------------------------------------------------------------------------------------------------------

function Get-AdapterTables {
    param([string] $Node)
    $cards = @{}
    foreach ($card in @(Get-Instances $Node 'Win32_NetworkAdapter')) {
        $cards[[string] $card.DeviceID] = $card
    }
    foreach ($setting in @(Get-Instances $Node 'Win32_NetworkAdapterConfiguration' 'IPEnabled=TRUE')) {
        $table = Get-Fields $setting @('Description', 'IPAddress', 'IPSubnet', 'DefaultIPGateway', 'MACAddress')
        $card = $cards[[string] $setting.Index]
        if ($null -ne $card) {
            $table['Speed'] = $card.Speed
            $table['NetConnectionID'] = $card.NetConnectionID
        }
        $table
    }
}

# The disks of a node by number, because a VM reports only the number of a pass-through disk.
function Get-DiskSizes {
    param([string] $Node)
    $sizes = @{}
    foreach ($disk in (Invoke-Question ($Node + ': disks') { Get-Instances $Node 'Win32_DiskDrive' })) {
        $sizes[[string] $disk.Index] = $disk.Size
    }
    return $sizes
}

function Get-HostTable {
    param([string] $Node, $System)
    $table = New-Table
    $table['ComputerName'] = $Node
    $found = Invoke-Question ($Node + ': computer') { Get-Instances $Node 'Win32_ComputerSystem' }
    $table['ComputerSystem'] = Get-Fields (Get-FirstOf $found) @('Manufacturer', 'Model', 'Domain', 'PartOfDomain', 'TotalPhysicalMemory', 'NumberOfProcessors')
    $table['OperatingSystem'] = Get-Fields $System @('Version', 'Caption', 'SystemDrive', 'CSDVersion', 'OSArchitecture', 'OperatingSystemSKU')
    if ($null -ne $System) {
        $table['OperatingSystem']['InstallationType'] = Get-InstallationType $Node
    }
    $table['Updates'] = Invoke-Question ($Node + ': updates') {
        foreach ($update in @(Get-Instances $Node 'Win32_QuickFixEngineering')) {
            Get-Fields $update @('HotFixID')
        }
    }
    $table['Processors'] = Invoke-Question ($Node + ': processors') {
        foreach ($socket in @(Get-Instances $Node 'Win32_Processor')) {
            Get-Fields $socket @('Name', 'Manufacturer', 'NumberOfCores', 'NumberOfLogicalProcessors', 'SecondLevelAddressTranslationExtensions')
        }
    }
    $table['Adapters'] = Invoke-Question ($Node + ': adapters') { Get-AdapterTables $Node }
    return $table
}

# The host's own settings, from the Hyper-V module.
function Add-HyperVHost {
    param([string] $Node, $Table)
    $found = Invoke-Question ($Node + ': Get-VMHost') { Hyper-V\Get-VMHost -ComputerName (Get-Address $Node) }
    $Table['VMHost'] = Get-Fields (Get-FirstOf $found) @('LogicalProcessorCount', 'MemoryCapacity', 'NumaSpanningEnabled',
        'VirtualMachineMigrationEnabled', 'MaximumVirtualMachineMigrations', 'MaximumStorageMigrations',
        'VirtualMachineMigrationPerformanceOption', 'VirtualMachineMigrationAuthenticationType', 'UseAnyNetworkForMigration',
        'MacAddressMinimum', 'VirtualHardDiskPath', 'VirtualMachinePath')
    if (Get-Command -Name Hyper-V\Get-VMHostNumaNode -ErrorAction SilentlyContinue) {
        $Table['NumaNodes'] = Invoke-Question ($Node + ': Get-VMHostNumaNode') {
            foreach ($numaNode in @(Hyper-V\Get-VMHostNumaNode -ComputerName (Get-Address $Node))) {
                $fields = Get-Fields $numaNode @('MemoryTotal')
                $fields['LogicalProcessors'] = @($numaNode.ProcessorsAvailability).Count
                $fields
            }
        }
    }
    if (-not $Addresses['IsStandalone']) {
        $Table['MigrationNetworks'] = Invoke-Question ($Node + ': Get-VMMigrationNetwork') {
            foreach ($network in @(Hyper-V\Get-VMMigrationNetwork -ComputerName (Get-Address $Node))) {
                Get-Fields $network @('Subnet', 'Priority')
            }
        }
    }
    $Table['Switches'] = Invoke-Question ($Node + ': Get-VMSwitch') {
        # A switch tells the descriptions of its adapters, which differ from node to node more often than their names.
        $names = @{}
        foreach ($adapter in (Invoke-Question ($Node + ': names of adapters') { Get-Instances $Node 'MSFT_NetAdapter' '' 'root\StandardCimv2' })) {
            $names[[string] $adapter.InterfaceDescription] = [string] $adapter.Name
        }
        foreach ($vmSwitch in @(Hyper-V\Get-VMSwitch -ComputerName (Get-Address $Node))) {
            $fields = Get-Fields $vmSwitch @('Name', 'SwitchType', 'NetAdapterInterfaceDescription', 'NetAdapterInterfaceDescriptions', 'AllowManagementOS', 'EmbeddedTeamingEnabled')
            $members = @($vmSwitch.NetAdapterInterfaceDescriptions | Where-Object { $_ })
            $known = @($members | Where-Object { $names[[string] $_] } | ForEach-Object { $names[[string] $_] })
            if ($known.Count -eq $members.Count) {
                $fields['NetAdapterNames'] = $known
            }
            $fields
        }
    }
}

# The host's default folders without the module, under the names that Get-VMHost has for them.
function Add-WmiDefaultFolders {
    param([string] $Node, [string] $NodeVersion, $Table)
    $settings = Get-FirstOf (Invoke-Question ($Node + ': default folders') {
        Get-Instances $Node 'Msvm_VirtualSystemManagementServiceSettingData' '' (Get-HyperVNamespace $NodeVersion)
    })
    if ($null -ne $settings) {
        $Table['VMHost'] = New-Table
        $Table['VMHost']['VirtualHardDiskPath'] = $settings.DefaultVirtualHardDiskPath
        $Table['VMHost']['VirtualMachinePath'] = $settings.DefaultExternalDataRoot
    }
}

# The PCI classes of dismounted devices by their id: 0302 is a GPU.
function Get-ClassCodes {
    param([string] $Node)
    $codes = @{}
    foreach ($device in (Invoke-Question ($Node + ': dismounted devices') { Get-Instances $Node 'Win32_PnPEntity' "DeviceID LIKE 'PCIP%'" })) {
        if ([string] $device.CompatibleID -match 'CC_([0-9A-F]{4})') {
            $codes[[string] $device.DeviceID] = $Matches[1]
        }
    }
    return $codes
}

function Get-DeviceTable {
    param($Device, $Codes)
    $table = Get-Fields $Device @('InstanceID', 'LocationPath')
    $code = $Codes[[string] $Device.InstanceID]
    if ($code) {
        $table['ClassCode'] = $code
    }
    return $table
}

function Get-GpuTables {
    param([string] $Node, $Command)
    $gpus = @(& $Command -ComputerName (Get-Address $Node))
    if ($gpus.Count -eq 0) {
        return
    }
    $names = @{}
    foreach ($card in @(Get-Instances $Node 'Win32_VideoController')) {
        $names[[string] $card.PNPDeviceID] = [string] $card.Name
    }
    foreach ($gpu in $gpus) {
        $table = Get-Fields $gpu @('Name', 'PartitionCount')
        # Its name is a path with the id of the device: \\?\PCI#VEN_10DE&DEV_25B6#4&18416DC3&0&0000#{...}
        $id = ([string] $gpu.Name).Replace('\\?\', '') -replace '#\{.*$', ''
        $table['VideoController'] = $names[$id.Replace('#', '\')]
        $table
    }
}

# Devices that the host offers to VMs: dismounted devices (2016 and later) and partitionable GPUs (2019 and later). If a
# query fails, its list is omitted, because an empty list would mean that there are none.
function Add-HostDevices {
    param([string] $Node, [string] $NodeVersion, $Table)
    if (Get-Command -Name Hyper-V\Get-VMHostAssignableDevice -ErrorAction SilentlyContinue) {
        try {
            $devices = @(Hyper-V\Get-VMHostAssignableDevice -ComputerName (Get-Address $Node))
            $codes = @{}
            if ($devices.Count -gt 0) {
                $codes = Get-ClassCodes $Node
            }
            $Table['DismountedDevices'] = @($devices | ForEach-Object { Get-DeviceTable $_ $codes })
        }
        catch {
            Add-Failure ($Node + ': Get-VMHostAssignableDevice') $_
        }
    }
    # Up to 2019 the cmdlet has another name.
    $command = Get-FirstOf @(Get-Command -Name @('Hyper-V\Get-VMHostPartitionableGpu', 'Hyper-V\Get-VMPartitionableGpu') -ErrorAction SilentlyContinue)
    if ($null -ne $command -and $NodeVersion -notlike '10.0.14393*') {
        try {
            $Table['PartitionableGpus'] = @(Get-GpuTables $Node $command)
        }
        catch {
            Add-Failure ($Node + ': ' + $command.Name.Split('\')[-1]) $_
        }
    }
}

# SMB bandwidth limits by category, including live migration. Only nodes with the FS-SMBBW feature have them.
function Add-BandwidthLimits {
    param([string] $Node, $Table)
    try {
        $limits = @(Get-Instances $Node 'MSFT_SmbBandwidthLimit' '' 'root\microsoft\windows\smb')
    }
    catch {
        return
    }
    $tables = New-Object System.Collections.ArrayList
    foreach ($limit in $limits) {
        [void] $tables.Add((Get-Fields $limit @('Category', 'BytesPerSecond')))
    }
    $Table['SmbBandwidthLimits'] = $tables.ToArray()
}

# ----- The condition of a node. What couldn't be read is left out, because an empty list would mean that all is well. --

function Test-RegistryKey {
    param($Registry, [string] $Key)
    $result = $Registry.EnumKey([uint32] 2147483650, $Key).ReturnValue
    # 2: it doesn't exist.
    if (@(0, 2) -notcontains $result) {
        throw (New-Object System.ComponentModel.Win32Exception ([int] $result))
    }
    return $result -eq 0
}

function Get-RestartTable {
    param([string] $Node)
    $registry = Get-WmiObject -List -Class StdRegProv -Namespace 'root\default' -ComputerName (Get-Address $Node)
    $windows, $policy = 'SOFTWARE\Microsoft\Windows\CurrentVersion\', 'SOFTWARE\Policies\Microsoft\Windows\WindowsUpdate\AU'
    $table = New-Table
    $table['RebootPending'] = Test-RegistryKey $registry ($windows + 'Component Based Servicing\RebootPending')
    $table['RebootRequired'] = Test-RegistryKey $registry ($windows + 'WindowsUpdate\Auto Update\RebootRequired')
    $table['AUOptions'] = $registry.GetDWORDValue([uint32] 2147483650, $policy, 'AUOptions').uValue
    $table['NoAutoUpdate'] = $registry.GetDWORDValue([uint32] 2147483650, $policy, 'NoAutoUpdate').uValue
    return $table
}

# How many seconds a node's time (20260314093000.000000+060) is outside of the span in which it was asked for.
function Get-ClockOffset {
    param([string] $Time, [datetime] $Asked, [datetime] $Answered)
    if ($Time -notmatch '^(\d{14})\.\d+([+-]\d{3})$') {
        return $null
    }
    $utc = [datetime]::ParseExact($Matches[1], 'yyyyMMddHHmmss', $Invariant).AddMinutes(0 - [int] $Matches[2])
    return [long] ([math]::Max(0.0, ($utc - $Answered).TotalSeconds) + [math]::Min(0.0, ($utc - $Asked).TotalSeconds))
}

function Add-Answers {
    param([string] $Place, $Table, [string] $Name, [scriptblock] $Question)
    $before = $Problems.Count
    $answers = Invoke-Question $Place $Question
    if ($Problems.Count -eq $before) {
        $Table[$Name] = $answers
    }
}

# Without Microsoft's multipath driver, the class doesn't exist. That isn't a failure.
function Add-MpioDisks {
    param([string] $Node, $Table)
    try {
        $disks = @(Get-Instances $Node 'MPIO_DISK_INFO' '' 'root\wmi' | ForEach-Object { $_.DriveInfo } | Where-Object { $_ })
        $Table['MpioDisks'] = @($disks | ForEach-Object { Get-Fields $_ @('SerialNumber', 'NumberPaths') })
    }
    catch {
        if (Get-Reason $_) {
            Add-Failure ($Node + ': SAN paths') $_
        }
    }
}

function Add-NodeCondition {
    param([string] $Node, $System, $Table)
    Add-Answers ($Node + ': pending restart') $Table 'Restart' { Get-RestartTable $Node }
    Add-Answers ($Node + ': services') $Table 'Services' {
        $filter = "Name='ClusSvc' OR Name='vmms' OR Name='LanmanServer' OR Name='LanmanWorkstation' OR Name='MSiSCSI'"
        Get-Instances $Node 'Win32_Service' $filter | ForEach-Object { Get-Fields $_ @('Name', 'Started', 'StartMode') }
    }
    Add-Answers ($Node + ': system drive') $Table 'SystemVolume' {
        Get-Instances $Node 'Win32_LogicalDisk' ("DeviceID='" + $System.SystemDrive + "'") | ForEach-Object { Get-Fields $_ @('FreeSpace') }
    }
    Add-Answers ($Node + ': firmware') $Table 'Bios' {
        Get-Instances $Node 'Win32_BIOS' | ForEach-Object { Get-Fields $_ @('SMBIOSBIOSVersion') }
    }
    Add-MpioDisks $Node $Table
    # The other classes came with 2012.
    if ([string] $System.Version -like '6.1*') {
        return
    }
    Add-Answers ($Node + ': state of adapters') $Table 'NetAdapters' {
        Get-Instances $Node 'MSFT_NetAdapter' '' 'root\StandardCimv2' | ForEach-Object { Get-Fields $_ @('Name', 'MediaConnectState', 'MtuSize') }
    }
    Add-Answers ($Node + ': migration port') $Table 'MigrationPorts' {
        Get-Instances $Node 'MSFT_NetTCPConnection' 'LocalPort=6600' 'root\StandardCimv2' | ForEach-Object { Get-Fields $_ @('LocalPort') }
    }
    if ($Table.Contains('Services')) {
        $hasIscsi = @($Table['Services'] | Where-Object { $_['Name'] -eq 'MSiSCSI' -and $_['Started'] }).Count -gt 0
        Add-Answers ($Node + ': iSCSI sessions') $Table 'IscsiSessions' {
            if ($hasIscsi) {
                Get-Instances $Node 'MSFT_iSCSISession' '' 'root\Microsoft\Windows\Storage' | ForEach-Object { Get-Fields $_ @('IsPersistent', 'NumberOfConnections') }
            }
        }
    }
}

# ----- A node's own drives, and file shares ---------------------------------------------------------------------------

# Whether a volume is on one of the cluster's disks. Letters only count where the cluster doesn't tell the GUID, because
# a disk that another node owns can have the same letter as a drive of this one.
function Test-ClusterVolume {
    param($Volume, $Partitions)
    foreach ($partition in $Partitions) {
        $guid = ([string] $partition.VolumeGuid).Trim('{}')
        $root = ([string] $partition.Path).TrimEnd('\') + '\'
        if ($guid) {
            $root = '\\?\Volume{' + $guid + '}\'
        }
        if ($root -eq $Volume.DeviceID -or $root -eq $Volume.Name) {
            return $true
        }
    }
    return $false
}

# The folders at which a volume is mounted, each with a closing backslash. Its name is only one of them.
function Get-VolumeRoots {
    param($Volume, $MountPoints)
    $folders = @([string] $Volume.Name)
    foreach ($mountPoint in $MountPoints) {
        if ((Get-IdIn $mountPoint.Volume 'DeviceID') -eq $Volume.DeviceID) {
            $folders += Get-IdIn $mountPoint.Directory 'Name'
        }
    }
    $folders | Where-Object { $_ -like '?:\*' } | ForEach-Object { $_.TrimEnd('\') + '\' } | Sort-Object -Unique
}

# The node's own fixed volumes, once for each letter and mount point. Unlike Get-Volume, these classes exist on 2008 R2.
function Get-LocalDriveTables {
    param([string] $Node)
    $volumes = @(Get-Instances $Node 'Win32_Volume' 'DriveType=3' | Where-Object {
        $_.Name -like '?:\*' -and $_.Name -notlike '?:\ClusterStorage\*' -and $_.FileSystem -notlike 'CSVFS*'
    })
    $partitions = @()
    $mountPoints = @()
    # A single volume is the system drive.
    if ($volumes.Count -gt 1) {
        if (-not $Addresses['IsStandalone']) {
            $partitions = @(Get-Instances $Node 'MSCluster_DiskPartition' '' 'root\MSCluster')
        }
        $mountPoints = @(Get-Instances $Node 'Win32_MountPoint')
    }
    foreach ($volume in @($volumes | Where-Object { -not (Test-ClusterVolume $_ $partitions) })) {
        foreach ($root in @(Get-VolumeRoots $volume $mountPoints)) {
            $table = New-Table
            $table['Path'] = [string] $root
            $table['Size'] = $volume.Capacity
            $table['FreeSpace'] = $volume.FreeSpace
            $table['FileSystem'] = $volume.FileSystem
            $table
        }
    }
}

function Get-StorageVolumes {
    param([string] $Node)
    Get-Instances $Node 'MSFT_Volume' '' 'root\Microsoft\Windows\Storage'
}

# The shares, as \\server\share, that have a node's default folders or files of its VMs. Nothing writes to an ISO file.
function Get-SharesInUse {
    param($HostTable, $VmTables)
    $paths = @(foreach ($vm in $VmTables) {
        $vm['ConfigurationLocation'], $vm['SnapshotFileLocation'], $vm['SmartPagingFilePath']
        $ofCheckpoints = @($vm['Checkpoints'] | ForEach-Object { $_['HardDrives'] })
        foreach ($drive in @($vm['HardDrives'] + $ofCheckpoints)) {
            $drive['Path'], $drive['ParentPath']
            $drive['ParentPaths']
        }
    })
    if ($HostTable.Contains('VMHost')) {
        $paths += $HostTable['VMHost']['VirtualHardDiskPath'], $HostTable['VMHost']['VirtualMachinePath']
    }
    foreach ($path in $paths) {
        if ([string] $path -match '^\\\\(?:\?\\UNC\\)?([^\\?.][^\\]*\\[^\\]+)') {
            '\\' + $Matches[1]
        }
    }
}

# Runs on this computer, because a node can't pass its caller's sign-in on to a file server. .NET only measures drives.
function Get-ShareSpace {
    param([string] $Share)
    $drive = (New-Object -ComObject Scripting.FileSystemObject).GetDrive($Share)
    # AvailableSpace respects a quota.
    $size, $freeBytes = $drive.TotalSize, $drive.AvailableSpace
    if (-not $size -or $null -eq $freeBytes) {
        throw 'The share did not report its size and free space.'
    }
    @{ Size = [uint64] $size; FreeSpace = [uint64] $freeBytes; FileSystem = $drive.FileSystem }
}

# ----- Virtual machines, with the Hyper-V module (2012 and later) -----------------------------------------------------

# Whether a version of the module that can manage the node is installed. The modules of 2016 and later reject 2012 and
# 2012 R2 nodes, and include version 1.1 for them. No version of the module can manage 2008 R2 nodes.
function Import-HyperV {
    param([string] $NodeVersion)
    if ($NodeVersion -like '6.1*') {
        return $false
    }
    if ($UsesSessionCommands -and ${function:Get-VM}) {
        return $true
    }
    $modules = @(Get-Module -ListAvailable -Name Hyper-V)
    if ($modules.Count -eq 0) {
        return $false
    }
    if ($NodeVersion -match '^6\.[23]\.' -and @($modules | Where-Object { $_.Version.Major -ge 2 }).Count -gt 0) {
        Import-Module -Name Hyper-V -RequiredVersion 1.1
    }
    else {
        Import-Module -Name Hyper-V
    }
    return $true
}

# What a cmdlet returns for a VM, always as a list.
function Get-VmParts {
    param([string] $Node, [string] $Cmdlet, $Vm)
    Invoke-Question ($Node + ': ' + $Vm.Name + ': ' + $Cmdlet.Split('\')[-1]) { & $Cmdlet -VM $Vm }
}

# Get-VHD may read a path with brackets as a pattern, and answer for another file or for none.
function Test-Pattern {
    param([string] $Path)
    $Path -match '[\[\]]'
}

# Only on a share does a backtick mean anything to it.
function Get-DiskPattern {
    param([string[]] $Path)
    $Path -replace '(?<=^\\\\.*)`', '``' -replace '\[', '[[]'
}

function Get-Image {
    param([string] $Node, [string] $Path)
    foreach ($image in @(Hyper-V\Get-VHD -ComputerName (Get-Address $Node) -Path (Get-DiskPattern $Path))) {
        if ($image.Path -eq $Path -or -not (Test-Pattern $Path)) {
            return $image
        }
    }
    throw ('Get-VHD returned nothing for ' + $Path + '.')
}

# Whether a failure of Get-VHD says that the file isn't there. After any other, or on a share, it may well be.
function Test-MissingFile {
    param([string] $Path, $Failure)
    if ($Path -like '\\*' -or (Test-Pattern $Path) -or (Get-Reason $Failure)) {
        return $false
    }
    if (Test-ErrorCode $Failure @('ObjectInUse', '80070020', 'CommandNotFoundException')) {
        return $false
    }
    Test-ErrorCode $Failure @('InvalidArgument', 'ObjectNotFound', '80070002', '80070003')
}

# Adds to the last problem which file it's about. Hyper-V has one ID for a file that is absent and one that is no disk.
function Add-FileFacts {
    param([string] $Node, [string] $Path, $Failure)
    $entry = $Problems[$Problems.Count - 1]
    $entry['path'] = $Path
    if (Test-MissingFile $Path $Failure) {
        $onNode = { param($Request) Test-Path -LiteralPath $Request['Path'] -ErrorAction Stop }
        try {
            $entry['exists'] = [bool] (Invoke-OnNode $Node $onNode @{ Path = $Path })
        }
        catch {
            $entry['exists'] = $null
        }
    }
}

# Adds the virtual disks of drives to $Images, by lowercase path. Disks that the bulk query misses are queried individually.
function Add-Images {
    param([string] $Node, $Drives, $Images)
    $paths = @($Drives | Where-Object { $_.Path -and $null -eq $_.DiskNumber } | ForEach-Object { [string] $_.Path } | Sort-Object -Unique)
    $paths = @($paths | Where-Object { -not $Images.ContainsKey($_.ToLowerInvariant()) })
    if ($paths.Count -eq 0) {
        return
    }
    try {
        foreach ($image in @(Hyper-V\Get-VHD -ComputerName (Get-Address $Node) -Path (Get-DiskPattern $paths) -ErrorAction SilentlyContinue)) {
            $Images[([string] $image.Path).ToLowerInvariant()] = $image
        }
    }
    catch {
        $paths | ForEach-Object { $Images.Remove($_.ToLowerInvariant()) }
    }
    foreach ($path in @($paths | Where-Object { $_ -like '\\*' -and -not $Images.ContainsKey($_.ToLowerInvariant()) })) {
        # Without delegation, another computer can't read a file share for this account. This one can, if it has Hyper-V.
        try {
            $Images[$path.ToLowerInvariant()] = Get-FirstOf @(Hyper-V\Get-VHD -Path (Get-DiskPattern $path))
        }
        catch {
            $Images.Remove($path.ToLowerInvariant())
        }
    }
    foreach ($path in $paths) {
        if (-not $Images.ContainsKey($path.ToLowerInvariant())) {
            try {
                $Images[$path.ToLowerInvariant()] = Get-Image $Node $path
                $CurrentTask['Heard'] = [datetime]::UtcNow
            }
            catch {
                $Images[$path.ToLowerInvariant()] = $null
                Add-Failure ($Node + ': ' + $path) $_
                Add-FileFacts $Node $path $_
            }
        }
    }
}

function Get-DriveTable {
    param($Drive, $Images, $Sizes)
    $table = Get-Fields $Drive @('Name', 'ControllerType', 'ControllerNumber', 'ControllerLocation', 'Path', 'DiskNumber', 'SupportPersistentReservations')
    if ($null -ne $Drive.DiskNumber) {
        $table['Size'] = $Sizes[[string] $Drive.DiskNumber]
    }
    elseif ($Drive.Path) {
        $fields = Get-Fields $Images[([string] $Drive.Path).ToLowerInvariant()] @('VhdFormat', 'VhdType', 'Size', 'FileSize', 'ParentPath')
        foreach ($key in @($fields.Keys)) {
            $table[$key] = $fields[$key]
        }
    }
    return $table
}

# Whether the ISO files of a node's VMs exist, by path. A remote session can't open a file share for this account.
function Get-IsoFiles {
    param([string] $Node, $Discs)
    $paths = @($Discs | ForEach-Object { [string] $_['Path'] } | Where-Object { $_ -like '?:\*.iso' } | Sort-Object -Unique)
    $exists = @{}
    if ($paths.Count -gt 0) {
        $onNode = { param($Request) foreach ($path in $Request['Paths']) { Test-Path -LiteralPath $path -ErrorAction Stop } }
        $answers = Invoke-Question ($Node + ': ISO files') { Invoke-OnNode $Node $onNode @{ Paths = $paths } }
        for ($row = 0; $row -lt $answers.Count; $row++) {
            $exists[$paths[$row]] = [bool] $answers[$row]
        }
    }
    return $exists
}

function Add-IsoFiles {
    param([string] $Node, $VmTables)
    $discs = @($VmTables | ForEach-Object { $_['DvdDrives'] })
    $isoFiles = Get-IsoFiles $Node $discs
    foreach ($table in $discs) {
        if ($isoFiles.ContainsKey([string] $table['Path'])) {
            $table['Exists'] = $isoFiles[[string] $table['Path']]
        }
    }
}

# Only the thumbprints of the certificates that unlock a virtual TPM are written: never its key protector, nor a key.
function Add-VirtualTpm {
    param([string] $Node, $Vm, $Table)
    $security = Get-FirstOf (Invoke-Question ($Node + ': ' + $Vm.Name + ': Get-VMSecurity') { Hyper-V\Get-VMSecurity -VM $Vm })
    if ($null -eq $security) {
        return
    }
    $Table['TpmEnabled'] = [bool] $security.TpmEnabled
    if ($security.TpmEnabled) {
        $Table['TpmGuardians'] = Invoke-Question ($Node + ': ' + $Vm.Name + ': Get-VMKeyProtector') {
            $protector = HgsClient\ConvertTo-HgsKeyProtector -Bytes (Hyper-V\Get-VMKeyProtector -VM $Vm)
            foreach ($guardian in @(@($protector.Owner) + @($protector.Guardians) | Where-Object { $_ })) {
                $fields = New-Table
                $fields['EncryptionCertificate'] = [string] $guardian.EncryptionCertificate.Thumbprint
                $fields['SigningCertificate'] = [string] $guardian.SigningCertificate.Thumbprint
                $fields
            }
        }
    }
}

# The thumbprints of the node's certificates for virtual TPMs, and its state if a Host Guardian Service has the keys.
function Add-TpmCertificates {
    param([string] $Node, $Table)
    $onNode = {
        $ErrorActionPreference = 'Stop'
        $answer = @{ Thumbprints = @() }
        # The store is only made with the node's first virtual TPM.
        $store = 'Cert:\LocalMachine\Shielded VM Local Certificates'
        if (Test-Path -LiteralPath $store) {
            $answer['Thumbprints'] = @(Get-ChildItem -LiteralPath $store | Where-Object { $_.HasPrivateKey } | ForEach-Object { [string] $_.Thumbprint })
        }
        if (Get-Command -Name HgsClient\Get-HgsClientConfiguration -ErrorAction SilentlyContinue) {
            $client = HgsClient\Get-HgsClientConfiguration
            if ([string] $client.Mode -eq 'HostGuardianService') {
                $answer['IsHostGuarded'] = [bool] $client.IsHostGuarded
            }
        }
        $answer
    }
    $answer = Get-FirstOf (Invoke-Question ($Node + ': certificates for virtual TPMs') { Invoke-OnNode $Node $onNode @{} })
    if ($null -ne $answer) {
        $Table['TpmCertificates'] = @($answer['Thumbprints'])
        if ($answer.ContainsKey('IsHostGuarded')) {
            $Table['IsHostGuarded'] = $answer['IsHostGuarded']
        }
    }
}

function Add-VirtualSans {
    param([string] $Node, $Table)
    try {
        $Table['VirtualSans'] = Get-NamesOf @(Hyper-V\Get-VMSan -ComputerName (Get-Address $Node) | Where-Object { $_.HBAs })
    }
    catch {
        Add-Failure ($Node + ': Get-VMSan') $_
    }
}

function Get-VmAdapterTable {
    param($Adapter)
    $table = Get-Fields $Adapter @('Name', 'Id', 'SwitchName', 'MacAddress', 'IsLegacy', 'Connected', 'ClusterMonitored',
        'DynamicMacAddressEnabled')
    $vlan = $Adapter.VlanSetting
    if ($null -ne $vlan) {
        $table['VlanId'] = [int] $vlan.AccessVlanId
    }
    if ([string] $vlan.OperationMode -eq 'Trunk') {
        $table['TrunkVlanIds'] = @(@($vlan.NativeVlanId) + @($vlan.AllowedVlanIdList) | Where-Object { $_ })
    }
    elseif ([string] $vlan.OperationMode -eq 'Private') {
        $table['PrivateVlanIds'] = @(@($vlan.PrimaryVlanId, $vlan.SecondaryVlanId) | Where-Object { $_ })
    }
    return $table
}

# Names of integration services are localized, but their IDs end with a GUID that is the same in every language.
function Get-ServiceTable {
    param($Service)
    $table = Get-Fields $Service @('Name', 'Enabled', 'PrimaryOperationalStatus')
    $table['Component'] = [string] $Service.Id -replace '^.*\\', ''
    return $table
}

function Get-CheckpointTable {
    param($Checkpoint, $Images, $Sizes)
    $table = Get-Fields $Checkpoint @('Name', 'Id', 'ParentSnapshotId', 'CreationTime', 'State', 'ProcessorCount', 'SnapshotType', 'IsAutomaticCheckpoint',
        'MemoryStartup', 'MemoryMinimum', 'MemoryMaximum', 'DynamicMemoryEnabled')
    # Adapters that couldn't be read are left out, because an empty list means that it has none.
    $adapters = $Checkpoint.NetworkAdapters
    if ($null -ne $adapters) {
        $table['NetworkAdapters'] = @(foreach ($adapter in $adapters) { Get-VmAdapterTable $adapter })
    }
    $table['HardDrives'] = @($Checkpoint.HardDrives | Where-Object { $_ } | ForEach-Object { Get-DriveTable $_ $Images $Sizes })
    return $table
}

# Adds the files that a differencing disk builds on, nearest first. $Images keeps those that several disks share.
function Add-DiskChain {
    param([string] $Node, [string] $VmName, $Table, $Images)
    $parents = New-Object System.Collections.ArrayList
    $path = [string] $Table['ParentPath']
    while ($path) {
        if ($parents -contains $path -or $parents.Count -ge 1000) {
            Add-Problem ($Node + ': ' + $VmName + ': parent disks') ('The parents of ' + $Table['Path'] + ' form a loop, or are more than 1,000.')
            return
        }
        [void] $parents.Add($path)
        $key = $path.ToLowerInvariant()
        try {
            if ($null -eq $Images[$key]) {
                $Images[$key] = Get-Image $Node $path
            }
        }
        catch {
            Add-Failure ($Node + ': ' + $VmName + ': parent disks') $_
            Add-FileFacts $Node $path $_
            if (-not (Test-MissingFile $path $_)) {
                return
            }
            $Table['MissingParent'] = $path
        }
        $path = [string] $Images[$key].ParentPath
    }
    if ($parents.Count -gt 0) {
        $Table['ParentPaths'] = $parents.ToArray()
        $Table['ParentFileSizes'] = @($parents | ForEach-Object { [long] $Images[$_.ToLowerInvariant()].FileSize })
    }
}

function Get-ReplicationTable {
    param($Replication)
    $table = Get-Fields $Replication @('LastReplicationTime', 'ReplicationFrequencySec', 'PrimaryServerName', 'ReplicaServerName')
    if ([string] $Replication.AuthenticationType -eq 'Certificate') {
        $table['CertificateThumbprint'] = [string] $Replication.CertificateThumbprint
    }
    $table['ReplicatedDisks'] = @($Replication.ReplicatedDisks | Where-Object { $_ } | ForEach-Object {
        Get-Fields $_ @('ControllerType', 'ControllerNumber', 'ControllerLocation')
    })
    return $table
}

# When each VM was last backed up, by its ID. Only WMI has that, as a text such as 20260314093000.000000+060.
function Get-BackupTimes {
    param([string] $Node)
    $times = @{}
    $systems = Invoke-Question ($Node + ': last backups') { Get-Instances $Node 'Msvm_ComputerSystem' '' 'root\virtualization\v2' }
    foreach ($system in $systems) {
        if ([string] $system.LastSuccessfulBackupTime -match '^(2\d{13})\.\d{6}([+-]\d{3})$') {
            $time = [datetime]::ParseExact($Matches[1], 'yyyyMMddHHmmss', $Invariant).AddMinutes(0 - [int] $Matches[2])
            $times[[string] $system.Name] = [datetime]::SpecifyKind($time, 'Utc')
        }
    }
    return $times
}

# The operating system of each running guest, by the ID of its VM. Each item of Data Exchange is an XML text.
function Get-GuestSystems {
    param([string] $Node)
    $systems = @{}
    $components = Invoke-Question ($Node + ': guest systems') { Get-Instances $Node 'Msvm_KvpExchangeComponent' '' 'root\virtualization\v2' }
    foreach ($component in $components) {
        foreach ($item in @($component.GuestIntrinsicExchangeItems)) {
            if ($item -match 'NAME="Name"[^>]*>\s*<VALUE>OSName<' -and $item -match 'NAME="Data"[^>]*>\s*<VALUE>([^<]+)<') {
                $text = $Matches[1].Replace('&lt;', '<').Replace('&gt;', '>').Replace('&quot;', '"').Replace('&apos;', "'")
                $systems[[string] $component.SystemName] = $text.Replace('&amp;', '&')
            }
        }
    }
    return $systems
}

# The IP addresses that the guests report, by the ID of their VM. Null if the query fails.
function Get-GuestAddresses {
    param([string] $Node)
    Get-FirstOf (Invoke-Question ($Node + ': guest addresses') {
        $byVm = @{}
        foreach ($adapter in @(Get-Instances $Node 'Msvm_GuestNetworkAdapterConfiguration' '' 'root\virtualization\v2')) {
            # Microsoft:GuestNetwork\<ID of the VM>\<ID of the adapter>
            $id = [string] ([string] $adapter.InstanceID).Split('\')[1]
            $byVm[$id] = @($byVm[$id]) + @($adapter.IPAddresses)
        }
        $byVm
    })
}

# Adds Hyper-V Replica, the last backup and the chains of its disks to the table of a VM.
function Add-Protection {
    param([string] $Node, $Vm, $Table, $Images, $BackupTimes)
    $fields = Get-Fields $Vm @('ReplicationState', 'ReplicationHealth')
    foreach ($key in @($fields.Keys)) {
        $Table[$key] = $fields[$key]
    }
    if (@('Primary', 'Replica', 'ExtendedReplica') -contains [string] $Vm.ReplicationMode) {
        $relations = Invoke-Question ($Node + ': ' + $Vm.Name + ': Get-VMReplication') {
            # A replica that is replicated further has a second relationship.
            Hyper-V\Get-VMReplication -VM $Vm | Sort-Object -Property ReplicationRelationshipType | ForEach-Object { Get-ReplicationTable $_ }
        }
        $Table['Replication'] = Get-FirstOf $relations
    }
    $Table['LastSuccessfulBackupTime'] = $BackupTimes[[string] $Vm.Id]
    $Table['OperationalStatus'] = Get-NamesOf $Vm.OperationalStatus
    foreach ($drive in $Table['HardDrives']) {
        Add-DiskChain $Node $Vm.Name $drive $Images
    }
}

# What the VMs of a node have in common, and what one query tells of all of them.
function Get-VmContext {
    param([string] $Node, [string] $Version)
    # Hyper-V gives virtual machines devices of the node from 2016 on, and parts of a GPU from 2022 on.
    $HasDevices = $Version -notlike '6.*'
    $processorNames = @('Count', 'Reserve', 'Maximum', 'RelativeWeight', 'CompatibilityForMigrationEnabled',
        'CompatibilityForMigrationMode', 'ExposeVirtualizationExtensions')
    @{
        ProcessorNames = Select-ExistingNames $processorNames (Get-Build $Version)
        HasDevices = $HasDevices -and (Get-Command -Name Hyper-V\Get-VMAssignableDevice -ErrorAction SilentlyContinue)
        HasPartitions = $HasDevices -and (Get-Command -Name Hyper-V\Get-VMGpuPartitionAdapter -ErrorAction SilentlyContinue)
        HasTpms = $HasDevices -and (Get-Command -Name Hyper-V\Get-VMSecurity -ErrorAction SilentlyContinue)
        HasFibreChannel = [bool] (Get-Command -Name Hyper-V\Get-VMFibreChannelHba -ErrorAction SilentlyContinue)
        HasBootOrders = [bool] (Get-Command -Name Hyper-V\Get-VMBios -ErrorAction SilentlyContinue)
        HasControllers = [bool] (Get-Command -Name Hyper-V\Get-VMScsiController -ErrorAction SilentlyContinue)
        BackupTimes = Get-BackupTimes $Node
        GuestSystems = Get-GuestSystems $Node
        GuestAddresses = Get-GuestAddresses $Node
        Images = @{}
    }
}

# The devices of a BIOS, or the kind of each entry of a firmware. The paths of the guest's loaders aren't written.
function Get-BootOrder {
    param([string] $Node, $Vm)
    if ($Vm.Generation -ne 2) {
        $bios = Get-FirstOf (Get-VmParts $Node 'Hyper-V\Get-VMBios' $Vm)
        return $bios.StartupOrder | Where-Object { $null -ne $_ } | ForEach-Object { [string] $_ }
    }
    $firmware = Get-FirstOf (Get-VmParts $Node 'Hyper-V\Get-VMFirmware' $Vm)
    foreach ($entry in @($firmware.BootOrder | Where-Object { $null -ne $_ })) {
        if ($entry.Device.PSObject.TypeNames -match 'DvdDrive$') {
            'DvdDrive'
        }
        elseif ([string] $entry.BootType -eq 'Drive') {
            'HardDiskDrive'
        }
        else {
            [string] $entry.BootType
        }
    }
}

function Add-VmDevices {
    param([string] $Node, $Vm, $Table, $Context)
    $Table['DvdDrives'] = @(foreach ($disc in (Get-VmParts $Node 'Hyper-V\Get-VMDvdDrive' $Vm)) {
        Get-Fields $disc @('Path', 'ControllerType', 'ControllerNumber', 'ControllerLocation')
    })
    if ($Context['HasBootOrders']) {
        $Table['BootOrder'] = @(Get-BootOrder $Node $Vm)
    }
    if ($Context['HasControllers']) {
        $Table['ScsiControllers'] = (Get-VmParts $Node 'Hyper-V\Get-VMScsiController' $Vm).Count
    }
    $Table['NetworkAdapters'] = @(foreach ($adapter in (Get-VmParts $Node 'Hyper-V\Get-VMNetworkAdapter' $Vm)) { Get-VmAdapterTable $adapter })
    if ($Context['HasTpms'] -and $Vm.Generation -eq 2) {
        Add-VirtualTpm $Node $Vm $Table
    }
    elseif ($Context['HasTpms']) {
        $Table['TpmEnabled'] = $false
    }
    if ($Context['HasFibreChannel']) {
        $Table['FibreChannelSans'] = @(foreach ($hba in (Get-VmParts $Node 'Hyper-V\Get-VMFibreChannelHba' $Vm)) { [string] $hba.SanName })
    }
    $devices = @()
    if ($Context['HasDevices']) {
        $devices = Get-VmParts $Node 'Hyper-V\Get-VMAssignableDevice' $Vm
    }
    if ($devices.Count -gt 0 -and -not $Context.ContainsKey('ClassCodes')) {
        $Context['ClassCodes'] = Get-ClassCodes $Node
    }
    $Table['AssignedDevices'] = @(foreach ($device in $devices) { Get-DeviceTable $device $Context['ClassCodes'] })
    $Table['AssignableDevices'] = $devices.Count
    $Table['GpuPartitions'] = 0
    if ($Context['HasPartitions']) {
        $Table['GpuPartitions'] = (Get-VmParts $Node 'Hyper-V\Get-VMGpuPartitionAdapter' $Vm).Count
    }
}

function Add-VmDisks {
    param([string] $Node, $Vm, $Table, $Context)
    $before = $Problems.Count
    $drives = Get-VmParts $Node 'Hyper-V\Get-VMHardDiskDrive' $Vm
    # A failed query gives an empty list too.
    if ($drives.Count -eq 0 -and $Problems.Count -eq $before) {
        $Table['HasNoHardDrives'] = $true
    }
    $checkpoints = Get-VmParts $Node 'Hyper-V\Get-VMSnapshot' $Vm
    $every = $drives + @($checkpoints | ForEach-Object { $_.HardDrives })
    Add-Images $Node $every $Context['Images']
    if (-not $Context.ContainsKey('DiskSizes') -and @($every | Where-Object { $null -ne $_.DiskNumber }).Count -gt 0) {
        $Context['DiskSizes'] = Get-DiskSizes $Node
    }
    $Table['HardDrives'] = @(foreach ($drive in $drives) { Get-DriveTable $drive $Context['Images'] $Context['DiskSizes'] })
    $Table['Checkpoints'] = @(foreach ($checkpoint in $checkpoints) { Get-CheckpointTable $checkpoint $Context['Images'] $Context['DiskSizes'] })
}

function Get-VmTable {
    param([string] $Node, $Vm, [bool] $WithoutNotes, $Context)
    $names = @('Name', 'Id', 'State', 'Uptime', 'Generation', 'Version', 'ProcessorCount', 'CPUUsage', 'MemoryStartup',
        'MemoryAssigned', 'MemoryDemand', 'MemoryMinimum', 'MemoryMaximum', 'DynamicMemoryEnabled', 'CreationTime',
        'ConfigurationLocation', 'SnapshotFileLocation', 'SmartPagingFilePath',
        'IsClustered', 'IntegrationServicesVersion', 'Heartbeat', 'AutomaticStartAction', 'AutomaticStartDelay',
        'AutomaticStopAction', 'AutomaticCriticalErrorAction', 'AutomaticCriticalErrorActionTimeout', 'CheckpointType',
        'AutomaticCheckpointsEnabled', 'ReplicationMode', 'ParentSnapshotId')
    if (-not $WithoutNotes) {
        $names = $names + 'Notes'
    }
    $table = Get-Fields $Vm $names
    $table['ComputerName'] = $Node
    # A version object would come out as its parts.
    $table['IntegrationServicesVersion'] = [string] $table['IntegrationServicesVersion']
    $table['Version'] = [string] $table['Version']
    if ($null -ne $Vm.PSObject.Properties['MemoryStatus']) {
        # An empty text says that the guest doesn't answer, while null would say that nothing was read.
        $table['MemoryStatus'] = [string] $Vm.MemoryStatus
    }
    $memory = Get-FirstOf (Get-VmParts $Node 'Hyper-V\Get-VMMemory' $Vm)
    $table['Memory'] = Get-Fields $memory @('Startup', 'Minimum', 'Maximum', 'Buffer', 'Priority')
    $processor = Get-FirstOf (Get-VmParts $Node 'Hyper-V\Get-VMProcessor' $Vm)
    $table['Processor'] = Get-Fields $processor $Context['ProcessorNames']
    $table['GuestSystem'] = $Context['GuestSystems'][[string] $Vm.Id]
    if ($null -ne $Context['GuestAddresses']) {
        $table['IPAddresses'] = @($Context['GuestAddresses'][[string] $Vm.Id] | Where-Object { $_ })
    }
    $table['IntegrationServices'] = @(foreach ($service in (Get-VmParts $Node 'Hyper-V\Get-VMIntegrationService' $Vm)) { Get-ServiceTable $service })
    Add-VmDevices $Node $Vm $table $Context
    # Files come last, because opening them can outlast the settings that the module has fetched.
    Add-VmDisks $Node $Vm $table $Context
    Add-Protection $Node $Vm $table $Context['Images'] $Context['BackupTimes']
    return $table
}

# The module has no bulk query, and fetches a VM's settings again after 5 seconds. So one VM is finished before the next.
function Get-VmTables {
    param([string] $Node, $Vms, [bool] $WithoutNotes, [string] $Version)
    if ($Vms.Count -eq 0) {
        return
    }
    $context = Get-VmContext $Node $Version
    $tables = @(foreach ($vm in $Vms) { Get-VmTable $Node $vm $WithoutNotes $context })
    Add-IsoFiles $Node $tables
    $tables
}

# ----- Virtual machines without the module, from the Hyper-V WMI provider ---------------------------------------------

# A reference to another instance ends with that instance's ID in quotation marks, with backslashes doubled.
function Get-IdIn {
    param($Reference, [string] $Property)
    if ([string] $Reference -match ($Property + '="([^"]*)"')) {
        return $Matches[1].Replace('\\', '\')
    }
    return ''
}

function Get-HyperVNamespace {
    param([string] $NodeVersion)
    if ($NodeVersion -like '6.1*') {
        return 'root\virtualization'
    }
    return 'root\virtualization\v2'
}

# The context for querying a node's VMs: the provider's namespace, which changed in 2012, and names by ID.
function Get-Provider {
    param([string] $Node, [string] $NodeVersion)
    $provider = @{ Node = $Node; Namespace = (Get-HyperVNamespace $NodeVersion); Switches = @{}; Disks = @{}; Sizes = @{} }
    $switchClass = 'Msvm_VirtualEthernetSwitch'
    if ($NodeVersion -like '6.1*') {
        $switchClass = 'Msvm_VirtualSwitch'
    }
    foreach ($vmSwitch in (Invoke-Question ($Node + ': virtual switches') { Get-Instances $Node $switchClass '' $provider['Namespace'] })) {
        $provider['Switches'][[string] $vmSwitch.Name] = [string] $vmSwitch.ElementName
    }
    foreach ($disk in (Invoke-Question ($Node + ': physical disks') { Get-Instances $Node 'Msvm_DiskDrive' '' $provider['Namespace'] })) {
        $provider['Disks'][[string] $disk.DeviceID] = $disk.DriveNumber
    }
    if ($provider['Disks'].Count -gt 0) {
        $provider['Sizes'] = Get-DiskSizes $Node
    }
    return $provider
}

# The size and type of a virtual disk, from the XML that the image management service returns.
function Get-ImageTable {
    param($Provider, [string] $Path)
    $service = Get-FirstOf (Get-Instances $Provider['Node'] 'Msvm_ImageManagementService' '' $Provider['Namespace'])
    $texts = @()
    if ($Provider['Namespace'] -like '*v2') {
        $texts = @($service.GetVirtualHardDiskSettingData($Path).SettingData, $service.GetVirtualHardDiskState($Path).State)
    }
    else {
        $texts = @($service.GetVirtualHardDiskInfo($Path).Info)
    }
    $table = New-Table
    foreach ($text in $texts) {
        if (-not $text) {
            continue
        }
        foreach ($property in @(([xml] $text).SelectNodes('//PROPERTY'))) {
            $inner = $property.SelectSingleNode('VALUE')
            if ($null -eq $inner) {
                continue
            }
            switch ($property.GetAttribute('NAME')) {
                'Type' { $table['VhdType'] = [int] $inner.InnerText }
                'MaxInternalSize' { $table['Size'] = [uint64] $inner.InnerText }
                'FileSize' { $table['FileSize'] = [uint64] $inner.InnerText }
                'ParentPath' { $table['ParentPath'] = $inner.InnerText }
            }
        }
    }
    return $table
}

function Get-WmiDriveTables {
    param($Provider, $Settings)
    $resources = @(Get-Related $Settings 'Msvm_ResourceAllocationSettingData')
    if ($Provider['Namespace'] -like '*v2') {
        $resources = $resources + @(Get-Related $Settings 'Msvm_StorageAllocationSettingData')
    }
    $byId = @{}
    $scsi = New-Object System.Collections.ArrayList
    foreach ($resource in $resources) {
        $byId[[string] $resource.InstanceID] = $resource
        if ($resource.ResourceSubType -like '*SCSI Controller') {
            [void] $scsi.Add([string] $resource.InstanceID)
        }
    }
    foreach ($resource in $resources) {
        $kind = [string] $resource.ResourceSubType
        $table = New-Table
        if ($kind -like '*Virtual Hard Disk') {
            $table['Path'] = [string] (Get-FirstOf @($resource.Connection))
            if (-not $table['Path']) {
                $table['Path'] = [string] (Get-FirstOf @($resource.HostResource))
            }
            $drive = $byId[(Get-IdIn $resource.Parent 'InstanceID')]
            $image = Invoke-Question ($Provider['Node'] + ': ' + $table['Path']) { Get-ImageTable $Provider $table['Path'] }
            $fields = Get-FirstOf $image
            if ($null -ne $fields) {
                foreach ($key in @($fields.Keys)) {
                    $table[$key] = $fields[$key]
                }
            }
        }
        elseif ($kind -like '*Physical Disk Drive') {
            $drive = $resource
            $number = $Provider['Disks'][(Get-IdIn (Get-FirstOf @($resource.HostResource)) 'DeviceID')]
            if ($null -eq $number) {
                continue
            }
            $table['Path'] = 'Disk ' + $number
            $table['DiskNumber'] = $number
            $table['Size'] = $Provider['Sizes'][[string] $number]
        }
        else {
            continue
        }
        if ($null -ne $drive) {
            $place = $drive.AddressOnParent
            if ($null -eq $place) {
                $place = $drive.Address
            }
            $table['ControllerLocation'] = [int] $place
            $controller = $byId[(Get-IdIn $drive.Parent 'InstanceID')]
            if ($null -ne $controller -and $controller.ResourceSubType -like '*SCSI Controller') {
                $table['ControllerType'] = 'SCSI'
                $table['ControllerNumber'] = $scsi.IndexOf([string] $controller.InstanceID)
            }
            elseif ($null -ne $controller) {
                $table['ControllerType'] = 'IDE'
                $table['ControllerNumber'] = [int] $controller.Address
            }
        }
        $table
    }
}

function Get-WmiAdapterTables {
    param($Provider, $Settings)
    $connections = @{}
    if ($Provider['Namespace'] -like '*v2') {
        foreach ($connection in @(Get-Related $Settings 'Msvm_EthernetPortAllocationSettingData')) {
            $connections[(Get-IdIn $connection.Parent 'InstanceID')] = Get-IdIn (Get-FirstOf @($connection.HostResource)) 'Name'
        }
    }
    foreach ($class in @('Msvm_SyntheticEthernetPortSettingData', 'Msvm_EmulatedEthernetPortSettingData')) {
        foreach ($port in @(Get-Related $Settings $class)) {
            $vmSwitch = $connections[[string] $port.InstanceID]
            if (-not $vmSwitch) {
                $vmSwitch = Get-IdIn (Get-FirstOf @($port.Connection)) 'SystemName'
            }
            $table = New-Table
            $table['Name'] = [string] $port.ElementName
            $table['MacAddress'] = [string] $port.Address
            $table['IsLegacy'] = ($class -like '*Emulated*')
            if ($vmSwitch) {
                $table['SwitchName'] = $Provider['Switches'][$vmSwitch]
            }
            $table
        }
    }
}

function Get-WmiCheckpointTables {
    param($Provider, $Every)
    $seen = @{}
    foreach ($settings in @($Every | Where-Object { $_.SettingType -eq 5 -or $_.VirtualSystemType -like '*:Snapshot:*' })) {
        # The checkpoint that the VM is based on is related to it twice.
        $id = [string] $settings.InstanceID -replace '^Microsoft:', ''
        if (-not $seen.ContainsKey($id)) {
            $seen[$id] = $true
            $table = New-Table
            $table['Name'] = [string] $settings.ElementName
            $table['Id'] = $id
            $table['ParentSnapshotId'] = (Get-IdIn $settings.Parent 'InstanceID') -replace '^Microsoft:', ''
            $table['IsAutomaticCheckpoint'] = [bool] $settings.IsAutomaticSnapshot
            $table['HardDrives'] = @(Get-WmiDriveTables $Provider $settings)
            $table
        }
    }
}

function Get-WmiVmTable {
    param($Provider, $Vm, [bool] $WithoutNotes)
    $table = New-Table
    $table['ComputerName'] = $Provider['Node']
    $table['Name'] = [string] $Vm.ElementName
    $table['Id'] = [string] $Vm.Name
    $table['EnabledState'] = [int] $Vm.EnabledState
    # From 2012 on, these states are 1 with a text. Before, they had numbers of their own.
    $otherStates = @{ Saving = 32773; FastSaving = 32773; Quiescing = 32776; Resuming = 32777 }
    if ($Vm.EnabledState -eq 1 -and $otherStates.ContainsKey([string] $Vm.OtherEnabledState)) {
        $table['EnabledState'] = $otherStates[[string] $Vm.OtherEnabledState]
    }
    if ($Vm.EnabledState -eq 2) {
        $table['Uptime'] = [timespan]::FromMilliseconds([double] $Vm.OnTimeInMilliseconds)
    }
    # Among a VM's settings are those of its snapshots; 3 and "Realized" are the present ones.
    $every = @(Get-Related $Vm 'Msvm_VirtualSystemSettingData')
    $settings = Get-FirstOf @($every | Where-Object { $_.SettingType -eq 3 -or $_.VirtualSystemType -like '*:System:Realized' })
    if ($null -eq $settings) {
        throw 'Its current settings were not found.'
    }
    if (-not $WithoutNotes) {
        $table['Notes'] = [string]::Join("`n", @($settings.Notes | ForEach-Object { [string] $_ }))
    }
    if ([string] $settings.VirtualSystemSubType -like '*:2') {
        $table['Generation'] = 2
    }
    if ($settings.ConfigurationDataRoot) {
        $table['ConfigurationLocation'] = [string] $settings.ConfigurationDataRoot
        $table['SnapshotFileLocation'] = [string] $settings.SnapshotDataRoot
        $table['SmartPagingFilePath'] = [string] $settings.SwapFileDataRoot
    }
    if ($null -ne $settings.AutomaticSnapshotsEnabled) {
        $table['AutomaticCheckpointsEnabled'] = [bool] $settings.AutomaticSnapshotsEnabled
    }
    $processor = Get-FirstOf @(Get-Related $settings 'Msvm_ProcessorSettingData')
    $table['ProcessorCount'] = [int] $processor.VirtualQuantity
    $table['CompatibilityForMigrationEnabled'] = [bool] $processor.LimitProcessorFeatures
    $memory = Get-FirstOf @(Get-Related $settings 'Msvm_MemorySettingData')
    $table['MemoryStartup'] = ([uint64] $memory.VirtualQuantity) * $Megabyte
    $table['DynamicMemoryEnabled'] = [bool] $memory.DynamicMemoryEnabled
    if ($table['DynamicMemoryEnabled']) {
        $table['MemoryMinimum'] = ([uint64] $memory.Reservation) * $Megabyte
        $table['MemoryMaximum'] = ([uint64] $memory.Limit) * $Megabyte
        $table['Memory'] = New-Table
        $table['Memory']['Buffer'] = [int] $memory.TargetMemoryBuffer
        $table['Memory']['Priority'] = [int] ($memory.Weight / 100)
    }
    $place = $Provider['Node'] + ': ' + $table['Name']
    $before = $Problems.Count
    $table['HardDrives'] = Invoke-Question ($place + ': disks') { Get-WmiDriveTables $Provider $settings }
    if ($table['HardDrives'].Count -eq 0 -and $Problems.Count -eq $before) {
        $table['HasNoHardDrives'] = $true
    }
    $table['NetworkAdapters'] = Invoke-Question ($place + ': adapters') { Get-WmiAdapterTables $Provider $settings }
    $table['ParentSnapshotId'] = (Get-IdIn $settings.Parent 'InstanceID') -replace '^Microsoft:', ''
    $table['Checkpoints'] = Invoke-Question ($place + ': checkpoints') { Get-WmiCheckpointTables $Provider $every }
    if ($null -ne $Vm.ReplicationMode) {
        $table['ReplicationMode'] = [int] $Vm.ReplicationMode
        $table['ReplicationHealth'] = [int] $Vm.ReplicationHealth
    }
    return $table
}

function Get-WmiVmTables {
    param([string] $Node, [string] $NodeVersion, [bool] $WithoutNotes)
    $provider = Get-Provider $Node $NodeVersion
    foreach ($vm in @(Get-Instances $Node 'Msvm_ComputerSystem' '' $provider['Namespace'] | Where-Object { $_.Name -match $GuidPattern })) {
        try {
            Get-WmiVmTable $provider $vm $WithoutNotes
        }
        catch {
            Add-Failure ($Node + ': ' + $vm.ElementName) $_
        }
    }
}

# ----- All queries for one node ---------------------------------------------------------------------------------------

# The first query over RPC.
function Get-NodeSystem {
    param([string] $Node)
    try {
        Get-Instances $Node 'Win32_OperatingSystem'
    }
    catch {
        if (@('denied', 'unreachable') -contains (Get-Reason $_)) {
            Close-Protocol $Node 'RPC' $_
        }
        throw
    }
}

# The first query of the Hyper-V module, which uses WinRM. Returns the Vms, or a Failure.
function Get-VmList {
    param([string] $Node)
    try {
        return @{ Vms = @(Hyper-V\Get-VM -ComputerName (Get-Address $Node)) }
    }
    catch {
        $failure = $_
    }
    $reason = Get-Reason $failure
    if (@('untrusted', 'remoting') -contains $reason) {
        Close-Protocol $Node 'WinRM' $failure
    }
    elseif (-not $reason) {
        Test-Remoting $Node
        $denial = Get-ProtocolFailure $Node 'Shell'
        if ($null -ne $denial) {
            $failure = $denial
        }
    }
    if ((Get-Reason $failure) -eq 'denied' -and (Get-Reason (Get-ProtocolFailure $Node 'RPC')) -eq 'denied') {
        # Both ways in are refused, so the node counts as not read.
        throw $failure
    }
    @{ Failure = $failure }
}

# The module's errors may have no number. A trivial remote command tells whether WinRM is their cause.
function Test-Remoting {
    param([string] $Node)
    try {
        $null = Invoke-OnNode $Node { $true } $null
    }
    catch {
        $reason = Get-Reason $_
        if (@('untrusted', 'remoting') -contains $reason) {
            Close-Protocol $Node 'WinRM' $_
        }
        elseif (-not $reason) {
            Close-Protocol $Node 'WinRM' (New-Object System.Management.Automation.ErrorRecord $_.Exception, 'NoRemoting', 'OpenError', $Node)
        }
    }
}

# Returns the results as JSON, because text passes between sessions unchanged and objects may not.
function Get-NodeAnswers {
    param([string] $Node, [bool] $WithoutNotes)
    # The node's own list, also where all nodes are queried in one session.
    $Problems = New-Object System.Collections.ArrayList
    $asked = [datetime]::UtcNow
    $system = Get-FirstOf (Invoke-Question ($Node + ': Windows') { Get-NodeSystem $Node })
    $version = ''
    if ($null -ne $system) {
        $version = [string] $system.Version
    }
    $answered = [datetime]::UtcNow
    $table = Get-HostTable $Node $system
    if ($null -ne $system) {
        $table['ClockOffsetSeconds'] = Get-FirstOf (Invoke-Question ($Node + ': clock') { Get-ClockOffset $system.LocalDateTime $asked $answered })
        Add-NodeCondition $Node $system $table
        Add-Answers ($Node + ': local drives') $table 'Drives' { Get-LocalDriveTables $Node }
    }
    $hasModule = [bool] (Get-FirstOf (Invoke-Question ($Node + ': Hyper-V module') { Import-HyperV $version }))
    if ($hasModule) {
        $list = Get-VmList $Node
    }
    $noRemoting = Get-ProtocolFailure $Node 'WinRM'
    if ($hasModule -and (Get-Reason $list['Failure']) -eq 'denied') {
        # WMI isn't asked instead: without the rights, its list might just be empty.
        Add-Failure ($Node + ': Hyper-V module') $list['Failure']
        Add-Failure ($Node + ': VMs') $list['Failure']
        $vms = @()
    }
    elseif ($hasModule -and $null -eq $noRemoting) {
        Add-HyperVHost $Node $table
        Add-BandwidthLimits $Node $table
        # Nodes up to 2012 R2 have no devices for VMs. Merely to look for those cmdlets would load the newer module.
        $hasDevices = ($version -notlike '6.*')
        if ($hasDevices) {
            Add-HostDevices $Node $version $table
        }
        if ($hasDevices -and (Get-Command -Name Hyper-V\Get-VMSecurity -ErrorAction SilentlyContinue)) {
            Add-TpmCertificates $Node $table
        }
        # A desktop has the cmdlet, but no virtual Fibre Channel.
        $isDesktop = $table['OperatingSystem']['InstallationType'] -eq 'Client'
        if (-not $isDesktop -and (Get-Command -Name Hyper-V\Get-VMSan -ErrorAction SilentlyContinue)) {
            Add-VirtualSans $Node $table
        }
        $vms = Invoke-Question ($Node + ': VMs') {
            if ($null -ne $list['Failure']) {
                throw $list['Failure']
            }
            Get-VmTables $Node $list['Vms'] $WithoutNotes $version
        }
    }
    else {
        if ($null -ne $noRemoting) {
            Add-Failure ($Node + ': Hyper-V module') $noRemoting
        }
        elseif ($version -notlike '6.1*') {
            Add-Problem ($Node + ': Hyper-V module') 'The Hyper-V module is not installed here. The VMs were read through WMI, which returns less detail.' 'Install it on this computer: Install-WindowsFeature Hyper-V-PowerShell, or on a desktop the Windows feature Microsoft-Hyper-V-Management-PowerShell.'
        }
        Add-WmiDefaultFolders $Node $version $table
        $vms = Invoke-Question ($Node + ': VMs') { Get-WmiVmTables $Node $version $WithoutNotes }
    }
    $answers = @{ Node = $Node; Count = @($vms).Count; Version = $version; VmTables = $vms }
    $answers['VmProblem'] = Get-FirstOf @($Problems | Where-Object { $_['where'] -eq ($Node + ': VMs') })
    $answers['Shares'] = @(Get-SharesInUse $table $vms)
    # The node's time ends with its offset from UTC in minutes: 20260314093000.000000+060.
    if ([string] $system.LocalDateTime -match '[+-]\d{3}$') {
        $answers['UtcOffsetMinutes'] = [int] $Matches[0]
    }
    foreach ($part in @(@('Host', $table), @('Vms', $vms), @('Problems', $Problems))) {
        $answers[$part[0]] = ConvertTo-JsonText $part[1]
    }
    $answers['ProblemCount'] = $Problems.Count
    return $answers
}

# ----- Telling a host from a node -------------------------------------------------------------------------------------

function Test-ThisComputer {
    param([string] $Name)
    if (@('', '.', 'localhost', '127.0.0.1', '::1', $env:COMPUTERNAME) -contains $Name) {
        return $true
    }
    if ($Name.Split('.')[0] -ne $env:COMPUTERNAME) {
        return $false
    }
    $system = Get-WmiObject -Class Win32_ComputerSystem -ComputerName $env:COMPUTERNAME
    return $Name -eq ($env:COMPUTERNAME + '.' + $system.Domain)
}

# The Vms that the module lists, or a Failure. Neither, without the module.
function Get-ListedVms {
    param([string] $Node, [string] $Version)
    try {
        if (Import-HyperV $Version) {
            return @{ Vms = @(Hyper-V\Get-VM -ComputerName (Get-Address $Node)) }
        }
        return @{}
    }
    catch {
        return @{ Failure = $_ }
    }
}

# Without rights, Hyper-V's classes give no rows and no error. A host without VMs still has its management service.
function Get-HyperVObstacle {
    param([string] $Node, [string] $Version)
    try {
        if (@(Get-Instances $Node 'Msvm_VirtualSystemManagementService' '' (Get-HyperVNamespace $Version)).Count -gt 0) {
            return
        }
    }
    catch {
        if ((Get-Reason $_) -eq 'denied') {
            return @{ Node = $Node; Obstacle = 'no rights'; Failure = $_ }
        }
        return @{ Node = $Node; Obstacle = 'not running'; Failure = $_ }
    }
    $list = Get-ListedVms $Node $Version
    if (-not $list['Vms']) {
        return @{ Node = $Node; Obstacle = 'no rights'; Failure = $list['Failure'] }
    }
}

# Returns the computer's name as Node if it was read that it has no cluster, perhaps with an Obstacle to reading its
# Hyper-V. Otherwise it returns nothing. After a refused sign-in, only this computer is asked, which takes none.
function Find-StandaloneHost {
    param([string] $Name, [bool] $WasRefused)
    $isHere = Test-ThisComputer $Name
    if ($WasRefused -and -not $isHere) {
        return
    }
    $address = $Name
    if ($isHere) {
        # Under its own short name, the Hyper-V module needs no WinRM.
        $address = $env:COMPUTERNAME
    }
    $services = @{}
    # Every Windows has the third one, so it shows that the list isn't withheld.
    $filter = "Name='ClusSvc' OR Name='vmms' OR Name='LanmanWorkstation'"
    foreach ($service in @(Get-WmiObject -Class Win32_Service -ComputerName $address -Filter $filter)) {
        $services[[string] $service.Name] = $service
    }
    $clusterService = $services['ClusSvc']
    $isNode = $clusterService -and ($clusterService.Started -or $clusterService.StartMode -ne 'Disabled')
    if ($isNode -or $services.Count -eq 0) {
        return
    }
    if (-not $services['vmms']) {
        return @{ Node = $address; Obstacle = 'not installed' }
    }
    if (-not $services['vmms'].Started) {
        return @{ Node = $address; Obstacle = 'not running' }
    }
    $system = Get-WmiObject -Class Win32_OperatingSystem -ComputerName $address
    $node = Get-FirstOf @(@([string] $system.CSName, $address) | Where-Object { $_ })
    if ($isHere) {
        $node = $address
    }
    $Addresses['OfNode'][$node] = $address
    $obstacle = Get-HyperVObstacle $node $system.Version
    if ($null -ne $obstacle) {
        return $obstacle
    }
    if ($clusterService) {
        # The service of a node can be disabled by hand.
        $list = Get-ListedVms $node $system.Version
        if (-not $list.ContainsKey('Vms') -or @($list['Vms'] | Where-Object { $_.IsClustered -ne $false }).Count -gt 0) {
            return
        }
    }
    return @{ Node = $node; IsElsewhere = -not $isHere }
}

# ----- The hypervisor's counters --------------------------------------------------------------------------------------

# Unlike the names of counters, those of their WMI classes are the same in every language. In a raw class, a rate is a
# running total, and Clock is the time that it is divided by. Run times have their own (PERF_PRECISION_100NS_TIMER).
$CounterSets = @(
    @{ Name = 'HostCpu'; Part = 'host counters'; Class = 'HvStats_HyperVHypervisorLogicalProcessor'
        Counters = @('PercentTotalRunTime'); Clock = 'PercentTotalRunTime_Base' },
    @{ Name = 'HostMemory'; Part = 'host counters'; Class = 'BalancerStats_HyperVDynamicMemoryBalancer'
        Counters = @('AvailableMemory') },
    @{ Name = 'VmCpu'; Part = 'VM counters'; Class = 'HvStats_HyperVHypervisorVirtualProcessor'
        Counters = @('PercentTotalRunTime'); Clock = 'PercentTotalRunTime_Base' },
    @{ Name = 'VmMemory'; Part = 'VM counters'; Class = 'BalancerStats_HyperVDynamicMemoryVM'
        Counters = @('PhysicalMemory', 'CurrentPressure') },
    @{ Name = 'VmDisks'; Part = 'VM counters'; Class = 'Counters_HyperVVirtualStorageDevice'; IsFrom2012R2 = $true
        Counters = @('ReadOperationsPerSec', 'WriteOperationsPerSec', 'ReadBytesPersec', 'WriteBytesPersec'); Clock = 'Timestamp_PerfTime' },
    @{ Name = 'VmNetwork'; Part = 'VM counters'; Class = 'NvspNicStats_HyperVVirtualNetworkAdapter'; IsFrom2012R2 = $true
        Counters = @('BytesReceivedPersec', 'BytesSentPersec'); Clock = 'Timestamp_PerfTime' }
)

# The instances of a counter set by name. Each is a list of its counters, followed by its clock if it has one.
function Get-CounterRows {
    param([string] $Node, $Set)
    $rows = @{}
    $properties = @($Set['Counters'] + $Set['Clock'] | Where-Object { $_ })
    foreach ($instance in @(Get-Instances $Node ('Win32_PerfRawData_' + $Set['Class']))) {
        $name = [string] $instance.Name
        if (-not $name -or $name -eq '_Total') {
            continue
        }
        $row = New-Object 'double[]' $properties.Count
        for ($column = 0; $column -lt $row.Length; $column++) {
            $property = $properties[$column]
            if ($null -eq $instance.$property) {
                throw ('The counter {0} of {1} is missing.' -f $property, $Set['Class'])
            }
            $row[$column] = $instance.$property
            if ($property -eq 'Timestamp_PerfTime') {
                $row[$column] = $row[$column] / $instance.Frequency_PerfTime
            }
        }
        # Windows usually numbers instances of one name itself.
        while ($rows.ContainsKey($name)) {
            $name = $name + '#1'
        }
        $rows[$name] = $row
    }
    return $rows
}

# Reads every counter set once. A set that fails is left out, and its error is kept under the name of its part.
function Get-CounterReading {
    param([string] $Node, [string] $NodeVersion)
    $reading = @{ Failures = @{} }
    foreach ($set in $CounterSets) {
        if ($set['IsFrom2012R2'] -and $NodeVersion -match '^6\.[12]\.') {
            continue
        }
        try {
            $reading[$set['Name']] = Get-CounterRows $Node $set
        }
        catch {
            $reading['Failures'][$set['Part']] = $_
        }
        # After the first query, which can take long while Windows loads the counters.
        if (-not $reading.ContainsKey('Time')) {
            $reading['Time'] = [datetime]::UtcNow
        }
    }
    return $reading
}

# ----- What runs on the node itself: its event log and the performance history ----------------------------------------

# By default, a node would keep a shell for two hours after this script was ended, and let its commands run on.
function New-ShellOption {
    $option = New-Object System.Management.Automation.Remoting.PSSessionOption
    $option.IdleTimeout = [timespan]::FromMinutes(4)
    return $option
}

# Runs a script block on a node. The block can't use the functions and variables of this script.
function Invoke-OnNode {
    param([string] $Node, [scriptblock] $Block, $Request)
    # A host in another domain can have this computer's name.
    if ($Node -eq $env:COMPUTERNAME -and -not $Addresses['IsElsewhere']) {
        & $Block $Request
    }
    else {
        Assert-Protocol $Node 'WinRM'
        Assert-Protocol $Node 'Shell'
        $isFree = $false
        try {
            Invoke-Command -ComputerName (Get-Address $Node) -SessionOption (New-ShellOption) -ScriptBlock $Block -ArgumentList $Request | ForEach-Object {
                if (-not $isFree -and $_ -is [hashtable] -and $_['Failure']) {
                    Assert-FullLanguage $Node
                    $isFree = $true
                }
                $_
            }
        }
        catch {
            $reason = Get-Reason $_
            $isOfConnection = $_.Exception.GetType().Name -eq 'PSRemotingTransportException'
            if ($isOfConnection -and $reason -eq 'denied') {
                Close-Protocol $Node 'Shell' $_
            }
            if (-not $isOfConnection -and $reason -ne 'constrained') {
                Assert-FullLanguage $Node
            }
            throw
        }
    }
}

# After a failure on a node. The errors of constrained language are many and translated, so the node is asked.
function Assert-FullLanguage {
    param([string] $Node)
    try {
        $mode = Invoke-Command -ComputerName (Get-Address $Node) -SessionOption (New-ShellOption) -ScriptBlock { "$($ExecutionContext.SessionState.LanguageMode)" }
    }
    catch {
        return
    }
    if ([string] $mode -match 'Constrained|Restricted') {
        $exception = New-Object System.Exception $Constrained
        throw (New-Object System.Management.Automation.ErrorRecord $exception, 'ConstrainedNode', 'SecurityError', $Node)
    }
}

# Get-WinEvent with the same arguments. If that can't fetch the next event, it writes an error and tries again without
# an end. It writes the same kind of error for a text that Windows can't build, but then the event follows.
function Read-Events {
    $mostErrorsInRow = 3
    $errorsInRow = @()
    try {
        $records = @(Get-WinEvent @args -ErrorAction Continue 2>&1 | ForEach-Object {
            if ($_ -is [System.Management.Automation.ErrorRecord]) {
                $errorsInRow += $_
                if ($errorsInRow.Count -ge $mostErrorsInRow -or $_.CategoryInfo.Category -ne 'NotSpecified') {
                    throw 'Only an exception stops Get-WinEvent.'
                }
            }
            else {
                $errorsInRow = @()
                $_
            }
        })
    }
    catch {
        $errorsInRow += $_
    }
    if ($errorsInRow.Count -gt 0) {
        throw $errorsInRow[0]
    }
    $records
}

# Returns one result, with the Entries or a Failure. Messages are translated, so only the properties of events are read.
function Get-MigrationEvents {
    $ErrorActionPreference = 'Stop'
    $invariant = [System.Globalization.CultureInfo]::InvariantCulture
    # With -FilterHashtable, a log that denies access would look empty.
    $filter = '*[System[EventID=20413 or EventID=20415 or EventID=20417 or EventID=20418]]'
    try {
        $records = @(Read-Events -LogName 'Microsoft-Windows-Hyper-V-VMMS-Admin' -FilterXPath $filter -MaxEvents 1000)
    }
    catch {
        if ($_.FullyQualifiedErrorId -like 'NoMatchingEventsFound*') {
            return @{ Entries = @() }
        }
        return @{ Failure = $_.Exception.Message; ErrorId = [string] $_.FullyQualifiedErrorId }
    }
    [array]::Reverse($records)
    $entries = foreach ($record in $records) {
        @{
            Id = [int] $record.Id
            TimeCreated = $record.TimeCreated.ToUniversalTime().ToString('o', $invariant)
            MachineName = [string] $record.MachineName
            Properties = @($record.Properties | ForEach-Object { [string] $_.Value })
        }
    }
    @{ Entries = @($entries) }
}

# Returns one result, whose Entries are the checkpoints of the last 30 days that failed halfway.
function Get-CheckpointEvents {
    $ErrorActionPreference = 'Stop'
    $invariant = [System.Globalization.CultureInfo]::InvariantCulture
    $filter = '*[System[(Level=1 or Level=2 or Level=3) and TimeCreated[timediff(@SystemTime) <= 2592000000]]]'
    $entries = @()
    foreach ($log in @('Microsoft-Windows-Hyper-V-Worker-Admin', 'Microsoft-Windows-Hyper-V-VMMS-Admin')) {
        try {
            $records = @(Read-Events -LogName $log -FilterXPath $filter -MaxEvents 5000)
        }
        catch {
            if ($_.FullyQualifiedErrorId -notlike 'NoMatchingEventsFound*') {
                throw
            }
            $records = @()
        }
        foreach ($record in $records) {
            $text = [string] @($record.Properties | ForEach-Object { $_.Value })
            if (($record.Id -eq 3216 -and $log -like '*Worker*') -or $text -match '0x80048102|0x800703EE') {
                $entries += @{
                    Id = [int] $record.Id
                    TimeCreated = $record.TimeCreated.ToUniversalTime().ToString('o', $invariant)
                    VmIds = @([regex]::Matches($text, '[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}') | ForEach-Object { $_.Value })
                }
            }
        }
    }
    @{ Entries = $entries }
}

# Returns one result, whose Entries say whether the node has each of these certificates. No key is read.
function Get-ReplicaCertificates {
    param([string] $Node, [string] $Thumbprints)
    $onNode = {
        param($Request)
        $ErrorActionPreference = 'Stop'
        $store = @(Get-ChildItem -Path 'Cert:\LocalMachine\My')
        $entries = foreach ($thumbprint in $Request['Thumbprints'].Split(',')) {
            $entry = @{ ComputerName = $Request['Node']; Thumbprint = $thumbprint; IsPresent = $false }
            foreach ($certificate in @($store | Where-Object { $_.Thumbprint -eq $thumbprint })) {
                $entry['IsPresent'] = $true
                $entry['NotAfter'] = $certificate.NotAfter.ToUniversalTime().ToString('o', [System.Globalization.CultureInfo]::InvariantCulture)
            }
            $entry
        }
        @{ Entries = @($entries) }
    }
    Invoke-OnNode $Node $onNode @{ Node = $Node; Thumbprints = $Thumbprints }
}

# Returns a result for each query, with its Log and the Entries or a Failure, and one with how far the Logs go back.
function Get-MaintenanceEvents {
    $ErrorActionPreference = 'Stop'
    $invariant = [System.Globalization.CultureInfo]::InvariantCulture
    $prefix = 'Microsoft-Windows-'
    # Names: how many properties of an event are kept. They name roles and nodes.
    $queries = @(
        @{ Log = 'System'; Provider = 'Kernel-General'; Ids = 12, 13; Names = 0; Most = 100 },
        @{ Log = 'System'; Provider = 'WindowsUpdateClient'; Ids = 19, 20, 43; Names = 0; Most = 3000 },
        @{ Log = 'Setup'; Provider = 'Servicing'; Ids = 1, 2, 3, 4; Names = 0; Most = 1000 },
        @{ Log = 'System'; Provider = 'FailoverClustering'; Ids = 1137, 1677; Names = 0; Most = 100 },
        @{ Log = $prefix + 'FailoverClustering/Operational'; Provider = 'FailoverClustering'; Ids = @(1641); Names = 3; Most = 500 },
        @{ Log = $prefix + 'ClusterAwareUpdating/Admin'; Provider = 'ClusterAwareUpdating'; Ids = @(2005); Names = 0; Most = 100 },
        @{ Log = $prefix + 'ClusterAwareUpdating-Management/Admin'; Provider = 'ClusterAwareUpdating-Management'; Ids = 1005, 1006, 1007, 1008, 1009, 1010, 1011; Names = 1; Most = 1000 }
    )
    $failedLogs = @()
    foreach ($query in $queries) {
        $provider = $prefix + $query['Provider']
        $ids = [string]::Join(' or ', [string[]] @($query['Ids'] | ForEach-Object { "EventID=$_" }))
        try {
            $records = @(Read-Events -LogName $query['Log'] -FilterXPath "*[System[Provider[@Name='$provider'] and ($ids)]]" -MaxEvents $query['Most'])
        }
        catch {
            # A node without the tools of Cluster-Aware Updating lacks their logs.
            if ($_.FullyQualifiedErrorId -notmatch '^NoMatching(Events|Logs)Found') {
                $failedLogs += $query['Log']
                @{ Log = $query['Log']; Failure = $_.Exception.Message; ErrorId = [string] $_.FullyQualifiedErrorId }
            }
            continue
        }
        [array]::Reverse($records)
        $entries = foreach ($record in $records) {
            $texts = @($record.Properties | ForEach-Object { [string] $_.Value })
            # Defender's definitions and platform need no restart. Their numbers are the same in every language.
            if (-not ($texts -match 'KB2267602|KB4052623')) {
                @{
                    ProviderName = $provider
                    Id = [int] $record.Id
                    TimeCreated = $record.TimeCreated.ToUniversalTime().ToString('o', $invariant)
                    UtcOffsetMinutes = [int] ([datetimeoffset] $record.TimeCreated).Offset.TotalMinutes
                    MachineName = [string] $record.MachineName
                    Properties = @(for ($place = 0; $place -lt [math]::Min($texts.Count, $query['Names']); $place++) { $texts[$place] })
                }
            }
        }
        @{ Log = $query['Log']; Entries = @($entries) }
    }
    # Logs are circular. This tells a node that was left out of a night from one that has forgotten it.
    $logs = @()
    foreach ($log in @('System', 'Setup', ($prefix + 'Hyper-V-VMMS-Admin') | Where-Object { $failedLogs -notcontains $_ })) {
        try {
            $oldest = Read-Events -LogName $log -Oldest -MaxEvents 1
            $logs += @{ MachineName = [string] $oldest.MachineName; LogName = $log; Oldest = $oldest.TimeCreated.ToUniversalTime().ToString('o', $invariant) }
        }
        catch {
            if ($_.FullyQualifiedErrorId -notmatch '^NoMatching(Events|Logs)Found') {
                @{ Log = $log; Failure = $_.Exception.Message; ErrorId = [string] $_.FullyQualifiedErrorId }
            }
        }
    }
    @{ Logs = $logs }
}

# Returns one result, with the Entries or a Failure: the errors of the last week that Health looks for.
function Get-ErrorEvents {
    $ErrorActionPreference = 'Stop'
    $invariant = [System.Globalization.CultureInfo]::InvariantCulture
    $recent = 'TimeCreated[timediff(@SystemTime) <= 604800000]'
    # Other providers use the same numbers. Storage drivers have many names, and the time service also logs 129.
    $queries = @(
        @{ Log = 'System'; Filter = "Provider[@Name='Microsoft-Windows-FailoverClustering'] and (EventID=5120 or EventID=5142 or EventID=1135)" },
        @{ Log = 'System'; Filter = "Provider[@Name!='Microsoft-Windows-Time-Service'] and Level=3 and (EventID=129 or EventID=153)" },
        @{ Log = 'System'; Filter = "Provider[@Name='Ntfs' or @Name='Microsoft-Windows-Ntfs'] and Level=2 and (EventID=55 or EventID=98)" },
        @{ Log = 'Microsoft-Windows-Hyper-V-VMMS-Admin'; Filter = 'Level=2' }
    )
    $failure, $errorId = $null, ''
    $entries = foreach ($query in $queries) {
        try {
            $records = @(Read-Events -LogName $query['Log'] -FilterXPath ('*[System[' + $query['Filter'] + ' and ' + $recent + ']]') -MaxEvents 500)
        }
        catch {
            if ($_.FullyQualifiedErrorId -like 'NoMatchingEventsFound*') {
                continue
            }
            $failure, $errorId = $_.Exception.Message, [string] $_.FullyQualifiedErrorId
            break
        }
        foreach ($record in $records) {
            $text = [string] @($record.Properties | ForEach-Object { [string] $_.Value })
            $entry = @{ Id = [int] $record.Id; TimeCreated = $record.TimeCreated.ToUniversalTime().ToString('o', $invariant) }
            if ($text -match 'c0130021|80070569') {
                $entry['Code'] = $Matches[0].ToLowerInvariant()
            }
            if ($record.Id -eq 21024 -and $text -match '[0-9A-F]{8}(-[0-9A-F]{4}){3}-[0-9A-F]{12}') {
                $entry['VmId'] = $Matches[0]
            }
            if ($query['Log'] -eq 'System' -or $entry.Count -gt 2) {
                $entry
            }
        }
    }
    @{ Entries = @($entries); Failure = $failure; ErrorId = $errorId }
}

# The functions from here to Get-IncidentEvents run on the node, so Get-NodeLogs must list each of them.
# Collect-HvguiInventory.ps1 and Watch-HvguiCluster.ps1 each have to work alone, so both have them.

# The logs that tell incidents, each with its Name and its Selections of events.
function Get-IncidentLogs {
    param([bool] $IsStandalone)
    $prefix = 'Microsoft-Windows-'
    # Each line is one Select, which Windows limits to about 20 expressions. Within a log, no ID occurs twice.
    # A line with Levels takes the events of any ID: 1 is critical, 2 an error, and 3 a warning.
    $ofCluster = @(
        @{ Provider = $prefix + 'FailoverClustering'; Ids = 1061, 1062, 1063, 1135, 1177, 1672, 1673, 1675, 1676, 1680, 1681, 1682 },
        @{ Provider = $prefix + 'FailoverClustering'; Ids = 1125, 1126, 1127, 1128, 1129, 1130, 1558, 1562, 1564, 1650, 1658, 1659 },
        @{ Provider = $prefix + 'FailoverClustering'; Ids = 5120, 5121, 5122, 5136, 5137, 5142, 5157 },
        @{ Provider = $prefix + 'FailoverClustering'; Ids = 1069, 1146, 1153, 1154, 1201, 1204, 1205, 1230, 1254, 1641, 1674 },
        @{ Provider = $prefix + 'FailoverClustering'; Levels = 1, 2, 3 }
    )
    $ofNode = @(
        @{ Provider = $prefix + 'Kernel-General'; Ids = 1, 12, 13 },
        @{ Provider = $prefix + 'Kernel-Power'; Ids = 41 },
        @{ Provider = $prefix + 'WER-SystemErrorReporting'; Ids = 1001 },
        @{ Provider = 'User32'; Ids = 1074 },
        @{ Provider = 'EventLog'; Ids = 6008 },
        @{ Provider = $prefix + 'Hyper-V-High-Availability'; Levels = 1, 2, 3 }
    )
    $ofVms = @(
        @{ Provider = $prefix + 'Hyper-V-Worker'; Ids = 18500, 18502, 18504, 18508, 18510, 18512, 18514, 18515, 18516, 18518, 18596 },
        @{ Provider = $prefix + 'Hyper-V-Worker'; Ids = 18524, 18526, 18528, 18539, 18540, 18550, 18560, 18590, 18602 },
        @{ Provider = $prefix + 'Hyper-V-Worker'; Ids = 18580, 18600, 18604, 18608, 18610, 18617 },
        @{ Provider = $prefix + 'Hyper-V-Chipset'; Ids = 18600 },
        @{ Levels = 1, 2 }
    )
    $ofManagement = @(
        @{ Provider = $prefix + 'Hyper-V-VMMS'; Ids = 16060, 19080, 19090, 19100, 21024 },
        @{ Levels = 1, 2 }
    )
    $logs = @(
        @{ Name = 'System'; Selections = $ofCluster + $ofNode },
        @{ Name = $prefix + 'FailoverClustering/Operational'; Selections = $ofCluster },
        @{ Name = $prefix + 'Hyper-V-Worker-Admin'; Selections = $ofVms },
        @{ Name = $prefix + 'Hyper-V-VMMS-Admin'; Selections = $ofManagement }
    )
    foreach ($log in $logs) {
        if (-not $IsStandalone -or $log.Name -notlike '*FailoverClustering*') {
            $log
        }
    }
}

# The format s is the same in every culture and calendar.
function Get-UtcText {
    param([datetime] $Utc)
    '{0:s}.{0:fff}Z' -f $Utc
}

# The Select of a query for one selection. There is none if all its IDs are skipped, or too many to exclude them.
function Get-SelectXml {
    param([string] $LogName, $Selection, [string] $Condition, $Skipped)
    $mostExcludedIds = 12
    $wanted = @()
    $conditions = @($Condition)
    if ($Selection['Ids']) {
        foreach ($id in $Selection.Ids) {
            if ($Skipped -notcontains $id) {
                $wanted += 'EventID=' + $id
            }
        }
    }
    elseif ($Skipped.Count -le $mostExcludedIds) {
        foreach ($level in $Selection.Levels) {
            $wanted += 'Level=' + $level
        }
        foreach ($id in $Skipped) {
            $conditions += 'EventID!=' + $id
        }
    }
    if ($Selection['Provider']) {
        $conditions += 'Provider[@Name=''{0}'']' -f $Selection.Provider
    }
    if ($wanted) {
        '<Select Path="{0}">*[System[({1}) and {2}]]</Select>' -f $LogName, ($wanted -join ' or '), ($conditions -join ' and ')
    }
}

# The newest records with this condition, without the skipped IDs.
function Get-LogRecords {
    param($Log, [string] $Condition, $Skipped, [int] $Most)
    $selects = foreach ($selection in $Log.Selections) {
        Get-SelectXml $Log.Name $selection $Condition $Skipped
    }
    if (-not $selects) {
        return
    }
    $xml = '<QueryList><Query Id="0" Path="{0}">{1}</Query></QueryList>' -f $Log.Name, ($selects -join '')
    try {
        Read-Events -FilterXml $xml -MaxEvents $Most
    }
    catch {
        if ($_.FullyQualifiedErrorId -notlike 'NoMatchingEventsFound*') {
            throw
        }
    }
}

# Windows' own text of an error or a warning, in the node's language. That of a guest's crash can hold its data.
function Get-EventMessage {
    param($Record, [bool] $WithoutMessages)
    $longestMessage = 2000
    $guestCrashes = 18539, 18540, 18550, 18560, 18580, 18590, 18602, 18604, 18610
    if ($WithoutMessages -or 1, 2, 3 -notcontains $Record.Level -or $guestCrashes -contains $Record.Id) {
        return ''
    }
    $message = [string] $Record.Message
    if ($message.Length -le $longestMessage) {
        return $message
    }
    $beginning = $message -replace ('(?s)^(.{' + ($longestMessage - 3) + '}).*'), '$1'
    # Half of a surrogate pair isn't valid text.
    ($beginning -replace '[\uD800-\uDBFF]$') + '...'
}

# An event without its message. Its properties become texts.
function Get-EventEntry {
    param($Record)
    $isCrash = 18590, 18602, 18604 -contains $Record.Id
    $texts = @()
    foreach ($property in $Record.Properties) {
        $value = $property.Value
        if ($isCrash -and $texts.Count -ge 2 -and ($texts.Count -eq 7 -or "$value" -notmatch '^(0x)?[0-9a-f]{1,20}$')) {
            # Only the codes: VmErrorMessage is the log of the guest's kernel.
            $value = ''
        }
        elseif ($value -is [datetime]) {
            $value = Get-UtcText ($value.ToUniversalTime())
        }
        elseif ($value -is [byte[]]) {
            $value = [System.BitConverter]::ToString($value) -replace '-'
        }
        $texts += [string] $value
    }
    $value = $Record.TimeCreated
    @{
        'RecordId' = [long] $Record.RecordId
        'TimeCreated' = '{0:s}.{0:fff}Z' -f $value.ToUniversalTime()
        'ProviderName' = [string] $Record.ProviderName
        'Id' = [int] $Record.Id
        'Version' = [int] $Record.Version
        'Level' = [int] $Record.Level
        'Properties' = $texts
    }
}

# The events of one batch, with their messages. A flood must not make the answer too large, nor cost a rare event its message.
function Get-EventEntries {
    param($Records, [bool] $WithoutMessages)
    $mostCharacters = 250000
    $characters = 0
    $idsWithMessage = @()
    foreach ($record in $Records) {
        $entry = Get-EventEntry $record
        $message = Get-EventMessage $record $WithoutMessages
        $isFirstOfId = $idsWithMessage -notcontains $record.Id
        if ($message -and ($isFirstOfId -or $characters -lt $mostCharacters)) {
            $entry += @{ 'Message' = $message }
            $characters += $message.Length
            if ($isFirstOfId) {
                $idsWithMessage += $record.Id
            }
        }
        $entry
    }
}

# The IDs that have at least their share of these records.
function Get-FrequentIds {
    param($Records)
    $counts = @{}
    foreach ($record in $Records) {
        $counts[$record.Id] += 1
    }
    foreach ($id in $counts.Keys) {
        if ($counts[$id] * $counts.Count -ge $Records.Count) {
            $id
        }
    }
}

# The Events with this condition, from the record $TopId back. If there are too many, the result IsCut, and only
# CompleteFrom a time. After each full batch, its frequent IDs are skipped, so that a flood doesn't push out the rare ones.
function Get-EventBatches {
    param($Log, [string] $Condition, $TopId, [bool] $WithoutMessages)
    $batchSizes = 2000, 500, 500, 500, 500
    $entries = @()
    $skipped = @()
    $completeFrom = $null
    foreach ($size in $batchSizes) {
        $records = @(Get-LogRecords $Log ($Condition + ' and EventRecordID&lt;=' + $TopId) $skipped $size)
        $entries += @(Get-EventEntries $records $WithoutMessages)
        if ($records.Count -lt $size) {
            break
        }
        $oldest = $records[$size - 1]
        if ($skipped.Count -eq 0) {
            $completeFrom = $oldest.TimeCreated.ToUniversalTime() + [timespan] '0:0:0.001'
        }
        $skipped += @(Get-FrequentIds $records)
        $TopId = $oldest.RecordId - 1
    }
    @{ Events = $entries; IsCut = $skipped.Count -gt 0; CompleteFrom = $completeFrom }
}

# The part of a log that is still to be read: From when, with which Condition, and whether it IsEmpty.
# That is the last week, unless $After lists the log.
function Get-UnreadPart {
    param([string] $LogName, [string] $After, $Newest, [datetime] $Now)
    if (-not ($After -match ('(?:^|;)' + $LogName + ',(\d+),(\d+)'))) {
        $from = $Now.AddDays(-7)
        $condition = "TimeCreated[@SystemTime&gt;='{0}']" -f (Get-UtcText $from)
        return @{ From = $from; Condition = $condition; IsEmpty = $false }
    }
    $ticksOf1970 = 621355968000000000
    $lastId = [long] $Matches[1]
    $from = [datetime] ($ticksOf1970 + 10000 * [long] $Matches[2])
    if ($Newest.RecordId -lt $lastId) {
        $lastId = 0
    }
    # The time counts too, because a log that was cleared, or lost its end in a crash, uses IDs again.
    $condition = "(EventRecordID&gt;{0} or TimeCreated[@SystemTime&gt;'{1}'])" -f $lastId, (Get-UtcText $from)
    $isEmpty = $Newest.RecordId -eq $lastId -and $Newest.TimeCreated.ToUniversalTime() -le $from
    @{ From = $from; Condition = $condition; IsEmpty = $isEmpty }
}

# The unread Events of one log, and from when none is missing.
function Get-LogExcerpt {
    param($Log, [string] $After, [datetime] $Now, [bool] $WithoutMessages)
    # Unlike a structured query, these fail if access is denied.
    $oldest = Read-Events -LogName $Log.Name -MaxEvents 1 -Oldest
    $newest = Read-Events -LogName $Log.Name -MaxEvents 1
    $from = $oldest.TimeCreated.ToUniversalTime()
    $unread = Get-UnreadPart $Log.Name $After $newest $Now
    $batches = @{ Events = @(); IsCut = $false }
    if (-not $unread.IsEmpty) {
        $batches = Get-EventBatches $Log $unread.Condition $newest.RecordId $WithoutMessages
    }
    if ($batches.IsCut) {
        $from = $batches.CompleteFrom
    }
    if ($unread.From -gt $from) {
        $from = $unread.From
    }
    # A log that is turned off keeps its old events, and doesn't say since when it has missed new ones.
    if (-not (Read-Events -ListLog $Log.Name).IsEnabled) {
        $from = $Now
    }
    @{ CompleteFrom = Get-UtcText $from; LastRecordId = [long] $newest.RecordId; IsCut = $batches.IsCut; Events = $batches.Events }
}

# Returns a result for each log that tells incidents: its Events of the last week, or a Failure.
# $After lists the logs that were read before, each as "log,last record ID,time in ms", with semicolons between them.
function Get-IncidentEvents {
    param([string] $After, [bool] $WithoutMessages, [bool] $IsStandalone)
    $ErrorActionPreference = 'Stop'
    foreach ($log in Get-IncidentLogs $IsStandalone) {
        $now = [datetime]::UtcNow
        $result = @{ LogName = $log.Name; CompleteUntil = Get-UtcText $now }
        try {
            $result + (Get-LogExcerpt $log $After $now $WithoutMessages)
        }
        catch {
            if ($_.FullyQualifiedErrorId -like 'NoMatchingEventsFound*') {
                # An empty log may have been cleared a moment ago.
                $result + @{ CompleteFrom = $result.CompleteUntil; LastRecordId = 0; IsCut = $false; Events = @() }
            }
            else {
                $result + @{ Failure = [string] $_.Exception.Message; ErrorId = [string] $_.FullyQualifiedErrorId }
            }
        }
    }
}

# Opening a remote shell takes seconds, so the functions that read logs share one. They run on the node, where nothing
# else of this script exists. Each result gets the Subject that it belongs to.
function Get-NodeLogs {
    param([string] $Node, [string[]] $Subjects, [bool] $WithoutMessages)
    $readers = @{
        Checkpoints = ${function:Get-CheckpointEvents}
        Migrations = ${function:Get-MigrationEvents}
        Maintenance = ${function:Get-MaintenanceEvents}
        Errors = ${function:Get-ErrorEvents}
        Incidents = ${function:Get-IncidentEvents}
    }
    $arguments = @{ Incidents = ' -WithoutMessages $' + $WithoutMessages + ' -IsStandalone $' + [bool] $Addresses['IsStandalone'] }
    $lines = foreach ($subject in $Subjects) {
        '$subject = "' + $subject + '"'
        'try { & {' + $readers[$subject] + '}' + $arguments[$subject] + ' | ForEach-Object { $_ + @{ Subject = $subject } } }'
        'catch { @{ Subject = $subject; Failure = $_.Exception.Message; ErrorId = [string] $_.FullyQualifiedErrorId } }'
    }
    $helpers = @{ 'Read-Events' = ${function:Read-Events} }
    if ($Subjects -contains 'Incidents') {
        $helpers += @{
            'Get-IncidentLogs' = ${function:Get-IncidentLogs}
            'Get-UtcText' = ${function:Get-UtcText}
            'Get-SelectXml' = ${function:Get-SelectXml}
            'Get-LogRecords' = ${function:Get-LogRecords}
            'Get-EventMessage' = ${function:Get-EventMessage}
            'Get-EventEntry' = ${function:Get-EventEntry}
            'Get-EventEntries' = ${function:Get-EventEntries}
            'Get-FrequentIds' = ${function:Get-FrequentIds}
            'Get-EventBatches' = ${function:Get-EventBatches}
            'Get-UnreadPart' = ${function:Get-UnreadPart}
            'Get-LogExcerpt' = ${function:Get-LogExcerpt}
        }
    }
    $definitions = foreach ($name in $helpers.Keys) {
        'function ' + $name + ' {' + $helpers[$name] + '}'
    }
    Invoke-OnNode $Node ([scriptblock]::Create((@($definitions) + $lines) -join "`n")) @{}
}

# Returns a result for each query as soon as it ends, with its Series and the Entries or a Failure. $Request has the
# Queries (Object, Series, TimeFrame, and the Ids of VMs), the Node, and the Folders of volumes by their GUID.
function Get-CondensedHistory {
    param([string] $Node, $Request)
    $onNode = {
        param($Request)
        $ErrorActionPreference = 'Stop'
        $ProgressPreference = 'SilentlyContinue'
        $WarningPreference = 'SilentlyContinue'
        $invariant = [System.Globalization.CultureInfo]::InvariantCulture
        $anyGuid = '[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}'

        # Each call takes a while to begin, so it asks for many objects.
        function Get-HistoryRecords {
            param($Query)
            $series, $frame = $Query['Series'], $Query['TimeFrame']
            switch ($Query['Object']) {
                'VM' {
                    $vms = @(Hyper-V\Get-VM | Where-Object { $Query['Ids'] -contains [string] $_.Id })
                    if ($vms.Count -gt 0) {
                        FailoverClusters\Get-ClusterPerformanceHistory -VM $vms -VMSeriesName $series -TimeFrame $frame
                    }
                }
                'Node' {
                    FailoverClusters\Get-ClusterPerformanceHistory -ClusterNode (FailoverClusters\Get-ClusterNode -Name $Request['Node']) -ClusterNodeSeriesName $series -TimeFrame $frame
                }
                'Volume' {
                    $volumes = @(Storage\Get-Volume | Where-Object { $_.UniqueId -match $anyGuid -and $Request['Folders'].ContainsKey($Matches[0]) })
                    if ($volumes.Count -gt 0) {
                        FailoverClusters\Get-ClusterPerformanceHistory -Volume $volumes -VolumeSeriesName $series -TimeFrame $frame
                    }
                }
                'Cluster' {
                    FailoverClusters\Get-ClusterPerformanceHistory -ClusterSeriesName $series -TimeFrame $frame
                }
            }
        }

        # The averages of one object's records by hour or day in UTC, as one text.
        function ConvertTo-HistoryEntry {
            param($Records, $Query)
            $stepSeconds, $mostSteps = 3600, 192
            if ($Query['TimeFrame'] -eq 'LastYear') {
                $stepSeconds, $mostSteps = 86400, 400
            }
            # A resync takes minutes, so its series keep the steps that Windows has.
            if ($Query['StepSeconds']) {
                $stepSeconds, $mostSteps = $Query['StepSeconds'], 800
            }
            # A volume of many terabytes grows by a few gigabytes a day, which four digits wouldn't show.
            $digits = 'G4'
            if ($Query['Series'] -like '*.Size.*') {
                $digits = 'G7'
            }
            $stepTicks = [long] $stepSeconds * [timespan]::TicksPerSecond
            $values = New-Object 'double[]' $Records.Count
            $steps = New-Object 'long[]' $Records.Count
            $row = 0
            foreach ($record in $Records) {
                $ticks = $record.Time.ToUniversalTime().Ticks
                $steps[$row] = ($ticks - $ticks % $stepTicks) / $stepTicks
                $values[$row] = $record.Value
                $row++
            }
            [array]::Sort([array] $steps, [array] $values)
            $last = $steps[-1]
            $first = [math]::Max($steps[0], [long] ($last - $mostSteps + 1))
            $texts = New-Object 'string[]' ([int] ($last - $first + 1))
            $sum, $count = 0.0, 0
            for ($row = 0; $row -lt $steps.Length; $row++) {
                $sum += $values[$row]
                $count++
                if ($row + 1 -eq $steps.Length -or $steps[$row + 1] -ne $steps[$row]) {
                    if ($steps[$row] -ge $first) {
                        $texts[$steps[$row] - $first] = ($sum / $count).ToString($digits, $invariant)
                    }
                    $sum, $count = 0.0, 0
                }
            }
            [array]::Sort([array] $values)
            @{
                Series = $Query['Series']
                Start = (New-Object System.DateTime ([long] ($first * $stepTicks))).ToString('s', $invariant) + 'Z'
                StepSeconds = $stepSeconds
                Values = [string]::Join(',', $texts).Replace('E+0', 'e').Replace('E+', 'e')
                Peak = [double]::Parse($values[-1].ToString($digits, $invariant), $invariant)
                Percentile95 = [double]::Parse($values[[int] [math]::Ceiling(0.95 * $values.Length) - 1].ToString($digits, $invariant), $invariant)
            }
        }

        function Get-HistoryEntries {
            param($Query)
            $byMetric = @{}
            foreach ($record in @(Get-HistoryRecords $Query)) {
                if ($null -eq $record.Value -or $null -eq $record.Time -or [double]::IsNaN($record.Value)) {
                    continue
                }
                $records = $byMetric[$record.MetricId]
                if ($null -eq $records) {
                    $records = New-Object System.Collections.ArrayList
                    $byMetric[$record.MetricId] = $records
                }
                [void] $records.Add($record)
            }
            # A metric names its object: VM.Cpu.Usage,VM=<its ID>.
            foreach ($metric in @($byMetric.Keys | Sort-Object)) {
                $entry = ConvertTo-HistoryEntry $byMetric[$metric] $Query
                $guid = [regex]::Match($metric, $anyGuid).Value
                switch ($Query['Object']) {
                    'VM' { $entry['Id'] = $guid.ToLowerInvariant() }
                    'Node' { $entry['Name'] = $Request['Node'] }
                    'Volume' { $entry['Name'] = $Request['Folders'][$guid] }
                }
                $entry
            }
        }

        foreach ($query in $Request['Queries']) {
            try {
                @{ Series = $query['Series']; Entries = @(Get-HistoryEntries $query) }
            }
            catch {
                @{ Series = $query['Series']; Failure = $_.Exception.Message }
            }
        }
    }
    Invoke-OnNode $Node $onNode $Request
}

# ----- Roles ------------------------------------------------------------------------------------------------------------

# Runs one query for many cluster objects. Returns the results by object name.
function Get-ByObject {
    param([string] $Place, $Objects, [scriptblock] $Cmdlet)
    $byName = @{}
    $objects = @($Objects)
    if ($objects.Count -eq 0) {
        return $byName
    }
    $answers = @()
    try {
        $answers = @($objects | & $Cmdlet)
    }
    catch {
        $answers = @()
    }
    if ($answers.Count -eq $objects.Count) {
        for ($row = 0; $row -lt $objects.Count; $row++) {
            $byName[$objects[$row].Name] = $answers[$row]
        }
        return $byName
    }
    # One of them has failed, and which one isn't told: ask for each.
    foreach ($object in $objects) {
        $byName[$object.Name] = Get-FirstOf (Invoke-Question ($Place + ' of ' + $object.Name) { $object | & $Cmdlet })
    }
    return $byName
}

function Get-GroupTables {
    param($Groups, $VmGroups)
    $names = @('Name', 'GroupType', 'IsCoreGroup', 'State', 'Priority', 'AutoFailbackType', 'FailoverThreshold', 'FailoverPeriod',
        'FailbackWindowStart', 'FailbackWindowEnd', 'ResiliencyPeriod', 'PreferredSite', 'ColdStartSetting')
    $ofVms = @($Groups | Where-Object { $VmGroups.ContainsKey([string] $_.Name) })
    $owners = Get-ByObject 'preferred owners' $ofVms { $input | FailoverClusters\Get-ClusterOwnerNode }
    foreach ($group in $Groups) {
        $table = Get-Fields $group $names
        $table['OwnerNode'] = Get-NameOf $group.OwnerNode
        # A collection of strings, which the module gives as a property of its own.
        $table['AntiAffinityClassNames'] = Get-NamesOf $group.AntiAffinityClassNames
        if ($VmGroups.ContainsKey([string] $group.Name)) {
            $table['GroupType'] = 'VirtualMachine'
            $table['PreferredOwners'] = Get-NamesOf $owners[$group.Name].OwnerNodes
            # Only recent releases have it. Read this way, it is null if a newer module fails on an older cluster.
            $table['LockedFromMoving'] = $group.LockedFromMoving
        }
        elseif (-not $table.Contains('GroupType') -or $null -eq $table['GroupType']) {
            $table['GroupType'] = 'Unknown'
        }
        $table
    }
}

function Get-ResourceTables {
    param($VmResources, $Resources)
    # A problem names the role, because the inventory doesn't list these resources.
    $configurationOwners = @{}
    foreach ($resource in @($Resources | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine Configuration' })) {
        $role = Get-NameOf $resource.OwnerGroup
        $configurationOwners[$role] = Get-FirstOf (Invoke-Question ('configuration owners of ' + $role) { $resource | FailoverClusters\Get-ClusterOwnerNode })
    }
    $otherResources = @{}
    foreach ($resource in @($Resources | Where-Object { 'Virtual Machine', 'Virtual Machine Configuration' -notcontains (Get-NameOf $_.ResourceType) })) {
        $otherResources[[string] (Get-NameOf $resource.OwnerGroup)] += 1
    }
    $owners = Get-ByObject 'possible owners' $VmResources { $input | FailoverClusters\Get-ClusterOwnerNode }
    foreach ($resource in $VmResources) {
        $table = Get-Fields $resource @('Name', 'State')
        $parameters = @{}
        foreach ($setting in (Invoke-Question ('VmId of ' + $resource.Name) { $resource | FailoverClusters\Get-ClusterParameter })) {
            $parameters[[string] $setting.Name] = $setting.Value
        }
        # 2008 R2 has no move type.
        if ($parameters.ContainsKey('DefaultMoveType')) {
            $table['DefaultMoveType'] = $parameters['DefaultMoveType']
        }
        $table['ResourceType'] = 'Virtual Machine'
        $table['OwnerGroup'] = Get-NameOf $resource.OwnerGroup
        $table['OwnerNode'] = Get-NameOf $resource.OwnerNode
        $table['VmId'] = [string] $parameters['VmId']
        $table['OtherResources'] = [int] $otherResources[[string] $table['OwnerGroup']]
        $table['PossibleOwners'] = Get-NamesOf $owners[$resource.Name].OwnerNodes
        if ($null -ne $configurationOwners[$table['OwnerGroup']]) {
            $table['ConfigurationOwners'] = Get-NamesOf $configurationOwners[$table['OwnerGroup']].OwnerNodes
        }
        $table
    }
}

# The tables of some Groups and of their Resources, and the Problems with them.
function Get-RoleTables {
    param([string] $ClusterName, $Roles)
    $Problems = New-Object System.Collections.ArrayList
    $vmResources = @($Roles['Resources'] | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Virtual Machine' })
    $vmGroups = @{}
    foreach ($resource in $vmResources) {
        $vmGroups[(Get-NameOf $resource.OwnerGroup)] = $true
    }
    $groupTables = Invoke-Question 'groups' { Get-GroupTables $Roles['Groups'] $vmGroups }
    $resourceTables = Invoke-Question 'resources' { Get-ResourceTables $vmResources $Roles['Resources'] }
    @{ Groups = $groupTables; Resources = $resourceTables; Problems = $Problems }
}

# ----- A task ---------------------------------------------------------------------------------------------------------

# Calls the task's function for its node. Results are kept as they arrive, so that a timeout doesn't lose them.
function Invoke-Task {
    param($Task)
    $CurrentTask = $Task
    $arguments = $Task['Arguments']
    try {
        & $Task['Function'] $Task['Node'] @arguments | ForEach-Object { [void] $Task['Results'].Add($_) }
    }
    catch {
        $Task['Failure'] = $_
    }
}
}
. $Functions

# ----- The cluster ----------------------------------------------------------------------------------------------------

$Abandoned = New-Object System.Collections.ArrayList
$ShareMinutes = 0.5
$ScriptName = $MyInvocation.MyCommand.Name

# A query that hangs can't be stopped, and PowerShell waits for it before it exits. So the process is ended, but only if
# it was started for nothing but this script.
function Exit-DespiteHangingQueries {
    param([int] $Code)
    $hanging = @($Abandoned | Where-Object { -not $_['Handle'].IsCompleted })
    $arguments = [string]::Join('|', [Environment]::GetCommandLineArgs())
    $isOwnProcess = $arguments -match ('\|-f(ile)?\|[^|]*' + [regex]::Escape($ScriptName)) -and $arguments -notmatch '\|-noe'
    if ($hanging.Count -gt 0 -and $isOwnProcess) {
        [Environment]::Exit($Code)
    }
}

# Prints an error message and exits with a code that identifies the cause.
function Stop-Collecting {
    param([int] $Code, [string] $Sentence)
    $Host.UI.WriteErrorLine($Sentence)
    Exit-DespiteHangingQueries $Code
    exit $Code
}

function Get-SharedVolumeTables {
    param($DiskResources)
    # Each is in a group of its own, by whose name affinity rules call it.
    $groupOf = @{}
    foreach ($resource in $DiskResources) {
        $groupOf[[string] $resource.Name] = Get-NameOf $resource.OwnerGroup
    }
    foreach ($volume in @(FailoverClusters\Get-ClusterSharedVolume -Cluster $clusterAddress)) {
        $table = Get-Fields $volume @('Name', 'Id', 'State')
        $table['OwnerGroup'] = $groupOf[[string] $volume.Name]
        $table['OwnerNode'] = Get-NameOf $volume.OwnerNode
        $parts = New-Object System.Collections.ArrayList
        foreach ($info in @($volume.SharedVolumeInfo)) {
            if ($null -ne $info) {
                $part = Get-Fields $info @('FriendlyVolumeName', 'VolumeName', 'MaintenanceMode', 'RedirectedAccess', 'FaultState')
                $part['Partition'] = Get-Fields $info.Partition @('Name', 'FileSystem', 'Size', 'FreeSpace', 'UsedSpace')
                [void] $parts.Add($part)
            }
        }
        $table['SharedVolumeInfo'] = $parts.ToArray()
        $table
    }
}

# The cluster calls the file system of every shared volume CSVFS. Whether NTFS or ReFS lies below it, its owner tells.
function Add-FileSystemTypes {
    param($SharedVolumes, $Answered)
    $types = @{}
    $notAsked = @{}
    # Nodes know it from 2016 on.
    foreach ($answer in @($Answered | Where-Object { (Get-Build $_['Version']) -ge 14393 })) {
        $notAsked[[string] $answer['Node']] = $true
    }
    foreach ($volume in $SharedVolumes) {
        $owner = [string] $volume['OwnerNode']
        foreach ($info in $volume['SharedVolumeInfo']) {
            $path = [string] $info['Partition']['Name']
            # One node may list the volumes of the others too.
            if ($path -and -not $types.ContainsKey($path) -and $notAsked.ContainsKey($owner)) {
                $notAsked.Remove($owner)
                $task = New-Task $owner 'Get-StorageVolumes'
                Wait-Tasks @($task) $NodeMinutes
                if ($null -ne $task['Failure']) {
                    Add-PartFailure ($owner + ': file systems') $task['Failure'] ''
                }
                foreach ($found in @($task['Results'].ToArray() | Where-Object { $_.Path -and $_.FileSystemType })) {
                    $types[[string] $found.Path] = $found.FileSystemType
                }
            }
            if ($types.ContainsKey($path)) {
                $info['Partition']['FileSystemType'] = $types[$path]
            }
        }
    }
}

# Cluster disks that aren't shared volumes: the witness, available storage and dedicated VM disks.
function Get-DiskTables {
    param($DiskResources, [string] $Witness, $SharedNames)
    foreach ($resource in $DiskResources) {
        if ($SharedNames -contains $resource.Name) {
            continue
        }
        $table = Get-Fields $resource @('Name', 'State')
        $table['OwnerGroup'] = Get-NameOf $resource.OwnerGroup
        $table['OwnerNode'] = Get-NameOf $resource.OwnerNode
        $table['IsWitness'] = ($resource.Name -eq $Witness)
        $partitions = Invoke-Question ('disk ' + $resource.Name + ': partitions') {
            if (@($Abandoned | Where-Object { $_['Node'] -eq $table['OwnerNode'] }).Count -gt 0) {
                throw 'Its owner did not respond.'
            }
            $filter = "Name='" + $resource.Name.Replace('\', '\\').Replace("'", "\'") + "'"
            foreach ($found in @(Get-Instances $table['OwnerNode'] 'MSCluster_Resource' $filter 'root\MSCluster')) {
                foreach ($disk in @(Get-Related $found 'MSCluster_Disk')) {
                    Get-Related $disk 'MSCluster_DiskPartition'
                }
            }
        }
        $size = [uint64] 0
        $free = [uint64] 0
        $isFreeRead = $true
        $paths = New-Object System.Collections.ArrayList
        foreach ($partition in $partitions) {
            $size = $size + ([uint64] $partition.TotalSize) * $Megabyte
            $free = $free + ([uint64] $partition.FreeSpace) * $Megabyte
            if ($null -eq $partition.FreeSpace) {
                $isFreeRead = $false
            }
            [void] $paths.Add([string] $partition.Path)
            # Since 2012 there are mount points and the volume's GUID as well.
            foreach ($mountPoint in @($partition.MountPoints)) {
                if ($mountPoint) {
                    [void] $paths.Add([string] $mountPoint)
                }
            }
            if ($partition.VolumeGuid) {
                [void] $paths.Add('\\?\Volume{' + ([string] $partition.VolumeGuid).Trim('{}') + '}')
            }
        }
        if ($size -gt 0) {
            $table['Size'] = $size
        }
        if ($size -gt 0 -and $isFreeRead) {
            $table['FreeSpace'] = $free
        }
        $table['Paths'] = $paths.ToArray()
        $table
    }
}

# How each node reaches each shared volume.
function Get-VolumeStateTables {
    foreach ($state in @(FailoverClusters\Get-ClusterSharedVolume -Cluster $clusterAddress | FailoverClusters\Get-ClusterSharedVolumeState)) {
        $table = Get-Fields $state @('Name', 'StateInfo', 'FileSystemRedirectedIOReason', 'BlockRedirectedIOReason')
        $table['Node'] = Get-NameOf $state.Node
        $table
    }
}

# The names of the cluster and its roles. One that isn't online shows in the state of its group.
function Get-NetworkNameTables {
    param($Resources)
    foreach ($resource in @($Resources | Where-Object { (Get-NameOf $_.ResourceType) -like '*Network Name' -and [string] $_.State -eq 'Online' })) {
        $table = New-Table
        foreach ($setting in @($resource | FailoverClusters\Get-ClusterParameter)) {
            if (@('Name', 'StatusKerberos', 'StatusDNS') -contains $setting.Name) {
                $table[$setting.Name] = $setting.Value
            }
        }
        $table
    }
}

function Get-InterfaceTables {
    foreach ($interface in @(FailoverClusters\Get-ClusterNetworkInterface -Cluster $clusterAddress)) {
        $table = Get-Fields $interface @('Name', 'Adapter', 'Address', 'State')
        $table['Node'] = Get-NameOf $interface.Node
        $table['Network'] = Get-NameOf $interface.Network
        $table
    }
}

# ----- Storage Spaces Direct ------------------------------------------------------------------------------------------

function Get-PoolTable {
    param($Pool)
    $table = Get-Fields $Pool @('FriendlyName', 'Size', 'AllocatedSize', 'HealthStatus', 'OperationalStatus')
    $subsystem = Invoke-Question 'repair speed (Get-StorageSubSystem)' { $Pool | Storage\Get-StorageSubSystem -CimSession $cimAddress }
    $table['VirtualDiskRepairQueueDepth'] = (Get-FirstOf $subsystem).VirtualDiskRepairQueueDepth
    $table
}

# A drive doesn't name its node, so each node is asked for its drives, as a fault domain.
function Get-PhysicalDiskTables {
    param($Pool)
    $nodeOf = @{}
    foreach ($unit in (Invoke-Question 'Get-StorageFaultDomain' { Storage\Get-StorageFaultDomain -CimSession $cimAddress -Type StorageScaleUnit })) {
        $place = 'drives of ' + $unit.FriendlyName
        foreach ($drive in (Invoke-Question $place { $unit | Storage\Get-StorageFaultDomain -CimSession $cimAddress -Type PhysicalDisk })) {
            $nodeOf[[string] $drive.UniqueId] = [string] $unit.FriendlyName
        }
    }
    foreach ($drive in @($Pool | Storage\Get-PhysicalDisk -CimSession $cimAddress)) {
        $table = Get-Fields $drive @('UniqueId', 'Model', 'SerialNumber', 'SlotNumber', 'MediaType', 'BusType', 'Usage', 'Size',
            'HealthStatus', 'OperationalStatus')
        $table['Node'] = $nodeOf[[string] $drive.UniqueId]
        $table
    }
}

function Get-VirtualDiskTables {
    param($VirtualDisks, $DiskResources)
    # The cluster's disks can be renamed, but each knows its virtual disk.
    $resourceOf = @{}
    $volumes = Invoke-Question 'volumes of the pool' { FailoverClusters\Get-ClusterSharedVolume -Cluster $clusterAddress }
    foreach ($resource in (@($DiskResources) + $volumes)) {
        foreach ($setting in (Invoke-Question ('disk ' + $resource.Name + ': virtual disk') { $resource | FailoverClusters\Get-ClusterParameter })) {
            if ($setting.Name -eq 'VirtualDiskName' -and $setting.Value) {
                $resourceOf[[string] $setting.Value] = [string] $resource.Name
            }
        }
    }
    $layout = @('Size', 'FootprintOnPool', 'ResiliencySettingName', 'NumberOfDataCopies', 'PhysicalDiskRedundancy', 'FaultDomainAwareness')
    foreach ($disk in $VirtualDisks) {
        $table = Get-Fields $disk (@('FriendlyName', 'ProvisioningType', 'HealthStatus', 'OperationalStatus') + $layout)
        $table['ClusterDisk'] = $resourceOf[[string] $disk.FriendlyName]
        $table['Tiers'] = Invoke-Question ('tiers of ' + $disk.FriendlyName) {
            foreach ($tier in @($disk | Storage\Get-StorageTier -CimSession $cimAddress)) {
                Get-Fields $tier (@('FriendlyName', 'MediaType') + $layout)
            }
        }
        $table
    }
}

function Get-StorageJobTables {
    param($VirtualDisks)
    $diskOf = @{}
    foreach ($disk in $VirtualDisks) {
        foreach ($job in (Invoke-Question ('jobs of ' + $disk.FriendlyName) { $disk | Storage\Get-StorageJob -CimSession $cimAddress })) {
            $diskOf[[string] $job.UniqueId] = [string] $disk.FriendlyName
        }
    }
    foreach ($job in @(Storage\Get-StorageJob -CimSession $cimAddress)) {
        $table = Get-Fields $job @('Name', 'JobState', 'PercentComplete', 'BytesProcessed', 'BytesTotal')
        if ($job.UniqueId) {
            $table['VirtualDisk'] = $diskOf[[string] $job.UniqueId]
        }
        $table
    }
}

# ----- Querying nodes in parallel -------------------------------------------------------------------------------------

# Whether all nodes must be queried in this session, because another one lacks its commands or its rights.
function Test-OwnSession {
    if ($UsesSessionCommands) {
        return $true
    }
    if (${function:Get-WmiObject}) {
        $module = ${function:Get-WmiObject}.Module
        if ($null -eq $module -or @(Get-Module -ListAvailable -Name $module.Name).Count -eq 0) {
            return $true
        }
    }
    # Application control may allow this file, but it never trusts the text that another session is given.
    $other = [System.Management.Automation.PowerShell]::Create()
    $mode = [string] $other.AddScript('$ExecutionContext.SessionState.LanguageMode').Invoke()
    $other.Dispose()
    return $mode -match 'Constrained|Restricted'
}

# A call of one of the functions above for a node. When it has ended, it has Results and perhaps a Failure.
function New-Task {
    param([string] $Node, [string] $Function, [object[]] $Arguments = @())
    $results = [System.Collections.ArrayList]::Synchronized((New-Object System.Collections.ArrayList))
    [hashtable]::Synchronized(@{ Node = $Node; Function = $Function; Arguments = $Arguments; Results = $results; State = 'Waiting' })
}

function Start-Task {
    param($Task)
    $text = "param(`$Task, `$HasWmi, `$Addresses)`n" + $Functions.ToString() + "`nInvoke-Task `$Task"
    $Task['Worker'] = [System.Management.Automation.PowerShell]::Create()
    [void] $Task['Worker'].AddScript($text).AddParameter('Task', $Task).AddParameter('HasWmi', $HasWmi).AddParameter('Addresses', $Addresses)
    $Task['State'] = 'Running'
    $Task['Heard'] = [datetime]::UtcNow
    $Task['Handle'] = $Task['Worker'].BeginInvoke()
    [void] $Running.Add($Task)
}

# Starts waiting tasks, each in a session of its own, until -AtOnce of them are running.
function Start-Tasks {
    param($Tasks)
    foreach ($task in $Tasks) {
        if (-not $OwnSession -and $task['State'] -eq 'Waiting' -and $Running.Count -lt [math]::Max(1, $AtOnce)) {
            Start-Task $task
        }
    }
}

# Ends a running task if it has finished, or if it has returned nothing for too long.
function Update-Task {
    param($Task, [double] $Minutes)
    if ($Task['Results'].Count -gt [int] $Task['Seen']) {
        $Task['Seen'] = $Task['Results'].Count
        $Task['Heard'] = [datetime]::UtcNow
    }
    if ($Task['Handle'].IsCompleted) {
        if ($null -eq $Task['Failure']) {
            $Task['Failure'] = $Task['Worker'].InvocationStateInfo.Reason
        }
        $Task['Worker'].Dispose()
    }
    elseif (([datetime]::UtcNow - $Task['Heard']).TotalMinutes -gt $Minutes) {
        [void] $Task['Worker'].BeginStop($null, $null)
        [void] $Abandoned.Add($Task)
        $Task['Failure'] = New-Object System.TimeoutException ('It did not respond within ' + $Minutes + ' minutes and was skipped.')
    }
    else {
        return
    }
    $Task['State'] = 'Ended'
    $Running.Remove($Task)
}

# Runs tasks to their end. $Show is called with a task whenever it has ended or may have new results.
function Wait-Tasks {
    param($Tasks, [double] $Minutes, [scriptblock] $Show = { return })
    if ($OwnSession) {
        foreach ($task in $Tasks) {
            Invoke-Task $task
            $task['State'] = 'Ended'
            & $Show $task
        }
        return
    }
    Start-Tasks $Tasks
    while ($Running.Count -gt 0) {
        [System.Threading.Thread]::Sleep(50)
        foreach ($task in $Running.ToArray()) {
            Update-Task $task $Minutes
            & $Show $task
        }
        Start-Tasks $Tasks
    }
}

# A role takes four queries, so in a large cluster the roles take longer than any node. Up to eight sessions share them.
function Start-RoleTasks {
    param($Groups, $Resources)
    $count = [int] [math]::Min([math]::Floor($Groups.Count / 20.0), [double] [math]::Min(8, $AtOnce))
    if ($OwnSession -or $count -lt 2) {
        return New-Task $clusterName 'Get-RoleTables' @(@{ Groups = $Groups; Resources = $Resources })
    }
    $shares = @(for ($row = 0; $row -lt $count; $row++) { @{ Groups = @(); Resources = @() } })
    $shareOfGroup = @{}
    for ($row = 0; $row -lt $Groups.Count; $row++) {
        $shareOfGroup[[string] $Groups[$row].Name] = $row % $count
        $shares[$row % $count]['Groups'] += $Groups[$row]
    }
    foreach ($resource in $Resources) {
        $shares[[int] $shareOfGroup[(Get-NameOf $resource.OwnerGroup)]]['Resources'] += $resource
    }
    foreach ($share in $shares) {
        $task = New-Task $clusterName 'Get-RoleTables' @($share)
        Start-Task $task
        $task
    }
}

function Add-Roles {
    param($inventory, $Tasks)
    $inventory['groups'] = @()
    $inventory['resources'] = @()
    foreach ($task in $Tasks) {
        while ($task['State'] -eq 'Running') {
            [System.Threading.Thread]::Sleep(50)
            Update-Task $task $NodeMinutes
        }
        # In this session, the same queries would hang without a time limit.
        if ($task['Failure'] -is [System.TimeoutException]) {
            Add-PartFailure 'groups' $task['Failure'] ''
            Add-PartFailure 'resources' $task['Failure'] ''
            continue
        }
        $tables = Get-FirstOf $task['Results'].ToArray()
        # The objects come from this session, so what has failed in another one may still work here.
        if ($null -eq $tables -or $tables['Problems'].Count -gt 0) {
            $tables = Get-RoleTables $clusterName $task['Arguments'][0]
        }
        $inventory['groups'] += $tables['Groups']
        $inventory['resources'] += $tables['Resources']
        $Problems.AddRange($tables['Problems'])
    }
}

# Records a part that failed. $Remedy is for errors that have no remedy of their own.
function Add-PartFailure {
    param([string] $Place, $Failure, [string] $Remedy)
    $known = Get-Remedy $Place $Failure
    if ($Failure -is [System.TimeoutException]) {
        $known = 'Check that the computer responds, or run the collector with a larger -NodeMinutes.'
    }
    if ($known) {
        $Remedy = $known
    }
    Add-Problem $Place (Get-ExceptionOf $Failure).Message $Remedy $Failure
}

# The answers of the nodes that have given any, in the order of the tasks.
function Wait-Answers {
    param($Tasks)
    Wait-Tasks $Tasks $NodeMinutes {
        param($Task)
        if ($Task['State'] -eq 'Ended') {
            $done = @($Tasks | Where-Object { $_['State'] -eq 'Ended' }).Count
            $count = @($Task['Results'].ToArray() | ForEach-Object { $_['Count'] })
            Write-Host ('  {0} ({1} of {2}): {3} VMs' -f $Task['Node'], $done, $Tasks.Count, [int] (Get-FirstOf $count))
            if ($Task['Results'].Count -gt 0) {
                Write-Part 'node' (New-Inventory) @() $Task['Results'].ToArray()
            }
        }
    }
    foreach ($task in $Tasks) {
        if ($task['Results'].Count -gt 0) {
            $task['Results'][0]
        }
        elseif ($null -ne $task['Failure']) {
            Add-PartFailure ($task['Node'] + ': node') $task['Failure'] ''
        }
        else {
            Add-Problem ($task['Node'] + ': node') 'It returned no results.'
        }
    }
}

# One table for each share that the nodes use. One that can't be read has only its path.
function Get-ShareTables {
    param($Answered)
    $shares = @($Answered | ForEach-Object { $_['Shares'] } | Sort-Object -Unique)
    # These names mean the node itself. From here, they would measure a share of this computer.
    $ofOthers = @($shares | Where-Object { $_ -notmatch '^\\\\(localhost|127\.[\d.]+)\\' })
    $tasks = @($ofOthers | ForEach-Object { New-Task $_ 'Get-ShareSpace' })
    Wait-Tasks $tasks ([math]::Min($NodeMinutes, $ShareMinutes))
    foreach ($task in $tasks) {
        $table = New-Table
        $table['Path'] = $task['Node']
        $space = Get-FirstOf $task['Results'].ToArray()
        if ($null -ne $space) {
            foreach ($name in @('Size', 'FreeSpace', 'FileSystem')) {
                $table[$name] = $space[$name]
            }
        }
        else {
            $message = (Get-ExceptionOf $task['Failure']).Message
            Add-Problem ('share ' + $task['Node']) $message 'Check that your account can open this share from this computer.' $task['Failure']
        }
        $table
    }
}

# ----- The sample of the load -----------------------------------------------------------------------------------------

# Reads the counters of all nodes at the start, at least every five minutes, and at the end. Returns, by node, its
# Readings and its Failures by part. A node that doesn't respond isn't asked again.
function Get-Readings {
    param($Answered)
    $byNode = @{}
    foreach ($answers in $Answered) {
        $byNode[$answers['Node']] = @{ Readings = @(); Failures = @{}; IsLost = $false }
    }
    $rounds = [int] [math]::Ceiling($SampleSeconds / 300)
    $showEvery = [math]::Ceiling($SampleSeconds / 60)
    $clock = New-Object System.Diagnostics.Stopwatch
    $second = 0
    Write-Host ('  Measuring the load (0 of {0} seconds)' -f $SampleSeconds)
    for ($round = 0; $round -le $rounds; $round++) {
        while ($second * $rounds -lt $SampleSeconds * $round) {
            $second++
            [System.Threading.Thread]::Sleep([int] [math]::Max([long] 0, [long] (1000 * $second - $clock.ElapsedMilliseconds)))
            if ($second % $showEvery -eq 0) {
                Write-Host ('  Measuring the load ({0} of {1} seconds)' -f $second, $SampleSeconds)
            }
        }
        $asked = @($Answered | Where-Object { -not $byNode[$_['Node']]['IsLost'] })
        $tasks = @($asked | ForEach-Object { New-Task $_['Node'] 'Get-CounterReading' @($_['Version']) })
        Wait-Tasks $tasks $NodeMinutes
        $clock.Start()
        foreach ($task in $tasks) {
            $ofNode = $byNode[$task['Node']]
            if ($task['Results'].Count -eq 0) {
                $ofNode['IsLost'] = $true
                $ofNode['Failures'] = @{ 'counters' = $task['Failure'] }
                continue
            }
            $ofNode['Readings'] += $task['Results'][0]
            foreach ($failure in $task['Results'][0]['Failures'].GetEnumerator()) {
                $ofNode['Failures'][$failure.Key] = $failure.Value
            }
        }
    }
    return $byNode
}

# The rates of a counter set's instances by name: each counter's growth divided by that of its clock. An interval in
# which a counter began again, as after the restart of a VM, doesn't count.
function Get-Rates {
    param($Readings, [string] $Set)
    $sums = @{}
    $before = @{}
    foreach ($reading in @($Readings | Where-Object { $_.ContainsKey($Set) })) {
        foreach ($instance in $reading[$Set].GetEnumerator()) {
            $old, $new = $before[$instance.Key], $instance.Value
            if ($null -eq $old -or $new[-1] -le $old[-1]) {
                continue
            }
            $sum = $sums[$instance.Key]
            $grown = New-Object 'double[]' $new.Length
            $isReset = $false
            for ($column = 0; $column -lt $new.Length; $column++) {
                $isReset = $isReset -or $new[$column] -lt $old[$column]
                $grown[$column] = $new[$column] - $old[$column]
                if ($null -ne $sum) {
                    $grown[$column] += $sum[$column]
                }
            }
            if (-not $isReset) {
                $sums[$instance.Key] = $grown
            }
        }
        $before = $reading[$Set]
    }
    foreach ($instance in $sums.GetEnumerator()) {
        for ($column = 0; $column -lt $instance.Value.Length - 1; $column++) {
            $instance.Value[$column] = $instance.Value[$column] / $instance.Value[-1]
        }
    }
    return $sums
}

# Windows replaces some characters in the names of instances. Two names that could become the same get the same key.
function Get-NameKey {
    param([string] $Name)
    $Name.ToLowerInvariant() -replace '[()\[\]#/\\*]', '_'
}

# The instance of a virtual disk is its path with hyphens: C:-VMs-a.vhdx, or --?-UNC-server-share-a.vhdx.
function Get-PathKey {
    param([string] $Path)
    Get-NameKey ($Path.Replace('\', '-') -creplace '^--\?-UNC-', '--' -replace '^--\?-', '')
}

# Lists of the values of a table, by the key that $GetKey makes of each name.
function Get-ByKey {
    param($Table, [scriptblock] $GetKey)
    $byKey = @{}
    foreach ($entry in $Table.GetEnumerator()) {
        $key = [string] (& $GetKey $entry.Key)
        if (-not $byKey.ContainsKey($key)) {
            $byKey[$key] = New-Object System.Collections.ArrayList
        }
        [void] $byKey[$key].Add($entry.Value)
    }
    return $byKey
}

# A virtual processor is called "<VM>:Hv VP 0".
function Get-ByProcessorOwner {
    param($Table)
    Get-ByKey $Table { param($Name) Get-NameKey ($Name -replace ':[^:]*$', '') }
}

function Get-Sum {
    param($Rows, [int] $Column)
    $sum = 0.0
    foreach ($row in $Rows) {
        $sum += $row[$Column]
    }
    return $sum
}

# The memory that is left for VMs, in megabytes. Where there are several balancers, only the system's is about all of it.
function Get-AvailableMegabytes {
    param($Balancers)
    if ($Balancers.ContainsKey('System Balancer')) {
        return $Balancers['System Balancer'][0]
    }
    $rows = @($Balancers.GetEnumerator())
    if ($rows.Count -eq 1) {
        return $rows[0].Value[0]
    }
    return $null
}

# The memory of all VMs in megabytes. A VM that runs and has no memory counters has what Hyper-V has reported.
function Get-AssignedMegabytes {
    param($Reading, $Vms)
    $megabytes = 0.0
    foreach ($instance in $Reading['VmMemory'].GetEnumerator()) {
        $megabytes += $instance.Value[0]
    }
    $counted = Get-ByKey $Reading['VmMemory'] { param($Name) Get-NameKey $Name }
    $present = $null
    if ($Reading.ContainsKey('VmCpu')) {
        $present = Get-ByProcessorOwner $Reading['VmCpu']
    }
    foreach ($vm in $Vms) {
        $key = Get-NameKey $vm['Name']
        if (-not $counted.ContainsKey($key) -and ($null -eq $present -or $present.ContainsKey($key))) {
            $bytes = Get-FirstOf @(@($vm['MemoryAssigned'], $vm['MemoryStartup']) | Where-Object { $_ })
            $megabytes += [double] $bytes / $Megabyte
        }
    }
    return $megabytes
}

# Adds the averages of both over the same readings, because hvgui takes the rest of the memory to be the host's own.
function Add-HostMemory {
    param($Table, $Readings, $Vms)
    $usable = @($Readings | Where-Object { $_.ContainsKey('HostMemory') -and $null -ne (Get-AvailableMegabytes $_['HostMemory']) })
    $complete = @($usable | Where-Object { $_.ContainsKey('VmMemory') })
    if ($complete.Count -gt 0) {
        $usable = $complete
    }
    $available, $assigned = 0.0, 0.0
    foreach ($reading in $usable) {
        $available += Get-AvailableMegabytes $reading['HostMemory']
    }
    foreach ($reading in $complete) {
        $assigned += Get-AssignedMegabytes $reading $Vms
    }
    if ($usable.Count -gt 0) {
        $Table['AvailableMemory'] = [long] ($available / $usable.Count * $Megabyte)
    }
    if ($complete.Count -gt 0) {
        $Table['AssignedMemory'] = [long] ($assigned / $complete.Count * $Megabyte)
    }
}

# The average demand of a VM in bytes. Pressure is demand in percent of its memory, and 0 if the guest doesn't report it.
function Get-MemoryDemand {
    param($MemoryByKey, [string] $Key)
    $sum, $count = 0.0, 0
    foreach ($byKey in $MemoryByKey) {
        $rows = $byKey[$Key]
        if ($null -ne $rows -and $rows.Count -eq 1 -and $rows[0][1] -gt 0) {
            $sum += $rows[0][0] * $rows[0][1] / 100
            $count++
        }
    }
    if ($count -gt 0) {
        return [long] ($sum / $count * $Megabyte)
    }
    return $null
}

# Adds the traffic of a VM's disks, but only if each has one instance that no other disk could be.
function Add-DiskRates {
    param($Table, $Vm, $RatesByKey, $Users)
    $rows = New-Object System.Collections.ArrayList
    foreach ($drive in @($Vm['HardDrives'] | Where-Object { $_ })) {
        $key = Get-PathKey $drive['Path']
        if ($Users['disk ' + $key] -ne 1 -or -not $RatesByKey.ContainsKey($key) -or $RatesByKey[$key].Count -ne 1) {
            return
        }
        [void] $rows.Add($RatesByKey[$key][0])
    }
    if ($rows.Count -gt 0) {
        $Table['ReadIops'] = [math]::Round((Get-Sum $rows 0), 1)
        $Table['WriteIops'] = [math]::Round((Get-Sum $rows 1), 1)
        $Table['ReadBytesPerSecond'] = [long] (Get-Sum $rows 2)
        $Table['WriteBytesPerSecond'] = [long] (Get-Sum $rows 3)
    }
}

# What was measured of each VM. Processors and memory are known by the VM's name only, so VMs of one name get neither.
function Get-VmSampleTables {
    param($Readings, $Vms)
    $processors = Get-ByProcessorOwner (Get-Rates $Readings 'VmCpu')
    $disks = Get-ByKey (Get-Rates $Readings 'VmDisks') { param($Name) Get-PathKey $Name }
    # An adapter is called "<VM>_<adapter>_<ID of the VM>--<ID of the adapter>".
    $adapters = Get-ByKey (Get-Rates $Readings 'VmNetwork') { param($Name) [regex]::Match($Name, '([0-9A-Fa-f-]{36})--[0-9A-Fa-f-]{36}').Groups[1].Value }
    $memory = @($Readings | Where-Object { $_.ContainsKey('VmMemory') } | ForEach-Object { Get-ByKey $_['VmMemory'] { param($Name) Get-NameKey $Name } })
    $users = @{}
    foreach ($vm in $Vms) {
        $users['name ' + (Get-NameKey $vm['Name'])] += 1
        foreach ($drive in @($vm['HardDrives'] | Where-Object { $_ })) {
            $users['disk ' + (Get-PathKey $drive['Path'])] += 1
        }
    }
    foreach ($vm in $Vms) {
        $table = New-Table
        $table['Id'] = [string] $vm['Id']
        $key = Get-NameKey $vm['Name']
        if ($users['name ' + $key] -eq 1) {
            $rows = $processors[$key]
            if ($null -ne $rows -and $rows.Count -eq $vm['ProcessorCount']) {
                $table['CpuPercent'] = [math]::Round(100 * [math]::Min(1.0, (Get-Sum $rows 0) / $rows.Count), 2)
            }
            $demand = Get-MemoryDemand $memory $key
            if ($null -ne $demand) {
                $table['MemoryDemand'] = $demand
            }
        }
        Add-DiskRates $table $vm $disks $users
        $rows = $adapters[$table['Id']]
        # Legacy adapters aren't among these counters.
        if ($table['Id'] -and $null -ne $rows -and @($vm['NetworkAdapters'] | Where-Object { $_ -and $_['IsLegacy'] }).Count -eq 0) {
            $table['NetworkBytesPerSecond'] = [long] ((Get-Sum $rows 0) + (Get-Sum $rows 1))
        }
        if ($table.Count -gt 1) {
            $table
        }
    }
}

function Get-SampleTable {
    param([string] $Node, $Readings, $VmTables)
    # WMI has numbers for off and saved.
    $vms = @($VmTables | Where-Object { [string] $_['State'] -notmatch 'Off|Saved' -and @(3, 6, 32769) -notcontains $_['EnabledState'] })
    $table = New-Table
    $table['ComputerName'] = $Node
    $table['Start'] = $Readings[0]['Time']
    $table['Seconds'] = [math]::Round(($Readings[-1]['Time'] - $Readings[0]['Time']).TotalSeconds, 1)
    $rows = New-Object System.Collections.ArrayList
    foreach ($processor in (Get-Rates $Readings 'HostCpu').GetEnumerator()) {
        [void] $rows.Add($processor.Value)
    }
    if ($rows.Count -gt 0) {
        $table['CpuPercent'] = [math]::Round(100 * [math]::Min(1.0, (Get-Sum $rows 0) / $rows.Count), 2)
    }
    Add-HostMemory $table $Readings $vms
    $table['VMs'] = @(Get-VmSampleTables $Readings $vms)
    return $table
}

function Get-SampleTables {
    param($Answered)
    $byNode = Get-Readings $Answered
    foreach ($answers in $Answered) {
        $node, $vmTables = $answers['Node'], $answers['VmTables']
        $readings, $failures = $byNode[$node]['Readings'], $byNode[$node]['Failures']
        if ($readings.Count -gt 1) {
            $table = Get-FirstOf (Invoke-Question ($node + ': counters') { Get-SampleTable $node $readings $vmTables })
            if ($null -ne $table -and -not $table.Contains('CpuPercent') -and -not $failures.ContainsKey('host counters')) {
                $failures['host counters'] = New-Object System.Exception 'The hypervisor reported no processor counters.'
            }
            if ($null -ne $table -and ($table.Contains('CpuPercent') -or $table.Contains('AvailableMemory') -or $table['VMs'].Count -gt 0)) {
                $table
            }
        }
        foreach ($part in @('counters', 'host counters', 'VM counters')) {
            if ($null -ne $failures[$part]) {
                $remedy = 'Rebuild the performance counters of ' + $node + ' (lodctr /R, then winmgmt /resyncperf), and run the collector again.'
                Add-PartFailure ($node + ': ' + $part) $failures[$part] $remedy
            }
        }
    }
}

# ----- The past: live migrations, patch nights and the performance history --------------------------------------------

$HistoryRemedy = 'Check on a node that Get-ClusterPerf returns values. If the history was stopped, run Start-ClusterPerformanceHistory.'

function Get-RemotingRemedy {
    param([string] $Node)
    if ($IsStandalone -and $Node -eq $env:COMPUTERNAME) {
        return 'Run the collector again, or with -WithoutHistory.'
    }
    'Allow PowerShell remoting on ' + $Node + ' (Enable-PSRemoting) for your account, or run the collector with -WithoutHistory.'
}

# The failure of a log, if access to it was denied. Only its text and its ID come back from the node.
function Get-LogDenial {
    param($Result)
    if ($Result['ErrorId'] -like 'System.UnauthorizedAccessException*') {
        New-Object System.UnauthorizedAccessException
    }
}

# The entries of a task's results, each with these properties in this order.
function Get-EntryTables {
    param($Task, [string[]] $Names, [string] $Part = 'Entries')
    foreach ($result in $Task['Results'].ToArray()) {
        foreach ($entry in @($result[$Part] | Where-Object { $_ })) {
            $table = New-Table
            foreach ($name in $Names) {
                if ($entry.ContainsKey($name)) {
                    $table[$name] = $entry[$name]
                }
            }
            $table
        }
    }
}

# Reads the logs of all nodes, and returns the tasks that have done so.
function Get-LogTasks {
    param($Answered)
    # A failed checkpoint only harms VMs that still run on the file of one. They may have moved since it failed.
    $hasCheckpoints = @($Answered | Where-Object { $_['Vms'] -match '\.avhdx?"' }).Count -gt 0
    $tasks = @(foreach ($answers in $Answered) {
        $subjects = @()
        if ($hasCheckpoints) {
            $subjects += 'Checkpoints'
        }
        # Windows logs the other events from 2012 R2 on.
        if ($answers['Version'] -notmatch '^6\.[12]\.') {
            $subjects += 'Migrations'
            if (-not $IsStandalone) {
                $subjects += 'Maintenance'
            }
            $subjects += 'Errors'
            # While hvgui follows a cluster, its other script reads on in these logs.
            if (-not $InParts) {
                $subjects += 'Incidents'
            }
        }
        if ($subjects.Count -gt 0) {
            New-Task $answers['Node'] 'Get-NodeLogs' @($subjects, [bool] $WithoutMessages)
        }
    })
    Write-Host ('  Reading the event logs (0 of {0} nodes)' -f $tasks.Count)
    Wait-Tasks $tasks $NodeMinutes
    $tasks
}

# The tasks that have read a subject, each with only the results of that.
function Get-TasksAbout {
    param($LogTasks, [string] $Subject)
    foreach ($task in @($LogTasks | Where-Object { $_['Arguments'][0] -contains $Subject })) {
        $results = New-Object System.Collections.ArrayList
        $results.AddRange(@($task['Results'].ToArray() | Where-Object { $_['Subject'] -eq $Subject }))
        @{ Node = $task['Node']; Failure = $task['Failure']; Results = $results }
    }
}

function Get-MigrationEventTables {
    param($LogTasks)
    $tasks = @(Get-TasksAbout $LogTasks 'Migrations')
    foreach ($task in $tasks) {
        $place = $task['Node'] + ': event log'
        if ($null -ne $task['Failure']) {
            Add-PartFailure $place $task['Failure'] (Get-RemotingRemedy $task['Node'])
        }
        elseif ($task['Results'].Count -gt 0 -and $task['Results'][0]['Failure']) {
            Add-Problem $place $task['Results'][0]['Failure'] ('Check that your account can open the log Hyper-V-VMMS/Admin of ' + $task['Node'] + ' in Event Viewer.') (Get-LogDenial $task['Results'][0])
        }
        Get-EntryTables $task @('Id', 'TimeCreated', 'MachineName', 'Properties')
    }
}

function Get-CheckpointEventTables {
    param($LogTasks)
    foreach ($task in @(Get-TasksAbout $LogTasks 'Checkpoints')) {
        if ($null -ne $task['Failure']) {
            Add-PartFailure ($task['Node'] + ': checkpoint events') $task['Failure'] (Get-RemotingRemedy $task['Node'])
        }
        elseif ($task['Results'].Count -gt 0 -and $task['Results'][0]['Failure']) {
            Add-Problem ($task['Node'] + ': checkpoint events') $task['Results'][0]['Failure'] ('Check that your account can open the logs of Hyper-V on ' + $task['Node'] + ' in Event Viewer.') (Get-LogDenial $task['Results'][0])
        }
        Get-EntryTables $task @('Id', 'TimeCreated', 'VmIds')
    }
}

# Every node needs the certificates that replications sign in with.
function Get-ReplicaCertificateTables {
    param($Answered)
    $replications = @($Answered | ForEach-Object { $_['VmTables'] } | ForEach-Object { $_['Replication'] } | Where-Object { $_ })
    $thumbprints = @($replications | ForEach-Object { $_['CertificateThumbprint'] } | Where-Object { $_ } | Sort-Object -Unique)
    if ($thumbprints.Count -eq 0) {
        return
    }
    $tasks = @($Answered | ForEach-Object { New-Task $_['Node'] 'Get-ReplicaCertificates' @($thumbprints -join ',') })
    Wait-Tasks $tasks $NodeMinutes
    foreach ($task in $tasks) {
        if ($null -ne $task['Failure']) {
            Add-PartFailure ($task['Node'] + ': replica certificates') $task['Failure'] ('Allow PowerShell remoting on ' + $task['Node'] + ' (Enable-PSRemoting) for your account.')
        }
        Get-EntryTables $task @('ComputerName', 'Thumbprint', 'IsPresent', 'NotAfter')
    }
}

# Returns the Events and the Logs of all nodes. A node that can't be reached has been reported with its live migrations.
function Get-MaintenanceTables {
    param($LogTasks)
    $reported = @($Problems | ForEach-Object { $_['where'] })
    $tasks = @(Get-TasksAbout $LogTasks 'Maintenance')
    foreach ($task in $tasks) {
        $place = $task['Node'] + ': patch nights'
        $failed = @($task['Results'].ToArray() | Where-Object { $_['Failure'] })
        if ($null -ne $task['Failure'] -and $reported -notcontains ($task['Node'] + ': event log')) {
            Add-PartFailure $place $task['Failure'] (Get-RemotingRemedy $task['Node'])
        }
        elseif ($failed.Count -gt 0) {
            $logs = [string]::Join(', ', [string[]] @($failed | ForEach-Object { $_['Log'] } | Sort-Object -Unique))
            Add-Problem $place $failed[0]['Failure'] ('Check that your account can open these logs of ' + $task['Node'] + ' in Event Viewer: ' + $logs + '.') (Get-LogDenial $failed[0])
        }
    }
    $readLogs = foreach ($task in $tasks) {
        # A log that is listed counts as complete, so one whose live migrations weren't read is left out.
        $hasMigrations = $reported -notcontains ($task['Node'] + ': event log')
        Get-EntryTables $task @('MachineName', 'LogName', 'Oldest') 'Logs' | Where-Object { $hasMigrations -or $_['LogName'] -notlike '*VMMS*' }
    }
    @{
        Events = @($tasks | ForEach-Object { Get-EntryTables $_ @('ProviderName', 'Id', 'TimeCreated', 'UtcOffsetMinutes', 'MachineName', 'Properties') })
        Logs = @($readLogs | Where-Object { $_ })
    }
}

# One table for each node whose logs could be read. A node that can't be reached has been reported with its migrations.
function Get-ErrorLogTables {
    param($LogTasks)
    foreach ($task in @(Get-TasksAbout $LogTasks 'Errors' | Where-Object { $_['Results'].Count -gt 0 })) {
        $failure = $task['Results'][0]['Failure']
        if ($failure) {
            Add-Problem ($task['Node'] + ': recent errors') $failure ('Check that your account can open the logs System and Hyper-V-VMMS/Admin of ' + $task['Node'] + ' in Event Viewer.') (Get-LogDenial $task['Results'][0])
            continue
        }
        $table = New-Table
        $table['ComputerName'] = $task['Node']
        $table['Events'] = @(Get-EntryTables $task @('Id', 'TimeCreated', 'Code', 'VmId'))
        $table
    }
}

# One table for each log that could be read, and one problem for each node with others.
function Get-IncidentLogTables {
    param($LogTasks)
    foreach ($task in @(Get-TasksAbout $LogTasks 'Incidents')) {
        $failed = @($task['Results'].ToArray() | Where-Object { $_.ContainsKey('Failure') })
        if ($failed.Count -gt 0) {
            $logs = @($failed | ForEach-Object { $_['LogName'] }) -join ', '
            Add-Problem ($task['Node'] + ': incidents') $failed[0]['Failure'] ('Check that your account can open these logs of ' + $task['Node'] + ' in Event Viewer: ' + $logs + '.') (Get-LogDenial $failed[0])
        }
        foreach ($result in @($task['Results'].ToArray() | Where-Object { -not $_.ContainsKey('Failure') })) {
            $table = New-Table
            $table['ComputerName'] = $task['Node']
            foreach ($name in @('LogName', 'CompleteFrom', 'CompleteUntil', 'LastRecordId', 'IsCut', 'Events')) {
                $table[$name] = $result[$name]
            }
            $table
        }
    }
}

# The queries for a node and its VMs, the most important first.
function Get-NodeQueries {
    param($VmTables)
    @{ Object = 'Node'; Series = 'ClusterNode.Cpu.Usage'; TimeFrame = 'LastWeek' }
    @{ Object = 'Node'; Series = 'ClusterNode.Cpu.Usage'; TimeFrame = 'LastYear' }
    @{ Object = 'Node'; Series = 'ClusterNode.Memory.Usage.Guest'; TimeFrame = 'LastYear' }
    @{ Object = 'Node'; Series = 'ClusterNode.Storage.Degraded'; TimeFrame = 'LastDay'; StepSeconds = 300 }
    @{ Object = 'Node'; Series = 'ClusterNode.Storage.Degraded'; TimeFrame = 'LastWeek'; StepSeconds = 900 }
    $ids = @($VmTables | Where-Object { $_['IsClustered'] -ne $false } | ForEach-Object { [string] $_['Id'] })
    # The node holds the records of a query in memory until they are condensed, 768 for each VM.
    $vmsAtOnce = 20
    foreach ($series in @('VM.Cpu.Usage', 'VM.Memory.Assigned', 'VM.Memory.Pressure', 'VHD.IOPS.Total', 'VHD.Throughput.Total', 'VMNetworkAdapter.Bandwidth.Total')) {
        for ($first = 0; $first -lt $ids.Count; $first += $vmsAtOnce) {
            $last = [math]::Min($first + $vmsAtOnce, $ids.Count) - 1
            @{ Object = 'VM'; Series = $series; TimeFrame = 'LastWeek'; Ids = @($ids[$first..$last]) }
        }
    }
}

function Get-StorageRequest {
    param($SharedVolumes)
    $folders = @{}
    foreach ($info in @($SharedVolumes | ForEach-Object { $_['SharedVolumeInfo'] })) {
        if ([string] $info['Partition']['Name'] -match '\{(.{36})\}') {
            $folders[$Matches[1]] = ([string] $info['FriendlyVolumeName']).TrimEnd('\').Split('\')[-1]
        }
    }
    $queries = @(
        @{ Object = 'Volume'; Series = 'Volume.Size.Total'; TimeFrame = 'LastYear' },
        @{ Object = 'Volume'; Series = 'Volume.Size.Available'; TimeFrame = 'LastYear' },
        @{ Object = 'Volume'; Series = 'Volume.Throughput.Write'; TimeFrame = 'LastWeek'; StepSeconds = 900 },
        @{ Object = 'Cluster'; Series = 'PhysicalDisk.Capacity.Size.Total'; TimeFrame = 'LastYear' },
        @{ Object = 'Cluster'; Series = 'PhysicalDisk.Capacity.Size.Used'; TimeFrame = 'LastYear' }
    )
    @{ Queries = $queries; Folders = $folders }
}

# Lists one problem for each different error, however many series and nodes it has hit.
function Add-HistoryProblems {
    param($Tasks)
    $byMessage = New-Table
    foreach ($task in $Tasks) {
        if ($null -ne $task['Failure']) {
            Add-PartFailure ($task['Node'] + ': performance history') $task['Failure'] (Get-RemotingRemedy $task['Node'])
        }
        foreach ($result in @($task['Results'].ToArray() | Where-Object { $_['Failure'] })) {
            $message = [string] $result['Failure']
            if (-not $byMessage.Contains($message)) {
                $byMessage[$message] = @{ Nodes = @{}; Series = @{} }
            }
            $byMessage[$message]['Nodes'][$task['Node']] = $true
            $byMessage[$message]['Series'][$result['Series']] = $true
        }
    }
    foreach ($failure in $byMessage.GetEnumerator()) {
        $place = 'performance history'
        $nodes, $series = @($failure.Value['Nodes'].GetEnumerator()), @($failure.Value['Series'].GetEnumerator())
        if ($series.Count -eq 1) {
            $place = $place + ' of ' + $series[0].Key
        }
        if ($nodes.Count -eq 1) {
            $place = $nodes[0].Key + ': ' + $place
        }
        Add-Problem $place $failure.Key $HistoryRemedy
    }
}

# Windows documents the memory pressure as a ratio without a unit, and the file has percentages. No cluster has only VMs
# that want less than 5 % of their memory all week, so values that small are ratios.
function Convert-PressureToPercent {
    param($Tables)
    $pressures = @($Tables | Where-Object { $_['Series'] -eq 'VM.Memory.Pressure' })
    if (@($pressures | Where-Object { $_['Peak'] -ge 5 }).Count -gt 0) {
        return
    }
    foreach ($table in $pressures) {
        $texts = $table['Values'].Split(',')
        for ($step = 0; $step -lt $texts.Length; $step++) {
            if ($texts[$step]) {
                $texts[$step] = (100 * [double]::Parse($texts[$step], $Invariant)).ToString('G4', $Invariant)
            }
        }
        $table['Values'] = [string]::Join(',', $texts)
        $table['Peak'] = [math]::Round(100.0 * $table['Peak'], 2)
        $table['Percentile95'] = [math]::Round(100.0 * $table['Percentile95'], 2)
    }
}

# Each node condenses its own history and that of its VMs. One that has answered then does so for the storage.
function Get-HistoryTables {
    param($Answered, $SharedVolumes)
    $storage = Get-StorageRequest $SharedVolumes
    $progress = @{ Shown = -1; Whole = $storage['Queries'].Count }
    $every = New-Object System.Collections.ArrayList
    foreach ($answers in $Answered) {
        $request = @{ Node = $answers['Node']; Queries = @(Get-NodeQueries $answers['VmTables']) }
        $progress['Whole'] += $request['Queries'].Count
        [void] $every.Add((New-Task $answers['Node'] 'Get-CondensedHistory' @($request)))
    }
    $showProgress = {
        $done = 0
        foreach ($one in $every) {
            $done += $one['Results'].Count
        }
        if ($done -gt $progress['Shown']) {
            $progress['Shown'] = $done
            Write-Host ('  Reading the performance history ({0} of {1} queries)' -f $done, $progress['Whole'])
        }
    }
    & $showProgress
    Wait-Tasks $every.ToArray() $NodeMinutes $showProgress
    $reached = Get-FirstOf @($every | Where-Object { $null -eq $_['Failure'] })
    if ($null -ne $reached) {
        $task = New-Task $reached['Node'] 'Get-CondensedHistory' @($storage)
        [void] $every.Add($task)
        Wait-Tasks @($task) $NodeMinutes $showProgress
    }
    $tables = @($every | ForEach-Object { Get-EntryTables $_ @('Series', 'Id', 'Name', 'Start', 'StepSeconds', 'Peak', 'Percentile95', 'Values') })
    Convert-PressureToPercent $tables
    $before = $Problems.Count
    Add-HistoryProblems $every
    if ($tables.Count -eq 0 -and $Problems.Count -eq $before) {
        Add-Problem 'performance history' 'The performance history is empty.' $HistoryRemedy
    }
    $tables
}

# ----- The file ---------------------------------------------------------------------------------------------------------

$Began = [datetime]::UtcNow
$PartFiles = New-Object System.Collections.ArrayList

function New-Inventory {
    $inventory = New-Table
    $inventory['format'] = $FormatName
    $inventory['version'] = $FormatVersion
    $inventory['collector'] = 'Collect-HvguiInventory.ps1 ' + $CollectorVersion + ', PowerShell ' + $PSVersionTable.PSVersion.ToString()
    $inventory['collected'] = $Began
    if ($IsStandalone) {
        $inventory['standalone'] = $true
    }
    $inventory['problems'] = @()
    return $inventory
}

# Each node has already written its part as JSON. Missing parts are skipped.
function Join-Json {
    param($Parts)
    $builder = New-Object System.Text.StringBuilder
    [void] $builder.Append('[')
    $inner = @($Parts | Where-Object { $_ } | ForEach-Object { $_.Trim() } | Where-Object { $_ -ne '' })
    [void] $builder.Append([string]::Join(",`n", [string[]] $inner))
    [void] $builder.Append(']')
    return $builder
}

# The JSON of a list, without its brackets.
function Get-Inner {
    param([string] $Text)
    if ($Text.Length -gt 2) {
        $Text.Substring(1, $Text.Length - 2)
    }
}

function Write-Inventory {
    param([string] $target, $inventory, $OwnProblems, $Answered)
    $ofNodes = @($Answered | ForEach-Object { Get-Inner $_['Problems'] })
    $inventory['problems'] = Join-Json (@(Get-Inner (ConvertTo-JsonText $OwnProblems)) + $ofNodes)
    $inventory['hosts'] = Join-Json @($Answered | ForEach-Object { $_['Host'] })
    $inventory['vms'] = Join-Json @($Answered | ForEach-Object { Get-Inner $_['Vms'] })
    $text = ConvertTo-JsonText $inventory
    try {
        [System.IO.File]::WriteAllText($target, $text, (New-Object System.Text.UTF8Encoding($false)))
    }
    catch {
        Stop-Collecting 6 ('{0} cannot be written: {1}' -f $target, $_.Exception.GetBaseException().Message)
    }
}

# With -InParts, writes the 'cluster', a 'node' or the whole 'configuration'. The line tells hvgui that the file is ready.
function Write-Part {
    param([string] $Kind, $inventory, $OwnProblems, $Answered)
    if ($InParts) {
        $path = $target + '.' + ($PartFiles.Count + 1)
        Assert-NewFile $path
        Write-Inventory $path $inventory $OwnProblems $Answered
        [void] $PartFiles.Add($path)
        Write-Host ('Part {0}: {1}' -f $PartFiles.Count, $Kind)
    }
}

function Assert-NewFile {
    param([string] $Path)
    if (-not $Force -and (Test-Path -LiteralPath $Path)) {
        Stop-Collecting 6 ($Path + ' already exists. Specify another -OutFile, or add -Force to overwrite it.')
    }
}

# Writes some VMs of a node with their roles, without listing anything else in the cluster.
function Write-OnlyVms {
    param([string] $Node, [string[]] $Ids)
    $system = Get-FirstOf @(Get-Instances $Node 'Win32_OperatingSystem')
    if (-not (Import-HyperV $system.Version)) {
        throw 'Single VMs can only be read with the Hyper-V module.'
    }
    $vms = @(foreach ($id in $Ids) {
        Hyper-V\Get-VM -Id $id -ComputerName (Get-Address $Node) | Where-Object { [string] $_.Id -eq $id }
    })
    $vmTables = @(Get-VmTables $Node $vms $WithoutNotes $system.Version)
    $groups = @($vms | Where-Object { $_.IsClustered } | ForEach-Object {
        Get-FirstOf @(FailoverClusters\Get-ClusterGroup -VMId $_.Id -Cluster $clusterAddress)
    })
    $resources = @($groups | ForEach-Object { $_ | FailoverClusters\Get-ClusterResource })
    $inventory = New-Inventory
    Add-Roles $inventory @(New-Task $clusterName 'Get-RoleTables' @(@{ Groups = $groups; Resources = $resources }))
    Write-Inventory $target $inventory $Problems @(@{ Vms = ConvertTo-JsonText $vmTables })
}

# The state of Cluster-Aware Updating. Its query can fail while nodes restart, and the script of a drain asks again.
function Get-UpdateRun {
    try {
        # The details of a run can follow its state.
        $run = @(ClusterAwareUpdating\Get-CauRun -ClusterName $clusterAddress -WarningAction SilentlyContinue)[0]
    }
    catch {
        return $null
    }
    if ($null -eq $run) {
        return $null
    }
    if (@('RunNotInProgress', 'RunFailed') -contains [string] $run) {
        return [string] $run
    }
    # A run in progress can also come as an object.
    return 'RunInProgress'
}

# What the cluster itself tells. $ClusterDisks gets what is needed to ask its nodes about its disks.
function Add-ClusterSections {
    param($inventory, $found, $nodes, $ClusterDisks)
    $clusterProperties = @('Name', 'Id', 'Domain', 'ClusterFunctionalLevel', 'S2DEnabled', 'DynamicQuorum',
        'WitnessDynamicWeight', 'SameSubnetDelay', 'SameSubnetThreshold', 'CrossSubnetDelay', 'CrossSubnetThreshold',
        'CrossSiteDelay', 'CrossSiteThreshold', 'RouteHistoryLength', 'ResiliencyLevel', 'ResiliencyDefaultPeriod',
        'QuarantineThreshold', 'QuarantineDuration', 'MaximumParallelMigrations', 'SetSMBBandwidthLimit',
        'SMBBandwidthLimitFactor', 'AutoBalancerMode', 'AutoBalancerLevel', 'PreferredSite', 'ClusterEnforcedAntiAffinity',
        'DrainOnShutdown', 'AdministrativeAccessPoint')
    $inventory['cluster'] = Get-Fields $found (Select-ExistingNames $clusterProperties (Get-ClusterBuild $found $nodes))

    if ($InParts -and $null -ne (Get-Command ClusterAwareUpdating\Get-CauRun -ErrorAction SilentlyContinue)) {
        $inventory['cluster']['UpdateRun'] = Get-UpdateRun
    }

    # Which networks live migration takes, as lists of ids with semicolons between them.
    $settings = Invoke-Question 'networks for live migration' {
        FailoverClusters\Get-ClusterResourceType -Cluster $clusterAddress -Name 'Virtual Machine' | FailoverClusters\Get-ClusterParameter
    }
    foreach ($setting in $settings) {
        if (@('MigrationNetworkOrder', 'MigrationExcludeNetworks', 'MoveTypeThreshold') -contains $setting.Name) {
            $inventory['cluster'][$setting.Name] = [string] $setting.Value
        }
    }

    $quorum = Get-FirstOf (Invoke-Question 'Get-ClusterQuorum' { FailoverClusters\Get-ClusterQuorum -Cluster $clusterAddress })
    $inventory['quorum'] = New-Table
    $witness = ''
    if ($null -ne $quorum) {
        $witness = Get-NameOf $quorum.QuorumResource
        $inventory['quorum']['QuorumType'] = [string] $quorum.QuorumType
        $inventory['quorum']['QuorumResource'] = $witness
        if ($null -ne $quorum.QuorumResource) {
            $inventory['quorum']['ResourceType'] = Get-NameOf $quorum.QuorumResource.ResourceType
            # Of a disk, a file share and a cloud witness alike.
            $inventory['quorum']['State'] = [string] $quorum.QuorumResource.State
            if (-not $inventory['quorum']['State']) {
                Add-Problem 'state of the witness' 'The cluster did not report it.'
            }
        }
        if ($inventory['quorum']['ResourceType'] -eq 'File Share Witness') {
            $parameter = Invoke-Question 'path of the witness share' { $quorum.QuorumResource | FailoverClusters\Get-ClusterParameter -Name SharePath }
            $inventory['quorum']['SharePath'] = [string] (Get-FirstOf $parameter).Value
        } elseif ($inventory['quorum']['ResourceType'] -eq 'Cloud Witness') {
            $parameter = Invoke-Question 'account of the cloud witness' { $quorum.QuorumResource | FailoverClusters\Get-ClusterParameter -Name AccountName }
            $inventory['quorum']['AccountName'] = [string] (Get-FirstOf $parameter).Value
        }
    }

    $resources = Invoke-Question 'Get-ClusterResource' { FailoverClusters\Get-ClusterResource -Cluster $clusterAddress }
    $diskResources = @($resources | Where-Object { (Get-NameOf $_.ResourceType) -eq 'Physical Disk' })
    $groups = Invoke-Question 'Get-ClusterGroup' { FailoverClusters\Get-ClusterGroup -Cluster $clusterAddress }
    $roleTasks = @(Start-RoleTasks $groups $resources)
    $inventory['sharedVolumes'] = Invoke-Question 'Get-ClusterSharedVolume' { Get-SharedVolumeTables $diskResources }
    $sharedNames = @($inventory['sharedVolumes'] | ForEach-Object { $_['Name'] })
    if ($found.S2DEnabled) {
        # The node that answers may also have a pool of its own, which isn't clustered.
        $pools = Invoke-Question 'Get-StoragePool' {
            Storage\Get-StoragePool -CimSession $cimAddress | Where-Object { $_.IsClustered -and -not $_.IsPrimordial }
        }
        if ($pools.Count -eq 1) {
            $pool = $pools[0]
            $virtualDisks = Invoke-Question 'Get-VirtualDisk' { $pool | Storage\Get-VirtualDisk -CimSession $cimAddress }
            $inventory['storagePool'] = Get-PoolTable $pool
            $inventory['physicalDisks'] = Invoke-Question 'Get-PhysicalDisk' { Get-PhysicalDiskTables $pool }
            $inventory['virtualDisks'] = Invoke-Question 'virtual disks' { Get-VirtualDiskTables $virtualDisks $diskResources }
            $inventory['storageJobs'] = Invoke-Question 'Get-StorageJob' { Get-StorageJobTables $virtualDisks }
        }
        elseif ($pools.Count -gt 1) {
            Add-Problem 'Get-StoragePool' 'The cluster has several pools, and hvgui simulates only one. None was collected.'
        }
    }
    if ($resources.Count -gt 0) {
        Add-Answers 'network names' $inventory 'networkNames' { Get-NetworkNameTables $resources }
    }
    if ([int] $found.ClusterFunctionalLevel -ge 9 -and $sharedNames.Count -gt 0 -and $null -ne (Get-Command FailoverClusters\Get-ClusterSharedVolumeState -ErrorAction SilentlyContinue)) {
        Add-Answers 'Get-ClusterSharedVolumeState' $inventory 'volumeStates' { Get-VolumeStateTables }
    }
    if ($found.S2DEnabled -and [int] $found.ClusterFunctionalLevel -ge 10 -and $null -ne (Get-Command FailoverClusters\Get-HealthFault -ErrorAction SilentlyContinue)) {
        Add-Answers 'Get-HealthFault' $inventory 'healthFaults' {
            # It warns if there are no faults.
            $WarningPreference = 'SilentlyContinue'
            FailoverClusters\Get-HealthFault -CimSession $cimAddress | Where-Object { $_ } | ForEach-Object { Get-Fields $_ @('FaultType', 'PerceivedSeverity', 'Reason') }
        }
    }
    $inventory['networks'] = Invoke-Question 'Get-ClusterNetwork' {
        foreach ($network in @(FailoverClusters\Get-ClusterNetwork -Cluster $clusterAddress)) {
            Get-Fields $network @('Name', 'Id', 'Role', 'Address', 'AddressMask', 'State', 'Metric', 'AutoMetric')
        }
    }
    $inventory['networkInterfaces'] = Invoke-Question 'Get-ClusterNetworkInterface' { Get-InterfaceTables }
    # Sites, racks and chassis: from 2016 on. Management tools may be newer than the cluster.
    if ([int] $found.ClusterFunctionalLevel -ge 9 -and $null -ne (Get-Command FailoverClusters\Get-ClusterFaultDomain -ErrorAction SilentlyContinue)) {
        $inventory['faultDomains'] = Invoke-Question 'Get-ClusterFaultDomain' {
            foreach ($domain in @(FailoverClusters\Get-ClusterFaultDomain -CimSession $cimAddress)) {
                Get-Fields $domain @('Name', 'Type', 'ParentName', 'Location')
            }
        }
    }
    # Sets of roles that start one after the other: from 2016 on. Affinity rules: from 2022 on.
    if ([int] $found.ClusterFunctionalLevel -ge 9 -and $null -ne (Get-Command FailoverClusters\Get-ClusterGroupSet -ErrorAction SilentlyContinue)) {
        $inventory['groupSets'] = Invoke-Question 'start order (Get-ClusterGroupSet)' {
            foreach ($set in @(FailoverClusters\Get-ClusterGroupSet -CimSession $cimAddress)) {
                Get-Fields $set @('Name', 'GroupNames', 'ProviderNames', 'StartupDelayTrigger', 'StartupCount', 'StartupDelay', 'IsGlobal')
            }
        }
    }
    if ([int] $found.ClusterFunctionalLevel -ge 11 -and $null -ne (Get-Command FailoverClusters\Get-ClusterAffinityRule -ErrorAction SilentlyContinue)) {
        $inventory['affinityRules'] = Invoke-Question 'affinity rules (Get-ClusterAffinityRule)' {
            foreach ($rule in @(FailoverClusters\Get-ClusterAffinityRule -CimSession $cimAddress)) {
                Get-Fields $rule @('Name', 'RuleType', 'Groups', 'Enabled', 'SoftAntiAffinity')
            }
        }
    }
    Add-Roles $inventory $roleTasks
    $ClusterDisks['Resources'] = $diskResources
    $ClusterDisks['Witness'] = $witness
    $ClusterDisks['SharedNames'] = $sharedNames
}

# ----- A host without a cluster ---------------------------------------------------------------------------------------

function Get-WindowsWords {
    param($Failure)
    if ($Failure -is [System.Management.Automation.ErrorRecord]) {
        ' Windows reported: {0} ({1})' -f ($Failure.Exception.Message -replace '\s+', ' '), $Failure.FullyQualifiedErrorId.Split(',')[0]
    }
    elseif ($null -ne $Failure) {
        ' ' + $Failure.Message
    }
}

# Exits with the cause and the remedy of an obstacle that Find-StandaloneHost has named.
function Stop-AtObstacle {
    param([string] $Obstacle, [string] $Node, $Failure)
    $reported = Get-WindowsWords $Failure
    switch ($Obstacle) {
        'not installed' {
            Stop-Collecting 8 ('Hyper-V is not installed on ' + $Node + '. Turn it on, or specify another computer with -Cluster.')
        }
        'no rights' {
            $remedy = 'Add the account to the group Hyper-V Administrators there and sign in again, or use "Run as administrator".'
            Stop-Collecting 9 ((Get-Account) + ' has no rights to Hyper-V on ' + $Node + '. ' + $remedy + $reported)
        }
        'not running' {
            Stop-Collecting 1 ('Hyper-V does not answer on ' + $Node + '. Start the service Hyper-V Virtual Machine Management.' + $reported)
        }
    }
}

# No role tells of a host's VMs, so without their list it would look empty.
function Assert-VmsRead {
    param([string] $Node, $Answered)
    $problem = Get-FirstOf @($Problems | Where-Object { $_['where'] -eq ($Node + ': node') })
    if ($Answered.Count -gt 0) {
        $problem = $Answered[0]['VmProblem']
    }
    if ($null -eq $problem) {
        return
    }
    if ($problem['cause'] -eq 'denied') {
        Stop-AtObstacle 'no rights' $Node $null
    }
    Stop-Collecting 1 ('The VMs of {0} were not read. Windows reported: {1}' -f $Node, ($problem['message'] -replace '\s+', ' '))
}

# ----- Main script ----------------------------------------------------------------------------------------------------

# Cmdlets are named with their modules, because others, such as PowerCLI, have the same names. A session without the
# modules may have functions in their place, such as the proxies of a remote session.
$UsesSessionCommands = ${function:Get-Cluster} -and -not (Get-Command -Name FailoverClusters\Get-Cluster -ErrorAction SilentlyContinue)
if ($UsesSessionCommands) {
    foreach ($name in [regex]::Matches($MyInvocation.MyCommand.ScriptContents, '[\w-]+\\(\w+-\w+)')) {
        if ($ExecutionContext.InvokeProvider.Item.Exists('Function:' + $name.Groups[1].Value)) {
            Set-Alias -Name $name.Value -Value $name.Groups[1].Value
        }
    }
}
$HasWmi = $null -ne (Get-Command Get-WmiObject -ErrorAction SilentlyContinue)
$Addresses = @{ Suffixes = @(''); OfNode = [hashtable]::Synchronized(@{}); Closed = [hashtable]::Synchronized(@{}) }
$found = $null
$hasTools = $false
$whyNotFound = $null
try {
    if (-not $UsesSessionCommands) {
        Import-Module FailoverClusters
    }
    $hasTools = $true
    if ($Cluster) {
        $found = FailoverClusters\Get-Cluster -Name $Cluster
    }
    else {
        $found = FailoverClusters\Get-Cluster
    }
}
catch {
    if ($hasTools) {
        $whyNotFound = $_
    }
}

$hostName = $null
if ($null -eq $found -and $HasWmi) {
    $Running = New-Object System.Collections.ArrayList
    $OwnSession = Test-OwnSession
    $search = New-Task $Cluster 'Find-StandaloneHost' @((Get-Reason $whyNotFound) -eq 'denied')
    Wait-Tasks @($search) $NodeMinutes
    $result = Get-FirstOf $search['Results'].ToArray()
    if ($null -ne $result) {
        Stop-AtObstacle $result['Obstacle'] $result['Node'] $result['Failure']
        $hostName = $result['Node']
        $Addresses['IsElsewhere'] = $result['IsElsewhere']
    }
    elseif ($null -eq $whyNotFound -or (Get-Reason $search['Failure']) -eq 'denied') {
        $whyNotFound = $search['Failure']
    }
}
$IsStandalone = [bool] $hostName
$Addresses['IsStandalone'] = $IsStandalone

if ($null -eq $found -and -not $IsStandalone) {
    if (-not $hasTools -and $null -eq $whyNotFound) {
        Stop-Collecting 3 'The FailoverClusters module is missing. Run this on a node of the cluster, or install the module: Install-WindowsFeature RSAT-Clustering-PowerShell, or on a desktop the optional feature Rsat.FailoverCluster.Management.Tools.'
    }
    $named = 'The cluster ' + $Cluster
    if (-not $Cluster) {
        $named = 'The cluster of this computer'
    }
    $reported = Get-WindowsWords $whyNotFound
    if ((Get-Reason $whyNotFound) -eq 'denied') {
        $remedy = 'Sign in with an account that is a local administrator of its nodes, or start PowerShell with runas /netonly. On a node, use "Run as administrator". A host without a cluster can be read on that host by the group Hyper-V Administrators.'
        Stop-Collecting 5 ($named + ' denied access. ' + $remedy + ' This is ' + (Get-Account) + '.' + $reported)
    }
    Stop-Collecting 4 ($named + ' was not found. Check the name, or specify one of its nodes. Allow RPC (TCP port 135 and the dynamic ports).' + $reported)
}
$clusterName = [string] $found.Name
if ($IsStandalone) {
    $clusterName = $hostName
}

# The name that has just answered stays the address. The cluster's own may be offline, or unknown in this DNS domain.
$clusterAddress = Get-FirstOf @(@($Cluster, $env:COMPUTERNAME, $clusterName) | Where-Object { $_ })
$suffixes = @('')
if ($found.Domain -and $Cluster.Contains('.')) {
    $suffixes = @(('.' + $found.Domain), '')
}
elseif ($found.Domain) {
    $suffixes = @('', ('.' + $found.Domain))
}
$Addresses['Suffixes'] = $suffixes
# WinRM can't sign in at an IP address.
$cimAddress = $clusterAddress
if ($Cluster -match '^[\d.]+\z|:') {
    $cimAddress = $clusterName + $suffixes[0]
}

if (-not $OutFile) {
    $OutFile = $clusterName + '-inventory.json'
}
$target = $ExecutionContext.SessionState.Path.GetUnresolvedProviderPathFromPSPath($OutFile)
Assert-NewFile $target

if ($OnlyVms -or $OnlyNode) {
    if (-not $OnlyVms -or -not $OnlyNode) {
        Stop-Collecting 1 'Specify both -OnlyNode and -OnlyVms, or neither.'
    }
    try {
        Write-OnlyVms $OnlyNode $OnlyVms.Split(',')
    }
    catch {
        Stop-Collecting 1 ('The VMs on {0} were not read: {1}' -f $OnlyNode, $_.Exception.Message)
    }
    exit 0
}

if ($IsStandalone) {
    $nodes = @(New-Object PSObject -Property @{ Name = $hostName; State = 'Up' })
}
else {
    $nodes = Invoke-Question 'Get-ClusterNode' { FailoverClusters\Get-ClusterNode -Cluster $clusterAddress }
}
$nodeTables = New-Object System.Collections.ArrayList
$nodeTasks = New-Object System.Collections.ArrayList
foreach ($node in $nodes) {
    [void] $nodeTables.Add((Get-Fields $node @('Name', 'Id', 'State', 'StatusInformation', 'DrainStatus', 'NodeWeight', 'DynamicWeight', 'FaultDomain', 'Manufacturer', 'Model')))
    # An isolated node has lost the others, and its VMs run on.
    if ([string] $node.State -eq 'Down' -and [string] $node.StatusInformation -notmatch 'Isolated|Quarantined') {
        Add-Problem $node.Name 'The node is down. Its hardware and VMs were not collected.'
    }
    else {
        [void] $nodeTasks.Add((New-Task $node.Name 'Get-NodeAnswers' @([bool] $WithoutNotes)))
    }
}
$extent = '{0} nodes' -f $nodeTasks.Count
if ($IsStandalone) {
    $extent = 'a host without a cluster'
}
Write-Host ('Collecting the inventory of {0}: {1}' -f $clusterName, $extent)

if (-not $HasWmi) {
    Add-Problem 'WMI' 'This PowerShell has no WMI, so the hardware and operating system of the nodes were not collected.' 'Run the collector in Windows PowerShell (powershell.exe).'
}

$Running = New-Object System.Collections.ArrayList
$OwnSession = Test-OwnSession
try {
    # The nodes work on their answers while the cluster is asked.
    Start-Tasks $nodeTasks

    $inventory = New-Inventory
    $inventory['utcOffsetMinutes'] = [int] [datetimeoffset]::Now.Offset.TotalMinutes
    $inventory['nodes'] = $nodeTables.ToArray()
    $clusterDisks = @{}
    if (-not $IsStandalone) {
        Add-ClusterSections $inventory $found $nodes $clusterDisks
    }
    Write-Part 'cluster' $inventory $Problems @()

    $answered = @(Wait-Answers $nodeTasks)
    if ($IsStandalone) {
        Assert-VmsRead $hostName $answered
    }
    else {
        # Their owners are asked about these disks, so this waits until it's known which nodes are silent.
        $inventory['disks'] = Invoke-Question 'cluster disks' {
            Get-DiskTables $clusterDisks['Resources'] $clusterDisks['Witness'] $clusterDisks['SharedNames']
        }
        Add-FileSystemTypes $inventory['sharedVolumes'] $answered
    }
    $inventory['shares'] = Invoke-Question 'file shares' { Get-ShareTables $answered }
    # This computer may be in another time zone than the nodes.
    $withTime = Get-FirstOf @($answered | Where-Object { $_.ContainsKey('UtcOffsetMinutes') })
    if ($null -ne $withTime) {
        $inventory['utcOffsetMinutes'] = $withTime['UtcOffsetMinutes']
    }

    # The sample comes first, because reading the history keeps the nodes busy.
    if ($SampleSeconds -gt 0 -and $HasWmi -and $answered.Count -gt 0) {
        $inventory['samples'] = Invoke-Question 'counters' { Get-SampleTables $answered }
    }
    $inventory['replicaCertificates'] = Invoke-Question 'replica certificates' { Get-ReplicaCertificateTables $answered }
    if (-not $WithoutHistory -and $answered.Count -gt 0) {
        Write-Part 'configuration' $inventory $Problems $answered
        $logTasks = Invoke-Question 'event logs' { Get-LogTasks $answered }
        $inventory['checkpointEvents'] = Invoke-Question 'checkpoint events' { Get-CheckpointEventTables $logTasks }
        $inventory['migrationEvents'] = Invoke-Question 'event logs' { Get-MigrationEventTables $logTasks }
        $nights = Get-FirstOf @(Invoke-Question 'patch nights' { Get-MaintenanceTables $logTasks } | ForEach-Object { $_ })
        if ($null -ne $nights) {
            $inventory['maintenanceEvents'] = $nights['Events']
            $inventory['eventLogs'] = $nights['Logs']
        }
        $inventory['errorLogs'] = Invoke-Question 'recent errors' { Get-ErrorLogTables $logTasks }
        $inventory['incidentLogs'] = Invoke-Question 'incidents' { Get-IncidentLogTables $logTasks }
        # Only Storage Spaces Direct keeps a history, from 2019 on.
        if ($found.S2DEnabled -and [int] $found.ClusterFunctionalLevel -ge 10) {
            $inventory['history'] = Invoke-Question 'performance history' { Get-HistoryTables $answered $inventory['sharedVolumes'] }
        }
    }
}
finally {
    # Interrupted: the sessions of nodes end with this one.
    foreach ($task in $Running.ToArray()) {
        [void] $task['Worker'].BeginStop($null, $null)
    }
}

$vmCount = 0
$problemCount = $Problems.Count
foreach ($answers in $answered) {
    $vmCount += [int] $answers['Count']
    $problemCount += [int] $answers['ProblemCount']
}
Write-Inventory $target $inventory $Problems $answered
Write-Host ('Wrote {0} ({1} nodes, {2} VMs, {3} failed queries)' -f $target, $nodeTables.Count, $vmCount, $problemCount)
$cures = @($Addresses['Closed'].Values | ForEach-Object { Get-Remedy '' $_ } | Sort-Object -Unique)
foreach ($cure in $cures) {
    Write-Host ('Some nodes could only be read in part. ' + $cure)
}
Exit-DespiteHangingQueries 0
