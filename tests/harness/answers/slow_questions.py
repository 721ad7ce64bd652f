"""Jobs for worker processes: they return, never end, crash, or raise an error."""

import os
import threading
from collections.abc import Callable
from pathlib import Path

from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.forecast import forecast_of
from hvgui.lab.forecasts.reduced_world import Asked
from hvgui.lab.workers.process_pool import ProgressCallback


def nodes_of(data: bytes, on_progress: ProgressCallback) -> int:
    """Return the number of nodes."""
    on_progress(1.0)
    return len(saved_world.restore(data).cluster.nodes)


def endless(_: bytes, on_progress: ProgressCallback) -> int:
    """Run until canceled."""
    pause = threading.Event()
    while True:
        on_progress(0.25)
        pause.wait(0.002)


def endless_forecast(data: bytes, request: Asked, pause: Callable[[], None]) -> None:
    """Repeat a forecast until `pause` raises an exception in it."""
    while True:
        forecast_of(data, request, pause)


def crashing(data: bytes, on_progress: ProgressCallback, marks: Path) -> int:
    """Kill the worker process on the first call."""
    mark = marks / "died"
    if not mark.exists():
        mark.touch()
        os._exit(3)
    return nodes_of(data, on_progress)


def raising(_: bytes, _on_progress: ProgressCallback) -> int:
    """Raise an error."""
    raise ZeroDivisionError("a bug")


def process_id(_data: object, _on_progress: object) -> int:
    return os.getpid()
