"""Starts another process of hvgui, so that a new lab gets a window of its own and the present one stays as it is."""

from __future__ import annotations

import sys
from pathlib import Path

from PySide6.QtCore import QProcess, QProcessEnvironment

import hvgui
from hvgui.gui.shell.opening import REPLAY_END_VARIABLE, SPEED_VARIABLE


def start_window(lab: Path | str, speed: float | None, replay_end_ns: int | None = None) -> bool:
    """Start hvgui again with a file or the name of a sample. Return whether that has worked.

    The lab plays at `speed`. Without one, it opens as it would from the command line.
    """
    process = QProcess()
    variables = QProcessEnvironment.systemEnvironment()
    if speed is not None:
        variables.insert(SPEED_VARIABLE, str(speed))
    if replay_end_ns is not None:
        variables.insert(REPLAY_END_VARIABLE, str(replay_end_ns))
    process.setProgram(sys.executable)
    if getattr(sys, "frozen", False):
        variables.insert("PYINSTALLER_RESET_ENVIRONMENT", "1")  # It outlives this process.
        process.setArguments([str(lab)])
    else:
        process.setArguments(["-m", "hvgui", str(lab)])
        process.setWorkingDirectory(str(Path(hvgui.__file__).parents[1]))
    process.setProcessEnvironment(variables)
    started: object = process.startDetached()  # Its stub promises a pair, which only the static form returns.
    return started is True
