"""A forecast below a second has one digit, and keeps it."""

import random

import pytest

from hvgui.cluster.results.time_range import blackout_text
from hvgui.gui.model.steady_times import SteadyTimes, round_forecast, round_outward


@pytest.mark.parametrize(
    ("forecasts", "shown"),
    [
        ((0.259, 0.248, 0.304, 0.18), (0.3, 0.3, 0.3, 0.3)),
        ((0.24, 0.28, 0.31, 0.33), (0.2, 0.2, 0.2, 0.3)),
        ((0.259, 0.17), (0.3, 0.2)),
        ((0.149, 0.151), (0.1, 0.1)),
        ((0.9, 1.05, 1.1, 0.84), (0.9, 1.05, 1.1, 0.8)),
        ((0.0, 0.043, 0.0), (0.0, 0.04, 0.0)),
    ],
)
def test_time_stays_until_it_has_moved_by_a_third(forecasts: tuple[float, ...], shown: tuple[float, ...]) -> None:
    steady = SteadyTimes()
    assert tuple(steady.hold("blackout", seconds) for seconds in forecasts) == shown


def test_only_another_verdict_releases_the_times() -> None:
    steady = SteadyTimes()
    steady.hold("blackout", 0.259)
    for verdict, shown in (("good", 0.3), ("good", 0.3), ("warning", 0.2)):
        steady.follow_verdict(verdict)
        assert steady.hold("blackout", 0.248) == shown


def test_rounded_range_contains_the_exact_one() -> None:
    chance = random.Random(1)
    for _ in range(200):
        exact_low, exact_high = sorted(10 ** chance.uniform(-3, 0.5) for _ in range(2))
        low, high = round_outward(exact_low, exact_high)
        assert exact_low / 2 < low <= exact_low <= exact_high <= high < 2 * exact_high
        assert (round_forecast(low), round_forecast(high)) == (low, high)


def test_time_that_is_rounded_up_to_a_second_has_one_digit() -> None:
    texts = [blackout_text(round_forecast(seconds), is_real=False) for seconds in (0.94, 0.96, 1.02)]
    assert texts == ["900 ms", "1 s", "1.0 s"]
