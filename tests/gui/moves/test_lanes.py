"""The bars of a migration's lane: in a forecast, while it runs late or early, and after its end."""

from itertools import pairwise

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import MemoryPass, MigrationResult, Phase, TaskKind, TaskState
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.jobs.lanes.stretches import LaneStage
from hvgui.gui.jobs.vm_table.rows import VmRow
from hvgui.gui.moves.lanes import stretches_of
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.moves.rows import _as_running
from tests.harness.window.scripted_session import live_task

RESULT = MigrationResult(10.0, 1, 1.0, 1, True, memory_passes=(MemoryPass(1, nanoseconds(4), nanoseconds(9), 1, 0),))
DONE = replace(
    live_task(), state=TaskState.SUCCEEDED, asked_ns=0, started_ns=0, ended_ns=nanoseconds(10), result=RESULT
)
RUNNING = replace(DONE, state=TaskState.RUNNING, phase=Phase.COPYING, ended_ns=None, result=None)


def bars(task, now_seconds, *, is_simulated=True):
    move = VmMove(DONE.vm, "FILE01", 1, expected=MoveCourse.of_task(DONE), task=task)
    stretches = stretches_of(move, nanoseconds(now_seconds), is_simulated=is_simulated)
    return [(bar.stage, in_seconds(bar.start_ns), in_seconds(bar.end_ns), bar.is_forecast) for bar in stretches]


def test_forecast_of_a_waiting_vm_never_lies_in_the_past():
    assert bars(None, 20) == [
        (LaneStage.SETUP, 20, 24, True),
        (LaneStage.COPY, 24, 29, True),
        (LaneStage.BLACKOUT, 29, 30, True),
    ]


@pytest.mark.parametrize("now_seconds", [1, 5, 9.5, 40])
@pytest.mark.parametrize(
    ("phase", "stage"),
    [(Phase.SETUP, LaneStage.SETUP), (Phase.COPYING, LaneStage.COPY), (Phase.ARP, LaneStage.BLACKOUT)],
)
def test_solid_bars_end_now_in_the_stage_of_the_task(phase, stage, now_seconds):
    lane = bars(replace(RUNNING, phase=phase), now_seconds)
    solid = [(bar_stage, end) for bar_stage, _, end, is_forecast in lane if not is_forecast]
    assert solid[-1] == (stage, now_seconds)
    assert all(first[2] == second[1] for first, second in pairwise(lane))


@pytest.mark.parametrize("forecast_start_seconds", [0, 20, 35])
def test_time_left_and_share_end_with_the_bar_whenever_the_forecast_had_it_begin(forecast_start_seconds):
    now_ns = nanoseconds(25)
    task = replace(RUNNING, started_ns=nanoseconds(20))
    expected = MoveCourse.of_task(DONE).delayed(nanoseconds(forecast_start_seconds))
    move = VmMove(DONE.vm, "FILE01", 1, expected=expected, task=task)
    assert stretches_of(move, now_ns)[-1].end_ns == nanoseconds(30)
    assert _as_running(VmRow("FILE01", [], ""), move, task, now_ns).takes == "5 s left"
    assert move.done_share(now_ns) == 0.5


def test_steps_that_no_reading_has_seen_are_left_out():
    assert bars(RUNNING, 5, is_simulated=False) == [(LaneStage.MOVING, 0, 5, False), (LaneStage.MOVING, 5, 10, True)]
    assert bars(replace(DONE, result=None), 20, is_simulated=False) == [(LaneStage.MOVING, 0, 10, False)]


def test_quick_migration_is_one_blackout():
    quick = replace(DONE, kind=TaskKind.QUICK_MIGRATION, result=MigrationResult(10.0, 0, 10.0, 1, True))
    assert bars(quick, 20) == [(LaneStage.BLACKOUT, 0, 10, False)]


def test_canceled_migration_has_a_bar_only_if_it_had_begun():
    canceled = replace(DONE, state=TaskState.CANCELLED)
    assert bars(canceled, 20) == [(LaneStage.ABANDONED, 0, 10, False)]
    assert bars(replace(canceled, started_ns=None), 20) == []
