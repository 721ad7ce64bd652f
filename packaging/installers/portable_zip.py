"""The portable zip for Windows: the frozen program, which runs from any folder without being installed."""

import zipfile
from pathlib import Path

from dev_setup.console import ROOT

from installers import freezing, project

TOP_FOLDER = "hvgui"
"""The archive's only folder at the top. Its name is short, because Windows limits the length of a path."""


def build(folder: Path) -> Path:
    """Freeze the program and build the zip into a folder. Raises SetupError."""
    return pack(freezing.frozen(), folder)


def pack(payload: Path, folder: Path) -> Path:
    """Write a zip of the payload and the license into a folder, and return its path."""
    folder.mkdir(parents=True, exist_ok=True)
    output = folder / f"hvgui-{project.version()}-portable.zip"
    # Files from a package may be dated 1970, and the dates of a zip begin in 1980.
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive:
        archive.write(ROOT / "LICENSE", f"{TOP_FOLDER}/LICENSE.txt")
        for path in sorted(payload.rglob("*")):
            if path.is_file():
                archive.write(path, f"{TOP_FOLDER}/{path.relative_to(payload).as_posix()}")
    return output
