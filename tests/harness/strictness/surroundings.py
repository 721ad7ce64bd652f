"""Gives the tests the same language, time zone, temporary folder, screen and fonts on every computer.

They are set in the environment, so that the processes that tests start have them too. Nothing here imports Qt.
"""

import contextlib
import ctypes
import locale
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path
from xml.sax.saxutils import escape

from hvgui.exchange.inventory.collector import WITHOUT_WINDOWS_POWERSHELL

FONT_FOLDER = Path(__file__).resolve().parents[2] / "data" / "fonts"
OWN_FAMILY = "DejaVu Sans"
OWN_FIXED_FAMILY = "DejaVu Sans Mono"

_DESKTOP_SETTINGS = ("LANG", "LC_", "QT_", "FONTCONFIG_", "FC_", "FREETYPE_")
"""How the names of the variables begin with which a desktop sets its language, scale, style and fonts."""
_NEUTRAL_LOCALES = ("C.UTF-8", "en_US.UTF-8")
"""macOS may only have the second."""
_PLAIN_PATH = re.compile(r"[A-Za-z0-9/_-]{1,20}")
_USUAL_TEMPORARY_FOLDER = Path("/tmp")  # noqa: S108  only for mkdtemp
_FONT_CONFIGURATION = """<fontconfig>
  <dir>{folder}</dir>
  <cachedir>{folder}/cache</cachedir>
  <alias binding="same"><family>monospace</family><prefer><family>{fixed_family}</family></prefer></alias>
  <match target="pattern"><edit name="family" mode="append_last"><string>{family}</string></edit></match>
  <match target="pattern"><edit name="hintstyle"><const>hintslight</const></edit></match>
</fontconfig>
"""


def use_neutral_surroundings() -> None:
    """Replace the computer's settings. To watch a test, name Qt's platform in HVGUI_TEST_PLATFORM, such as `xcb`."""
    for name in [name for name in os.environ if name.startswith(_DESKTOP_SETTINGS)]:
        del os.environ[name]
    os.environ["QT_QPA_PLATFORM"] = os.environ.get("HVGUI_TEST_PLATFORM", "offscreen")
    os.environ[WITHOUT_WINDOWS_POWERSHELL] = "1"
    _use_neutral_locale()
    _use_utc()
    _use_plain_temporary_folder()


def _use_neutral_locale() -> None:
    if sys.platform == "win32":
        return  # Its language isn't in the environment. The fixture `qapp` sets that of Qt.
    for name in _NEUTRAL_LOCALES:
        with contextlib.suppress(locale.Error):
            locale.setlocale(locale.LC_ALL, name)
            os.environ["LANG"] = name
            return


def _use_utc() -> None:
    os.environ["TZ"] = "UTC0"  # This form needs no database of zones, and Windows understands it too.
    if sys.platform == "win32":
        ctypes.CDLL("ucrtbase")._tzset()
    else:
        time.tzset()


def _use_plain_temporary_folder() -> None:
    """Paths in it are shown in dialogs and wrapped in messages, and that of a socket can't exceed about 100 bytes."""
    folder = Path(tempfile.gettempdir()).resolve()
    has_usual_folder = sys.platform != "win32" and os.access(_USUAL_TEMPORARY_FOLDER, os.W_OK)
    if has_usual_folder and not _PLAIN_PATH.fullmatch(str(folder)):
        folder = _USUAL_TEMPORARY_FOLDER.resolve()
    os.environ["TMPDIR"] = tempfile.tempdir = str(folder)


def hide_installed_fonts(private_folder: Path) -> None:
    """Let Qt find only the fonts that come with the tests. macOS can't hide its own: see `fonts.use_own_fonts`."""
    if sys.platform == "win32":
        os.environ["QT_QPA_FONTDIR"] = str(FONT_FOLDER)
        return
    # A copy, because some versions of fontconfig write into the folders that they read.
    folder = shutil.copytree(FONT_FOLDER, private_folder / "fonts")
    text = _FONT_CONFIGURATION.format(folder=escape(str(folder)), family=OWN_FAMILY, fixed_family=OWN_FIXED_FAMILY)
    configuration = private_folder / "fonts.conf"
    configuration.write_text(text, encoding="utf-8")
    os.environ["FONTCONFIG_FILE"] = str(configuration)
