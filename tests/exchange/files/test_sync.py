"""Flushing files to disk, including the drive's cache on macOS."""

import os
import sys
from pathlib import Path

import pytest

from hvgui.exchange.files import atomic_write

if sys.platform == "win32":
    pytest.skip("fcntl is POSIX's", allow_module_level=True)
import fcntl

FULL_SYNC = 51
"""F_FULLFSYNC on macOS."""


@pytest.mark.parametrize("is_known", [True, False])
def test_drive_is_flushed_where_supported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, is_known: bool) -> None:
    asked: list[str] = []

    def ask(_handle: int, command: int) -> int:
        assert command == FULL_SYNC
        asked.append("drive")
        if not is_known:
            raise OSError(45, "Operation not supported")
        return 0

    monkeypatch.setattr(fcntl, "F_FULLFSYNC", FULL_SYNC, raising=False)
    monkeypatch.setattr(fcntl, "fcntl", ask)
    monkeypatch.setattr(os, "fsync", lambda _: asked.append("system"))
    (tmp_path / "lab").write_bytes(b"x")
    atomic_write.sync_file(tmp_path / "lab")
    assert asked == (["drive"] if is_known else ["drive", "system"])


def test_folder_is_synced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced: list[int] = []
    monkeypatch.setattr(os, "fsync", lambda handle: synced.append(os.fstat(handle).st_ino))
    atomic_write.sync_folder(tmp_path)
    assert synced == [tmp_path.stat().st_ino]
