"""What a separate process does at its start, so that it doesn't disturb the window and ends with it."""

from __future__ import annotations

import ctypes
import multiprocessing
import os
import signal
import sys
import threading
from ctypes import wintypes
from multiprocessing import connection

_NICER = 10
_BELOW_NORMAL = 0x00004000
"""`BELOW_NORMAL_PRIORITY_CLASS` of Windows."""
MOST_ON_WINDOWS = 61
"""`ProcessPoolExecutor` refuses more on Windows, which can wait for only 64 handles at once."""


def pool_size(wanted: int) -> int:
    """Return how many processes to start: as many as wanted, if the system allows it."""
    return max(1, min(MOST_ON_WINDOWS, wanted) if sys.platform == "win32" else wanted)


def settle_in() -> None:
    """Ignore Ctrl+C in this process, and end it when the window ends."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    if parent is None:
        return

    def watch() -> None:
        connection.wait([parent.sentinel])
        os._exit(1)

    threading.Thread(target=watch, name="hvgui-parent-watch", daemon=True).start()


def stand_back() -> None:
    """Give this process a lower priority than the window."""
    if sys.platform == "win32":
        # Without these types, a handle is truncated to 32 bits and becomes invalid.
        kernel = ctypes.WinDLL("kernel32")
        kernel.GetCurrentProcess.argtypes = ()
        kernel.GetCurrentProcess.restype = wintypes.HANDLE
        kernel.SetPriorityClass.argtypes = (wintypes.HANDLE, wintypes.DWORD)
        kernel.SetPriorityClass.restype = wintypes.BOOL
        kernel.SetPriorityClass(kernel.GetCurrentProcess(), _BELOW_NORMAL)
    else:
        os.nice(_NICER)
