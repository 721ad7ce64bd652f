"""A whole validation: tests that don't apply or are skipped, canceling, and duration."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.validation import Category, ValidationResult, Verdict
from hvgui.exchange.building.samples import sample, sample_names
from hvgui.lab.health.check import validate
from hvgui.lab.validation.definitions import ValidatedCluster, ValidationTest
from hvgui.lab.validation.running import (
    ALL_TESTS,
    BY_ID,
    MAX_FINDINGS,
    PacedProgress,
    ValidationCanceledError,
    ValidationPlan,
    ValidationProgress,
    chosen_tests,
)
from tests.harness.clusters.first_lab import first_lab
from tests.harness.clusters.validation_faults import healthy_record


def _of(record: ClusterRecord, test: str, **plan: object) -> ValidationResult:
    (result,) = validate(Cluster(record), ValidationPlan((BY_ID[test],), **plan)).results  # type: ignore[arg-type]  # named by the caller
    return result


@pytest.mark.slow(but=["article-lab"])
@pytest.mark.parametrize("name", sample_names())
def test_no_sample_fails(name: str) -> None:
    report = validate(Cluster(sample(name)), ValidationPlan())
    failed = [(one.title, one.findings) for one in report.results if one.verdict is Verdict.FAILED]
    assert failed == []


def test_online_disks_are_reported_as_skipped() -> None:
    record = sample("small-business")
    result = _of(record, "storage.failover")
    assert result.verdict is Verdict.NOT_APPLICABLE
    assert "online and in use" in result.findings[0].sentence
    taken = _of(record, "storage.failover", take_offline=frozenset({record.luns[0].id}))
    assert taken.verdict is Verdict.SUCCESS
    assert [finding.about for finding in taken.findings] == [lun.name for lun in record.luns[1:]]
    assert all("skipped" in finding.sentence for finding in taken.findings)


def test_tests_for_absent_features_do_not_apply() -> None:
    bare = replace(first_lab(), vms=(), luns=(), volumes=(), sans=(), paths=())
    report = validate(Cluster(bare), ValidationPlan())
    silent = {result.id for result in report.results if result.verdict is Verdict.NOT_APPLICABLE}
    assert silent >= {"storage.paths", "storage.csv-settings", "cluster.owners", "cluster.spare-memory"}
    for result in report.results:
        if result.verdict is Verdict.NOT_APPLICABLE:
            assert result.findings[0].sentence.endswith(".")


def test_unclustered_servers_have_no_cluster_configuration() -> None:
    report = validate(Cluster(healthy_record()), ValidationPlan(is_formed=False))
    of_cluster = {result.verdict for result in report.results if result.category is Category.CLUSTER}
    assert of_cluster == {Verdict.NOT_APPLICABLE}
    assert report.counts[Verdict.FAILED] == 0


def test_nothing_passes_when_no_node_responds() -> None:
    record = healthy_record()
    dark = replace(
        record,
        nodes=tuple(replace(node, state=NodeState.DOWN) for node in record.nodes),
        vms=tuple(replace(vm, state=VmState.CRITICAL, assigned_bytes=0) for vm in record.vms),
    )
    report = validate(Cluster(dark), ValidationPlan())
    assert Verdict.SUCCESS not in report.counts
    assert report.verdict is Verdict.FAILED


def test_informational_notes_do_not_affect_the_result() -> None:
    record = healthy_record()
    votes = _of(record, "cluster.quorum")
    assert votes.verdict is Verdict.SUCCESS
    assert [str(finding) for finding in votes.findings] == [
        "Node and Disk Majority: 5 of 5 votes, and 2 more votes can be lost."
    ]
    nameless = replace(record, links=tuple(replace(link, address="") for link in record.links))
    assert _of(nameless, "network.ip").verdict is Verdict.SUCCESS
    assert "couldn't be compared" in _of(nameless, "network.ip").findings[0].sentence
    assert _of(record, "network.ip").findings == ()


@pytest.mark.parametrize(
    "settings",
    [
        QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\fs\\witness"),
        QuorumSettings(QuorumModel.NODE_AND_CLOUD, cloud_account="ourwitness"),
    ],
)
def test_external_witness_counts_like_any_other(settings: QuorumSettings) -> None:
    record = replace(healthy_record(), quorum=settings)
    assert _of(record, "cluster.quorum").verdict is Verdict.SUCCESS
    assert _of(record, "storage.witness").verdict is Verdict.SUCCESS
    down = _of(replace(record, quorum=replace(settings, share_up=False)), "storage.witness")
    assert (settings.witness_share or settings.cloud_account) in down.findings[0].about


@pytest.mark.parametrize("release", ["2008 R2", "2022"])
def test_missing_witness_is_told_with_the_failures_that_it_would_sustain(release: str) -> None:
    sentence = "The cluster has no witness. It can stop if 2 nodes fail at once. With a witness, it keeps running."
    record = replace(healthy_record(), profile=PROFILES[release], quorum=QuorumSettings(QuorumModel.NODE_MAJORITY))
    assert sentence in [one.sentence for one in _of(record, "cluster.quorum").findings]


def test_validation_yields_every_few_dozen_items() -> None:
    breaths: list[int] = []
    subject = ValidatedCluster(Cluster(healthy_record()), yield_control=lambda: breaths.append(1))
    assert list(subject.each(range(640))) == list(range(640))
    assert len(breaths) == 10


def test_paced_validation_rests_and_stops_on_request(monkeypatch: pytest.MonkeyPatch) -> None:
    clock, rests, stopped = [0.0], list[float](), [False]
    monkeypatch.setattr("hvgui.lab.validation.running.time.monotonic", lambda: clock[0])
    monkeypatch.setattr("hvgui.lab.validation.running.time.sleep", rests.append)
    paced = PacedProgress(lambda: stopped[0], work_seconds=0.004, rest_seconds=0.008)
    clock[0] = 0.003
    paced.yield_control()
    assert rests == []
    clock[0] = 0.005
    paced.yield_control()
    paced.yield_control()
    assert rests == [0.008], "the work's few milliseconds begin anew"
    stopped[0] = True
    with pytest.raises(ValidationCanceledError):
        paced.yield_control()


class _EndsAfter(ValidationProgress):
    """Cancels the validation after this many tests."""

    def __init__(self, most: int) -> None:
        self.most, self.seen = most, 0

    def ended(self, result: ValidationResult) -> None:
        self.seen += 1

    def yield_control(self) -> None:
        if self.seen >= self.most:
            raise ValidationCanceledError


def test_tests_that_were_not_run_are_cancelled() -> None:
    report = validate(Cluster(healthy_record()), ValidationPlan(), _EndsAfter(7))
    assert [result.id for result in report.results] == [test.id for test in ALL_TESTS]
    assert all(result.verdict is not Verdict.CANCELLED for result in report.results[:7])
    assert {result.verdict for result in report.results[7:]} == {Verdict.CANCELLED}
    assert report.verdict is Verdict.CANCELLED
    assert "canceled" in report.conclusion


def test_test_over_many_vms_can_be_canceled_midway() -> None:
    breaths: list[int] = []

    class Breathes(ValidationProgress):
        def yield_control(self) -> None:
            breaths.append(1)
            if len(breaths) == 20:
                raise ValidationCanceledError

    report = validate(Cluster(sample("r2-maximum")), ValidationPlan((BY_ID["cluster.owners"],)), Breathes())
    assert report.results[0].verdict is Verdict.CANCELLED


@pytest.mark.slow
def test_excess_findings_are_counted() -> None:
    record = sample("r2-maximum")
    bare = replace(record, vms=tuple(replace(vm, possible_owners=()) for vm in record.vms))
    result = _of(bare, "cluster.owners")
    assert len(result.findings) == MAX_FINDINGS + 1
    assert result.findings[-1].verdict is Verdict.FAILED
    assert f"{len(record.vms) - MAX_FINDINGS:,} more" in result.findings[-1].sentence


def test_subset_of_tests_is_not_a_full_validation() -> None:
    report = validate(Cluster(healthy_record()), ValidationPlan(chosen_tests(["network"])))
    assert {result.category for result in report.results} == {Category.NETWORK}
    assert not report.is_complete
    assert "Only some of the tests" in report.conclusion


@pytest.mark.parametrize(
    ("name", "count"),
    [("network.speed", 1), ("Validate Network Speed", 1), ("system configuration", 16), ("SYSTEM", 16)],
)
def test_tests_are_selected_by_id_title_and_category(name: str, count: int) -> None:
    assert len(chosen_tests([name])) == count


def test_unknown_test_suggests_the_closest_match() -> None:
    with pytest.raises(ValueError, match=r"'network\.sped'; did you mean 'network\.speed'"):
        chosen_tests(["network.sped"])


def test_every_test_reports_its_start_and_end() -> None:
    told: list[str] = []

    class Tells(ValidationProgress):
        def begins(self, test: ValidationTest, number: int) -> None:
            told.append(f"{number} {test.id}")

        def ended(self, result: ValidationResult) -> None:
            told.append(result.id)

    validate(Cluster(healthy_record()), ValidationPlan(ALL_TESTS[:2]), Tells())
    assert told == ["0 inventory.system", "inventory.system", "1 inventory.processors", "inventory.processors"]


@pytest.mark.slow
def test_the_largest_cluster_fails_no_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.lab.validation.running.time.sleep", lambda _: None)
    report = validate(Cluster(sample("todays-maximum")), ValidationPlan(), PacedProgress(lambda: False))
    assert report.counts[Verdict.FAILED] == 0
