"""The assessment, What if and the report count the drives and nodes of Storage Spaces Direct, and agree."""

import json
from html import escape
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfKind
from hvgui.exchange.reports.what_if_report import what_if_html
from hvgui.lab.forecasts.experiments.comparisons import compared_releases
from tests.harness.engine.pool_labs import pool_record

TWO_WAY, THREE_WAY = Resiliency.TWO_WAY, Resiliency.THREE_WAY


def _record(nodes: int, resiliency: Resiliency | None = None, *, witness: bool = True, vms: int = 4) -> ClusterRecord:
    record = pool_record(nodes, resiliency, vms)
    return record if witness else replace(record, quorum=QuorumSettings(QuorumModel.NODE_MAJORITY))


def _statement(lab: Lab, aspect: Aspect) -> Statement:
    (found,) = lab.assess().about(aspect)
    return found


def _repairing(resiliency: Resiliency) -> Lab:
    """Four nodes that are rebuilding drive 3 of NODE1."""
    lab = Lab(_record(4, resiliency))
    lab.fail_drive("NODE1", 3)
    lab.replace_drive("NODE1", 3)
    lab.run(seconds=1)
    assert lab.pool.is_repairing
    return lab


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "resiliency", "witness", "survives", "title"),
    [
        (2, TWO_WAY, False, 0, "Losing a node takes volumes offline"),
        (2, TWO_WAY, True, 1, "Volumes can lose a node or a drive"),
        (2, Resiliency.NESTED_MIRROR, True, 1, "Volumes can lose a node and a drive"),
        (3, THREE_WAY, True, 1, "Volumes can lose a node and a drive"),
        (4, TWO_WAY, True, 1, "Volumes can lose a node or a drive"),
        (4, THREE_WAY, False, 1, "Volumes can lose a node and a drive"),
        (4, THREE_WAY, True, 2, "Volumes can lose two nodes"),
    ],
)
def test_assessment_and_what_if_agree_on_what_a_pool_survives(
    nodes: int, resiliency: Resiliency, witness: bool, survives: int, title: str
) -> None:
    lab = Lab(_record(nodes, resiliency, witness=witness))
    report = lab.what_if(2, crashes_only=True)
    assert (report.survives, _statement(lab, Aspect.POOL_FAILURES).title) == (survives, title)
    assert lab.assess().n_minus_1 == ("yes" if survives else "no")
    both = [one.is_survived for one in report.outcomes if one.case.kind is WhatIfKind.NODE_AND_DRIVE]
    assert both == [title.endswith(("and a drive", "two nodes"))] * nodes


@pytest.mark.parametrize("vms", [0, 4])
def test_no_n_minus_1_capacity_while_a_two_way_mirror_is_repaired(vms: int) -> None:
    lab = Lab(_record(4, TWO_WAY, vms=vms))
    lab.fail_drive("NODE1", 3)
    assert "if NODE2 fails, Volume1 and Volume2 go offline" in _statement(lab, Aspect.N_MINUS_1).sentence
    assert _statement(lab, Aspect.POOL_FAILURES).sentence == "Volume1 and Volume2 go offline if drive 1 of NODE2 fails."
    report = lab.what_if(crashes_only=True)
    assert [one.is_survived for one in report.outcomes] == [True, False, False, False] * 2
    lost = report.outcomes[1]
    assert len(lost.stays_down) == vms, "also those that run on other nodes"
    assert all(fate.why.endswith(" is offline.") for fate in lost.stays_down)
    assert "failure of drive 1 of NODE2, which leaves 2 volumes" in report.conclusion
    assert report.tone == "bad"
    assert "Volume1 and Volume2 go offline." in "".join(what_if_html(report, lab.world.cluster))


@pytest.mark.slow
def test_repair_counts_until_it_has_finished() -> None:
    lab = _repairing(THREE_WAY)
    health = _statement(lab, Aspect.POOL_HEALTH)
    assert (health.title, health.rating) == ("2 volumes are being repaired", Rating.WARNING)
    assert "takes an estimated" in health.sentence
    assert _statement(lab, Aspect.POOL_FAILURES).title == "Volumes can lose a node or a drive"
    assert "NODE1, NODE2, NODE3 and NODE4 can't be drained." in " ".join(lab.what_if().warnings)
    lab.run_until_idle()
    assert lab.assess().rating is Rating.GOOD
    assert _statement(lab, Aspect.POOL_FAILURES).title == "Volumes can lose two nodes"


@pytest.mark.slow
def test_node_fails_together_with_the_worst_case_drive() -> None:
    report = _repairing(THREE_WAY).what_if(2, crashes_only=True)
    both = [(one.case.drive, one.is_survived) for one in report.outcomes if one.case.kind is WhatIfKind.NODE_AND_DRIVE]
    assert both == [((1, 1), True), ((2, 1), False), ((1, 1), False), ((1, 1), False)]


@pytest.mark.slow
def test_estimated_repair_time_is_close_to_the_simulated_one() -> None:
    lab = Lab(_record(4))
    drive = next(one for one in lab.what_if(crashes_only=True).outcomes if one.case.kind is WhatIfKind.DRIVE)
    lab.fail_drive("NODE1", 1)
    lab.run_until_idle()
    assert drive.repair_seconds is not None
    assert drive.repair_seconds - 900 == pytest.approx(lab.now_seconds - 900, rel=0.05)


def test_pool_without_reserve_has_no_room_for_a_repair() -> None:
    lab = Lab(_record(4))
    assert (lab.assess().about(Aspect.POOL_RESERVE), lab.pool.has_room_for_repair) == ((), True)
    found = lab.pool.capacity
    size = (found.free_bytes + found.reserve_bytes) // 3 - 2**30
    assert "too little reserve" in lab.forecast("create-volume", name="Big", size=size).consequences.warning
    lab.create_volume("Big", size)
    assert (_statement(lab, Aspect.POOL_RESERVE).rating, lab.pool.has_room_for_repair) == (Rating.WARNING, False)
    report = lab.what_if(crashes_only=True)
    assert "The pool has no room to rebuild the drive" in report.conclusion
    assert any("no room to rebuild a drive" in warning for warning in report.warnings)
    lab.fail_drive("NODE2", 1)
    assert _statement(lab, Aspect.POOL_RESERVE).rating is Rating.BAD


@pytest.mark.slow
@pytest.mark.parametrize(("resiliency", "survives"), [(Resiliency.FOUR_COPIES, True), (TWO_WAY, False)])
def test_rack_counts_with_its_drives(resiliency: Resiliency, survives: bool) -> None:
    record = _record(4, resiliency)
    lab = Lab(replace(record, nodes=tuple(replace(one, site="", rack=f"R{one.id // 2}") for one in record.nodes)))
    racks = [one for one in lab.what_if(crashes_only=True).outcomes if one.case.kind is WhatIfKind.RACK]
    assert [one.is_survived for one in racks] == [survives] * 2
    assert ["go offline" in one.sentence for one in lab.assess().about(Aspect.SITES)] == [True] * (not survives)


def test_offline_volumes_have_one_statement_with_the_reason() -> None:
    lab = Lab(_record(3))
    lab.crash("NODE1")
    lab.run(minutes=10)
    assert "Volume1 and Volume2 will be offline" in lab.forecast("crash-node", node="NODE2").consequences.warning
    lab.crash("NODE2")
    lab.run(minutes=1)
    assert _statement(lab, Aspect.POOL_HEALTH).sentence == (
        "Volume1 and Volume2 are offline because the pool has lost quorum, with 6 of 18 drives left."
    )
    assert lab.assess().about(Aspect.STORAGE, Aspect.POOL_FAILURES) == ()
    assert lab.assess().n_minus_1 != "yes"
    assert "can sustain" not in lab.what_if(crashes_only=True).conclusion


def test_volume_counts_as_offline_even_if_a_joining_node_brings_it_back() -> None:
    lab = Lab(_record(3))
    lab.crash("NODE1")
    lab.run(minutes=10)
    lab.power_on("NODE1")
    lab.run(seconds=170)
    report = lab.what_if(crashes_only=True)
    assert [len(one.offline_volumes) for one in report.outcomes if one.case.kind is WhatIfKind.CRASH] == [2, 2]
    assert (report.survives, lab.assess().n_minus_1) == (0, "no")


@pytest.mark.slow
def test_report_shows_the_pool() -> None:
    lab = _repairing(THREE_WAY)
    lab.create_volume("R&D", "10 GB", "two-way mirror")
    html = lab.health().report()
    cells = ("Volume1", "Three-way mirror", "Being repaired", *["Stays online"] * 2, *["Can go offline"] * 2)
    assert "".join(f"<td>{cell}</td>" for cell in cells) in html
    assert f"<td>{escape('R&D')}</td><td>Two-way mirror</td>" in html
    assert "<td>NODE1</td><td>6 × 3.49 TB SSD</td>" in html
    assert "<h2>Storage Spaces Direct" not in Lab.new(vms=1).health().report()


@pytest.mark.slow
def test_json_names_the_drive_and_the_volumes(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "two.hvlab"
    _repairing(TWO_WAY).save(path)
    assert cli.main(["whatif", str(path), "--json", "--crashes-only", "--workers", "0", "--strict"]) == 1
    last = json.loads(capsys.readouterr().out)["outcomes"][-1]
    assert (last["kind"], last["drive"]) == ("drive fails", {"node": "NODE4", "number": 1})
    assert last["offline_volumes"] == ["Volume1", "Volume2"]


def test_pool_is_only_compared_on_releases_that_have_it() -> None:
    assert [one.name for one in compared_releases(_record(2))] == ["2016", "2019", "2022", "2025"]


def test_python_api_names_drives_and_volume_health() -> None:
    lab = Lab.new(nodes=3, vms=2, storage="direct")
    lab.fail_drive(lab.nodes["NODE2"], 4)
    (drive,) = lab.drives.where(lambda one: one.state == "failed")
    assert (drive.node.name, drive.number, drive) == ("NODE2", 4, lab.drives["node2 drive 4"])
    assert (lab.volumes[0].health, lab.volumes[0].resiliency) == ("degraded", THREE_WAY)
    assert "Pool of 18 drives in 3 nodes" in repr(lab.pool)
    lab.restore_drive("NODE2", 4)
    lab.run_until_idle()
    assert ({one.health for one in lab.volumes}, lab.pool.repair.total_bytes) == ({"healthy"}, 0)
    san = Lab.new()
    assert (repr(san.pool), len(san.drives), san.volumes[0].health) == ("(no pool)", 0, None)
