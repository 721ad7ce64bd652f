"""The bar in the row of one of several VMs: its memory against its limits and its peak."""

from dataclasses import dataclass

from PySide6.QtCore import QRectF, Qt
from PySide6.QtGui import QPainter, QPen

from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, faded, text_width, write
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.style.translate import tr

_GAP = 8
_SWATCH_PIXELS = 10


@dataclass(frozen=True)
class MemoryBar:
    """The painting of one VM's memory. It's a value, so that the table can tell when it has changed."""

    size_bytes: float
    settings: MemorySettings
    peak_bytes: float | None
    """None: the guest's demand is a guess."""
    scale_bytes: float

    def __call__(self, painter: QPainter, place: QRectF) -> None:
        """Paint the bar into a cell."""
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        _paint_size(painter, self._between(place, 0, self.size_bytes, 0.38))
        _paint_limits(painter, self._between(place, self.settings.least_bytes, self.settings.most_bytes, 0.58))
        if self.peak_bytes is not None:
            _paint_peak(painter, self._between(place, self.peak_bytes, self.peak_bytes, 0.72))

    def _between(self, place: QRectF, low_bytes: float, high_bytes: float, share_of_height: float) -> QRectF:
        left = place.left() + place.width() * low_bytes / self.scale_bytes
        right = place.left() + place.width() * high_bytes / self.scale_bytes
        height = round(share_of_height * place.height())
        return QRectF(left, round(place.center().y() - height / 2), right - left, height)

    def describe(self) -> str:
        """Return the limits and the peak in words."""
        limits = {"minimum": format_bytes(self.settings.least_bytes), "maximum": format_bytes(self.settings.most_bytes)}
        text = tr("{minimum} to {maximum}" if self.settings.dynamic else "{maximum}, static", **limits)
        if self.peak_bytes is None:
            return text
        return tr("{limits}, for a peak demand of {size}", limits=text, size=format_bytes(self.peak_bytes))


def paint_legend(painter: QPainter, inks: CardStyle, place: QRectF, size_name: str, scale_bytes: float) -> None:
    """Name the parts of the bars as far as there is room, and the size at which their column ends."""
    scale = format_bytes(scale_bytes)
    write(painter, place, scale, inks.small, inks.muted, RIGHT)
    row = place.adjusted(0, 0, -text_width(inks.small, scale) - _GAP, 0)
    for name, paint_sample in ((size_name, _paint_size), (tr("Limits"), _paint_limits), (tr("Peak"), _paint_peak)):
        width = text_width(inks.small, name)
        if _SWATCH_PIXELS + _GAP / 2 + width > row.width():
            break
        top = row.center().y() - _SWATCH_PIXELS / 2
        paint_sample(painter, QRectF(row.left(), top, _SWATCH_PIXELS, _SWATCH_PIXELS))
        row.setLeft(row.left() + _SWATCH_PIXELS + _GAP / 2)
        write(painter, row, name, inks.small, inks.text, LEFT)
        row.setLeft(row.left() + width + _GAP)


def _paint_size(painter: QPainter, place: QRectF) -> None:
    box(painter, place, 2, faded(line_color(ColorRole.MAIN), 0.45))


def _paint_limits(painter: QPainter, place: QRectF) -> None:
    painter.setPen(QPen(line_color(ColorRole.LIMIT), 1.0, Qt.PenStyle.DashLine))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(place, 2, 2)


def _paint_peak(painter: QPainter, place: QRectF) -> None:
    line = QRectF(round(place.center().x()) - 1, place.top(), 2, place.height())
    painter.fillRect(line, line_color(ColorRole.SECOND))
