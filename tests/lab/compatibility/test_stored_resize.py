"""A resize that a lab stored before file version 17 took no time, so the commands after it still find their VM free."""

import contextlib
import sqlite3
from pathlib import Path

import msgspec
import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.generation import GENERATION
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.file.reading import read_lab
from hvgui.lab.file.schema import checksum
from hvgui.lab.file.upgrade import with_instant_resize
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import PauseVm
from hvgui.requests.vms.resize import ResizeVm
from tests.harness.engine.driven_lab import driven

WEB = VmId(1)
RESIZE = ResizeVm(WEB, vcpus=2, skips_restart=True)


def command_row(request: object) -> tuple[object, ...]:
    row = (1, 1, 0, "", "Resize", msgspec.msgpack.encode(request))
    return (*row, checksum(row))


@pytest.fixture
def path(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab as 0.15 wrote it, with a resize and a pause in the same instant, and without any later state."""
    path = tmp_path / "old.hvlab"
    with driven(path, record) as lab:
        assert lab.ask(RESIZE).accepted
        assert lab.ask(PauseVm(WEB)).accepted
        lab.run_to(5)
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        row = connection.execute("SELECT * FROM command ORDER BY number").fetchone()
        stored = msgspec.msgpack.encode({"do": "resize-vm", "vm": WEB, "memory_bytes": 0, "vcpus": 2})
        query = "UPDATE command SET request = ?, checksum = ? WHERE number = ?"
        connection.execute(query, (stored, checksum((*row[:5], stored)), row[0]))
        connection.execute("DELETE FROM moment")
        connection.execute("DELETE FROM checkpoint WHERE command > 0")
        connection.execute("UPDATE lab SET value = ? WHERE key = 'engine'", (str(GENERATION - 1),))
        connection.execute("PRAGMA user_version = 16")
    return path


def test_replay_undo_and_redo_keep_the_command_after_it(path: Path) -> None:
    with driven(path) as lab:

        def web() -> tuple[VmState, int]:
            return next((vm.state, vm.vcpus) for vm in lab.record().vms if vm.id == WEB)

        assert web() == (VmState.PAUSED, 2)
        assert lab.answer(lab.session.undo()).accepted
        assert web() == (VmState.RUNNING, 2)
        assert lab.answer(lab.session.redo()).accepted
        assert web() == (VmState.PAUSED, 2)
        lab.answer(lab.session.look_at(NANOSECONDS))
        assert next(vm.state for vm in lab.shown.record.vms if vm.id == WEB) is VmState.PAUSED


def test_runbook_keeps_the_step_after_it(path: Path) -> None:
    assert [step.title for step in runbook_of(path).steps] == ["Shut down, resize and start WEB01", "Pause WEB01"]


def test_recovery_converts_it_too(path: Path) -> None:
    recovered = Session.salvage(path, path.with_name("saved.hvlab")).to

    assert read_lab(recovered).commands[0].request == RESIZE


def test_resize_of_today_and_damaged_row_stay_as_they_are() -> None:
    of_today = command_row(ResizeVm(WEB, vcpus=2))
    damaged = (*command_row({"do": "resize-vm", "vm": WEB})[:-1], 0)

    assert with_instant_resize(of_today) == of_today
    assert with_instant_resize(damaged) == damaged
