"""Forecasts of a followed cluster's migrations and drains are fixed at the start, and learn from the results."""

import threading
from statistics import mean

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskState
from hvgui.engine import run
from hvgui.engine.state.world import Recorder
from hvgui.exchange.recording.events import DrainOutcome, JobOutcome
from hvgui.lab.importing.calibration import calibrated
from hvgui.real_cluster.following import forecasts
from hvgui.real_cluster.following.migration_progress import expected_seconds
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow


class Followed:
    """The practice cluster, whose true speeds the session doesn't know."""

    def __init__(self, recording=None, simulated=None):
        self.simulated, self.happenings = simulated or SimulatedCluster(practice_record()), []
        self.source = SteppedSource(self.simulated)
        self.session = FollowedSession(self.source, recording)
        self.session.work()

    @property
    def record(self):
        return self.session.follower.last.record

    @property
    def jobs(self):
        return self.session.measured_work.jobs

    def migrate(self, *names):
        for name in names:
            vm = next(vm for vm in self.simulated.world.cluster.vms.values() if vm.name == name)
            assert self.simulated.apply(LiveMigrate(vm.id, (vm.owner + 1) % 4)).accepted

    def read(self, seconds=2.0, change=None):
        self.simulated.advance(seconds)
        if change is None:
            self.source.read(0)
        else:
            self.source.deliver(change(self.simulated.light_reading()))
        self.session.work()
        assert self.session.following.trouble == ""
        self.happenings += self.session.follower.last.happenings

    def finish(self, seconds=2.0):
        """Read until all work is over, and return the outcomes that are new."""
        known, work = len(self.happenings), self.session.follower.work
        self.read(seconds)
        while work.jobs or work.drains:
            self.read(seconds)
        return [each for each in self.happenings[known:] if isinstance(each, JobOutcome | DrainOutcome)]


@pytest.fixture
def follow():
    made = []

    def followed(*arguments):
        made.append(Followed(*arguments))
        return made[-1]

    yield followed
    for each in made:
        each.session.close()


def error_of(outcome):
    return abs(outcome.forecast.seconds / ((outcome.time_ms - outcome.started_ms) / 1000) - 1.0)


def test_nothing_of_the_result_enters_a_forecast(follow):
    def otherwise(reading):
        (job,) = reading.jobs
        assert job.state is TaskState.SUCCEEDED
        loads = replace(reading.loads, vm_assigned_bytes=reading.loads.vm_assigned_bytes / np.float32(2))
        return replace(reading, jobs=(replace(job, state=TaskState.FAILED, elapsed_ms=700),), loads=loads)

    watched, between, failed = follow(), follow(), follow()
    for each in (watched, between, failed):
        each.migrate("APP01")
    watched.read(1)
    first = watched.jobs[0].outcome.forecast
    assert first.passes
    assert not watched.jobs[0].task.state.has_ended
    failed.read(60, otherwise)
    outcomes = [*watched.finish(), *between.finish(60), *(job.outcome for job in failed.jobs)]
    assert [each.forecast for each in outcomes] == [first] * 3
    assert [each.state for each in outcomes] == [TaskState.SUCCEEDED, TaskState.SUCCEEDED, TaskState.FAILED]
    assert 0.05 < error_of(outcomes[0]) < 0.3


def test_work_without_a_reading_shortly_before_it_has_no_forecast(follow):
    simulated = SimulatedCluster(practice_record())
    earlier = follow(None, simulated)
    earlier.migrate("SQL01")
    assert [each.forecast for each in follow(None, simulated).finish(10)] == [None]
    earlier.finish(10)
    simulated.silence("HV01")
    earlier.read()
    earlier.migrate("APP01")
    simulated.answer_again("HV01")
    assert [each.forecast for each in earlier.finish(10)] == [None]


@pytest.mark.parametrize("later_seconds", [0, 6])
def test_a_forecast_knows_the_migrations_that_share_its_link(follow, later_seconds):
    record = practice_record()
    slow = replace(
        record, links=tuple(replace(link, bytes_per_second=link.bytes_per_second / 10) for link in record.links)
    )
    followed = follow(None, SimulatedCluster(slow))
    followed.migrate("APP05")
    (alone,) = followed.finish(10)
    followed.migrate("SQL01")
    if later_seconds:
        followed.read(later_seconds)
    followed.migrate("APP01")
    shared = next(each for each in followed.finish(10) if each.vm_name == "APP01")
    assert shared.forecast.seconds > 1.5 * alone.forecast.seconds
    assert error_of(shared) < 0.15


@pytest.mark.parametrize("step_seconds", [1, 5])
def test_the_passes_from_counters_are_those_of_the_simulation(follow, step_seconds):
    followed = follow()
    followed.migrate("SQL01")
    fork, expected = followed.simulated.world.fork(), []
    told = Recorder()
    run.advance_to(fork, fork.now_ns + 100 * 10**9, told)
    (truth,) = told.tasks
    for _ in range(4):
        followed.read(5)
        expected.append(expected_seconds(followed.jobs[0].outcome))
    (outcome,) = followed.finish(step_seconds)
    passes = truth.result.memory_passes
    assert outcome.setup_seconds == pytest.approx((passes[0].started_ns - truth.started_ns) / 1e9, abs=0.05)
    assert outcome.blackout_seconds == truth.result.blackout_seconds
    # The second pass takes a second, so it falls between two readings that are five seconds apart.
    assert [each.number for each in outcome.passes if each.seconds] == {1: [1, 2], 5: [1]}[step_seconds]
    for measured in outcome.passes:
        real = passes[measured.number - 1]
        assert measured.memory_bytes == real.memory_bytes
        assert measured.seconds in (0.0, pytest.approx((real.ended_ns - real.started_ns) / 1e9, abs=0.1))
    assert expected[0] == pytest.approx(outcome.forecast.seconds, rel=0.03)
    assert abs(expected[-1] - outcome.seconds) < abs(outcome.forecast.seconds - outcome.seconds) / 2


@pytest.mark.parametrize("step_seconds", [5, 100])
def test_a_drain_and_each_of_its_migrations_has_a_forecast(follow, step_seconds):
    followed = follow()
    followed.simulated.advance(0.7)
    followed.simulated.apply(DrainNode(0))
    outcomes = followed.finish(step_seconds)
    (drain,) = (each for each in outcomes if isinstance(each, DrainOutcome))
    (real,) = followed.simulated.world.cluster.operations.ended
    assert drain.time_ms - drain.started_ms == pytest.approx((real.ended_ns - real.asked_ns) / 1e6, abs=1_000)
    assert len(outcomes) > 10
    assert max(map(error_of, outcomes)) < 0.35
    assert "Forecast: " in followed.record.operations.ended[0].message


def test_results_calibrate_later_forecasts_and_are_kept(follow, tmp_path):
    followed = follow(tmp_path / "practice.hvrec")

    def round_trip():
        outcomes = []
        for group in (("APP01", "APP02", "WEB01", "WEB02"), ("DC01", "RDS02", "MAIL01", "FILE02"), ("SQL01", "SQL02")):
            followed.migrate(*group)
            outcomes += followed.finish(20)
        followed.read(120)
        return outcomes

    before, after = round_trip(), round_trip()
    assert {each.forecast.calibrated_on for each in before} == {0}
    assert min(each.forecast.calibrated_on for each in after) == 10
    assert mean(map(error_of, after)) < mean(map(error_of, before)) / 2
    learned = followed.record
    assert calibrated(learned).profile == learned.profile
    assert followed.session.record_for_lab().result().profile == learned.profile
    followed.session.source.read_fully()
    followed.read()
    followed.session.close()
    restarted = follow(tmp_path / "practice.hvrec", followed.simulated)
    for record in (followed.record, restarted.record):
        assert len(record.past_migrations.migrations) == 20
        assert record.profile == learned.profile
    assert [job.outcome.forecast for job in restarted.jobs] == [each.forecast for each in (*before, *after)]


def test_without_a_recording_a_full_reading_keeps_the_results(follow):
    followed = follow()
    followed.migrate("DC01")
    followed.finish(10)
    followed.session.source.read_fully()
    followed.read()
    assert followed.source.full_readings == 2
    assert len(followed.record.past_migrations.migrations) == 1


def test_the_past_has_the_forecast_and_only_what_was_measured_by_then(follow, tmp_path):
    followed = follow(tmp_path / "practice.hvrec")
    followed.migrate("SQL01")
    for _ in range(3):
        followed.read(5)
    then, time_ns = followed.jobs[0], followed.session.following.read_ns
    for go_on in (followed.read, followed.finish):
        go_on(5)
        looking = followed.session.look_at(time_ns)
        while not looking.done():
            followed.session.work()
        looking.result()
        outcome = followed.jobs[0].outcome
        assert replace(outcome, points=outcome.points[:-1]) == replace(then.outcome, points=then.outcome.points[:-1])


def test_readings_go_on_while_a_forecast_is_calculated(monkeypatch):
    source, updates, may_end, arrived = (
        SteppedSource(SimulatedCluster(practice_record())),
        [],
        threading.Event(),
        threading.Semaphore(0),
    )
    calculate = forecasts.forecast_moves
    monkeypatch.setattr(forecasts, "forecast_moves", lambda *given: may_end.wait(30) and calculate(*given))
    session = FollowedSession(source, listener=lambda update: (updates.append(update), arrived.release()))

    def read(seconds):
        source.read(seconds)
        assert arrived.acquire(timeout=30)
        return updates[-1].work.jobs[0]

    session.start()
    try:
        assert arrived.acquire(timeout=30)
        vm = source.simulated.world.cluster.vms[0]
        source.simulated.apply(LiveMigrate(vm.id, vm.owner + 1))
        job = [read(10) for _ in range(3)][-1]
        assert job.is_forecasting
        assert job.outcome.state is TaskState.SUCCEEDED
        may_end.set()
        while job.is_forecasting:
            job = read(0)
        assert job.outcome.forecast.passes
    finally:
        may_end.set()
        session.close()


def test_a_storage_migration_that_was_seen_gives_the_speed_of_the_storage(follow):
    followed = follow()
    vm = next(vm for vm in followed.simulated.world.cluster.vms.values() if vm.name == "APP01")
    assert followed.simulated.apply(MoveStorage(vm.id, volume=0)).accepted
    (outcome,) = followed.finish(5)
    followed.read()
    (speed,) = followed.record.sans[0].copy_speeds
    assert speed == pytest.approx(sum(disk.file_bytes for disk in vm.disks) / outcome.seconds, rel=0.01)
