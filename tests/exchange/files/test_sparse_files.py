"""Large disk files are sparse where the file system supports it. Elsewhere the user is warned about their size."""

import errno
import os
from types import SimpleNamespace

import pytest

from hvgui.cli import main
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.files import sparse_files
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk


@pytest.fixture
def without_holes(monkeypatch):
    """An exFAT stick with 1 GB of free space."""
    monkeypatch.setattr("hvgui.exchange.vhd.writing.is_full_by_default", lambda: False)
    monkeypatch.setattr(sparse_files, "can_have_holes", lambda _: False)
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=GIB))


def test_length_is_set_without_losing_buffered_data(tmp_path):
    with (tmp_path / "disk").open("w+b") as file:
        sparse_files.make_sparse(file)
        file.write(b"first")
        sparse_files.set_length(file, 64 * MIB)
        assert sparse_files.has_data(file.fileno(), 0, MIB)
        file.write(b" second")
        file.seek(0)
        assert file.read(16) == b"first second\0\0\0\0"
    assert (tmp_path / "disk").stat().st_size == 64 * MIB


def test_probe_for_holes_leaves_no_file(tmp_path):
    assert sparse_files.can_have_holes(tmp_path)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.skipif(not hasattr(os, "SEEK_DATA"), reason="Windows doesn't find holes by seeking")
def test_data_is_assumed_when_the_file_system_cannot_tell(tmp_path, monkeypatch):
    seek = os.lseek

    def unsupported(descriptor, offset, how):
        if how == os.SEEK_DATA:
            raise OSError(errno.EINVAL, "Invalid argument")
        return seek(descriptor, offset, how)

    with (tmp_path / "disk").open("wb") as file:
        assert not sparse_files.has_data(file.fileno(), 0, MIB)
        monkeypatch.setattr(os, "lseek", unsupported)
        assert sparse_files.has_data(file.fileno(), 0, MIB)


@pytest.mark.parametrize("name", ["big.vhd", "big.vhdx"])
def test_fixed_disk_that_would_fill_the_drive_is_refused_and_a_dynamic_one_offered(tmp_path, without_holes, name):
    with pytest.raises(VhdError, match=r"would take 2 GB .* 1 GB is available\. Use a dynamic disk"):
        create_disk(tmp_path / name, VhdType.FIXED, 2 * GIB)
    assert list(tmp_path.iterdir()) == []
    create_disk(tmp_path / name, VhdType.DYNAMIC, 2 * GIB)


def test_command_reports_the_space_a_fixed_disk_needs(tmp_path, without_holes, capsys):
    assert main(["vhd", "create", str(tmp_path / "small.vhd"), "--type", "fixed", "--size", "8 MB"]) == 0
    assert "small.vhd will take its full 8 MB" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["a.vhd", "a.vhdx"])
def test_fixed_disk_is_written_in_full_on_windows_if_it_fits(tmp_path, monkeypatch, name):
    monkeypatch.setattr("hvgui.exchange.vhd.writing.is_full_by_default", lambda: True)
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=GIB))
    with pytest.raises(VhdError, match="would take 2 GB"):
        create_disk(tmp_path / name, VhdType.FIXED, 2 * GIB)
    create_disk(tmp_path / name, VhdType.FIXED, 8 * MIB)
    assert not sparse_files.is_sparse(tmp_path / name)
