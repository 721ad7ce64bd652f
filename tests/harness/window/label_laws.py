"""No two labels of a graph overlap. Each story checks every frame that it comes across."""

from collections.abc import Iterator
from itertools import combinations

import pytest
from PySide6.QtCore import QRectF
from PySide6.QtWidgets import QGraphicsSimpleTextItem, QGraphicsView

from hvgui.gui.graphs.chart import Chart, Drawing
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.graphs.plotting.plot import Plot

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
    yield
    assert not faults, f"These labels overlap: {faults}"
