"""What a crash leaves beside a shared lab has the lab's permissions, so that it shuts out no colleague."""

import os
import stat
import sys
from contextlib import closing
from pathlib import Path

import pytest

from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.lab.file.locking import LabLock, lock_path
from hvgui.lab.running.session import Session
from tests.harness.clusters.small_cluster import small_record

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="Windows has no modes")


def permissions_in(folder: Path) -> set[tuple[int, int]]:
    return {(stat.S_IMODE(path.stat().st_mode), path.stat().st_gid) for path in folder.iterdir()}


def share(path: Path, mode: int) -> tuple[int, int]:
    group = 5000 if os.geteuid() == 0 else os.getegid()
    os.chown(path, -1, group)
    path.chmod(mode)
    return mode, group


@pytest.mark.parametrize("mode", [0o600, 0o660, 0o666])
def test_lock_and_logs_have_the_permissions_of_their_lab(tmp_path: Path, mode: int) -> None:
    path = tmp_path / "team.hvlab"
    Session.new(small_record(), path=path).close()
    shared = share(path, mode)
    with closing(Session.open(path)):
        assert lock_path(path).exists()
        assert permissions_in(tmp_path) == {shared}


def test_lock_of_a_new_lab_has_its_permissions(tmp_path: Path) -> None:
    with closing(Session.new(small_record(), path=tmp_path / "new.hvlab")):
        assert len(permissions_in(tmp_path)) == 1


def test_lock_has_the_permissions_of_its_recording(tmp_path: Path) -> None:
    path = tmp_path / "team.hvrec"
    origin = ReadingOrigin("PRACTICE", is_practice=True)
    RecordingWriter.open(path, origin).close()
    shared = share(path, 0o660)
    with RecordingWriter.open(path, origin):
        assert permissions_in(tmp_path) == {shared}


def test_lock_that_was_left_before_it_was_shared_is_taken(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "team.hvlab"
    lock_path(path).touch()
    open_file = os.open

    def open_as_colleague(file: Path, flags: int, *mode: int) -> int:
        if flags & os.O_RDWR and not flags & os.O_EXCL:
            raise PermissionError
        return open_file(file, flags, *mode)

    monkeypatch.setattr(os, "open", open_as_colleague)
    lock = LabLock.taken(path)
    assert lock is not None
    assert LabLock.taken(path) is None
    lock.release()


def test_protected_lab_opens_read_only(tmp_path: Path) -> None:
    path = tmp_path / "course.hvlab"
    Session.new(small_record(), path=path).close()
    path.chmod(0o444)
    with closing(Session.open(path)) as session:
        assert session.is_read_only
        assert list(tmp_path.iterdir()) == [path]
