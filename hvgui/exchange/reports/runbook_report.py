"""The HTML report of a runbook: its plan, duration, effect on clients, risks and final state."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from html import escape

from hvgui.cluster.values.units import format_seconds, one_line
from hvgui.exchange.reports.style import STYLE
from hvgui.exchange.runbook.plan import Runbook, RunbookStep

_MAX_VMS = 12
"""VMs named in one cell; the others are counted."""


def runbook_html(runbook: Runbook) -> Iterator[str]:
    """Generate the HTML file in chunks."""
    title = f"Runbook: {_text(runbook.title)}"
    yield (
        f'<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>{title}</title><style>{STYLE}</style>'
        f"</head><body>\n<h1>{title}</h1>\n"
    )
    yield from _facts(runbook)
    heads = ("Step", "What", "Duration", "VMs move", "Longest interruption", "Connections lost")
    yield from _table("Plan", heads, [_plan_row(step) for step in runbook.steps])
    yield from _list("Risks and VMs that can't be moved", _risks(runbook), "The rehearsal had no warnings.")
    if runbook.left_out:
        yield from _list("Not in the runbook", runbook.left_out, "")
    rows = [(node.name, node.state, str(len(node.vms)), _names(node.vms)) for node in runbook.final_nodes]
    yield from _table("Final state", ("Node", "State", "VMs", "Names"), rows)
    yield "</body></html>\n"


def _text(value: str) -> str:
    return escape(one_line(value))


def _facts(runbook: Runbook) -> Iterator[str]:
    lost = sum(step.forecast.connections_lost for step in runbook.steps)
    clients = sum(step.forecast.clients for step in runbook.steps)
    longest = max((step.forecast.interruption_seconds for step in runbook.steps), default=0.0)
    by_hand = sum(step.is_by_hand for step in runbook.steps)
    steps = f"{runbook.length}" + (f", {by_hand} of them manual" if by_hand else "")
    affected = (
        f"{clients:,} connections are interrupted, for up to {format_seconds(longest)}; {lost:,} of them are lost"
    )
    facts = (
        ("Cluster", f"{runbook.cluster}, Windows Server {runbook.platform}"),
        ("Rehearsal", f"{runbook.rehearsed}, {runbook.lab}"),
        ("Inventory", runbook.inventory or "None (the rehearsal didn't start from an inventory)"),
        ("Duration", f"{format_seconds(runbook.seconds)}, {steps}"),
        ("Clients", affected if clients or lost else "Clients aren't interrupted"),
    )
    yield "<dl>"
    for name, value in facts:
        yield f"<dt>{name}</dt><dd>{_text(value)}</dd>"
    yield "</dl>\n"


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
        step.title,
        step.duration,
        _names(forecast.moves),
        format_seconds(forecast.interruption_seconds) if forecast.interruption_seconds else "",
        f"{forecast.connections_lost:,}" if forecast.connections_lost else "",
    )


def _names(names: Sequence[str]) -> str:
    more = f" and {len(names) - _MAX_VMS} more" if len(names) > _MAX_VMS else ""
    return ", ".join(names[:_MAX_VMS]) + more


def _table(title: str, heads: Sequence[str], rows: Iterable[Sequence[str]]) -> Iterator[str]:
    yield f"<h2>{title}</h2>\n<table><thead><tr>{''.join(f'<th>{head}</th>' for head in heads)}</tr></thead><tbody>\n"
    for row in rows:
        yield f"<tr>{''.join(f'<td>{_text(cell)}</td>' for cell in row)}</tr>\n"
    yield "</tbody></table>\n"


def _list(title: str, sentences: Sequence[str], otherwise: str) -> Iterator[str]:
    yield f"<h2>{title}</h2>\n"
    if not sentences:
        yield f"<p>{otherwise}</p>\n"
        return
    yield f"<ul>{''.join(f'<li>{_text(sentence)}</li>' for sentence in sentences)}</ul>\n"
