"""`hvgui follow`, on the practice cluster and on sources that the tests move. None of them contacts a computer."""

import json
import math
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import closing
from datetime import datetime
from pathlib import Path

import pytest

from hvgui.cli import main, terminal
from hvgui.cli.commands import follow
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ConnectionTrouble, SourceMessage, TroubleKind
from hvgui.lab.importing.recorded import read_recording
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session_thread import SessionThread
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.real_cluster.counted_cluster import CountedCluster
from tests.harness.real_cluster.own_servers import MailServer
from tests.harness.real_cluster.stepped_source import SteppedSource

Story = Callable[[SteppedSource], None]
Followed = Callable[..., tuple[int, list[str], str]]
SQL01, HV01, HV02 = VmId(2), NodeId(0), NodeId(1)
PATIENCE = ("--seconds", "60")
"""A signal ends the command long before this, unless its test fails."""


@pytest.fixture(autouse=True)
def _without_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whether connecting takes long enough for a line of progress depends on the computer."""
    monkeypatch.setattr(terminal, "_PROGRESS_INTERVAL_SECONDS", math.inf)


@pytest.fixture
def followed(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Followed:
    """Return a function that follows a story, and returns the exit code, the lines and the error output."""

    def run(story: Story, *options: str) -> tuple[int, list[str], str]:
        source, last_ms = SteppedSource(SimulatedCluster(practice_record())), []
        start, take, calculate = source.start, follow._Following._on_update, SessionThread.calculate

        def tell(deliver: Callable[[SourceMessage], None]) -> None:
            start(deliver)
            story(source)
            last_ms.append(source.now_ms())

        def take_and_end(following: follow._Following, update: Update) -> None:
            take(following, update)
            if update.reading.time_ms >= last_ms[0]:
                signal.raise_signal(signal.SIGTERM)

        def calculate_at_once(thread: SessionThread, work: Callable[[], object]) -> Future[object]:
            """The story's readings come without a pause, and would overtake a forecast."""
            wait([result := calculate(thread, work)])
            return result

        monkeypatch.setattr(SessionThread, "calculate", calculate_at_once)
        monkeypatch.setattr(source, "start", tell)
        monkeypatch.setattr(follow, "source_of", lambda _: source)
        monkeypatch.setattr(follow, "_POLL_SECONDS", 0.01)
        monkeypatch.setattr(follow._Following, "_on_update", take_and_end)
        code = main(["follow", "--practice", *PATIENCE, *options])
        output = capsys.readouterr()
        assert source.is_closed
        return code, output.out.splitlines(), output.err

    return run


def migration(source: SteppedSource) -> None:
    source.simulated.apply(LiveMigrate(SQL01, HV02))
    for _ in range(9):
        source.read(10)


@pytest.mark.slow
def test_practice_prints_a_line_that_says_it_is_simulated(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "practice.hvrec"
    assert main(["follow", "--practice", "--seconds", "0", "--json", "--record", str(path)]) == 0
    reading = json.loads(capsys.readouterr().out.splitlines()[0])
    assert datetime.fromisoformat(reading["time"]).tzinfo is not None
    assert (reading["simulated"], reading["tasks"], len(reading["vms"])) == (True, [], 48)
    assert reading["nodes"][0] == {"name": "HV01", "state": "up", "answers": True}
    assert reading["vms"][0] == {
        "id": practice_record().vms[0].guid,
        "name": "DC01",
        "node": "HV01",
        "state": "running",
    }
    assert main(["follow", "--practice", "--seconds", "0", "--record", str(path)]) == 0
    assert "PRACTICE (simulated)  Connected." in capsys.readouterr().out
    with closing(Recording.open(path)) as recording:
        assert recording.origin.is_practice


def test_text_tells_a_migration(followed: Followed) -> None:
    code, lines, errors = followed(migration)
    assert (code, len(lines), errors) == (0, 3, "")
    assert lines[1].endswith("PRACTICE  Live migration of SQL01 to HV02 has begun.")
    assert "Live migration of SQL01 to HV02 took 23 s" in lines[2]


@pytest.mark.slow
def test_json_has_each_reading_and_the_end_of_a_task(followed: Followed) -> None:
    readings = [json.loads(line) for line in followed(migration, "--json")[1]]
    tasks = [task for reading in readings for task in reading["tasks"]]
    assert (len(readings), readings[0]["vms"][SQL01]["node"], readings[-1]["vms"][SQL01]["node"]) == (
        10,
        "HV01",
        "HV02",
    )
    assert (tasks[0]["state"], tasks[0]["vm_name"], tasks[0]["target"]) == ("running", "SQL01", "HV02")
    assert tasks[-1]["state"] == "succeeded"
    assert 0 < tasks[-1]["blackout_seconds"] < 20 < tasks[-1]["seconds"]


@pytest.mark.slow
def test_nothing_stale_is_printed_when_the_connection_is_lost(followed: Followed) -> None:
    def story(source: SteppedSource) -> None:
        source.simulated.apply(LiveMigrate(SQL01, HV02))
        source.read()
        source.simulated.is_connected = False
        source.deliver(ConnectionTrouble(TroubleKind.LOST, "The cluster is gone."))
        source.read()

    code, lines, errors = followed(story, "--json")
    last = json.loads(lines[-1])
    assert (code, errors) == (1, "hvgui: The cluster is gone.\n")
    assert [(node["state"], node["answers"]) for node in last["nodes"]] == [("unknown", False)] * 4
    assert [(vm["node"], vm["state"]) for vm in last["vms"]] == [("unknown", "unknown")] * 48
    assert [(task["state"], task["seconds"]) for task in last["tasks"]] == [("unknown", None)]


def test_vms_of_an_isolated_node_are_unknown(followed: Followed) -> None:
    def story(source: SteppedSource) -> None:
        source.simulated.apply(CrashNode(HV01))
        source.read(25)

    last = json.loads(followed(story, "--json")[1][-1])
    assert last["nodes"][0] == {"name": "HV01", "state": "isolated", "answers": False}
    assert {vm["state"] for vm in last["vms"] if vm["node"] == "HV01"} == {"unknown"}
    assert [event["code"] for event in last["events"]] == ["node-isolated", "coordinator-changed"]


def test_failure_to_connect_is_one_sentence(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    source = SteppedSource(SimulatedCluster(practice_record()))
    monkeypatch.setattr(
        source, "start", lambda deliver: deliver(ConnectionTrouble(TroubleKind.DENIED, "Denied.", is_final=True))
    )
    monkeypatch.setattr(follow, "source_of", lambda _: source)
    assert main(["follow", "--practice"]) == 2
    assert tuple(capsys.readouterr()) == ("", "hvgui: Denied.\n")


def test_computer_without_powershell_is_told_what_works(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("hvgui.exchange.inventory.collector.find_powershell", lambda: None)
    assert main(["follow", "OFFICE", "--record", str(tmp_path / "office.hvrec")]) == 2
    assert capsys.readouterr().err.endswith("in the cluster's domain, or try the practice cluster.\n")
    assert not list(tmp_path.glob("office*"))


@pytest.mark.slow
def test_full_disk_is_reported_once_and_the_cluster_is_still_followed(
    followed: Followed, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fill_up(*_: object) -> None:
        error = sqlite3.OperationalError("database or disk is full")
        error.sqlite_errorcode = sqlite3.SQLITE_FULL
        raise error

    monkeypatch.setattr("hvgui.exchange.recording.recorder.is_too_large", fill_up)
    code, lines, errors = followed(migration, "--record", str(tmp_path / "office.hvrec"))
    assert (code, len(lines)) == (1, 3)
    assert errors == "hvgui: Can't record to office.hvrec because the disk is full. Free some space on it.\n"


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ([], "either the name"),
        (["no name"], "isn't a valid cluster name"),
        (["no name", "--practice"], "either the name"),
        (["--practice", "--seconds", "-1"], "0 or more"),
        (["--practice", "--seconds", "nan"], "0 or more"),
        (["--practice", "--record", "ours.hvlab"], "ends with .hvrec"),
        (["--practice", "--record", "missing/ours.hvrec"], "doesn't exist"),
        (["--practice", "--record", "letter.hvrec"], "letter.hvrec"),
    ],
)
def test_bad_input_gets_a_sentence(
    options: list[str], words: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    letter = tmp_path / "letter.hvrec"
    letter.write_text("Dear reader")
    assert main(["follow", *options]) == 2
    output = capsys.readouterr()
    assert (output.out, output.err.count("\n"), letter.read_text()) == ("", 1, "Dear reader")
    assert words in output.err


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows can't send Ctrl+C to one process")
def test_lines_come_at_once_and_ctrl_c_keeps_the_recording(tmp_path: Path) -> None:
    path = tmp_path / "practice.hvrec"
    command = [sys.executable, "-m", "hvgui", "follow", "--practice", *PATIENCE, "--record", str(path)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        assert "Connected." in process.stdout.readline()
        process.send_signal(signal.SIGINT)
        errors = [line for line in process.communicate()[1].splitlines() if not line.startswith("Connecting: ")]
    assert (errors, process.returncode) == ([], 130)
    Recording.open(path).close()


@pytest.mark.slow
@needs_powershell
def test_short_recording_still_gets_the_settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, path = CountedCluster(tmp_path, 1, 2), tmp_path / "large.hvrec"
    monkeypatch.setattr(follow, "source_of", lambda _: cluster.source())
    with cluster.as_windows():
        assert main(["follow", "LARGE", "--seconds", "0", "--record", str(path)]) == 0
    record = read_recording(path).record
    assert (record.gaps.is_partial, [len(vm.disks) for vm in record.vms]) == (False, [2, 2])
    assert record.nodes[0].root_reserve_bytes == 16 * 2**30


@pytest.mark.slow
@pytest.mark.parametrize("refuses", [False, True])
def test_notify_mails_an_alert_or_fails(followed: Followed, tmp_path: Path, monkeypatch, refuses: bool) -> None:
    def crash(source: SteppedSource) -> None:
        source.simulated.apply(CrashNode(HV02))
        for _ in range(4):
            source.read(10)

    def tick_and_wait(thread: SessionThread, result: Future[object]) -> None:
        """The story's last reading ends the command, which would overtake the search for incidents."""
        wait([result])

    monkeypatch.setattr(SessionThread, "wake_after", tick_and_wait)
    with MailServer().running() as mail:
        mail.refuses = refuses
        (tmp_path / "to.txt").write_text(mail.address)
        code, _, errors = followed(crash, "--notify", str(tmp_path / "to.txt"))
    assert (code, "The alert is kept" in errors) == (int(refuses), refuses)
    assert ["HV02" in subject for subject in mail.subjects] == [True] * (not refuses)
