"""No fixed limit refuses real work, a stalled wait ends as unknown, and a step reads what decides it."""

import itertools
from concurrent.futures import Future
from functools import partial

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.tasks import TaskKind
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.trial import job_trial
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.confirmation.proposal import proposal_from_state
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.series_cluster import SeriesCluster

RECORD = small_record()
VM = 0
MOVE = MoveStorage(VM, 1 - RECORD.vms[VM].disks[0].volume)
MOVES = (MOVE, MoveStorage(VM + 1, 1 - RECORD.vms[VM + 1].disks[0].volume))
CUT = ScriptResult(ScriptEnd.ERROR, "The RPC server is unavailable.")


@pytest.fixture
def series(tmp_path):
    cluster = SeriesCluster(tmp_path / "steps.hvrec", RECORD)
    yield cluster
    cluster.carried.session.close()


# Rehearsals


@pytest.mark.slow(but=["move"])
@pytest.mark.parametrize("asked", [MOVE, DrainNode(0), (MOVE, LiveMigrate(1, 2))], ids=["move", "drain", "several"])
def test_budget_only_ends_a_forecast_that_is_not_patient(asked):
    slow_clock = partial(next, itertools.count(step=100))
    results = [forecast(new_world(RECORD), asked, clock=slow_clock, is_patient=it).result for it in (False, True)]
    assert results == ["unfinished", "succeeded"]


@pytest.mark.parametrize(("request_", "ends"), [(MOVE, True), (ShutDownVm(VM), False)], ids=["writes", "shows nothing"])
def test_trial_goes_beyond_its_horizon_while_there_is_progress(monkeypatch, request_, ends):
    monkeypatch.setattr(job_trial, "HORIZON_SECONDS", 5.0)
    trial = job_trial.JobTrial(new_world(RECORD), (request_,), Recorder())
    trial.apply(request_)
    trial.run_until_end_or_stall()
    assert (trial.ended_ns is not None) is ends


@pytest.mark.slow
def test_failback_of_over_a_minute_is_one_step(tmp_path):
    slow = replace(RECORD, links=tuple(replace(link, bytes_per_second=GIGABIT) for link in RECORD.links))
    series = SeriesCluster(tmp_path / "slow.hvrec", slow)
    series.confirm(DrainNode(0))
    series.finish()
    assert series.carried.prepare(ResumeNode(0, failback=True)).step.forecast.seconds > 60
    series.carried.session.close()


@pytest.mark.slow
@pytest.mark.parametrize(("reading_seconds", "is_sent"), [(110, True), (125, False)])
def test_age_of_a_confirmation_leaves_out_its_rehearsals(series, reading_seconds, is_sent):
    carried = series.carried
    calculate = carried.session.calculate_on_present

    def calculate_for_three_minutes(work):
        answer = calculate(work)
        carried.source.read(180)
        return answer

    carried.session.calculate_on_present = calculate_for_three_minutes
    proposal = carried.prepare(ShutDownVm(VM))
    carried.source.read_fully()  # New settings call for a second rehearsal.
    carried.read(seconds=reading_seconds)
    if is_sent:
        assert carried.send(proposal) == proposal.id
    else:
        with pytest.raises(LabError, match="two minutes old"):
            carried.send(proposal)


@pytest.mark.slow
def test_sequence_reports_its_progress_also_within_a_step(series):
    state = saved_world.snapshot(world_of_moment(series.carried.cluster.record(), 0))
    shares = []
    proposal_from_state(state, shares.append, MOVES, {})
    assert list(dict.fromkeys(shares)) == [0.0, 0.5]
    assert shares.count(0.5) > 1, "each report is a chance to cancel"


def test_canceled_answer_cancels_its_rehearsal(series):
    calculation = Future()
    series.carried.session.calculate_on_present = lambda _: calculation
    answer = series.gate.prepare(MOVES)
    series.carried.read(2)
    rehearsal = series.gate.rehearsal_of(answer)
    assert (rehearsal.done_count, rehearsal.step_count, rehearsal.frees[0].place) == (0, 2, "Volume1")
    answer.cancel()
    assert calculation.cancelled()
    assert series.gate.rehearsal_of(answer) is None


# Waiting for the end


@pytest.mark.slow
@pytest.mark.parametrize("gains_share", [0.0, 0.01])
def test_move_is_awaited_while_it_progresses_and_unknown_once_it_stalls(series, monkeypatch, gains_share):
    series.confirm(MOVE)
    series.poll(seconds=10)
    (job,) = series.simulated.light_reading().jobs
    shares = itertools.count(0.1, gains_share)
    read = series.simulated.light_reading
    monkeypatch.setattr(
        series.simulated, "light_reading", lambda: replace(read(), jobs=(replace(job, done_share=next(shares)),))
    )
    monkeypatch.setattr(series.carried.source, "read_fully", lambda **_: None)
    series.carried.read(12, seconds=600)
    (step,) = series.gate.steps
    assert step.state is (RealStepState.RUNNING if gains_share else RealStepState.UNKNOWN)
    assert step.has_open_failure is ("no progress" in step.result) is (not gains_share)
    assert len(series.carried_out) == 1


@pytest.mark.slow
@pytest.mark.parametrize("absence", ["asleep", "closed", "stopped waiting"])
def test_stale_role_is_offered_its_refresh_however_late(series, absence):
    series.confirm(MOVE)
    series.poll(seconds=10)
    if absence == "closed":
        series.carried.session.close()
    else:
        series.running_moves.pop(VM)(CUT)
        if absence == "stopped waiting":
            series.gate.stop_waiting(series.gate.steps[0].sent.id)
        series.carried.session.work()
    series.simulated.advance(3 * 3600)
    if absence == "closed":
        series.connect()
    series.poll(4)
    (step,) = series.gate.steps
    assert (step.has_open_failure, step.offers_refresh) == (True, True), step.result


# What decides a step


@pytest.mark.slow
def test_drain_reads_the_cluster_anew(series):
    series.real.put(replace(series.real.gaps, update_run=UpdateRun.FAILED))
    series.simulated.backed_up_vms.add(3)
    series.colleague(series.move_of(4))
    series.carried.prepare(DrainNode(0))
    cluster = series.carried.cluster
    assert (cluster.gaps.update_run, cluster.vms[3].protection.is_backing_up) == (UpdateRun.FAILED, True)
    assert [task.kind for task in cluster.tasks.values()] == [TaskKind.STORAGE_MIGRATION]


@pytest.mark.slow
def test_drain_warns_if_the_user_does_not_wait_for_that_reading(series, monkeypatch):
    monkeypatch.setattr(series.carried.source, "read_fully", lambda **_: None)
    series.poll()
    answer = series.gate.prepare(DrainNode(0))
    series.carried.session.work()
    series.poll(2)
    assert "reading" in series.gate.describe_wait(answer)
    series.gate.go_on(answer)
    series.carried.session.work()
    assert [remark.code for remark in answer.result(0).news] == ["not-read-again"]


@pytest.mark.slow
@pytest.mark.parametrize("is_asked_at_once", [True, False])
def test_backup_that_has_ended_refuses_no_move(series, is_asked_at_once):
    series.simulated.backed_up_vms.add(VM)
    series.carried.source.read_fully()
    series.poll()
    assert objections(MOVE, series.carried.cluster)
    series.simulated.backed_up_vms.clear()
    if is_asked_at_once:
        series.poll(seconds=5)
        series.carried.prepare(MOVE)
    else:
        series.poll(3, seconds=65)
    assert not objections(MOVE, series.carried.cluster)
