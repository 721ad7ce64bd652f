"""After access was denied, nothing signs in again until the user asks, because that could lock the account."""

from collections import Counter

import pytest

from hvgui.exchange.inventory.collector import ReadingObstacle, obstacle_error
from hvgui.exchange.recording.live_readings import NoAnswerCause
from hvgui.exchange.recording.source import AccessRefusal
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record
from tests.harness.real_cluster.simulated_wmi import DENIED

RECORD = small_record()
NODES = [node.name for node in RECORD.nodes]
REFUSALS = {
    "access denied": {"id": "HRESULT 0x80070005,GetCimInstanceCommand", "message": "Zugriff verweigert"},
    "wrong password": {"id": "HRESULT 0x8007052e,GetCimInstanceCommand", "message": "Falsches Kennwort"},
    "no right in WMI": DENIED,
}
HOURS_MS = 5 * 3_600_000


@pytest.fixture
def cluster() -> ScriptedCluster:
    cluster = ScriptedCluster(SimulatedCluster(RECORD))
    cluster.start()
    cluster.pass_seconds(10)
    return cluster


def refusals(cluster: ScriptedCluster) -> list[str]:
    return [message.sentence for message in cluster.messages if isinstance(message, AccessRefusal)]


def let_hours_pass(cluster: ScriptedCluster) -> None:
    """With all that makes the source begin anew: this computer sleeps, and PowerShell ends."""
    cluster.pass_seconds(70)
    cluster.jump_clock(HOURS_MS)
    cluster.pass_seconds(5)
    cluster.output(1)
    cluster.pass_seconds(10)


@pytest.mark.parametrize("refusal", REFUSALS)
def test_cluster_that_refuses_is_left_alone_until_the_user_asks(cluster: ScriptedCluster, refusal: str) -> None:
    cluster.wmi.failures = {(node, ""): REFUSALS[refusal] for node in NODES}
    cluster.asked.clear()
    cluster.collected.clear()
    let_hours_pass(cluster)
    tries = Counter((question.computer, question.part) for _, question in cluster.asked)
    assert set(tries.values()) == {1}
    assert cluster.collected == []
    assert not any("keeps trying" in trouble.sentence for trouble in cluster.troubles)
    assert all(word in refusals(cluster)[-1] for word in (*NODES, "hvgui runs as", "runas /netonly", "until you ask"))

    cluster.wmi.failures = {}
    cluster.source.try_again()
    cluster.pass_seconds(10)
    reading = cluster.read()
    assert reading.cluster_answers
    assert [node.silence for node in reading.nodes] == [None] * 3
    assert refusals(cluster)[-1] == ""


@pytest.mark.slow
def test_node_that_refuses_is_asked_nothing_while_the_others_are_followed(cluster: ScriptedCluster) -> None:
    cluster.wmi.failures = {("HV03", ""): REFUSALS["access denied"]}
    cluster.pass_seconds(6)
    cluster.asked.clear()
    cluster.collected.clear()
    let_hours_pass(cluster)
    reading = cluster.read()
    assert "HV03" not in {question.computer for _, question in cluster.asked}
    assert [node.silence for node in reading.nodes] == [None, None, NoAnswerCause.DENIED]
    assert reading.unanswered == ()
    assert len(refusals(cluster)) == 1
    assert cluster.collected == [], "The collector would sign in there too."

    cluster.source.read_fully(is_urgent=True)
    cluster.pass_seconds(1)
    assert len(cluster.collected) == 1, "The user has asked for the step that waits for it."


@pytest.mark.slow
def test_collector_that_was_refused_is_not_run_again(cluster: ScriptedCluster, monkeypatch) -> None:
    runs = []

    def refuse(*arguments: object) -> bytes:
        runs.append(arguments)
        raise obstacle_error("practice", ReadingObstacle.DENIED)

    monkeypatch.setattr(cluster, "collect", refuse)
    cluster.source.read_fully()
    let_hours_pass(cluster)
    assert (len(runs), len(refusals(cluster))) == (1, 1)
    cluster.source.try_again()
    cluster.pass_seconds(1)
    assert len(runs) == 2
