"""The AppImage: one file that runs on any Linux desktop without being installed."""

import os
import platform
import shutil
import subprocess
from pathlib import Path

from dev_setup.console import SetupError

from installers import freezing, linux_tree, project

_RUN = """\
#!/bin/sh
here=$(dirname "$(readlink -f "$0")")
exec "$here/usr/lib/hvgui/hvgui" "$@"
"""


def build(folder: Path) -> Path:
    """Build the AppImage into a folder and return its path. Raises SetupError."""
    tree = lay_out(freezing.BUILD / "AppDir")
    folder.mkdir(parents=True, exist_ok=True)
    output = folder / f"hvgui-{project.version()}-{platform.machine()}.AppImage"
    result = subprocess.run(
        ["appimagetool", "--no-appstream", *runtime_options(), str(tree), str(output)],
        check=False,
        capture_output=True,
        text=True,
        env=os.environ | {"ARCH": platform.machine()},
    )
    if result.returncode != 0:
        raise SetupError(f"appimagetool failed: {(result.stderr or result.stdout).strip()[-400:]}")
    return output


def runtime_options() -> list[str]:
    """Return the options for the runtime file that the builder has checked. Without one, appimagetool downloads it."""
    runtime = os.environ.get("HVGUI_APPIMAGE_RUNTIME")
    return ["--runtime-file", runtime] if runtime else []


def lay_out(tree: Path) -> Path:
    """Lay out the folder for an AppImage: the Linux tree, with the launcher files at the top."""
    shutil.rmtree(tree, ignore_errors=True)
    usr = linux_tree.lay_out(tree / "usr")
    run = tree / "AppRun"
    run.write_text(_RUN, encoding="utf-8")
    run.chmod(0o755)
    shutil.copyfile(usr / "share" / "applications" / "hvgui.desktop", tree / "hvgui.desktop")
    shutil.copyfile(usr / "share" / "icons" / "hicolor" / "256x256" / "apps" / "hvgui.png", tree / "hvgui.png")
    (tree / ".DirIcon").symlink_to("hvgui.png")
    return tree
