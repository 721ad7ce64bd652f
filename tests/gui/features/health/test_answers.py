"""The answers of Fix first, Votes and Validate are only green if everything that decides them is known to be good."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import (
    NOT_READ,
    Category,
    ValidationFinding,
    ValidationReport,
    ValidationResult,
    Verdict,
)
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.health.answer import health_brief
from hvgui.gui.features.health.validation_answer import outdated_brief, validation_brief
from hvgui.gui.features.health.votes_answer import votes_brief
from hvgui.gui.model.votes import count_votes
from hvgui.requests.health.report import HealthCard, HealthReport
from tests.harness.clusters.small_cluster import small_record

_CLEAN = HealthReport("TEST", 0, (), (), is_complete=True)


def test_health_is_green_only_if_it_is_complete_current_and_fully_read():
    assert health_brief(_CLEAN, is_outdated=False).rating is Rating.GOOD
    assert health_brief(_CLEAN, is_outdated=True).rating is Rating.UNKNOWN
    for report in (None, replace(_CLEAN, is_complete=False), replace(_CLEAN, has_open_question=True)):
        assert health_brief(report, is_outdated=False).rating is Rating.UNKNOWN


def test_answer_is_not_green_if_only_the_lab_was_fixed():
    for report in (_validation(Verdict.SUCCESS), _validation(Verdict.SUCCESS, Verdict.NOT_CHECKED)):
        brief = validation_brief(report, lacks_real_findings=True)
        assert (brief.rating, brief.outcome) == (Rating.WARNING, validation_brief(report).outcome)
        assert brief.sentence.endswith("but the real cluster has other findings")


@pytest.mark.parametrize("rating", Rating)
def test_health_claims_no_more_than_its_cards_and_its_coverage(rating):
    card = HealthCard("patch-night", "In a patch night", Rating.GOOD, "SQL01 is interrupted")
    report = replace(_CLEAN, cards=(replace(card, rating=rating),), not_checked=("backups",))
    brief = health_brief(report, is_outdated=False)
    assert (brief.rating is Rating.GOOD) is not rating.is_trouble
    assert (card.answer in brief.sentence) is rating.is_trouble
    assert brief.summary.endswith("TEST has no findings. 1 item wasn't checked.")
    assert report.rating is Rating.GOOD


def test_witness_of_a_failed_node_is_offline_as_in_storage_and_its_vote_is_explained():
    record = small_record(nodes=4)
    witness = Lun(LunId(1), "Witness", SanId(0), GIB, LunUse.WITNESS, NodeId(0))
    cluster = Cluster(replace(record, luns=(*record.luns, witness)))
    cluster.put(replace(cluster.nodes[NodeId(0)], state=NodeState.DOWN, is_unnoticed=True))
    count = count_votes(cluster, quorum_status(cluster))
    assert count.ballots[-1].text == "Witness: Offline, 1 vote after takeover"
    assert votes_brief(cluster, count).figures_text == "4 of 5 votes after takeover, 3 needed"
    cluster.put(replace(witness, owner=NodeId(1)))
    assert count_votes(cluster, quorum_status(cluster)).ballots[-1].text == "Witness: Available, 1 vote"


def test_votes_that_were_not_read_are_gray_and_marked():
    gaps = FactGaps((FactGap(Topic.VOTES, GapCause.FAILED),), is_recorded=True)
    cluster = Cluster(replace(small_record(nodes=3), gaps=gaps))
    brief = votes_brief(cluster, count_votes(cluster, quorum_status(cluster)))
    assert (brief.rating, brief.figures_text) == (Rating.UNKNOWN, "3 of 3 (assumed) votes present")


def _validation(*verdicts, code="", is_complete=True):
    findings = (ValidationFinding(Verdict.NOT_CHECKED, "", "", code=code),) if code else ()
    results = tuple(ValidationResult("test", Category.NETWORK, "", "", verdict, findings) for verdict in verdicts)
    return ValidationReport("TEST", "", (), "", 0.0, 0, results, is_complete)


@pytest.mark.parametrize("verdict", Verdict)
def test_each_result_of_a_validation_has_figures_and_only_success_is_green(verdict):
    brief = validation_brief(_validation(verdict))
    assert brief.figures and brief.outcome
    assert (brief.rating is Rating.GOOD) is (verdict is Verdict.SUCCESS)


def test_validation_counts_what_no_inventory_has_and_stays_green():
    brief = validation_brief(_validation(Verdict.SUCCESS, Verdict.NOT_CHECKED))
    assert (brief.rating, brief.figures_text) == (Rating.GOOD, "1 not checked, 1 succeeded")
    assert "Test-Cluster" in brief.outcome


def test_validation_is_gray_if_it_is_partial_in_doubt_or_outdated():
    briefs = (
        validation_brief(_validation(Verdict.SUCCESS, is_complete=False)),
        validation_brief(_validation(Verdict.SUCCESS, Verdict.NOT_CHECKED, code=NOT_READ)),
        outdated_brief(_validation(Verdict.SUCCESS)),
    )
    assert {brief.rating for brief in briefs} == {Rating.UNKNOWN}


def _failures(*causes):
    """Return a report with a failed test for each cause. A cause is a code, and the node that it's about."""
    results = []
    for code, node in causes:
        finding = ValidationFinding(Verdict.FAILED, node, "It's broken.", "Fix it.", code)
        results.append(ValidationResult("test", Category.NETWORK, "", "", Verdict.FAILED, (finding,)))
    return replace(_validation(), results=tuple(results))


def test_validation_names_the_cause_of_most_failures():
    report = _failures(*[("down", "A")] * 3, ("slow", "A"))
    brief = validation_brief(replace(report, is_complete=False))
    assert (brief.sentence, brief.rating) == ("It's broken", Rating.BAD)
    assert brief.outcome.startswith("That explains 3 of the 4 failed tests. Fix it. Only some of the tests")


@pytest.mark.parametrize(
    "causes",
    [
        [("down", "A"), ("slow", "A"), ("old", "A")],
        [("down", "A"), ("down", "B"), ("down", "C")],
        [("", "A")] * 3,
        [("down", "A"), ("slow", "A")] * 3,
    ],
)
def test_validation_names_no_cause_if_only_the_words_agree_or_none_prevails(causes):
    assert validation_brief(_failures(*causes)).sentence == "Some tests failed"
