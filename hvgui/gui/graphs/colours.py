"""Colors of lines and areas for light and dark backgrounds.

The hues follow the palette of Okabe and Ito, which is suitable for common forms of color blindness. The lightness is
adjusted for a contrast of at least 3:1.
"""

from __future__ import annotations

import enum

from PySide6.QtGui import QColor

from hvgui.gui.look.theme import Colours, colours


class ColourRole(enum.Enum):
    """The meaning of a line or area, the same in every graph."""

    MAIN = "main"
    SECOND = "second"
    THIRD = "third"
    LIMIT = "limit"
    BLACKOUT = "blackout"
    STALL = "stall"
    STEP = "step"


_LIGHT = {
    ColourRole.MAIN: "#1f5fbf",
    ColourRole.SECOND: "#b54a00",
    ColourRole.THIRD: "#00795a",
    ColourRole.LIMIT: "#6b6f78",
    ColourRole.BLACKOUT: "#b3261e",
    ColourRole.STALL: "#a05195",
    ColourRole.STEP: "#1f5fbf",
}
_DARK = {
    ColourRole.MAIN: "#74aaf7",
    ColourRole.SECOND: "#f5994e",
    ColourRole.THIRD: "#3fcf9f",
    ColourRole.LIMIT: "#a2a9b5",
    ColourRole.BLACKOUT: "#ff7b72",
    ColourRole.STALL: "#dd9bd3",
    ColourRole.STEP: "#74aaf7",
}
_BAND_OPACITY = {ColourRole.STEP: 26, ColourRole.BLACKOUT: 110, ColourRole.STALL: 110}
_STACK_SHADES = (0.46, 0.24, 0.35, 0.57)
_WIDE_BAND_OPACITY = {ColourRole.STEP: 26, ColourRole.BLACKOUT: 44, ColourRole.STALL: 60}


def line_colour(role: ColourRole, scheme: Colours | None = None) -> QColor:
    """Return the color of a line in the current scheme."""
    known = scheme or colours()
    return QColor((_DARK if known.is_dark else _LIGHT)[role])


def band_colour(role: ColourRole, *, strong: bool = True, wide: bool = False) -> QColor:
    """Return the translucent color of an area. Every other pass and large areas are paler."""
    colour = line_colour(role)
    opacity = (_WIDE_BAND_OPACITY if wide else _BAND_OPACITY).get(role, 40)
    colour.setAlpha(opacity if strong else opacity // 3)
    return colour


def stack_colour(role: ColourRole, place: int) -> QColor:
    """Return the opaque color of an area in a stack: the main one strong, the others in alternating pale shades."""
    if role is ColourRole.MAIN:
        return line_colour(role)
    colour = line_colour(role if role is ColourRole.LIMIT else ColourRole.MAIN)
    share = 0.22 if role is ColourRole.LIMIT else _STACK_SHADES[place % len(_STACK_SHADES)]
    return _on_ground(colour, share)


def tint_colour(role: ColourRole) -> QColor:
    """Return the opaque color of an area in a stack that has a line of the same color."""
    return _on_ground(line_colour(role), 0.16)


def _on_ground(colour: QColor, share: float) -> QColor:
    ground = QColor(colours().base)
    return QColor.fromRgbF(
        ground.redF() + share * (colour.redF() - ground.redF()),
        ground.greenF() + share * (colour.greenF() - ground.greenF()),
        ground.blueF() + share * (colour.blueF() - ground.blueF()),
    )


def fill_colour(role: ColourRole) -> QColor:
    """Return the color below a filled line."""
    colour = line_colour(role)
    colour.setAlpha(38)
    return colour
