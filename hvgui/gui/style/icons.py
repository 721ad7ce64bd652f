"""Icons, tinted by the theme and sharp at every screen scale, and the program's own icon."""

from collections.abc import Callable
from functools import cache, lru_cache, partial

from PySide6.QtCore import QByteArray, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QGuiApplication, QIcon, QImage, QPainter, QPixmap
from PySide6.QtSvg import QSvgRenderer
from PySide6.QtWidgets import QAbstractButton, QApplication

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.style.theme import Colors, colors, disabled_color
from hvgui.shipped import shipped_file

_SIZES = (16, 32)
"""Rows, menus and buttons ask for the first. Qt reduces the second for whatever asks for more."""

TONE_ICONS: dict[Tone, str] = {
    Rating.GOOD: "circle-check",
    Rating.WARNING: "alert-triangle",
    Rating.BAD: "circle-x",
    Rating.IN_PROGRESS: "info-circle",
    Rating.UNKNOWN: "help",
    Ink.ACCENT: "info-circle",
    Ink.MUTED: "help",
}
"""The usual icon of each tone."""
ICON_WITH_GAP = QSize(20, 16)
_FORMAT = QImage.Format.Format_ARGB32_Premultiplied
_PROGRAM_ICON_SIZES = (16, 24, 32, 48, 64, 128)
_MAKERS: dict[int, Callable[[], QIcon]] = {}
"""What makes an icon again in the current scheme, by the cache key that all copies of the icon have."""


def icon(name: str, tint: Tone = Ink.TEXT) -> QIcon:
    """Return an icon in a tint of the current scheme.

    Raises FileNotFoundError for a name that has no file.
    """
    return _icon(name, tint, colors())


def pixmap(name: str, tint: Tone, size: int) -> QPixmap:
    """Return an icon as a pixmap of this logical size, for labels."""
    return _pixmap(name, colors().of(tint), size)


def icon_with_gap(name: str) -> QIcon:
    """Return an icon with room at its right, because a push button puts its text directly beside it."""
    return _icon_with_gap(name, colors())


def tint_buttons_again() -> None:
    """Give the icon of every button its tint in the current scheme."""
    for window in QApplication.topLevelWidgets():
        for button in window.findChildren(QAbstractButton):
            if make := _MAKERS.get(button.icon().cacheKey()):
                button.setIcon(make())


def forget_icons(_screen: object = None) -> None:
    """Clear the icon cache, after the screens have changed and before the application exits."""
    _icon.cache_clear()
    _icon_with_gap.cache_clear()
    _pixmap.cache_clear()
    _shape.cache_clear()
    _renderer.cache_clear()
    _ratios.cache_clear()


@cache
def _ratios() -> tuple[float, ...]:
    return tuple(sorted({screen.devicePixelRatio() for screen in QGuiApplication.screens()} or {1.0}))


@cache
def _pixmap(name: str, color: str, size: int) -> QPixmap:
    return _tinted(name, color, size, max(_ratios()))


@cache
def _icon(name: str, tone: Tone, scheme: Colors) -> QIcon:
    color = scheme.of(tone)
    disabled = disabled_color(scheme).name()
    result = QIcon()
    # Keep the icon unchanged in selected rows, because Qt's own tint would dull the state's color.
    for modes, tint in (((QIcon.Mode.Normal, QIcon.Mode.Selected), color), ((QIcon.Mode.Disabled,), disabled)):
        for size in _SIZES:
            for ratio in _ratios():
                picture = _tinted(name, tint, size, ratio)
                for mode in modes:
                    result.addPixmap(picture, mode)
    _MAKERS[result.cacheKey()] = partial(icon, name, tone)
    return result


@cache
def _icon_with_gap(name: str, scheme: Colors) -> QIcon:
    drawn = _pixmap(name, scheme.of(Ink.TEXT), ICON_WITH_GAP.height())
    wider = QPixmap(ICON_WITH_GAP * drawn.devicePixelRatio())
    wider.setDevicePixelRatio(drawn.devicePixelRatio())
    wider.fill(Qt.GlobalColor.transparent)
    with QPainter(wider) as painter:
        painter.drawPixmap(0, 0, drawn)
    result = QIcon(wider)
    _MAKERS[result.cacheKey()] = partial(icon_with_gap, name)
    return result


def _tinted(name: str, color: str, size: int, ratio: float) -> QPixmap:
    shape = _shape(name, round(size * ratio))
    picture = QImage(shape.size(), _FORMAT)
    picture.fill(QColor(color))
    with QPainter(picture) as painter:
        painter.setCompositionMode(QPainter.CompositionMode.CompositionMode_DestinationIn)
        painter.drawImage(0, 0, shape)
    picture.setDevicePixelRatio(ratio)
    return QPixmap.fromImage(picture)


@cache
def _shape(name: str, pixels: int) -> QImage:
    """Return an icon's drawing. It has one color, so all tints can share it."""
    return _rendered(_renderer(name), pixels)


def _rendered(renderer: QSvgRenderer, pixels: int) -> QImage:
    image = QImage(pixels, pixels, _FORMAT)
    image.fill(0)
    with smooth_painter(image) as painter:
        renderer.render(painter, QRectF(image.rect()))
    return image


@lru_cache(maxsize=1)
def _renderer(name: str) -> QSvgRenderer:
    drawing = shipped_file(f"icons/{name}.svg").read_bytes()
    return QSvgRenderer(QByteArray(drawing.replace(b"currentColor", b"black")))


def program_icon() -> QIcon:
    """Return the icon in the sizes that title bars and taskbars use."""
    result = QIcon()
    for size in _PROGRAM_ICON_SIZES:
        result.addPixmap(_draw_program_icon(size, 1.0))
    return result


def program_picture(size: int) -> QPixmap:
    """Return the icon as a picture with the resolution of the sharpest screen."""
    return _draw_program_icon(size, max(_ratios()))


def _draw_program_icon(size: int, ratio: float) -> QPixmap:
    # The file is read first, so that an incomplete installation is reported instead of failing while painting.
    renderer = QSvgRenderer(str(shipped_file("desktop/hvgui.svg")))
    picture = _rendered(renderer, round(size * ratio))
    picture.setDevicePixelRatio(ratio)
    return QPixmap.fromImage(picture)
