"""The HTML report of a runbook: its plan, duration, effect on clients, risks and final state."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from hvgui.cluster.values.names import list_names
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.reports.rendering import render
from hvgui.exchange.runbook.plan import FinalNode, Runbook, RunbookStep, StepForecast
from hvgui.exchange.runbook.script import MARK, runbook_script

_MAX_VMS = 12
"""VMs named in one cell; the others are counted."""


def runbook_files(runbook: Runbook, script: Path) -> dict[Path, bytes]:
    """Return the contents of the script and of its report, which has the same name with `.html`."""
    texts = (MARK + runbook_script(runbook, script.name), "".join(runbook_html(runbook)))
    return {script: texts[0].encode(), script.with_suffix(".html"): texts[1].encode()}


def save_runbook(runbook: Runbook, path: Path) -> tuple[Path, Path]:
    """Write the script (`.ps1`) and its report (`.html`), both or neither, and return their paths. Raises OSError."""
    script, report = files = runbook_files(runbook, path.with_suffix(".ps1"))
    write_files_atomically(files)
    return script, report


def is_another_page(path: Path) -> bool:
    """Return whether there is a file that isn't known to be the list of a runbook's steps, such as a plan's report."""
    try:
        if not path_exists(path) or not path.is_file():
            return False
        with path.open("rb") as file:
            return b"<title>Runbook: " not in file.read(1024)
    except OSError:
        return True


def runbook_html(runbook: Runbook) -> Iterator[str]:
    """Generate the HTML file in chunks."""
    return render(
        "runbook.html",
        runbook=runbook,
        facts=_facts(runbook),
        plan=[_plan_row(step) for step in runbook.steps],
        risks=_risks(runbook),
        final_nodes=[(node.name, _state(node), len(node.vms), _names(node.vms)) for node in runbook.final_nodes],
    )


def _state(node: FinalNode) -> str:
    return f"{node.real_state} ({node.state} in the lab, after a simulated failure)" if node.real_state else node.state


def _facts(runbook: Runbook) -> Sequence[tuple[str, str]]:
    lost = sum(step.forecast.connections_lost for step in runbook.steps)
    clients = sum(step.forecast.clients for step in runbook.steps)
    forecasts = [step.forecast for step in runbook.steps]
    longest = max(forecasts, key=lambda forecast: forecast.interruption_seconds, default=StepForecast())
    wait = longest.interruption or "0 s"
    by_hand = sum(step.is_by_hand for step in runbook.steps)
    steps = f"{runbook.length}" + (f", {by_hand} of them manual" if by_hand else "")
    affected = f"Blackouts make {clients:,} connections wait, for up to {wait}; {lost:,} of them are lost"
    return (
        ("Cluster", f"{runbook.cluster}, Windows Server {runbook.platform}"),
        (runbook.origin, f"{runbook.rehearsed}, {runbook.lab}"),
        ("Inventory", runbook.inventory or "None (the lab didn't start from an inventory)"),
        ("Duration", f"{runbook.duration}, {steps}, and a final check"),
        ("Clients", affected if clients or lost else "Clients aren't interrupted"),
    )


def _risks(runbook: Runbook) -> list[str]:
    """Warnings of the rehearsal, steps at which clients lose connections, and nodes that are left without VMs."""
    found = dict.fromkeys(remark for step in runbook.steps for remark in step.remarks)
    for step in runbook.steps:
        if step.forecast.connections_lost:
            found[f"{step.title}: clients lose {step.forecast.connections_lost:,} connections."] = None
    busy = [len(node.vms) for node in runbook.final_nodes if node.vms]
    for node in runbook.final_nodes:
        if busy and not node.vms and node.state == "up":
            found[f"{node.name} has no running VMs at the end. Balance the cluster afterwards."] = None
    return list(found)


def _plan_row(step: RunbookStep) -> tuple[str, ...]:
    forecast = step.forecast
    return (
        str(step.number),
        f"{step.title} (begin by {step.begin_by})" if step.begin_by else step.title,
        step.duration,
        _names(forecast.moves),
        forecast.interruption,
        f"{forecast.connections_lost:,}" if forecast.connections_lost else "",
    )


def _names(names: Sequence[str]) -> str:
    return list_names(names, _MAX_VMS, commas_only=True)
