"""The colors and fonts of cards, and how their boxes and texts are drawn."""

from PySide6.QtCore import QRectF, Qt
from PySide6.QtGui import QColor, QFont, QFontMetrics, QPainter, QPen

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.gui.style.painting import Color, line_pen
from hvgui.gui.style.theme import Colors, colors

RAMP_SHADES = 5
"""Shades 0 to 4 stand for a value, from low to high."""
JOB_SHADE = 1
"""The shade of the VMs that a job touches."""
NO_SHADE = 5
"""The shade of a tile whose value is unknown, or that is in no category."""
FIRST_CATEGORY, CATEGORIES = 6, 8
"""The shades that follow stand for categories, such as volumes."""

_MAX_MEASURED = 16_384
_ONE_LINE = int(Qt.TextFlag.TextSingleLine) | int(Qt.TextFlag.TextDontClip)
LEFT = Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter
RIGHT = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter
CENTER = Qt.AlignmentFlag.AlignCenter

_SHADES = {
    "light": "#d6e4fa #b5cff5 #8db5ee #3873cc #174a9c #dde1e7",
    "dark": "#243146 #294069 #2f5793 #3f72c0 #8ab8ff #343a44",
    "contrast": "#000000 #002f5e #0055aa #7fc0ff #ffffff #000000",
}
"""The five shades of a value, and the one for none: see `picture`."""
_SQUARES = {
    "light": "#c6daf7 #9fc1f1 #6b9fe6 #3873cc #174a9c",
    "dark": "#41608f #4873b5 #558ad9 #78aaf2 #b3d2ff",
    "contrast": "#3d6fb0 #4f8fe0 #7fc0ff #c4e2ff #ffffff",
}
"""Squares of a few pixels need stronger shades to be seen."""
_CATEGORIES = {
    "light": "#9cc4f5 #f7c98b #9edcc0 #e7b5dc #f0e58f #a5e0ea #c6bcf2 #d5c3ae",
    "dark": "#2c5690 #7d5316 #1d6549 #7a3f6d #655f1a #1b616e #52449a #5f5040",
    "contrast": "#7fc0ff #ffb454 #5fe8a8 #ff9fe5 #fff36b #6ff0ff #c4b5ff #d9c3a5",
}
_TONES: dict[str, dict[Tone, str]] = {
    "light": {Ink.MUTED: "#e4e7ec", Rating.WARNING: "#f6dcae", Rating.BAD: "#f5c6c3"},
    "dark": {Ink.MUTED: "#2e333b", Rating.WARNING: "#57421c", Rating.BAD: "#5e2b28"},
    "contrast": {Ink.MUTED: "#000000", Rating.WARNING: "#000000", Rating.BAD: "#000000"},
}
_MOVING = {"light": "#8a4fa8", "dark": "#cf9be8", "contrast": "#ff9fe5"}


class CardStyle:
    """The colors of a scheme and the sizes of a font."""

    def __init__(self, scheme: Colors, font: QFont) -> None:
        self.scheme = scheme
        self.is_contrast = scheme.name == "contrast"
        # Cards are lighter than the page in dark mode too.
        self.page = QColor(scheme.base if scheme.is_dark else scheme.window)
        self.card = QColor(scheme.window if scheme.is_dark else scheme.base)
        self.border = QColor(scheme.border)
        self.text = QColor(scheme.text)
        self.muted = QColor(scheme.muted)
        self.accent = QColor(scheme.accent)
        self.on_accent = QColor(scheme.on_accent)
        self.migration = QColor(_MOVING[scheme.name])
        """For the blackout, and the graph of live migrations."""
        self.shades = [QColor(code) for code in (*_SHADES[scheme.name].split(), *_CATEGORIES[scheme.name].split())]
        self.squares = [*(QColor(code) for code in _SQUARES[scheme.name].split()), *self.shades[RAMP_SHADES:]]
        self.on_shades = [self._readable_on(shade) for shade in self.shades]
        self.grounds = {tone: QColor(code) for tone, code in _TONES[scheme.name].items()}
        self.grounds[Rating.UNKNOWN] = self.grounds[Ink.MUTED]
        self.body = QFont(font)
        self.bold = _scaled_font(font, 1.0, bold=True)
        self.title = _scaled_font(font, 1.08, bold=True)
        self.small = _scaled_font(font, 0.88)
        self.small_bold = _scaled_font(font, 0.88, bold=True)
        self.tiny = _scaled_font(font, 0.76)
        self.line = max(16, QFontMetrics(font).height() + 1)

    def tone(self, tone: Tone | None) -> QColor:
        """Return the color of a tone, or that of muted text for none."""
        return QColor(self.scheme.of(tone or Ink.MUTED))

    def band(self, tone: Tone) -> QColor:
        """Return the background color for text with this tone."""
        scheme = self.scheme
        bands: dict[Tone, str] = {
            Rating.GOOD: scheme.green_band,
            Rating.WARNING: scheme.amber_band,
            Rating.BAD: scheme.red_band,
        }
        return QColor(bands.get(tone, scheme.window))

    def _readable_on(self, ground: QColor) -> QColor:
        luminance = 0.2126 * ground.redF() ** 2.2 + 0.7152 * ground.greenF() ** 2.2 + 0.0722 * ground.blueF() ** 2.2
        if luminance > 0.22:
            return self.on_accent if self.scheme.is_dark else self.text
        return QColor("#ffffff") if luminance > 0.1 or not self.scheme.is_dark else self.text


_style_by_font: dict[str, CardStyle] = {}


def current_style(font: QFont) -> CardStyle:
    """Return the style of a font in the current scheme. It must not be changed, because all widgets share it."""
    style = _style_by_font.get(font.key())
    if style is None or style.scheme is not colors():
        style = _style_by_font[font.key()] = CardStyle(colors(), font)
    return style


class _MeasuredFont(QFont):
    """Keeps the widths of its texts, because measuring takes as long as drawing. It must not be changed."""

    def __init__(self, font: QFont) -> None:
        super().__init__(font)
        self.metrics = QFontMetrics(font)
        self.widths: dict[str, int] = {}


def _scaled_font(font: QFont, factor: float, *, bold: bool = False) -> QFont:
    scaled = QFont(font)
    if font.pointSizeF() > 0:
        scaled.setPointSizeF(font.pointSizeF() * factor)
    else:
        scaled.setPixelSize(round(font.pixelSize() * factor))
    scaled.setWeight(QFont.Weight.DemiBold if bold else QFont.Weight.Normal)
    return _MeasuredFont(scaled)


def faded(color: QColor, opacity: float) -> QColor:
    """Return a color with an opacity, 0..1."""
    translucent = QColor(color)
    translucent.setAlphaF(opacity)
    return translucent


def text_width(font: QFont, text: str) -> int:
    """Return the width of a text in pixels."""
    if not isinstance(font, _MeasuredFont):
        return QFontMetrics(font).horizontalAdvance(text)
    if text not in font.widths:
        if len(font.widths) > _MAX_MEASURED:
            font.widths.clear()
        font.widths[text] = font.metrics.horizontalAdvance(text)
    return font.widths[text]


def write(painter: QPainter, rect: QRectF, text: str, font: QFont, color: Color, align: Qt.AlignmentFlag) -> None:
    """Write one line, shortened in the middle if it doesn't fit."""
    painter.setFont(font)
    painter.setPen(color)
    if text_width(font, text) > rect.width():
        text = with_short_marks(text)
    if text_width(font, text) > rect.width():
        text = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideMiddle, int(rect.width()))
    painter.drawText(rect, int(align) | _ONE_LINE, text)


def box(
    painter: QPainter,
    rect: QRectF,
    radius: float,
    ground: Color | None,
    edge: Color | None = None,
    width: float = 1,
    *,
    is_dashed: bool = False,
) -> None:
    """Paint a rounded rectangle with its border on the inside."""
    painter.setPen(Qt.PenStyle.NoPen if edge is None else line_pen(edge, width, is_dashed=is_dashed))
    painter.setBrush(Qt.BrushStyle.NoBrush if ground is None else ground)
    half = 0 if edge is None else width / 2
    painter.drawRoundedRect(rect.adjusted(half, half, -half, -half), radius, radius)


def dashed_box(painter: QPainter, rect: QRectF, radius: float, ink: QColor, done_share: float = 0.0) -> None:
    """Paint what a job adds. It fills from the left, and its border is solid once it's done."""
    box(painter, rect.adjusted(0, 0, (done_share - 1.0) * rect.width(), 0), radius, faded(ink, 0.2))
    painter.setPen(QPen(ink, 1.5, Qt.PenStyle.DashLine if done_share < 1.0 else Qt.PenStyle.SolidLine))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(rect.adjusted(0.75, 0.75, -0.75, -0.75), radius, radius)
