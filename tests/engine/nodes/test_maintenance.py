"""Rolling maintenance drains, restarts and resumes every node. Also covers what stops it, and its forecast."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, DrainState, NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.settings import PlanState, PlanStep
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, is_quiet
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab, node_states, vm_locations

UP = NodeState.UP


def test_every_node_is_drained_restarted_and_resumed_and_no_vm_stops() -> None:
    lab = failover_lab(*(guest(number, owner=number % 3, gigabytes=1) for number in range(6)))
    lab.ask(PatchNodes(offline_seconds=100.0))
    lab.until_quiet()
    plan = lab.world.cluster.maintenance
    assert (plan.state, plan.nodes, plan.done) == (PlanState.COMPLETED, (), (NODE1, NODE2, NODE3))
    assert node_states(lab) == [UP] * 3
    assert lab.codes.count("node-restarts") == 3
    assert lab.seconds > 3 * (100.0 + NODE_BOOT_SECONDS)
    assert {task.kind for task in lab.sink.tasks} == {TaskKind.LIVE_MIGRATION}
    assert not {"vm-lost", "node-removed", "quorum-lost", "failover-began"} & set(lab.codes)
    assert {state for _, state in vm_locations(lab)} == {VmState.RUNNING}


def test_without_a_restart_nodes_are_only_drained_and_resumed() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1))
    lab.ask(PatchNodes((NODE2, NODE1), restarts=False))
    lab.until_quiet()
    assert lab.world.cluster.maintenance.done == (NODE2, NODE1)
    assert "node-restarts" not in lab.codes


def test_a_node_that_cannot_be_drained_ends_the_plan_and_is_resumed() -> None:
    lab = failover_lab(guest(0, gigabytes=20), guest(1, owner=1, gigabytes=20), nodes=2)
    assert "no-room" in {one.code for one in PatchNodes().check(lab.world.cluster)}
    foretold = repr(lab.api.forecast(PatchNodes()))
    lab.ask(PatchNodes())
    plan = lab.world.cluster.maintenance
    why = "VM00 can't leave NODE1 because NODE2 has 10 GB of memory available and it needs 20 GB."
    why = f"{why} Free memory on NODE2, or shut VM00 down."
    assert (plan.state, plan.message) == (PlanState.FAILED, why)
    assert foretold == f"Will fail: {why}"
    assert (node_states(lab), lab.world.cluster.nodes[NODE1].drain) == ([UP, UP], DrainState.NONE)


@pytest.mark.parametrize("gigabytes", [4, 20])
def test_drained_node_hosts_the_vms_of_later_nodes(gigabytes: int) -> None:
    lab = failover_lab(guest(0, gigabytes=gigabytes), nodes=2)
    lab.ask(DrainNode(NODE1))
    lab.until_quiet()
    assert PatchNodes().check(lab.world.cluster) == ()
    lab.ask(PatchNodes())
    lab.until_quiet()
    assert lab.world.cluster.maintenance.state is PlanState.COMPLETED
    # In the reverse order, no node can host them.
    lab.ask(DrainNode(NODE2))
    lab.until_quiet()
    assert [one.code for one in blockers(PatchNodes((NODE1, NODE2)).check(lab.world.cluster))] == ["no-other"]


@pytest.mark.parametrize("fault", [CrashNode(NODE1), ResumeNode(NODE1)])
def test_interruption_during_a_drain_ends_the_plan(fault: CrashNode) -> None:
    lab = failover_lab(guest(0, gigabytes=8))
    lab.ask(PatchNodes())
    lab.until(5.0)
    lab.ask(fault)
    assert lab.world.cluster.maintenance.state is PlanState.FAILED
    lab.until(100.0)
    assert lab.vm.state is VmState.RUNNING


def test_crash_during_restart_only_delays_the_plan() -> None:
    lab = failover_lab(guest(0, owner=1))
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    lab.until(60.0)
    assert lab.world.cluster.maintenance.step is PlanStep.RESTARTING
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    assert lab.world.cluster.maintenance.state is PlanState.RUNNING
    lab.ask(PowerOnNode(NODE1))
    lab.until_quiet()
    assert (lab.world.cluster.maintenance.state, node_states(lab)[0]) == (PlanState.COMPLETED, UP)


def test_a_plan_is_cancelled_and_its_node_comes_back_unpaused() -> None:
    lab = failover_lab(guest(0, owner=1))
    lab.ask(PatchNodes(offline_seconds=10.0))
    lab.until(5.0)
    lab.ask(CancelMaintenance())
    lab.until(NODE_BOOT_SECONDS + 20.0)
    assert lab.world.cluster.maintenance.state is PlanState.CANCELLED
    assert node_states(lab) == [UP] * 3


def test_vms_that_are_not_clustered_start_again_with_their_node() -> None:
    lab = failover_lab(guest(0, owner=1), replace(guest(1), highly_available=False, disks=()))
    assert "not-clustered" in {one.code for one in PatchNodes((NODE1,)).check(lab.world.cluster)}
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    lab.until(400.0)
    assert vm_locations(lab)[1] == (0, VmState.RUNNING)


def test_restart_waits_for_a_vm_that_is_not_clustered_and_busy() -> None:
    lab = failover_lab(guest(0, owner=1), replace(guest(1), highly_available=False))
    lab.ask(ShutDownVm(VmId(1)))
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    assert vm_locations(lab)[1] == (0, VmState.STOPPING)
    assert lab.world.cluster.nodes[NODE1].has_power
    lab.until_event("node-restarts")
    assert lab.ended().state is TaskState.SUCCEEDED
    lab.until(600.0)
    assert vm_locations(lab)[1] == (0, VmState.OFF), "it was shut down, and stays off"


def test_vm_saved_for_a_restart_starts_again_when_the_plan_is_cancelled() -> None:
    lab = failover_lab(guest(0, owner=1), replace(guest(1), highly_available=False))
    lab.ask(PatchNodes((NODE1,), offline_seconds=60.0))
    lab.until_event("node-restarts")
    assert vm_locations(lab)[1] == (0, VmState.SAVED)
    lab.ask(CancelMaintenance())
    lab.until(600.0)
    assert vm_locations(lab)[1] == (0, VmState.RUNNING)
    assert lab.world.cluster.maintenance.saved == ()


@pytest.mark.parametrize(
    ("wrong", "code"),
    [
        (PatchNodes((NodeId(9),)), "no-such-node"),
        (PatchNodes((NODE1, NODE1)), "twice"),
        (PatchNodes(offline_seconds=-1.0), "offline"),
        (CancelMaintenance(), "no-plan"),
    ],
)
def test_invalid_requests_are_refused(wrong: PatchNodes, code: str) -> None:
    assert [one.code for one in blockers(wrong.check(failover_lab().world.cluster))] == [code]


def test_two_nodes_without_a_witness_cannot_do_a_rolling_restart() -> None:
    record = replace(lab_record(guest(0), nodes=2), quorum=QuorumSettings(QuorumModel.NODE_MAJORITY))
    world = new_world(record)
    assert "stops-cluster" in {one.code for one in blockers(PatchNodes().check(world.cluster))}
    assert not blockers(PatchNodes(restarts=False).check(world.cluster))


def test_forks_and_checkpoints_run_the_plan_identically() -> None:
    lab = failover_lab(*(guest(number, owner=number % 3, gigabytes=1) for number in range(3)))
    lab.ask(PatchNodes(offline_seconds=30.0))
    copies = []
    for moment in (0.0, 20.0, 60.0, 250.0, 500.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until(1_200.0)
    assert lab.world.cluster.maintenance.state is PlanState.COMPLETED
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)


def test_plan_matches_its_forecast() -> None:
    lab = failover_lab(*(guest(number, owner=number % 3, gigabytes=1) for number in range(4)))
    request = PatchNodes(offline_seconds=60.0)
    foretold = forecast_of(reduced_state(lab.world, request), request)
    lab.ask(request)
    lab.until_quiet()
    assert foretold.result == "succeeded"
    assert foretold.duration_seconds is not None
    assert foretold.duration_seconds.middle == pytest.approx(lab.seconds, abs=1.0)
    assert foretold.message.startswith("3 nodes will take about")
    assert len(foretold.tasks) == len(lab.sink.tasks)


def test_forecast_counts_a_repeatedly_moved_vm_once() -> None:
    lab = failover_lab(guest(0, gigabytes=1), nodes=2)
    foretold = forecast(lab.world, PatchNodes(offline_seconds=60.0))
    assert len(foretold.tasks) == 2
    assert " 1 virtual machine will be moved." in foretold.message


def test_maintenance_names_all_vms_that_its_drains_save() -> None:
    low = [replace(guest(number, owner=number % 2, gigabytes=1), priority=Priority.LOW) for number in range(3)]
    cluster = failover_lab(*low, guest(3, gigabytes=1), nodes=2, profile=PROFILES["2019"]).world.cluster
    told = {one.code: one.message for one in PatchNodes().check(cluster)}
    assert told["saved-by-drain"].startswith("VM00, VM01 and VM02 have low priority, so they will be saved")
    assert "VM01" not in str(PatchNodes((NODE1,)).check(cluster))


def test_crash_forecast_includes_the_outcome_for_each_vm() -> None:
    lab = failover_lab(guest(0, gigabytes=1), guest(1, gigabytes=28), guest(2, owner=1, gigabytes=20), nodes=2)
    crashed = forecast(lab.world, CrashNode(NODE1))
    assert crashed.message.startswith("1 virtual machine will be restarted within")
    assert " VM01 won't be able to start." in crashed.message
    assert crashed.stay_offline == 1
    assert is_quiet(lab.world)
    assert lab.vm.id == VM == VmId(0)
