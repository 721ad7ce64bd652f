"""The comment at the top of a copied block, which lists the few commands that change something.

A command counts as a change unless it's known to only read, so a new one is listed without being entered here.
"""

import re
from collections.abc import Iterator, Sequence

from hvgui.exchange.runbook.core.library import for_host
from hvgui.exchange.runbook.core.plan import RunbookStep, code_of
from hvgui.requests.core.console import typable_comment, with_typable_literals

_MAX_LINES = 40
"""Further commands are only counted and named, because a block may be about thousands of VMs."""

_CMDLET = re.compile(r"(?<![\w$.:-])[A-Z][A-Za-z]+-[A-Z][A-Za-z]+")
_READING_VERBS = frozenset(
    {
        *("Get", "Test", "Assert", "Confirm", "Wait", "Read", "Write", "Out"),
        *("Where", "Select", "Sort", "ForEach", "Measure", "Join", "Split"),
    }
)
_HARMLESS = frozenset({"Start-Sleep", "New-Object", "Save-Home", "Save-Value", "Save-Setting"})
"""These only change the script's own variables."""
_PASS_ON = frozenset({"Invoke-Command", "Invoke-OnHost", "Invoke-OnDiskFile"})
"""These run a script block, whose own commands decide."""
_SETS_PROPERTY = re.compile(r"\.\w+ \+?= ")
_CALLS_METHOD = re.compile(r"\.(?!(?:Add|AddHours|AddMinutes|StartsWith|TrimEnd)\()\w+\(")
"""On 2008 R2, VMs are changed through the methods of WMI."""


def changing_cmdlets(line: str) -> list[str]:
    """Return the cmdlets and functions in a line that change something. Its strings and comments don't count."""
    return [name for name in _CMDLET.findall(code_of(line)) if not _only_reads(name)]


def _only_reads(name: str) -> bool:
    return name.partition("-")[0] in _READING_VERBS or name in _HARMLESS or name in _PASS_ON


def is_change(line: str) -> bool:
    """Return whether a line changes something, with a cmdlet, a property or a method."""
    code = code_of(line)
    return bool(changing_cmdlets(line) or _SETS_PROPERTY.search(code) or _CALLS_METHOD.search(code))


def change_summary(planned: Sequence[RunbookStep], *, is_standalone: bool = False) -> list[str]:
    """Return the lines of the comment: the title of each step, and below it the commands that change something."""
    lines = ["What this block changes, once its checks have passed. Some of these commands only run if needed."]
    unlisted: list[str] = []
    for step in planned:
        changes = [line.strip() for line in step.run if is_change(line)]
        if is_standalone:
            changes = [for_host(line) for line in changes]
        if len(lines) >= _MAX_LINES:
            unlisted += changes
        else:
            lines += _lines_of_step(step, changes)
    if unlisted:
        lines.append(f"  {_describe_unlisted(unlisted)}")
    return [typable_comment(line) for line in lines]


def _lines_of_step(step: RunbookStep, changes: Sequence[str]) -> Iterator[str]:
    yield f"  {step.title}"
    for line in changes:
        yield f"    {with_typable_literals(line)}"
    if step.instructions:
        yield "    It asks you for work by hand."
    elif not changes:
        yield "    Nothing changes."


def _describe_unlisted(changes: Sequence[str]) -> str:
    kinds = (kind for line in changes for kind in changing_cmdlets(line) or ["properties or methods"])
    return f"Later steps have {len(changes):,} more, with {', '.join(dict.fromkeys(kinds))}."
