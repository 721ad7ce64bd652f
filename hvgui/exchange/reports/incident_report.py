"""The HTML report of what happened, for a ticket: each incident with its chart, all of its VMs, and its evidence."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.results.evidence_text import (
    blind_spot_sentences,
    evidence_label,
    full_tally_text,
    quiet_rating,
    quiet_sentence,
    unplaced_title,
)
from hvgui.cluster.results.incident import (
    EvidenceSource,
    IncidentAccount,
    IncidentEvidence,
    IncidentKind,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.results.incident_series import IncidentSeries, condensed, series_of
from hvgui.cluster.results.incident_text import down_text, role_sentence
from hvgui.cluster.results.rating import worst_rating
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST
from hvgui.cluster.values.calendar import format_date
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
from hvgui.version import __version__

_ROOM = ChartRoom(SVG_WIDTH, text_width, SVG_LINE_PIXELS)
_UNKNOWN = "Unknown"
_SOURCES = {
    EvidenceSource.SIMULATION: "The simulation",
    EvidenceSource.READING: "Polls of the cluster",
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
    roles: list[str]
    evidence_heading: str
    evidence: list[tuple[str, ...]]
    blind_spots: list[str]


def incidents_html(
    happened: WhatHappened, cluster_name: str, clock: IncidentClock, *, is_practice: bool = False
) -> Iterator[str]:
    """Generate the HTML file in chunks, with the newest incident first. `is_practice`: all of it is simulated."""
    entries = series_of(happened.incidents)[::-1]
    sentences = []
    if tally := full_tally_text(happened):
        sentences.append(f"{tally}.")
    if not happened.has_failures:
        sentences.append(quiet_sentence(happened, clock.dated))
    rating = worst_rating(quiet_rating(happened), *(entry.rating() for entry in entries))
    is_mixed = EvidenceSource.SIMULATION in happened.sources and len(happened.sources) > 1
    return render(
        "incidents.html",
        cluster_name=cluster_name,
        conclusion=" ".join(sentences),
        tone=rating.value,
        facts=list(_facts(happened, clock, is_practice=is_practice)),
        contents=[(_title(entry, is_mixed=is_mixed), entry.line(clock.dated)) for entry in entries],
        sections=(_section(entry, happened, clock, is_mixed=is_mixed) for entry in entries),
        blind_spots=blind_spot_sentences(happened.blind_spots, clock.dated),
        unplaced_title=unplaced_title(happened.unplaced),
        unplaced=_evidence_rows(condensed(happened.unplaced, clock.dated), clock),
        chart_colors=INCIDENT_COLORS,
        font_pixels=SVG_FONT_PIXELS,
        tags=SVG_TAGS,
    )


def _facts(happened: WhatHappened, clock: IncidentClock, *, is_practice: bool) -> Iterator[tuple[str, str]]:
    if is_practice:
        yield "Simulated", "Yes. This is the practice cluster, and nothing here happened on a real one."
    elif happened.sources == (EvidenceSource.SIMULATION,):
        yield "Simulated", "Yes. This is a lab, and nothing here happened on a real cluster."
    elif EvidenceSource.SIMULATION in happened.sources:
        yield "Simulated", "In part. What is marked as simulated only happened in a lab."
    yield "Period", f"{_with_year(clock, happened.began_ns)} to {_with_year(clock, happened.ended_ns)}"
    yield "Time zone", _time_zone(happened, clock)
    yield "Sources", "; ".join(_SOURCES[source] for source in happened.sources) or "None"
    if EvidenceSource.WINDOWS_EVENT in happened.sources:
        errors = sum(event.is_error_or_warning for event in happened.events)
        yield "Windows' events", f"{len(happened.events):,} read, of which {errors:,} are errors or warnings"
    yield "Written by", f"hvgui {__version__}"


def _time_zone(happened: WhatHappened, clock: IncidentClock) -> str:
    first = clock.zone(happened.began_ns)
    last = clock.zone(happened.ended_ns)
    if last is None:
        return "None. Times are on the lab's clock."
    if first == last:
        return f"{last}, that of the cluster"
    return f"That of the cluster: {first} at first, and {last} at the end"


def _title(entry: IncidentSeries, *, is_mixed: bool) -> str:
    if is_mixed and entry.latest.is_simulated:
        return f"{entry.title()} (simulated)"
    return entry.title()


def _evidence_heading(account: IncidentAccount) -> str:
    """Return the heading above the evidence. For a list of changes, the evidence is the changes themselves."""
    if account.kind is IncidentKind.CHANGES:
        return "What changed"
    return "How hvgui knows"


def _section(
    entry: IncidentSeries, happened: WhatHappened, clock: IncidentClock, *, is_mixed: bool
) -> _IncidentSection:
    account = entry.latest
    chart = None
    unfolded = {"parts": len(account.parts), "roles": len(account.roles)}
    if rows := incident_rows(account, unfolded, NO_RECOVERY_FORECAST):
        chart = incident_chart(account, rows, drawn_until_ns(happened, account), clock, _ROOM)
    return _IncidentSection(
        title=_title(entry, is_mixed=is_mixed),
        sentence=entry.sentence(clock.dated),
        tone=entry.rating().value,
        chart=chart,
        vms=[_vm_cells(vm, clock) for vm in by_priority(account.vms)],
        has_all_vms=account.has_all_vms,
        roles=[role_sentence(role) for role in account.roles],
        evidence_heading=_evidence_heading(account),
        evidence=_evidence_rows(entry.evidence(clock.dated), clock),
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
