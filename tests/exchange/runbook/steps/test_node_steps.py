"""A script drains a node before it stops it, resumes it afterward, and never lets a drain stop a VM."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetMoveType, SetOwners
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.runbooks.runbook_labs import RUNS, Rehearsed, lab_after, record_of, rehearsed

STOPS = pytest.mark.parametrize("stop", [StopClusterService(NODE1), ShutDownNode(NODE1)], ids=["service", "server"])
ROUND_TRIPS = {
    "service": (StopClusterService(NODE1), StartClusterService(NODE1)),
    "server": (ShutDownNode(NODE1), PowerOnNode(NODE1)),
}
POWER_ON = "$Real.nodes.NODE1.hasPower = $true; Join-Cluster $Real.nodes.NODE1"
DRAINING = {
    "drain": DrainNode(NODE1),
    "service": StopClusterService(NODE1),
    "server": ShutDownNode(NODE1),
    "night": PatchNodes((NODE1,), offline_seconds=1.0),
}


def run_after(real: MockCluster, rehearsal: Rehearsed, change: str = "", **quirks: object) -> Run:
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, **quirks)
    real.do(f"$vm = $Real.vms[0]; {change}")
    return real.run()


def codes_of(request: Request, *given: Request, profile: str = "2025") -> set[str]:
    cluster = lab_after(record_of(profile), given).world.cluster
    return {problem.code for problem in request.check(cluster)}


@STOPS
@pytest.mark.parametrize("profile", ["2012 R2", "2025"])
def test_node_is_drained_without_force_before_it_stops(stop: Request, profile: str) -> None:
    text = stop.statements(lab_after(record_of(profile), ()).world.cluster)
    assert text.index("Suspend-ClusterNode -Name 'NODE1' -Drain -Wait") < text.index("throw")
    assert text.rindex("throw") < text.index("Stop-ClusterNode")
    assert "ForceDrain" not in text
    assert "no-drain" not in codes_of(stop, profile=profile)


@STOPS
@pytest.mark.parametrize(
    ("profile", "given"), [("2025", (PauseNode(NODE2), PauseNode(NODE3))), ("2008 R2 SP1", ())], ids=["alone", "old"]
)
def test_stop_warns_where_no_drain_is_allowed(stop: Request, profile: str, given: tuple[Request, ...]) -> None:
    assert "no-drain" in codes_of(stop, *given, profile=profile)
    assert "Suspend-ClusterNode" not in stop.statements(lab_after(record_of(profile), given).world.cluster)


@STOPS
def test_drained_node_is_not_drained_again(stop: Request) -> None:
    given = (DrainNode(NODE1), PauseNode(NODE2), PauseNode(NODE3))
    assert "no-drain" not in codes_of(stop, *given)
    text = stop.statements(lab_after(record_of(), given[:1]).world.cluster)
    assert "Suspend-ClusterNode" not in text
    assert text.index("throw") < text.index("Stop-ClusterNode")


@pytest.mark.parametrize("trip", ROUND_TRIPS)
def test_only_the_pause_of_the_stop_itself_is_ended(trip: str) -> None:
    stop, start = ROUND_TRIPS[trip]

    def resumes(*given: Request) -> bool:
        return "Resume-ClusterNode" in start.statements(lab_after(record_of(), given).world.cluster)

    assert resumes(stop)
    assert not resumes(PauseNode(NODE1), stop)
    assert not resumes(stop, start, PauseNode(NODE1), stop)


def test_start_of_the_cluster_resumes_the_node_that_was_stopped_before() -> None:
    cluster = lab_after(record_of(), (ShutDownNode(NODE1), ShutDownCluster())).world.cluster
    assert StartCluster().statements(cluster).count("Resume-ClusterNode") == 1


@STOPS
def test_step_says_that_a_vm_which_cannot_leave_will_stop_it(stop: Request) -> None:
    (step,) = rehearsed(record_of(), stop, given=(SetOwners(RUNS, (), (NODE1,)),)).runbook.steps
    assert any("stops after the drain of NODE1" in warning for warning in step.warnings)


@pytest.mark.slow
@pytest.mark.parametrize("trip", ROUND_TRIPS)
@pytest.mark.parametrize("given", [(), (PauseNode(NODE1),), (DrainNode(NODE1),)], ids=["up", "paused", "drained"])
def test_node_comes_back_as_it_was(trip: str, given: tuple[Request, ...], real: MockCluster) -> None:
    run = run_after(real, rehearsed(record_of(), *ROUND_TRIPS[trip], given=given), byHand=POWER_ON)
    assert run.code == 0, run.said
    state = real.state()
    assert state["nodes"]["NODE1"]["State"] == ("Paused" if given else "Up")
    assert (state["vms"][0]["State"], state["harm"]) == ("Running", [])


@pytest.mark.slow
@STOPS
@pytest.mark.parametrize("is_silent", [False, True])
def test_failed_drain_stops_the_step_which_can_be_repeated(stop: Request, is_silent: bool, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), stop)
    run = run_after(real, rehearsal, "$Real.quirks.stuck = $vm.Name", drainFailsSilently=is_silent)
    assert (run.code, run.commands) == (1, ["Suspend-ClusterNode"]), run.said
    real.do("$Real.quirks.stuck = $null")
    again = real.run(From=1)
    assert again.code == 0, again.said
    assert again.commands[:3] == ["Resume-ClusterNode", "Suspend-ClusterNode", "Stop-ClusterNode"]


@pytest.mark.slow
@pytest.mark.parametrize("name", DRAINING)
def test_last_guard_only_passes_a_live_move_type(name: str, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), DRAINING[name])
    for value, passes in {
        "0": False,
        "1": False,
        "2": False,
        "3": False,
        "7": False,
        "$null": False,
        "4": True,
    }.items():
        run = run_after(real, rehearsal, f"$vm.role.parameters.DefaultMoveType = {value}")
        assert ("Suspend-ClusterNode" in run.commands) == passes, (value, run.said)
        assert passes or (run.code, run.commands) == (1, []), (value, run.said)


@pytest.mark.slow
@pytest.mark.parametrize("name", DRAINING)
def test_known_move_type_that_stops_a_vm_only_passes_when_it_is_ignored(name: str, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), DRAINING[name], given=(SetMoveType(RUNS, MoveType.TURN_OFF),))
    run = run_after(real, rehearsal)
    assert (run.code, run.commands) == (1, []), run.said
    assert "Preflight failed (Step 1)" in run.said
    assert "Suspend-ClusterNode" in real.run(Ignore=rehearsal.cluster.vms[RUNS].role_name).commands


@pytest.mark.slow
def test_person_is_shown_the_instruction_and_not_the_commands(real: MockCluster) -> None:
    run = run_after(real, rehearsed(record_of(), *ROUND_TRIPS["server"]), byHand=POWER_ON)
    assert "Turn NODE1 on." in run.said.splitlines()
    assert "Resume-ClusterNode" not in run.said


@pytest.mark.slow
def test_failback_has_the_last_guard_too(real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), ResumeNode(NODE1, failback=True), given=(DrainNode(NODE1),))
    run = run_after(real, rehearsal, "$vm.role.parameters.DefaultMoveType = 0")
    assert (run.code, run.commands) == (1, []), run.said


@pytest.mark.slow
def test_vm_that_the_rehearsal_saved_for_its_priority_passes(real: MockCluster) -> None:
    first, *others = record_of().vms
    record = record_of(vms=(replace(first, priority=Priority.LOW), *others))
    record = replace(record, migration=replace(record.migration, move_type_threshold=2000))
    # After the first drain, the script can't know which VMs the next node has.
    run = run_after(real, rehearsed(record, DrainNode(NODE1), ResumeNode(NODE1), DrainNode(NODE2)))
    assert run.code == 0, run.said
