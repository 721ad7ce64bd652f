"""The HTML report on a cluster: its state, problems, forecasts and tasks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from html import escape

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.events import Event, Level, help_for
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Assessment, Rating
from hvgui.cluster.results.what_if import WhatIfReport
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.units import format_bytes, format_clock, one_line
from hvgui.exchange.reports.style import STYLE
from hvgui.exchange.reports.what_if_report import trial_warnings, trials_table
from hvgui.requests.checks.assessment import CpuShares, assess
from hvgui.requests.core.problems import capitalized
from hvgui.requests.core.request import node_name

MAX_EVENTS, MAX_TASKS = 100, 50
Cells = Sequence[str]


def cluster_html(
    cluster: Cluster,
    time_ns: int,
    events: Iterable[Event] = (),
    tasks: Iterable[tuple[str, str, str]] = (),
    forecast: WhatIfReport | None = None,
    cpu_shares: CpuShares | None = None,
) -> Iterator[str]:
    """Generate the HTML file in chunks.

    `events` and `tasks` (name, task, status) are sorted newest first. `forecast` is the predicted result of node
    failures. `cpu_shares` is the current load, unless the forecast includes it.
    """
    title = f"{_text(cluster.name)} report"
    yield (
        f'<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>{title}</title><style>{STYLE}</style>'
        f"</head><body>\n<h1>{title}</h1>\n"
        f'<p class="muted">A lab in hvgui, at {format_clock(time_ns)} of its clock.</p>\n'
    )
    if forecast is None:
        yield from _attention(assess(cluster, cpu_shares), ())
    else:
        yield from _attention(forecast.assessment, tuple(trial_warnings(cluster, forecast.outcomes)))
    yield from _facts(cluster)
    if forecast is not None:
        yield f"<h2>Forecast</h2>\n<p>{_text(forecast.conclusion)}</p>\n"
        yield from trials_table(forecast, cluster)
    yield from _table("Nodes", ("Node", "State", "VMs", "Memory assigned", "Available memory"), _nodes(cluster))
    yield from _table("Cluster Shared Volumes", ("Volume", "Owner", "Free", "Size"), _volumes(cluster))
    yield from _table("Virtual machines", ("Name", "State", "Node", "Processors", "Memory", "Tags"), _vms(cluster))
    yield from _table("Tasks", ("Name", "Task", "Status"), list(tasks)[:MAX_TASKS])
    yield from _table("Warnings and errors", ("Time", "Event", "Remedy"), _events(events))
    yield "</body></html>\n"


def _text(value: str) -> str:
    return escape(one_line(value))


def _table(title: str, heads: Cells, rows: Iterable[Cells]) -> Iterator[str]:
    rows = list(rows)
    yield f"<h2>{title}</h2>\n"
    if not rows:
        yield '<p class="muted">None.</p>\n'
        return
    yield f"<table><thead><tr>{''.join(f'<th>{head}</th>' for head in heads)}</tr></thead><tbody>\n"
    for row in rows:
        yield f"<tr>{''.join(f'<td>{_text(cell)}</td>' for cell in row)}</tr>\n"
    yield "</tbody></table>\n"


def _attention(assessment: Assessment, of_forecast: Sequence[str]) -> Iterator[str]:
    """Write what needs attention, or that nothing does, and what this assessment is based on."""
    told = (*_sentences(assessment), *of_forecast)
    if told:
        lines = "".join(f"<li>{_text(line)}</li>" for line in told)
        colour = "bad" if assessment.rating is Rating.BAD else "warning"
        yield f'<div class="conclusion {colour}"><span>Needs attention</span><ul>{lines}</ul></div>\n'
    else:
        yield '<p class="conclusion good"><span>Nothing needs attention.</span></p>\n'
    yield f'<p class="muted">{_text(assessment.basis)}</p>\n'


def attention_items(cluster: Cluster, cpu_shares: CpuShares | None = None) -> tuple[str, ...]:
    """Return one sentence for each problem that needs attention, the most serious first."""
    return _sentences(assess(cluster, cpu_shares))


def _sentences(assessment: Assessment) -> tuple[str, ...]:
    return tuple(one.sentence for one in assessment.statements if one.rating is not Rating.GOOD)


def free_bytes_of(volume: Volume) -> int:
    """Return the free space of a volume, never below 0."""
    return max(0, volume.size_bytes - volume.used_bytes)


def _facts(cluster: Cluster) -> Iterator[str]:
    now, vms = quorum_status(cluster), cluster.vms.values()
    members = [node for node in cluster.nodes.values() if node.is_member]
    running = sum(vm.is_running for vm in vms)
    yield "<dl>"
    for caption, words in (
        ("Platform", cluster.profile.title),
        ("Domain", cluster.domain),
        ("Nodes", f"{sum(node.is_up for node in members)} of {len(members)} up"),
        ("Virtual machines", f"{running:,} of {len(vms):,} running"),
        ("Quorum", f"{label(now.model)}: {now.tally}"),
    ):
        yield f"<dt>{caption}</dt><dd>{_text(words)}</dd>"
    yield "</dl>\n"


def _nodes(cluster: Cluster) -> Iterator[Cells]:
    for node in cluster.nodes.values():
        sizes = (cluster.assigned_bytes_on(node.id), cluster.free_bytes_on(node.id) if node.is_up else 0)
        yield (node.name, capitalized(label(node.state)), str(len(cluster.vms_on(node.id))), *map(format_bytes, sizes))


def _volumes(cluster: Cluster) -> Iterator[Cells]:
    for volume in cluster.volumes.values():
        sizes = (free_bytes_of(volume), volume.size_bytes)
        yield (volume.name, node_name(cluster, volume.coordinator), *map(format_bytes, sizes))


def _vms(cluster: Cluster) -> Iterator[Cells]:
    def by_name(vm: VirtualMachine) -> str:
        return vm.name.casefold()

    for vm in sorted(cluster.vms.values(), key=by_name):
        memory = format_bytes(vm.memory.settings.startup_bytes)
        owner = node_name(cluster, vm.owner)
        yield (vm.name, capitalized(label(vm.state)), owner, str(vm.vcpus), memory, ", ".join(vm.tags))


def _events(events: Iterable[Event]) -> list[Cells]:
    grave = [event for event in events if event.level is not Level.INFORMATION][:MAX_EVENTS]
    return [(format_clock(event.time_ns), event.message, help_for(event.code).action) for event in grave]
