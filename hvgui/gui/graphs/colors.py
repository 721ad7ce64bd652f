"""Colors of lines and areas for light and dark backgrounds.

The hues follow the palette of Okabe and Ito, which is suitable for common forms of color blindness. The lightness is
adjusted for a contrast of at least 3:1.
"""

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
    RESTART = "restart"
    """A short stop on purpose."""
    OUTAGE = "outage"
    STALL = "stall"
    STEP = "step"


_LIGHT_AND_DARK = {
    ColorRole.MAIN: ("#1f5fbf", "#74aaf7"),
    ColorRole.SECOND: ("#b54a00", "#f5994e"),
    ColorRole.THIRD: ("#00795a", "#3fcf9f"),
    ColorRole.LIMIT: ("#6b6f78", "#a2a9b5"),
    ColorRole.BLACKOUT: ("#b3261e", "#ff7b72"),
    ColorRole.PAUSE: ("#7b4bb7", "#c3a2f5"),
    ColorRole.RESTART: ("#9a5b00", "#f0b84e"),
    ColorRole.OUTAGE: ("#b3261e", "#ff7b72"),
    ColorRole.STALL: ("#a05195", "#dd9bd3"),
    ColorRole.STEP: ("#1f5fbf", "#74aaf7"),
}
HUES = (
    ("#0063a6", "#5db4f0"),
    ("#b54a00", "#f5994e"),
    ("#00795a", "#3fcf9f"),
    ("#a05195", "#dd9bd3"),
    ("#7a6a00", "#e0cf5a"),
    ("#c0392b", "#ff8a7d"),
    ("#4b5fc7", "#9fb0ff"),
    ("#5f8a1f", "#a8d35f"),
    ("#7b8190", "#98a1b0"),
)
"""Colors without a meaning, which tell the areas of a stack apart. The last one is gray."""
HUE_OF_ROLE = {
    ColorRole.MAIN: 0,
    ColorRole.SECOND: 1,
    ColorRole.THIRD: 2,
    ColorRole.STALL: 3,
    ColorRole.PAUSE: 6,
    ColorRole.LIMIT: 8,
}
"""The one of `HUES` that is closest to the color of a line."""
_BAND_OPACITY = {ColorRole.STEP: 26, ColorRole.BLACKOUT: 110, ColorRole.PAUSE: 110, ColorRole.STALL: 110}
_AMBER = "#f0a010"
"""The color of a restart's words is dark enough to be read, and would make its band brown."""
_STACK_SHADES = (0.46, 0.24, 0.35, 0.57)
_WIDE_BAND_OPACITY = {
    ColorRole.STEP: 26,
    ColorRole.BLACKOUT: 44,
    ColorRole.PAUSE: 60,
    ColorRole.STALL: 60,
    ColorRole.OUTAGE: 28,
}


def line_color(role: ColorRole) -> QColor:
    """Return the color of a line in the current scheme."""
    return QColor(_LIGHT_AND_DARK[role][colors().is_dark])


def grid_color() -> QColor:
    """Return the color of the lines behind a graph."""
    color = QColor(colors().border)
    color.setAlpha(150)
    return color


def band_color(role: ColorRole, *, strong: bool = True, wide: bool = False) -> QColor:
    """Return the translucent color of an area. Every other pass and large areas are paler."""
    color = QColor(_AMBER) if role is ColorRole.RESTART else line_color(role)
    opacity = (_WIDE_BAND_OPACITY if wide else _BAND_OPACITY).get(role, 40)
    color.setAlpha(opacity if strong else opacity // 3)
    return color


def range_color(role: ColorRole) -> QColor:
    """Return the translucent color of the band between the ends of a range."""
    color = line_color(role)
    color.setAlpha(48)
    return color


def stack_color(role: ColorRole, place: int, hue: int | None = None, *, is_forecast: bool = False) -> QColor:
    """Return the opaque color of an area in a stack.

    Without one of the `HUES`, the main area is strong, and the others have alternating pale shades.
    """
    if hue is not None:
        return pale(QColor(HUES[hue][colors().is_dark]), 0.2 if is_forecast else 0.5)
    if role is ColorRole.MAIN:
        return line_color(role)
    color = line_color(role if role is ColorRole.LIMIT else ColorRole.MAIN)
    share = 0.22 if role is ColorRole.LIMIT else _STACK_SHADES[place % len(_STACK_SHADES)]
    return pale(color, share)


def tint_color(role: ColorRole) -> QColor:
    """Return the opaque color of an area in a stack that has a line of the same color."""
    return pale(line_color(role), 0.16)


def pale(color: QColor, share: float) -> QColor:
    """Return the background with a share of a color mixed into it."""
    ground = QColor(colors().base)
    return QColor.fromRgbF(
        ground.redF() + share * (color.redF() - ground.redF()),
        ground.greenF() + share * (color.greenF() - ground.greenF()),
        ground.blueF() + share * (color.blueF() - ground.blueF()),
    )


def fill_color(role: ColorRole) -> QColor:
    """Return the color below a filled line."""
    color = line_color(role)
    color.setAlpha(38)
    return color
