"""`hvgui incidents`: says which VMs were down, for how long, and why."""

import argparse
import gc
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import msgspec

from hvgui.cli.files import check_outputs, write_outputs
from hvgui.cli.loading import load_lab
from hvgui.cli.terminal import EXIT_CODES, SUCCESS, BadInputError, print_error, print_json, print_line, print_lines
from hvgui.cluster.results import evidence_text, incident_text
from hvgui.cluster.results.incident import (
    BlindSpot,
    IncidentAccount,
    IncidentEvidence,
    IncidentKind,
    IncidentPart,
    VmOutage,
    WhatHappened,
)
from hvgui.cluster.results.incident_series import IncidentSeries, condensed, series_of
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.windows_errors import error_meaning
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.exchange.reports.incident_report import incidents_html
from hvgui.lab.batch.dated_incidents import DatedIncidents, incidents_of_lab, recorded_incidents
from hvgui.lab.incidents.from_logs.wording import event_sentence
from hvgui.lab.messages.errors import LabError

_JSON_KEYS = {
    IncidentKind.OUTAGE: "incidents",
    IncidentKind.PROBLEM: "problems",
    IncidentKind.DRAIN: "drains",
    IncidentKind.MAINTENANCE: "maintenance",
    IncidentKind.CHANGES: "changes",
    IncidentKind.GAP: "gaps",
}


def add_incidents_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui incidents`."""
    parser.description = "Says which VMs were down, for how long, and why."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui incidents office.hvrec --since 18:00 --html night.html
              hvgui incidents today.json --json

            JSON keys:
              cluster, summary, problems (such as failed migrations; like incidents), drains (likewise), maintenance
                (likewise), changes (likewise), gaps (likewise), uninterpreted (the entries of unplaced whose form is
                unknown)
              incidents[] (the outages, oldest first): began, began_earlier, ended (null if it lasts or is unknown),
                cause, nodes, has_all_vms, lost_quorum, title, summary, not_read (as below), is_simulated (whether it
                only happened in a lab), stopped_seconds (how long no node was in the cluster)
              incidents[].vms[], incidents[].roles[]: name, down_seconds (null if unknown), is_estimate, recovery,
                ran_on, came_back_on
              incidents[].parts[]: kind, name, cause, stop_code, requested_by, symptom, times, role, error_code, error,
                quarantine, reason (Windows' own words)
              incidents[].evidence[], unplaced[] (errors and warnings that belong to no incident): time, text, source,
                event, logged_on, count
              read: began, ended, sources
              not_read[] (an outage in such a time may be missing): kind, node, logs, began, ended
              events[] (all of Windows' events): time, node, log, provider, id, record_id, level, fields (the event's
                own), text, message (Windows' own, or null)
            Times are in ISO 8601. A lab without dates gives the time on its clock. The file isn't changed.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument(
        "file",
        metavar="FILE",
        help="a lab (.hvlab), a recording (.hvrec), an inventory (.json) or the name of a sample",
    )
    parser.add_argument(
        "--since",
        metavar="TIME",
        help="leave out what was over before this time, such as 2026-11-28T22:00; "
        "22:00, 'Sat 22:00' and 12h count back from the end of the file",
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.set_defaults(run=run_incidents)


def run_incidents(options: argparse.Namespace) -> int:
    """Print the incidents of a file. Raises BadInputError."""
    with _without_garbage_collection():
        return _print_incidents(options)


def _print_incidents(options: argparse.Namespace) -> int:
    if options.html is not None:
        check_outputs([options.html], (Path(options.file),), overwrite=options.force)
    try:
        history = _read(options.file)
        if options.since is not None:
            history = replace(history, happened=_since(history, history.parse_time(options.since)))
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if history.about_damage:
        print_error(history.about_damage)
    if options.html is not None:
        report = incidents_html(history.happened, history.cluster_name, history.clock, is_practice=history.is_practice)
        write_outputs({options.html: "".join(report).encode()}, history.privacy, overwrite=options.force)
    if options.json:
        print_json(_for_programs(history))
        return SUCCESS
    print_lines(_text_lines(history))
    if options.html is not None:
        print_line(f"The report was saved as {options.html}.")
    return SUCCESS


@contextmanager
def _without_garbage_collection() -> Iterator[None]:
    """Turn off garbage collection for a while.

    A flood of events makes millions of objects without cycles. Searching them would take a third of the time.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _read(named: str) -> DatedIncidents:
    if not Path(named).name:
        raise BadInputError(f"'{named}' isn't a file. Name a lab, a recording, an inventory or a sample.")
    if kind_of(Path(named)) is FileKind.RECORDING:
        return recorded_incidents(Path(named))
    lab = load_lab(named)
    return incidents_of_lab(lab.world.cluster, lab.what_happened())


def _since(history: DatedIncidents, time_ns: int) -> WhatHappened:
    """Return the part of the history from this time on, for `--since`."""
    happened = history.happened
    if time_ns > happened.ended_ns:
        return WhatHappened(began_ns=time_ns, ended_ns=time_ns)  # The file knows nothing of that time.
    if history.clock.calendar.first_day is None:
        time_ns = max(0, time_ns)  # A made-up cluster has no past.
    # The question may reach further back than the file does.
    unread = happened.reaching_back(time_ns).blind_spots
    return msgspec.structs.replace(happened, blind_spots=unread).since(time_ns)


def _summary(history: DatedIncidents) -> str:
    happened = history.happened
    dated = history.clock.dated
    tally = evidence_text.full_tally_text(happened)
    if happened.is_unread and not tally:
        return evidence_text.quiet_sentence(happened, dated)
    summary = f"From {dated(happened.began_ns)} to {dated(happened.ended_ns)}: {tally or 'no incident found'}."
    if happened.has_failures:
        return summary
    return f"{summary} {evidence_text.quiet_sentence(happened, dated)}"


def _text_lines(history: DatedIncidents) -> Iterator[str]:
    happened = history.happened
    dated = history.clock.dated
    yield f"{history.cluster_name}. {_summary(history)}"
    entries = series_of(happened.incidents)
    for entry in entries:
        yield ""
        yield from _entry_lines(history, entry)
    if happened.unplaced:
        yield from ("", f"{evidence_text.unplaced_title(happened.unplaced)}:")
        for line in condensed(happened.unplaced, dated):
            yield _evidence_line(dated(line.time_ns), line)
    outages = (entry.latest for entry in entries if entry.latest.kind is IncidentKind.OUTAGE)
    spots = [*happened.blind_spots, *(spot for outage in outages for spot in outage.blind_spots)]
    if spots:
        yield from ("", "Not read:")
        yield from (f"  {sentence}" for sentence in evidence_text.blind_spot_sentences(spots, dated))


def _entry_lines(history: DatedIncidents, entry: IncidentSeries) -> Iterator[str]:
    incident = entry.latest
    sentence = entry.sentence(history.clock.dated)
    yield sentence
    for vm_sentence in map(incident_text.vm_sentence, incident.vms):
        if len(incident.vms) > 1 or vm_sentence not in sentence:
            yield f"  {vm_sentence}"
    for role_sentence in map(incident_text.role_sentence, incident.roles):
        if role_sentence not in sentence:
            yield f"  {role_sentence}"
    time_text = history.clock.exact
    if entry.spans_days:
        time_text = history.clock.dated
    for line in entry.evidence(history.clock.dated):
        yield _evidence_line(time_text(line.time_ns), line)


def _evidence_line(time: str, line: IncidentEvidence) -> str:
    return f"  {time}  {line.sentence} ({evidence_text.evidence_label(line)})"


def _for_programs(history: DatedIncidents) -> dict[str, object]:
    happened = history.happened
    values: dict[str, object] = {"cluster": history.cluster_name, "summary": _summary(history)}
    for kind, key in _JSON_KEYS.items():
        values[key] = [_incident(history, incident) for incident in happened.incidents if incident.kind is kind]
    values["read"] = {
        "began": history.iso(happened.began_ns),
        "ended": history.iso(happened.ended_ns),
        "sources": happened.sources,
    }
    values["not_read"] = [_blind_spot(history, spot) for spot in happened.blind_spots]
    values["uninterpreted"] = [_evidence(history, line) for line in happened.uninterpreted]
    values["unplaced"] = [_evidence(history, line) for line in happened.unplaced]
    values["events"] = [_event(history, event) for event in happened.events]
    return values


def _incident(history: DatedIncidents, incident: IncidentAccount) -> dict[str, object]:
    return {
        "began": history.iso(incident.began_ns),
        "began_earlier": incident.began_earlier,
        "ended": history.iso(incident.known_end_ns),
        "cause": incident.cause,
        "nodes": list(dict.fromkeys(incident.nodes)),
        "vms": [_vm(vm) for vm in incident.vms],
        "roles": [_vm(role) for role in incident.roles],
        "stopped_seconds": incident.stopped_seconds,
        "has_all_vms": incident.lists_every_interruption,
        "lost_quorum": incident.lost_quorum,
        "is_simulated": incident.is_simulated,
        "title": incident_text.incident_title(incident),
        "summary": incident_text.incident_sentence(incident, history.clock.dated),
        "parts": [_part(history, part) for part in incident.parts],
        "evidence": [_evidence(history, line) for line in incident.evidence],
        "not_read": [_blind_spot(history, spot) for spot in incident.blind_spots],
    }


def _part(history: DatedIncidents, part: IncidentPart) -> dict[str, object]:
    return {
        "kind": part.kind,
        "name": incident_text.part_label(part),
        "cause": part.cause,
        "stop_code": part.stop_code or None,
        "requested_by": part.requested_by or None,
        "symptom": part.symptom,
        "times": part.times,
        "role": part.role or None,
        "error_code": part.error_code or None,
        "error": error_meaning(part.error_code) or None,
        "quarantine": _quarantine(history, part),
        "reason": part.reason or None,
    }


def _quarantine(history: DatedIncidents, part: IncidentPart) -> dict[str, object] | None:
    span = part.quarantine
    if span is None:
        return None
    return {
        "began": history.iso(span.began_ns),
        "ended": history.iso(span.ended_ns),
        "planned_seconds": part.planned_quarantine_seconds,
    }


def _event(history: DatedIncidents, event: LoggedEvent) -> dict[str, object]:
    return {
        "time": history.iso(event.time_ns),
        "node": event.node,
        "log": event.log,
        "provider": event.provider,
        "id": event.number,
        "record_id": event.record_id or None,
        "level": event.level.name.lower(),
        "fields": event.fields,
        "text": event_sentence(event),
        "message": event.message or None,
    }


def _vm(vm: VmOutage) -> dict[str, object]:
    return {
        "name": vm.name,
        "down_seconds": vm.down_seconds and round(vm.down_seconds, 3),
        "is_estimate": vm.is_estimate,
        "recovery": vm.recovery,
        "ran_on": vm.ran_on or None,
        "came_back_on": vm.came_back_on or None,
    }


def _evidence(history: DatedIncidents, line: IncidentEvidence) -> dict[str, object]:
    return {
        "time": history.iso(line.time_ns),
        "text": line.sentence,
        "source": line.source,
        "event": line.event_number or None,
        "logged_on": line.logged_on,
        "count": len(line.events) or 1,
    }


def _blind_spot(history: DatedIncidents, spot: BlindSpot) -> dict[str, object]:
    return {
        "kind": spot.kind,
        "node": spot.node or None,
        "logs": spot.logs or None,
        "began": history.iso(spot.began_ns),
        "ended": history.iso(spot.ended_ns),
    }
