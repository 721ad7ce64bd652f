"""Whatever stops an unattended `hvgui report` or `hvgui follow` reaches the addresses, with its cause."""

import errno
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cli.commands import follow, report
from hvgui.exchange.files.file_lock import FileLock
from tests.harness.real_cluster.own_servers import HOST, WebServer

NOTIFY = ("--notify", "to.txt")


@pytest.fixture
def web(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[WebServer]:
    monkeypatch.setenv("no_proxy", HOST)
    monkeypatch.setattr("apprise.NotifyBase.request_rate_per_sec", 0)
    monkeypatch.chdir(tmp_path)
    with WebServer().running() as server:
        Path("to.txt").write_text(f"nonsense\n{server.address}\n")
        yield server


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ("report missing.json --record a.hvrec --only-news", "missing.json"),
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


@pytest.mark.parametrize("command", [report, follow])
def test_error_that_nobody_expects_is_sent_too(web: WebServer, command, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_name: str | None) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(command, "source_of", fail)
    with pytest.raises(OSError, match="space"):
        main([command.__name__.rpartition(".")[2], "--practice", *NOTIFY])
    assert "no space left" in web.posts[0]["message"]


def test_second_instance_sends_nothing(web: WebServer) -> None:
    first = FileLock.taken(Path("a.hvrec-alerted-lock"))
    assert main(["follow", "--practice", "--record", "a.hvrec", *NOTIFY]) == 2
    first.release()
    assert web.posts == []


@pytest.mark.thorough
def test_ordered_end_sends_nothing_and_a_bad_line_keeps_its_exit_code(web: WebServer) -> None:
    assert main(["follow", "--practice", "--seconds", "0", *NOTIFY]) == 2
    assert web.posts == []
    assert main(["report", "small-business", *NOTIFY]) == 2
    assert "Line 1 isn't an address" in web.posts[0]["message"]
