"""Reading, zooming, moving and keeping a part of a chart, by mouse, touchpad and keyboard."""

import weakref
from pathlib import Path

import numpy as np
import pytest
from PySide6.QtCore import QLocale, QPoint, QPointF, Qt
from PySide6.QtGui import QImage, QNativeGestureEvent, QPainter, QPointingDevice
from PySide6.QtSvg import QSvgRenderer
from PySide6.QtWidgets import QApplication, QFileDialog, QLineEdit, QScrollArea
from pytestqt.qtbot import QtBot

from hvgui.exchange.files.permissions import Privacy
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.exporting.export import copy_picture, save
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from tests.harness.window.graph_actions import (
    CONTROL,
    SHIFT,
    copied_rows,
    drag,
    leave,
    open_menu,
    point_into,
    turn_wheel,
)

_NOTCH_UP = QPoint(0, 120)


def _show_at(chart: LiveChart, now: float, *, name: str = "Used", began: float | None = None) -> None:
    """Draw the last minute, in which each value equals its time, and a forecast of 40 s that falls from 80 to 0."""
    times = np.arange(now - 60, now + 1)
    start = now if began is None else began
    forecast = (np.array([start, start + 40]), np.array([80.0, 0.0]))
    curve = Curve(name, ColorRole.MAIN, (times, times % 1000), forecast)
    chart.show_curves([curve], now, began_seconds=began, span=(now - 60, now + 40))


@pytest.fixture
def chart(qtbot: QtBot) -> LiveChart:
    """A chart from 0 to 100 s, whose present is at 60 s."""
    made = LiveChart("Queue", Quantity.COUNT)
    qtbot.addWidget(made)
    made.resize(662, 300)
    made.show()
    _show_at(made, 60.0)
    qtbot.waitUntil(lambda: made.is_open)
    return made


def _readout(chart: LiveChart) -> dict[str, str]:
    return {reading.style.name: reading.text for reading in chart.readout.readings}


def test_pointing_reads_the_past_and_the_forecast(chart: LiveChart) -> None:
    point_into(chart, 0.3)
    assert (chart.readout.heading, _readout(chart)) == ("00:00:30.0, 30 s ago", {"Used": "30"})
    point_into(chart, 0.9)
    assert (chart.readout.heading, _readout(chart)) == ("00:01:30.0, in 30 s", {"Used (forecast)": "20"})
    assert chart.rect().contains(chart.readout.geometry())


def test_readout_stays_under_a_resting_pointer_while_time_passes(chart: LiveChart) -> None:
    point_into(chart, 0.3)
    _show_at(chart, 70.0)
    assert _readout(chart) == {"Used": "40"}


def test_readout_invents_no_value_where_readings_are_missing(chart: LiveChart) -> None:
    chart.has_readings = True
    times = np.array([0.0, 1.0, 2.0, 58.0, 59.0, 60.0])
    chart.show_curves([Curve("Used", ColorRole.MAIN, (times, times))], 60.0, span=(0.0, 100.0))
    point_into(chart, 0.2)
    assert _readout(chart) == {"Used": "–"}


def test_dragging_zooms_in_and_then_moves(chart: LiveChart, qtbot: QtBot) -> None:
    drag(chart, 0.4, 0.2)
    assert chart.shown_span == pytest.approx((20, 40))
    drag(chart, 0.75, 0.25)
    assert chart.shown_span == pytest.approx((30, 50))
    drag(chart, 0.0, 0.5, SHIFT)
    assert chart.shown_span == pytest.approx((30, 40))
    qtbot.mouseDClick(chart.canvas, Qt.MouseButton.LeftButton)
    assert (chart.shown_span, chart.zoom_note.isVisible()) == ((0, 100), False)


def test_click_zooms_nothing(chart: LiveChart) -> None:
    drag(chart, 0.5, 0.502)
    assert chart.axis.zoom is None


def test_wheel_and_touchpad_zoom_around_the_pointer_and_move(chart: LiveChart) -> None:
    turn_wheel(chart, 0.25, _NOTCH_UP)
    assert chart.shown_span == pytest.approx((5, 85))
    turn_wheel(chart, 0.25, QPoint(-60, 5))
    assert chart.shown_span == pytest.approx((9, 89))
    middle = QPointF(chart.canvas.width() / 2, 5)
    device = QPointingDevice.primaryPointingDevice()
    pinch = QNativeGestureEvent(
        Qt.NativeGestureType.ZoomNativeGesture, device, 2, middle, middle, middle, 1.0, QPointF()
    )
    QApplication.sendEvent(chart.canvas, pinch)
    assert chart.shown_span == pytest.approx((29, 69))
    turn_wheel(chart, 0.5, _NOTCH_UP * -10)
    assert chart.axis.zoom is None


def test_wheel_alone_is_left_to_a_page_that_scrolls(qtbot: QtBot) -> None:
    page = QScrollArea()
    qtbot.addWidget(page)
    chart = LiveChart("Queue", Quantity.COUNT)
    chart.setFixedSize(600, 900)
    page.setWidget(chart)
    page.resize(640, 300)
    page.show()
    _show_at(chart, 60.0)
    qtbot.waitUntil(lambda: chart.is_open)
    assert not turn_wheel(chart, 0.5, _NOTCH_UP)
    assert chart.axis.zoom is None
    assert turn_wheel(chart, 0.5, _NOTCH_UP, CONTROL)
    assert chart.axis.zoom is not None


def test_keyboard_reads_zooms_and_moves(chart: LiveChart, qtbot: QtBot) -> None:
    qtbot.keyClick(chart, Qt.Key.Key_Plus)
    assert chart.shown_span == pytest.approx((25, 75))
    qtbot.keyClick(chart, Qt.Key.Key_Left, SHIFT)
    assert chart.shown_span == pytest.approx((20, 70))
    qtbot.keyClick(chart, Qt.Key.Key_Home)
    qtbot.keyClick(chart, Qt.Key.Key_Left)
    assert (chart.shown_span[0], chart.axis.pointed_seconds) == pytest.approx((19.5, 19.5))
    qtbot.keyClick(chart, Qt.Key.Key_PageDown)
    assert chart.shown_span == pytest.approx((50, 100)), "it stops at the end"
    qtbot.keyClick(chart, Qt.Key.Key_0)
    assert chart.axis.zoom is None


def test_zoom_has_a_limit_and_a_scale_of_its_own(chart: LiveChart) -> None:
    for _ in range(40):
        chart.zoom_by(2.0, 99.0)
    start, end = chart.shown_span
    assert end - start == pytest.approx(0.1)
    assert chart._scale.top < 20, "the forecast's peak of 80 is out of view"


def test_zoomed_chart_keeps_its_part_while_the_clock_runs_on(chart: LiveChart) -> None:
    drag(chart, 0.1, 0.3)
    for now in range(70, 400, 10):
        _show_at(chart, float(now))
    assert chart.shown_span == pytest.approx((10, 30))
    point_into(chart, 0.5)
    assert _readout(chart) == {"Used": "20"}
    assert chart.zoom_note.isVisible()
    chart.zoom_note.link.click()
    assert chart.shown_span == (330, 430)


def test_nothing_is_drawn_across_time_that_a_zoomed_chart_has_missed(chart: LiveChart) -> None:
    drag(chart, 0.1, 0.3)
    _show_at(chart, 900.0)
    chart.zoom_to(400.0, 420.0)
    point_into(chart, 0.5)
    assert _readout(chart) == {"Used": "–"}


@pytest.mark.parametrize("has_start", [False, True])
def test_zoom_stays_on_the_forecast_of_a_draft(chart: LiveChart, has_start: bool) -> None:
    _show_at(chart, 60.0, began=60.0 if has_start else None)
    drag(chart, 0.8, 1.0)
    _show_at(chart, 90.0, began=90.0 if has_start else None)
    point_into(chart, 0.5)
    assert _readout(chart) == {"Used (forecast)": "20"}


def test_zoom_stands_still_while_a_job_runs_through_it(chart: LiveChart) -> None:
    _show_at(chart, 60.0, began=60.0)
    drag(chart, 0.8, 1.0)
    _show_at(chart, 95.0, began=60.0)
    point_into(chart, 0.5)
    assert (chart.readout.heading, _readout(chart)) == ("00:01:30.0, after 30.0 s", {"Used": "90"})


def test_zoom_ends_when_the_lab_is_rewound_to_before_it(chart: LiveChart) -> None:
    _show_at(chart, 500.0)
    drag(chart, 0.1, 0.3)
    _show_at(chart, 60.0)
    assert (chart.axis.zoom, chart.shown_span) == (None, (0, 100))


def test_values_of_a_zoom_are_its_part_and_names_stay_text(chart: LiveChart) -> None:
    _show_at(chart, 60.0, name="=SUM(A1)")
    assert {row["line"] for row in copied_rows(chart)} == {"'=SUM(A1)", "'=SUM(A1) (forecast)"}
    chart.zoom_to(10.5, 12.5)
    assert [row["value"] for row in copied_rows(chart)] == ["10.5", "11", "12", "12.5"]


@pytest.mark.parametrize("now_seconds", [60.0, 30 * 86_400 + 60.0])
def test_svg_has_the_line_where_the_screen_has_it(chart: LiveChart, tmp_path: Path, now_seconds: float) -> None:
    _show_at(chart, now_seconds)
    drag(chart, 0.3, 0.32)
    leave(chart)
    save(chart, tmp_path / "chart.svg", Privacy.USUAL)
    renderer = QSvgRenderer(str(tmp_path / "chart.svg"))
    image = QImage(renderer.defaultSize(), QImage.Format.Format_RGB32)
    with QPainter(image) as painter:
        renderer.render(painter, renderer.viewBoxF())
    margin = (renderer.viewBox().width() - chart.width()) // 2
    corner = chart.canvas.mapTo(chart, QPoint(margin, margin))
    for share in (0.25, 0.75):
        x = corner.x() + round(share * chart.canvas.width())
        y = corner.y() + round(chart.pixel_of(30 + 2 * share))
        darkest = min((image.pixelColor(x, y + step) for step in range(-2, 3)), key=lambda color: color.red())
        assert darkest.red() == pytest.approx(line_color(ColorRole.MAIN).red(), abs=70)


def test_menu_zooms_and_saves_in_the_selected_format(chart: LiveChart, tmp_path: Path) -> None:
    assert not open_menu(chart)["Show all"].isEnabled()
    open_menu(chart)["Zoom in"].trigger()
    assert chart.shown_span == pytest.approx((25, 75))
    open_menu(chart)["Show all"].trigger()
    assert chart.axis.zoom is None
    open_menu(chart)["Save as..."].trigger()
    dialog = chart.findChild(QFileDialog)
    dialog.selectNameFilter(dialog.nameFilters()[-1])
    dialog.filterSelected.emit(dialog.nameFilters()[-1])
    dialog.findChild(QLineEdit, "fileNameEdit").setText(str(tmp_path / "queue"))
    dialog.accept()
    assert (
        (tmp_path / "queue.csv")
        .read_text("utf-8-sig")
        .startswith("chart,line,time_seconds,value,unit\nQueue,Used,0,0,")
    )


def test_picture_has_no_readout(chart: LiveChart) -> None:
    pictures = []
    for share in (0.2, 0.8):
        point_into(chart, share)
        copy_picture(chart)
        pictures.append(QApplication.clipboard().image())
    QApplication.clipboard().clear()
    assert pictures[0] == pictures[1]
    assert chart.readout.isVisible()


def test_chart_without_an_owner_ends_without_the_garbage_collector(qtbot: QtBot) -> None:
    made = [LiveChart("Queue", Quantity.COUNT)]
    made[0].show()
    _show_at(made[0], 60.0)
    qtbot.waitUntil(lambda: made[0].is_open)
    point_into(made[0], 0.5)
    alive = weakref.ref(made.pop())
    assert alive() is None


def test_copied_values_cover_the_drawn_span_in_the_regions_form(chart: LiveChart, tmp_path: Path) -> None:
    line = (np.array([-300.0, -1.5, 2.0, 400.0]), np.array([0.000025, 0.000025, 6 * 2**30, 6 * 2**30]))
    chart.show_curves([Curve("a.b", ColorRole.MAIN, line)], 400.0, span=(-10.0, 10.0))
    region = QLocale()
    QLocale.setDefault(QLocale("de_DE"))
    try:
        rows = copied_rows(chart)
        save(chart, tmp_path / "values.csv", Privacy.USUAL)
    finally:
        QLocale.setDefault(region)
    assert [row["time_seconds"] for row in rows] == ["-10", "-1,5", "2", "10"]
    assert {(row["line"], row["value"]) for row in rows} == {("a.b", "0,000025"), ("a.b", "6442450944")}
    assert ",-1.5,0.000025," in (tmp_path / "values.csv").read_text("utf-8-sig")
