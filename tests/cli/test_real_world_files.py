"""The real-world kinds of files in tests/data/files are read correctly."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.cli.terminal import BAD_INPUT
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.lab.batch.measured_migrations import read_measured

TOP = Path(__file__).parents[2]
FILES = TOP / "tests" / "data" / "files"


def test_get_clusternode_gives_nodes_and_no_vms() -> None:
    record = read_inventory(FILES / "11-cluster-nodes.json").record
    assert [node.name for node in record.nodes] == ["HV01", "HV02"]
    assert record.vms == ()


def test_csv_from_european_excel_is_read() -> None:
    (run,) = read_measured(FILES / "12-excel-europe.csv")
    assert (run.link_bytes_per_second, run.write_bytes_per_second) == (117.5e6, 10.5e6)


def test_workbook_without_sheets_is_refused_as_a_workbook(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["inventory", str(FILES / "16-workbook.xlsx"), "-o", str(tmp_path / "a.hvlab")]) == BAD_INPUT
    assert "an Excel workbook without sheets" in capsys.readouterr().err
    assert not (tmp_path / "a.hvlab").exists()


@pytest.mark.slow
def test_json_is_valid_whatever_the_code_page() -> None:
    command = [sys.executable, "-m", "hvgui", "rehearse", str(FILES / "17-accent.toml"), "--json"]
    environment = {**os.environ, "PYTHONIOENCODING": "cp1252", "PYTHONUTF8": "0"}
    said = subprocess.run(command, cwd=TOP, env=environment, capture_output=True, check=False, timeout=120)
    assert json.loads(said.stdout)["scenario"] == "N\u00e4chte"


def test_decimal_number_is_accepted_as_a_role_type() -> None:
    (vm,) = read_inventory(FILES / "19-decimal-type.json").record.vms
    assert vm.highly_available
    assert vm.priority.value == 3000
