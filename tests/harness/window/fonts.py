"""The font of all tests, and the other fonts in which the program has to fit.

Pixels depend on the font, and every machine has another default. So the tests bring their own.
"""

from __future__ import annotations

from pathlib import Path

from PySide6.QtGui import QFont, QFontDatabase
from PySide6.QtWidgets import QApplication

OWN_FAMILY = "DejaVu Sans"
OTHER_FAMILIES = {
    "Noto Sans": "fonts-noto-core",
    "Cantarell": "fonts-cantarell",
    "Liberation Sans": "fonts-liberation",
}
"""The defaults of common desktops, with their packages in Debian."""
_FOLDER = Path(__file__).resolve().parents[2] / "data" / "fonts"
_POINTS = 9


def use_own_font() -> None:
    """Load the font that comes with the tests, and make it the default."""
    for path in sorted(_FOLDER.glob("*.ttf")):
        font_id = QFontDatabase.addApplicationFont(str(path))
        assert QFontDatabase.applicationFontFamilies(font_id) == [OWN_FAMILY], f"Qt can't load {path}"
    use_font(OWN_FAMILY)


def use_font(family: str) -> None:
    """Make an installed font the default."""
    font = QFont(family, _POINTS)
    # Full hinting, which a machine may prefer, rounds the width of each letter.
    font.setHintingPreference(QFont.HintingPreference.PreferVerticalHinting)
    QApplication.setFont(font)
