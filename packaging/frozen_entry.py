"""The entry point of the frozen program, equivalent to `python -m hvgui`."""

import ctypes
import io
import multiprocessing
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path

import without_opengl  # noqa: F401  importing it installs it

_BAD_INPUT, _WARNING_ICON = 2, 0x30


def _run_without_console(main: Callable[[], int]) -> int:
    """Run the windowed program on Windows, which has no console. Startup errors are shown in a message box."""
    errors = io.StringIO()
    with Path(os.devnull).open("w", encoding="utf-8") as nowhere:
        sys.stdout = sys.stdout or nowhere
        sys.stderr = errors
        code = main()
    if code == _BAD_INPUT and errors.getvalue():
        ctypes.windll.user32.MessageBoxW(None, errors.getvalue().strip(), "hvgui", _WARNING_ICON)
    return code


if __name__ == "__main__":
    if sys.platform == "linux":
        # Python does this by itself, but cx_Freeze's interpreter doesn't. A closed connection would end the process.
        signal.signal(signal.SIGPIPE, signal.SIG_IGN)
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    # Worker processes run this same program, and never get past this line.
    multiprocessing.freeze_support()
    from hvgui.cli import main

    if sys.stderr is None and sys.platform == "win32":
        sys.exit(_run_without_console(main))
    sys.exit(main())
