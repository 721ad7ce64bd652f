"""Recovering a damaged lab saves what is readable and reports what was lost."""

import contextlib
import sqlite3
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.reading import read_lab
from hvgui.lab.messages.errors import LabError, RestoreCanceledError
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm


@pytest.fixture
def path(bench: Callable[..., Any], tmp_path: Path) -> Path:
    """A lab with three commands, and saved states before the second and at the end."""
    path = tmp_path / "lab.hvlab"
    one = bench(path=path)
    loop = one.loop
    loop.set_speed(20.0)
    for number, request in enumerate((LiveMigrate(VmId(0), NodeId(1)), PauseVm(VmId(1)), ResumeVm(VmId(1)))):
        loop.play()
        one.go_on_until(20.0 * (number + 1))
        loop.pause()
        if number == 1:
            one.autosave.save_state(loop.world)
        loop.submit(request, answer := Future())
        one.turn()
        assert answer.result(0).accepted
    loop.close()
    return path


def changed(path: Path, statement: str) -> bytes:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute(statement)
        connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    return path.read_bytes()


@pytest.mark.slow
def test_damaged_event_loses_only_that_event(path: Path, tmp_path: Path) -> None:
    whole = read_lab(path)
    before = changed(path, "UPDATE event SET message = 'All is well' WHERE serial = 2")
    with pytest.raises(LabError, match="event 2"):
        Session.open(path)
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert path.read_bytes() == before
    assert (report.events_lost, report.commands_lost, report.commands_read) == (1, 0, 3)
    assert report.sentences == ("At least 1 of its events was lost.",)
    session = Session.open(report.to)
    assert session.opening().time_ns == whole.reached_ns == report.reached_ns
    session.close()


@pytest.mark.slow
def test_lost_state_is_replayed_from_the_previous_one(path: Path, tmp_path: Path) -> None:
    whole = read_lab(path)
    newest = "(SELECT max(number) FROM checkpoint)"
    changed(path, f"UPDATE checkpoint SET world = zeroblob(100) WHERE number = {newest}")  # noqa: S608 - ours
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert report.checkpoints_lost == 1
    assert report.reached_ns == whole.reached_ns
    assert verify(report.to).agrees


@pytest.mark.slow
def test_lost_command_after_the_last_state_ends_the_branch(path: Path, tmp_path: Path) -> None:
    newest = "(SELECT max(number) FROM checkpoint)"
    changed(path, f"DELETE FROM checkpoint WHERE number = {newest}")  # noqa: S608 - ours
    changed(path, "UPDATE command SET time_ns = time_ns + 1 WHERE number = 2")
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert (report.commands_read, report.commands_lost) == (1, 2)
    assert any("can't be replayed" in sentence for sentence in report.sentences)
    session = Session.open(report.to)
    assert session.opening().time_ns == report.reached_ns
    session.close()


@pytest.mark.slow
def test_overwritten_pages_lose_only_their_table(path: Path, tmp_path: Path) -> None:
    """Each table is overwritten in turn. The rest is recovered, or there is an error message."""
    whole = path.read_bytes()
    saved = 0
    for page in range(1, len(whole) // 4096):
        data = bytearray(whole)
        data[page * 4096 : (page + 1) * 4096] = b"\xff" * 4096
        path.write_bytes(data)
        to = tmp_path / f"{page}.hvlab"
        with contextlib.suppress(LabError):
            Session.salvage(path, to)
            Session.open(to).close()
            saved += 1
        assert path.read_bytes() == data
    assert saved >= len(whole) // 4096 // 2


@pytest.mark.slow
@pytest.mark.parametrize("missing_bytes", [1, 4096, 5000])
def test_file_that_was_cut_short_keeps_its_commands(path: Path, tmp_path: Path, missing_bytes: int) -> None:
    cut = path.read_bytes()[:-missing_bytes]
    path.write_bytes(cut)
    report = Session.salvage(path, tmp_path / "new.hvlab")
    assert report.commands_read == 3
    Session.open(report.to).close()
    assert path.read_bytes() == cut


def test_unreadable_file_is_reported(tmp_path: Path) -> None:
    path = tmp_path / "lab.hvlab"
    path.write_bytes(b"\x00" * 8192)
    with pytest.raises(LabError, match=r"Can't recover"):
        Session.salvage(path, tmp_path / "saved.hvlab")
    assert [one.name for one in tmp_path.iterdir()] == ["lab.hvlab"]


@pytest.mark.slow
def test_existing_file_is_not_overwritten(path: Path, tmp_path: Path) -> None:
    (tmp_path / "taken.hvlab").write_text("mine")
    with pytest.raises(LabError, match="already exists"):
        Session.salvage(path, tmp_path / "taken.hvlab")


@pytest.mark.slow
def test_tampered_table_is_skipped(path: Path, tmp_path: Path) -> None:
    changed(path, "ALTER TABLE event RENAME TO events")
    changed(path, "CREATE VIEW event AS SELECT * FROM events")
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert report.events_read == 0
    assert report.commands_read == 3


@pytest.mark.slow
def test_recovery_reports_progress_and_can_be_canceled_at_any_point(path: Path, tmp_path: Path) -> None:
    heard: list[float] = []
    Session.salvage(path, tmp_path / "whole.hvlab", heard.append)
    assert heard == sorted(heard)
    assert heard[0] > 0.0
    assert 0.6 <= heard[-1] <= 1.0
    names = {one.name for one in tmp_path.iterdir()}

    for stop_at in range(0, len(heard), max(1, len(heard) // 12)):
        so_far: list[float] = []

        def on_progress(fraction: float, so_far: list[float] = so_far, stop_at: int = stop_at) -> None:
            so_far.append(fraction)
            if len(so_far) > stop_at:
                raise RestoreCanceledError("called off")

        with pytest.raises(RestoreCanceledError):
            Session.salvage(path, tmp_path / "never.hvlab", on_progress)
        assert {one.name for one in tmp_path.iterdir()} == names, "nothing is left behind"


@pytest.mark.slow
def test_branch_with_an_absurd_length_is_not_followed(path: Path, tmp_path: Path) -> None:
    """A corrupted timestamp must not cause a replay of years."""
    changed(path, "UPDATE branch SET reached_ns = 9000000000000000000")
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert report.commands_read == 3
