"""No edit touches a disk that another program has locked, or replaces one that it has changed meanwhile."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from hvgui.cluster.values.units import MIB
from hvgui.exchange.vhd import edits
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs the locks of POSIX")

BASE, CHILD, OTHER = Path("base.vhd"), Path("child.vhd"), Path("other.vhd")
LONG_EDITS = {
    "compact": (BASE, lambda watch: edits.compact(BASE, watch=watch)),
    "expand": (BASE, lambda watch: edits.expand(BASE, 8 * MIB, watch=watch)),
    "merge into it": (BASE, lambda watch: edits.merge(CHILD, watch=watch)),
    "merge it": (CHILD, lambda watch: edits.merge(CHILD, watch=watch)),
    "convert onto it": (OTHER, lambda watch: edits.convert(BASE, OTHER, VhdType.FIXED, watch=watch, overwrite=True)),
}
"""The disk that the other program uses, and the edit."""
EDITS = LONG_EDITS | {
    "reconnect": (CHILD, lambda _: edits.reconnect(CHILD, BASE)),
    "convert it": (BASE, lambda _: edits.convert(BASE, Path("new.vhd"), VhdType.FIXED)),
    "create onto it": (OTHER, lambda _: create_disk(OTHER, VhdType.DYNAMIC, MIB, overwrite=True)),
}
LOCKS = {"one byte, as QEMU": "lockf(file, fcntl.LOCK_SH, 1, 100)", "the file": "flock(file, fcntl.LOCK_EX)"}


@pytest.fixture(autouse=True)
def _in_a_folder_with_disks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    create_disk(BASE, VhdType.DYNAMIC, 4 * MIB)
    create_disk(OTHER, VhdType.DYNAMIC, 4 * MIB)
    create_disk(CHILD, VhdType.DIFFERENCING, parent=BASE)


@contextmanager
def locked(disk: Path, lock: str = LOCKS["one byte, as QEMU"]) -> Iterator[None]:
    program = f"import fcntl, sys; file = open(sys.argv[1], 'r+b'); fcntl.{lock}; print(flush=True); sys.stdin.read()"
    with subprocess.Popen(
        [sys.executable, "-Sc", program, disk], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as other:
        assert other.stdout.readline()
        yield


def files() -> dict[str, int]:
    return {path.name: path.stat().st_ino for path in Path().iterdir()}


@pytest.mark.parametrize("lock", LOCKS)
@pytest.mark.parametrize("name", EDITS)
def test_locked_disk_is_not_edited(name: str, lock: str) -> None:
    disk, edit = EDITS[name]
    before = files()
    with locked(disk, LOCKS[lock]), pytest.raises(VhdError, match="another program is using it"):
        edit(lambda *_: None)
    assert files() == before
    edit(lambda *_: None)
    assert files() != before


@pytest.mark.parametrize("name", LONG_EDITS)
def test_disk_that_is_locked_during_an_edit_is_not_replaced(name: str) -> None:
    disk, edit = LONG_EDITS[name]
    before = files()
    with ExitStack() as held, pytest.raises(VhdError, match=f"another program is using {disk.name}"):
        edit(lambda *_: held.enter_context(locked(disk)))
    assert files() == before


@pytest.mark.parametrize("name", LONG_EDITS)
def test_disk_that_is_written_during_an_edit_is_not_replaced(name: str) -> None:
    disk, edit = LONG_EDITS[name]
    os.utime(disk, (0, 0))
    before = files()

    def write(*_progress: int) -> None:
        with disk.open("r+b") as file:
            file.write(b"c")  # The same as before, so that the disk stays readable.

    with pytest.raises(VhdError, match=f"has changed {disk.name}"):
        edit(write)
    assert files() == before
