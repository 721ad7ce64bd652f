"""Finds out whether the system asks for reduced motion, which Qt doesn't report."""

import ctypes
import os
import shutil
import sys
from functools import cache
from pathlib import Path
lazy import subprocess

from PySide6.QtCore import QSettings, QStandardPaths

_GET_CLIENT_AREA_ANIMATION = 0x1042
"""SPI_GETCLIENTAREAANIMATION, the setting "Animation effects" of Windows."""
_MAX_SECONDS = 0.5


@cache
def wants_less_motion() -> bool:
    """Return whether animations are turned off in the system's settings. They are read once."""
    if sys.platform == "win32":
        animates = ctypes.c_int(1)
        ctypes.windll.user32.SystemParametersInfoW(_GET_CLIENT_AREA_ANIMATION, 0, ctypes.byref(animates), 0)
        return not animates.value
    elif sys.platform == "darwin":  # noqa: RET505  mypy skips another system's code only in a branch
        return _output_of("defaults", "read", "com.apple.universalaccess", "reduceMotion") == "1"
    else:
        return _desktop_wants_less_motion()


def _desktop_wants_less_motion() -> bool:
    desktop = os.environ.get("XDG_CURRENT_DESKTOP", "")
    if "GNOME" in desktop:
        return _output_of("gsettings", "get", "org.gnome.desktop.interface", "enable-animations") == "false"
    if "KDE" in desktop:
        return _setting("kdeglobals", "KDE/AnimationDurationFactor") == "0"
    return _setting("gtk-3.0/settings.ini", "Settings/gtk-enable-animations") in ("0", "false")


def _setting(file: str, key: str) -> str:
    folder = QStandardPaths.writableLocation(QStandardPaths.StandardLocation.GenericConfigLocation)
    return str(QSettings(str(Path(folder) / file), QSettings.Format.IniFormat).value(key, "")).lower()


def _output_of(program: str, *arguments: str) -> str:
    """Return the output of a desktop utility, or an empty string if there is none."""
    path = shutil.which(program)
    if path is None:
        return ""
    try:
        process = subprocess.run([path, *arguments], capture_output=True, text=True, timeout=_MAX_SECONDS, check=False)  # noqa: S603  fixed arguments
    except OSError, subprocess.TimeoutExpired:
        return ""
    return process.stdout.strip()
