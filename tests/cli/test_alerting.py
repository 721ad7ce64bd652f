"""Whatever stops an unattended `hvgui report` or `hvgui follow` reaches the addresses, with its cause."""

import errno
import os
import re
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cli.alerting import Alerting
from hvgui.cli.arguments import parse
from hvgui.cli.commands import follow, report
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.recording.locks import window_claim
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.source import ConnectionTrouble, ReadingOrigin, TroubleKind
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.alerts.presence import announce_alerts, are_alerts_announced
from hvgui.real_cluster.practice.practice import PracticeSource
from tests.harness.real_cluster.own_servers import HOST, WebServer

NOTIFY = ("--notify", "to.txt")


@pytest.fixture
def web(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[WebServer]:
    monkeypatch.setenv("no_proxy", HOST)
    monkeypatch.setattr("apprise.NotifyBase.request_rate_per_sec", 0)
    monkeypatch.setattr(report, "RETRY_SECONDS", ())
    monkeypatch.chdir(tmp_path)
    with WebServer().running() as server:
        Path("to.txt").write_text(f"nonsense\n{server.address}\n")
        yield server


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ("report missing.json --record a.hvrec --only-news", "missing.json doesn't exist"),
        ("report --practice --risks renamed.hvlab", "renamed.hvlab"),
        ("report --practice --record gone/a.hvrec", "the folder gone doesn't exist"),
        ("follow --practice --risks renamed.hvlab", "renamed.hvlab"),
        ("follow --practice --record gone/a.hvrec", "the folder gone doesn't exist"),
    ],
)
def test_cause_is_sent_by_each_report_and_once_by_follow(web: WebServer, arguments: str, cause: str, capsys) -> None:
    for _ in range(2):
        assert main([*arguments.split(), *NOTIFY]) == 2
    assert [cause in post["message"] for post in web.posts] == [True] * (2 if "report" in arguments else 1)
    assert "Line 1 isn't an address" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "sent"),
    [
        ("report OFFICE --record My reports/a.hvrec", ["OFFICE: .* reports/a.hvrec"] * 2),
        ("report --risks", ["hvgui: .* --risks"] * 2),
        ("report OFFICE mailtos://me:s3cret@mail", ["an address"] * 2),
        ("follow --practice --seconds ten", ["Practice cluster: .* 'ten'"]),
        ("follow --practice --check --anonymise", []),
    ],
)
def test_mistake_in_the_command_line_is_sent(web: WebServer, arguments: str, sent: list[str], capsys) -> None:
    for _ in range(2):
        with pytest.raises(SystemExit, match="2"):
            main([*arguments.split(), *NOTIFY])
    for pattern, post in zip(sent, web.posts, strict=True):
        assert re.search(pattern, f"{post['title']} {post['message']}")
    assert "s3cret" not in str(web.posts)
    assert "usage: hvgui" in capsys.readouterr().err


@pytest.mark.parametrize("command", [report, follow])
def test_error_that_nobody_expects_is_sent_too(web: WebServer, command, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_name: str | None) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(command, "source_of", fail)
    with pytest.raises(OSError, match="space"):
        main([command.__name__.rpartition(".")[2], "--practice", *NOTIFY])
    assert "no space left" in web.posts[0]["message"]


def test_report_without_room_for_its_temporary_folder_says_so(web: WebServer, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("to.txt").write_text(web.address)
    monkeypatch.setattr("tempfile.tempdir", "gone")
    assert main(["report", "--practice", *NOTIFY]) == 1
    assert "free space" in web.posts[0]["message"]


@pytest.mark.slow
def test_only_a_failed_connection_is_followed_by_its_return(web: WebServer, monkeypatch: pytest.MonkeyPatch) -> None:
    def is_return_news() -> bool:
        return AlertOutbox(Path("a.hvrec-alerted"), [], pytest.fail).alerted().told.was_unread

    denied = ConnectionTrouble(TroubleKind.DENIED, "Access is denied.", is_final=True)
    monkeypatch.setattr(PracticeSource, "start", lambda _, deliver: deliver(denied))
    command = ["follow", "--practice", "--record", "a.hvrec", *NOTIFY]
    assert (main([*command, "--risks", "renamed.hvlab"]), is_return_news()) == (2, False)
    assert (main(command), main(command), is_return_news()) == (2, 2, True)
    assert ["denied" in post["message"] for post in web.posts] == [False, True]


def test_second_instance_sends_nothing(web: WebServer) -> None:
    first = FileLock.taken(Path("a.hvrec-alerted-lock"))
    assert main(["follow", "--practice", "--record", "a.hvrec", *NOTIFY]) == 2
    first.release()
    assert web.posts == []


@pytest.mark.slow
def test_ordered_end_sends_nothing_and_a_bad_line_keeps_its_exit_code(web: WebServer) -> None:
    assert main(["follow", "--practice", "--seconds", "0", *NOTIFY]) == 2
    assert web.posts == []
    assert main(["report", "small-business", *NOTIFY]) == 2
    assert "Line 1 isn't an address" in web.posts[0]["message"]


@pytest.mark.slow
def test_follow_starts_beside_a_window_and_keeps_its_recording(web: WebServer, monkeypatch, capsys) -> None:
    Path("to.txt").write_text(web.address)
    recording = Path("a.hvrec")
    seen = []

    def note_and_end(alerting: Alerting, status: FollowingStatus) -> None:
        announce(alerting, status)
        seen.append((status.recording, are_alerts_announced(status)))
        signal.raise_signal(signal.SIGTERM)

    announce = Alerting.announce
    monkeypatch.setattr(Alerting, "announce", note_and_end)
    claim = window_claim(recording)
    with RecordingWriter.open(recording, ReadingOrigin("PRACTICE", is_practice=True)):
        assert main(["follow", "--practice", "--record", str(recording), *NOTIFY]) == 0
    claim.release()
    assert seen == [(recording, True)]
    assert "window is writing" in capsys.readouterr().err
    assert web.posts == []


def test_presence_ends_with_its_lock_and_looking_blocks_nobody() -> None:
    status = FollowingStatus("A", is_practice=False)
    locks = [announce_alerts(status), announce_alerts(status)]
    for lock in locks:
        assert are_alerts_announced(status)
        assert not are_alerts_announced(FollowingStatus("B", is_practice=False))
        lock.release()
    assert not are_alerts_announced(status)


def test_follow_says_once_that_its_alerts_can_not_be_kept(web: WebServer) -> None:
    Path("a.hvrec-alerted").mkdir()
    with Alerting(parse(["follow", "--practice", "--record", "a.hvrec", *NOTIFY])) as alerting:
        alerting._outbox.post([Message("HV01 is down", (), Rating.BAD)])
        for _ in range(2):
            alerting.tell_troubles()
    assert [post["title"] for post in web.posts] == ["HV01 is down", "Practice cluster: Its alerts can't be kept"]
