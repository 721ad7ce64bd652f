"""`--force` keeps a file's mode, and says so if everybody can then read a real cluster's data."""

import sys
from pathlib import Path

import pytest

from hvgui.cli.files import write_outputs
from hvgui.exchange.files.permissions import Privacy


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no modes")
@pytest.mark.parametrize(
    ("mode", "privacy", "is_told"),
    [(0o644, Privacy.PRIVATE, True), (0o640, Privacy.PRIVATE, False), (0o644, Privacy.USUAL, False)],
)
def test_real_data_in_a_public_file_is_told(tmp_path: Path, capsys, mode: int, privacy: Privacy, is_told: bool) -> None:
    page = tmp_path / "today.html"
    page.touch()
    page.chmod(mode)
    write_outputs({page: b"OFFICE"}, privacy, overwrite=True)
    assert ("everybody can read it" in capsys.readouterr().err, page.stat().st_mode & 0o777) == (is_told, mode)
