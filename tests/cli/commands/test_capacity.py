"""`hvgui capacity` and `Lab.capacity`: the text, the JSON, the report and bad input."""

import io
import json
import sys
from datetime import date
from pathlib import Path

import pytest

from hvgui import Lab, cli
from hvgui.cli.terminal import BAD_INPUT, INTERRUPTED
from hvgui.lab.messages.errors import LabError
from tests.harness.inventories.measured_inventories import inventory, vm

Capture = pytest.CaptureFixture[str]


@pytest.fixture(autouse=True)
def _readings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name, month, count in (("march.json", 3, 3), ("april.json", 4, 4)):
        vms = [vm(number, f"N{number % 2 + 1}", gib=64, Name=f"<b>{number}") for number in range(count)]
        Path(name).write_text(json.dumps(inventory(*vms, collected=f"2026-0{month}-01T08:00:00+00:00")), "utf-8")


@pytest.mark.slow
def test_json_has_dates_only_with_a_history(capsys: Capture) -> None:
    assert cli.main(["capacity", "april.json", "--json"]) == 0
    alone = json.loads(capsys.readouterr().out)
    assert (alone["room"]["vms"], alone["room"]["limited_by"], alone["rating"]) == (3, "memory", "unknown")
    assert {resource["until"] for resource in alone["resources"]} == {None}
    assert cli.main(["capacity", "april.json", "--history", "march.json", "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    memory = found["resources"][0]
    assert (memory["name"], date.fromisoformat(memory["until"])) == ("memory", date(2026, 7, 3))
    assert memory["earliest"] < memory["until"] < memory["latest"]
    assert [option["kind"] for option in found["options"]] == ["as-it-is", "memory", "nodes", "storage"]


@pytest.mark.slow
def test_text_and_report_have_the_same_answer(capsys: Capture) -> None:
    assert cli.main(["capacity", "april.json", "--like", "<b>1", "--growth", "50", "--html", "out.html"]) == 0
    said, page = capsys.readouterr().out, Path("out.html").read_text("utf-8")
    assert said.startswith("At 50 % growth a year, memory runs out first")
    assert said.splitlines()[0] in page
    assert ("like &lt;b&gt;1" in page, "<b>1" in page, "<svg" in page) == (True, False, True)


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["--like", "NOBODY"], "NOBODY"),
        (["--growth", "nan"], "Enter a growth"),
        (["--months", "500"], "120 months"),
        (["--new-vms", "9000"], "Enter 1 to 8,000"),
        (["--vcpus", "4"], "needs their memory"),
        (["--memory", "1"], "of memory"),
        (["--history", "missing.json"], "missing.json"),
    ],
)
def test_bad_input_gets_a_sentence(capsys: Capture, arguments: list[str], words: str) -> None:
    assert cli.main(["capacity", "april.json", *arguments]) == BAD_INPUT
    printed = capsys.readouterr()
    assert (words in printed.err, printed.out) == (True, "")


@pytest.mark.parametrize("is_terminal", [False, True])
def test_answer_is_flushed_before_the_options_and_outlasts_ctrl_c(
    monkeypatch: pytest.MonkeyPatch, capsys: Capture, is_terminal: bool
) -> None:
    pipe = io.BytesIO()
    flushed: list[str] = []

    def interrupt(*_: object) -> None:
        flushed.append(pipe.getvalue().decode())
        raise KeyboardInterrupt

    monkeypatch.setattr("hvgui.simulation.capacity.capacity_options", interrupt)
    monkeypatch.setattr("hvgui.simulation.capacity.lab_caveat", lambda _: "One finding is gone only in the lab.")
    with monkeypatch.context() as streams:
        streams.setenv("TERM", "xterm")
        streams.setattr(sys, "stdout", io.TextIOWrapper(pipe))
        streams.setattr(sys.stderr, "isatty", lambda: is_terminal)
        assert cli.main(["capacity", "april.json", "--growth", "50", "--html", "out.html"]) == INTERRUPTED
    assert flushed[0].startswith("At 50 % growth a year, memory runs out first")
    assert flushed[0].rstrip().endswith("One finding is gone only in the lab. See hvgui health.")
    assert "interrupted. No files were written." in capsys.readouterr().err
    assert not Path("out.html").exists()


@pytest.mark.slow
def test_parts_of_the_text_add_up_to_the_whole_result(capsys: Capture) -> None:
    assert cli.main(["capacity", "april.json", "--growth", "50"]) == 0
    whole = Lab.load("april.json").capacity(growth=50)
    assert capsys.readouterr().out.splitlines() == [*repr(whole).splitlines(), "", *whole.rests_on]


@pytest.mark.slow
def test_watcher_cancels() -> None:
    with pytest.raises(LabError, match="canceled"):
        Lab.load("april.json").capacity(watch=lambda share: share < 0.3)


def test_sizing_compounds_its_growth_too() -> None:
    Path("vms.csv").write_text("Name,Memory GB,CPUs\nWEB01,100,2\n", "utf-8")
    assert cli.main(["inventory", "vms.csv", "-o", "plan.hvlab", "--nodes", "2", "--growth", "10", "--years", "5"]) == 0
    assert Lab.open("plan.hvlab").vms["WEB01"].memory_bytes == pytest.approx(161.051 * 2**30, rel=1e-4)
