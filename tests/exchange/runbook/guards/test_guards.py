"""When the real cluster differs from the lab, a runbook stops, says why, and can be continued."""

import re
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerLevel
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import StartDevice, start_order_of
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.guard import lines_of
from hvgui.exchange.runbook.core.plan import BY_HAND, RunbookStep
from hvgui.exchange.runbook.guards.request_guards import preconditions
from hvgui.exchange.runbook.guards.vm_guards import vm_result_guards
from hvgui.exchange.runbook.transcript import compare_transcript
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import SetAntiAffinity
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetOwners
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.nodes.servicing import InstallUpdates
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.disks import AddController, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.shared_volumes import MoveCoordinator, MoveLun, TakeVolumeOffline
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.settings import SetDvdDrive, SetNotes, SetStartOrder
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import MIGRATION, NODE1, NODE2, NODE3, Lab
from tests.harness.engine.storage_labs import SPARE, VOLUME1
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences, vm_state
from tests.harness.runbooks.runbook_labs import (
    ALONE_OFF,
    LOOSE,
    NAME,
    OFF,
    RUNS,
    Rehearsed,
    machine,
    record_of,
    rehearsed,
)

ID = "00000000-0000-0000-0000-0000000000aa"
ROLE = f"SCVMM {NAME} Resources"
DRAIN, RESTART, RESUME = "Suspend-ClusterNode", "Restart-Computer", "Resume-ClusterNode"
CHECKPOINT = "$vm = $Real.vms[1]; $b = @{ SnapshotName = 'Backup' }; & $Commands['Checkpoint-VM']"
"""Give DB01 a checkpoint that isn't in the lab."""


def start(real: MockCluster, found: Rehearsed, first: str = "", ignore: str = "", **quirks: Any) -> Run:
    """Run a rehearsal's script on a cluster that the PowerShell in `first` has changed."""
    real.begin(found.before, found.script, found.profile, **quirks)
    real.do(f"$global:RunsOn = 'PC'; {first}")
    return real.run(Ignore=ignore, **found.answers)


def lab(*requests: Request, given: tuple[Request, ...] = ()) -> Rehearsed:
    """A rehearsal in the usual lab."""
    return rehearsed(record_of(), *requests, given=given)


@pytest.fixture(scope="module")
def night() -> Rehearsed:
    """Two nodes are restarted: steps 1 to 3 and 4 to 6."""
    return lab(PatchNodes((NODE1, NODE2), offline_seconds=1.0))


# Lookups


@pytest.mark.slow
def test_checkpoint_without_a_name_is_found_by_later_steps(real: MockCluster) -> None:
    found = lab(TakeSnapshot(OFF), SetNotes(OFF, "new"), ApplySnapshot(OFF, 1, True), DeleteSnapshot(OFF, 2))
    assert start(real, found).code == 0
    assert differences(real.state(), found.after) == {}
    assert "-SnapshotName" in TakeSnapshot(OFF).statements(found.cluster)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("request_", "first", "sentence"),
    [
        (DeleteSnapshot(OFF, 1), "$Real.vms[1].checkpoints[0].Name = 'x'", "checkpoints 'Backup' is '0', not '1'"),
        (ApplySnapshot(OFF, 1), CHECKPOINT, "checkpoints 'Backup' is '2', not '1'"),
        (RevertVm(OFF), "$Real.vms[1].checkpoints[0].Name = 'x'", "is based on is 'x', not 'Backup'"),
        (SetAdapter(OFF, 0, ""), "$Real.vms[1].adapters += @{ SwitchName = 'Clients' }", "but 2 were found"),
        (SetDvdDrive(OFF, "\\\\a\\b\\c.iso"), "$Real.vms[1].dvds = @()", "but 0 were found by: Hyper-V\\Get-VM"),
        (AddController(OFF), "$Real.vms[1].controllers = 2", "SCSI controllers of DB01 is '2', not '1'"),
        (RemoveSwitch("Migration"), "$Real.nodes.NODE1.switches.Remove('Migration')", "on NODE1 is '0', not '1'"),
        (LiveMigrate(RUNS, NODE2, network=MIGRATION), "$Real.networks[1].Name = 'x'", "but 0 were found"),
        (NewVm("New", ID, NODE1, size_bytes=GIB), "$Real.vms[2].Name = 'New'", "VMs named New is '1', not '0'"),
    ],
    ids=lambda one: type(one).__name__,
)
def test_lookup_that_finds_none_or_several_changes_nothing(
    request_: Request, first: str, sentence: str, real: MockCluster
) -> None:
    run = start(real, lab(request_, given=(TakeSnapshot(OFF, "Backup"),)), first)
    assert (run.code, run.commands) == (1, [])
    assert sentence in run.said


@pytest.mark.slow
def test_role_is_found_by_the_id_of_its_vm(real: MockCluster) -> None:
    swap = "$Real.vms[1].role.Name, $Real.vms[0].role.Name = $Real.vms[0].role.Name, 'Renamed'"
    assert start(real, lab(LiveMigrate(RUNS, NODE3)), swap).code == 0
    assert [vm["ComputerName"] for vm in real.state()["vms"][:2]] == ["NODE3", "NODE2"]
    run = start(real, lab(LiveMigrate(RUNS, NODE3)), f"$Real.vms[0].Id = '{ID}'")
    assert (run.code, run.commands, "No role in this cluster has the VM" in run.said) == (1, [], True)


@pytest.mark.slow
@pytest.mark.parametrize("other", ["", "D:\\setup.iso", "\\\\files\\iso\\tools.iso"])
def test_eject_finds_its_drives_by_their_disc(other: str, real: MockCluster) -> None:
    found = lab(SetDvdDrive(RUNS), given=(SetDvdDrive(RUNS, "D:\\setup.iso"),))
    assert start(real, found, f"$Real.vms[0].dvds += @{{ slot = 'IDE 1:1'; disc = '{other}' }}").code == 0
    vm = real.state()["vms"][0]
    assert [drive["disc"] for drive in vm["dvds"]] == ["", other.replace("D:\\setup.iso", "")]


def test_step_keeps_what_a_role_has_got_since_the_reading(real: MockCluster) -> None:
    found = lab(SetFailoverPolicy(RUNS, anti_affinity=("DC",)), SetOwners(RUNS, (NODE2,)))
    since = "$r = $Real.vms[0].role; $r.Priority, $r.AntiAffinityClassNames, $r.preferred = 3000, @('T0'), @('NODE3')"
    assert start(real, found, since).code == 0
    role = real.state()["vms"][0]["role"]
    assert (role["Priority"], role["AntiAffinityClassNames"]) == (3000, ["T0", "DC"])
    assert role["preferred"] == ["NODE2", "NODE3"]


def test_request_that_changes_nothing_is_no_step() -> None:
    runbook = lab(SetFailoverPolicy(RUNS), SetOwners(RUNS), SetNotes(RUNS, "new")).runbook
    assert (len(runbook.steps), len(runbook.left_out)) == (1, 2)


def test_property_that_is_an_enumeration_is_compared_by_its_number(real: MockCluster) -> None:
    found = lab(SetAutoBalancer(level=BalancerLevel.HIGH))
    for day, code in (("Wednesday", 0), ("Monday", 1)):
        first = f"$Real.cluster.AutoBalancerLevel = [DayOfWeek] '{day}'"
        assert start(real, found, first, ignores="assignment").code == code


def test_vm_without_a_real_id_must_be_the_only_one_of_its_name(real: MockCluster) -> None:
    run = start(real, rehearsed(record_of(collected=""), StartVm(ALONE_OFF)), "$Real.vms[2].Name = 'TEST02'")
    assert (run.code, run.commands) == (1, [])


def test_setting_that_was_changed_during_a_migration_is_checked_by_its_own_step() -> None:
    found = rehearsed(record_of(), MoveStorage(RUNS, VOLUME1), SetNotes(RUNS, "moved"), waits=False)
    assert ["moved" in "".join(step.after) for step in found.runbook.steps] == [False, True]


def test_checkpoints_that_are_deleted_at_one_moment_are_merged_one_after_the_other(real: MockCluster) -> None:
    given = (TakeSnapshot(RUNS, "first"), TakeSnapshot(RUNS, "second"))
    requests = (DeleteSnapshot(RUNS, 1), DeleteSnapshot(RUNS, 2), TakeSnapshot(RUNS))
    found = rehearsed(record_of(), *requests, given=given, waits=False)
    checked = [[name in "".join(step.after) for name in ("'first'", "'second'")] for step in found.runbook.steps]
    assert checked == [[True, False], [False, True], [False, False]]
    in_turn = rehearsed(record_of(), *requests, given=given).runbook
    assert found.runbook.seconds == pytest.approx(in_turn.seconds, rel=0.2)
    run = start(real, found)
    assert (run.code, differences(real.state(), found.after)) == (0, {}), run.said


@pytest.mark.slow
@pytest.mark.parametrize(
    "later", [ExpandDisk(RUNS, (Controller.SCSI, 0, 0), 5 * GIB), LiveMigrate(RUNS, NODE2), DrainNode(NODE1)]
)
def test_merge_is_awaited_whoever_began_it(later: Request, real: MockCluster) -> None:
    run = start(real, lab(later), "$Real.vms[0].layer, $Real.vms[0].merging = 1, ($Real.seconds + 1200)")
    assert (run.code, real.state()["harm"], "Waiting: Hyper-V is merging" in run.said) == (0, [], True), run.said


def test_vm_is_not_moved_during_a_backup_that_began_after_the_reading(real: MockCluster) -> None:
    run = start(real, lab(LiveMigrate(RUNS, NODE2)), "$Real.vms[0].backingUp = $true")
    assert run.code != 0
    assert f"{NAME} is being backed up" in run.said
    assert real.state()["vms"][0]["ComputerName"] == "NODE1"


@pytest.mark.slow
def test_merges_that_have_to_wait_are_checked_and_timed_one_after_the_other(real: MockCluster) -> None:
    given = (TakeSnapshot(RUNS, "first"), TakeSnapshot(RUNS, "second"))
    requests = (MoveCoordinator(VOLUME1, NODE3), DeleteSnapshot(RUNS, 1), DeleteSnapshot(RUNS, 2))
    found = rehearsed(record_of(), *requests, given=given, waits=False)
    run = start(real, found)
    assert (run.code, differences(real.state(), found.after)) == (0, {}), run.said


def test_checkpoint_that_is_still_being_merged_is_a_step() -> None:
    world = Lab(record_of())
    world.ask(TakeSnapshot(RUNS))
    world.until_quiet()
    now_ns = world.world.now_ns
    runbook = replay_as_runbook(world.world, [LoggedRequest(0, now_ns, DeleteSnapshot(RUNS, 1))], now_ns)
    assert (len(runbook.steps), runbook.left_out) == (1, ())


def test_step_is_not_forecast_with_the_move_of_another() -> None:
    found = rehearsed(record_of(), DrainNode(NODE1), MoveVm(OFF, NODE3), waits=False)
    assert [len(step.forecast.moves) for step in found.runbook.steps] == [1, 1]


def test_vm_that_has_moved_since_the_reading_stops_only_steps_that_depend_on_its_node(real: MockCluster) -> None:
    moved = "$Real.vms[0].ComputerName = 'NODE2'"
    found = lab(SetNotes(RUNS, "new"), TakeSnapshot(RUNS), ShutDownVm(RUNS))
    assert (start(real, found, moved).code, list(differences(real.state(), found.after))) == (
        0,
        [f"vms/{NAME}/ComputerName"],
    )
    run = start(real, lab(LiveMigrate(RUNS, NODE3)), moved)
    assert (run.code, run.commands) == (1, [])


# Maintenance


@pytest.mark.slow
def test_node_that_is_drained_by_hand_is_checked_like_any_other(real: MockCluster) -> None:
    found = lab(InstallUpdates(NODE1, ("KB1",)), LiveMigrate(RUNS, NODE3))
    assert start(real, found, byHand="$Real.vms[0].ComputerName = 'NODE2'").code == 0
    assert "failed: NODE1 is Paused" in start(real, found, byHand="$Real.nodes.NODE1.State = 'Paused'").said
    run = start(real, found, "$Real.witnessState, $Real.vms[0].dvds[0].disc = 'Failed', 'D:\\a.iso'")
    assert (run.commands, re.findall(r"Preflight failed \((\w+)", run.said)) == ([], ["Witness", "Drains"])


def test_preview_changes_nothing(night: Rehearsed, real: MockCluster) -> None:
    real.begin(night.before, night.script, night.profile)
    run = real.run(WhatIf=True)
    assert (run.code, run.commands, real.state()["notes"], real.state()["transcript"]) == (0, [], {}, "")
    assert "-Drain -Wait" in run.said


@pytest.mark.slow
@pytest.mark.parametrize("repairs", [1, 3], ids=["unhealthy disk", "running job"])
def test_next_node_waits_for_the_repair_of_a_pool(repairs: int, night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "$Real.cluster.S2DEnabled = 1", "Settings", repairs=repairs)
    assert (run.code, run.commands, real.state()["harm"]) == (0, [DRAIN, RESTART, RESUME] * 2, [])
    assert "Waiting: The health of the virtual disk Volume1 is 'Warning'." in run.said
    assert ("Waiting: The storage job Repair is Running." in run.said) == (repairs > 1)


@pytest.mark.slow
def test_repair_that_never_ends_stops_the_script(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "$Real.cluster.S2DEnabled = 1", "Settings", repairs=1000)
    assert (run.code, run.commands) == (1, [DRAIN, RESTART, RESUME])
    assert "Step 4 failed: The storage job Repair is Running." in run.said


def test_powershell_7_is_refused_with_the_line_to_use(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "$PSVersionTable.PSVersion = [version] '7.6'")
    assert (run.code, run.commands) == (1, [])
    assert 'powershell.exe -ExecutionPolicy Bypass -File "' in run.said


@pytest.mark.slow
def test_node_with_a_vm_is_not_restarted_when_objects_are_deserialized(real: MockCluster) -> None:
    found = lab(
        PatchNodes((NODE1,), offline_seconds=1.0, failback=False), given=(SetQuorum(QuorumModel.NODE_MAJORITY),)
    )
    run = start(real, found, deserialized=True, stuck=NAME)
    assert (run.code, run.commands) == (1, [DRAIN]), run.said
    assert f"{ROLE} is still on NODE1." in run.said
    assert real.run(From=2).commands == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "sentence"),
    [
        ("$Real.witnessState = 'Failed'", "The witness Witness isn't known to be online: its state is 'Failed'."),
        ("$Real.quirks.deserialized = $true", "The witness Witness isn't known to be online: its state is ''."),
        ("$Real.disks.LUN2.SharedVolumeInfo[0].RedirectedAccess = $true", "LUN2 is in redirected access."),
        ("$Real.disks.LUN2.SharedVolumeInfo = @('text')", "Can't determine how LUN2 is accessed."),
        ("$Real.quirks.withoutPath = 'NODE3'", "is in redirected access on NODE3."),
        ("$Real.vms[0].failed = $true", f"{ROLE} should be online but is Failed."),
    ],
)
def test_unhealthy_cluster_loses_no_node(first: str, sentence: str, night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, first, "Witness,Volumes")  # the step has to notice it by itself
    assert (run.code, run.commands) == (1, [])
    assert sentence in run.said and "The step changed nothing." in run.said


@pytest.mark.slow
@pytest.mark.parametrize(("node", "is_restarted"), [("NODE1", True), ("NODE3", False)])
def test_lost_path_of_the_drained_node_only_warns(real: MockCluster, node: str, *, is_restarted: bool) -> None:
    found = lab(PatchNodes((NODE1,), offline_seconds=1.0, failback=False))
    lose_path = f"$Real.quirks.withoutPath = '{node}'"
    real.begin(found.before, found.script.replace("-Drain -Wait", f"-Drain -Wait; {lose_path}"), found.profile)
    run = real.run()
    assert (RESTART in run.commands, f"is in redirected access on {node}." in run.said) == (is_restarted, True)


@pytest.mark.slow
def test_vm_that_fails_in_a_drain_is_noticed_at_once_and_by_continued_runs(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, breaks=NAME)
    assert (run.code, run.commands) == (1, [DRAIN])
    real.do("$Real.vms[0].failed = $false; $Real.quirks.breaks = ''")  # now it is only offline
    for step in (1, 2, 7):
        run = real.run(From=step)
        assert (run.code, run.commands) == (1, [])
        assert f"{ROLE} should be online but is Offline." in run.said or "NODE1 is Paused" in run.said
    assert real.run(From=2, Ignore=f"other,{ROLE}").code == 0


@pytest.mark.slow
def test_failed_drain_is_continued_as_advised(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, stuck=NAME)
    assert "continue with -From 1." in run.said
    real.do("$Real.quirks.stuck = ''")
    assert real.run(From=1).commands == [RESUME, *[DRAIN, RESTART, RESUME] * 2]
    state = real.state()
    assert (state["harm"], state["notes"]) == ([], {})
    assert {row.result for row in compare_transcript(night.runbook, state["transcript"])} == {"done"}


@pytest.mark.slow
@pytest.mark.parametrize("step", [1, 2])
def test_drain_that_was_finished_by_hand_is_continued(step: int, night: Rehearsed, real: MockCluster) -> None:
    start(real, night, stuck=NAME)
    real.do("$Real.quirks.stuck = ''; $Real.vms[0].ComputerName = 'NODE3'")
    assert real.run(From=step).commands == [RESTART, RESUME, DRAIN, RESTART, RESUME]
    assert (
        compare_transcript(night.runbook, real.state()["transcript"])[0].result == ("done earlier", "failed")[step - 1]
    )


def test_upgrade_is_continued_after_the_eviction(real: MockCluster) -> None:
    found = rehearsed(record_of("2022"), UpgradeNodes((NODE1,), offline_seconds=1.0))
    assert start(real, found, answer="").commands[:2] == [DRAIN, "Remove-ClusterNode"]
    real.do("$Real.quirks.answer = 'done'; $Real.nodes.NODE1.BuildNumber = 26100")
    run = real.run(From=2)
    assert (run.code, run.commands) == (0, ["by hand", "Add-ClusterNode"])


def test_script_that_runs_no_step_is_not_done(night: Rehearsed, real: MockCluster) -> None:
    real.begin(night.before, night.script, night.profile)
    assert real.run(From=8).said.endswith("Nothing was run: There is no step 8 or later.")


@pytest.mark.slow
def test_maintenance_without_restart_waits_or_runs_the_administrators_script(real: MockCluster) -> None:
    found = lab(PatchNodes((NODE1,), restarts=False, offline_seconds=60.0))
    assert found.runbook.steps[1].title == "Maintain NODE1"
    assert start(real, found).commands == [DRAIN, "by hand", RESUME]
    real.begin(found.before, found.script, found.profile)
    real.do("function global:Update-Node($Node) { $global:Log.Add($Node); $global:LASTEXITCODE = $Real.quirks.code }")
    assert real.run(Work="Update-Node").commands == [DRAIN, "NODE1", RESUME]
    real.do("$Real.quirks.code = 3")
    run = real.run(Work="Update-Node")
    assert run.commands == [DRAIN, "NODE1"]
    assert "The work on NODE1 ended with exit code 3." in run.said


@pytest.mark.slow
def test_work_is_found_in_the_current_folder_before_a_node_is_drained(
    night: Rehearsed, real: MockCluster, tmp_path: Path
) -> None:
    (tmp_path / "update.ps1").write_text("$global:Log.Add($args[0])", encoding="utf-8")
    real.begin(night.before, night.script, night.profile)
    real.do(f"Push-Location -LiteralPath '{tmp_path}'")
    wrong, right = real.run(Work="updat.ps1"), real.run(Work="update.ps1")
    real.do("Pop-Location")
    assert (wrong.code, wrong.commands) == (1, [])
    assert "-Work names updat.ps1, which is neither a file nor a command." in wrong.said
    assert (right.code, right.commands[:3]) == (0, [DRAIN, "NODE1", RESTART])


@pytest.mark.slow
def test_node_is_not_restarted_under_a_local_vm_that_the_rehearsal_did_not_have(
    night: Rehearsed, real: MockCluster
) -> None:
    run = start(real, night, "$Real.vms[2].ComputerName = 'NODE1'")
    assert (run.code, run.commands) == (1, [])
    assert "TEST01 isn't clustered and would go down with NODE1." in run.said
    assert real.run(Ignore="TEST01").code == 0
    assert start(real, lab(ShutDownNode(NODE1)), "$Real.vms[2].ComputerName = 'NODE1'").commands == []
    assert start(real, lab(PatchNodes((NODE3,), offline_seconds=1.0))).code == 0


def test_node_is_not_restarted_under_a_non_vm_role(night: Rehearsed, real: MockCluster) -> None:
    role = "@{ Name = 'FS'; Id = 'fs'; GroupType = 'FileServer'; State = 'Online'; OwnerNode = 'NODE1' }"
    run = start(real, night, f"$Real.coreGroups += {role}")
    assert (run.code, run.commands) == (1, [DRAIN])
    assert "FS is still on NODE1." in run.said


@pytest.mark.parametrize(
    ("reason", "code"), [("StorageSpaceNotAttached", 0), ("NoDiskConnectivity, VolumeReplicationEnabled", 1)]
)
def test_redirection_by_design_is_not_a_fault(reason: str, code: int, real: MockCluster) -> None:
    assert start(real, lab(DrainNode(NODE1)), withoutPath="NODE3", reason=reason).code == code


def test_node_that_a_step_has_shut_down_is_powered_on_by_hand(real: MockCluster) -> None:
    found = lab(ShutDownNode(NODE1), PowerOnNode(NODE1))
    assert (found.runbook.steps[1].instructions, found.runbook.left_out) == (("Turn NODE1 on.",), ())
    run = start(real, found, byHand="$Real.nodes.NODE1.hasPower = $true; Join-Cluster $Real.nodes.NODE1")
    assert run.code == 0, run.said
    assert run.commands[-2:] == ["by hand", "Resume-ClusterNode"]


def test_node_is_not_evicted_under_a_local_vm_that_the_rehearsal_did_not_have(real: MockCluster) -> None:
    run = start(real, lab(DrainNode(NODE2), EvictNode(NODE2)), "$Real.vms[2].ComputerName = 'NODE2'")
    assert (run.code, run.commands) == (1, [])


# The right cluster, and the right computer


@pytest.mark.parametrize(
    "request_", [NewVm("New", ID, NODE3, size_bytes=GIB), AddSwitch("Lab", SwitchKind.PRIVATE)], ids=["VM", "switch"]
)
def test_nothing_runs_if_a_host_belongs_to_another_cluster(request_: Request, real: MockCluster) -> None:
    found = lab(SetAntiAffinity(enforced=True), request_)
    real.begin(found.before, found.script, found.profile)
    real.do("$Real.nodes.NODE3.isMember = $false")
    run = real.run(Cluster="OTHER")
    assert (run.code, run.commands, real.state()["cluster"]["ClusterEnforcedAntiAffinity"]) == (1, [], 0)
    assert "NODE3, which isn't a node of OTHER." in run.said


def test_server_joins_only_the_cluster_of_the_rehearsal(real: MockCluster) -> None:
    found = lab(AddNode(NODE2), PauseNode(NODE2), given=(DrainNode(NODE2), EvictNode(NODE2)))
    real.begin(found.before, found.script, found.profile)
    assert real.run(Cluster="OTHER").commands == []
    assert real.run().code == 0


def test_nothing_runs_on_a_node_that_is_restarted_later(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "$Real.runsOn = 'NODE2'")
    assert (run.code, run.commands) == (1, [])
    assert "This script takes NODE2 down. Run it on another computer." in run.said


# Files


def test_values_unknown_to_the_lab_are_mandatory_parameters() -> None:
    imports = [ImportVm(replace(machine(row, f"VM{row}", 1, VmState.OFF))) for row in (7, 8)]
    found = lab(*imports, SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account="contoso"))
    assert list(found.answers) == ["ExportFolder", "ExportFolder2", "AccessKey"]
    assert found.script.count("[Parameter(Mandatory = $true") == 3
    assert "($ExportFolder2 + " in "".join(found.runbook.steps[1].run)
    assert "Read-Host -Prompt" not in found.script


@pytest.mark.slow
def test_clone_takes_a_fresh_export_and_removes_it_after_a_failure(real: MockCluster) -> None:
    found = rehearsed(record_of(collected=""), CloneVm(OFF, "Copy", ID))
    assert start(real, found, fails="Import-VM").commands[-3:] == ["Import-VM", "Remove-VM", "Remove-Item"]
    assert differences(real.state(), found.before) == {}
    real.do(f"$Real.quirks.fails = ''; {CHECKPOINT}")
    assert real.run(From=1).code == 0
    assert [vm["checkpoints"] for vm in real.state()["vms"] if vm["Name"] == "Copy"] == [[]]


def test_delete_merges_real_checkpoints_first_after_the_cluster_has_moved_the_vm(real: MockCluster) -> None:
    found = lab(DrainNode(NODE2), DeleteVm(OFF, delete_files=True))
    run = start(real, found, CHECKPOINT)
    assert run.commands == [
        DRAIN,
        "Remove-VMSnapshot",
        "Remove-ClusterGroup",
        "Remove-VM",
        "Remove-Item",
        "Remove-Item",
    ]
    assert (run.code, differences(real.state(), found.after).get("harm")) == (0, None)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("request_", "first"),
    [
        (DeleteVm(OFF, True), "$Real.vms[1].drives += @{ slot = 'SCSI 0:5'; file = 'C:\\new.vhdx' }"),
        (DeleteVm(OFF, True), "$Real.vms[1].layer = 1"),
        (DeleteVm(ALONE_OFF, True), "$Real.vms[3].State = 'Running'"),
        (RemoveDisk(OFF, (Controller.SCSI, 0, 0), True), CHECKPOINT),
        (RemoveDisk(OFF, (Controller.SCSI, 0, 0), True), "$Real.vms[1].drives[1].file = 'C:\\other.vhdx'"),
        (DeleteVm(OFF, True), f"$Real.vms[1].drives[1].file = '{LOOSE}'; {CHECKPOINT}"),
        (DeleteVm(OFF, True), "$Real.vms[1].drives[1].file = $Real.vms[1].drives[1].file.Replace('data', 'new')"),
        (DeleteVm(OFF, True), "$Real.vms[3].drives[0].file = $Real.vms[1].drives[1].file"),
        (RemoveDisk(OFF, (Controller.SCSI, 0, 0), True), "$Real.vms[3].drives[0].file = $Real.vms[1].drives[1].file"),
        (DeleteDetachedDisk((None, LOOSE.lower())), f"$Real.vms[1].drives[1].file = '{LOOSE}'; {CHECKPOINT}"),
        (DeleteVm(OFF, True), "$Real.parents[$Real.vms[3].drives[0].file] = $Real.vms[1].drives[1].file"),
        (RemoveDisk(OFF, (Controller.SCSI, 0, 0)), "$Real.vms[1].drives[1].file = 'C:\\other.vhdx'"),
    ],
    ids=[
        *("another disk", "unmerged file", "running", "checkpoint", "another file"),
        *("another folder", "another name", "another VM has it", "another VM has the disk", "attached"),
        *("parent of another VM's disk", "another file that is only removed"),
    ],
)
def test_no_file_is_deleted_that_the_rehearsal_did_not_show(request_: Request, first: str, real: MockCluster) -> None:
    run = start(real, lab(request_), first)
    assert (run.code, run.commands) == (1, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start_from", "first", "is_created"),
    [
        ("image", f"$Real.parents[$Real.vms[3].drives[0].file] = '{LOOSE}'", True),
        ("image", f"$Real.vms[1].drives[1].file = '{LOOSE}'", False),
        ("existing_disk", f"$Real.parents[$Real.vms[3].drives[0].file] = '{LOOSE}'", False),
    ],
    ids=["image of another VM", "image that a VM writes to", "disk that has become an image"],
)
def test_new_vm_damages_no_other_disk(start_from: str, first: str, is_created: bool, real: MockCluster) -> None:
    run = start(real, lab(NewVm("New", ID, NODE2, volume=VOLUME1, **{start_from: LOOSE})), first)
    assert (run.code == 0, bool(run.commands)) == (is_created, is_created)


@pytest.mark.parametrize("copies", [True, False], ids=["copy", "in place"])
def test_import_never_takes_the_id_of_a_vm_on_another_node(copies: bool, real: MockCluster) -> None:
    imported = replace(machine(7, "Imported", 1, VmState.OFF, is_clustered=False), guid=ID)
    found = lab(ImportVm(imported, copies))
    export = {f"D:\\Export\\Virtual Machines\\{ID}.vmcx": vm_state(found.cluster, imported)}
    found = found._replace(before=found.before | {"files": found.before["files"] | {"NODE2": export}})
    run = start(real, found, f"$Real.vms[3].Id = '{ID}'")
    assert (run.code, real.state()["harm"]) == (1, [])
    assert "already has a VM with the ID" in run.said


def test_start_order_keeps_the_boot_loader_of_the_guest(real: MockCluster) -> None:
    vms = tuple(replace(one, generation=2) for one in record_of().vms)
    found = rehearsed(record_of(vms=vms), SetStartOrder(OFF, start_order_of(2, ())[::-1]))
    assert start(real, found, loader=True).code == 0
    assert differences(real.state(), found.after) == {}


def test_new_boot_order_only_sorts_the_entries(real: MockCluster) -> None:
    vms = tuple(replace(one, generation=2) for one in record_of().vms)
    order = (StartDevice.DVD, StartDevice.HARD_DISK, StartDevice.NETWORK)
    found = rehearsed(record_of(vms=vms), SetStartOrder(OFF, order))
    network_2, network_1 = "LegacyNetworkAdapter 2", "LegacyNetworkAdapter 1"
    entries = ["File b", network_2, "IDE 2", "CD 2", "File a", "IDE 1", network_1, "CD 1"]
    assert start(real, found, bootEntries=entries).code == 0
    expected = ["CD 2", "CD 1", "File b", "IDE 2", "File a", "IDE 1", network_2, network_1]
    assert real.state()["quirks"]["bootEntries"] == expected


def test_available_storage_is_not_moved_with_a_disk_that_the_lab_does_not_have(real: MockCluster) -> None:
    found = lab(MoveLun(SPARE, NODE2))
    assert found.runbook.steps[0].remarks == ("Available storage moves as a whole, so NODE2 will also own SPARE2.",)
    run = start(real, found, "$Real.disks.Backup = @{ Name = 'Backup'; OwnerNode = 'NODE1' }")
    assert (run.code, run.commands) == (1, [])
    assert "would move too but aren't in the lab is 'Backup'" in run.said


def test_volume_stays_online_under_a_vm_that_was_off_in_the_lab(real: MockCluster) -> None:
    run = start(real, lab(TakeVolumeOffline(VOLUME1)), "$Real.vms[1].State = 'Running'")
    assert (run.code, run.commands) == (1, [])
    assert "DB01 uses" in run.said


def test_script_asks_for_an_adapter_that_the_lab_made_up(real: MockCluster) -> None:
    found = rehearsed(record_of(collected=""), AddSwitch("VMs", network=MIGRATION), given=(RemoveSwitch("Migration"),))
    assert found.answers == {"NetAdapter": "Port 1"}
    assert start(real, found).code == 0
    assert differences(real.state(), found.after) == {}


def test_disk_on_a_lun_is_not_checked_by_its_path_in_the_lab() -> None:
    vm = machine(1, "DB01", 1, VmState.OFF)
    vm = replace(vm, disks=(vm.disks[0], replace(vm.disks[1], volume=None, lun=SPARE, path="F:\\Data\\data.vhdx")))
    before, delete = Cluster(record_of(vms=(vm,))), DeleteVm(OFF, True)
    assert "Assert-OwnFiles $vm 'delete'" in lines_of(preconditions(delete, before))
    gone = vm_result_guards(delete, vm, before, OFF, Cluster(record_of(vms=())))
    added = vm_result_guards(SetNotes(OFF, ""), replace(vm, disks=()), before, OFF, before)
    for lines in (gone, added):
        assert "Volume1" in "".join(lines) and "F:" not in "".join(lines)


def test_step_with_a_comment_and_a_command_is_not_manual() -> None:
    comment = ("# Install the feature first.", BY_HAND)
    assert RunbookStep("Limit", comment).is_by_hand
    assert not RunbookStep("Limit", (*comment, "Set-SmbBandwidthLimit")).is_by_hand


def test_files_of_a_copy_are_recognized_behind_its_checkpoints(real: MockCluster) -> None:
    copy = VmId(ALONE_OFF + 1)
    found = lab(CloneVm(OFF, "Copy", ID), TakeSnapshot(copy, "1"), TakeSnapshot(copy, "2"), DeleteVm(copy, True))
    run = start(real, found)
    assert run.code == 0, run.said
    assert differences(real.state(), found.after) == {}


def test_node_that_only_a_failed_drain_has_paused_is_expected_up(real: MockCluster) -> None:
    given = (SetOwners(RUNS, (), (NODE1,)),)
    for requests in ((DrainNode(NODE1),), (DrainNode(NODE1), ResumeNode(NODE1))):
        found = lab(*requests, SetNotes(OFF, "new"), given=given)
        assert (len(found.runbook.left_out), start(real, found).code) == (len(requests), 0)
