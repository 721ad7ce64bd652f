"""`hvgui compare-measured` with published times of Hyper-V, and the figures that the guide and the README give."""

import json
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.simulation.published_trials import FACTOR

TOP = Path(__file__).parents[3]
HEADS = "id,job,quantity,measured,release,memory_gb,link_gbit,note"


def compared(tmp_path: Path, capsys, *rows: str, options: tuple[str, ...] = ()):
    path = tmp_path / "rows.csv"
    path.write_text("\n".join((HEADS, *rows)), encoding="utf-8")
    return cli.main(["compare-measured", str(path), *options]), capsys.readouterr()


def _assert_readme_has_the_figures(rows: list[dict]) -> None:
    readme = (TOP / "README.md").read_text(encoding="utf-8")
    moves = [row for row in rows if row["job"] == "live migration"]
    assert f"to {sum(row['fitted'] for row in moves)} of the {len(moves)} published figures" in readme
    worst = max((row["ratio"] for row in moves), key=lambda ratio: abs(ratio - 1))
    assert f"One migration is {100 * (1 - worst):.0f} % too short" in readme
    (drain,) = (row["ratio"] for row in rows if row["job"] == "drain")
    assert f"a whole drain {100 * (drain - 1):.0f} % too long" in readme

    disks = [row["ratio"] for row in rows if row["job"] == "create fixed disk"]
    assert f"a time is {1 / min(disks):.0f} times too short" in readme

    copies = [row["ratio"] for row in rows if row["job"] == "copy"]
    assert f"a file copy is {100 * (1 - min(copies)):.0f} % too short" in readme
    assert f"to the only {len(copies)} published times" in readme


@pytest.mark.slow
def test_shipped_rows_give_the_figures_of_the_guide_and_the_readme(capsys) -> None:
    assert cli.main(["compare-measured", "--json", "--strict"]) == 0
    output = json.loads(capsys.readouterr().out)
    rows, summary = {row["id"]: row for row in output["rows"]}, output["summary"]
    assert all(abs(rows[f"L{number}"]["ratio"] - 1) <= 0.25 for number in range(1, 7))
    assert 0.5 <= rows["P4"]["ratio"] <= 2
    _assert_readme_has_the_figures(output["rows"])
    left_out = [row["ratio"] for row in rows.values() if not row["counted"]]
    missed = [ratio for ratio in left_out if not 1 / FACTOR <= ratio <= FACTOR]
    assert max(missed) < 1

    guide = (TOP / "resources" / "guide" / "7-about-hvgui" / "3-figures.md").read_text(encoding="utf-8")
    assert f"Of {summary['counted']} published times of Hyper-V, hvgui gets {summary['within']} within" in guide
    assert f"fitted to {summary['counted'] - summary['not_fitted']} of them" in guide
    assert f"{len(left_out)} more published times" in guide
    assert f"misses {len(missed)} of those" in guide
    assert f"a factor of up to {1 / min(missed):.0f}." in guide
    listed = {}
    for cells in (line.strip("| ").split(" | ") for line in guide.splitlines()):
        names = cells[0].split(", ")
        if names[0] in rows:
            measured, forecast = (cell.rpartition(" ")[0].split(", ") for cell in cells[2:4])
            listed |= {name: (*values, cells[4]) for name, *values in zip(names, measured, forecast, strict=True)}
    assert listed == {
        name: (f"{row['measured']:.0f}", f"{row['forecast']:.0f}", "yes" if row["fitted"] else "no")
        for name, row in rows.items()
        if row["counted"]
    }


def test_row_that_is_off_fails_only_with_strict(tmp_path: Path, capsys) -> None:
    row = "X1,live migration,duration,700,2019,8,10,"
    code, printed = compared(tmp_path, capsys, row)
    assert (code, "OFF" in printed.out, "0 of 1 counted rows" in printed.out) == (0, True, True)
    assert compared(tmp_path, capsys, row, options=("--strict",))[0] == 1


@pytest.mark.parametrize(
    ("row", "why"),
    [
        ("X1,backup,duration,5,,,,", "no trial for this job"),
        ("X1,live migration,duration,5,2019,,10,", "lacks memory_gb"),
        ("X1,save,duration,5,2019,8,,[vcpus=many]", "'vcpus' in its note isn't a number"),
        ("X1,save,duration,5,1999,8,,", "1999"),
    ],
)
def test_row_that_cannot_be_run_says_why(tmp_path: Path, capsys, row: str, why: str) -> None:
    code, printed = compared(tmp_path, capsys, row)
    assert code == 0
    assert why in printed.out.partition("X1 wasn't run.")[2]


@pytest.mark.slow
@pytest.mark.parametrize(
    "row",
    ["X1,save,duration,9,2019,4,,", "X1,restore,duration,9,2019,4,,", "X1,boot,duration,45,2019,4,,"],
)
def test_jobs_without_a_shipped_row_are_run_too(tmp_path: Path, capsys, row: str) -> None:
    assert compared(tmp_path, capsys, row, options=("--strict",))[0] == 0


@pytest.mark.parametrize("row", ["X1,save,duration,long,,,,", "X1,save,duration,0,,,,", "X1,save,,5,,,,", "X1,save"])
def test_bad_row_is_refused_with_its_line(tmp_path: Path, capsys, row: str) -> None:
    code, printed = compared(tmp_path, capsys, row)
    assert (code, printed.out) == (2, "")
    assert "rows.csv, line 2: " in printed.err
