"""The runs of a request become ranges, words and a color."""

import pytest
from msgspec.structs import astuple, replace

from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.tasks import Guess, MigrationResult, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.harm import NOT_FORECAST, WILL_FAIL, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.answers.checkpoint_time import is_checkpoint_time_unknown
from hvgui.lab.forecasts.answers.forecast_rating import rate_forecast, with_own_words
from hvgui.lab.forecasts.answers.forecast_text import coming_losses
from hvgui.lab.forecasts.answers.guessed_times import real_blackout, with_time_range
from hvgui.lab.forecasts.answers.summary import ForecastRun, summarize_ends, summarize_runs, with_losses_of_runs
from hvgui.lab.forecasts.forecast import forecast as forecast_of
from hvgui.lab.messages.frames import Forecast, Span
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm, TakeSnapshot
from tests.harness.clusters.changed_clusters import cluster_of, task_of, vm_on

LIVE = TaskKind.LIVE_MIGRATION
MIGRATION = LiveMigrate(0, 1)
IMPORTED = FactGaps(is_recorded=True)
GUESS = TimeRange(20.0, 10.0, 80.0, Guess.MIGRATION_SPEED)
BLACKOUT = VmHarm(0, "VM00", HarmKind.BLACKOUT, 0, 5.0, is_part_of_job=True)


def _ended(seconds=20.0, blackout_seconds=1.0, passes=2, kind=LIVE, **losses):
    result = MigrationResult(seconds, passes, blackout_seconds, 1000, converged=True, **losses)
    times = {"asked_ns": nanoseconds(5), "started_ns": nanoseconds(6), "ended_ns": nanoseconds(5 + seconds)}
    return task_of(0, kind, 0, 1, state=TaskState.SUCCEEDED, result=result, **times)


def test_ranges_have_the_first_run_in_the_middle_and_the_worst_losses_of_any():
    worst = _ended(40.0, 1.8, 5, connections_lost=3, streams_stalled=1, stall_seconds=0.5)
    found = summarize_ends(cluster_of(vm_on(0)), [_ended(), worst, _ended(10.0, 0.2, 1)])
    assert astuple(found.duration_seconds) == pytest.approx((20.0, 10 * 0.95, 40 * 1.05))
    assert astuple(found.blackout_seconds) == pytest.approx((1.0, 0.2 - 0.05, 1.8 * 1.15))
    assert (found.passes, found.sent_bytes) == (Span(2, 1, 5), Span(1000, 950, 1050))
    assert (found.connections_lost, found.streams_stalled, found.stall_seconds) == (3, 1, 0.5)
    assert [entry.loses_connections for entry in found.harm.vms] == [True]


def test_stall_in_a_further_run_is_harm():
    assert summarize_ends(cluster_of(vm_on(0)), [_ended(), _ended(streams_stalled=1)]).harm.vms


def test_downtime_is_never_longer_than_the_duration():
    found = summarize_ends(cluster_of(vm_on(0)), [_ended(10.0, 10.0)])
    assert astuple(found.blackout_seconds) == pytest.approx((10.0, 8.5, 10.5))
    quick = summarize_ends(cluster_of(vm_on(0)), [_ended(20.0, 10.0, kind=TaskKind.QUICK_MIGRATION)])
    assert astuple(quick.blackout_seconds) == pytest.approx((10.0, 9.5, 10.5))


def test_harm_of_further_runs_adds_to_that_of_the_trial():
    stop = VmHarm(1, "VM01", HarmKind.STOP, 0, None)
    assert with_losses_of_runs(Harm((stop,)), Forecast("succeeded", "", harm=Harm((BLACKOUT,)))).vms == (stop, BLACKOUT)


@pytest.mark.parametrize(
    ("run", "rating"),
    [
        ({"task": _ended(), "harm": Harm()}, Rating.GOOD),
        ({"task": _ended(), "harm": Harm(fails=True)}, Rating.BAD),
        ({"task": replace(_ended(), state=TaskState.FAILED), "harm": Harm()}, Rating.BAD),
        ({"task": _ended(), "harm": Harm(), "further_ends": (_ended(connections_lost=1),)}, Rating.WARNING),
        ({"accepted": False}, Rating.BAD),
        ({}, Rating.UNKNOWN),
    ],
    ids=["works", "trial fails", "task fails", "further run", "refused", "unfinished"],
)
def test_any_failure_or_loss_of_the_runs_colors_the_forecast(run, rating):
    first = replace(ForecastRun(accepted=True, problems=(), task=None, begun=True, ended=(), message="So."), **run)
    found = summarize_runs(cluster_of(vm_on(0)), MIGRATION, first, 0.0, None)
    assert (found.harm.rating, found.brief.rating) == (rating, rating)


@pytest.mark.parametrize(
    ("forecast", "code"),
    [
        (Forecast("failed", "", harm=Harm(fails=True)), WILL_FAIL),
        (Forecast("refused", "", harm=Harm(fails=True)), WILL_FAIL),
        (Forecast("unfinished", ""), NOT_FORECAST),
        (Forecast("succeeded", "", blackout_seconds=Span(5, 5, 5), harm=Harm((BLACKOUT,))), CLIENTS_NOTICE),
        (Forecast("succeeded", "", blackout_seconds=Span(1, 1, 1), harm=Harm()), ""),
    ],
)
def test_text_of_a_forecast_leads_with_the_code_of_what_it_tells(forecast, code):
    brief = rate_forecast([MIGRATION], "Its text.", forecast, Assessment())
    assert (brief.sentence, brief.code) == ("Its text.", code)


def test_text_without_a_blackout_stays_under_the_harm():
    brief = rate_forecast([MIGRATION], "Its text.", Forecast("succeeded", "", harm=Harm((BLACKOUT,))), Assessment())
    assert brief.summary == "Clients of VM00 will notice. Its text."


@pytest.mark.parametrize(
    ("result", "rating"), [("succeeded", Rating.GOOD), ("unfinished", Rating.WARNING), ("failed", Rating.BAD)]
)
def test_simulated_failure_is_rated_by_its_end_even_if_no_vm_stops(result, rating):
    forecast = Forecast(result, "", harm=Harm())
    assert rate_forecast([MIGRATION, CrashNode(0)], "Its text.", forecast, Assessment()).rating is rating


def test_guess_only_widens_a_duration():
    for span, wider in ((Span(20, 19, 21), Span(20, 10, 80)), (Span(20, 5, 90), Span(20, 5, 90))):
        assert with_time_range(Forecast("succeeded", "", duration_seconds=span), GUESS).duration_seconds == wider


def test_real_blackout_stretches_with_its_guess_and_may_always_take_a_second():
    real = cluster_of(vm_on(0), gaps=IMPORTED)
    short = Span(0.2, 0.1, 0.3)
    assert real_blackout(real, _ended(), Span(2.0, 1.7, 2.3), GUESS) == Span(2.0, 1.0, 8.0)
    assert real_blackout(real, _ended(), short, None) == Span(0.2, 0.0, 1.0)
    assert real_blackout(real, _ended(), Span(0.5, 0.4, 0.6), GUESS) == Span(0.5, 0.0, 2.0)
    assert real_blackout(real, _ended(kind=TaskKind.MOVE), short, None) == short
    assert real_blackout(cluster_of(vm_on(0)), _ended(), short, None) == short


@pytest.mark.parametrize(
    ("is_certain", "facts", "losses"),
    [
        (True, {"is_counted": True}, ["3 connections will be lost."]),
        (True, {"is_counted": False}, ["Clients will lose their connections."]),
        (True, {"is_counted": False, "is_loss_told": True}, []),
        (False, {"is_counted": True, "is_loss_told": True}, ["Clients may lose their connections."]),
    ],
)
def test_lost_connections_only_have_a_number_if_they_are_certain_and_counted(is_certain, facts, losses):
    harm = Harm((replace(BLACKOUT, loses_connections=is_certain),))
    forecast = Forecast("succeeded", "", connections_lost=3, harm=harm)
    assert coming_losses(forecast, LIVE, **facts) == losses
    assert coming_losses(replace(forecast, time_range=replace(GUESS, is_assumed=True)), LIVE, **facts) == []


def test_video_stalls_in_a_migration_and_stops_in_a_move():
    forecast = Forecast("succeeded", "", streams_stalled=1, stall_seconds=12.0, harm=Harm((BLACKOUT,)))
    assert coming_losses(forecast, LIVE, is_counted=True) == ["The video will stall for 12 s."]
    assert coming_losses(forecast, TaskKind.MOVE, is_counted=True) == ["The video will stop."]


@pytest.mark.parametrize(
    ("request_", "is_unknown"),
    [
        (TakeSnapshot(0), False),
        (ApplySnapshot(0, 0, takes_first=True), False),
        (TakeSnapshot(1), True),
        (ApplySnapshot(0, 0), True),
        (RevertVm(0), True),
        (MIGRATION, False),
    ],
)
def test_real_checkpoint_only_has_a_time_if_it_writes_memory(request_, is_unknown):
    vms = (vm_on(0, 0), vm_on(0, 1, state=VmState.OFF))
    assert is_checkpoint_time_unknown(cluster_of(*vms, release="2012 R2", gaps=IMPORTED), request_) is is_unknown
    assert not is_checkpoint_time_unknown(cluster_of(*vms), request_)


def test_text_of_a_forecast_is_a_note_if_the_quiet_line_is_taken():
    for brief in (Brief("Down", Rating.BAD, outcome="Why."), Brief("Last. Others.", Rating.WARNING, code=LAST_PARTNER)):
        assert with_own_words(brief, "Its text.") == replace(brief, remarks=(Remark.note("Its text."),))


def test_only_a_known_fault_leads_the_consequences_of_a_failure():
    check, fault = (Remark(Rating.WARNING, f"A {code}.", code, "A") for code in ("check", "fault"))
    harm = Harm(caveats=(check, fault), fault_codes=frozenset({"fault"}))
    assert rate_forecast([CrashNode(0)], "Its text.", Forecast("succeeded", "", harm=harm), Assessment()).lead == fault


def test_checkpoint_that_interrupts_nobody_does_not_stand_for_other_harm():
    taken = forecast_of(new_world(cluster_of(vm_on(0, 0, 1)).record()), TakeSnapshot(0), runs=1)
    stopped = replace(taken, harm=Harm((replace(BLACKOUT, kind=HarmKind.STOP),)))
    assert rate_forecast([TakeSnapshot(0)], "Its text.", stopped, Assessment()).sentence == "VM00 would be down"


@pytest.mark.parametrize(
    ("kind", "converged", "converges"), [(LIVE, True, True), (LIVE, False, False), (TaskKind.MOVE, False, True)]
)
def test_only_a_live_migration_can_fail_to_converge(kind, converged, converges):
    task = _ended(kind=kind)
    ends = [replace(task, result=replace(task.result, converged=converged)), replace(task, result=None)]
    assert summarize_ends(cluster_of(vm_on(0)), ends).converges is converges
