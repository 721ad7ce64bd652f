"""A plot paints only what has changed. What moves or vanishes must leave no trace on the screen."""

from collections.abc import Callable

import numpy as np
import pytest
from PySide6.QtCore import QEvent, QObject
from PySide6.QtGui import QImage
from PySide6.QtWidgets import QApplication, QVBoxLayout, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.plotting.plot import ShadedBand
from tests.harness.window.graph_actions import leave, point_into


def _draw(
    chart: LiveChart,
    *,
    now: float = 20.0,
    step: tuple[float, float] | None = (10, 40),
    limit: float = 50,
    start: float = 0.0,
) -> None:
    curve = Curve("Used", ColorRole.MAIN, (np.array([0.0, 5.0]), np.array([100.0, 100.0])))
    bands = () if step is None else (ShadedBand(*step, ColorRole.STEP, "Copy"),)
    chart.show_curves([curve], now, bands=bands, limits=(LimitLine(limit, "Usually"),), span=(start, start + 100.0))


_CHANGES: dict[str, Callable[[LiveChart], None]] = {
    "pointer moves": lambda chart: point_into(chart, 0.9),
    "pointer leaves": leave,
    "time passes": lambda chart: _draw(chart, now=30.0),
    "axis moves": lambda chart: _draw(chart, start=15.0),
    "band moves": lambda chart: _draw(chart, step=(60, 90)),
    "band vanishes": lambda chart: _draw(chart, step=None),
    "limit moves": lambda chart: _draw(chart, limit=20),
}


def _on_screen(chart: LiveChart) -> QImage:
    for _ in range(3):  # The scene passes its changes to the view, which then asks for the painting.
        QApplication.processEvents()
    return chart.screen().grabWindow(chart.winId()).toImage()


@pytest.mark.parametrize("change", _CHANGES)
def test_screen_equals_a_fresh_painting(qtbot: QtBot, change: str) -> None:
    chart = LiveChart("Queue", Quantity.COUNT)
    qtbot.addWidget(chart)
    chart.resize(662, 300)
    chart.show()
    qtbot.waitUntil(lambda: chart.is_open)
    chart.grab()  # This lays it out.
    _draw(chart)
    point_into(chart, 0.5)
    _on_screen(chart)

    _CHANGES[change](chart)
    chart.canvas.repaint(100, 100, 3, 3)  # In a busy window, another part may be painted first.
    shown = _on_screen(chart)

    chart.canvas.update()
    assert shown == _on_screen(chart)


class _PaintCounter(QObject):
    count = 0

    def eventFilter(self, _watched: QObject, event: QEvent) -> bool:
        self.count += event.type() is QEvent.Type.Paint
        return False


def test_plots_whose_axes_move_are_painted_once_each(qtbot: QtBot) -> None:
    window = QWidget()
    qtbot.addWidget(window)
    column = QVBoxLayout(window)
    charts = [LiveChart("Queue", Quantity.COUNT) for _ in range(3)]
    for chart in charts:
        column.addWidget(chart)
    window.show()
    qtbot.waitUntil(lambda: all(chart.is_open for chart in charts))
    paints = _PaintCounter()
    for chart in charts:
        _draw(chart)
        chart.canvas.installEventFilter(paints)
    _on_screen(charts[0])

    paints.count = 0
    for chart in charts:
        _draw(chart, start=1.0)
    _on_screen(charts[0])

    assert paints.count == len(charts)
