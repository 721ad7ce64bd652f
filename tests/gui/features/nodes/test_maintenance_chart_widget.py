"""The chart of a maintenance night in the window: painting, keyboard, mouse and screen readers."""

import pytest
from PySide6.QtCore import QRect, Qt
from PySide6.QtTest import QTest
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.reports.maintenance_chart import CHART_COLORS
from hvgui.gui.features.nodes.maintenance.chart import MaintenanceChart
from hvgui.gui.style.theme import colors
from tests.harness.answers.made_up_night import START_NS, first_run_only, made_up_night, stopped_at


@pytest.fixture
def chart(qtbot: QtBot) -> MaintenanceChart:
    widget = MaintenanceChart()
    qtbot.addWidget(widget)
    widget.resize(800, widget.height())
    widget.show_forecast(made_up_night())
    widget.show()
    return widget


@pytest.mark.slow
def test_step_is_painted_where_it_can_be_clicked(chart: MaintenanceChart) -> None:
    chosen: list[object] = []
    chart.chosen.connect(chosen.append)
    middle = chart.place_of((1, 2)).center().toPoint()
    assert chart.grab().toImage().pixelColor(middle).name() == CHART_COLORS["install"][colors().is_dark]
    QTest.mouseClick(chart, Qt.MouseButton.LeftButton, pos=middle)
    assert chosen == [("NODE02",)]
    assert chart.accessibleDescription() == "NODE02: Install. 22:54 to 23:06 (12 min)"


def test_keyboard_reaches_steps_and_the_band(chart: MaintenanceChart) -> None:
    assert chart.accessibleDescription().startswith("Done at 01:08")
    for key in (Qt.Key.Key_Down, Qt.Key.Key_Down, Qt.Key.Key_End):
        QTest.keyClick(chart, key)
    assert chart.accessibleDescription().startswith("NODE02: Move back")
    for key in (Qt.Key.Key_PageDown, Qt.Key.Key_Up, Qt.Key.Key_Home, Qt.Key.Key_Right):
        QTest.keyClick(chart, key)
    assert chart.accessibleDescription() == "Can lose: 1 node. 22:00 to 22:47 (47 min). Reason 0."


def test_selection_follows_its_node_through_new_forecasts(chart: MaintenanceChart) -> None:
    chart.show_chosen((3, 5))
    chart.show_forecast(first_run_only(made_up_night()))
    assert chart.current == (3, 5)
    chart.show_forecast(stopped_at(made_up_night(), 1, "It fails. " * 20))
    assert chart.accessibleDescription().startswith("NODE04: Not reached")
    assert max(map(len, chart.tooltip_of(chart.current).splitlines())) <= 80
    chart.show_forecast(None)
    assert chart.accessibleDescription() == "There is no forecast yet."


def test_size_follows_the_rows_and_the_width(qtbot: QtBot, chart: MaintenanceChart) -> None:
    height = chart.height()
    with qtbot.waitSignal(chart.laid_out):
        chart.show_forecast(made_up_night(64))
        chart.resize(500, chart.height())
        assert chart.height() == height, "so many nodes aren't laid out in one turn"
    chart.show_chosen(next(item for item in chart.items() if chart.subject_of(item) == "NODE64"))
    assert height < chart.place_of(chart.current).bottom() < chart.height()
    assert chart.place_of(chart.current).width() == 500


def test_present_and_stale_state_are_painted(chart: MaintenanceChart) -> None:
    plain = chart.grab().toImage()
    chart.show_now(START_NS - MINUTE_NS)
    assert chart.grab().toImage() == plain
    chart.show_now(START_NS + 30 * MINUTE_NS)
    assert chart.grab().toImage() != plain
    chart.show_now(None)
    chart.set_stale(True)
    assert chart.grab().toImage() != plain
    assert chart.accessibleDescription().startswith("Out of date")


def test_skipping_marks_out_of_sight_changes_no_pixel(chart: MaintenanceChart, monkeypatch: pytest.MonkeyPatch) -> None:
    strips = [QRect(0, top, chart.width(), 20) for top in range(0, chart.height() - 20, 37)]
    painted = [chart.grab(strip).toImage() for strip in strips]
    monkeypatch.setattr("hvgui.gui.graphs.painted.mark_painter._is_between", lambda *_: True)
    assert painted == [chart.grab(strip).toImage() for strip in strips]
