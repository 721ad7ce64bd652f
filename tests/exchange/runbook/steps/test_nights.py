"""A patch night on a mock that behaves as real clusters do.

`tests/bench/searches/runbook_nights.py` has all releases.
"""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import BalancerMode
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.runbook.steps.temporary_settings import SET_BACK_TITLE
from hvgui.lab.batch.runbook import runbook_of_plan
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.pool import DisableStorageMaintenance, EnableStorageMaintenance, SetRepairSpeed
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import differences, state_of
from tests.harness.runbooks.patch_nights import (
    PatchNight,
    begin_night,
    interrupted_nights,
    night_record,
    rehearsal_of,
    wrong_at_the_end,
)
from tests.harness.runbooks.runbook_labs import rehearsed

pytestmark = pytest.mark.slow

DRAIN, RESTART, RESUME = "Suspend-ClusterNode", "Restart-Computer", "Resume-ClusterNode"
ON, OFF, WORK = "Enable-StorageMaintenanceMode", "Disable-StorageMaintenanceMode", "by hand"
POOL = PatchNight("2019", 2, drain_takes_drives=True)
"""Each node has six steps: drain, install, restart, resume, repair and move back."""
SAN = PatchNight("2019", 2, drain_takes_drives=False, has_pool=False)
"""Each node has four steps: drain, install, restart, and resume with failback."""


@pytest.mark.parametrize(
    ("takes_drives", "commands"),
    [(True, [DRAIN, WORK, RESTART, RESUME]), (False, [DRAIN, ON, WORK, RESTART, OFF, RESUME])],
    ids=["as 2022", "as 2016"],
)
def test_night_goes_by_what_the_drain_did_to_the_drives(
    takes_drives: bool, commands: list[str], real: MockCluster
) -> None:
    run = begin_night(real, POOL, drainTakesDrives=takes_drives)
    assert wrong_at_the_end(real, POOL, run) == {}
    assert run.commands[: len(commands)] == commands


def test_drive_that_stays_in_maintenance_mode_is_cleared_by_itself(real: MockCluster) -> None:
    run = begin_night(real, POOL, leftover="0/2")
    assert wrong_at_the_end(real, POOL, run) == {}
    assert run.commands[3:5] == [RESUME, OFF] and "Ending maintenance mode for the drive 0/2." in run.said


def test_interrupted_night_is_continued_to_the_same_end(real: MockCluster) -> None:
    night = POOL._replace(drain_takes_drives=False)
    assert list(interrupted_nights(real, night, range(4, 12, 7))) == [(4, {}), (11, {})]


def test_next_drain_waits_for_the_failback_and_for_the_balancer(real: MockCluster) -> None:
    vm = next(vm["Name"] for vm in rehearsal_of(SAN).before["vms"] if vm["ComputerName"].endswith("2"))
    run = begin_night(real, SAN, balances=vm)
    assert wrong_at_the_end(real, SAN, run) == {}
    assert f"Waiting: {vm} is Pending." in run.said


def test_vm_that_cannot_move_back_is_reported_and_the_night_goes_on(real: MockCluster) -> None:
    before = rehearsal_of(SAN).before
    vm, node = next((vm["Name"], vm["ComputerName"]) for vm in before["vms"] if vm["ComputerName"].endswith("2"))
    run = begin_night(real, SAN, staysAway=vm)
    assert run.code == 0 and f"Left for you: {vm} isn't back on {node}: There is not enough memory." in run.said
    assert real.state()["seconds"] - before["seconds"] < 600


def test_unfinished_run_is_noticed_and_no_node_restarts_twice(real: MockCluster) -> None:
    assert begin_night(real, SAN, fails=RESUME).commands == [DRAIN, WORK, RESTART, RESUME]
    real.do("$Real.quirks.fails = ''; $Real.quirks.answers = @{ 'Type continue' = '' }")
    for run in (real.run(), real.run(From=3)):
        assert (run.code, run.commands) == (1, [])
        assert run.said.endswith("An earlier run got as far as step 4. Continue it with -From 4.")
    assert wrong_at_the_end(real, SAN, real.run(From=4)) == {}


def test_node_that_is_still_restarting_is_not_restarted_again(real: MockCluster) -> None:
    begin_night(real, SAN, fails=RESTART)
    node = "($Real.nodes.Values | Sort-Object { $_.Name })[0]"
    real.do(f"$node = {node}; $node.boots++; $node.State = 'Down'; $Real.quirks.fails = ''")
    real.do("$Real.quirks.meanwhile = $question.given", f"if ({node}.State -eq 'Down') {{ {node}.State = 'Paused' }}")
    run = real.run(From=3)
    assert wrong_at_the_end(real, SAN, run) == {}
    assert "Step 3 was done earlier" in run.said


def test_progress_of_other_steps_is_never_continued(real: MockCluster) -> None:
    begin_night(real, SAN, fails=RESTART)
    real.do("foreach ($lines in $Real.notes.Values) { $lines[3] += 'another step' }; $Real.quirks.answer = 'continue'")
    assert "Nothing was run: An earlier run of other steps is unfinished." in real.run().said


def test_work_may_ask_for_a_restart_and_is_found_behind_a_provider(real: MockCluster, tmp_path: Path) -> None:
    (tmp_path / "update.ps1").write_text("exit 3010", encoding="utf-8")
    found = rehearsal_of(SAN)
    real.begin(found.before, found.script, found.profile)
    real.do(f"Push-Location -LiteralPath 'FileSystem::{tmp_path}'")  # as in a UNC folder
    run = real.run(Work="update.ps1")
    real.do("Pop-Location")
    assert (run.code, Path(real.state()["transcriptPath"]).parent) == (0, tmp_path), run.said
    assert "It runs on this computer, not on the node" in found.script


def test_upgrade_keeps_the_drives_in_maintenance_mode_and_updates_the_pool(real: MockCluster) -> None:
    upgrade = UpgradeNodes(offline_seconds=1.0)
    found = rehearsed(night_record("2016", 2), upgrade, UpdateFunctionalLevel())
    check_powershell(upgrade.statements(found.cluster), "2016")
    real.begin(found.before, found.script, found.profile, byHand="$Real.nodes.Values.ForEach({ $_.BuildNumber++ })")
    run = real.run()
    node = [DRAIN, ON, "Remove-ClusterNode", WORK, "Add-ClusterNode", OFF]
    assert run.commands == [*node, *node, "Update-ClusterFunctionalLevel", "Update-StoragePool"], run.said
    assert (run.code, real.state()["harm"]) == (0, [])
    assert "Format only its system drive" in run.said


@pytest.mark.parametrize("takes_drives", [True, False])
def test_mode_that_was_rehearsed_by_hand_ends_either_way(takes_drives: bool, real: MockCluster) -> None:
    steps = (DrainNode, EnableStorageMaintenance, DisableStorageMaintenance, ResumeNode)
    found = rehearsed(night_record("2019", 2), *(kind(NODE1) for kind in steps))
    real.begin(found.before, found.script, found.profile, drainTakesDrives=takes_drives)
    run = real.run()
    assert (run.code, run.commands) == (0, [DRAIN, RESUME] if takes_drives else [DRAIN, ON, OFF, RESUME]), run.said


def test_window_is_checked_after_the_wait_for_a_rebalance(real: MockCluster) -> None:
    world = new_world(night_record("2019", 2), 1)
    runbook = runbook_of_plan(saved_world.snapshot(world), 0, [PatchNodes()], end_ns=60 * MINUTE_NS)
    found = rehearsal_of(POOL)._replace(runbook=runbook)
    real.begin(found.before, found.script, found.profile)
    real.do("$Real.pool.rebalancesUntil = $Real.seconds + 7200")
    run = real.run()
    assert (run.code, run.commands) == (1, [WORK])
    assert "the window has 0 min left" in run.said and "The step changed nothing." in run.said


@pytest.mark.parametrize(
    ("release", "more"),
    [("2019", SetAutoBalancer(BalancerMode.ALWAYS)), ("2025", SetRepairSpeed(RepairSpeed.HIGH))],
    ids=["of the hosts", "of the cluster"],
)
def test_settings_of_the_night_are_set_back_in_a_continued_run(release: str, more: Request, real: MockCluster) -> None:
    world = new_world(replace(night_record(release, 2), migration=MigrationSettings(Transport.TCP_IP, 1, 2, 0.0)), 1)
    requests = [SetMigrationSettings(Transport.SMB, 2, smb_limit_share=0.5), more, PatchNodes((NODE2,))]
    runbook, before = runbook_of_plan(saved_world.snapshot(world), 0, requests), state_of(world.cluster)
    script = rehearsal_of(POOL)._replace(runbook=runbook).script
    check_powershell(script, release)
    real.begin(before, script, release, fails=RESTART)
    assert "stay so until the step that sets them back" in real.run().said
    assert differences(real.state(), before).keys() >= {"nodes/NODE1/settings/VirtualMachineMigrationPerformanceOption"}
    real.do("$Real.quirks.fails = ''; $Real.quirks.answer = 'continue'")
    run = real.run()
    assert (run.code, runbook.steps[-1].title, differences(real.state(), before)) == (0, SET_BACK_TITLE, {}), run.said
    assert real.state()["pool"]["VirtualDiskRepairQueueDepth"] == before["pool"]["VirtualDiskRepairQueueDepth"]


def test_move_types_and_their_threshold_are_set_back(real: MockCluster) -> None:
    record = night_record("2019", 2)
    vms = (replace(record.vms[0], move_type=MoveType.QUICK), *record.vms[1:])
    world = new_world(replace(record, vms=vms, migration=replace(record.migration, move_type_threshold=2000)), 1)
    requests = [
        SetMigrationSettings(move_type_threshold=0),
        SetMoveType(vms[0].id, MoveType.LIVE),
        PatchNodes((NODE2,)),
    ]
    before = state_of(world.cluster)
    script = rehearsal_of(POOL)._replace(runbook=runbook_of_plan(saved_world.snapshot(world), 0, requests)).script
    check_powershell(script, "2019")
    real.begin(before, script, "2019")
    run = real.run()
    assert (run.code, differences(real.state(), before)) == (0, {}), run.said
    assert run.commands.count("Set-ClusterParameter") == 4
