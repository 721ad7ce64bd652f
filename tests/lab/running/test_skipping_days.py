"""Skipping days ahead, as to a maintenance window, only calculates the performance data that the lab then keeps."""

import numpy as np
import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.messages.frames import GRAPHED_SECONDS
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.driven_lab import driven

DAY = 86_400


@pytest.mark.slow
def test_days_that_are_skipped_get_as_many_values_as_their_age_keeps(tmp_path, monkeypatch) -> None:
    seconds = []
    monkeypatch.setattr(Autosave, "sample", lambda _, sample, **__: seconds.append(sample.time_ns // NANOSECONDS))
    monkeypatch.setattr("hvgui.lab.running.outbox.SAMPLE_SECONDS", 1e9)
    with driven(tmp_path / "lab.hvlab", small_record()) as lab:
        lab.run_to(3 * DAY)
    gaps, ends = np.diff(seconds), np.array(seconds[1:])
    assert ends[-1] == 3 * DAY
    assert gaps.max() == 900
    assert set(gaps[(ends > 7200) & (ends < 2 * DAY)]) == {900}
    assert gaps[ends > 2 * DAY + 900].max() == 60
    assert gaps[ends > 3 * DAY - 3500].max() == 30


def test_window_gets_every_sample_that_its_graphs_show_and_the_file_gets_all(tmp_path) -> None:
    end = 6 * 3600
    with driven(tmp_path / "lab.hvlab", small_record()) as lab:
        lab.session.skip_to(end * NANOSECONDS)
        while lab.session.work():
            pass
        (frame,) = lab.session.drain()
        saved = lab.answer(lab.session.figures(0, end * NANOSECONDS))
    shown = [sample.time_ns // NANOSECONDS for sample in frame.samples]
    assert shown == sorted(set(shown))
    assert {*range(end - GRAPHED_SECONDS, end, 60), *range(end - 3570, end + 1, 30)} <= set(shown)
    assert set(range(60, end + 1, 60)) <= set((saved.time_ns // NANOSECONDS).tolist())


def test_canceled_skip_ends_with_the_samples_of_its_last_minutes(tmp_path) -> None:
    with driven(tmp_path / "lab.hvlab", small_record()) as lab:
        lab.session.skip_to(3000 * DAY * NANOSECONDS)
        lab.session.work()
        lab.session.pause()
        while lab.session.work():
            pass
        (frame,) = lab.session.drain()
    shown = [sample.time_ns // NANOSECONDS for sample in frame.samples if sample.time_ns > frame.time_ns - 540e9]
    assert frame.time_ns < 3000 * DAY * NANOSECONDS
    assert len(shown) >= 18
    assert np.diff(shown).max() <= 30
