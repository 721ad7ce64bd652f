"""The first paint needs no slow imports: no numpy, no pyqtgraph and no engine."""

from __future__ import annotations

import subprocess
import sys

_HEAVY = (
    "jinja2",
    "numpy",
    "pyqtgraph",
    "sqlite3",
    "hvgui.engine",
    "hvgui.exchange.inventory.reading",
    "hvgui.lab.running.session",
)


def test_the_window_can_be_built_without_anything_heavy() -> None:
    code = f"import sys, hvgui.gui.shell.application; print([name for name in {_HEAVY!r} if name in sys.modules])"
    child = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert child.stdout.strip() == "[]"


def test_the_overview_does_not_wait_for_pyqtgraph() -> None:
    code = "import sys, hvgui.gui.features.overview.tab; print('pyqtgraph' in sys.modules)"
    child = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert child.stdout.strip() == "False"
