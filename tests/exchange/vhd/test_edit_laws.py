"""Every edit of every kind of disk keeps what it doesn't name, and leaves a usable disk however it ends."""

import errno
import json
import os
import shutil
import struct
import subprocess
import sys
import uuid
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import asdict, replace

from hvgui.cli import main
from hvgui.cluster.values.units import MIB
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.files.sparse_files import is_sparse
from hvgui.exchange.vhd import edits
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import VhdImage, open_image
from hvgui.exchange.vhd.rewriting import replacement_of, same_disk_writer
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.vhdx_format import MetadataItem
from hvgui.exchange.vhd.writing import VhdxWriter, create_disk, new_file

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs modes and symbolic links")
FORMATS = {".vhd": "vpc", ".vhdx": "vhdx"}
QEMU_DISKS = [
    (".vhd", "subformat=dynamic"),
    (".vhd", "subformat=dynamic,force_size=on"),
    (".vhd", "subformat=fixed,force_size=on"),
    (".vhdx", "subformat=dynamic,block_size=1M"),
    (".vhdx", "subformat=fixed,block_size=8M"),
]
CHANGE = b"changed!" * 512
CHANGE_AT = 3 * MIB
LARGER_BYTES = 20 * MIB


def qemu(*words: object) -> str:
    return subprocess.run(["qemu-img", *map(str, words)], capture_output=True, text=True, check=True).stdout


def data_of(path: Path) -> bytes:
    with open_image(path) as image:
        return image.read(0, image.size_bytes)


def metadata_of(path: Path) -> dict[str, object]:
    status = path.stat()
    found: dict[str, object] = {"mode": status.st_mode, "owner": (status.st_uid, status.st_gid)}
    with open_image(path) as image:
        found |= {"block": image.block_bytes, "content_id": image.content_id, "parents": list(image.parent_paths())}
        if isinstance(image, VhdImage):
            return found | asdict(image.footer)
        return found | asdict(image.parameters) | {"creator": image.creator, "regions": image.other_regions()}


def changed_child(parent: Path, child: Path) -> Path:
    child.parent.mkdir(exist_ok=True)
    create_disk(child, VhdType.DIFFERENCING, parent=parent)
    with replacement_of(child) as file, open_image(child) as image:
        writer = same_disk_writer(file, image)
        writer.write(CHANGE_AT, CHANGE)
        writer.finish()
    return child


def edit(action: str, disk: Path, child: Path) -> None:
    if action == "compact":
        edits.compact(disk)
    elif action == "expand":
        edits.expand(disk, LARGER_BYTES)
    else:
        edits.merge(child)


def expected_data(action: str, before: bytes) -> bytes:
    if action == "expand":
        return before.ljust(LARGER_BYTES, b"\0")
    return before[:CHANGE_AT] + CHANGE + before[CHANGE_AT + len(CHANGE) :] if action == "merge" else before


NAMED = {
    "compact": set(),
    "expand": {"size_bytes", "content_id", "unique_id", "stored_geometry"},
    "merge": {"content_id", "unique_id"},
}


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("qemu-img") is None, reason="qemu-img isn't installed")
@pytest.mark.parametrize(
    ("action", "ending", "options"),
    [(action, *disk) for action in NAMED for disk in QEMU_DISKS if action != "compact" or "fixed" not in disk[1]],
)
def test_edit_keeps_what_it_does_not_name(tmp_path: Path, action: str, ending: str, options: str) -> None:
    raw = tmp_path / "data.raw"
    raw.write_bytes(b"first" * 1000 + bytes(9 * MIB - 10_000) + b"last!" * 1000)
    made = tmp_path / "made"
    qemu("convert", "-f", "raw", "-O", FORMATS[ending], "-o", options, raw, made)
    disk = tmp_path / f"disk{ending}"
    disk.write_bytes(made.read_bytes())  # Without holes.
    disk.chmod(0o640)
    link = tmp_path / f"link{ending}"
    link.symlink_to(disk)
    child = changed_child(disk, tmp_path / "vms" / f"child{ending}")
    before = metadata_of(disk)
    expected = expected_data(action, data_of(disk))

    edit(action, link, child)

    changed = {name for name, value in metadata_of(disk).items() if value != before[name]}
    # QEMU would measure its own disk by the geometry, which can't express the new size.
    assert changed - ({"creator"} if action == "expand" and ending == ".vhd" else set()) <= NAMED[action]
    assert ("content_id" in changed) is (action != "compact")
    assert link.is_symlink()
    assert not is_sparse(disk)
    assert not check_disk(disk)
    assert json.loads(qemu("info", "--output=json", "-f", FORMATS[ending], disk))["virtual-size"] == len(expected)
    raw.write_bytes(expected)
    qemu("compare", "-f", "raw", "-F", FORMATS[ending], raw, disk)
    converted = tmp_path / "converted.vhdx"
    edits.convert(disk, converted, VhdType.DYNAMIC)
    qemu("compare", "-f", "raw", "-F", "vhdx", raw, converted)
    assert metadata_of(converted)["physical_sector_bytes"] == 512
    assert not converted.stat().st_mode & 0o007


@pytest.mark.parametrize("action", NAMED)
def test_edit_keeps_what_another_program_has_added(tmp_path: Path, action: str) -> None:
    disk = tmp_path / "disk.vhdx"
    create_disk(disk, VhdType.DYNAMIC, 4 * MIB)
    items = (MetadataItem(uuid.UUID(int=1), 1, b"of the file"), MetadataItem(uuid.UUID(int=2), 3, b"of the disk"))
    regions = {uuid.UUID(int=3): struct.pack("<I", 7).ljust(MIB, b"\0")}
    with new_file(disk, Privacy.USUAL, any_file) as file, open_image(disk) as image:
        parameters = replace(image.parameters, other_items=items, block_bytes=MIB)
        VhdxWriter(file, parameters, uuid.uuid4(), "another", regions).finish()
    edit(action, disk, changed_child(disk, tmp_path / "child.vhdx"))
    after = metadata_of(disk)
    assert (after["other_items"], after["regions"], after["creator"]) == (items, regions, "another")
    assert not check_disk(disk)


@pytest.mark.parametrize("ending", FORMATS)
def test_compacted_child_keeps_its_paths_from_another_computer(tmp_path: Path, ending: str) -> None:
    (tmp_path / "there").mkdir()
    create_disk(tmp_path / "there" / f"base{ending}", VhdType.DYNAMIC, 4 * MIB)
    changed_child(tmp_path / "there" / f"base{ending}", tmp_path / "there" / f"child{ending}")
    child = (tmp_path / "there").rename(tmp_path / "here") / f"child{ending}"
    before = metadata_of(child)
    edits.compact(child)
    assert metadata_of(child) == before


@pytest.mark.parametrize("ending", FORMATS)
@pytest.mark.parametrize(
    "command",
    [
        "merge vms/a.*",
        "expand base.* --size 8MB",
        "create base.* --size 4MB --force",
        "convert other.* base.* --force",
    ],
)
def test_child_in_another_folder_fails_visibly_and_can_be_reconnected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], command: str, ending: str
) -> None:
    monkeypatch.chdir(tmp_path)
    for name in ("base", "other"):
        create_disk(Path(name + ending), VhdType.DYNAMIC, 4 * MIB)
    changed_child(Path(f"base{ending}"), Path(f"vms/a{ending}"))
    stale = Path(f"vms/b{ending}")
    create_disk(stale, VhdType.DIFFERENCING, parent=Path(f"base{ending}"))
    assert main(["vhd", *command.replace(".*", ending).split()]) == 0
    with pytest.raises(VhdError, match="is a different disk or has been modified"):
        data_of(stale)
    (kept,) = tmp_path.glob(f"base.before-*{ending}")
    assert f"reconnect CHILD --parent {subprocess.list2cmdline([str(kept)])}" in capsys.readouterr().out
    edits.reconnect(stale, kept)
    assert data_of(stale) == bytes(4 * MIB)


def test_old_files_never_replace_each_other(tmp_path: Path) -> None:
    disk = tmp_path / "a.vhd"
    create_disk(disk, VhdType.DYNAMIC, MIB)
    kept = [edits.expand(disk, size) for size in (2 * MIB, 3 * MIB)]
    assert [len(data_of(path)) for path in kept] == [MIB, 2 * MIB]


def test_disk_with_another_name_is_refused_unless_a_killed_edit_has_left_that(tmp_path: Path) -> None:
    disk = tmp_path / "a.vhd"
    create_disk(disk, VhdType.DYNAMIC, MIB)
    os.link(disk, tmp_path / "a.before-expand.vhd")
    assert edits.expand(disk, 2 * MIB).name == "a.before-expand.vhd"
    os.link(disk, tmp_path / "b.vhd")
    with pytest.raises(VhdError, match="hard links"):
        edits.compact(disk)


_CHANGING_CALLS = {"write", "link", "replace", "rename", "unlink", "fsync", "posix_fallocate", "ftruncate", "chmod"}


def watched(work: Callable[[], None], before_call: Callable[[], None]) -> None:
    """Do something before each call with which a piece of work changes the file system."""

    def on_event(_frame: object, event: str, function: object) -> None:
        if event != "c_call" or function.__name__ not in _CHANGING_CALLS:
            return
        if getattr(function, "__module__", None) == "posix" or "Buffered" in repr(function):
            before_call()

    sys.setprofile(on_event)
    try:
        work()
    finally:
        sys.setprofile(None)


@pytest.mark.slow
@pytest.mark.parametrize("ending", FORMATS)
@pytest.mark.parametrize("action", NAMED)
def test_disk_is_usable_at_every_moment_and_after_any_failure(tmp_path: Path, action: str, ending: str) -> None:
    before = bytes(4 * MIB)
    usable = (before, expected_data(action, before))

    def attempt(failing_call: int) -> int:
        """Return the number of calls. Before each, the files are as a kill would leave them."""
        folder = tmp_path / str(failing_call)
        folder.mkdir()
        disk = folder / f"disk{ending}"
        create_disk(disk, VhdType.DYNAMIC, len(before))
        child = changed_child(disk, folder / f"child{ending}")
        seen = []

        def before_call() -> None:
            seen.append(failing_call > 0 or data_of(disk) in usable)
            if len(seen) == failing_call:
                raise OSError(errno.ENOSPC, "No space left on device")

        try:
            watched(lambda: edit(action, disk, child), before_call)
        except VhdError:
            assert data_of(disk) == before
            assert {path.name for path in folder.iterdir()} == {disk.name, child.name}
        else:
            assert data_of(disk) == usable[1]
        assert all(seen)
        shutil.rmtree(folder)
        return len(seen)

    call_count = attempt(0)
    assert call_count > 5
    for number in range(1, call_count + 1):
        attempt(number)
