#requires -Version 5.1
<#
.SYNOPSIS
    Answers hvgui's questions about a running Hyper-V failover cluster, or about one host without a cluster.

.DESCRIPTION
    hvgui starts this script once, under your own account, when it connects to a cluster. It only reads: every WMI query
    that it can send is listed below, and apart from those it only reads the nodes' event logs. It writes no file.
    Of each error and warning, it also answers with Windows' own message, up to 2,000 characters, except that of a
    guest's crash, which can hold the guest's data. After 250,000 characters of a query, only the newest event of each
    further ID has its message. hvgui keeps these messages in its recording.

    Each line on its standard input asks one computer for one part, and gets one line of JSON on its standard output:

        {"ask": 1, "computer": "HV1", "part": "states"}
        {"ask":1,"rows":{"Summaries":[...],"Migrations":[...]},"failures":{"Jobs":{"id":"...","message":"..."}},"took":{"Jobs":12}}

    A question with "standalone": true is about such a host. This computer is asked without Windows Remote Management.

    Questions run side by side, so answers can come in any order. hvgui sets the pace, and doesn't repeat a question
    before it's answered. The script ends when its standard input closes.

    Limits: a WMI query ends after TimeoutSeconds. A question reads at most 4,000 events of a log, and gives the log up
    after three errors in a row. If the script is ended, each node closes its remote shells after four minutes.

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
# A query with For is only sent to a cluster, or only to a host without one.
$Parts = @{
    cluster = @(
        @{ Name = 'Nodes'; Namespace = 'root/mscluster'; Class = 'MSCluster_Node'; For = 'cluster'; IsNeeded = $true
            Columns = 'Name, State, StatusInformation, NodeDrainStatus, DynamicWeight, MajorVersion' },
        @{ Name = 'Roles'; Namespace = 'root/mscluster'; Class = 'MSCluster_ResourceGroup'; For = 'cluster'
            Columns = 'Name, OwnerNode, State, StatusInformation, PersistentState'; Filter = 'GroupType = 111' },
        @{ Name = 'Services'; Namespace = 'root/cimv2'; Class = 'Win32_Service'; For = 'host'; IsNeeded = $true
            Columns = 'Name, Started, StartMode'; Filter = 'Name = "ClusSvc" OR Name = "vmms" OR Name = "LanmanWorkstation"' },
        @{ Name = 'Computers'; Namespace = 'root/cimv2'; Class = 'Win32_ComputerSystem'; For = 'host'; Columns = 'Name, Domain' }
    )
    storage = @(
        @{ Name = 'Resources'; Namespace = 'root/mscluster'; Class = 'MSCluster_Resource'; For = 'cluster'; IsNeeded = $true
            Columns = 'Name, State, OwnerNode'; Filter = 'Type <> "Virtual Machine" AND Type <> "Virtual Machine Configuration"' },
        @{ Name = 'Volumes'; Namespace = 'root/mscluster'; Class = 'MSCluster_ClusterSharedVolume'; For = 'cluster'
            Columns = 'Name, VolumeName, FaultState, BackupState' },
        @{ Name = 'Partitions'; Namespace = 'root/mscluster'; Class = 'MSCluster_DiskPartition'; For = 'cluster'
            Columns = 'Path, FreeSpace' },
        @{ Name = 'Drives'; Namespace = 'root/cimv2'; Class = 'Win32_Volume'; For = 'host'
            Columns = 'Name, FreeSpace'; Filter = 'DriveType = 3' }
    )
    states = @(
        @{ Name = 'Summaries'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_SummaryInformation'; IsNeeded = $true
            Columns = 'Name, ElementName, EnabledState, OtherEnabledState, HealthState, ProcessorLoad, NumberOfProcessors, MemoryUsage, MemoryAvailable, Heartbeat, UpTime' },
        @{ Name = 'Managers'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_VirtualSystemManagementService'; Columns = 'Name' },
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
    # hvgui only polls these while a step of its own creates a disk, exports or imports on that node.
    fileJobs = @(
        @{ Name = 'DiskJobs'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_StorageJob'
            Columns = 'InstanceID, JobType, JobState, PercentComplete, StartTime, ElapsedTime'; Filter = 'JobType = 1' },
        @{ Name = 'CopyJobs'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_ConcreteJob'
            Columns = 'InstanceID, JobType, JobState, PercentComplete, StartTime, ElapsedTime'; Filter = 'JobType = 62' }
    )
    clock = @(
        @{ Name = 'Clocks'; Namespace = 'root/cimv2'; Class = 'Win32_OperatingSystem'; Columns = 'LocalDateTime, CurrentTimeZone, LastBootUpTime' }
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
        @{ Name = 'Copies'; Namespace = 'root/cimv2'; Class = 'Win32_PerfRawData_LmPerfProvider_HyperVVMLiveMigration'; For = 'cluster'
            Columns = 'Name, TransferPassNumber, TransferpassDirtyPageCount, TransferPassIsblackout, MemoryWalkerBytesReadPersec, TCPTransportBytesSentPersec, SMBTransportBytesSent' }
    )
    domain = @(
        @{ Name = 'Domains'; Namespace = 'root/cimv2'; Class = 'Win32_ComputerSystem'; Columns = 'Domain' },
        @{ Name = 'Clusters'; Namespace = 'root/mscluster'; Class = 'MSCluster_Cluster'; For = 'cluster'; Columns = 'Name' },
        @{ Name = 'Systems'; Namespace = 'root/cimv2'; Class = 'Win32_OperatingSystem'; For = 'host'; Columns = 'Version, Caption' }
    )
    guests = @(
        @{ Name = 'Addresses'; Namespace = 'root/virtualization/v2'; Class = 'Msvm_GuestNetworkAdapterConfiguration'
            Columns = 'InstanceID, IPAddresses' }
    )
    log = @(
        @{ Name = 'Blackouts'; For = 'cluster'; Columns = 'TimeCreated, VmId, Seconds' }
    )
    events = @(
        @{ Name = 'Logs'; Columns = 'LogName, CompleteFrom, CompleteUntil, LastRecordId, IsCut, Events' }
    )
}

# Answers one question on a thread of its own, where the variables above don't exist.
$Answerer = {
    param([long] $Ask, [string] $Computer, $Session, $Queries, [int] $TimeoutSeconds, [string] $After, [bool] $IsStandalone, [bool] $IsHere)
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

    # By default, a shell would try for four minutes to reach a node that fails meanwhile. And if this script is ended,
    # the node would keep the shell for two hours.
    function Get-ShellOption {
        $timeoutMs = 1000 * $TimeoutSeconds
        New-PSSessionOption -NoMachineProfile -OpenTimeout $timeoutMs -OperationTimeout $timeoutMs -MaxConnectionRetryCount 0 -IdleTimeout 240000
    }

    # The live migrations that have ended in the last five minutes. Messages are translated, so only properties are read.
    function Get-Blackouts {
        Invoke-Command -ComputerName $Computer -SessionOption (Get-ShellOption) -ScriptBlock {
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

            $filter = '*[System[(EventID=20415 or EventID=20417) and TimeCreated[timediff(@SystemTime) <= 300000]]]'
            $records = @()
            try {
                $records = @(Read-Events -LogName 'Microsoft-Windows-Hyper-V-VMMS-Admin' -FilterXPath $filter -MaxEvents 500)
            }
            catch {
                if ($_.FullyQualifiedErrorId -notlike 'NoMatchingEventsFound*') {
                    throw
                }
            }
            foreach ($record in $records) {
                @{ TimeCreated = $record.TimeCreated; VmId = [string] $record.Properties[1].Value; Seconds = [string] $record.Properties[2].Value }
            }
        }
    }

    # Runs on the node, where nothing else of this script exists, so it holds all the functions that it calls.
    function Get-NodeIncidents {
        param([string] $After, [bool] $IsStandalone)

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

        # Collect-HvguiInventory.ps1 and Watch-HvguiCluster.ps1 each have to work alone, so both have the functions below.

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

        Get-IncidentEvents $After $false $IsStandalone
    }

    # A log that can't be read is the query's failure, and the others are still its rows.
    function Get-Logs {
        if ($IsHere) {
            $results = Get-NodeIncidents $After $IsStandalone
        }
        else {
            $results = Invoke-Command -ComputerName $Computer -SessionOption (Get-ShellOption) -ScriptBlock ${function:Get-NodeIncidents} -ArgumentList $After, $IsStandalone
        }
        foreach ($result in $results) {
            if ($null -eq $result.Failure) {
                $result
            }
            else {
                $failures[$query.Name] = @{ id = [string] $result.ErrorId; message = $result.LogName + ': ' + $result.Failure }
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
                elseif ($value -is [array] -and $column -ne 'Events') {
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
        if ($query.For -and ($query.For -eq 'host') -ne $IsStandalone) {
            continue
        }
        $began = [datetime]::UtcNow
        try {
            $instances = switch ($query.Name) {
                'Blackouts' { Get-Blackouts }
                'Logs' { Get-Logs }
                default { Get-Instances $query $query.Columns }
            }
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
    $line = ConvertTo-Json -InputObject ([ordered] @{ ask = $Ask; rows = $rows; failures = $failures; took = $took }) -Depth 10 -Compress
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
$ownNames = @('localhost', '127.0.0.1', '::1', $env:COMPUTERNAME)
while ($null -ne ($text = [Console]::In.ReadLine())) {
    foreach ($ask in @($running.Keys)) {
        if ($running[$ask].Handle.IsCompleted) {
            $running[$ask].Worker.Dispose()
            $running.Remove($ask)
        }
    }
    $question = ConvertFrom-Json -InputObject $text
    $computer = [string] $question.computer
    if (-not $sessions.ContainsKey($computer) -and $computer -like "$env:COMPUTERNAME.*") {
        # Another domain can have a computer of the same name.
        $system = CimCmdlets\Get-CimInstance -ClassName Win32_ComputerSystem -OperationTimeoutSec $TimeoutSeconds -ErrorAction SilentlyContinue
        $ownNames += "$env:COMPUTERNAME.$($system.Domain)"
    }
    # A session connects with its first query, so a computer that doesn't answer can't hold up this loop.
    $isHere = $ownNames -contains $computer
    if (-not $sessions.ContainsKey($computer) -and $isHere) {
        # With any name, even this computer's own, a session needs Windows Remote Management.
        $sessions[$computer] = CimCmdlets\New-CimSession -SkipTestConnection -OperationTimeoutSec $TimeoutSeconds
    }
    if (-not $sessions.ContainsKey($computer)) {
        $sessions[$computer] = CimCmdlets\New-CimSession -ComputerName $computer -SkipTestConnection -OperationTimeoutSec $TimeoutSeconds
    }
    $worker = [powershell]::Create()
    $worker.RunspacePool = $pool
    [void] $worker.AddScript($Answerer)
    [void] $worker.AddParameters(@{
            Ask = $question.ask; Computer = $computer; Session = $sessions[$computer]
            Queries = $Parts[[string] $question.part]; TimeoutSeconds = $TimeoutSeconds; After = [string] $question.after
            IsStandalone = [bool] $question.standalone; IsHere = $isHere
        })
    $running[$question.ask] = @{ Worker = $worker; Handle = $worker.BeginInvoke() }
}

# PowerShell would wait for a query that hangs before it exits.
[Environment]::Exit(0)
