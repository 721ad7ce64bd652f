"""The HTML report of a runbook: its plan, duration, effect on clients, risks and final state."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.values.names import list_names
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.files.replacing import Replaceable
from hvgui.exchange.reports.rendering import render
from hvgui.exchange.runbook.core.plan import FinalNode, Runbook, RunbookStep
from hvgui.exchange.runbook.plan_text import (
    by_hand_sentences,
    dependency_sentences,
    interruption_cell,
    interruption_sentences,
)
from hvgui.exchange.runbook.script import MARK, runbook_script

_MAX_VMS = 12
"""VMs named in one cell; the others are counted."""


def runbook_files(runbook: Runbook, script: Path) -> dict[Path, bytes]:
    """Return the contents of the script and of its report, which has the same name with `.html`."""
    script_text = MARK + runbook_script(runbook, script.name)
    report_text = "".join(runbook_html(runbook))
    return {script: script_text.encode(), script.with_suffix(".html"): report_text.encode()}


def save_runbook(runbook: Runbook, path: Path, replaceable: Replaceable) -> tuple[Path, Path]:
    """Write the script (`.ps1`) and its report (`.html`), both or neither, and return their paths. Raises OSError."""
    files = runbook_files(runbook, path.with_suffix(".ps1"))
    script, report = files
    write_files_atomically(files, runbook.privacy, replaceable)
    return script, report


def is_another_page(path: Path) -> bool:
    """Return whether a path has a file other than a runbook's report, which saving a runbook would overwrite."""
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
        plan=[_plan_row(runbook, step) for step in runbook.steps],
        by_hand=by_hand_sentences(runbook),
        dependencies=dependency_sentences(runbook),
        risks=_risks(runbook),
        final_nodes=[(node.name, _state(node), len(node.vms), _names(node.vms)) for node in runbook.final_nodes],
    )


def _state(node: FinalNode) -> str:
    if node.real_state:
        return f"{node.real_state} ({node.state} in the lab, after a simulated failure)"
    return node.state


def _facts(runbook: Runbook) -> Sequence[tuple[str, str]]:
    steps = runbook.length
    if by_hand := sum(step.is_by_hand for step in runbook.steps):
        steps += f", {by_hand} of them manual"
    if partly := sum(bool(step.instructions) and not step.is_by_hand for step in runbook.steps):
        steps += f", {partly} partly manual"
    return (
        runbook.target,
        (runbook.origin, f"{runbook.rehearsed}, {runbook.lab}"),
        ("Inventory", runbook.inventory or "None (the lab didn't start from an inventory)"),
        ("Duration", f"{runbook.duration}, {steps}, and a final check"),
        ("Clients", _effect_on_clients(runbook)),
    )


def _effect_on_clients(runbook: Runbook) -> str:
    lost = sum(step.forecast.connections_lost for step in runbook.steps)
    clients = sum(step.forecast.clients for step in runbook.steps)
    is_counted = not any(step.forecast.has_made_up_clients for step in runbook.steps)
    interrupted = dict.fromkeys(interruption.name for step in runbook.steps for interruption in step.interruptions)
    if interrupted:
        text = f"The steps stop, restart or disconnect {list_names(list(interrupted), _MAX_VMS)}"
        if clients and is_counted:
            text += f". Of {clients:,} interrupted connections, {lost:,} are lost"
        return text
    if not clients and not lost:
        return "Clients aren't interrupted"
    forecasts = [step.forecast for step in runbook.steps]
    worst = max(forecasts, key=lambda forecast: forecast.max_interruption_seconds)
    # A step that rests on a stand-in may really be the worst.
    is_assumed = any(forecast.is_assumed and forecast.interruption_seconds for forecast in forecasts)
    longest = replace(worst, is_assumed=is_assumed).interruption or "0 s"
    if not is_counted:
        return f"Blackouts make clients wait, for up to {longest}; {'some' if lost else 'no'} connections are lost"
    return f"Blackouts make {clients:,} connections wait, for up to {longest}; {lost:,} of them are lost"


def _risks(runbook: Runbook) -> list[str]:
    """Return the rehearsal's warnings, the steps at which clients lose connections, and nodes left without VMs."""
    risks = dict.fromkeys(remark for step in runbook.steps for remark in step.remarks)
    for step in runbook.steps:
        risks |= dict.fromkeys(interruption_sentences(runbook, step))
        if step.forecast.connections_lost:
            risks[f"{step.title}: clients lose {step.forecast.lost_connections}."] = None
    busy = [len(node.vms) for node in runbook.final_nodes if node.vms]
    for node in runbook.final_nodes:
        if busy and not node.vms and node.state == "up":
            risks[f"{node.name} has no running VMs at the end. Balance the cluster afterwards."] = None
    return list(risks)


def _plan_row(runbook: Runbook, step: RunbookStep) -> tuple[str, ...]:
    forecast = step.forecast
    action = step.title
    if step.begin_by:
        action += f" (begin by {step.begin_by})"
    return (
        str(step.number),
        action,
        ", ".join(str(needed.number) for needed in step.depends_on),
        step.duration,
        _names(forecast.moves),
        interruption_cell(runbook, step),
        forecast.lost_cell,
    )


def _names(names: Sequence[str]) -> str:
    return list_names(names, _MAX_VMS, commas_only=True)
