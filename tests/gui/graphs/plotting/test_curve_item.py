"""A plot that only paints what has changed looks like one that is painted whole."""

import numpy as np
import pytest
from numpy.typing import NDArray
from PySide6.QtCore import QRect, QRectF
from PySide6.QtGui import QImage, QPainter, QPixmap
from PySide6.QtWidgets import QApplication, QGraphicsView
from pytestqt.qtbot import QtBot

from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.plotting import plot
from hvgui.gui.graphs.plotting.curve_item import CurveItem

_ROUNDING_LEVELS = 24
"""Of 255. A dash that is out of place differs by more than 100."""


def _levels(picture: QPixmap) -> NDArray[np.int64]:
    image = picture.toImage().convertToFormat(QImage.Format.Format_RGB32)
    return np.frombuffer(image.constBits(), np.uint8).astype(np.int64)


@pytest.mark.parametrize(("count", "top"), [(60, 1e8), (60, 1e14), (900, 1e8)])
def test_frames_paint_a_strip_and_add_up_to_the_whole_picture(qtbot: QtBot, count: int, top: float) -> None:
    chart = LiveChart("Free", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.resize(500, 220)
    chart.show()
    qtbot.waitUntil(lambda: chart.is_open)
    times = np.linspace(0.0, 59.0, count)
    values = top * (0.6 + 0.2 * np.sin(times))

    def show(now_seconds: float) -> None:
        is_past = times <= now_seconds
        curve = Curve("Free", ColorRole.MAIN, (times[is_past], values[is_past]), (times, values), filled=True)
        chart.show_curves([curve], now_seconds, limits=[LimitLine(top, "Size")], span=(0.0, 60.0))
        for _ in range(3):  # The scene, the layout and the window each take a turn.
            QApplication.processEvents()

    def check_screen() -> None:
        on_screen = _levels(chart.screen().grabWindow(chart.winId()))
        whole = _levels(chart.grab())
        assert np.ptp(whole) > 100
        assert np.abs(on_screen - whole).max() <= _ROUNDING_LEVELS

    for frame in range(25):
        show(8.0 + 0.3 * frame)
    (view,) = chart.findChildren(QGraphicsView)
    assert vars(view)["exposed"].width() < view.width() / 10
    check_screen()

    for place, value in ((count // 2, 0.1 * top), (count // 10, np.nan), (-count // 5, np.nan)):
        values[place] = value
        show(15.2)
        check_screen()
    show(2.0)
    check_screen()


@pytest.mark.parametrize(("width", "growth"), [(1.6, 2.0), (1.0, 1.0)], ids=["sparse", "dense"])
def test_line_grows_with_the_scale_of_the_display_unless_it_is_dense(qapp, width: float, growth: float) -> None:
    def thickness(ratio: int) -> float:
        image = QImage(20 * ratio, 20 * ratio, QImage.Format.Format_ARGB32_Premultiplied)
        image.setDevicePixelRatio(ratio)
        image.fill(0)
        curve = CurveItem(QRectF(0, 0, 20, 20), QRect(0, 0, 20, 20), plot._path_of)
        curve.pen = plot.cosmetic_pen("#000000", width)
        curve.set_points(np.array([0.0, 20.0]), np.array([10.0, 10.0]))
        with QPainter(image) as painter:
            curve.paint(painter, None)
        return sum(image.pixelColor(10, y).alphaF() for y in range(image.height()))

    assert thickness(2) == pytest.approx(growth * thickness(1), rel=0.05)
