"""An inventory's excerpts of Windows' logs: they never cover more time than was read, and can be anonymized."""

import json
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.joined_logs import MAX_EVENTS_OF_A_NUMBER, joined_excerpts, without_floods
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.seeded_nights import SeededNight
from tests.harness.real_cluster.scripted_cluster import small_record

RECORD = small_record()
LOST = WindowsEvent(7, 5_000, EventProvider.CLUSTER, 1135, ("HV02",), 1, 2)
EXCERPT = LogExcerpt("HV01", WindowsLog.SYSTEM, 1_000, 9_000, (LOST,), -1_250, True, 12)


def readings_in(inventory: dict) -> Readings:
    return read_inventory(Path("a.json"), content=json.dumps(inventory).encode()).record.readings


def test_excerpt_comes_back_also_in_powershells_other_forms() -> None:
    inventory = inventory_of(RECORD, logs=[EXCERPT])
    assert readings_in(inventory).logs() == (EXCERPT,)
    (entry,) = inventory["incidentLogs"]
    event = entry["Events"][0] | {"TimeCreated": "/Date(5000)/", "Properties": {"value": ["HV02"], "Count": 1}}
    entry.update(ComputerName="hv01.practice.example", Events=event)
    assert readings_in(inventory).logs() == (EXCERPT,)


@pytest.mark.parametrize("damage", [{"Events": None}, {"Events": [{"Id": 41}]}, {"Events": [3]}, {"CompleteFrom": "?"}])
def test_damaged_excerpt_covers_no_time(damage: dict) -> None:
    inventory = inventory_of(RECORD, logs=[EXCERPT])
    inventory["incidentLogs"][0].update(damage)
    (excerpt,) = readings_in(inventory).logs()
    assert excerpt.from_ms == excerpt.until_ms


def test_earlier_inventory_gives_its_events_until_a_newer_one_has_them() -> None:
    errors = {"errorLogs": [{"ComputerName": "HV01", "Events": [{"Id": 1135, "TimeCreated": "/Date(5000)/"}]}]}
    earlier = readings_in(inventory_of(RECORD) | errors)
    (excerpt,) = earlier.logs()
    assert (excerpt.events, excerpt.from_ms) == ((WindowsEvent(0, 5_000, LOST.provider, 1135),), excerpt.until_ms)
    both = earlier.plus(readings_in(inventory_of(RECORD, logs=[EXCERPT]) | errors))
    assert [event for excerpt in both.logs() for event in excerpt.events] == [LOST]


def test_event_is_one_whether_or_not_its_level_was_read() -> None:
    without_level = replace(EXCERPT, events=(replace(LOST, level=0),))
    (excerpt,) = joined_excerpts([EXCERPT, without_level])
    assert excerpt.events == (LOST,)


def test_event_keeps_its_message_if_any_reading_has_it() -> None:
    with_message = replace(EXCERPT, from_ms=2_000, events=(replace(LOST, message="HV02 is gone."),))
    (excerpt,) = joined_excerpts([EXCERPT, with_message])
    assert excerpt.events == with_message.events


@pytest.mark.parametrize("time", ["1970-01-01T00:00:05Z", "/Date(5000)/"])
@pytest.mark.parametrize(
    ("number", "written", "kept"),
    [
        (1135, "One\r\n\r\n<b>two</b> ", "One\n\n<b>two</b>"),
        (1135, "Red\x1b[31m", "Red [31m"),
        (1135, "x" * 5_000, "x" * 1_997 + "..."),
        (1135, {"value": 3}, ""),
        (1135, None, ""),
        (18590, "The guest's own data", ""),
    ],
    ids=["lines", "control", "long", "object", "null", "crash"],
)
def test_message_is_read_as_limited_text(time: str, number: int, written: object, kept: str) -> None:
    inventory = inventory_of(RECORD, logs=[EXCERPT])
    inventory["incidentLogs"][0]["Events"][0].update(TimeCreated=time, Id=number, Message=written)
    (excerpt,) = readings_in(inventory).logs()
    assert [event.message for event in excerpt.events] == [kept]
    assert readings_in(inventory_of(RECORD, logs=[excerpt])).logs() == (excerpt,)


def test_stored_events_need_no_new_version_for_their_message() -> None:
    class EventOf07(msgspec.Struct, array_like=True):
        record_id: int
        time_ms: int
        provider: str
        number: int
        fields: tuple[str, ...]
        version: int
        level: int

    earlier = msgspec.msgpack.decode(msgspec.msgpack.encode(replace(LOST, message="Gone")), type=EventOf07)
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(earlier), type=WindowsEvent) == LOST


def test_listed_error_is_only_added_if_its_log_lacks_it() -> None:
    listed = [{"Id": number, "TimeCreated": "/Date(4000)/"} for number in (1135, 5142)]
    errors = {"errorLogs": [{"ComputerName": "HV01", "Events": listed}]}
    (excerpt,) = readings_in(inventory_of(RECORD, logs=[EXCERPT]) | errors).logs()
    assert [event.number for event in excerpt.events] == [5142, 1135]


def test_errors_of_disks_join_the_system_log_once() -> None:
    errors = {"errorLogs": [{"ComputerName": "HV01", "Events": [{"Id": 153, "TimeCreated": "/Date(4000)/"}]}]}
    logs = readings_in(inventory_of(RECORD, logs=[EXCERPT]) | errors).logs()
    retried = WindowsEvent(0, 4_000, EventProvider.STORAGE, 153, level=3)
    assert logs == (replace(EXCERPT, events=(retried, LOST)),)
    assert readings_in(inventory_of(RECORD, logs=logs) | errors).logs() == logs


def test_merging_keeps_the_logs_of_a_silent_node() -> None:
    other = replace(EXCERPT, node="HV02")
    old, new = (inventory_of(RECORD, logs=[excerpt]) for excerpt in (EXCERPT, other))
    del new["hosts"][0]
    merged = merged_inventory(json.dumps(old).encode(), json.dumps(new).encode())
    assert readings_in(json.loads(merged)).logs() == (EXCERPT, other)


def test_excerpts_are_only_joined_without_a_hole_and_with_one_clock() -> None:
    later = replace(EXCERPT, from_ms=4_000, until_ms=20_000, last_record_id=15)
    assert joined_excerpts([later, EXCERPT]) == (replace(later, from_ms=1_000),)
    for apart in (replace(later, from_ms=9_001), replace(later, clock_ahead_ms=-60_000)):
        assert joined_excerpts([apart, EXCERPT]) == (EXCERPT, replace(apart, events=()))


@pytest.mark.slow
def test_kept_flood_is_limited_without_losing_the_rare_event() -> None:
    flood = [replace(LOST, number=1069, time_ms=6_000 + row) for row in range(MAX_EVENTS_OF_A_NUMBER + 1)]
    limited = without_floods(LogExcerpt("HV01", WindowsLog.SYSTEM, 0, 999_000, (LOST, *flood)))
    assert (limited.events, limited.from_ms, limited.is_cut) == ((LOST, *flood[1:]), 6_001, True)


def test_anonymizing_keeps_codes_and_replaces_names_consistently(tmp_path: Path) -> None:
    vm = RECORD.vms[0]
    kinds = [
        (EventProvider.CLUSTER, 1681, ("hv02", f"{vm.name}, Secret gone")),
        (EventProvider.WORKER, 18500, ("Secret gone", vm.guid.upper())),
        (EventProvider.CLUSTER, 5120, ("Volume1", "Secret disk", "STATUS_IO_TIMEOUT(c00000b5)")),
        (EventProvider.USER32, 1074, ("C:\\secret.exe (HV01)", "HV01", "", "0x5", "secret", "55501234", "SECRET\\ann")),
        (EventProvider.CLUSTER, 1564, ("File Share Witness", "\\\\secret\\share")),
        (EventProvider.CLUSTER, 1650, ("10.0.0.21:~3343~", "HV01.secret.example")),
        (EventProvider.KERNEL_POWER, 41, ("159", "secret")),
        (EventProvider.EVENT_LOG, 6008, ("0" * 64 + "55501234",)),
        (EventProvider.HIGH_AVAILABILITY, 21502, ("Secret gone", "", "C:\\secret.vhdx is in use (0x80070020).")),
        ("Secret-Provider", 41, ("55501234",)),
    ]
    events = tuple(WindowsEvent(row, 5_000, *kind, message="A secret") for row, kind in enumerate(kinds))
    path = tmp_path / "office.json"
    path.write_text(json.dumps(inventory_of(RECORD, logs=[replace(EXCERPT, events=events)])))
    content, key = anonymize_inventory(path)
    assert [
        text for text in ("secret", "hv0", "55501234", "10.0.0.", vm.guid) if text in content.decode().lower()
    ] == []
    new = {original.lower(): name for name, original in key.originals.items()}
    (excerpt,) = readings_in(json.loads(content)).logs()
    assert replace(excerpt, events=()) == replace(EXCERPT, node=new["hv01"], events=())
    assert [len(event.fields) for event in excerpt.events] == [len(event.fields) for event in events]
    assert excerpt.events[-2].fields[-1] == "0x80070020"
    assert [event.fields for event in excerpt.events[:3]] == [
        (new["hv02"], f"{new[vm.name.lower()]}, {new['secret gone']}"),
        (new["secret gone"], new[vm.guid]),
        (new["volume1"], new["secret disk"], "STATUS_IO_TIMEOUT(c00000b5)"),
    ]


def story_in(content: bytes, originals: dict[str, str]) -> list:
    record = read_inventory(Path("a.json"), content=content).record
    happened = account_of_logs(record.readings.logs(), zero_ms=0, cluster=Cluster(record))
    story = []
    for incident in happened.incidents:
        parts = {(originals.get(part.name, part.name), part.cause, part.stop_code) for part in incident.parts}
        vms = {(originals.get(vm.name, vm.name), vm.down_seconds, vm.recovery) for vm in incident.vms}
        story.append((incident.kind, incident.began_ns, incident.ended_ns, parts, vms))
    return story


def assert_same_story_when_anonymized(inventory: dict, path: Path) -> None:
    path.write_text(json.dumps(inventory))
    content, key = anonymize_inventory(path)
    assert story_in(content, key.originals) == story_in(path.read_bytes(), {}) != []


def test_anonymized_events_still_find_their_vms_and_accuse_no_other_node(tmp_path: Path) -> None:
    kinds = [
        (EventProvider.WORKER, 18500, ("Old one", "5ec2e700-0000-4000-8000-000000000001")),
        (EventProvider.CLUSTER, 1135, ("10.0.0.23",)),
        (EventProvider.CLUSTER, 1681, ("HV02", f"SCVMM Old one Resources\r\n'{RECORD.vms[3].name}'")),
        (EventProvider.CLUSTER, 1069, (f"Virtual Machine {RECORD.vms[0].name}", RECORD.vms[0].name)),
    ]
    events = tuple(WindowsEvent(row, 600_000 * row, *kind) for row, kind in enumerate(kinds, start=1))
    inventory = inventory_of(RECORD, logs=[replace(EXCERPT, until_ms=9_000_000, events=events)])
    assert_same_story_when_anonymized(inventory, tmp_path / "office.json")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(24))
def test_anonymized_night_is_told_as_the_original(seed: int, tmp_path: Path) -> None:
    night = SeededNight(seed).run()
    inventory = inventory_of(night.world.cluster.record(), logs=night.log_reading().excerpts)
    assert_same_story_when_anonymized(inventory, tmp_path / "night.json")
