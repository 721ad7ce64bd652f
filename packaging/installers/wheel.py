"""The wheel, for installation with pip."""

import subprocess
import sys
from pathlib import Path

from dev_setup.console import ROOT, SetupError

from installers import freezing, project


def build(folder: Path) -> Path:
    """Build the wheel into a folder and return its path. Raises SetupError."""
    python = freezing.environment()
    folder.mkdir(parents=True, exist_ok=True)
    command = [str(python), "-m", "pip", "wheel", "--no-deps", "--disable-pip-version-check", "-w", str(folder)]
    result = subprocess.run([*command, str(ROOT)], check=False, capture_output=True, text=True)
    if result.returncode != 0:
        reason = (result.stderr.strip().splitlines() or ["no error message"])[-1]
        raise SetupError(f"pip couldn't build the wheel on {sys.platform}: {reason}")
    return folder / f"hvgui-{project.version()}-py3-none-any.whl"
