"""A file that can't be looked at isn't called missing, on any Python."""

import errno
import os
from pathlib import Path

import pytest

from hvgui.exchange.files.file_status import path_exists, why_not_a_file


def test_missing_files_and_folders_are_told_apart(tmp_path):
    file = tmp_path / "file"
    file.touch()
    assert why_not_a_file(file) == ""
    assert why_not_a_file(tmp_path) == "is a folder"
    for missing in (tmp_path / "none", file / "below a file", tmp_path / "null\0"):
        assert why_not_a_file(missing) == "doesn't exist"


def test_denied_access_is_an_error(tmp_path, monkeypatch):
    def deny(*_, **__):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))

    with monkeypatch.context() as patch, pytest.raises(PermissionError):
        patch.setattr(Path, "stat", deny)
        path_exists(tmp_path)
