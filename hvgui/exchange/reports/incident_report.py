"""The HTML report of what happened, for a ticket: each incident with its chart, all of its VMs, and its evidence."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hvgui import __version__
from hvgui.cluster.results.incident import (
    EvidenceSource,
    IncidentAccount,
    IncidentEvidence,
    IncidentKind,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.results.incident_text import (
    blind_spot_sentences,
    down_text,
    evidence_label,
    incident_line,
    incident_rating,
    incident_sentence,
    incident_title,
    quiet_rating,
    quiet_sentence,
    tally_text,
)
from hvgui.cluster.results.rating import worst_rating
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST
from hvgui.cluster.values.calendar import Calendar, format_date
from hvgui.exchange.reports.chart_marks import SVG_FONT_PIXELS, SVG_LINE_PIXELS, SVG_TAGS, SVG_WIDTH, text_width
from hvgui.exchange.reports.incident_chart import (
    INCIDENT_COLORS,
    ChartRoom,
    IncidentChart,
    drawn_until_ns,
    incident_chart,
)
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_rows import by_priority, incident_rows
from hvgui.exchange.reports.rendering import render

_ROOM = ChartRoom(SVG_WIDTH, text_width, SVG_LINE_PIXELS)
_UNKNOWN = "Unknown"
_SOURCES = {
    EvidenceSource.SIMULATION: "The simulation",
    EvidenceSource.READING: "Readings of the cluster",
    EvidenceSource.WINDOWS_EVENT: "Windows' event logs",
}
_RESULTS = {
    VmRecovery.WAITING: "Not running yet",
    VmRecovery.RESTARTED: "Restarted",
    VmRecovery.RESUMED: "Resumed",
    VmRecovery.LEFT_OFF: "Left off",
    VmRecovery.UNKNOWN: _UNKNOWN,
}


class _IncidentSection(NamedTuple):
    title: str
    sentence: str
    tone: str
    chart: IncidentChart | None
    vms: list[tuple[str, ...]]
    has_all_vms: bool
    evidence_heading: str
    evidence: list[tuple[str, ...]]
    blind_spots: list[str]


def incidents_html(
    happened: WhatHappened, cluster_name: str, calendar: Calendar, local_ns: Callable[[int], int] = int
) -> Iterator[str]:
    """Generate the HTML file in chunks, with the newest incident first. For `local_ns`, see `IncidentClock`."""
    clock = IncidentClock(calendar, local_ns)
    accounts = happened.incidents[::-1]
    if accounts:
        conclusion = f"{tally_text(accounts)}."
        if not happened.outages:
            conclusion += f" {quiet_sentence(happened, clock.dated)}"
        rating = worst_rating(quiet_rating(happened), *map(incident_rating, accounts))
    else:
        conclusion = quiet_sentence(happened, clock.dated)
        rating = quiet_rating(happened)
    return render(
        "incidents.html",
        cluster_name=cluster_name,
        conclusion=conclusion,
        tone=rating.value,
        facts=(
            ("Period", f"{_with_year(clock, happened.began_ns)} to {_with_year(clock, happened.ended_ns)}"),
            ("Sources", "; ".join(_SOURCES[source] for source in happened.sources) or "None"),
            ("Written by", f"hvgui {__version__}"),
        ),
        contents=[(incident_title(account), incident_line(account, clock.dated)) for account in accounts],
        sections=(_section(account, drawn_until_ns(happened, account), clock) for account in accounts),
        blind_spots=blind_spot_sentences(happened.blind_spots, clock.dated),
        uninterpreted=_evidence_rows(happened.uninterpreted, clock),
        chart_colors=INCIDENT_COLORS,
        font_pixels=SVG_FONT_PIXELS,
        tags=SVG_TAGS,
    )


def _evidence_heading(account: IncidentAccount) -> str:
    """Return the heading above the evidence. That of changes is the list of them."""
    if account.kind is IncidentKind.CHANGES:
        return "What changed"
    return "How hvgui knows"


def _section(account: IncidentAccount, now_ns: int, clock: IncidentClock) -> _IncidentSection:
    chart = None
    if rows := incident_rows(account, {"parts": len(account.parts)}, NO_RECOVERY_FORECAST):
        chart = incident_chart(account, rows, now_ns, clock, _ROOM)
    return _IncidentSection(
        title=incident_title(account),
        sentence=incident_sentence(account, clock.dated),
        tone=incident_rating(account).value,
        chart=chart,
        vms=[_vm_cells(vm, clock) for vm in by_priority(account.vms)],
        has_all_vms=account.has_all_vms,
        evidence_heading=_evidence_heading(account),
        evidence=_evidence_rows(account.evidence, clock),
        blind_spots=blind_spot_sentences(account.blind_spots, clock.dated),
    )


def _vm_cells(vm: VmOutage, clock: IncidentClock) -> tuple[str, ...]:
    priority = since = downtime = _UNKNOWN
    if vm.priority is not None:
        priority = vm.priority.name.replace("_", " ").capitalize()
    if vm.spans:
        since = clock.exact(vm.spans[0].began_ns)
    if vm.down_seconds is not None:
        downtime = down_text([vm])
    return vm.name, priority, vm.ran_on or _UNKNOWN, since, downtime, _RESULTS[vm.recovery], vm.came_back_on


def _evidence_rows(evidence: Sequence[IncidentEvidence], clock: IncidentClock) -> list[tuple[str, ...]]:
    return [(_with_year(clock, line.time_ns), line.sentence, evidence_label(line)) for line in evidence]


def _with_year(clock: IncidentClock, time_ns: int) -> str:
    moment = clock.calendar.moment(clock.local_ns(time_ns))
    if moment is None:
        return clock.short(time_ns)
    return f"{format_date(moment.date())}, {clock.exact(time_ns)}"
