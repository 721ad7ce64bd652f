"""A trial waits for everything that can still stop or start a VM, and for nothing else."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.failures.trial import FailureTrial, try_failure
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode
from hvgui.requests.storage.sans import FailSan
from tests.harness.answers.every_place import drawn_inventory, lab_of

FIRST = NodeId(0)


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    return lab_of(drawn_inventory(0, 3, ()), tmp_path)


def seconds_of(trial: FailureTrial) -> float:
    assert trial.is_at_rest
    return in_seconds(trial.world.now_ns - trial.began_ns)


def test_trial_ends_in_the_second_after_the_last_restart(lab: Lab) -> None:
    trial = try_failure(lab.world, [CrashNode(FIRST)])
    assert len(trial.fates) == 3
    assert not trial.offline
    assert 0 <= seconds_of(trial) - trial.recovery_seconds <= 1


@pytest.mark.slow
def test_trial_does_not_wait_for_a_copy_of_files(lab: Lab) -> None:
    alone = seconds_of(try_failure(lab.world, [CrashNode(FIRST)]))
    lab.ask("add-disks", vm="VMN2A", disks=[{"kind": "fixed", "name": "data", "size": "2000 GB", "volume": "V1"}])
    trial = try_failure(lab.world, [CrashNode(FIRST)])
    assert trial.world.cluster.tasks
    assert seconds_of(trial) < 2 * alone


def test_trial_does_not_wait_for_vms_whose_storage_is_gone(lab: Lab) -> None:
    trial = try_failure(lab.world, [FailSan(next(iter(lab.world.cluster.sans)))])
    assert len(trial.offline) == 9
    assert all(fate.is_storage_lost for fate in trial.fates)
    assert seconds_of(trial) < 60


def test_vms_that_are_only_paused_for_a_while_have_no_fate(lab: Lab) -> None:
    trial = try_failure(lab.world, [CrashClusterService(FIRST)])
    assert any(event.code == "paused-critical" for event in trial.recorder.events)
    assert trial.world.cluster.nodes[FIRST].is_up
    assert not trial.fates


def test_trial_that_is_ended_early_says_so(lab: Lab) -> None:
    assert not try_failure(lab.world, [CrashNode(FIRST)], lambda: True).is_at_rest
