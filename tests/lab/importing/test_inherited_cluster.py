"""The sample that isn't perfect: its files, what their import finds, and the places that take its name."""

from pathlib import Path

import pytest
import write_inherited_cluster

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.exchange.building.sample_catalog import (
    BAD_NIGHT_FILE,
    INHERITED_FILES,
    ONE_HOST_FILE,
    inherited_inventories,
    save_inherited_inventories,
)
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.health.check import first_look
from hvgui.lab.importing.samples import load_sample
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.shipped import shipped_file


@pytest.mark.slow
def test_shipped_files_are_those_of_the_script_and_small() -> None:
    shipped = {path.name: path.read_text(encoding="utf-8") for path in inherited_inventories()}
    written = write_inherited_cluster.files()
    assert [name for name in shipped if shipped[name] != written[name]] == []
    assert sum(map(len, shipped.values())) < 1_000_000
    for name in (BAD_NIGHT_FILE, ONE_HOST_FILE):
        assert shipped_file(f"samples/{name}").read_text(encoding="utf-8") == written[name]


@pytest.mark.slow
def test_sample_is_the_newer_reading_with_the_older_one_calibrated_and_with_findings() -> None:
    loaded = load_sample("Inherited cluster")
    record = loaded.record
    assert (len(record.nodes), len(record.vms)) == (4, 62)
    assert [reading.name for reading in record.readings.by_date] == ["2026-09-22 10:20", "2026-10-20 10:35"]
    assert record.readings.own == record.readings.by_date[1]
    free = list(record.readings.series("Volume.Size.Available", "Files").values())
    assert len(free) > 365
    assert free[-1] < free[0] / 5
    assert len(record.past_migrations.migrations) == 194
    assert [night.name for night in record.readings.nights] == ["10 September", "15 October"]
    assert record.past_migrations.within_share < 0.25
    assert any("Predictive Failure" in finding.sentence for finding in loaded.findings)


@pytest.mark.slow
def test_its_problems_are_found() -> None:
    said = " ".join(finding.title for finding in first_look(Cluster(load_sample("inherited-cluster").record)).findings)
    problems = ("Files is", "checkpoint", "ERP-DB", "Predictive", "ISO", "no witness", "lacks the update")
    assert [name for name in problems if name not in said] == []


def test_its_name_works_in_programs_commands_and_scenarios(tmp_path: Path) -> None:
    scenario = tmp_path / "drain.toml"
    scenario.write_text(
        'sample = "inherited-cluster"\n[[request]]\ndo = "drain-node"\nnode = "LARK-HV1"\n', encoding="utf-8"
    )
    clusters = (Lab.sample("inherited-cluster").world.cluster, load_cluster("inherited-cluster").cluster)
    assert {cluster.name for cluster in (*clusters, read_scenario(scenario).record)} == {"LARK-CL1"}
    with pytest.raises(ValueError, match="Did you mean 'inherited-cluster'"):
        Lab.sample("inherited")


def test_saving_the_files_replaces_no_other_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    older, newer = (tmp_path / name for name in INHERITED_FILES)
    newer.write_text("mine", encoding="utf-8")
    assert main(["collect", "--examples", str(tmp_path)]) == 2
    assert "already exists" in capsys.readouterr().err
    assert (older.exists(), newer.read_text(encoding="utf-8")) == (False, "mine")
    assert main(["collect", "--examples", str(tmp_path), "--force"]) == 0
    assert save_inherited_inventories(tmp_path) == (
        older,
        newer,
        tmp_path / BAD_NIGHT_FILE,
        tmp_path / ONE_HOST_FILE,
    ), "the same files may be saved again"
    assert main(["collect", "--examples", str(tmp_path / "missing")]) == 2
    assert main(["collect", "OFFICE", "--examples", str(tmp_path)]) == 2
