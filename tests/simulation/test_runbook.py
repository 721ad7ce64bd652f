"""Requests from Python reach a runbook, directly and through a saved lab."""

from pathlib import Path

import pytest

from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.batch.verification import verify
from hvgui.lab.messages.errors import LabError
from hvgui.simulation import Lab, RefusedError


def test_saved_lab_has_the_requests_as_its_history(tmp_path: Path) -> None:
    lab = Lab.new(nodes=2, vms=2)
    name = lab.vms_on("NODE1")[0].name
    lab.run(minutes=1)
    lab.ask("set-notes", vm=name, notes="first")
    with pytest.raises(RefusedError):
        lab.live_migrate(name, to="NODE1")
    lab.fork().ask("set-notes", vm=name, notes="only in the copy")
    lab.live_migrate(name, to="NODE2")
    lab.run_until_idle()
    lab.save(path := tmp_path / "lab.hvlab")
    titles = [f"Change the notes of {name}", f"Live migrate {name} to NODE2"]
    assert [step.title for step in runbook_of(path).steps] == titles
    assert (verify(path).difference, Lab.open(path).world.cluster.record()) == (None, lab.world.cluster.record())
    script = lab.save_runbook(tmp_path / "steps.ps1")[0].read_text(encoding="utf-8")
    assert ([title in script for title in titles], "only in the copy" in script) == ([True, True], False)


def test_lab_without_steps_has_no_runbook(tmp_path: Path) -> None:
    lab = Lab.new(nodes=2, vms=2)
    lab.ask("crash-node", node="NODE2")
    with pytest.raises(LabError, match=r"no steps for a runbook\. .*exists only in the simulation"):
        lab.save_runbook(tmp_path / "steps.ps1")
