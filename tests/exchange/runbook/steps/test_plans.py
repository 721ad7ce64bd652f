"""The runbook of a maintenance plan follows each of its choices, on the mock cluster."""

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import RepairWait, Unmovable
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.building.generated import generate_cluster
from hvgui.exchange.runbook.transcript import night_of
from hvgui.lab.batch.runbook import runbook_of_plan
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.engine.pool_labs import pool_record
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.runbooks.runbook_labs import NAME, Rehearsed, record_of, rehearsed

pytestmark = pytest.mark.slow

DRAIN, RESTART, RESUME = "Suspend-ClusterNode", "Restart-Computer", "Resume-ClusterNode"
MOVE = "Move-ClusterVirtualMachineRole"
TIMES: dict[str, Any] = {"install_seconds": 120.0, "restart_seconds": 60.0}
WORK = "function global:Update-Node($Node) { $global:Log.Add('work'); $Real.seconds += 700 }"


def start(real: MockCluster, found: Rehearsed, arguments: dict[str, Any] | None = None, **quirks: Any) -> Run:
    real.begin(found.before, found.script, found.profile, **quirks)
    real.do(WORK)
    return real.run(**(arguments or {}))


def titles(found: Rehearsed) -> list[str]:
    return [step.title for step in found.runbook.steps]


def places(state: dict[str, Any]) -> dict[str, tuple[str, str]]:
    return {vm["Name"]: (vm["ComputerName"], vm["State"]) for vm in state["vms"]}


def tied(profile: str = "2025") -> ClusterRecord:
    """The usual lab, whose running VM can't leave NODE1."""
    record = record_of(profile)
    return replace(record, vms=(replace(record.vms[0], possible_owners=(NODE1,)), *record.vms[1:]))


@pytest.fixture(scope="module")
def night() -> Rehearsed:
    return rehearsed(record_of(), PatchNodes((NODE1, NODE2), **TIMES))


def test_transcript_has_install_and_restart_apart(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, {"Work": "Update-Node"}, restartSeconds=400, isInstant=True)
    assert (run.code, run.commands) == (0, [DRAIN, "work", RESTART, RESUME] * 2), run.said
    found = night_of(real.state()["transcript"])
    assert found is not None
    assert (found.install_seconds, found.restart_seconds, found.is_complete, found.notes) == (700, 400, True, ())
    assert found.rows()[1:3] == [
        ("NODE1", "Install", "2 min", "11 min 40 s", "+9 min 40 s"),
        ("NODE1", "Restart", "1 min", "6 min 40 s", "+5 min 40 s"),
    ]


def test_operator_installs_without_work_also_in_a_continued_run(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, answer="")
    assert run.code == 1 and RESTART not in run.commands, "no restart until the installation is confirmed"
    assert start(real, night, fails=RESUME, restartSeconds=400, isInstant=True, byHand="$Real.seconds += 500").code == 1
    first = real.state()["transcriptPath"]
    real.do("$Real.quirks.fails = ''; $Real.seconds += 1200")
    assert real.run(From=4).code == 0
    state = real.state()
    assert state["transcriptPath"] == first
    found = night_of(state["transcript"])
    assert found is not None
    assert (found.install_seconds, found.restart_seconds, found.is_complete) == (500, 400, True)
    assert "20 min of them for interruptions" in found.summary


def test_script_asks_before_a_drain_if_the_rest_does_not_fit(night: Rehearsed, real: MockCluster) -> None:
    state = saved_world.snapshot(new_world(record_of(), 1))
    planned = night._replace(
        runbook=runbook_of_plan(state, 0, [PatchNodes((NODE1, NODE2), **TIMES)], end_ns=20 * MINUTE_NS)
    )
    check_powershell(planned.script, "2025")
    work, node = {"Work": "Update-Node"}, [DRAIN, "work", RESTART, RESUME]
    assert start(real, planned, work).commands == node * 2
    late = start(real, planned, work, restartSeconds=400, isInstant=True)
    assert (late.code, late.commands) == (1, [*node, "by hand"]), late.said
    assert "but the window has 2 min left" in late.said and "The step changed nothing" in late.said
    assert "the window has 2 min left" in real.run(From=5, **work).said, "a continued run has the same window"
    assert real.run(From=5, WindowMinutes=30, **work).code == 0
    anyway = start(real, planned, work, restartSeconds=400, isInstant=True, answer="go")
    assert (anyway.code, anyway.commands) == (0, [*node, "by hand", *node])


@pytest.mark.parametrize(
    ("profile", "unmovable", "verb", "stop"),
    [("2025", Unmovable.SHUT_DOWN, "Shut down", "Stop-VM"), ("2019", Unmovable.SAVE, "Save", "Save-VM")],
)
def test_vm_that_cannot_move_is_stopped_and_started_on_its_node(
    profile: str, unmovable: Unmovable, verb: str, stop: str, real: MockCluster
) -> None:
    found = rehearsed(tied(profile), PatchNodes((NODE1,), failback=False, unmovable=unmovable, **TIMES))
    assert (titles(found)[0], titles(found)[-1]) == (f"{verb} {NAME} and drain NODE1", f"Resume NODE1 and start {NAME}")
    run = start(real, found)
    back = [RESUME, "Move-ClusterGroup", "Start-ClusterGroup"]
    assert (run.code, run.commands) == (0, [stop, DRAIN, "by hand", RESTART, *back])
    assert (places(real.state())[NAME], real.state()["harm"]) == (("NODE1", "Running"), [])


def test_every_choice_is_valid_powershell_on_2008_r2() -> None:
    record = generate_cluster(5, 5, PROFILES["2008 R2"])
    first = replace(record.vms[0], possible_owners=(record.vms[0].owner,))
    request = PatchNodes(at_once=2, unmovable=Unmovable.SHUT_DOWN, **TIMES)
    found = rehearsed(replace(record, vms=(first, *record.vms[1:])), request)
    assert any(title.startswith("Shut down") for title in titles(found))
    check_powershell(found.script, "2008 R2")


@pytest.fixture(scope="module")
def pair() -> Rehearsed:
    return rehearsed(generate_cluster(5, 5, PROFILES["2022"]), PatchNodes((NODE1, NODE2), at_once=2, **TIMES))


def test_nodes_of_a_batch_install_and_restart_together(pair: Rehearsed, real: MockCluster, tmp_path: Path) -> None:
    # Each waits for the other, so they can only finish if they run at the same time.
    work = tmp_path / "update.ps1"
    work.write_text(
        "$null = New-Item (Join-Path $PSScriptRoot $args[0]); $end = [datetime]::Now.AddMinutes(1)\n"
        "while ([IO.Directory]::GetFiles($PSScriptRoot).Count -lt 3) {\n"
        "    if ([datetime]::Now -gt $end) { exit 9 }; Start-Sleep -Milliseconds 20 }",
        encoding="utf-8",
    )
    run = start(real, pair, {"Work": str(work)})
    assert (run.code, run.commands[:5]) == (0, [DRAIN, DRAIN, RESTART, RESUME, RESUME]), run.said
    assert (places(real.state()), real.state()["harm"]) == (places(pair.before), [])
    assert set(run.commands[5:]) == {MOVE}

    work.write_text("if ($args[0] -like '*2') { exit 3 }", encoding="utf-8")
    run = start(real, pair, {"Work": str(work)})
    assert (run.code, run.commands) == (1, [DRAIN, DRAIN])
    assert "2 ended with exit code 3." in run.said


def test_batch_stops_if_one_node_did_not_restart_and_vms_still_return(pair: Rehearsed, real: MockCluster) -> None:
    second = pair.cluster.nodes[NODE2].name
    assert f"no change in the boot time of {second}" in start(real, pair, staysUp=second).said
    real.do("$Real.quirks.staysUp = ''")
    assert real.run(From=3).code == 0
    assert places(real.state()) == places(pair.before)


def test_vms_move_back_after_the_repair(real: MockCluster) -> None:
    request = PatchNodes((NODE1,), repair_wait=RepairWait.BEFORE_FAILBACK, **TIMES)
    found = rehearsed(pool_record(3, vms=3), request)
    assert [title.rpartition(" ")[0] for title in titles(found)[-3:]] == [
        "Resume",
        "Wait for the storage repair after",
        "Move VMs back to",
    ]
    run = start(real, found, repairs=2)
    assert (run.code, run.commands[-2:], real.state()["harm"]) == (0, [RESUME, MOVE], []), run.said
    assert places(real.state()) == places(found.before)
    assert "isn't back on" in start(real, found, ignores=MOVE).said


def test_upgrade_of_a_batch_installs_once_and_adds_both(real: MockCluster) -> None:
    found = rehearsed(generate_cluster(5, 5, PROFILES["2022"]), UpgradeNodes((NODE1, NODE2), at_once=2, **TIMES))
    assert [step.duration for step in found.runbook.steps[1:]] == ["2 min", "1 min"]
    run = start(
        real,
        found,
        byHand="$Real.nodes.Values.ForEach({ $_.BuildNumber = 26100 }); $Real.seconds += 3000",
        isInstant=True,
    )
    evict, add = "Remove-ClusterNode", "Add-ClusterNode"
    assert (run.code, run.commands) == (0, [DRAIN, DRAIN, evict, evict, "by hand", add, add]), run.said
    night = night_of(real.state()["transcript"])
    assert night is not None and (night.is_upgrade, night.install_seconds) == (True, 3000)
    retitled = night_of(real.state()["transcript"].replace("Install Windows", "Set up").replace("final state", "end"))
    assert retitled is not None and (retitled.is_upgrade, retitled.is_complete) == (True, True)
