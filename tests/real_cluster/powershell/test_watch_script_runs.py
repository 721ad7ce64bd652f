"""Watch-HvguiCluster.ps1 in PowerShell, on mocks that a simulation answers."""

import contextlib
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.real_cluster.powershell.protocol import Part, ScriptQuestion
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.real_cluster.scripted_cluster import (
    QUERIES,
    SCRIPT,
    ImitatedScript,
    RealScript,
    mock_powershell,
    small_record,
)
from tests.harness.real_cluster.simulated_wmi import DENIED, SimulatedWmi

pytestmark = [pytest.mark.slow, needs_powershell]


@pytest.fixture(scope="module")
def script(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RealScript]:
    with contextlib.closing(RealScript(tmp_path_factory.mktemp("wmi"))) as running:
        yield running


def summaries(count: int, name: str = "VM"):
    return lambda _computer, _class: [
        {"Name": str(row), "ElementName": name, "EnabledState": 2} for row in range(count)
    ]


def without_times(line: bytes) -> dict:
    answer = json.loads(line)
    return answer | {"took": set(answer["took"])}


def test_counter_that_a_release_lacks_does_not_cost_the_others(script: RealScript) -> None:
    row = {"Name": "SQL01", "TransferPassNumber": 2}
    table = [row | {"Lacks": "SMBTransportBytesSent"}]
    (line,) = script.answers([ScriptQuestion(1, "OLD", Part.TRAFFIC)], lambda _computer, _class: table)
    assert json.loads(line)["rows"]["Copies"] == [row]


def test_empty_log_is_told_from_one_that_refuses(script: RealScript) -> None:
    errors = {"EMPTY": DENIED | {"id": "NoMatchingEventsFound"}, "CLOSED": DENIED}
    questions = [ScriptQuestion(number, node, Part.LOG) for number, node in enumerate(errors)]
    empty, closed = map(json.loads, script.answers(questions, lambda computer, _class: errors[computer]))
    assert (empty["rows"], closed["failures"]) == ({"Blackouts": []}, {"Blackouts": DENIED})


def test_log_that_breaks_is_given_up_and_fails_its_query(script: RealScript) -> None:
    blackout = {"TimeCreated": 1_000, "VmId": "a", "Seconds": "0.5"}
    event = {"RecordId": 1, "TimeCreated": "2999-01-01T00:00:00Z", "ProviderName": "EventLog", "Id": 6008}
    tables = {
        "Log": [blackout, blackout | {"Breaks": True}],
        "Events": [{"LogName": "System", "Breaks": True, "Events": [event | {"Version": 0, "Level": 2}]}],
    }
    questions = [ScriptQuestion(1, "BROKEN", Part.LOG), ScriptQuestion(2, "BROKEN", Part.EVENTS)]
    blackouts, events = map(json.loads, script.answers(questions, lambda _computer, name: tables[name]))
    assert (blackouts["rows"], blackouts["failures"]["Blackouts"]["message"]) == ({}, "Veraltet.")
    assert events["failures"]["Logs"]["message"] == "System: Veraltet."
    assert [log["LogName"] == "System" for log in events["rows"]["Logs"]] == [False] * 3


def test_script_writes_what_its_imitation_does(script: RealScript) -> None:
    record = small_record()
    simulated = SimulatedCluster(record)
    wmi = SimulatedWmi(simulated)
    first, second, third = (vm.id for vm in record.vms if vm.owner == 0)
    for request, seconds in (
        (LiveMigrate(first, NodeId(1)), 30),
        (AddDisks(third, (NewDisk(DiskKind.FIXED, "new", GIB, 0),)), 30),
        (LiveMigrate(second, NodeId(1)), 9),
        (ShutDownVm(third), 0),
    ):
        assert simulated.apply(request).accepted
        simulated.advance(seconds)
        wmi.refresh()
    wmi.failures = {("HV02", "Msvm_Summary"): DENIED, ("HV03", "Msvm_MigrationJob"): DENIED}
    # Logs are read by the real clock. test_event_script.py compares those.
    parts = [part for part in Part if part is not Part.EVENTS]
    asked = [("HV01", part) for part in parts] + [("HV02", Part.STATES), ("HV03", Part.STATES)]
    questions = [ScriptQuestion(number, *pair) for number, pair in enumerate(asked)]
    answers = [without_times(line) for line in script.answers(questions, wmi.table)]
    assert answers == [without_times(line) for line in ImitatedScript().answers(questions, wmi.table)]
    assert all(rows for answer in answers[: len(parts)] for rows in answer["rows"].values()), "Each query has rows."
    assert [list(answer["failures"]) for answer in answers[len(parts) :]] == [["Summaries"], ["Migrations"]]


def test_names_in_any_language_come_as_ascii(script: RealScript) -> None:
    name = 'Büro 東京 Сервер שרת 😀 "$(a)" \\ \'\n\x7f'
    (line,) = script.answers([ScriptQuestion(1, "ノード1", Part.STATES)], summaries(1, name))
    assert line.isascii()
    assert json.loads(line)["rows"]["Summaries"][0]["ElementName"] == name


def test_number_of_queries_does_not_depend_on_the_number_of_vms(script: RealScript) -> None:
    parts = (Part.CLUSTER, Part.STATES, Part.JOB_OWNERS, Part.LOADS, Part.TRAFFIC)
    for node, count in (("SMALL", 1), ("LARGE", 40)):
        script.answers([ScriptQuestion(number, node, part) for number, part in enumerate(parts)], summaries(count))
        assert sum(path.stat().st_size for path in script.folder.glob(f"{node} *.asked")) == sum(
            len(QUERIES[part.value]) for part in parts
        )


def test_node_that_hangs_holds_up_no_other(script: RealScript) -> None:
    stuck = ScriptQuestion(1_000, "STUCK", Part.JOB_OWNERS)
    script.write_tables(stuck, lambda _computer, _class: [{"Name": "late"}])
    (hangs := script.folder / "STUCK.hangs").touch()
    script.process.send(stuck)
    (line,) = script.answers([ScriptQuestion(1_001, "HV01", Part.STATES)], summaries(1))
    assert json.loads(line)["ask"] == 1_001
    hangs.unlink()
    assert json.loads(script.next_line())["rows"] == {"JobOwners": [{"Name": "late"}]}


def test_script_ends_with_its_input_although_a_query_hangs(tmp_path: Path) -> None:
    (tmp_path / "STUCK.hangs").touch()
    command = [*mock_powershell(tmp_path), "-InputFormat", "None", "-File", str(SCRIPT)]
    line = ScriptQuestion(1, "STUCK", Part.STATES).line()
    ended = subprocess.run(command, input=line, capture_output=True, timeout=120, check=False)
    assert (ended.returncode, ended.stdout, ended.stderr) == (0, b"", b"")
