"""The worker pool: its size limit and priority on Windows, crashes, and shutdown."""

import ctypes
import sys
from collections.abc import Callable
from ctypes import wintypes
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.engine.saving import saved_world
from hvgui.lab.workers import process_pool
from hvgui.lab.workers.process_pool import lower_priority, pool_size
from tests.harness.answers.slow_questions import crashing

OURSELVES = 2**64 - 1
"""The handle that stands for the present process: -1, as wide as a pointer."""
BELOW_NORMAL = 0x4000


class Foreign:
    """A mock library function as ctypes calls it: untyped values are 32-bit integers."""

    def __init__(self, does: Callable[..., int]) -> None:
        self.argtypes: tuple[Any, ...] | None = None
        self.restype: Any = ctypes.c_int
        self._does = does

    def __call__(self, *values: int | None) -> Any:
        types = self.argtypes if self.argtypes is not None else (ctypes.c_uint32,) * len(values)
        seen = [kind(value).value for kind, value in zip(types, values, strict=True)]
        return self.restype(self._does(*seen)).value


class Kernel:
    """A minimal fake kernel32. An invalid handle fails silently."""

    def __init__(self) -> None:
        self.priority = 0
        self.GetCurrentProcess = Foreign(lambda: OURSELVES)
        self.SetPriorityClass = Foreign(self._set)

    def _set(self, process: int, priority: int) -> int:
        if process == OURSELVES:
            self.priority = priority
        return process == OURSELVES


def test_worker_has_low_priority_on_windows(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel()
    monkeypatch.setattr(sys, "platform", "win32")
    monkeypatch.setattr(ctypes, "WinDLL", lambda _name: kernel, raising=False)
    monkeypatch.setattr(ctypes, "windll", type("Libraries", (), {"kernel32": kernel}), raising=False)
    lower_priority()
    assert kernel.priority == BELOW_NORMAL
    assert kernel.SetPriorityClass.argtypes == (wintypes.HANDLE, wintypes.DWORD)


@pytest.mark.parametrize(("platform", "most"), [("win32", 61), ("linux", 200)])
def test_a_pool_has_no_more_processes_than_the_system_allows(
    monkeypatch: pytest.MonkeyPatch, platform: str, most: int
) -> None:
    asked: list[int] = []

    class Pool:
        """A mock pool that counts without starting anything."""

        def __init__(self, size: int, **_: object) -> None:
            asked.append(size)

        def shutdown(self, **_: object) -> None:
            """There is nothing to shut down."""

    monkeypatch.setattr(sys, "platform", platform)
    monkeypatch.setattr(process_pool, "ProcessPoolExecutor", Pool)
    monkeypatch.setattr(process_pool.os, "cpu_count", lambda: 200)
    for wanted in (None, 200, 3):
        with process_pool.open_executor(wanted) as pool:
            assert isinstance(pool, process_pool.WorkerPool)
            pool._ensure_executor()
    assert asked == [most, most, 3]
    assert pool_size(0) == 1


def test_thread_redoes_all_work_left_by_a_crashed_process(tmp_path: Path) -> None:
    data = saved_world.snapshot(Lab.new(nodes=2, vms=2).world)
    with process_pool.WorkerPool(1) as pool:
        first, waiting = pool.calculate(partial(crashing, data, marks=tmp_path)), pool.submit(abs, -3)
        assert (first.future.result(60), waiting.result(60)) == (2, 3)
        assert (pool.uses_processes, first.fraction()) == (False, 1.0)


def test_closed_pool_refuses_work() -> None:
    pool = process_pool.WorkerPool(1)
    pool.shutdown()
    with pytest.raises(RuntimeError, match="closed"):
        pool.submit(abs, -3)
    assert pool._executor is None
