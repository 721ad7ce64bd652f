"""Colors of lines and areas for light and dark backgrounds.

The hues follow the palette of Okabe and Ito, which is suitable for common forms of color blindness. The lightness is
adjusted for a contrast of at least 3:1.
"""

from __future__ import annotations

import enum

from PySide6.QtGui import QColor

from hvgui.gui.style.theme import colors


class ColorRole(enum.Enum):
    """The meaning of a line or area, the same in every graph."""

    MAIN = "main"
    SECOND = "second"
    THIRD = "third"
    LIMIT = "limit"
    BLACKOUT = "blackout"
    PAUSE = "pause"
    """The end of a live migration, which is no cause for alarm."""
    STALL = "stall"
    STEP = "step"


_LIGHT = {
    ColorRole.MAIN: "#1f5fbf",
    ColorRole.SECOND: "#b54a00",
    ColorRole.THIRD: "#00795a",
    ColorRole.LIMIT: "#6b6f78",
    ColorRole.BLACKOUT: "#b3261e",
    ColorRole.PAUSE: "#7b4bb7",
    ColorRole.STALL: "#a05195",
    ColorRole.STEP: "#1f5fbf",
}
_DARK = {
    ColorRole.MAIN: "#74aaf7",
    ColorRole.SECOND: "#f5994e",
    ColorRole.THIRD: "#3fcf9f",
    ColorRole.LIMIT: "#a2a9b5",
    ColorRole.BLACKOUT: "#ff7b72",
    ColorRole.PAUSE: "#c3a2f5",
    ColorRole.STALL: "#dd9bd3",
    ColorRole.STEP: "#74aaf7",
}
_BAND_OPACITY = {ColorRole.STEP: 26, ColorRole.BLACKOUT: 110, ColorRole.PAUSE: 110, ColorRole.STALL: 110}
_STACK_SHADES = (0.46, 0.24, 0.35, 0.57)
_WIDE_BAND_OPACITY = {ColorRole.STEP: 26, ColorRole.BLACKOUT: 44, ColorRole.PAUSE: 60, ColorRole.STALL: 60}


def line_color(role: ColorRole) -> QColor:
    """Return the color of a line in the current scheme."""
    palette = _DARK if colors().is_dark else _LIGHT
    return QColor(palette[role])


def band_color(role: ColorRole, *, strong: bool = True, wide: bool = False) -> QColor:
    """Return the translucent color of an area. Every other pass and large areas are paler."""
    colour = line_color(role)
    opacity = (_WIDE_BAND_OPACITY if wide else _BAND_OPACITY).get(role, 40)
    colour.setAlpha(opacity if strong else opacity // 3)
    return colour


def stack_color(role: ColorRole, place: int) -> QColor:
    """Return the opaque color of an area in a stack: the main one strong, the others in alternating pale shades."""
    if role is ColorRole.MAIN:
        return line_color(role)
    colour = line_color(role if role is ColorRole.LIMIT else ColorRole.MAIN)
    share = 0.22 if role is ColorRole.LIMIT else _STACK_SHADES[place % len(_STACK_SHADES)]
    return _on_ground(colour, share)


def tint_color(role: ColorRole) -> QColor:
    """Return the opaque color of an area in a stack that has a line of the same color."""
    return _on_ground(line_color(role), 0.16)


def _on_ground(colour: QColor, share: float) -> QColor:
    ground = QColor(colors().base)
    return QColor.fromRgbF(
        ground.redF() + share * (colour.redF() - ground.redF()),
        ground.greenF() + share * (colour.greenF() - ground.greenF()),
        ground.blueF() + share * (colour.blueF() - ground.blueF()),
    )


def fill_color(role: ColorRole) -> QColor:
    """Return the color below a filled line."""
    colour = line_color(role)
    colour.setAlpha(38)
    return colour
