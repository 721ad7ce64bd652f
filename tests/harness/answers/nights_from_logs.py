"""Compares what the logs of a seeded night tell with its truth, also with a log missing and the clocks apart."""

import struct
from collections.abc import Iterator
from datetime import datetime, timedelta
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt, WindowsEvent, WindowsLog
from hvgui.cluster.results.incident import IncidentCause, IncidentPart, IncidentPartKind, WhatHappened
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.seeded_nights import SeededNight
from tests.harness.answers.whole_logs import read_all

ALL_LOGS = "all logs"
HANDICAPS = (
    ALL_LOGS,
    "one log missing",
    "one node missing",
    "clocks apart",
    "clocks apart and unmeasured",
    "one log missing, clocks apart and unmeasured",
    "one node missing, clocks apart and unmeasured",
)
_MAX_AHEAD_MS = 150_000
_ABOUT_SECONDS = 25
"""The heartbeat limit, which doesn't pass if only a Cluster service has crashed."""


def told_by_logs(night: SeededNight, handicap: str) -> WhatHappened:
    chance, cluster = Random(f"{night.seed} {handicap}"), night.world.cluster
    names = [node.name for node in cluster.nodes.values() if node.has_power]
    excerpts = [excerpt for name in names for excerpt in read_all(night.logs, name)]
    if "one log missing" in handicap:
        excerpts.remove(chance.choice([log for log in excerpts if log.events and log.log is not WindowsLog.VMMS]))
    if "one node missing" in handicap:
        missing = chance.choice(names)
        excerpts = [excerpt for excerpt in excerpts if excerpt.node != missing]
    if "clocks apart" in handicap:
        ahead_ms = {name: chance.randint(-_MAX_AHEAD_MS, _MAX_AHEAD_MS) for name in names}
        excerpts = [with_clock_ahead(excerpt, ahead_ms[excerpt.node]) for excerpt in excerpts]
    if "unmeasured" in handicap:
        excerpts = [replace(excerpt, clock_ahead_ms=None) for excerpt in excerpts]
    return account_of_logs(excerpts, zero_ms=night.start_ms, cluster=cluster)


def with_clock_ahead(excerpt: LogExcerpt, ahead_ms: int) -> LogExcerpt:
    return replace(
        excerpt,
        from_ms=excerpt.from_ms + ahead_ms,
        until_ms=excerpt.until_ms + ahead_ms,
        events=tuple(_later(event, ahead_ms) for event in excerpt.events),
        clock_ahead_ms=ahead_ms,
    )


def _later(event: WindowsEvent, ahead_ms: int) -> WindowsEvent:
    if event.number == 6008:
        year, month, _, *rest = struct.unpack_from("<7H", bytes.fromhex(event.fields[-1]), 16)
        alive = datetime(year, month, *rest) + timedelta(milliseconds=ahead_ms)
        data = struct.pack("<8H", alive.year, alive.month, 0, *alive.timetuple()[2:6], 0)
        event = replace(event, fields=(*event.fields[:-1], (2 * data).hex()))
    return replace(event, time_ms=event.time_ms + ahead_ms)


def has_known_cause(told: WhatHappened) -> bool:
    incidents = told.outages or told.incidents
    return bool(incidents) and incidents[0].cause is not IncidentCause.UNKNOWN


def faults_from_logs(night: SeededNight, told: WhatHappened, handicap: str) -> Iterator[str]:
    for incident in told.incidents:
        for part in incident.parts:
            if not _is_right_or_unknown(night, part):
                yield f"{part.name} is told as {part.cause.value}"
        for vm in incident.vms:
            if vm.down_seconds is not None and vm.name not in night.outages:
                yield f"{vm.name} is told as down, but kept running"
    if night.kind == "patch night" and told.outages:
        yield "a patch night is told as an outage"
    if "missing" in handicap and told.sources and not told.blind_spots:
        yield "the missing log isn't mentioned"
    if handicap in (ALL_LOGS, "clocks apart"):
        yield from _faults_in_vms(night, told)


def _is_right_or_unknown(night: SeededNight, part: IncidentPart) -> bool:
    if part.cause is IncidentCause.UNKNOWN:
        return part.kind is not IncidentPartKind.NODE or part.name in night.absent_nodes
    if part.cause is IncidentCause.CUT_OFF:
        return night.was_cut_off(part.name)
    return part.cause is night.causes.get(part.name)


def _faults_in_vms(night: SeededNight, told: WhatHappened) -> Iterator[str]:
    for name, outages in night.outages.items():
        told_seconds = [vm.down_seconds for incident in told.incidents for vm in incident.vms if vm.name == name]
        if not told_seconds and all(incident.has_all_vms for incident in told.incidents):
            yield f"{name} is missing"
        if len(outages) == 1 and outages[0].start_count <= 1 and told_seconds and None not in told_seconds:
            # Windows logs only the end of a save.
            stopped_ms = outages[0].saved_ms or outages[0].stopped_ms
            true_seconds = ((outages[0].started_ms or 0) - stopped_ms) / 1000
            if abs(sum(told_seconds) - true_seconds) > _ABOUT_SECONDS:
                yield f"{name} was down for {true_seconds} s, not {told_seconds}"
