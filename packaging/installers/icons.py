"""Renders the icons in all sizes, using a Python that has Qt and Pillow."""

import subprocess
from pathlib import Path

from dev_setup.console import ROOT, SetupError


def draw(python: Path, folder: Path) -> Path:
    """Draw the icons into a folder and return it. Raises SetupError."""
    command = [str(python), str(ROOT / "packaging" / "draw_icons.py"), str(folder)]
    result = subprocess.run(command, check=False, capture_output=True, text=True)
    if result.returncode != 0:
        raise SetupError(f"the icons couldn't be drawn: {(result.stderr.strip().splitlines() or ['no message'])[-1]}")
    return folder
