"""Lab locations: SQLite URIs, links, network drives and read-only folders."""

import contextlib
import os
import sqlite3
import sys
from pathlib import Path, PurePath, PurePosixPath, PureWindowsPath

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.files.sqlite_files import sqlite_uri
from hvgui.lab.file import connection as file_connection
from hvgui.lab.file.locking import LabLock
from hvgui.lab.file.reading import read_lab
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import PauseVm


@pytest.mark.parametrize(
    ("path", "address"),
    [
        (PureWindowsPath(r"\\server\share\labs\one lab.hvlab"), "file:////server/share/labs/one%20lab.hvlab?mode=ro"),
        (PureWindowsPath(r"C:\labs\100%.hvlab"), "file:///C:/labs/100%25.hvlab?mode=ro"),
        (PureWindowsPath(r"\\?\C:\labs\a.hvlab"), "file:///C:/labs/a.hvlab?mode=ro"),
        (PureWindowsPath(r"\\?\UNC\server\share\a.hvlab"), "file:////server/share/a.hvlab?mode=ro"),
        (PurePosixPath("/labs/what? #1.hvlab"), "file:///labs/what%3F%20%231.hvlab?mode=ro"),
    ],
)
def test_address_has_no_authority(path: PurePath, address: str) -> None:
    """SQLite refuses `file://server/...`, which is what `as_uri` returns for a share."""
    assert sqlite_uri(path, mode="ro") == address


@pytest.mark.parametrize(
    "name",
    [
        "what #1 100%.hvlab",
        "a.hvlab" if sys.platform == "win32" else "what?.hvlab",
        "Straße 仮想.hvlab",
        "a&b=c;d.hvlab",
    ],
)
def test_sqlite_finds_the_file_by_its_address(tmp_path: Path, name: str) -> None:
    with contextlib.closing(sqlite3.connect(sqlite_uri(tmp_path / name, mode="rwc"), uri=True)) as connection:
        connection.execute("CREATE TABLE t (x)")
    assert [path.name for path in tmp_path.iterdir()] == [name]


LINUX = r"""22 28 0:21 / / rw,relatime - ext4 /dev/sda1 rw
40 22 0:50 / /mnt/team\040labs rw,relatime shared:1 - cifs //server/share rw,vers=3.1.1
41 22 0:51 / /labs rw - nfs4 server:/labs rw
42 22 0:52 / /labs/mine rw - tmpfs tmpfs rw
43 22 0:53 / /remote rw - fuse.sshfs me@server: rw"""
MACOS = """/dev/disk3s1s1 on / (apfs, sealed, local, read-only, journaled)
//me@server/share on /Volumes/share (smbfs, nodev, nosuid, mounted by me)"""


def test_network_drives_are_recognized_by_their_type() -> None:
    linux = file_connection.kinds_in_mountinfo(LINUX)
    macos = file_connection.kinds_in_mount_list(MACOS)
    remote = ("/mnt/team labs/a", "/labs", "/remote")
    assert [file_connection.is_remote(linux, PurePosixPath(folder)) for folder in remote] == [True] * 3
    assert not file_connection.is_remote(linux, PurePosixPath("/labs/mine/labs"))
    assert not file_connection.is_remote(linux, PurePosixPath("/srv"))
    assert file_connection.is_remote(macos, PurePosixPath("/Volumes/share/labs"))
    assert not file_connection.is_remote(macos, PurePosixPath("/Users/me"))


@pytest.fixture
def lab(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab that was closed cleanly."""
    path = tmp_path / "labs" / "lab.hvlab"
    Session.new(record, seed=2, path=path).close()
    return path


def ask(session: Session) -> None:
    """Pause a VM and wait until the command is saved."""
    answer = session.submit(PauseVm(VmId(1)))
    while not answer.done():
        session.work()
    assert answer.result().accepted


def killed(lab: Path, folder: Path) -> Path:
    """Copy a lab as a crash leaves it, with the command only in the log."""
    session = Session.open(lab)
    ask(session)
    folder.mkdir()
    for path in lab.parent.glob("lab.hvlab*"):
        if not path.name.endswith(("-lock", "-shm")):
            (folder / path.name).write_bytes(path.read_bytes())
    session.close()
    return folder / lab.name


def test_network_lab_has_no_write_ahead_log(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (file_connection, file_connection):
        monkeypatch.setattr(module, "is_on_network", lambda _: True)
    Session.open(lab).close()
    session = Session.open(lab)
    connection = session._loop.autosave._file.connection  # type: ignore[union-attr]
    assert connection.execute("PRAGMA journal_mode").fetchone() == ("delete",)
    assert connection.execute("PRAGMA synchronous").fetchone() == (3,)
    ask(session)
    assert read_lab(lab).last_command == 1, "others can read it meanwhile"
    session.close()
    assert [path.name for path in lab.parent.iterdir()] == ["lab.hvlab"]


def test_network_lab_applies_the_log_of_a_killed_session(
    lab: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    left = killed(lab, tmp_path / "share")
    for module in (file_connection, file_connection):
        monkeypatch.setattr(module, "is_on_network", lambda _: True)
    session = Session.open(left)
    assert not session.is_read_only
    session.close()
    assert read_lab(left).last_command == 1


def test_lab_with_a_log_is_readable_in_a_read_only_location(
    lab: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """SQLite can't create the log's index in a backup or on a DVD. (Root can write to any folder.)"""
    left = killed(lab, tmp_path / "backup")
    before = {path.name: path.read_bytes() for path in left.parent.iterdir()}
    monkeypatch.setattr(LabLock, "taken", lambda _: None)
    session = Session.open(left)
    assert session.is_read_only
    assert session.opening().record.vms[1].state.value == "paused"
    session.close()
    assert {path.name: path.read_bytes() for path in left.parent.iterdir()} == before


@pytest.mark.skipif(sys.platform == "win32", reason="links need a right of their own on Windows")
@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_lab_has_one_writer_across_all_its_paths(lab: Path, tmp_path: Path, link: object) -> None:
    other = tmp_path / "other.hvlab"
    link(lab, other)  # type: ignore[operator]
    for first, second in ((lab, other), (other, lab)):
        one = Session.open(first)
        two = Session.open(second)
        assert (one.is_read_only, two.is_read_only) == (False, True)
        two.close()
        one.close()
    ask(session := Session.open(other))
    session.close()
    assert read_lab(lab).last_command == 1
    assert other.is_symlink() is (link is os.symlink)
