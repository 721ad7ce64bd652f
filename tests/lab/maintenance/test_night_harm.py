"""Which findings of a night give a plan its color, and with which code and subject."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.harm import WILL_FAIL, HarmKind
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.maintenance_plan import (
    Downtime,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    SimulatedNight,
    Stage,
    VmNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.maintenance import night_harm
from hvgui.lab.maintenance.night_harm import ASSUMED_TIMES, MORE_RUNS, harm_of_night, harm_of_plan, judge_plan
from tests.harness.clusters.changed_clusters import NODE1, cluster_of

WEB, SQL = VmId(0), VmId(1)
QUIET = SimulatedNight(1, 0, nanoseconds(600))


def finding(kind: FindingKind, rating: Rating = Rating.WARNING, **fields) -> NightFinding:
    return NightFinding(kind, rating, "Something happens.", **fields)


def night_of_web(**fields) -> SimulatedNight:
    return replace(QUIET, vms=(VmNight(WEB, "WEB", NODE1, NODE1, **fields),))


def down(start_seconds: int, end_seconds: int | None) -> Downtime:
    return Downtime(nanoseconds(start_seconds), None if end_seconds is None else nanoseconds(end_seconds), NODE1)


def plan_with(*findings: NightFinding, stages=tuple(Stage), window_seconds: int = 3600) -> MaintenanceForecast:
    return MaintenanceForecast(
        cluster="TEST",
        title="Patch",
        time_ns=0,
        choices=MaintenanceChoices(),
        start_ns=0,
        end_ns=nanoseconds(window_seconds),
        night=QUIET,
        findings=findings,
        stages=stages,
    )


@pytest.mark.parametrize("kind", FindingKind)
def test_every_warning_but_lost_redundancy_colors_a_night(kind: FindingKind) -> None:
    is_redundancy = kind.value in ("other-node-fails", "node-stays-down", "rule-broken")

    harm = harm_of_night(QUIET, [finding(kind, vms=(WEB,))])

    assert (harm.fails, len(harm.caveats)) == (False, 0 if is_redundancy else 1)
    assert all(caveat.rating is Rating.WARNING for caveat in harm.caveats)


def test_note_leaves_a_night_green() -> None:
    assert harm_of_night(QUIET, [finding(FindingKind.NOTE, Rating.IN_PROGRESS)]).rating is Rating.GOOD


def test_each_warning_has_its_code_and_its_object() -> None:
    findings = [
        finding(FindingKind.LAST_PARTNER, subject="DC01"),
        finding(FindingKind.SIDE_EFFECT, subject="full-link"),
        finding(FindingKind.OVERLOAD),
        finding(FindingKind.NOTE, subject="vm-busy"),
    ]

    keys = [(caveat.code, caveat.subject) for caveat in harm_of_night(QUIET, findings).caveats]

    assert keys == [(LAST_PARTNER, "DC01"), ("side-effect", "full-link"), ("overload", THE_CLUSTER), ("note", "")]


def test_each_obstacle_is_a_failure_and_no_warning_besides() -> None:
    obstacles = [finding(FindingKind.NO_QUORUM, Rating.BAD), finding(FindingKind.TOO_LONG, Rating.BAD)]

    harm = harm_of_night(QUIET, obstacles)

    assert (harm.fails, harm.caveats) == (True, ())
    assert [(failure.rating, failure.code, failure.subject) for failure in harm.failures] == [
        (Rating.BAD, WILL_FAIL, "quorum-lost"),
        (Rating.BAD, WILL_FAIL, "exceeds-window"),
    ]


def test_night_that_stops_fails_but_one_with_a_red_downtime_does_not() -> None:
    assert harm_of_night(replace(QUIET, stopped="A drain has failed."), []).fails
    assert not harm_of_night(QUIET, [finding(FindingKind.DOWNTIME, Rating.BAD)]).fails


@pytest.mark.parametrize(("end_seconds", "seconds"), [(160, 60), (None, None)])
def test_downtime_is_a_stop_of_its_length(end_seconds: int | None, seconds: int | None) -> None:
    (entry,) = harm_of_night(night_of_web(downtimes=(down(100, end_seconds),)), []).vms

    assert (entry.vm, entry.kind, entry.seconds, entry.is_part_of_job) == (WEB, HarmKind.STOP, seconds, True)


@pytest.mark.parametrize(("is_uncertain", "kind"), [(False, HarmKind.BLACKOUT), (True, HarmKind.POSSIBLE_BLACKOUT)])
def test_blackout_is_only_harm_if_clients_notice_it(is_uncertain: bool, kind: HarmKind) -> None:
    blackout = {"longest_blackout_seconds": 30.0, "is_uncertain": is_uncertain}

    (entry,) = harm_of_night(night_of_web(clients_notice=True, **blackout), []).vms

    assert (entry.kind, entry.seconds, entry.is_part_of_job) == (kind, 30.0, True)
    assert not harm_of_night(night_of_web(**blackout), []).vms


@pytest.mark.parametrize("kind", [FindingKind.DOWNTIME, FindingKind.CLIENTS, FindingKind.LONG_BLACKOUT])
def test_interruption_is_only_left_out_if_the_harm_has_all_of_its_vms(kind: FindingKind) -> None:
    night = night_of_web(downtimes=(down(100, 160),))

    assert not harm_of_night(night, [finding(kind, vms=(WEB,))]).caveats
    assert harm_of_night(night, [finding(kind, vms=(WEB, SQL))]).caveats
    assert harm_of_night(night, [finding(FindingKind.SIDE_EFFECT, vms=(WEB,))]).caveats


def test_fact_that_was_not_read_is_a_doubt_and_no_warning() -> None:
    unread = finding(FindingKind.ASSUMED, gap=FactGap(Topic.VM_MEMORY, GapCause.MISSING))

    assert [caveat.rating for caveat in harm_of_night(QUIET, [unread]).caveats] == [Rating.UNKNOWN]


def test_plan_is_only_green_after_all_runs_and_if_it_fits() -> None:
    cluster = cluster_of()
    before_risks = plan_with(stages=(Stage.FIRST_RUN, Stage.WAYS_OUT, Stage.RANGE))

    assert judge_plan(plan_with(), cluster).rating is Rating.GOOD
    for plan in (before_risks, plan_with(window_seconds=300)):
        assert [(doubt.rating, doubt.code) for doubt in harm_of_plan(plan, cluster).caveats] == [
            (Rating.UNKNOWN, MORE_RUNS)
        ]


def test_warning_of_the_first_run_does_not_wait_for_the_others() -> None:
    plan = plan_with(finding(FindingKind.SIDE_EFFECT), stages=(Stage.FIRST_RUN,))

    assert judge_plan(plan, cluster_of()).rating is Rating.WARNING


def test_plan_is_not_green_on_assumed_times(monkeypatch) -> None:
    monkeypatch.setattr(night_harm, "rests_on_stand_in", lambda *_: True)

    (doubt,) = harm_of_plan(plan_with(), cluster_of()).caveats

    assert (doubt.rating, doubt.code) == (Rating.UNKNOWN, ASSUMED_TIMES)
