"""`hvgui collect` with a mock for PowerShell, and `hvgui inventory` on its output."""

import json
import sys
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cli.terminal import BAD_INPUT
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="the mock is a script of a Unix shell")


@pytest.fixture
def office(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working folder, and a PowerShell mock that returns the small business cluster."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "cluster.json").write_text(json.dumps(inventory_of(sample("small-business"))), encoding="utf-8")
    mock_program = tmp_path / "bin" / "powershell"
    copied = f'cp "{tmp_path}/bin/cluster.json" "$2"; echo "$*" > "{tmp_path}/arguments"'
    mock_program.write_text(f'#!/bin/sh\nwhile [ "$1" != -OutFile ]; do shift; done\n{copied}\n', encoding="utf-8")
    mock_program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:/usr/bin:/bin")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_inventory_of_a_cluster_is_saved(office: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["collect", "OFFICE", "-o", "our.json"]) == 0
    assert "The inventory was saved as our.json." in capsys.readouterr().out
    assert len(read_inventory(office / "our.json").record.vms) == 25
    assert cli.main(["collect", "OFFICE", "-o", "our.json"]) == BAD_INPUT
    assert "Use --force to replace it" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("options", "passed"),
    [
        ([], ""),
        (["--sample", "15min"], " -SampleSeconds 900"),
        (["--sample", "0", "--no-history"], " -SampleSeconds 0 -WithoutHistory"),
    ],
)
def test_what_to_measure_is_passed_to_the_collector(office: Path, options: list[str], passed: str) -> None:
    assert cli.main(["collect", "OFFICE", *options]) == 0
    assert (office / "arguments").read_text(encoding="utf-8").endswith(f" -Force{passed}\n")


@pytest.mark.slow
def test_anonymized_output_has_its_key_file_next_to_it(office: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["collect", "OFFICE", "-o", "shared.json", "--anonymize"]) == 0
    assert "shared.key.json. Don't share this file." in capsys.readouterr().out
    key = json.loads((office / "shared.key.json").read_text(encoding="utf-8"))["originals"]
    first = sample("small-business").vms[0]
    assert key["vm001"] == first.name
    text = (office / "shared.json").read_text(encoding="utf-8")
    assert first.name not in text
    assert first.guid not in text
    # The same file later, with the same key: the same names.
    assert cli.main(["collect", "--file", "bin/cluster.json", "--anonymize", "-o", "shared.json", "--force"]) == 0
    assert (office / "shared.json").read_text(encoding="utf-8") == text


@pytest.mark.slow
def test_newer_inventory_reports_changes_since_a_lab(office: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["inventory", "bin/cluster.json", "-o", "old.hvlab"]) == 0
    newer: Any = json.loads((office / "bin" / "cluster.json").read_text(encoding="utf-8"))
    gone = newer["vms"].pop()["Name"]
    newer["groups"].pop()
    newer["resources"].pop()
    (office / "newer.json").write_text(json.dumps(newer), encoding="utf-8")
    capsys.readouterr()
    assert cli.main(["inventory", "newer.json", "-o", "new.hvlab", "--since", "old.hvlab"]) == 0
    assert f"Since old.hvlab: 1 change.\n  VM {gone} was removed.\n" in capsys.readouterr().out


@pytest.mark.usefixtures("office")
@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        ([], "enter the name of the cluster, or use --file with an inventory."),
        (["--file", "bin/cluster.json"], "use --file together with --anonymize."),
        (["OFFICE", "--sample", "2h"], "--sample 2h is too long"),
        (["OFFICE", "--sample", "soon"], "--sample: 'soon'"),
        (["--file", "bin/cluster.json", "--anonymize", "--sample", "0"], "Don't use them with --file."),
        (["a;b", "-o", "x.json"], "a;b' isn't a valid cluster name."),
    ],
)
def test_bad_input_gives_a_clear_error(arguments: list[str], sentence: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["collect", *arguments]) == BAD_INPUT
    output = capsys.readouterr().err
    assert sentence in output
    assert output.count("\n") == 1
