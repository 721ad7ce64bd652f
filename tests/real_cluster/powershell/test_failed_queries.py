"""Windows' reason for a failed query is told once and recorded, and nodes are found under either form of their name."""

from contextlib import closing
from pathlib import Path

import pytest

from hvgui.exchange.inventory.collector import ReadingObstacle, obstacle_error
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.source import TroubleKind
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.connection_troubles import trouble_of
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record
from tests.harness.real_cluster.simulated_wmi import RAW

BROKEN = {"id": "HRESULT 0x80041013,GetCimInstanceCommand", "message": "Anbieterladefehler auf HV02"}


@pytest.fixture
def cluster() -> ScriptedCluster:
    return ScriptedCluster(SimulatedCluster(small_record()))


def recorded_failures(path: Path) -> list[str]:
    with closing(FollowedSession(None, path)) as session:
        session.work()
        return [event.message for event in session.opening().events if event.code == "query-failed"]


def test_failed_query_is_told_once_and_recorded(cluster: ScriptedCluster, tmp_path: Path) -> None:
    cluster.wmi.failures["HV02", "Msvm_MigrationJob"] = BROKEN
    cluster.wmi.failures["HV03", f"{RAW}Counters_RDMA"] = {"id": "HRESULT 0x80041010"}
    updates: list[Update] = []
    with closing(FollowedSession(cluster.source, tmp_path / "own.hvrec", listener=updates.append)) as session:
        for _ in range(5):
            session.work()
            cluster.read()
    (told,) = (event.message for update in updates for event in update.events if event.code == "query-failed")
    assert told.startswith("The query of Msvm_MigrationJob failed on HV02, so hvgui can't show migrations")
    assert "Anbieterladefehler auf HV02 (0x80041013). Check that the service" in told
    assert recorded_failures(tmp_path / "own.hvrec") == [told]
    anonymize_recording(tmp_path / "own.hvrec", tmp_path / "shared.hvrec")
    (shared,) = recorded_failures(tmp_path / "shared.hvrec")
    assert "Msvm_MigrationJob (0x80041013)" in shared
    assert "HV02" not in shared


def test_node_is_followed_by_its_full_name_when_the_short_one_fails(cluster: ScriptedCluster) -> None:
    cluster.wmi.resolves = lambda name: name != "HV02"
    cluster.start()
    cluster.pass_seconds(20)
    cluster.asked.clear()
    assert [node.silence for node in cluster.read().nodes] == [None] * 3
    assert {question.computer for _, question in cluster.asked} == {"practice", "HV01", "HV02.practice.example", "HV03"}


def test_name_that_has_answered_is_not_doubted_when_rpc_is_closed() -> None:
    error = obstacle_error("OFFICE", ReadingObstacle.NOT_FOUND, "Windows reported: Kein RPC.")
    sentence = trouble_of(error, TroubleKind.FULL_READING).sentence
    assert "port 135" in sentence
    assert "Kein RPC." in sentence
    assert "Check the name" not in sentence
