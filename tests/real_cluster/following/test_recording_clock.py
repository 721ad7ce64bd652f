"""Whatever the computer's clock does, a recording loses nothing, measures truly, and shows the time of then."""

import random
from contextlib import closing
from datetime import UTC, datetime

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.exchange.recording.clock_history import ClockSetting
from hvgui.exchange.recording.events import DrainOutcome, JobOutcome
from hvgui.exchange.recording.performance_history import recorded_series
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ClockSet
from hvgui.exchange.recording.steady_clock import SteadyClock
from hvgui.real_cluster.following import recording_clock
from hvgui.real_cluster.following.console_output import reading_for_programs
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import PracticeSource, SimulatedCluster
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.recorded_clusters import DAY_MS, HOUR_MS, START_MS, MadeUpReadings, cluster_record
from tests.harness.real_cluster.stepped_source import SteppedSource

RECORD = cluster_record()
ERRORS_MS = (0, 0, 90_000, -90_000, HOUR_MS, -HOUR_MS, 9 * DAY_MS, -9 * DAY_MS, 400 * DAY_MS, -9_000 * DAY_MS)


class Run:
    """One run of hvgui. `is_steady`: its source leaves out the jumps of the clock, and reports them."""

    def __init__(self, path, start_ms=START_MS, offset_minutes=0, *, is_steady=False):
        self.simulated = SimulatedCluster(RECORD, start_ms=start_ms, utc_offset_minutes=offset_minutes)
        self.source, self.is_steady = SteppedSource(self.simulated), is_steady
        self.session = FollowedSession(self.source, path)
        self.close = self.session.close
        self.session.work()
        self.session.connected.result(0)
        self.clock_said_ms = [start_ms]

    def jump(self, jump_ms):
        if self.is_steady:
            self.simulated.clock_ahead_ms += jump_ms
            self.source.deliver(ClockSet(jump_ms))
        else:
            self.simulated.set_clock(self.simulated.now_ms + jump_ms)
        self.session.work()

    def read(self, times=1):
        for _ in range(times):
            self.clock_said_ms.append(self.source.read().time_ms + self.simulated.clock_ahead_ms)
            self.session.work()


@pytest.fixture
def path(tmp_path):
    return tmp_path / "office.hvrec"


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(6, 200)))
def test_jumps_during_and_between_runs_lose_no_reading_and_change_no_time(path, seed):
    chance, clock_said_ms = random.Random(seed), []
    for day in range(3):
        error_ms = chance.choice(ERRORS_MS)
        with closing(Run(path, START_MS + day * DAY_MS + error_ms, is_steady=chance.random() < 0.5)) as run:
            for _ in range(3):
                error_before_ms, error_ms = error_ms, chance.choice(ERRORS_MS)
                run.jump(error_ms - error_before_ms)
                run.read()
                follower = run.session.follower
                before_ms = follower.last.reading.time_ms
                run.source.read_fully()
                run.read()
                status = run.session.following
                assert follower.last.reading.time_ms - before_ms == 5_000
                assert (status.is_connected, status.trouble, status.why_not_recording) == (True, "", "")
                printed = reading_for_programs(follower.last, follower, status)["time"]
                assert 1000 * datetime.fromisoformat(printed).timestamp() == run.clock_said_ms[-1]
            clock_said_ms += run.clock_said_ms
    with Recording.open(path) as recording:
        clocks = recording.clock_history()
        assert [clocks.computer_ms(reading.time_ms) for reading in recording.readings(0, 2**60)] == clock_said_ms
        assert recording.full_reading_at(2**60).time_ms == recording.last_ms


@pytest.mark.slow
def test_drain_and_its_migrations_take_as_long_as_without_a_jump(tmp_path):
    def durations_ms(jump_ms, *, is_steady):
        path = tmp_path / f"{jump_ms}.hvrec"
        with closing(Run(path, is_steady=is_steady)) as run:
            run.simulated.apply(DrainNode(0))
            run.read()
            assert run.session.follower.work.drains
            run.jump(jump_ms)
            run.read(60)
        with Recording.open(path) as recording:
            ended = [work for work in recording.happenings(0, 2**46) if isinstance(work, JobOutcome | DrainOutcome)]
        return [work.time_ms - work.started_ms for work in ended]

    true_ms = durations_ms(0, is_steady=False)
    assert len(true_ms) > 1
    assert durations_ms(-HOUR_MS, is_steady=False) == pytest.approx(true_ms, abs=2)
    assert durations_ms(HOUR_MS, is_steady=True) == true_ms


def test_job_that_ends_just_before_a_jump_is_not_dated_by_the_old_clock(path):
    with closing(Run(path)) as run:
        run.simulated.apply(DrainNode(0))
        run.simulated.advance(120)
        run.jump(400 * DAY_MS)
        run.read()
        jobs = run.session.follower.last.reading.jobs
        assert jobs and all(abs(job.started_ms - START_MS) <= 120_000 for job in jobs)


def test_reading_on_its_way_and_a_later_silence_are_timed_rightly_when_the_clock_goes_back(path):
    with closing(Run(path)) as run:
        run.source.read(0.5)
        run.jump(-3 * DAY_MS)
        assert run.session.follower.last.reading.time_ms == START_MS + 500
        assert run.session.following.about_clock.startswith("This computer's clock is 3 days earlier than before.")
        run.simulated.advance(601)
        run.session.work()
        assert (run.session.following.is_connected, run.session.following.about_clock) == (False, "")


@pytest.mark.parametrize(("offset_minutes", "shown"), [(120, "01:00"), (-240, "20:00")])
def test_only_a_cluster_with_this_computers_offset_changes_with_it(path, monkeypatch, offset_minutes, shown):
    monkeypatch.setattr(recording_clock, "computer_offset_minutes", lambda time_ms: 60 if time_ms > START_MS else 120)
    with closing(Run(path, offset_minutes=offset_minutes)) as run:
        run.read()
        assert f"{run.session.follower.clock.moment(run.session.live.recording_clock.now_ms()):%H:%M}" == shown


def test_steady_clock_counts_sleep_and_a_source_reports_its_jumps():
    now_ms = {"computer": START_MS, "uptime": 0}
    source = PracticeSource(SteadyClock(lambda: now_ms["computer"], lambda: now_ms["uptime"]))
    now_ms.update(computer=START_MS + DAY_MS, uptime=DAY_MS)
    assert source.now_ms() == START_MS + DAY_MS
    now_ms.update(computer=START_MS + 9 * DAY_MS + 5_000, uptime=DAY_MS + 5_000)
    messages = []
    source.read(messages.append)
    assert (messages[0], messages[-1].time_ms) == (ClockSet(8 * DAY_MS), START_MS + DAY_MS + 5_000)


def test_history_of_loads_closes_up_after_the_clock_was_ahead_for_a_while(path):
    cluster = MadeUpReadings(RECORD)
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add(setting := ClockSetting(0, 0))
        recorder.add_all(cluster.during(3 * HOUR_MS, HOUR_MS))
        cluster.time_ms += 100 * DAY_MS
        recorder.add(replace(setting, time_ms=cluster.time_ms, ahead_ms=-100 * DAY_MS))
        recorder.add_all(cluster.during(3 * HOUR_MS, HOUR_MS))
    with Recording.open(path) as recording:
        week = recorded_series(recording, recording.last_ms)[0]
    assert week.start == datetime.fromtimestamp((START_MS + 5 * HOUR_MS - 7 * DAY_MS) / 1000, UTC)
    assert np.isfinite(week.values[-5:]).all()
