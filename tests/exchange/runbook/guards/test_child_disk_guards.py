"""A script doesn't start a VM from off while another VM builds on its disk. What it can't read doesn't stop it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.vms.lifecycle import SaveVm, StartVm
from tests.harness.runbooks.runbook_labs import ALONE_OFF, OFF, RUNS, lab_after, record_of, rehearsed

IMAGE = record_of().vms[OFF].disks[0].path
CHILD = "C:\\ClusterStorage\\Volume1\\Kid\\kid.vhdx"
BUILDS_ON_IMAGE = f"$Real.parents['{CHILD}'] = '{IMAGE}'"


def has_guard(request, cluster):
    return any(line.startswith("Assert-NoChildDisk") for line in step_of(request, cluster).before)


def test_only_a_start_from_off_has_the_guard():
    cluster = lab_after(record_of(), (SaveVm(RUNS),)).world.cluster
    assert has_guard(StartVm(OFF), cluster)
    assert has_guard(MoveVm(OFF, 0, then_start=True), cluster)
    assert not has_guard(MoveVm(OFF, 0), cluster)
    assert not has_guard(StartVm(RUNS), cluster)


def begin_with_child(real, record=None, edit=lambda step, _cluster: step):
    rehearsal = rehearsed(record or record_of(), StartVm(OFF))
    steps = tuple(edit(step, rehearsal.cluster) for step in rehearsal.runbook.steps)
    rehearsal = rehearsal._replace(runbook=replace(rehearsal.runbook, steps=steps))
    rehearsal.before["vms"][ALONE_OFF]["drives"][0]["file"] = CHILD
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    real.do(BUILDS_ON_IMAGE)


@pytest.mark.slow
@pytest.mark.parametrize("has_no_wmi", [False, True])
def test_child_that_the_lab_lacks_stops_the_start_unless_it_is_ignored(real, has_no_wmi):
    begin_with_child(real)
    real.do(f"$Real.quirks.noSettingData = ${has_no_wmi}")
    run = real.run()
    assert not run.commands
    assert "Starting DB01 would ruin TEST02" in run.said
    assert real.run(Ignore="TEST02", From=1).commands == ["Start-VM"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "trouble",
    [f"$Real.missingFiles = @('{CHILD}')", "$Real.nodes.NODE3.State = 'Down'", "$Real.quirks.noWinRM = 'NODE3'"],
)
def test_unreadable_vm_or_silent_node_does_not_stop_the_start(real, trouble):
    begin_with_child(real)
    real.do(trouble)
    run = real.run()
    assert run.commands == ["Start-VM"], run.said


@pytest.mark.slow
def test_confirmed_step_passes_the_child_that_it_has_named(real):
    record = record_of()
    on_image = replace(record.vms[OFF].disks[0], path=CHILD, kind=DiskKind.DIFFERENCING, parent=IMAGE)
    record = replace(record, vms=(*record.vms[:ALONE_OFF], replace(record.vms[ALONE_OFF], disks=(on_image,))))
    assert "TEST02 would be ruined" in step_of(StartVm(OFF), Cluster(record)).warnings[0]
    (obstacle,) = step_of(StartVm(OFF), Cluster(record)).obstacles
    accepting = f"$acceptedObstacles = @('{obstacle.key}')"
    begin_with_child(real, record, lambda step, _: replace(step, before=(accepting, *step.before)))
    assert real.run().commands == ["Start-VM"]
