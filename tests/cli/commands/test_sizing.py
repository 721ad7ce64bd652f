"""`hvgui inventory` for tables: the plan as text and as JSON, and invalid input."""

import json
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.cli.files import record_of
from hvgui.cli.terminal import BAD_INPUT
from tests.harness.files.rvtools_export import rvtools_sheets
from tests.harness.files.workbook_writing import write_workbook


@pytest.fixture(scope="module")
def export(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_workbook(tmp_path_factory.mktemp("export") / "rvtools.xlsx", rvtools_sheets(40, 34))


def test_output_names_vms_that_do_not_fit(export: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    out = tmp_path / "plan.hvlab"
    command = ["inventory", str(export), "-o", str(out), "--nodes", "2", "--memory", "176GB", "--cluster", "cluster1"]
    assert cli.main(command) == 0
    said = capsys.readouterr().out
    assert "CLUSTER1 (2022): 2 nodes, 36 VMs" in said
    assert "N-1 capacity: no." in said
    assert "  NODE1: vm000" in said
    assert cli.main([*command, "--force", "--memory", "1TB", "--growth", "10", "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    assert (output["vms"], output["plan"]["fits"], output["plan"]["survives_one"], output["plan"]["losses"]) == (
        36,
        True,
        True,
        [],
    )
    assert len(record_of(out).vms) == 36


@pytest.mark.slow
def test_pool_is_planned_on_the_fewest_nodes(export: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    out = tmp_path / "plan.hvlab"
    command = ["inventory", str(export), "-o", str(out), "--storage", "direct", "--memory", "1TB", "--force"]
    assert cli.main([*command, "--drives", "4", "--drive-size", "7.68TB", "--resiliency", "dual-parity"]) == 0
    said = capsys.readouterr().out
    assert "Storage Spaces Direct: 16 drives sold as 7.68 TB have " in said
    assert "are the fewest with N-1 capacity and a pool that holds the disks." in said
    assert {one.resiliency.value for one in record_of(out).pool.volumes} == {"dual parity"}
    assert cli.main([*command, "--resiliency", "nested two-way mirror", "--no-reserve", "--json"]) == 0
    pool = json.loads(capsys.readouterr().out)["plan"]["pool"]
    assert (pool["drives"], pool["reserve_bytes"], pool["usable_bytes"]) == (12, 0, 11_404_800_000_000)


@pytest.mark.slow(but=["more5-has 1 to 64 nodes, not 99"])
@pytest.mark.parametrize(
    ("more", "words"),
    [
        (["--resiliency", "raid 5"], "--resiliency: 'raid 5' isn't valid. Use one of: two-way mirror, "),
        (["--cluster", "TEST"], "The cluster 'TEST' wasn't found in rvtools.xlsx. Available: Cluster1, Cluster2."),
        (["--nodes", "many"], "--nodes: 'many' isn't a whole number."),
        (["--memory", "much"], "'much' isn't a size"),
        (["--column", "memory"], "Use memory='RAM GB'"),
        (["--nodes", "99"], "has 1 to 64 nodes, not 99"),
    ],
)
def test_invalid_options_are_reported(
    export: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str], more: list[str], words: str
) -> None:
    assert cli.main(["inventory", str(export), "-o", str(tmp_path / "plan.hvlab"), *more]) == BAD_INPUT
    assert words in capsys.readouterr().err
    assert not (tmp_path / "plan.hvlab").exists()


def test_unknown_headings_are_chosen_by_option(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    table, out = tmp_path / "a.csv", tmp_path / "plan.hvlab"
    table.write_text("Maschine;Kerne\nA;2\nB;3\n")
    assert cli.main(["inventory", str(table), "-o", str(out)]) == BAD_INPUT
    assert "--column name=HEADING; the headings are: Maschine, Kerne." in capsys.readouterr().err
    assert cli.main(["inventory", str(table), "-o", str(out), "--column", "name=Maschine", "processors=Kerne"]) == 0
    assert [(vm.name, vm.vcpus) for vm in record_of(out).vms] == [("A", 2), ("B", 3)]


@pytest.mark.slow(but=["First,Second-more1-unknown"])
@pytest.mark.parametrize(
    ("headings", "more", "answer"),
    [
        ("C: (GB),D: (GB)", [], "no"),
        ("First,Second", [], "unknown"),
        ("First,Second", ["--column", "disk=First", "disk=second"], "no"),
        ("First,Second", ["--column", "disk=First", "--column", "disk=Second"], "no"),
        ("C: (GB),D: (GB)", ["--column", "disk=C: (GB)", "disk=D: (GB)"], "no"),
        ("Disk (GB),Data (GB)", [], "unknown"),
        ("Disk (GB),Data (GB)", ["--answer", "Data (GB)=unused"], "yes"),
        ("Disk (GB),Data (GB)", ["--answer", "Data (GB)=disk"], "no"),
    ],
)
def test_storage_is_only_enough_if_all_disks_were_read(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], headings: str, more: list[str], answer: str
) -> None:
    (tmp_path / "a.csv").write_text(f"Name,CPU,Memory (GB),{headings}\nA,2,4,600,700\n")
    command = ["inventory", str(tmp_path / "a.csv"), "-o", str(tmp_path / "plan.hvlab"), "--storage", "1TB", "--json"]
    assert cli.main([*command, *more]) == 0
    output = json.loads(capsys.readouterr().out)
    assert output["plan"]["enough_storage"] == answer
    assert (output["assessment"]["rating"] == "good") is (answer == "yes")


@pytest.mark.slow
def test_omissions_and_assumptions_are_reported_also_by_what_if(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    table, out = tmp_path / "a.csv", tmp_path / "plan.hvlab"
    table.write_text("Name,State,Dynamic Memory,Startup RAM,Disk GB\nRDS,Running,Yes,4 GB,80\nOLD,Off,No,4 GB,80\n")
    assert cli.main(["inventory", str(table), "-o", str(out)]) == 0
    said = capsys.readouterr().out
    assert "VMs that are off aren't counted: OLD." in said
    assert "used space isn't specified were assumed to be half full" in said
    assert "A SAN with 2 GB/s was assumed" in said
    assert cli.main(["whatif", str(out), "--crashes-only", "--workers", "1"]) == 0
    said = capsys.readouterr().out
    assert "can sustain the failure of a node: the imported table doesn't specify the memory of RDS." in said
    assert "disks are half full if the imported table doesn't specify their used space" in said
    assert "the storage is as large as the disks need" in said
