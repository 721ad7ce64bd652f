"""`hvgui compare-measured` with readings of Dynamic Memory, and the counts that the guide gives."""

import json
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.shipped import shipped_file

HEADS = "series,second,phase,assigned_mb,demand_mb,maximum_mb"


def compare(tmp_path: Path, *lines: str) -> int:
    path = tmp_path / "readings.csv"
    path.write_text("\n".join(lines), encoding="utf-8")
    return cli.main(["compare-measured", str(path), "--json", "--strict"])


def test_shipped_readings_give_the_figures_of_the_guide_and_the_readme(capsys) -> None:
    assert cli.main(["compare-measured", "published_memory.csv", "--json", "--strict"]) == 0
    output = json.loads(capsys.readouterr().out)
    assert all(row["source"] for row in output["rows"])
    assert cli.main(["compare-measured", "published_memory.csv"]) == 0
    text = capsys.readouterr().out
    guide = shipped_file("guide/7-about-hvgui/3-figures.md").read_text(encoding="utf-8")
    assert len(output["summary"]["phases"]) == 2
    for count in output["summary"]["phases"]:
        assert f"| {count['phase'].capitalize()} | {count['within']} of {count['compared']} |" in guide
        assert f"{count['within']} of {count['compared']}" in text
    errors = (row["model_mb"] / row["assigned_mb"] - 1 for row in output["rows"] if row["model_mb"])
    readme = (Path(__file__).parents[3] / "README.md").read_text(encoding="utf-8")
    assert f"one value is {100 * max(errors, key=abs):.0f} % too high" in readme


def test_series_is_simulated_in_order_of_time_whatever_was_read(tmp_path: Path, capsys) -> None:
    series = ("a,400,steady,1,1000,", "a,0,steady,1,5000,", "a,10,after a fall,1,1000,", "a,200,after a fall,1,1000,")
    assert compare(tmp_path, HEADS, *series, ",,after a fall,6000,1000,", ",,,1,5000,2048") == 1
    rows = json.loads(capsys.readouterr().out)["rows"]
    assert [row["model_mb"] for row in rows] == [6000, 6000, 6000, 1200, None, 2048]


@pytest.mark.parametrize("row", ["", "a,,steady,9,9,", ",,,0,9,", ",,,9,much,", ",,,9,nan,", ",,,9,9,100", "9,9"])
def test_bad_reading_is_refused_in_one_line(tmp_path: Path, capsys, row: str) -> None:
    assert compare(tmp_path, HEADS, row) == 2
    assert len(capsys.readouterr().err.splitlines()) == 1


@pytest.mark.parametrize(
    ("second", "phase", "model_mb"), [(300, "steady", 2400), (299, "steady", 4800), (3600, "after a fall", 4800)]
)
def test_only_a_steady_reading_after_a_long_gap_is_at_rest(
    tmp_path: Path, capsys, second: int, phase: str, model_mb: int
) -> None:
    compare(tmp_path, HEADS, "a,0,steady,4800,4000,", f"a,{second},{phase},2400,2000,")
    assert [row["model_mb"] for row in json.loads(capsys.readouterr().out)["rows"]] == [4800, model_mb]


@pytest.mark.parametrize(("label", "compared_count"), [("Total", 2), ("Grand total:", 2), ("-", 3), ("VM3", 3)])
def test_total_is_left_out_with_a_note(
    label: str, compared_count: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "readings.csv"
    path.write_text(f"vm,demand_mb,assigned_mb\nVM1,1000,1200\nVM2,2000,2400\n{label},3000,3600\n", encoding="utf-8")
    assert cli.main(["compare-measured", str(path), "--json"]) == 0
    output = capsys.readouterr()
    assert len(json.loads(output.out)["rows"]) == compared_count
    assert ("line 4 was left out" in output.err) is (compared_count == 2)
