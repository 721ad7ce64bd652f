"""Restart as administrator: asks Windows for an elevated hvgui that follows this computer."""

import ctypes
import subprocess
from collections.abc import Callable
from typing import Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.files.dll_folder import without_own_dlls
from hvgui.gui.shell.new_instance import own_command
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import QuestionDialog

RESTART = "Restart as administrator"
ABOUT_RESTART = "Windows asks for your consent. hvgui then follows this computer, read only."
NOT_RESTARTED = (
    "hvgui wasn't restarted, because Windows didn't get an administrator's consent or couldn't start it. "
    "Try again, or ask an administrator to add your account to the group Hyper-V Administrators."
)
_SHOW_NORMALLY = 1
_LAST_ERROR_RESULT = 32
"""ShellExecute returns a greater number if it has started the program."""


def windows_shell() -> Any:
    """Return Windows' shell32.dll, or None on another system."""
    windll = getattr(ctypes, "windll", None)
    return None if windll is None else windll.shell32


def can_elevate() -> bool:
    """Return whether a restart could give hvgui more rights: it runs on Windows, and isn't elevated."""
    shell = windows_shell()
    return shell is not None and not shell.IsUserAnAdmin()


def start_elevated(window: QWidget) -> bool:
    """Show Windows' prompt over a window, wait for its answer, and return whether the other hvgui has started."""
    command = own_command("--this-computer")
    owner = ctypes.c_void_p(int(window.winId()))
    arguments = subprocess.list2cmdline(command.arguments)
    with without_own_dlls():
        result = windows_shell().ShellExecuteW(
            owner, "runas", command.program, arguments, command.folder or None, _SHOW_NORMALLY
        )
    return bool(result > _LAST_ERROR_RESULT)


def offer_restart(window: QWidget, failure: str, restart: Callable[[], object]) -> None:
    """Say why this computer can't be read, and offer the restart."""
    question = QuestionDialog(
        window,
        tr("Restart hvgui as administrator?"),
        name="restart as administrator",
        verb=tr(RESTART),
        title=tr("This computer"),
        note=tr(ABOUT_RESTART),
        on_accept=restart,
    )
    question.answer.show_sentence(failure, Rating.WARNING)
    question.open()
