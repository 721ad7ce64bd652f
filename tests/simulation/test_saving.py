"""Without `force`, a program only replaces the files that it has saved itself, and only as it has left them."""

from pathlib import Path

import pytest

from hvgui import Lab, cli
from hvgui.lab.messages.errors import LabError


@pytest.fixture
def lab() -> Lab:
    lab = Lab.new(nodes=2, vms=2)
    lab.ask("set-notes", vm="WEB0001", notes="first")
    return lab


def test_lab_and_its_fork_replace_its_own_file(lab: Lab, tmp_path: Path) -> None:
    path = tmp_path / "ours.hvlab"
    lab.save(path)
    lab.save(path)
    fork = lab.fork()
    fork.ask("set-notes", vm="WEB0001", notes="second")
    fork.save(path)
    with pytest.raises(LabError, match="has changed"):
        lab.save(path)
    assert Lab.open(path).vms["WEB0001"].notes == "second"


def test_another_lab_of_the_same_program_does_not_replace_it(lab: Lab, tmp_path: Path) -> None:
    path = tmp_path / "ours.hvlab"
    lab.save(path)
    for other in (Lab.new(nodes=2, vms=2), lab.fork(seed=2)):
        with pytest.raises(LabError, match="already exists"):
            other.save(path)
    assert Lab.open(path).vms["WEB0001"].notes == "first"


def test_saved_lab_in_which_somebody_has_worked_stays(lab: Lab, tmp_path: Path) -> None:
    path = tmp_path / "ours.hvlab"
    lab.save(path)
    assert cli.main(["ask", str(path), "set-notes", "vm=WEB0001", "notes=theirs"]) == 0
    with pytest.raises(LabError, match="has changed"):
        lab.save(path)
    assert Lab.open(path).vms["WEB0001"].notes == "theirs"


def test_runbook_is_saved_again_until_somebody_edits_it(lab: Lab, tmp_path: Path) -> None:
    lab.save_runbook(tmp_path / "night.ps1")
    lab.ask("set-notes", vm="WEB0001", notes="second")
    script, steps = lab.save_runbook(tmp_path / "night.ps1")
    assert b"second" in script.read_bytes()
    steps.write_text("edited")
    lab.ask("set-notes", vm="WEB0001", notes="third time")
    with pytest.raises(LabError, match=r"night\.html because it has changed"):
        lab.save_runbook(script)
    assert (b"third time" in script.read_bytes(), steps.read_text()) == (False, "edited")


@pytest.mark.slow
def test_report_replaces_an_earlier_one_but_no_other_page(lab: Lab, tmp_path: Path) -> None:
    lab.health().save_report(tmp_path / "health.html")
    lab.health().save_report(tmp_path / "health.html")
    with pytest.raises(OSError, match="already exists"):
        lab.save_runbook(tmp_path / "health.ps1")
    assert [path.name for path in tmp_path.iterdir()] == ["health.html"]
