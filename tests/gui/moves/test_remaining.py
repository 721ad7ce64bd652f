"""The line of what still has to move."""

from __future__ import annotations

import random

import numpy as np
import pytest

from hvgui.gui.moves.remaining import Drop, falling_line, remaining_count


@pytest.mark.parametrize("seed", range(5))
def test_the_line_is_the_total_less_what_each_drop_has_taken(seed: int) -> None:
    chance = random.Random(seed)
    starts = [chance.uniform(0, 50) for _ in range(20)]
    drops = [Drop(start, start + chance.uniform(1, 30), chance.uniform(1, 9)) for start in starts]
    line = falling_line(200.0, drops, 10.0, 100.0)
    for moment in range(10, 101, 5):
        gone = sum(np.interp(moment, (start, end), (0, amount)) for start, end, amount in drops)
        assert np.interp(moment, *line) == pytest.approx(200.0 - gone)


def test_a_count_falls_in_whole_steps() -> None:
    times, counts = remaining_count(3, [5.0, 9.0], 0.0, 20.0)
    assert [np.interp(moment, times, counts) for moment in (4, 6, 19)] == [3, 2, 1]
