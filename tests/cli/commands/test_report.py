"""`hvgui report`, on mornings of the practice cluster. It only sends to servers of these tests."""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.exchange.building.sample_catalog import save_inherited_inventories
from hvgui.exchange.recording.locks import HeldByReportError, report_lock
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.recording.source import ConnectionTrouble, TroubleKind
from hvgui.lab.importing.recorded import read_recording
from hvgui.real_cluster.following import one_reading
from hvgui.real_cluster.following.session import WAITING_FOR_REPORT, FollowedSession
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.practice.practice import practice_record
from hvgui.requests.nodes.failures import PowerOnNode
from tests.harness.lazy_imports import needs_lazy_imports
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.mornings import NO_ANSWER, LoggedSource, Mornings, few_vms
from tests.harness.real_cluster.own_servers import HOST, MailServer, WebServer
from tests.harness.real_cluster.scripted_cluster import AsSteppedSource, ScriptedCluster

QUIET = "PRACTICE: Nothing is new, and no VM was down"
PHONE_LINES, PHONE_COLUMNS = 30, 45


@pytest.fixture
def mornings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Mornings:
    monkeypatch.setenv("no_proxy", HOST)
    return Mornings(tmp_path, monkeypatch, capsys, few_vms())


@pytest.fixture
def mail(mornings: Mornings) -> Iterator[MailServer]:
    with MailServer().running() as server:
        mornings.addresses.write_text(server.address)
        yield server


def is_free(recording: Path) -> bool:
    with suppress(HeldByReportError), report_lock(recording):
        return True
    return False


def fill(mornings: Mornings, name: str, share: float) -> None:
    cluster = mornings.simulated.world.cluster
    volume = next(volume for volume in cluster.volumes.values() if volume.name == name)
    cluster.put(replace(volume, used_bytes=round(share * volume.size_bytes)))


@pytest.mark.slow
def test_thirty_mornings_tell_each_event_once(tmp_path: Path, monkeypatch, capsys) -> None:
    mornings = Mornings(tmp_path, monkeypatch, capsys, short_or_long(few_vms, practice_record)())
    simulated = mornings.simulated
    fill(mornings, "Volume4", 0.5)
    reports = {}
    mailed = {}
    with MailServer().running() as mail:
        mornings.addresses.write_text(mail.address)
        for day in range(1, 31):
            if day == 5:
                down_count = mornings.crash(1)
            if day == 20:  # Nobody hears of this night until the morning after the next.
                late_count = mornings.crash(2)
            mornings.next_morning()
            fill(mornings, "Volume1", 0.3 + 0.002 * day)
            (simulated.silence if day == 12 else simulated.answer_again)("HV04")
            simulated.is_connected = day != 20
            options = ("--notify", mornings.addresses, "--only-news")
            reports[day] = mornings.report(*options, code=int(day == 20))
            if len(mail.mails) > len(mailed):
                mailed[day] = mail.subjects[-1]

    assert list(mailed) == [1, 5, 12, 13, 20, 21], mailed
    assert mailed[5] == f"PRACTICE: {down_count} VMs were down. HV02 stopped unexpectedly recently"
    assert reports[6]["node_failure"]["text"].endswith("at risk: HV02 dropped out of the cluster recently.")
    assert "would be down for about" in reports[2]["node_failure"]["text"]
    assert mailed[12] == "PRACTICE: HV04 doesn't answer. It isn't known whether a VM was down"
    assert mailed[13] == "PRACTICE: No longer found: HV04 doesn't answer. No VM was down"
    assert mailed[20] == "PRACTICE couldn't be read"
    assert mailed[21].startswith(f"PRACTICE: {late_count} VMs were down")
    for node, day in (("HV02", 5), ("HV03", 21)):
        assert [told for told, report in reports.items() if node in str(report["incidents"])] == [day]
    # Health warns of a crash for a week.
    crashes = {
        f"PRACTICE: Nothing is new. Still open: {node} stopped unexpectedly recently" for node in ("HV02", "HV03")
    }
    assert {report["answer"] for day, report in reports.items() if day not in mailed} == {QUIET, *crashes}
    # From 36 % to the critical 97 %, at 0.2 % a day
    (volume,) = (volume for volume in reports[30]["volumes"] if volume["key"] == "Volume1")
    assert volume["days_left"] == pytest.approx(305, rel=0.05)
    with Recording.open(mornings.recording) as recording:
        assert 7 <= (recording.last_ms - recording.detail_from_ms) / DAY_MS <= 9, "Older polls are thinned."
        assert len(list(recording.readings(0, recording.last_ms))) == 29
    _, text = mornings.run()
    assert sum(1 + len(line) // PHONE_COLUMNS for line in text.splitlines()) <= PHONE_LINES, text


@pytest.mark.slow
def test_cluster_that_is_not_read_is_the_news_every_time(mornings: Mornings, mail: MailServer) -> None:
    mornings.report()
    mornings.simulated.is_connected = False
    for _ in range(2):
        mornings.next_morning()
        report = mornings.report("--notify", mornings.addresses, "--only-news", code=1)
        assert (report["why_unread"], report["read"]) == (NO_ANSWER, "2026-11-02T09:00:00+00:00")
        assert not any(report[key] for key in ("remaining", "volumes", "node_failure", "incidents"))
    assert mail.subjects == ["PRACTICE couldn't be read"] * 2
    assert "It was last read at 09:00 on 2 Nov 2026." in mail.text()
    assert NO_ANSWER.replace("'", "&#39;") in mail.page()


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["collector", "nodes"])
def test_half_a_reading_shows_no_old_verdict(mornings: Mornings, fault: str) -> None:
    class Ailing(LoggedSource):
        def start(self, deliver) -> None:
            super().start(deliver)
            if fault == "collector":
                self.deliver(ConnectionTrouble(TroubleKind.FULL_READING, "The collector has failed."))
            else:
                self.read(180)

    mornings.report()
    mornings.next_morning()
    for name in ("HV01", "HV02", "HV03", "HV04") if fault == "nodes" else ():
        mornings.simulated.silence(name)
    mornings.make_source = lambda: Ailing(mornings.simulated)
    report = mornings.report(code=1)
    assert (report["answer"], report["volumes"]) == ("PRACTICE couldn't be read", [])


@pytest.mark.slow
def test_night_without_logs_is_not_quiet(mornings: Mornings, monkeypatch: pytest.MonkeyPatch) -> None:
    mornings.report()
    mornings.next_morning()
    monkeypatch.setattr(LoggedSource, "has_logs", False)
    monkeypatch.setattr("hvgui.real_cluster.following.one_reading._LOGS_PATIENCE_MS", -1)
    report = mornings.report()
    assert "It isn't known whether a VM was down" in report["answer"]
    assert report["has_news"]
    assert report["rating"] != "good"


@pytest.mark.slow
def test_node_that_stays_down_is_new_once_and_so_is_its_return(mornings: Mornings) -> None:
    mornings.report()
    mornings.crash(0, comes_back=False)
    told = []
    for day in range(4):
        if day == 2:
            mornings.simulated.apply(PowerOnNode(0))
            mornings.simulated.advance(600)
        mornings.next_morning()
        told.append(mornings.report())
    assert ["HV01" in str(report["incidents"]) for report in told] == [True, False, False, False]
    assert [report["has_news"] for report in told] == [True, False, True, False]
    assert told[1]["answer"] == "PRACTICE: Nothing is new. Still open: HV01 is down"
    assert [line["text"] for line in told[2]["gone"]] == ["HV01 is down."]


@pytest.mark.slow
def test_finding_is_new_once_and_only_fails_with_strict(mornings: Mornings, tmp_path: Path) -> None:
    mornings.report()
    mornings.next_morning()
    fill(mornings, "Volume1", 0.99)
    assert mornings.report()["answer"] == "PRACTICE: Volume1 is 99 % full. Still open: Volume4 is 86 % full"
    mornings.next_morning()
    report = mornings.report("--strict", code=1)
    assert report["answer"] == "PRACTICE: Nothing is new. Still open: Volume1 is 99 % full"
    assert mornings.run("--only-news") == (0, "")

    lab = Lab.load(mornings.recording)
    assert [line["key"] for line in report["remaining"]] == [finding.key for finding in lab.health().findings]
    lab.accept_risk(report["remaining"][0]["key"])
    lab.save(tmp_path / "office.hvlab")
    mornings.next_morning()
    report = mornings.report("--strict", "--risks", tmp_path / "office.hvlab")
    assert report["answer"] == "PRACTICE: Nothing is new. Still open: Volume4 is 86 % full"
    Lab.new(nodes=2, vms=1).save(tmp_path / "other.hvlab")
    assert mornings.run("--risks", tmp_path / "other.hvlab") == (2, "")


@pytest.mark.slow
def test_each_address_gets_the_news_that_it_has_missed(mornings: Mornings, mail: MailServer, tmp_path, monkeypatch):
    notify = ("--notify", mornings.addresses, "--only-news")
    with WebServer().running() as web:
        mornings.addresses.write_text(f"{mail.address}\n{web.address}/s3cret\n")
        mornings.report(*notify)
        mornings.crash(0)
        mornings.next_morning()
        assert "HV01" in mornings.run()[1], "A look by hand takes nothing away from the addresses."
        web.status = 500
        assert len(mornings.report(*notify, code=1)["undelivered"]) == 1
        retries = []
        pause = SimpleNamespace(monotonic=lambda: 0, sleep=lambda _: retries.append(is_free(mornings.recording)))
        monkeypatch.setattr("hvgui.exchange.delivery.queues.time", pause)
        monkeypatch.setattr("hvgui.cli.commands.report.RETRY_SECONDS", (1,))
        mornings.report(*notify, code=1)
        assert retries == [True], "A window needn't wait for the second try."
        (page,) = tmp_path.glob("*.html")
        assert page.name in mornings.errors
        assert "HV01" in page.read_text("utf-8")
        web.status = 200
        for _ in range(2):
            mornings.next_morning()
            mornings.report(*notify)
    assert ["HV01" in post["message"] for post in web.posts] == [False, True]
    assert ["HV01" in mail.text(number) for number in range(len(mail.mails))] == [False, True]
    for path in set(tmp_path.glob("office*")):
        assert b"s3cret" not in path.read_bytes()
        assert sys.platform == "win32" or not path.stat().st_mode & 0o077


@pytest.mark.slow
def test_report_uses_a_follower_until_its_polls_stop(mornings: Mornings) -> None:
    followed = LoggedSource(mornings.simulated)
    session = FollowedSession(followed, mornings.recording, listener=lambda _: None)
    try:
        session.work()
        mornings.report()
        assert mornings.sources[-1].full_readings == 0
        mornings.next_morning()
        fill(mornings, "Volume1", 0.99)
        assert "PRACTICE: Volume1 is 99 % full" in mornings.report()["answer"]
        assert mornings.sources[-1].full_readings == 1
        mornings.simulated.is_connected = False
        followed.read(5)
        session.work()
        assert mornings.report(code=1)["read"] == "2026-11-02T09:00:00+00:00"
    finally:
        session.close()


@pytest.mark.slow
def test_follower_waits_for_a_report_and_keeps_its_clock(mornings: Mornings) -> None:
    followed = LoggedSource(mornings.simulated)
    session = FollowedSession(followed, mornings.recording, listener=lambda _: None)
    try:
        with report_lock(mornings.recording):
            session.work()
            assert not session.connected.done()
            assert session.following.progress_text == WAITING_FOR_REPORT
        mornings.simulated.advance(300)
        mornings.report()
        for _ in range(2):
            followed.read(5)
            session.work()
        status = session.following
        assert (status.is_connected, status.why_not_recording, status.about_clock) == (True, "", "")
        assert status.progress_text == ""
    finally:
        session.close()
    with Recording.open(mornings.recording) as recording:
        assert recording.last_ms == mornings.simulated.now_ms


@pytest.mark.slow
@needs_lazy_imports
def test_kill_loses_neither_the_reading_nor_its_news(mornings: Mornings, mail: MailServer, tmp_path: Path) -> None:
    program = (
        "import os, sys; from hvgui.cli import main; from hvgui.exchange.delivery.recipients import Recipient\n"
        "Recipient.deliver = lambda *_: os._exit(9)\n"
        "main(sys.argv[1:])"
    )
    arguments = ["report", "--practice", "--record", str(mornings.recording), "--notify", str(mornings.addresses)]
    assert subprocess.run([sys.executable, "-c", program, *arguments], check=False, capture_output=True).returncode == 9
    with Recording.open(mornings.recording) as recording:
        assert recording.reading_at(recording.last_ms) is not None
    program = "import sys; from hvgui.cli import main; main(sys.argv[1:]); assert 'apprise' not in sys.modules"
    again = [sys.executable, "-c", program, *arguments[:-2], "--json"]
    assert json.loads(subprocess.run(again, check=True, capture_output=True).stdout)["has_news"]
    assert mail.mails == []


@pytest.mark.slow
def test_names_stay_text_in_the_page(tmp_path: Path, monkeypatch, capsys) -> None:
    record = few_vms()
    record = replace(record, vms=tuple(replace(vm, name=f"<b>{vm.name}") for vm in record.vms))
    mornings = Mornings(tmp_path, monkeypatch, capsys, record)
    mornings.report()
    mornings.crash(0)
    mornings.next_morning()
    mornings.report("--html", tmp_path / "page.html")
    page = (tmp_path / "page.html").read_text("utf-8")
    assert "&lt;b&gt;DC" in page
    assert "<b>" not in page


@pytest.mark.slow
def test_reading_through_powershell_waits_for_slow_logs(mornings: Mornings, monkeypatch: pytest.MonkeyPatch) -> None:
    scripted = ScriptedCluster(mornings.simulated)
    scripted.delay_ms = lambda question: 40_000 * (question.part is Part.EVENTS)

    def pass_time(text: str, _share: float) -> None:
        if text != "Connecting":
            scripted.pass_seconds(1)

    monkeypatch.setattr(one_reading, "_WAIT_SECONDS", 0.02)
    # The source's time passes on this thread, and may run far ahead of the session's.
    for patience in ("_ANSWER_PATIENCE_MS", "_LOGS_PATIENCE_MS"):
        monkeypatch.setattr(one_reading, patience, DAY_MS)
    with one_reading.todays_reading(AsSteppedSource(scripted), mornings.recording, pass_time) as reading:
        assert reading == mornings.recording
    assert not read_recording(mornings.recording).record.gaps.is_partial
    with Recording.open(mornings.recording) as recording:
        assert len({excerpt.node for excerpt in recording.log_excerpts()}) == 4


@pytest.mark.slow
def test_host_has_drives_and_no_question_on_nodes(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    *_, night, host = save_inherited_inventories(tmp_path, overwrite=False)
    assert main(["report", str(host), "--json"]) == 0
    report = json.loads(capsys.readouterr().out)
    assert (report["node_failure"], bool(report["volumes"])) == (None, True)
    assert main(["report", str(night)]) == 0
    assert "VMs were down" in capsys.readouterr().out.splitlines()[0]


@pytest.mark.slow
def test_old_inventory_says_its_date_in_the_answer(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["report", "inherited-cluster", "--strict"]) == 1
    text = capsys.readouterr().out
    assert text.startswith("LARK-CL1 as it was at 10:35 on 20 Oct 2026: Files is 96 % full. ")
    assert "Critical: PAYROLL has an ISO from a local disk. It stays offline if" in text
    assert "Cluster A is slow for storage" in text


@pytest.mark.parametrize(
    ("arguments", "why"),
    [
        ("", "either --practice"),
        ("--practice --only-news", "Add --record"),
        ("--practice --record a.txt", "ends with .hvrec"),
        ("small-business --record a.hvrec", "neither a running cluster nor an inventory"),
        ("missing.json", "missing.json doesn't exist"),
        ("../ --record a.hvrec", "is a folder"),
        ("--practice --notify missing.txt", "file of addresses"),
        ("--practice --risks missing.hvlab", "missing.hvlab"),
    ],
)
def test_bad_input_gets_a_sentence(arguments: str, why: str, tmp_path: Path, monkeypatch, capsys) -> None:
    monkeypatch.chdir(tmp_path)
    assert main(["report", *arguments.split()]) == 2
    assert why in capsys.readouterr().err
    assert not [path for path in tmp_path.iterdir() if path.is_file()]


@pytest.mark.slow
def test_first_line_keeps_the_time_left_when_the_trend_has_caught_up(mornings: Mornings) -> None:
    fill(mornings, "Volume4", 0.3)
    for share in (0.2, 0.2, 0.2, 0.2, 0.45, 0.45, 0.45, 0.53, 0.61, 0.69, 0.77, 0.85, 0.93):
        mornings.next_morning()
        fill(mornings, "Volume2", share)
        answer = mornings.report()["answer"]
    assert answer == "PRACTICE: Volume2 will be full in 14 hours"
    mornings.next_morning()
    fill(mornings, "Volume2", 0.8)
    report = mornings.report()
    assert "has grown" not in str(report["new"] + report["remaining"]), "It was cleaned up since."
