"""Each condition of Dynamic Memory is refused, warned of, forecast or named as unknown, and a sound VM is quiet."""

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.requests.conditions.checked import ConditionState, check_conditions, fix_for
from hvgui.requests.conditions.memory import DYNAMIC_MEMORY
from hvgui.requests.core.problems import blockers
from hvgui.requests.findings.unknowns import not_checked
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.request_cases.memory_cases import CASES, change_of


@pytest.fixture
def cluster(tmp_path):
    return cluster_of(realistic_inventory(), tmp_path)


def states_of(cluster, request):
    conditions = check_conditions(cluster, request, request.check(cluster))
    return {checked.condition.key: checked.state for checked in conditions}


@pytest.mark.slow(but=["Y1 it is saved"])
@pytest.mark.parametrize("case", CASES, ids=str)
def test_broken_condition_is_told_and_its_fix_mends_it(cluster, case):
    request = case.request_in(cluster)
    problem, *_ = request.check(cluster)
    assert case.words in problem.message
    assert case.vm in problem.message
    assert problem.remedy
    assert bool(blockers((problem,))) is case.is_refused
    assert states_of(cluster, request)[case.key] is ConditionState.NOT_MET
    fix = fix_for(cluster, request, problem)
    assert getattr(fix, "label", "") == case.fix
    if fix is not None:
        assert problem.code not in {left.code for left in fix.instead.check(cluster)}


def test_every_condition_has_a_case_unless_no_check_can_tell_it():
    keys = {condition.key for condition in DYNAMIC_MEMORY.conditions}
    assert keys - {case.key for case in CASES} == {"Y7", "Y9", "Y14"}


@pytest.mark.parametrize("name", ["WEB", "WIKI"])
def test_sound_vm_is_quiet_and_only_its_applications_and_unread_peaks_are_unknown(cluster, name):
    request = change_of(cluster, name, maximum_bytes=64 * GIB)
    assert request.check(cluster) == ()
    not_passed = {key: state.name for key, state in states_of(cluster, request).items() if state.name != "PASSED"}
    assert not_passed == {"Y7": "UNKNOWN", "Y9": "IN_FORECAST", "Y10": "IN_FORECAST", "Y13": "UNKNOWN"}


def test_only_a_lower_minimum_leaves_the_file_cache_unchecked(cluster):
    lower, wider = change_of(cluster, "WEB", minimum_bytes=GIB // 2), change_of(cluster, "WEB", maximum_bytes=64 * GIB)
    assert "the guest's file cache" in not_checked(cluster, [lower])
    assert states_of(cluster, lower)["Y14"] is ConditionState.UNKNOWN
    assert "the guest's file cache" not in not_checked(cluster, [wider])


def test_facts_that_an_older_collector_left_out_never_pass(tmp_path):
    content = realistic_inventory()
    for host in content["hosts"]:
        del host["NumaNodes"]
    for vm in content["vms"]:
        del vm["Processor"]["ExposeVirtualizationExtensions"]
        vm.pop("MemoryStatus", None)
        vm.pop("GuestSystem", None)
    cluster = cluster_of(content, tmp_path)
    states = states_of(cluster, change_of(cluster, "WEB", buffer_percent=30))
    assert {states[key] for key in ("Y4", "Y5", "Y6", "Y8")} == {ConditionState.UNKNOWN}
    assert states_of(cluster, change_of(cluster, "ERP", startup_bytes=10 * GIB))["Y12"] is ConditionState.UNKNOWN


def test_weight_between_two_priorities_is_not_dropped_silently(cluster):
    request = change_of(cluster, "WEB", weight=5050)
    assert [problem.code for problem in request.check(cluster)] == ["weight-step"]
    assert "5050" in request.statements(cluster)
