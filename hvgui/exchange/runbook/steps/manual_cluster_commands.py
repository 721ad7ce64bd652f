"""The commands that stop or start the whole cluster, which a person runs in another window.

A script queries the cluster before and after every command, and a stopped cluster doesn't respond. The other window has
none of the script's settings, so it gets one block with its own.
"""

from msgspec.structs import replace

from hvgui.exchange.runbook.core.cmdlet_registry import WrittenLines
from hvgui.exchange.runbook.core.plan import BY_HAND, RunbookStep
from hvgui.requests.core.console import line_for_console
from hvgui.requests.core.powershell import commands_of, comment, stop_if

NEEDS_OTHER_WINDOW = ("Stop-Cluster", "Start-Cluster")


def in_other_window(step: RunbookStep, commands: WrittenLines) -> RunbookStep:
    """Return the step that shows its commands, and waits until a person has run them."""
    lines = [line.strip() for line in commands_of(commands.request.statements(commands.cluster))]
    notes = [line for line in lines if line.startswith("#")]
    code = [line for line in lines if not line.startswith("#")]
    if commands.has("Get-ClusterNode"):
        # The cluster's own name may not be online yet, so the node that was started is asked.
        node = commands.text_after("Start-Cluster -Name ")
        code.insert(0, f"$PSDefaultParameterValues = @{{ '*-ClusterNode:Cluster' = {node} }}")
    # In one line, it survives being copied from the printed list too.
    block = line_for_console(code)
    run = (*notes, comment("Run this in another window of Windows PowerShell:"), comment(block), BY_HAND)
    refusal = f"The commands of this step go to {commands.cluster.name}, whatever -Cluster says."
    return replace(step, run=run, before=(stop_if("$Cluster -ne $rehearsedOn", refusal), *step.before))
