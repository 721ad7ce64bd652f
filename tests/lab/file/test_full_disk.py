"""However little room there is, an intact lab of any version can be looked at, and is never called damaged."""

import contextlib
import shutil
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import VmId
from hvgui.lab.batch.unattended import open_unattended
from hvgui.lab.file.schema import VERSION, check_header
from hvgui.lab.file.upgrade import upgrade_file
from hvgui.lab.messages.errors import DamagedLabError, LabError
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.engine.driven_lab import driven

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="limits on the size of files are POSIX's")
LABS = Path(__file__).resolve().parents[2] / "data" / "labs"


@contextlib.contextmanager
def room_for(size_bytes: int) -> Iterator[None]:
    """Let every write beyond this size of a file fail."""
    if sys.platform != "win32":
        import resource  # noqa: PLC0415

        before = resource.getrlimit(resource.RLIMIT_FSIZE)
        handler = signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (size_bytes, before[1]))
        try:
            yield
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, before)
            signal.signal(signal.SIGXFSZ, handler)


@pytest.fixture(autouse=True)
def _without_other_files(monkeypatch: pytest.MonkeyPatch) -> None:
    """Unlike a full disk, the limit also applies to shared memory, and would cut compiled modules short."""
    monkeypatch.setattr("hvgui.lab.workers.progress.RawArray", lambda kind, length: (kind * length)())
    monkeypatch.setattr("hvgui.lab.workers.process_pool.RawValue", lambda kind, value: kind(value))
    monkeypatch.setattr(sys, "dont_write_bytecode", True)


@pytest.fixture(params=["1-r2-article.hvlab", "0.3/4-pool-history.hvlab"])
def path(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    return Path(shutil.copyfile(LABS / request.param, tmp_path / "old.hvlab"))


@pytest.mark.parametrize("size_bytes", [0, 50_000])
def test_old_lab_opens_read_only_with_its_past(path: Path, size_bytes: int, tmp_path: Path) -> None:
    before = path.read_bytes()
    with contextlib.ExitStack() as stack:
        with room_for(size_bytes):
            lab = stack.enter_context(driven(path))
            mark = lab.timeline.commands[2]
            lab.answer(lab.session.look_at(mark.time_ns, command=mark.number))
        assert (lab.session.is_read_only, lab.timeline.looking_at_ns) == (True, mark.time_ns)
        assert (list(tmp_path.iterdir()), path.read_bytes()) == ([path], before)
        copy = lab.answer(lab.session.save_as(tmp_path / "copy.hvlab"))
        assert lab.answer(lab.session.go_on_from_here()).accepted
    assert check_header(copy) == VERSION


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("size_bytes", [0, 50_000])
def test_commands_say_that_they_cannot_write(path: Path, size_bytes: int, is_converted: bool, tmp_path: Path) -> None:
    if is_converted:
        upgrade_file(path)
    before = {one: one.read_bytes() for one in tmp_path.iterdir()}
    words = r"Can't write .* the disk is full"
    with room_for(size_bytes), pytest.raises(LabError, match=words) as refused, open_unattended(path):
        pass
    assert not isinstance(refused.value, DamagedLabError)
    assert {one: one.read_bytes() for one in tmp_path.iterdir()} == before


@pytest.mark.parametrize("was_killed", [False, True])
def test_current_lab_opens_without_any_room(record: ClusterRecord, was_killed: bool, tmp_path: Path) -> None:
    with driven(tmp_path / "running" / "lab.hvlab", record) as lab:
        assert lab.ask(PauseVm(VmId(1))).accepted
        shutil.copytree(tmp_path / "running", tmp_path / "killed")
    for _ in range(2):  # the first attempt mustn't leave anything that hinders the second
        with room_for(0), driven(tmp_path / ("killed" if was_killed else "running") / "lab.hvlab") as lab:
            assert (lab.session.is_read_only, lab.timeline.undo_title) == (True, "Pause WEB01")


def test_recovery_into_a_folder_that_cannot_be_written_does_not_blame_the_lab(path: Path, tmp_path: Path) -> None:
    with pytest.raises(LabError, match=r"^Can't write") as refused:
        Session.salvage(path, tmp_path / "missing" / "saved.hvlab")
    assert not isinstance(refused.value, DamagedLabError)


def test_opening_removes_what_killed_runs_have_left(path: Path, tmp_path: Path) -> None:
    left = {
        ".a.hvlab.0123abcd.part": b"",
        ".a.hvlab.0123abcd.part-alive": b"",
        ".a.hvlab.0123abcd.part-journal": b"half",
        ".b.hvlab.before-v4.0123abcd.part": path.read_bytes()[:50],
        ".b.hvlab.before-v4.0123abcd.part-writing": b"",
        ".c.hvlab.0123abcd.part": path.read_bytes(),
    }
    for name, data in left.items():
        (tmp_path / name).write_bytes(data)
    Session.open(path).close()
    assert not list(tmp_path.glob(".*"))
