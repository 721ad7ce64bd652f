"""Each fact of a job's harm has its place on the one scale."""

import math

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.afterward import AfterwardAnswer, StandingQuestion
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.harm import NO_HARM, NO_ROOM_MEANWHILE, Harm, HarmKind, VmHarm, harm_of_outages
from hvgui.cluster.results.incident import SpanState, VmOutage, VmRecovery
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import DiskEffect, SlowDisks
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from tests.harness.answers.made_up_incidents import after_crash, crash, span

WEB, SQL = VmId(0), VmId(1)
RESTART = VmHarm(WEB, "WEB", HarmKind.STOP, 0, 45.0)
OFFLINE = VmHarm(SQL, "SQL", HarmKind.STOP, 0, None)
BLACKOUT = VmHarm(WEB, "WEB", HarmKind.BLACKOUT, 0, 5.0)
GUESSED = replace(BLACKOUT, time_range=TimeRange(20.0, 10.0, 40.0, Guess.MIGRATION_SPEED))


def _caveat(rating, code="fault"):
    return Harm(caveats=(Remark(rating, "A check says so.", code, "WEB"),))


def _left_behind(*ratings):
    return Harm(afterward=tuple(AfterwardAnswer(StandingQuestion.MEMORY, one, "", subject="A") for one in ratings))


SCALE = {
    "fails": (Harm(fails=True), Rating.BAD),
    "loses data": (Harm(loses_data=True), Rating.BAD),
    "stops the cluster": (Harm(stops_cluster=True), Rating.BAD),
    "one of two stays down": (NO_HARM.with_vms((RESTART, OFFLINE)), Rating.BAD),
    "script stops": (_caveat(Rating.BAD, NO_ROOM_MEANWHILE), Rating.BAD),
    "script may stop": (_caveat(Rating.WARNING, NO_ROOM_MEANWHILE), Rating.WARNING),
    "red finding": (_caveat(Rating.BAD), Rating.WARNING),
    "restart": (Harm((RESTART,)), Rating.WARNING),
    "restart and early end": (Harm((RESTART,), is_complete=False), Rating.WARNING),
    "slow disks": (Harm(slow_disks=SlowDisks(DiskEffect.SLOW)), Rating.WARNING),
    "last partner": (_caveat(Rating.WARNING, LAST_PARTNER), Rating.WARNING),
    "interruption": (Harm(interruptions=_caveat(Rating.WARNING).caveats), Rating.WARNING),
    "one margin of two": (_left_behind(Rating.GOOD, Rating.WARNING), Rating.WARNING),
    "unread memory": (Harm(unjudged=(WEB,)), Rating.UNKNOWN),
    "doubt": (_caveat(Rating.UNKNOWN), Rating.UNKNOWN),
    "early end": (Harm(is_complete=False), Rating.UNKNOWN),
    "note": (_caveat(NEUTRAL), Rating.GOOD),
    "longer wait": (Harm(slow_disks=SlowDisks(DiskEffect.LONGER_WAIT)), Rating.GOOD),
    "margins that the job leaves alone": (_left_behind(NEUTRAL, Rating.UNKNOWN), Rating.GOOD),
    "down anyway": (Harm(anyway=(OFFLINE,)), Rating.GOOD),
}


@pytest.mark.parametrize(("harm", "rating"), SCALE.values(), ids=SCALE)
def test_each_fact_alone_gives_its_color(harm, rating):
    assert harm.rating is rating


def test_last_partner_is_no_fault_that_endangers_the_job():
    assert _caveat(Rating.WARNING, LAST_PARTNER).risks == []


@pytest.mark.parametrize(
    ("harm", "may_hide"),
    [
        (Harm((BLACKOUT,)), False),
        (Harm((OFFLINE, GUESSED)), True),
        (Harm(unjudged=(WEB,)), True),
        (_caveat(Rating.WARNING), True),
        (Harm((OFFLINE, replace(GUESSED, loses_connections=True))), False),
    ],
)
def test_guesses_and_faults_may_hide_losses_unless_those_are_certain(harm, may_hide):
    assert harm.may_hide_losses is may_hide


def test_only_a_guessed_blackout_may_keep_its_connections():
    entries = (BLACKOUT, GUESSED, replace(GUESSED, loses_connections=True))
    assert [entry.may_keep_connections for entry in entries] == [False, True, False]


def test_kinds_know_whether_they_are_blackouts_or_from_before():
    assert {kind for kind in HarmKind if kind.is_blackout} == {HarmKind.BLACKOUT, HarmKind.POSSIBLE_BLACKOUT}
    assert {kind for kind in HarmKind if kind.is_from_before} == {HarmKind.STILL_PAUSED, HarmKind.PAUSE_AGAIN}


@pytest.mark.parametrize(
    ("worse", "milder"),
    [
        (replace(RESTART, kind=HarmKind.NO_NETWORK, seconds=None), RESTART),
        (replace(RESTART, seconds=1.0), BLACKOUT),
        (replace(BLACKOUT, seconds=3.0, loses_connections=True), BLACKOUT),
        (replace(BLACKOUT, seconds=6.0), BLACKOUT),
    ],
    ids=["lasting", "kind", "connections", "longer"],
)
def test_worse_entry_of_a_vm_counts_in_either_order(worse, milder):
    assert NO_HARM.with_vms((worse, milder)).vms == NO_HARM.with_vms((milder, worse)).vms == (worse,)


def test_later_job_has_all_its_harm_as_much_later():
    harm = Harm((replace(RESTART, began_ns=30),), asked_ns=10, anyway=(replace(OFFLINE, began_ns=50),))
    later = harm.beginning_at(110)
    assert (later.asked_ns, later.vms[0].began_ns, later.anyway[0].began_ns) == (110, 130, 150)


def test_harm_is_over_once_its_seconds_have_passed():
    entry = replace(RESTART, began_ns=nanoseconds(10))
    assert [entry.is_over_at(nanoseconds(seconds)) for seconds in (54, 55)] == [False, True]
    assert not OFFLINE.is_over_at(nanoseconds(1e6))


def _harm_of(recovery, seconds, *states, staying_down=None, least_seconds=None):
    spans = tuple(span(state, 7 + number, None) for number, state in enumerate(states))
    outage = VmOutage(
        name="WEB", recovery=recovery, down_seconds=seconds, least_down_seconds=least_seconds, spans=spans, vm=WEB
    )
    account = replace(crash(), vms=(outage,))
    (entry,) = harm_of_outages([account], staying_down).vms
    return entry


@pytest.mark.parametrize(
    ("recovery", "staying_down", "seconds"),
    [
        (VmRecovery.WAITING, None, None),
        (VmRecovery.WAITING, (WEB,), None),
        (VmRecovery.WAITING, (), math.inf),
        (VmRecovery.LEFT_OFF, (), None),
        (VmRecovery.RESTARTED, (), 20.0),
    ],
)
def test_waiting_vm_only_returns_if_it_is_known_not_to_stay_down(recovery, staying_down, seconds):
    assert _harm_of(recovery, None, staying_down=staying_down, least_seconds=20.0).seconds == seconds


def test_outage_is_only_a_pause_if_the_vm_was_paused_throughout_and_came_back():
    assert _harm_of(VmRecovery.RESUMED, 9.0, SpanState.PAUSED).kind is HarmKind.PAUSE
    assert _harm_of(VmRecovery.RESTARTED, 9.0, SpanState.PAUSED, SpanState.DOWN).kind is HarmKind.STOP
    assert _harm_of(VmRecovery.WAITING, None, SpanState.PAUSED).kind is HarmKind.STOP
    assert _harm_of(VmRecovery.RESTARTED, 9.0).kind is HarmKind.STOP
    assert _harm_of(VmRecovery.RESUMED, 9.0, SpanState.NO_NETWORK).kind is HarmKind.NO_NETWORK


def test_harm_begins_with_the_first_span_of_its_own_vm():
    entry = _harm_of(VmRecovery.RESTARTED, 9.0, SpanState.DOWN, SpanState.STARTING, least_seconds=2.0)
    assert (entry.began_ns, entry.seconds) == (after_crash(7), 9.0)


def test_loss_of_the_network_alone_is_harm():
    spans = (span(SpanState.NO_NETWORK, 0, 9),)
    loss = VmOutage(name="WEB", recovery=VmRecovery.RESUMED, down_seconds=9.0, spans=spans, vm=WEB)
    assert [entry.vm for entry in harm_of_outages([replace(crash(), without_network=(loss,))]).vms] == [WEB]
