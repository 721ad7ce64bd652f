"""The text and JSON output of `hvgui compare-measured`."""

import json
from pathlib import Path

import pytest

from hvgui import cli

MEASURED = Path(__file__).parents[2] / "data" / "measured_migrations.csv"
HEADS = "run_id,memory_mib,link_limit_MBps,downtime_limit_ms,working_set_mib,dirty_rate_target_MBps"


def first_rows(folder: Path) -> Path:
    """The file's first rows, one of them limited by its link."""
    lines = MEASURED.read_text().splitlines()
    chosen = [lines[0], *lines[1:4], *(line for line in lines if line.startswith("B1-link-m256"))]
    path = folder / "few.csv"
    path.write_text("\n".join(chosen))
    return path


def test_json_has_the_keys_that_programs_rely_on(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["compare-measured", str(first_rows(tmp_path)), "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    assert [row["run_id"][:2] for row in output["rows"]] == ["A1", "A1", "A1", "B1"]
    quantities = ("total_seconds", "sent_bytes", "blackout_seconds", "passes", "converged")
    for row in output["rows"]:
        assert {f"{name}_{of}" for name in quantities for of in ("measured", "model")} <= row.keys()
        assert row["lottery"] is False
        low, high = row["total_seconds_range"]
        assert low <= row["total_seconds_model"] <= high
    assert output["summary"]["holds"] is True
    assert output["summary"]["total_seconds"]["within"] == 4


def test_text_output_has_a_line_per_run_and_the_distribution(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["compare-measured", str(first_rows(tmp_path))]) == 0
    printed = capsys.readouterr().out
    assert "The model predicted convergence correctly in 4 of 4 runs. 4 runs were completed." in printed
    assert "Total time: 4 of 4 runs within 5%; error " in printed
    assert "The results are within the tolerances." in printed


def test_outlier_is_marked_and_fails_in_strict_mode(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "odd.csv"
    path.write_text(f"{HEADS},status,total_time_ms\nodd,256,125,300,0,0,completed,9000\n")
    assert cli.main(["compare-measured", str(path)]) == 0
    assert "OFF" in capsys.readouterr().out
    assert cli.main(["compare-measured", str(path), "--strict"]) == 1


@pytest.mark.slow
def test_runs_without_any_measurement_are_forecast(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "plain.csv"
    path.write_text(f"{HEADS}\nplain,256,125,300,64,10\n")
    assert cli.main(["compare-measured", str(path), "--strict"]) == 0
    printed = capsys.readouterr().out
    assert "?/yes" in printed
    assert "Total time: no data to compare." in printed


@pytest.mark.parametrize(
    ("heads", "row", "key", "value"),
    [
        ("Assigned (MB);Demand (MB);Status", "2400,5;2000;OK", "assigned_mb", 2400.5),
        ("id;job;quantity;measured", "X1;backup;duration;7,5", "measured", 7.5),
        (HEADS.replace(",", ";"), "plain;256;125,5;300;0;0", "run_id", "plain"),
    ],
)
def test_every_kind_is_read_as_a_spreadsheet_saves_it(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], heads: str, row: str, key: str, value: object
) -> None:
    path = tmp_path / "ours.csv"
    path.write_text(f"Our readings\nJob;Monday\n\n{heads}\n{row};;\n", encoding="utf-16")
    assert cli.main(["compare-measured", str(path), "--json"]) == 0
    assert [compared[key] for compared in json.loads(capsys.readouterr().out)["rows"]] == [value]


@pytest.mark.parametrize(
    ("heads", "words"),
    [
        ("Id,MemoryAssigned,MemoryDemand", ("assigned_mb and demand_mb for", "id, job, quantity and", "run_id, mem")),
        ("Id,assigned_mb,MemoryDemand", ("line 2: the column 'demand_mb' is missing.",)),
        ("assigned_mb,demand_mb,Demand MB", ("line 2: the column 'demand_mb' occurs twice.",)),
    ],
)
def test_error_names_the_columns_that_a_file_lacks(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], heads: str, words: tuple[str, ...]
) -> None:
    path = tmp_path / "ours.csv"
    path.write_text(f"Our readings\n{heads}\n1,2400,2000\n")
    assert cli.main(["compare-measured", str(path)]) == 2
    (message,) = capsys.readouterr().err.splitlines()
    assert [part for part in words if part not in message] == []
