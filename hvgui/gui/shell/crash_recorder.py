"""Records the stack of a crash inside Qt or Python itself, so that the next start can log and report it.

After such a crash no Python code runs, so `faulthandler` needs a file that is already open. That can't be stderr, which
the windowed program lacks, or the log, which is rotated and shared by all windows. Each run therefore has its own file
beside the log. It holds a lock while it runs, and deletes the file when it ends normally.
"""

import contextlib
import faulthandler
import os
import re
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from hvgui.exchange.files.file_lock import FileLock
from hvgui.version import __version__

_FAULT_HEADING = re.compile(r"^(?=Fatal Python error: |Windows fatal exception: )", re.MULTILINE)
_COM_ERROR = re.compile(r"Windows fatal exception: code 0x8(?!000000)")
"""faulthandler also prints errors that COM raises and handles, such as 0x8001010d. 0x8000000x are processor faults."""


@contextlib.contextmanager
def record_crashes(folder: Path) -> Iterator[None]:
    """Write the stack of a crash into a folder. If that isn't writable, the program runs without a record."""
    with contextlib.ExitStack() as cleanup:
        # An earlier call keeps its file, and `python -X faulthandler` keeps the terminal.
        if not faulthandler.is_enabled():
            with contextlib.suppress(OSError):
                _start_recording(folder, cleanup)
        yield


def _start_recording(folder: Path, cleanup: contextlib.ExitStack) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"run-{time.time_ns()}-{os.getpid()}.stack"
    lock = _take_lock(path)
    if lock is None:
        return
    cleanup.callback(lock.release)
    cleanup.callback(_delete, path)
    file = cleanup.enter_context(path.open("wb", buffering=0))
    # The next start may be that of a newer version.
    file.write(f"hvgui {__version__}\n".encode())
    # Reading the stacks of running threads can itself crash, and on Windows it would happen for harmless errors too.
    faulthandler.enable(file, all_threads=sys.platform != "win32")
    cleanup.callback(faulthandler.disable)


def collect_crashes(folder: Path) -> list[str]:
    """Return the crashes of earlier runs, the newest last. Their files are deleted, so each is returned only once."""
    try:
        paths = sorted(folder.glob("run-*.stack"))
    except OSError:
        return []
    return [crash for path in paths if (crash := _collect_crash(path))]


def _collect_crash(path: Path) -> str:
    """Return the time and stack of one run's crash, or an empty text if the run goes on or was ended from outside."""
    lock = _take_lock(path)
    if lock is None:
        return ""
    try:
        text = path.read_text(encoding="utf-8", errors="replace")
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(path.stat().st_mtime))
        path.unlink()
    except OSError:
        return ""
    finally:
        lock.release()
    program, *faults = _FAULT_HEADING.split(text)
    # The run has survived all faults but the last.
    if not faults or _COM_ERROR.match(faults[-1]):
        return ""
    return f"{program.strip()} crashed at {moment}.\n{faults[-1].strip()}"


def _take_lock(path: Path) -> FileLock | None:
    return FileLock.taken(path.with_suffix(".lock"))


def _delete(path: Path) -> None:
    with contextlib.suppress(OSError):
        path.unlink()
