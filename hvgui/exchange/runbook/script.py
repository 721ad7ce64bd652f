"""Writes a runbook as a PowerShell script."""

import functools
import math
import re
from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.values.units import one_line
from hvgui.exchange.runbook.core.library import for_host, library_text, library_texts
from hvgui.exchange.runbook.core.plan import FINAL_TITLE, WORK, Parameter, Runbook, RunbookStep, StepCode, StepForecast
from hvgui.exchange.runbook.plan_text import by_hand_sentences, dependency_sentences, interruption_sentences
from hvgui.exchange.runbook.timed_commands import timed_run
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.powershell import quoted, quoted_list

IS_CONSTRAINED = "[string] $ExecutionContext.SessionState.LanguageMode -match 'Constrained|Restricted'"
IS_POWERSHELL_7 = "$PSVersionTable.PSVersion.Major -ge 6"

_REFUSAL = f"""\
$ErrorActionPreference = 'Stop'
if ({IS_CONSTRAINED}) {{
    Write-Host 'Nothing was run: application control restricts PowerShell on this computer to constrained language.'
    Write-Host 'Azure Local does that by default. Run the script on a management computer, or have the policy allow it.'
    exit 1
}}
if ({IS_POWERSHELL_7}) {{
    # PowerShell 6 and later get deserialized copies of cluster objects, so setting their properties has no effect.
    Write-Host 'Nothing was run: this script needs Windows PowerShell. Start it with this command and your parameters:'
    Write-Host ('powershell.exe -ExecutionPolicy Bypass -File "{{0}}"' -f $MyInvocation.MyCommand.Path)
    exit 1
}}"""

_HOW_TO_RUN = """\
Before the first step, a preflight compares the cluster with the lab and lists every problem.
Each step checks its prerequisites and verifies its result. The script stops if a check fails.
Run it in Windows PowerShell as a cluster administrator, on a computer with the cluster management tools.
On a node, use Run as administrator. Under application control, start it by its path instead of with -File."""

_HOW_TO_RUN_ON_HOST = """\
Before the first step, a preflight checks that this is the right host, and that it still has no cluster.
Each step checks its prerequisites and verifies its result. The script stops if a check fails.
Run it in Windows PowerShell on the host, as a member of Hyper-V Administrators or with Run as administrator.
On another computer, it needs Hyper-V's management tools and Windows Remote Management."""

_WORK_HELP = """\
.PARAMETER Work
Your script that installs the updates. It runs on this computer, not on the node, and gets the node's name as its
argument. The exit codes 0 and 3010 (restart needed) are a success. For example:
    param($Node)
    exit (Invoke-Command -ComputerName $Node -ScriptBlock {
        dism.exe /Online /Add-Package /PackagePath:C:\\Updates\\update.cab /Quiet /NoRestart | Out-Host
        $LASTEXITCODE
    })"""

_IGNORE_HELP = """\
.PARAMETER Ignore
What you accept as it is: roles, VMs, nodes, volumes, switches, the serial numbers of drives with a warning, or a
subject of the preflight, such as Settings. The steps still make their own checks."""

SEND_WITHIN_MS = 120_000
"""A real step sends nothing if its checks take this long without an answer."""
MARK = "\ufeff"
"""The byte order mark. Without it, Windows PowerShell reads a script in the legacy code page."""


def runbook_script(runbook: Runbook, name: str = "runbook.ps1") -> str:
    """Return the whole script. `name` is its file name."""
    steps = "\n".join(_steps(runbook))
    if runbook.is_standalone:
        steps = for_host(steps)
    parts = [
        "\n".join(_header(runbook, name)),
        "\n".join(_parameters(runbook)),
        steps,
        "\n".join(("function Invoke-Preflight {", *(f"    {line}" for line in runbook.preflight), "}")),
    ]
    library = _qualified_library(
        has_modules=runbook.has_modules, is_standalone=runbook.is_standalone, is_desktop=runbook.is_desktop
    )
    return "\n\n".join((qualified("\n\n".join(parts)), *library, "Start-Runbook")) + "\n"


def single_step_script(
    cluster: str,
    step: RunbookStep,
    values: Mapping[str, str],
    *,
    needs_old_module: bool,
    is_standalone: bool = False,
    is_desktop: bool = False,
) -> str:
    """Return the script with which hvgui itself runs one step of a runbook. `values` are those of its parameters."""
    head = (
        "param([long] $SendBy = 0)",
        f"$Cluster = $rehearsedOn = {quoted(cluster)}",
        f"$SendWithin = {SEND_WITHIN_MS}",
        "$Ignore, $RepairMinutes, $WindowMinutes, $Transcript = @(), 720, 0, 'none'",
        *assignments(step, values),
        _REFUSAL,
        "$ConfirmPreference, $global:ErrorActionPreference = 'None', 'Stop'",
        *_imports(needs_old_module=needs_old_module, is_standalone=is_standalone),
    )
    library = _qualified_library("single.ps1", has_modules=True, is_standalone=is_standalone, is_desktop=is_desktop)
    call = "\n".join(_step(replace(step, undo_attempt=()), 0.0))
    if is_standalone:
        call = for_host(call)
    return "\n".join((qualified("\n".join(head)), *library, qualified(call))) + "\n"


@functools.cache
def _qualified_library(*more_files: str, has_modules: bool, is_standalone: bool, is_desktop: bool) -> tuple[str, ...]:
    """Return `library_texts` with each cmdlet's module. They are most of a script, and the same in many."""
    texts = library_texts(*more_files, has_modules=has_modules, is_standalone=is_standalone, is_desktop=is_desktop)
    return tuple(map(qualified, texts))


def assignments(step: RunbookStep, values: Mapping[str, str]) -> tuple[str, ...]:
    """Return the lines that set the parameters of a step."""
    return tuple(f"${parameter.name} = {quoted(values[parameter.name])}" for parameter in step.parameters)


def step_forecast_text(forecast: StepForecast) -> str:
    """Return a forecast in words: `2 min 5 s, blackouts of up to 0.3 s, 4 connections lost`."""
    parts = [forecast.duration]
    if len(forecast.moves) > 1:
        parts.append(f"{len(forecast.moves)} VMs move")
    if forecast.interruption_seconds:
        parts.append(f"blackouts of up to {forecast.interruption}")
    if forecast.connections_lost:
        parts.append(f"{forecast.lost_connections} lost")
    return ", ".join(parts)


def _forecast_text(step: RunbookStep) -> str:
    if not step.has_forecast:
        return step.duration
    text = step_forecast_text(step.forecast)
    if step.has_untimed_work:
        text += ", and work by hand"
    return text


def _header(runbook: Runbook, name: str) -> Iterator[str]:
    """Yield the comment for Get-Help. Names are untrusted, so none of them may end the comment."""
    yield "<#"
    yield ".SYNOPSIS"
    how = "planned" if runbook.window else "rehearsed"
    title = "" if runbook.title == runbook.cluster else f"{_help_text(runbook.title)}: "
    yield f"{title}{runbook.length} on {_help_text(runbook.cluster)}, as {how} in hvgui."
    yield ""
    yield ".DESCRIPTION"
    subject, description = runbook.target
    yield f"{subject:<11}{_help_text(description)}"
    when_and_where = ", ".join(_help_text(text) for text in (runbook.rehearsed, runbook.lab) if text)
    yield f"{runbook.origin:<11}{when_and_where}"
    yield f"Inventory  {_help_text(runbook.inventory) or 'none (the lab started without an inventory)'}"
    yield f"Forecast   {runbook.duration} in total"
    yield ""
    if runbook.notes:
        yield from map(_help_text, runbook.notes)
        yield ""
    width = max((len(step.title) for step in runbook.steps), default=0)
    for step in runbook.steps:
        yield f"{step.number:3}  {_help_text(step.title).ljust(min(width, 60))}  {step.duration}{_begin_by(step)}"
    yield f"{runbook.last_number:3}  {FINAL_TITLE}"
    for remark in dict.fromkeys(remark for step in runbook.steps for remark in step.remarks):
        yield f"Note: {_help_text(remark)}"
    for step in runbook.steps:
        for sentence in interruption_sentences(runbook, step):
            yield f"Interruption: {_help_text(sentence)}"
    for sentence in by_hand_sentences(runbook):
        yield f"By hand: {_help_text(sentence)}"
    for sentence in dependency_sentences(runbook):
        yield f"Order: {_help_text(sentence)}"
    for sentence in runbook.left_out:
        yield f"Left out: {_help_text(sentence)}"
    yield ""
    yield _HOW_TO_RUN_ON_HOST if runbook.is_standalone else _HOW_TO_RUN
    for parameter in _required_parameters(runbook):
        yield f"It requires -{parameter.name}: {_help_text(parameter.prompt)}"
    has_work = any(line.startswith(WORK) for step in runbook.steps for line in step.run)
    if has_work:
        yield ""
        yield _WORK_HELP
    yield ""
    yield _IGNORE_HELP
    yield from _examples(name, has_work=has_work)
    yield "#>"


def _examples(file_name: str, *, has_work: bool) -> Iterator[str]:
    effects = {
        "-WhatIf": "runs the preflight, shows the steps and changes nothing",
        "-Confirm": "asks before each step",
    }
    if has_work:
        effects["-Work update.ps1"] = "runs your script for each drained node of a maintenance, to install its updates"
    effects["-From 4"] = "starts at step 4"
    for option, effect in effects.items():
        yield ""
        yield ".EXAMPLE"
        yield f"powershell -ExecutionPolicy Bypass -File {_as_argument(file_name)} {option}"
        yield f"This {effect}."


def _as_argument(file_name: str) -> str:
    """Quote a file name if it needs that.

    Double quotes work both in PowerShell and at the command prompt, but only single ones keep a $ as text.
    """
    name = _help_text(file_name)
    if re.fullmatch(r"[\w.-]+", name):
        return name
    if re.fullmatch(r"[\w. ()-]+", name):
        return f'"{name}"'
    return quoted(name)


def _begin_by(step: RunbookStep) -> str:
    return f", begin by {step.begin_by}" if step.begin_by else ""


def _help_text(text: str) -> str:
    """Return a text that can't end the comment that it's in."""
    return one_line(text).replace("#>", "# >")


def _required_parameters(runbook: Runbook) -> Iterable[Parameter]:
    return dict.fromkeys(parameter for step in runbook.steps for parameter in step.parameters)


def _parameters(runbook: Runbook) -> Iterator[str]:
    yield "[CmdletBinding(SupportsShouldProcess = $true)]"
    yield "param("
    for parameter in _required_parameters(runbook):
        yield f"    [Parameter(Mandatory = $true, HelpMessage = {parameter.prompt})] [string] ${parameter.name},"
    yield "    [int] $From = 1,"
    yield "    $Work,"
    yield "    [string[]] $Ignore = @(),"
    yield "    [int] $RepairMinutes = 720,"
    if runbook.window:
        yield f"    [int] $WindowMinutes = {runbook.window_minutes},"
    yield f"    [string] $Cluster = {quoted(runbook.cluster)},"
    yield "    [string] $Transcript = (Join-Path $PWD.ProviderPath ('runbook-{0:yyyy-MM-dd-HHmm}.txt' -f (Get-Date)))"
    yield ")"
    yield ""
    yield _REFUSAL
    if not runbook.window:
        yield "$WindowMinutes = 0"
    yield f"$rehearsedOn = {quoted(runbook.cluster)}"
    if runbook.has_modules:
        yield ""
        yield from _imports(needs_old_module=runbook.needs_old_module, is_standalone=runbook.is_standalone)
    else:
        yield ""
        yield "Import-Module -Name 'FailoverClusters'"
        yield library_text("session.ps1")
        yield 'if ((Get-Cluster).Name -ne $Cluster) { throw "Run this script on a node of $Cluster." }'


def _imports(*, needs_old_module: bool, is_standalone: bool) -> Iterator[str]:
    version = " -RequiredVersion 1.1" if needs_old_module else ""
    if is_standalone:
        yield f"Import-Module -Name 'Hyper-V'{version}"
        return
    yield "Import-Module -Name 'FailoverClusters'"
    yield f"Import-Module -Name 'Hyper-V'{version}"
    yield library_text("session.ps1")
    yield "# Cmdlets for sets, affinity rules and fault domains take the cluster as -CimSession."
    yield "$PSDefaultParameterValues = @{"
    yield "    'Get-Cluster:Name' = $Cluster; '*-Cluster*:Cluster' = $Cluster; '*-Cluster*:CimSession' = $Cluster"
    yield "}"


def _steps(runbook: Runbook) -> Iterator[str]:
    """Yield the steps inside a function, so that readers see them before the helpers that they use."""
    yield "function Invoke-Runbook {"
    for step in runbook.steps:
        yield from (f"    {line}" for line in _step(step, runbook.seconds_from(step.number)))
        yield ""
    forecast = quoted(f"same as at the end of the {runbook.origin.lower()}")
    last = f"Invoke-Step {runbook.last_number} {quoted(FINAL_TITLE)} -Forecast {forecast}"
    call = _call(last, [("After", runbook.final_checks)], f" -Code {quoted(StepCode.FINAL.value)}")
    yield from (f"    {line}" for line in call)
    yield "}"


def _step(step: RunbookStep, seconds_to_end: float) -> Iterator[str]:
    """Yield the `Invoke-Step` call of a step. `seconds_to_end` is the slow forecast for it and all later steps."""
    for remark in step.remarks:
        yield f"# {one_line(remark)}"
    forecast = quoted(_forecast_text(step) + _begin_by(step))
    head = f"Invoke-Step {step.number} {quoted(one_line(step.title))} -Forecast {forecast}"
    blocks = (
        ("Early", step.early),
        ("Before", step.before),
        ("Run", (*step.undo_attempt, *timed_run(step))),
        ("After", step.after),
        ("LeftBehind", step.left_behind),
    )
    end = f" -Minutes {step.patience_minutes} -Seconds '{step.forecast.seconds:.1f}'"
    if step.phase is not None:
        end += f" -Phase {quoted(step.phase.value)}"
    if step.code is not None:
        end += f" -Code {quoted(step.code.value)}"
    if step.begin_by:
        end += f" -MinutesToEnd {math.ceil(seconds_to_end / 60.0)}"
    if step.takes_node_out:
        end += " -TakesNodeOut"
    if step.depends_on:
        end += f" -DependsOn {', '.join(str(needed.number) for needed in step.depends_on)}"
    if step.stops_vms:
        end += " -StopsVMs"
    lists = {
        "Nodes": step.nodes,
        "Hosts": step.hosts,
        "Outside": step.outside,
        "TakesDown": step.takes_down,
        "Drains": step.drains,
        "Warnings": step.warnings,
    }
    for name, texts in lists.items():
        if texts:
            end += f" -{name} {quoted_list(texts)}"
    if step.forecast.is_assumed:
        end += "  # The times are assumed."
    yield from _call(head, blocks, end)


def _call(head: str, blocks: Iterable[tuple[str, tuple[str, ...]]], end: str = "") -> Iterator[str]:
    """Yield the call of a step with its non-empty blocks."""
    for name, lines in blocks:
        if lines:
            yield f"{head} -{name} {{"
            yield from (f"    {line}" for line in lines)
            head = "}"
    yield f"{head}{end}"
