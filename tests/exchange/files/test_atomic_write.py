"""Files are written completely or not at all, and what a killed writer leaves is removed by the next one."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from hvgui.exchange.files.atomic_write import write_files_atomically, write_text_atomically
from hvgui.exchange.vhd.writing import new_file

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs a limit on the size of files")
LIMITED = "import resource, sys; resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100))\n"
"""Simulate a disk that limits every file to 100 bytes."""


def names(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.iterdir())


def test_draft_is_removed_only_if_its_writer_is_dead(tmp_path: Path) -> None:
    code = (
        "import os, pathlib; from hvgui.exchange.vhd.writing import new_file\n"
        f"with new_file(pathlib.Path({str(tmp_path / 'killed.vhd')!r})): os._exit(9)"
    )
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 9
    assert any(name.endswith(".part") for name in names(tmp_path))
    with new_file(tmp_path / "living.vhd") as file:
        file.write(b"disk")
        write_text_atomically(["text"], tmp_path / "other.txt")
    assert names(tmp_path) == ["living.vhd", "other.txt"]


def test_no_file_is_replaced_when_a_later_one_has_no_room(tmp_path: Path) -> None:
    script, report = tmp_path / "a.ps1", tmp_path / "a.html"
    write_files_atomically({script: b"old", report: b"old"})
    code = LIMITED + (
        "from pathlib import Path; from hvgui.exchange.files.atomic_write import write_files_atomically\n"
        "write_files_atomically({Path(sys.argv[1]): b'new', Path(sys.argv[2]): bytes(200)})"
    )
    done = subprocess.run([sys.executable, "-Bc", code, script, report], capture_output=True, text=True, check=False)
    assert f"File too large: '{report}'" in done.stderr
    assert (script.read_bytes(), report.read_bytes(), names(tmp_path)) == (b"old", b"old", ["a.html", "a.ps1"])


@pytest.mark.thorough
def test_unbuffered_output_that_is_cut_off_is_an_error(tmp_path: Path) -> None:
    code = LIMITED + "from hvgui.cli import main; sys.exit(main(['validate', 'article-lab', '--json']))"
    with (tmp_path / "out.json").open("w") as output:
        done = subprocess.run([sys.executable, "-uBc", code], stdout=output, stderr=subprocess.PIPE, check=False)
    assert (done.returncode, done.stderr) == (2, b"hvgui: can't write the output: File too large.\n")
