"""The window, the commands and Python follow the same rules for an existing file, a protected one and a real cluster's.

Root may write to any file, so a protected one only stays here if hvgui itself respects it.
"""

import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import pytest

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.lab.messages.errors import LabError
from tests.harness.files.ways_of_writing import COMMAND_WAYS, PYTHON_WAYS, SESSION_WAYS, Readers, Replaces, Source, Way
from tests.harness.files.writing_code import plain_writes, writing_functions
from tests.harness.window.ways_of_saving import WINDOW_WAYS, WindowSource

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform == "win32", reason="Windows has no modes")]

_ENTRANCES = {"command": COMMAND_WAYS, "python": PYTHON_WAYS, "session": SESSION_WAYS, "window": WINDOW_WAYS}
WAYS = {f"{entrance}: {name}": way for entrance, ways in _ENTRANCES.items() for name, way in ways.items()}
THEIRS = b"A week of somebody's work"

UNDER_OWN_NAMES = {
    "exchange/delivery/addresses.py:save_addresses",
    "exchange/recording/risk_file.py:save_risks",
    "lab/daily/told.py:save_kept",
    "lab/replay/answers.py:write_replay_lab",
    "real_cluster/steps/self_test/past_results.py:keep_result",
}
"""They write into hvgui's own folders or beside a recording, and a user can't name their files."""
PLAIN_WRITES = {
    # Drafts, which the writer puts in their place
    "exchange/export/writing.py": 2,
    "exchange/recording/rewriting.py": 1,
    "exchange/vhd/writing.py": 1,
    "lab/batch/unattended.py": 1,
    "lab/file/appending.py": 2,
    "lab/file/lab_file.py": 2,
    "lab/file/salvage.py": 4,
    "lab/file/temporary_files.py": 1,
    "lab/file/upgrade.py": 3,
    # Open labs and recordings, under their locks
    "exchange/recording/rows.py": 2,
    "lab/file/connection.py": 5,
    "lab/file/locking.py": 1,
    # Files that hold nothing of a user's: a lock, and the marks of causes that were told and of refused logins
    "cli/alerting.py": 1,
    "exchange/delivery/refused_logins.py": 1,
    "real_cluster/alerts/told_causes.py": 1,
    # Private temporary folders, and the null device
    "cli/terminal.py": 1,
    "exchange/inventory/collector.py": 1,
    "exchange/tables/opening.py": 4,
    "real_cluster/following/one_reading.py": 1,
    "real_cluster/steps/self_test/own_vms.py": 1,
    "real_cluster/steps/step_process.py": 3,
    # hvgui's own logs, and a report without names that is always a new file
    "gui/shell/crash_recorder.py": 1,
    "gui/shell/log_file.py": 2,
    "lab/running/crash_file.py": 1,
    "real_cluster/steps/self_test/command.py": 1,
}


@pytest.fixture(autouse=True)
def _with_usual_umask() -> Iterator[None]:
    before = os.umask(0o022)
    yield
    os.umask(before)


@pytest.fixture
def source_of(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., Source]:
    return partial(WindowSource, request, tmp_path / "source")


def place(way: Way, folder: Path) -> Path:
    folder.mkdir()
    return folder / way.file


def replaces(way: Way, source: Source, path: Path, *, force: bool) -> bool:
    """Try to write over a file, and return whether it has been changed or replaced."""
    before = (path.stat().st_ino, path.read_bytes())
    with contextlib.suppress(LabError, InventoryError, RecordingError, OSError):
        way.write(source, path, force and way.replaces is Replaces.IF_FORCED)
    return (path.stat().st_ino, path.read_bytes()) != before


def assert_readers(folder: Path, *, are_private: bool) -> None:
    files = [*folder.iterdir(), *(file for file in folder.glob("*/**/*") if file.is_file())]
    assert files, "Nothing was written."
    for file in files:
        is_private = not file.stat().st_mode & 0o077
        assert is_private is (are_private or ".key." in file.name), file.name


@pytest.mark.usefixtures("forecasts_in_this_process")
@pytest.mark.parametrize("name", WAYS)
def test_way_keeps_what_has_to_stay_and_hides_a_real_cluster(name: str, source_of, tmp_path: Path) -> None:
    way = WAYS[name]
    source = source_of(is_real=True)
    path = place(way, tmp_path / "existing")
    if way.original is None:
        path.write_bytes(THEIRS)
    else:
        way.original(source, path)

    path.chmod(0o444)
    assert not replaces(way, source, path, force=True), "It has replaced a protected file."
    path.chmod(0o600)
    if way.replaces in (Replaces.NEVER, Replaces.IF_FORCED):
        assert not replaces(way, source, path, force=False), "It has replaced a file unasked."
    if way.replaces is not Replaces.NEVER:
        assert replaces(way, source, path, force=True)
        assert not path.stat().st_mode & 0o077, "It has shared a private file."

    if way.original is None:
        path = place(way, tmp_path / "new")
        way.write(source, path, False)
        assert path.exists()
    assert_readers(path.parent, are_private=way.readers is not Readers.EVERYBODY)


@pytest.mark.usefixtures("forecasts_in_this_process")
@pytest.mark.parametrize("name", [name for name, way in WAYS.items() if way.readers is Readers.BY_SOURCE])
def test_way_shares_a_made_up_cluster(name: str, source_of, tmp_path: Path) -> None:
    path = place(WAYS[name], tmp_path / "new")
    WAYS[name].write(source_of(is_real=False), path, False)
    assert_readers(path.parent, are_private=False)


def test_every_function_that_calls_the_writer_has_a_way() -> None:
    tried = {function for way in WAYS.values() for function in way.functions}
    assert writing_functions() == tried | UNDER_OWN_NAMES, "Add the new way of writing to WAYS."


def test_nothing_else_writes_past_the_writer() -> None:
    assert plain_writes() == PLAIN_WRITES, "Write a user's file with exchange/files/atomic_write.py."
