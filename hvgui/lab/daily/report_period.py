"""Who was down since a reader's last report. A time that no poll and no log covers is never called quiet."""

import textwrap
from collections.abc import Sequence
from datetime import UTC, datetime
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.results.evidence_text import blind_spot_sentences, quiet_rating, quiet_sentence, unplaced_title
from hvgui.cluster.results.incident import BlindSpotKind, IncidentAccount, IncidentKind, VmRecovery, WhatHappened
from hvgui.cluster.results.incident_series import series_of
from hvgui.cluster.results.incident_text import cause_text, doubt_text, incident_rating, incident_sentence
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.exchange.reports.daily_report import ReportLine
from hvgui.lab.attention.news import News
from hvgui.lab.attention.told import Told, ToldIncident, last_failure_ns
from hvgui.lab.batch.dated_incidents import DatedIncidents
from hvgui.lab.daily.first_line import Headline
from hvgui.lab.daily.told import error_event
from hvgui.lab.daily.usual_stops import without_usual_stops

_MAX_NAMED_VMS = 20
_MAX_BLIND_SPOTS = 3
_MAX_QUOTE_CHARACTERS = 160
_UNKNOWN = Headline("it isn't known whether a VM was down", Rating.UNKNOWN)


class ReportPeriod(NamedTuple):
    """What has happened since a reader's last report. The first covers a day."""

    history: DatedIncidents
    first_ns: int
    since_ns: int
    incidents: list[IncidentAccount]
    """Also those of the week before, which a node that didn't answer may only have delivered now."""
    happened: WhatHappened

    @property
    def described(self) -> list[ToldIncident]:
        """Return the incidents for `news_for`."""
        convert = partial(in_ms, self.history)
        return [ToldIncident.of(incident, convert, self.history.happened.ended_ns) for incident in self.incidents]

    @property
    def events(self) -> set[str]:
        """Return the keys of the errors that belong to no incident, and of a gap in the logs."""
        events = {error_event(line.event_number) for line in self.happened.unplaced}
        if self.happened.blind_spots:
            events.add(self._gap_event)
        return events

    @property
    def _gap_event(self) -> str:
        return f"gap until {in_ms(self.history, self.happened.ended_ns)}"

    def tell(self, news: News) -> tuple[Headline, tuple[ReportLine, ...]]:
        """Return who was down, in a few words and in full."""
        history = self.history
        period = self.happened
        new_keys = {told.key for told in news.incidents}
        ended_keys = {told.key for told in news.ended_incidents}
        new = [incident for incident in self.incidents if incident.key in new_keys]
        continued = [
            incident
            for incident in self.incidents
            if incident.key not in new_keys
            if incident.ended_ns is None or incident.ended_ns > self.since_ns or incident.key in ended_keys
        ]
        lines = _new_lines(history, without_usual_stops(new, history.happened))
        for incident in without_usual_stops(continued, history.happened):
            lines.append(_continued_line(history, incident, is_new=incident.key in ended_keys))
        if period.blind_spots:
            lines.append(_gap_line(history, period, is_new=self._gap_event in news.events))
        if period.unplaced:
            is_new = any(error_event(line.event_number) in news.events for line in period.unplaced)
            lines.append(_errors_line(period, is_new=is_new))
        if self.since_ns >= period.ended_ns:
            text = f"Nothing was read since {history.clock.dated(period.ended_ns)}."
            return _UNKNOWN, (*lines, ReportLine(text, Rating.UNKNOWN))
        if not lines:
            lines.append(ReportLine(quiet_sentence(period, history.clock.dated), quiet_rating(period)))
        return _headline(new, continued, period), tuple(lines)


def period_of(history: DatedIncidents, told: Told, down_nodes: frozenset[str]) -> ReportPeriod:
    """Return the time since a reader's last report. `down_nodes`: those that the cluster calls down at the end."""
    happened = history.happened
    first_ns = _in_ns(history, told.first_ms, happened.ended_ns - DAY_NS)
    since_ns = _in_ns(history, told.until_ms, first_ns)
    # A node that didn't answer has the logs of earlier nights. They reach back a week.
    earliest_ns = max(first_ns, since_ns - WEEK_NS)
    incidents = [found for found in happened.incidents if _is_of_downtime(found) and found.reaches(earliest_ns)]
    # A node that has stayed down had no VMs. Had it joined meanwhile, the other nodes would have logged that.
    failed_again = (incident.nodes for incident in incidents if last_failure_ns(incident) > since_ns)
    stayed_down = (down_nodes & told.down_nodes).difference(*failed_again)
    return ReportPeriod(history, first_ns, since_ns, incidents, _period(happened, since_ns, stayed_down))


def in_ms(history: DatedIncidents, time_ns: int) -> int:
    """Return a moment of an account in Unix time. A sample has no dates, and no reader who remembers it."""
    moment = history.moment(time_ns)
    if moment is None:
        return time_ns // 1_000_000
    return round(1000 * moment.timestamp())


def _in_ns(history: DatedIncidents, time_ms: int | None, default_ns: int) -> int:
    if time_ms is None:
        return default_ns
    # A clock that was set back makes the last report seem to be from the future.
    return min(history.parse_time(datetime.fromtimestamp(time_ms / 1000, UTC).isoformat()), history.happened.ended_ns)


def _period(happened: WhatHappened, since_ns: int, stayed_down: frozenset[str]) -> WhatHappened:
    """Return the account since a moment, which may be before its beginning, with the blind spots that matter."""
    period = replace(happened, blind_spots=happened.reaching_back(since_ns).blind_spots).since(since_ns)
    # That a cluster isn't followed between two reports is usual. What matters is which logs are missing.
    missing = [spot for spot in period.blind_spots if spot.node or spot.kind is not BlindSpotKind.NOT_FOLLOWED]
    spots = tuple(spot for spot in missing or period.blind_spots if spot.node not in stayed_down)
    return replace(period, began_ns=since_ns, blind_spots=spots, still_down=())


def _is_of_downtime(incident: IncidentAccount) -> bool:
    return incident.is_failure or incident.has_vm_stops or bool(incident.vms)


def _new_lines(history: DatedIncidents, incidents: Sequence[IncidentAccount]) -> list[ReportLine]:
    lines = []
    for series in series_of(incidents):
        latest = series.latest
        text = series.sentence(history.clock.dated)
        details = []
        if latest.kind is IncidentKind.OUTAGE and latest.nodes and not (latest.parts[0].reason or doubt_text(latest)):
            details.append(cause_text(latest.parts[0]))
        details.append(_vm_names(latest, text))
        # VMs are stopped on purpose every day.
        is_news = not latest.has_vm_stops
        lines.append(ReportLine(text, series.rating(), detail=" ".join(filter(None, details)), is_new=is_news))
    return sorted(lines, key=lambda line: -line.rating.rank)


def _vm_names(incident: IncidentAccount, sentence: str) -> str:
    """Return the VMs that a sentence only counts. Those that aren't known to run again come first."""
    vms = sorted(incident.vms, key=lambda vm: vm.recovery in (VmRecovery.RESTARTED, VmRecovery.RESUMED))
    names = [part.name for part in incident.parts] if incident.has_vm_stops else [vm.name for vm in vms]
    return "" if all(name in sentence for name in names) else f"VMs: {list_names(names, _MAX_NAMED_VMS)}."


def _continued_line(history: DatedIncidents, incident: IncidentAccount, *, is_new: bool) -> ReportLine:
    text = incident_sentence(incident, history.clock.dated)
    if incident.ended_ns is None:
        return ReportLine(text, incident_rating(incident), "Not over", _vm_names(incident, text))
    return ReportLine(
        text, Rating.UNKNOWN, "Over now", _vm_names(incident, text), is_new=is_new and incident.is_failure
    )


def _gap_line(history: DatedIncidents, period: WhatHappened, *, is_new: bool) -> ReportLine:
    sentences = blind_spot_sentences(period.blind_spots, history.clock.dated)
    if len(sentences) > _MAX_BLIND_SPOTS + 1:
        sentences[_MAX_BLIND_SPOTS:] = [f"There are {len(sentences) - _MAX_BLIND_SPOTS:,} more such gaps."]
    return ReportLine("An outage may be missing.", Rating.UNKNOWN, detail=" ".join(sentences), is_new=is_new)


def _errors_line(period: WhatHappened, *, is_new: bool) -> ReportLine:
    """Quote the latest one, so that the reader can tell whether it matters."""
    latest = max(period.unplaced, key=lambda line: line.last_ns)
    where = f" on {list_names(latest.logged_on)}" if latest.logged_on else ""
    quote = textwrap.shorten(latest.sentence, _MAX_QUOTE_CHARACTERS, placeholder="...")
    text = f"Windows logged {unplaced_title(period.unplaced)}."
    detail = f'The latest is event {latest.event_number}{where}: "{quote}" See hvgui incidents.'
    return ReportLine(text, Rating.WARNING, detail=detail, is_new=is_new)


def _headline(new: Sequence[IncidentAccount], continued: Sequence[IncidentAccount], period: WhatHappened) -> Headline:
    is_all_read = bool(period.sources) and not period.blind_spots
    if downtime := _downtime_clause(new, continued, period.began_ns, is_all_read=is_all_read):
        failures = (incident for incident in (*new, *continued) if not incident.has_vm_stops)
        return Headline(downtime, worst_rating(Rating.WARNING, *map(incident_rating, failures)))
    if not is_all_read or any(incident.vms and not incident.has_vm_stops for incident in new):
        return _UNKNOWN
    if period.unplaced:
        return Headline("Windows logged errors or warnings", Rating.WARNING)
    if problems := [found for found in new if found.kind is IncidentKind.PROBLEM]:
        return Headline(f"{count_of(len(problems), 'problem')} that stopped no VM", Rating.WARNING)
    if any(incident.has_vm_stops for incident in (*new, *continued)):
        return Headline("no VM failed", Rating.GOOD)
    return Headline("no VM was down", Rating.GOOD)


def _downtime_clause(
    new: Sequence[IncidentAccount], continued: Sequence[IncidentAccount], since_ns: int, *, is_all_read: bool
) -> str:
    """Return how many VMs were down, or else how many outages there were. Empty: there was neither."""
    down = {
        vm.name
        for incident in new
        for vm in (*incident.vms, *incident.network_losses)
        if vm.recovery is not VmRecovery.UNKNOWN and not incident.has_vm_stops
    }
    still_down = {
        vm.name
        for incident in continued
        for vm in (*incident.vms, *incident.network_losses)
        if not incident.has_vm_stops and any(span.ended_ns is None or span.ended_ns > since_ns for span in vm.spans)
    }
    outages = [found for found in new if found.kind is IncidentKind.OUTAGE]
    if names := down | still_down:
        is_complete = is_all_read and all(outage.has_all_vms for outage in outages)
        verb = plural(len(names), "was", "were") + ("" if down else " still")
        return f"{'' if is_complete else 'at least '}{count_of(len(names), 'VM')} {verb} down"
    if not outages:
        return ""
    is_harmless = is_all_read and all(outage.lists_every_interruption and not outage.vms for outage in outages)
    return f"{count_of(len(outages), 'outage')} that {'stopped no VM' if is_harmless else 'may have stopped VMs'}"
