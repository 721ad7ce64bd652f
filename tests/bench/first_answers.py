"""How soon the window has a first answer and picture: `python tests/bench/first_answers.py [SAMPLE]`.

Plan maintenance, Balance, Health and Capacity are each opened for the first time, in a program that has just started.
The aim is a second on the first sample. The time of the first forecast of Migrate is the measure for this computer.

On a busy computer, look at the processor time, which Linux tells for the program and its workers together. On an idle
one with several processors, the answer comes no later than that.
"""

import math
import multiprocessing
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from pathlib import Path

from PySide6.QtWidgets import QApplication, QWidget

from tests.bench.measuring import IS_TINY, say, sized
from tests.bench.window_speed import Opened, first_forecast_seconds

_PATIENCE_SECONDS = 100.0
_IDLE_SECONDS = 0.005


def _shown(name: str) -> list[QWidget]:
    return [widget for widget in QApplication.allWidgets() if type(widget).__name__ == name and widget.isVisible()]


def _has_night() -> bool:
    return any(chart.chart is not None for chart in _shown("MaintenanceChart"))


def _has_moves() -> bool:
    return any(dialog.job.draft.plan is not None for dialog in _shown("BalanceDialog"))


def _has_findings() -> bool:
    return any(tab.cluster_view.health.report is not None for tab in _shown("HealthTab"))


def _has_options() -> bool:
    return any(page.answers.options for page in _shown("CapacityPage"))


ANSWERS: dict[str, Callable[[], bool]] = {
    "cluster.maintenance": _has_night,
    "cluster.balance": _has_moves,
    "cluster.health": _has_findings,
    "cluster.capacity": _has_options,
}


def _wait_for_preloading(app: Opened) -> None:
    """On a busy computer, the window and its workers need much longer than the user's first look."""
    workers_seconds = -math.inf
    while not IS_TINY and (app.app._preloader._slices.is_busy or _workers_seconds() - workers_seconds > _IDLE_SECONDS):
        workers_seconds = _workers_seconds()
        app.wait(1.0)


def _workers_seconds() -> float:
    """Return the processor time of the running workers. Only Linux tells it."""
    seconds = 0.0
    for worker in multiprocessing.active_children():
        for figures in Path(f"/proc/{worker.pid}/task").glob("*/schedstat"):
            with suppress(OSError):  # It has just ended.
                seconds += int(figures.read_bytes().split()[0]) / 1e9
    return seconds


def first_answer_seconds(sample: str, command: str) -> tuple[float, float]:
    """Return the processor time and the elapsed time from a command until its first answer is shown."""
    if command not in ANSWERS:
        return math.nan, first_forecast_seconds(sample, [command])[command]
    with Opened(sample) as app:
        app.wait(6.0)  # A user first looks at the lab, while the program loads the rest.
        _wait_for_preloading(app)
        worked_seconds = time.process_time() + _workers_seconds()
        began = time.perf_counter()
        app.window.registry.give(import_module("hvgui.gui.shell.menus.all_commands").BY_ID[command])
        while True:
            looked_at = time.thread_time()
            has_answer = ANSWERS[command]()
            worked_seconds += time.thread_time() - looked_at  # Searching all widgets isn't the program's work.
            if has_answer:
                break
            assert time.perf_counter() < began + _PATIENCE_SECONDS, f"{command} shows no answer."
            app.wait(0.02)
        return time.process_time() + _workers_seconds() - worked_seconds, time.perf_counter() - began


def _in_a_new_program(sample: str, command: str) -> tuple[float, float]:
    child = subprocess.run([sys.executable, __file__, sample, command], capture_output=True, text=True, check=True)
    processor_seconds, seconds = child.stdout.split()[-2:]
    return float(processor_seconds), float(seconds)


def main() -> None:
    """Measure each command in a process of its own."""
    sample = sys.argv[1] if len(sys.argv) > 1 else sized("Medium business", "article-lab")
    if len(sys.argv) > 2:
        processor_seconds, seconds = first_answer_seconds(sample, sys.argv[2])
        say(f"{sys.argv[2]}: first answer after (processor, elapsed) {processor_seconds:.3f} {seconds:.3f}")
        return
    migrate_seconds = 1.0 if IS_TINY else _in_a_new_program(sample, "vm.live-migrate-ask")[1]
    for command in ANSWERS:
        processor_seconds, seconds = _in_a_new_program(sample, command)
        say(f"{command}: {seconds:.2f} s, {seconds / migrate_seconds:.1f} times as long as Migrate")
        say(f"  processor time: {processor_seconds:.2f} s")


if __name__ == "__main__":
    main()
