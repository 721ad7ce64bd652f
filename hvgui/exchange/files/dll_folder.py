"""Keeps the DLLs of the installed hvgui away from the programs of Windows that it starts."""

import contextlib
import ctypes
import sys
import threading
from collections.abc import Iterator

_lock = threading.RLock()
"""The folder is a setting of the whole process."""


@contextlib.contextmanager
def without_own_dlls() -> Iterator[None]:
    """Let a program that is started meanwhile look for DLLs where it usually does.

    PyInstaller adds its folder to the search, and child processes inherit that. PowerShell could then load hvgui's
    DLLs in place of those of Windows. The folder is set again afterward, because hvgui loads modules late.
    """
    folder = getattr(sys, "_MEIPASS", None)
    windll = getattr(ctypes, "windll", None)
    if folder is None or windll is None:
        yield
        return
    with _lock:
        windll.kernel32.SetDllDirectoryW(None)
        try:
            yield
        finally:
            windll.kernel32.SetDllDirectoryW(folder)
