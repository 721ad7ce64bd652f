"""No event that was read gets lost, whatever the logs contain."""

import json
from collections import Counter
from itertools import product
from pathlib import Path
from random import Random

import pytest

from hvgui import cli
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import LogExcerpt, WindowsEvent
from hvgui.cluster.results.evidence_text import quiet_rating, quiet_sentence
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.results.incident_series import condensed, series_of
from hvgui.cluster.results.rating import Rating
from hvgui.lab.incidents.from_logs import event_schemas
from hvgui.lab.incidents.from_logs.account import account_of_logs
from hvgui.lab.incidents.from_logs.wording import event_sentence
from tests.harness.answers.jumbled_logs import RECORD, fitting_fields, jumbled_excerpts
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.inventories.written_inventory import write_inventory

SEEDS = [range(8), pytest.param(range(8, 400), marks=pytest.mark.slow)]


def read_events(excerpts: list[LogExcerpt]) -> Counter[tuple]:
    distinct = {(excerpt.node, event) for excerpt in excerpts for event in excerpt.events}
    return Counter((node, event.record_id, event.number, event.fields) for node, event in distinct)


def shown_ids(happened: WhatHappened) -> tuple[set[int], list[int]]:
    """Return the events below the incidents and the unplaced ones, as lists show them."""
    lines = [line for series in series_of(happened.incidents) for line in series.evidence(str)]
    cited = {id(event) for line in lines for event in line.events}
    return cited, [id(event) for line in condensed(happened.unplaced, str) for event in line.events]


def test_jumble_has_every_known_form() -> None:
    fitting = fitting_fields(Random(0))
    events = [WindowsEvent(1, 0, *kind, fields) for kind, fields in fitting.items()]
    known = {(event.provider.lower(), event.number) for event in events if event_schemas.form_of(event).sentence}
    assert known == set(event_schemas._FORMS)


@pytest.mark.parametrize("seeds", SEEDS)
def test_events_that_were_read_equal_those_that_are_shown(seeds: range) -> None:
    for seed in seeds:
        excerpts = jumbled_excerpts(seed)
        cluster = (Cluster(RECORD), Cluster(RECORD), None)[seed % 3]
        happened = account_of_logs(excerpts, zero_ms=MIDNIGHT_MS, cluster=cluster)
        listed = Counter((event.node, event.record_id, event.number, event.fields) for event in happened.events)
        assert listed == read_events(excerpts), seed
        assert all(map(event_sentence, happened.events)), seed
        cited, unplaced = shown_ids(happened)
        errors = {id(event) for event in happened.events if event.is_error_or_warning}
        assert sorted(unplaced) == sorted(errors - cited), seed
        if unplaced:
            assert quiet_rating(happened) is Rating.WARNING, seed
            assert "no failure" not in quiet_sentence(happened, str), seed
        assert len({incident.key for incident in happened.incidents}) == len(happened.incidents), seed
        for series in series_of(happened.incidents):
            assert series.title() and series.line(str) and series.sentence(str), seed
        for incident in happened.incidents:
            assert incident.ended_ns is None or incident.began_ns <= incident.ended_ns, seed


@pytest.mark.parametrize("seeds", SEEDS)
def test_errors_after_any_moment_are_still_shown_when_the_earlier_time_is_left_out(seeds: range) -> None:
    for seed in seeds[: len(seeds) // 4]:
        whole = account_of_logs(jumbled_excerpts(seed), zero_ms=MIDNIGHT_MS, cluster=Cluster(RECORD))
        since_ns = Random(seed).choice(whole.events).time_ns
        cited, unplaced = shown_ids(whole.since(since_ns))
        later = {id(event) for event in whole.events if event.is_error_or_warning and event.time_ns >= since_ns}
        assert later <= cited | set(unplaced), seed


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(25))
def test_text_report_and_json_of_an_inventory_have_every_error(
    seed: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    excerpts = jumbled_excerpts(seed)
    path, report = tmp_path / "night.json", tmp_path / "night.html"
    write_inventory(RECORD, path, logs=excerpts)
    assert cli.main(["incidents", str(path), "--json"]) == 0
    events = json.loads(capsys.readouterr().out)["events"]
    read = Counter((node, record_id, number) for node, record_id, number, _ in read_events(excerpts).elements())
    assert Counter((event["node"], event["record_id"], event["id"]) for event in events) == read
    assert cli.main(["incidents", str(path), "--html", str(report)]) == 0
    for shown in (capsys.readouterr().out, report.read_text(encoding="utf-8")):
        assert [
            event for event in events if event["level"] != "information" and f"Event {event['id']} on" not in shown
        ] == []


def test_level_that_was_read_counts_before_the_usual_one() -> None:
    logs = WrittenLogs()
    logs.add(10, "A", 1230, "Disk 1", "Physical Disk", "clusres.dll")
    logs.add(20, "A", 1230, "Disk 2", "Physical Disk", "clusres.dll", level=4)
    logs.add(30, "A", 1650, level=2)
    logs.add(40, "A", 4242)
    logs.add(50, "A", 4243, level=4)
    happened = logs.told()
    levels = [event.level.label for event in happened.events]
    assert levels == ["Error", "Information", "Error", "Unknown", "Information"]
    assert [line.time_ns // 10**9 for line in happened.unplaced] == [10, 30, 40]


def test_events_name_the_objects_that_they_are_about() -> None:
    vm = RECORD.vms[1]
    logs = WrittenLogs("NODE1 NODE2 NODE3")
    logs.add(1, "NODE1", 1681, "node3.lab.example", "VM02, VM00")
    logs.add(2, "NODE2", 19100, "Its old name", f"{{{vm.guid}}}", r"C:\ClusterStorage\volume1\a.avhdx")
    logs.add(3, "NODE2", 1069, "Virtual Machine Configuration VM01", "VM01", "Virtual Machine Configuration")
    logs.add(4, "NODE3", 5121, "Volume1", "Disk 1")
    subjects = [event.subjects for event in logs.told(cluster=Cluster(RECORD)).events]
    assert [(about.nodes, about.vms, about.volumes) for about in subjects] == [
        ((0, 2), (2, 0), ()),
        ((1,), (1,), (0,)),
        ((1,), (1,), ()),
        ((2,), (), (0,)),
    ]


@pytest.mark.parametrize(
    ("number", "fields", "words"),
    [
        (19100, ("SQL", "id", "%%2147942432", "0x80070020"), "Error 0x80070020: a file is in use by another process."),
        (1069, ("Disk", "Files", "Physical Disk", "Der Text", "0xaa"), "Error 0xAA: a resource is in use."),
        (1069, ("Disk", "Files", "Physical Disk", "32"), "Error 0x20: a file is in use by another process."),
        (1069, ("Disk", "Files", "Physical Disk", "-2147024891"), "Error 0x80070005: access was denied."),
        (1069, ("Disk", "Files", "Physical Disk", "0x7fff"), "Error 0x7FFF."),
        (5120, ("Volume1", "Disk", "STATUS_IO_TIMEOUT(c00000b5)"), "Error 0xC00000B5: the I/O timed out."),
        (5142, ("Volume1", "Disk", "(1460)"), "Error 0x5B4: an operation timed out."),
        (4242, ("Kein Platz (0x80070070).",), "Error 0x80070070: a disk is full."),
        (18590, ("SQL", "id", "0x7e", "0xc000007f"), "reported a fatal error. Its stop code was 0x7E."),
    ],
)
def test_known_error_codes_are_said_in_words(number: int, fields: tuple[str, ...], words: str) -> None:
    logs = WrittenLogs()
    logs.add(1, "A", number, *fields)
    assert event_sentence(logs.told().events[0]).endswith(words)


def test_each_crash_of_a_guest_is_an_outage_that_ends_with_its_next_start() -> None:
    logs = WrittenLogs("NODE1 NODE2")
    vm = RECORD.vms[0]
    for turn, (crash, start) in enumerate(product((18590, 18560, 18617), (18514, 18512, 18500, 18596))):
        logs.add(1000 * turn, "NODE1", crash, vm.name, vm.guid, "0x7e")
        logs.add(1000 * turn + 5 * turn, ("NODE1", "NODE2")[turn % 2], start, vm.name, vm.guid)
    outages = logs.told(cluster=Cluster(RECORD)).outages
    assert [(outage.ended_ns - outage.began_ns) // 10**9 for outage in outages] == [5 * turn for turn in range(12)]
    assert [[stopped.vm for stopped in outage.vms] for outage in outages] == [[vm.id]] * 12
