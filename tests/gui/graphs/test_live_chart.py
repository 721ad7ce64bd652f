"""How the lines of a live chart are drawn."""

from typing import Any, cast

import numpy as np
import pytest
from pytestqt.qtbot import QtBot

from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart, _stacked_lines, with_jumps


def test_steady_copy_is_no_ramp_when_a_fast_clock_leaves_samples_out() -> None:
    line = with_jumps((np.array([0.0, 5.0, 10.0, 15.0]), np.array([0.0, 100.0, 100.0, 0.0])))
    assert np.interp([1.0, 4.0, 9.0, 12.0], *line).tolist() == [100.0, 100.0, 100.0, 0.0]


def test_noise_and_samples_of_every_second_stay_as_they_are() -> None:
    times, rates = np.array([0.0, 1.0, 6.0, 11.0]), np.array([0.0, 100.0, 90.0, 110.0])
    assert [part.tolist() for part in with_jumps((times, rates))] == [times.tolist(), rates.tolist()]


def test_empty_layer_of_a_stack_follows_the_jump_of_the_one_below(qtbot: QtBot) -> None:
    chart = LiveChart("Traffic", Quantity.RATE)
    qtbot.addWidget(chart)
    times = np.array([0.0, 5.0, 10.0])
    other_job = Curve("Other jobs", ColorRole.THIRD, (times, np.array([100.0, 100.0, 0.0])), stacked=True)
    copy = Curve("Copy", ColorRole.MAIN, (times, np.zeros(3)), stacked=True)
    chart.show_curves((other_job, copy), 10.0)
    assert chart.drawing is not None
    tops = _stacked_lines(chart.curves, chart._drawn_lines(chart.drawing)[:2])
    assert [np.interp([4.0, 7.0], *top).tolist() for top in tops] == [[100.0, 0.0], [100.0, 0.0]]


def test_axis_counts_from_the_start_of_a_job_that_is_over(qtbot: QtBot) -> None:
    chart = LiveChart("Memory", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.show_curves((), 300.0, began_seconds=137.0, span=(135.0, 160.0))
    assert chart.drawing is not None
    assert chart._time_ticks(chart.drawing, 4) == [(137.0, "0 s"), (147.0, "10 s"), (157.0, "20 s")]


def test_label_stays_at_its_edge_when_the_forecast_ends_close_to_it(qtbot: QtBot) -> None:
    chart = LiveChart("Memory", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.resize(820, 200)
    fast, expected, slow = ((np.array([0.0, end]), np.array([100.0, 0.0])) for end in (30.0, 42.0, 70.0))
    curve = Curve("Left", ColorRole.MAIN, forecast=expected, edges=(fast, slow), edge_labels=("fast migration", "slow"))
    chart.show()
    chart.show_curves((curve,), 0.0, span=(-5.0, 75.0))
    qtbot.waitUntil(lambda: chart._plot is not None)
    chart.grab()
    label = cast("Any", chart._plot)._edge_labels[0]
    assert label.x() == 30.0
    assert label.transform().dx() < 10


def test_label_of_an_edge_near_the_axis_is_not_cut_off(qtbot: QtBot) -> None:
    chart = LiveChart("Left to copy", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.resize(580, 260)
    fast, expected, slow = ((np.array([0.0, end]), np.array([100.0, 0.0])) for end in (10.0, 170.0, 1300.0))
    curve = Curve("Left", ColorRole.MAIN, forecast=expected, edges=(fast, slow), edge_labels=("fast storage", "slow"))
    chart.show()
    chart.show_curves((curve,), 0.0, span=(-80.0, 1420.0))
    qtbot.waitUntil(lambda: chart._plot is not None)
    chart.grab()
    assert cast("Any", chart._plot)._edge_labels[0].transform().dx() > 0


@pytest.mark.parametrize("slow_seconds", [1.0, 3.0, 8.0, 15.0, 45.0])
def test_labels_of_the_edges_never_overlap(qtbot: QtBot, slow_seconds: float) -> None:
    chart = LiveChart("Left to copy", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.resize(580, 260)
    fast, slow = ((np.array([0.0, end]), np.array([100.0, 0.0])) for end in (0.1, slow_seconds))
    curve = Curve("Left", ColorRole.MAIN, edges=(fast, slow), edge_labels=("fast storage", "slow storage"))
    chart.show()
    chart.show_curves((curve,), 0.0, span=(-3.0, 50.0))
    qtbot.waitUntil(lambda: chart._plot is not None)
    chart.grab()
    plot = cast("Any", chart._plot)
    free_from = -1.0
    for label in plot._edge_labels:
        if label.isVisible():
            left = (label.x() + 3.0) / 53.0 * plot.columns + label.transform().dx()
            assert left >= free_from
            free_from = left + label.boundingRect().width()
