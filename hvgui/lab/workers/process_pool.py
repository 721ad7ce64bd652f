"""Worker processes: how many to start, what each does at its start, and pools on this computer or on Dask."""

from __future__ import annotations

import ctypes
import multiprocessing
import os
import signal
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import Executor, ProcessPoolExecutor
from contextlib import contextmanager
from ctypes import wintypes
from importlib import import_module
from multiprocessing import connection
from typing import Any, cast

from hvgui.lab.messages.errors import LabError

_NICER = 10
_BELOW_NORMAL = 0x00004000
"""`BELOW_NORMAL_PRIORITY_CLASS` of Windows."""
MAX_ON_WINDOWS = 61
"""`ProcessPoolExecutor` refuses more on Windows, which can wait for only 64 handles at once."""

SCHEDULER_SECONDS = 10.0
"""How long to wait for a scheduler to respond."""


def pool_size(wanted: int) -> int:
    """Return how many processes to start: as many as wanted, if the system allows it."""
    return max(1, min(MAX_ON_WINDOWS, wanted) if sys.platform == "win32" else wanted)


def initialize_worker() -> None:
    """Ignore Ctrl+C in this process, and end it when the window ends."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    if parent is None:
        return

    def watch() -> None:
        connection.wait([parent.sentinel])
        os._exit(1)

    threading.Thread(target=watch, name="hvgui-parent-watch", daemon=True).start()


def lower_priority() -> None:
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


@contextmanager
def open_executor(wanted: int | None = None, scheduler: str = "") -> Iterator[Executor | None]:
    """Return what runs the analysis. None: this process does. `wanted`: the number of processes, by default one for
    each processor.

    Raises LabError if the scheduler can't be used.
    """
    if scheduler:
        with _dask(scheduler) as executor:
            yield executor
    elif wanted == 0 or (wanted is None and (os.cpu_count() or 1) == 1):
        yield None
    else:
        context = multiprocessing.get_context("spawn")
        size = pool_size(wanted or os.cpu_count() or 1)
        pool = ProcessPoolExecutor(size, mp_context=context, initializer=_settle_in)
        try:
            yield pool
        finally:
            pool.shutdown(wait=True, cancel_futures=True)


def _settle_in() -> None:
    """Make a worker ignore Ctrl+C, which the parent process handles."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)


@contextmanager
def _dask(scheduler: str) -> Iterator[Executor]:
    try:
        distributed: Any = import_module("distributed")
    except ImportError:
        raise LabError("Using a scheduler requires Dask. Install it with hvgui[dask].") from None
    try:
        client = distributed.Client(scheduler, timeout=SCHEDULER_SECONDS, set_as_default=False)
    except (OSError, ValueError) as error:
        raise LabError(f"No Dask scheduler is responding at {scheduler}: {error}.") from None
    try:
        yield cast(Executor, client.get_executor(pure=False, retries=1))
    finally:
        client.close()
