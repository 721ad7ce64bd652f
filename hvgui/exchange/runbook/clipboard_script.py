"""The one way in which the PowerShell of requests is copied: as a block with their guards, which stops at the first.

The block has the functions that its guards need, and its variables and functions end with it. A comment above
it lists the commands that change something.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.exchange.runbook.change_summary import change_summary
from hvgui.exchange.runbook.core.library import definitions_for, for_host
from hvgui.exchange.runbook.core.plan import BY_HAND, RunbookStep, code_of, constant_assignments, with_unique_parameters
from hvgui.exchange.runbook.script import IS_CONSTRAINED, IS_POWERSHELL_7
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.console import as_block, for_console, statement_count, with_typable_literals
from hvgui.requests.core.powershell import (
    address_of,
    commands_of,
    comment,
    is_2012,
    quoted,
    quoted_list,
    steps,
    stop_if,
)
from hvgui.requests.core.request_in_lab import RequestInLab

_PREVIEWED_REQUESTS = 3
_PREVIEWED_LINES = 12


def copied_requests(requests: Sequence[RequestInLab]) -> str:
    """Return the text to copy for requests. Only a single command of a made-up lab goes without guards."""
    if not requests:
        return ""
    if plain := _plain_text(requests):
        return plain
    cluster = requests[0].cluster
    return copied_steps(list(StandaloneSteps(cluster).of(requests)), cluster)


def copied_steps(planned: Sequence[RunbookStep], cluster: Cluster, values: Mapping[str, str] | None = None) -> str:
    """Return the text to copy for steps. It asks for the parameters that have no `values`."""
    planned = list(with_unique_parameters(planned))
    if all(step.is_by_hand and not step.before for step in planned):
        return steps(*(line for step in planned for line in step.run if line.startswith("#")))
    lines = list(_questions(planned, values or {}))
    if cluster.is_standalone and not any(step.hosts for step in planned):  # Assert-Hosts includes it.
        lines.append("Assert-Host")
    if any(step.takes_node_out or step.nodes for step in planned) and not cluster.is_standalone:
        lines.append("Add-OnlineRoles 'Online'")
    for step in planned:
        lines += _step_lines(step, is_last=step is planned[-1])
    if cluster.is_standalone:
        lines = [for_host(line) for line in lines]
    code = "\n".join(map(code_of, lines))
    definitions = definitions_for(
        code, has_modules=is_2012(cluster), is_standalone=cluster.is_standalone, is_desktop=cluster.profile.is_desktop
    )
    typable = (with_typable_literals(line) for line in lines)
    block = qualified(as_block((*map(with_typable_literals, _settings(cluster)), *definitions, *typable)))
    return steps(*change_summary(planned, is_standalone=cluster.is_standalone), block)


def preview_of(requests: Sequence[RequestInLab]) -> tuple[str, bool]:
    """Return the first commands of a copy, and whether the copy has more than these."""
    if plain := _plain_text(requests):
        return plain, False
    first_steps = StandaloneSteps(requests[0].cluster).of(requests[:_PREVIEWED_REQUESTS])
    commands = (line for step in first_steps for line in step.run if line != BY_HAND)
    return qualified(steps(*islice(commands, _PREVIEWED_LINES))), True


def _plain_text(requests: Sequence[RequestInLab]) -> str:
    """Return the text of a made-up lab that has at most one command. Otherwise, return nothing."""
    if is_imported(requests[0].cluster):
        return ""
    texts = []
    count = 0
    for made in requests:
        texts.append(made.statements())
        count += statement_count(texts[-1])
        # Setting a property can fail without an error, so it needs its guards.
        if count > 1 or any(constant_assignments(commands_of(texts[-1]))):
            return ""
    return for_console(steps(*texts))


def _settings(cluster: Cluster) -> Iterator[str]:
    """Yield the lines that refuse an unfit session, and make every command go to the right cluster."""
    yield "Set-StrictMode -Off"
    yield stop_if(IS_CONSTRAINED, "Nothing was run: application control restricts PowerShell on this computer.")
    yield stop_if(IS_POWERSHELL_7, "Nothing was run: paste this into Windows PowerShell (powershell.exe).")
    if cluster.is_standalone:
        yield f"$Cluster = {quoted(address_of(cluster))}"
        yield "$PSDefaultParameterValues = @{ '*:ErrorAction' = 'Stop' }"
        return
    if not is_2012(cluster):
        yield f"$Cluster = {quoted(cluster.name)}"
        yield "Import-Module -Name 'FailoverClusters'"
        yield 'if ((Get-Cluster).Name -ne $Cluster) { throw "Run this on a node of $Cluster." }'
        return
    yield f"$Cluster = {quoted(address_of(cluster))}"
    # The functions of modules such as Storage don't see the block's $ErrorActionPreference.
    yield "$PSDefaultParameterValues = @{"
    yield "    '*:ErrorAction' = 'Stop'; 'Get-Cluster:Name' = $Cluster"
    yield "    '*-Cluster*:Cluster' = $Cluster; '*-Cluster*:CimSession' = $Cluster"
    yield "}"


def _questions(planned: Sequence[RunbookStep], values: Mapping[str, str]) -> Iterator[str]:
    for parameter in dict.fromkeys(parameter for step in planned for parameter in step.parameters):
        variable = f"${parameter.name}"
        if parameter.name in values:
            yield f"{variable} = {quoted(values[parameter.name])}"
        else:
            yield f"{variable} = Read-Host -Prompt {parameter.prompt}"
            yield stop_if(f"-not {variable}", "Nothing was run, because the question wasn't answered.")


def _step_lines(step: RunbookStep, *, is_last: bool) -> Iterator[str]:
    yield comment(f"----- {step.title}")
    yield from (guard for guard in _guards_of_preflight(step) if guard not in step.before)
    yield from step.before
    # A block doesn't wait for a person if nothing but that person's work is left to check.
    ends_block = is_last and (step.is_by_hand or not step.after)
    yield from _commands(step, is_last=ends_block)
    if step.after and not ends_block:
        yield f"Wait-For -Minutes {step.patience_minutes} -Check {{"
        yield from (f"    {line}" for line in step.after)
        yield "}"


def _guards_of_preflight(step: RunbookStep) -> Iterator[str]:
    """Yield the guards that `Invoke-Step` makes of a step's lists of nodes."""
    if step.outside:
        yield f"Assert-Hosts @({quoted_list(step.hosts)}) -Outside {quoted_list(step.outside)}"
    elif step.hosts:
        yield f"Assert-Hosts {quoted_list(step.hosts)}"
    yield from (f"Assert-Elsewhere {quoted(name)}" for name in step.takes_down)


def _commands(step: RunbookStep, *, is_last: bool) -> Iterator[str]:
    """Yield the commands of a step. What a person has to do is shown when its turn has come."""
    comments: list[str] = []
    for position, line in enumerate(step.run, start=1):
        if line.startswith("#"):
            comments.append(line)
            continue
        if line == BY_HAND:
            ends_block = is_last and position == len(step.run)
            instructions = [quoted(text.lstrip("# ")) for text in comments] or [quoted(step.title)]
            yield from (f"Write-Host {instruction}" for instruction in instructions[:-1])
            yield f"{'Write-Host' if ends_block else BY_HAND} {instructions[-1]}"
        else:
            yield from (*comments, line)
        comments = []
    yield from comments
