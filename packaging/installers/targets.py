"""The build targets, with the system and the tools that each one needs."""

import platform
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from installers import appimage, deb, dmg, freezing, portable_zip, self_extracting, wheel, windows_installer

SYSTEMS = {"linux": "Linux", "win32": "Windows", "darwin": "macOS"}


@dataclass(frozen=True)
class Target:
    """One build target. `build` takes the output folder and returns the result's path, or raises SetupError."""

    name: str
    what: str
    build: Callable[[Path], Path]
    systems: tuple[str, ...]
    tools: tuple[tuple[str, str], ...] = ()
    """The programs that the target needs, each with where to get it."""


_ALL = tuple(SYSTEMS)

TARGETS = {
    target.name: target
    for target in (
        Target("frozen", "the frozen program", lambda _: freezing.frozen(), _ALL),
        Target(
            "deb",
            "the package for Debian and Ubuntu",
            deb.build,
            ("linux",),
            (("dpkg-deb", "it comes with Debian and Ubuntu"), ("objdump", "apt install binutils")),
        ),
        Target(
            "run",
            "the self-extracting installer for other Linux distributions",
            self_extracting.build,
            ("linux",),
            (("makeself", "apt install makeself"),),
        ),
        Target(
            "appimage",
            "the AppImage",
            appimage.build,
            ("linux",),
            (("appimagetool", "https://github.com/AppImage/appimagetool, as the CI workflow does"),),
        ),
        Target(
            "windows",
            "the installer for Windows",
            windows_installer.build,
            ("win32",),
            (("makensis", "https://nsis.sourceforge.io, or 'choco install nsis'"),),
        ),
        Target("zip", "the portable zip for Windows", portable_zip.build, ("win32",)),
        Target("macos", "the disk image for macOS", dmg.build, ("darwin",), (("hdiutil", "it comes with macOS"),)),
        Target("wheel", "the wheel for pip", wheel.build, _ALL),
    )
}


def unavailable_reason(target: Target) -> str:
    """Return why a target can't be built on this machine and how to fix that, or an empty text if it can."""
    if sys.platform not in target.systems:
        needed = " or ".join(SYSTEMS[system] for system in target.systems)
        here = SYSTEMS.get(sys.platform, platform.system())
        return f"it must be built on {needed}, and this is {here}. The workflow .github/workflows/build.yml builds it."
    missing = [f"{tool} ({source})" for tool, source in target.tools if shutil.which(tool) is None]
    return f"it requires {' and '.join(missing)}." if missing else ""
