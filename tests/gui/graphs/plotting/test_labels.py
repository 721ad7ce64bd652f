"""The labels of bands and limits keep clear of the curves, of each other, and of the plot's edges. No colors mix."""

import random
from dataclasses import replace

import numpy as np
import pytest

from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.plotting.plot import ShadedBand, value_at
from hvgui.gui.measurements.ring_buffers import Line

SECONDS = 100.0


def drawn(qtbot, line: Line, bands=(), limits=(), height: int = 260) -> LiveChart:
    chart = LiveChart("Memory", Quantity.BYTES)
    qtbot.addWidget(chart)
    chart.resize(640, height)
    chart.show()
    qtbot.waitUntil(lambda: chart.is_open)
    chart.grab()  # This lays it out.
    curve = Curve("Left", ColorRole.MAIN, forecast=line, filled=True)
    chart.show_curves([curve], 0.0, bands=bands, limits=limits, span=(0.0, SECONDS))
    return chart


def assert_clear(chart: LiveChart, line: Line, count: int) -> None:
    areas = [label.area for label in chart._plot.labels()]
    assert len(areas) == count
    for number, area in enumerate(areas):
        assert chart.canvas.rect().contains(area.toRect())
        assert not any(area.intersects(other) for other in areas[:number])
        for x in range(round(area.left()), round(area.right())):
            y = chart.pixel_of(value_at(line, SECONDS * x / chart.canvas.width()))
            assert not area.top() <= y <= area.bottom()


@pytest.mark.slow(but=["0", "1"])
@pytest.mark.parametrize("seed", range(10))
def test_labels_cover_no_curve_wherever_it_runs(qtbot, seed: int) -> None:
    chance = random.Random(seed)
    # It stays level through each wide band, as the memory does during a set-up.
    first, second = (chance.uniform(0.0, 16e9) for _ in range(2))
    line = np.array([0.0, 40.0, 50.0, SECONDS]), np.array([first, first, second, second])
    bands = (ShadedBand(0.0, 30.0, ColorRole.STEP, "Set up"), ShadedBand(99.5, 99.6, ColorRole.PAUSE, "blackout 1 s"))
    limit = LimitLine(chance.choice((first, second, 1.02 * first)), "Limit of SAN1")

    assert_clear(drawn(qtbot, line, bands, (limit,)), line, 3)


def test_label_of_a_step_gives_way_if_a_curve_leaves_it_no_room(qtbot) -> None:
    line = np.array([0.0, 10.0, 10.1, SECONDS]), np.array([0.0, 0.0, 16e9, 16e9])
    step = ShadedBand(0.0, 25.0, ColorRole.STEP, "Generalize and start")

    chart = drawn(qtbot, line, (step,), height=110)
    assert_clear(chart, line, 0)

    later_jump = np.array([0.0, 60.0, 60.1, SECONDS]), line[1]
    chart.show_curves([replace(chart.curves[0], forecast=later_jump)], 0.0, bands=(step,), span=(0.0, SECONDS))
    assert_clear(chart, later_jump, 1)


def test_labels_move_out_of_the_way_although_the_axes_stay(qtbot) -> None:
    times = np.array([0.0, 60.0, SECONDS])
    marks = {"bands": (ShadedBand(0.0, 30.0, ColorRole.STEP, "Set up"),), "limits": (LimitLine(8e9, "Limit"),)}
    chart = drawn(qtbot, (times, np.array([0.0, 0.0, 16e9])), **marks)

    for level in np.linspace(0.0, 16e9, 30):
        line = times, np.array([level, level, 16e9])
        chart.show_curves([replace(chart.curves[0], forecast=line)], 0.0, span=(0.0, SECONDS), **marks)
        assert_clear(chart, line, 2)

    resting = [replace(chart.curves[0], keeps_forecast=True)]
    for now_seconds in range(30):
        chart.show_curves(resting, now_seconds, span=(0.0, SECONDS), **marks)
        of_limit = chart._plot.labels()[-1].area
        assert not of_limit.left() < now_seconds / SECONDS * chart.canvas.width() < of_limit.right()


@pytest.mark.parametrize("role", [ColorRole.BLACKOUT, ColorRole.PAUSE, ColorRole.STALL])
def test_area_below_a_curve_gives_way_to_a_wide_band_of_another_color(qtbot, role: ColorRole) -> None:
    chart = drawn(qtbot, (np.array([0.0, SECONDS]), np.array([1e9, 1e9])))

    def is_filled_beside(band: ShadedBand) -> bool:
        chart.show_curves(chart.curves, 0.0, bands=(band,), span=(0.0, SECONDS))
        return chart._plot._curves[0].fill is not None

    assert not is_filled_beside(ShadedBand(10.0, 80.0, role))
    assert is_filled_beside(ShadedBand(10.0, 11.0, role))
    assert is_filled_beside(ShadedBand(10.0, 80.0, ColorRole.STEP))
