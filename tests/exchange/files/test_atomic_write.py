"""Files are written completely or not at all, and what a killed writer leaves is removed by the next one."""

import errno
import os
import stat
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from hvgui.exchange.files.access_lists import has_own_entries, only_for
from hvgui.exchange.files.atomic_write import (
    atomic_write,
    empty_draft,
    replace_file,
    write_files_atomically,
    write_text_atomically,
)
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import KeptFileError, any_file
from hvgui.exchange.vhd.writing import new_file

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs a limit on the size of files")
LIMITED = "import resource, sys; resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100))\n"
"""Simulate a disk that limits every file to 100 bytes."""


def names(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.iterdir())


def test_draft_is_removed_only_if_its_writer_is_dead(tmp_path: Path) -> None:
    code = (
        "import os, pathlib; from hvgui.exchange.vhd.writing import Privacy, new_file\n"
        f"with new_file(pathlib.Path({str(tmp_path / 'killed.vhd')!r}), Privacy.USUAL): os._exit(9)"
    )
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 9
    assert any(name.endswith(".part") for name in names(tmp_path))
    with new_file(tmp_path / "living.vhd", Privacy.USUAL) as file:
        file.write(b"disk")
        write_text_atomically(["text"], tmp_path / "other.txt", Privacy.USUAL)
    assert names(tmp_path) == ["living.vhd", "other.txt"]


def test_no_file_is_replaced_when_a_later_one_has_no_room(tmp_path: Path) -> None:
    script, report = tmp_path / "a.ps1", tmp_path / "a.html"
    write_files_atomically({script: b"old", report: b"old"}, Privacy.USUAL)
    code = LIMITED + (
        "from pathlib import Path; from hvgui.exchange.files.atomic_write import Privacy, write_files_atomically\n"
        "from hvgui.exchange.files.replacing import any_file\n"
        "write_files_atomically({Path(sys.argv[1]): b'new', Path(sys.argv[2]): bytes(200)}, Privacy.USUAL, any_file)"
    )
    done = subprocess.run([sys.executable, "-Bc", code, script, report], capture_output=True, text=True, check=False)
    assert f"File too large: '{report}'" in done.stderr
    assert (script.read_bytes(), report.read_bytes(), names(tmp_path)) == (b"old", b"old", ["a.html", "a.ps1"])


@pytest.mark.slow
def test_unbuffered_output_that_is_cut_off_is_an_error(tmp_path: Path) -> None:
    code = LIMITED + "from hvgui.cli import main; sys.exit(main(['validate', 'article-lab', '--json']))"
    with (tmp_path / "out.json").open("w") as output:
        done = subprocess.run([sys.executable, "-uBc", code], stdout=output, stderr=subprocess.PIPE, check=False)
    assert (done.returncode, done.stderr) == (2, b"hvgui: can't write the output: File too large.\n")


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.parametrize("mode", [0o600, 0o660, 0o644])
def test_replaced_file_keeps_its_mode_and_its_link(tmp_path: Path, mode: int) -> None:
    real = tmp_path / "elsewhere" / "report.html"
    write_text_atomically(["old"], real, Privacy.USUAL)
    real.chmod(mode)
    os.utime(real, (0, 0))
    link = tmp_path / "link.html"
    link.symlink_to(real)
    with atomic_write(link, Privacy.USUAL, any_file) as draft:
        assert mode_of(draft) == 0o600
        draft.write_text("new")
    assert link.is_symlink()
    assert (real.read_text(), mode_of(real)) == ("new", mode)
    assert real.stat().st_mtime > 0


@pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="only root can give a file away")
def test_replaced_file_keeps_its_owner_and_attributes(tmp_path: Path) -> None:
    path = tmp_path / "report.html"
    path.write_text("old")
    os.chown(path, 1234, 5678)
    os.setxattr(path, "user.note", b"kept")
    write_files_atomically({path: b"new"}, Privacy.USUAL, any_file)
    assert (path.stat().st_uid, path.stat().st_gid) == (1234, 5678)
    assert os.getxattr(path, "user.note") == b"kept"


@pytest.mark.parametrize(("privacy", "mode_when_replaced"), [(Privacy.PRIVATE, 0o664), (Privacy.SECRET, 0o600)])
def test_private_file_can_be_shared_but_a_secret_cannot(tmp_path: Path, privacy: Privacy, mode_when_replaced) -> None:
    path = tmp_path / "names.json"
    write_files_atomically({path: b"old"}, privacy)
    assert mode_of(path) == 0o600
    path.chmod(0o664)
    write_files_atomically({path: b"new"}, privacy, any_file)
    assert mode_of(path) == mode_when_replaced


def test_file_that_appears_during_the_writing_stays(tmp_path: Path) -> None:
    path = tmp_path / "report.html"
    with pytest.raises(KeptFileError, match="already exists"), atomic_write(path, Privacy.USUAL):
        path.write_text("theirs")
    assert (path.read_text(), names(tmp_path)) == ("theirs", ["report.html"])


def test_file_that_is_protected_during_the_writing_stays(tmp_path: Path) -> None:
    path = tmp_path / "report.html"
    path.write_text("old")
    with pytest.raises(KeptFileError, match="write-protected"), atomic_write(path, Privacy.USUAL, any_file):
        path.chmod(0o444)
    assert (path.read_text(), names(tmp_path)) == ("old", ["report.html"])


def test_no_file_is_replaced_when_a_later_one_is_protected(tmp_path: Path) -> None:
    script, report = tmp_path / "a.ps1", tmp_path / "a.html"
    write_files_atomically({script: b"old", report: b"old"}, Privacy.USUAL)
    report.chmod(0o444)
    with pytest.raises(KeptFileError, match="write-protected"):
        write_files_atomically({script: b"new", report: b"new"}, Privacy.USUAL, any_file)
    assert (script.read_bytes(), report.read_bytes()) == (b"old", b"old")


def test_pipe_is_not_replaced_by_a_file(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(OSError, match="isn't a regular file"):
        write_files_atomically({tmp_path / "pipe": b"new"}, Privacy.USUAL, any_file)
    assert (tmp_path / "pipe").is_fifo()


@pytest.mark.parametrize("has_links", [True, False])
def test_old_file_is_kept_under_another_name(tmp_path: Path, monkeypatch, has_links: bool) -> None:
    def unsupported(*_paths: Path) -> None:
        raise OSError(errno.EPERM, "Operation not permitted")

    if not has_links:
        monkeypatch.setattr(os, "link", unsupported)
    path = tmp_path / "disk"
    path.write_text("old")
    path.chmod(0o640)
    with empty_draft(path, Privacy.USUAL, any_file) as draft:
        draft.write_text("new")
        replace_file(draft, path, any_file, keep_as=tmp_path / "kept")
    found = {file.name: (file.read_text(), mode_of(file)) for file in tmp_path.iterdir()}
    assert found == {"disk": ("new", 0o640), "kept": ("old", 0o640)}


@pytest.mark.parametrize(
    ("control", "flags_of_first", "expected"), [(0x8404, 0x10, False), (0x8404, 0, True), (0x9404, 0x10, True)]
)
def test_access_list_is_its_own_when_protected_or_added_to(control: int, flags_of_first: int, expected: bool) -> None:
    header = struct.pack("<BBHIIII", 1, 0, control, 0, 0, 0, 20)
    everyone = bytes.fromhex("010100000000000100000000")
    entry = struct.pack("<BBHI", 0, flags_of_first, 20, 0x1F01FF) + everyone
    access_list = struct.pack("<BBHHH", 2, 0, 28, 1, 0) + entry
    assert has_own_entries(header + access_list) is expected


def test_secret_on_windows_names_the_account_and_not_the_owner() -> None:
    sid = "S-1-5-21-1-2-3-1001"
    assert only_for(sid) == f"O:{sid}D:P(A;;FA;;;{sid})(A;;FA;;;SY)"
