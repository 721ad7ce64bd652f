"""Only a closed lab on which nobody has worked is ever removed."""

from pathlib import Path

from hvgui.lab.file.unused_labs import remove_if_untouched
from hvgui.lab.running.session import Session
from tests.harness.clusters.first_lab import first_lab


def test_untouched_lab_is_removed_without_a_trace_once_it_is_closed(tmp_path: Path) -> None:
    path = tmp_path / "labs" / "sample.hvlab"
    session = Session.new(first_lab(), path=path)
    assert not remove_if_untouched(path)
    session.close()
    assert remove_if_untouched(path)
    assert list(path.parent.iterdir()) == []


def test_lab_with_folders_stays(tmp_path: Path) -> None:
    session = Session.new(first_lab(), path=tmp_path / "sample.hvlab")
    session.keep_arrangement("folders")
    session.close()
    assert not remove_if_untouched(session.path)
    assert session.path.exists()


def test_file_that_cannot_be_read_stays(tmp_path: Path) -> None:
    path = tmp_path / "sample.hvlab"
    path.write_bytes(b"damaged")
    assert not remove_if_untouched(path)
    assert path.exists()
