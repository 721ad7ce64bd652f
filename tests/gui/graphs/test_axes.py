"""Axes have round steps and readable units, and show the lab time."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.values.units import GIB, MIB
from hvgui.gui.graphs.axes import (
    Clock,
    Quantity,
    labels_in_one_unit,
    log_grid_lines,
    scale_for,
    ticks_around_now,
    ticks_since,
    time_ticks,
)


@pytest.mark.parametrize(
    ("quantity", "greatest", "words"),
    [
        (Quantity.BYTES, 4 * GIB, ["0", "2 GB", "4 GB"]),
        (Quantity.BYTES, 340 * MIB, ["0", "128 MB", "256 MB"]),
        (Quantity.RATE, 117.7e6, ["0", "50 MB/s", "100 MB/s"]),
        (Quantity.SHARE, 0.4, ["0", "25 %", "50 %", "75 %", "100 %"]),
        (Quantity.SECONDS, 2.0, ["0", "1 s", "2 s"]),
    ],
)
def test_ticks_are_round_in_the_display_unit(quantity: Quantity, greatest: float, words: list[str]) -> None:
    assert [label for _, label in scale_for(quantity, greatest).ticks()] == words


@given(st.sampled_from(Quantity), st.floats(0.0, 1e15))
def test_every_scale_holds_its_greatest_value_with_one_to_six_ticks(quantity: Quantity, greatest: float) -> None:
    scale = scale_for(quantity, greatest)
    ticks = scale.ticks()
    assert scale.top >= greatest
    assert 2 <= len(ticks) <= 6
    assert ticks[-1][0] <= scale.top


@pytest.mark.parametrize(
    ("start", "end", "most", "first"),
    [
        (0, 60, 4, "00:00:00"),
        (3600, 7200, 6, "01:00:00"),
        (90_000, 90_600, 5, "1 d 01:00"),
        (10.0, 10.4, 4, "00:00:10.0"),
    ],
)
def test_the_time_axis_shows_the_clock_of_the_lab(start: float, end: float, most: int, first: str) -> None:
    ticks = time_ticks(Clock.LAB, start, end, most)
    assert 1 <= len(ticks) <= most + 1
    assert ticks[0][1] == first


@given(st.floats(0, 1e6), st.floats(0.01, 1e6), st.integers(2, 12))
def test_time_ticks_are_few_and_within_the_axis(start: float, span: float, most: int) -> None:
    ticks = time_ticks(Clock.LAB, start, start + span, most)
    assert len(ticks) <= most + 2
    least_seen = 1e-6 * (1 + start + span)
    assert all(start - least_seen <= at <= start + span + least_seen for at, _ in ticks)


def test_a_comparison_counts_from_its_own_beginning() -> None:
    assert [label for _, label in time_ticks(Clock.SINCE, 0, 40, 5)] == ["0 s", "10 s", "20 s", "30 s", "40 s"]


@pytest.mark.slow
@given(st.floats(0, 1e6), st.floats(0.1, 1e7), st.floats(0, 1), st.integers(2, 24))
def test_every_time_axis_has_one_unit_and_no_label_twice(start: float, span: float, share: float, most: int) -> None:
    origin = start + share * span
    for ticks in (ticks_around_now(start, start + span, origin, most), ticks_since(0.0, start, start + span, most)):
        assert len({label.split()[-1] for _, label in ticks} - {"now"}) <= 1
        assert len({label for _, label in ticks}) == len(ticks)
    clock = [label for _, label in time_ticks(Clock.LAB, start, start + span, most)]
    assert len(set(clock)) == len(clock)


def test_half_minutes_are_minutes_on_a_long_axis() -> None:
    labels = [label for _, label in ticks_around_now(700.0, 1000.0, 1000.0, 17)]
    assert labels[:3] + labels[-2:] == ["-5 min", "-4.5 min", "-4 min", "-0.5 min", "now"]


def test_logarithmic_axis_has_one_unit() -> None:
    lines = log_grid_lines(Quantity.BYTES, 40 * MIB, 16 * GIB)
    assert labels_in_one_unit(Quantity.BYTES, lines) == ["0.1 GB", "1 GB", "10 GB"]
