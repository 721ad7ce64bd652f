"""The base of the charts that `hvgui.exchange.reports` lays out, so that the window and a report look alike."""

from collections.abc import Sequence

from PySide6.QtCore import QEvent, QPointF, QRectF
from PySide6.QtGui import QResizeEvent

from hvgui.exchange.reports.chart_marks import ChartSpot
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph

SpotIndex = tuple[int, int]
"""The row of a spot, and its position in the row."""


class ReportChart(PaintedGraph):
    """A chart whose items are rows of spots. It's laid out again for another width or font."""

    def spot_rows(self) -> Sequence[Sequence[ChartSpot]]:
        """Return the spots of each row."""
        raise NotImplementedError

    def lay_out(self) -> None:
        """Compute the chart for the present width and font."""
        raise NotImplementedError

    def spot(self, item: SpotIndex) -> ChartSpot:
        """Return the spot of an item."""
        row, column = item
        return self.spot_rows()[row][column]

    def items(self) -> list[SpotIndex]:
        return [(row, column) for row, spots in enumerate(self.spot_rows()) for column in range(len(spots))]

    def place_of(self, item: SpotIndex) -> QRectF:
        return QRectF(*self.spot(item).box[:4])

    def text_of(self, item: SpotIndex) -> str:
        return self.spot(item).text

    def item_at(self, place: QPointF) -> SpotIndex | None:
        """Return the narrowest spot at a position or a pixel beside it, so that short ones can be pointed at."""
        hits = [item for item in self.items() if self.place_of(item).adjusted(-1, 0, 1, 0).contains(place)]
        return min(hits, key=lambda item: self.spot(item).box.width, default=None)

    def next_item(self, across: int, down: int) -> SpotIndex | None:
        if self.current is None:
            return next(iter(self.items()), None)
        rows = self.spot_rows()
        row = min(len(rows) - 1, max(0, self.current[0] + down))
        return row, min(len(rows[row]) - 1, max(0, self.current[1] + across))

    def resizeEvent(self, event: QResizeEvent) -> None:
        if event.size().width() != event.oldSize().width():
            self.lay_out()

    def changeEvent(self, event: QEvent) -> None:
        if event.type() is QEvent.Type.FontChange:
            self.lay_out()
        super().changeEvent(event)
