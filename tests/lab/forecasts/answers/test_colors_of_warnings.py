"""Which warning of a check colors which job, and what a rehearsal leaves open."""

import pytest

from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of, faults_among, risks_beyond_lab
from hvgui.lab.forecasts.answers.job_caveats import WITHOUT_MEMORY, caveats_of_job, harm_of_refusal, untried_harm
from hvgui.requests.checks.migration.route_warnings import BAD_ROUTE
from hvgui.requests.core import problems
from hvgui.requests.core.problems import NOT_READ, GrowthOfOthers, KnownFault, Problem, warning
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.vms.lifecycle import StartVm

START = StartVm(0)
NOTES = (
    problems.MAXIMUM_ABOVE_NODE,
    problems.PEAK_ABOVE_MEANS,
    problems.CHECKPOINT_MEMORY,
    problems.REDIRECTED_BY_REFS,
    problems.REDIRECTED_SHARED_DISK,
    WITHOUT_MEMORY,
)
NOTES_ON_MOVES = ("saved-by-drain", "vms-move", "hosts-overridden", "faster-network", "dynamic-mac", "no-time-sync")


def _warning(code, subject="WEB"):
    return warning(code, f"{subject} has {code}.", subject=subject)


@pytest.mark.parametrize(
    ("requests", "code", "rating"),
    [
        *(([START], code, NEUTRAL) for code in NOTES),
        *(([START, DrainNode(0)], code, NEUTRAL) for code in NOTES_ON_MOVES),
        ([START], problems.FILLS_VOLUME, Rating.BAD),
        ([START], "dynamic-mac", Rating.WARNING),
        ([START], "will-wait", Rating.WARNING),
        ([START, StartVm(1)], "will-wait", None),
        ([DrainNode(0)], "no-room", Rating.WARNING),
        ([DrainNode(0)], "cannot-leave", None),
        ([DrainNode(0)], "not-clustered", NEUTRAL),
        ([StopClusterService(0)], "not-clustered", NEUTRAL),
        ([StopClusterService(0)], "no-room", Rating.WARNING),
        ([START, ShutDownNode(0)], "not-clustered", Rating.WARNING),
        ([START, ShutDownNode(0)], "vms-move", NEUTRAL),
        ([START, PatchNodes()], "not-clustered", Rating.WARNING),
        ([START, PatchNodes()], "no-room", None),
        ([START, ShutDownCluster()], "vms-stop", None),
        ([START, ShutDownCluster()], "other", Rating.WARNING),
        ([START, CrashNode(0)], "other", None),
        ([CrashNode(0)], NOT_READ, Rating.UNKNOWN),
    ],
)
def test_color_of_a_warning_depends_on_its_job(requests, code, rating):
    assert [caveat.rating for caveat in caveats_of_job(requests, [_warning(code)])] == ([rating] if rating else [])


def test_growth_of_other_vms_is_only_a_note():
    assert caveats_of([GrowthOfOthers("overcommitted", "Others grow.", subject="Volume1")])[0].rating is NEUTRAL


@pytest.mark.parametrize(("names", "more"), [("A", ""), ("AB", " This also applies to 1 more VM.")])
def test_unread_processor_is_one_doubt_for_all_vms(names, more):
    doubts = [_warning("processor-unknown", name) for name in names]
    caveats = caveats_of_job([START, StartVm(1)], [*doubts, _warning("other")])
    assert [caveat.text for caveat in caveats] == [f"A has processor-unknown.{more}", "WEB has other."]


def test_refusal_only_fails_for_its_blockers():
    harm = harm_of_refusal((_warning("other"), Problem("full", "No room.")))
    assert (harm.fails, [(one.rating, one.code) for one in harm.failures]) == (True, [(Rating.BAD, "full")])


def test_job_without_a_trial_is_never_green():
    assert untried_harm([START], []).rating is Rating.UNKNOWN


def test_only_findings_and_bad_routes_are_faults_of_the_real_cluster():
    kind = next(kind for kind in CHECK_OF_KIND if kind not in (*NOTES, *problems.UNKNOWN_CODES))
    found = faults_among([_warning("other"), _warning(BAD_ROUTE), KnownFault(kind, "Health.", subject="A")])
    assert [fault.code for fault in found] == [BAD_ROUTE, kind]


def test_success_in_the_lab_only_leaves_possible_blackouts_open():
    certain = VmHarm(0, "WEB", HarmKind.BLACKOUT, 0, 9.0)
    possible = VmHarm(1, "SQL", HarmKind.POSSIBLE_BLACKOUT, 0, 1.5)
    assert risks_beyond_lab(Harm((certain,))) == []
    risks = risks_beyond_lab(Harm((certain, possible), caveats=caveats_of([_warning(BAD_ROUTE)])))
    assert [(risk.rating, *risk.key) for risk in risks] == [
        (Rating.WARNING, BAD_ROUTE, "WEB"),
        (Rating.WARNING, CLIENTS_NOTICE, "SQL"),
    ]
