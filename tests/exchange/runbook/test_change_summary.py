"""A copied block begins with a comment that lists the commands which change something."""

import re
from itertools import takewhile

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.change_summary import change_summary, changing_cmdlets, is_change
from hvgui.exchange.runbook.core.plan import RunbookStep, code_of
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.console import is_block
from hvgui.requests.core.powershell import quoted
from hvgui.requests.storage.disks import AddDisks
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.runbooks.copied_cases import copies_of_all_cases
from tests.harness.runbooks.pasted_text import copied, step_lines
from tests.harness.runbooks.runbook_labs import RUNS, record_of

_CHANGES_WINDOWS = re.compile(r"\w\\(?!Get-|Test-|Measure-)(\w+-\w+)")
"""A cmdlet with its module that doesn't read. Unlike the product, this doesn't know any of hvgui's functions."""


def _comment(text: str) -> list[str]:
    return list(takewhile(lambda line: line.startswith("#"), text.splitlines()))


def test_comment_of_a_new_disk_has_its_three_commands() -> None:
    text = copied(Cluster(record_of()), AddDisks(RUNS, (NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1),)))
    _, title, create, attach, undo = _comment(text)
    assert title.startswith("#   Add ")
    assert create.startswith("#     New-VHD -Path ")
    assert "more.vhdx" in create
    assert attach.startswith("#     $vm | Add-VMHardDiskDrive ")
    assert undo == "#     catch { Undo-NewDisk $vm $created; throw }"
    assert is_block(text)
    assert any("Assert-FreeSlot" in line for line in step_lines(text))


@pytest.mark.parametrize(
    ("line", "changes"),
    [
        ("(Get-Cluster).SameSubnetDelay = 500", True),
        ("(Get-WmiObject -Class 'a').RequestStateChange(2)", True),
        ("Invoke-Command -ScriptBlock { Remove-Item $args[0] }", True),
        ("Frobnicate-VM", True),
        ("Invoke-Command -ScriptBlock { Test-Path $args[0] }", False),
        ("$end = (Get-Date).AddHours(12)", False),
        ("$vm = Get-VM -Name 'Remove-VM' | Confirm-One  # before Stop-VM", False),
    ],
)
def test_line_is_a_change_unless_it_only_reads(line: str, changes: bool) -> None:
    assert is_change(line) is changes


@pytest.mark.slow
@given(st.text())
@example("a\nRemove-VM *")
@example("a\r#> Stop-Computer \u2028 \x85 \t \x1b `")
def test_text_of_users_stays_inside_the_comment(name: str) -> None:
    lines = change_summary([RunbookStep(f"Rename {name}", (f"Rename-VM -NewName {quoted(name)}",))])
    assert len(lines) == 3
    assert all(line.startswith("# ") and line.isprintable() for line in lines)


def test_thousands_of_steps_are_counted_and_their_cmdlets_named() -> None:
    starts = [RunbookStep("Start", ("Start-VM",))] * 1000
    lines = change_summary([*starts, RunbookStep("Delete", ("Remove-VM",))])
    # Twenty steps are listed.
    assert (len(lines), lines[-1]) == (42, "#   Later steps have 981 more, with Start-VM, Remove-VM.")


@pytest.mark.slow
def test_comment_names_every_change_in_the_steps_of_its_block() -> None:
    for text in filter(is_block, copies_of_all_cases()):
        comment = "\n".join(_comment(text))
        assert comment
        for line in map(code_of, step_lines(text)):
            assert all(cmdlet in comment for cmdlet in _CHANGES_WINDOWS.findall(line)), line


@pytest.mark.slow
def test_function_that_changes_something_is_not_named_like_one_that_reads() -> None:
    function = re.compile(r"^    function ([\w-]+)([^\n]*\}$|.*?^    \}$)", re.MULTILINE | re.DOTALL)
    bodies = {pair for text in copies_of_all_cases() for pair in function.findall(text)}
    changing = {name for name, body in bodies if any(map(_CHANGES_WINDOWS.search, map(code_of, body.splitlines())))}
    assert "Start-StorageMaintenance" in changing
    callers = {name for name, body in bodies if any(callee in body for callee in changing)}
    assert [name for name in changing | callers if not changing_cmdlets(name)] == []
