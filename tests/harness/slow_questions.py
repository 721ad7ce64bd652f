"""Questions as processes beside the window get them: one that is answered, one that never is, one that is fatal."""

from __future__ import annotations

import os
import threading
from pathlib import Path

from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.forecast_pool import ProgressCallback


def nodes_of(data: bytes, on_progress: ProgressCallback) -> int:
    """How many nodes there are."""
    on_progress(1.0)
    return len(saved_world.restore(data).cluster.nodes)


def endless(_: bytes, on_progress: ProgressCallback) -> int:
    """Works until nobody waits any more."""
    pause = threading.Event()
    while True:
        on_progress(0.25)
        pause.wait(0.002)


def crashing(data: bytes, on_progress: ProgressCallback, marks: Path) -> int:
    """Takes its process with it, the first time."""
    mark = marks / "died"
    if not mark.exists():
        mark.touch()
        os._exit(3)
    return nodes_of(data, on_progress)


def raising(_: bytes, _on_progress: ProgressCallback) -> int:
    """Fails."""
    raise ZeroDivisionError("a bug")
