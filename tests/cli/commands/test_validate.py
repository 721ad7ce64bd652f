"""`hvgui validate`: verdicts, files and exit codes."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import cli
from hvgui.cli.terminal import BAD_INPUT
from hvgui.exchange.building.samples import sample
from hvgui.lab.running.session import Session
from tests.harness.clusters.first_lab import first_lab
from tests.harness.inventories.written_inventory import write_inventory

pytestmark = pytest.mark.usefixtures("first_sample")


def _broken_lab(folder: Path) -> Path:
    record = first_lab()
    first, second = record.nodes
    path = folder / "broken.hvlab"
    Session.new(replace(record, nodes=(first, replace(second, system_drive="D:"))), path=path).close()
    return path


def test_sample_is_validated_with_text_output(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["validate", "small-business", "--strict"]) == 0
    said = capsys.readouterr().out
    assert "Validate Quorum Configuration" in said
    assert "Not applicable" in said
    assert "as a cluster" in said or "suitable for a cluster" in said


def test_failed_test_sets_the_exit_code(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab = _broken_lab(tmp_path)
    before = lab.read_bytes()
    assert cli.main(["validate", str(lab)]) == 1
    assert "Failed: Validate System Drive Variable: " in capsys.readouterr().out
    assert lab.read_bytes() == before
    assert [one.name for one in tmp_path.iterdir()] == ["broken.hvlab"]


def test_chosen_tests_as_json(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert (
        cli.main(["validate", str(_broken_lab(tmp_path)), "--json", "--tests", "system.system-drive", "network"]) == 1
    )
    output = json.loads(capsys.readouterr().out)
    assert output["verdict"] == "Failed"
    assert not output["is_complete"]
    assert {result["category"] for result in output["results"]} == {"Network", "System Configuration"}
    drive = next(result for result in output["results"] if result["id"] == "system.system-drive")
    assert drive["findings"][0]["remedy"] == "Use the same system drive letter on all nodes."


def test_report_is_written_atomically_and_overwrites_nothing_without_asking(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    out = tmp_path / "report.html"
    assert cli.main(["validate", "article-lab", "--html", str(out), "--offline", "*"]) == 0
    text = out.read_text(encoding="utf-8")
    assert text.endswith("</html>\n")
    assert "Validate Simultaneous Failover" in text
    assert cli.main(["validate", "article-lab", "--html", str(out)]) == BAD_INPUT
    assert "Use --force to replace it" in capsys.readouterr().err
    assert cli.main(["validate", "article-lab", "--html", str(out), "--force"]) == 0
    assert [one.name for one in tmp_path.iterdir()] == ["report.html"]


@pytest.mark.slow
def test_an_inventory_is_validated_too(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    write_inventory(sample("small-business"), tmp_path / "ours.json")
    assert cli.main(["validate", str(tmp_path / "ours.json")]) == 0
    assert "List Cluster Resources" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["nowhere"], "no file or sample named 'nowhere'"),
        (["nowhere.hvlab"], "nowhere.hvlab"),
        (["article-lab", "--tests", "netwrk"], "did you mean 'network'"),
        (["article-lab", "--offline", "LUN9"], "the disk 'LUN9' to take offline wasn't found"),
        (["article-lab", "--html", "no/such/folder/report.html"], "doesn't exist"),
    ],
)
def test_bad_input_gives_a_clear_error(arguments: list[str], says: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["validate", *arguments]) == BAD_INPUT
    output = capsys.readouterr()
    assert says in output.err
    assert (output.out, output.err.count("\n")) == ("", 1)
