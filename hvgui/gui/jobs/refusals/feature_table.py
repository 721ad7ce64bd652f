"""The picture of processor compatibility: a row for each feature that differs, and who has it."""

from PySide6.QtCore import QPointF, QRectF, QSize
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.card_style import CENTER, LEFT, box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.jobs.refusals.feature_rows import FeatureComparison, FeatureRow, Support
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_GAP = 6
_PADDING = 14
_ICON_PIXELS = 24
_HEADER_LINES = 3.2
_MIN_ROW_LINES = 2.8
_MAX_ROW_LINES = 6.0
_ONLY_ROW_LINES = 14.0
_CHIP_PIXELS = 64
_TARGET_COLUMN = 2
_WORDS = {Support.PRESENT: "yes", Support.MISSING: "missing", Support.HIDDEN: "hidden", Support.OFF: "off"}


class FeatureTable(PaintedChart):
    """Paints a `FeatureComparison`. The rows that refuse a migration are red."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("processor features", tr("Processor features"), parent)
        self.comparison = FeatureComparison()

    def show_comparison(self, comparison: FeatureComparison) -> None:
        """Show other contents."""
        if comparison != self.comparison:
            self.comparison = comparison
            self.updateGeometry()
            self.show_change()

    def minimumSizeHint(self) -> QSize:
        """Ask for the room in which no word is cut."""
        lines = _HEADER_LINES + _MIN_ROW_LINES * len(self.comparison.rows)
        return QSize(sum(self._min_widths()), round(lines * self.inks.line))

    def spots(self) -> list[PictureSpot]:
        rows = self.comparison.rows
        top = _HEADER_LINES * self.inks.line
        max_lines = _ONLY_ROW_LINES if len(rows) == 1 else _MAX_ROW_LINES
        height = min(max_lines * self.inks.line, (self.height() - top) / max(1, len(rows)))
        first = QRectF(0, top, self.width(), height - _GAP)
        return [PictureSpot(first.translated(0, n * height), self._sentences(row)) for n, row in enumerate(rows)]

    def _sentences(self, row: FeatureRow) -> str:
        lines = [", ".join(row.names)]
        for (title, _), cell in zip(self.comparison.columns, row.cells, strict=True):
            lines.append(f"{title}: {cell if isinstance(cell, str) else tr(_WORDS[cell])}")
        return "\n".join(lines)

    def _min_widths(self) -> list[int]:
        """Return the minimum widths of the names, and of each column."""
        of_names = (self._width_of(_listed(row.names, 1), row.purpose) for row in self.comparison.rows)
        of_columns = (self._width_of(*column) for column in self.comparison.columns)
        return [max(of_names, default=0), *of_columns]

    def _width_of(self, title: str, caption: str) -> int:
        return max(text_width(self.inks.bold, title), text_width(self.inks.small, caption)) + _PADDING

    def _cells_in(self, row: QRectF) -> list[QRectF]:
        widths = self._min_widths()
        spare = (row.width() - sum(widths)) / len(widths)
        cells = []
        left = row.left()
        for width in widths:
            cells.append(QRectF(left, row.top(), width + spare, row.height()))
            left += width + spare
        return cells

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        _, *headers = self._cells_in(QRectF(0, 0, self.width(), _HEADER_LINES * inks.line))
        for (title, caption), place in zip(self.comparison.columns, headers, strict=True):
            upper, lower = self._two_lines(place)
            write(painter, upper, title, inks.bold, inks.text, CENTER)
            write(painter, lower, caption, inks.small, inks.muted, CENTER)
        for row, spot in zip(self.comparison.rows, self.spots(), strict=True):
            self._paint_row(painter, row, spot.rect)

    def _two_lines(self, place: QRectF) -> tuple[QRectF, QRectF]:
        height = self.inks.line + 2
        lower = QRectF(place.left(), place.center().y(), place.width(), height)
        return lower.translated(0, -height), lower

    def _paint_row(self, painter: QPainter, row: FeatureRow, place: QRectF) -> None:
        inks = self.inks
        tone = Rating.BAD if row.is_obstacle else Ink.MUTED
        box(painter, place, 6, inks.band(tone), inks.tone(tone) if inks.is_contrast else None)
        names_place, *places = self._cells_in(place)
        upper, lower = self._two_lines(names_place.adjusted(_PADDING, 0, 0, 0))
        names = _listed(row.names, 2)
        if text_width(inks.bold, names) > upper.width():
            names = _listed(row.names, 1)
        write(painter, upper, names, inks.bold, inks.text, LEFT)
        write(painter, lower, row.purpose, inks.small, inks.muted, LEFT)
        for column, (cell, cell_place) in enumerate(zip(row.cells, places, strict=True)):
            corner = (cell_place.center() - QPointF(_ICON_PIXELS, _ICON_PIXELS) / 2).toPoint()
            if isinstance(cell, str):
                self._paint_chip(painter, cell_place, cell, tone if column == _TARGET_COLUMN else Ink.ACCENT)
            elif cell is Support.PRESENT:
                painter.drawPixmap(corner, pixmap("circle-check", Rating.GOOD, _ICON_PIXELS))
            elif cell is Support.MISSING:
                painter.drawPixmap(corner, pixmap("circle-x", tone, _ICON_PIXELS))
            else:
                write(painter, cell_place, tr(_WORDS[cell]), inks.body, inks.muted, CENTER)

    def _paint_chip(self, painter: QPainter, place: QRectF, vendor: str, tone: Tone) -> None:
        inks = self.inks
        corner = place.center() - QPointF(_CHIP_PIXELS / 2, _CHIP_PIXELS / 2 + inks.line)
        painter.drawPixmap(corner.toPoint(), pixmap("cpu", tone, _CHIP_PIXELS))
        write(painter, place.translated(0, _CHIP_PIXELS / 2), vendor, inks.title, inks.tone(tone), CENTER)


def _listed(names: tuple[str, ...], count: int) -> str:
    first = ", ".join(names[:count])
    if len(names) <= count:
        return first
    return tr("{names} and {count} more", names=first, count=len(names) - count)
