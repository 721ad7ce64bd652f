"""The Windows installer. It installs per user, needs no administrator rights, and can run silently."""

import os
import subprocess
from pathlib import Path

from dev_setup.console import ROOT, SetupError

from installers import freezing, project

SCRIPT = ROOT / "packaging" / "windows" / "hvgui.nsi"


def build(folder: Path) -> Path:
    """Freeze the program and build the installer into a folder. Raises SetupError."""
    frozen = freezing.frozen()
    folder.mkdir(parents=True, exist_ok=True)
    return compile_installer(frozen, freezing.BUILD / "icons", folder / f"hvgui-{project.version()}-setup.exe")


def compile_installer(payload: Path, icons: Path, output: Path, *options: str) -> Path:
    """Build an installer for any payload that contains hvgui.exe, with extra options for makensis.

    Raises SetupError.
    """
    size_kib = -(-sum(path.stat().st_size for path in payload.rglob("*") if path.is_file()) // 1024)
    result = subprocess.run(
        [*_command(), *options, *definitions(payload, icons, output, size_kib), str(SCRIPT)],
        check=False,
        capture_output=True,
        text=True,
    )
    if result.returncode != 0:
        raise SetupError(f"makensis failed: {(result.stdout + result.stderr).strip()[-600:]}")
    return output


def definitions(payload: Path, icons: Path, output: Path, size_kib: int) -> list[str]:
    """Return the definitions for the script, in the syntax of this system's makensis."""
    values = {
        "VERSION": project.version(),
        "PAYLOAD": str(payload.absolute()),
        "ICONS": str(icons.absolute()),
        "LICENCE": str(ROOT / "LICENSE"),
        "SIZE_KIB": str(size_kib),
        "OUT": str(output.absolute()),
    }
    return [f"-D{name}={value}" for name, value in values.items()]


def _command() -> list[str]:
    """Return the makensis command, with warnings as errors and UTF-8 input."""
    if os.name != "nt":
        return ["makensis", "-V2", "-WX", "-INPUTCHARSET", "UTF8"]
    return ["makensis", "-V2", "-WX"]
