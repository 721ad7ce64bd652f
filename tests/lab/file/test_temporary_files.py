"""Labs are written atomically, by one writer, and leave no temporary files."""

import errno
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cli.terminal import BAD_INPUT
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.files.replacing import any_file
from hvgui.lab.batch.unattended import open_unattended
from hvgui.lab.file import connection, temporary_files
from hvgui.lab.file.opening import write_new_lab
from hvgui.lab.file.reading import read_lab
from hvgui.lab.file.temporary_files import atomic_lab_write
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session

INVENTORY = Path(__file__).parents[2] / "exchange" / "data" / "synthetic-2012r2.json"
Limit = Callable[[int], None]


@pytest.fixture
def disk(monkeypatch: pytest.MonkeyPatch) -> Limit:
    """Limit lab files to a number of 4 KB pages, so that SQLite reports a full disk.

    With 0, the error occurs only when the written data is flushed.
    """

    def limit(pages: int) -> None:
        def harden(connection: sqlite3.Connection) -> None:
            connection.execute(f"PRAGMA max_page_count = {pages}")

        def sync(_path: Path) -> None:
            raise OSError(errno.ENOSPC, "No space left on device")

        if pages:
            monkeypatch.setattr(connection, "harden", harden)
        else:
            monkeypatch.setattr("hvgui.exchange.files.atomic_write.sync_file", sync)

    return limit


@pytest.fixture
def lab(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab that is the only file in its folder."""
    path = tmp_path / "old.hvlab"
    write_new_lab(record, path, seed=1, name="Old")
    return path


REHEARSED = ("rehearse", "chaos-night", "--force", "--lab")
BALANCED = ("balance", "--apply")


@pytest.mark.slow(but=["12-words0"])
@pytest.mark.parametrize(
    ("pages", "words"),
    [
        (12, ("new", "--larger", "--vms", "200", "--force")),
        (0, ("new", "--force")),
        (0, ("inventory", str(INVENTORY), "--force", "-o")),
        (0, REHEARSED),
        (12, REHEARSED),
        (40, REHEARSED),
    ],
)
def test_full_disk_leaves_the_old_lab(
    lab: Path, disk: Limit, capsys: pytest.CaptureFixture[str], pages: int, words: tuple[str, ...]
) -> None:
    before = lab.read_bytes()
    disk(pages)
    assert cli.main([*words, str(lab)]) == BAD_INPUT
    told = capsys.readouterr()
    sentence = told.err.splitlines()[-1]
    assert sentence.startswith(f"hvgui: Can't write {lab} because the disk is full.")
    assert ("The rehearsal stopped at" in sentence) is (pages > 0 and words is REHEARSED)
    assert told.out == ""
    assert lab.read_bytes() == before
    assert [path.name for path in lab.parent.iterdir()] == ["old.hvlab"]


@pytest.mark.slow
def test_full_disk_leaves_an_unattended_lab_unchanged(lab: Path, disk: Limit) -> None:
    before = lab.read_bytes()
    disk(14)
    with pytest.raises(LabError, match="because the disk is full") as refused, open_unattended(lab) as opened:
        opened.wait_until(lambda _: False, lambda _: None)
    assert str(lab) in str(refused.value)
    assert ".part" not in str(refused.value)
    assert lab.read_bytes() == before
    assert [path.name for path in lab.parent.iterdir()] == ["old.hvlab"]


def test_full_disk_is_reported_when_even_a_copy_does_not_fit(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    connect = sqlite3.connect

    def limited(path: Path, **options: Any) -> sqlite3.Connection:
        connection = connect(path, **options)
        if str(path).endswith(".part"):
            connection.execute("PRAGMA max_page_count = 5")
        return connection

    monkeypatch.setattr(sqlite3, "connect", limited)
    with pytest.raises(LabError) as refused, open_unattended(lab):
        pass
    assert str(refused.value) == f"Can't write {lab} because the disk is full."
    assert [path.name for path in lab.parent.iterdir()] == ["old.hvlab"]


def test_incomplete_draft_does_not_replace_the_lab(lab: Path) -> None:
    before = lab.read_bytes()
    with pytest.raises(LabError, match=r"old\.hvlab"), atomic_lab_write(lab, any_file) as draft:
        draft.write_bytes(before[:12_288] + bytes(4_096) + before[16_384:])
    assert lab.read_bytes() == before
    assert [path.name for path in lab.parent.iterdir()] == ["old.hvlab"]


@pytest.mark.slow
def test_lab_that_is_open_is_not_overwritten(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    session = Session.open(lab)
    for words in (("new", "--force"), ("inventory", str(INVENTORY), "--force", "-o"), REHEARSED, BALANCED):
        assert cli.main([*words, str(lab)]) == BAD_INPUT
        assert capsys.readouterr().err == (
            f"hvgui: Can't write {lab} because it's open in hvgui. Close it there, or use another name.\n"
        )
    session.close()
    assert read_lab(lab).name == "Old"
    assert cli.main(["new", "--force", str(lab)]) == 0
    assert read_lab(lab).name != "Old"


KILLED = """
import sys
from pathlib import Path
from typing import Any
from hvgui.lab.file.autosave import Autosave
from hvgui.cli import main

keep_up = Autosave.keep_up
def stop(autosave, world, *, is_idle):
    keep_up(autosave, world, is_idle=is_idle)
    autosave.save_state(world)
    print("there", flush=True)
    sys.stdin.readline()
Autosave.keep_up = stop
main(["rehearse", "chaos-night", "--lab", sys.argv[1]])
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="SIGKILL is POSIX's")
def test_next_writer_cleans_up_after_a_killed_rehearsal(tmp_path: Path, record: ClusterRecord) -> None:
    others = [".notes.txt.0123abcd.part", ".x.hvlab.part", "mine.part"]
    for name in others:
        (tmp_path / name).write_text("mine")
    command = [sys.executable, "-c", KILLED, str(tmp_path / "night.hvlab")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "there\n"
        left = {path.name for path in tmp_path.iterdir()} - set(others)
        assert any(name.endswith(".part") for name in left)
        write_new_lab(record, tmp_path / "one.hvlab", seed=1, name="One")
        assert {path.name for path in tmp_path.iterdir()} == {*left, *others, "one.hvlab"}, "it's alive"
        process.send_signal(signal.SIGKILL)
        process.communicate()
    write_new_lab(record, tmp_path / "two.hvlab", seed=1, name="Two")
    assert {path.name for path in tmp_path.iterdir()} == {*others, "one.hvlab", "two.hvlab"}


def test_draft_from_the_released_version_is_kept_while_it_is_open(
    lab: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The other program has the file open, but holds no lock."""
    draft = lab.with_name(".old.hvlab.0123abcd.part")
    session = Session.new(record, seed=1, path=draft)
    temporary_files.remove_abandoned_drafts(lab.parent)
    assert draft.exists()
    session.close()
    temporary_files.remove_abandoned_drafts(lab.parent)
    assert [path.name for path in lab.parent.iterdir()] == ["old.hvlab"]
