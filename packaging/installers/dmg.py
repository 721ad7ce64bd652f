"""The disk image for macOS: the application bundle and a link to the Applications folder."""

import platform
import shutil
import subprocess
from pathlib import Path

from dev_setup.console import SetupError

from installers import freezing, project


def build(folder: Path) -> Path:
    """Build the disk image into a folder and return its path. Raises SetupError."""
    freezing.frozen()
    stage = freezing.BUILD / "dmg"
    shutil.rmtree(stage, ignore_errors=True)
    stage.mkdir(parents=True)
    shutil.copytree(freezing.FROZEN.parent / "hvgui.app", stage / "hvgui.app", symlinks=True)
    (stage / "Applications").symlink_to("/Applications")
    folder.mkdir(parents=True, exist_ok=True)
    output = folder / f"hvgui-{project.version()}-macos-{platform.machine()}.dmg"
    command = ["hdiutil", "create", "-volname", "hvgui", "-srcfolder", str(stage), "-ov", "-format", "UDZO"]
    result = subprocess.run([*command, str(output)], check=False, capture_output=True, text=True)
    if result.returncode != 0:
        raise SetupError(f"hdiutil failed: {result.stderr.strip()}")
    return output
