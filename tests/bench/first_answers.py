"""How soon the window has a first answer and picture: `python tests/bench/first_answers.py [SAMPLE]`.

Plan maintenance, Balance and Health are each opened for the first time, in a program that has just started. The aim
is a second on the first sample. The time of the first forecast of Migrate is the measure for this computer.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Callable
from importlib import import_module

from measuring import IS_TINY, say, sized
from PySide6.QtWidgets import QApplication, QWidget
from window_speed import Opened, first_forecast_seconds

_PATIENCE_SECONDS = 100.0


def _shown(name: str) -> list[QWidget]:
    return [widget for widget in QApplication.allWidgets() if type(widget).__name__ == name and widget.isVisible()]


def _has_night() -> bool:
    return any(chart.chart is not None for chart in _shown("MaintenanceChart"))


def _has_moves() -> bool:
    return any(dialog.job.draft.plan is not None for dialog in _shown("BalanceDialog"))


def _has_findings() -> bool:
    return any(tab.cluster_view.health.report is not None for tab in _shown("HealthTab"))


ANSWERS: dict[str, Callable[[], bool]] = {
    "cluster.maintenance": _has_night,
    "cluster.balance": _has_moves,
    "cluster.health": _has_findings,
}


def first_answer_seconds(sample: str, command: str) -> float:
    """Return the elapsed time from a command until its first answer is shown."""
    if command not in ANSWERS:
        return first_forecast_seconds(sample, [command])[command]
    with Opened(sample) as app:
        app.wait(6.0)  # A user first looks at the lab, while the program loads the rest.
        began = time.perf_counter()
        app.window.registry.give(import_module("hvgui.gui.shell.menus.all_commands").BY_ID[command])
        while not ANSWERS[command]():
            assert time.perf_counter() < began + _PATIENCE_SECONDS, f"{command} shows no answer."
            app.wait(0.02)
        return time.perf_counter() - began


def _in_a_new_program(sample: str, command: str) -> float:
    child = subprocess.run([sys.executable, __file__, sample, command], capture_output=True, text=True, check=True)
    return float(child.stdout.split()[-1])


def main() -> None:
    """Measure each command in a process of its own."""
    sample = sys.argv[1] if len(sys.argv) > 1 else sized("Medium business", "article-lab")
    if len(sys.argv) > 2:
        say(f"{sys.argv[2]}: first answer after {first_answer_seconds(sample, sys.argv[2]):.3f}")
        return
    migrate_seconds = 1.0 if IS_TINY else _in_a_new_program(sample, "vm.live-migrate-ask")
    for command in ANSWERS:
        seconds = _in_a_new_program(sample, command)
        say(f"{command}: {seconds:.2f} s, {seconds / migrate_seconds:.1f} times as long as Migrate")


if __name__ == "__main__":
    main()
