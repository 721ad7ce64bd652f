"""Starts another process of hvgui, so that a new lab gets a window of its own and the present one stays as it is."""

import sys
from pathlib import Path
from typing import NamedTuple

from PySide6.QtCore import QProcess, QProcessEnvironment

import hvgui
from hvgui.gui.shell.opening import REPLAY_END_VARIABLE, SPEED_VARIABLE


class LaunchCommand(NamedTuple):
    """How this installation of hvgui is started."""

    program: str
    arguments: tuple[str, ...]
    folder: str = ""
    """The working folder. Empty: any will do."""


def own_command(argument: str) -> LaunchCommand:
    """Return the command that starts hvgui with an argument, from a package or from its source."""
    if getattr(sys, "frozen", False):
        return LaunchCommand(sys.executable, (argument,))
    return LaunchCommand(sys.executable, ("-m", "hvgui", argument), str(Path(hvgui.__file__).parents[1]))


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
    if getattr(sys, "frozen", False):
        variables.insert("PYINSTALLER_RESET_ENVIRONMENT", "1")  # It outlives this process.
    command = own_command(str(lab))
    process.setProgram(command.program)
    process.setArguments(list(command.arguments))
    process.setWorkingDirectory(command.folder)
    process.setProcessEnvironment(variables)
    started: object = process.startDetached()  # Its stub promises a pair, which only the static form returns.
    return started is True
