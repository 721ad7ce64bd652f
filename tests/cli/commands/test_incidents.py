"""`hvgui incidents`: its text, JSON, report and bad input."""

import json
import shutil
from datetime import datetime
from pathlib import Path

import pytest

from hvgui import Lab, cli
from hvgui.cli.terminal import BAD_INPUT
from hvgui.exchange.building.sample_catalog import BAD_NIGHT_FILE
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.requests.nodes.failures import CrashNode
from hvgui.shipped import shipped_file
from tests.harness.inventories.written_inventory import write_inventory
from tests.harness.real_cluster.followed_night import VICTIM, FollowedNight


@pytest.fixture(scope="module")
def crash(tmp_path_factory):
    """A node fails on 2 November 2026 at 09:00:20 UTC, and the recording ends at 09:09."""
    night = FollowedNight(tmp_path_factory.mktemp("crash") / "night.hvrec", has_logs=True)
    night.simulated.apply(CrashNode(VICTIM))
    night.read(520)
    night.session.close()
    return night


@pytest.fixture(autouse=True)
def _folder(crash, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(crash.path, tmp_path)


def told(capsys, *arguments):
    assert cli.main(["incidents", *arguments, "--json"]) == 0
    return json.loads(capsys.readouterr().out)


def test_recording_is_told_as_json_and_html_and_stays_as_it_is(crash, capsys):
    (outage,) = told(capsys, "night.hvrec", "--html", "out.html")["incidents"]
    assert (outage["began"], outage["cause"]) == ("2026-11-02T09:00:20+00:00", "unknown")
    assert outage["nodes"] == [crash.victim] and outage["ended"] > outage["began"]
    assert [(vm["name"], vm["down_seconds"]) for vm in outage["vms"]] == [
        (vm.name, vm.down_seconds) for vm in crash.outage.vms
    ]
    assert outage["title"] in Path("out.html").read_text(encoding="utf-8")
    assert Path("night.hvrec").read_bytes() == crash.path.read_bytes()
    assert cli.main(["incidents", "night.hvrec", "--html", "out.html"]) == BAD_INPUT
    assert cli.main(["incidents", "night.hvrec", "--html", "out.html", "--force"]) == 0
    assert f"  {crash.victim_vms[0]} restarted on" in capsys.readouterr().out


def test_lab_file_is_told_on_its_own_clock(capsys):
    lab = Lab.new(nodes=3, vms=6, memory="256 GB", platform="2022")
    lab.run(seconds=60)
    lab.ask(CrashNode(VICTIM))
    lab.run(seconds=600)
    lab.save("night.hvlab")
    before = Path("night.hvlab").read_bytes()
    (outage,) = told(capsys, "night.hvlab")["incidents"]
    assert outage["began"] == "00:01:00" and outage["vms"][0]["down_seconds"] > 240
    assert told(capsys, "night.hvlab", "--since", "00:10:30")["incidents"] == []
    assert Path("night.hvlab").read_bytes() == before


@pytest.mark.slow
def test_inventory_is_told_from_its_logs_and_isnt_quiet_without_them(crash, capsys):
    record, collected = crash.simulated.world.cluster.record(), datetime.fromisoformat("2026-11-02T10:09+01:00")
    with Recording.open(crash.path) as recording:
        write_inventory(record, Path("logs.json"), collected, logs=recording.log_excerpts())
    write_inventory(record, Path("plain.json"), collected)
    (outage,) = told(capsys, "logs.json", "--since", "1h")["incidents"]
    assert (outage["began"][:16], outage["nodes"]) == ("2026-11-02T10:00", [crash.victim])
    assert told(capsys, "plain.json")["summary"].startswith("It isn't known what happened")


@pytest.mark.slow(but=["1d-1min"])
@pytest.mark.parametrize(
    ("earlier", "later"),
    [
        ("2026-11-02", "2026-11-02 09:08"),
        ("2026-11-02T10:02+01:00", "2026-11-02T09:08Z"),
        ("22:00", "9:08"),
        ("1d", "1min"),
    ],
)
def test_since_leaves_out_what_was_over(capsys, earlier, later):
    assert len(told(capsys, "night.hvrec", "--since", earlier)["incidents"]) == 1
    after = told(capsys, "night.hvrec", "--since", later)
    assert (after["incidents"], after["read"]["began"]) == ([], "2026-11-02T09:08:00+00:00")


def test_time_after_the_end_of_the_file_isnt_called_quiet(capsys):
    assert told(capsys, "night.hvrec", "--since", "2027-01-01")["read"]["sources"] == []


@pytest.mark.parametrize("options", [[], ["--json"]])
def test_control_characters_dont_reach_the_terminal(crash, capsys, options):
    with RecordingWriter.open(Path("night.hvrec"), crash.source.origin) as recorder:
        recorder.add(SeenChange(crash.simulated.now_ms, Change.CONFIGURATION, sentence="Odd\x1b[2J\x9b2J\u202e"))
    assert cli.main(["incidents", "night.hvrec", *options]) == 0
    printed = capsys.readouterr().out
    assert "Odd" in printed and printed.replace("\n", "").isprintable()


@pytest.mark.parametrize(
    "arguments",
    [
        ["missing.hvrec"],
        ["."],
        ["text.hvrec"],
        ["night.hvrec", "--since", "teatime", "--html", "out.html"],
        ["night.hvrec", "--since", "22"],
        ["night.hvrec", "--since", "99999999d"],
        ["night.hvrec", "--since", "9999-12-31T23:59-12:00"],
        ["night.hvrec", "--html", "night.hvrec", "--force"],
    ],
)
def test_bad_input_gets_one_line_and_writes_nothing(capsys, arguments):
    Path("text.hvrec").write_text("hello", encoding="utf-8")
    assert cli.main(["incidents", *arguments]) == BAD_INPUT
    printed = capsys.readouterr()
    assert (printed.out, printed.err.count("\n"), Path("out.html").exists()) == ("", 1, False)


def test_time_before_the_beginning_of_the_file_isnt_called_quiet(capsys):
    answer = told(capsys, "night.hvrec", "--since", "2026-01-01")
    (unread,) = answer["not_read"]
    assert (unread["began"], unread["ended"]) == ("2026-01-01T00:00:00+00:00", answer["read"]["began"])


@pytest.mark.slow
def test_events_of_patch_nights_lie_in_the_period_and_rule_out_no_failure(capsys):
    answer = told(capsys, "inherited-cluster", "--html", "out.html")
    assert answer["read"]["began"] == answer["maintenance"][0]["began"] == answer["not_read"][0]["began"]
    assert "known whether anything failed" in answer["summary"]
    assert "known whether anything failed" in Path("out.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_bad_night_has_its_repeats_gathered_except_in_json(capsys):
    night = str(shipped_file(f"samples/{BAD_NIGHT_FILE}"))
    values = told(capsys, night, "--html", "night.html")
    assert [len(values[key]) for key in ("incidents", "problems", "changes", "unplaced")] == [25, 2, 1, 1]
    merge = values["problems"][0]
    assert (merge["ended"], merge["parts"][0]["error"]) == (None, "a file is in use by another process")
    assert cli.main(["incidents", night]) == 0
    report = Path("night.html").read_text(encoding="utf-8")
    assert capsys.readouterr().out.count("The guest of BUILD2 crashed") == 1
    assert report.count("<h2") == 6
    assert "UTC+02:00" in report
    assert "Simulated" not in report


@pytest.mark.slow
def test_report_of_a_lab_says_that_it_is_simulated(capsys):
    told(capsys, "small-business", "--html", "lab.html")
    report = Path("lab.html").read_text(encoding="utf-8")
    assert "nothing here happened on a real cluster" in report
    assert "Times are on the lab" in report


@pytest.mark.slow
def test_night_is_not_green_beside_a_failed_vm_that_no_event_explains(capsys):
    inventory = json.loads(shipped_file(f"samples/{BAD_NIGHT_FILE}").read_text(encoding="utf-8"))
    for log in inventory["incidentLogs"]:
        log["Events"] = []
    next(group for group in inventory["groups"] if group["Name"] == "TEST2")["State"] = "Failed"
    Path("quiet.json").write_text(json.dumps(inventory), encoding="utf-8")
    assert told(capsys, "quiet.json", "--html", "quiet.html")["summary"].endswith("TEST2 had failed.")
    assert "conclusion good" not in Path("quiet.html").read_text(encoding="utf-8")
