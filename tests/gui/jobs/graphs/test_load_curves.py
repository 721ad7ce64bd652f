"""A forecast without noise keeps the bytes of each layer, and shows where a job changes its speed."""

import numpy as np
import pytest

from hvgui.gui.jobs.graphs.load_curves import Traffic, without_noise

SECONDS = np.arange(11.0)
GUESTS = np.array([10, 12, 8, 11, 9, 10, 12, 8, 11, 9, 10], dtype=float)
NOTHING = np.zeros(11)


def steps_of(writes, written_seconds):
    return without_noise(Traffic(SECONDS, np.array([GUESTS, NOTHING, NOTHING, writes])), written_seconds)


def test_job_keeps_a_change_of_speed_and_ends_between_two_samples():
    times, rates = steps_of([0, 88, 92, 89, 91, 44, 46, 0, 0, 0, 0], written_seconds=6.5)
    assert np.interp([2, 5, 6.4, 6.6], times, rates[3]) == pytest.approx([90, 45, 45, 0])
    assert np.trapezoid(rates[3], times) == pytest.approx(4 * 90 + 2.5 * 45, rel=1e-4)
    assert rates[0] == pytest.approx(10, abs=1)


def test_forecast_that_ends_before_its_job_draws_nothing_beyond():
    times, rates = steps_of([0] + [90] * 10, written_seconds=None)
    assert (times[-1], rates[3][-1]) == (10, 90)
