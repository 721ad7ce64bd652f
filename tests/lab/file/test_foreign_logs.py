"""Logs left behind by killed sessions are applied only to their own lab."""

from pathlib import Path

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.batch.verification import verify
from hvgui.lab.file import connection
from hvgui.lab.file.reading import read_lab
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm


def ask(session: Session, *requests: Request) -> None:
    """Submit a request and wait until it is saved."""
    for request in requests:
        answer = session.submit(request)
        while not answer.done():
            session.work()
        assert answer.result().accepted


def left_by_a_kill(session: Session) -> dict[str, bytes]:
    """Return the files as they are on disk now."""
    return {
        path.name: path.read_bytes()
        for path in session.path.parent.glob(f"{session.path.name}*")
        if not path.name.endswith("-lock")
    }


def put(folder: Path, files: dict[str, bytes]) -> None:
    """Write files to an otherwise empty folder."""
    for path in folder.iterdir():
        path.unlink()
    for name, data in files.items():
        (folder / name).write_bytes(data)


@pytest.fixture
def path(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab that was closed after a command."""
    folder = tmp_path / "labs"
    session = Session.new(record, seed=2, path=folder / "lab.hvlab")
    ask(session, PauseVm(VmId(1)))
    session.close()
    return folder / "lab.hvlab"


def test_own_log_is_applied(path: Path) -> None:
    session = Session.open(path)
    ask(session, ResumeVm(VmId(1)), PauseVm(VmId(1)))
    left = left_by_a_kill(session)
    session.close()
    put(path.parent, left)
    assert read_lab(path).last_command == 3
    session = Session.open(path)
    assert session.notice == ""
    session.close()
    assert verify(path).agrees
    assert [one.name for one in path.parent.iterdir()] == ["lab.hvlab"]


@pytest.mark.slow
def test_own_log_is_applied_however_often_it_restarted(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "MAX_LOG_BYTES", 20_000)
    session = Session.open(path)
    for number in range(12):
        ask(session, ResumeVm(VmId(1)), PauseVm(VmId(1)))
        left = left_by_a_kill(session)
        beside = path.with_name("beside")
        beside.mkdir(exist_ok=True)
        put(beside, left)
        assert read_lab(beside / path.name).last_command == 3 + 2 * number
    session.close()


@pytest.mark.slow
def test_log_is_not_applied_to_a_restored_backup(path: Path) -> None:
    backup = path.read_bytes()
    session = Session.open(path)
    ask(session, ResumeVm(VmId(1)), LiveMigrate(VmId(0), NodeId(1)))
    left = left_by_a_kill(session)
    session.close()
    put(path.parent, {**left, path.name: backup})
    assert read_lab(path).last_command == 1, "whoever only reads it sees the backup, too"
    assert path.read_bytes() == backup
    assert Session.salvage(path, path.with_name("saved.hvlab")).commands_read == 1
    path.with_name("saved.hvlab").unlink()
    session = Session.open(path)
    assert session.opening().record.vms[1].state.value == "paused"
    assert "wasn't applied" in session.notice
    assert "lab.hvlab-wal.unused" in session.notice
    session.close()
    assert verify(path).agrees
    assert sorted(one.name for one in path.parent.iterdir()) == ["lab.hvlab", "lab.hvlab-wal.unused"]


def test_log_is_not_applied_to_another_lab_with_the_same_name(path: Path, record: ClusterRecord) -> None:
    session = Session.open(path)
    ask(session, ResumeVm(VmId(1)))
    left = left_by_a_kill(session)
    session.close()
    Session.new(record, seed=9, name="Another", path=path.with_name("another.hvlab")).close()
    another = path.with_name("another.hvlab").read_bytes()
    put(path.parent, {**left, path.name: another})
    assert (read_lab(path).name, read_lab(path).last_command) == ("Another", 0)
    # A new lab in the place of one that was deleted.
    put(path.parent, {name: data for name, data in left.items() if name != path.name})
    session = Session.new(record, seed=9, name="New", path=path)
    session.close()
    assert (read_lab(path).name, read_lab(path).last_command) == ("New", 0)
    assert [one.name for one in path.parent.iterdir()] == ["lab.hvlab"]


def test_log_of_an_open_lab_is_not_applied_to_its_copy(path: Path) -> None:
    session = Session.open(path)
    file = session._loop.autosave.lab
    assert file is not None
    file.copy_to(path.with_name("copy.hvlab"), Privacy.USUAL)
    ask(session, ResumeVm(VmId(1)))
    left = left_by_a_kill(session)
    copy = path.with_name("copy.hvlab").read_bytes()
    session.close()
    put(path.parent, {**left, path.name: copy})
    assert read_lab(path).last_command == 1
