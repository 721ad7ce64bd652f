"""The line of what still has to move."""

import random

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.moves.remaining import Drop, falling_line, remaining_count, remaining_memory
from tests.harness.window.scripted_session import live_task


@pytest.mark.parametrize("seed", range(5))
def test_the_line_is_the_total_less_what_each_drop_has_taken(seed: int) -> None:
    chance = random.Random(seed)
    starts = [chance.uniform(0, 50) for _ in range(20)]
    drops = [Drop(start, start + chance.uniform(1, 30), chance.uniform(1, 9)) for start in starts]
    line = falling_line(200.0, drops, 10.0, 100.0)
    for moment in range(10, 101, 5):
        gone = sum(np.interp(moment, (start, end), (0, amount)) for start, end, amount in drops)
        assert np.interp(moment, *line) == pytest.approx(200.0 - gone)


@pytest.mark.parametrize(
    ("state", "phase", "now_seconds"),
    [
        (TaskState.RUNNING, Phase.SETUP, 6),
        (TaskState.RUNNING, Phase.COPYING, 12),
        (TaskState.SUCCEEDED, Phase.ENDED, 18),
    ],
)
def test_no_memory_moves_during_the_setup(state: TaskState, phase: Phase, now_seconds: int) -> None:
    end_ns = nanoseconds(18.0)
    ended_ns = end_ns if state.has_ended else None
    task = replace(live_task(), state=state, phase=phase, asked_ns=0, started_ns=0, ended_ns=ended_ns)
    move = VmMove(task.vm, "FILE01", 1_000, expected=MoveCourse(0, end_ns), task=task)
    lines = remaining_memory([move], MigrationTimings(setup_seconds=8.0), 0.0, now_seconds)
    times, left = np.concatenate(lines, axis=1)
    assert np.interp([5, 8, 13, 18], times, left) == pytest.approx([1_000, 1_000, 500, 0], abs=1)


def test_a_count_falls_in_whole_steps() -> None:
    times, counts = remaining_count(3, [5.0, 9.0], 0.0, 20.0)
    assert [np.interp(moment, times, counts) for moment in (4, 6, 19)] == [3, 2, 1]
