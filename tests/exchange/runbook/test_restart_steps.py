"""A runbook only restarts the next VM when the guest of the one before is up."""

from __future__ import annotations

import pytest

from hvgui.requests.vms.restart import RestartVm
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_labs import ALONE, RUNS, record_of, rehearsed

pytestmark = pytest.mark.thorough


def test_restarts_that_were_asked_at_once_are_steps_of_65_seconds_each() -> None:
    """A shutdown takes 20 seconds, and a boot 45. The wait for its turn isn't part of a step."""
    runbook = rehearsed(record_of(), RestartVm(RUNS), RestartVm(ALONE), waits=False).runbook
    assert [step.forecast.seconds for step in runbook.steps] == pytest.approx([65, 65])


@pytest.mark.parametrize(("has_heartbeat", "turns"), [(True, 2), (False, 1)])
def test_next_vm_waits_for_the_boot_and_the_heartbeat(real: MockCluster, has_heartbeat: bool, turns: int) -> None:
    rehearsal = rehearsed(record_of(), RestartVm(RUNS), RestartVm(ALONE), waits=False)
    name = record_of().vms[RUNS].name
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, unbootableGuest="" if has_heartbeat else name)
    run = real.run()
    assert run.commands == ["Stop-VM", "Start-VM"] * turns
    assert f"Waiting: {name} is still booting." in run.said
    assert (run.code == 0, "has no heartbeat yet" in run.said) == (has_heartbeat, not has_heartbeat)
