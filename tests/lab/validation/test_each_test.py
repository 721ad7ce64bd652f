"""Every validation test passes on a healthy cluster, and finds the faults that it is meant to find."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.validation import ValidationResult, Verdict
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.lab.health.check import validate
from hvgui.lab.validation import storage_spaces_direct
from hvgui.lab.validation.running import ALL_TESTS, BY_ID, ValidationPlan
from tests.harness.clusters.validation_faults import FAULTS, Fault, healthy_record
from tests.harness.engine.pool_labs import pool_record

CASES = [(name, number) for name, faults in FAULTS.items() for number in range(len(faults))]


def _all_offline(record: ClusterRecord) -> ValidationPlan:
    return ValidationPlan(take_offline=frozenset(lun.id for lun in record.luns))


def _result(record: ClusterRecord, test: str) -> ValidationResult:
    plan = _all_offline(record)
    (result,) = validate(Cluster(record), ValidationPlan((BY_ID[test],), plan.take_offline)).results
    return result


def test_a_healthy_cluster_passes_every_test() -> None:
    record = healthy_record()
    assert inconsistencies(record) == ()
    report = validate(Cluster(record), _all_offline(record))
    others = {result.id: result.verdict for result in report.results if result.verdict is not Verdict.SUCCESS}
    assert others == {test.id: Verdict.NOT_APPLICABLE for test in storage_spaces_direct.TESTS}
    assert report.verdict is Verdict.SUCCESS
    assert [result.id for result in report.results] == [test.id for test in ALL_TESTS]


@pytest.mark.parametrize("nodes", [2, 3, 4])
def test_a_healthy_pool_passes_its_tests(nodes: int) -> None:
    report = validate(Cluster(pool_record(nodes)), ValidationPlan(storage_spaces_direct.TESTS))
    assert [(result.verdict, result.findings) for result in report.results] == [(Verdict.SUCCESS, ())] * 5


def test_there_is_a_fault_for_every_test() -> None:
    assert set(FAULTS) == set(BY_ID)
    assert all(FAULTS.values())


@pytest.mark.parametrize(("name", "number"), CASES)
def test_each_test_finds_its_faults(name: str, number: int) -> None:
    fault: Fault = FAULTS[name][number]
    result = _result(fault.change(healthy_record()), name)
    assert result.verdict in (Verdict.FAILED, Verdict.WARNING)
    guilty = [finding for finding in result.findings if finding.verdict is result.verdict or finding.fails_test]
    assert any(fault.says in finding.sentence for finding in guilty), guilty
    for finding in guilty:
        assert finding.about
        assert finding.sentence.endswith(".")
        assert finding.remedy.endswith(".")
