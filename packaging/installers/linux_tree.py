"""The files of an installation on Linux: command, menu entry, icons, file type and manual page.

The same tree is used for the .deb (under /usr), the self-extracting installer (under ~/.local) and the AppImage.
"""

import datetime
import gzip
import re
import shutil
import subprocess
from pathlib import Path

from dev_setup.console import ROOT, SetupError

from installers import freezing, project
from installers.man_page import manual

DESKTOP = ROOT / "resources" / "desktop"
METAINFO = DESKTOP / "io.github.hvgui.hvgui.metainfo.xml"
SIZES = (16, 22, 24, 32, 48, 64, 128, 256, 512)


def lay_out(prefix: Path) -> Path:
    """Freeze the program if necessary, lay it out under a prefix such as TREE/usr, and return the prefix."""
    frozen = freezing.frozen()
    prefix.mkdir(parents=True)
    shutil.copytree(frozen, prefix / "lib" / "hvgui", symlinks=True)
    (prefix / "bin").mkdir()
    (prefix / "bin" / "hvgui").symlink_to("../lib/hvgui/hvgui")
    share(prefix / "share", freezing.BUILD / "icons", _help_of(freezing.program()))
    return prefix


def share(folder: Path, icons: Path, help_text: str) -> None:
    """Write everything except the program itself into a folder with the layout of /usr/share."""
    _copy(DESKTOP / "hvgui.desktop", folder / "applications" / "hvgui.desktop")
    _copy(METAINFO, folder / "metainfo" / METAINFO.name)
    _copy(DESKTOP / "hvgui-mime.xml", folder / "mime" / "packages" / "hvgui.xml")
    theme = folder / "icons" / "hicolor"
    for size in SIZES:
        _copy(icons / f"hvgui-{size}.png", theme / f"{size}x{size}" / "apps" / "hvgui.png")
        _copy(icons / f"hvgui-lab-{size}.png", theme / f"{size}x{size}" / "mimetypes" / "application-x-hvgui-lab.png")
    _copy(DESKTOP / "hvgui.svg", theme / "scalable" / "apps" / "hvgui.svg")
    _copy(DESKTOP / "hvgui-lab.svg", theme / "scalable" / "mimetypes" / "application-x-hvgui-lab.svg")
    page = manual(help_text, project.DESCRIPTION, project.version(), released())
    destination = folder / "man" / "man1" / "hvgui.1.gz"
    destination.parent.mkdir(parents=True)
    destination.write_bytes(gzip.compress(page.encode("utf-8"), 9, mtime=0))


def released() -> str:
    """Return the date of the newest release in the metainfo, as YYYY-MM-DD."""
    match = re.search(r'<release version="[^"]+" date="(\d{4}-\d{2}-\d{2})"', METAINFO.read_text(encoding="utf-8"))
    return match.group(1) if match else datetime.date.today().isoformat()


def _copy(source: Path, destination: Path) -> None:
    destination.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, destination)
    destination.chmod(0o644)


def _help_of(program: Path) -> str:
    result = subprocess.run(
        [str(program), "--help"], env={"COLUMNS": "78"}, capture_output=True, text=True, check=False
    )
    if result.returncode != 0:
        raise SetupError(f"'hvgui --help' failed in the frozen program: {result.stderr.strip()}")
    return result.stdout
