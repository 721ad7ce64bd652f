"""The HTML report of a what-if analysis: the verdict, a matrix of node pairs and a table of all trials."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from html import escape

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.what_if import VmFate, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_clock, format_seconds, one_line
from hvgui.exchange.reports.style import STYLE
from hvgui.requests.core.request import node_name, vm_name

MAX_FATES = 200
"""Maximum VMs listed per trial. The rest are counted."""
_MORE_STYLE = """
.matrix td, .matrix th { text-align: center; padding: .2rem .4rem; } .matrix { width: auto; }
.whole { background: color-mix(in srgb, var(--good) 22%, transparent); }
.some { background: color-mix(in srgb, var(--warning) 30%, transparent); }
.lost { background: color-mix(in srgb, var(--bad) 30%, transparent); }
"""


def what_if_html(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    """Generate the HTML file in chunks. `cluster` is the one that was examined, and supplies the names."""
    title = f"What if: {_text(report.cluster)}"
    yield (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">'
        f"<title>{title}</title><style>{STYLE}{_MORE_STYLE}</style></head><body>\n<h1>{title}</h1>\n"
    )
    colour = "bad" if not report.survives else "warning" if report.has_trouble else "good"
    said = " ".join((report.conclusion, *report.warnings))
    yield f'<p class="conclusion {colour}"><span>{_text(said)}</span></p>\n'
    yield f'<p class="muted">{_text(report.assessment.basis)}</p>\n'
    yield from _facts(report, cluster)
    nodes = sorted({node for outcome in report.outcomes for node in outcome.case.nodes})
    if any(one.case.kind is WhatIfKind.CRASH and len(one.case.nodes) > 1 for one in report.outcomes):
        yield from _matrix(report, cluster, nodes)
    yield from trials_table(report, cluster)
    for number, outcome in enumerate(report.outcomes):
        if outcome.stays_down or outcome.left_behind or outcome.refused:
            yield from _details(outcome, cluster, number)
    yield "</body></html>\n"


def case_title(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    """A trial in words: `NODE1 and NODE2 fail`."""
    case = outcome.case
    names = " and ".join(node_name(cluster, node) for node in case.nodes)
    if case.kind.is_place:
        return f"The {case.kind.value.removesuffix(' fails')} {case.place} fails"
    if case.kind is WhatIfKind.CRASH:
        return f"{names} {'fail' if len(case.nodes) > 1 else 'fails'}"
    if case.kind is WhatIfKind.DRAIN:
        return f"{names} is drained"
    return f"{case.load_factor - 1.0:.0%} higher load"


def trial_warnings(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> Iterator[str]:
    """Return a sentence for each kind of problem caused by the failure or drain of one node, or by higher load."""
    usual = [one for one in outcomes if len(one.case.nodes) <= 1 and not one.case.kind.is_place]
    for aspect in Aspect:
        found = [(trouble, one) for one in usual for trouble in one.troubles if trouble.aspect is aspect]
        if found:
            trouble, worst = max(found, key=lambda pair: pair[0].amount)
            others = len({one.case for _, one in found}) - 1
            more = f" {others} more {'scenario ends' if others == 1 else 'scenarios end'} like this." if others else ""
            begins = "With" if worst.case.kind is WhatIfKind.LOAD else "If"
            yield f"{begins} {case_title(worst, cluster)}, {trouble.forecast}{more}"


def _text(value: str) -> str:
    return escape(one_line(value))


def _facts(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    yield "<dl>"
    yield f"<dt>Moment</dt><dd>{format_clock(report.time_ns)} of the lab's clock</dd>"
    tried = f"{len(report.outcomes)} scenarios" + ("" if report.is_complete else ", canceled before all were finished")
    yield f"<dt>Tried</dt><dd>{tried}</dd>"
    if report.room is not None:
        name, size = vm_name(cluster, report.room.like), format_bytes(report.room.memory_bytes)
        text = (
            f"{report.room.in_all} more virtual machines like {name} ({size}), {report.room.covered} of them with N-1 "
            "capacity"
        )
        why = f"{report.room.why} {report.room.why_covered}".strip()
        yield f'<dt>Room left</dt><dd>{_text(text)}<br><span class="muted">{_text(why)}</span></dd>'
    yield "</dl>\n"


def _matrix(report: WhatIfReport, cluster: Cluster, nodes: Sequence[NodeId]) -> Iterator[str]:
    """Write the table of VMs that stay down for each pair of nodes."""
    about = "Virtual machines that stay offline if both nodes fail. On the diagonal, only one node fails."
    yield f'<h2>Pairs</h2>\n<p class="muted">{about}</p>\n'
    heads = "".join(f"<th>{_text(node_name(cluster, node))}</th>" for node in nodes)
    yield f'<table class="matrix"><thead><tr><th></th>{heads}</tr></thead><tbody>\n'
    found = {outcome.case.nodes: outcome for outcome in report.outcomes if outcome.case.kind is WhatIfKind.CRASH}
    for first in nodes:
        cells = (_cell(found.get((first,) if first == second else tuple(sorted((first, second))))) for second in nodes)
        yield f"<tr><th>{_text(node_name(cluster, first))}</th>{''.join(cells)}</tr>\n"
    yield "</tbody></table>\n"


def _cell(outcome: WhatIfOutcome | None) -> str:
    if outcome is None:
        return "<td></td>"
    if not outcome.has_quorum:
        return '<td class="lost">no quorum</td>'
    return f'<td class="{"whole" if outcome.is_survived else "some"}">{len(outcome.stays_down)}</td>'


def trials_table(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    """Write the result of each trial, one per row."""
    heads = (
        "Result",
        "Affected VMs",
        "Offline VMs",
        "Longest downtime",
        "Affected clients",
        "Overloaded nodes",
        "Status after",
    )
    yield f"<h2>Trials</h2>\n<table><thead><tr>{''.join(f'<th>{head}</th>' for head in heads)}</tr></thead><tbody>\n"
    for number, outcome in enumerate(report.outcomes):
        title = _text(case_title(outcome, cluster))
        if outcome.stays_down or outcome.left_behind or outcome.refused:
            title = f'<a href="#trial{number}">{title}</a>'
        yield f"<tr><td>{title}</td>{''.join(f'<td>{_text(cell)}</td>' for cell in _cells(outcome, cluster))}</tr>\n"
    yield "</tbody></table>\n"


def _cells(outcome: WhatIfOutcome, cluster: Cluster) -> tuple[str, ...]:
    if outcome.refused:
        return ("refused", "", "", "", "", "")
    down = str(len(outcome.stays_down)) if outcome.has_quorum else f"{len(outcome.stays_down)}, no quorum"
    overloaded = ", ".join(node_name(cluster, node) for node in outcome.overloaded)
    return (
        str(len(outcome.fates)),
        down,
        format_seconds(outcome.longest_down_seconds) if outcome.fates and outcome.is_anything_back else "",
        str(outcome.clients),
        overloaded,
        format_seconds(outcome.seconds) if outcome.is_anything_back else "",
    )


def _details(outcome: WhatIfOutcome, cluster: Cluster, number: int) -> Iterator[str]:
    yield f'<h3 id="trial{number}">{_text(case_title(outcome, cluster))}</h3>\n<ul>\n'
    if outcome.refused:
        yield f"<li>{_text(outcome.refused)}</li>\n"
    told = (*outcome.stays_down, *outcome.left_behind)
    for fate in told[:MAX_FATES]:
        yield f"<li>{_text(_sentence(fate, cluster))}</li>\n"
    if len(told) > MAX_FATES:
        yield f"<li>and {len(told) - MAX_FATES} more</li>\n"
    yield "</ul>\n"


def _sentence(fate: VmFate, cluster: Cluster) -> str:
    return fate.why or f"{vm_name(cluster, fate.vm)} stays offline."
