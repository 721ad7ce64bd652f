"""A VM whose role is stopped can't be read, is started through its role, and is never looked for."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import GroupSet, GroupSets
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import FailoverPolicy, Priority, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.guard import WayPast
from hvgui.exchange.runbook.steps.request_steps import obstacles_of, step_of
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks.disk_plan import ExistingDisk
from hvgui.requests.checks.vms.role_checks import ROLE_STOPPED
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.shared_volumes import TakeVolumeOffline
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.settings import ChangeTags, RenameVm
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_state import differences
from tests.harness.real_cluster.stopped_roles import with_child, with_off, with_shared_role, with_stopped_role
from tests.harness.runbooks.runbook_labs import OFF, RUNS, lab_after, record_of, rehearsed

RECORD = with_off(record_of(), RUNS)
STOPPED = with_stopped_role(RECORD, OFF)
EXPAND = ExpandDisk(RUNS, RECORD.vms[RUNS].disks[0].slot, 2 * GIB)
LOOSE_KEY = RECORD.detached_disks[0].disk.key
STOP_ROLE = "$Real.vms.Where({ $_.Name -eq 'DB01' })[0].isUnlisted = $true"
ON_ROLE = (
    StartVm(OFF),
    MoveVm(OFF, 0, then_start=True),
    SetOwners(OFF, (0,), (0, 1)),
    SetMoveType(OFF, MoveType.QUICK),
    SetFailoverPolicy(OFF, FailoverPolicy(), (), 0.0, Priority.LOW),
    ChangeTags(OFF, ("old",)),
)


def begin(real, record, *requests):
    rehearsal = rehearsed(record, *requests)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    return rehearsal


def test_every_request_that_works_on_a_stopped_role_has_a_case():
    assert {kind for kind in REQUEST_TYPES.values() if kind.needs_only_role} == set(map(type, ON_ROLE))


def test_request_that_needs_hyper_v_is_refused():
    assert [problem.code for problem in RenameVm(OFF, "New").check(Cluster(STOPPED))] == [ROLE_STOPPED]


@pytest.mark.parametrize("request_", ON_ROLE, ids=lambda request: type(request).__name__)
def test_no_step_looks_for_the_vm_of_a_stopped_role(request_):
    cluster = Cluster(STOPPED)
    assert not blockers(request_.check(cluster))
    step = step_of(request_, cluster)
    assert not re.search(r"Get-VM -", "\n".join((*step.before, *step.run)))


def test_start_does_not_look_for_the_stopped_role_of_an_earlier_set():
    sets = GroupSets((GroupSet("First", (OFF,)), GroupSet("Second", (RUNS,), after=("First",))))
    step = step_of(StartVm(RUNS), Cluster(replace(STOPPED, group_sets=sets)))
    assert any("-LastKnown" in line for line in step.before)
    assert f"Get-VM -Id '{RECORD.vms[OFF].guid}'" not in "\n".join(step.before)


@pytest.mark.slow
@pytest.mark.parametrize("request_", ON_ROLE[:-1], ids=lambda request: type(request).__name__)
def test_script_on_a_stopped_role_ends_as_the_lab(request_, real):
    rehearsal = begin(real, STOPPED, request_)
    run = real.run()
    assert run.code == 0, run.said
    assert not differences(real.state(), rehearsal.after)


def test_stopped_role_is_unreadable_and_its_last_known_files_refuse():
    (obstacle,) = obstacles_of(EXPAND, Cluster(STOPPED))
    assert (obstacle.code, obstacle.subject, obstacle.way_past) == ("unreadable-vm", "DB01", WayPast.CHECK_BOX)
    with_known_child = Cluster(with_stopped_role(with_child(RECORD, RUNS, OFF), OFF))
    assert [problem.code for problem in blockers(EXPAND.check(with_known_child))] == ["file-needed"]


@pytest.mark.slow
@pytest.mark.parametrize("has_no_wmi", [False, True])
def test_role_that_was_stopped_since_stops_an_expansion_unless_it_is_ignored(real, has_no_wmi):
    begin(real, RECORD, EXPAND)
    real.do(f"{STOP_ROLE}; $Real.quirks.noSettingData = ${has_no_wmi}")
    run = real.run()
    assert not run.commands
    assert "Can't determine the files of DB01: its role is stopped" in run.said
    assert real.run(Ignore="DB01", From=1).commands == ["Resize-VHD"]


@pytest.mark.slow
def test_stopped_role_stops_the_removal_of_any_volume_but_not_its_maintenance(real):
    for line, is_stopped in (
        ("Assert-NoVMOnVolume 'C:\\Empty'", True),
        ("Assert-NoVMOnVolume 'C:\\Empty' -Running", False),
    ):
        rehearsal = rehearsed(STOPPED, SetMoveType(RUNS, MoveType.QUICK))
        steps = tuple(replace(step, before=(line,)) for step in rehearsal.runbook.steps)
        rehearsal = rehearsal._replace(runbook=replace(rehearsal.runbook, steps=steps))
        real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
        assert ("its role is stopped" in real.run().said) is is_stopped


@pytest.mark.slow
@pytest.mark.parametrize("stopped", [RUNS, OFF], ids=["parent", "child"])
def test_start_does_not_ruin_a_child_while_either_role_is_stopped(real, stopped):
    record = with_stopped_role(with_child(RECORD, RUNS, OFF), stopped)
    begin(real, record, StartVm(RUNS))
    real.do(f"$Real.parents['{record.vms[OFF].disks[0].path}'] = '{record.vms[RUNS].disks[0].path}'")
    run = real.run()
    assert not run.commands
    assert "would ruin DB01" in run.said


def test_start_of_a_stopped_role_names_and_starts_all_its_vms():
    record = with_stopped_role(with_shared_role(RECORD, OFF, RUNS), OFF, RUNS)
    (said,) = (problem.message for problem in StartVm(OFF).check(Cluster(record)) if problem.code == "starts-role")
    assert f"holds DB01 and {record.vms[RUNS].name}" in said
    started = lab_after(record, (StartVm(OFF),)).world.cluster.vms
    assert [(started[vm].state, started[vm].is_unlisted) for vm in (RUNS, OFF)] == [(VmState.RUNNING, False)] * 2


@pytest.mark.slow
def test_role_that_has_got_another_vm_is_not_started(real):
    rehearsal = rehearsed(STOPPED, StartVm(OFF))
    shared = rehearsed(with_stopped_role(with_shared_role(RECORD, OFF, RUNS), OFF, RUNS), StartVm(OFF))
    real.begin(shared.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run()
    assert not run.commands
    assert "would also start" in run.said
    real.begin(shared.before, shared.script, shared.profile, skipsPreflight=True)
    assert real.run().commands == ["Start-ClusterGroup"]


@pytest.mark.slow
@pytest.mark.parametrize("moved", [RUNS, OFF])
def test_files_of_either_vm_of_a_role_can_move(real, moved):
    begin(real, with_shared_role(record_of(), RUNS, OFF), MoveStorage(moved, VOLUME2))
    run = real.run()
    assert run.code == 0, run.said


@pytest.mark.slow
def test_silent_node_stops_the_move_of_what_may_be_a_base_image(real):
    begin(real, RECORD, MoveStorage(OFF, VOLUME2))
    real.do("$Real.nodes.NODE3.State = 'Down'")
    assert not real.run().commands
    assert "Move-VMStorage" in real.run(Ignore="NODE3", From=1).commands


def test_move_of_a_shared_role_names_its_other_vms():
    problems = LiveMigrate(RUNS, 2).check(Cluster(with_shared_role(record_of(), RUNS, OFF)))
    assert ["also holds DB01" in problem.message for problem in problems if problem.code == "moves-role"] == [True]


@pytest.mark.parametrize(
    "request_",
    [DeleteDetachedDisk(LOOSE_KEY), AddDisks(RUNS, (ExistingDisk(LOOSE_KEY),))],
    ids=["delete", "attach"],
)
def test_runbook_says_beforehand_that_a_stopped_role_will_stop_it(request_):
    assert "The script stops unless the role DB01 is started" in step_of(request_, Cluster(STOPPED)).warnings[0]


def test_saving_for_a_volume_of_2008_r2_leaves_the_configuration_online():
    commands = TakeVolumeOffline(VOLUME1).statements(Cluster(record_of("2008 R2 SP1")))
    assert "'Virtual Machine' } | Stop-ClusterResource" in commands
    assert "Stop-ClusterGroup" not in commands
