"""Watch-HvguiCluster.ps1 by its text and syntax tree: it can only read, and asks for what Windows has."""

import functools
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import msgspec
import pytest
import tree_sitter
import tree_sitter_powershell

from hvgui.real_cluster.powershell.node_jobs import JOB_KINDS
from hvgui.real_cluster.powershell.protocol import Part, Rows
from hvgui.real_cluster.powershell.watch_queries import HOST_QUERIES, WATCH_QUERIES
from tests.harness.powershell.checker import code
from tests.harness.real_cluster.scripted_cluster import EVERY_QUERY, QUERIES, SCRIPT

TEXT = SCRIPT.read_text(encoding="ascii")
ALL_QUERIES = [query for queries in EVERY_QUERY.values() for query in queries]
COMMANDS = {
    *("CimCmdlets\\Get-CimInstance", "Get-WinEvent", "CimCmdlets\\New-CimSession", "New-PSSessionOption"),
    *("ConvertFrom-Json", "ConvertTo-Json", "Get-Instances", "Get-Blackouts", "Add-Rows"),
    *("Get-Logs", "Get-LogExcerpt", "Get-LogRecords", "Get-EventEntries", "Get-FrequentIds", "Get-UtcText"),
    *("Read-Events", "Get-ShellOption", "Get-EventMessage", "Get-IncidentEvents", "Get-NodeIncidents"),
    *("Get-IncidentLogs", "Get-SelectXml", "Get-EventEntry", "Get-EventBatches", "Get-UnreadPart"),
}
WHOLE_COMMANDS = (
    r"Import-Module -Name CimCmdlets",
    r"ForEach-Object \{.*\}",
    r"Invoke-Command -ComputerName \$Computer -SessionOption \(Get-ShellOption\) -ScriptBlock \{.*\}",
    (
        r"Invoke-Command -ComputerName \$Computer -SessionOption \(Get-ShellOption\) "
        r"-ScriptBlock \$\{function:Get-NodeIncidents\} -ArgumentList \$After, \$IsStandalone"
    ),
)
"""These could run other code, so their arguments are fixed too. The block is checked like the rest."""
METHODS = {
    *("[Console]::In.ReadLine", "[Console]::Out.WriteLine", "[Environment]::Exit", "[regex]::Replace"),
    *("[System.Collections.Generic.List[object]]::new", "$List.Add", "$value.ToUniversalTime"),
    *("[runspacefactory]::CreateRunspacePool", "$pool.Open", "[powershell]::Create", "$worker.AddParameters"),
    "$worker.Invoke",
    *("$oldest.TimeCreated.ToUniversalTime", "$Newest.TimeCreated.ToUniversalTime", "$Now.AddDays"),
    "[System.BitConverter]::ToString",
    *("$worker.BeginInvoke", "$running[$ask].Worker.Dispose", "$running.Remove", "$sessions.ContainsKey"),
}
WHOLE_CALLS = ("$worker.AddScript($Answerer)", "$worker.AddScript('$ExecutionContext.SessionState.LanguageMode')")
TYPES = {
    *(
        "Console",
        "Environment",
        "System.Collections.Generic.List[object]",
        "ValidateRange",
        "System.BitConverter",
        "System.Management.Automation.ErrorRecord",
        "array",
        "bool",
        "byte[]",
        "char",
        "datetime",
    ),
    *(
        "int",
        "long",
        "object",
        "ordered",
        "powershell",
        "regex",
        "runspacefactory",
        "string",
        "string[]",
        "timespan",
        "void",
    ),
}
ASSIGNED = re.compile(r"\$\w+|\$(rows|row|failures|took|sessions|running|counts)\[[$\w.]+\]|\$worker\.RunspacePool")
"""Its own variables and tables. `${C:\\file}` or a property of a WMI object would be something else."""
OUTSIDE_THE_EXTRACT = {
    "Win32_OperatingSystem": "LocalDateTime CurrentTimeZone LastBootUpTime Version Caption",
    "Win32_PerfRawData_Tcpip_NetworkInterface": (
        "Name BytesSentPersec BytesReceivedPersec Timestamp_PerfTime Frequency_PerfTime"
    ),
    "Win32_PerfRawData_Counters_RDMAActivity": (
        "Name RDMAInboundBytesPersec RDMAOutboundBytesPersec Timestamp_PerfTime Frequency_PerfTime"
    ),
    "Win32_ComputerSystem": "Name Domain",
    "Win32_Service": "Name Started StartMode",
    "Win32_Volume": "Name FreeSpace DriveType",
}
"""From Microsoft's reference, and the definitions of the counters for 2019 in microsoft/wmi."""


def nodes_of(node: tree_sitter.Node) -> Iterator[tree_sitter.Node]:
    waiting = [node]
    while waiting:
        node = waiting.pop()
        yield node
        waiting += reversed(node.children)


def text_of(node: tree_sitter.Node) -> str:
    return (node.text or b"").decode().strip()


@functools.cache
def is_harmless(kind: str) -> bool:
    """Return whether a kind of node can't change anything, whatever its text is."""
    is_judged_by_text = kind in ("command", "invokation_expression", "type_spec", "assignment_expression")
    return not (
        is_judged_by_text or re.search("redirection|invokation_operator|foreach_expression|crement|class_", kind)
    )


def forbidden_in(script: str) -> list[str]:
    """Return everything in a script that isn't known to only read."""
    root = tree_sitter.Parser(tree_sitter.Language(tree_sitter_powershell.language())).parse(script.encode()).root_node
    forbidden = ["a syntax error"] if root.has_error else []
    for node in nodes_of(root):
        if is_harmless(node.type):
            continue
        text = text_of(node)
        match node.type:
            case "command":
                is_known = any(re.fullmatch(whole, text, re.DOTALL) for whole in WHOLE_COMMANDS)
                is_allowed = is_known or text.split()[0] in COMMANDS
            case "invokation_expression":
                method = b"".join(child.text or b"" for child in node.children[:3]).decode()
                is_allowed = method in METHODS or text in WHOLE_CALLS
            case "type_spec":
                is_allowed = text in TYPES
            case "assignment_expression":
                target, _, value = map(text_of, node.children[:3])
                is_block = value.startswith("{") and value.endswith("}")
                is_allowed = ASSIGNED.fullmatch(target) is not None and (target.lower() != "$answerer" or is_block)
            case "redirection" | "merging_redirection_operator":
                is_allowed = text == "2>&1"
            case _:
                is_allowed = False
        if not is_allowed:
            forbidden.append(text[:60])
    return forbidden


def test_script_holds_nothing_that_could_change_anything() -> None:
    assert forbidden_in(TEXT) == []


@pytest.mark.parametrize(
    "change",
    [
        "Stop-VM -Name a",
        "Invoke-CimMethod -InputObject $instance -MethodName RequestStateChange",
        "Invoke-Command -ComputerName $Computer -SessionOption (Get-ShellOption) -ScriptBlock { Restart-Computer }",
        "Invoke-Command -ComputerName $Computer -SessionOption (Get-ShellOption) -ScriptBlock $text",
        "Import-Module -Name $text",
        "& $text",
        ". $text",
        '$a = "$(Stop-VM)"',
        "$Session.DeleteInstance($instance)",
        "$instance.$text()",
        "[IO.File]::Delete('a')",
        "$worker.AddScript($text)",
        "$Answerer = $text",
        "${function:Get-NodeIncidents} = $text",
        "$function:Get = $text",
        "$instance.State = 3",
        "$line > 'a.txt'",
        "${C:\\a.txt} = 1",
        "shutdown.exe /r",
        "$instance | ForEach-Object Delete",
        "Read-Events 2> 'a.txt'",
    ],
)
def test_proof_notices_a_change(change: str) -> None:
    assert forbidden_in(TEXT.replace("    $rows = @{}\n", f"    $rows = @{{}}\n    {change}\n"))


def test_script_keeps_to_windows_powershell() -> None:
    later = r"\?\?|\?\.|\s\?\s|&&|\|\||-Parallel|-AsHashtable|-EscapeHandling|-AsArray|\$Is(Windows|Linux)|\bclean\s*\{"
    assert not re.search(later, code(TEXT))


@pytest.mark.parametrize("release", ["2019", "23H2"])
def test_every_class_and_property_exists(release: str) -> None:
    namespaces = json.loads((Path(__file__).parents[2] / "data" / "wmi-classes.json").read_bytes())[release]
    namespaces["root/cimv2"] |= {name: text.split() for name, text in OUTSIDE_THE_EXTRACT.items()}
    # From Microsoft's references of the two providers.
    namespaces["root/virtualization/v2"]["Msvm_GuestNetworkAdapterConfiguration"] = ["InstanceID", "IPAddresses"]
    namespaces["root/virtualization/v2"].setdefault("Msvm_VirtualSystemManagementService", ["Name"])
    of_storage_job = ["InstanceID", "JobType", "JobState", "PercentComplete", "StartTime", "ElapsedTime"]
    namespaces["root/virtualization/v2"]["Msvm_StorageJob"] = of_storage_job
    namespaces["root/mscluster"]["MSCluster_Cluster"] = ["Name"]
    queries = [query for query in ALL_QUERIES if query.namespace]
    assert len(queries) == TEXT.count(" Class = ") > 10
    for query in queries:
        asked = {*query.columns, *re.findall(r"(\w+) (?:=|<>)", query.where)}
        assert asked - set(namespaces[query.namespace][query.wmi_class]) == set(), query.wmi_class


def test_script_and_decoder_agree_on_parts_and_columns() -> None:
    assert set(QUERIES) == {part.value for part in Part}
    decoded = {
        field.encode_name: {
            column.encode_name for column in msgspec.structs.fields(get_args(get_args(field.type)[0])[0])
        }
        for field in msgspec.structs.fields(Rows)
    }
    decoded["Jobs"] -= {"VirtualSystemName", "DestinationHost"}
    assert {query.name: set(query.columns) for query in ALL_QUERIES} == decoded
    (jobs,) = (query for query in ALL_QUERIES if query.name == "Jobs")
    assert set(map(int, re.findall(r"\d+", jobs.where))) == {number for number in JOB_KINDS if number < 300}


def test_each_query_says_what_it_shows() -> None:
    in_script = {query.name: (part, query.wmi_class) for part, queries in QUERIES.items() for query in queries}
    in_script["Logs"] = ("events", "event logs")
    in_script["Blackouts"] = ("log", "Hyper-V-VMMS-Admin")
    assert {name: (query.part.value, query.wmi_class) for name, query in WATCH_QUERIES.items()} == in_script
    assert set(HOST_QUERIES) == {query.name for query in ALL_QUERIES if query.only_for != "cluster"}
