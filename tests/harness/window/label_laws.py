"""No two labels of a graph, a painted picture or a table's axis overlap. Each story checks every frame."""

from collections.abc import Iterator
from itertools import combinations

import pytest
from PySide6.QtCore import QPoint, QPointF, QRect, QRectF
from PySide6.QtGui import QFontMetricsF, QPainter, QPaintEvent
from PySide6.QtWidgets import QApplication, QGraphicsSimpleTextItem, QGraphicsView, QWidget

from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.graphs.chart import Chart, Drawing
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.graphs.plotting.plot import Plot
from hvgui.gui.jobs.vm_table.table import VmTable
from tests.harness.window.card_laws import JOBS

_AIR_PIXELS = 2
"""A text's rectangle has this much room above and below its letters."""


def overlapping_labels(canvas: QGraphicsView) -> Iterator[tuple[str, str]]:
    """Yield the pairs of texts that Qt would draw over each other, whatever has placed them."""
    texts = (item for item in canvas.scene().items() if isinstance(item, QGraphicsSimpleTextItem))
    areas = [(item.text(), _area_of(item, canvas)) for item in texts if item.isVisible() and item.text()]
    for (first, first_area), (second, second_area) in combinations(areas, 2):
        if first_area.intersects(second_area):
            yield first, second


def _area_of(item: QGraphicsSimpleTextItem, canvas: QGraphicsView) -> QRectF:
    area = item.deviceTransform(canvas.viewportTransform()).mapRect(item.boundingRect())
    return area.adjusted(0, _AIR_PIXELS, 0, -_AIR_PIXELS)


def _ink_of(painter: QPainter, arguments: tuple) -> QRectF | None:
    """Return where the letters of a call of `drawText` are."""
    match arguments:
        case (QRect() | QRectF() as place, flags, str(text)):
            area = QFontMetricsF(painter.font()).boundingRect(QRectF(place), int(flags), text)
        case (QPoint() | QPointF() as base, str(text)):
            area = QFontMetricsF(painter.font()).boundingRect(text).translated(QPointF(base))
        case _:
            return None
    return painter.transform().mapRect(area).adjusted(1, 2 * _AIR_PIXELS, -1, -2 * _AIR_PIXELS)


def _watch_painted_labels(monkeypatch: pytest.MonkeyPatch, faults: set[tuple[str, str]]) -> None:
    """Note each text while a picture in the dialog of a job paints itself."""
    written: list[list[tuple[str, QRectF]]] = []
    draw_text = QPainter.drawText

    def draw_and_note(painter: QPainter, *arguments) -> object:
        if written and arguments[-1] and (area := _ink_of(painter, arguments)) is not None:
            written[-1].append((arguments[-1], area))
        return draw_text(painter, *arguments)

    def watched(paint):
        def paint_and_check(widget: QWidget, event: QPaintEvent) -> None:
            is_of_job = type(getattr(widget.window(), "job", None)).__name__ in JOBS
            if not is_of_job or QApplication.mouseButtons():  # What is dragged lies above the rest.
                paint(widget, event)
                return
            written.append([])
            paint(widget, event)
            for (first, first_area), (second, second_area) in combinations(written.pop(), 2):
                if first_area.intersects(second_area):
                    faults.add((first, second))

        return paint_and_check

    monkeypatch.setattr(QPainter, "drawText", draw_and_note)
    for kind in (PaintedChart, VmTable):
        monkeypatch.setattr(kind, "paintEvent", watched(kind.paintEvent))


def watch_labels(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The body of the fixture that fails a story if labels of a graph have overlapped."""
    faults: set[tuple[str, str]] = set()
    paint = Chart._paint

    def check(plot: Plot) -> None:
        if plot.widget.isVisible():
            plot._box.childTransform()  # pyqtgraph only works it out when it's needed.
            faults.update(overlapping_labels(plot._view))

    def paint_and_check(chart: Chart, plot: Plot, drawing: Drawing) -> None:
        paint(chart, plot, drawing)
        if not isinstance(chart, LiveChart):
            check(plot)

    paint_live = LiveChart._paint

    def paint_live_and_check(chart: LiveChart, plot: Plot, drawing: Drawing) -> None:
        paint_live(chart, plot, drawing)
        check(plot)

    monkeypatch.setattr(Chart, "_paint", paint_and_check)
    monkeypatch.setattr(LiveChart, "_paint", paint_live_and_check)
    _watch_painted_labels(monkeypatch, faults)
    yield
    assert not faults, f"These labels overlap: {faults}"
