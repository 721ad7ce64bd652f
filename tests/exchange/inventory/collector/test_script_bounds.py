"""Whatever could keep a node busy in the collector and the watcher has a known bound, by their syntax trees."""

import re
import textwrap
from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

import pytest
import tree_sitter
import tree_sitter_powershell

from tests.harness.inventories.collector_runs import COLLECTOR

SCRIPTS = {path.stem: path.read_text(encoding="ascii") for path in COLLECTOR.parent.glob("*.ps1")}
LOOPS = {
    "Get-ErrorCodes: $null -ne $exception": "the inner exceptions",
    r"ConvertTo-JsonString: $safe -cmatch '[^\x20-\x7E]'": "each turn replaces a character",
    "ConvertTo-JsonText: $depth -gt 0 -or $row -eq 0": "the members, up to a depth of 12",
    "Add-DiskChain: $path": "1,000 parents, and none twice",
    "Get-CounterRows: $rows.ContainsKey($name)": "the instances of one name",
    "Wait-Tasks: $Running.Count -gt 0": "Update-Task ends a silent task",
    "Add-Roles: $task['State'] -eq 'Running'": "Update-Task ends a silent task",
    "Get-Readings: $second * $rounds -lt $SampleSeconds * $round": "3,600 seconds",
    ": $null -ne ($text = [Console]::In.ReadLine())": "the watcher waits here for hvgui's next question",
}
"""Each loop that doesn't just count, by its function and condition, with what ends it."""
RECURSIVE = {"Get-Instances": "the watcher asks once more, for all columns"}
WITHOUT_A_TASK = {
    "Get-DiskTables": "it skips silent nodes, and hvgui stops a collector that makes no progress",
    "Write-OnlyVms": "hvgui stops it after two minutes",
}
"""The functions of the collector that ask a node outside of a task, which would have a time limit."""
_COUNTING = re.compile(r"for \((\$\w+) = 0; \1 -l[te] [^;]+; \1(\+\+| \+= \$\w+)\)")
_OUTLIVES_OR_SEARCHES = re.compile(
    r"^(Start-(Job|ThreadJob|Process)|New-PSSession|Register-\w+|Get-EventLog|Get-Counter|wevtutil\S*)( |$)"
    r"| -(AsJob|InDisconnectedSession|Recurse|Wait)\b|Win32_(NTLogEvent|Product|Directory)|CIM_DataFile",
    re.IGNORECASE,
)
_ASKS_A_NODE = re.compile(r"Get-WmiObject|Invoke-Command|Hyper-V\\|New-Object -ComObject")


class Statement(NamedTuple):
    """A command or a loop, with the innermost function around it."""

    function: str
    kind: str
    text: str

    @property
    def name(self) -> str:
        return self.text.split()[0].removeprefix("CimCmdlets\\")


def _statements_below(node: tree_sitter.Node, function: str) -> Iterator[Statement]:
    text = (node.text or b"").decode().strip()
    if node.type == "function_statement":
        function = text.split()[1]
    if node.type in ("command", "while_statement", "do_statement", "for_statement", "function_statement"):
        yield Statement(function, node.type, text)
    for child in node.children:
        yield from _statements_below(child, function)


@cache
def statements_of(script: str) -> list[Statement]:
    root = tree_sitter.Parser(tree_sitter.Language(tree_sitter_powershell.language())).parse(script.encode()).root_node
    assert not root.has_error
    return list(_statements_below(root, ""))


def commands_of(script: str) -> list[Statement]:
    return [statement for statement in statements_of(script) if statement.kind == "command"]


def open_loops(script: str) -> Iterator[str]:
    """Yield the function and the condition of each loop that doesn't count up to a number."""
    for function, kind, text in statements_of(script):
        if kind in ("command", "function_statement") or _COUNTING.match(text):
            continue
        head = re.search(r"while \((.*)\) \{$", text.splitlines()[0])
        yield f"{function}: {head[1] if head else text}"


def is_bounded(command: Statement) -> bool:
    first_line = command.text.splitlines()[0]
    if _OUTLIVES_OR_SEARCHES.search(first_line):
        return False
    if command.name == command.function:
        return command.function in RECURSIVE
    if command.name == "Get-WinEvent":
        return command.function == "Read-Events"
    limits = {
        "Read-Events": r" -(MaxEvents|ListLog) ",
        "Invoke-Command": r" -SessionOption \((New|Get)-ShellOption\) ",
        "Get-CimInstance": r" -OperationTimeoutSec ",
    }
    return re.search(limits.get(command.name, ""), first_line) is not None


def asking_without_a_task(script: str) -> set[str]:
    """Return the functions through which the collector's own session asks a node. Tasks only name theirs as a text."""
    commands = commands_of(script)
    asking = {command.function for command in commands if _ASKS_A_NODE.match(command.text)}
    while more := {command.function for command in commands if command.name in asking} - asking:
        asking |= more
    outermost = [command for command in commands if not command.function]
    return {command.name for command in outermost if command.name in asking or _ASKS_A_NODE.match(command.text)}


def unbounded_in(script: str) -> list[str]:
    loops = [loop for loop in open_loops(script) if loop not in LOOPS]
    return loops + [command.text[:80] for command in commands_of(script) if not is_bounded(command)]


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(SCRIPTS))
def test_every_loop_and_remote_call_has_a_bound(name: str) -> None:
    assert unbounded_in(SCRIPTS[name]) == []


@pytest.mark.slow
def test_every_listed_loop_exists() -> None:
    assert {loop for script in SCRIPTS.values() for loop in open_loops(script)} == set(LOOPS)


@pytest.mark.slow
def test_collector_asks_nodes_in_tasks() -> None:
    assert asking_without_a_task(SCRIPTS[COLLECTOR.stem]) == set(WITHOUT_A_TASK)


@pytest.mark.slow
def test_every_copy_of_read_events_is_the_same() -> None:
    """What runs on a node must bring its own."""
    functions = (statement for script in SCRIPTS.values() for statement in statements_of(script))
    copies = [text for function, kind, text in functions if (function, kind) == ("Read-Events", "function_statement")]
    assert len(copies) > 1
    assert len({textwrap.dedent(copy.partition("\n")[2]) for copy in copies}) == 1


def test_node_closes_the_shells_of_a_script_that_was_ended() -> None:
    assert "$option.IdleTimeout = [timespan]::FromMinutes(4)" in SCRIPTS[COLLECTOR.stem]
    assert re.search(r"New-PSSessionOption .* -IdleTimeout 240000\n", SCRIPTS["Watch-HvguiCluster"])


@pytest.mark.parametrize(
    "code",
    [
        "while ($true) {\n Get-Date\n}",
        "do { $done = Test-Path a } until ($done)",
        "for ($try = 0; -not $done; $try++) { Get-Date }",
        "Get-WinEvent -LogName System -MaxEvents 1",
        "Read-Events -LogName System",
        "Invoke-Command -ComputerName a -ScriptBlock { 1 }",
        "CimCmdlets\\Get-CimInstance -Query $text",
        "Get-ChildItem -Path C:\\ -Recurse",
        "Hyper-V\\Get-VHD -Path a -AsJob",
        "Get-Instances $Node 'Win32_NTLogEvent'",
        "function Get-More { Get-More }",
    ],
)
def test_search_finds_what_has_no_bound(code: str) -> None:
    assert unbounded_in(f"{code}\n$null\n")


def test_search_finds_a_query_outside_of_a_task() -> None:
    functions = "function Get-A { Get-WmiObject -Class a }\nfunction Get-B { Get-A }\n"
    assert asking_without_a_task(f"{functions}New-Task $node 'Get-B'\n") == set()
    assert asking_without_a_task(f"{functions}Get-B\nHyper-V\\Get-VM\n") == {"Get-B", "Hyper-V\\Get-VM"}
