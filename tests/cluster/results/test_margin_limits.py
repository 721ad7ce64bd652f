"""The limits and rungs by which a margin counts as worse."""

import math
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.results.margin_limits import SHARE_FILLED_A_DAY, SHARE_LACKING, STORAGE_LOAD, processor_scale


@pytest.mark.parametrize(
    ("earlier", "figure", "is_worse"),
    [
        pytest.param(0.0, 0.049, False, id="below the limit"),
        pytest.param(0.049, 0.051, True, id="passes the limit"),
        pytest.param(0.06, 0.09, False, id="between two rungs"),
        pytest.param(0.09, 0.11, True, id="passes a rung"),
        pytest.param(0.21, 0.27, True, id="gains five points"),
        pytest.param(0.3, 0.15, False, id="better"),
        pytest.param(0.099_99, 0.100_01, False, id="noise at a rung"),
    ],
)
def test_lack_of_memory_is_worse_at_a_rung_or_after_a_large_step(earlier: float, figure: float, is_worse: bool) -> None:
    assert SHARE_LACKING.is_worse(earlier, figure) is is_worse


@pytest.mark.parametrize(("earlier_days", "days", "is_worse"), [(900, 61, False), (61, 59, True), (58, 45, False)])
def test_space_is_worse_once_it_lasts_less_than_sixty_days(earlier_days: float, days: float, is_worse: bool) -> None:
    assert SHARE_FILLED_A_DAY.is_worse(1 / earlier_days, 1 / days) is is_worse


def test_full_space_gets_no_worse() -> None:
    assert not SHARE_FILLED_A_DAY.is_worse(math.inf, math.inf)


def test_processors_begin_at_the_limit_of_the_cluster() -> None:
    assert processor_scale(0.7).rungs[:2] == (0.7, 1.0)
    assert processor_scale(1.0).rungs[:2] == (1.0, 1.25)


@given(st.lists(st.integers(81, 449), min_size=1, max_size=30, unique=True))
def test_every_rung_warns_however_the_way_is_divided_into_jobs(percents: list[int]) -> None:
    figures = [0.8, *(percent / 100 for percent in sorted(percents)), 4.5]

    for rung in STORAGE_LOAD.rungs:
        (step,) = (step for step in pairwise(figures) if step[0] < rung <= step[1])
        assert STORAGE_LOAD.is_worse(*step)
