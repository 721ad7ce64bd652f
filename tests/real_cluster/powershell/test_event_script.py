"""Get-IncidentEvents in PowerShell, on logs that evaluate its queries."""

import contextlib
import re
import textwrap
import time
from datetime import UTC, datetime
from pathlib import Path

import pytest

from hvgui.cluster.records.windows_events import (
    GUEST_CRASH_EVENTS,
    MAX_MESSAGE_CHARACTERS,
    EventProvider,
    LogExcerpt,
    WindowsEvent,
    WindowsLog,
)
from hvgui.cluster.results.logged_events import WindowsLevel
from hvgui.lab.incidents.from_logs import event_schemas
from hvgui.real_cluster.checking.query_checks import query_checks
from hvgui.real_cluster.powershell.event_watch import EventWatch
from hvgui.real_cluster.powershell.protocol import Part, ScriptQuestion, decoded
from hvgui.real_cluster.powershell.script_questions import TimedAnswer
from tests.harness.inventories.collector_runs import COLLECTOR, needs_powershell
from tests.harness.real_cluster.scripted_cluster import SCRIPT, ImitatedScript, RealScript

DAY_MS = 86_400_000
YESTERDAY_MS = round(time.time()) * 1000 - DAY_MS


def incident_functions(path: Path) -> str:
    """Return the text from Get-IncidentLogs to the end of Get-IncidentEvents."""
    pattern = r"(?ms)^( *)function Get-IncidentLogs \{$.*?^\1function Get-IncidentEvents \{$.*?^\1\}$"
    return textwrap.dedent(re.search(pattern, path.read_text(encoding="ascii"))[0])


def test_both_scripts_have_the_same_functions() -> None:
    assert incident_functions(SCRIPT) == incident_functions(COLLECTOR)


def test_collector_sends_a_node_each_of_the_functions() -> None:
    defined = re.findall(r"(?m)^function (\S+)", incident_functions(COLLECTOR))
    sent = re.findall(r" = \$\{function:(\S+)\}", COLLECTOR.read_text(encoding="ascii"))
    assert set(defined) - set(sent) == set()


def selections_in(script: str) -> list[tuple[str, str, set[int]]]:
    """Return what a script asks the logs for: a provider (empty: any), `Ids` or `Levels`, and their numbers."""
    pattern = r"@\{ (?:Provider = (\$prefix \+ )?'([\w-]+)'; )?(Ids|Levels) = ([\d, ]+) \}"
    selections = []
    for has_prefix, provider, key, numbers in re.findall(pattern, script):
        name = f"Microsoft-Windows-{provider}" if has_prefix else provider
        selections.append((name.lower(), key, set(map(int, numbers.split(",")))))
    return selections


@pytest.mark.parametrize("path", [SCRIPT, COLLECTOR], ids=["watcher", "collector"])
def test_script_asks_for_every_event_that_a_rule_needs(path) -> None:
    selections = selections_in(path.read_text(encoding="ascii"))
    windows_levels = {WindowsLevel.CRITICAL: 1, WindowsLevel.ERROR: 2, WindowsLevel.WARNING: 3}
    missing = []
    for (provider, number), form in event_schemas._FORMS.items():
        # The errors of disks come with the section `errorLogs`.
        if form.sign is event_schemas.EventMeaning.ROUTINE or provider == EventProvider.STORAGE.lower():
            continue
        wanted = {
            "Ids": number,
            "Levels": windows_levels.get(event_schemas.level_of(WindowsEvent(0, 0, provider, number))),
        }
        if not any(name == provider and wanted[key] in numbers for name, key, numbers in selections):
            missing.append((provider, number))
    assert missing == []


def test_scripts_and_reader_agree_on_which_messages_are_kept() -> None:
    text = COLLECTOR.read_text(encoding="ascii")
    crashes = {
        number
        for (_, number), form in event_schemas._FORMS.items()
        if form.sign is event_schemas.EventMeaning.GUEST_CRASHED
    }
    assert crashes == GUEST_CRASH_EVENTS
    assert f"$guestCrashes = {', '.join(map(str, sorted(crashes)))}\n" in text
    assert f"$longestMessage = {MAX_MESSAGE_CHARACTERS}\n" in text


@pytest.fixture(scope="module")
def script(tmp_path_factory):
    with contextlib.closing(RealScript(tmp_path_factory.mktemp("logs"))) as running:
        yield running


def logged(record_id, second, number=1135, *fields, provider=EventProvider.CLUSTER, level=4):
    moment = datetime.fromtimestamp(YESTERDAY_MS / 1000 + second, UTC).isoformat()
    head = {"RecordId": record_id, "TimeCreated": moment, "ProviderName": provider}
    return head | {"Id": number, "Version": 3, "Level": level, "Properties": fields}


def read(script, events, *known, log=WindowsLog.SYSTEM, **settings) -> LogExcerpt:
    watch = EventWatch()
    watch.begin_after(known)
    question = ScriptQuestion(1, "HV01", Part.EVENTS, watch.bookmarks_of("HV01"))
    table = {"LogName": log.value, "CompleteUntil": datetime.now(UTC).isoformat(), "Events": events, **settings}
    (answer,) = map(decoded, script.answers([question], lambda *_: [table]))
    assert answer.failures == {}
    watch.on_answer(TimedAnswer("HV01", Part.EVENTS, 0, 0, answer.rows, None))
    return next(excerpt for excerpt in watch.pop_excerpts() if excerpt.log is log)


@pytest.mark.slow
@needs_powershell
class TestInPowerShell:
    def test_events_are_read_although_windows_cannot_build_their_texts(self, script) -> None:
        excerpt = read(script, [logged(1, 0, 1135, "HV02"), logged(2, 1, 1177)], HasNoTexts=True)
        assert [event.number for event in excerpt.events] == [1135, 1177]

    def test_week_is_read_by_provider_and_id_with_plain_fields(self, script) -> None:
        events = [
            logged(1, -8 * 86_400),
            logged(2, 0, 1135, '東京 "$(a)" <b>'),
            logged(3, 1, 41, provider="Another"),
            logged(4, 2, 9999),
            logged(5, 3, 6008, 1.5, None, {"Ms": 1_000}, {"Hex": "EA07"}, provider=EventProvider.EVENT_LOG),
            logged(6, 4, 1177),
            logged(7, 5, 9999),
        ]
        excerpt = read(script, events)
        assert [(event.record_id, event.time_ms - YESTERDAY_MS, event.fields) for event in excerpt.events] == [
            (2, 0, ('東京 "$(a)" <b>',)),
            (5, 3_000, ("1.5", "", "1970-01-01T00:00:01.000Z", "EA07")),
            (6, 4_000, ()),
        ]
        assert (excerpt.until_ms - excerpt.from_ms, excerpt.last_record_id, excerpt.is_cut) == (7 * DAY_MS, 7, False)
        assert excerpt.events[0].version == 3

    def test_errors_are_read_whatever_their_id(self, script) -> None:
        events = [
            logged(1, 0, 1196, level=2),
            logged(2, 1, 1155, level=3),
            logged(3, 2, 1156),
            logged(4, 3, 21502, provider=EventProvider.HIGH_AVAILABILITY, level=2),
            logged(5, 4, 7023, provider="Another", level=2),
        ]
        assert [(event.number, event.level) for event in read(script, events).events] == [
            (1196, 2),
            (1155, 3),
            (21502, 2),
        ]
        of_devices = [logged(level, 0, 12140, provider="A device", level=level) for level in (1, 2, 3)]
        assert [event.level for event in read(script, of_devices, log=WindowsLog.WORKER).events] == [1, 2]

    def test_errors_and_warnings_have_their_message_within_the_limit(self, script) -> None:
        long_message = "x" * (MAX_MESSAGE_CHARACTERS - 4) + "\N{GRINNING FACE}" * 9
        events = [
            logged(1, 0, 1196, level=2) | {"Message": 'Zeile "1"\r\n\r\n$(東京) <b>'},
            logged(2, 1, 1155, level=3) | {"Message": long_message},
            logged(3, 2, 1062) | {"Message": "Only information"},
        ]
        messages = [event.message for event in read(script, events).events]
        assert messages == ['Zeile "1"\n\n$(東京) <b>', "x" * (MAX_MESSAGE_CHARACTERS - 4) + "...", ""]

    def test_flood_of_messages_is_cut_without_losing_the_rare_one(self, script) -> None:
        flood = [logged(row, row, 1069, level=2) | {"Message": "x" * MAX_MESSAGE_CHARACTERS} for row in range(2, 132)]
        rare, *others = read(script, [logged(1, 0, 1196, level=2) | {"Message": "Rare"}, *flood]).events
        assert rare.message == "Rare"
        assert [bool(event.message) for event in others] == [False] * 5 + [True] * 125

    def test_message_of_a_guests_crash_never_leaves_the_node(self, script) -> None:
        crash = logged(1, 0, 18590, "WEB01", "id", provider=EventProvider.WORKER, level=1) | {"Message": "panic"}
        table = {"LogName": WindowsLog.WORKER.value, "CompleteUntil": datetime.now(UTC).isoformat(), "Events": [crash]}
        (line,) = script.answers([ScriptQuestion(1, "HV01", Part.EVENTS, "")], lambda *_: [table])
        assert b"WEB01" in line
        assert b"panic" not in line

    def test_log_of_a_guests_kernel_is_left_out(self, script) -> None:
        crash = logged(1, 0, 18590, "WEB01", "id", "0x7e", 1, 2, 3, 4, "panic", provider=EventProvider.WORKER)
        (event,) = read(script, [crash], log=WindowsLog.WORKER).events
        assert event.fields == ("WEB01", "id", "0x7e", "1", "2", "3", "4", "")

    @pytest.mark.parametrize(
        ("seconds_by_id", "new_ids", "from_second"),
        [
            pytest.param({4: 0, 5: 1}, [], 10, id="quiet"),
            pytest.param({5: 1, 6: 2, 7: 20}, [6, 7], 10, id="written late"),
            pytest.param({8: 30}, [8], 30, id="wrapped"),
            pytest.param({1: 5, 2: 30}, [1, 2], 10, id="fallen"),
            pytest.param({1: 20, 6: 30}, [1, 6], 20, id="cleared and grown"),
            pytest.param({4: 0, 5: 20}, [5], 10, id="end lost in a crash"),
        ],
    )
    def test_reading_goes_on_from_the_last_record(self, script, seconds_by_id, new_ids, from_second) -> None:
        known = LogExcerpt("hv01", WindowsLog.SYSTEM, 0, YESTERDAY_MS + 10_000, last_record_id=5)
        excerpt = read(script, [logged(*pair) for pair in seconds_by_id.items()], known)
        assert [event.record_id for event in excerpt.events] == new_ids
        assert excerpt.from_ms == YESTERDAY_MS + 1000 * from_second

    def test_imitation_reads_on_as_the_script_does(self, script) -> None:
        known = LogExcerpt("HV01", WindowsLog.SYSTEM, 0, YESTERDAY_MS, last_record_id=1)
        real, imitated = (read(each, [logged(1, 0), logged(2, 1)], known) for each in (script, ImitatedScript()))
        assert (real.from_ms, real.events) == (imitated.from_ms, imitated.events)

    def test_flood_is_cut_and_leaves_the_rare_events(self, script) -> None:
        flood = [logged(row, row, 1069, level=2) for row in range(2, 2_102)]
        excerpt = read(script, [logged(1, 0, 1196, level=2), *flood])
        assert [event.number for event in excerpt.events] == [1196] + [1069] * 2_000
        assert (excerpt.is_cut, excerpt.from_ms) == (True, YESTERDAY_MS + 102_001)

    def test_log_that_is_empty_or_turned_off_covers_no_time(self, script) -> None:
        for excerpt in (read(script, []), read(script, [logged(1, 0)], IsOff=True)):
            assert excerpt.from_ms == excerpt.until_ms

    def test_log_that_refuses_fails_the_connection_check_and_costs_no_other(self, script) -> None:
        questions = [ScriptQuestion(1, "HV01", part) for part in (Part.EVENTS, Part.CLOCK)]
        row = {"LogName": "System", "IsDenied": True, "LocalDateTime": 1}
        events, clock = map(decoded, script.answers(questions, lambda *_: [row]))
        assert {log.log_name for log in events.rows.logs} == {log.value for log in WindowsLog} - {"System"}
        _, check = query_checks("HV01", {Part.EVENTS: events, Part.CLOCK: clock})
        assert (check.name, check.is_ok, check.result) == ("Events of incidents", False, "Access was denied.")
        assert "System: Verweigert" in check.details
