"""`Lab.incidents`, and the incidents that an imported lab and its Health take from the cluster's logs."""

import json
import pickle
from datetime import UTC, datetime
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.results.evidence_text import quiet_rating
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import first_look
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.simulation import WrongArgumentError
from tests.harness.answers.whole_logs import read_all
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.inventories.written_inventory import write_inventory
from tests.harness.real_cluster.stepped_source import SteppedSource


def test_outages_have_the_names_of_the_json_and_can_be_narrowed() -> None:
    lab = Lab.new(nodes=3, vms=9)
    name = lab.vms_on("NODE1")[0].name
    lab.crash("NODE1")
    assert (lab.incidents()[0].ended, lab.incidents()[0].vms[name].down_seconds) == (None, None)
    lab.run(minutes=10)
    lab.drain("NODE2")
    (outage,) = pickle.loads(pickle.dumps(lab.incidents()))  # noqa: S301
    assert (outage.began, outage.ended, outage.cause, outage.nodes) == (
        "00:00:00",
        "00:05:14",
        "power-loss",
        ("NODE1",),
    )
    assert outage.vms[name].down_seconds == pytest.approx(314.5, abs=0.1)
    assert [len(lab.incidents(since)) for since in (300, 320, "00:05", "2 min")] == [1, 0, 1, 0]
    assert [incident.kind for incident in lab.incidents(kind="all")] == ["outage", "drain"]
    for wrong in ("soon", float("nan"), True, datetime(2026, 1, 1, tzinfo=UTC)):
        with pytest.raises(WrongArgumentError):
            lab.incidents(wrong)


def _simulated() -> SimulatedCluster:
    return SimulatedCluster(Lab.new(nodes=3, vms=9).world.cluster.record())


def _now(simulated: SimulatedCluster) -> datetime:
    return datetime.fromtimestamp(simulated.now_ms / 1000, UTC)


@pytest.mark.slow
def test_logged_crash_is_told_by_the_lab_and_health_also_after_reopening_and_reading_again(tmp_path: Path) -> None:
    simulated = _simulated()
    cluster = simulated.world.cluster
    write_inventory(cluster.record(), tmp_path / "before.json", _now(simulated))
    assert quiet_rating(Lab.inventory(tmp_path / "before.json").what_happened()) is Rating.UNKNOWN
    simulated.advance(600)
    crashed = _now(simulated)
    for request in (CrashNode(0), PowerOnNode(0)):
        simulated.apply(request)
        simulated.advance(600)
    logs = [excerpt for node in cluster.nodes.values() for excerpt in read_all(simulated.logs, node.name)]
    errors = {"errorLogs": [{"ComputerName": "NODE2", "Events": [{"Id": 1135}]}]}
    (tmp_path / "after.json").write_text(json.dumps(inventory_of(cluster.record(), _now(simulated), logs) | errors))

    lab = Lab.inventory(tmp_path / "after.json")
    (outage,) = lab.incidents()
    assert (outage.nodes, len(outage.vms)) == (("NODE1",), 3)
    assert abs(datetime.fromisoformat(outage.began) - crashed).total_seconds() < 5
    lab.add_readings(tmp_path / "before.json")
    report = first_look(lab.world.cluster)
    finding = next(finding for finding in report.findings if finding.key == "node-removed")
    assert [subject.name for subject in finding.objects] == ["NODE1"], "not the node that logged it"
    assert finding.consequence.partition(". ")[2] == outage.summary.partition(". ")[2]
    assert "1 outage in Windows' logs" in [line.text for line in report.since.lines]

    lab.crash("NODE2")
    lab.save(tmp_path / "own.hvlab")
    logged, own = Lab.open(tmp_path / "own.hvlab").incidents()
    assert (logged.summary, own.nodes) == (outage.summary, ("NODE2",))

    simulated.advance(600)
    write_inventory(cluster.record(), tmp_path / "again.json", _now(simulated))
    again = Lab.inventory(tmp_path / "again.json").world.cluster.record()
    again = with_lab_settings(again, lab.world.cluster.record())
    assert [incident.began for incident in Lab(again).incidents()] == [outage.began]
    assert Lab(again).what_happened().blind_spots[-1].ended_ns == Lab(again).world.cluster.calendar.read_ns


@pytest.mark.slow
def test_lab_of_a_recording_has_its_outages(tmp_path: Path) -> None:
    source = SteppedSource(_simulated())
    session = FollowedSession(source, tmp_path / "night.hvrec")
    try:
        for reading in range(20):
            while session.work():
                pass
            if reading == 1:
                source.simulated.apply(CrashNode(0))
            source.read(20)
    finally:
        session.close()
    lab = Lab.load(tmp_path / "night.hvrec")
    assert [(outage.nodes, len(outage.vms)) for outage in lab.incidents(since=0)] == [(("NODE1",), 3)]


def test_imported_lab_is_only_quiet_since_its_logs_begin(tmp_path: Path) -> None:
    logs = WrittenLogs("NODE1 NODE2 NODE3", seconds=9 * 3600)
    from_seven = [replace(excerpt, from_ms=MIDNIGHT_MS + 7 * 3_600_000) for excerpt in logs.excerpts()]
    record = Lab.new(nodes=3, vms=9).world.cluster.record()
    write_inventory(record, tmp_path / "short.json", datetime(2026, 11, 2, 9, tzinfo=UTC), logs=from_seven)
    lab = Lab.inventory(tmp_path / "short.json")
    assert lab.what_happened().began_ns == 7 * 3600e9
    lab.drain("NODE1")
    assert [(spot.began_ns, spot.ended_ns) for spot in lab.what_happened().blind_spots] == [(0, 7 * 3600e9)]


def test_quiet_logs_are_not_green_beside_a_node_that_is_down(tmp_path: Path) -> None:
    lab = Lab.new(nodes=3, vms=3)
    lab.crash("NODE3")
    lab.run(minutes=10)
    logs = WrittenLogs("NODE1 NODE2 NODE3", seconds=9 * 3600).excerpts()
    write_inventory(lab.world.cluster.record(), tmp_path / "down.json", datetime(2026, 11, 2, 9, tzinfo=UTC), logs=logs)
    happened = Lab.inventory(tmp_path / "down.json").what_happened()
    assert (happened.absent_when_read, quiet_rating(happened)) == (("NODE3",), Rating.WARNING)


def test_lab_that_was_saved_without_its_history_says_nothing_of_that_time(tmp_path: Path) -> None:
    lab = Lab.new(nodes=3, vms=9)
    lab.crash("NODE1")
    lab.run(minutes=10)
    lab.save(tmp_path / "whole.hvlab")
    lab.fork(seed=2).save(tmp_path / "end.hvlab")
    assert [Lab.open(tmp_path / name).what_happened().began_ns for name in ("whole.hvlab", "end.hvlab")] == [0, 600e9]


def test_outage_that_a_lab_begins_in_is_its_own(tmp_path: Path) -> None:
    lab = Lab.new(nodes=3, vms=9)
    lab.crash("NODE1")
    lab.run(minutes=1)
    lab.save(tmp_path / "whole.hvlab")
    Lab.open(tmp_path / "whole.hvlab").save(tmp_path / "end.hvlab")
    happened = Lab.open(tmp_path / "end.hvlab").what_happened()
    (outage,) = happened.incidents
    assert (outage.is_simulated, outage.began_ns) == (True, happened.began_ns)
