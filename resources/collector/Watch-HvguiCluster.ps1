#requires -Version 5.1
<#
.SYNOPSIS
    Answers hvgui's questions about a running Hyper-V failover cluster.

.DESCRIPTION
    hvgui starts this script once, under your own account, when it connects to a cluster. It only reads: every WMI query
    that it can send is listed below, and the only other thing that it reads is Hyper-V's event log. It writes no file.

    Each line on its standard input asks one computer for one part, and gets one line of JSON on its standard output:

        {"ask": 1, "computer": "HV1", "part": "states"}
        {"ask":1,"rows":{"Summaries":[...],"Migrations":[...]},"failures":{"Jobs":{"id":"...","message":"..."}},"took":{"Jobs":12}}

    Questions run side by side, so answers can come in any order. hvgui sets the pace, and doesn't repeat a question
    before it's answered. The script ends when its standard input closes.

.PARAMETER TimeoutSeconds
    How long each query may take.

.NOTES
    Exit codes: 0 the input has ended, 1 other error, 7 application control restricts PowerShell to constrained language.
#>
param([ValidateRange(1, 600)] [int] $TimeoutSeconds = 15)

if ("$($ExecutionContext.SessionState.LanguageMode)" -match 'Constrained|Restricted') {
    exit 7
}
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'

# If a query with IsNeeded fails, the rest of its part is skipped. Counters have parts of their own, because they stall.
$Parts = @{
    cluster = @(
        @{ Name = 'Nodes'; Namespace = 'root/mscluster'; Class = 'MSCluster_Node'; IsNeeded = $true
            Columns = 'Name, State, StatusInformation, NodeDrainStatus, DynamicWeight, MajorVersion' },
        @{ Name = 'Roles'; Namespace = 'root/mscluster'; Class = 'MSCluster_ResourceGroup'
            Columns = 'Name, OwnerNode, State, StatusInformation, PersistentState'; Filter = 'GroupType = 111' }
    )
    storage = @(
        @{ Name = 'Resources'; Namespace = 'root/mscluster'; Class = 'MSCluster_Resource'; IsNeeded = $true
            Columns = 'Name, State, OwnerNode'; Filter = 'Type <> "Virtual Machine" AND Type <> "Virtual Machine Configuration"' },
        @{ Name = 'Volumes'; Namespace = 'root/mscluster'; Class = 'MSCluster_ClusterSharedVolume'
            Columns = 'Name, VolumeName, FaultState, BackupState' },
        @{ Name = 'Partitions'; Namespace = 'root/mscluster'; Class = 'MSCluster_DiskPartition'
            Columns = 'Path, FreeSpace' }
    )
    states = @(
        @{ Name = 'Summaries'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_SummaryInformation'; IsNeeded = $true
            Columns = 'Name, ElementName, EnabledState, OtherEnabledState, HealthState, ProcessorLoad, NumberOfProcessors, MemoryUsage, MemoryAvailable, Heartbeat, UpTime' },
        @{ Name = 'Migrations'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_MigrationJob'
            Columns = 'InstanceID, JobType, JobState, PercentComplete, StartTime, ElapsedTime, ErrorDescription, VirtualSystemName, DestinationHost' },
        @{ Name = 'Jobs'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_ConcreteJob'
            Columns = 'InstanceID, JobType, JobState, PercentComplete, StartTime, ElapsedTime, ErrorDescription'
            Filter = 'JobType = 12 OR JobType = 14 OR JobType = 16 OR JobType = 50 OR JobType = 70 OR JobType = 71' }
    )
    jobOwners = @(
        @{ Name = 'JobOwners'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_SummaryInformation'
            Columns = 'Name, AsynchronousTasks' }
    )
    clock = @(
        @{ Name = 'Clocks'; Namespace = 'root/cimv2'; Class = 'Win32_OperatingSystem'; Columns = 'LocalDateTime, CurrentTimeZone' }
    )
    loads = @(
        @{ Name = 'Processors'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_HvStats_HyperVHypervisorLogicalProcessor'
            Columns = 'Name, PercentTotalRunTime, PercentTotalRunTime_Base' },
        @{ Name = 'VirtualProcessors'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_HvStats_HyperVHypervisorVirtualProcessor'
            Columns = 'Name, PercentTotalRunTime, PercentTotalRunTime_Base' },
        @{ Name = 'Balancers'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_BalancerStats_HyperVDynamicMemoryBalancer'
            Columns = 'Name, AvailableMemory' },
        @{ Name = 'Disks'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_Counters_HyperVVirtualStorageDevice'
            Columns = 'Name, ReadBytesPersec, WriteBytesPersec, ReadOperationsPerSec, WriteOperationsPerSec, Latency, Latency_Base, QueueLength, Timestamp_PerfTime, Frequency_PerfTime' }
    )
    traffic = @(
        @{ Name = 'Adapters'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_Tcpip_NetworkInterface'
            Columns = 'Name, BytesSentPersec, BytesReceivedPersec, Timestamp_PerfTime, Frequency_PerfTime' },
        @{ Name = 'Rdma'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_Counters_RDMAActivity'
            Columns = 'Name, RDMAOutboundBytesPersec, RDMAInboundBytesPersec, Timestamp_PerfTime, Frequency_PerfTime' },
        @{ Name = 'Copies'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_LmPerfProvider_HyperVVMLiveMigration'
            Columns = 'Name, TransferPassNumber, TransferpassDirtyPageCount, TransferPassIsblackout, MemoryWalkerBytesReadPersec, TCPTransportBytesSentPersec, SMBTransportBytesSent' }
    )
    domain = @(
        @{ Name = 'Domains'; Namespace = 'root/cimv2'; Class = 'Win32_ComputerSystem'; Columns = 'Domain' },
        @{ Name = 'Clusters'; Namespace = 'root/mscluster'; Class = 'MSCluster_Cluster'; Columns = 'Name' }
    )
    guests = @(
        @{ Name = 'Addresses'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_GuestNetworkAdapterConfiguration'
            Columns = 'InstanceID, IPAddresses' }
    )
    log = @(
        @{ Name = 'Blackouts'; Columns = 'TimeCreated, VmId, Seconds' }
    )
}

# Answers one question on a thread of its own, where the variables above don't exist.
$Answerer = {
    param([long] $Ask, [string] $Computer, $Session, $Queries, [int] $TimeoutSeconds)
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    Import-Module -Name CimCmdlets

    function Get-Instances {
        param($Query, [string] $Columns)
        $text = 'SELECT ' + $Columns + ' FROM ' + $Query.Class
        if ($Query.Filter) {
            $text = $text + ' WHERE ' + $Query.Filter
        }
        try {
            CimCmdlets\Get-CimInstance -CimSession $Session -Namespace $Query.Namespace -Query $text -OperationTimeoutSec $TimeoutSeconds
        }
        catch {
            # Counters differ by release, and one unknown column makes the query invalid.
            if ($Columns -eq '*' -or $Query.Class -notlike 'Win32_Perf*' -or $_.FullyQualifiedErrorId -notlike '*0x80041017*') {
                throw
            }
            Get-Instances $Query '*'
        }
    }

    # The live migrations that have ended in the last five minutes. Messages are translated, so only properties are read.
    function Get-Blackouts {
        $option = New-PSSessionOption -NoMachineProfile -OpenTimeout (1000 * $TimeoutSeconds) -OperationTimeout (1000 * $TimeoutSeconds)
        Invoke-Command -ComputerName $Computer -SessionOption $option -ScriptBlock {
            $filter = '*[System[(EventID=20415 or EventID=20417) and TimeCreated[timediff(@SystemTime) <= 300000]]]'
            try {
                $records = Get-WinEvent -LogName 'Microsoft-Windows-Hyper-V-VMMS-Admin' -FilterXPath $filter -MaxEvents 500 -ErrorAction Stop
            }
            catch {
                # An empty result is an error too.
                if ($_.FullyQualifiedErrorId -notlike 'NoMatchingEventsFound*') {
                    throw
                }
                return
            }
            foreach ($record in $records) {
                @{ TimeCreated = $record.TimeCreated; VmId = [string] $record.Properties[1].Value; Seconds = [string] $record.Properties[2].Value }
            }
        }
    }

    # Moments become milliseconds since 1970, spans milliseconds, and embedded jobs their IDs. Nulls are left out.
    function Add-Rows {
        param($List, $Instances, [string[]] $Columns)
        foreach ($instance in $Instances) {
            $row = @{}
            foreach ($column in $Columns) {
                $value = $instance.$column
                if ($null -eq $value) {
                    continue
                }
                if ($value -is [datetime]) {
                    $value = [long] (($value.ToUniversalTime().Ticks - 621355968000000000) / 10000)
                }
                elseif ($value -is [timespan]) {
                    $value = [long] $value.TotalMilliseconds
                }
                elseif ($value -is [array] -and $value[0] -is [string]) {
                    $value = [string] ($value -join ' ')
                }
                elseif ($value -is [array]) {
                    $value = [string] ($value.InstanceID -join ' ')
                }
                $row[$column] = $value
            }
            $List.Add($row)
        }
    }

    $rows = @{}
    $failures = @{}
    $took = @{}
    foreach ($query in $Queries) {
        $began = [datetime]::UtcNow
        try {
            $instances = if ($query.Class) { Get-Instances $query $query.Columns } else { Get-Blackouts }
            $list = [System.Collections.Generic.List[object]]::new()
            Add-Rows $list $instances ($query.Columns -split ', ')
            $rows[$query.Name] = $list
        }
        catch {
            $failures[$query.Name] = @{
                id = [string] $_.FullyQualifiedErrorId
                category = [string] $_.CategoryInfo.Category
                message = [string] $_.Exception.Message
            }
            if ($query.IsNeeded -or $failures[$query.Name].category -eq 'ConnectionError') {
                break
            }
        }
        finally {
            $took[$query.Name] = [long] ([datetime]::UtcNow - $began).TotalMilliseconds
        }
    }
    $line = ConvertTo-Json -InputObject ([ordered] @{ ask = $Ask; rows = $rows; failures = $failures; took = $took }) -Depth 5 -Compress
    # Only ASCII passes every code page of the console, and half of a surrogate pair isn't text.
    $line = $line -creplace '[\uD800-\uDBFF](?![\uDC00-\uDFFF])|(?<![\uD800-\uDBFF])[\uDC00-\uDFFF]', '?'
    $line = [regex]::Replace($line, '[^\x20-\x7E]', { param($match) '\u{0:x4}' -f [int] [char] $match.Value })
    [Console]::Out.WriteLine($line)
}

Import-Module -Name CimCmdlets
# Threads are only made when they are needed. This is enough for every part of 64 nodes.
$pool = [runspacefactory]::CreateRunspacePool(1, 512)
$pool.Open()
# Application control may allow this file, but it never trusts the text that a thread is given.
$worker = [powershell]::Create()
$worker.RunspacePool = $pool
[void] $worker.AddScript('$ExecutionContext.SessionState.LanguageMode')
$mode = $worker.Invoke()
if ("$mode" -match 'Constrained|Restricted') {
    exit 7
}
$sessions = @{}
$running = @{}
while ($null -ne ($text = [Console]::In.ReadLine())) {
    foreach ($ask in @($running.Keys)) {
        if ($running[$ask].Handle.IsCompleted) {
            $running[$ask].Worker.Dispose()
            $running.Remove($ask)
        }
    }
    $question = ConvertFrom-Json -InputObject $text
    $computer = [string] $question.computer
    # A session connects with its first query, so a computer that doesn't answer can't hold up this loop.
    if (-not $sessions.ContainsKey($computer)) {
        $sessions[$computer] = CimCmdlets\New-CimSession -ComputerName $computer -SkipTestConnection -OperationTimeoutSec $TimeoutSeconds
    }
    $worker = [powershell]::Create()
    $worker.RunspacePool = $pool
    [void] $worker.AddScript($Answerer)
    [void] $worker.AddParameters(@{
            Ask = $question.ask; Computer = $computer; Session = $sessions[$computer]
            Queries = $Parts[[string] $question.part]; TimeoutSeconds = $TimeoutSeconds
        })
    $running[$question.ask] = @{ Worker = $worker; Handle = $worker.BeginInvoke() }
}

# PowerShell would wait for a query that hangs before it exits.
[Environment]::Exit(0)
