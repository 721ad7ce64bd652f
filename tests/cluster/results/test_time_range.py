"""How a range and the blackout of a real cluster are written."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange, blackout_text, format_time_range

UNIT_SECONDS = {"s": 1, "min": 60, "h": 3600, "d": 86_400}


@pytest.mark.parametrize(
    ("low", "high", "text"), [(370, 2050, "6 to 35 min"), (43, 8000, "40 s to 2.5 h"), (6.2, 13.1, "6 to 14 s")]
)
def test_range_has_round_figures(low: float, high: float, text: str) -> None:
    assert format_time_range(low, high) == text


@pytest.mark.slow
@given(st.floats(0, 1e6), st.floats(1.2, 100))
def test_written_range_includes_both_ends(low: float, factor: float) -> None:
    high = low * factor + 2
    first, last = (part.split() for part in format_time_range(low, high).replace("up to", "0 to").split(" to "))
    assert float(first[0]) * UNIT_SECONDS[(first[1:] or last[1:])[0]] <= low + 1e-6
    assert float(last[0]) * UNIT_SECONDS[last[1]] >= high - 1e-6


def test_only_a_made_up_blackout_has_milliseconds() -> None:
    assert blackout_text(0.072, is_real=False) == "72 ms"
    assert blackout_text(0.072, is_real=True) == "about 1 s or less"
    assert blackout_text(2.31, is_real=True) == "about 3 s"
    assert blackout_text(5.0, TimeRange(60.0, 6.0, 180.0, Guess.MIGRATION_SPEED), is_real=True) == "up to 15 s"
