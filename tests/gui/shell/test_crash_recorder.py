"""A crash of the process leaves its stack for the next start, and nothing else looks like a crash."""

import signal
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

import hvgui
from hvgui.gui.shell import crash_recorder
from hvgui.gui.shell.crash_recorder import collect_crashes, record_crashes

COM_ERROR = b'Windows fatal exception: code 0x8001010d\r\n\r\n  File "a.py", line 1 in survived\r\n'
VIOLATION = b'Windows fatal exception: access violation\r\n\r\n  File "b.py", line 2 in crashed\r\n'


@pytest.fixture
def handler(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """A mock of faulthandler, because pytest uses the real one."""
    mock = Mock(is_enabled=lambda: False)
    monkeypatch.setattr(crash_recorder, "faulthandler", mock)
    return mock


@pytest.mark.slow
def test_real_crash_without_stderr_is_collected_once(tmp_path: Path) -> None:
    program = (
        "import pathlib, signal, sys\n"
        f"from {crash_recorder.__name__} import record_crashes\n"
        "sys.stderr = None\n"
        f"with record_crashes(pathlib.Path(sys.argv[1])): signal.raise_signal({signal.SIGSEGV:d})"
    )
    subprocess.run([sys.executable, "-c", program, str(tmp_path)], check=False, timeout=120)
    (crash,) = collect_crashes(tmp_path)
    assert crash.startswith(f"hvgui {hvgui.__version__} crashed at ")
    assert "line 4 in <module>" in crash
    assert list(tmp_path.iterdir()) == []


def test_fault_is_no_crash_while_its_window_runs_or_after_it_ends_normally(tmp_path: Path, handler: Mock) -> None:
    with record_crashes(tmp_path):
        (file,) = handler.enable.call_args.args
        file.write(VIOLATION)
        assert collect_crashes(tmp_path) == []
        assert Path(file.name).exists()
    handler.disable.assert_called_once()
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    ("faults", "count"),
    [(b"", 0), (COM_ERROR, 0), (VIOLATION + COM_ERROR, 0), (COM_ERROR + VIOLATION, 1), (b"\xff\0", 0)],
    ids=["killed", "killed after a COM error", "killed after both", "crashed", "damaged"],
)
def test_only_a_fatal_last_fault_is_a_crash(tmp_path: Path, faults: bytes, count: int) -> None:
    (tmp_path / "run-1-1.stack").write_bytes(b"hvgui 0.10.0\n" + faults)
    crashes = collect_crashes(tmp_path)
    assert len(crashes) == count
    assert "survived" not in "".join(crashes)
    assert list(tmp_path.iterdir()) == []


def test_program_runs_when_the_folder_is_unwritable(tmp_path: Path, handler: Mock) -> None:
    (tmp_path / "file").touch()
    with record_crashes(tmp_path / "file" / "logs"):
        assert collect_crashes(tmp_path / "file" / "logs") == []
    handler.enable.assert_not_called()
