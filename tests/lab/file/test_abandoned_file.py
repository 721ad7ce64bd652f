"""A lab that a full disk has driven into memory returns to its file when there is room again."""

import errno
import shutil
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING
from unittest import mock

import pytest

from hvgui.cluster.records.events import Level
from hvgui.cluster.values.ids import VmId
from hvgui.lab.file.abandoned_file import LOOK_SECONDS, RETRY_SECONDS
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.locking import LabLock
from hvgui.lab.file.reading import read_lab
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.engine.driven_lab import driven

if TYPE_CHECKING:
    from tests.lab.conftest import Bench

_FULL = OSError(errno.ENOSPC, "No space left on device")


def _pause(one: Bench, vm: int) -> Receipt:
    answer: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, PauseVm(VmId(vm)), answer))
    one.turn()
    return answer.result(0)


def _wait(one: Bench, seconds: float = LOOK_SECONDS) -> None:
    one.clock.now += seconds
    one.turn()


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "full.hvlab"


@pytest.fixture
def lost(bench: Callable[..., Bench], path: Path, expect_log: Callable[[str], AbstractContextManager[object]]) -> Bench:
    """A lab with one request in its file, and a second one only in memory."""
    one = bench(path=path)
    assert _pause(one, 0).command == 1
    with expect_log("continues in memory"), mock.patch.object(one.autosave.lab, "commit", side_effect=_FULL):
        assert _pause(one, 1).command is None
    return one


def test_saving_resumes_with_the_whole_history_when_there_is_room(lost: Bench, path: Path) -> None:
    with mock.patch.object(shutil, "disk_usage", return_value=SimpleNamespace(free=4096)):
        _wait(lost)
    assert (lost.autosave.why_lost, read_lab(path).last_command) == ("the disk is full", 1)
    _wait(lost)
    assert (lost.autosave.why_lost, read_lab(path).last_command) == ("", 2)
    assert _pause(lost, 3).command == 3
    assert LabLock.taken(path) is None
    told = [event.level for frame in lost.frames for event in frame.events if event.code == "lab-file"]
    assert told == [Level.ERROR, Level.INFORMATION]
    assert lost.loop.seconds_until_resume is None


def test_failed_attempt_keeps_the_file_and_is_repeated_later(lost: Bench, path: Path) -> None:
    with mock.patch.object(LabFile, "_copy", side_effect=_FULL) as copy:
        _wait(lost)
        _wait(lost)
    assert (copy.call_count, read_lab(path).last_command) == (1, 1)
    _wait(lost, RETRY_SECONDS)
    assert read_lab(path).last_command == 2


def test_changes_of_another_program_are_not_replaced(lost: Bench, path: Path) -> None:
    with driven(path) as other:
        assert other.ask(PauseVm(VmId(3))).accepted
    theirs = path.read_bytes()
    _wait(lost, RETRY_SECONDS)
    assert (lost.autosave.why_lost, path.read_bytes()) == ("the disk is full", theirs)


def test_deleted_file_is_not_created_again(lost: Bench, path: Path) -> None:
    path.unlink()
    _wait(lost)
    assert not path.exists()


def test_lab_that_was_saved_elsewhere_stays_there(lost: Bench, path: Path) -> None:
    lost.autosave.move_to(path.with_name("other.hvlab"), lost.loop.world, name="Lab", seed=7)
    _wait(lost)
    assert (lost.autosave.path.name, read_lab(path).last_command) == ("other.hvlab", 1)
