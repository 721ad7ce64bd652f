"""Chooses where a what-if analysis is calculated: in this process, in others, or on the computers of a Dask
scheduler."""

from __future__ import annotations

import multiprocessing
import os
import signal
from collections.abc import Iterator
from concurrent.futures import Executor, ProcessPoolExecutor
from contextlib import contextmanager
from importlib import import_module
from typing import Any, cast

from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.worker_process import pool_size

SCHEDULER_SECONDS = 10.0
"""How long to wait for a scheduler to respond."""


@contextmanager
def workers(wanted: int | None = None, scheduler: str = "") -> Iterator[Executor | None]:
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
