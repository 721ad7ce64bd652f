"""The line that a job notes itself."""

import pytest

from hvgui.gui.jobs.graphs.recorded_series import RecordedSeries


@pytest.mark.parametrize(
    ("next_seconds", "points"),
    [
        (100.0, [(0.0, 8.0), (60.0, 8.0), (100.0, 2.0)]),
        (30.0, [(0.0, 8.0), (30.0, 2.0)]),
    ],
)
def test_line_stays_level_to_the_end_of_a_wait_that_was_skipped(
    next_seconds: float, points: list[tuple[float, float]]
) -> None:
    line = RecordedSeries()
    line.add(0.0, 8.0, waits_until_seconds=60.0)
    line.add(next_seconds, 2.0)
    line.add(200.0, 0.0)
    assert list(zip(*line.line(200.0), strict=True)) == [*points, (200.0, 0.0)]
