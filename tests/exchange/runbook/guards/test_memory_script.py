"""The script that changes memory, on a cluster that differs from the lab."""

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.request_cases.memory_cases import change_of
from tests.harness.runbooks.runbook_labs import rehearsed

pytestmark = pytest.mark.slow


@pytest.fixture
def cluster(tmp_path):
    return cluster_of(realistic_inventory(), tmp_path)


@pytest.mark.parametrize(
    ("difference", "reason"),
    [
        ("$Real.vms.Where({ $_.Name -eq 'WEB' })[0].memory.Maximum = 7GB", "between its minimum and maximum"),
        ("$Real.quirks.freeMegabytes = 100", "100 MB of memory is free"),
    ],
)
def test_vm_is_not_shut_down_for_a_size_that_it_cannot_have(real, cluster, difference, reason):
    change = change_of(cluster, "WEB", startup_bytes=8 * GIB)
    rehearsal = rehearsed(cluster.record(), ShutDownVm(change.vm), change, StartVm(change.vm))
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    real.do(difference)
    run = real.run()
    assert run.code != 0
    assert run.commands == []
    assert reason in run.said


def test_memory_that_was_only_partly_removed_is_named(real, cluster):
    rehearsal = rehearsed(cluster.record(), change_of(cluster, "ERP", startup_bytes=7 * GIB))
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True, keepsMegabytes=7680)
    run = real.run()
    assert run.code == 1
    assert "Left behind: ERP no longer has 8,192 MB" in run.said
