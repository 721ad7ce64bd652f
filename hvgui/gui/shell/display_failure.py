"""Ends the program with a remedy if Qt can't use the display. Qt itself would abort, and advise a reinstallation."""

import contextlib
import os
import sys
from collections.abc import Iterator

from PySide6.QtCore import QMessageLogContext, QtMsgType, qInstallMessageHandler

_IS_LINUX = sys.platform == "linux"
_NO_DISPLAY_CODE = 2
_MESSAGE = (
    "hvgui: can't open the window because Qt can't use the display. Check that DISPLAY or WAYLAND_DISPLAY names a "
    "screen that your account may use. If it does, a library is missing. On Debian and Ubuntu, install "
    "libxcb-cursor0, libxcb-icccm4, libxcb-keysyms1, libxcb-shape0 and libxkbcommon-x11-0."
)


@contextlib.contextmanager
def ending_without_display() -> Iterator[None]:
    """Watch Qt's messages while the application is created. Only on Linux can a user mend the display."""
    if not _IS_LINUX:
        yield
        return
    before = qInstallMessageHandler(_print_or_end)
    try:
        yield
    finally:
        qInstallMessageHandler(before)


def _print_or_end(kind: QtMsgType, _context: QMessageLogContext, message: str) -> None:
    if kind is not QtMsgType.QtFatalMsg:
        sys.stderr.write(f"Qt: {message}\n")
        return
    sys.stderr.write(f"{_MESSAGE}\n")
    sys.stderr.flush()
    os._exit(_NO_DISPLAY_CODE)  # Qt aborts when this returns, so no exception could get out.
