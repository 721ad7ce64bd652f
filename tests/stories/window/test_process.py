"""The program as a process: it starts, and exits when the system terminates it."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.window.lockstep import PATIENCE_SECONDS

pytestmark = pytest.mark.slow

SAYS_THAT_IT_IS_OPEN = "QTimer.singleShot(1500, lambda: print('open', flush=True))"
ENDS_WHILE_IT_PAINTS = """
    class Dying(QWidget):
        def paintEvent(self, event):
            os.kill(os.getpid(), signal.SIGTERM)
    print('open', flush=True)
    app.dying = Dying(app.window)
    app.dying.show()
"""


@pytest.mark.skipif(sys.platform == "win32", reason="Windows knows no such signals")
@pytest.mark.parametrize(
    ("wish", "once_open"),
    [
        (signal.SIGTERM, SAYS_THAT_IT_IS_OPEN),
        (signal.SIGINT, SAYS_THAT_IT_IS_OPEN),
        (None, ENDS_WHILE_IT_PAINTS),
    ],
)
def test_termination_request_closes_the_window_cleanly(
    tmp_path: Path, wish: signal.Signals | None, once_open: str
) -> None:
    home = {name: str(tmp_path / name) for name in ("XDG_DATA_HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "HOME")}
    script = (
        "import os, signal, sys\n"
        "from PySide6.QtCore import QTimer\n"
        "from PySide6.QtWidgets import QWidget\n"
        "from hvgui.gui.shell.application import Application, run_window\n"
        "taken = Application.show_opened\n"
        "def told(app, opened):\n"
        "    taken(app, opened)\n"
        f"    {once_open.strip()}\n"
        "Application.show_opened = told\n"
        "sys.exit(run_window('article-lab'))\n"
    )
    program = subprocess.Popen(
        [sys.executable, "-c", script],
        env={**os.environ, **home, "QT_QPA_PLATFORM": "offscreen"},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    try:
        assert program.stdout is not None
        assert program.stdout.readline() == "open\n"
        if wish is not None:
            program.send_signal(wish)
        _, errors = program.communicate(timeout=PATIENCE_SECONDS)
    finally:
        program.kill()
        program.wait()
    assert program.returncode == 0
    assert [line for line in errors.splitlines() if "This plugin does not support" not in line] == []
