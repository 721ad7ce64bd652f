"""The layout of the chart of a maintenance night."""

from collections.abc import Sequence
from itertools import combinations, pairwise

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.maintenance_plan import (
    CanLose,
    FullestNode,
    MaintenanceForecast,
    NodeNight,
    NodeResult,
    OtherRun,
    SimulatedNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.reports.chart_marks import ChartBox, ChartCaption, ChartColor, ChartPath, NightScale, text_width
from hvgui.exchange.reports.maintenance_chart import NightChart, night_chart, visible_stretches
from tests.harness.answers.made_up_night import START_NS, first_run_only, made_up_night, stopped_at, unfinished

LINE = 15
REFUSED = SimulatedNight(1, START_NS, START_NS, "It's refused.", (NodeNight(0, "NODE01", NodeResult.NOT_REACHED),))
NIGHTS = {
    "usual": made_up_night(),
    "one node in ten minutes": first_run_only(made_up_night(1, (0.03, 4, 6, 0, 0.03))),
    "two seconds in all": made_up_night(1, (0.03, 0, 0, 0, 0)),
    "late": made_up_night(2, window_minutes=60),
    "16 nodes": made_up_night(16, (3, 10, 8, 0, 2), window_minutes=400),
    "64 nodes": made_up_night(64),
    "64 nodes, 4 at once": made_up_night(64, at_once=4, window_minutes=800),
    "three days": made_up_night(3, (200, 600, 300, 300, 40), window_minutes=4400),
    "long names": made_up_night(name="W" * 200),
    "stops at the last node": stopped_at(made_up_night(window_minutes=100), 3, "It fails."),
    "stops among many": stopped_at(made_up_night(64), 40, "It fails."),
    "unfinished": unfinished(made_up_night(16), 2),
    "refused": replace(first_run_only(made_up_night(1)), night=REFUSED),
}


def chart_of(forecast: MaintenanceForecast, width: int = 800, actual: Sequence[NodeNight] = ()) -> NightChart:
    return night_chart(forecast, width, text_width, LINE, actual)


def captions(chart: NightChart) -> list[str]:
    return [mark.text for mark in chart.marks if isinstance(mark, ChartCaption)]


def boxes(chart: NightChart, fill: ChartColor) -> list[ChartBox]:
    return [mark for mark in chart.marks if isinstance(mark, ChartBox) and mark.fill == fill]


@pytest.mark.slow(but=["usual"])
@pytest.mark.parametrize("name", NIGHTS)
def test_nothing_is_cut_off_and_no_captions_overlap(name: str) -> None:
    for width in (420, 600, 1400):
        chart = chart_of(NIGHTS[name], width)
        texts = [mark for mark in chart.marks if isinstance(mark, ChartCaption)]
        points = [(x, one.y) for one in texts for x in (one.left, one.left + one.width)]
        for mark in chart.marks:
            if isinstance(mark, ChartBox):
                assert mark.width > 0
                points += [(mark.x, mark.y), (mark.x + mark.width, mark.y + mark.height)]
            elif isinstance(mark, ChartPath):
                points += [point for run in mark.runs for point in run]
        assert [(x, y) for x, y in points if not (0 <= x <= width and 0 <= y <= chart.height)] == []
        assert [
            (a.text, b.text)
            for a, b in combinations(texts, 2)
            if abs(a.y - b.y) < LINE - 2 and a.left < b.left + b.width and b.left < a.left + a.width
        ] == []


def test_steps_stand_at_their_clock_times() -> None:
    chart = chart_of(made_up_night())
    hours = {one.text: one.x for one in chart.marks if isinstance(one, ChartCaption)}
    minute = (hours["23:00"] - hours["22:00"]) / 60
    install = chart.spots[1][2]
    assert install.text == "NODE02: Install\n22:54 to 23:06 (12 min)"
    assert (install.box.x, install.box.width) == pytest.approx((hours["22:00"] + 54 * minute, 12 * minute))
    assert captions(chart).count("47 min") == 4
    assert "01:08 (00:56 to 01:30 in 20 runs)" in captions(chart)


def test_step_of_two_seconds_is_visible_without_moving_the_end_of_its_row() -> None:
    forecast = made_up_night(4, (0.03, 30, 0.03, 30, 0.03))
    chart = chart_of(forecast)
    steps = [spot.box for spot in chart.spots[0][1:]]
    assert min(box.width for box in steps) == pytest.approx(3)
    assert all(a.x + a.width <= b.x + 1e-6 for a, b in pairwise(steps))
    assert steps[-1].x + steps[-1].width == pytest.approx(chart.scale.x(forecast.night.nodes[0].steps[-1].end_ns))


def test_legend_has_only_the_steps_that_occur() -> None:
    shown = captions(chart_of(made_up_night(2, (5, 10, 8, 0, 0))))
    assert "Restart" in shown and not {"Storage repair", "Move back", "Actual"} & set(shown)


def test_overrun_is_shaded_from_the_end_of_the_window() -> None:
    forecast = made_up_night(window_minutes=150)
    chart = chart_of(forecast)
    (late,) = boxes(chart, Ink.RED_BAND)
    assert (late.x, late.x + late.width) == pytest.approx(
        (chart.scale.x(forecast.end_ns), chart.scale.x(forecast.night.end_ns))
    )
    assert any(text.startswith("01:08, 38 min late") for text in captions(chart))
    assert boxes(chart_of(made_up_night()), Ink.RED_BAND) == []


def test_short_night_fills_the_chart_and_points_to_the_end_of_the_window() -> None:
    chart = chart_of(NIGHTS["one node in ten minutes"])
    assert chart.scale.end_ns < START_NS + 15 * MINUTE_NS
    assert "Window ends 03:00 →" in captions(chart)


def test_steps_are_enlarged_only_if_they_are_too_small() -> None:
    chart = chart_of(NIGHTS["64 nodes"])
    assert "Steps, enlarged" in captions(chart) and "Sun 12:00" in captions(chart)
    assert min(spot.box.width for spot in chart.spots[63][1:]) > 10
    assert "Steps, enlarged" not in captions(chart_of(made_up_night()))


def test_what_is_not_calculated_is_said() -> None:
    chart = chart_of(first_run_only(made_up_night()))
    assert {"not known yet", "01:08 (range not known yet)"} <= set(captions(chart))
    assert boxes(chart, Ink.GREEN_BAND) == []
    assert "What the cluster can lose isn't known yet." in chart.summary


def test_unfinished_night_has_its_nodes_and_judges_nothing() -> None:
    chart = chart_of(NIGHTS["unfinished"])
    assert (captions(chart).count("47 min"), captions(chart).count("Not simulated yet")) == (2, 1)
    assert not {"End", "Can lose", "Not reached"} & set(captions(chart))
    assert chart.summary == "Unfinished: 2 of 16 nodes have been simulated."


def test_runs_that_stop_are_counted_beside_the_range() -> None:
    forecast = replace(made_up_night(), other_runs=(OtherRun(2, START_NS, "It fails."),))
    assert "01:08 (1 of 2 runs stops)" in captions(chart_of(forecast))


def test_stopped_plan_shows_where_and_why() -> None:
    chart = chart_of(stopped_at(made_up_night(), 1, "NODE02 doesn't come back."))
    assert {"Stops here", "Stops at 23:14", "0 nodes", "unknown"} <= set(captions(chart))
    assert captions(chart).count("Not reached") == 2
    assert chart.spots[1][-1].text.endswith("NODE02 doesn't come back.")


def test_short_stretch_is_only_hidden_if_it_is_better_than_its_neighbor() -> None:
    def labels(nodes: int, rating: Rating) -> list[str]:
        usual = CanLose(0, 500, 1, "one", Rating.WARNING)
        stretches = (usual, CanLose(500, 501, nodes, "short", rating), replace(usual, start_ns=501, end_ns=1000))
        return [one.label for one in visible_stretches(stretches, NightScale(0, 1000, 0, 500))]

    assert labels(2, Rating.GOOD) == ["one"]
    assert labels(0, Rating.BAD) == ["one", "short", "one"]


def test_short_peak_of_memory_is_drawn_and_ends() -> None:
    forecast, peak_ns = made_up_night(), START_NS + 60 * MINUTE_NS
    fullest = (
        FullestNode(START_NS, 0.5, 0),
        FullestNode(peak_ns, 0.7, 1),
        FullestNode(peak_ns + 1, 1.0, 1),
        FullestNode(peak_ns + 2, 0.5, 0),
    )
    chart = chart_of(replace(forecast, night=replace(forecast.night, fullest=fullest)))
    (line,) = (mark.runs[0] for mark in chart.marks if isinstance(mark, ChartPath) and mark.edge is Ink.ACCENT)
    row = chart.spots[-1][0].box
    assert [(row.y + row.height - y) / row.height for _, y in line[::2]] == pytest.approx([0.5, 1.0, 0.5])
    assert "NODE02 uses 100%" in chart.summary


def test_actual_steps_extend_the_axis_and_are_named() -> None:
    actual = made_up_night(4, (7, 60, 8, 14, 6), name="node").night
    chart = chart_of(made_up_night(), actual=actual.nodes)
    assert chart.scale.end_ns == actual.end_ns
    assert {"47 min, actual 1 h 35 min", "Actual"} <= set(captions(chart))
    assert chart.spots[0][2].text.endswith("Actual: 22:07 to 23:07 (1 h)")


def test_legend_tells_a_loss_at_a_price_from_a_plain_yes() -> None:
    night = made_up_night()
    first, *others = night.can_lose
    chart = chart_of(replace(night, can_lose=(replace(first, rating=Rating.WARNING), *others)))
    assert {"Can lose a node", "Can, with side effects"} <= set(captions(chart))
