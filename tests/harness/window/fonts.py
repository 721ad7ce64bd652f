"""The fonts of all tests, and the other fonts in which the program has to fit.

Pixels depend on the font, and every machine has other defaults. So the tests bring their own, and
`strictness.surroundings` hides those that are installed.
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from unittest import mock

import pytest
from PySide6.QtGui import QFont, QFontDatabase
from PySide6.QtWidgets import QApplication

from tests.harness.strictness.surroundings import FONT_FOLDER, OWN_FAMILY, OWN_FIXED_FAMILY

_POINTS = 9
_INSTALLED_FOLDERS = ("/usr/share/fonts", "/usr/local/share/fonts", "/Library/Fonts", "C:/Windows/Fonts")


class DesktopFonts(NamedTuple):
    """The default font and the fixed font of a desktop, and the packages in which Debian has them."""

    family: str
    fixed_family: str
    fixed_points: int
    packages: str


OTHER_FONTS = (
    DesktopFonts("Noto Sans", "Noto Sans Mono", 10, "fonts-noto-core fonts-noto-mono"),
    DesktopFonts("Cantarell", "Noto Sans Mono", 12, "fonts-cantarell fonts-noto-mono"),
    DesktopFonts("Liberation Sans", "Liberation Mono", 9, "fonts-liberation"),
)


def use_own_fonts() -> None:
    """Make the fonts that come with the tests the default and the fixed font."""
    for path in sorted(FONT_FOLDER.glob("*.ttf")):
        assert QFontDatabase.addApplicationFont(str(path)) >= 0, f"Qt can't load {path}"
    default = _font(OWN_FAMILY, _POINTS)
    fixed = _font(OWN_FIXED_FAMILY, _POINTS)
    for font in (default, fixed):
        # Otherwise macOS would take a letter that they lack from an installed font.
        font.setStyleStrategy(QFont.StyleStrategy.NoFontMerging)
    QApplication.setFont(default)
    _as_fixed_font(fixed).start()


@contextlib.contextmanager
def fixed_font(family: str, points: int) -> Iterator[None]:
    """Use another fixed font for a while."""
    with _as_fixed_font(_font(family, points)):
        yield


@contextlib.contextmanager
def installed_fonts(fonts: DesktopFonts) -> Iterator[None]:
    """Use the fonts of a desktop for a while. Skips the test if they aren't installed."""
    families = (fonts.family, fonts.fixed_family)
    before = QApplication.font()
    font_ids = [QFontDatabase.addApplicationFont(str(path)) for family in families for path in _files_of(family)]
    try:
        if not all(map(QFontDatabase.hasFamily, families)):
            pytest.skip(f"the fonts {' and '.join(families)} aren't installed (Debian: {fonts.packages})")
        QApplication.setFont(_font(fonts.family, _POINTS))
        with fixed_font(fonts.fixed_family, fonts.fixed_points):
            yield
    finally:
        QApplication.setFont(before)
        for font_id in font_ids:
            QFontDatabase.removeApplicationFont(font_id)


def _files_of(family: str) -> list[Path]:
    """Return the installed files of a family, such as NotoSans-Bold.ttf or NotoSans[wght].ttf."""
    pattern = family.replace(" ", "") + "[-[]*.[ot]tf"
    return sorted(path for folder in _INSTALLED_FOLDERS for path in Path(folder).rglob(pattern))


def _font(family: str, points: int) -> QFont:
    font = QFont(family, points)
    # Full hinting, which a machine may prefer, rounds the width of each letter.
    font.setHintingPreference(QFont.HintingPreference.PreferVerticalHinting)
    return font


def _as_fixed_font(font: QFont) -> mock._patch:
    """Qt has no setter for the fixed font."""

    def system_font(kind: QFontDatabase.SystemFont) -> QFont:
        return QFont(font) if kind is QFontDatabase.SystemFont.FixedFont else QApplication.font()

    return mock.patch.object(QFontDatabase, "systemFont", staticmethod(system_font))
